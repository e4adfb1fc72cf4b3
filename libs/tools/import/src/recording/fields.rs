//! Parses durations and tracks, and creates notes about how a file was read.

use hexcab_types::Point;

/// Parses an amount, or hours, minutes and seconds (`0:06:10`) as seconds. With a decimal comma,
/// dots separate thousands.
pub(super) fn duration(text: &str, has_comma: bool) -> Option<f64> {
    if text.contains(':') {
        let parts: Option<Vec<f64>> = text.split(':').map(|part| part.parse().ok()).collect();
        // A value with two parts is ambiguous: hours and minutes, or minutes and seconds.
        let [hours, minutes, seconds] = parts?[..] else {
            return None;
        };
        let is_time = minutes < 60.0 && seconds < 60.0;
        return is_time.then_some((hours * 60.0 + minutes) * 60.0 + seconds);
    }
    let (point, between_thousands) = if has_comma { (',', '.') } else { ('.', ',') };
    let (whole, fraction) = text.split_once(point).unwrap_or((text, ""));
    let is_between = |letter: char| letter == between_thousands || letter.is_whitespace();
    let mut groups = whole.split(is_between);
    let first = groups.next()?;
    let mut digits = first.to_owned();
    let mut is_grouped = false;
    for group in groups {
        if group.len() != 3 {
            return None;
        }
        digits.push_str(group);
        is_grouped = true;
    }
    if is_grouped && !(1..=3).contains(&first.len()) {
        return None;
    }
    if !fraction.is_empty() {
        digits = format!("{digits}.{fraction}");
    }
    digits.parse().ok()
}

/// The first and last point of a track `[[longitude, latitude], …]`, and the number of steps
/// between them.
pub(super) fn track(text: &str) -> Option<(Point, Point, i64)> {
    let points = text.trim().strip_prefix('[')?.strip_suffix(']')?;
    let point = |text: &str| {
        let (lon, lat) = text.trim().strip_prefix('[')?.split_once(',')?;
        Point::from_degrees(lat.trim().parse().ok()?, lon.trim().parse().ok()?).ok()
    };
    let first = points.split(']').next()?;
    let last = points.trim_end().strip_suffix(']')?;
    let last = &last[last.rfind('[')?..];
    let count = points.bytes().filter(|byte| *byte == b'[').count();
    let steps = i64::try_from(count).ok()? - 1;
    (steps > 0).then_some((point(first)?, point(last)?, steps))
}

/// Notes for the user about lines that are not UTF-8 and about times that occur twice.
pub(super) fn notes_about(not_utf8: Option<u64>, repeated: u64) -> impl Iterator<Item = String> {
    let encoding = not_utf8.map(|line| {
        format!(
            "line {line} is not valid UTF-8; the encoding of such lines was guessed, which affects only the names of cabs"
        )
    });
    let clock = (repeated > 0).then(|| {
        format!(
            "{repeated} times occur twice because the clocks were set back; they were read as the first of the \
             two, or so that the ride is shorter; add an offset (2024-10-27 02:30+01) to make them exact"
        )
    });
    encoding.into_iter().chain(clock)
}

pub(super) fn unused_columns(rows: &hexcab_table::Rows) -> Option<String> {
    let unused = rows.unused_columns();
    let names: Vec<&str> = unused.iter().map(hexcab_table::Column::name).collect();
    hexcab_table::unused_note(&names)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_decimal_mark_of_the_row_applies_to_durations() {
        for (text, has_comma, expected) in [
            ("370", false, Some(370.0)),
            ("370.5", false, Some(370.5)),
            ("1,200", false, Some(1_200.0)),
            ("1.200", false, Some(1.2)),
            ("1.200", true, Some(1_200.0)),
            ("1.200,5", true, Some(1_200.5)),
            ("1 200", true, Some(1_200.0)),
            ("0:06:10", false, Some(370.0)),
            ("00:06:10", true, Some(370.0)),
            ("6:10", false, None),
            ("1,2", false, None),
            ("1234,567", false, None),
            ("six", false, None),
            ("", false, None),
        ] {
            assert_eq!(duration(text, has_comma), expected, "{text}");
        }
    }

    #[test]
    fn a_track_goes_from_its_first_point_to_its_last() {
        let at = |lat, lon| Point::from_degrees(lat, lon).unwrap();
        assert_eq!(
            track("[[13.4,52.5],[13.41, 52.5],[13.42,52.51]]"),
            Some((at(52.5, 13.4), at(52.51, 13.42), 2))
        );
        for none in [
            "",
            "[]",
            "[[13.4,52.5]]",
            "[[13.4,52.5],[13.4]]",
            "13.4,52.5",
        ] {
            assert_eq!(track(none), None, "{none}");
        }
    }
}
