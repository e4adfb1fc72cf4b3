//! Formats the medians of all rounds as tables.

use std::fmt;

use hdrhistogram::Histogram;
use hexcab_bench::{Speed, machine, median, ratio_spread};

use super::{CLIENTS, CONNECTIONS, gateway::Calls, load::SignedIn, stack::Stack};

pub struct Figures {
    pub written: Speed,
    pub signed_in: SignedIn,
    pub calls: Calls,
}

impl fmt::Display for Figures {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "pgbench {:.0}/s, the service {:.0}/s; a call with a cookie {} µs, with a token {} µs",
            self.written.per_second,
            self.signed_in.speed.per_second,
            self.calls.with_cookie.value_at_quantile(0.5),
            self.calls.with_token.value_at_quantile(0.5),
        )
    }
}

/// Formats the results, with a description of the machine.
pub async fn table(stack: &Stack, rounds: &[Figures]) -> anyhow::Result<String> {
    let machine = machine(&stack.identity_url()).await?;
    let ms = |quantile| {
        median(rounds, |round| {
            round.signed_in.latencies.value_at_quantile(quantile) as f64 / 1_000.0
        })
    };
    let us = |quantile, figure: fn(&Calls) -> &Histogram<u64>| {
        median(rounds, |round| {
            figure(&round.calls).value_at_quantile(quantile) as f64
        })
    };
    let call = |name, figure: fn(&Calls) -> &Histogram<u64>| {
        format!(
            "| {name} | {:.0} µs | {:.0} µs |\n",
            us(0.5, figure),
            us(0.99, figure)
        )
    };
    let spread = ratio_spread(rounds, |round| {
        round.signed_in.speed.used.postgres / round.written.used.postgres
    });
    let row = |name, figure: fn(&Figures) -> Speed, latencies: String| {
        format!(
            "| {name} | {:.0} µs | {:.2} | {:.0} µs | {:.0} |{latencies}\n",
            median(rounds, |round| figure(round).used.postgres),
            median(rounds, |round| figure(round).used.postgres
                / round.written.used.postgres),
            median(rounds, |round| figure(round).used.here),
            median(rounds, |round| figure(round).per_second),
        )
    };
    Ok(format!(
        "{CLIENTS} people at the same time, {CONNECTIONS} connections of pgbench, medians of {} rounds, {machine}. {spread}\n\n\
         | CPU time of a sign-in | Postgres | ratio | service and clients | sign-ins/s | p50 | p99 |\n|---|---:|---:|---:|---:|---:|---:|\n\
         {}{}\n| a call through the gateway | p50 | p99 |\n|---|---:|---:|\n{}{}{}",
        rounds.len(),
        row(
            "pgbench, the same rows, without limits",
            |round| round.written,
            " | |".to_owned()
        ),
        row(
            "**hexcab-identity over gRPC**",
            |round| round.signed_in.speed,
            format!(" {:.1} ms | {:.1} ms |", ms(0.5), ms(0.99)),
        ),
        call("with a browser's cookie", |calls| &calls.with_cookie),
        call("with an access token", |calls| &calls.with_token),
        call("rejected without both", |calls| &calls.without_both),
    ))
}
