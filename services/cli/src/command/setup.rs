//! `hexcab setup`: makes this machine a fleet's server, or changes one.
//!
//! [`questions`] makes a [`plan::Plan`] from the present server, the flags and the answers in the
//! [`dialogue`], and changes nothing. [`install`] writes the city's files, [`start`] starts the city
//! and Caddy, and [`next_steps`] tells the owner how to continue.

mod dialogue;
mod install;
mod next_steps;
mod plan;
mod questions;
mod start;
#[cfg(test)]
mod tests;

use std::{
    io::{self, IsTerminal as _},
    process::ExitCode,
};

use anyhow::{Context as _, bail};
use hexcab_chassis::Clock;
use hexcab_pg::embedded::Binaries;
use hexcab_stack::terminal;

use super::exit_code;
use crate::{
    cli::SetupArguments,
    server::{Account, Layout, broker, is_root, postgres},
};
use dialogue::Dialogue;
use plan::Plan;

/// Asks, shows the plan, and carries it out. Exits with 1 if HTTPS could not be configured.
///
/// # Errors
/// Fails when an answer is missing, a file cannot be written, or the city does not start.
pub async fn run(arguments: SetupArguments) -> anyhow::Result<ExitCode> {
    let layout = Layout::system();
    // Only root can read the present values of a server.
    if !is_root() && (!arguments.dry_run || layout.home().exists()) {
        bail!("`hexcab setup` changes this machine, so it needs root: run `sudo hexcab setup`");
    }
    Binaries::find(None)?;
    broker::ensure_installed(&layout)?;
    let Some(plan) = agree_on_plan(&layout, &arguments)? else {
        terminal::title("Nothing was changed.");
        return Ok(exit_code(arguments.dry_run));
    };
    if plan.starts_over {
        start::stop_city(&layout)?;
    }
    let account = Account::create(&layout)?;
    install::add_pgbackrest();
    let changes = install::write_files(&layout, &plan, account, Clock::system().now())?;
    postgres::keep_package(&layout);
    let city = start::city(&layout, &plan, changes)?;
    let proxy = start::proxy(&layout, &plan).await;
    account.give(&layout.own_proxy())?;
    let link = match &city {
        start::CityState::Running(file) => super::accounts::operator::invite_first(file).await?,
        start::CityState::Stopped | start::CityState::Outdated => None,
    };
    let text = next_steps::text(&layout, &plan, &city, &proxy, link.as_deref());
    println!("{text}");
    Ok(exit_code(proxy.is_ok()))
}

/// Returns no plan after a dry run, or if the user declines it.
fn agree_on_plan(layout: &Layout, arguments: &SetupArguments) -> anyhow::Result<Option<Plan>> {
    let mut dialogue = if io::stdin().is_terminal() && !arguments.yes {
        Dialogue::new(io::stdin().lock(), io::stderr())
    } else {
        Dialogue::without_user()
    };
    let binary = std::env::current_exe().context("cannot find the file of this program")?;
    let plan = questions::plan(layout, arguments, &binary, &mut dialogue)?;
    println!("{}", plan.describe(layout));
    let is_agreed = !arguments.dry_run && (arguments.yes || dialogue.confirm("Go ahead?")?);
    Ok(is_agreed.then_some(plan))
}
