//! Tells an airport with scheduled flights from an airfield or a heliport.
//!
//! Maps have no timetables. They often give all three the same category, and even an IATA code. So
//! an airport also needs room for airliners or a terminal.

use crate::{FoundPlace, Places, list::NamedPlace};

const SIZE_MIN_M: u32 = 2_000;
/// The import moves an airport to its terminal. One from `own-places.csv` can be farther away.
const TERMINAL_RADIUS_M: f64 = 1_500.0;
/// Parts of the word in several languages. A heliport can have a terminal.
const HELIPORT_WORDS: [&str; 5] = ["helip", "hélip", "eliport", "helikopter", "hubschrauber"];

impl Places {
    /// Whether one of these places is an airport with scheduled flights.
    pub fn has_scheduled_flights(&self, found: &FoundPlace) -> bool {
        let is_airport = |place: &NamedPlace| {
            place.at == found.at
                && place.has_iata_code()
                && !place.names().any(names_heliport)
                && (place.size_m >= SIZE_MIN_M || self.has_terminal(place))
        };
        found.category.as_deref() == Some("aerodrome") && self.list.places.iter().any(is_airport)
    }

    fn has_terminal(&self, airport: &NamedPlace) -> bool {
        self.list.places.iter().any(|place| {
            place.category == "terminal" && place.at.distance_m(airport.at) <= TERMINAL_RADIUS_M
        })
    }
}

impl NamedPlace {
    /// Whether it is an aerodrome with a code such as `SFO`.
    pub(crate) fn has_iata_code(&self) -> bool {
        let is_code =
            |name: &String| name.len() == 3 && name.bytes().all(|it| it.is_ascii_uppercase());
        self.category == "aerodrome" && self.other_names.iter().any(is_code)
    }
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
    fn an_airport_has_a_code_and_a_long_runway_or_a_terminal() {
        for (name, code, size_m, beside, expected) in [
            ("Flughafen Wien", "VIE", 6_000, "cafe", true),
            ("Aeropuerto Felipe Ángeles", "NLU", 0, "terminal", true),
            ("Fliegerhorst Brumowski", "LOXT", 2_500, "terminal", false),
            ("Beatty Airport", "BTY", 1_700, "cafe", false),
            ("Andorra la Vella", "ALV", 0, "cafe", false),
            ("Héliport de Monaco", "MCM", 200, "terminal", false),
        ] {
            let at = Point::from_degrees(48.1, 16.5).unwrap();
            let aerodrome = NamedPlace {
                size_m,
                other_names: vec![code.to_owned()],
                ..NamedPlace::new(name, "aerodrome", at)
            };
            let places = Places::new(PlaceList {
                places: vec![aerodrome, NamedPlace::new("One", beside, at)],
                ..PlaceList::default()
            });
            let found = places.search(name, None, 1);
            assert_eq!(found[0].name, name);
            assert_eq!(places.has_scheduled_flights(&found[0]), expected, "{name}");
        }
    }
}
