//! Measures how long riders wait, and whether cars are on time. docs/reference/metrics.md lists the metrics.

use chrono::TimeDelta;
use hexcab_cities::punctuality::Punctuality;
use hexcab_telemetry::metrics::{Counter, Histogram, KeyValue};
use hexcab_types::Timestamp;

use crate::domain::{
    Acceptance, Arrival, ExclusionReason, Rules, State, Trip, reassignment::exchange,
};

static MATCHED: Histogram = Histogram::new(
    "hexcab.trip.match.duration",
    "s",
    "time from a request until a driver is on the way, by the city's clock, per city; later swaps and pre-bookings are not counted",
);
static PICKED_UP: Histogram = Histogram::new(
    "hexcab.trip.pickup.duration",
    "s",
    "time from a request until the driver is at the pickup, by the city's clock, per city; booked rides are not counted",
);
static ARRIVALS: Counter = Counter::new(
    "hexcab.trip.arrivals",
    "{arrival}",
    "arrivals of completed trips at the pickup and the destination, by city, place, and whether they were early, on time or late",
);

/// Compares the announced times of a completed trip with the real ones.
pub fn record_arrivals(trip: &Trip, rules: impl FnOnce() -> Option<Rules>) {
    let State::Completed {
        ride,
        completion,
        at,
        ..
    } = &trip.state
    else {
        return;
    };
    let order = &trip.order;
    let count = |place: &'static str, announced, real| {
        let punctuality = Punctuality::new(announced, real);
        let attributes = [
            KeyValue::new("hexcab.city", order.city.to_string()),
            KeyValue::new("hexcab.arrival.place", place),
            KeyValue::new("hexcab.arrival.punctuality", punctuality.as_str()),
        ];
        ARRIVALS.add(1, &attributes);
    };
    let acceptance = &ride.arrival.acceptance;
    // The driver of a booked ride has no reason to drive at once.
    if let Some(rules) = rules().filter(|_| order.pickup_time.is_none()) {
        let announced = exchange::expected_at(acceptance, &rules) - acceptance.at;
        if announced > TimeDelta::zero() {
            count("pickup", announced, ride.arrival.at - acceptance.at);
        }
    }
    if completion.is_none() && !order.journey.has_no_destination {
        let announced = TimeDelta::seconds(order.duration_s.into());
        count("destination", announced, *at - ride.at);
    }
}

/// Records the waiting times that end with this change of a trip.
pub fn record_change(trip: &Trip) {
    match &trip.state {
        // An edit or a new destination leaves the state as it is.
        State::EnRoute(Acceptance { at, .. }) | State::Arrived(Arrival { at, .. })
            if *at != trip.updated_at => {}
        State::EnRoute(acceptance) if is_taken_over(trip, acceptance) => {}
        State::EnRoute(acceptance) => record_wait(&MATCHED, trip, acceptance.at),
        State::Arrived(_) => record_wait(&PICKED_UP, trip, trip.updated_at),
        // The start code also proved the arrival, so there was no `Arrived` event.
        State::InProgress(ride) if ride.arrival.at == ride.at => {
            record_wait(&PICKED_UP, trip, trip.updated_at);
        }
        State::Scheduled(_)
        | State::Requested
        | State::Offered(_)
        | State::InProgress(_)
        | State::Completed { .. }
        | State::Cancelled { .. }
        | State::Expired { .. } => {}
    }
}

/// Whether an exchange moved the trip directly from another driver to this one.
fn is_taken_over(trip: &Trip, acceptance: &Acceptance) -> bool {
    let last = trip.excluded.last();
    last.is_some_and(|last| {
        last.reason == ExclusionReason::Exchanged
            && last.offer_number + 1 == acceptance.offer_number
    })
}

fn record_wait(histogram: &Histogram, trip: &Trip, until: Timestamp) {
    // Nobody waits for a booked ride while its driver is searched, or for a ride from the street.
    if trip.order.activates_at.is_some() || trip.order.is_street_ride {
        return;
    }
    let waited = (until - trip.created_at).as_seconds_f64();
    histogram.record(
        waited.max(0.0),
        &[KeyValue::new("hexcab.city", trip.order.city.to_string())],
    );
}
