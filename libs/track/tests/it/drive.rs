//! Generates a drive along a route, and the positions that a phone reports of it.

use hexcab_track::{Fix, Quality};
use hexcab_types::Point;
use rand::RngExt as _;
use rand_chacha::ChaCha8Rng;

const STEP_S: f64 = 0.25;
const ACCELERATION_M_S2: f64 = 1.5;

/// Where the car is, every [`STEP_S`].
pub struct Drive {
    states: Vec<(Point, f64)>,
    pub distance_m: f64,
}

/// A place on the route that the car passes slowly, or at which it waits.
struct Limit {
    at_m: f64,
    speed_m_s: f64,
    wait_s: f64,
}

pub fn shifted(point: Point, east_m: f64, north_m: f64) -> Point {
    let lon = point.lon() + east_m / 111_195.0 / point.lat().to_radians().cos();
    Point::from_degrees(point.lat() + north_m / 111_195.0, lon).unwrap()
}

fn normal(rng: &mut ChaCha8Rng) -> f64 {
    let angle = rng.random_range(0.0..std::f64::consts::TAU);
    (-2.0 * (1.0 - rng.random::<f64>()).ln()).sqrt() * angle.cos()
}

impl Drive {
    /// The car slows down for corners, and waits at lights. One drive of three has a long stop.
    pub fn new(line: &[Point], rng: &mut ChaCha8Rng) -> Self {
        let mut along_m = vec![0.0];
        for step in line.windows(2) {
            along_m.push(along_m[along_m.len() - 1] + step[0].distance_m(step[1]));
        }
        let distance_m = along_m[line.len() - 1];
        let mut limits = limits(line, &along_m, rng);
        let cruise_m_s = rng.random_range(7.0..16.0);
        let mut states = Vec::new();
        let mut at_m = 0.0;
        let mut speed_m_s = 0.0_f64;
        while at_m < distance_m {
            let next = along_m.partition_point(|it| *it <= at_m);
            let share = (at_m - along_m[next - 1]) / (along_m[next] - along_m[next - 1]);
            let point = line[next - 1].toward(line[next], share);
            states.push((point, speed_m_s));
            while let Some(passed) = limits.pop_if(|limit| limit.at_m <= at_m) {
                states.extend(vec![(point, 0.0); (passed.wait_s / STEP_S) as usize]);
            }
            let braking = |limit: &Limit| {
                (limit.speed_m_s.powi(2) + 2.0 * ACCELERATION_M_S2 * (limit.at_m - at_m)).sqrt()
            };
            let allowed_m_s = limits.iter().map(braking).fold(cruise_m_s, f64::min);
            speed_m_s = allowed_m_s.min(speed_m_s + ACCELERATION_M_S2 * STEP_S);
            at_m += speed_m_s * STEP_S;
        }
        states.extend(vec![(line[line.len() - 1], 0.0); 40]);
        Self { states, distance_m }
    }
}

/// The farthest first.
fn limits(line: &[Point], along_m: &[f64], rng: &mut ChaCha8Rng) -> Vec<Limit> {
    let distance_m = along_m[along_m.len() - 1];
    let stop = |at_m, wait_s| Limit {
        at_m,
        speed_m_s: 0.5,
        wait_s,
    };
    let mut limits = vec![stop(distance_m, 0.0)];
    for (bend, at_m) in line.windows(3).zip(&along_m[1..]) {
        let [first_m, second_m, direct_m] =
            [(0, 1), (1, 2), (0, 2)].map(|(from, to)| bend[from].distance_m(bend[to]));
        let cosine =
            (direct_m.powi(2) - first_m.powi(2) - second_m.powi(2)) / (2.0 * first_m * second_m);
        if cosine < 0.7 {
            limits.push(Limit {
                speed_m_s: 5.0,
                ..stop(*at_m, 0.0)
            });
        }
    }
    for _ in 0..(distance_m / 600.0) as usize {
        let at_m = rng.random_range(0.0..distance_m);
        limits.push(stop(at_m, rng.random_range(5.0..50.0)));
    }
    if rng.random_ratio(1, 3) {
        let at_m = rng.random_range(0.0..distance_m);
        limits.push(stop(at_m, rng.random_range(120.0..900.0)));
    }
    limits.sort_by(|a, b| b.at_m.total_cmp(&a.at_m));
    limits
}

#[derive(Debug, Clone, Copy)]
pub struct Phone {
    pub interval_s: f64,
    /// The radius that contains 68 % of the positions.
    pub noise_m: f64,
    /// For how long an error lasts, in seconds; 0 if each position has its own.
    pub drift_s: f64,
    pub states_accuracy: bool,
    pub states_speed: bool,
}

impl Phone {
    pub fn record(self, drive: &Drive, rng: &mut ChaCha8Rng) -> Vec<Fix> {
        let deviation_m = self.noise_m / 1.51;
        let kept = (-self.interval_s / self.drift_s).exp();
        let mut error_m = [normal(rng), normal(rng)].map(|it| it * deviation_m);
        let states = drive.states.iter().enumerate();
        states
            .step_by((self.interval_s / STEP_S) as usize)
            .map(|(step, (point, speed_m_s))| {
                error_m = error_m
                    .map(|it| it * kept + normal(rng) * deviation_m * (1.0 - kept * kept).sqrt());
                let speed_m_s = (speed_m_s + 0.3 * normal(rng)).abs();
                Fix {
                    point: shifted(*point, error_m[0], error_m[1]),
                    recorded_ms: (step as f64 * STEP_S * 1_000.0) as i64,
                    quality: Quality {
                        accuracy_m: self.noise_m as u16 * u16::from(self.states_accuracy),
                        speed_cm_s: self.states_speed.then_some((speed_m_s * 100.0) as u16),
                        is_faked: false,
                    },
                }
            })
            .collect()
    }
}

/// Moves up to five groups of one to four positions by 300 m to 20 km.
pub fn add_jumps(fixes: &mut [Fix], rng: &mut ChaCha8Rng) {
    for _ in 0..rng.random_range(1..=5) {
        let first = rng.random_range(0..fixes.len());
        let far_m = 300.0 * 67_f64.powf(rng.random());
        let (east, north) = rng.random_range(0.0..std::f64::consts::TAU).sin_cos();
        for fix in fixes[first..].iter_mut().take(rng.random_range(1..=4)) {
            fix.point = shifted(fix.point, east * far_m, north * far_m);
        }
    }
}

/// Removes the positions of 30 to 90 seconds.
pub fn add_tunnel(fixes: &mut Vec<Fix>, rng: &mut ChaCha8Rng) {
    let end_ms = fixes[fixes.len() - 1].recorded_ms;
    let from_ms = rng.random_range(10_000..end_ms - 100_000);
    let silent_ms = from_ms..from_ms + rng.random_range(30_000..90_000);
    fixes.retain(|fix| !silent_ms.contains(&fix.recorded_ms));
}
