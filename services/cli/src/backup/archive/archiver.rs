//! Writes the archive of a running city: base backups when they are due, and every minute the log
//! and the changed files. A failure never stops the city.

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::Context as _;
use chrono::TimeDelta;
use hexcab_chassis::Clock;
use hexcab_stack::{folder::CityFile, private_file, terminal};
use hexcab_types::Timestamp;
use reqwest::Url;
use sqlx::Connection as _;

use super::{
    Archive, Damage, PASSWORD, PREFIX, RANGE, REPOSITORY, Range, WHOLE_FROM, city_files,
    pgbackrest::{BaseBackup, BaseKind, PgBackRest, RETENTION_DAYS, STANZA},
};
use crate::{
    backup::{installation::Installation, manifest::Manifest, server::Server, take::Sources},
    server::{Layout, files},
};

const INTERVAL: Duration = Duration::from_secs(60);
/// A restore replays at most this much of the log.
const DIFF_EVERY: TimeDelta = TimeDelta::days(1);
/// pgBackRest drops the log when 128 segments wait, and a city fills about one a minute.
const GAP_POSSIBLE_AFTER: TimeDelta = TimeDelta::minutes(30);
/// The archive of a cluster that a restore has replaced stays as long as a nightly backup.
const FORMER_KEPT_FOR: TimeDelta = TimeDelta::days(14);
const ARCHIVE_MODE: &str = "archive_mode=on";

// These files are in the folder of the cluster, so that they end with it.
const NAME: &str = "archive-name";
/// The end of the range, as long as the log has no gap after it.
const CONTINUES_FROM: &str = "archive-continues-from";
const FAILURE: &str = "archive-failure.txt";

#[derive(Debug, Clone)]
pub struct Archiver {
    layout: Layout,
    folder: PathBuf,
    pgbackrest: PgBackRest,
}

impl Archiver {
    /// Call it before Postgres starts with [`Self::postgres_settings`].
    ///
    /// # Errors
    /// Fails when the folder of the cluster cannot be written.
    pub fn prepare(layout: &Layout) -> anyhow::Result<Self> {
        let cluster = cluster(layout);
        if !cluster.join(NAME).exists() {
            let time = Clock::system().now().format("%Y%m%dT%H%M%SZ");
            files::write_file(
                &cluster.join(NAME),
                &format!("{PREFIX}{time}"),
                files::READABLE,
            )?;
        }
        let folder = folder(layout).context("cannot read the name of the archive")?;
        // Postgres can have run without archiving, as it does for the backup of a stopped city.
        let last_start =
            fs::read_to_string(cluster.join("data/postmaster.opts")).unwrap_or_default();
        if !last_start.contains(ARCHIVE_MODE) && cluster.join(CONTINUES_FROM).exists() {
            fs::remove_file(cluster.join(CONTINUES_FROM))?;
        }
        Ok(Self {
            layout: layout.clone(),
            // pgBackRest compares this with the path that Postgres reports.
            pgbackrest: PgBackRest::configure(&cluster.canonicalize()?, &folder.join(REPOSITORY))?,
            folder,
        })
    }

    pub fn postgres_settings(&self) -> Vec<String> {
        vec![
            "wal_level=replica".to_owned(),
            ARCHIVE_MODE.to_owned(),
            format!("archive_command={}", PgBackRest::archive_command()),
        ]
    }

    /// The archive of the server's present data.
    pub fn archive(layout: &Layout) -> Option<Archive> {
        Archive::open(&folder(layout)?)
    }

    /// Why the last round has failed, if it has.
    pub fn failure(layout: &Layout) -> Option<String> {
        fs::read_to_string(cluster(layout).join(FAILURE)).ok()
    }

    /// Runs until it is dropped.
    pub async fn run(&self, city: &CityFile) {
        let file = cluster(&self.layout).join(FAILURE);
        let mut has_failed = false;
        loop {
            let result = self.round(city).await;
            if let Err(error) = &result {
                if !has_failed {
                    terminal::warn(format_args!("cannot archive: {error:#}; retrying"));
                }
                // A full disk is reported by its own check.
                let _unwritten = private_file::write(&file, &format!("{error:#}"));
            } else {
                let _absent = fs::remove_file(&file);
            }
            has_failed = result.is_err();
            tokio::time::sleep(INTERVAL).await;
        }
    }

    pub(super) async fn round(&self, city: &CityFile) -> anyhow::Result<()> {
        let server: Url = city.postgres.parse()?;
        let bases = self.pgbackrest.base_backups().await?;
        if bases.is_empty() || !self.is_without_gap() {
            self.pgbackrest.create_repository(&server).await?;
            // Without the log, a base backup would fail only at its end.
            self.pgbackrest.flush_log(&server).await?;
            if !bases.is_empty() {
                // Before the base backup, which then also counts as the one after this gap.
                self.find_damage()?;
            }
            self.pgbackrest.back_up(&server, BaseKind::Full).await?;
            // The range begins with the next whole second.
            tokio::time::sleep(Duration::from_secs(1)).await;
            let _absent = fs::remove_file(self.folder.join(WHOLE_FROM));
            return self.extend_range(city).await;
        }
        self.extend_range(city).await?;
        let damaged_at = self.find_damage()?.map(|damage| damage.found_at);
        let Some(kind) = due(&bases, damaged_at, Clock::system().now()) else {
            return Ok(());
        };
        let meanwhile = async {
            loop {
                tokio::time::sleep(INTERVAL).await;
                self.extend_range(city).await?;
            }
        };
        tokio::select! {
            result = self.pgbackrest.back_up(&server, kind) => result,
            failure = meanwhile => failure,
        }
    }

    /// Nothing after a missing segment can be restored, so this does not wait for the night.
    fn find_damage(&self) -> anyhow::Result<Option<Damage>> {
        let parts = Archive::open(&self.folder).map(|archive| archive.known_damage());
        Damage::record(&self.folder, parts.unwrap_or_default())
    }

    /// The two times differ if the log went elsewhere, as it does while a disk is not mounted.
    fn is_without_gap(&self) -> bool {
        let continues_from =
            fs::read_to_string(cluster(&self.layout).join(CONTINUES_FROM)).unwrap_or_default();
        Archive::open(&self.folder).is_some_and(|Archive { range, .. }| {
            continues_from.parse() == Ok(range.until)
                && Clock::system().now() - range.until < GAP_POSSIBLE_AFTER
        })
    }

    async fn extend_range(&self, city: &CityFile) -> anyhow::Result<()> {
        let server = Server::open(&city.postgres).await?;
        let mut connection = server.connect("postgres").await?;
        // Recovery reaches a time only if the log has a later commit, and this is one.
        let until: Timestamp = sqlx::query_scalar("SELECT now() FROM pg_current_xact_id()")
            .fetch_one(&mut connection)
            .await?;
        connection.close().await?;
        self.pgbackrest.flush_log(&city.postgres.parse()?).await?;
        let bases = self.pgbackrest.base_backups().await?;
        let from = bases
            .first()
            .context("the archive has no base backup")?
            .usable_from();
        let range = Range { from, until };
        let copied = self.copy_files(&server, city, until).await;
        // Also without the files. A range that stops looks like a gap, and each gap costs a full backup.
        self.publish(range)?;
        copied?;
        let this = self.clone();
        tokio::task::spawn_blocking(move || this.delete_expired(range)).await?
    }

    async fn copy_files(
        &self,
        server: &Server,
        city: &CityFile,
        time: Timestamp,
    ) -> anyhow::Result<()> {
        let manifest = Manifest {
            installation: Installation::read(server, &server.databases().await?).await?,
            ..Manifest::new(time)
        };
        let sources = Sources::for_city(&self.layout.data(), city, None);
        let folder = self.folder.clone();
        tokio::task::spawn_blocking(move || {
            city_files::copy_if_changed(&sources, manifest, &folder)
        })
        .await?
    }

    fn publish(&self, range: Range) -> anyhow::Result<()> {
        let cluster = cluster(&self.layout);
        private_file::write(
            &self.folder.join(PASSWORD),
            &fs::read_to_string(cluster.join(PASSWORD))?,
        )?;
        if !self.folder.join(WHOLE_FROM).exists() {
            private_file::write(&self.folder.join(WHOLE_FROM), &range.until.to_rfc3339())?;
        }
        private_file::write(&self.folder.join(RANGE), &serde_json::to_string(&range)?)?;
        private_file::write(&cluster.join(CONTINUES_FROM), &range.until.to_rfc3339())
    }

    fn delete_expired(&self, range: Range) -> anyhow::Result<()> {
        // pgBackRest never reads this link, and a copy that follows it has the backup twice.
        let latest: PathBuf = [REPOSITORY, "backup", STANZA, "latest"].iter().collect();
        let _absent = fs::remove_file(self.folder.join(latest));
        city_files::delete_before(&self.folder, range.from)?;
        let own = Archive {
            folder: self.folder.clone(),
            range,
        };
        let city = own.manifest()?;
        for former in Archive::list(&self.layout.backups()) {
            if range.until - former.range.until > FORMER_KEPT_FOR && former.is_of_same_city(&city) {
                fs::remove_dir_all(&former.folder)
                    .with_context(|| format!("cannot delete {}", former.folder.display()))?;
            }
        }
        Ok(())
    }
}

pub(super) fn cluster(layout: &Layout) -> PathBuf {
    layout.data().join("postgres")
}

fn folder(layout: &Layout) -> Option<PathBuf> {
    let name = fs::read_to_string(cluster(layout).join(NAME)).ok()?;
    Some(layout.backups().join(Path::new(&name).file_name()?))
}

pub(super) fn due(
    bases: &[BaseBackup],
    damaged_at: Option<Timestamp>,
    now: Timestamp,
) -> Option<BaseKind> {
    let full = bases.iter().rfind(|base| base.kind == BaseKind::Full);
    if full.map(BaseBackup::usable_from).is_none_or(|made_at| {
        now - made_at > TimeDelta::days(RETENTION_DAYS) || Some(made_at) <= damaged_at
    }) {
        return Some(BaseKind::Full);
    }
    (now - bases.last()?.usable_from() > DIFF_EVERY).then_some(BaseKind::Diff)
}
