//! Asks the drivers of a swap, and makes it when the last one accepts.
//!
//! An offer exists only in memory and as an event for the gateways. If either is lost, every driver
//! keeps their trip.

use std::sync::Arc;

use chrono::TimeDelta;
use hexcab_bus::{Outgoing, topic};
use hexcab_market::window::exchanges::PlannedExchange;
use hexcab_proto::{convert::to_timestamp, dispatch::v1::SwapOffered};
use hexcab_types::{DriverId, ExchangeId};
use prost::Message as _;

use super::{PlanReasons, Window, WindowRunner};
use crate::{
    city_state::CityState,
    domain::swap_offers::{Swap, SwapState},
    wire::round_to_i32,
};

impl Window<'_> {
    pub(super) fn offer_swap(&self, exchange: &PlannedExchange, reasons: &PlanReasons) {
        let now = self.run.clock.now();
        let expires_at = now + TimeDelta::seconds(self.rules.city.dispatch.offer_ttl_s.into());
        let swap = Swap {
            decisions: exchange
                .legs
                .iter()
                .map(|leg| self.decision(leg, Some(exchange), reasons).0)
                .collect(),
            exchange: exchange.clone(),
        };
        self.state.swap_offers.lock().add(swap, expires_at);
        for leg in &exchange.legs {
            let Some(chosen) = leg.chosen else { continue };
            let offered = SwapOffered {
                exchange: exchange.id.name(),
                driver: chosen.driver.name(),
                city: self.state.id.to_string(),
                trip: leg.request.trip.name(),
                expire_time: Some(to_timestamp(expires_at)),
                pickup_eta_s: round_to_i32(chosen.eta_s),
            };
            let event = Outgoing {
                topic: topic::DISPATCH,
                key: chosen.driver.to_string(),
                kind: "hexcab.dispatch.v1.SwapOffered".to_owned(),
                source: "dispatch",
                subject: offered.trip.clone(),
                time: now,
                payload: offered.encode_to_vec(),
                traceparent: leg.request.context.clone(),
            };
            if self.run.publish.try_send(event).is_err() {
                tracing::debug!(exchange = %exchange.id, "the event queue is full, dropping the offer of a swap");
            }
        }
    }
}

impl WindowRunner {
    /// Returns whether another driver has yet to answer.
    pub(crate) async fn answer_swap(
        &self,
        state: &Arc<CityState>,
        id: ExchangeId,
        driver: DriverId,
        accepts: bool,
    ) -> bool {
        let now = self.clock.now();
        let answered = state.swap_offers.lock().answer(id, driver, accepts, now);
        let SwapState::Ready(swap) = answered else {
            return matches!(answered, SwapState::Pending);
        };
        let window = Window {
            state,
            rules: state.rules(),
            run: self,
            number: swap.decisions[0].window,
            requests: swap.decisions[0].window_requests,
            now,
        };
        window.exchange(swap).await;
        false
    }
}
