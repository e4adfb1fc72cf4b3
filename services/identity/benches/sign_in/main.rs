//! Measures how many people can sign in per second, and what the check of a browser's session
//! costs.
//!
//! - `load`: clients request codes and sign in over gRPC, on a private Postgres with fsync on. A
//!   sign-in is a code that is requested, sent and entered.
//! - `pgbench` writes the same rows in the same run: each sign-in by itself, without limits and
//!   without a service.
//! - `gateway` sends the same request with a cookie, with a token, and without both.
//! - `report` has the medians, and writes docs/reference/benchmarks.md.
//!
//! The benchmark fails only if something does not work. A low ratio is a valid result.

#![allow(clippy::unwrap_used, reason = "a bench says so by panicking")]

mod gateway;
mod load;
mod pgbench;
mod report;
mod stack;

use hexcab_bench::Options;

/// How many people sign in at the same time.
const CLIENTS: usize = 64;
const CONNECTIONS: usize = 64;
/// The number of people who sign in again and again.
const PEOPLE: usize = 20_000;

fn main() -> anyhow::Result<()> {
    Options::run(
        "How many people can sign in per second, beside what pgbench writes, and what a browser's cookie costs.",
        run,
    )
}

async fn run(options: Options) -> anyhow::Result<()> {
    let stack = stack::Stack::start().await?;
    pgbench::prepare(&stack).await?;
    let measure = async || {
        Ok(report::Figures {
            written: pgbench::run(&stack, options.seconds).await?,
            signed_in: load::run(&stack, options.seconds).await?,
            calls: gateway::run(&stack).await?,
        })
    };
    let rounds = options.repeat(measure).await?;
    let table = report::table(&stack, &rounds).await?;
    options.publish("sign-in", &table)?;
    stack.stop().await
}
