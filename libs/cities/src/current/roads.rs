//! The street graph in a running service. It follows the learned driving times and the closures in
//! the city's folder, so pricing, dispatch and the gateway compute the same times.
//!
//! Invariant: a query never waits for a new graph. It uses the old one until the new one is ready.

use std::{
    fmt,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use anyhow::Context as _;
use arc_swap::ArcSwap;
use hexcab_chassis::{Clock, Schedule, Tasks};
use hexcab_road::{
    GraphError, HourOfWeek, LearnedTimes, Leg, Origin, OutlyingRoads, ReadError, RoadGraph,
    RoadTimes, Route, graph::OpenStreets, learned::LEARNED_FILE,
};
use hexcab_types::{Point, Timestamp};

use super::{Followed, READ_EVERY, RulesFile};
use crate::{
    BUILT_IN, built_in_streets,
    closures::{CLOSURES_FILE, Closures},
    folder::Folder,
    load_road_times,
};

/// Where the street graph of a city is, and where its services find what changes while they run.
#[derive(Debug, Clone)]
pub struct StreetFolders {
    /// Empty for the graph that is built into the binary.
    pub graph: PathBuf,
    /// The folder of `city.toml`. `None` for a built-in city whose rules never change.
    pub city: Option<PathBuf>,
}

impl StreetFolders {
    /// The graph is that of the data folder, or else the city's own. `None` if neither has one.
    pub fn find(folder_or_id: &str, data_dir: Option<&Path>) -> Option<Self> {
        let own = (!BUILT_IN.contains(&folder_or_id)).then(|| Path::new(folder_or_id));
        let graph = data_dir
            .into_iter()
            .chain(own)
            .find(|dir| RoadGraph::is_in(dir))?;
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

    fn built_in(id: &str) -> Option<Self> {
        BUILT_IN.contains(&id).then(|| Self {
            graph: PathBuf::new(),
            city: RulesFile::find(id).folder().map(Path::to_owned),
        })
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
    outlying_areas: Vec<(Point, f64)>,
    now: ArcSwap<OutlyingRoads>,
    /// Whether each new graph gets its labels before it is used.
    is_prepared: Arc<AtomicBool>,
}

impl CurrentRoads {
    /// Reads the graph, which takes about a second. Closures apply from [`Self::follow_in`] on.
    ///
    /// # Errors
    /// Fails if the graph, the learned times or the closures are invalid.
    pub fn load(folders: StreetFolders) -> anyhow::Result<Self> {
        Self::with_outlying_areas(folders, Vec::new())
    }

    /// The streets of a city and its outlying areas. The graph is that of the data folder, or else
    /// the city's own, which can be built in. `None` if there is none.
    ///
    /// # Errors
    /// Fails for the same reasons as [`Self::load`].
    pub fn find(folder_or_id: &str, data_dir: Option<&Path>) -> anyhow::Result<Option<Self>> {
        let areas = Folder::named(folder_or_id).outlying_areas();
        StreetFolders::find(folder_or_id, data_dir)
            .or_else(|| StreetFolders::built_in(folder_or_id))
            .map(|folders| Self::with_outlying_areas(folders, areas))
            .transpose()
    }

    fn with_outlying_areas(
        folders: StreetFolders,
        outlying_areas: Vec<(Point, f64)>,
    ) -> anyhow::Result<Self> {
        let is_prepared = Arc::new(AtomicBool::new(false));
        let graph = follow_graph(folders.clone(), is_prepared.clone()).with_context(|| {
            match folders.graph_on_disk() {
                Some(dir) => format!("cannot load the street graph in {}", dir.display()),
                None => "cannot load the built-in street graph".to_owned(),
            }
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
            now: ArcSwap::from_pointee(OutlyingRoads::new(all_open, &outlying_areas)),
            outlying_areas,
            folders,
            graph,
            closures,
            is_prepared,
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
                roads.advance_to(clock.now());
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
        self.0.now.store(Arc::new(self.open_at(now)));
    }

    fn open_at(&self, time: Timestamp) -> OutlyingRoads {
        let streets = OpenStreets::new(self.graph(), self.0.closures.get().points_at(time));
        OutlyingRoads::new(streets, &self.0.outlying_areas)
    }

    fn now(&self) -> Arc<OutlyingRoads> {
        self.0.now.load_full()
    }
}

fn follow_graph(
    folders: StreetFolders,
    is_prepared: Arc<AtomicBool>,
) -> anyhow::Result<Followed<Arc<RoadGraph>>> {
    let files = folders.with_times().map(|dir| dir.join(LEARNED_FILE));
    Followed::load(files.collect(), move || {
        let graph = match folders.learned_times()? {
            None if folders.graph_on_disk().is_none() => built_in_streets::shared(),
            learned => Arc::new(folders.read_graph(learned.as_ref())?),
        };
        if is_prepared.load(Ordering::Relaxed) {
            graph.prepare();
        }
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

    fn promise_factor(&self) -> f64 {
        self.now().promise_factor()
    }

    fn at(&self, time: Timestamp) -> Option<Box<dyn RoadTimes>> {
        Some(Box::new(self.open_at(time)))
    }

    fn prepare(&self) {
        self.0.is_prepared.store(true, Ordering::Relaxed);
        self.graph().prepare();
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
