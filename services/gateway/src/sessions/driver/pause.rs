//! Takes a paused driver offline, and tells them. Without a push, one whose phone is in their
//! pocket would wait for offers that do not come.

use std::sync::Arc;

use hexcab_proto::notification::v1::ReportPausedDriverRequest;
use hexcab_types::{DriverId, RequestId, TripId};

use super::DriverContext;
use crate::{
    api::problem::Problem,
    call,
    callers::request_ids,
    peers::Peers,
    sessions::{attention, offline::set_offline},
    views::message::DriverMessage,
};

/// `trip` and `version` name the event that has caused the pause, so all replicas together cause
/// one message.
pub(crate) async fn begin(
    context: Arc<DriverContext>,
    driver: DriverId,
    trip: TripId,
    version: i64,
) {
    tracing::info!(%driver, "paused a driver who does not respond");
    for session in context.drivers.get(driver) {
        session.send(DriverMessage::Error(attention::paused().into()));
    }
    if let Err(problem) = set_offline(&context.peers, driver).await {
        tracing::debug!(%driver, %problem, "a paused driver is online until their position is too old");
    }
    let request_id = request_ids::part(RequestId::from(trip.uuid()), format!("pause/{version}"));
    if let Err(problem) = notify(&context.peers, driver, request_id).await {
        tracing::warn!(%driver, %problem, "cannot notify a paused driver; their app shows it when it opens");
    }
}

async fn notify(peers: &Peers, driver: DriverId, request_id: RequestId) -> Result<(), Problem> {
    let Ok(notification) = peers.notification() else {
        return Ok(());
    };
    let request = ReportPausedDriverRequest {
        request_id: request_id.to_string(),
        driver: driver.name(),
    };
    call!(notification.messages, report_paused_driver(request)).await?;
    Ok(())
}
