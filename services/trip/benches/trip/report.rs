//! Formats the medians of all rounds as a table.

use std::{
    fmt::{self, Write as _},
    time::Duration,
};

use hexcab_bench::{machine, median, ratio_spread, used, used_with_children};

use super::{CLIENTS, load::ServiceResult, pgbench::PgbenchResult, stack::Stack};

/// Processor time, in microseconds.
#[derive(Debug, Clone, Copy, Default)]
pub struct Cpu {
    pub postgres: f64,
    pub service: f64,
    pub client: f64,
}

impl Cpu {
    /// The processor time that each process has used so far.
    pub fn now(stack: &Stack) -> Self {
        Self {
            postgres: used_with_children(stack.server.postgres.pid()),
            service: stack.service_pid().map_or(0.0, used),
            client: used(std::process::id()),
        }
    }

    pub fn until_now(self, stack: &Stack) -> Self {
        let now = Self::now(stack);
        Self {
            postgres: now.postgres - self.postgres,
            service: now.service - self.service,
            client: now.client - self.client,
        }
    }

    pub fn of_each(self, count: f64) -> Self {
        Self {
            postgres: self.postgres / count,
            service: self.service / count,
            client: self.client / count,
        }
    }
}

pub struct Figures {
    pub one: PgbenchResult,
    pub service: ServiceResult,
    pub six: PgbenchResult,
}

impl fmt::Display for Figures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "one round trip {:.0}/s, the service {:.0}/s ({:.2}, p99 {:.1} ms), six {:.0}/s",
            self.one.per_second,
            self.service.per_second,
            self.service.per_second / self.one.per_second,
            ms(self.service.p99),
            self.six.per_second,
        )
    }
}

/// Formats the results, with a description of the machine.
pub async fn table(stack: &Stack, rounds: &[Figures]) -> anyhow::Result<String> {
    let machine = machine(&stack.url()).await?;
    let one = median(rounds, |round| round.one.per_second);
    let six = median(rounds, |round| round.six.per_second);
    let ours = median(rounds, |round| round.service.per_second);
    let mut table = String::new();
    writeln!(
        table,
        "{CLIENTS} clients, medians of {} rounds, {machine}. {}\n",
        rounds.len(),
        ratio_spread(rounds, |round| round.service.per_second
            / round.one.per_second),
    )?;
    writeln!(
        table,
        "| | transitions/s | ratio | mean or p50 | p95 | p99 | rolled back |"
    )?;
    writeln!(table, "|---|---:|---:|---:|---:|---:|---:|")?;
    writeln!(
        table,
        "| pgbench, the same statement, one round trip | {one:.0} | 1.00 | {:.1} ms | | | {:.0} |",
        median(rounds, |round| round.one.mean_ms),
        median(rounds, |round| round.one.failed as f64),
    )?;
    writeln!(
        table,
        "| pgbench, the same work, six round trips | {six:.0} | {:.2} | {:.1} ms | | | {:.0} |",
        six / one,
        median(rounds, |round| round.six.mean_ms),
        median(rounds, |round| round.six.failed as f64),
    )?;
    writeln!(
        table,
        "| **hexcab-trip over gRPC** | **{ours:.0}** | **{:.2}** | {:.1} ms | {:.1} ms | {:.1} ms | {:.0} |",
        median(rounds, |round| round.service.per_second
            / round.one.per_second),
        median(rounds, |round| ms(round.service.p50)),
        median(rounds, |round| ms(round.service.p95)),
        median(rounds, |round| ms(round.service.p99)),
        median(rounds, |round| round.service.rolled_back as f64),
    )?;
    writeln!(
        table,
        "\nCPU time of a transition over gRPC: Postgres {:.0} µs, the service {:.0} µs (its relay included), \
         the callers and the broker {:.0} µs. The ratio is the median of the rounds' own ratios.",
        median(rounds, |round| round.service.cpu.postgres),
        median(rounds, |round| round.service.cpu.service),
        median(rounds, |round| round.service.cpu.client),
    )?;
    Ok(table)
}

fn ms(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1000.0
}
