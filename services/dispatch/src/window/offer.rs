//! Sends the offers of a window to the trip service.
//!
//! - The offer was made: the state is updated at once, before the event arrives.
//! - DRIVER_BUSY: the driver is excluded for a while, and the request is in the next window.
//! - Another refusal: the trip is looked up. If it has not changed, it is excluded for a while.
//! - Unknown result: the trip is looked up before it is in a window again.

use futures::{StreamExt as _, stream};
use hexcab_chassis::crash;
use hexcab_market::window::{
    Request,
    plan::{ChosenDriver, RequestPlan},
};
use hexcab_proto::trip::v1::{OfferTripRequest, Trip};
use hexcab_telemetry::metrics::{Counter, KeyValue};
use tracing::{Instrument as _, Span, field::Empty};

use super::{PlanReasons, Window, trip_response::TripResponse};
use crate::{
    domain::{Decision, offer_request_id},
    peers::CallResults,
    resync,
    wire::{self, round_to_i32},
};

static OFFERS: Counter = Counter::new(
    "hexcab.dispatch.offers",
    "{offer}",
    "offers that dispatch sent to the trip service, by city and result",
);

const OFFERS_AT_ONCE: usize = 32;

impl Window<'_> {
    /// Stores and publishes all decisions, and sends the offers.
    pub(super) async fn offer_all(
        &self,
        planned: Vec<RequestPlan>,
        reasons: &PlanReasons,
    ) -> CallResults {
        stream::iter(planned)
            .map(|planned| self.handle_plan(planned, reasons))
            .buffer_unordered(OFFERS_AT_ONCE)
            .fold(CallResults::default(), async |all, results| {
                all.and(results)
            })
            .await
    }

    async fn handle_plan(&self, planned: RequestPlan, reasons: &PlanReasons) -> CallResults {
        let (decision, new) = self.decide(&planned, reasons);
        let Some(chosen) = planned.chosen else {
            if new {
                self.publish(&decision, planned.request.context.clone());
            }
            return CallResults::default();
        };
        let span = self.span(&planned, &decision, &chosen);
        let context =
            hexcab_telemetry::traceparent_of(&span).or_else(|| planned.request.context.clone());
        self.publish(&decision, context);
        crash::point("dispatch.decided");
        self.offer(&planned.request, &decision, &chosen)
            .instrument(span)
            .await
    }

    async fn offer(
        &self,
        request: &Request,
        decision: &Decision,
        chosen: &ChosenDriver,
    ) -> CallResults {
        let offer = OfferTripRequest {
            name: request.trip.name(),
            // The id follows from the decision, so a repeated call cannot make a second offer.
            request_id: offer_request_id(request.trip, request.version, decision.id).to_string(),
            driver: chosen.driver.name(),
            version: request.version,
            decision: decision.id.name(),
            pickup_eta_s: round_to_i32(chosen.eta_s),
            pickup_distance_m: round_to_i32(chosen.distance_m),
        };
        let response = TripResponse::new(self.run.trips.offer(&offer).await);
        crash::point("dispatch.offered");
        Span::current().record("hexcab.offer.outcome", response.name());
        let city = KeyValue::new("hexcab.city", self.state.id.to_string());
        let outcome = KeyValue::new("hexcab.offer.outcome", response.name().to_owned());
        OFFERS.add(1, &[city, outcome]);
        self.handle_response(request, chosen, response).await
    }

    async fn handle_response(
        &self,
        request: &Request,
        chosen: &ChosenDriver,
        response: TripResponse<Trip>,
    ) -> CallResults {
        let now = self.run.clock.now();
        match response {
            TripResponse::Made(trip) => {
                match wire::trip_update(&trip) {
                    Ok(update) => self.state.on_answer(update),
                    Err(error) => {
                        tracing::error!(trip = %request.trip, %error, "cannot read the trip in the response to an offer");
                        self.doubt(request);
                    }
                }
                CallResults::answer()
            }
            TripResponse::DriverBusy => {
                self.state.on_driver_busy(chosen.driver, now);
                CallResults::answer()
            }
            TripResponse::DriverExcluded => {
                self.state.with_trips(|trips| {
                    trips.exclude_pair(request.trip, request.version, chosen.driver);
                });
                CallResults::answer()
            }
            TripResponse::Stale(reason) | TripResponse::Refused(reason) => {
                tracing::debug!(trip = %request.trip, reason, "the trip service refused an offer");
                self.look_up(request).await;
                CallResults::answer()
            }
            TripResponse::Unknown(status) => {
                tracing::warn!(trip = %request.trip, code = ?status.code(), error = status.message(), "the result of an offer is unknown, looking up the trip");
                self.doubt(request);
                CallResults::failed(status)
            }
        }
    }

    /// Looks up the trip, unless its event has already arrived.
    async fn look_up(&self, request: &Request) {
        let trip = request.trip;
        let version = request.version;
        if self.state.with_trips(|trips| trips.version(trip)).flatten() != Some(version) {
            return;
        }
        let asked = resync::look_up(self.state, &self.run.trips, vec![trip]).await;
        if let Some(status) = asked.failure {
            tracing::warn!(%trip, code = ?status.code(), "cannot look up a trip");
            self.doubt(request);
            return;
        }
        // The trip has not changed, so the same offer would probably be refused again.
        let now = self.run.clock.now();
        self.state
            .with_trips(|trips| trips.exclude_request(trip, version, now));
    }

    fn doubt(&self, request: &Request) {
        self.state
            .with_trips(|trips| trips.mark_unknown(request.trip, request.version));
    }

    /// The span of an offer, in the ride's trace, with a link to a search in another trace; none
    /// when the ride has no trace.
    fn span(&self, planned: &RequestPlan, decision: &Decision, chosen: &ChosenDriver) -> Span {
        let Some(context) = &planned.request.context else {
            return Span::none();
        };
        let span = tracing::info_span!(
            parent: None,
            "dispatch.offer",
            hexcab.city = %self.state.id,
            hexcab.trip.id = %planned.request.trip,
            hexcab.driver.id = %chosen.driver,
            hexcab.decision.id = %decision.id,
            hexcab.dispatch.window = self.number,
            hexcab.dispatch.window_requests = self.requests,
            hexcab.dispatch.candidates = decision.considered.len(),
            hexcab.dispatch.policy = decision.policy,
            hexcab.offer.pickup_eta_s = round_to_i32(chosen.eta_s),
            hexcab.offer.outcome = Empty,
        );
        hexcab_telemetry::set_parent(&span, context);
        if let Some(searched_in) = &planned.searched_in {
            hexcab_telemetry::add_link(&span, searched_in);
        }
        span
    }
}
