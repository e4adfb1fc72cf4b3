//! A running sandbox with its own database. The tests of the payment service use this file, too.

use std::net::SocketAddr;

use hexcab_chassis::{Clock, Secret, Tasks};
use hexcab_payment_sandbox::{
    Config, build,
    config::{AccountConfig, WebhookConfig},
    migrate,
};
use hexcab_pg::{Pg, PgConfig};
use hexcab_testkit::{TestDb, within_timeout};
use serde_json::Value;

pub const WEBHOOK_SECRET: &str = "whsec_test";
/// The timeout for connections, statements, locks and requests, in milliseconds. It is long, so
/// that tests also pass on slow machines.
pub const TIMEOUT_MS: u64 = 90_000;

pub fn with_long_timeouts(db: &TestDb) -> PgConfig {
    PgConfig {
        lock_timeout_ms: TIMEOUT_MS,
        ..db.config()
    }
}

/// A configuration for a service that does not create its tables.
pub fn without_migration(db: &TestDb) -> PgConfig {
    PgConfig {
        migrate_at_start: false,
        ..with_long_timeouts(db)
    }
}

/// Builds a service while another process creates the tables, and checks that they exist when the
/// build is done. `tables` is a query that counts their rows.
pub async fn build_during_migration<T>(
    db: &TestDb,
    build: impl Future<Output = anyhow::Result<T>>,
    migrate: impl Future<Output = anyhow::Result<()>>,
    tables: &'static str,
) {
    let pg = db.connect().await;
    let built = async {
        let built = build.await;
        let rows: i64 = sqlx::query_scalar(tables)
            .fetch_one(pg.pool())
            .await
            .expect("the service started without its tables");
        assert_eq!(rows, 0);
        built.map(drop)
    };
    let (built, migrated) = within_timeout(async { tokio::join!(built, migrate) }).await;
    built.unwrap();
    migrated.unwrap();
}

/// An answer to a customer's browser.
#[derive(Debug)]
pub struct Shown {
    pub status: u16,
    /// Where the browser continues.
    pub location: Option<String>,
    pub html: String,
}

/// Sends a form from a page of the sandbox, as a browser does.
pub async fn submit(page: &str, form: &[(&str, &str)]) -> Shown {
    let browser = reqwest::Client::builder()
        .redirect(reqwest::redirect::Policy::none())
        .build()
        .unwrap();
    let answer = browser.post(page).form(form).send().await.unwrap();
    let location = answer.headers().get("location");
    Shown {
        status: answer.status().as_u16(),
        location: location.map(|url| url.to_str().unwrap().to_owned()),
        html: answer.text().await.unwrap(),
    }
}

pub struct RunningSandbox {
    pub pg: Pg,
    addr: SocketAddr,
    _db: TestDb,
    tasks: Tasks,
}

impl RunningSandbox {
    pub async fn start() -> Self {
        Self::with_webhooks(None).await
    }

    /// The account has incremental authorization.
    pub async fn with_webhooks(url: Option<String>) -> Self {
        let account = AccountConfig {
            incremental_authorization: true,
        };
        Self::with_account(account, url).await
    }

    /// The account has none of the features that Stripe enables only on request.
    pub async fn with_ordinary_account() -> Self {
        Self::with_account(AccountConfig::default(), None).await
    }

    async fn with_account(account: AccountConfig, url: Option<String>) -> Self {
        let db = TestDb::copy_of("sandbox", async |pg| migrate(&pg).await.unwrap()).await;
        let config = Config {
            postgres: without_migration(&db),
            latency_ms: 0,
            account,
            webhooks: WebhookConfig {
                url,
                secret: Secret::new(WEBHOOK_SECRET),
                timeout_ms: TIMEOUT_MS,
                pause_max_ms: 500,
                ..WebhookConfig::default()
            },
            ..Config::default()
        };
        let app = build(config, Clock::system()).await.unwrap();
        let addr = app.addr();
        let tasks = Tasks::new();
        tasks.spawn("sandbox", app.run(tasks.shutdown().cancelled_owned()));
        Self {
            pg: Pg::connect(&with_long_timeouts(&db), "test").await.unwrap(),
            addr,
            _db: db,
            tasks,
        }
    }

    pub fn url(&self) -> String {
        format!("http://{}", self.addr)
    }

    /// Triggers an event that no request to the processor causes, such as a dispute.
    pub async fn trigger(&self, path: &str, body: Value) -> Value {
        let response = reqwest::Client::new()
            .post(format!("{}/sandbox/{path}", self.url()))
            .json(&body)
            .send()
            .await
            .unwrap();
        assert_eq!(response.status(), 200, "{path} {body}");
        response.json().await.unwrap()
    }

    pub async fn add_fault(&self, rule: Value) {
        let response = reqwest::Client::new()
            .post(format!("{}/sandbox/faults", self.url()))
            .json(&rule)
            .send()
            .await;
        assert_eq!(response.unwrap().status(), 201, "{rule}");
    }

    /// Removes every fault. Requests that a fault delays continue at once.
    pub async fn clear_faults(&self) {
        let url = format!("{}/sandbox/faults", self.url());
        let response = reqwest::Client::new().delete(url).send().await;
        assert_eq!(response.unwrap().status(), 204);
    }
}

impl Drop for RunningSandbox {
    fn drop(&mut self) {
        self.tasks.shutdown().cancel();
    }
}
