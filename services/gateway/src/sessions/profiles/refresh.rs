//! Renews the profiles, the work and the vehicles of drivers who stay online, for many drivers in
//! one call.
//!
//! This happens shortly before a driver's own position would ask identity. So a driver who is left
//! out, because their case is unusual or the call fails, is checked by that position instead.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

use hexcab_cities::WorkSpan;
use hexcab_proto::identity::v1::{OnlineDriver, RefreshOnlineDriversRequest, VehicleUse};
use hexcab_types::DriverId;
use tokio::time::Instant;
use tonic::Status;

use super::{Known, Profile, Profiles, replace_at, vehicles::Report};
use crate::peers::work_span;

pub const REFRESH_INTERVAL: Duration = Duration::from_secs(5);
/// How long before its replacement an answer is renewed: the interval, and time for a slow round.
/// If a round came too late, thousands of drivers would ask identity one by one.
const LEAD: Duration = Duration::from_secs(12);
const DRIVERS_PER_CALL: usize = 500;

/// What identity is told about a driver.
struct Renewal {
    driver: DriverId,
    known: Known,
    work: Vec<WorkSpan>,
    vehicle: Option<Report>,
}

impl Renewal {
    fn to_proto(&self) -> OnlineDriver {
        let span = |driving| {
            self.work
                .iter()
                .find(|span| span.driving == driving)
                .map(work_span)
        };
        let vehicle = self.vehicle.as_ref();
        OnlineDriver {
            driver: self.driver.name(),
            etag: self.known.etag.as_deref().unwrap_or_default().to_owned(),
            online: span(false),
            driving: span(true),
            plate: vehicle.map(|it| it.plate.clone()).unwrap_or_default(),
            on_trip: vehicle.is_some_and(|it| it.state == VehicleUse::OnTrip),
        }
    }
}

impl Profiles {
    /// Renews the answers that are about to be replaced. Call it every [`REFRESH_INTERVAL`].
    pub(crate) async fn refresh(self: Arc<Self>) {
        let mut due = self.renewals_due(Instant::now() + LEAD);
        // Neighbours in identity's indexes share their pages.
        due.sort_unstable_by_key(|renewal| renewal.driver);
        for batch in due.chunks(DRIVERS_PER_CALL) {
            if let Err(status) = self.renew(batch).await {
                tracing::debug!(code = ?status.code(), error = status.message(), "online drivers are checked one by one");
                return;
            }
        }
    }

    fn renewals_due(&self, until: Instant) -> Vec<Renewal> {
        self.answers
            .known
            .filter(|known| known.replace_at <= until && known.profile.refusal.is_none())
            .into_iter()
            .filter_map(|(driver, known)| {
                Some(Renewal {
                    driver,
                    known,
                    work: self.shifts.latest_work(driver)?,
                    vehicle: self.vehicles.unchanged_report(driver),
                })
            })
            .collect()
    }

    async fn renew(&self, batch: &[Renewal]) -> Result<(), Status> {
        let Ok(identity) = self.peers.identity() else {
            return Ok(());
        };
        let drivers = batch.iter().map(Renewal::to_proto).collect();
        let mut client = identity.online_drivers.clone();
        let request = RefreshOnlineDriversRequest { drivers };
        let response = client.refresh_online_drivers(request).await?.into_inner();
        let changed: HashMap<_, _> = response
            .changed_drivers
            .iter()
            .map(|it| (&it.name, it))
            .collect();
        let unconfirmed: HashSet<_> = response.unconfirmed_drivers.iter().collect();
        let since = self.shifts.history_start();
        for renewal in batch {
            let name = renewal.driver.name();
            let mut known = renewal.known.clone();
            if let Some(changed) = changed.get(&name) {
                known.profile = Arc::new(
                    changed
                        .driver
                        .as_ref()
                        .map(Profile::from)
                        .unwrap_or_default(),
                );
                known.etag = Some(changed.etag.as_str().into());
            }
            known.replace_at = replace_at(&known.profile);
            self.answers
                .replace_unchanged(renewal.driver, &renewal.known, known);
            self.shifts
                .confirm_work(renewal.driver, &renewal.work, since);
            if let Some(report) = renewal
                .vehicle
                .as_ref()
                .filter(|_| !unconfirmed.contains(&name))
            {
                self.vehicles.confirm(renewal.driver, report);
            }
        }
        Ok(())
    }
}
