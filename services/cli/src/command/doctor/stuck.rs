//! Checks whether payments, events or paused access wait for a person.

use std::time::Duration;

use hexcab_stack::{folder::CityFile, metrics::Series};

use super::finding::Finding;
use crate::{
    backup::{access::paused, server::Server},
    supervision::documentation,
};

const TIMEOUT: Duration = Duration::from_secs(10);

/// A check that gets no answer has no finding, because other checks report the cause.
pub async fn check(city: &CityFile) -> Vec<Finding> {
    let (payments, access, letters) = tokio::join!(
        tokio::time::timeout(TIMEOUT, payments(city)),
        tokio::time::timeout(TIMEOUT, paused_access(city)),
        tokio::time::timeout(TIMEOUT, dead_letters(city))
    );
    [payments, access, letters]
        .into_iter()
        .flatten()
        .flatten()
        .collect()
}

async fn payments(city: &CityFile) -> Option<Finding> {
    const SUBJECT: &str = "payments";
    let server = Server::open(&city.postgres).await.ok()?;
    let mut connection = server.connect("payment").await.ok()?;
    let (count, error): (i64, Option<String>) = sqlx::query_as(
        "SELECT count(DISTINCT intent), max(last_error) FROM work WHERE finished_at IS NULL
         AND (due_at < now() - interval '1 hour' OR (last_error IS NOT NULL AND created_at < now() - interval '1 hour'))",
    )
    .fetch_one(&mut connection)
    .await
    .ok()?;
    if count == 0 {
        return Some(Finding::good(SUBJECT, "none is stuck"));
    }
    let cause = error.map(|error| format!(" ({error})")).unwrap_or_default();
    let message = format!(
        "card payments that are not complete after an hour: {count}{cause}. hexcab keeps retrying; \
         check the processor's status page and your key: {}",
        documentation("operate/stripe.md")
    );
    Some(Finding::fault(SUBJECT, message))
}

async fn paused_access(city: &CityFile) -> Option<Finding> {
    const SUBJECT: &str = "paused access";
    let server = Server::open(&city.postgres).await.ok()?;
    let paused = paused::list(&server).await.ok()?;
    if paused.is_empty() {
        return Some(Finding::good(SUBJECT, "none"));
    }
    let mut kinds: Vec<&str> = paused.iter().map(|one| one.kind.name).collect();
    kinds.dedup();
    let message = format!(
        "a restore has paused these until you confirm them: {}. `sudo hexcab paused` lists them",
        kinds.join(", ")
    );
    Some(Finding::fault(SUBJECT, message))
}

async fn dead_letters(city: &CityFile) -> Option<Finding> {
    const SUBJECT: &str = "dead letters";
    let client = reqwest::Client::builder().no_proxy().build().ok()?;
    let response = client.get(format!("{}/metrics", city.control)).send().await;
    let series: Vec<Series> = response.ok()?.json().await.ok()?;
    let depths = series.iter().filter(|one| one.name == "hexcab.dlq.depth");
    let count = depths.map(|one| one.value).reduce(|sum, more| sum + more)?;
    if count == 0.0 {
        return Some(Finding::good(SUBJECT, "none"));
    }
    let message = format!(
        "events that a service could not handle: {count}. `sudo hexcab events dlq list` shows them, \
         and {} says what to do",
        documentation("runbooks/dead-letters.md")
    );
    Some(Finding::fault(SUBJECT, message))
}
