//! Writes the files of a street graph in the format of `hexcab_road`.

use std::{
    fs::File,
    io::{self, BufWriter, Write as _},
    path::Path,
};

use flate2::{Compression, write::GzEncoder};
use hexcab_road::graph::{BRANCHES_FILE, EDGES_FILE, NODES_FILE, StreetRestriction, TURNS_FILE};
use hexcab_types::Point;

use super::{Branch, Edge, Network};
use crate::car::Level;

/// Writes the junctions, edges, forbidden turns and branches into a folder.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write(network: &Network, dir: &Path) -> io::Result<()> {
    table(
        &dir.join(NODES_FILE),
        &["node", "lat", "lon", "osm_id"],
        network
            .junctions
            .iter()
            .enumerate()
            .map(|(number, (at, id))| {
                let (lat, lon) = degrees(*at);
                vec![number.to_string(), lat, lon, id.to_string()]
            }),
    )?;
    table(
        &dir.join(EDGES_FILE),
        &[
            "from",
            "to",
            "length_m",
            "time_s",
            "class",
            "oneway",
            "level",
            "name",
            "shape",
            "private",
            "restriction",
            "no_boarding",
            "roundabout",
        ],
        network.edges.iter().map(|edge| row(edge, &network.names)),
    )?;
    let turns = network.forbidden_turns.iter().map(|junctions| {
        let numbers: Vec<String> = junctions.iter().map(u32::to_string).collect();
        vec![numbers.join(" ")]
    });
    table(&dir.join(TURNS_FILE), &["nodes"], turns)?;
    write_branches(&network.branches, &network.names, dir)
}

fn write_branches(branches: &[Branch], names: &[String], dir: &Path) -> io::Result<()> {
    let rows = branches.iter().map(|branch| {
        let (lat, lon) = degrees(branch.at);
        vec![
            lat,
            lon,
            branch.bearing_deg.to_string(),
            branch.class.name().to_owned(),
            names[branch.name as usize].clone(),
            u8::from(branch.can_enter).to_string(),
        ]
    });
    let header = ["lat", "lon", "bearing_deg", "class", "name", "can_enter"];
    table(&dir.join(BRANCHES_FILE), &header, rows)
}

/// Writes a compressed CSV file, completely or not at all.
pub(crate) fn table(
    path: &Path,
    header: &[&str],
    rows: impl Iterator<Item = Vec<String>>,
) -> io::Result<()> {
    let partial = path.with_extension("partial");
    let file = BufWriter::new(File::create(&partial)?);
    let mut csv = csv::Writer::from_writer(GzEncoder::new(file, Compression::default()));
    csv.write_record(header)?;
    for row in rows {
        csv.write_record(&row)?;
    }
    let gz = csv.into_inner().map_err(csv::IntoInnerError::into_error)?;
    // Dropping the writers would also write the rest, but would hide an error such as a full disk.
    gz.finish()?.flush()?;
    std::fs::rename(partial, path)
}

/// Formats coordinates with seven decimals, which is a precision of about a centimetre.
pub(crate) fn degrees(point: Point) -> (String, String) {
    (format!("{:.7}", point.lat()), format!("{:.7}", point.lon()))
}

fn row(edge: &Edge, names: &[String]) -> Vec<String> {
    let shape: Vec<String> = (edge.shape.iter())
        .map(|point| {
            let (lat, lon) = degrees(*point);
            format!("{lat} {lon}")
        })
        .collect();
    vec![
        edge.from.to_string(),
        edge.to.to_string(),
        format!("{:.1}", edge.metres),
        // A time of 0 is not allowed in the file.
        format!("{:.2}", edge.seconds.max(0.01)),
        edge.class.name().to_owned(),
        u8::from(edge.oneway).to_string(),
        match edge.level {
            Level::Ground => "g",
            Level::Bridge => "b",
            Level::Tunnel => "t",
        }
        .to_owned(),
        names[edge.name as usize].clone(),
        shape.join(";"),
        u8::from(edge.is_private).to_string(),
        edge.class
            .restriction
            .map_or("", StreetRestriction::name)
            .to_owned(),
        u8::from(edge.class.forbids_boarding).to_string(),
        u8::from(edge.class.is_roundabout).to_string(),
    ]
}
