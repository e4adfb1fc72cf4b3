//! `hexcab restore`: writes a backup into a new folder, a database server, or a fleet's server,
//! or practises that.

use std::{
    path::{Path, PathBuf},
    process::ExitCode,
    time::Instant,
};

use anyhow::{Context as _, anyhow, ensure};
use chrono::SecondsFormat;
use hexcab_chassis::{Clock, ClockConfig};
use hexcab_stack::{stop::Stop, terminal};
use hexcab_types::Timestamp;
use hexcab_verify::{summary, violations};

use crate::{
    backup::{
        access, age,
        archive::{Archive, recovery},
        continuation,
        drill::{Drills, Setback},
        files, fleet_server,
        integrity::{self, Depth},
        manifest::{self, CityStart, Manifest},
        named_files, practice, restore,
        server::Server,
        size,
        work_folder::WorkFolder,
    },
    cli::RestoreArguments,
    server::{Layout, is_root},
    supervision::documentation,
};

/// Checks the backup and restores it. Prints the command that starts the city.
///
/// # Errors
/// Fails when the backup is damaged, or when there is already something in its place.
pub async fn run(arguments: RestoreArguments, stop: Stop) -> anyhow::Result<ExitCode> {
    if arguments.check {
        check_and_record(&arguments, &stop).await?;
    } else if arguments.dir.is_none() && arguments.postgres.is_none() {
        restore_fleet_server(&arguments, &stop).await?;
    } else if let Some(archive) = Archive::choose(&arguments.from, arguments.time)? {
        announce(
            &archive.folder,
            arguments.time.unwrap_or(archive.range.until),
        );
        let work = work_folder(arguments.dir.as_deref())?;
        let (backup, manifest) = recovery::to_backup(&archive, arguments.time, work.path(), &stop)
            .await
            .map_err(|error| with_fallback(error, &archive.folder))?;
        let city_files = archive.files_at(arguments.time)?;
        restore_elsewhere(&arguments, &backup, &manifest, &stop).await?;
        print_next_steps(&arguments, &city_files, &manifest)?;
    } else {
        let (backup, manifest) = open_backup(&arguments.from)?;
        restore_elsewhere(&arguments, &backup, &manifest, &stop).await?;
        print_next_steps(&arguments, &backup, &manifest)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// A check of the server's own backups counts like its monthly one.
async fn check_and_record(arguments: &RestoreArguments, stop: &Stop) -> anyhow::Result<()> {
    let checked = check(arguments, stop).await;
    let layout = Layout::system();
    let is_readable = layout.backups().read_dir().is_ok() && layout.data().read_dir().is_ok();
    if arguments.from == layout.backups()
        && arguments.time.is_none()
        && is_readable
        && !stop.is_cancelled()
    {
        let failure = checked
            .as_ref()
            .err()
            .map(|error| Setback::Failed(format!("{error:#}")));
        Drills::record(&layout, failure);
    }
    checked
}

async fn check(arguments: &RestoreArguments, stop: &Stop) -> anyhow::Result<()> {
    let started_at = Instant::now();
    let work = work_folder(None)?;
    let verified = integrity::verify(&arguments.from, Depth::All);
    let damaged = stop.or("the backups were verified", verified).await?;
    damaged.iter().for_each(terminal::warn);
    let named = Archive::open(&arguments.from);
    for archive in Archive::list(&arguments.from).iter().chain(&named) {
        warn_about_damage(archive);
    }
    let (backup, manifest) = match Archive::choose(&arguments.from, arguments.time)? {
        Some(archive) => {
            announce(
                &archive.folder,
                arguments.time.unwrap_or(archive.range.until),
            );
            let recovered = recovery::to_backup(&archive, arguments.time, work.path(), stop).await;
            recovered.map_err(|error| with_fallback(error, &archive.folder))?
        }
        None => open_backup(&arguments.from)?,
    };
    let results = practice::run(&backup, &manifest, work.path(), stop).await?;
    summary::print(&results);
    ensure!(
        violations(&results) == 0,
        "the backup can be restored, but its data has violations; run `hexcab verify` in the city itself"
    );
    print_summary(&manifest, started_at);
    ensure!(
        damaged.is_empty(),
        "this state can be restored, but other backups are damaged: {}. Check their disk, and \
         replace them with another copy, or delete them",
        damaged
            .iter()
            .map(|one| one.backup.display().to_string())
            .collect::<Vec<_>>()
            .join(", ")
    );
    terminal::step("the backup is whole; its copy is deleted, and no service was started");
    Ok(())
}

/// Names what can be restored instead. That loses more, so it is the owner's choice.
fn with_fallback(error: anyhow::Error, failed: &Path) -> anyhow::Error {
    let folder = failed.parent().unwrap_or(failed);
    // In a directory of several cities, the newest backup can be that of another one.
    match manifest::find(folder)
        .ok()
        .and(integrity::newest_whole(folder))
    {
        Some((_, backup)) if backup != failed => anyhow!(
            "{error:#}\nIf that cannot be restored, name the newest whole backup instead: {}",
            backup.display()
        ),
        Some(_) | None => error,
    }
}

fn open_backup(from: &Path) -> anyhow::Result<(PathBuf, Manifest)> {
    let backup = manifest::find(from)?;
    let manifest = Manifest::open(&backup).map_err(|error| {
        let error = anyhow!("{error:#}; use another copy of the backup");
        with_fallback(error, &backup)
    })?;
    announce(&backup, manifest.time);
    Ok((backup, manifest))
}

fn warn_about_damage(archive: &Archive) {
    for part in archive.known_damage() {
        terminal::warn(format_args!(
            "{} is damaged, so not all of its times can be restored: {part}",
            archive.folder.display()
        ));
    }
}

fn announce(source: &Path, time: Timestamp) {
    let old = age((Clock::system().now() - time).num_seconds());
    terminal::step(format_args!("restoring {}, {old} old", source.display()));
}

/// It gets a copy of the databases, so it is beside the target, and not in `/tmp`, which can be in
/// memory.
fn work_folder(target: Option<&Path>) -> anyhow::Result<WorkFolder> {
    let mut parent = PathBuf::from(std::env::var_os("TMPDIR").unwrap_or_else(|| "/var/tmp".into()));
    if let Some(target) = target {
        files::create_empty(target)?;
        parent = target.canonicalize()?;
        parent.pop();
    }
    WorkFolder::create(&parent, ".hexcab-recovery-").with_context(|| {
        format!(
            "cannot write to {}, where the backup is unpacked",
            parent.display()
        )
    })
}

async fn restore_fleet_server(arguments: &RestoreArguments, stop: &Stop) -> anyhow::Result<()> {
    let started_at = Instant::now();
    let layout = Layout::system();
    ensure!(
        arguments.server || layout.is_set_up(),
        "say where to restore: --server to make this machine a fleet's server, --dir for a new \
         directory, or --postgres"
    );
    ensure!(
        is_root(),
        "only root can restore a fleet's server; repeat the command with sudo, or name a new \
         directory with --dir"
    );
    if let Some(archive) = Archive::choose(&arguments.from, arguments.time)? {
        let time = arguments.time.unwrap_or(archive.range.until);
        announce(&archive.folder, time);
        let copy = |to: &Path| archive.copy_to(to, arguments.time);
        fleet_server::restore_copy(&layout, copy, arguments.time, arguments.replace, stop)
            .await
            .map_err(|error| with_fallback(error, &archive.folder))?;
        terminal::step(format_args!(
            "restored in {:.1} s",
            started_at.elapsed().as_secs_f64()
        ));
        warn_about_losses(&archive.files_at(arguments.time)?, time);
    } else {
        let (backup, manifest) = open_backup(&arguments.from)?;
        fleet_server::restore(&layout, &backup, &manifest, arguments.replace, stop).await?;
        print_summary(&manifest, started_at);
        warn_about_losses(&backup, manifest.time);
    }
    let checklist = layout.data().join(access::CHECKLIST_FILE);
    let text = std::fs::read_to_string(&checklist).unwrap_or_default();
    terminal::warn(format_args!(
        "{text}This is also in {}",
        checklist.display()
    ));
    fleet_server::start(&layout).await
}

async fn restore_elsewhere(
    arguments: &RestoreArguments,
    backup: &Path,
    manifest: &Manifest,
    stop: &Stop,
) -> anyhow::Result<()> {
    let started_at = Instant::now();
    if let Some(dir) = &arguments.dir {
        restore::into_folder(backup, manifest, dir, stop).await?;
    }
    if let Some(url) = &arguments.postgres {
        if let Some(keys) = &arguments.keys {
            restore::check_keys(backup, keys)?;
        }
        let server = Server::open(url).await?;
        // Read first, so that a wrong URL is noticed before anything is replaced.
        let accounts = continuation::common_accounts(arguments.identity.as_deref()).await?;
        let work = async {
            restore::into_server(backup, manifest, &server, arguments.replace).await?;
            continuation::add_accounts(&server, &accounts).await
        };
        stop.or("the backup was restored", work).await?;
        if let Some(keys) = &arguments.keys {
            restore::copy_keys(backup, keys)?;
        }
    }
    print_summary(manifest, started_at);
    Ok(())
}

fn print_summary(manifest: &Manifest, started_at: Instant) {
    terminal::step(format_args!(
        "restored {} databases, {}, in {:.1} s",
        manifest.databases.len(),
        size(manifest.bytes()),
        started_at.elapsed().as_secs_f64()
    ));
}

fn warn_about_losses(backup: &Path, time: Timestamp) {
    terminal::warn(format_args!(
        "what happened after {} is lost. Before the next payout, read {}#after-a-restore",
        time.to_rfc3339_opts(SecondsFormat::Secs, true),
        documentation("operate/backup.md")
    ));
    named_files::missing(backup).iter().for_each(terminal::warn);
}

fn print_next_steps(
    arguments: &RestoreArguments,
    backup: &Path,
    manifest: &Manifest,
) -> anyhow::Result<()> {
    warn_about_losses(backup, manifest.time);
    if let Some(dir) = &arguments.dir
        && let Some(city) = &manifest.city
    {
        let rules = dir.join(restore::CITY).canonicalize().ok();
        terminal::step("start the city with this command:");
        println!("{}", start_command(dir, rules.as_deref(), city)?);
    }
    Ok(())
}

/// The command for a shell that starts the restored city with its former options. Its clock goes on
/// as if it had not stopped.
fn start_command(dir: &Path, rules: Option<&Path>, city: &CityStart) -> anyhow::Result<String> {
    let mut words = vec!["hexcab".to_owned(), "up".to_owned()];
    let folder = dir.canonicalize()?.display().to_string();
    words.extend(["--dir".to_owned(), folder]);
    let rules = rules.map(|rules| rules.display().to_string());
    if let Some(rules) = rules.or_else(|| city.built_in.clone()) {
        words.extend(["--city".to_owned(), rules]);
    }
    let clock: ClockConfig = city.clock.parse()?;
    if clock != ClockConfig::default() {
        let clock = clock.clock();
        let now = clock.now().to_rfc3339_opts(SecondsFormat::Secs, true);
        words.extend(["--from".to_owned(), now]);
        words.extend(["--speed".to_owned(), clock.speed().to_string()]);
    }
    let mut options = city.options.clone();
    // The restored folder remembers the new place of a server's streets.
    let town = Layout::system().town();
    if let Some(at) = options
        .array_windows()
        .position(|[flag, path]| flag == "--data" && Path::new(path) == town)
    {
        options.drain(at..at + 2);
    }
    words.extend(options);
    Ok(shlex::try_join(words.iter().map(String::as_str))?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_has_the_former_options() {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path().canonicalize().unwrap().display().to_string();
        let mut city = CityStart {
            options: vec![
                "--set".into(),
                "gateway.http.allowed_origins=[\"*\"]".into(),
            ],
            built_in: Some("sf".into()),
            clock: "system".into(),
        };
        assert_eq!(
            start_command(dir.path(), None, &city).unwrap(),
            format!(
                "hexcab up --dir {folder} --city sf --set 'gateway.http.allowed_origins=[\"*\"]'"
            )
        );
        // The clock began in 1970 and has run twice as fast since then.
        city.clock = "0,0,2".into();
        let command = start_command(dir.path(), Some(Path::new("/city")), &city).unwrap();
        assert!(command.contains("--city /city --from 20"), "{command}");
        assert!(command.contains("Z --speed 2 --set"), "{command}");
    }
}
