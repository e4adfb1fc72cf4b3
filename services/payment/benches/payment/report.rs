//! Formats the medians of all rounds as a table.

use std::fmt;

use hexcab_bench::{Speed, machine, median, ratio_spread};

use super::{load::WorkedOff, pgbench::CONNECTIONS, stack::Stack};

pub struct Figures {
    pub written: Speed,
    pub worked_off: WorkedOff,
}

impl fmt::Display for Figures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "pgbench {:.0} rides/s, payment {:.0} rides/s; {:.0} events/s, {:.0} steps/s",
            self.written.per_second,
            self.worked_off.rides.per_second,
            self.worked_off.events_per_second,
            self.worked_off.steps_per_second,
        )
    }
}

/// Formats the results, with a description of the machine.
pub async fn table(stack: &Stack, rounds: &[Figures]) -> anyhow::Result<String> {
    let machine = machine(&stack.payment_url()).await?;
    let spread = ratio_spread(rounds, |round| {
        round.worked_off.rides.used.postgres / round.written.used.postgres
    });
    let row = |name, of: fn(&Figures) -> Speed| {
        format!(
            "| {name} | {:.1} ms | {:.2} | {:.1} ms | {:.0} |\n",
            median(rounds, |round| of(round).used.postgres) / 1e3,
            median(rounds, |round| of(round).used.postgres
                / round.written.used.postgres),
            median(rounds, |round| of(round).used.here) / 1e3,
            median(rounds, |round| of(round).per_second),
        )
    };
    Ok(format!(
        "{CONNECTIONS} connections of pgbench, medians of {} rounds, {machine}. {spread}\n\n\
         | CPU time of a ride | Postgres | ratio | service, processor, broker and publisher | rides/s |\n|---|---:|---:|---:|---:|\n\
         {}{}\n\
         | worked off after an outage | per second |\n|---|---:|\n\
         | events of trips | {:.0} |\n\
         | steps at the processor, with their webhooks | {:.0} |\n",
        rounds.len(),
        row("pgbench, the same rows, without a processor", |round| {
            round.written
        }),
        row("**hexcab-payment**", |round| round.worked_off.rides),
        median(rounds, |round| round.worked_off.events_per_second),
        median(rounds, |round| round.worked_off.steps_per_second),
    ))
}
