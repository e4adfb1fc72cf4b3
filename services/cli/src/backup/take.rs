//! Makes a backup: the dumps of all databases, the keys, and the folder of the city.

use std::{
    fs::DirEntry,
    io::ErrorKind,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, ensure};
use chrono::TimeDelta;
use hexcab_chassis::{Clock, ClockConfig};
use hexcab_cities::BUILT_IN;
use hexcab_stack::{
    fleet::options_file::OPTIONS_FILE,
    folder::{CHANGED_RULES, CityFile},
    terminal,
};
use hexcab_types::Timestamp;
use hexcab_verify::has_table;
use sqlx::Connection as _;

use super::{
    archive::Verified,
    files,
    installation::Installation,
    integrity::{self, Depth},
    manifest::{self, CityStart, FILE, Manifest},
    named_files, retention,
    server::Server,
    snapshot::Snapshots,
    work_folder::WorkFolder,
};

/// How often the dumps are tried. The services drop the table of an expired day once a day, and
/// `pg_dump` fails if that happens before it has locked the table.
const ATTEMPTS: u32 = 3;
/// How long `pg_dump` waits for a lock, which a migration can hold.
const LOCK_TIMEOUT: &str = "--lock-wait-timeout=60s";
/// The beginning of the name of a backup that is not complete yet.
const UNFINISHED: &str = ".unfinished-";
/// The name of a backup can be this much later than its time, if other backups have the names
/// before it.
const NAME_LATER_MAX: TimeDelta = TimeDelta::minutes(1);
/// The roles of services. Dumps mention them, but do not create them.
const ROLES: &str =
    "SELECT rolname::text FROM pg_roles WHERE rolname LIKE 'hexcab\\_%' ORDER BY rolname";

/// The backup before an upgrade is made before the migration with this column.
const HAS_DAMAGED_BACKUPS: &str = "SELECT EXISTS (SELECT FROM pg_attribute
    WHERE attrelid = to_regclass('backups') AND attname = 'damaged_backups')";

/// What a backup contains besides the databases.
#[derive(Debug, Clone, Default)]
pub struct Sources {
    pub keys: Option<PathBuf>,
    /// The folder of the city, if it is not a built-in one.
    pub city: Option<PathBuf>,
    /// The rules of a built-in city that were changed in the console, with their history.
    pub changed_rules: Option<PathBuf>,
    /// The file in which the city's folder remembers its options.
    pub options_file: Option<PathBuf>,
    pub start: Option<CityStart>,
    pub is_before_upgrade: bool,
}

impl Sources {
    /// What belongs to a city. `rules` replaces the folder with its rules.
    pub(crate) fn for_city(dir: &Path, city: &CityFile, rules: Option<&Path>) -> Self {
        let own = (!BUILT_IN.contains(&city.city.as_str())).then_some(Path::new(&city.city));
        let rules = rules.or(own).map(Path::to_owned);
        Self {
            keys: city.service_token_file.parent().map(Path::to_owned),
            start: Some(CityStart {
                options: city.options.clone(),
                built_in: rules.is_none().then(|| city.city.clone()),
                clock: clock_after_restore(&city.clock),
            }),
            changed_rules: Some(dir.join(CHANGED_RULES)).filter(|changed| changed.is_dir()),
            options_file: Some(dir.join(OPTIONS_FILE)).filter(|file| file.is_file()),
            city: rules,
            is_before_upgrade: false,
        }
    }
}

/// The clock of the restored city. It cannot use a file in the folder of this one.
fn clock_after_restore(clock: &str) -> String {
    let config = clock.parse::<ClockConfig>();
    config.map_or_else(|_| clock.to_owned(), |config| config.fixed().to_string())
}

/// Makes a backup in this folder. Returns its path and description.
///
/// # Errors
/// Fails when a database cannot be dumped, or a file cannot be written or read again. Nothing is
/// left then.
pub async fn run(
    server: &Server,
    sources: &Sources,
    folder: &Path,
) -> anyhow::Result<(PathBuf, Manifest)> {
    std::fs::create_dir_all(folder)
        .with_context(|| format!("cannot create the directory {}", folder.display()))?;
    let target = folder.canonicalize()?;
    let copied = [&sources.keys, &sources.city, &sources.changed_rules];
    for source in copied.into_iter().flatten() {
        let source = source
            .canonicalize()
            .with_context(|| format!("cannot read {}", source.display()))?;
        ensure!(
            !target.starts_with(&source),
            "{} is in {}, which is a part of the backup; choose a directory outside of it",
            target.display(),
            source.display()
        );
    }
    let databases = server.databases().await?;
    ensure!(
        !databases.is_empty(),
        "this server has no database of hexcab"
    );
    let mut attempt = 1;
    loop {
        let unfinished = begin(folder)?;
        match write(server, sources, &databases, unfinished.path()).await {
            Ok(manifest) => {
                let backup = unfinished.keep(|path| publish(path, folder, manifest.time))?;
                // As an error, this would cause retries, each of which leaves a whole backup.
                if let Err(error) = record(server, &manifest).await {
                    terminal::warn(format_args!("{error:#}"));
                }
                return Ok((backup, manifest));
            }
            Err(error) if attempt < ATTEMPTS => {
                terminal::warn(format_args!("{error:#}; trying again"));
                attempt += 1;
            }
            Err(error) => return Err(error),
        }
    }
}

/// It is in the folder of the backups, because a rename is atomic only within one file system.
pub(super) fn begin(folder: &Path) -> anyhow::Result<WorkFolder> {
    WorkFolder::create(folder, UNFINISHED)
        .with_context(|| format!("cannot write to {}", folder.display()))
}

/// Gives a complete backup its name. If another city has made a backup in the same second, it gets
/// the next one.
pub(super) fn publish(
    unfinished: &Path,
    folder: &Path,
    time: Timestamp,
) -> anyhow::Result<PathBuf> {
    let mut named = time;
    loop {
        let backup = folder.join(manifest::name(named));
        // The rename fails if a backup has this name. A check before it would race with other
        // cities.
        match std::fs::rename(unfinished, &backup) {
            Ok(()) => return Ok(backup),
            Err(error)
                if error.kind() == ErrorKind::DirectoryNotEmpty
                    && named - time < NAME_LATER_MAX =>
            {
                named += TimeDelta::seconds(1);
            }
            Err(error) => {
                return Err(error).with_context(|| format!("cannot create {}", backup.display()));
            }
        }
    }
}

async fn write(
    server: &Server,
    sources: &Sources,
    databases: &[&str],
    backup: &Path,
) -> anyhow::Result<Manifest> {
    let mut manifest = dump(server, databases, backup).await?;
    complete(sources, &mut manifest, backup)?;
    Ok(manifest)
}

pub(super) async fn dump(
    server: &Server,
    databases: &[&str],
    backup: &Path,
) -> anyhow::Result<Manifest> {
    let snapshots = Snapshots::take(server, databases).await?;
    let mut manifest = Manifest::new(snapshots.time);
    manifest.is_one_moment = snapshots.is_one_moment;
    manifest.databases = databases.iter().map(ToString::to_string).collect();
    manifest.installation = Installation::read(server, databases).await?;
    manifest.roles = {
        let mut connection = server.connect("postgres").await?;
        let roles = sqlx::query_scalar(ROLES).fetch_all(&mut connection).await;
        roles.context("cannot list the roles")?
    };
    for (database, snapshot) in databases.iter().zip(&snapshots.names) {
        let dump = backup.join(format!("{database}.dump"));
        let arguments = [
            "--format=custom".to_owned(),
            "--no-unlogged-table-data".to_owned(),
            LOCK_TIMEOUT.to_owned(),
            format!("--snapshot={snapshot}"),
            format!("--file={}", dump.display()),
        ];
        server.run("pg_dump", database, &arguments).await?;
        files::make_private(&dump)?;
    }
    // Their open transactions keep VACUUM from removing old rows.
    drop(snapshots);
    for database in databases {
        let dump = backup.join(format!("{database}.dump"));
        server.check_dump(&dump.display().to_string()).await?;
    }
    Ok(manifest)
}

/// Adds the files of the city and the manifest.
pub(super) fn complete(
    sources: &Sources,
    manifest: &mut Manifest,
    backup: &Path,
) -> anyhow::Result<()> {
    manifest.is_before_upgrade = sources.is_before_upgrade;
    manifest.city.clone_from(&sources.start);
    for (name, source) in [
        ("keys", &sources.keys),
        ("city", &sources.city),
        (CHANGED_RULES, &sources.changed_rules),
    ] {
        if let Some(source) = source {
            files::copy_readable(source, &backup.join(name))?;
        }
    }
    if let Some(options) = &sources.options_file {
        files::copy_file(options, &backup.join(OPTIONS_FILE))?;
        named_files::copy_into(backup)?
            .iter()
            .for_each(terminal::warn);
    }
    seal(manifest, backup)
}

/// Writes the manifest with the checksums of all files.
pub(super) fn seal(manifest: &mut Manifest, backup: &Path) -> anyhow::Result<()> {
    manifest.files = files::sums(backup)?;
    let file = backup.join(FILE);
    std::fs::write(&file, serde_json::to_string_pretty(&manifest)?)
        .with_context(|| format!("cannot write {}", file.display()))?;
    files::make_private(&file)?;
    // Before the rename, so that a power failure cannot leave a named backup with missing data.
    files::sync(backup)
}

/// Stores the time of the backup, so that payment can report its age and an alert can watch it.
async fn record(server: &Server, manifest: &Manifest) -> anyhow::Result<()> {
    if !manifest.databases.iter().any(|name| name == "payment") {
        return Ok(());
    }
    let mut payment = server.connect("payment").await?;
    if has_table(&mut payment, "backups").await? {
        sqlx::query("INSERT INTO backups (backup_time, size_bytes) VALUES ($1, $2)")
            .bind(manifest.time)
            .bind(i64::try_from(manifest.bytes())?)
            .execute(&mut payment)
            .await
            .context("cannot store the time of the backup in the database payment")?;
    }
    payment.close().await?;
    Ok(())
}

/// Stores how many kept backups were damaged when this one was made, for an alert.
pub(crate) async fn record_damaged(
    server: &Server,
    manifest: &Manifest,
    count: usize,
) -> anyhow::Result<()> {
    if !manifest.databases.iter().any(|name| name == "payment") {
        return Ok(());
    }
    let mut payment = server.connect("payment").await?;
    let has_column: bool = sqlx::query_scalar(HAS_DAMAGED_BACKUPS)
        .fetch_one(&mut payment)
        .await?;
    if has_column {
        sqlx::query("UPDATE backups SET damaged_backups = $2 WHERE backup_time = $1")
            .bind(manifest.time)
            .bind(i32::try_from(count)?)
            .execute(&mut payment)
            .await
            .context("cannot store the number of damaged backups in the database payment")?;
    }
    Ok(payment.close().await?)
}

/// Deletes the backups that [`retention`] does not keep. Returns how many there are afterwards, and
/// how many were deleted. Only backups of the same installation as `newest` count, because several
/// cities can use the folder.
///
/// # Errors
/// Fails when a backup cannot be deleted.
pub(crate) fn delete_expired(
    folder: &Path,
    newest: &Manifest,
    keep_days: u32,
) -> anyhow::Result<(usize, usize)> {
    let mut backups = manifest::list(folder)?;
    backups.retain(|(_, backup)| {
        Manifest::read(backup).is_ok_and(|manifest| {
            manifest.installation_created_at() == newest.installation_created_at()
        })
    });
    let now = Clock::system().now();
    let is_held = |time: Timestamp, backup: &Path| {
        retention::is_kept_after_upgrade(time, now)
            && Manifest::read(backup).is_ok_and(|manifest| manifest.is_before_upgrade)
    };
    let (damaged, whole): (Vec<_>, Vec<_>) = backups
        .iter()
        .filter(|(time, backup)| !is_held(*time, backup))
        .partition(|(_, backup)| integrity::damage(backup, Depth::Sizes).is_some());
    let times: Vec<Timestamp> = whole.iter().map(|(time, _)| *time).collect();
    let mut expired = retention::expired(&times, now, keep_days);
    // A damaged backup replaces no other one, and its remaining files can still help.
    let damaged = damaged.iter().map(|(time, _)| *time);
    expired.extend(damaged.filter(|time| retention::is_too_old(*time, now, keep_days)));
    for (time, backup) in &backups {
        if expired.contains(time) {
            std::fs::remove_dir_all(backup)
                .with_context(|| format!("cannot delete {}", backup.display()))?;
        }
    }
    Ok((backups.len() - expired.len(), expired.len()))
}

/// Deletes the backups of earlier days that this archive can restore, too. Returns their number.
pub(crate) fn delete_covered(folder: &Path, archive: &Verified) -> anyhow::Result<usize> {
    let now = Clock::system().now();
    let mut covered = manifest::list(folder)?;
    covered.retain(|(time, backup)| {
        now - *time > retention::ALL_KEPT_FOR
            && Manifest::read(backup)
                .is_ok_and(|manifest| !manifest.is_before_upgrade && archive.covers(&manifest))
    });
    for (_, backup) in &covered {
        std::fs::remove_dir_all(backup)
            .with_context(|| format!("cannot delete {}", backup.display()))?;
    }
    Ok(covered.len())
}

/// The space that the next backup in this folder will need: that of the newest one. It is 0 while
/// one is being written, which is taking that space.
pub(crate) fn next_backup_bytes(folder: &Path) -> u64 {
    let mut entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    if entries.any(|entry| is_unfinished(&entry)) {
        return 0;
    }
    let newest = manifest::list(folder).unwrap_or_default().pop();
    newest
        .and_then(|(_, backup)| Manifest::read(&backup).ok())
        .map_or(0, |manifest| manifest.bytes())
}

fn is_unfinished(entry: &DirEntry) -> bool {
    let name = entry.file_name();
    name.as_encoded_bytes().starts_with(UNFINISHED.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Writes a backup of this age without any data.
    fn write_backup(folder: &Path, age_h: i64, created_at: Timestamp) -> Manifest {
        let mut manifest = Manifest::new(Clock::system().now() - TimeDelta::hours(age_h));
        manifest.installation = Some(Installation {
            created_at,
            cities: vec!["sf".to_owned()],
        });
        let unfinished = folder.join(format!("{UNFINISHED}{age_h}"));
        std::fs::create_dir(&unfinished).unwrap();
        let text = serde_json::to_vec(&manifest).unwrap();
        std::fs::write(unfinished.join(FILE), text).unwrap();
        publish(&unfinished, folder, manifest.time).unwrap();
        manifest
    }

    #[test]
    fn the_backup_before_an_upgrade_stays_for_thirty_days() {
        let folder = tempfile::tempdir().unwrap();
        let [_too_old, held] = [31, 29].map(|age_days| {
            let mut manifest = write_backup(folder.path(), age_days * 24, Timestamp::UNIX_EPOCH);
            manifest.is_before_upgrade = true;
            let backup = folder.path().join(manifest::name(manifest.time));
            std::fs::write(backup.join(FILE), serde_json::to_vec(&manifest).unwrap()).unwrap();
            backup
        });
        let newest = write_backup(folder.path(), 0, Timestamp::UNIX_EPOCH);
        assert_eq!(delete_expired(folder.path(), &newest, 14).unwrap(), (2, 1));
        assert!(held.is_dir());
    }

    #[test]
    fn a_damaged_backup_replaces_none_of_its_day() {
        let folder = tempfile::tempdir().unwrap();
        let hour = i64::from(chrono::Timelike::hour(&Clock::system().now()));
        let [older, intact, mut damaged] = [62, 61, 60]
            .map(|age_h| write_backup(folder.path(), age_h + hour, Timestamp::UNIX_EPOCH));
        let path = |backup: &Manifest| folder.path().join(manifest::name(backup.time));
        let dump = path(&damaged).join("trip.dump");
        std::fs::write(&dump, "whole").unwrap();
        let backup = path(&damaged);
        seal(&mut damaged, &backup).unwrap();
        std::fs::write(&dump, "cut").unwrap();

        let newest = write_backup(folder.path(), 0, Timestamp::UNIX_EPOCH);
        delete_expired(folder.path(), &newest, 14).unwrap();
        assert!(path(&intact).exists() && backup.exists() && !path(&older).exists());
        delete_expired(folder.path(), &newest, 1).unwrap();
        assert!(!backup.exists());
    }

    #[test]
    fn only_backups_that_an_archive_covers_are_deleted_early() {
        let folder = tempfile::tempdir().unwrap();
        let ours = Timestamp::UNIX_EPOCH;
        let archive = folder.path().join("archive");
        std::fs::create_dir(&archive).unwrap();
        let from = write_backup(&archive, 100, ours).time;
        let range = serde_json::json!({ "from": from, "until": Clock::system().now() });
        std::fs::write(archive.join("range.json"), range.to_string()).unwrap();
        let after_gap = Clock::system().now() - TimeDelta::hours(60);
        std::fs::write(archive.join("whole-from"), after_gap.to_rfc3339()).unwrap();
        let [_before_the_archive, _in_a_gap, covered, _of_today] =
            [120, 80, 48, 2].map(|age_h| write_backup(folder.path(), age_h, ours));
        write_backup(folder.path(), 50, ours + TimeDelta::days(1));

        let archive = Verified::assume(&archive);
        assert_eq!(delete_covered(folder.path(), &archive).unwrap(), 1);
        assert!(!folder.path().join(manifest::name(covered.time)).exists());
    }

    #[test]
    fn only_backups_of_the_same_city_are_deleted() {
        let folder = tempfile::tempdir().unwrap();
        let ours = Timestamp::UNIX_EPOCH;
        let others = Timestamp::UNIX_EPOCH + TimeDelta::days(1);
        // Two cities make backups at the same times.
        for age_h in [720, 480, 0] {
            write_backup(folder.path(), age_h, others);
        }
        for age_h in [720, 480] {
            write_backup(folder.path(), age_h, ours);
        }
        let newest = write_backup(folder.path(), 0, ours);
        assert_eq!(manifest::list(folder.path()).unwrap().len(), 6);
        assert_eq!(delete_expired(folder.path(), &newest, 14).unwrap(), (1, 2));
        let left = manifest::list(folder.path())
            .unwrap()
            .iter()
            .map(|(_, backup)| Manifest::read(backup))
            .filter(|left| {
                let created_at = left.as_ref().unwrap().installation_created_at();
                created_at == Some(others)
            })
            .count();
        assert_eq!(left, 3);
    }
}
