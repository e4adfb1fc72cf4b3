//! Writes the street graph of a data folder as an OpenStreetMap extract, to test and benchmark the
//! import: `cargo run -p hexcab-import --example street_pbf -- DATA FILE.osm.pbf`.
#![allow(
    clippy::unwrap_used,
    dead_code,
    reason = "this example shares the writer of the tests and uses only a part of it"
)]

#[path = "../tests/it/pbf.rs"]
mod pbf;
#[path = "../tests/it/roads.rs"]
mod roads;

fn main() {
    let arguments: Vec<String> = std::env::args().collect();
    let [_, data, file] = &arguments[..] else {
        eprintln!("usage: street_pbf DATA FILE.osm.pbf");
        std::process::exit(2);
    };
    let map = roads::map_of(data.as_ref());
    map.write(file.as_ref(), pbf::DEFAULT_STYLE);
    println!("{} nodes, {} ways", map.nodes.len(), map.ways.len());
}
