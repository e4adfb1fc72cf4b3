//! Tests with a real server: it starts, stops, keeps its data, and ends with its owner.

use std::{io::BufRead, process::Stdio};

use hexcab_testkit::eventually;

use super::*;

const OWNER: &str = "HEXCAB_TEST_POSTGRES_OWNER";

async fn started(dir: &Path) -> Postgres {
    Postgres::start(Options::for_tests(dir)).await.unwrap()
}

async fn run(postgres: &Postgres, sql: &'static str) {
    let mut connection = PgConnection::connect(&postgres.url("trip")).await.unwrap();
    sqlx::raw_sql(sql).execute(&mut connection).await.unwrap();
}

async fn number(postgres: &Postgres, sql: &'static str) -> i32 {
    let mut connection = PgConnection::connect(&postgres.url("trip")).await.unwrap();
    sqlx::query_scalar(sql)
        .fetch_one(&mut connection)
        .await
        .unwrap()
}

/// Waits until no process has this folder among its arguments.
async fn until_no_process_uses(dir: &Path) {
    let name = dir.file_name().unwrap().to_str().unwrap();
    let is_left = || {
        let mut commands = std::fs::read_dir("/proc")
            .unwrap()
            .flatten()
            .filter_map(|entry| std::fs::read(entry.path().join("cmdline")).ok());
        commands.any(|command| String::from_utf8_lossy(&command).contains(name))
    };
    eventually(|| async { (!is_left()).then_some(()) }).await;
}

#[tokio::test]
async fn a_server_keeps_its_data_over_a_restart() {
    let dir = tempfile::tempdir().unwrap();
    let first = started(dir.path()).await;
    first.create_database("trip").await.unwrap();
    first.create_database("trip").await.unwrap();
    run(&first, "CREATE TABLE t (n int); INSERT INTO t VALUES (7)").await;
    first.stop().await;
    let second = started(dir.path()).await;
    assert_eq!(number(&second, "SELECT n FROM t").await, 7);
    second.stop().await;
    until_no_process_uses(dir.path()).await;
}

/// A connection that has a library from its start does not read the file, which an update replaces.
#[tokio::test]
async fn a_new_connection_has_plpgsql_before_its_first_function_call() {
    let dir = tempfile::tempdir().unwrap();
    let postgres = started(dir.path()).await;
    postgres.create_database("trip").await.unwrap();
    // The library defines its settings when it is loaded.
    let settings = "SELECT count(*)::int FROM pg_settings WHERE name = 'plpgsql.check_asserts'";
    assert_eq!(number(&postgres, settings).await, 1);
    postgres.stop().await;
}

#[tokio::test]
async fn libraries_of_the_configuration_files_are_loaded_too() {
    let dir = tempfile::tempdir().unwrap();
    let first = started(dir.path()).await;
    first.create_database("trip").await.unwrap();
    run(
        &first,
        "ALTER SYSTEM SET shared_preload_libraries = 'pg_stat_statements'",
    )
    .await;
    first.stop().await;
    let second = started(dir.path()).await;
    let settings = "SELECT count(*)::int FROM pg_settings
                    WHERE name IN ('plpgsql.check_asserts', 'pg_stat_statements.max')";
    assert_eq!(number(&second, settings).await, 2);
    second.stop().await;
}

#[tokio::test]
async fn a_server_requires_the_password_and_is_not_root() {
    let dir = tempfile::tempdir().unwrap();
    let postgres = started(dir.path()).await;
    let wrong = postgres
        .url("postgres")
        .replace(&postgres.cluster.password, "guessed");
    let error = PgConnection::connect(&wrong).await.unwrap_err();
    assert!(error.to_string().contains("password"), "{error}");
    let status = std::fs::read_to_string(format!("/proc/{}/status", postgres.pid())).unwrap();
    assert!(!status.contains("Uid:\t0"), "{status}");
    postgres.stop().await;
}

#[tokio::test]
async fn a_folder_has_one_server() {
    let dir = tempfile::tempdir().unwrap();
    let postgres = started(dir.path()).await;
    tokio::time::pause();
    let error = Postgres::start(Options::for_tests(dir.path()))
        .await
        .unwrap_err();
    assert!(
        matches!(error, EmbeddedError::InUse { pid, .. } if pid == postgres.pid()),
        "{error}"
    );
    tokio::time::resume();
    postgres.stop().await;
}

#[tokio::test]
async fn the_processes_of_a_folder_are_found_by_its_identity_and_not_by_its_path() {
    let dir = tempfile::tempdir().unwrap();
    let postgres = started(dir.path()).await;
    let other_path = dir.path().join("link");
    std::os::unix::fs::symlink(postgres.cluster.data(), &other_path).unwrap();
    let found = processes::server_processes(&other_path);
    assert!(found.contains(&postgres.pid().cast_signed()), "{found:?}");
    assert!(processes::server_processes(dir.path()).is_empty());
    postgres.stop().await;
}

#[tokio::test]
async fn a_stale_pid_file_does_not_prevent_a_start() {
    let dir = tempfile::tempdir().unwrap();
    let first = started(dir.path()).await;
    first.stop().await;
    let ours = std::process::id();
    for left in [format!("{ours}\n/elsewhere\n"), String::new()] {
        std::fs::write(dir.path().join("data/postmaster.pid"), left).unwrap();
        started(dir.path()).await.stop().await;
    }
}

#[tokio::test]
async fn a_cluster_whose_creation_was_cut_off_is_created_again() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::create_dir(dir.path().join("data")).unwrap();
    for empty in ["made", "password", "data/PG_VERSION"] {
        std::fs::write(dir.path().join(empty), "").unwrap();
    }
    started(dir.path()).await.stop().await;
}

/// The worst case after a server was killed: a child process in the middle of a query, which is
/// also suspended.
#[tokio::test]
async fn a_restart_kills_the_leftovers_of_a_killed_server() {
    let dir = tempfile::tempdir().unwrap();
    let mut first = started(dir.path()).await;
    first.create_database("trip").await.unwrap();
    run(&first, "CREATE TABLE t (n int); INSERT INTO t VALUES (7)").await;
    let mut busy = PgConnection::connect(&first.url("trip")).await.unwrap();
    let backend: i32 = sqlx::query_scalar("SELECT pg_backend_pid()")
        .fetch_one(&mut busy)
        .await
        .unwrap();
    let server = i32::try_from(first.pid()).unwrap();
    processes::signal(backend, Signal::SIGSTOP);
    processes::signal(server, Signal::SIGKILL);
    first.ended().await;
    assert!(
        processes::server_processes(&first.cluster.data()).contains(&backend),
        "the child process must outlive its server"
    );
    let second = started(dir.path()).await;
    assert_eq!(number(&second, "SELECT n FROM t").await, 7);
    second.stop().await;
    until_no_process_uses(dir.path()).await;
}

#[tokio::test]
async fn a_suspended_server_can_be_resumed_and_stopped() {
    let dir = tempfile::tempdir().unwrap();
    let postgres = started(dir.path()).await;
    postgres.create_database("trip").await.unwrap();
    let mut open = PgConnection::connect(&postgres.url("trip")).await.unwrap();
    let processes = postgres.processes();
    let log = dir.path().join("postgres.log");
    assert!(processes.signal(Signal::SIGSTOP));
    until_suspended(&postgres).await;
    assert!(processes.signal(Signal::SIGCONT));
    open.ping().await.unwrap();
    assert!(processes.signal(Signal::SIGSTOP));
    until_suspended(&postgres).await;
    postgres.stop().await;
    assert!(!processes.signal(Signal::SIGCONT), "a process is left");
    // A server that had to be killed would not have logged this.
    let log = std::fs::read_to_string(log).unwrap();
    assert!(log.contains("received fast shutdown request"), "{log}");
}

/// Waits until all processes of the server are suspended: state T in their `stat`, after the name
/// in parentheses.
async fn until_suspended(postgres: &Postgres) {
    let is_stopped = |pid: &i32| {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
        stat.rsplit_once(") ")
            .is_some_and(|(_, state)| state.starts_with('T'))
    };
    let data = postgres.cluster.data();
    eventually(|| async {
        processes::server_processes(&data)
            .iter()
            .all(is_stopped)
            .then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_database_name_that_needs_quoting_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    let postgres = started(dir.path()).await;
    for bad in ["", "1trip", "trip; DROP DATABASE trip", "Trip"] {
        let error = postgres.create_database(bad).await.unwrap_err();
        assert!(matches!(error, EmbeddedError::BadName(_)), "{error}");
    }
    postgres.stop().await;
}

/// Not a test by itself: `a_killed_owner_leaves_nothing_behind` starts it as the owner and kills
/// it.
#[tokio::test]
async fn owner_for_the_kill_test() {
    let Some(dir) = std::env::var_os(OWNER) else {
        return;
    };
    let postgres = started(Path::new(&dir)).await;
    println!("\nserving as {}", postgres.pid());
    std::future::pending::<()>().await;
}

#[tokio::test]
async fn a_killed_owner_leaves_nothing_behind() {
    let dir = tempfile::tempdir().unwrap();
    let mut owner = std::process::Command::new(std::env::current_exe().unwrap())
        .args([
            "--exact",
            "embedded::tests::owner_for_the_kill_test",
            "--nocapture",
        ])
        .env(OWNER, dir.path())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let serving = std::io::BufReader::new(owner.stdout.take().unwrap())
        .lines()
        .map(Result::unwrap)
        .find(|line| line.contains("serving as"));
    assert!(serving.is_some(), "the owner did not start a server");
    owner.kill().unwrap();
    owner.wait().unwrap();
    until_no_process_uses(dir.path()).await;
}
