//! Computes lower bounds for driving times. A lookup takes about a tenth of the time of a real
//! route query. The bounds use the triangle inequality with the driving times to a few junctions at
//! the edge of the town, the *landmarks* ("ALT", Goldberg and Harrelson 2005). For example, if a
//! driver needs ten minutes longer to a landmark than the rider does, the drive to the rider takes
//! at least ten minutes.
//!
//! A bound is never longer than the real drive without the traffic factor.

use hexcab_road::{HubLabels, OneToMany, graph::StreetPoint, labels::NO_ROUTE};

const COUNT: usize = 8;
/// The tolerance for driving times that are rounded to milliseconds.
const SLACK_MS: f32 = 5.0;

/// The driving times to all landmarks and the negative times from them. Bounds are computed from
/// the difference between two places.
pub type LandmarkTimes = [f32; 2 * COUNT];

pub struct Landmarks {
    of_node: Vec<LandmarkTimes>,
}

impl Landmarks {
    /// Chooses the landmarks. Each one is the junction farthest from those chosen before.
    pub fn new(labels: &HubLabels) -> Self {
        let nodes = labels.node_count() as u32;
        let mut of_node = vec![[0.0; 2 * COUNT]; nodes as usize];
        let mut one_to_many = OneToMany::new(labels);
        let mut nearest = vec![u32::MAX; nodes as usize];
        let mut landmark = 0;
        for lane in 0..COUNT {
            one_to_many.set_destination([(landmark, 0)]);
            let to: Vec<u32> = (0..nodes).map(|node| one_to_many.ms(node)).collect();
            one_to_many.set_origin([(landmark, 0)]);
            let from: Vec<u32> = (0..nodes).map(|node| one_to_many.ms(node)).collect();
            // A landmark that cannot be reached from everywhere gives no bound.
            if !to.contains(&NO_ROUTE) && !from.contains(&NO_ROUTE) {
                for (landmark_times, (&to, &from)) in of_node.iter_mut().zip(to.iter().zip(&from)) {
                    landmark_times[lane] = to as f32;
                    landmark_times[COUNT + lane] = -(from as f32);
                }
            }
            for (nearest, to) in nearest.iter_mut().zip(to) {
                *nearest = to.min(*nearest);
            }
            let farthest = (0..nodes).max_by_key(|&node| nearest[node as usize]);
            landmark = farthest.unwrap_or_default();
        }
        Self { of_node }
    }

    /// The times of a cab that can be at these junctions after the given milliseconds.
    pub fn times_from(&self, starts: impl IntoIterator<Item = (u32, f32)>) -> LandmarkTimes {
        let mut least = [f32::INFINITY; 2 * COUNT];
        for (node, ms) in starts {
            for (least, of_node) in least.iter_mut().zip(&self.of_node[node as usize]) {
                *least = least.min(of_node + ms);
            }
        }
        least
    }

    pub fn times_to(&self, street_point: &StreetPoint) -> LandmarkTimes {
        let mut landmark_times = self.times_from(
            street_point
                .leave
                .iter()
                .flatten()
                .map(|end| (end.node, end.ms as f32)),
        );
        landmark_times[COUNT..].fill(f32::NEG_INFINITY);
        for end in street_point.enter.iter().flatten() {
            let of_node = &self.of_node[end.node as usize];
            for lane in COUNT..2 * COUNT {
                landmark_times[lane] = landmark_times[lane].max(of_node[lane] - end.ms as f32);
            }
        }
        landmark_times
    }
}

/// A lower bound for the drive between two places, in milliseconds without the traffic factor.
pub fn lower_bound_ms(leaving: &LandmarkTimes, reaching: &LandmarkTimes) -> f32 {
    let mut most = [0.0_f32; 4];
    for (from, to) in leaving
        .as_chunks::<4>()
        .0
        .iter()
        .zip(reaching.as_chunks::<4>().0)
    {
        for lane in 0..4 {
            let apart = from[lane] - to[lane];
            most[lane] = if apart > most[lane] {
                apart
            } else {
                most[lane]
            };
        }
    }
    (most.into_iter().fold(0.0, f32::max) - SLACK_MS).max(0.0)
}
