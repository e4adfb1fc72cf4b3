//! What the tags of a way or a relation draw on the map.

use crate::extract::Tags;

#[derive(Debug)]
pub enum Drawn {
    Road(Box<Road>),
    Area {
        layer: &'static str,
        kind: &'static str,
    },
    River,
    /// The land is to its left.
    Coast,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Road {
    pub(super) kind: &'static str,
    pub(super) min_zoom: u8,
    pub(super) name: String,
}

/// The tags that draw an area: the key, its values, the layer and the kind.
const AREAS: [(&str, &[&str], &str, &str); 11] = [
    ("natural", &["water"], "water", "water"),
    ("waterway", &["riverbank", "dock"], "water", "water"),
    ("landuse", &["reservoir", "basin"], "water", "water"),
    (
        "leisure",
        &["park", "garden", "golf_course", "pitch"],
        "landuse",
        "park",
    ),
    (
        "landuse",
        &["grass", "village_green", "cemetery", "allotments"],
        "landuse",
        "grass",
    ),
    ("landuse", &["forest"], "landuse", "forest"),
    ("natural", &["wood"], "landuse", "wood"),
    (
        "landuse",
        &["industrial", "railway"],
        "landuse",
        "industrial",
    ),
    ("amenity", &["hospital"], "landuse", "hospital"),
    (
        "amenity",
        &["school", "college", "university"],
        "landuse",
        "school",
    ),
    ("aeroway", &["aerodrome"], "landuse", "aerodrome"),
];

impl Drawn {
    pub(crate) fn new(tags: Tags<'_>) -> Option<Self> {
        if let Some(highway) = tags.get("highway") {
            return road(highway, tags).map(|road| Self::Road(Box::new(road)));
        }
        if tags.get("natural") == Some("coastline") {
            return Some(Self::Coast);
        }
        if matches!(tags.get("waterway"), Some("river" | "canal")) {
            return tags.get("tunnel").is_none().then_some(Self::River);
        }
        let is_building = tags.get("building").is_some_and(|value| value != "no");
        let (layer, kind) = if is_building {
            ("buildings", "building")
        } else {
            AREAS
                .iter()
                .find(|(key, values, ..)| tags.get(key).is_some_and(|it| values.contains(&it)))
                .map(|&(.., layer, kind)| (layer, kind))?
        };
        Some(Self::Area { layer, kind })
    }
}

fn road(highway: &str, tags: Tags<'_>) -> Option<Road> {
    let (kind, min_zoom) = match highway.trim_end_matches("_link") {
        "motorway" => ("highway", 8),
        "trunk" | "primary" => ("major_road", 8),
        "secondary" | "tertiary" => ("major_road", 10),
        "unclassified" | "residential" | "living_street" | "road" | "busway" => ("minor_road", 12),
        "pedestrian" => ("minor_road", 13),
        "service" if tags.get("service").is_none() => ("minor_road", 13),
        "service" | "track" | "footway" | "path" | "cycleway" | "steps" => ("path", 14),
        _ => return None,
    };
    (tags.get("footway") != Some("sidewalk")).then(|| Road {
        kind,
        min_zoom,
        name: tags.get("name").unwrap_or_default().to_owned(),
    })
}
