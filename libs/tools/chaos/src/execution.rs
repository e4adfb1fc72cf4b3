//! Executes a schedule: injects each fault at its time. Several faults can be active at once.
//!
//! A crash point may not be reached in its time, for example because another fault stopped the
//! service. It is then tried again between the service's other crash points, and at the end of the
//! run, when no other fault is planned.
//!
//! Invariants: each fault is printed when it ends. When the run is stopped, all active faults are
//! removed, and no process will exit at a crash point any more.

use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

use futures::{FutureExt as _, StreamExt as _, future::BoxFuture, stream::FuturesUnordered};
use hexcab_stack::{Stack, services::Service, terminal};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::{
    fault::Fault,
    inject::{self, FaultResult, inject},
    schedule::{PlannedFault, Schedule},
};

/// A crash point is not tried again if less time remains.
const MIN_RETRY_TIME: Duration = Duration::from_secs(6);

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ExecutedFault {
    /// The start, in seconds since the simulator started.
    pub at_s: f64,
    pub fault: String,
    pub target: String,
    /// How long the fault lasted, without the recovery, in seconds.
    pub lasted_s: f64,
    #[serde(rename = "struck")]
    pub injected: bool,
    pub observed: String,
    /// The name of the crash point, if the fault uses one.
    pub point: Option<String>,
}

/// Executes the schedule. `began` is the start of the simulator. Dropping the future removes all
/// active faults.
pub async fn execute(schedule: &Schedule, stack: &Stack, began: Instant) -> Vec<ExecutedFault> {
    let mut pending: FuturesUnordered<BoxFuture<'_, Vec<ExecutedFault>>> = FuturesUnordered::new();
    let mut points: BTreeMap<Service, VecDeque<Attempt<'_>>> = BTreeMap::new();
    for (planned, number) in schedule.faults.iter().zip(0_u64..) {
        if let Fault::CrashPoint { service, .. } = planned.fault {
            let first = Attempt {
                planned,
                earlier_attempts: 0,
            };
            // A service has one file for its crash point, so its points cannot be armed together.
            points.entry(service).or_default().push_back(first);
        } else {
            let running = execute_fault(planned, schedule.seed ^ number, stack, began);
            pending.push(running.map(|executed| vec![executed]).boxed());
        }
    }
    for (service, points) in points {
        let service_points = ServicePoints {
            service,
            stack,
            began,
            end: began + schedule.length,
        };
        pending.push(service_points.execute(points).boxed());
    }
    let mut all = Vec::with_capacity(schedule.faults.len());
    while let Some(executed) = pending.next().await {
        all.extend(executed);
    }
    all.sort_by(|a, b| a.at_s.total_cmp(&b.at_s));
    all
}

async fn execute_fault(
    planned: &PlannedFault,
    seed: u64,
    stack: &Stack,
    began: Instant,
) -> ExecutedFault {
    tokio::time::sleep_until(began + planned.at).await;
    let at = began.elapsed();
    let result = Box::pin(inject(stack, &planned.fault, planned.lasts, seed)).await;
    record(planned, at, result)
}

fn record(planned: &PlannedFault, at: Duration, result: FaultResult) -> ExecutedFault {
    let executed = ExecutedFault {
        at_s: tenths(at),
        fault: planned.fault.kind().to_owned(),
        target: planned.fault.target(),
        lasted_s: tenths(planned.lasts),
        injected: result.injected,
        observed: result.details,
        point: planned.fault.point().map(str::to_owned),
    };
    terminal::step(line(&executed));
    executed
}

/// A crash point that must be reached.
#[derive(Debug, Clone, Copy)]
struct Attempt<'a> {
    planned: &'a PlannedFault,
    earlier_attempts: u32,
}

/// The crash points of one service, which are tried one after another.
struct ServicePoints<'a> {
    service: Service,
    stack: &'a Stack,
    began: Instant,
    /// The end of the faults.
    end: Instant,
}

impl ServicePoints<'_> {
    async fn execute(self, mut planned: VecDeque<Attempt<'_>>) -> Vec<ExecutedFault> {
        let mut missed = VecDeque::new();
        let mut done = Vec::new();
        loop {
            let next = self.begin(planned.front());
            let left = next.saturating_duration_since(Instant::now());
            let (point, time_limit) = if left.is_zero() {
                let Some(point) = planned.pop_front() else {
                    break;
                };
                (point, self.left(planned.front()))
            } else if let Some((point, time_limit)) = next_retry(&mut missed, left) {
                (point, time_limit)
            } else {
                tokio::time::sleep_until(next).await;
                continue;
            };
            let at = self.began.elapsed();
            let fault = &point.planned.fault;
            let mut result = Box::pin(inject(self.stack, fault, time_limit, 0)).await;
            if !result.injected {
                let earlier_attempts = point.earlier_attempts + 1;
                missed.push_back(Attempt {
                    earlier_attempts,
                    ..point
                });
                continue;
            }
            if point.earlier_attempts > 0 {
                result.details += &format!(" (after {} failed attempts)", point.earlier_attempts);
            }
            let time_limit = self.left(planned.front());
            result.details +=
                &inject::describe_recovery(self.stack, self.service, time_limit).await;
            done.push(record(point.planned, at, result));
        }
        for point in missed {
            let details = format!("not reached in {} attempts", point.earlier_attempts);
            let result = FaultResult {
                injected: false,
                details,
            };
            done.push(record(point.planned, point.planned.at, result));
        }
        done
    }

    /// Returns the start of the next crash point, or the end of the faults.
    fn begin(&self, next: Option<&Attempt<'_>>) -> Instant {
        next.map_or(self.end, |next| self.began + next.planned.at)
    }

    fn left(&self, next: Option<&Attempt<'_>>) -> Duration {
        self.begin(next).saturating_duration_since(Instant::now())
    }
}

/// Returns the first missed crash point and its share of the remaining time.
fn next_retry<'a>(
    missed: &mut VecDeque<Attempt<'a>>,
    left: Duration,
) -> Option<(Attempt<'a>, Duration)> {
    let share = left / u32::try_from(missed.len()).ok()?.max(1);
    let time_limit = share.max(MIN_RETRY_TIME);
    (left >= MIN_RETRY_TIME)
        .then(|| missed.pop_front())?
        .map(|point| (point, time_limit.min(left)))
}

fn line(executed: &ExecutedFault) -> String {
    let mark = if executed.injected { ' ' } else { '–' };
    let ExecutedFault {
        at_s,
        fault,
        target,
        lasted_s,
        observed,
        ..
    } = executed;
    format!("{at_s:>6.1} s{mark} {fault:<11} {target}, {lasted_s:.1} s: {observed}")
}

/// Returns the time in seconds with one decimal.
fn tenths(time: Duration) -> f64 {
    (time.as_secs_f64() * 10.0).round() / 10.0
}
