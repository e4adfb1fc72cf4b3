//! Finds a route for guidance, and describes the junctions that it passes.

use hexcab_types::Point;

use super::{NO_STREET, RoadGraph, closed::Detours, drive::Destination};
use crate::{
    Origin,
    guidance::{
        self, Directions,
        junction::{Junction, Road},
    },
    route::RouteLine,
};

impl RoadGraph {
    pub(super) fn directions_around(
        &self,
        detours: Option<&Detours>,
        from: Origin,
        to: Point,
    ) -> Option<Directions> {
        let start = self.departure(from, 1.0)?;
        let mut pieces = Destination::new(self, detours, self.stop_for(to)?).pieces(&start)?;
        pieces.retain(|it| it.from < it.to && self.edges[it.edge as usize].street != NO_STREET);
        let name = |edge: u32| self.streets.name(self.edges[edge as usize].street);
        let mut line = RouteLine::new(start.on.point);
        let mut indices = Vec::new();
        for piece in &pieces {
            self.extend(&mut line, &[*piece], 1.0);
            indices.push(line.last_index());
        }
        let line: Vec<Point> = line.finish().points().iter().map(|it| it.point).collect();
        let junctions: Vec<_> = (indices.iter().zip(pieces.iter().skip(1)))
            .map(|(&at, piece)| {
                let before = f64::from(line[at - 1].heading_deg(line[at]));
                let after = f64::from(line[at].heading_deg(line[at + 1]));
                let road = || Road {
                    name: name(piece.edge),
                    angle_deg: (after - before + 540.0) % 360.0 - 180.0,
                    can_enter: true,
                };
                Junction {
                    line_index: at,
                    onto: road(),
                    others: vec![road()],
                }
            })
            .collect();
        let first_street = self.streets.name(start.on.street);
        Some(guidance::describe(line, first_street, &junctions))
    }
}
