//! Runs the steps of the dispatch service's window, and applies the offers and exchanges.

use std::cmp::Reverse;

use hexcab_market::window::{
    exchanges,
    plan::{self, PlanContext, RequestCandidates, RequestPlan},
    reach,
};
use hexcab_matching::{Nearest, Window};
use hexcab_road::HourOfWeek;
use hexcab_types::{DriverId, TripId};
use rand::RngExt as _;
use uuid::Uuid;

use super::{Event, Sim, cabs::Activity, search::Fleet};

pub(super) struct DriverAnswer {
    pub accepts: bool,
    pub delay_ms: i64,
}

pub(super) fn driver_id(cab: usize) -> DriverId {
    DriverId::from(Uuid::from_u128(cab as u128 + 1))
}

/// The id of a request for the policies: its index plus one.
pub(crate) fn trip_id(trip: usize) -> TripId {
    TripId::from(Uuid::from_u128(trip as u128 + 1))
}

pub(super) fn index_of(id: Uuid) -> usize {
    usize::try_from(id.as_u128()).unwrap_or(usize::MAX) - 1
}

/// The indices of a trip and its chosen cab.
pub(super) fn chosen_pair(plan: &RequestPlan) -> Option<(usize, usize)> {
    Some((
        index_of(plan.request.trip.uuid()),
        index_of(plan.chosen?.driver.uuid()),
    ))
}

impl<'a> Sim<'a> {
    pub(super) fn plan_window(&mut self) {
        let fleet = self.fleet();
        let mut found = self.search(&fleet);
        exchanges::leave_out(&mut found, |driver| {
            self.now < self.cabs[index_of(driver.uuid())].no_swap_until_ms
        });
        if found.iter().any(reach::is_remote) && self.setup.matching.name() != Nearest::NAME {
            reach::wait_for_rides(
                &mut found,
                &self.running_rides(),
                self.time(self.now),
                |_, _| true,
            );
        }
        let until_s = self.setup.swap_until_ms as f64 / 1_000.0;
        exchanges::keep_drivers_within(&mut found, until_s, |request, own| {
            Some(self.eta_s(request.trip, fleet.get(own.driver)))
        });
        let etas_s: Vec<Vec<f64>> = found
            .iter()
            .map(|found| self.etas_s(found, &fleet))
            .collect();
        let context = self.plan_context();
        let mut window = plan::policy_input(
            &found,
            &etas_s,
            context,
            self.zone_costs.as_ref(),
            &self.patience,
        );
        self.add_foresight(&mut window, &fleet);
        if let Some(market) = self.market {
            self.shares
                .weigh(&mut window, self.setup.matching, market.city.fairness);
        }
        let planned = plan::choose(found, &window, self.setup.matching, context.needs);
        let (offers, exchanges) = exchanges::split(planned, || Uuid::nil().into());
        for exchange in exchanges {
            self.offer_swap(exchange);
        }
        for (trip, cab) in offers.iter().filter_map(chosen_pair) {
            self.offer(trip, cab);
        }
        let states = &self.trip_states;
        self.open
            .retain(|&trip| states[trip].cab.is_none() && !states[trip].has_offer);
    }

    fn etas_s(&mut self, found: &RequestCandidates, fleet: &Fleet) -> Vec<f64> {
        found
            .nearby
            .iter()
            .map(|near| self.eta_s(found.request.trip, fleet.get(near.driver)))
            .collect()
    }

    fn plan_context(&self) -> PlanContext<'a> {
        let now = self.time(self.now);
        match self.market {
            Some(market) => PlanContext::new(market.city, now),
            None => PlanContext {
                now,
                hour: HourOfWeek::of_day(0, 0),
                patience_s: f64::INFINITY,
                needs: &[],
            },
        }
    }

    /// Adds what the services do not know, for the two experiments that ask what it would gain:
    /// known patience, and the policy `chained`.
    fn add_foresight(&self, window: &mut Window, fleet: &Fleet) {
        for (request, candidates) in &mut window.requests {
            if self.market.is_none_or(|market| market.reveals_patience) {
                let leaves_at_ms = self.trip_states[index_of(request.trip.uuid())].leaves_at_ms;
                request.leaves_in_s = (leaves_at_ms - self.now) as f64 / 1_000.0;
            }
            for candidate in candidates {
                candidate.free_in_s = fleet.get(candidate.driver).free_in_s;
            }
        }
    }

    pub(super) fn draw_answer(&mut self, cab: usize) -> DriverAnswer {
        let (least_ms, most_ms) = self.rules.answer_ms;
        let unanswered_ms = self.unanswered_ms(cab);
        let accepts = !self.random.random_bool(self.rules.refusals) && unanswered_ms.is_none();
        let delay_ms = match (unanswered_ms, most_ms) {
            (Some(ms), _) => ms,
            (None, 0) if accepts => 0,
            (None, 0) => self.rules.refusal_ms,
            (None, _) => self.random.random_range(least_ms..=most_ms),
        };
        DriverAnswer { accepts, delay_ms }
    }

    /// The driver and the trip are in no other plan until the driver responds.
    fn offer(&mut self, trip: usize, cab: usize) {
        let DriverAnswer { accepts, delay_ms } = self.draw_answer(cab);
        if accepts && delay_ms == 0 {
            return self.assign(trip, cab);
        }
        let response = if accepts {
            Event::Accepted { cab, trip }
        } else {
            Event::Refused { cab, trip }
        };
        self.trip_states[trip].has_offer = true;
        self.cabs[cab].thinking_until_ms = self.now + delay_ms;
        self.queue.push(Reverse((self.now + delay_ms, response)));
    }

    /// Takes from a cab the trip that it has not picked up yet.
    pub(super) fn unassign(&mut self, cab: usize) {
        match self.cabs[cab].activity {
            Activity::Fetching(..) => self.release(cab),
            Activity::Riding(_) => self.cabs[cab].next = None,
            Activity::Off | Activity::Standing(_) | Activity::Moving(_) => {}
        }
    }

    /// Applies one pair of a plan.
    pub(super) fn assign(&mut self, trip: usize, cab: usize) {
        let now = self.time(self.now);
        self.suggestions
            .registry
            .driver_engaged(driver_id(cab), now);
        if matches!(self.cabs[cab].activity, Activity::Riding(_)) {
            self.cabs[cab].next = Some(trip);
            self.trip_states[trip].cab = Some(cab);
            return;
        }
        let (from, street_point) = self.end_drive(cab);
        self.send_to_pickup(cab, trip, &from, street_point.as_ref());
    }
}
