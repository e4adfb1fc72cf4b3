//! An import keeps what the turns of a route need.

use hexcab_cities::Tz;
use hexcab_import::import;
use hexcab_road::{Origin, RoadGraph, RoadTimes as _, graph::BRANCHES_FILE, guidance::TurnKind};

use crate::{
    pbf::DEFAULT_STYLE,
    town::{at, grid, request},
};

#[test]
fn a_roundabout_counts_an_exit_that_leaves_the_map() {
    let dir = tempfile::tempdir().unwrap();
    // The ring is square, so only its tag makes it a roundabout.
    grid()
        .node(30, 2.8, 0.0, "")
        .node(31, 3.0, -0.2, "")
        .node(32, 3.2, 0.0, "")
        .node(33, 3.0, 0.2, "")
        .node(40, 3.0, -1.0, "")
        .node(41, 4.0, 0.0, "")
        .way(&[2, 30], "highway=residential")
        .way(
            &[30, 31, 32, 33, 30],
            "highway=residential junction=roundabout",
        )
        .way(&[31, 40], "highway=residential oneway=yes")
        .way(&[32, 41], "highway=residential name=Far")
        .write(&dir.path().join("town.osm.pbf"), DEFAULT_STYLE);
    let request = request(dir.path(), Tz::named("Europe/Berlin"));
    import(&request, &mut |_| {}).unwrap();
    let first_turn = || {
        let graph = RoadGraph::read(&request.out).unwrap();
        let found = graph.directions(Origin::standing(at(2.5, 0.0)), at(3.8, 0.0));
        let turn = found.unwrap().turns.remove(1);
        (turn.kind, turn.exit, turn.street)
    };
    assert_eq!(
        first_turn(),
        (TurnKind::Roundabout, Some(2), "Far".to_owned())
    );
    std::fs::remove_file(request.out.join(BRANCHES_FILE)).unwrap();
    assert_eq!(
        first_turn(),
        (TurnKind::Roundabout, Some(1), "Far".to_owned())
    );
}
