//! Reads the roads that meet the graph and are no part of it, such as a one-way street that leaves
//! the map. No route uses them, but a driver sees them, and counts them as exits.

use hexcab_table::{ReadError, Rows};
use hexcab_types::Point;

use crate::guidance::junction::RoadClass;

pub(super) struct Branch {
    /// A point of a street's line.
    at: Point,
    pub bearing_deg: f32,
    pub class: RoadClass,
    pub name: Box<str>,
    pub can_enter: bool,
}

/// Sorted by their points.
#[derive(Default)]
pub(super) struct Branches(Vec<Branch>);

impl Branches {
    pub fn read(mut rows: Rows) -> Result<Self, ReadError> {
        let lat = rows.column("lat")?;
        let lon = rows.column("lon")?;
        let bearing = rows.column("bearing_deg")?;
        let class = rows.column("class")?;
        let name = rows.column("name")?;
        let can_enter = rows.column("can_enter")?;
        let mut branches = Vec::new();
        while let Some(row) = rows.next_row()? {
            branches.push(Branch {
                at: row.point(&lat, &lon)?,
                bearing_deg: row.get::<u16>(&bearing, "whole degrees")?.into(),
                class: RoadClass::new(row.text(&class)),
                name: row.text(&name).into(),
                can_enter: row.text(&can_enter) == "1",
            });
        }
        branches.sort_by_key(|branch| sort_key(branch.at));
        branches.shrink_to_fit();
        Ok(Self(branches))
    }

    pub fn at(&self, point: Point) -> impl Iterator<Item = &Branch> {
        let first = self
            .0
            .partition_point(|branch| sort_key(branch.at) < sort_key(point));
        self.0[first..]
            .iter()
            .take_while(move |branch| branch.at == point)
    }
}

const fn sort_key(point: Point) -> [i32; 2] {
    [point.lat_e7(), point.lon_e7()]
}
