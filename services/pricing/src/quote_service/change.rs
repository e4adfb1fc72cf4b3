//! Prices a change of a trip from its former quotes, by the rules of `domain::change`. Such a quote
//! is no demand, because its rider already has a trip.

use std::borrow::Cow;

use chrono::TimeDelta;
use hexcab_cities::City;
use hexcab_road::Leg;
use hexcab_types::QuoteId;
use uuid::Uuid;

use super::{Pricing, QuoteError, QuoteService, SignedQuote};
use crate::{
    city_state::CityState,
    domain::{
        change::{AgreedPrice, Basis, Change},
        quote::{NewDestination, Quote, QuoteRequest, Refusal, RouteEnd},
        way::Way,
    },
};

impl QuoteService {
    pub(crate) async fn destination_change(
        &self,
        new: &NewDestination,
    ) -> Result<Change, QuoteError> {
        Ok(Change {
            ride: self.stored(new.replaces).await?.request_for(new)?,
            agreed_price: AgreedPrice::AsBefore,
            keeps_time: true,
            car: new.via,
            passed_stops: None,
        })
    }

    /// Repeating a request returns the same quote, even if the car has moved.
    pub(crate) async fn quote_change(
        &self,
        former: QuoteId,
        mut change: Change,
    ) -> Result<SignedQuote, QuoteError> {
        change.ride = self.at_meeting_points(change.ride);
        let mut history = self.store.quote_history(former).await?;
        history.retain(|quote| {
            quote.request.rider == change.ride.rider && quote.request.city == change.ride.city
        });
        let stored = match self.store.quote_by_request(change.ride.id).await? {
            Some(known) => {
                // The trip can have this quote by now, and the token must be that of the first request.
                history = self
                    .store
                    .quote_history(known.id)
                    .await?
                    .into_iter()
                    .skip(1)
                    .collect();
                known
            }
            None => {
                let quote = self.price_change(&history, &change).await?;
                self.store.insert_changed_quote(&quote, former).await?
            }
        };
        // The terms follow from the history, and are no part of what was asked.
        let mut asked = QuoteRequest {
            price_terms: stored.request.price_terms.clone(),
            ..change.ride
        };
        if let AgreedPrice::Set(price) = change.agreed_price {
            asked.price_terms.agreed_price = Some(price);
        }
        self.sign(stored.answer(&asked)?, history.first())
    }

    async fn price_change(&self, history: &[Quote], change: &Change) -> Result<Quote, QuoteError> {
        let city_state = self.city_state(&change.ride)?;
        let now = self.clock.now();
        // The quotes of a trip can have been deleted, or be missing after a restore.
        if history.is_empty() {
            return Ok(self.price_now(city_state, &change.ride).await?.0);
        }
        let rules = city_state.rules();
        let (ride, basis) = change.basis(history, now);
        if ride.replaces.is_some() {
            check_new_stops(&rules.city, &ride, &history[0])?;
        } else if !change.keeps_time {
            ride.begins(&rules.city, now)?;
        }
        match basis {
            Basis::Present => Ok(self.price_now(city_state, &ride).await?.0),
            Basis::SameTerms(terms) => {
                self.price_by_terms(city_state, ride, terms, &history[0], change)
                    .await
            }
            Basis::SameRide(same) => {
                ride.check(&rules.city)?;
                Ok(Quote {
                    id: Uuid::now_v7().into(),
                    request: ride,
                    created_at: now,
                    expires_at: now + TimeDelta::seconds(rules.city.quote_ttl_s.into()),
                    traceparent: hexcab_telemetry::current_traceparent(),
                    ..same.clone()
                })
            }
        }
    }

    async fn price_by_terms(
        &self,
        city_state: &CityState,
        ride: QuoteRequest,
        terms: &Quote,
        present: &Quote,
        change: &Change,
    ) -> Result<Quote, QuoteError> {
        let rules = city_state.rules();
        let now = self.clock.now();
        let present_version = rules.fare_version(&self.store, now).await?;
        let earlier_city = if terms.fare_version == present_version {
            None
        } else {
            self.store
                .with_fares_of(&rules.city, terms.fare_version)
                .await?
        };
        let fare_version = earlier_city
            .as_ref()
            .map_or(present_version, |_| terms.fare_version);
        let city = earlier_city.map_or(Cow::Borrowed(&rules.city), Cow::Owned);
        let pricing = Pricing {
            city: &city,
            fare_version,
            roads: city_state.roads.as_ref(),
            surge: (terms.surge, terms.snapshot),
            tariff_time: terms.tariff_time,
            now,
        };
        // Snapped to the street, because a route cannot begin elsewhere.
        let vias = present.vias_with(change.car.map(|car| city_state.roads.kerb(car)));
        let way = if vias.is_empty() && terms.request.places().eq(ride.places()) {
            ride.check(&city)?;
            quoted_way(&city, terms)
        } else {
            pricing.way(
                &ride,
                &vias,
                change.passed_stops.filter(|_| change.car.is_some()),
            )?
        };
        pricing.quote(ride, way, vias)
    }
}

/// The drive of a quote. Routing it again could change the price, because the city learns its times.
fn quoted_way(city: &City, quote: &Quote) -> Way {
    let driving_s =
        f64::from(quote.duration_s - quote.request.waiting_s()) - f64::from(city.trip.boarding_s);
    Way {
        leg: Leg {
            seconds: driving_s.max(0.0),
            metres: quote.distance_m.into(),
        },
        is_detour: false,
    }
}

/// The stops that were ordered were accepted with the rules of the order.
fn check_new_stops(city: &City, ride: &QuoteRequest, present: &Quote) -> Result<(), Refusal> {
    let mut added = ride
        .journey
        .stops
        .iter()
        .filter(|stop| !present.request.journey.stops.contains(stop));
    if added.all(|stop| city.drives_to(ride.pickup, stop.point)) {
        return Ok(());
    }
    Err(Refusal::OutOfServiceArea(RouteEnd::Stop, ride.city.clone()))
}
