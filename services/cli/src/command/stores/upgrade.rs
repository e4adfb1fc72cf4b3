//! `hexcab upgrade`: lets a fleet's server use the version that was just installed, which can also
//! be an earlier one. The package runs this after it has replaced the binary.
//!
//! Invariant: the command restarts the city, which then migrates its tables, only after a backup.

use std::{path::Path, process::ExitCode};

use anyhow::{Context as _, anyhow, bail, ensure};
use hexcab_stack::{
    fleet::{self, options_file::OptionsFile},
    folder::CityFile,
    rules, terminal,
};

use crate::{
    backup::manifest,
    cli::UpgradeArguments,
    server::{
        Account, BACKUP_TIMER, Layout, SERVICE, USER, broker, by_hand, is_root, postgres,
        systemctl, units::Program,
    },
    supervision::{self, THIS_PROGRAM, documentation, unit_property},
};

/// Makes a backup, restarts the city, and checks it.
///
/// # Errors
/// Fails when the backup fails or the city does not become healthy. The error names the way back.
pub async fn run(arguments: UpgradeArguments) -> anyhow::Result<ExitCode> {
    let layout = Layout::system();
    let Some(program) = Program::installed(&layout) else {
        terminal::title("hexcab: this machine is not a fleet's server, so nothing is restarted");
        return Ok(ExitCode::SUCCESS);
    };
    ensure!(is_root(), "only root can do this: sudo hexcab upgrade");
    if !supervision::is_same_file(Path::new(THIS_PROGRAM), program.path()) {
        // It is no error, because a package can be installed beside the server's binary.
        terminal::warn(format_args!(
            "nothing was changed, because the server uses another program. To use this one: \
             sudo install {} {program} && sudo {program} upgrade",
            std::env::current_exe()?.display()
        ));
        return Ok(ExitCode::SUCCESS);
    }
    postgres::keep_package(&layout);
    let new = supervision::version(program.path()).await;
    let running = CityFile::find(Some(&layout.data())).ok();
    match &running {
        Some((_, city)) if supervision::runs(city, program.path()) => {
            terminal::title(format_args!("{new} already runs"));
            return Ok(ExitCode::SUCCESS);
        }
        Some((_, city)) => {
            let old = supervision::version(&supervision::program_of(city)).await;
            terminal::title(format_args!("changing from {old} to {new}"));
        }
        None => terminal::title(format_args!("changing to {new}")),
    }
    // A mistake in the options is reported by the start, with the way back.
    if let Ok(Some(options)) = OptionsFile::read(&layout.data()) {
        ensure_ready(&layout, &options, running.is_some())
            .context("hexcab was not restarted. Remove the cause, and run `sudo hexcab upgrade`")?;
    }
    let notes = documentation("operate/upgrades.md");
    terminal::step(format_args!("the notes for each version are in {notes}"));
    let has_systemd = layout.has_systemd();
    let is_wanted = running.is_some() || unit_property(SERVICE, "UnitFileState") == "enabled";
    if has_systemd && running.is_none() {
        // A city that fails to start is started again and again, and would disturb the backup.
        systemctl(&["stop", SERVICE])?;
    }
    let has_data = layout.data().join("postgres").is_dir();
    let backup = if has_data && !arguments.no_backup {
        Some(back_up(&layout, &program).await?)
    } else {
        None
    };
    if !has_systemd {
        terminal::step("systemd does not run here. To use the new version, run as root:");
        if running.is_some() {
            println!("{}", supervision::stop_by_hand(&layout));
        }
        println!("{}", by_hand::start_city(&layout));
        terminal::step("`hexcab doctor` then checks the result");
    } else if is_wanted {
        terminal::step("restarting hexcab, which migrates its tables");
        supervision::restart(&layout)
            .await
            .map_err(|error| anyhow!("{error:#}\n\n{}", way_back(&program, backup.as_deref())))?;
        // The removal of a package stops the timer.
        if unit_property(BACKUP_TIMER, "UnitFileState") == "enabled" {
            systemctl(&["start", BACKUP_TIMER])?;
        }
        terminal::title(format_args!("{new} runs, and all services are healthy"));
    } else {
        terminal::step(format_args!(
            "hexcab is disabled and stays off; start it: sudo systemctl enable --now {SERVICE}"
        ));
    }
    Ok(ExitCode::SUCCESS)
}

/// Checks that this version can start, and that a running city does not lose its orders with it.
fn ensure_ready(layout: &Layout, options: &OptionsFile, is_running: bool) -> anyhow::Result<()> {
    if is_running
        && let Some(name) = &options.city
        && let Ok(city) = rules::present(name, &layout.data())
        && let Some(missing) = fleet::missing_setup(&city)
    {
        bail!("this version would refuse orders, because\n{missing}");
    }
    broker::ensure_installed(layout)
}

/// Returns the folder of the new backup.
async fn back_up(layout: &Layout, program: &Program) -> anyhow::Result<String> {
    terminal::step("making a backup");
    let account = Account::find()?.with_context(|| format!("there is no user {USER}"))?;
    let mut command = supervision::as_user(account, program.path());
    command.args(["backup", "--before-upgrade", "--dir"]);
    command.arg(layout.data());
    let summary = supervision::output(command).await.map_err(|error| {
        anyhow!(
            "the backup has failed, so hexcab was not restarted: {error:#}\n\
             `sudo hexcab doctor` looks for the cause. Then run `sudo hexcab upgrade`, if necessary \
             with --no-backup"
        )
    })?;
    terminal::step(summary);
    let newest = manifest::list(&layout.backups())?.pop();
    let (_, backup) = newest.context("the new backup is missing")?;
    Ok(backup.display().to_string())
}

fn way_back(program: &Program, backup: Option<&str>) -> String {
    let install = if program.path() == Path::new("/usr/bin/hexcab") {
        "sudo apt install --allow-downgrades ./hexcab_OLD.deb".to_owned()
    } else {
        format!("sudo install OLD/bin/hexcab {program} && sudo {program} upgrade")
    };
    let last_resort = backup.map(|backup| {
        format!(
            "\nOnly if that version does not start either, restore the backup, which loses what \
             happened after it:\n  sudo hexcab restore {backup} --replace\n\
             If you are going back already, restore the one from before the upgrade instead: \
             sudo hexcab backup --list"
        )
    });
    format!(
        "`sudo hexcab doctor` looks for the cause. To go back without a loss, install the version \
         that ran before:\n  {install}{}",
        last_resort.unwrap_or_default()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_upgrade_stops_for_example_fares_and_for_a_missing_kafka() {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        let options = OptionsFile {
            city: Some("sf".to_owned()),
            ..OptionsFile::default()
        };
        for (is_running, step) in [
            (true, "under Tariffs"),
            (false, "apt install ./hexcab-kafka"),
        ] {
            let error = ensure_ready(&layout, &options, is_running).unwrap_err();
            assert!(format!("{error:#}").contains(step), "{error:#}");
        }
    }

    #[test]
    fn the_way_back_fits_the_installation_and_names_the_backup() {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        let unit = layout.unit(SERVICE);
        std::fs::create_dir_all(unit.parent().unwrap()).unwrap();
        let way_back = |program: &str, backup| {
            std::fs::write(&unit, format!("ExecStart={program} up")).unwrap();
            way_back(&Program::installed(&layout).unwrap(), backup)
        };
        let of_package = way_back("/usr/bin/hexcab", Some("/backups/newest"));
        assert!(of_package.contains("apt install --allow-downgrades"));
        assert!(of_package.contains("sudo hexcab restore /backups/newest --replace"));
        let of_archive = way_back("/opt/hexcab", None);
        assert!(of_archive.ends_with("sudo /opt/hexcab upgrade"));
    }
}
