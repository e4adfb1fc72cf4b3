//! `hexcab postgres`: runs only a private Postgres, for tests or to inspect the data folder of a
//! city.

use std::{io::Write as _, process::ExitCode};

use anyhow::Context as _;
use hexcab_pg::embedded::{Options, Postgres};
use hexcab_stack::stop::Stop;

use crate::cli::PostgresArguments;

/// Starts Postgres, prints its URL to stdout, and runs until a stop is requested.
///
/// # Errors
/// Fails when Postgres cannot be started, or when it ends by itself.
pub async fn run(arguments: PostgresArguments, stop: Stop) -> anyhow::Result<ExitCode> {
    let options = if arguments.fast {
        Options::for_tests(arguments.dir)
    } else {
        Options::new(arguments.dir)
    };
    let mut postgres = Postgres::start(options).await?;
    if stop.is_cancelled() {
        postgres.stop().await;
        anyhow::bail!("stopped before Postgres was ready");
    }
    writeln!(std::io::stdout(), "{}", postgres.url("")).context("cannot print the URL")?;
    let ended = tokio::select! {
        () = stop.cancelled() => false,
        () = postgres.ended() => true,
    };
    postgres.stop().await;
    if ended {
        anyhow::bail!("Postgres ended by itself");
    }
    Ok(ExitCode::SUCCESS)
}
