//! The database server of a city archives its write-ahead log with pgBackRest, with the files of
//! `infra/backup`. The server is lost and restored to a point in time. The scenario starts its own
//! city, whose payment processor has its data on another server and so forgets nothing.

use std::{
    fs,
    path::{Path, PathBuf},
};

use hexcab_e2e::{
    City, Rider, binary, embedded_settings, eventually, run, san_francisco_without_streets,
};
use hexcab_pg::embedded::{Account, Durability, Options, Postgres, USER};
use hexcab_testkit::ReservedPort;
use reqwest::Url;
use sqlx::{Connection as _, PgConnection};
use tokio::process::Command;

use crate::{accepted_trip, backups::sign_in_again};

const DATABASES: [&str; 5] = ["trip", "pricing", "payment", "identity", "notification"];
const PGBACKREST: &str = include_str!("../../../infra/backup/pgbackrest.conf");
const ARCHIVING: &str = include_str!("../../../infra/backup/archiving.conf");
const BASE_BACKUP: &str = include_str!("../../../infra/backup/base-backup");
/// How long pgBackRest waits for the write-ahead log, which is slow on a busy machine.
const ARCHIVE_TIMEOUT_S: u32 = 600;

/// A Postgres server and its repository, both in a temporary folder.
struct ArchivedServer {
    postgres: Postgres,
    machine: Machine,
}

/// What stays when the data of the server is lost.
struct Machine {
    folder: tempfile::TempDir,
    port: ReservedPort,
    /// The user of Postgres, if the tests run as root.
    account: Option<Account>,
}

impl Machine {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let account = Account::unprivileged(folder.path()).unwrap();
        if let Some(account) = &account {
            account.chown(folder.path()).unwrap();
        }
        let machine = Self {
            folder,
            port: ReservedPort::reserve(),
            account,
        };
        machine.write("base-backup", BASE_BACKUP);
        machine.write("pgbackrest.conf", &machine.configuration());
        machine
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.path(name);
        fs::write(&path, text).unwrap();
        if let Some(account) = &self.account {
            account.chown(&path).unwrap();
        }
    }

    /// The configuration of the manual, with all paths in the temporary folder.
    fn configuration(&self) -> String {
        let folder = self.folder.path().display();
        let port = self.port.addr().port();
        let global = format!(
            "{folder}/repository\nlock-path={folder}/locks\nspool-path={folder}/spool\n\
             log-level-file=off\narchive-timeout={ARCHIVE_TIMEOUT_S}"
        );
        let server = format!(
            "{folder}/postgres/data\npg1-socket-path={folder}\npg1-port={port}\npg1-user={USER}"
        );
        let paths = [
            ("/mnt/backups/pgbackrest", global),
            ("/var/lib/postgresql/15/main", server),
        ];
        paths
            .iter()
            .fold(PGBACKREST.to_owned(), |text, (usual, own)| {
                assert!(text.contains(usual), "{usual}");
                text.replace(usual, own)
            })
    }

    async fn start(self) -> ArchivedServer {
        let configured = format!(
            "{} --config={}",
            which::which("pgbackrest").unwrap().display(),
            self.path("pgbackrest.conf").display()
        );
        let socket = format!("unix_socket_directories={}", self.folder.path().display());
        let settings = ARCHIVING
            .lines()
            .filter(|line| !line.starts_with('#'))
            .map(|line| line.replace('\'', "").replace("pgbackrest", &configured))
            .chain([socket]);
        let options = Options {
            port: Some(self.port.addr().port()),
            durability: Durability::Test,
            settings: settings.collect(),
            ..Options::new(self.path("postgres"))
        };
        ArchivedServer {
            postgres: Postgres::start(options).await.unwrap(),
            machine: self,
        }
    }

    /// A command that runs as the user of Postgres, and finds the server and the repository.
    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command
            .current_dir(self.folder.path())
            .env("PGBACKREST_CONFIG", self.path("pgbackrest.conf"))
            .env("PGHOST", self.folder.path())
            .env("PGPORT", self.port.addr().port().to_string())
            .env("PGUSER", USER)
            .kill_on_drop(true);
        if let Some(account) = &self.account {
            command.uid(account.uid).gid(account.gid);
        }
        command
    }
}

impl ArchivedServer {
    async fn run(&self, program: &str, arguments: &[&str]) {
        let url: Url = self.postgres.url("").parse().unwrap();
        let mut command = self.machine.command(program);
        command.env("PGPASSWORD", url.password().unwrap());
        succeed(command.args(arguments)).await;
    }

    async fn text(&self, database: &str, query: &'static str) -> String {
        let url = self.postgres.url(database);
        let mut connection = PgConnection::connect(&url).await.unwrap();
        let answer = sqlx::query_scalar(query).fetch_one(&mut connection);
        answer.await.unwrap()
    }

    /// Deletes all data of the server, and restores it from the repository.
    async fn lose_and_restore(self, time: &str) -> Self {
        self.postgres.stop().await;
        fs::remove_dir_all(self.machine.path("postgres/data")).unwrap();
        let configuration = self.machine.path("pgbackrest.conf");
        let mut restore = self.machine.command("pgbackrest");
        restore
            // pgBackRest copies only flags into `restore_command`, not environment variables.
            .arg(format!("--config={}", configuration.display()))
            .args(["--stanza=hexcab", "--type=time", "--target-action=promote"])
            .arg(format!("--target={time}"))
            .arg("restore");
        succeed(&mut restore).await;
        self.machine.start().await
    }

    /// Starts a city whose services have their databases on this server.
    async fn start_city(&self, dir: &Path, rules: &Path) -> City {
        let urls = DATABASES.map(|name| format!("{name}.postgres.url={}", self.postgres.url(name)));
        let settings = [embedded_settings(), urls.to_vec()].concat();
        let rules = rules.display().to_string();
        let mut arguments = vec!["--stack", "embedded", "--no-fsync", "--city", &rules];
        arguments.extend(["--set", "payment.reconciler.grace_s=0"]);
        arguments.extend(settings.iter().flat_map(|setting| ["--set", setting]));
        City::start_in(dir, &binary("hexcab"), &arguments).await
    }
}

async fn succeed(command: &mut Command) {
    let output = command.output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
}

struct PaidRide {
    rider: Rider,
    trip: String,
}

async fn paid_ride(city: &City) -> PaidRide {
    let ride = accepted_trip(city).await;
    ride.finish(city).await;
    ride.driver.go_offline(city).await;
    PaidRide {
        rider: ride.rider,
        trip: ride.trip,
    }
}

async fn continue_as(city: &City, rider: &Rider) -> Rider {
    Rider {
        api: city.api.clone(),
        token: sign_in_again(city, "rider", &rider.id).await,
        id: rider.id.clone(),
    }
}

async fn prepare_databases(server: &ArchivedServer, time: &str) {
    let url = server.postgres.url("");
    let (exit, output) = eventually("the server has recovered", || async {
        let (exit, output) =
            run("hexcab", &["recovered", "--postgres", &url, "--time", time]).await;
        (!output.contains("still recovering")).then_some((exit, output))
    })
    .await;
    assert_eq!(exit, 0, "{output}");
}

pub async fn restores_a_point_in_time_and_finds_the_lost_payment() {
    if which::which("pgbackrest").is_err() {
        return hexcab_fixtures::skip_named(
            "archiving",
            "pgBackRest is not installed (./dev setup)",
        );
    }
    let scratch = tempfile::tempdir().unwrap();
    let dir = scratch.path().join("city");
    let rules = scratch.path().join("rules");
    san_francisco_without_streets(&rules, &[]);
    let server = Machine::new().start().await;
    server
        .run("pgbackrest", &["--stanza=hexcab", "stanza-create"])
        .await;
    for name in DATABASES {
        server.postgres.create_database(name).await.unwrap();
    }
    let city = server.start_city(&dir, &rules).await;
    server.run("sh", &["base-backup", "full"]).await;

    // This ride is only in the archived log, not in the base backup.
    let kept = paid_ride(&city).await;
    // pgBackRest uses a base backup only if it has ended in an earlier second.
    let now =
        "SELECT to_char(clock_timestamp(), 'YYYY-MM-DD HH24:MI:SS.USTZH:TZM') FROM pg_sleep(1)";
    let time = server.text("postgres", now).await;
    let lost = paid_ride(&city).await;
    let newest = "SELECT processor_id FROM intents ORDER BY created_at DESC LIMIT 1";
    let lost_payment = server.text("payment", newest).await;
    city.stop().await;
    // This archives the log at once, so that the test does not wait for `archive_timeout`.
    server
        .run("pgbackrest", &["--stanza=hexcab", "check"])
        .await;

    let server = server.lose_and_restore(&time).await;
    prepare_databases(&server, &time).await;
    let backups = "SELECT count(*)::text FROM backups WHERE size_bytes > 0";
    assert_eq!(server.text("payment", backups).await, "1");
    let city = server.start_city(&dir, &rules).await;

    let rider = continue_as(&city, &kept.rider).await;
    assert_eq!(rider.trip(&kept.trip).await.ok()["state"], "COMPLETED");
    continue_as(&city, &lost.rider)
        .await
        .trip(&lost.trip)
        .await
        .expect_error(404, "TRIP_NOT_FOUND");
    let next = paid_ride(&city).await;
    let path = format!("/v1/trips/{}/receipt", next.trip);
    let number = eventually("the new ride has a receipt", || async {
        let receipt = next.rider.api.get(&next.rider.token, &path).await.body;
        receipt["number"].as_str().map(str::to_owned)
    })
    .await;
    assert!(number.starts_with("SF-R"), "{number} is of the old series");

    let url = server.postgres.url("");
    let (exit, output) = run("hexcab", &["verify", "--settle", "15m", "--postgres", &url]).await;
    assert_eq!(exit, 0, "{output}");
    // Payment also compares by itself, and refuses a second comparison meanwhile.
    let output = eventually("no other comparison is running", || async {
        let (_, output) = city.hexcab(&["reconcile"]).await;
        (!output.contains("another comparison is already running")).then_some(output)
    })
    .await;
    assert!(output.contains(&lost_payment), "{output}");
    let kinds = "SELECT string_agg(kind, ', ') FROM mismatches";
    assert_eq!(server.text("payment", kinds).await, "MISSING_HERE");
    city.stop().await;
    server.postgres.stop().await;
}
