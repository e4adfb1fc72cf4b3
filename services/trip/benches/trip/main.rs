//! Compares the trip service with pgbench on the same Postgres, in transitions per second.
//!
//! `./dev bench trip` starts a private Postgres with fsync on, the service as its own process, and
//! 32 clients. It repeats three measurements in turn: (a) pgbench with the exact statement of the
//! service, in one round trip; (b) pgbench with the same work in six round trips; (c) the service
//! over gRPC with whole trips (offer, accept, arrive, start, complete).
//!
//! - `stack` starts Postgres, the broker and the service, and `trips` creates the trips.
//! - `capture` reads the service's statement from the log of Postgres.
//! - `pgbench` runs (a) and (b), and `load` runs (c).
//! - `report` computes the medians and writes docs/reference/benchmarks.md.
//!
//! The benchmark fails only if something does not work. A low ratio is a valid result. Postgres is
//! not tuned for it.

#![allow(clippy::unwrap_used, reason = "a bench says so by panicking")]

mod capture;
mod load;
mod pgbench;
mod report;
mod stack;
mod trips;

use hexcab_bench::Options;

use report::Figures;
use stack::Stack;

const CLIENTS: usize = 32;
const STEPS: usize = 5;
/// The number of trips in the first measurement, which estimates the speed of the machine.
const TRIAL_TRIPS: usize = 320;

fn main() -> anyhow::Result<()> {
    Options::run(
        "What the trip service makes of a Postgres, beside what pgbench makes of the same one.",
        run,
    )
}

async fn run(options: Options) -> anyhow::Result<()> {
    let mut stack = Stack::start().await?;
    eprintln!("reading what the service sends …");
    let captured = capture::one_trip_log(&mut stack).await?;
    stack.serve().await?;

    eprintln!("finding out how much is enough …");
    let trial = trips::prepare(&stack, TRIAL_TRIPS).await?;
    let trial = load::run_trips(&stack, &trial).await?;
    let a_turn =
        |rate: f64| ((rate * options.seconds as f64 / STEPS as f64) as usize).max(TRIAL_TRIPS);

    let mut ours = a_turn(trial.per_second);
    let mut theirs = a_turn(trial.per_second * 1.4);
    let measure = async || {
        eprintln!("  pgbench, one round trip …");
        let one = trips::prepare(&stack, theirs).await?;
        let one = pgbench::one_round_trip(&stack, &captured, &one).await?;
        eprintln!("  the service …");
        let service = trips::prepare(&stack, ours).await?;
        let service = load::run_trips(&stack, &service).await?;
        eprintln!("  pgbench, six round trips …");
        let six = trips::prepare(&stack, ours).await?;
        let six = pgbench::six_round_trips(&stack, &captured, &six).await?;
        (ours, theirs) = (a_turn(service.per_second), a_turn(one.per_second));
        Ok(Figures { one, service, six })
    };
    let rounds = options.repeat(measure).await?;
    let table = report::table(&stack, &rounds).await?;
    options.publish("trip", &table)?;
    stack.stop().await
}
