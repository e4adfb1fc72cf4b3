//! Tests what an import tells the user.

use hexcab_cities::Tz;
use hexcab_import::import;

use crate::{
    pbf::DEFAULT_STYLE,
    town::{grid, request},
};

#[test]
fn the_next_command_is_quoted_for_a_shell() {
    let dir = tempfile::tempdir().unwrap();
    grid().write(&dir.path().join("town.osm.pbf"), DEFAULT_STYLE);
    let mut request = request(dir.path(), Tz::named("Europe/Berlin"));
    request.out = dir.path().join("Klein Pöchlarn");
    let summary = import(&request, &mut |_| {}).unwrap().to_string();
    let out = request.out.display();
    let command = format!("hexcab up --city '{out}' --data '{out}'\n");
    assert!(summary.contains(&command), "{summary}");
}
