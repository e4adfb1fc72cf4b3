//! Keeps a city's fair shares: trip events bring earnings and refusals, and location knows who is
//! online. The trip service stores the result, so a new owner of the city loses a minute at most.

use std::{collections::VecDeque, sync::Arc};

use anyhow::Context as _;
use hexcab_chassis::{Clock, Periodic, Schedule, Tasks, client::Channel};
use hexcab_cities::city::FairnessRules;
use hexcab_market::fair_share::{DIVIDE_EVERY, FairShares};
use hexcab_matching::Nearest;
use hexcab_proto::{
    convert::{timestamp, to_timestamp},
    location::v1::location_service_client::LocationServiceClient,
    trip::v1::{EarningsDeficit, SaveFairSharesRequest, Trip, TripEvent, trip_event::Event},
};
use hexcab_types::{DecisionId, DriverId};

use crate::{city_state::CityState, domain::Decision, peers::Trips, reposition::fleet};

/// More deficits would exceed gRPC's limit of 4 MiB. The largest ones are saved.
const SAVED_MAX: usize = 70_000;
const EXPLAINED_MAX: usize = 50_000;

#[derive(Default)]
pub(crate) struct Fairness {
    pub shares: FairShares,
    is_restored: bool,
    /// The decisions whose driver had more credit than the nearest one, and by how many seconds.
    advantages: VecDeque<(DecisionId, f64)>,
}

impl Fairness {
    /// An event that Kafka delivers again counts twice, which costs a driver one turn.
    pub fn on_event(&mut self, event: &TripEvent, after: &Trip) {
        if let (Ok(driver), Some(due)) = (DriverId::from_name(&after.driver), &after.driver_due) {
            self.shares.record_pay(driver, due.amount_minor);
        }
        if let Some(Ok(driver)) = event
            .event
            .as_ref()
            .and_then(refusing_driver)
            .map(DriverId::from_name)
        {
            self.shares.record_refusal(driver);
        }
    }

    pub fn note_decision(&mut self, made: &Decision, rules: FairnessRules) {
        let nearest = made
            .considered
            .iter()
            .min_by(|a, b| a.eta_s.total_cmp(&b.eta_s));
        let Some((chosen, nearest)) = made.driver.zip(nearest) else {
            return;
        };
        let advantage_s =
            self.shares.credit_s(chosen, rules) - self.shares.credit_s(nearest.driver, rules);
        if advantage_s >= 1.0 && made.policy != Nearest::NAME {
            self.advantages.push_front((made.id, advantage_s));
            self.advantages.truncate(EXPLAINED_MAX);
        }
    }

    pub fn explain(&self, decision: DecisionId) -> Option<String> {
        let (_, seconds) = self.advantages.iter().find(|(id, _)| *id == decision)?;
        Some(format!(
            "Fair share: the chosen driver has earned less per hour online than the nearest one, and counted as {seconds:.0} s closer."
        ))
    }
}

#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "no other event ends a driver's turn"
)]
fn refusing_driver(event: &Event) -> Option<&str> {
    match event {
        Event::OfferDeclined(declined) => Some(&declined.driver),
        Event::OfferExpired(expired) if expired.operator.is_empty() => Some(&expired.driver),
        Event::Released(released) if released.operator.is_empty() => Some(&released.driver),
        _ => None,
    }
}

/// Reads the saved shares, once after each take-over.
pub(crate) async fn restore(state: &CityState, trips: &Trips) -> anyhow::Result<()> {
    if !state.is_owned() || state.fairness.lock().is_restored {
        return Ok(());
    }
    let saved = trips.fair_shares(state.id.as_str()).await?;
    let mut fairness = state.fairness.lock();
    if !std::mem::replace(&mut fairness.is_restored, true)
        && let Ok(saved_at) = timestamp(saved.save_time, "save_time")
    {
        let deficits = saved
            .deficits
            .iter()
            .filter_map(|it| Some((DriverId::from_name(&it.driver).ok()?, it.rides.into())));
        fairness.shares.restore(deficits, saved_at);
    }
    Ok(())
}

pub(crate) struct FairnessLoop {
    pub state: Arc<CityState>,
    pub clock: Clock,
    pub trips: Trips,
    pub location: LocationServiceClient<Channel>,
}

impl FairnessLoop {
    pub fn start(self, tasks: &Tasks) {
        let schedule = Schedule::every(DIVIDE_EVERY).on(&self.clock).delayed();
        tasks.every("fairness", schedule, self);
    }

    async fn divide_and_save(&self) -> anyhow::Result<()> {
        let state = &self.state;
        restore(state, &self.trips).await?;
        if !state.is_owned() || !state.fairness.lock().shares.has_undivided() {
            return Ok(());
        }
        let mut online = fleet::online(state, &self.location)
            .await
            .context("location")?;
        let now = self.clock.now();
        // A ride can lead out of the area, or into a dead spot.
        online.extend(
            state
                .with_trips(|trips| trips.busy(now))
                .unwrap_or_default(),
        );
        state
            .fairness
            .lock()
            .shares
            .divide(&Vec::from_iter(online), now);
        let mut deficits: Vec<_> = state.fairness.lock().shares.deficits().collect();
        deficits.sort_unstable_by(|(_, a), (_, b)| b.abs().total_cmp(&a.abs()));
        let request = SaveFairSharesRequest {
            city: state.id.to_string(),
            save_time: Some(to_timestamp(now)),
            deficits: deficits
                .into_iter()
                .take(SAVED_MAX)
                .map(|(driver, rides)| EarningsDeficit {
                    driver: driver.name(),
                    rides: rides as f32,
                })
                .collect(),
        };
        Ok(self.trips.save_fair_shares(request).await?)
    }
}

impl Periodic for FairnessLoop {
    async fn run_once(&mut self) {
        if let Err(error) = self.divide_and_save().await {
            tracing::warn!(city = %self.state.id, error = format!("{error:#}"), "cannot update the drivers' fair shares; retrying in a minute");
        }
    }
}
