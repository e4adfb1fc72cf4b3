//! Sends an exchange that its drivers have accepted to the trip service.
//!
//! - The exchange was made: the state is updated at once, before the events arrive.
//! - A trip has changed: all its trips are looked up, and the next window uses their new state.
//! - Another refusal: all its trips are looked up, and those with a driver are excluded from
//!   exchanges for a while. The same exchange would be refused again, and an open request in it
//!   gets an ordinary offer in the meantime.
//! - Unknown result, or an invalid response: all its trips are looked up before they are in a
//!   window again.
//!
//! Invariant: the decision about each trip is stored before the exchange is sent. An exchange is
//! never split.

use std::sync::Arc;

use hexcab_chassis::crash;
use hexcab_market::window::{exchanges::PlannedExchange, plan::RequestPlan};
use hexcab_proto::trip::v1::{ExchangeLeg, ExchangeTripsRequest, Trip};
use hexcab_telemetry::metrics::{Counter, KeyValue};
use hexcab_types::{DecisionId, DriverId};
use tracing::{Instrument as _, Span};

use super::{Window, trip_response::TripResponse};
use crate::{
    domain::{Decision, swap_offers::Swap},
    resync,
    wire::{self, round_to_i32},
};

static EXCHANGES: Counter = Counter::new(
    "hexcab.dispatch.exchanges",
    "{exchange}",
    "swaps that dispatch sent to the trip service, by city and result",
);

impl Window<'_> {
    /// Stores and publishes the decisions, and sends the exchange.
    pub(super) async fn exchange(&self, swap: Swap) {
        let exchange = swap.exchange;
        let mut legs = Vec::new();
        for (leg, decision) in exchange.legs.iter().zip(swap.decisions) {
            let decision = Arc::new(Decision {
                at: self.now,
                ..decision
            });
            self.state.record(decision.clone());
            self.publish(&decision, leg.request.context.clone());
            legs.extend(to_proto(leg, decision.id));
        }
        let request = ExchangeTripsRequest {
            request_id: exchange.id.uuid().to_string(),
            exchange: exchange.id.name(),
            legs,
        };
        crash::point("dispatch.exchange.decided");
        let answer = self
            .run
            .trips
            .exchange(&request)
            .instrument(self.exchange_span(&exchange))
            .await;
        let response = TripResponse::new(answer);
        let city = KeyValue::new("hexcab.city", self.state.id.to_string());
        let outcome = KeyValue::new("hexcab.exchange.outcome", response.name().to_owned());
        EXCHANGES.add(1, &[city, outcome]);
        self.handle_exchange_response(&exchange, response).await;
    }

    async fn handle_exchange_response(
        &self,
        exchange: &PlannedExchange,
        response: TripResponse<Vec<Trip>>,
    ) {
        let legs = &exchange.legs;
        tracing::debug!(exchange = %exchange.id, response = response.name(), "the trip service responded to an exchange");
        match response {
            TripResponse::Made(after) => self.apply_exchanged(exchange, &after),
            TripResponse::Stale(_) => {
                self.look_up_all(legs).await;
            }
            TripResponse::DriverBusy => {
                let now = self.run.clock.now();
                for driver in legs.iter().filter_map(new_driver) {
                    self.state.on_driver_busy(driver, now);
                }
                self.exclude_refused(legs).await;
            }
            TripResponse::Refused(_) | TripResponse::DriverExcluded => {
                self.exclude_refused(legs).await
            }
            TripResponse::Unknown(status) => {
                tracing::warn!(exchange = %exchange.id, code = ?status.code(), error = status.message(), "the result of an exchange is unknown, looking up its trips");
                self.state
                    .with_trips(|trips| trips.mark_exchange_unknown(legs));
            }
        }
    }

    fn apply_exchanged(&self, exchange: &PlannedExchange, after: &[Trip]) {
        for trip in after {
            match wire::trip_update(trip) {
                Ok(update) => self.state.on_answer(update),
                Err(error) => {
                    tracing::error!(trip = trip.name, %error, "cannot read a trip in the response to an exchange");
                    self.state
                        .with_trips(|trips| trips.mark_exchange_unknown(&exchange.legs));
                }
            }
        }
    }

    /// Looks up the trips, and excludes them from exchanges for a while if none has changed.
    async fn exclude_refused(&self, legs: &[RequestPlan]) {
        self.look_up_all(legs).await;
        let now = self.run.clock.now();
        self.state
            .with_trips(|trips| trips.exclude_refused(legs, now));
    }

    async fn look_up_all(&self, legs: &[RequestPlan]) {
        let trips = legs.iter().map(|leg| leg.request.trip).collect();
        let asked = resync::look_up(self.state, &self.run.trips, trips).await;
        if asked.failure.is_some() {
            self.state
                .with_trips(|trips| trips.mark_exchange_unknown(legs));
        }
    }

    /// The policy of an exchange. All its trips have the same one.
    fn exchanging_policy(&self, legs: &[RequestPlan]) -> &'static str {
        legs.first().map_or("", |leg| {
            self.rules.policies.for_request(&leg.request).name()
        })
    }

    /// The span of an exchange, in the trace of the first ride that has one, with links to the
    /// others.
    fn exchange_span(&self, exchange: &PlannedExchange) -> Span {
        let mut contexts = exchange
            .legs
            .iter()
            .filter_map(|leg| leg.request.context.as_deref());
        let Some(first) = contexts.next() else {
            return Span::none();
        };
        let span = tracing::info_span!(
            parent: None,
            "dispatch.exchange",
            hexcab.city = %self.state.id,
            hexcab.exchange.id = %exchange.id,
            hexcab.exchange.trips = exchange.legs.len(),
            hexcab.exchange.saved_ms = exchange.saved_ms,
            hexcab.dispatch.window = self.number,
            hexcab.dispatch.policy = self.exchanging_policy(&exchange.legs),
        );
        hexcab_telemetry::set_parent(&span, first);
        for context in contexts {
            hexcab_telemetry::add_link(&span, context);
        }
        span
    }
}

/// Converts a trip of an exchange to protobuf.
fn to_proto(leg: &RequestPlan, decision: DecisionId) -> Option<ExchangeLeg> {
    let chosen = leg.chosen?;
    let held_eta_s = leg.held.and_then(|held| {
        let own = leg.considered.iter().find(|it| it.driver == held)?;
        Some(round_to_i32(own.eta_s))
    });
    Some(ExchangeLeg {
        trip: leg.request.trip.name(),
        version: leg.request.version,
        held_driver: leg.held.map(DriverId::name).unwrap_or_default(),
        held_eta_s: held_eta_s.unwrap_or_default(),
        driver: chosen.driver.name(),
        decision: decision.name(),
        pickup_eta_s: round_to_i32(chosen.eta_s),
        pickup_distance_m: round_to_i32(chosen.distance_m),
    })
}

/// The driver who would take over the trip. The trip service may have refused only one of these
/// drivers as busy. Excluding the others for a few seconds costs little.
fn new_driver(leg: &RequestPlan) -> Option<DriverId> {
    leg.chosen.map(|chosen| chosen.driver)
}
