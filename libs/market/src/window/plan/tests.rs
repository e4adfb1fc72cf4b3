//! Tests of the planning step.

use std::collections::BTreeSet;

use hexcab_matching::Options;
use hexcab_road::{Leg, Route};
use hexcab_types::{FeatureSet, ProductId};
use uuid::Uuid;

use super::*;
use crate::{
    rides::{Phase, Ride},
    window::{missed_offers, reach},
    zone_map::ZoneMap,
};

/// Straight lines at ten metres per second, and no way from north of the 38th parallel. A driver
/// heading north or south can turn only at the next hundredth of a degree.
struct Crow;

impl Crow {
    fn onward(&self, from: &Origin, to: Point, hour: HourOfWeek) -> Option<Leg> {
        let Some(movement) = from.movement else {
            return self.leg(from.at, to, hour);
        };
        let sign = if movement.heading_deg == 0 { 1.0 } else { -1.0 };
        let corner_lat = sign * (from.at.lat() * 100.0 * sign).ceil() / 100.0;
        let corner = Point::from_degrees(corner_lat, from.at.lon()).unwrap();
        let ahead = self.leg(from.at, corner, hour)?;
        let back = self.leg(corner, to, hour)?;
        Some(Leg {
            seconds: (ahead.seconds - movement.age_s).max(0.0) + back.seconds,
            metres: ahead.metres + back.metres,
        })
    }
}

impl RoadTimes for Crow {
    fn leg(&self, from: Point, to: Point, _: HourOfWeek) -> Option<Leg> {
        let metres = from.distance_m(to);
        (from.lat() < 38.0).then_some(Leg {
            seconds: metres / 10.0,
            metres,
        })
    }

    fn legs_to(&self, from: &[Point], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        from.iter().map(|from| self.leg(*from, to, hour)).collect()
    }

    fn legs_from(&self, from: &[Origin], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        from.iter()
            .map(|from| self.onward(from, to, hour))
            .collect()
    }

    fn route(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Route> {
        Some(Route::straight(from, to, self.leg(from, to, hour)?))
    }
}

fn at(seconds: i64) -> Timestamp {
    Timestamp::from_timestamp(seconds, 0).unwrap()
}

fn driver(n: u128) -> DriverId {
    Uuid::from_u128(n).into()
}

fn near(n: u128, lat: f64) -> PickupCandidate {
    let position = Point::from_degrees(lat, -122.4).unwrap();
    PickupCandidate {
        driver: driver(n),
        position,
        distance_m: 7.0 * n as f64,
        age_ms: 2_000,
        heading_deg: None,
        has_trip: false,
        offers: NeedBits::default(),
        trust: PositionTrust::Good,
    }
}

fn found(trip: u128, lat: f64, nearby: Vec<PickupCandidate>) -> RequestCandidates {
    let request = Request {
        trip: Uuid::from_u128(trip).into(),
        version: 1,
        product: ProductId::new("standard").unwrap(),
        pickup: Point::from_degrees(lat, -122.4).unwrap(),
        dropoff: None,
        ride_s: 0,
        created_at: at(0),
        expires_at: at(480),
        pickup_time: None,
        excluded: [driver(99_999)].into(),
        missed: BTreeSet::new(),
        refused: BTreeSet::new(),
        needs: FeatureSet::EMPTY,
        context: None,
    };
    RequestCandidates {
        request: Arc::new(request),
        nearby,
        held: None,
        searched_in: None,
    }
}

fn planned(found: Vec<RequestCandidates>) -> Vec<RequestPlan> {
    weighed(found, None)
}

fn weighed(found: Vec<RequestCandidates>, costs: Option<&ZoneCosts>) -> Vec<RequestPlan> {
    planned_for(found, f64::INFINITY, costs)
}

fn planned_for(
    found: Vec<RequestCandidates>,
    patience_s: f64,
    costs: Option<&ZoneCosts>,
) -> Vec<RequestPlan> {
    by(&Options::default(), found, patience_s, costs)
}

fn by(
    options: &Options,
    found: Vec<RequestCandidates>,
    patience_s: f64,
    costs: Option<&ZoneCosts>,
) -> Vec<RequestPlan> {
    let policy = hexcab_matching::policy("batched", *options).unwrap();
    let context = PlanContext {
        now: at(10),
        hour: HourOfWeek::of_day(5, 18),
        patience_s,
        needs: &[],
    };
    plan(
        found,
        policy.as_ref(),
        &Crow,
        context,
        costs,
        &Patience::default(),
    )
}

/// Costs for two zones: a driver who becomes free in the first one waits for no time, and in the
/// second one for ten minutes.
fn costs(here: f64, there: f64) -> ZoneCosts {
    let zone = |lat| {
        let at = Point::from_degrees(lat, -122.4).unwrap();
        hexcab_cities::Zone {
            cell: at.cell(9).unwrap(),
            at,
        }
    };
    let day = chrono::NaiveDate::from_ymd_opt(2008, 5, 20).unwrap();
    let zones = vec![zone(here), zone(there)];
    let city = "sf".parse().unwrap();
    ZoneCosts {
        zone_map: Arc::new(ZoneMap::new(hexcab_cities::Forecast::new(
            city,
            String::new(),
            vec![day],
            zones,
        ))),
        cost_s: vec![0.0, 600.0],
    }
}

/// The steps of a window, as dispatch takes them.
pub fn plan(
    found: Vec<RequestCandidates>,
    policy: &dyn Policy,
    road: &dyn RoadTimes,
    context: PlanContext<'_>,
    costs: Option<&ZoneCosts>,
    patience: &Patience,
) -> Vec<RequestPlan> {
    let etas_s = all_etas_s(&found, road, context.hour);
    let window = policy_input(&found, &etas_s, context, costs, patience);
    choose(found, &window, policy, context.needs)
}

#[test]
fn of_two_equally_close_drivers_the_one_in_the_less_valuable_zone_is_chosen() {
    let row = || vec![near(1, 37.78), near(2, 37.76)];
    let chosen = |costs: Option<&ZoneCosts>| {
        let planned = weighed(vec![found(1, 37.77, row())], costs);
        planned[0].chosen.map(|chosen| chosen.driver)
    };
    assert_eq!(chosen(Some(&costs(37.78, 37.76))), Some(driver(2)));
    assert_eq!(chosen(Some(&costs(37.76, 37.78))), Some(driver(1)));
}

#[test]
fn a_single_driver_gets_the_ride_that_ends_in_the_more_valuable_zone() {
    let to = |mut found: RequestCandidates, lat: f64| {
        let end = Point::from_degrees(lat, -122.4).unwrap();
        Arc::make_mut(&mut found.request).dropoff = Some(end);
        found
    };
    let rows = || {
        let north = found(1, 37.78, vec![near(1, 37.77)]);
        let south = found(2, 37.76, vec![near(1, 37.77)]);
        vec![to(north, 37.79), to(south, 37.75)]
    };
    let served = |costs: &ZoneCosts| {
        let planned = weighed(rows(), Some(costs));
        let served: Vec<bool> = planned.iter().map(|it| it.chosen.is_some()).collect();
        served
    };
    assert_eq!(served(&costs(37.79, 37.75)), [true, false]);
    assert_eq!(served(&costs(37.75, 37.79)), [false, true]);
}

#[test]
fn a_single_driver_gets_the_shorter_ride_if_the_ride_time_has_a_weight() {
    let riding = |trip, ride_s| {
        let mut found = found(trip, 37.77, vec![near(1, 37.77)]);
        Arc::make_mut(&mut found.request).ride_s = ride_s;
        found
    };
    let served = |ride_weight| -> Vec<bool> {
        let options = Options {
            ride_weight,
            ..Options::default()
        };
        let rows = vec![riding(1, 900), riding(2, 300)];
        let planned = by(&options, rows, f64::INFINITY, None);
        planned.iter().map(|it| it.chosen.is_some()).collect()
    };
    assert_eq!(served(0.25), [false, true]);
    assert_eq!(served(0.0), [true, false]);
}

#[test]
fn a_position_that_can_be_trusted_is_preferred() {
    use PositionTrust::{Doubtful, Good, Inaccurate};
    // A thousandth of a degree takes 11 s.
    for (trust, other_lat, expected) in [
        (Good, Some(37.771), 1),
        (Inaccurate, Some(37.771), 2),
        (Inaccurate, Some(37.775), 1),
        (Doubtful, Some(37.80), 2),
        (Doubtful, None, 1),
    ] {
        let mut nearby = vec![PickupCandidate {
            trust,
            ..near(1, 37.77)
        }];
        nearby.extend(other_lat.map(|lat| near(2, lat)));
        let chosen = planned(vec![found(1, 37.77, nearby)])[0].chosen.unwrap();
        assert_eq!(chosen.driver, driver(expected), "{trust:?}, {other_lat:?}");
    }
}

#[test]
fn the_plan_minimises_the_total_cost() {
    // Driver 1 is the nearest to both requests, but driver 2 is close to the second one only.
    let drivers = || vec![near(1, 37.701), near(2, 37.72)];
    let plans = planned(vec![found(1, 37.70, drivers()), found(2, 37.71, drivers())]);
    let chosen: Vec<_> = plans
        .iter()
        .map(|plan| plan.chosen.unwrap().driver)
        .collect();
    assert_eq!(chosen, [driver(1), driver(2)]);
    for plan in &plans {
        assert_eq!(plan.considered.len(), 2);
        assert!(plan.considered.is_sorted_by_key(|it| it.cost_ms));
        assert!(
            plan.considered
                .iter()
                .any(|it| it.driver == plan.chosen.unwrap().driver)
        );
    }
}

#[test]
fn a_driver_without_a_route_is_not_considered() {
    let plans = planned(vec![found(1, 37.70, vec![near(1, 38.5)])]);
    assert!(plans[0].considered.is_empty());
    assert_eq!(plans[0].chosen, None);
}

/// The same driver, moving.
fn driving(near: PickupCandidate, heading_deg: u16) -> PickupCandidate {
    PickupCandidate {
        heading_deg: Some(heading_deg),
        ..near
    }
}

#[test]
fn a_driver_heading_away_must_turn_at_the_next_junction() {
    let row = vec![driving(near(1, 37.772), 0), near(2, 37.776)];
    let planned = &planned(vec![found(1, 37.77, row)])[0];
    let eta_s = |n| {
        let is_driver = |it: &&Considered| it.driver == driver(n);
        planned.considered.iter().find(is_driver).unwrap().eta_s
    };
    // 890 m to the junction, of which the driver has covered two seconds since the position was
    // recorded, and 1,112 m back.
    let by_corner_s = (890.0 - 20.0 + 1_112.0) / 10.0;
    assert!((eta_s(1) - by_corner_s).abs() < 0.5, "{}", eta_s(1));
    assert!((eta_s(2) - 66.7).abs() < 0.5, "{}", eta_s(2));
    assert_eq!(planned.chosen.unwrap().driver, driver(2));
}

#[test]
fn the_age_of_the_position_shortens_the_drive_of_an_approaching_driver() {
    let row = vec![driving(near(1, 37.772), 180)];
    let planned = &planned(vec![found(1, 37.77, row)])[0];
    let eta_s = planned.chosen.unwrap().eta_s;
    assert!((eta_s - (22.2 - 2.0)).abs() < 0.5, "{eta_s}");
}

#[test]
fn a_driver_close_to_the_pickup_who_cannot_turn_may_lose_the_trip() {
    let held = |heading_deg| {
        let own = driving(near(1, 37.7705), heading_deg);
        let mut all = vec![RequestCandidates {
            held: Some(driver(1)),
            ..found(1, 37.77, vec![own])
        }];
        let hour = HourOfWeek::of_day(5, 18);
        super::super::exchanges::keep_close_drivers(&mut all, &Crow, hour, 30.0);
        all.len()
    };
    assert_eq!(
        held(180),
        0,
        "the driver arrives in five seconds and keeps the trip"
    );
    assert_eq!(held(0), 1);
}

#[test]
fn learned_patience_withholds_a_far_car_but_not_from_a_pre_booking() {
    use crate::patience::Wait;

    let patience = Patience::learn(&[Wait::GaveUp(300.0); 200], 600);
    let policy = hexcab_matching::policy("batched", Options::default()).unwrap();
    // Drives of 222 and 556 s.
    for (lat, pickup_time, patience_s, is_sent) in [
        (37.72, None, f64::INFINITY, true),
        (37.75, None, f64::INFINITY, false),
        (37.75, Some(at(900)), f64::INFINITY, true),
        (37.75, None, 900.0, true),
    ] {
        let mut row = found(1, 37.70, vec![near(1, lat)]);
        Arc::make_mut(&mut row.request).pickup_time = pickup_time;
        let context = PlanContext {
            now: at(10),
            hour: HourOfWeek::of_day(5, 18),
            patience_s,
            needs: &[],
        };
        let planned = plan(vec![row], policy.as_ref(), &Crow, context, None, &patience);
        assert_eq!(
            planned[0].chosen.is_some(),
            is_sent,
            "{lat} {pickup_time:?} {patience_s}"
        );
    }
}

#[test]
fn a_driver_who_would_arrive_after_the_rider_gives_up_is_not_chosen() {
    // A drive of 111 s to a rider who made the request ten seconds ago.
    let sent = |patience_s| {
        let row = found(1, 37.70, vec![near(1, 37.71)]);
        planned_for(vec![row], patience_s, None)[0].chosen.is_some()
    };
    assert!(sent(122.0));
    assert!(!sent(120.0));
}

#[test]
fn a_driver_arrives_in_time_if_the_plan_could_choose_them() {
    let policy = hexcab_matching::policy("batched", Options::default()).unwrap();
    let request = found(1, 37.70, Vec::new()).request;
    for (lat, patience_s) in [(37.71, 122.0), (37.71, 120.0), (38.5, f64::INFINITY)] {
        let context = PlanContext {
            now: at(10),
            hour: HourOfWeek::of_day(5, 18),
            patience_s,
            needs: &[],
        };
        let arrives = arrives_in_time(&request, near(1, lat), policy.as_ref(), &Crow, context);
        let row = found(1, 37.70, vec![near(1, lat)]);
        let chosen = planned_for(vec![row], patience_s, None)[0].chosen;
        assert_eq!(arrives, chosen.is_some());
        assert_eq!(arrives, patience_s == 122.0);
    }
}

#[test]
fn a_rider_who_has_booked_ahead_waits_from_the_pickup_time() {
    // The search began ten seconds ago, and the pickup is five minutes later.
    let mut row = found(1, 37.70, vec![near(1, 37.71)]);
    Arc::make_mut(&mut row.request).pickup_time = Some(at(300));
    assert!(planned_for(vec![row], 5.0, None)[0].chosen.is_some());
}

#[test]
fn excluded_busy_and_surplus_drivers_are_removed() {
    let mut it = found(
        1,
        37.70,
        vec![
            near(99_999, 37.7),
            near(5, 37.7),
            near(1, 37.7),
            near(2, 37.7),
            near(3, 37.7),
        ],
    );
    narrow(&mut it, &HashSet::from([driver(5)]), 2);
    let left: Vec<_> = it.nearby.iter().map(|near| near.driver).collect();
    assert_eq!(left, [driver(1), driver(2)]);
}

#[test]
fn a_driver_who_missed_an_offer_gets_another_only_if_no_other_driver_is_near() {
    let asked = |mut found: Vec<RequestCandidates>, missed: &[u128]| {
        let first = Arc::make_mut(&mut found[0].request);
        first.missed = missed.iter().copied().map(driver).collect();
        missed_offers::restrict(&mut found);
        found[0]
            .nearby
            .iter()
            .map(|near| near.driver)
            .collect::<Vec<_>>()
    };
    let one = near(1, 37.7);
    let two = near(2, 37.7);
    let alone = |nearby: Vec<PickupCandidate>| vec![found(1, 37.7, nearby)];
    assert_eq!(asked(alone(vec![one]), &[1]), [driver(1)]);
    assert_eq!(asked(alone(vec![one, two]), &[1]), [driver(2)]);
    let other_rider = vec![found(1, 37.7, vec![one]), found(2, 37.7, vec![one])];
    assert_eq!(asked(other_rider, &[1]), [], "another rider comes first");
    let driver_en_route = PickupCandidate {
        has_trip: true,
        ..one
    };
    assert_eq!(asked(alone(vec![driver_en_route]), &[1]), []);
}

#[test]
fn a_large_window_planned_by_several_threads_has_the_same_result() {
    let many = |count: u128| -> Vec<RequestCandidates> {
        (0..count)
            .map(|n| {
                found(
                    n + 1,
                    37.70 + n as f64 / 1e4,
                    vec![near(n + 1, 37.70 + n as f64 / 1e4)],
                )
            })
            .collect()
    };
    let plans = planned(many(3 * REQUESTS_PER_THREAD as u128 + 1));
    let drivers: BTreeSet<_> = plans
        .iter()
        .filter_map(|plan| plan.chosen.map(|chosen| chosen.driver))
        .collect();
    assert_eq!(drivers.len(), plans.len());
    for plan in &plans {
        assert_eq!(plan.request.trip.uuid(), plan.chosen.unwrap().driver.uuid());
    }
}

#[test]
fn a_booking_gets_the_only_car_before_a_nearer_order_for_now() {
    let mut booking = found(1, 37.75, vec![near(1, 37.7)]);
    Arc::make_mut(&mut booking.request).pickup_time = Some(at(900));
    let plans = planned(vec![booking, found(2, 37.7, vec![near(1, 37.7)])]);
    assert!(plans[0].chosen.is_some() && plans[1].chosen.is_none());
}

#[test]
fn distant_cars_count_only_among_the_three_nearest() {
    for (cars, expected) in [
        ([1, 2, 3, 4], 4),
        ([1, 2, 3, 900], 3),
        ([900, 901, 902, 903], 3),
    ] {
        let mut found = found(1, 37.7, cars.map(|n| near(n, 37.8)).into());
        reach::drop_distant(&mut found);
        assert_eq!(found.nearby.len(), expected, "{cars:?}");
    }
}

#[test]
fn one_remote_request_waits_for_a_ride_that_ends_there_in_time() {
    for (distance_m, free_at_s, suits, waiting) in [
        (20_000.0, 120, true, 1),
        (20_000.0, 120, false, 0),
        (20_000.0, 400, true, 0),
        (20_000.0, -200, true, 0),
        (1_500.0, 120, true, 1),
        (1_500.0, 200, true, 0),
        (1_000.0, 10, true, 0),
    ] {
        let free = PickupCandidate {
            distance_m,
            ..near(1, 37.8)
        };
        let mut found = [1, 2].map(|trip| found(trip, 37.7, vec![free]));
        let ride = Ride {
            driver: driver(7),
            end: Some(found[0].request.pickup),
            free_at: at(free_at_s),
            phase: Phase::Riding,
        };
        reach::wait_for_rides(&mut found, &[ride], at(0), |_, _| suits);
        assert_eq!(
            found.iter().filter(|it| it.nearby.is_empty()).count(),
            waiting,
            "{distance_m} m, {free_at_s} s"
        );
    }
}
