//! `hexcab restore`: writes a backup into a new folder, a database server, or a fleet's server.

use std::{path::Path, process::ExitCode, time::Instant};

use anyhow::ensure;
use chrono::SecondsFormat;
use hexcab_chassis::{Clock, ClockConfig};
use hexcab_stack::{stop::Stop, terminal};

use crate::{
    backup::{
        access, age, continuation, fleet_server,
        manifest::{self, CityStart, Manifest},
        named_files, restore,
        server::Server,
        size,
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
    let started_at = Instant::now();
    let layout = Layout::system();
    let is_for_server = arguments.dir.is_none() && arguments.postgres.is_none();
    if is_for_server {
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
    }
    let backup = manifest::find(&arguments.from)?;
    let manifest = Manifest::open(&backup)?;
    let old = age((Clock::system().now() - manifest.time).num_seconds());
    terminal::step(format_args!("restoring {}, {old} old", backup.display()));
    let mut start = None;
    if is_for_server {
        fleet_server::restore(&layout, &backup, &manifest, arguments.replace, &stop).await?;
        terminal::warn(format_args!(
            "confirm the operators, API keys and desks in {}",
            layout.data().join(access::CHECKLIST_FILE).display()
        ));
    }
    if let Some(dir) = &arguments.dir {
        let rules = restore::into_folder(&backup, &manifest, dir, &stop).await?;
        start = manifest
            .city
            .as_ref()
            .map(|city| start_command(dir, rules.as_deref(), city));
    }
    if let Some(url) = &arguments.postgres {
        if let Some(keys) = &arguments.keys {
            restore::check_keys(&backup, keys)?;
        }
        let server = Server::open(url).await?;
        // Read first, so that a wrong URL is noticed before anything is replaced.
        let accounts = continuation::common_accounts(arguments.identity.as_deref()).await?;
        let work = async {
            restore::into_server(&backup, &manifest, &server, arguments.replace).await?;
            continuation::add_accounts(&server, &accounts).await
        };
        stop.or("the backup was restored", work).await?;
        if let Some(keys) = &arguments.keys {
            restore::copy_keys(&backup, keys)?;
        }
    }
    terminal::step(format_args!(
        "restored {} databases, {}, in {:.1} s",
        manifest.databases.len(),
        size(manifest.bytes()),
        started_at.elapsed().as_secs_f64()
    ));
    terminal::warn(format_args!(
        "what happened after {} is lost. Before the next payout, read {}#after-a-restore",
        manifest.time.to_rfc3339_opts(SecondsFormat::Secs, true),
        documentation("operate/backup.md")
    ));
    named_files::missing(&backup)
        .iter()
        .for_each(terminal::warn);
    if is_for_server {
        fleet_server::start(&layout).await?;
    }
    if let Some(start) = start {
        terminal::step("start the city with this command:");
        println!("{}", start?);
    }
    Ok(ExitCode::SUCCESS)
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
    words.extend(city.options.iter().cloned());
    let quoted: Vec<String> = words.iter().map(|word| quoted(word)).collect();
    Ok(quoted.join(" "))
}

/// Quotes a word for a shell if necessary.
fn quoted(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./=:,+@%".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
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
