//! Plans which fault hits which target, and when. The plan depends only on the seed, the length and
//! the available targets.
//!
//! Three groups of faults run in parallel, each as a sequence: faults of processes
//! ([`process_faults`]), faults of connections, events and the payment processor
//! ([`network_faults`]), and the crash points of each service ([`crash_points`]). A short run
//! contains some faults of every kind. Nothing is planned for the end of a run ([`retry_time`]), so
//! that missed crash points can be tried again.
//!
//! Invariants: the same arguments give the same schedule on every machine. No fault starts before
//! [`LEAD`] or lasts into the retry time. Crash points that need a completed ride are not planned
//! before the first rides can end. A schedule does not change when it is written to a file and read
//! again.

use std::{collections::BTreeMap, path::Path, time::Duration};

use anyhow::{Context as _, ensure};
use hexcab_stack::{
    node::{Link, Node},
    services::Service,
};
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng, seq::SliceRandom as _};
use serde::{Deserialize, Serialize};

use super::{
    fault::Fault,
    points::{CrashPoint, Prerequisite},
};

/// The time at the start of a run without faults.
const LEAD: Duration = Duration::from_secs(5);
/// A fault lasts at most the length of the run divided by this number.
const MAX_SHARE_DIVISOR: u32 = 4;
/// The pause between two faults of a group, in milliseconds.
const GAP_MS: std::ops::Range<u64> = 1_000..4_000;
/// Additional time for the restart of a killed process.
const RESTART_TIME: Duration = Duration::from_secs(2);
/// The time for one crash point. The service starts, reaches the point, exits, restarts, and gets
/// its Kafka partitions back. The last step takes a session timeout of six seconds and a rebalance.
const CRASH_POINT_TIME: Duration = Duration::from_secs(17);
/// The same for the gateway, whose crash disconnects all drivers. They need time to drive, too.
const GATEWAY_CRASH_TIME: Duration = Duration::from_secs(50);
/// The time after which the first rides have ended, at the usual speed of the city.
const FIRST_RIDES: Duration = Duration::from_secs(35);
/// The retry time at the end is the length of the run divided by this number, …
const RETRY_SHARE_DIVISOR: u32 = 6;
/// … but at most this long.
const MAX_RETRY_TIME: Duration = Duration::from_secs(20);
/// A process exits at a frequently reached crash point after at most this many times.
const MAX_ARRIVALS: u32 = 4;
const CLOCK_STEP_S: i64 = 300;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Targets {
    /// Processes that can be killed and paused.
    pub nodes: Vec<Node>,
    /// Connections that can be closed, slowed and blocked.
    pub links: Vec<Link>,
    /// Services whose clocks can be shifted.
    pub clocks: Vec<Service>,
    /// The faults that the payment processor's sandbox can simulate.
    pub processor: Vec<&'static str>,
    pub points: Vec<CrashPoint>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PlannedFault {
    /// The start, in real time since the simulator started.
    #[serde(rename = "at_s", with = "seconds")]
    pub at: Duration,
    /// The longest duration in real time.
    #[serde(rename = "lasts_s", with = "seconds")]
    pub lasts: Duration,
    #[serde(flatten)]
    pub fault: Fault,
}

impl PlannedFault {
    pub fn until(&self) -> Duration {
        self.at + self.lasts
    }
}

/// All planned faults of a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Schedule {
    /// The random seed. It also decides the requests of the simulated riders.
    pub seed: u64,
    /// How long faults are injected, in real time.
    #[serde(rename = "for_s", with = "seconds")]
    pub length: Duration,
    /// The faults, sorted by their start.
    pub faults: Vec<PlannedFault>,
    /// Crash points for which the run is too short.
    pub left_out: Vec<String>,
}

impl Schedule {
    pub fn new(seed: u64, length: Duration, targets: &Targets) -> Self {
        // Each group has its own random numbers, so new crash points in the code do not change the
        // other faults.
        let random = |stream: u64| StdRng::seed_from_u64(seed.wrapping_mul(3).wrapping_add(stream));
        let busy = length - retry_time(length);
        let mut faults = plan_sequence(process_faults(targets), busy, &mut random(0));
        faults.extend(plan_sequence(network_faults(targets), busy, &mut random(1)));
        let mut left_out = Vec::new();
        faults.extend(crash_points(
            seed,
            targets,
            busy,
            &mut random(2),
            &mut left_out,
        ));
        faults.sort_by_key(|planned| planned.at);
        Self {
            seed,
            length,
            faults,
            left_out,
        }
    }

    /// Writes the schedule to a file.
    ///
    /// # Errors
    /// Fails when the file cannot be written.
    pub fn write(&self, file: &Path) -> anyhow::Result<()> {
        std::fs::write(file, serde_json::to_string_pretty(self)?)
            .with_context(|| format!("--plan {}", file.display()))
    }

    /// Reads a schedule from a file, which the user may have edited.
    ///
    /// # Errors
    /// Fails when the file cannot be read, or when a fault lasts longer than the run.
    pub fn read(file: &Path) -> anyhow::Result<Self> {
        let text = std::fs::read_to_string(file)
            .with_context(|| format!("--schedule {}", file.display()))?;
        let mut read: Self = serde_json::from_str(&text)
            .with_context(|| format!("--schedule {}", file.display()))?;
        read.faults.sort_by_key(|planned| planned.at);
        for planned in &read.faults {
            ensure!(
                planned.until() <= read.length,
                "--schedule {}: the fault `{}` ends after the run of {} s; reduce at_s or lasts_s",
                file.display(),
                planned.fault,
                read.length.as_secs_f64()
            );
        }
        Ok(read)
    }
}

/// Returns the time at the end of the run without planned faults, in which missed crash points are
/// tried again.
pub fn retry_time(length: Duration) -> Duration {
    (length / RETRY_SHARE_DIVISOR).min(MAX_RETRY_TIME)
}

/// Faults of one kind. Each is used once before one of them is used again.
struct FaultPool {
    all: Vec<Fault>,
    left: Vec<Fault>,
}

impl FaultPool {
    fn new(all: Vec<Fault>) -> Option<Self> {
        (!all.is_empty()).then(|| Self {
            all,
            left: Vec::new(),
        })
    }

    fn draw(&mut self, random: &mut StdRng) -> Fault {
        if self.left.is_empty() {
            self.left.clone_from(&self.all);
            self.left.shuffle(random);
        }
        let fault = self.left.pop();
        fault.expect("a pool is never empty, because it is refilled from its list")
    }
}

fn pools(lists: impl IntoIterator<Item = Vec<Fault>>) -> Vec<FaultPool> {
    lists.into_iter().filter_map(FaultPool::new).collect()
}

fn process_faults(targets: &Targets) -> Vec<FaultPool> {
    let nodes = || targets.nodes.iter().copied();
    let clocks = targets.clocks.iter().flat_map(|service| {
        [CLOCK_STEP_S, -CLOCK_STEP_S].map(|seconds| Fault::ClockStep {
            service: *service,
            seconds,
        })
    });
    pools([
        nodes().map(|node| Fault::Kill { node }).collect(),
        nodes().map(|node| Fault::Pause { node }).collect(),
        clocks.collect(),
    ])
}

/// Returns the faults of connections, events and the payment processor.
fn network_faults(targets: &Targets) -> Vec<FaultPool> {
    let links = || targets.links.iter().copied();
    let slow = |link| [20, 100, 400].map(|latency_ms| Fault::Slow { link, latency_ms });
    let half_open = |link| [false, true].map(|forgotten| Fault::HalfOpen { link, forgotten });
    let commits = links().filter(|link| link.to == Node::Postgres);
    let processor = targets.processor.iter().flat_map(|kind| {
        [0.2, 1.0].map(|rate| Fault::Processor {
            kind: (*kind).to_owned(),
            rate,
        })
    });
    pools([
        links().map(|link| Fault::Cut { link }).collect(),
        links().flat_map(slow).collect(),
        links().flat_map(half_open).collect(),
        commits.map(|link| Fault::LostCommit { link }).collect(),
        processor.collect(),
        vec![
            Fault::Echo { newest: 200 },
            Fault::Echo { newest: 20 },
            Fault::Republish { since_s: 10 },
            Fault::Republish { since_s: 60 },
            Fault::Poison,
        ],
    ])
}

/// Plans a sequence of faults until the time is used. It takes one fault of each kind in turn.
fn plan_sequence(
    mut pools: Vec<FaultPool>,
    length: Duration,
    random: &mut StdRng,
) -> Vec<PlannedFault> {
    let mut planned = Vec::new();
    let mut at = LEAD + millis(random.random_range(GAP_MS));
    if pools.is_empty() {
        return planned;
    }
    loop {
        pools.shuffle(random);
        for pool in &mut pools {
            let fault = pool.draw(random);
            let lasts = lasts(&fault, length, random);
            if at + lasts > length {
                return planned;
            }
            let killed = matches!(fault, Fault::Kill { .. });
            planned.push(PlannedFault { at, lasts, fault });
            at += lasts + millis(random.random_range(GAP_MS));
            if killed {
                at += RESTART_TIME;
            }
        }
    }
}

/// Chooses the duration of a fault. Short durations are more frequent.
fn lasts(fault: &Fault, length: Duration, random: &mut StdRng) -> Duration {
    let (low_s, high_s) = match fault {
        Fault::Kill { .. } | Fault::Echo { .. } | Fault::Republish { .. } | Fault::Poison => {
            return Duration::ZERO;
        }
        Fault::Pause { .. } => (2.0, 20.0),
        Fault::Cut { .. } => (0.5, 8.0),
        Fault::Slow { .. } | Fault::HalfOpen { .. } => (2.0, 15.0),
        Fault::LostCommit { .. } => (5.0, 5.0),
        Fault::ClockStep { .. } | Fault::Processor { .. } => (5.0, 20.0),
        Fault::CrashPoint { .. } => return CRASH_POINT_TIME,
    };
    let high_s = (length / MAX_SHARE_DIVISOR)
        .as_secs_f64()
        .clamp(low_s, high_s);
    let chosen: f64 = random.random();
    let seconds = low_s + (high_s - low_s) * chosen * chosen;
    millis((seconds * 1_000.0) as u64)
}

/// Distributes the crash points of each service over the run.
fn crash_points(
    seed: u64,
    targets: &Targets,
    length: Duration,
    random: &mut StdRng,
    left_out: &mut Vec<String>,
) -> Vec<PlannedFault> {
    let mut by_service: BTreeMap<Service, Vec<CrashPoint>> = BTreeMap::new();
    for point in &targets.points {
        by_service.entry(point.service).or_default().push(*point);
    }
    let mut planned = Vec::new();
    let time = length.saturating_sub(LEAD);
    for (service, points) in by_service {
        let needed = if service == Service::Gateway {
            GATEWAY_CRASH_TIME
        } else {
            CRASH_POINT_TIME
        };
        let room = usize::try_from(time.as_millis() / needed.as_millis()).unwrap_or(usize::MAX);
        let fit = room.clamp(1, points.len());
        let slot = time / u32::try_from(fit).unwrap_or(u32::MAX);
        let begins: Vec<Duration> = (0..).map(|nth| LEAD + slot * nth).take(fit).collect();
        let (early, after) = begins.split_at(begins.partition_point(|at| *at < FIRST_RIDES));
        let (first, rest) = choose_points(seed, points, early.len(), after.len(), random, left_out);
        let first = first.into_iter().zip(early);
        let rest = rest.into_iter().zip(after);
        for (point, begin) in first.chain(rest) {
            let late = millis(random.random_range(0..=slot.as_millis() as u64 / 8));
            let arrivals = if point.rare { 1 } else { MAX_ARRIVALS };
            planned.push(PlannedFault {
                at: whole_millis(*begin + late),
                lasts: whole_millis(slot - late),
                fault: Fault::CrashPoint {
                    service: point.service,
                    point: point.name.to_owned(),
                    nth: random.random_range(1..=arrivals),
                },
            });
        }
    }
    planned
}

/// Chooses the crash points of a service for the times before and after the first rides.
/// Consecutive seeds choose different points, so that a few short runs cover all of them.
fn choose_points(
    seed: u64,
    points: Vec<CrashPoint>,
    before: usize,
    after: usize,
    random: &mut StdRng,
    left_out: &mut Vec<String>,
) -> (Vec<CrashPoint>, Vec<CrashPoint>) {
    let needs_rides = |point: &CrashPoint| point.needs == Prerequisite::Rides;
    let (of_rides, others): (Vec<CrashPoint>, Vec<CrashPoint>) =
        points.into_iter().partition(needs_rides);
    let mut take = |mut points: Vec<CrashPoint>, fit: usize| {
        let fit = fit.min(points.len());
        let turn = seed.wrapping_mul(fit as u64) % points.len().max(1) as u64;
        points.rotate_left(usize::try_from(turn).unwrap_or(0));
        left_out.extend(points.drain(fit..).map(|point| point.to_string()));
        points.shuffle(random);
        points
    };
    let mut last = take(of_rides, after);
    let mut first = take(others, before + after - last.len());
    last.extend(first.split_off(before.min(first.len())));
    last.shuffle(random);
    (first, last)
}

fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}

/// Rounds to milliseconds, so that the time stays the same when it is written to a file and read
/// again.
fn whole_millis(time: Duration) -> Duration {
    millis(time.as_millis() as u64)
}

/// Stores durations as seconds, which are easy to edit.
mod seconds {
    use std::time::Duration;

    use serde::{Deserialize as _, Deserializer, Serializer, de::Error as _};

    pub fn serialize<S: Serializer>(time: &Duration, to: S) -> Result<S::Ok, S::Error> {
        to.serialize_f64(time.as_secs_f64())
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Duration, D::Error> {
        Duration::try_from_secs_f64(f64::deserialize(from)?).map_err(D::Error::custom)
    }
}

#[cfg(test)]
mod tests;
