//! Tests of the order in a queue, and of what a place survives.

use hexcab_cities::Circle;
use hexcab_types::{FeatureSet, Point, ProductId};
use uuid::Uuid;

use super::*;

const NORTH: f64 = 37.7764;

/// A rank with a radius of 100 m, and another one 2 km to the north.
fn rules() -> Vec<QueueRules> {
    let rank = |id: &str, lat| QueueRules {
        id: id.to_owned(),
        name: id.to_owned(),
        away_s: 600,
        short_ride_s: 1_800,
        waiting: Circle {
            lat,
            lon: -122.3943,
            radius_m: 100,
        },
        pickups: None,
    };
    vec![rank("station", NORTH), rank("market", NORTH + 0.018)]
}

fn at(seconds: i64) -> Timestamp {
    Timestamp::from_timestamp(seconds, 0).unwrap()
}

fn driver(n: u128) -> DriverId {
    Uuid::from_u128(n).into()
}

/// A free driver this many metres north of the station.
fn free(n: u128, metres: f64) -> WaitingDriver {
    let position = Point::from_degrees(NORTH + metres / 111_195.0, -122.3943).unwrap();
    WaitingDriver {
        candidate: PickupCandidate {
            driver: driver(n),
            position,
            distance_m: metres,
            age_ms: 0,
            heading_deg: None,
            has_trip: false,
            offers: Default::default(),
            trust: hexcab_market::window::plan::PositionTrust::Good,
        },
        product: product("standard"),
        features: FeatureSet::EMPTY,
    }
}

fn product(id: &str) -> ProductId {
    ProductId::new(id).unwrap()
}

struct Rank {
    queues: Queues,
    busy: HashSet<DriverId>,
}

impl Rank {
    fn new() -> Self {
        Self {
            queues: Queues::default(),
            busy: HashSet::new(),
        }
    }

    /// Drivers at these distances from the station, every 5 s until a time.
    fn pass(&mut self, from: i64, until: i64, drivers: &[(u128, f64)]) {
        for now in (from..=until).step_by(5) {
            let found: Vec<_> = drivers
                .iter()
                .map(|(n, metres)| free(*n, *metres))
                .collect();
            let found = vec![found.clone(), found];
            self.queues.update(&rules(), found, &self.busy, at(now));
        }
    }

    /// The drivers who can get a ride, in their order.
    fn order(&self, now: i64) -> Vec<u128> {
        let rules = rules();
        let waiting = self.queues.waiting(0, &rules[0], at(now));
        waiting.map(|(driver, _)| driver.uuid().as_u128()).collect()
    }

    fn places(&self) -> Vec<u128> {
        self.queues
            .places()
            .iter()
            .map(|place| place.driver.uuid().as_u128())
            .collect()
    }
}

fn anybody(_: &Arc<Request>, _: PickupCandidate) -> bool {
    true
}

fn request(trip: u128, metres: f64, refused: &[u128]) -> RequestCandidates {
    let pickup = free(1, metres).candidate.position;
    let request = Request {
        trip: Uuid::from_u128(trip).into(),
        version: 1,
        product: product("standard"),
        pickup,
        dropoff: None,
        needs: FeatureSet::EMPTY,
        ride_s: 0,
        created_at: at(trip as i64),
        expires_at: at(10_000),
        pickup_time: None,
        excluded: refused.iter().map(|n| driver(*n)).collect(),
        missed: Default::default(),
        refused: refused.iter().map(|n| driver(*n)).collect(),
        context: None,
    };
    RequestCandidates {
        request: request.into(),
        nearby: Vec::new(),
        held: None,
        searched_in: None,
    }
}

#[test]
fn the_driver_who_came_first_is_first() {
    let mut rank = Rank::new();
    rank.pass(0, 0, &[(2, 90.0)]);
    rank.pass(5, 5, &[(2, 90.0), (1, 10.0), (3, 400.0)]);
    assert_eq!(rank.order(5), [2, 1], "driver 3 only passes by");
}

#[test]
fn a_place_survives_a_jumping_position_and_a_lost_connection() {
    let mut rank = Rank::new();
    rank.pass(0, 100, &[(1, 20.0)]);
    rank.pass(105, 200, &[(1, 20.0), (2, 20.0)]);
    // The phone of driver 1 is 150 m outside, and then silent for nine minutes.
    rank.pass(205, 300, &[(1, 240.0), (2, 20.0)]);
    assert_eq!(rank.order(300), [1, 2]);
    rank.pass(305, 840, &[(2, 20.0)]);
    assert_eq!(
        rank.order(840),
        [2],
        "a driver without a connection gets no ride"
    );
    rank.pass(845, 845, &[(1, 20.0), (2, 20.0)]);
    assert_eq!(rank.order(845), [1, 2]);
    // After more than ten minutes, the place is lost.
    rank.pass(850, 1_500, &[(2, 20.0)]);
    rank.pass(1_505, 1_505, &[(1, 20.0), (2, 20.0)]);
    assert_eq!(rank.order(1_505), [2, 1]);
}

#[test]
fn a_driver_who_passes_by_has_no_place() {
    let mut rank = Rank::new();
    rank.pass(0, 10, &[(1, 50.0)]);
    rank.pass(15, 60, &[(2, 50.0)]);
    rank.pass(65, 65, &[(1, 50.0), (2, 50.0)]);
    assert_eq!(rank.order(65), [2, 1]);
}

#[test]
fn a_driver_is_back_in_place_after_a_short_ride() {
    for (back_at, order) in [(1_700, [1, 2]), (2_000, [2, 1])] {
        let mut rank = Rank::new();
        rank.pass(0, 100, &[(1, 20.0)]);
        rank.pass(105, 150, &[(1, 20.0), (2, 20.0)]);
        rank.busy.insert(driver(1));
        rank.pass(155, back_at, &[(2, 20.0)]);
        assert_eq!(rank.order(back_at), [2]);
        rank.busy.clear();
        rank.pass(back_at + 5, back_at + 5, &[(1, 20.0), (2, 20.0)]);
        assert_eq!(rank.order(back_at + 5), order);
    }
}

#[test]
fn a_driver_has_one_place() {
    let mut rank = Rank::new();
    rank.pass(0, 100, &[(1, 20.0)]);
    rank.pass(105, 220, &[(1, 2_000.0)]);
    assert_eq!(rank.queues.places()[0].queue, 0, "they may only pass by");
    rank.pass(225, 225, &[(1, 2_000.0)]);
    assert_eq!(rank.places(), [1]);
    let place = &rank.queues.places()[0];
    assert_eq!((place.queue, place.joined_at), (1, at(105)));
}

#[test]
fn between_two_ranks_side_by_side_a_driver_belongs_to_the_one_where_they_wait() {
    let mut rules = rules();
    // The zones are 50 m apart, and each is within the margin of the other.
    rules[1].waiting.lat = NORTH + 250.0 / 111_195.0;
    let mut queues = Queues::default();
    let mut queue_after = |seconds: std::ops::Range<i64>, metres: &[f64]| {
        for (now, metres) in seconds.step_by(5).zip(metres.iter().cycle()) {
            let found = vec![vec![free(1, *metres)]; 2];
            queues.update(&rules, found, &HashSet::new(), at(now));
        }
        queues.places()[0].queue
    };
    assert_eq!(queue_after(0..300, &[80.0]), 0);
    let jumping = [170.0, 160.0, 90.0, 180.0];
    assert_eq!(queue_after(300..900, &jumping), 0, "the phone jumps");
    assert_eq!(queue_after(900..1_100, &[200.0]), 1, "the driver has moved");
    let pickup = |metres| free(1, metres).candidate.position;
    for rule in &mut rules {
        rule.waiting.radius_m = 200;
    }
    assert_eq!(queue_at(&rules, pickup(120.0)), Some(0));
    assert_eq!(queue_at(&rules, pickup(130.0)), Some(1));
    assert_eq!(queue_at(&rules, pickup(500.0)), None);
}

#[test]
fn nobody_loses_a_place_while_a_service_is_down() {
    let mut rank = Rank::new();
    rank.pass(0, 100, &[(1, 20.0)]);
    rank.pass(105, 200, &[(1, 20.0), (2, 20.0)]);
    // Location was down for an hour, and gets the positions one after another.
    rank.pass(3_800, 3_800, &[(2, 20.0)]);
    assert_eq!(rank.order(3_800), [2]);
    rank.pass(3_805, 3_805, &[(1, 20.0), (2, 20.0)]);
    assert_eq!(rank.order(3_805), [1, 2]);
    // Dispatch was down for an hour, and has forgotten when it saw the drivers.
    let forget = |place: &Place| Place {
        last: None,
        ..place.clone()
    };
    rank.queues = Queues::new(rank.queues.places().iter().map(forget).collect());
    rank.pass(7_000, 7_000, &[(2, 20.0)]);
    rank.pass(7_005, 7_005, &[(1, 20.0), (2, 20.0)]);
    assert_eq!(rank.order(7_005), [1, 2]);
    // Who is away longer than the rules allow after that loses the place.
    rank.pass(7_010, 7_700, &[(2, 20.0)]);
    assert_eq!(rank.places(), [2]);
}

#[test]
fn a_restart_moves_nobody_again_for_a_ride_that_they_refused() {
    let mut rank = Rank::new();
    rank.pass(0, 60, &[(1, 20.0), (2, 20.0)]);
    let refuse = |rank: &mut Rank, now| {
        let mut found = vec![request(8, 0.0, &[1])];
        let input = WindowInput::default();
        rank.queues
            .assign(&rules(), &mut found, &input, at(now), &anybody);
        rank.queues
            .places()
            .iter()
            .map(|place| place.joined_at)
            .max()
    };
    assert_eq!(refuse(&mut rank, 60), Some(at(60)));
    let stored = rank.queues.places().iter().map(|place| Place {
        refused: HashSet::new(),
        ..place.clone()
    });
    rank.queues = Queues::new(stored.collect());
    assert_eq!(refuse(&mut rank, 70), Some(at(60)));
}

#[test]
fn the_ride_goes_to_the_first_driver_who_has_not_refused_it() {
    let mut rank = Rank::new();
    rank.pass(0, 0, &[(1, 90.0)]);
    rank.pass(5, 5, &[(1, 90.0), (2, 10.0)]);
    rank.pass(10, 10, &[(1, 90.0), (2, 10.0), (3, 0.0)]);
    let mut assign = |found: &mut Vec<RequestCandidates>| {
        let queues = &mut rank.queues;
        let assigned = queues.assign(&rules(), found, &WindowInput::default(), at(20), &anybody);
        let drivers = found.iter().map(|found| {
            let near = found.nearby.iter();
            near.map(|near| near.driver.uuid().as_u128()).collect()
        });
        (assigned.len(), drivers.collect::<Vec<Vec<u128>>>())
    };
    // The rider who has waited longer gets the first driver, though another one is nearer.
    let mut two = vec![request(9, 5.0, &[]), request(8, 0.0, &[])];
    assert_eq!(assign(&mut two), (2, vec![vec![2], vec![1]]));
    // Driver 1 refuses, and is last for the next ride.
    assert_eq!(assign(&mut vec![request(8, 0.0, &[1])]), (1, vec![vec![2]]));
    assert_eq!(assign(&mut vec![request(8, 0.0, &[1])]), (1, vec![vec![2]]));
    let mut three = vec![
        request(11, 0.0, &[]),
        request(12, 0.0, &[]),
        request(13, 0.0, &[]),
    ];
    assert_eq!(assign(&mut three), (3, vec![vec![2], vec![3], vec![1]]));
}

#[test]
fn a_ride_beside_the_rank_goes_to_the_front_of_the_queue() {
    let mut rank = Rank::new();
    rank.pass(0, 0, &[(1, 90.0)]);
    rank.pass(5, 5, &[(1, 90.0), (2, 10.0)]);
    let mut beside = request(9, 500.0, &[]);
    beside.nearby = vec![
        free(2, 10.0).candidate,
        free(1, 90.0).candidate,
        free(7, 900.0).candidate,
    ];
    let mut found = vec![beside];
    let assigned = rank.queues.assign(
        &rules(),
        &mut found,
        &WindowInput::default(),
        at(5),
        &anybody,
    );
    assert!(assigned.is_empty());
    assert_eq!(drivers(&found[0]), [1, 7]);
    // The first driver refuses. The next one gets the ride, also if location has found only others.
    let mut refused = request(9, 500.0, &[1]);
    rank.pass(10, 10, &[(1, 90.0), (2, 10.0), (3, 0.0)]);
    refused.nearby = vec![free(3, 0.0).candidate];
    let mut found = vec![refused];
    let input = WindowInput::default();
    rank.queues
        .assign(&rules(), &mut found, &input, at(10), &anybody);
    assert_eq!(drivers(&found[0]), [2]);
}

fn drivers(found: &RequestCandidates) -> Vec<u128> {
    let near = found.nearby.iter();
    near.map(|near| near.driver.uuid().as_u128()).collect()
}

#[test]
fn a_driver_gets_no_ride_of_another_product_or_before_a_promised_one() {
    let mut rank = Rank::new();
    let large = WaitingDriver {
        product: product("xl"),
        ..free(3, 0.0)
    };
    rank.pass(0, 0, &[(1, 90.0)]);
    rank.pass(5, 5, &[(1, 90.0), (2, 10.0)]);
    let found = vec![vec![large], Vec::new()];
    rank.queues.update(&rules(), found, &HashSet::new(), at(10));
    let mut first = |product_id: &str, pickup_m, promised: &[(DriverId, Timestamp)]| {
        let mut wanted = request(1, pickup_m, &[]);
        std::sync::Arc::make_mut(&mut wanted.request).product = product(product_id);
        wanted.nearby = vec![free(3, 0.0).candidate];
        let mut found = vec![wanted];
        let input = WindowInput {
            promised: promised.iter().copied().collect(),
            ..WindowInput::default()
        };
        rank.queues
            .assign(&rules(), &mut found, &input, at(10), &anybody);
        drivers(&found[0])
    };
    assert_eq!(first("standard", 0.0, &[]), [1]);
    assert_eq!(first("xl", 0.0, &[]), [3]);
    assert_eq!(first("xl", 500.0, &[]), [3], "beside the rank");
    assert_eq!(first("standard", 0.0, &[(driver(1), at(200))]), [2]);
}

#[test]
fn a_driver_who_cannot_reach_the_rider_is_passed_over_and_stays_first() {
    let mut rank = Rank::new();
    rank.pass(0, 0, &[(1, 90.0)]);
    rank.pass(5, 5, &[(1, 90.0), (2, 10.0), (3, 0.0)]);
    let others = |_: &Arc<Request>, near: PickupCandidate| near.driver != driver(1);
    // At the rank, and beside it.
    for metres in [0.0, 500.0] {
        let mut wanted = request(9, metres, &[]);
        wanted.nearby = [3, 2, 1].map(|n| free(n, 10.0).candidate).to_vec();
        let mut found = vec![wanted];
        let input = WindowInput::default();
        let queues = &mut rank.queues;
        let turns = queues.assign(&rules(), &mut found, &input, at(5), &others);
        assert_eq!(drivers(&found[0]), [2]);
        for turn in turns.values() {
            let passed = turn.passed.iter().map(|(driver, _)| *driver);
            assert_eq!(passed.collect::<Vec<_>>(), [driver(3)]);
        }
    }
    assert_eq!(rank.order(5), [1, 2, 3]);
}

#[test]
fn a_driver_who_refused_two_rides_loses_the_place_once_for_each() {
    let mut rank = Rank::new();
    rank.pass(0, 0, &[(1, 90.0)]);
    let mut refuse = |now| {
        let mut found = vec![request(8, 0.0, &[1]), request(9, 0.0, &[1])];
        let input = WindowInput::default();
        rank.queues
            .assign(&rules(), &mut found, &input, at(now), &anybody);
        rank.queues.places()[0].joined_at
    };
    assert_eq!([refuse(5), refuse(10)], [at(5), at(5)]);
}

#[test]
fn refusing_a_ride_at_another_rank_costs_no_place() {
    let mut rank = Rank::new();
    rank.pass(0, 0, &[(1, 20.0)]);
    rank.pass(5, 60, &[(1, 20.0), (2, 20.0)]);
    // Nobody waits at the market, two kilometres away. So driver 1 got the offer, and declines it.
    let mut found = vec![request(8, 2_000.0, &[1])];
    let input = WindowInput::default();
    rank.queues
        .assign(&rules(), &mut found, &input, at(60), &anybody);
    assert_eq!(rank.order(60), [1, 2]);
}

#[test]
fn only_suitable_drivers_get_a_ride_with_needs() {
    let mut rank = Rank::new();
    let ramp = FeatureSet::parse(["wheelchair"]).unwrap();
    let accessible = WaitingDriver {
        features: ramp.clone(),
        ..free(2, 10.0)
    };
    let found = vec![vec![free(1, 10.0), accessible], Vec::new()];
    rank.queues.update(&rules(), found, &HashSet::new(), at(0));
    let mut wanted = request(1, 0.0, &[]);
    std::sync::Arc::make_mut(&mut wanted.request).needs = ramp;
    let mut found = vec![wanted];
    rank.queues.assign(
        &rules(),
        &mut found,
        &WindowInput::default(),
        at(0),
        &anybody,
    );
    assert_eq!(found[0].nearby[0].driver, driver(2));
}

#[test]
fn an_offer_that_the_rider_cancels_costs_no_place() {
    let mut rules = rules();
    rules[0].short_ride_s = 0;
    let mut queues = Queues::default();
    let mut update = |now, waiting: &[u128], busy: &[u128]| {
        let found = waiting.iter().map(|n| free(*n, 10.0)).collect();
        let busy = busy.iter().map(|n| driver(*n)).collect();
        queues.update(&rules, vec![found, Vec::new()], &busy, at(now));
        queues
            .places()
            .iter()
            .map(|place| place.driver)
            .collect::<Vec<_>>()
    };
    update(0, &[1], &[]);
    update(5, &[1, 2], &[]);
    update(10, &[2], &[1]);
    update(15, &[2], &[1]);
    assert_eq!(update(20, &[1, 2], &[]), [driver(1), driver(2)]);
    update(25, &[2], &[1]);
    assert_eq!(update(90, &[2], &[1]), [driver(2)], "a ride costs it");
}

#[test]
fn drivers_keep_their_places_when_another_queue_is_removed() {
    let place = |queue, n| Place::new(queue, driver(n), at(0));
    let mut queues = Queues::new(vec![place(0, 1), place(1, 2)]);
    queues.renumber(|queue| queue.checked_sub(1));
    assert_eq!(queues.places(), [place(0, 2)]);
}
