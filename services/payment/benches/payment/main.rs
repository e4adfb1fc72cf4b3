//! Measures how fast payment works off events after an outage: how many events of rides it handles
//! per second, and how many steps of payments its workers carry out at a processor.
//!
//! - `load`: events of rides arrive in one partition, faster than the service handles them.
//! - `pgbench` writes the same rows in the same run: each ride by itself and without a service.
//! - `fleet` is another measurement: the rides of 50,000 cars with a `slow_processor`.
//! - `stack` starts all parts; `rides` creates events; `report` has the medians.
//!
//! The benchmark fails only if something does not work. A low number is a valid result.

#![allow(clippy::unwrap_used, reason = "a bench says so by panicking")]

mod fleet;
mod load;
mod pgbench;
mod report;
mod rides;
mod slow_processor;
mod stack;

use hexcab_bench::Options;

fn main() -> anyhow::Result<()> {
    if std::env::args().nth(1).is_some_and(|part| part == "fleet") {
        return tokio::runtime::Runtime::new()?.block_on(fleet::run());
    }
    Options::run(
        "How many events of rides payment handles per second, and how many steps at the processor.",
        run,
    )
}

async fn run(options: Options) -> anyhow::Result<()> {
    let stack = stack::Stack::start().await?;
    pgbench::prepare(&stack).await?;
    let measure = async || {
        Ok(report::Figures {
            written: pgbench::run(&stack, options.seconds).await?,
            worked_off: load::run(&stack, options.seconds).await?,
        })
    };
    let rounds = options.repeat(measure).await?;
    let table = report::table(&stack, &rounds).await?;
    options.publish("payment", &table)?;
    stack.stop().await
}
