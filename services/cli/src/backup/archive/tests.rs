//! An archive of a real Postgres, written and recovered with the real pgBackRest.

use std::os::unix::fs::PermissionsExt as _;

use chrono::TimeDelta;
use hexcab_pg::embedded::{Durability, Options, Postgres};
use hexcab_stack::{folder::CityFile, stop::Stop};

use super::{
    pgbackrest::{BaseBackup, BaseKind},
    *,
};
use crate::{
    backup::{installation::Installation, server::Server, take},
    server::{Layout, programs},
};

struct ArchivedCity {
    archiver: Archiver,
    postgres: Postgres,
    file: CityFile,
}

fn options(layout: &Layout, settings: Vec<String>) -> Options {
    Options {
        durability: Durability::Test,
        settings,
        ..Options::new(layout.data().join("postgres"))
    }
}

impl ArchivedCity {
    async fn start(layout: &Layout) -> Self {
        let archiver = Archiver::prepare(layout).unwrap();
        let postgres = Postgres::start(options(layout, archiver.postgres_settings()))
            .await
            .unwrap();
        let file = CityFile {
            city: layout.town().display().to_string(),
            postgres: postgres.url(""),
            ..CityFile::default()
        };
        Self {
            archiver,
            postgres,
            file,
        }
    }

    async fn archive(&self) {
        self.archiver.round(&self.file).await.unwrap();
    }
}

async fn execute(postgres: &Postgres, sql: &'static str) {
    let server = Server::open(&postgres.url("")).await.unwrap();
    let mut connection = server.connect("trip").await.unwrap();
    sqlx::raw_sql(sql).execute(&mut connection).await.unwrap();
}

/// The rides and the tariff in the recovered backup.
async fn recover(
    layout: &Layout,
    reader: &Server,
    time: Option<Timestamp>,
) -> anyhow::Result<Vec<String>> {
    let archive = Archive::choose(&layout.backups(), time)?.unwrap();
    let work = tempfile::tempdir()?;
    let (backup, manifest) =
        recovery::to_backup(&archive, time, work.path(), &Stop::default()).await?;
    assert_eq!(Manifest::open(&backup)?, manifest);
    let dump = backup.join("trip.dump").display().to_string();
    let script = reader.describe_dump(&["--file=-".to_owned(), dump]).await?;
    let rides = script
        .lines()
        .filter(|line| line.starts_with("ride "))
        .map(str::to_owned);
    Ok(rides
        .chain([fs::read_to_string(backup.join("city/city.toml"))?])
        .collect())
}

/// Postgres may run as another user.
fn open_layout(root: &Path) -> Layout {
    let layout = Layout::under(root);
    for folder in [layout.path(""), layout.backups(), layout.town()] {
        fs::create_dir_all(&folder).unwrap();
        fs::set_permissions(&folder, fs::Permissions::from_mode(0o777)).unwrap();
    }
    layout
}

fn full_backups(archive: &Archive) -> Vec<PathBuf> {
    let bases = fs::read_dir(archive.folder.join("repository/backup/hexcab")).unwrap();
    bases
        .map(|base| base.unwrap().path())
        .filter(|path| path.to_string_lossy().ends_with('F'))
        .collect()
}

fn newest_file(folder: &Path) -> PathBuf {
    let entries = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    let newest = entries
        .filter(|path| !path.to_string_lossy().contains("archive.info"))
        .filter(|path| path.extension().is_none_or(|ending| ending != "backup"))
        .max()
        .unwrap();
    if newest.is_dir() {
        newest_file(&newest)
    } else {
        newest
    }
}

#[tokio::test]
async fn an_archive_restores_rides_and_tariffs_of_any_time_and_reports_a_missing_part() {
    if programs::find(PROGRAM).is_none() {
        return hexcab_fixtures::skip("pgBackRest is not installed (./dev setup)");
    }
    let root = tempfile::tempdir().unwrap();
    let layout = open_layout(root.path());
    let rules = layout.town().join("city.toml");
    fs::write(&rules, "old tariff").unwrap();
    let city = ArchivedCity::start(&layout).await;
    city.postgres.create_database("trip").await.unwrap();
    city.archive().await;
    // The names of backups have whole seconds.
    execute(
        &city.postgres,
        "CREATE TABLE rides AS SELECT 'ride 1' FROM pg_sleep(1)",
    )
    .await;
    city.archive().await;
    let earlier = Archiver::archive(&layout).unwrap().range.until;
    city.postgres.stop().await;

    let without_archive = Postgres::start(options(&layout, Vec::new())).await.unwrap();
    execute(
        &without_archive,
        "INSERT INTO rides SELECT 'ride 2' FROM pg_sleep(1)",
    )
    .await;
    without_archive.stop().await;
    let city = ArchivedCity::start(&layout).await;
    city.archive().await;
    let server = Server::open(&city.file.postgres).await.unwrap();
    take::run(&server, &take::Sources::default(), &layout.backups())
        .await
        .unwrap();
    assert_eq!(
        Archive::choose(&layout.backups(), None).unwrap(),
        None,
        "the dump is newer"
    );
    execute(&city.postgres, "INSERT INTO rides VALUES ('ride 3')").await;
    fs::write(&rules, "new tariff").unwrap();
    city.archive().await;
    let archive = Archiver::archive(&layout).unwrap();
    let last_segment = newest_file(&archive.folder.join("repository/archive"));
    city.postgres.stop().await;
    fs::remove_dir_all(layout.home()).unwrap();

    assert_eq!(
        recover(&layout, &server, None).await.unwrap(),
        ["ride 1", "ride 2", "ride 3", "new tariff"]
    );
    assert_eq!(
        recover(&layout, &server, Some(earlier)).await.unwrap(),
        ["ride 1", "old tariff"]
    );
    let too_early = recover(&layout, &server, Some(Timestamp::UNIX_EPOCH))
        .await
        .unwrap_err();
    assert!(
        too_early.to_string().contains("choose a time from"),
        "{too_early}"
    );
    fs::remove_file(last_segment).unwrap();
    let incomplete = recover(&layout, &server, None).await.unwrap_err();
    assert!(
        incomplete.to_string().contains("its log ends at"),
        "{incomplete}"
    );
}

#[tokio::test]
async fn damage_or_a_file_that_cannot_be_copied_costs_at_most_one_full_backup() {
    if programs::find(PROGRAM).is_none() {
        return hexcab_fixtures::skip("pgBackRest is not installed (./dev setup)");
    }
    let root = tempfile::tempdir().unwrap();
    let layout = open_layout(root.path());
    let city = ArchivedCity::start(&layout).await;
    city.archive().await;
    assert!(verify(&layout).await.unwrap().is_some());
    let archive = Archiver::archive(&layout).unwrap();

    let broken_link = layout.town().join("gone");
    std::os::unix::fs::symlink("nowhere", &broken_link).unwrap();
    city.archiver.round(&city.file).await.unwrap_err();
    assert!(Archiver::archive(&layout).unwrap().range.until > archive.range.until);
    fs::remove_file(broken_link).unwrap();

    fs::remove_file(full_backups(&archive)[0].join("pg_data/global/1262.zst")).unwrap();
    for _night in 0..2 {
        let error = verify(&layout).await.unwrap_err().to_string();
        assert!(error.contains("is damaged"), "{error}");
        city.archive().await;
        assert_eq!(full_backups(&archive).len(), 2);
    }
    city.postgres.stop().await;
}

/// `pgbackrest verify` reports "ok" for each of these losses.
#[tokio::test]
async fn each_lost_segment_or_base_backup_is_damage_and_causes_one_full_backup() {
    if programs::find(PROGRAM).is_none() {
        return hexcab_fixtures::skip("pgBackRest is not installed (./dev setup)");
    }
    let root = tempfile::tempdir().unwrap();
    let layout = open_layout(root.path());
    let city = ArchivedCity::start(&layout).await;
    city.archive().await;
    city.archive().await;
    let archive = Archiver::archive(&layout).unwrap();
    let lost = newest_file(&archive.folder.join("repository/archive"));
    city.archive().await;
    assert!(verify(&layout).await.unwrap().is_some());

    fs::remove_file(&lost).unwrap();
    let error = verify(&layout).await.unwrap_err().to_string();
    let name = lost.file_name().unwrap().to_str().unwrap();
    assert!(error.contains(&name[..24]), "{error}");
    for _round in 0..2 {
        city.archive().await;
        assert_eq!(full_backups(&archive).len(), 2);
    }
    verify(&layout).await.unwrap_err();

    // The archiver finds further damage by itself, while the first has not expired.
    let newest = full_backups(&archive).into_iter().max().unwrap();
    fs::remove_dir_all(&newest).unwrap();
    // A base backup counts from the whole second after its end.
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
    city.archive().await;
    let damage = Damage::read(&archive.folder).unwrap().to_string();
    assert!(damage.contains("the base backup"), "{damage}");
    assert!(full_backups(&archive).into_iter().any(|base| base > newest));
    city.postgres.stop().await;

    fs::remove_dir_all(archive.folder.join("repository/archive")).unwrap();
    assert_eq!(archive.missing_parts().len(), 1);
}

#[test]
fn a_differential_backup_is_due_each_day_and_a_full_one_each_week() {
    let json = r#"[{"type": "full", "timestamp": {"stop": 0}}, {"type": "diff", "timestamp": {"stop": 86400}}]"#;
    let bases: Vec<BaseBackup> = serde_json::from_str(json).unwrap();
    let due = [47, 49, 169].map(|hours| {
        archiver::due(
            &bases,
            None,
            Timestamp::UNIX_EPOCH + TimeDelta::hours(hours),
        )
    });
    assert_eq!(due, [None, Some(BaseKind::Diff), Some(BaseKind::Full)]);
}

#[test]
fn the_archive_of_a_new_city_is_not_taken_for_the_newest_state_of_the_lost_one() {
    let backups = tempfile::tempdir().unwrap();
    for (name, days) in [("lost", 0), ("empty", 9)] {
        let time = Timestamp::UNIX_EPOCH + TimeDelta::days(days);
        let folder = backups.path().join(name);
        let files = folder.join(manifest::name(time));
        let mut manifest = Manifest::new(time);
        manifest.installation = Some(Installation {
            created_at: time,
            cities: Vec::new(),
        });
        fs::create_dir_all(&files).unwrap();
        take::seal(&mut manifest, &files).unwrap();
        let range = Range {
            from: time,
            until: time,
        };
        fs::write(folder.join(RANGE), serde_json::to_vec(&range).unwrap()).unwrap();
    }
    let error = Archive::choose(backups.path(), None).unwrap_err();
    assert!(error.to_string().contains("name one"), "{error}");
    assert!(
        Archive::choose(&backups.path().join("lost"), None)
            .unwrap()
            .is_some()
    );
}
