//! Follows identity's changes of access, so that they take effect on every replica within seconds.
//!
//! This is a stream and not a topic: it works without Kafka, and begins with the recent changes,
//! which a restarted gateway needs.

use std::{sync::Arc, time::Duration};

use hexcab_proto::{
    convert::EnumText as _,
    identity::v1::{Driver, DriverState, Operator, WatchAccessRequest, WatchAccessResponse},
};
use hexcab_types::{ApiKeyId, DriverId, OperatorId, OperatorRole, PositionKeyId, SessionId};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::{
    callers::withdrawals::Withdrawal,
    gateway::Gateway,
    peers::AccessChanges,
    sessions::{offline::set_offline, profiles::Profile},
};

const RECONNECT_PAUSE: Duration = Duration::from_secs(1);

/// Runs until shutdown. Without identity there is nothing to follow.
pub(crate) async fn follow(
    gateway: Arc<Gateway>,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let Ok(identity) = gateway.peers.identity() else {
        return Ok(());
    };
    let following = async {
        loop {
            if let Err(status) = receive(&gateway, identity.access_changes.clone()).await {
                tracing::debug!(code = ?status.code(), error = status.message(), "identity reports no changes of access; retrying");
            }
            sleep(RECONNECT_PAUSE).await;
        }
    };
    shutdown.run_until_cancelled(following).await;
    Ok(())
}

async fn receive(gateway: &Gateway, mut identity: AccessChanges) -> Result<(), Status> {
    let mut responses = identity
        .watch_access(WatchAccessRequest {})
        .await?
        .into_inner();
    while let Some(changes) = responses.message().await? {
        gateway.withdrawals.record(&withdrawals(&changes));
        let revoked = changes
            .revoked_position_keys
            .iter()
            .filter_map(|name| PositionKeyId::from_name(name).ok());
        gateway.position_keys.revoke(revoked.collect());
        for driver in &changes.drivers {
            update_driver(gateway, driver);
        }
    }
    Ok(())
}

fn withdrawals(changes: &WatchAccessResponse) -> Vec<Withdrawal> {
    let sessions = changes
        .ended_sessions
        .iter()
        .filter_map(|name| SessionId::from_name(name).ok())
        .map(Withdrawal::Session);
    let keys = changes
        .revoked_api_keys
        .iter()
        .filter_map(|name| ApiKeyId::from_name(name).ok())
        .map(|key| Withdrawal::ApiKey(key.uuid().into()));
    sessions
        .chain(keys)
        .chain(changes.operators.iter().filter_map(changed_role))
        .collect()
}

fn changed_role(operator: &Operator) -> Option<Withdrawal> {
    let id = OperatorId::from_name(&operator.name).ok()?;
    Some(Withdrawal::Role(
        id,
        OperatorRole::parse(operator.role().text())?,
    ))
}

fn update_driver(gateway: &Gateway, driver: &Driver) {
    let Ok(id) = DriverId::from_name(&driver.name) else {
        return;
    };
    gateway
        .profiles
        .update_from_stream(id, Profile::from(driver));
    if driver.state() == DriverState::Suspended {
        let peers = gateway.peers.clone();
        // The next changes must not wait for location.
        gateway.tasks.spawn("suspension", async move {
            if let Err(problem) = set_offline(&peers, id).await {
                tracing::debug!(%problem, driver.id = %id, "a suspended driver was not taken offline");
            }
            Ok(())
        });
    }
}
