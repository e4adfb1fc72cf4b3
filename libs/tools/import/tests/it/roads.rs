//! Converts the street graph of a data folder to an OpenStreetMap map. Each edge becomes a one-way
//! street with a limit that gives the same driving time.

use std::path::Path;

use hexcab_road::graph::{EDGES_FILE, NODES_FILE};
use hexcab_table::Rows;
use hexcab_types::Point;

use crate::pbf::Map;

/// The map of the graph in a folder.
pub fn map_of(dir: &Path) -> Map {
    let mut map = Map::default();
    let mut rows = Rows::open(&dir.join(NODES_FILE), &[]).unwrap();
    let [node, lat, lon] = ["node", "lat", "lon"].map(|name| rows.column(name).unwrap());
    let mut places = std::collections::HashMap::new();
    while let Some(row) = rows.next_row().unwrap() {
        // OpenStreetMap ids begin at 1.
        let id = row.get::<i64>(&node, "number").unwrap() + 1;
        let at = row.point(&lat, &lon).unwrap();
        map.nodes.push((id, at.lat_e7(), at.lon_e7(), Vec::new()));
        places.insert(id, at);
    }
    let mut next = 1_000_000;
    let mut rows = Rows::open(&dir.join(EDGES_FILE), &[]).unwrap();
    let [from, to, time_s, class, name, shape] =
        ["from", "to", "time_s", "class", "name", "shape"].map(|name| rows.column(name).unwrap());
    while let Some(row) = rows.next_row().unwrap() {
        let end = |column| row.get::<i64>(column, "number").unwrap() + 1;
        let from = end(&from);
        let to = end(&to);
        let mut refs = vec![from];
        let mut line = vec![places[&from]];
        for pair in row.text(&shape).split(';').filter(|pair| !pair.is_empty()) {
            let (lat, lon) = pair.split_once(' ').unwrap();
            let at = Point::from_degrees(lat.parse().unwrap(), lon.parse().unwrap()).unwrap();
            map.nodes.push((next, at.lat_e7(), at.lon_e7(), Vec::new()));
            refs.push(next);
            line.push(at);
            next += 1;
        }
        refs.push(to);
        line.push(places[&to]);
        let metres: f64 = line
            .windows(2)
            .map(|pair| pair[0].distance_m(pair[1]))
            .sum();
        let seconds: f64 = row.get(&time_s, "seconds").unwrap();
        let tags = [
            ("highway", highway(row.text(&class)).to_owned()),
            ("oneway", "yes".to_owned()),
            ("maxspeed", format!("{:.9}", metres / seconds * 3.6)),
            ("name", row.text(&name).to_owned()),
        ]
        .into_iter()
        .filter(|(_, value)| !value.is_empty())
        .map(|(key, value)| (key.to_owned(), value))
        .collect();
        map.ways.push((map.ways.len() as i64 + 1, refs, tags));
    }
    map
}

/// The OpenStreetMap class. The street graph of the data folder has two classes of its own.
fn highway(class: &str) -> &str {
    match class {
        "alley" => "service",
        "residential_link" => "residential",
        other => other,
    }
}
