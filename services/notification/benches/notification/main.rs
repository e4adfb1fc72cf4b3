//! Measures how fast notification writes messages, how soon an offer reaches a phone without a
//! session, and how much memory a gateway needs for 10,000 sessions.
//!
//! - `load`: events of rides arrive in one partition, and the service records them in a private
//!   Postgres with fsync on.
//! - `pgbench` writes the same rows in the same run: each event by itself and without a service.
//! - `offers`: offers are committed like those of the trip service. A stand-in for a push service
//!   measures when they arrive.
//! - `sessions`: 10,000 phones open a session with a real gateway, and each gets a message.
//! - `stack` starts all parts; `rides` creates events; `report` has the medians, and writes
//!   docs/reference/benchmarks.md.
//!
//! The benchmark fails only if something does not work. A low number is a valid result.

#![allow(clippy::unwrap_used, reason = "a bench says so by panicking")]

mod load;
mod offers;
mod pgbench;
mod report;
mod rides;
mod sessions;
mod stack;

use hexcab_bench::Options;

fn main() -> anyhow::Result<()> {
    Options::run(
        "How many events per second notification records, how soon an offer reaches a phone, and the memory of a gateway's sessions.",
        run,
    )
}

async fn run(options: Options) -> anyhow::Result<()> {
    let stack = stack::Stack::start().await?;
    pgbench::prepare(&stack).await?;
    let measure = async || {
        Ok(report::Figures {
            written: pgbench::run(&stack, options.seconds).await?,
            recorded: load::run(&stack, options.seconds).await?,
            offered: offers::run(&stack, options.seconds).await?,
        })
    };
    let rounds = options.repeat(measure).await?;
    eprintln!("opening sessions");
    let memory = sessions::run(&stack).await?;
    let table = report::table(&stack, &rounds, &memory).await?;
    options.publish("notification", &table)?;
    stack.stop().await
}
