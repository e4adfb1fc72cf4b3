//! Tells an airport with scheduled flights from an airfield or a heliport. Maps have no timetables,
//! and often give all three the same category, so the code, the size and the name decide.

use crate::{FoundPlace, Places, list::NamedPlace};

/// A smaller site has no runway for airliners.
const SIZE_MIN_M: u32 = 1_000;
/// Parts of the word for a heliport in several languages. Some heliports have an IATA code.
const HELIPORT_WORDS: [&str; 6] = [
    "helip",
    "hélip",
    "eliport",
    "helikopter",
    "helicopter",
    "hubschrauber",
];

impl Places {
    /// Whether a place from these is an airport with scheduled flights.
    pub fn has_scheduled_flights(&self, found: &FoundPlace) -> bool {
        found.category.as_deref() == Some("aerodrome")
            && self
                .list
                .places
                .iter()
                .any(|place| place.at == found.at && place.has_scheduled_flights())
    }
}

impl NamedPlace {
    pub(crate) fn has_scheduled_flights(&self) -> bool {
        self.category == "aerodrome"
            && self.other_names.iter().any(|name| is_iata_code(name))
            && (self.size_m == 0 || self.size_m >= SIZE_MIN_M)
            && !self.names().any(names_heliport)
    }
}

fn is_iata_code(name: &str) -> bool {
    name.len() == 3 && name.bytes().all(|letter| letter.is_ascii_uppercase())
}

fn names_heliport(name: &str) -> bool {
    let name = name.to_lowercase();
    HELIPORT_WORDS.iter().any(|word| name.contains(word))
}

#[cfg(test)]
mod tests {
    use hexcab_types::Point;

    use super::*;
    use crate::list::PlaceList;

    #[test]
    fn only_an_aerodrome_with_a_code_and_a_runway_has_scheduled_flights() {
        for (name, category, code, size_m, expected) in [
            ("Flughafen Wien", "aerodrome", "VIE", 6_000, true),
            ("Aeropuerto Felipe Ángeles", "aerodrome", "NLU", 0, true),
            ("Flugplatz Krems", "aerodrome", "LOAG", 1_100, false),
            ("Segelflugplatz Au", "aerodrome", "QAU", 600, false),
            ("Héliport de Monaco", "aerodrome", "MCM", 0, false),
            ("Eliporto di Capri", "aerodrome", "PRJ", 0, false),
            ("Hotel Flughafen", "hotel", "HFW", 0, false),
        ] {
            let at = Point::from_degrees(48.1, 16.5).unwrap();
            let places = Places::new(PlaceList {
                places: vec![NamedPlace {
                    size_m,
                    other_names: vec![code.to_owned()],
                    ..NamedPlace::new(name, category, at)
                }],
                ..PlaceList::default()
            });
            let found = places.search(name, None, 1);
            assert_eq!(places.has_scheduled_flights(&found[0]), expected, "{name}");
        }
    }
}
