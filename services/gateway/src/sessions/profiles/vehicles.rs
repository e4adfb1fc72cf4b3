//! Keeps a vehicle to one driver at a time.
//!
//! The positions of a driver's app say whether they are offline, available or on a trip. This
//! replica reports that to identity, which decides who has the vehicle. The other drivers are told,
//! their positions as available are refused, and location gets their last position as offline.
//!
//! Invariants: no position waits for identity, and none of a trip is refused. While identity is
//! unavailable its last answer counts, and going offline and online again ends a refusal.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::Tasks;
use hexcab_proto::{
    identity::v1::{ReportVehicleUseRequest, ReportVehicleUseResponse, VehicleUse},
    location::v1::DriverStatus,
};
use hexcab_types::DriverId;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::{REPLACED_AFTER, refused};
use crate::{
    api::problem::Problem,
    call,
    peers::Peers,
    sessions::{offline::set_offline, per_driver::PerDriver, registry::DriverSessions},
    views::message::DriverMessage,
};

/// Time between two reports about a vehicle that another driver has chosen too. A driver on another
/// replica learns within this time that they have lost it. Also the pause after a failed report.
const SHARED_EVERY: Duration = Duration::from_secs(10);
/// Time between two reports about other vehicles. They are renewed together with the profile.
const OWN_EVERY: Duration = REPLACED_AFTER;
/// How long an answer is kept for a driver who sends no positions.
const KEPT_IDLE: Duration = Duration::from_secs(120);

/// The vehicles of the drivers who use this replica.
pub struct Vehicles {
    claims: PerDriver<Arc<Mutex<Claim>>>,
    drivers: Arc<DriverSessions>,
    peers: Arc<Peers>,
    tasks: Tasks,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Report {
    pub plate: String,
    pub state: VehicleUse,
}

/// What a driver does with their vehicle, and what identity has answered.
#[derive(Debug, Default)]
struct Claim {
    /// What the last position says.
    current: Option<Report>,
    /// Whether the driver was offline since the last report. Identity must learn this also when
    /// they are online again, because only a new start takes a vehicle.
    was_offline: bool,
    /// When `current` is reported again; none if it has not been reported.
    repeat_at: Option<Instant>,
    is_reporting: bool,
    refusal: Option<Problem>,
}

impl Claim {
    /// Records a position. Returns whether the caller must begin to report.
    fn observe(&mut self, plate: &str, state: VehicleUse) -> bool {
        let current = self.current.as_ref();
        if !current.is_some_and(|it| it.plate == plate && it.state == state) {
            let plate = plate.to_owned();
            self.current = Some(Report { plate, state });
            self.was_offline |= state == VehicleUse::Offline;
            self.repeat_at = None;
            self.refusal = None;
        }
        let begins = !self.is_reporting && self.is_due();
        self.is_reporting |= begins;
        begins
    }

    fn is_due(&self) -> bool {
        let is_online = !self.has_state(VehicleUse::Offline);
        self.repeat_at
            .is_none_or(|at| is_online && at <= Instant::now())
    }

    fn has_state(&self, state: VehicleUse) -> bool {
        self.current.as_ref().is_some_and(|it| it.state == state)
    }

    /// The next report. None ends the reporting.
    fn next_report(&mut self) -> Option<Report> {
        self.is_reporting = self.is_due();
        let mut report = self.current.clone().filter(|_| self.is_reporting)?;
        if std::mem::take(&mut self.was_offline) {
            report.state = VehicleUse::Offline;
        }
        Some(report)
    }

    /// Ends a report. Returns whether it is still true, so that its answer counts.
    fn finish(&mut self, report: &Report, repeat_after: Duration) -> bool {
        let is_current = self.current.as_ref() == Some(report) && !self.was_offline;
        if is_current {
            self.repeat_at = Some(Instant::now() + repeat_after);
        }
        is_current
    }
}

impl Vehicles {
    pub fn new(drivers: Arc<DriverSessions>, peers: Arc<Peers>, tasks: Tasks) -> Self {
        Self {
            claims: PerDriver::new(KEPT_IDLE),
            drivers,
            peers,
            tasks,
        }
    }

    /// Checks a position of a driver with this vehicle, and reports it in the background.
    ///
    /// # Errors
    /// 403 VEHICLE_TAKEN or VEHICLE_ON_TRIP.
    pub fn admit(
        self: &Arc<Self>,
        driver: DriverId,
        plate: &str,
        status: DriverStatus,
    ) -> Result<(), Problem> {
        let state = match status {
            DriverStatus::Available => VehicleUse::Available,
            DriverStatus::EnRoute | DriverStatus::OnTrip => VehicleUse::OnTrip,
            DriverStatus::Offline => VehicleUse::Offline,
            DriverStatus::Unspecified => return Ok(()),
        };
        let shared = self.claims.get_or_default(driver);
        let mut claim = shared.lock();
        if claim.observe(plate, state) {
            let reports = self.clone().report_all(driver, shared.clone());
            let shutdown = self.tasks.shutdown();
            self.tasks.spawn("vehicle-use", async move {
                shutdown.run_until_cancelled(reports).await;
                Ok(())
            });
        }
        claim.refusal.clone().map_or(Ok(()), Err)
    }

    /// The last report of a driver who has their vehicle, if nothing has changed since.
    pub(super) fn unchanged_report(&self, driver: DriverId) -> Option<Report> {
        let shared = self.claims.peek(driver)?;
        let claim = shared.lock();
        let is_settled =
            claim.repeat_at.is_some() && !claim.is_reporting && claim.refusal.is_none();
        claim
            .current
            .clone()
            .filter(|report| is_settled && report.state != VehicleUse::Offline)
    }

    /// Identity has renewed this report, and nobody else wants the vehicle.
    pub(super) fn confirm(&self, driver: DriverId, report: &Report) {
        if let Some(shared) = self.claims.peek(driver) {
            let mut claim = shared.lock();
            if claim.repeat_at.is_some() {
                claim.finish(report, OWN_EVERY);
            }
        }
    }

    /// Sends the reports of a driver one after the other, so that identity gets them in order.
    async fn report_all(self: Arc<Self>, driver: DriverId, claim: Arc<Mutex<Claim>>) {
        loop {
            let Some(report) = claim.lock().next_report() else {
                return;
            };
            let answer = self.report(driver, &report).await;
            let repeat_after = match &answer {
                Ok(answer) if !answer.shared => OWN_EVERY,
                Ok(_) | Err(_) => SHARED_EVERY,
            };
            let is_current = claim.lock().finish(&report, repeat_after);
            match answer {
                Ok(answer) if is_current => {
                    if !answer.displaced_drivers.contains(&driver.name()) {
                        claim.lock().refusal = None;
                    }
                    self.displace(&report.plate, &answer).await;
                }
                Ok(_) => {}
                Err(problem) => {
                    tracing::debug!(%driver, error = problem.detail, "the use of a vehicle is not recorded yet");
                }
            }
        }
    }

    async fn report(
        &self,
        driver: DriverId,
        report: &Report,
    ) -> Result<ReportVehicleUseResponse, Problem> {
        let request = ReportVehicleUseRequest {
            driver: driver.name(),
            plate: report.plate.clone(),
            state: report.state.into(),
        };
        call!(self.peers.identity()?.shifts, report_vehicle_use(request)).await
    }

    /// Takes the drivers offline who do not have the vehicle.
    async fn displace(&self, plate: &str, answer: &ReportVehicleUseResponse) {
        let refusal = refusal(plate, answer.holder_on_trip);
        for name in &answer.displaced_drivers {
            let Ok(driver) = DriverId::from_name(name) else {
                continue;
            };
            self.refuse(driver, &refusal);
            // After a failure, the position gets too old for dispatch, or the next report repeats it.
            if let Err(problem) = set_offline(&self.peers, driver).await {
                tracing::debug!(%driver, error = problem.detail, "a driver without a vehicle is not offline yet");
            }
        }
    }

    /// Refuses the next positions of an available driver on this replica, and tells them why.
    fn refuse(&self, driver: DriverId, refusal: &Problem) {
        let Some(shared) = self.claims.peek(driver) else {
            return;
        };
        let mut claim = shared.lock();
        // The answer does not know a change that has not been reported.
        let is_waiting = claim.has_state(VehicleUse::Available) && claim.repeat_at.is_some();
        if is_waiting && claim.refusal.replace(refusal.clone()).is_none() {
            for session in self.drivers.get(driver) {
                session.send(DriverMessage::Error(refusal.clone().into()));
            }
        }
    }
}

fn refusal(plate: &str, is_on_trip: bool) -> Problem {
    if is_on_trip {
        let detail = format!(
            "another driver is on a trip with the vehicle {plate}; go online after that trip, or choose another vehicle"
        );
        return refused("VEHICLE_ON_TRIP", detail);
    }
    let detail = format!(
        "another driver has gone online with the vehicle {plate}; if you have it, go offline and online again"
    );
    refused("VEHICLE_TAKEN", detail)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Answers all reports that are due, and returns their states.
    fn reported(claim: &mut Claim) -> Vec<VehicleUse> {
        let next = || {
            let report = claim.next_report()?;
            claim.finish(&report, SHARED_EVERY);
            Some(report.state)
        };
        std::iter::from_fn(next).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn a_change_is_reported_at_once_and_being_online_is_repeated() {
        let mut claim = Claim::default();
        for (state, is_repeated) in [
            (VehicleUse::Available, true),
            (VehicleUse::OnTrip, true),
            (VehicleUse::Offline, false),
        ] {
            assert!(claim.observe("SE TX 1", state));
            assert!(!claim.observe("SE TX 1", state), "one report is open");
            assert_eq!(reported(&mut claim), [state]);
            assert!(!claim.observe("SE TX 1", state));
            tokio::time::advance(SHARED_EVERY).await;
            assert_eq!(claim.observe("SE TX 1", state), is_repeated);
            assert_eq!(reported(&mut claim).len(), usize::from(is_repeated));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_short_time_offline_is_reported_and_ends_a_refusal() {
        let mut claim = Claim::default();
        claim.observe("SE TX 1", VehicleUse::Available);
        let open = claim.next_report().unwrap();
        claim.refusal = Some(refusal("SE TX 1", false));
        claim.observe("SE TX 1", VehicleUse::Offline);
        claim.observe("SE TX 1", VehicleUse::Available);
        assert_eq!(claim.refusal, None);
        assert!(!claim.finish(&open, SHARED_EVERY), "the answer is outdated");
        let expected = [VehicleUse::Offline, VehicleUse::Available];
        assert_eq!(reported(&mut claim), expected);
    }
}
