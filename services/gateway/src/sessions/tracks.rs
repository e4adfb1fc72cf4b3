//! What drivers' positions say about fees and prices. [`hexcab_track`] filters the positions, this
//! module draws the conclusion, and the trip service applies it and keeps it with the trip.
//!
//! - [`pickup`]: whether the driver came and waited; [`ride`]: what was driven with the rider
//! - `tap`: when the driver took a step; `redirect`: where the car is when its destination changes
//! - `stops`: when the car reaches and leaves a stop
//! - [`faked`]: tells operators about faked positions; `review`: about a fare to check
//!
//! Invariant: no command fails because positions cannot be read. They then count as missing.

pub mod faked;
pub mod pickup;
pub(crate) mod redirect;
pub(crate) mod review;
pub mod ride;
pub(crate) mod stops;
pub(crate) mod tap;

use std::time::Duration;

use hexcab_chassis::deadline;
use hexcab_proto::{location::v1::ListTrackPositionsRequest, track::fixes};
use hexcab_track::Fix;
use hexcab_types::{DriverId, Timestamp};
use http::StatusCode;
use tokio::time::{Instant, sleep};

use crate::{call, peers::Peers};

/// How long a command waits for positions. It must have time left for the trip service.
const PATIENCE: Duration = Duration::from_secs(2);
/// How long the price of a ride waits for a restart of location, and how often it asks meanwhile.
const RESTART_PATIENCE: Duration = Duration::from_secs(3);
const RESTART_POLL: Duration = Duration::from_millis(250);

#[derive(Default)]
struct ListedPositions {
    fixes: Vec<Fix>,
    /// What was added to the times of the phone, in seconds.
    clock_lag_s: i32,
    /// Whether location is down, so that most positions are missing.
    is_unavailable: bool,
    /// Whether location or its store did not respond, so that the track can lack any part.
    is_partial: bool,
}

/// A driver's positions on trips from this time on.
async fn live_positions(peers: &Peers, driver: &str, since: Timestamp) -> Vec<Fix> {
    list_positions(peers, driver, since).await.fixes
}

/// The same for a ride whose price they decide.
async fn metered_positions(peers: &Peers, driver: &str, since: Timestamp) -> ListedPositions {
    let began = Instant::now();
    loop {
        let listed = list_positions(peers, driver, since).await;
        if !listed.is_unavailable || began.elapsed() >= RESTART_PATIENCE {
            return listed;
        }
        sleep(RESTART_POLL).await;
    }
}

/// Includes the positions that are still on their way from this gateway to location, so that a
/// step never overtakes them.
async fn list_positions(peers: &Peers, driver: &str, since: Timestamp) -> ListedPositions {
    let start_time_ms = since.timestamp_millis();
    // First, because a position can be delivered during the call.
    let undelivered = DriverId::from_name(driver)
        .map(|driver| peers.pings.undelivered(driver))
        .unwrap_or_default();
    let request = ListTrackPositionsRequest {
        driver: driver.to_owned(),
        start_time_ms,
        includes_earlier_trips: true,
    };
    let response = deadline::scope(
        peers.patience(PATIENCE),
        call!(peers.location, list_track_positions(request)),
    );
    let mut listed = match response.await {
        Ok(response) => ListedPositions {
            fixes: fixes(response.positions),
            clock_lag_s: response.clock_lag_s,
            is_unavailable: false,
            is_partial: response.is_partial,
        },
        Err(problem) => ListedPositions {
            is_unavailable: problem.status == StatusCode::SERVICE_UNAVAILABLE,
            is_partial: true,
            ..ListedPositions::default()
        },
    };
    let lag_ms = i64::from(listed.clock_lag_s) * 1_000;
    for mut fix in undelivered {
        fix.recorded_ms = fix.recorded_ms.saturating_add(lag_ms);
        if fix.recorded_ms >= start_time_ms {
            listed.fixes.push(fix);
        }
    }
    listed
}

fn count_faked(fixes: &[Fix]) -> i32 {
    let faked = fixes.iter().filter(|fix| fix.quality.is_faked);
    i32::try_from(faked.count()).unwrap_or(i32::MAX)
}

fn seconds(duration_ms: i64) -> i32 {
    i32::try_from(duration_ms / 1_000).unwrap_or(i32::MAX)
}
