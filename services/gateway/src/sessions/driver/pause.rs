//! Tells a driver that they are paused. Without a push, one whose phone is in their pocket would
//! wait for offers that do not come.

use std::sync::Arc;

use hexcab_proto::notification::v1::ReportPausedDriverRequest;
use hexcab_types::{DriverId, RequestId, TripId};

use crate::{
    call, callers::request_ids, gateway::Gateway, sessions::attention,
    views::message::DriverMessage,
};

/// `trip` and `version` name the event that has caused the pause, so all replicas together cause
/// one message.
pub(crate) fn announce(gateway: &Arc<Gateway>, driver: DriverId, trip: TripId, version: i64) {
    tracing::info!(%driver, "paused a driver who does not respond");
    for session in gateway.drivers.get(driver) {
        session.send(DriverMessage::Error(attention::paused().into()));
    }
    let request_id = request_ids::part(RequestId::from(trip.uuid()), &format!("pause/{version}"));
    let request = ReportPausedDriverRequest {
        request_id: request_id.to_string(),
        driver: driver.name(),
    };
    let shared = gateway.clone();
    // The events behind this one must not wait for the notification service.
    gateway.tasks.spawn("paused-driver", async move {
        if let Ok(notification) = shared.peers.notification()
            && let Err(problem) = call!(notification.messages, report_paused_driver(request)).await
        {
            tracing::warn!(%driver, %problem, "cannot notify a paused driver; their app shows it when it opens");
        }
        Ok(())
    });
}
