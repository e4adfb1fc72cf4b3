//! The commands, one file each. A command prints its result to stdout and its progress to stderr,
//! and returns its exit code.

pub mod accounts;
pub mod chaos;
pub mod city;
pub mod cluster;
mod connection;
pub mod doctor;
pub mod env;
pub mod evaluate;
pub mod events;
pub mod explain;
pub mod log;
pub mod money;
pub mod overload;
pub mod ride;
mod scenario;
pub mod service;
pub mod setup;
pub mod status;
pub mod stores;
pub mod up;
pub mod usage;
pub mod verify;

use std::process::ExitCode;

use hexcab_chassis::config::exit_with_parent;
use hexcab_stack::stop::Stop;

use self::{
    accounts::{codes, drivers, operator, token},
    money::{ledger, reconcile},
    stores::{backup, broker, paused, postgres, recovered, restore, upgrade},
};
use crate::cli::{Cli, Command};

/// Runs the command. Commands that start processes handle Ctrl-C and watch their parent, so that
/// they can stop what they started. The other commands just end.
///
/// # Errors
/// Returns the error that stopped the command.
pub async fn run(cli: Cli) -> anyhow::Result<ExitCode> {
    match cli.command {
        Command::Up(arguments) => up::run(*arguments, Stop::listen()?).await,
        Command::City(arguments) => city::run(*arguments).await,
        Command::Chaos(arguments) => chaos::run(*arguments).await,
        Command::Overload(arguments) => overload::run(*arguments, Stop::listen()?).await,
        Command::Ride(arguments) => ride::run(arguments, Stop::listen()?).await,
        Command::Scenario(arguments) => Box::pin(scenario::run(*arguments, Stop::listen()?)).await,
        Command::Events(arguments) => events::run(arguments, Stop::listen()?).await,
        Command::Broker(arguments) => broker::run(arguments, Stop::listen()?).await,
        Command::Service(arguments) => service::run(arguments).await,
        Command::Simulate(flags) => {
            hexcab_simulator::process::run(*flags).await?;
            Ok(ExitCode::SUCCESS)
        }
        Command::Cluster(command) => cluster::run(command, Stop::listen()?).await,
        Command::Backup(arguments) => backup::run(arguments, Stop::listen()?).await,
        Command::Restore(arguments) => restore::run(arguments, Stop::listen()?).await,
        Command::Recovered(arguments) => recovered::run(arguments).await,
        Command::Paused(arguments) => paused::run(arguments, Stop::listen()?).await,
        Command::Postgres(arguments) => postgres::run(arguments, Stop::listen()?).await,
        // Ctrl-C must not interrupt the doctor, because it cleans up its temporary Postgres at the
        // end.
        Command::Doctor(arguments) => {
            let _to_the_end = Stop::listen()?;
            doctor::run(arguments).await
        }
        Command::Verify(arguments) => {
            exit_with_parent()?;
            verify::run(arguments).await
        }
        Command::Setup(arguments) => setup::run(*arguments).await,
        Command::Upgrade(arguments) => upgrade::run(arguments).await,
        Command::Evaluate(arguments) => evaluate::run(&arguments),
        Command::Explain(arguments) => explain::run(arguments).await,
        Command::Log(arguments) => log::run(arguments).await,
        Command::Status(arguments) => status::run(arguments).await,
        Command::Usage(arguments) => usage::run(arguments).await,
        Command::Token(arguments) => token::run(arguments).await,
        Command::Codes(arguments) => codes::run(arguments).await,
        Command::Env(city) => env::run(city).await,
        Command::Reconcile(arguments) => reconcile::run(arguments).await,
        Command::Ledger(arguments) => ledger::run(arguments).await,
        Command::Operator(arguments) => operator::run(arguments).await,
        Command::Drivers(arguments) => drivers::run(arguments).await,
    }
}

/// The exit code that tells scripts whether the result is good.
fn exit_code(is_good: bool) -> ExitCode {
    if is_good {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    }
}
