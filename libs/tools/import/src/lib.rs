//! Creates a data folder from files that a user has: an OpenStreetMap extract, and CSV files with
//! rides and shifts (`hexcab city import`).
//!
//! - [`extract`]: reads the nodes and ways of a PBF or XML file
//! - [`car`]: decides from their tags where a taxi can drive
//! - [`streets`]: builds the street graph
//! - `region`: what is kept around the town
//! - [`recording`]: reads rides and shifts; rows that cannot be read are skipped and reported
//! - [`hours`]: computes the traffic factor of each hour of the week from the rides
//! - [`first_rules`]: writes a first `city.toml`
//! - [`survey`]: reads the elements for the next two, with their geometry
//! - [`places`]: collects the places for the address search, also from a downloaded map
//!   ([`basemap`])
//! - [`map`]: draws the map
//! - [`summary`]: reports what was read and what was left out
//! - [`drivers`]: the file of a fleet's drivers (`hexcab drivers import`)
//!
//! The result can be read with `--data DIR`. Each file is written completely or not at all, and the
//! same input always gives the same bytes. Nothing is downloaded, and no rides or shifts are
//! invented.

mod basemap;
mod car;
mod chains;
pub mod drivers;
mod extract;
pub mod first_rules;
mod hours;
pub mod map;
mod memory;
pub mod places;
pub mod recording;
mod region;
pub mod streets;
mod summary;
mod survey;

use std::{
    io,
    path::{Path, PathBuf},
};

use hexcab_cities::{Area, CityError, Tz};
use hexcab_places::list::{PLACES_FILE, PlaceList};
use hexcab_road::{GraphError, RoadGraph};
use hexcab_types::{CityId, Currency, Point};

pub use car::{Level, WayExclusion};
pub use extract::{Extract, ExtractError};
use places::PlacesError;
use recording::{Files, Reading, Recording, RecordingError};
use region::Approaches;
pub use region::Region;
use summary::PlacesFound;
pub use summary::Summary;

/// An import that would lose more of the streets fails.
const SHARE_CUT_MAX: f64 = 0.5;

/// The input files, the settings and the output folder of an import.
#[derive(Debug, Clone)]
pub struct ImportRequest {
    /// The OpenStreetMap extract.
    pub osm: PathBuf,
    /// The CSV file with rides.
    pub trips: Option<PathBuf>,
    pub shifts: Option<PathBuf>,
    /// How to read both CSV files.
    pub reading: Reading,
    /// The area to import, or `None` for the whole extract.
    pub area: Option<Area>,
    /// How far around the area main roads, towns, airports, stations and hospitals are kept.
    pub region_km: u32,
    pub id: CityId,
    pub name: String,
    pub time_zone: Tz,
    pub currency: Currency,
    /// How driving times are computed from speed limits.
    pub times: streets::Times,
    /// The output folder. It is created if it does not exist.
    pub out: PathBuf,
}

#[derive(Debug, Clone, Copy)]
pub enum ImportProgress<'a> {
    Step(&'a str),
    /// Part of a file was read.
    Read {
        /// The purpose, such as `ways`.
        what: &'static str,
        /// The number of bytes that were read.
        done: u64,
        /// The size of the file in bytes.
        of: u64,
    },
}

pub type ProgressCallback<'a> = &'a mut dyn FnMut(ImportProgress<'_>);

#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    #[error(transparent)]
    Extract(#[from] ExtractError),
    /// The extract has no usable streets.
    #[error(
        "{file} has no connected streets for cars{within}: {found}; use another extract or a larger --bbox"
    )]
    NoStreets {
        file: String,
        /// A note about `--bbox`, if it was given.
        within: &'static str,
        /// What the extract has instead.
        found: String,
    },
    #[error(
        "most streets of {file} are missing: {percent:.0} % are not connected to the largest part, mostly because the ways to them \
         end at the border of the extract; use an extract or a --bbox that reaches 2 km beyond the town on every side, or choose \
         one island with --bbox"
    )]
    MostStreetsMissing { file: String, percent: f64 },
    /// The city reaches the 180th meridian.
    #[error(
        "the streets of {0} reach the 180th meridian, and cities on both sides of it are not supported; choose one side with --bbox, such \
         as --bbox 177,-19,179.9,-16"
    )]
    Antimeridian(String),
    /// The rides or shifts cannot be used.
    #[error(transparent)]
    Recording(#[from] RecordingError),
    /// The places for the address search cannot be collected.
    #[error(transparent)]
    Places(#[from] PlacesError),
    #[error(transparent)]
    Map(#[from] hexcab_basemap::BasemapError),
    /// The new street graph cannot be read.
    #[error(transparent)]
    Graph(#[from] GraphError),
    #[error(transparent)]
    City(#[from] CityError),
    /// A file cannot be written.
    #[error("cannot write to the directory {dir}")]
    Write {
        dir: String,
        #[source]
        source: io::Error,
    },
}

/// Runs an import.
///
/// # Errors
/// Fails if a file cannot be read or written, or if it has no usable data.
pub fn import(
    request: &ImportRequest,
    report: ProgressCallback<'_>,
) -> Result<Summary, ImportError> {
    let region_km = request.region_km;
    let region = request.area.filter(|_| region_km > 0).map(|town| Region {
        town,
        radius_km: region_km,
    });
    let extract = Extract::open(&request.osm)?;
    // The CSV files are read before the streets, because the streets take longest and errors should
    // be reported early.
    let mut files = Files::read(request, report)?;
    let (network, elements) = read_extract(&extract, request, region, report)?;
    let Some(area) = network.area(region, &[]) else {
        return Err(no_streets(request, &network.found));
    };
    if network.meets_antimeridian() {
        return Err(ImportError::Antimeridian(shown(&request.osm)));
    }
    if network.found.share_cut() > SHARE_CUT_MAX {
        return Err(ImportError::MostStreetsMissing {
            file: shown(&request.osm),
            percent: 100.0 * network.found.share_cut(),
        });
    }
    files.locate(area)?;

    let unwritten = |source| ImportError::Write {
        dir: request.out.display().to_string(),
        source,
    };
    std::fs::create_dir_all(&request.out).map_err(unwritten)?;
    streets::write(&network, &request.out).map_err(unwritten)?;
    report(ImportProgress::Step("wrote the street graph"));
    // The folder can have the factors of an earlier import. The new ones are computed with the
    // graph, so it must be read without any.
    let flat = hours::flat();
    hours::write(&flat, &request.out).map_err(unwritten)?;
    let graph = RoadGraph::read_with(&request.out, None)?;
    graph.store_order(&request.out).map_err(unwritten)?;
    report(ImportProgress::Step(
        "prepared the street graph for routing",
    ));
    // A place in the region has an estimate for its last part, so it needs no street.
    let is_regional = |at| region.is_some_and(|region| !region.town.contains(at));
    let (places, unreachable) = places::collect(&elements, |at| {
        is_regional(at) || graph.stop_for(at).is_some()
    });
    places
        .write(&request.out.join(PLACES_FILE))
        .map_err(unwritten)?;
    report(ImportProgress::Step(
        "wrote the places for the address search",
    ));
    // Houses stand beside and behind the last junctions.
    let served = network.area(region, &points(&places)).unwrap_or(area);
    let map_file = request.out.join(places::BASEMAP_FILE);
    let is_map_drawn = map::draw(&elements, &places, served, &map_file)?;
    drop(elements);
    report(ImportProgress::Step("drew the map"));
    let recording = Recording::new(files, &graph);
    let speeds = recording.fit(&graph, request.time_zone, report);
    if let Ok(speeds) = &speeds {
        hours::write(&speeds.factors, &request.out).map_err(unwritten)?;
    }
    recording::write(&recording, request, &request.out).map_err(unwritten)?;
    let kept_rules = !first_rules::write(request, served, region.map(|region| region.radius_km))?;
    let places = PlacesFound::new(&places, unreachable, is_map_drawn);
    Ok(Summary::new(
        request, &network, &recording, speeds, places, kept_rules,
    ))
}

fn read_extract(
    extract: &Extract,
    request: &ImportRequest,
    region: Option<Region>,
    report: ProgressCallback<'_>,
) -> Result<(streets::Network, Vec<survey::Element>), ExtractError> {
    let mut inside = request
        .area
        .map(|area| streets::nodes_inside(extract, area, report))
        .transpose()?;
    let elements = survey::read(extract, inside.as_deref(), region, report)?;
    report(ImportProgress::Step("read the places"));
    if let Some(region) = region {
        let approaches = Approaches::new(region, &elements);
        let is_wanted = |point| region.town.contains(point) || approaches.contains(point);
        inside = Some(streets::nodes_where(extract, &is_wanted, report)?);
    }
    let network = streets::read(extract, inside.as_deref(), region, &request.times, report)?;
    Ok((network, elements))
}

/// Every point that the search can offer.
fn points(list: &PlaceList) -> Vec<Point> {
    let named = list.areas.iter().chain(&list.places).map(|place| place.at);
    let streets = list.streets.iter().flat_map(|street| {
        let parts = street.addresses.iter().chain(&street.crossings);
        parts.map(|(_, at)| *at).chain([street.at])
    });
    named.chain(streets).collect()
}

fn no_streets(request: &ImportRequest, found: &streets::StreetStatistics) -> ImportError {
    ImportError::NoStreets {
        file: request.osm.display().to_string(),
        within: request.area.map_or("", |_| " within --bbox"),
        found: format!(
            "it has {} highways, and {} of them are for cars{}",
            found.highways,
            found.streets + found.outside,
            if found.nodes_missing > 0 {
                format!("; {} nodes of its ways are missing", found.nodes_missing)
            } else {
                String::new()
            }
        ),
    }
}

fn shown(path: &Path) -> String {
    path.display().to_string()
}
