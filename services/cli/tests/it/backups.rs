//! Backups of a server that is in use, and restores from them.

use std::{
    path::Path,
    sync::atomic::{AtomicBool, Ordering},
};

use hexcab_cli::backup::{
    continuation,
    manifest::Manifest,
    restore,
    server::Server,
    take::{self, Sources},
};
use hexcab_pg::embedded::Durability;
use hexcab_stack::{database::Database, ports::Ports, process::Process as _, stop::Stop};
use hexcab_testkit::eventually;
use hexcab_verify::Databases;
use reqwest::Url;
use sqlx::{Connection as _, PgConnection};

/// The number of steps while the backup tries to take its snapshots. Then the server rests, because
/// one that never does is copied at slightly different moments.
const BUSY_STEPS: u32 = 100;

async fn start(home: &Path, ports: &mut Ports) -> Database {
    let port = ports.take(None).unwrap();
    let home = home.join("postgres");
    Database::start(home, port, Durability::Test, Vec::new(), &Stop::default())
        .await
        .unwrap()
}

async fn connect(database: &Database, name: &str) -> PgConnection {
    let url = format!("{}{name}", database.url());
    PgConnection::connect(&url).await.unwrap()
}

async fn count(database: &Database, name: &str) -> i64 {
    let mut connection = connect(database, name).await;
    sqlx::query_scalar("SELECT count(*) FROM steps")
        .fetch_one(&mut connection)
        .await
        .unwrap()
}

/// Writes a step to `trip`, and after its commit to `payment`. This is how one service follows the
/// events of another one.
async fn write_step(trip: &mut PgConnection, payment: &mut PgConnection) {
    for connection in [trip, payment] {
        sqlx::query("INSERT INTO steps DEFAULT VALUES")
            .execute(connection)
            .await
            .unwrap();
    }
}

/// Writes steps until the backup is complete. The server rests only between the first snapshots and
/// the first dump.
async fn write_steps(
    trip: &mut PgConnection,
    payment: &mut PgConnection,
    backups: &Path,
    is_over: &AtomicBool,
) {
    // One slow step can take as long as the whole backup.
    while !takes_snapshots(trip).await && !is_over.load(Ordering::Relaxed) {
        write_step(trip, payment).await;
    }
    for _ in 0..BUSY_STEPS {
        write_step(trip, payment).await;
    }
    // The dump of `trip` is made before that of `payment`.
    eventually(|| async { has_dump(backups, "trip").then_some(()) }).await;
    while !is_over.load(Ordering::Relaxed) {
        write_step(trip, payment).await;
    }
}

async fn takes_snapshots(connection: &mut PgConnection) -> bool {
    let sql = "SELECT EXISTS (SELECT FROM pg_stat_activity
        WHERE query LIKE '%pg_export_snapshot%' AND pid <> pg_backend_pid())";
    sqlx::query_scalar(sql).fetch_one(connection).await.unwrap()
}

/// Whether a backup in this folder has begun to dump the database.
fn has_dump(backups: &Path, database: &str) -> bool {
    std::fs::read_dir(backups)
        .into_iter()
        .flatten()
        .flatten()
        .any(|backup| backup.path().join(format!("{database}.dump")).exists())
}

/// Returns the URL with the password as a parameter, without which nobody can connect.
fn with_parameter(url: &str) -> String {
    let mut url: Url = url.parse().unwrap();
    let password = url.password().unwrap().to_owned();
    url.set_password(None).unwrap();
    url.query_pairs_mut().append_pair("password", &password);
    url.into()
}

#[tokio::test]
async fn all_databases_are_copied_at_the_same_moment_and_restored() {
    let folder = tempfile::tempdir().unwrap();
    let mut ports = Ports::default();
    let database = start(&folder.path().join("old"), &mut ports).await;
    let mut trip = connect(&database, "trip").await;
    let mut payment = connect(&database, "payment").await;
    for connection in [&mut trip, &mut payment] {
        sqlx::raw_sql("CREATE TABLE steps (n integer GENERATED ALWAYS AS IDENTITY)")
            .execute(connection)
            .await
            .unwrap();
    }
    // The new server will not have the role `administrator`, whose migrations have created the
    // tables.
    let create_role = "CREATE ROLE hexcab_payment NOLOGIN; GRANT SELECT ON steps TO hexcab_payment;
        CREATE ROLE administrator NOLOGIN;
        ALTER DEFAULT PRIVILEGES FOR ROLE administrator IN SCHEMA public GRANT SELECT ON TABLES TO hexcab_payment";
    sqlx::raw_sql(create_role)
        .execute(&mut payment)
        .await
        .unwrap();
    let keys = folder.path().join("old/keys");
    std::fs::create_dir(&keys).unwrap();
    std::fs::write(keys.join("service-token"), "secret").unwrap();
    let changed_rules = folder.path().join("old/rules");
    std::fs::create_dir_all(changed_rules.join("sf")).unwrap();
    std::fs::write(changed_rules.join("sf/city.toml"), "prices").unwrap();
    let sources = Sources {
        keys: Some(keys),
        changed_rules: Some(changed_rules),
        ..Sources::default()
    };
    let backups = folder.path().join("backups");
    let is_over = AtomicBool::new(false);
    let back_up = async {
        eventually(|| async { (count(&database, "payment").await > 10).then_some(()) }).await;
        let server = Server::open(database.url()).await.unwrap();
        let around = Sources {
            city: Some(folder.path().to_owned()),
            ..Sources::default()
        };
        let refused = take::run(&server, &around, &backups).await.unwrap_err();
        assert!(
            refused.to_string().contains("a part of the backup"),
            "{refused}"
        );
        let made = take::run(&server, &sources, &backups).await;
        is_over.store(true, Ordering::Relaxed);
        made.unwrap()
    };
    let ((backup, manifest), ()) = tokio::join!(
        back_up,
        write_steps(&mut trip, &mut payment, &backups, &is_over)
    );
    let written = count(&database, "payment").await;
    database.stop().await;
    assert!(manifest.is_one_moment);
    assert_eq!(Manifest::open(&backup).unwrap(), manifest);

    let new = folder.path().join("new");
    restore::into_folder(&backup, &manifest, &new, &Stop::default())
        .await
        .unwrap();
    let token = std::fs::read_to_string(new.join("keys/service-token"));
    assert_eq!(token.unwrap(), "secret");
    let rules = std::fs::read_to_string(new.join("rules/sf/city.toml"));
    assert_eq!(rules.unwrap(), "prices");
    let restored = start(&new, &mut ports).await;
    let trips = count(&restored, "trip").await;
    let payments = count(&restored, "payment").await;
    assert!(
        (10..=written).contains(&payments),
        "{payments} of {written}"
    );
    assert!(
        trips == payments || trips == payments + 1,
        "{trips} steps in trip, {payments} in payment"
    );

    // A later migration creates a table, which the service can read.
    let mut payment = connect(&restored, "payment").await;
    let can_read: bool = {
        let create = sqlx::raw_sql("CREATE TABLE later (n integer)");
        create.execute(&mut payment).await.unwrap();
        let ask = "SELECT has_table_privilege('hexcab_payment', 'later', 'SELECT')";
        sqlx::query_scalar(ask)
            .fetch_one(&mut payment)
            .await
            .unwrap()
    };
    assert!(can_read);
    payment.close().await.unwrap();

    // What is there is replaced only on request.
    let url = with_parameter(restored.url());
    let server = Server::open(&url).await.unwrap();
    let refused = restore::into_server(&backup, &manifest, &server, false)
        .await
        .unwrap_err()
        .to_string();
    assert!(
        refused.contains("trip is not empty") && refused.contains("--replace"),
        "{refused}"
    );
    sqlx::raw_sql("INSERT INTO steps DEFAULT VALUES")
        .execute(&mut connect(&restored, "trip").await)
        .await
        .unwrap();
    restore::into_server(&backup, &manifest, &server, true)
        .await
        .unwrap();
    assert_eq!(count(&restored, "trip").await, trips);
    // `hexcab verify` connects with the same URL. No service has created its tables here.
    let databases = Databases::open(&url).await.unwrap();
    assert!(databases.sandbox.is_none() && databases.notification.is_none());
    let error = restore::into_folder(&backup, &manifest, &new, &Stop::default())
        .await
        .unwrap_err()
        .to_string();
    assert!(error.contains("is not empty"), "{error}");
    a_cell_continues_the_messages_of_the_common_accounts(&restored, &server).await;
    restored.stop().await;
}

/// One server stands for both, that of the cell and that of identity.
async fn a_cell_continues_the_messages_of_the_common_accounts(
    database: &Database,
    server: &Server,
) {
    let accounts = || continuation::common_accounts(Some(server.url()));
    let refused = accounts().await.unwrap_err().to_string();
    assert!(refused.contains("--identity"), "{refused}");
    let identity = "CREATE TABLE accounts (role text, account_id text);
        INSERT INTO accounts VALUES ('RIDER', '1')";
    sqlx::raw_sql(identity)
        .execute(&mut connect(database, "identity").await)
        .await
        .unwrap();
    let mut notification = connect(database, "notification").await;
    let tables = "CREATE TABLE logs (user_name text PRIMARY KEY, last_seq bigint);
        CREATE TABLE restores (last_seq bigint);
        INSERT INTO restores VALUES (100), (200)";
    sqlx::raw_sql(tables)
        .execute(&mut notification)
        .await
        .unwrap();
    let accounts = accounts().await.unwrap();
    continuation::add_accounts(server, &accounts).await.unwrap();
    let logs: Vec<(String, i64)> = sqlx::query_as("SELECT user_name, last_seq FROM logs")
        .fetch_all(&mut notification)
        .await
        .unwrap();
    assert_eq!(logs, [("riders/1".to_owned(), 200)]);
}
