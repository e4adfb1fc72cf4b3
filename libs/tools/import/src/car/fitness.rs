//! Reads whether a way or a barrier is fit for a car, and how fast its surface can be driven.

use crate::extract::Tags;

/// A large taxi or a small van: width, height and length in metres, and weight in tonnes.
const SIZES: [(&[&str], f64); 4] = [
    (
        &["maxwidth", "maxwidth:physical", "width", "est_width"],
        1.9,
    ),
    (&["maxheight", "maxheight:physical"], 1.85),
    (&["maxlength"], 4.9),
    (&["maxweight", "maxweightrating"], 1.95),
];
const FOOT_M: f64 = 0.3048;
const POUND_T: f64 = 0.000_453_6;

pub(super) fn is_passable(tags: Tags<'_>) -> bool {
    let is_too_small = SIZES.iter().any(|(keys, size)| {
        tags.0
            .iter()
            // A limit for one direction closes both, which is rare and safe.
            .filter(|(key, _)| {
                keys.contains(
                    &key.trim_end_matches(":forward")
                        .trim_end_matches(":backward"),
                )
            })
            .filter_map(|(_, value)| measure(value))
            .any(|limit| 0.0 < limit && limit <= *size)
    });
    let is_shut = tags.0.iter().any(|tag| {
        matches!(
            *tag,
            ("smoothness" | "status", "impassable") | ("impassable" | "construction", "yes")
        )
    });
    !is_too_small && !is_shut
}

/// What passengers put up with, whatever the speed limit.
pub(super) fn speed_max_kmh(tags: Tags<'_>) -> f64 {
    let speeds = tags.0.iter().filter_map(|tag| match *tag {
        ("surface", "compacted" | "fine_gravel") => Some(60.0),
        ("surface", "unpaved" | "gravel" | "pebblestone" | "sett")
        | ("tracktype", "grade2")
        | ("smoothness", "bad") => Some(40.0),
        ("surface", "cobblestone" | "unhewn_cobblestone" | "dirt" | "earth" | "ground")
        | ("tracktype", "grade3") => Some(30.0),
        ("surface", "grass" | "sand")
        | ("tracktype", "grade4" | "grade5")
        | ("smoothness", "very_bad") => Some(20.0),
        ("surface", "mud") | ("smoothness", "horrible" | "very_horrible") => Some(10.0),
        _ => None,
    });
    speeds.fold(f64::INFINITY, f64::min)
}

/// Converts `2.1`, `6'6"` or `3500 kg` to metres or tonnes.
fn measure(text: &str) -> Option<f64> {
    let number = |text: &str| text.trim().replace(',', ".").parse::<f64>().ok();
    if let Some((feet, inches)) = text.split_once('\'') {
        let inches = number(inches.trim_end_matches('"')).unwrap_or(0.0);
        return Some((number(feet)? + inches / 12.0) * FOOT_M);
    }
    let (amount, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    // With the small units, a comma separates thousands.
    let whole = || number(&amount.replace(',', ""));
    Some(match unit.trim() {
        "" | "m" | "t" => number(amount)?,
        "cm" => number(amount)? / 100.0,
        "ft" => number(amount)? * FOOT_M,
        "st" => number(amount)? * 2_000.0 * POUND_T,
        "kg" => whole()? / 1_000.0,
        "lbs" => whole()? * POUND_T,
        _ => return None,
    })
}
