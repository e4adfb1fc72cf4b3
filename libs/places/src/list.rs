//! The places of a city, and their file `places.csv`.
//!
//! Each row has a kind, a position and a name. Crossings, house numbers and other names belong to
//! the street or place above them, so the file has its name once:
//!
//! ```csv
//! kind,lat,lon,name,category,length_m
//! area,37.75993,-122.41481,Mission District,neighbourhood
//! postal,37.75990,-122.42100,94110
//! place,37.61640,-122.38600,San Francisco International Airport,aerodrome,4000
//! name,,,SFO
//! street,37.75999,-122.42103,Valencia Street,,3120
//! crossing,37.76501,-122.42189,16th Street
//! address,37.76012,-122.42140,895
//! ```

use std::{cmp::Reverse, fs::File, io, iter, path::Path};

use hexcab_table::{Column, ReadError, Row, Rows};
use hexcab_types::{Point, text_enum};

use crate::{category, house_number::leading_number};

/// The name of the file in the folder of a city.
pub use hexcab_cities::folder::PLACES_FILE;

#[derive(Debug, Clone, Default, PartialEq)]
pub struct PlaceList {
    pub areas: Vec<NamedPlace>,
    /// Places such as stations and hotels.
    pub places: Vec<NamedPlace>,
    /// Streets with their crossings and house numbers.
    pub streets: Vec<Street>,
    pub postal_areas: Vec<PostalArea>,
}

/// An area, or a place such as a hotel.
#[derive(Debug, Clone, PartialEq)]
pub struct NamedPlace {
    /// Can be empty for a place that people look for by its category, such as a hospital.
    pub name: String,
    pub category: String,
    /// Its middle, or its entrance.
    pub at: Point,
    /// About how far it reaches from one side to the other; 0 if that is not known.
    pub size_m: u32,
    /// Short and old names, codes, and names in other languages.
    pub other_names: Vec<String>,
}

impl NamedPlace {
    pub fn new(name: &str, category: &str, at: Point) -> Self {
        Self {
            name: name.to_owned(),
            category: category.to_owned(),
            at,
            size_m: 0,
            other_names: Vec::new(),
        }
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        names(&self.name, &self.other_names)
    }
}

/// A postcode or a town as letters are addressed, with some of its houses.
#[derive(Debug, Clone, PartialEq)]
pub struct PostalArea {
    pub name: String,
    pub points: Vec<Point>,
}

/// The name of a crossing street or a house number, and where it is.
pub type StreetPart = (Box<str>, Point);

#[derive(Debug, Clone, PartialEq)]
pub struct Street {
    pub name: String,
    pub at: Point,
    /// 0 if only houses have this name, as in a village without street names.
    pub length_m: u32,
    /// The names of the streets that it meets, and where. A crossing belongs to the longer of its
    /// two streets.
    pub crossings: Vec<StreetPart>,
    pub addresses: Vec<StreetPart>,
    pub other_names: Vec<String>,
}

impl Street {
    pub fn new(name: &str, at: Point, length_m: u32) -> Self {
        Self {
            name: name.to_owned(),
            at,
            length_m,
            crossings: Vec::new(),
            addresses: Vec::new(),
            other_names: Vec::new(),
        }
    }

    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        names(&self.name, &self.other_names)
    }

    /// Sorts the house numbers, and removes those that are there twice, because maps often have
    /// them at a building and its entrance.
    pub fn sort_addresses(&mut self) {
        /// Equal numbers that are nearer to each other are the same house.
        const SAME_HOUSE_M: f64 = 100.0;
        self.addresses.sort_by_cached_key(|(number, at)| {
            let value = leading_number(number).unwrap_or(u32::MAX);
            (value, number.clone(), at.lat_e7(), at.lon_e7())
        });
        self.addresses
            .dedup_by(|(a, here), (b, there)| a == b && here.distance_m(*there) < SAME_HOUSE_M);
    }
}

fn names<'a>(main: &'a str, others: &'a [String]) -> impl Iterator<Item = &'a str> {
    iter::once(main).chain(others.iter().map(String::as_str))
}

text_enum! {
    enum RowKind {
        /// A part of the city.
        Area = "area",
        /// A place with a name.
        Place = "place",
        Street = "street",
        /// A street that meets the street above.
        Crossing = "crossing",
        /// A house number of the street above.
        Address = "address",
        /// Another name of the area, place or street above. It needs no position.
        Name = "name",
        /// A house of a postcode or a postal town.
        Postal = "postal",
    }
}

const HEADER: [&str; 6] = ["kind", "lat", "lon", "name", "category", "length_m"];

struct Columns {
    /// Without it, every row is a place.
    kind: Option<Column>,
    lat: Column,
    lon: Column,
    name: Column,
    category: Option<Column>,
    length: Option<Column>,
}

impl Columns {
    fn find(rows: &Rows) -> Result<Self, ReadError> {
        let required = |names: &[&str]| rows.find(names)?.map_or_else(|| rows.column(names[0]), Ok);
        let columns = Self {
            kind: rows.find(&["kind"])?,
            lat: required(&["lat", "latitude"])?,
            lon: required(&["lon", "lng", "longitude"])?,
            name: required(&["name", "title"])?,
            category: rows.find(&["category"])?,
            length: rows.find(&["length_m"])?,
        };
        rows.check_unused(&HEADER, &[])?;
        Ok(columns)
    }

    fn kind(&self, row: &Row<'_>) -> Result<RowKind, ReadError> {
        let Some(column) = &self.kind else {
            return Ok(RowKind::Place);
        };
        // Spreadsheets begin a cell with a capital letter.
        let text = row.text(column);
        RowKind::ALL
            .into_iter()
            .find(|kind| kind.as_str().eq_ignore_ascii_case(text))
            .ok_or_else(|| {
                row.field_error(
                    column,
                    &format!("one of {}", RowKind::ALL.map(RowKind::as_str).join(", ")),
                )
            })
    }

    fn length_m(&self, row: &Row<'_>) -> Result<u32, ReadError> {
        let Some(column) = &self.length else {
            return Ok(0);
        };
        match row
            .get_or_empty::<f64>(column, "metres")?
            .unwrap_or_default()
        {
            metres if metres >= 0.0 => Ok(metres.round() as u32),
            _ => Err(row.field_error(column, "metres")),
        }
    }
}

impl PlaceList {
    /// Reads the file.
    ///
    /// # Errors
    /// Fails if a row cannot be read. The error names the line and the field.
    pub fn read(rows: Rows) -> Result<Self, ReadError> {
        let (list, problems) = Self::read_valid_rows(rows)?;
        problems.into_iter().next().map_or(Ok(list), Err)
    }

    /// Reads the file without its wrong rows, and returns what is wrong with these.
    ///
    /// # Errors
    /// Fails if the file cannot be read, or if its columns are wrong.
    pub(crate) fn read_valid_rows(mut rows: Rows) -> Result<(Self, Vec<ReadError>), ReadError> {
        let columns = Columns::find(&rows)?;
        let mut list = Self::default();
        let mut problems = Vec::new();
        let mut above = None;
        loop {
            let added = match rows.next_row() {
                Ok(None) => return Ok((list, problems)),
                Ok(Some(row)) => list.add(&row, &columns, above),
                Err(error @ ReadError::Row { .. }) => Err(error),
                Err(error) => return Err(error),
            };
            // The rows below a wrong one must not be added to the street or place above it.
            above = added.map_err(|error| problems.push(error)).ok();
        }
    }

    /// The columns of a file that are not read.
    ///
    /// # Errors
    /// Fails if its columns are wrong.
    pub fn unused_columns(rows: &Rows) -> Result<Vec<String>, ReadError> {
        Columns::find(rows)?;
        rows.check_unused(&HEADER, &[])
    }

    /// Returns the kind to which the next rows belong.
    fn add(
        &mut self,
        row: &Row<'_>,
        columns: &Columns,
        above: Option<RowKind>,
    ) -> Result<RowKind, ReadError> {
        let kind = columns.kind(row)?;
        let text = row.text(&columns.name);
        let category = columns
            .category
            .as_ref()
            .map_or("", |column| row.text(column));
        let needs_name = kind != RowKind::Place || !category::is_known(category);
        if text.is_empty() && needs_name {
            return Err(row.field_error(&columns.name, "a name"));
        }
        let at = || row.point(&columns.lat, &columns.lon);
        let place = || -> Result<_, ReadError> {
            Ok(NamedPlace {
                size_m: columns.length_m(row)?,
                ..NamedPlace::new(text, category, at()?)
            })
        };
        let missing = |what| {
            row.field_error(
                columns.kind.as_ref().unwrap_or(&columns.name),
                &format!("a {what} above this row"),
            )
        };
        let street = self
            .streets
            .last_mut()
            .filter(|_| above.is_some())
            .ok_or("street");
        match kind {
            RowKind::Area => self.areas.push(place()?),
            RowKind::Place => self.places.push(place()?),
            RowKind::Street => self
                .streets
                .push(Street::new(text, at()?, columns.length_m(row)?)),
            RowKind::Crossing => street
                .map_err(missing)?
                .crossings
                .push((text.into(), at()?)),
            RowKind::Address => street
                .map_err(missing)?
                .addresses
                .push((text.into(), at()?)),
            RowKind::Postal => self.add_postal_point(text, at()?),
            RowKind::Name => {
                let names = above.and_then(|kind| self.last_other_names(kind));
                names
                    .ok_or_else(|| missing("place or street"))?
                    .push(text.to_owned());
                return Ok(above.unwrap_or(kind));
            }
        }
        Ok(kind)
    }

    fn last_other_names(&mut self, kind: RowKind) -> Option<&mut Vec<String>> {
        match kind {
            RowKind::Area => Some(&mut self.areas.last_mut()?.other_names),
            RowKind::Place => Some(&mut self.places.last_mut()?.other_names),
            RowKind::Street | RowKind::Crossing | RowKind::Address => {
                Some(&mut self.streets.last_mut()?.other_names)
            }
            RowKind::Name | RowKind::Postal => None,
        }
    }

    /// The points of a postal area must follow each other.
    pub fn add_postal_point(&mut self, name: &str, at: Point) {
        match self.postal_areas.last_mut() {
            Some(last) if last.name == name => last.points.push(at),
            Some(_) | None => self.postal_areas.push(PostalArea {
                name: name.to_owned(),
                points: vec![at],
            }),
        }
    }

    pub(crate) fn append(&mut self, mut other: Self) {
        self.areas.append(&mut other.areas);
        self.places.append(&mut other.places);
        self.streets.append(&mut other.streets);
        self.postal_areas.append(&mut other.postal_areas);
    }

    /// Writes the file, completely or not at all.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn write(&self, path: &Path) -> io::Result<()> {
        let partial = path.with_extension("partial");
        let mut csv = csv::WriterBuilder::new()
            .flexible(true)
            .from_writer(io::BufWriter::new(File::create(&partial)?));
        csv.write_record(HEADER)?;
        let mut write = |kind: RowKind, at: Option<Point>, rest: &[&str]| {
            let [lat, lon] = at.map(degrees).unwrap_or_default();
            csv.write_record([kind.as_str(), &lat, &lon].iter().chain(rest))
        };
        for (kind, places) in [(RowKind::Area, &self.areas), (RowKind::Place, &self.places)] {
            for place in places {
                let size = place.size_m.to_string();
                let fields = [place.name.as_str(), &place.category, &size];
                let count = if place.size_m > 0 { 3 } else { 2 };
                write(kind, Some(place.at), &fields[..count])?;
                for name in &place.other_names {
                    write(RowKind::Name, None, &[name])?;
                }
            }
        }
        for postal in &self.postal_areas {
            for at in &postal.points {
                write(RowKind::Postal, Some(*at), &[&postal.name])?;
            }
        }
        for street in &self.streets {
            let length = street.length_m.to_string();
            write(
                RowKind::Street,
                Some(street.at),
                &[&street.name, "", &length],
            )?;
            for name in &street.other_names {
                write(RowKind::Name, None, &[name])?;
            }
            for (name, at) in &street.crossings {
                write(RowKind::Crossing, Some(*at), &[name])?;
            }
            for (number, at) in &street.addresses {
                write(RowKind::Address, Some(*at), &[number])?;
            }
        }
        let file = csv.into_inner().map_err(csv::IntoInnerError::into_error)?;
        file.into_inner()
            .map_err(io::IntoInnerError::into_error)?
            .sync_all()?;
        std::fs::rename(partial, path)
    }

    pub fn crossing_count(&self) -> usize {
        self.streets.iter().map(|s| s.crossings.len()).sum()
    }

    pub fn address_count(&self) -> usize {
        self.streets.iter().map(|s| s.addresses.len()).sum()
    }
}

/// Formats a position with a precision of a metre.
fn degrees(at: Point) -> [String; 2] {
    [format!("{:.5}", at.lat()), format!("{:.5}", at.lon())]
}

/// Sorts places by name, and joins those that are there twice, because maps often have a place as
/// an area and as a point. The one with the more important category stays.
pub fn sort_and_deduplicate(places: &mut Vec<NamedPlace>) {
    /// Places of one name that are nearer to each other are the same.
    const SAME_PLACE_M: f64 = 200.0;
    places.sort_by_cached_key(|place| {
        let importance = Reverse(category::importance(&place.category));
        (
            place.name.clone(),
            importance,
            place.at.lat_e7(),
            place.at.lon_e7(),
        )
    });
    let mut kept: Vec<NamedPlace> = Vec::with_capacity(places.len());
    for place in places.drain(..) {
        let same = kept
            .iter_mut()
            .rev()
            .take_while(|other| other.name == place.name)
            .filter(|other| !place.name.is_empty() || other.category == place.category)
            .find(|other| other.at.distance_m(place.at) < SAME_PLACE_M);
        if let Some(same) = same {
            same.size_m = same.size_m.max(place.size_m);
            same.other_names.extend(place.other_names);
            same.other_names.sort();
            same.other_names.dedup();
        } else {
            kept.push(place);
        }
    }
    *places = kept;
}

#[cfg(test)]
mod tests {
    use super::*;

    fn point(lat: f64, lon: f64) -> Point {
        Point::from_degrees(lat, lon).unwrap()
    }

    fn read(text: &str) -> Result<PlaceList, ReadError> {
        PlaceList::read(Rows::from_text("places.csv", text)?)
    }

    #[test]
    fn a_written_list_is_read_again() {
        let place = |name: &str| NamedPlace::new(name, "hotel", point(52.5, 13.4));
        let other_names = vec!["Alte Post".to_owned(), "Old Post".to_owned()];
        let hotel = NamedPlace {
            size_m: 80,
            other_names: other_names.clone(),
            ..place("Hotel \"Zur Post\", Berlin")
        };
        let list = PlaceList {
            areas: vec![place("Mitte")],
            places: vec![hotel, place("")],
            streets: vec![Street {
                crossings: vec![("Ackerstraße".into(), point(52.531, 13.39))],
                addresses: vec![("12a".into(), point(52.5301, 13.41))],
                other_names,
                ..Street::new("Torstraße", point(52.53, 13.4), 2_100)
            }],
            postal_areas: vec![PostalArea {
                name: "10119".to_owned(),
                points: vec![point(52.53, 13.4), point(52.53, 13.41)],
            }],
        };
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join(PLACES_FILE);
        list.write(&path).unwrap();
        assert_eq!(
            PlaceList::read(Rows::open(&path, &[]).unwrap()).unwrap(),
            list
        );
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 1);
    }

    #[test]
    fn an_invalid_row_is_refused_with_its_line() {
        let header = "kind,lat,lon,name,category,length_m\n";
        for (row, expected) in [
            ("house,1,2,A", "one of area, place"),
            ("crossing,1,2,A", "a street above this row"),
            ("place,1,200,A", "longitude"),
            ("street,1,2,", "a name"),
            ("name,,,A", "a place or street above this row"),
        ] {
            let error = read(&format!("{header}{row}\n")).unwrap_err().to_string();
            assert!(error.contains("places.csv:2"), "{error}");
            assert!(error.contains(expected), "{error}");
        }
    }

    #[test]
    fn a_wrong_row_costs_only_itself_and_the_rows_that_belong_to_it() {
        let text = "kind,Latitude,Longitude,name,length_m\nPlace,1,2,Hotel,40.0\nplace,,,Bakery\nname,,,Corn\nplace,1,2,Bank\n";
        let (list, problems) =
            PlaceList::read_valid_rows(Rows::from_text("own.csv", text).unwrap()).unwrap();
        let names: Vec<&str> = list.places.iter().flat_map(NamedPlace::names).collect();
        assert_eq!(
            (names, list.places[0].size_m, problems.len()),
            (vec!["Hotel", "Bank"], 40, 2)
        );
    }

    #[test]
    fn a_place_that_is_on_the_map_twice_is_kept_once() {
        let place = |lat| NamedPlace::new("Chase Center", "stadium", point(lat, -122.4));
        let mut places = vec![place(37.7680), place(37.7000), place(37.7685)];
        sort_and_deduplicate(&mut places);
        assert_eq!(places, [place(37.7000), place(37.7680)]);
    }
}
