//! Creates synthetic experiment logs with known effects, for tests.
//!
//! The waiting time of a rider depends on the cell group, on the hour (for the whole town), and on
//! random conditions of the group in this period. So requests of the same block or hour are
//! similar, as in a real city. The arms are assigned as in a real experiment.

use chrono::TimeDelta;
use hexcab_matching::{Arm, Switchback};
use hexcab_types::{Cell, Timestamp};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::log::{LogLine, RequestEnd};

pub struct SyntheticExperiment {
    pub groups: usize,
    pub periods: i64,
    /// The approximate number of requests per group and hour.
    pub requests: u32,
    /// The reduction of the waiting time in arm B, in seconds.
    pub gain_s: f64,
    pub seed: u64,
}

/// Riders who would wait longer give up.
const PATIENCE_S: f64 = 480.0;

impl SyntheticExperiment {
    pub fn lines(&self) -> Vec<LogLine> {
        let mut random = ChaCha8Rng::seed_from_u64(self.seed);
        let switchback = Switchback::new("made-up", 3_600, 6, self.seed).unwrap();
        let somewhere: Cell = "862830827ffffff".parse().unwrap();
        let groups: Vec<Cell> = somewhere.disk(5).take(self.groups).collect();
        let of_group: Vec<f64> = groups.iter().map(|_| 60.0 * normal(&mut random)).collect();
        let mut lines = Vec::new();
        for period in 340_000..340_000 + self.periods {
            let of_hour = 40.0 * normal(&mut random);
            for (group, of_group) in groups.iter().zip(&of_group) {
                let usual_s = 280.0 + of_group + of_hour + 40.0 * normal(&mut random);
                let arm = switchback.arm(*group, period);
                let gain_s = if arm == Arm::B { self.gain_s } else { 0.0 };
                let count = random.random_range(self.requests / 2..=self.requests * 3 / 2);
                for _ in 0..count {
                    let wait_s = (usual_s - gain_s + 90.0 * normal(&mut random)).max(5.0);
                    let after_s = random.random_range(0..3_600);
                    let trip = format!("t{}", lines.len());
                    lines.push(line(trip, arm, *group, period, after_s, wait_s));
                }
            }
        }
        lines
    }
}

fn line(trip: String, arm: Arm, group: Cell, period: i64, after_s: i64, wait_s: f64) -> LogLine {
    let period_start = Timestamp::UNIX_EPOCH + TimeDelta::hours(period);
    let is_served = wait_s <= PATIENCE_S;
    LogLine {
        trip,
        experiment: "made-up".to_owned(),
        arm,
        policy: "any".to_owned(),
        group,
        period,
        period_start,
        asked_at: period_start + TimeDelta::seconds(after_s),
        end: if is_served {
            RequestEnd::PickedUp
        } else {
            RequestEnd::Expired
        },
        wait_s: is_served.then_some(wait_s),
    }
}

/// An approximately normal random number: the sum of twelve uniform ones minus six.
fn normal(random: &mut ChaCha8Rng) -> f64 {
    (0..12).map(|_| random.random::<f64>()).sum::<f64>() - 6.0
}
