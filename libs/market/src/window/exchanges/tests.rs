//! Tests of the exchanges in a plan.

use std::sync::Arc;

use hexcab_types::{Point, ProductId, Timestamp};
use uuid::Uuid;

use super::*;
use crate::window::{Considered, plan::ChosenDriver};

fn driver(n: u128) -> DriverId {
    Uuid::from_u128(0xd000 + n).into()
}

fn trip(n: u128) -> TripId {
    Uuid::from_u128(n).into()
}

/// A trip in the plan: its current driver, its chosen driver, and the driving time of each driver
/// in seconds.
fn planned(n: u128, held: Option<u128>, chosen: Option<u128>, etas: &[(u128, f64)]) -> RequestPlan {
    let eta = |n: u128| etas.iter().find(|(driver, _)| *driver == n).unwrap().1;
    let considered = |&(n, eta_s): &(u128, f64)| Considered {
        driver: driver(n),
        eta_s,
        distance_m: 0.0,
        position_age_ms: 0,
        cost_ms: 0,
        reserved_for: None,
        is_position_unsure: false,
    };
    RequestPlan {
        request: Arc::new(Request {
            trip: trip(n),
            version: 1,
            product: ProductId::new("standard").unwrap(),
            pickup: Point::from_degrees(37.77, -122.41).unwrap(),
            dropoff: None,
            ride_s: 0,
            created_at: Timestamp::UNIX_EPOCH,
            expires_at: Timestamp::UNIX_EPOCH,
            pickup_time: None,
            excluded: Default::default(),
            missed: Default::default(),
            refused: Default::default(),
            needs: Default::default(),
            context: None,
        }),
        considered: etas.iter().map(considered).collect(),
        chosen: chosen.map(|n| ChosenDriver {
            driver: driver(n),
            eta_s: eta(n),
            distance_m: 0.0,
        }),
        searched_in: None,
        held: held.map(driver),
    }
}

fn split_trips(planned: Vec<RequestPlan>) -> (Vec<TripId>, Vec<(Vec<TripId>, i64)>) {
    let (offers, exchanges) = split(planned, || ExchangeId::from(Uuid::from_u128(1)));
    let trips = |legs: &[RequestPlan]| legs.iter().map(|leg| leg.request.trip).collect::<Vec<_>>();
    let exchanges = exchanges.iter().map(|it| (trips(&it.legs), it.saved_ms));
    (trips(&offers), exchanges.collect())
}

#[test]
fn two_drivers_who_swap_trips_form_one_exchange() {
    let (offers, exchanges) = split_trips(vec![
        planned(1, Some(1), Some(2), &[(1, 300.0), (2, 100.0)]),
        planned(2, Some(2), Some(1), &[(1, 120.0), (2, 200.0)]),
        planned(3, Some(3), Some(3), &[(3, 60.0)]),
        planned(4, None, Some(4), &[(4, 60.0)]),
        planned(5, None, None, &[]),
    ]);
    assert_eq!(offers, [trip(4), trip(5)]);
    assert_eq!(exchanges, [(vec![trip(1), trip(2)], 280_000)]);
}

#[test]
fn a_chain_of_takeovers_is_one_exchange() {
    // Driver 9 takes over trip 1, its driver takes over trip 2, and the driver of trip 2 gets an
    // open request.
    let (offers, exchanges) = split_trips(vec![
        planned(1, Some(1), Some(9), &[(1, 200.0), (9, 50.0)]),
        planned(2, Some(2), Some(1), &[(1, 90.0), (2, 200.0)]),
        planned(3, None, Some(2), &[(2, 30.0), (8, 400.0)]),
        planned(4, Some(4), Some(7), &[(4, 100.0), (7, 10.0)]),
    ]);
    assert_eq!(offers, []);
    assert_eq!(
        exchanges,
        [
            (vec![trip(1), trip(2), trip(3)], 150_000 + 110_000 + 370_000),
            (vec![trip(4)], 90_000),
        ]
    );
}

#[test]
fn no_trip_is_left_without_a_driver() {
    // No policy plans this: driver 1 gets an open request and keeps the old trip, too.
    let (offers, exchanges) = split_trips(vec![
        planned(1, Some(1), Some(1), &[(1, 200.0)]),
        planned(3, None, Some(1), &[(1, 30.0)]),
    ]);
    assert!(offers.is_empty() && exchanges.is_empty());
}
