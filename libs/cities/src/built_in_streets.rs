//! The street graph of San Francisco, which is built into the binary.

use std::{
    io,
    sync::{Arc, LazyLock},
};

use hexcab_road::{
    GraphError, LearnedTimes, RoadGraph,
    graph::{EDGES_FILE, NODES_FILE, SPEED_FILE},
};
use hexcab_table::{ReadError, Rows};

pub(crate) static FILES: [(&str, &[u8]); 3] = [
    (
        NODES_FILE,
        include_bytes!("../../../infra/cities/sf/road-nodes.csv.gz"),
    ),
    (
        EDGES_FILE,
        include_bytes!("../../../infra/cities/sf/road-edges.csv.gz"),
    ),
    (
        SPEED_FILE,
        include_bytes!("../../../infra/cities/sf/speed-profile.csv"),
    ),
];

pub(crate) fn read(learned: Option<&LearnedTimes>) -> Result<RoadGraph, GraphError> {
    RoadGraph::read_files(&open, learned)
}

/// The graph without learned times. It never changes, so a process prepares it once.
pub(crate) fn shared() -> Arc<RoadGraph> {
    static GRAPH: LazyLock<Arc<RoadGraph>> =
        LazyLock::new(|| Arc::new(read(None).expect("the built-in graph is valid")));
    GRAPH.clone()
}

fn open(name: &str) -> Result<Rows, ReadError> {
    let file = format!("built-in sf/{name}");
    match FILES.iter().find(|(known, _)| *known == name) {
        Some((_, bytes)) => Rows::from_static(&file, bytes),
        None => Err(ReadError::Open {
            file,
            source: io::ErrorKind::NotFound.into(),
        }),
    }
}
