//! Tests of the reserved vehicles, and of what this does for riders during a simulated evening.

use std::sync::{Arc, LazyLock};

use hexcab_cities::City;
use hexcab_matching::Options;
use hexcab_road::{HourOfWeek, Leg, Origin, RoadTimes, Route};
use hexcab_types::{DriverId, FeatureSet, Point, ProductId, Timestamp};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use uuid::Uuid;

use super::*;
use crate::patience::Patience;
use crate::window::{
    Request,
    plan::{PlanContext, tests::plan},
};

/// Straight lines at 8 m/s.
struct Straight;

impl RoadTimes for Straight {
    fn leg(&self, from: Point, to: Point, _: HourOfWeek) -> Option<Leg> {
        let metres = from.distance_m(to);
        Some(Leg {
            seconds: metres / 8.0,
            metres,
        })
    }

    fn legs_to(&self, from: &[Point], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        from.iter().map(|from| self.leg(*from, to, hour)).collect()
    }

    fn legs_from(&self, from: &[Origin], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        from.iter()
            .map(|from| self.leg(from.at, to, hour))
            .collect()
    }

    fn route(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Route> {
        Some(Route::straight(from, to, self.leg(from, to, hour)?))
    }
}

static NEEDS: LazyLock<Vec<Need>> = LazyLock::new(|| City::built_in("sf").unwrap().needs);

fn at(seconds: i64) -> Timestamp {
    Timestamp::from_timestamp(1_212_192_000 + seconds, 0).unwrap()
}

fn cab(number: u128, position: Point, offers: &str, pickup: Point) -> PickupCandidate {
    PickupCandidate {
        driver: DriverId::from(Uuid::from_u128(number)),
        position,
        distance_m: position.distance_m(pickup),
        age_ms: 0,
        heading_deg: None,
        has_trip: false,
        offers: NeedBits::new(offers.split(','), &NEEDS),
        trust: crate::window::plan::PositionTrust::Good,
    }
}

fn request(number: u128, pickup: Point, wanted: &[&str], since: i64) -> Arc<Request> {
    Arc::new(Request {
        trip: Uuid::from_u128(number).into(),
        version: 1,
        product: ProductId::new("standard").unwrap(),
        pickup,
        dropoff: None,
        needs: FeatureSet::parse(wanted.iter().copied()).unwrap(),
        ride_s: 0,
        created_at: at(since),
        expires_at: at(since + 480),
        pickup_time: None,
        excluded: Default::default(),
        missed: Default::default(),
        refused: Default::default(),
        context: None,
    })
}

fn near(request: Arc<Request>, offers: &[&str]) -> RequestCandidates {
    let pickup = request.pickup;
    let cabs = (1_u128..).zip(offers);
    RequestCandidates {
        nearby: cabs
            .map(|(number, offers)| cab(number, pickup, offers, pickup))
            .collect(),
        request,
        held: None,
        searched_in: None,
    }
}

#[test]
fn a_vehicle_is_kept_for_riders_who_need_it() {
    let here = Point::from_degrees(37.77, -122.42).unwrap();
    let waits = |wanted: &[&str], offers: &[&str]| -> Vec<u32> {
        reservations(&near(request(1, here, wanted, 0), offers), &NEEDS)
            .iter()
            .map(|it| it.map_or(0, |it| it.wait_s))
            .collect()
    };
    assert_eq!(
        waits(&[], &["", "pets,wheelchair"]),
        [0, 900],
        "the last one"
    );
    let two = ["wheelchair", "pets", "wheelchair"];
    assert_eq!(waits(&[], &two), [300, 0, 300]);
    assert_eq!(waits(&["pets"], &two), [300, 0, 300]);
    assert_eq!(
        waits(&["wheelchair"], &["wheelchair", "wheelchair"]),
        [0, 0]
    );
}

#[test]
fn a_rider_keeps_the_vehicle_on_its_way_until_another_one_would_come_sooner() {
    let pickup = Point::from_degrees(37.77, -122.42).unwrap();
    let policy = hexcab_matching::policy("swaps", Options::default()).unwrap();
    // The vehicle with a ramp is on its way from 2 km, and another one becomes free.
    let driver_after = |other_m: f64| {
        let cabs = [(1, 2_000.0, "wheelchair"), (2, other_m, "")];
        let nearby = cabs.map(|(number, metres, offers)| {
            let position = Point::from_degrees(37.77 + metres / 111_195.0, -122.42).unwrap();
            cab(number, position, offers, pickup)
        });
        let found = RequestCandidates {
            request: request(1, pickup, &[], 0),
            nearby: nearby.to_vec(),
            held: Some(DriverId::from(Uuid::from_u128(1))),
            searched_in: None,
        };
        let context = PlanContext {
            now: at(60),
            hour: HourOfWeek::of_day(5, 18),
            patience_s: f64::INFINITY,
            needs: &NEEDS,
        };
        let planned = plan(
            vec![found],
            policy.as_ref(),
            &Straight,
            context,
            None,
            &Patience::default(),
        );
        planned[0].chosen.unwrap().driver.uuid().as_u128()
    };
    assert_eq!(driver_after(4_000.0), 1);
    assert_eq!(driver_after(1_000.0), 2);
}

/// A cab of the simulation: where it is, and from when on it is free.
struct Cab {
    position: Point,
    free_at: i64,
    offers: &'static str,
}

/// Waiting times of riders with and without a wheelchair, on average in seconds.
fn simulate(needs: &[Need]) -> (f64, f64) {
    const HOURS: i64 = 72;
    let mut chance = ChaCha8Rng::seed_from_u64(22);
    let mut place = || {
        let lat = 37.72 + chance.random_range(0.0..0.08);
        let lon = -122.48 + chance.random_range(0.0..0.09);
        Point::from_degrees(lat, lon).unwrap()
    };
    let mut cabs: Vec<Cab> = (0..40)
        .map(|number| Cab {
            position: place(),
            free_at: 0,
            offers: if number < 3 { "wheelchair" } else { "" },
        })
        .collect();
    // A request every 36 s, and every twentieth rider has a wheelchair.
    let mut coming: Vec<(i64, Point, Point, bool)> = (0..HOURS * 100)
        .map(|number| (number * 36, place(), place(), number % 20 == 7))
        .collect();
    let policy = hexcab_matching::policy("batched", Options::default()).unwrap();
    let mut waited = [Vec::new(), Vec::new()];
    for now in (0..HOURS * 3_600).step_by(6) {
        let open: Vec<usize> = (0..coming.len())
            .take_while(|at| coming[*at].0 <= now)
            .collect();
        if open.is_empty() {
            continue;
        }
        let found = open.iter().map(|at| {
            let (since, pickup, _, has_wheelchair) = coming[*at];
            let wanted: &[&str] = if has_wheelchair { &["wheelchair"] } else { &[] };
            let free = (1_u128..).zip(&cabs).filter(|(_, cab)| {
                cab.free_at <= now && (!has_wheelchair || cab.offers == "wheelchair")
            });
            let mut nearby: Vec<_> = free
                .map(|(number, it)| cab(number, it.position, it.offers, pickup))
                .collect();
            nearby.sort_by(|a, b| a.distance_m.total_cmp(&b.distance_m));
            nearby.truncate(20);
            RequestCandidates {
                request: request(*at as u128 + 1, pickup, wanted, since),
                nearby,
                held: None,
                searched_in: None,
            }
        });
        let context = PlanContext {
            now: at(now),
            hour: HourOfWeek::of_day(5, 18),
            patience_s: f64::INFINITY,
            needs,
        };
        let planned = plan(
            found.collect(),
            policy.as_ref(),
            &Straight,
            context,
            None,
            &Patience::default(),
        );
        let mut served = Vec::new();
        for (at, planned) in open.into_iter().zip(planned) {
            let Some(chosen) = planned.chosen else {
                continue;
            };
            let (since, pickup, dropoff, has_wheelchair) = coming[at];
            let arrival = now + chosen.eta_s as i64;
            waited[usize::from(has_wheelchair)].push((arrival - since) as f64);
            let cab = &mut cabs[chosen.driver.uuid().as_u128() as usize - 1];
            cab.free_at = arrival + 60 + (pickup.distance_m(dropoff) / 8.0) as i64;
            cab.position = dropoff;
            served.push(at);
        }
        for at in served.into_iter().rev() {
            coming.remove(at);
        }
    }
    let average = |waits: &Vec<f64>| waits.iter().sum::<f64>() / waits.len() as f64;
    (average(&waited[1]), average(&waited[0]))
}

#[test]
fn riders_with_a_wheelchair_wait_shorter_and_others_hardly_longer() {
    let (without, others_without) = simulate(&[]);
    let (with, others_with) = simulate(&NEEDS);
    println!(
        "wheelchair {without:.0} s -> {with:.0} s, others {others_without:.0} s -> {others_with:.0} s"
    );
    assert!(with < 0.85 * without, "{without:.0} s, {with:.0} s");
    assert!(
        others_with < 1.1 * others_without,
        "{others_without:.0} s, {others_with:.0} s"
    );
}
