//! Formats the medians of all rounds as a table.

use std::{fmt::Write as _, time::Duration};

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

#[derive(Default)]
pub struct Report {
    rounds: Vec<Figures>,
}

impl Report {
    pub fn round(&mut self, figures: Figures) {
        eprintln!(
            "  one round trip {:.0}/s, the service {:.0}/s ({:.2}, p99 {:.1} ms), six {:.0}/s",
            figures.one.per_second,
            figures.service.per_second,
            figures.service.per_second / figures.one.per_second,
            ms(figures.service.p99),
            figures.six.per_second,
        );
        self.rounds.push(figures);
    }

    fn median(&self, of: impl Fn(&Figures) -> f64) -> f64 {
        median(&self.rounds, of)
    }

    /// Formats the results, with a description of the machine.
    pub async fn table(&self, stack: &Stack) -> anyhow::Result<String> {
        let machine = machine(&stack.url()).await?;
        let one = self.median(|round| round.one.per_second);
        let six = self.median(|round| round.six.per_second);
        let ours = self.median(|round| round.service.per_second);
        let mut table = String::new();
        writeln!(
            table,
            "{CLIENTS} clients, medians of {} rounds, {machine}. {}\n",
            self.rounds.len(),
            ratio_spread(&self.rounds, |round| round.service.per_second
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
            self.median(|round| round.one.mean_ms),
            self.median(|round| round.one.failed as f64),
        )?;
        writeln!(
            table,
            "| pgbench, the same work, six round trips | {six:.0} | {:.2} | {:.1} ms | | | {:.0} |",
            six / one,
            self.median(|round| round.six.mean_ms),
            self.median(|round| round.six.failed as f64),
        )?;
        writeln!(
            table,
            "| **hexcab-trip over gRPC** | **{ours:.0}** | **{:.2}** | {:.1} ms | {:.1} ms | {:.1} ms | {:.0} |",
            self.median(|round| round.service.per_second / round.one.per_second),
            self.median(|round| ms(round.service.p50)),
            self.median(|round| ms(round.service.p95)),
            self.median(|round| ms(round.service.p99)),
            self.median(|round| round.service.rolled_back as f64),
        )?;
        writeln!(
            table,
            "\nCPU time of a transition over gRPC: Postgres {:.0} µs, the service {:.0} µs (its relay included), \
             the callers and the broker {:.0} µs. The ratio is the median of the rounds' own ratios.",
            self.median(|round| round.service.cpu.postgres),
            self.median(|round| round.service.cpu.service),
            self.median(|round| round.service.cpu.client),
        )?;
        Ok(table)
    }
}

fn ms(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1000.0
}
