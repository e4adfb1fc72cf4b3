//! The street graph in a running service. It follows the learned driving times and the closures in
//! the city's folder, so pricing, dispatch and the gateway compute the same times.
//!
//! Invariant: a query never waits for a new graph. It uses the old one until the new one is ready.

use std::{
    fmt,
    path::{Path, PathBuf},
    sync::Arc,
};

use anyhow::Context as _;
use arc_swap::{ArcSwap, ArcSwapOption};
use hexcab_chassis::{Clock, Schedule, Tasks};
use hexcab_road::{
    GraphError, HourOfWeek, LearnedTimes, Leg, Origin, OutlyingRoads, RoadGraph, RoadTimes, Route,
    graph::OpenStreets, guidance::Directions, learned::LEARNED_FILE,
};
use hexcab_table::ReadError;
use hexcab_types::{Point, Timestamp};

use super::{Followed, READ_EVERY, RulesFile};
use crate::{
    Area, BUILT_IN, built_in_streets,
    closures::{CLOSURES_FILE, Closures},
    folder::Folder,
    load_road_times,
};

/// Where the street graph of a city is, and where its services find what changes while they run.
#[derive(Debug, Clone, serde::Serialize, serde::Deserialize)]
pub struct StreetFolders {
    /// Empty for the graph that is built into the binary.
    pub graph: PathBuf,
    /// The folder of `city.toml`. `None` for a built-in city whose rules never change.
    pub city: Option<PathBuf>,
}

impl StreetFolders {
    fn find(folder_or_id: &str, data_dir: Option<&Path>) -> Option<Self> {
        let is_built_in = BUILT_IN.contains(&folder_or_id);
        let own = (!is_built_in).then(|| Path::new(folder_or_id));
        let graph = data_dir
            .into_iter()
            .chain(own)
            .find(|dir| RoadGraph::is_in(dir))
            .or_else(|| is_built_in.then(|| Path::new("")))?;
        Some(Self {
            graph: graph.to_owned(),
            city: RulesFile::find(folder_or_id).folder().map(Path::to_owned),
        })
    }

    /// What the city has learned, or else the times beside the graph.
    ///
    /// # Errors
    /// Fails if the file is invalid.
    pub fn learned_times(&self) -> Result<Option<LearnedTimes>, ReadError> {
        self.with_times()
            .find_map(|dir| LearnedTimes::read(dir).transpose())
            .transpose()
    }

    /// Reads the graph with these learned times, or with those of the map.
    ///
    /// # Errors
    /// Fails if one of its files is missing or invalid.
    pub fn read_graph(&self, learned: Option<&LearnedTimes>) -> Result<RoadGraph, GraphError> {
        match self.graph_on_disk() {
            Some(dir) => RoadGraph::read_with(dir, learned),
            None => built_in_streets::read(learned),
        }
    }

    fn graph_on_disk(&self) -> Option<&PathBuf> {
        Some(&self.graph).filter(|dir| !dir.as_os_str().is_empty())
    }

    fn with_times(&self) -> impl Iterator<Item = &PathBuf> {
        self.city.iter().chain(self.graph_on_disk())
    }
}

/// Driving times on the streets that are open now. Clones share them.
#[derive(Clone)]
pub struct CurrentRoads(Arc<Shared>);

struct Shared {
    folders: StreetFolders,
    graph: Followed<Arc<RoadGraph>>,
    closures: Followed<Closures>,
    surroundings: Surroundings,
    now: ArcSwap<OutlyingRoads>,
}

/// Where drives beyond the street graph are estimated.
struct Surroundings {
    town: Option<Area>,
    outlying_areas: Vec<(Point, f64)>,
}

impl Surroundings {
    fn extend(&self, streets: OpenStreets) -> OutlyingRoads {
        let town = self.town;
        OutlyingRoads::new(streets, &self.outlying_areas)
            .around(move |point| town.is_none_or(|town| town.contains(point)))
    }
}

impl CurrentRoads {
    /// The streets of a city and its outlying areas. The graph is that of the data folder, or else
    /// the city's own, which can be built in. `None` if there is none. Reading takes about a
    /// second. Closures apply from [`Self::follow_in`] on.
    ///
    /// # Errors
    /// Fails if the graph, the learned times or the closures are invalid.
    pub fn find(folder_or_id: &str, data_dir: Option<&Path>) -> anyhow::Result<Option<Self>> {
        let folder = Folder::named(folder_or_id);
        let surroundings = Surroundings {
            town: folder.area(),
            outlying_areas: folder.outlying_areas(),
        };
        StreetFolders::find(folder_or_id, data_dir)
            .map(|folders| Self::load(folders, surroundings))
            .transpose()
    }

    fn load(folders: StreetFolders, surroundings: Surroundings) -> anyhow::Result<Self> {
        let graph =
            follow_graph(folders.clone()).with_context(|| match folders.graph_on_disk() {
                Some(dir) => format!("cannot load the street graph in {}", dir.display()),
                None => "cannot load the built-in street graph".to_owned(),
            })?;
        let file = folders.city.as_ref().map(|dir| dir.join(CLOSURES_FILE));
        let closures = Followed::load(Vec::from_iter(file.clone()), move || {
            Ok(file
                .as_deref()
                .map(Closures::read)
                .transpose()?
                .unwrap_or_default())
        })?;
        let all_open = OpenStreets::new(Arc::unwrap_or_clone(graph.get()), []);
        Ok(Self(Arc::new(Shared {
            now: ArcSwap::from_pointee(surroundings.extend(all_open)),
            surroundings,
            folders,
            graph,
            closures,
        })))
    }

    /// Follows the files and the times of the closures in a task.
    pub fn follow_in(&self, tasks: &Tasks, clock: &Clock) {
        self.advance_to(clock.now());
        let roads = self.clone();
        let clock = clock.clone();
        tasks.every("roads", Schedule::every(READ_EVERY).delayed(), move || {
            let roads = roads.clone();
            let clock = clock.clone();
            async move {
                roads.0.closures.refresh().await;
                roads.0.graph.refresh().await;
                let advanced = tokio::task::spawn_blocking(move || roads.advance_to(clock.now()));
                if let Err(error) = advanced.await {
                    tracing::error!(%error, "cannot apply the closed streets");
                }
            }
        });
    }

    pub fn folders(&self) -> &StreetFolders {
        &self.0.folders
    }

    /// The graph with all streets, also the closed ones.
    pub fn graph(&self) -> Arc<RoadGraph> {
        Arc::unwrap_or_clone(self.0.graph.get())
    }

    fn advance_to(&self, now: Timestamp) {
        let open = self.open_at(now);
        open.prepare();
        self.0.now.store(Arc::new(open));
    }

    fn open_at(&self, time: Timestamp) -> OutlyingRoads {
        let streets = OpenStreets::new(self.graph(), self.0.closures.get().points_at(time));
        self.0.surroundings.extend(streets)
    }

    fn now(&self) -> Arc<OutlyingRoads> {
        self.0.now.load_full()
    }
}

fn follow_graph(folders: StreetFolders) -> anyhow::Result<Followed<Arc<RoadGraph>>> {
    let files = folders.with_times().map(|dir| dir.join(LEARNED_FILE));
    let last = ArcSwapOption::<RoadGraph>::empty();
    Followed::load(files.collect(), move || {
        let graph = match (folders.learned_times()?, last.load_full()) {
            (None, _) if folders.graph_on_disk().is_none() => built_in_streets::shared(),
            (learned, Some(last)) => Arc::new(last.retimed(learned.as_ref())),
            (learned, None) => Arc::new(folders.read_graph(learned.as_ref())?),
        };
        last.store(Some(graph.clone()));
        Ok(graph)
    })
}

impl RoadTimes for CurrentRoads {
    fn leg(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Leg> {
        self.now().leg(from, to, hour)
    }

    fn legs_to(&self, from: &[Point], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        self.now().legs_to(from, to, hour)
    }

    fn legs_from(&self, from: &[Origin], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        self.now().legs_from(from, to, hour)
    }

    fn kerb(&self, of: Point) -> Point {
        self.now().kerb(of)
    }

    fn meeting_point(&self, point: Point) -> Option<Point> {
        self.now().meeting_point(point)
    }

    fn has_streets(&self) -> bool {
        true
    }

    fn street_line(&self, from: Point, to: Point) -> Option<Vec<Point>> {
        self.now().street_line(from, to)
    }

    fn directions(&self, from: Origin, to: Point) -> Option<Directions> {
        self.now().directions(from, to)
    }

    fn promise_factor(&self) -> f64 {
        self.now().promise_factor()
    }

    fn at(&self, time: Timestamp) -> Option<Box<dyn RoadTimes>> {
        Some(Box::new(self.open_at(time)))
    }

    fn is_unmapped(&self, point: Point) -> bool {
        self.now().is_unmapped(point)
    }

    fn route(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Route> {
        self.now().route(from, to, hour)
    }

    fn route_from(&self, from: Origin, to: Point, hour: HourOfWeek) -> Option<Route> {
        self.now().route_from(from, to, hour)
    }
}

impl fmt::Debug for CurrentRoads {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("CurrentRoads").field(self.folders()).finish()
    }
}

/// The best driving times that a city has.
pub enum CityRoads {
    Streets(CurrentRoads),
    /// The table of its profile, or estimates from straight lines.
    Table(Arc<dyn RoadTimes>),
}

impl CityRoads {
    /// # Errors
    /// Fails if the street graph or the profile exists, but cannot be read.
    pub fn load(folder_or_id: &str, data_dir: Option<&Path>) -> anyhow::Result<Self> {
        match CurrentRoads::find(folder_or_id, data_dir)? {
            Some(roads) => Ok(Self::Streets(roads)),
            None => load_road_times(folder_or_id, None).map(Self::Table),
        }
    }

    pub fn times(&self) -> Arc<dyn RoadTimes> {
        match self {
            Self::Streets(roads) => Arc::new(roads.clone()),
            Self::Table(table) => table.clone(),
        }
    }

    pub fn follow_in(&self, tasks: &Tasks, clock: &Clock) {
        if let Self::Streets(roads) = self {
            roads.follow_in(tasks, clock);
        }
    }
}
