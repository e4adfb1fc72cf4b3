//! Adds the rider's name to rides on account that name no passenger, such as those of a patient who
//! is booked under their own phone number. Events of trips do not have it.
//!
//! The name is looked up when the ride is ordered, so no invoice waits for it. There are no leases:
//! if several replicas look up the same rider, the first answer counts.

use std::{sync::Arc, time::Duration};

use async_trait::async_trait;
use hexcab_chassis::{
    Periodic, Schedule, Tasks,
    client::{Channel, ClientConfig, channel},
};
use hexcab_proto::identity::v1::{
    GetRidersRequest, Rider, rider_service_client::RiderServiceClient,
};
use hexcab_types::RiderId;
use tonic::Status;

use super::store::OnAccountStore;
use crate::{config::Config, database::Database};

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// How many riders are looked up in one round.
const BATCH: i64 = 500;

#[async_trait]
pub trait Riders: Send + Sync {
    /// Leaves out riders who are unknown or erased.
    async fn riders(&self, ids: &[RiderId]) -> Result<Vec<Rider>, Status>;
}

#[async_trait]
impl Riders for RiderServiceClient<Channel> {
    async fn riders(&self, ids: &[RiderId]) -> Result<Vec<Rider>, Status> {
        let names = ids.iter().map(|id| id.name()).collect();
        let response = self.clone().get_riders(GetRidersRequest { names }).await?;
        Ok(response.into_inner().riders)
    }
}

/// Returns the identity service in `peers`, if there is one.
///
/// # Errors
/// If its endpoint is not a valid URL.
pub(crate) fn connect(config: &Config) -> anyhow::Result<Option<Arc<dyn Riders>>> {
    if config.peers.identity.is_empty() {
        return Ok(None);
    }
    let client = ClientConfig {
        service_token: config.peers_token.clone(),
        ..ClientConfig::default()
    };
    let identity = channel(&config.peers.identity, &client)?;
    Ok(Some(Arc::new(RiderServiceClient::new(identity))))
}

pub struct RiderNameReader {
    pub store: Database,
    pub riders: Arc<dyn Riders>,
}

impl RiderNameReader {
    fn store(&self) -> OnAccountStore {
        OnAccountStore::new(self.store.clone())
    }

    /// Reads missing names at intervals.
    pub fn start(self, tasks: &Tasks) {
        let schedule = Schedule::every(POLL_INTERVAL).delayed();
        tasks.every("rider names", schedule, self);
    }

    /// Looks up the riders of new orders.
    pub async fn read_missing(&self) -> anyhow::Result<()> {
        let missing = self.store().riders_without_name(BATCH).await?;
        if missing.is_empty() {
            return Ok(());
        }
        let known = self.riders.riders(&missing).await?;
        for id in missing {
            let rider = known.iter().find(|rider| rider.name == id.name());
            let name = rider.map_or("", |rider| &rider.full_name);
            self.store().save_rider_name(id, name).await?;
        }
        Ok(())
    }
}

impl Periodic for RiderNameReader {
    async fn run_once(&mut self) {
        if let Err(error) = self.read_missing().await {
            let error = format!("{error:#}");
            tracing::warn!(
                error,
                "cannot read the names of riders on account; retrying"
            );
        }
    }
}
