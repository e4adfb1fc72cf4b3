//! Finds the speed limit of a street from its tags. Without a tag, the limit of its class is used.
//!
//! Sources on wiki.openstreetmap.org: Key:maxspeed, Key:maxspeed:type, Key:zone:maxspeed,
//! Key:zone:traffic, Key:source:maxspeed, and "Default speed limits" for zones such as `DE:urban`.

use crate::extract::Tags;

/// The average speed between junctions, as a share of the limit. It is the value of car.lua, and
/// fits the limits of [`super::Class`].
pub(crate) const DRIVEN_OF_LIMIT: f64 = 0.8;

/// The range of limits that are accepted, in km/h.
const BELIEVED_KMH: std::ops::RangeInclusive<f64> = 1.0..=150.0;

/// The speed for `maxspeed=none`, which means a motorway without a limit.
const NONE_KMH: f64 = 130.0;
const WALK_KMH: f64 = 7.0;
const MILE_KM: f64 = 1.609_344;
const KNOT_KM: f64 = 1.852;

/// The limits of zones by country in km/h: urban, rural, trunk road or dual carriageway, and
/// motorway.
const COUNTRIES: [(&str, [f64; 4]); 24] = [
    ("AT", [50.0, 100.0, 100.0, 130.0]),
    ("AU", [50.0, 100.0, 100.0, 110.0]),
    ("BE", [50.0, 70.0, 120.0, 120.0]),
    ("BG", [50.0, 90.0, 120.0, 140.0]),
    ("CH", [50.0, 80.0, 100.0, 120.0]),
    ("CZ", [50.0, 90.0, 110.0, 130.0]),
    ("DE", [50.0, 100.0, 100.0, 130.0]),
    ("DK", [50.0, 80.0, 80.0, 130.0]),
    ("ES", [50.0, 90.0, 90.0, 120.0]),
    ("FI", [50.0, 80.0, 100.0, 120.0]),
    ("FR", [50.0, 80.0, 110.0, 130.0]),
    (
        "GB",
        [
            30.0 * MILE_KM,
            60.0 * MILE_KM,
            70.0 * MILE_KM,
            70.0 * MILE_KM,
        ],
    ),
    ("GR", [50.0, 90.0, 110.0, 130.0]),
    ("HU", [50.0, 90.0, 110.0, 130.0]),
    ("IT", [50.0, 90.0, 110.0, 130.0]),
    ("NL", [50.0, 80.0, 100.0, 100.0]),
    ("NO", [50.0, 80.0, 80.0, 110.0]),
    ("PL", [50.0, 90.0, 100.0, 140.0]),
    ("PT", [50.0, 90.0, 100.0, 120.0]),
    ("RO", [50.0, 90.0, 100.0, 130.0]),
    ("RU", [60.0, 90.0, 90.0, 110.0]),
    ("SE", [50.0, 70.0, 70.0, 110.0]),
    ("SK", [50.0, 90.0, 90.0, 130.0]),
    ("UA", [50.0, 90.0, 110.0, 130.0]),
];

/// The tagged limit in a direction (`forward` or `backward`) in km/h. Returns `None` if there is no
/// tag or it cannot be parsed.
pub(crate) fn limit_kmh(tags: Tags<'_>, direction: &str) -> Option<f64> {
    let of_direction = match direction {
        "forward" => tags.get("maxspeed:forward"),
        _ => tags.get("maxspeed:backward"),
    };
    let zones = [
        "zone:maxspeed",
        "maxspeed:type",
        "source:maxspeed",
        "zone:traffic",
    ];
    [of_direction, tags.get("maxspeed")]
        .into_iter()
        .chain(zones.map(|key| tags.get(key)))
        .flatten()
        .find_map(parse)
}

/// Whether the way has a speed limit that cannot be parsed.
pub(crate) fn is_unread(tags: Tags<'_>) -> bool {
    tags.get("maxspeed")
        .is_some_and(|text| !matches!(text, "signals" | "variable") && parse(text).is_none())
}

/// Parses a limit such as `50`, `50 km/h`, `30 mph`, `none`, `walk`, `DE:urban` or `zone:30`. For
/// `50;30` it returns the lowest one.
fn parse(text: &str) -> Option<f64> {
    text.split(';')
        .filter_map(|text| one(text.trim()))
        .min_by(f64::total_cmp)
}

fn one(text: &str) -> Option<f64> {
    match text {
        "none" => return Some(NONE_KMH),
        "walk" => return Some(WALK_KMH),
        _ => (),
    }
    if text.contains(':') {
        return zone(text);
    }
    let end = text
        .find(|letter: char| !letter.is_ascii_digit() && letter != '.')
        .unwrap_or(text.len());
    let (figure, unit) = text.split_at(end);
    let factor = match unit.trim() {
        "" | "km/h" | "kmh" | "kph" | "kmph" => 1.0,
        "mph" => MILE_KM,
        "knots" => KNOT_KM,
        _ => return None,
    };
    let limit = figure.parse::<f64>().ok()? * factor;
    BELIEVED_KMH.contains(&limit).then_some(limit)
}

/// Parses zones such as `DE:urban`, `GB:nsl_single`, `BE-VLG:urban`, `DE:zone:30`, `FR:zone30`,
/// `DE:30` and `zone:30`.
fn zone(text: &str) -> Option<f64> {
    let (country, kind) = text.split_once(':')?;
    let country = country.split('-').next()?;
    let figure = kind
        .strip_prefix("zone")
        .unwrap_or(kind)
        .trim_start_matches([':', ' ']);
    if let Ok(figure) = figure.parse::<f64>() {
        let is_miles = matches!(country, "GB" | "UK" | "US");
        let limit = figure * if is_miles { MILE_KM } else { 1.0 };
        return BELIEVED_KMH.contains(&limit).then_some(limit);
    }
    let (_, limits) = COUNTRIES.iter().find(|(code, _)| *code == country)?;
    let [urban, rural, trunk, motorway] = *limits;
    match kind {
        "urban" | "nsl_restricted" => Some(urban),
        "rural" | "nsl_single" => Some(rural),
        "trunk" | "nsl_dual" => Some(trunk),
        "motorway" => Some(motorway),
        "living_street" | "walk" | "bicycle_road" => Some(if kind == "bicycle_road" {
            30.0
        } else {
            WALK_KMH
        }),
        _ => None,
    }
}
