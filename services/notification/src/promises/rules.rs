//! Finds the lapses that show in a trip's events. Pure.

use chrono::TimeDelta;
use hexcab_cities::City;
use hexcab_proto::{
    convert::timestamp,
    notification::v1::{BrokenPromise, BrokenPromiseKind as Kind},
    trip::v1::{State, Trip, TripEvent, trip_event::Event},
};

const PUNCTUAL_WITHIN: TimeDelta = TimeDelta::minutes(5);

/// A lapse at the time of the trip's last change.
pub(super) fn lapse(kind: Kind, trip: &Trip) -> BrokenPromise {
    BrokenPromise {
        kind: kind.into(),
        trip: trip.name.clone(),
        occur_time: trip.update_time,
        ..BrokenPromise::default()
    }
}

/// Checks a trip whose wait for the car is over.
pub(super) fn check_booking(trip: &Trip) -> Option<BrokenPromise> {
    let booked_for = timestamp(trip.pickup_time, "").ok()?;
    // The pickup time of a will-call is an estimate, and later the time of the call.
    if trip.waits_for_call || trip.activate_time == trip.pickup_time {
        return None;
    }
    if trip.state() == State::Expired {
        return Some(lapse(Kind::BookingExpired, trip));
    }
    let late = timestamp(trip.arrive_time.or(trip.end_time), "").ok()? - booked_for;
    (late > PUNCTUAL_WITHIN).then(|| BrokenPromise {
        late_s: late.num_seconds().try_into().ok(),
        ..lapse(Kind::BookingLate, trip)
    })
}

pub(super) fn check_price(before: &Trip, event: &TripEvent, city: &City) -> Option<BrokenPromise> {
    let after = event.after.as_ref()?;
    let party = |trip: &Trip| (trip.passenger_count, trip.luggage_count);
    // An edit of nothing but the price is how the office agrees on one.
    let is_agreed = matches!(event.event, Some(Event::Edited(_))) && party(before) == party(after);
    let has_reason = is_agreed
        || !is_same_ride(before, after)
        || party_fee_minor(before, city) != party_fee_minor(after, city);
    (before.fare != after.fare && !has_reason).then(|| BrokenPromise {
        former_fare: before.fare.clone(),
        fare: after.fare.clone(),
        ..lapse(Kind::PriceChanged, after)
    })
}

fn is_same_ride(one: &Trip, other: &Trip) -> bool {
    let stops =
        |trip: &Trip| Vec::from_iter(trip.stops.iter().map(|stop| (stop.point, stop.wait_s)));
    one.pickup == other.pickup
        && one.dropoff == other.dropoff
        && stops(one) == stops(other)
        && one.pickup_time == other.pickup_time
        && one.product == other.product
        && one.needs == other.needs
        && one.billing == other.billing
}

/// What the tariff charges for further passengers and bags.
fn party_fee_minor(trip: &Trip, city: &City) -> Option<i64> {
    let product = city
        .products
        .iter()
        .find(|product| product.id.as_str() == trip.product)?;
    let pickup_at = timestamp(trip.pickup_time.or(trip.create_time), "").ok()?;
    let fare = product.fare_on(city.local_time(pickup_at).date);
    let further = |count: i32, included: u8| i64::from((count - i32::from(included)).max(0));
    Some(
        further(trip.passenger_count, fare.included_passengers) * fare.per_passenger_minor
            + further(trip.luggage_count, fare.included_luggage) * fare.per_luggage_minor,
    )
}

#[cfg(test)]
mod tests {
    use hexcab_proto::{
        common::v1::{LatLng, Money},
        convert::to_timestamp,
    };
    use hexcab_types::Timestamp;

    use super::*;

    #[test]
    fn a_booking_is_late_after_five_minutes() {
        let at = |minute| {
            Some(to_timestamp(
                Timestamp::UNIX_EPOCH + TimeDelta::minutes(minute),
            ))
        };
        for (state, activate_time, arrive_time, end_time, expected) in [
            (State::Arrived, at(45), at(65), None, None),
            (
                State::Arrived,
                at(45),
                at(66),
                None,
                Some(Kind::BookingLate),
            ),
            (State::Arrived, at(60), at(75), None, None),
            (State::Cancelled, at(45), None, at(50), None),
            (
                State::Cancelled,
                at(45),
                None,
                at(70),
                Some(Kind::BookingLate),
            ),
            (State::Cancelled, at(45), at(60), at(70), None),
            (
                State::Expired,
                at(45),
                None,
                at(60),
                Some(Kind::BookingExpired),
            ),
        ] {
            let trip = Trip {
                state: state.into(),
                pickup_time: at(60),
                activate_time,
                arrive_time,
                end_time,
                ..Trip::default()
            };
            assert_eq!(
                check_booking(&trip).map(|it| it.kind()),
                expected,
                "{trip:?}"
            );
        }
    }

    #[test]
    fn a_price_may_change_only_with_what_it_depends_on() {
        let mut city = City::built_in("sf").unwrap();
        city.products[0].fare.included_passengers = 2;
        city.products[0].fare.per_passenger_minor = 100;
        let trip = |amount_minor, lat_e7, passenger_count| Trip {
            product: "standard".to_owned(),
            create_time: Some(Default::default()),
            fare: Some(Money {
                amount_minor,
                currency_code: "USD".to_owned(),
            }),
            dropoff: Some(LatLng { lat_e7, lon_e7: 0 }),
            passenger_count,
            ..Trip::default()
        };
        let redirected = Event::DestinationChanged(Default::default());
        let edited = Event::Edited(Default::default());
        for (case, change, after, is_lapse) in [
            ("same destination", &redirected, trip(2_459, 0, 1), true),
            ("same price", &redirected, trip(9_000, 0, 1), false),
            ("new destination", &redirected, trip(2_459, 9, 1), false),
            ("agreed price", &edited, trip(5_000, 0, 1), false),
            ("free passenger", &edited, trip(9_900, 0, 2), true),
            ("paying passenger", &edited, trip(9_100, 0, 3), false),
        ] {
            let event = TripEvent {
                event: Some(change.clone()),
                after: Some(after),
                ..TripEvent::default()
            };
            assert_eq!(
                check_price(&trip(9_000, 0, 1), &event, &city).is_some(),
                is_lapse,
                "{case}"
            );
        }
    }
}
