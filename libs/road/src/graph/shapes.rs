//! Stores the lines of all streets in shared lists. A list for each would double their memory.

use hexcab_types::Point;

use crate::route::length_m;

#[derive(Default)]
pub(super) struct Shapes {
    points: Vec<Point>,
    fractions: Vec<f64>,
    /// By street: the index after its last point.
    ends: Vec<u32>,
}

#[derive(Clone, Copy)]
pub(super) struct Shape<'a> {
    pub line: &'a [Point],
    /// The fraction of the length at each point of the line.
    pub fractions: &'a [f64],
}

impl Shapes {
    /// The line has at least two points.
    pub fn push(&mut self, line: &[Point]) {
        let first = self.points.len();
        let mut metres = 0.0;
        for [from, to] in line.array_windows() {
            self.fractions.push(metres);
            metres += from.distance_m(*to);
        }
        for fraction in &mut self.fractions[first..] {
            *fraction /= f64::MIN_POSITIVE.max(metres);
        }
        // Even a line without a length ends at 1.
        self.fractions.push(1.0);
        self.points.extend(line);
        self.ends.push(self.points.len() as u32);
    }

    pub fn get(&self, street: u32) -> Shape<'_> {
        let first = street
            .checked_sub(1)
            .map_or(0, |before| self.ends[before as usize]);
        let range = first as usize..self.ends[street as usize] as usize;
        Shape {
            line: &self.points[range.clone()],
            fractions: &self.fractions[range],
        }
    }
}

impl Shape<'_> {
    pub fn length_m(&self) -> f64 {
        length_m(self.line)
    }

    pub fn at(&self, fraction: f64) -> Point {
        let after = self
            .fractions
            .partition_point(|&f| f < fraction)
            .clamp(1, self.line.len() - 1);
        let from = self.fractions[after - 1];
        let to = self.fractions[after];
        let way = if to > from {
            (fraction - from) / (to - from)
        } else {
            1.0
        };
        self.line[after - 1].toward(self.line[after], way)
    }
}
