//! Writes the town, the options and the units of a plan. It starts nothing.

use std::{
    fs::{self, File},
    os::unix::fs::OpenOptionsExt as _,
    path::Path,
};

use anyhow::Context as _;
use hexcab_cities::city::CITY_FILE;
use hexcab_stack::{fleet::options_file::OPTIONS_FILE, terminal};
use hexcab_types::Timestamp;

use super::plan::Plan;
use crate::{
    backup::archive,
    server::{
        Account, Layout, by_hand,
        files::{self, READABLE},
        programs,
        town::rules_with_company,
        units,
    },
};

const SECRET: u32 = 0o600;
const EXECUTABLE: u32 = 0o755;

/// What a running city makes of the written files.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Changes {
    /// Nothing has changed, or only `city.toml`, which services read again by themselves.
    InEffect,
    NeedRestart,
}

/// A server without it still has its nightly backups.
pub fn add_pgbackrest() {
    if programs::find(archive::PROGRAM).is_none()
        && let Err(error) = programs::install(archive::PROGRAM)
    {
        terminal::warn(format_args!(
            "cannot install pgBackRest: {error:#}\nWithout it, a restore loses up to a day. Install \
             it, and run `sudo hexcab setup` again."
        ));
    }
}

pub fn write_files(
    layout: &Layout,
    plan: &Plan,
    account: Account,
    now: Timestamp,
) -> anyhow::Result<Changes> {
    move_aside(layout, plan, account, now)?;
    let mut needs_restart = plan.town.copy_to(&layout.town())?;
    let rules = layout.town().join(CITY_FILE);
    let text = rules_with_company(&layout.town(), &plan.company)?;
    if files::read_optional(&rules)?.as_ref() != Some(&text) {
        files::write_file(&rules, &text, READABLE)?;
    }
    account.give(&layout.town())?;
    if plan.old_options.as_ref() != Some(&plan.options) {
        plan.options.write(&layout.data())?;
        needs_restart = true;
    }
    if plan.binary != plan.program.path() && !files::are_equal(&plan.binary, plan.program.path()) {
        files::copy_file(&plan.binary, plan.program.path(), EXECUTABLE)?;
        needs_restart = true;
    }
    needs_restart |= units::install(layout, &plan.program, plan.town.city.time_zone)?;
    if programs::find(archive::PROGRAM).is_some() && !layout.archiving().exists() {
        files::write_file(&layout.archiving(), "", READABLE)?;
        account.give(&layout.archiving())?;
        needs_restart = true;
    }
    if !layout.has_systemd() {
        create_log(&by_hand::log(layout))?;
    }
    Ok(if needs_restart {
        Changes::NeedRestart
    } else {
        Changes::InEffect
    })
}

/// Moves the data and the town that the plan gives up into a folder with the time in its name.
fn move_aside(
    layout: &Layout,
    plan: &Plan,
    account: Account,
    now: Timestamp,
) -> anyhow::Result<()> {
    let moves_town = plan.replaces_town && layout.town().exists();
    if !plan.starts_over && !moves_town {
        return Ok(());
    }
    let name = now.format("old-%Y%m%dT%H%M%SZ").to_string();
    let old = layout.home().join(name);
    fs::create_dir(&old).with_context(|| format!("cannot create {}", old.display()))?;
    if plan.starts_over {
        let old_data = old.join("data");
        rename(&layout.data(), &old_data)?;
        account.create_folders(layout)?;
        keep_settings(plan, &old_data, &layout.data())?;
    }
    if moves_town {
        rename(&layout.town(), &old.join("town"))?;
    }
    account.create_folders(layout)?;
    terminal::step(format_args!(
        "what the server had before is in {}",
        old.display()
    ));
    Ok(())
}

/// Copies the options, and the files that they name, such as the key of a provider.
fn keep_settings(plan: &Plan, old_data: &Path, data: &Path) -> anyhow::Result<()> {
    let named = plan
        .options
        .settings
        .iter()
        .filter_map(|setting| Path::new(&setting.value).strip_prefix(data).ok());
    for name in named.chain([Path::new(OPTIONS_FILE)]) {
        if old_data.join(name).is_file() {
            files::copy_file(&old_data.join(name), &data.join(name), SECRET)?;
        }
    }
    Ok(())
}

fn rename(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::rename(from, to)
        .with_context(|| format!("cannot move {} to {}", from.display(), to.display()))
}

/// The log gets the link for the first operator, so other users may not read it.
fn create_log(path: &Path) -> anyhow::Result<()> {
    let create = || {
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        File::options()
            .create(true)
            .append(true)
            .mode(SECRET)
            .open(path)
    };
    create().with_context(|| format!("cannot create {}", path.display()))?;
    Ok(())
}
