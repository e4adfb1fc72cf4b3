//! What the tags of an element say about a place, a street or a house.

use hexcab_places::{category, streets::WITHOUT_STOPS};

use crate::extract::{MemberKind, Tags};

/// The keys that say what a place is, the most exact ones first.
const CATEGORY_KEYS: [&str; 13] = [
    "aeroway",
    "railway",
    "amenity",
    "tourism",
    "leisure",
    "shop",
    "healthcare",
    "historic",
    "office",
    "craft",
    "public_transport",
    "man_made",
    "building",
];

/// The values of other keys that are places, too.
const OTHER_CATEGORIES: [(&str, &[&str]); 4] = [
    ("highway", &["bus_stop", "services"]),
    ("natural", &["beach"]),
    ("place", &["square", "farm"]),
    (
        "landuse",
        &[
            "allotments",
            "cemetery",
            "commercial",
            "farmyard",
            "industrial",
            "residential",
            "retail",
        ],
    ),
];

/// The keys of other names, besides `name:` with a language.
const NAME_KEYS: [&str; 12] = [
    "name",
    "alt_name",
    "short_name",
    "official_name",
    "loc_name",
    "old_name",
    "int_name",
    "uic_name",
    "name:en",
    "brand",
    "iata",
    "icao",
];
/// A capital has a name in hundreds of languages.
const OTHER_NAMES_MAX: usize = 24;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Area,
    Place,
    Street,
}

#[derive(Debug)]
pub(super) struct Named {
    pub kind: Kind,
    pub name: String,
    pub category: String,
    pub other_names: Vec<String>,
}

#[derive(Debug)]
pub(super) struct Address {
    pub street: String,
    /// A building can have several: `12;14`.
    pub numbers: String,
    /// The postcode and the town, as far as they are tagged.
    pub postal_areas: Vec<String>,
}

/// A hotel can have a house number, too.
#[derive(Debug)]
pub struct PlaceTags {
    pub(super) named: Option<Box<Named>>,
    pub(super) address: Option<Address>,
}

impl PlaceTags {
    pub(crate) fn new(
        tags: Tags<'_>,
        element: MemberKind,
        associated_street: Option<&str>,
    ) -> Option<Self> {
        let named = named(tags, element).map(Box::new);
        let address = address(tags, associated_street);
        (named.is_some() || address.is_some()).then_some(Self { named, address })
    }
}

fn address(tags: Tags<'_>, associated_street: Option<&str>) -> Option<Address> {
    let numbers = tags.get("addr:housenumber")?;
    let street = tags
        .first_of(&["addr:street", "addr:place"])
        .or(associated_street)?
        .trim();
    let postal_areas = ["addr:postcode", "addr:city", "addr:suburb"]
        .into_iter()
        .filter_map(|key| tags.get(key))
        .map(|name| name.trim().to_owned())
        .filter(|name| !name.is_empty());
    (!street.is_empty()).then(|| Address {
        street: street.to_owned(),
        numbers: numbers.to_owned(),
        postal_areas: postal_areas.collect(),
    })
}

fn named(tags: Tags<'_>, element: MemberKind) -> Option<Named> {
    let name = tags
        .first_of(&["name", "addr:housename", "brand"])
        // `Ringstraße;Bundesstraße` is one street with two names.
        .and_then(|names| names.split(';').next())
        .unwrap_or_default()
        .trim();
    let highway = tags.get("highway").filter(|_| element != MemberKind::Node);
    let (kind, category) = if highway.is_some_and(has_stops) {
        (Kind::Street, "")
    } else if let Some(area) = tags.get("place").filter(|it| category::is_area(it)) {
        // In OpenStreetMap a locality is the name of a field, and in a list of places a town.
        let area = if area == "locality" {
            "isolated_dwelling"
        } else {
            area
        };
        (Kind::Area, area)
    } else {
        (Kind::Place, category_of(tags)?)
    };
    (!name.is_empty() || category::is_useful_without_name(category)).then(|| Named {
        kind,
        name: name.to_owned(),
        category: category.to_owned(),
        other_names: other_names(tags, name),
    })
}

/// People live and shop in streets for pedestrians, so these count, too.
fn has_stops(highway: &str) -> bool {
    let is_no_street = matches!(
        highway,
        "platform"
            | "proposed"
            | "construction"
            | "services"
            | "rest_area"
            | "raceway"
            | "corridor"
    );
    !is_no_street && !WITHOUT_STOPS.contains(&highway)
}

fn category_of(tags: Tags<'_>) -> Option<&str> {
    if matches!(tags.get("information"), Some("board" | "guidepost" | "map")) {
        return None;
    }
    let others = OTHER_CATEGORIES
        .iter()
        .filter_map(|(key, values)| tags.get(key).filter(|value| values.contains(value)));
    let mut values = CATEGORY_KEYS
        .iter()
        .filter_map(|key| tags.get(key).map(|it| if it == "yes" { key } else { it }))
        .chain(others)
        .filter(|value| category::is_place(value));
    let known = values.clone().find(|value| category::is_known(value));
    known.or_else(|| values.next())
}

fn other_names(tags: Tags<'_>, name: &str) -> Vec<String> {
    // `name:etymology` and `name:left` are no languages.
    let is_language = |code: &str| code.split('-').next().is_some_and(|it| it.len() <= 3);
    let translations = tags
        .0
        .iter()
        .filter(|(key, _)| key.strip_prefix("name:").is_some_and(is_language))
        .map(|(_, value)| *value);
    let all = NAME_KEYS
        .iter()
        .filter_map(|key| tags.get(key))
        .chain(translations)
        .flat_map(|names| names.split(';'))
        .map(str::trim);
    let mut others: Vec<String> = Vec::new();
    for other in all.filter(|other| !other.is_empty() && *other != name) {
        if others.len() < OTHER_NAMES_MAX && !others.iter().any(|known| known == other) {
            others.push(other.to_owned());
        }
    }
    others
}
