//! Restores a backup as the city of a fleet's server.
//!
//! Invariants: the city that is there runs until the restored one is complete, and its folders are
//! moved aside, never deleted. The server keeps its address and ports, which the proxy uses, and
//! its broker.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, ensure};
use hexcab_chassis::Clock;
use hexcab_stack::{fleet::options_file::OptionsFile, folder, stop::Stop, terminal};
use hexcab_types::Timestamp;

use super::{access::former, files, manifest::Manifest, restore::CITY, stopped};
use crate::{
    server::{Account, Layout, SERVICE, by_hand, systemctl},
    supervision,
};

/// The beginning of the name of a folder with the data that a restore has replaced.
pub const REPLACED: &str = "replaced-";

/// Restores the backup into the server's folders, and leaves the city stopped.
///
/// # Errors
/// Fails when the server has a city and `replace` is false, or when the backup cannot be restored.
pub async fn restore(
    layout: &Layout,
    backup: &Path,
    manifest: &Manifest,
    replace: bool,
    stop: &Stop,
) -> anyhow::Result<()> {
    ensure!(
        manifest.city.is_some(),
        "{} is the backup of a cluster; restore it with --postgres",
        backup.display()
    );
    let copy = |to: &Path| files::copy(backup, to);
    restore_copy(layout, copy, None, replace, stop).await
}

/// Like [`restore`], for a backup or an archive that `copy` writes into a new folder.
pub(crate) async fn restore_copy(
    layout: &Layout,
    copy: impl FnOnce(&Path) -> anyhow::Result<()>,
    time: Option<Timestamp>,
    replace: bool,
    stop: &Stop,
) -> anyhow::Result<()> {
    ensure!(
        replace || !has_city(layout),
        "this server has a city in {}; add --replace to move it aside",
        layout.home().display()
    );
    let is_supervised = layout.has_systemd() && layout.is_set_up();
    if !is_supervised {
        ensure_stopped(layout)?;
    }
    let account = Account::create(layout)?;
    // In the home folder, because a rename works only within one file system.
    let work = tempfile::Builder::new()
        .prefix(".restoring-")
        .tempdir_in(layout.home())
        .with_context(|| format!("cannot write to {}", layout.home().display()))?;
    // The server's user may be unable to read the backup where it is.
    copy(&work.path().join("backup"))?;
    account.give(work.path())?;
    let restored = work.path().join("data");
    let mut command = supervision::as_user(account, supervision::THIS_PROGRAM);
    command.arg("restore").arg(work.path().join("backup"));
    command.arg("--dir").arg(&restored);
    command.args(time.map(|time| format!("--time={}", time.to_rfc3339())));
    stop.or("the backup was restored", supervision::output(command))
        .await?;
    adapt_options(layout, &restored)?;
    if is_supervised {
        systemctl(&["stop", SERVICE])?;
    }
    ensure_stopped(layout)?;
    if stopped::is_stopped(&layout.data()) {
        // Only after the stop, because access can be withdrawn until then.
        let mut command = supervision::as_user(account, supervision::THIS_PROGRAM);
        command.args(["paused", "carry-over"]).arg(layout.data());
        command.arg("--dir").arg(&restored);
        if let Err(error) = supervision::output(command).await {
            terminal::warn(former::unusable(&error).trim_end());
        }
    }
    if let Some(aside) = exchange(layout, &restored)? {
        terminal::step(format_args!(
            "the former data is in {}; delete it when you no longer need it",
            aside.display()
        ));
    }
    Ok(())
}

/// Starts the restored city, or says how to.
///
/// # Errors
/// Fails when it does not become healthy.
pub async fn start(layout: &Layout) -> anyhow::Result<()> {
    let options = OptionsFile::read(&layout.data())?.unwrap_or_default();
    // Without a public address, a city shows sign-in codes to everybody who reaches it.
    if !layout.is_set_up() || options.public_url.is_none() {
        terminal::step("next, this command adds the service, HTTPS and backups:");
        println!("sudo hexcab setup");
    } else if layout.has_systemd() {
        supervision::restart(layout).await?;
        terminal::step("hexcab runs; check the data with `sudo hexcab verify`");
    } else {
        terminal::step("systemd does not run here; start hexcab with this command:");
        println!("{}", by_hand::start_city(layout));
    }
    Ok(())
}

fn has_city(layout: &Layout) -> bool {
    [layout.data(), layout.town()]
        .iter()
        .any(|folder| fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some()))
}

fn ensure_stopped(layout: &Layout) -> anyhow::Result<()> {
    ensure!(
        !folder::is_in_use(&layout.data()),
        "hexcab runs without systemd; stop it, and repeat the command: {}",
        supervision::stop_by_hand(layout)
    );
    Ok(())
}

/// Changes the options of a restored folder to those that it needs in the server's place.
fn adapt_options(layout: &Layout, restored: &Path) -> anyhow::Result<()> {
    let mut options = OptionsFile::read(restored)?.unwrap_or_default();
    if restored.join(CITY).is_dir() {
        if options.data == options.city.as_ref().map(PathBuf::from) {
            options.data = Some(layout.town());
        }
        options.city = Some(layout.town().display().to_string());
    }
    // A damaged file must not prevent the restore that replaces it.
    let present = OptionsFile::read(&layout.data()).ok().flatten();
    if let Some(present) = present.filter(|present| present.public_url.is_some()) {
        options.public_url = present.public_url;
        options.ports = present.ports;
        options.stack = present.stack;
    }
    let used = [&options.data, &options.forecast].into_iter().flatten();
    for path in used.filter(|path| !path.starts_with(layout.town())) {
        terminal::warn(format_args!(
            "the city uses {}, which no backup contains; the server's user must be able to read it",
            path.display()
        ));
    }
    options.write(restored)
}

/// Moves the restored folder into the server's place. Returns where the former city is, if any.
fn exchange(layout: &Layout, restored: &Path) -> anyhow::Result<Option<PathBuf>> {
    let time = Clock::system().now().format("%Y%m%dT%H%M%SZ");
    let aside = has_city(layout).then(|| layout.home().join(format!("{REPLACED}{time}")));
    if let Some(aside) = &aside {
        files::create_private(aside)?;
        for (folder, name) in [(layout.data(), "data"), (layout.town(), "town")] {
            if folder.exists() {
                rename(&folder, &aside.join(name))?;
            }
        }
    }
    if restored.join(CITY).is_dir() {
        rename(&restored.join(CITY), &layout.town())?;
    }
    rename(restored, &layout.data())?;
    fs::File::open(layout.home())?.sync_all()?;
    Ok(aside)
}

fn rename(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::rename(from, to)
        .with_context(|| format!("cannot move {} to {}", from.display(), to.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn write(file: PathBuf, text: &str) {
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }

    #[test]
    fn the_former_city_is_moved_aside() {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        let restored = root.path().join("restored");
        fs::create_dir_all(layout.data()).unwrap();
        write(restored.join("city/city.toml"), "first");
        write(restored.join("keys/key"), "first");
        assert_eq!(exchange(&layout, &restored).unwrap(), None);

        write(restored.join("city/city.toml"), "second");
        write(restored.join("keys/key"), "second");
        let aside = exchange(&layout, &restored).unwrap().unwrap();
        for file in ["town/city.toml", "data/keys/key"] {
            assert_eq!(fs::read(aside.join(file)).unwrap(), b"first");
            assert_eq!(fs::read(layout.home().join(file)).unwrap(), b"second");
        }
    }

    #[test]
    fn the_server_keeps_its_address_and_gets_the_settings_of_the_backup() {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        let restored = root.path().join("restored");
        fs::create_dir_all(restored.join(CITY)).unwrap();
        fs::create_dir_all(layout.data()).unwrap();
        let options =
            |city, flags: [&str; 4]| OptionsFile::from_arguments(city, &flags.map(str::to_owned));
        let present = options(
            "sf",
            [
                "--public-url",
                "https://taxi.test",
                "--gateway-port",
                "8080",
            ],
        );
        present.write(&layout.data()).unwrap();
        let of_backup = options("/home/town", ["--policy", "nearest", "--gateway-port", "9"]);
        of_backup.write(&restored).unwrap();

        adapt_options(&layout, &restored).unwrap();
        let adapted = OptionsFile::read(&restored).unwrap().unwrap();
        assert_eq!(adapted.city.as_deref(), layout.town().to_str());
        assert!(adapted.public_url.is_some());
        assert_eq!(adapted.ports.gateway_port, Some(8080));
        assert_eq!(adapted.policy.as_deref(), Some("nearest"));
    }
}
