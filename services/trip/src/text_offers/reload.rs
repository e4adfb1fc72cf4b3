//! Keeps the drivers who get offers as text messages up to date.

use std::time::Duration;

use hexcab_chassis::{Schedule, Tasks};

use super::LOAD_EVERY;
use crate::store::TripStore;

/// How often old links are deleted, by the machine's clock.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(3_600);

/// Reads the drivers at intervals, and deletes old links.
pub fn start(trips: TripStore, tasks: &Tasks) {
    let cleaned = trips.clone();
    tasks.every("text offers", Schedule::every(LOAD_EVERY), move || {
        load(trips.clone())
    });
    tasks.every("old links", Schedule::every(CLEANUP_INTERVAL), move || {
        delete_old_links(cleaned.clone())
    });
}

async fn load(trips: TripStore) {
    if let Err(error) = trips.load_text_offers().await {
        tracing::warn!(%error, "cannot read which drivers get offers by SMS; retrying");
    }
}

async fn delete_old_links(trips: TripStore) {
    if let Err(error) = trips.delete_old_links().await {
        tracing::warn!(%error, "cannot delete old links; retrying in an hour");
    }
}
