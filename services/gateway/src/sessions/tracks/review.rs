//! Asks the office to check a fare. A ride does not wait for the notification service, so an alert
//! that it misses is retried in the background.

use std::time::Duration;

use hexcab_chassis::deadline;
use hexcab_proto::{
    notification::v1::{AlertKind, RequestReviewRequest},
    trip::v1::Trip,
};
use tokio::{sync::Semaphore, time::sleep};
use uuid::Uuid;

use super::PATIENCE;
use crate::{api::problem::Problem, call, peers::Peers};

const RETRY_EVERY: Duration = Duration::from_secs(10);
/// A day's worth.
const RETRIES_MAX: u32 = 8_640;
/// Limits the alerts that wait at one time.
static WAITING: Semaphore = Semaphore::const_new(1_000);

/// Raises an alert about a trip. `driver` may have lost it.
pub(crate) async fn request(peers: &Peers, kind: AlertKind, trip: &Trip, driver: String) {
    let request = RequestReviewRequest {
        request_id: Uuid::now_v7().to_string(),
        kind: kind.into(),
        trip: trip.name.clone(),
        driver,
        city: trip.city.clone(),
    };
    let Err(problem) = send(peers, request.clone()).await else {
        return;
    };
    // An error, because the retries end with this process.
    tracing::error!(trip.id = trip.name, ?kind, %problem, "cannot alert the operators yet; check the fare of this trip");
    let Ok(permit) = WAITING.try_acquire() else {
        return;
    };
    let peers = peers.clone();
    #[expect(
        clippy::disallowed_methods,
        reason = "shutdown must not wait for the end of an outage"
    )]
    tokio::spawn(async move {
        for _ in 0..RETRIES_MAX {
            sleep(RETRY_EVERY).await;
            if send(&peers, request.clone()).await.is_ok() {
                break;
            }
        }
        drop(permit);
    });
}

async fn send(peers: &Peers, request: RequestReviewRequest) -> Result<(), Problem> {
    if let Ok(notification) = peers.notification() {
        deadline::scope(
            peers.patience(PATIENCE),
            call!(notification.alerts, request_review(request)),
        )
        .await?;
    }
    Ok(())
}
