//! Reads the files of a road graph: junctions, directed edges, forbidden turns and traffic factors.

use std::{collections::HashMap, io::ErrorKind};

use hexcab_table::{Column, ReadError, Row, Rows};
use hexcab_types::Point;

use super::{
    BRANCHES_FILE, EDGES_FILE, GraphError, NODES_FILE, SPEED_FILE, StreetRestriction, TURNS_FILE,
    branches::Branches,
    build::{GraphBuilder, NewEdge},
    prepare::StreetNetwork,
    streets::{Boarding, StreetTags},
};
use crate::hours::HourFactors;

pub(super) fn files(
    open: &dyn Fn(&str) -> Result<Rows, ReadError>,
) -> Result<StreetNetwork, GraphError> {
    let optional = |name: &str| match open(name) {
        Err(ReadError::Open { source, .. }) if source.kind() == ErrorKind::NotFound => Ok(None),
        rows => rows.map(Some),
    };
    let junctions = junctions(open(NODES_FILE)?)?;
    let factors =
        optional(SPEED_FILE)?.map_or_else(|| Ok(HourFactors::flat()), HourFactors::read)?;
    let forbidden = optional(TURNS_FILE)?.map_or_else(|| Ok(Vec::new()), forbidden_turns)?;
    let branches =
        optional(BRANCHES_FILE)?.map_or_else(|| Ok(Branches::default()), Branches::read)?;
    graph(&junctions, open(EDGES_FILE)?, &forbidden, branches, factors)
}

fn forbidden_turns(mut rows: Rows) -> Result<Vec<Vec<u64>>, ReadError> {
    let column = rows.column("nodes")?;
    let mut turns = Vec::new();
    while let Some(row) = rows.next_row()? {
        let nodes: Result<Vec<u64>, _> = row.text(&column).split(' ').map(str::parse).collect();
        let expected = "at least three node numbers with spaces between them";
        let nodes = nodes.ok().filter(|nodes| nodes.len() >= 3);
        turns.push(nodes.ok_or_else(|| row.field_error(&column, expected))?);
    }
    Ok(turns)
}

fn junctions(mut rows: Rows) -> Result<HashMap<u64, Point>, ReadError> {
    let node = rows.column("node")?;
    let lat = rows.column("lat")?;
    let lon = rows.column("lon")?;
    let mut junctions = HashMap::new();
    while let Some(row) = rows.next_row()? {
        if junctions
            .insert(row.get(&node, "node number")?, row.point(&lat, &lon)?)
            .is_some()
        {
            return Err(row.field_error(&node, "a node number that no earlier line has"));
        }
    }
    Ok(junctions)
}

fn graph(
    junctions: &HashMap<u64, Point>,
    mut rows: Rows,
    forbidden: &[Vec<u64>],
    branches: Branches,
    factors: HourFactors,
) -> Result<StreetNetwork, GraphError> {
    let columns = Columns::find(&rows)?;
    let mut graph = GraphBuilder::new();
    while let Some(row) = rows.next_row()? {
        let from = columns.junction(&row, &columns.from, junctions)?;
        let to = columns.junction(&row, &columns.to, junctions)?;
        if from.0 == to.0 {
            continue;
        }
        let seconds =
            columns.amount(&row, &columns.time_s, "seconds above 0", f64::MIN_POSITIVE)?;
        let metres = columns.amount(&row, &columns.length_m, "metres from 0", 0.0)?;
        let mut line = vec![from.1];
        columns.shape(&row, &mut line)?;
        line.push(to.1);

        let text = |column: &Option<Column>| column.as_ref().map_or("", |it| row.text(it));
        let class = text(&columns.class);
        let boarding = if class == "ferry" {
            Boarding::Impossible
        } else if text(&columns.no_boarding) == "1" || !allows_boarding(class, text(&columns.level))
        {
            Boarding::Forbidden
        } else if text(&columns.private) == "1" {
            Boarding::Private
        } else {
            Boarding::Public
        };
        graph.add(NewEdge {
            from: from.0,
            to: to.0,
            line,
            seconds,
            metres,
            kerb: has_kerb(class) && boarding != Boarding::Private,
            restriction: columns.restriction(&row)?,
            tags: StreetTags {
                class,
                name: text(&columns.name),
                is_roundabout: columns.roundabout.as_ref().map(|it| row.text(it) == "1"),
                boarding,
            },
        });
    }
    graph
        .build(forbidden, branches, factors)
        .ok_or_else(|| GraphError::Empty(EDGES_FILE.to_owned()))
}

/// Nobody boards in a tunnel, on a motorway, or on the viaduct of a trunk road.
fn allows_boarding(class: &str, level: &str) -> bool {
    let is_viaduct = level == "b" && class.starts_with("trunk");
    !(level == "t" || is_viaduct || class.starts_with("motorway"))
}

/// Whether a passenger can wait on this class of road. They cannot on motorways, ramps and trunk
/// roads.
fn has_kerb(class: &str) -> bool {
    !matches!(class, "motorway" | "trunk" | "ferry") && !class.ends_with("_link")
}

struct Columns {
    from: Column,
    to: Column,
    length_m: Column,
    time_s: Column,
    class: Option<Column>,
    level: Option<Column>,
    name: Option<Column>,
    shape: Option<Column>,
    private: Option<Column>,
    restriction: Option<Column>,
    no_boarding: Option<Column>,
    roundabout: Option<Column>,
}

impl Columns {
    fn find(rows: &Rows) -> Result<Self, ReadError> {
        Ok(Self {
            from: rows.column("from")?,
            to: rows.column("to")?,
            length_m: rows.column("length_m")?,
            time_s: rows.column("time_s")?,
            class: rows.column("class").ok(),
            level: rows.column("level").ok(),
            name: rows.column("name").ok(),
            shape: rows.column("shape").ok(),
            private: rows.column("private").ok(),
            restriction: rows.column("restriction").ok(),
            no_boarding: rows.column("no_boarding").ok(),
            roundabout: rows.column("roundabout").ok(),
        })
    }

    fn junction(
        &self,
        row: &Row<'_>,
        column: &Column,
        junctions: &HashMap<u64, Point>,
    ) -> Result<(u64, Point), ReadError> {
        let id = row.get(column, "node number")?;
        let point = junctions
            .get(&id)
            .ok_or_else(|| row.field_error(column, "a node that the nodes file has"))?;
        Ok((id, *point))
    }

    fn restriction(&self, row: &Row<'_>) -> Result<Option<StreetRestriction>, ReadError> {
        self.restriction
            .as_ref()
            .filter(|column| !row.text(column).is_empty())
            .map(|column| {
                StreetRestriction::named(row.text(column))
                    .ok_or_else(|| row.field_error(column, "destination, hours or nothing"))
            })
            .transpose()
    }

    fn amount(
        &self,
        row: &Row<'_>,
        column: &Column,
        expected: &str,
        at_least: f64,
    ) -> Result<f64, ReadError> {
        let amount: f64 = row.get(column, expected)?;
        if amount.is_finite() && amount >= at_least {
            Ok(amount)
        } else {
            Err(row.field_error(column, expected))
        }
    }

    /// Reads the points between the two junctions, in the form `lat lon;lat lon;...`. The field may
    /// be empty.
    fn shape(&self, row: &Row<'_>, line: &mut Vec<Point>) -> Result<(), ReadError> {
        let Some(column) = &self.shape else {
            return Ok(());
        };
        for pair in row.text(column).split(';').filter(|pair| !pair.is_empty()) {
            let point = pair
                .split_once(' ')
                .and_then(|(lat, lon)| {
                    Point::from_degrees(lat.parse().ok()?, lon.parse().ok()?).ok()
                })
                .ok_or_else(|| row.field_error(column, "points as \"lat lon;lat lon\""))?;
            line.push(point);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODES: &str = "node,lat,lon\n7,37.0,-122.0\n8,37.001,-122.0\n9,37.001,-122.001\n";

    fn read(nodes: &str, edges: &str) -> Result<StreetNetwork, GraphError> {
        let junctions = junctions(Rows::from_text("nodes.csv", nodes)?)?;
        graph(
            &junctions,
            Rows::from_text("edges.csv", edges)?,
            &[],
            Branches::default(),
            HourFactors::flat(),
        )
    }

    #[test]
    fn node_numbers_may_have_gaps_and_unused_nodes_are_dropped() {
        let graph = read(NODES, "from,to,length_m,time_s\n9,7,100,10\n").unwrap();
        assert_eq!(graph.nodes.len(), 2);
    }

    #[test]
    fn errors_name_file_line_and_field() {
        for (edges, expected) in [
            (
                "from,to,length_m,time_s\n7,8,100,10\n7,10,100,10\n",
                "edges.csv:3: field \"to\" is \"10\", expected a node that the nodes file has",
            ),
            ("from,to,length_m,time_s\n7,8,100,0\n", "field \"time_s\""),
            ("from,to,length_m,time_s\n7,8,-1,10\n", "field \"length_m\""),
            ("from,to,length_m,time_s\n7,8,100,inf\n", "field \"time_s\""),
            (
                "from,to,length_m,time_s,shape\n7,8,100,10,37.1\n",
                "field \"shape\"",
            ),
            ("from,to,length_m\n7,8,100\n", "has no column \"time_s\""),
            ("from,to,length_m,time_s\n7,7,1,1\n", "has no edges"),
        ] {
            let error = read(NODES, edges).err().expect(edges).to_string();
            assert!(error.contains(expected), "{error}");
        }
        let error = read("node,lat,lon\n7,37,-122\n7,37,-122\n", "from,to\n")
            .err()
            .unwrap()
            .to_string();
        assert!(error.contains("nodes.csv:3"), "{error}");
    }

    #[test]
    fn passengers_wait_on_streets_but_not_on_ramps() {
        let graph = read(
            NODES,
            "from,to,length_m,time_s,class\n7,8,100,10,motorway_link\n8,9,100,10,residential\n",
        )
        .unwrap();
        let kerbs: Vec<bool> = graph.nodes.iter().map(|node| node.kerb).collect();
        assert_eq!(kerbs, [false, true, true]);
    }
}
