//! Suggests to idle drivers of a city where requests are more likely.
//!
//! - [`Repositioning`]: the rules, the forecast, the suggestions and the costs of the zones
//! - [`fleet`]: the positions of the drivers, from location; [`reposition_loop`]: the loop that
//!   plans and publishes
//!
//! Repositioning is disabled when the city has no rules or no forecast for it, and while the
//! forecast includes data of the current day. The log and the city's status tell the reason.
//!
//! Invariants: no lock is held across an `await`. The policy is the same one that `hexcab evaluate`
//! tests.

pub mod fleet;
pub mod reposition_loop;

use std::{collections::HashMap, sync::Arc};

use chrono::{NaiveDate, TimeDelta};
use hexcab_cities::{
    City, Forecast, Rates, RepositionRules,
    forecast::{day_of, day_time},
};
use hexcab_market::{
    moves::{self, PlanInput, SuggestionPlan, SuggestionTerms},
    rides::Ride,
    suggestion::Suggestion,
    suggestion_registry::{RepositionStatus, SuggestionEvent, SuggestionRegistry},
    zone_map::{ZoneCosts, ZoneMap},
};
use hexcab_matching::reposition::{Reposition, Travel, reposition};
use hexcab_road::{HourOfWeek, RoadTimes};
use hexcab_types::{DriverId, Point, Timestamp};
use parking_lot::Mutex;
use tokio::sync::Notify;
use uuid::Uuid;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Disabled {
    /// The city's rules have no section for it.
    #[error("the city's rules have no [reposition]")]
    NoRules,
    #[error("the city's rules disable both suggestions and place values")]
    SwitchedOff,
    #[error("there is no forecast: add forecast.json to the city's directory or set `forecast`")]
    NoForecast,
    /// The forecast includes data of the current day or later.
    #[error("{0}")]
    NotPast(String),
}

/// The repositioning of a city. See the module.
pub struct Repositioning {
    pub rules: RepositionRules,
    policy: Box<dyn Reposition>,
    /// `None` after the forecast was removed.
    zone_map: Mutex<Option<Arc<ZoneMap>>>,
    registry: Mutex<SuggestionRegistry>,
    costs: Mutex<Option<Arc<ZoneCosts>>>,
    rates: Mutex<Option<(NaiveDate, Arc<Rates>)>>,
    travel: Mutex<Option<(HourOfWeek, Arc<Travel>)>>,
    off: Mutex<Option<Disabled>>,
    pending: Notify,
}

/// The current state of a city, as input for a plan.
pub struct CitySnapshot<'a> {
    /// The current time, city clock.
    pub at: Timestamp,
    pub city: &'a City,
    pub road: &'a dyn RoadTimes,
    /// Drivers whose apps report that they are free.
    pub idle: HashMap<DriverId, Point>,
    /// Drivers who have a trip or an offer.
    pub busy: std::collections::HashSet<DriverId>,
    pub rides: Vec<Ride>,
}

impl Repositioning {
    /// Creates the repositioning with the city's rules and a forecast.
    ///
    /// # Errors
    /// Why repositioning is disabled.
    pub fn new(city: &City, forecast: Option<Forecast>) -> Result<Self, Disabled> {
        let rules = enabled_rules(city)?.clone();
        let forecast = forecast.ok_or(Disabled::NoForecast)?;
        let options = hexcab_market::options::repositioning(&rules);
        let policy = reposition(rules.policy.as_str(), options)
            .expect("the city's rules were validated when they were loaded");
        Ok(Self {
            registry: Mutex::new(SuggestionRegistry::new(rules.clone())),
            rules,
            policy,
            zone_map: Mutex::new(Some(Arc::new(ZoneMap::new(forecast)))),
            costs: Mutex::default(),
            rates: Mutex::default(),
            travel: Mutex::default(),
            off: Mutex::default(),
            pending: Notify::new(),
        })
    }

    /// Continues with another forecast. Open suggestions and the measured share of followed ones
    /// stay. No plan may run meanwhile.
    pub(crate) fn replace_forecast(&self, forecast: Option<Forecast>) {
        let zone_map = forecast.map(|forecast| Arc::new(ZoneMap::new(forecast)));
        if let Some(zones) = &zone_map {
            self.registry.lock().renumber_zones(|at| zones.zone_of(at));
        }
        *self.zone_map.lock() = zone_map;
        *self.rates.lock() = None;
        *self.travel.lock() = None;
    }

    pub fn policy(&self) -> &'static str {
        self.policy.name()
    }

    /// Changes the suggestions, and wakes the loop that publishes the changes.
    pub fn update_suggestions<T>(&self, work: impl FnOnce(&mut SuggestionRegistry) -> T) -> T {
        let done = work(&mut self.registry.lock());
        self.pending.notify_one();
        done
    }

    pub fn take_events(&self) -> Vec<SuggestionEvent> {
        self.registry.lock().take_events()
    }

    pub fn read<T>(&self, look: impl FnOnce(&SuggestionRegistry) -> T) -> T {
        look(&self.registry.lock())
    }

    /// Waits until there may be changes to publish.
    pub async fn events_pending(&self) {
        self.pending.notified().await;
    }

    /// The costs of the zones for the matching policy; `None` when the rules disable them, or
    /// before the first plan.
    pub fn zone_costs(&self) -> Option<Arc<ZoneCosts>> {
        self.costs.lock().clone()
    }

    /// Why repositioning is disabled now.
    pub fn off(&self) -> Option<Disabled> {
        self.off.lock().clone()
    }

    /// Creates a plan: stores the costs of the zones, and returns the suggestions. This is
    /// CPU-bound, so do not call it on an async thread.
    ///
    /// # Errors
    /// Fails when the rules or the forecast were removed, or when the forecast includes data of
    /// this day or later.
    pub fn plan(&self, now: &CitySnapshot<'_>) -> Result<Vec<Suggestion>, Disabled> {
        let planned = self.try_plan(now);
        *self.off.lock() = planned.as_ref().err().cloned();
        if planned.is_err() {
            *self.costs.lock() = None;
        }
        planned
    }

    fn try_plan(&self, now: &CitySnapshot<'_>) -> Result<Vec<Suggestion>, Disabled> {
        let switches = enabled_rules(now.city)?;
        let zone_map = self.zone_map.lock().clone().ok_or(Disabled::NoForecast)?;
        let (rates, day_ms) = self.rates(&zone_map, now.city, now.at)?;
        let travel = self.travel(&zone_map, now.road, now.city.hour_of_week(now.at));
        let (idle, share) = self.read(|registry| {
            let idle = now.idle.iter();
            let with = |(driver, at): (&DriverId, &Point)| {
                (*driver, (*at, registry.reposition_status(*driver, now.at)))
            };
            let idle: HashMap<DriverId, (Point, RepositionStatus)> = idle.map(with).collect();
            (idle, registry.assumed_share())
        });
        let input = PlanInput {
            policy: self.policy.as_ref(),
            zone_map: &zone_map,
            travel: &travel,
            rates: rates.at(day_ms),
            idle,
            busy: &now.busy,
            rides: &now.rides,
            boarding: TimeDelta::seconds(now.city.trip.boarding_s.into()),
        };
        let SuggestionPlan {
            drafts,
            place_cost_s,
        } = moves::plan(&input, now.at);
        *self.costs.lock() = switches.place_values.then(|| {
            Arc::new(ZoneCosts {
                zone_map,
                cost_s: place_cost_s,
            })
        });
        if !switches.suggestions {
            return Ok(Vec::new());
        }
        let terms = SuggestionTerms::new(self.policy.as_ref(), &self.rules, share, now.at);
        Ok(drafts
            .into_iter()
            .map(|draft| terms.apply(draft, Uuid::now_v7()))
            .collect())
    }

    fn rates(
        &self,
        zone_map: &ZoneMap,
        city: &City,
        at: Timestamp,
    ) -> Result<(Arc<Rates>, i64), Disabled> {
        let day = day_of(city, at);
        let begun = day_time(city, day).map_or(at, |time| time.start);
        let ms = (at - begun).num_milliseconds();
        let mut known = self.rates.lock();
        if let Some((of, rates)) = &*known
            && *of == day
        {
            return Ok((rates.clone(), ms));
        }
        let rates = zone_map
            .rates(day)
            .map_err(|error| Disabled::NotPast(error.to_string()));
        let rates = Arc::new(rates?);
        *known = Some((day, rates.clone()));
        Ok((rates, ms))
    }

    fn travel(&self, zone_map: &ZoneMap, road: &dyn RoadTimes, hour: HourOfWeek) -> Arc<Travel> {
        let mut known = self.travel.lock();
        match &*known {
            Some((of, travel)) if *of == hour => travel.clone(),
            Some(_) | None => {
                let travel = Arc::new(zone_map.travel(road, hour));
                *known = Some((hour, travel.clone()));
                travel
            }
        }
    }
}

fn enabled_rules(city: &City) -> Result<&RepositionRules, Disabled> {
    let rules = city.reposition.as_ref().ok_or(Disabled::NoRules)?;
    if rules.suggestions || rules.place_values {
        Ok(rules)
    } else {
        Err(Disabled::SwitchedOff)
    }
}
