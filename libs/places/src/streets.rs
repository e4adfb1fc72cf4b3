//! Joins lines of the same name into streets, and finds their crossings. The lines are the ways of
//! an extract, or the edges of a street graph.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    path::Path,
};

use hexcab_road::graph::{EDGES_FILE, NODES_FILE};
use hexcab_table::{ReadError, Rows};
use hexcab_types::Point;

use crate::list::Street;

/// Lines of one name in neighbouring squares of this side belong to one street. Two villages can
/// have a street of the same name.
const SQUARE_M: f64 = 400.0;
const DEGREE_M: f64 = 111_195.0;
/// Two streets that meet again within this distance have one crossing there. Wide streets have a
/// junction for each direction.
const SAME_CROSSING_M: f64 = 150.0;
/// Nobody is picked up on these.
pub const WITHOUT_STOPS: [&str; 2] = ["motorway", "motorway_link"];

/// A part of a street.
#[derive(Debug, Clone)]
pub struct NamedLine {
    pub name: String,
    pub other_names: Vec<String>,
    /// At least one. Lines meet where they have a node with the same id.
    pub nodes: Vec<(i64, Point)>,
    pub length_m: f64,
}

/// Reads the streets of a data folder's street graph, sorted by name.
///
/// # Errors
/// Fails if the street graph cannot be read.
pub fn read(data_dir: &Path) -> Result<Vec<Street>, ReadError> {
    let junctions = junctions(&data_dir.join(NODES_FILE))?;
    Ok(join(&lines(&data_dir.join(EDGES_FILE), &junctions)?))
}

/// The streets that these lines form, sorted by name.
pub fn join(lines: &[NamedLine]) -> Vec<Street> {
    let mut by_name: BTreeMap<&str, Vec<&NamedLine>> = BTreeMap::new();
    for line in lines {
        by_name.entry(&line.name).or_default().push(line);
    }
    let mut streets = Vec::new();
    let mut passes: Vec<(i64, usize, Point)> = Vec::new();
    for part in by_name.values().flat_map(|lines| parts(lines)) {
        let nodes = part.iter().flat_map(|line| &line.nodes);
        passes.extend(nodes.map(|&(node, at)| (node, streets.len(), at)));
        streets.push(street(&part));
    }
    passes.sort_unstable_by_key(|&(node, street, _)| (node, street));
    passes.dedup();
    for meeting in passes.chunk_by(|a, b| a.0 == b.0) {
        for (first, &(_, one, at)) in meeting.iter().enumerate() {
            for &(_, other, _) in &meeting[first + 1..] {
                add_crossing(&mut streets, one, other, at);
            }
        }
    }
    for street in &mut streets {
        street
            .crossings
            .sort_by_cached_key(|(name, at)| (name.clone(), at.lat_e7(), at.lon_e7()));
    }
    streets
}

fn junctions(path: &Path) -> Result<HashMap<i64, Point>, ReadError> {
    let mut rows = Rows::open(path, &[])?;
    let node = rows.column("node")?;
    let lat = rows.column("lat")?;
    let lon = rows.column("lon")?;
    let mut junctions = HashMap::new();
    while let Some(row) = rows.next_row()? {
        junctions.insert(row.get(&node, "a number")?, row.point(&lat, &lon)?);
    }
    Ok(junctions)
}

fn lines(path: &Path, junctions: &HashMap<i64, Point>) -> Result<Vec<NamedLine>, ReadError> {
    let mut rows = Rows::open(path, &[])?;
    let [from, to, length, class, name] =
        ["from", "to", "length_m", "class", "name"].map(|column| rows.column(column));
    let from = from?;
    let to = to?;
    let length = length?;
    let class = class?;
    let name = name?;
    let mut lines = Vec::new();
    let mut seen = BTreeSet::new();
    while let Some(row) = rows.next_row()? {
        let text = row.text(&name);
        if text.is_empty() || WITHOUT_STOPS.contains(&row.text(&class)) {
            continue;
        }
        let [from, to] = [&from, &to].map(|column| {
            let junction: i64 = row.get(column, "a number")?;
            let at = junctions.get(&junction);
            at.map(|at| (junction, *at))
                .ok_or_else(|| row.field_error(column, "a junction of road-nodes.csv.gz"))
        });
        let mut nodes = vec![from?, to?];
        nodes.sort_by_key(|(junction, _)| *junction);
        // A street for both directions has two edges.
        if seen.insert((nodes[0].0, nodes[1].0, text.to_owned())) {
            lines.push(NamedLine {
                name: text.to_owned(),
                other_names: Vec::new(),
                nodes,
                length_m: row.get(&length, "metres")?,
            });
        }
    }
    Ok(lines)
}

/// Splits the lines of one name into streets that are far from each other.
fn parts<'a>(lines: &[&'a NamedLine]) -> Vec<Vec<&'a NamedLine>> {
    let shrink = lines[0].nodes[0].1.lat().to_radians().cos();
    let square = |&(_, at): &(i64, Point)| {
        [at.lon() * shrink, at.lat()].map(|degrees| (degrees * DEGREE_M / SQUARE_M).floor() as i32)
    };
    let mut by_square: HashMap<[i32; 2], Vec<usize>> = HashMap::new();
    for (number, line) in lines.iter().enumerate() {
        for node in &line.nodes {
            by_square.entry(square(node)).or_default().push(number);
        }
    }
    let mut is_taken = vec![false; lines.len()];
    let mut parts = Vec::new();
    for first in 0..lines.len() {
        let mut part = Vec::new();
        let mut open = vec![first];
        while let Some(number) = open.pop() {
            if std::mem::replace(&mut is_taken[number], true) {
                continue;
            }
            part.push(lines[number]);
            for [x, y] in lines[number].nodes.iter().map(square) {
                let around = (-1..=1).flat_map(|east| (-1..=1).map(move |up| [x + east, y + up]));
                open.extend(around.filter_map(|it| by_square.remove(&it)).flatten());
            }
        }
        parts.extend(Some(part).filter(|part| !part.is_empty()));
    }
    parts
}

fn street(lines: &[&NamedLine]) -> Street {
    let points: Vec<Point> = lines
        .iter()
        .flat_map(|line| &line.nodes)
        .map(|(_, at)| *at)
        .collect();
    let mean = |degrees: fn(Point) -> f64| {
        points.iter().copied().map(degrees).sum::<f64>() / points.len() as f64
    };
    let middle = Point::from_degrees(mean(Point::lat), mean(Point::lon)).unwrap_or(points[0]);
    let nearest = points
        .iter()
        .min_by(|a, b| a.distance_m(middle).total_cmp(&b.distance_m(middle)));
    let length_m: f64 = lines.iter().map(|line| line.length_m).sum();
    let other_names: BTreeSet<&String> = lines.iter().flat_map(|line| &line.other_names).collect();
    Street {
        other_names: other_names.into_iter().cloned().collect(),
        ..Street::new(
            &lines[0].name,
            *nearest.unwrap_or(&middle),
            length_m.ceil() as u32,
        )
    }
}

/// Adds a crossing to the longer of its two streets.
fn add_crossing(streets: &mut [Street], one: usize, other: usize, at: Point) {
    let (long, short) = if streets[one].length_m >= streets[other].length_m {
        (one, other)
    } else {
        (other, one)
    };
    let name = streets[short].name.clone();
    if name == streets[long].name {
        return;
    }
    let crossings = &mut streets[long].crossings;
    let is_known = crossings
        .iter()
        .any(|(own, there)| **own == *name && there.distance_m(at) < SAME_CROSSING_M);
    if !is_known {
        crossings.push((name.into(), at));
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const NODES: &str = "node,lat,lon\n0,37.760,-122.42\n1,37.761,-122.42\n2,37.762,-122.42\n3,37.761,-122.41\n4,37.900,-122.42\n5,37.901,-122.42\n";
    const EDGES: &str = "from,to,length_m,time_s,class,oneway,level,name,shape\n\
        0,1,111,10,residential,0,g,Valencia Street,\n1,0,111,10,residential,0,g,Valencia Street,\n\
        1,2,111,10,residential,1,g,Valencia Street,\n1,3,880,90,residential,1,g,16th Street,\n\
        4,5,111,10,residential,1,g,Valencia Street,\n2,3,900,50,motorway,1,g,Central Freeway,\n\
        0,3,900,50,service,1,g,,\n";

    #[test]
    fn streets_have_names_lengths_and_crossings() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join(NODES_FILE), NODES).unwrap();
        fs::write(dir.path().join(EDGES_FILE), EDGES).unwrap();
        let streets = read(dir.path()).unwrap();
        let found: Vec<_> = streets
            .iter()
            .map(|street| {
                (
                    street.name.as_str(),
                    street.length_m,
                    street.crossings.len(),
                )
            })
            .collect();
        // The other Valencia Street is in another town.
        assert_eq!(
            found,
            [
                ("16th Street", 880, 1),
                ("Valencia Street", 222, 0),
                ("Valencia Street", 111, 0)
            ]
        );
        let (name, at) = &streets[0].crossings[0];
        assert_eq!((&**name, at.lat()), ("Valencia Street", 37.761));
    }
}
