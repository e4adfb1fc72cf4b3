//! Applies an operator's correction to a trip whose ride has not started.
//!
//! Invariant: what the edit does not name stays as it was, and so does the price without a quote.
//! [`order`] makes the corrected order. This module decides what becomes of the search and of the
//! driver. A driver who loses the trip has done nothing wrong, so they are not excluded (I8).

pub mod card;
mod order;

use hexcab_types::Timestamp;

use super::{
    Acceptance, Arrival, Booking, Edit, Edited, EditedPart, Event, Order, PaymentMethod, Refusal,
    Rules, State, Trip,
    booked::{new_time, schedule},
    waiting,
};

/// A driver on the way keeps a pickup that moves by no more: another door, or the next corner.
const SAME_PICKUP_M: f64 = 500.0;

pub fn apply(trip: &Trip, edit: &Edit, rules: &Rules, now: Timestamp) -> Result<Event, Refusal> {
    if edit.version != trip.version {
        return Err(Refusal::TripChanged);
    }
    let order = order::corrected(trip, edit, rules, now)?;
    let parts = order::differences(&trip.order, &order);
    let correction = Correction {
        before: &trip.order,
        after: &order,
        parts: &parts,
        rules,
        now,
    };
    let state = correction.next_state(&trip.state, edit.ends_promise);
    let searches_anew = parts.contains(&EditedPart::Time) || state.name() != trip.state.name();
    let request_expires_at = if searches_anew {
        schedule::search_deadline(&order, rules, order.activates_at.unwrap_or(now).max(now))
    } else {
        trip.request_expires_at
    };
    Ok(Event::Edited(Box::new(Edited {
        by: edit.by,
        has_new_phone: phone(&order) != phone(&trip.order),
        former_state: trip.state.clone(),
        former_fare: trip.order.fare,
        is_further_trip: edit.is_further_trip,
        held_since: if parts.contains(&EditedPart::Payment) {
            // Payment releases the hold. It places the next one when the trip is searching.
            (order.payment_method == PaymentMethod::Card && !matches!(state, State::Scheduled(_)))
                .then_some(now)
        } else if searches_anew {
            new_time::held_since(trip)
        } else {
            trip.held_since
        },
        parts,
        order,
        state,
        request_expires_at,
    })))
}

fn phone(order: &Order) -> &str {
    order
        .passenger
        .as_ref()
        .map_or("", |passenger| &passenger.phone)
}

struct Correction<'a> {
    before: &'a Order,
    after: &'a Order,
    parts: &'a [EditedPart],
    rules: &'a Rules,
    now: Timestamp,
}

impl Correction<'_> {
    fn next_state(&self, state: &State, ends_promise: bool) -> State {
        match state {
            State::Scheduled(booking) => State::Scheduled(self.booking(booking, ends_promise)),
            State::Requested | State::Offered(_) | State::EnRoute(_) | State::Arrived(_)
                if self.is_postponed() =>
            {
                State::Scheduled(Booking::new(self.after, self.now))
            }
            State::Offered(_) if self.keeps_offer() => state.clone(),
            State::EnRoute(acceptance) if self.keeps_driver(SAME_PICKUP_M) => {
                State::EnRoute(self.acceptance(acceptance))
            }
            State::Arrived(arrival) if self.keeps_driver(self.rules.pickup_geofence_m) => {
                State::Arrived(self.arrival(arrival))
            }
            State::Arrived(arrival) if self.keeps_driver(SAME_PICKUP_M) => {
                State::EnRoute(Acceptance {
                    state_deadline: self.after.not_before_pickup_time(self.now)
                        + self.rules.pickup_timeout_min,
                    ..arrival.acceptance.clone()
                })
            }
            State::Requested | State::Offered(_) | State::EnRoute(_) | State::Arrived(_) => {
                State::Requested
            }
            // `decide` refuses to edit these.
            State::InProgress(_)
            | State::Completed { .. }
            | State::Cancelled { .. }
            | State::Expired { .. } => state.clone(),
        }
    }

    fn changes(&self, part: EditedPart) -> bool {
        self.parts.contains(&part)
    }

    fn is_postponed(&self) -> bool {
        self.changes(EditedPart::Time) && self.after.activates_at.is_some_and(|at| at > self.now)
    }

    /// A driver must not accept another ride than the one that their phone shows.
    fn keeps_offer(&self) -> bool {
        self.before.quote == self.after.quote
            && self.before.payment_method == self.after.payment_method
    }

    fn keeps_driver(&self, pickup_within_m: f64) -> bool {
        self.vehicle_suits() && self.before.pickup.distance_m(self.after.pickup) <= pickup_within_m
    }

    /// Only dispatch knows vehicles, so one is known to suit only if nothing more is asked of it.
    fn vehicle_suits(&self) -> bool {
        let known = self.before.needs.names();
        self.before.product == self.after.product
            && self
                .after
                .needs
                .names()
                .iter()
                .all(|need| known.contains(need))
    }

    fn booking(&self, booking: &Booking, ends_promise: bool) -> Booking {
        let mut booking = booking.clone();
        if ends_promise || !self.vehicle_suits() {
            booking.promise = None;
        }
        if self.changes(EditedPart::Time) {
            booking.moved(self.after, self.now)
        } else {
            booking
        }
    }

    fn acceptance(&self, acceptance: &Acceptance) -> Acceptance {
        let mut acceptance = acceptance.clone();
        if self.changes(EditedPart::Time) {
            let earliest =
                self.after.not_before_pickup_time(self.now) + self.rules.pickup_timeout_min;
            acceptance.state_deadline = acceptance.state_deadline.max(earliest);
        }
        acceptance
    }

    /// A rider is no no-show for the minutes that the car stood at the wrong door.
    fn arrival(&self, arrival: &Arrival) -> Arrival {
        let mut arrival = arrival.clone();
        if self.changes(EditedPart::Time) || self.before.pickup != self.after.pickup {
            arrival.announced_at = self.now;
            arrival.no_show_from = waiting::no_show_from(self.after, self.now, self.rules);
            arrival.acceptance.state_deadline =
                waiting::arrival_deadline(arrival.no_show_from, self.rules);
        }
        arrival
    }
}
