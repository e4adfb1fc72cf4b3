//! Does the work of a fleet's office during a run, so that faults also interrupt it.
//!
//! - [`operator`]: one person at the console
//! - [`dispatching`], [`accounting`]: their tasks, most of which two of them do at the same moment
//! - [`driving`]: steps of the callers' drivers that reach the office
//! - [`closing`]: ends the open rides, and looks for work that was left half done
//!
//! Invariant: all changes go through the gateway's public API. The databases are only read.

mod accounting;
mod closing;
mod dispatching;
mod driving;
mod operator;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use futures::future::{join, join3};
use hexcab_stack::folder::CityFile;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sqlx::Connection as _;

use self::operator::Operator;

/// The mean pause before a task is done again.
const TASK_PAUSE: Duration = Duration::from_secs(6);
/// The pause before a request or a check is repeated.
const PAUSE: Duration = Duration::from_millis(700);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OfficeReport {
    /// The number of requests that succeeded, by task.
    pub done: BTreeMap<String, usize>,
    /// The number of requests that were refused, by task and reason.
    pub refused: BTreeMap<String, usize>,
    pub problems: Vec<String>,
}

pub struct Office {
    city: CityFile,
    /// Repeats a request that gets no response.
    patient: Operator,
    /// Never does, so the platform must finish or undo what it has begun.
    hasty: Operator,
    report: Arc<Mutex<OfficeReport>>,
}

impl Office {
    pub fn new(city: CityFile) -> anyhow::Result<Self> {
        let report = Arc::default();
        Ok(Self {
            patient: Operator::new(&city, 3, &report)?,
            hasty: Operator::new(&city, 1, &report)?,
            city,
            report,
        })
    }

    /// Works until the future is dropped. A task that a fault prevents is left out.
    pub async fn work(&self) {
        join3(
            Box::pin(self.dispatch()),
            Box::pin(self.drive()),
            Box::pin(self.keep_books()),
        )
        .await;
    }

    /// Both operators do this at the same moment. Returns the result of one who succeeds.
    async fn both<T>(&self, task: impl AsyncFn(&Operator) -> Option<T>) -> Option<T> {
        let (first, second) = join(task(&self.hasty), task(&self.patient)).await;
        first.or(second)
    }

    /// The rows of a query as JSON objects.
    async fn rows(&self, database: &str, query: &'static str) -> anyhow::Result<Vec<Value>> {
        let mut connection = hexcab_verify::open(&self.city.database(database)).await?;
        let sql = format!("SELECT to_jsonb(found) FROM ({query}) found");
        let rows = sqlx::query_scalar(sqlx::AssertSqlSafe(sql))
            .fetch_all(&mut connection)
            .await?;
        connection.close().await?;
        Ok(rows)
    }

    async fn find(&self, database: &str, query: &'static str) -> Option<Value> {
        self.rows(database, query).await.ok()?.pop()
    }
}

/// Each task has its own loop, so that one whose service is down does not hold up the others.
async fn repeat(task: impl AsyncFn() -> Option<Value>) {
    loop {
        tokio::time::sleep(TASK_PAUSE.mul_f64(rand::random_range(0.5..1.5))).await;
        Box::pin(task()).await;
    }
}

/// The path of an action on an object with an `id`.
fn path(collection: &str, object: &Value, action: &str) -> String {
    format!(
        "operator/{collection}/{}/{action}",
        object["id"].as_str().unwrap_or_default()
    )
}
