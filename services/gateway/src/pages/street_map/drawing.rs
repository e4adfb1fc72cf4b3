//! Writes a tile as an SVG image: parks, water, streets, and the names of the more important ones.

use std::fmt::Write as _;

use hexcab_text::escaped;

use super::tile::{Area, Line, SIDE, Street, StreetClass, Tile};

/// How streets are drawn. The colours are those of a light map. A page can invert them for a dark
/// background.
const STREETS: &str = "<g fill=\"none\" stroke-linecap=\"round\" stroke-linejoin=\"round\">";
const NAMES: &str = "<g font-family=\"system-ui,sans-serif\" font-size=\"28\" text-anchor=\"middle\" fill=\"#5c6a76\" \
                     stroke=\"#fbfbf9\" stroke-width=\"5\" paint-order=\"stroke\">";
const LAND: &str = "#f4f4f1";
/// Tiles of a lower zoom have no names, and only the more important streets.
const NAMES_FROM: u8 = 13;
const MINOR_FROM: u8 = 13;
const NAMES_MAX: usize = 12;
/// The width of a letter. A name is only shown beside a part of its street that is long enough.
const LETTER: f64 = 15.0;
/// The minimum distance between two names, and of a name from the edge, where it would be cut off.
const NAME_SPACE: f64 = 110.0;

pub fn draw(tile: &Tile, zoom: u8) -> String {
    let mut image = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {SIDE} {SIDE}\">\
         <rect width=\"{SIDE}\" height=\"{SIDE}\" fill=\"{LAND}\"/>"
    );
    for (area, lines) in &tile.areas {
        let colour = match area {
            Area::Park => "#dfe9d9",
            Area::Water => "#c9dae4",
        };
        let _ = write!(
            image,
            "<path fill=\"{colour}\" fill-rule=\"evenodd\" d=\"{}\"/>",
            path(lines, true)
        );
    }
    image += STREETS;
    // A wider line below each street is its edge.
    for (class, edge, colour, width) in [
        (StreetClass::Minor, "#d5d8d8", "#fff", 9),
        (StreetClass::Major, "#c3c9cb", "#fff", 15),
        (StreetClass::Highway, "#c3b58f", "#fbe7bd", 18),
    ] {
        if class == StreetClass::Minor && zoom < MINOR_FROM {
            continue;
        }
        let lines: String = tile
            .streets
            .iter()
            .filter(|street| street.class == class)
            .map(|street| path(&street.lines, false))
            .collect();
        if !lines.is_empty() {
            for (colour, width) in [(edge, width + 5), (colour, width)] {
                let _ = write!(
                    image,
                    "<path stroke=\"{colour}\" stroke-width=\"{width}\" d=\"{lines}\"/>"
                );
            }
        }
    }
    image += "</g>";
    if zoom >= NAMES_FROM {
        image += NAMES;
        image += &names(&tile.streets);
        image += "</g>";
    }
    image + "</svg>"
}

/// The lines as SVG path data, with relative coordinates, which are shorter.
fn path(lines: &[Line], is_closed: bool) -> String {
    let mut data = String::new();
    // A line without a second point would be an error in the data, after which nothing is drawn.
    for line in lines.iter().filter(|line| line.len() >= 2) {
        let _ = write!(data, "M{} {}l", line[0].0, line[0].1);
        for pair in line.windows(2) {
            let _ = write!(data, "{} {} ", pair[1].0 - pair[0].0, pair[1].1 - pair[0].1);
        }
        if is_closed {
            data.push('z');
        }
    }
    data
}

/// A straight part of a street with a name.
struct Part<'a> {
    class: StreetClass,
    length: f64,
    name: &'a str,
    middle: (f64, f64),
    angle: f64,
}

/// Each name once, beside the longest straight part of its street, the more important streets
/// first.
fn names(streets: &[Street]) -> String {
    let mut parts: Vec<Part<'_>> = Vec::new();
    for street in streets.iter().filter(|street| !street.name.is_empty()) {
        for pair in street.lines.iter().flat_map(|line| line.windows(2)) {
            let [(x, y), (to_x, to_y)] =
                [pair[0], pair[1]].map(|(x, y)| (f64::from(x), f64::from(y)));
            let across = to_x - x;
            let down = to_y - y;
            let length = across.hypot(down);
            if length >= street.name.chars().count() as f64 * LETTER {
                let middle = (f64::midpoint(x, to_x), f64::midpoint(y, to_y));
                // Names are read from the left to the right.
                let angle = match down.atan2(across).to_degrees() {
                    angle if angle > 90.0 => angle - 180.0,
                    angle if angle < -90.0 => angle + 180.0,
                    angle => angle,
                };
                parts.push(Part {
                    class: street.class,
                    length,
                    name: &street.name,
                    middle,
                    angle,
                });
            }
        }
    }
    parts.sort_by(|a, b| (b.class.cmp(&a.class)).then(b.length.total_cmp(&a.length)));
    let mut shown: Vec<(&str, (f64, f64))> = Vec::new();
    let mut texts = String::new();
    for part in parts {
        let Part {
            name,
            middle: (x, y),
            angle,
            ..
        } = part;
        let within = NAME_SPACE..f64::from(SIDE) - NAME_SPACE;
        let is_free = within.contains(&x)
            && within.contains(&y)
            && shown.iter().all(|(other, (other_x, other_y))| {
                *other != name && (x - other_x).hypot(y - other_y) >= NAME_SPACE
            });
        if is_free && shown.len() < NAMES_MAX {
            shown.push((name, (x, y)));
            let name = escaped(name);
            let _ = write!(
                texts,
                "<text transform=\"translate({x:.0} {y:.0})rotate({angle:.0})\" dy=\"9\">{name}</text>"
            );
        }
    }
    texts
}

#[cfg(test)]
mod tests {
    use super::{super::tile, *};

    #[test]
    fn a_tile_becomes_an_image_in_which_names_stay_text() {
        let tile = tile::tests::street_and_lake("<b>Market");
        let image = draw(&tile, 14);
        assert!(image.contains("d=\"M100 200l800 -20 \""), "{image}");
        assert!(image.contains("d=\"M0 0l100 0 0 100 z\""), "{image}");
        assert!(image.contains(">&lt;b&gt;Market</text>"), "{image}");
        assert!(!draw(&tile, 12).contains("<text"));
    }

    #[test]
    fn a_name_is_only_shown_where_it_fits() {
        let street = |name: &str, line: Line| Street {
            class: StreetClass::Major,
            name: name.to_owned(),
            lines: vec![line],
        };
        let across = |y| vec![(900, y), (200, y)];
        let shown = names(&[
            street("Oak", across(500)),
            street("Oak", across(800)),
            street("Elm", across(520)),
            street("At the edge", across(1_000)),
            street("A very long name", vec![(200, 300), (300, 300)]),
        ]);
        assert_eq!(shown.matches("<text").count(), 1, "{shown}");
        assert!(shown.contains("rotate(0)"), "{shown}");
    }
}
