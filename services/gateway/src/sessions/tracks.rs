//! What drivers' positions say about fees and prices. [`hexcab_track`] filters the positions, this
//! module draws the conclusion, and the trip service applies it and keeps it with the trip.
//!
//! - [`pickup`]: whether the driver came and waited; [`ride`]: what was driven with the rider
//! - `tap`: when the driver took a step; `redirect`: where the car is when its destination changes
//! - `stops`: when the car reaches and leaves a stop
//! - [`saver`]: stores the positions of metered rides, so that no restart loses them
//! - [`faked`]: tells operators about faked positions; `review`: about a fare to check
//!
//! Invariant: no command fails because positions cannot be read. They then count as missing.

pub mod faked;
pub mod pickup;
pub(crate) mod redirect;
pub(crate) mod review;
pub mod ride;
pub mod saver;
pub(crate) mod stops;
pub(crate) mod tap;

use std::time::Duration;

use hexcab_chassis::deadline;
use hexcab_proto::{
    location::v1::{ListTrackPositionsRequest, ListTrackPositionsResponse},
    track::fixes,
};
use hexcab_track::Fix;
use hexcab_types::Timestamp;

use crate::{call, peers::Peers};

/// How long a command waits for positions. It must have time left for the trip service.
const PATIENCE: Duration = Duration::from_secs(2);

/// The positions that location has of a driver's current trip.
async fn live_positions(peers: &Peers, driver: &str, since: Timestamp) -> Vec<Fix> {
    fixes(list_positions(peers, driver, since).await.positions)
}

async fn list_positions(
    peers: &Peers,
    driver: &str,
    since: Timestamp,
) -> ListTrackPositionsResponse {
    let request = ListTrackPositionsRequest {
        driver: driver.to_owned(),
        start_time_ms: since.timestamp_millis(),
    };
    let listed = deadline::scope(
        peers.patience(PATIENCE),
        call!(peers.location, list_track_positions(request)),
    );
    listed.await.unwrap_or_default()
}

fn count_faked(fixes: &[Fix]) -> i32 {
    let faked = fixes.iter().filter(|fix| fix.quality.is_faked);
    i32::try_from(faked.count()).unwrap_or(i32::MAX)
}

fn seconds(duration_ms: i64) -> i32 {
    i32::try_from(duration_ms / 1_000).unwrap_or(i32::MAX)
}
