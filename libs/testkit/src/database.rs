//! A separate database for each test. The server is a private one per test process, or the one in
//! `HEXCAB_TEST_POSTGRES`, which `./dev test` starts once for all processes.

use std::{
    collections::HashMap,
    future::Future,
    sync::OnceLock,
    sync::atomic::{AtomicU32, Ordering},
};

use futures::future::BoxFuture;
use hexcab_chassis::Secret;
use hexcab_pg::{Pg, PgConfig, PgError};
use sqlx::{AssertSqlSafe, Connection as _, PgConnection};
use tokio::sync::Mutex;

use crate::{TEST_TIMEOUT, eventually, jitter, own_server};

pub struct TestDb {
    name: String,
    server: String,
}

/// The URL of the shared server without a database: `postgres://…/`.
async fn server() -> String {
    static SERVER: OnceLock<String> = OnceLock::new();
    if let Some(server) = SERVER.get() {
        return server.clone();
    }
    #[expect(clippy::disallowed_methods, reason = "tests find their server here")]
    let configured = std::env::var("HEXCAB_TEST_POSTGRES").ok();
    let server = match configured {
        Some(server) => server,
        // The tests of a process start at the same time. All block here while one of them starts
        // the server.
        None => tokio::task::spawn_blocking(own_server::url)
            .await
            .expect("start Postgres"),
    };
    SERVER.get_or_init(|| jitter::in_front_of(server)).clone()
}

/// SQLSTATE of an object that another session uses.
const OBJECT_IN_USE: &str = "55006";
/// PostgreSQL's template without any content.
const EMPTY: &str = "template0";

/// The template of new databases. It is empty, unless `HEXCAB_TEST_TEMPLATE=trip=NAME` selects
/// another one for subjects that start with `trip`. `./dev guards` uses this to remove a constraint
/// and check that a test fails.
fn template(subject: &str) -> String {
    #[expect(clippy::disallowed_methods, reason = "tests find their server here")]
    let configured = std::env::var("HEXCAB_TEST_TEMPLATE").unwrap_or_default();
    match configured.split_once('=') {
        Some((prefix, template)) if subject.starts_with(prefix) => template.to_owned(),
        _ => EMPTY.to_owned(),
    }
}

impl TestDb {
    /// Creates a database. Its name contains the subject of the test.
    pub async fn create(subject: &str) -> Self {
        Self::create_from(subject, &template(subject)).await
    }

    fn create_from<'a>(subject: &'a str, template: &'a str) -> BoxFuture<'a, Self> {
        // A boxed future is compiled once, in this crate, and not again in each test binary.
        Box::pin(Self::create_database(subject, template))
    }

    async fn create_database(subject: &str, template: &str) -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let server = server().await;
        let count = COUNT.fetch_add(1, Ordering::Relaxed);
        let name = format!("test_{subject}_{}_{count}", std::process::id());
        let db = Self { name, server };
        // The last connection to a template may still be closing, and Postgres waits only 5 s for
        // it.
        eventually(|| async {
            match db.create_from_template(template).await {
                Err(error) if error.sqlstate().as_deref() == Some(OBJECT_IN_USE) => None,
                created => {
                    created.expect("create a database");
                    Some(())
                }
            }
        })
        .await;
        db
    }

    /// Creates a copy of a database on which `prepare` has run, usually the migrations. `prepare`
    /// runs once per process and subject, because copying a database is much faster than migrating
    /// it.
    pub async fn copy_of<Prepared: Future<Output = ()>>(
        subject: &'static str,
        prepare: impl FnOnce(Pg) -> Prepared,
    ) -> Self {
        static TEMPLATES: Mutex<Option<HashMap<&str, String>>> = Mutex::const_new(None);
        if template(subject) != EMPTY {
            return Self::create(subject).await;
        }
        let mut guard = TEMPLATES.lock().await;
        let templates = guard.get_or_insert_default();
        if !templates.contains_key(subject) {
            let template = Self::create(subject).await;
            let pg = template.connect().await;
            prepare(pg.clone()).await;
            // PostgreSQL refuses to copy a database that has connections.
            pg.pool().close().await;
            templates.insert(subject, template.name);
        }
        Self::create_from(subject, &templates[subject]).await
    }

    pub fn url(&self) -> String {
        format!("{}/{}", self.server.trim_end_matches('/'), self.name)
    }

    /// A configuration with time limits that no test reaches, even on a busy machine.
    pub fn config(&self) -> PgConfig {
        let timeout_ms = TEST_TIMEOUT.as_millis() as u64;
        PgConfig {
            url: Secret::new(self.url()),
            acquire_timeout_ms: timeout_ms,
            statement_timeout_ms: timeout_ms,
            lock_timeout_ms: timeout_ms,
            idle_in_transaction_timeout_ms: timeout_ms,
            ..PgConfig::default()
        }
    }

    pub async fn connect(&self) -> Pg {
        Pg::connect(&self.config(), "test")
            .await
            .expect("connect to the test database")
    }

    async fn create_from_template(&self, template: &str) -> Result<(), PgError> {
        let url = format!("{}/postgres", self.server.trim_end_matches('/'));
        let mut connection = PgConnection::connect(&url).await?;
        // Copying files takes half the time of writing their content to the log. PostgreSQL 14 has
        // no other way.
        let version: i32 = sqlx::query_scalar("SELECT current_setting('server_version_num')::int")
            .fetch_one(&mut connection)
            .await?;
        let strategy = if version >= 150_000 {
            " STRATEGY file_copy"
        } else {
            ""
        };
        let sql = format!(
            "CREATE DATABASE {} TEMPLATE {template}{strategy}",
            self.name
        );
        let created = sqlx::raw_sql(AssertSqlSafe(sql))
            .execute(&mut connection)
            .await;
        let _ = connection.close().await;
        created?;
        Ok(())
    }
}

/// Waits until every transaction that has already begun on the server has ended, also in other
/// databases. Until then no relay reads the events that were written after it began, because it
/// compares transaction ids, which belong to the whole server. Call this before a test expects a
/// relay to read several events at once.
pub async fn until_older_transactions_end(pg: &Pg) {
    let next: String = sqlx::query_scalar("SELECT pg_snapshot_xmax(pg_current_snapshot())::text")
        .fetch_one(pg.pool())
        .await
        .expect("read the next transaction id");
    eventually(|| async {
        let ended: bool =
            sqlx::query_scalar("SELECT pg_snapshot_xmin(pg_current_snapshot()) >= $1::text::xid8")
                .bind(&next)
                .fetch_one(pg.pool())
                .await
                .expect("read the oldest transaction id");
        ended.then_some(())
    })
    .await;
}
