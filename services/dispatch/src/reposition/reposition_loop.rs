//! The repositioning loop of a city: updates the suggestions with the drivers' positions, plans at
//! intervals, and publishes the changes.
//!
//! Invariant: no driver gets a suggestion before the active trips and the drivers' positions are
//! loaded, or after they got a trip during the planning.

use std::{collections::HashSet, sync::Arc, time::Duration};

use chrono::TimeDelta;
use hexcab_bus::Outgoing;
use hexcab_chassis::{Clock, client::Channel};
use hexcab_cities::{Forecast, current::Followed};
use hexcab_market::{suggestion::Suggestion, suggestion_registry::SuggestionEvent};
use hexcab_proto::location::v1::location_service_client::LocationServiceClient;
use hexcab_telemetry::metrics::{Counter, Gauge, Histogram, KeyValue};
use hexcab_types::{DriverId, Timestamp};
use tokio::{sync::mpsc, time::Instant};
use tokio_util::sync::CancellationToken;

use super::{CitySnapshot, Disabled, Repositioning, fleet::Fleet};
use crate::{city_state::CityState, wire::suggestion as wire};

static SUGGESTIONS: Counter = Counter::new(
    "hexcab.dispatch.suggestions",
    "{suggestion}",
    "suggestions to idle drivers where to wait, by city",
);
static ENDED: Counter = Counter::new(
    "hexcab.dispatch.suggestions.ended",
    "{suggestion}",
    "ended suggestions, by city, how they ended, and whether they were followed",
);
static FOLLOW_SHARE: Gauge = Gauge::new(
    "hexcab.dispatch.follow_share",
    "1",
    "the share of suggestions that drivers follow, by city: as measured, and as assumed by the plan",
);
static PLANS: Histogram = Histogram::new(
    "hexcab.dispatch.reposition.duration",
    "s",
    "duration of a plan where idle drivers should wait, by city",
);

/// Interval between updates with the drivers' positions, city clock.
const UPDATE_INTERVAL: Duration = Duration::from_secs(5);
/// Interval at which a city without repositioning looks for rules and a forecast, real time.
const ENABLED_CHECK_INTERVAL: Duration = Duration::from_secs(5);

pub struct RepositionLoop {
    state: Arc<CityState>,
    clock: Clock,
    location: LocationServiceClient<Channel>,
    publish: mpsc::Sender<Outgoing>,
    fleet: Fleet,
    forecast: Followed<Option<Forecast>>,
}

impl RepositionLoop {
    /// Creates the loop. Suggestions are sent to `publish`, and are dropped when it is full.
    pub fn new(
        state: Arc<CityState>,
        clock: Clock,
        location: LocationServiceClient<Channel>,
        publish: mpsc::Sender<Outgoing>,
        forecast: Followed<Option<Forecast>>,
    ) -> Self {
        Self {
            state,
            clock,
            location,
            publish,
            fleet: Fleet::default(),
            forecast,
        }
    }

    /// Runs until shutdown. It takes over a changed forecast, and starts to reposition when the
    /// city gets what that needs.
    ///
    /// # Errors
    /// Fails when the planning panics, which is a bug.
    pub async fn run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        let work = async {
            let on = self.until_enabled().await;
            tokio::select! {
                () = self.fleet.watch(&self.state, &self.location) => Ok(()),
                ended = self.run_loop(on) => ended,
            }
        };
        shutdown.run_until_cancelled(work).await.unwrap_or(Ok(()))
    }

    async fn until_enabled(&self) -> &Repositioning {
        match self.state.current_repositioning() {
            Ok(on) => return on,
            Err(why) => tracing::info!(city = %self.state.id, %why, "repositioning is disabled"),
        }
        let forecast = &self.forecast;
        loop {
            tokio::time::sleep(ENABLED_CHECK_INTERVAL).await;
            let rules = self.state.rules();
            if rules.city.reposition.is_none() {
                continue;
            }
            forecast.refresh().await;
            if let Ok(on) = Repositioning::new(&rules.city, Option::clone(&forecast.get())) {
                tracing::info!(city = %self.state.id, "repositioning is enabled");
                return self.state.switch_on(on);
            }
        }
    }

    async fn refresh_forecast(&self, on: &Repositioning) {
        let forecast = &self.forecast;
        let before = forecast.get();
        forecast.refresh().await;
        let after = forecast.get();
        if !Arc::ptr_eq(&before, &after) {
            on.replace_forecast(Option::clone(&after));
        }
    }

    async fn run_loop(&self, on: &Repositioning) -> anyhow::Result<()> {
        let every = TimeDelta::seconds(on.rules.every_s.into());
        let mut planned_at = Timestamp::MIN_UTC;
        let mut updated_at = Timestamp::MIN_UTC;
        loop {
            tokio::select! {
                () = on.events_pending() => self.publish_events(on),
                () = self.clock.pause(updated_at, updated_at + UPDATE_INTERVAL) => {
                    let now = self.clock.now();
                    updated_at = now;
                    let is_due = !(planned_at..planned_at + every).contains(&now);
                    if self.update_positions(on, now) && is_due && self.plan(on, now).await? {
                        planned_at = now;
                    }
                    self.publish_events(on);
                }
            }
        }
    }

    /// Updates the suggestions with the drivers' positions. Returns false when the data for a plan
    /// is not loaded yet.
    fn update_positions(&self, on: &Repositioning, now: Timestamp) -> bool {
        if !self.state.is_rebuilt() {
            if !self.state.is_owned() {
                on.update_suggestions(|registry| registry.clear());
            }
            return false;
        }
        let Some(fleet) = self.fleet.all() else {
            return false;
        };
        let busy = self.busy(now);
        on.update_suggestions(|registry| {
            for driver in busy {
                registry.driver_engaged(driver, now);
            }
            registry.update_positions(now, |driver| {
                let cab = fleet.get(&driver).filter(|cab| !cab.is_offline)?;
                Some(cab.at)
            });
        });
        true
    }

    /// Creates a plan. Returns false when the drivers' positions are not loaded yet.
    async fn plan(&self, on: &Repositioning, now: Timestamp) -> anyhow::Result<bool> {
        self.refresh_forecast(on).await;
        let begun = Instant::now();
        let rules = self.state.rules();
        let max_age = TimeDelta::seconds(rules.city.dispatch.max_position_age_s.into());
        let Some(fleet) = self.fleet.all() else {
            return Ok(false);
        };
        let idle = fleet
            .iter()
            .filter(|(_, cab)| cab.is_idle(now, max_age))
            .map(|(driver, cab)| (*driver, cab.at))
            .collect();
        let busy = self.busy(now);
        let rides = self
            .state
            .with_trips(|trips| trips.rides())
            .unwrap_or_default();
        let state = self.state.clone();
        let was_off = on.off();
        let planned = tokio::task::spawn_blocking(move || {
            let Ok(on) = state.current_repositioning() else {
                return Ok(Vec::new());
            };
            on.plan(&CitySnapshot {
                at: now,
                city: &rules.city,
                road: state.road.as_ref(),
                idle,
                busy,
                rides,
            })
        });
        let city = [KeyValue::new("hexcab.city", self.state.id.to_string())];
        match planned.await? {
            Ok(suggestions) => self.add_suggestions(on, suggestions, now),
            Err(why) => self.log_disabled(&why, was_off.as_ref()),
        }
        PLANS.record(begun.elapsed().as_secs_f64(), &city);
        Ok(true)
    }

    fn add_suggestions(&self, on: &Repositioning, suggestions: Vec<Suggestion>, now: Timestamp) {
        let busy: HashSet<DriverId> = self.busy(now);
        on.update_suggestions(|registry| {
            for suggestion in suggestions {
                if !busy.contains(&suggestion.driver) {
                    registry.add(suggestion);
                }
            }
        });
        let (share, assumed) = on.read(|registry| (registry.share(), registry.assumed_share()));
        let kind = |kind: &'static str| {
            [
                KeyValue::new("hexcab.city", self.state.id.to_string()),
                KeyValue::new("hexcab.follow.share", kind),
            ]
        };
        FOLLOW_SHARE.set(assumed, &kind("assumed"));
        if share.total > 0.0 {
            FOLLOW_SHARE.set(share.followed / share.total, &kind("measured"));
        }
    }

    fn log_disabled(&self, why: &Disabled, before: Option<&Disabled>) {
        if before != Some(why) {
            tracing::warn!(city = %self.state.id, %why, "repositioning is disabled");
        }
    }

    fn busy(&self, now: Timestamp) -> HashSet<DriverId> {
        self.state
            .with_trips(|trips| trips.busy(now))
            .unwrap_or_default()
    }

    fn publish_events(&self, on: &Repositioning) {
        for event in on.take_events() {
            let city = KeyValue::new("hexcab.city", self.state.id.to_string());
            let event = match &event {
                SuggestionEvent::Made(record) => {
                    SUGGESTIONS.add(1, &[city]);
                    wire::made_event(&self.state.id, record)
                }
                SuggestionEvent::Ended(record) => {
                    let outcome = record.ended.map_or("", |(outcome, _)| outcome.as_str());
                    let followed = record.followed_at.is_some();
                    ENDED.add(
                        1,
                        &[
                            city,
                            KeyValue::new("hexcab.suggestion.outcome", outcome),
                            KeyValue::new("hexcab.suggestion.followed", followed),
                        ],
                    );
                    wire::ended_event(&self.state.id, record)
                }
            };
            if self.publish.try_send(event).is_err() {
                tracing::debug!("the event queue is full, dropping a suggestion event");
            }
        }
    }
}
