//! Collects the places of a city for the address search, from an OpenStreetMap extract or from the
//! files of a data folder.
//!
//! - `tags`: what the tags of an element say
//! - `collection`: puts houses into their streets, and leaves out what no car can reach

mod collection;
mod tags;

use std::path::Path;

use hexcab_basemap::BasemapError;
use hexcab_places::{
    list::{NamedPlace, PlaceList},
    streets::{self, NamedLine},
};
use hexcab_road::{GraphError, RoadGraph};
use hexcab_table::{ReadError, Rows};
use hexcab_types::Point;

use crate::{basemap, survey::Element};
use collection::Collection;
pub use hexcab_cities::map::MAP_FILE as BASEMAP_FILE;
use tags::Kind;
pub(crate) use tags::PlaceTags;

/// House numbers in a data folder: `street,number,lat,lon`.
pub(crate) const ADDRESSES_FILE: &str = "addresses.csv.gz";

/// A map shows more than the town of the street graph, such as the other side of a bay. Of it,
/// places up to this far from a street are used.
const MAP_PLACE_RADIUS_M: f64 = 500.0;

/// Places that cannot be collected.
#[derive(Debug, thiserror::Error)]
pub enum PlacesError {
    /// The streets or the house numbers cannot be read.
    #[error(transparent)]
    Streets(#[from] ReadError),
    #[error(transparent)]
    Graph(#[from] GraphError),
    /// The map cannot be read.
    #[error(transparent)]
    Basemap(#[from] BasemapError),
}

/// Collects the places of a data folder: those of its street graph, and of its map and its house
/// numbers if it has them.
///
/// # Errors
/// Fails if a file cannot be read.
pub fn from_data(data_dir: &Path) -> Result<PlaceList, PlacesError> {
    let mut collection = Collection::new(streets::read(data_dir)?);
    let basemap = data_dir.join(BASEMAP_FILE);
    if basemap.is_file() {
        for place in basemap::places(&basemap)? {
            collection.add_place(place);
        }
    }
    let addresses = data_dir.join(ADDRESSES_FILE);
    if addresses.is_file() {
        add_houses(Rows::open(&addresses, &[])?, &mut collection)?;
    }
    let graph = RoadGraph::read(data_dir)?;
    let is_near = |at| {
        graph
            .stop_for(at)
            .is_some_and(|it| it.distance_m <= MAP_PLACE_RADIUS_M)
    };
    Ok(collection.finish(is_near).0)
}

fn add_houses(mut rows: Rows, collection: &mut Collection) -> Result<(), ReadError> {
    let street = rows.column("street")?;
    let number = rows.column("number")?;
    let lat = rows.column("lat")?;
    let lon = rows.column("lon")?;
    while let Some(row) = rows.next_row()? {
        if let Some(empty) = [&street, &number]
            .into_iter()
            .find(|it| row.text(it).is_empty())
        {
            return Err(row.field_error(empty, "a text"));
        }
        collection.add_house(row.text(&street), row.text(&number), row.point(&lat, &lon)?);
    }
    Ok(())
}

/// The category and the middle of each named place.
pub(crate) fn categories(elements: &[Element]) -> impl Iterator<Item = (&str, Point)> {
    elements.iter().filter_map(|element| {
        let named = element.description.place.as_ref()?.named.as_ref()?;
        Some((named.category.as_str(), middle_and_size(element).0))
    })
}

/// Collects the places of an extract. Also returns how many were left out because no car reaches
/// them.
pub(crate) fn collect(
    elements: &[Element],
    is_reachable: impl Fn(Point) -> bool,
) -> (PlaceList, usize) {
    let described = || {
        elements
            .iter()
            .filter_map(|element| Some((element.description.place.as_deref()?, element)))
    };
    let lines: Vec<NamedLine> = described()
        .flat_map(|(tags, element)| street_lines(tags, element))
        .collect();
    let mut collection = Collection::new(streets::join(&lines));
    for (tags, element) in described() {
        let (at, size_m) = middle_and_size(element);
        if let Some(named) = tags.named.as_ref().filter(|it| it.kind != Kind::Street) {
            collection.add_place(NamedPlace {
                size_m,
                other_names: named.other_names.clone(),
                ..NamedPlace::new(&named.name, &named.category, at)
            });
        }
        let Some(address) = &tags.address else {
            continue;
        };
        let numbers = address.numbers.split([';', ',']).map(str::trim);
        for number in numbers.filter(|number| !number.is_empty()) {
            collection.add_house(&address.street, number, at);
        }
        for name in &address.postal_areas {
            collection.add_postal_point(name, at);
        }
    }
    collection.finish(is_reachable)
}

fn street_lines(tags: &PlaceTags, element: &Element) -> Vec<NamedLine> {
    let Some(named) = tags.named.as_ref().filter(|it| it.kind == Kind::Street) else {
        return Vec::new();
    };
    let line = |nodes: &Vec<(i64, Point)>| NamedLine {
        name: named.name.clone(),
        other_names: named.other_names.clone(),
        nodes: nodes.clone(),
        length_m: nodes.windows(2).map(|it| it[0].1.distance_m(it[1].1)).sum(),
    };
    element.lines.iter().map(line).collect()
}

/// The middle and the diagonal of the box around an element, in metres.
fn middle_and_size(element: &Element) -> (Point, u32) {
    let first = element.lines[0][0].1;
    let corner = |pick: fn(i32, i32) -> i32| {
        let points = element.lines.iter().flatten().map(|(_, at)| at);
        points.fold(first, |corner, at| {
            let lat = pick(corner.lat_e7(), at.lat_e7());
            Point::from_e7(lat, pick(corner.lon_e7(), at.lon_e7())).unwrap_or(corner)
        })
    };
    let south_west = corner(i32::min);
    let north_east = corner(i32::max);
    let size_m = south_west.distance_m(north_east).round() as u32;
    (south_west.toward(north_east, 0.5), size_m)
}
