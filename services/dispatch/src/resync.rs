//! Compares the active trips of a city with the trip service: when this process takes over the
//! city, at intervals, and soon after an inconsistency.
//!
//! Invariants: a listing never replaces newer versions. A trip that is missing in the listing is
//! looked up, not removed. So a lost event, or even a Kafka cluster that lost all data, delays
//! riders but loses no request (I9).

use std::{sync::Arc, time::Duration};

use futures::{StreamExt as _, stream};
use hexcab_chassis::{Clock, Component};
use hexcab_types::TripId;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::{
    city_state::{Cities, CityState},
    peers::{CallResults, Trips},
    wire,
};

/// Minimum time between two listings, and the wait after a failed one, real time.
const MIN_INTERVAL: Duration = Duration::from_secs(1);
/// Minimum number of listings during the search for a driver.
const LISTINGS_PER_SEARCH: u32 = 8;
/// How long an event may take to arrive before the listing is used instead, real time.
const EVENT_DELAY: Duration = Duration::from_millis(500);
const CONCURRENT_LOOK_UPS: usize = 8;

/// Compares the active trips with the trip service at intervals.
#[derive(Clone)]
pub struct Resync {
    pub trips: Trips,
    /// The city's clock.
    pub clock: Clock,
    /// Maximum time between two listings, real time.
    pub longest: Duration,
    /// Readiness component. It is ready when the active trips of all owned cities were loaded.
    pub trips_loaded: Component,
    pub cities: Cities,
}

impl Resync {
    /// Compares the active trips of one city until shutdown.
    pub async fn run(
        self,
        state: Arc<CityState>,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let usual = || {
            let search = Duration::from_secs(state.rules().city.dispatch.request_ttl_s.into());
            let often = self.clock.to_real(search) / LISTINGS_PER_SEARCH;
            self.longest.min(often).max(MIN_INTERVAL)
        };
        let mut failed = false;
        while shutdown
            .run_until_cancelled(wait_for_next(&state, failed, usual()))
            .await
            .is_some()
        {
            let compared = compare(&state, &self.trips, &self.clock);
            let Some(compared) = shutdown.run_until_cancelled(compared).await else {
                break;
            };
            match &compared {
                Ok(()) => update_readiness(&self.cities, &self.trips_loaded),
                // This is retried every second, so only the first failure is a warning.
                Err(error) if failed => {
                    tracing::debug!(city = %state.id, %error, "the trip service is still unavailable")
                }
                Err(error) => {
                    tracing::warn!(city = %state.id, %error, "cannot compare the active trips with the trip service, continuing with the known ones");
                }
            }
            failed = compared.is_err();
        }
        Ok(())
    }
}

/// Waits until the next listing is due.
async fn wait_for_next(state: &CityState, failed: bool, usual: Duration) {
    // Also when a comparison is requested, so that many requests cannot overload the trip service.
    tokio::time::sleep(MIN_INTERVAL).await;
    if failed || (state.is_owned() && !state.is_rebuilt()) {
        return;
    }
    // Ends at the timeout, or earlier when a comparison is requested.
    let _ = tokio::time::timeout(usual - MIN_INTERVAL, state.resync_wanted()).await;
}

/// Sets the readiness when the active trips of all owned cities were loaded.
pub fn update_readiness(cities: &Cities, trips_loaded: &Component) {
    if cities
        .values()
        .all(|state| !state.is_owned() || state.is_rebuilt())
    {
        trips_loaded.set(true);
    }
}

/// Compares the active trips with the trip service, if this process owns the city.
pub async fn compare(state: &CityState, trips: &Trips, clock: &Clock) -> Result<(), Status> {
    // Taken before the call: events that arrive during the listing must count as newer than it.
    let Some(begun) = state.revision() else {
        return Ok(());
    };
    let listed = trips.list_active(state.id.as_str()).await?;
    let count = listed.len();
    let update = listed
        .iter()
        .filter_map(|trip| match wire::trip_update(trip) {
            Ok(update) => Some(update),
            Err(error) => {
                tracing::error!(trip = trip.name, %error, "cannot read a trip in a listing");
                None
            }
        });
    let now = clock.now();
    let missed = state.on_listing(
        update.collect(),
        begun,
        now - clock.to_city(EVENT_DELAY),
        now,
    );
    tracing::debug!(city = %state.id, listed = count, missed = missed.len(), "compared the active trips with the trip service");
    look_up(state, trips, missed)
        .await
        .failure
        .map_or(Ok(()), Err)
}

/// Looks up trips and applies the results. Trips whose look-up fails do not change.
pub async fn look_up(state: &CityState, trips: &Trips, which: Vec<TripId>) -> CallResults {
    let mut answers = stream::iter(which)
        .map(|trip| async move { (trip, trips.get(trip).await) })
        .buffer_unordered(CONCURRENT_LOOK_UPS);
    let mut results = CallResults::default();
    while let Some((trip, answer)) = answers.next().await {
        results.answered += usize::from(answer.is_ok());
        match answer {
            Ok(Some(found)) => match wire::trip_update(&found) {
                Ok(update) => state.on_look_up(trip, Some(update)),
                Err(error) => tracing::error!(%trip, %error, "cannot read a trip"),
            },
            Ok(None) => state.on_look_up(trip, None),
            Err(status) => results.failure = Some(status),
        }
    }
    results
}
