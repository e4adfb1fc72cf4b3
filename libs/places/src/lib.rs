//! Finds places of a city by name, and the address of a point, without the internet: streets, house
//! numbers, crossings, and places such as stations and hotels.
//!
//! - [`list`]: the places of a city, and their file `places.csv`
//! - [`streets`]: joins named lines into streets, and finds their crossings
//! - [`category`]: the kinds of places that riders go to, and the words for them
//! - `spelling`, `vocabulary`: make names and queries comparable
//! - `index`: the terms by which each name is found
//! - `geography`: how well a point fits a town or a street
//! - `query`, `search`, `house_number`: find and sort places for what a user typed
//! - `nearest`: finds the address of a point
//! - `airport`: tells an airport from an airfield or a heliport
//!
//! `hexcab city import` and `hexcab city places` write the file.

mod airport;
pub mod category;
mod geography;
mod house_number;
mod index;
pub mod list;
mod naming;
mod nearest;
mod query;
mod search;
mod spelling;
pub mod streets;
mod vocabulary;

use hexcab_cities::folder;
use hexcab_table::ReadError;
use hexcab_types::{Point, text_enum};

use geography::Geography;
use index::Index;
use list::PlaceList;
use nearest::AddressTree;
pub use spelling::name_key;

text_enum! {
    pub enum PlaceKind {
        /// A part of the city, such as a neighbourhood.
        Area = "AREA",
        /// A place with a name, such as a station or a hotel.
        Place = "PLACE",
        Street = "STREET",
        /// Two streets that meet.
        Crossing = "CROSSING",
        /// A house number.
        Address = "ADDRESS",
    }
}

#[derive(Debug, Clone, PartialEq)]
pub struct FoundPlace {
    pub kind: PlaceKind,
    /// The name, such as `16th Street & Valencia Street`.
    pub name: String,
    /// The area around it, such as `Mission District`.
    pub area: Option<String>,
    /// The category of an area or a named place, such as `hotel`.
    pub category: Option<String>,
    /// Where it is. For a street, this is the known point that is nearest to the user.
    pub at: Point,
    /// The distance from the point that the caller gave, in metres.
    pub distance_m: Option<f64>,
    /// Why this may not be the place that was typed.
    pub doubt: Option<Doubt>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Doubt {
    /// The map lacks the house, so it was placed between its neighbours.
    Estimated,
    /// The street has no such house number. The place is the street, at its nearest number.
    UnknownNumber(String),
    /// These typed words do not fit the place, which is only similar.
    UnknownWords(String),
}

impl FoundPlace {
    const fn new(kind: PlaceKind, name: String, at: Point) -> Self {
        Self {
            kind,
            name,
            area: None,
            category: None,
            at,
            distance_m: None,
            doubt: None,
        }
    }

    fn with_doubt(self, doubt: Doubt) -> Self {
        Self {
            doubt: Some(doubt),
            ..self
        }
    }
}

/// The flat or floor in a typed address, such as `Apt 4`. The search ignores it, and the driver
/// needs it.
pub fn flat_in(text: &str) -> Option<String> {
    query::Query::parse(text).flat()
}

/// The places of a city, ready for searches.
#[derive(Debug)]
pub struct Places {
    list: PlaceList,
    geography: Geography,
    index: Index,
    addresses: AddressTree,
    has_number_first: bool,
}

impl Places {
    /// Reads the places of a built-in city, or of a city's folder, together with those that the
    /// fleet has added. Returns `None` if it has none, and what is wrong with the fleet's own file.
    /// A wrong row of it is left out, so that it does not end the search.
    ///
    /// # Errors
    /// Fails if the places of the map cannot be read. The error names the file and the line.
    pub fn load(folder_or_id: &str) -> Result<(Option<Self>, Vec<ReadError>), ReadError> {
        let mut all = folder::places(folder_or_id)?
            .map(PlaceList::read)
            .transpose()?;
        let own = folder::own_places(folder_or_id)
            .and_then(|rows| rows.map(PlaceList::read_valid_rows).transpose());
        let problems = match own {
            Ok(None) => Vec::new(),
            Ok(Some((list, problems))) => {
                all.get_or_insert_default().append(list);
                problems
            }
            Err(error) => vec![error],
        };
        Ok((all.map(Self::new), problems))
    }

    pub fn new(list: PlaceList) -> Self {
        let geography = Geography::new(&list);
        Self {
            index: Index::new(&list, &geography),
            addresses: AddressTree::new(&list, &geography),
            has_number_first: naming::have_number_first(&list.streets),
            geography,
            list,
        }
    }

    /// The area around a point, such as a neighbourhood.
    fn area_of(&self, at: Point) -> Option<&str> {
        /// The centre of an area is at most this far away.
        const AREA_RADIUS_M: f64 = 2_000.0;
        let nearest = self
            .list
            .areas
            .iter()
            .map(|area| {
                let distance = area.at.distance_m(at);
                (distance, area.name.as_str())
            })
            .min_by(|a, b| a.0.total_cmp(&b.0))?;
        (nearest.0 <= AREA_RADIUS_M).then_some(nearest.1)
    }
}
