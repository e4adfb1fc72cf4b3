//! Formats the medians of all rounds as tables.

use std::fmt;

use hexcab_bench::{Speed, machine, median, ratio_spread};

use super::{
    offers::Offered,
    pgbench::CONNECTIONS,
    sessions::{Memory, SESSIONS},
    stack::Stack,
};

pub struct Figures {
    pub written: Speed,
    pub recorded: Speed,
    pub offered: Offered,
}

impl fmt::Display for Figures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "pgbench {:.0}/s, the service {:.0}/s; an offer arrives after {} µs (p50), {} µs (p99)",
            self.written.per_second,
            self.recorded.per_second,
            self.offered.latencies.value_at_quantile(0.5),
            self.offered.latencies.value_at_quantile(0.99),
        )
    }
}

/// Formats the results, with a description of the machine.
pub async fn table(stack: &Stack, rounds: &[Figures], memory: &Memory) -> anyhow::Result<String> {
    let machine = machine(&stack.notification_url()).await?;
    let spread = ratio_spread(rounds, |round| {
        round.recorded.used.postgres / round.written.used.postgres
    });
    let row = |name, of: fn(&Figures) -> Speed| {
        format!(
            "| {name} | {:.0} µs | {:.2} | {:.0} µs | {:.0} |\n",
            median(rounds, |round| of(round).used.postgres),
            median(rounds, |round| of(round).used.postgres
                / round.written.used.postgres),
            median(rounds, |round| of(round).used.here),
            median(rounds, |round| of(round).per_second),
        )
    };
    let ms = |quantile| {
        median(rounds, |round| {
            round.offered.latencies.value_at_quantile(quantile) as f64 / 1_000.0
        })
    };
    let session = |memory_mb: f64| (memory_mb - memory.idle) * 1e3 / SESSIONS as f64;
    Ok(format!(
        "{CONNECTIONS} connections of pgbench, medians of {} rounds, {machine}. {spread}\n\n\
         | CPU time of an event | Postgres | ratio | service, broker and publisher | events/s |\n|---|---:|---:|---:|---:|\n\
         {}{}\n\
         | an offer reaches the push service after | p50 | p99 | longest |\n|---|---:|---:|---:|\n\
         | while {:.0} events per second are recorded | {:.0} ms | {:.0} ms | {:.0} ms |\n\n\
         | memory of a gateway | total | each session |\n|---|---:|---:|\n\
         | without sessions | {:.0} MB | |\n\
         | with {SESSIONS} sessions | {:.0} MB | {:.1} kB |\n\
         | after a message to each | {:.0} MB | {:.1} kB |\n",
        rounds.len(),
        row("pgbench, the same rows, each event by itself", |round| {
            round.written
        }),
        row("**hexcab-notification**", |round| round.recorded),
        median(rounds, |round| round.offered.events_per_second),
        ms(0.5),
        ms(0.99),
        ms(1.0),
        memory.idle,
        memory.open,
        session(memory.open),
        memory.notified,
        session(memory.notified),
    ))
}
