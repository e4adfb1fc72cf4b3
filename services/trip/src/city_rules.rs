//! The rules of the cities that this process serves. They follow the files of the cities.
//!
//! A trip keeps the price and the fees of its quote. Other rules, such as the length of an offer,
//! apply as they are when a command is executed.

use std::{sync::Arc, time::Duration};

use anyhow::Context as _;
use chrono::TimeDelta;
use hexcab_chassis::{Readiness, Tasks, config::state_directory};
use hexcab_cities::{AddCity, City, CurrentRules, FarePolicy, Journey, PerCity};
use hexcab_types::{BasisPoints, CityId, ProductId, Timestamp};

use crate::domain::{
    ExchangeRules, ExtraRule, ProductRules, Rules, StartCodeRule, Trip, TripLimit, TripLimits,
    order::shortage::Search, reassignment::exchange,
};

/// See [`Rules::idle_at_pickup`].
const IDLE_AT_PICKUP: TimeDelta = TimeDelta::minutes(15);
/// See [`Rules::late_after`].
const LATE_AFTER: TimeDelta = TimeDelta::minutes(2);
/// See [`Rules::ride_overdue`].
const RIDE_OVERDUE: TimeDelta = TimeDelta::hours(2);

/// What this service needs of a city's file.
#[derive(Debug)]
pub struct TripRules {
    products: ProductRules,
    /// The rules that do not depend on the product. Rules of tests have none.
    city: Option<CityTerms>,
}

#[derive(Debug, Clone)]
struct CityTerms {
    id: CityId,
    first_product: ProductId,
    /// How long an offer by text message is open. If other offers are open for longer, this does
    /// not matter.
    text_offer_ttl: TimeDelta,
    /// For the tax rates, which can depend on zones.
    city: Arc<City>,
}

/// The rules of all cities. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct CityRules(PerCity<CurrentRules<TripRules>>);

/// Adds cities to the rules, and follows their files.
pub struct CityAdder {
    pub rules: CityRules,
    pub tasks: Tasks,
    pub rules_in_use: Readiness,
}

impl AddCity for CityAdder {
    type Loaded = (CityId, CurrentRules<TripRules>);

    fn load(&self, folder_or_id: &str) -> anyhow::Result<Self::Loaded> {
        load(folder_or_id)
    }

    async fn start(&self, (id, rules): Self::Loaded) -> anyhow::Result<()> {
        rules.follow_in(&self.tasks, &self.rules_in_use);
        self.rules.0.add(id, rules);
        Ok(())
    }
}

fn load(folder_or_id: &str) -> anyhow::Result<(CityId, CurrentRules<TripRules>)> {
    let derive = |city| Ok(TripRules::new(&city));
    let rules = CurrentRules::load(folder_or_id, state_directory(), derive)?;
    let terms = rules.get().city.clone();
    Ok((terms.context("the city has no product")?.id, rules))
}

impl CityRules {
    /// Loads the rules of these cities once. A city is the name of a built-in one, or a folder.
    ///
    /// # Errors
    /// Fails when a city cannot be read.
    pub fn load(cities: &[String]) -> anyhow::Result<Self> {
        let rules = cities.iter().map(|name| load(name));
        Ok(Self(rules.collect::<anyhow::Result<_>>()?))
    }

    /// The rules of a product at this time, or `None` if this service does not serve it.
    pub fn get(&self, city: &CityId, product: &ProductId, now: Timestamp) -> Option<Rules> {
        self.0
            .values()
            .find_map(|rules| rules.get().products.get(city, product, now).cloned())
    }

    /// The rules of an existing trip. If the city does not offer its product, those of the city's
    /// first product apply, so that the trip can be completed.
    pub fn of_trip(&self, trip: &Trip, now: Timestamp) -> Option<Rules> {
        let city = &trip.order.city;
        let product = &trip.order.product;
        self.get(city, product, now)
            .or_else(|| self.get(city, &self.terms(city)?.first_product, now))
    }

    /// How long an offer by text message is open at least.
    pub fn text_offer_ttl(&self, city: &CityId) -> TimeDelta {
        self.terms(city)
            .map_or_else(TimeDelta::zero, |terms| terms.text_offer_ttl)
    }

    /// The tax rate of a ride that starts at this time. `None` for an immediate ride on the day of
    /// its order, whose quote has that rate.
    pub(crate) fn tax_rate(
        &self,
        trip: &Trip,
        started_at: Timestamp,
        distance_m: i32,
    ) -> Option<BasisPoints> {
        let order = &trip.order;
        let city = self.terms(&order.city)?.city;
        let is_same_day = city.local_time(trip.created_at).date == city.local_time(started_at).date;
        if is_same_day && order.pickup_time.is_none() {
            return None;
        }
        let journey = Journey {
            pickup_at: started_at,
            pickup: order.pickup,
            dropoff: order.dropoff,
            needs: &order.needs,
        };
        let prices = city.prices(city.product(&order.product)?, &journey, &order.journey);
        Some(prices.tax_rate(distance_m))
    }

    /// How dispatch searches, if the city rejects orders in a shortage.
    pub(crate) fn limited_search(&self, city: &CityId) -> Option<Search> {
        let city = self.terms(city)?.city;
        city.trip.reject_in_shortage.then(|| Search {
            lasts: Duration::from_secs(city.dispatch.request_ttl_s.into()),
            radius_m: city.dispatch.radius_m.into(),
        })
    }

    fn terms(&self, city: &CityId) -> Option<CityTerms> {
        self.0.get(city.as_str())?.get().city.clone()
    }
}

/// Rules that never change, for tests.
impl From<ProductRules> for CityRules {
    fn from(products: ProductRules) -> Self {
        let rules = TripRules {
            products,
            city: None,
        };
        Self(PerCity::from_iter([("", rules.into())]))
    }
}

impl TripRules {
    fn new(city: &City) -> Self {
        let mut products = ProductRules::default();
        for product in &city.products {
            for (from, fare) in city.fares_over_time(product) {
                let id = city.id.clone();
                let product = product.id.clone();
                products.add(id, product, from, product_rules(city, &fare));
            }
        }
        let first = city.products.first();
        Self {
            products,
            city: first.map(|first| CityTerms {
                id: city.id.clone(),
                first_product: first.id.clone(),
                city: Arc::new(city.clone()),
                text_offer_ttl: TimeDelta::seconds(city.dispatch.text_offer_ttl_s.into()),
            }),
        }
    }
}

fn product_rules(city: &City, fare: &FarePolicy) -> Rules {
    Rules {
        offer_ttl: TimeDelta::seconds(city.dispatch.offer_ttl_s.into()),
        request_ttl: TimeDelta::seconds(city.dispatch.request_ttl_s.into()),
        pickup_geofence_m: city.trip.pickup_geofence_m.into(),
        free_cancellation: TimeDelta::seconds(fare.free_cancellation_s.into()),
        schedule_lead: TimeDelta::seconds(city.trip.schedule_lead_s.into()),
        schedule_ahead: TimeDelta::seconds(city.trip.schedule_ahead_s.into()),
        pickup_timeout_min: TimeDelta::seconds(city.trip.stall_min_s.into()),
        no_show_after: TimeDelta::seconds(city.trip.no_show_after_s.into()),
        idle_at_pickup: IDLE_AT_PICKUP,
        late_after: LATE_AFTER,
        ride_overdue: RIDE_OVERDUE,
        waiting_free: TimeDelta::seconds(fare.waiting_free_s.into()),
        waiting_per_minute_minor: fare.waiting_per_minute_minor,
        driver_share: fare.driver_share,
        cash: city.trip.cash,
        terminal: city.trip.terminal,
        cash_step_minor: city.trip.cash_step_minor,
        extras: city.extras.iter().map(extra_rule).collect(),
        start_code: match city.trip.start_code {
            hexcab_cities::StartCodeRule::Always => StartCodeRule::Always,
            hexcab_cities::StartCodeRule::App => StartCodeRule::App,
            hexcab_cities::StartCodeRule::Never => StartCodeRule::Never,
        },
        street_rides: city.trip.street_rides,
        limits: trip_limits(&city.trip),
        exchange: exchange_rules(city),
    }
}

fn trip_limits(rules: &hexcab_cities::TripRules) -> TripLimits {
    TripLimits {
        rider: TripLimit {
            open: rules.rider_open_max,
            booked: rules.rider_booked_max,
        },
        office: TripLimit {
            open: rules.office_open_max.max(rules.rider_open_max),
            booked: rules.office_booked_max.max(rules.rider_booked_max),
        },
    }
}

fn extra_rule(extra: &hexcab_cities::Extra) -> ExtraRule {
    ExtraRule {
        kind: extra.id.clone(),
        label: extra.name.clone(),
        max_minor: extra.max_minor,
    }
}

fn exchange_rules(city: &City) -> ExchangeRules {
    let rules = &city.dispatch.exchange;
    ExchangeRules {
        enabled: rules.on,
        allows_takeover: rules.takeover,
        min_pickup_eta: TimeDelta::seconds(rules.until_s.into()),
        compensation_lost_minor: rules.lost_minor,
        compensation_swap_minor: rules.turned_minor,
        max_per_trip: Some(exchange::PER_TRIP_MAX),
    }
}
