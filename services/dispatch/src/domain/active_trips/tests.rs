//! Tests of the active trips with repeated, late and reordered events.

use std::collections::BTreeSet;

use hexcab_market::rides::Phase;
use hexcab_types::{Point, ProductId};
use proptest::{prelude::*, sample::subsequence};
use uuid::Uuid;

use super::*;

fn trip(n: u128) -> TripId {
    Uuid::from_u128(n).into()
}

fn driver(n: u128) -> DriverId {
    Uuid::from_u128(0xd000 + n).into()
}

fn at(seconds: i64) -> Timestamp {
    Timestamp::from_timestamp(1_000 + seconds, 0).unwrap()
}

fn request(of: TripId, version: i64) -> Request {
    Request {
        trip: of,
        version,
        product: ProductId::new("standard").unwrap(),
        pickup: Point::from_degrees(37.77, -122.41).unwrap(),
        dropoff: None,
        ride_s: 0,
        created_at: at(0),
        expires_at: at(480),
        pickup_time: None,
        excluded: BTreeSet::new(),
        missed: BTreeSet::new(),
        refused: BTreeSet::new(),
        needs: Default::default(),
        context: None,
    }
}

fn open(of: TripId, version: i64) -> TripUpdate {
    TripUpdate {
        trip: of,
        version,
        changed_at: at(0),
        status: TripStatus::Open(request(of, version).into()),
        ride: None,
        assigned: None,
        promised: None,
    }
}

fn offered(of: TripId, version: i64, to: DriverId) -> TripUpdate {
    TripUpdate {
        trip: of,
        version,
        changed_at: at(0),
        status: TripStatus::Offered(to),
        ride: None,
        assigned: None,
        promised: None,
    }
}

fn driven(of: TripId, version: i64, by: DriverId) -> TripUpdate {
    TripUpdate {
        trip: of,
        version,
        changed_at: at(0),
        status: TripStatus::Assigned(by),
        ride: None,
        assigned: None,
        promised: None,
    }
}

fn ended(of: TripId, version: i64) -> TripUpdate {
    TripUpdate {
        trip: of,
        version,
        changed_at: at(0),
        status: TripStatus::Inactive,
        ride: None,
        assigned: None,
        promised: None,
    }
}

fn trips(update: impl IntoIterator<Item = TripUpdate>) -> ActiveTrips {
    let mut trips = ActiveTrips::default();
    for update in update {
        trips.apply(update);
    }
    trips
}

/// The observable state: open trips with their versions, and busy drivers.
fn says(trips: &mut ActiveTrips) -> (Vec<(TripId, i64)>, BTreeSet<DriverId>) {
    let open = trips
        .open_requests()
        .iter()
        .map(|request| (request.trip, request.version))
        .collect();
    (open, trips.close_window(at(1)).busy.into_iter().collect())
}

#[test]
fn a_trip_has_the_state_of_its_newest_version() {
    let t = trip(1);
    let d = driver(1);
    let e = driver(2);
    let nobody = BTreeSet::new;
    // Each row: the versions in the order of arrival, the version of the open trip, the busy
    // drivers.
    let table = [
        (vec![], None, nobody()),
        (vec![open(t, 1)], Some(1), nobody()),
        (vec![open(t, 1), open(t, 1)], Some(1), nobody()),
        (vec![open(t, 1), offered(t, 2, d)], None, [d].into()),
        (vec![offered(t, 2, d), open(t, 1)], None, [d].into()),
        (
            vec![open(t, 1), offered(t, 2, d), open(t, 3)],
            Some(3),
            nobody(),
        ),
        (
            vec![open(t, 3), offered(t, 2, d), open(t, 1)],
            Some(3),
            nobody(),
        ),
        (
            vec![open(t, 1), offered(t, 2, d), driven(t, 3, d)],
            None,
            [d].into(),
        ),
        (vec![driven(t, 3, d), offered(t, 2, d)], None, [d].into()),
        (
            vec![driven(t, 3, d), open(t, 4), offered(t, 5, e)],
            None,
            [e].into(),
        ),
        (vec![open(t, 1), ended(t, 2)], None, nobody()),
        (vec![ended(t, 2), open(t, 1)], None, nobody()),
        // A trip that was booked ahead, before and after its search starts.
        (vec![ended(t, 1), open(t, 2)], Some(2), nobody()),
        (
            vec![ended(t, 1), open(t, 2), ended(t, 1)],
            Some(2),
            nobody(),
        ),
        (
            vec![driven(t, 3, d), ended(t, 6), driven(t, 5, d), open(t, 1)],
            None,
            nobody(),
        ),
    ];
    for (came, version, busy) in table {
        let what = format!("{came:?}");
        let open = version
            .map(|version| (t, version))
            .into_iter()
            .collect::<Vec<_>>();
        assert_eq!(says(&mut trips(came)), (open, busy), "{what}");
    }
}

#[test]
fn a_listing_does_not_replace_newer_versions() {
    let mut trips = trips([
        open(trip(1), 1),
        open(trip(2), 1),
        driven(trip(3), 3, driver(3)),
    ]);
    let begun = trips.revision();
    // During the listing, the first trip gets an offer and a fourth one appears. The event for the
    // second one's end was lost.
    trips.apply(offered(trip(1), 2, driver(1)));
    trips.apply(open(trip(4), 1));
    let young = TripUpdate {
        changed_at: at(9),
        ..open(trip(6), 1)
    };
    let listed = vec![
        open(trip(1), 1),
        driven(trip(3), 3, driver(3)),
        open(trip(5), 1),
        young,
    ];
    let missed = trips.merge(listed, begun, at(8));
    assert_eq!(missed, [trip(2)]);
    assert_eq!(trips.version(trip(1)), Some(2));
    assert_eq!(trips.version(trip(4)), Some(1));
    assert_eq!(trips.version(trip(5)), Some(1));
    assert_eq!(
        trips.version(trip(6)),
        None,
        "changes after the time limit are left to their events"
    );
    assert_eq!(
        trips.version(trip(2)),
        Some(1),
        "a trip that is missing in the listing is looked up, not removed"
    );
}

#[test]
fn a_single_new_request_closes_the_window_at_once() {
    let mut trips = ActiveTrips::default();
    assert_eq!(trips.next_window(at(1)), NextWindow::NotNeeded);
    trips.apply(open(trip(1), 1));
    assert_eq!(trips.next_window(at(1)), NextWindow::Immediately);
    trips.close_window(at(1));
    assert_eq!(
        trips.next_window(at(1)),
        NextWindow::AfterInterval,
        "the request was in a window already, so the next one waits for the interval"
    );
    trips.apply(ended(trip(1), 2));
    trips.apply(offered(trip(2), 2, driver(2)));
    trips.apply(open(trip(3), 1));
    assert_eq!(
        trips.next_window(at(1)),
        NextWindow::AfterInterval,
        "another trip has an open offer"
    );
    trips.apply(driven(trip(2), 3, driver(2)));
    assert_eq!(trips.next_window(at(1)), NextWindow::Immediately);
    trips.apply(open(trip(4), 1));
    assert_eq!(trips.next_window(at(1)), NextWindow::AfterInterval);
    assert_eq!(
        trips.next_window(at(480)),
        NextWindow::NotNeeded,
        "the requests have expired"
    );
}

#[test]
fn a_driver_whom_the_trip_service_called_busy_is_excluded_for_a_while() {
    let mut trips = trips([open(trip(1), 1)]);
    trips.exclude_driver(driver(1), at(10));
    assert!(trips.close_window(at(14)).busy.contains(&driver(1)));
    assert!(
        trips
            .close_window(at(14))
            .recently_busy
            .contains(&driver(1))
    );
    assert!(trips.close_window(at(15)).busy.is_empty());
}

#[test]
fn only_recently_busy_drivers_are_excluded_from_the_search() {
    let mut trips = trips([
        open(trip(1), 1),
        offered(trip(2), 2, driver(2)),
        driven(trip(3), 3, driver(3)),
    ]);
    assert_eq!(
        trips.close_window(at(19)).recently_busy,
        [driver(2), driver(3)]
    );
    let later = trips.close_window(at(20));
    assert_eq!(later.recently_busy, [driver(2)]);
    assert_eq!(later.busy, [driver(2), driver(3)].into());
}

#[test]
fn a_request_with_an_unknown_offer_result_is_looked_up_before_the_next_window() {
    let mut trips = trips([open(trip(1), 1)]);
    trips.mark_unknown(trip(1), 1);
    assert!(trips.close_window(at(1)).requests.is_empty());
    assert_eq!(trips.unconfirmed(), [trip(1)]);
    assert_eq!(trips.next_window(at(1)), NextWindow::Immediately);
    trips.confirm(trip(1));
    assert_eq!(trips.close_window(at(1)).requests.len(), 1);
    trips.mark_unknown(trip(1), 1);
    trips.apply(open(trip(1), 3));
    assert!(trips.unconfirmed().is_empty(), "a newer version is certain");
}

#[test]
fn a_request_that_is_left_out_returns_after_a_while() {
    let mut trips = trips([open(trip(1), 1)]);
    trips.exclude_request(trip(1), 1, at(10));
    assert!(trips.close_window(at(14)).requests.is_empty());
    assert_eq!(trips.close_window(at(15)).requests.len(), 1);
}

#[test]
fn each_request_gets_its_turn_when_a_window_has_no_room_for_all() {
    let mut trips = trips((1..=5).map(|id| open(trip(id), 1)));
    let mut next = |now| {
        let mut input = trips.close_window(at(now));
        trips.limit_requests(&mut input, 2, at(now));
        input
            .requests
            .iter()
            .map(|it| it.request.trip)
            .collect::<Vec<_>>()
    };
    assert_eq!(next(1), [trip(1), trip(2)]);
    assert_eq!(next(2), [trip(3), trip(4)]);
    assert_eq!(next(3), [trip(1), trip(5)]);
}

/// A trip whose driver is on the way and that may be exchanged.
fn driver_en_route(of: TripId, version: i64, by: DriverId) -> TripUpdate {
    let assigned = AssignedTrip {
        driver: by,
        request: Arc::new(request(of, version)),
        exchange_until: at(300),
    };
    TripUpdate {
        assigned: Some(Arc::new(assigned)),
        promised: None,
        ..driven(of, version, by)
    }
}

/// The trips that may be exchanged now.
fn exchangeable(trips: &mut ActiveTrips, now: Timestamp) -> Vec<TripId> {
    let mut input = trips.close_window(now);
    trips.add_exchangeable(&mut input, now, |_| true);
    input
        .exchangeable
        .iter()
        .map(|assigned| assigned.request.trip)
        .collect()
}

#[test]
fn a_window_has_room_for_the_exchanges_whose_drivers_are_farthest() {
    let mut trips = trips((1..=150).map(|id| {
        let mut update = driver_en_route(trip(id), 3, driver(id));
        Arc::make_mut(update.assigned.as_mut().unwrap()).exchange_until = at(100 + id as i64);
        update
    }));
    let farthest: Vec<_> = (51..=150).map(trip).collect();
    assert_eq!(exchangeable(&mut trips, at(1)), farthest);

    let mut input = trips.close_window(at(1));
    trips.add_exchangeable(&mut input, at(1), |_| true);
    assert_eq!(input.busy, (1..=50).map(driver).collect());
}

fn leg(of: TripId, version: i64) -> RequestPlan {
    RequestPlan {
        request: Arc::new(request(of, version)),
        considered: Vec::new(),
        chosen: None,
        held: None,
        searched_in: None,
    }
}

#[test]
fn trips_of_a_refused_exchange_are_left_out_for_a_while() {
    let one = trip(1);
    let two = trip(2);
    let legs = [leg(one, 3), leg(two, 1)];
    let mut trips = trips([driver_en_route(one, 3, driver(1)), open(two, 1)]);
    assert_eq!(exchangeable(&mut trips, at(1)), [one]);
    trips.exclude_refused(&legs, at(1));
    trips.confirm(one);
    assert_eq!(exchangeable(&mut trips, at(20)), []);
    assert!(trips.close_window(at(20)).busy.contains(&driver(1)));
    assert_eq!(
        trips.close_window(at(20)).requests.len(),
        1,
        "the open request gets an ordinary offer"
    );
    assert_eq!(exchangeable(&mut trips, at(21)), [one]);
}

#[test]
fn trips_stay_exchangeable_if_another_trip_explains_the_refusal() {
    let one = trip(1);
    let two = trip(2);
    let mut trips = trips([driver_en_route(one, 3, driver(1)), ended(two, 2)]);
    trips.exclude_refused(&[leg(one, 3), leg(two, 1)], at(1));
    assert_eq!(exchangeable(&mut trips, at(1)), [one]);
    // A trip with an unknown result is looked up in any case.
    trips.mark_exchange_unknown(&[leg(one, 3)]);
    trips.exclude_refused(&[leg(one, 3)], at(1));
    assert_eq!(trips.unconfirmed(), [one]);
}

#[test]
fn an_expired_request_is_in_no_window() {
    let mut trips = trips([open(trip(1), 1)]);
    assert_eq!(trips.close_window(at(479)).requests.len(), 1);
    assert!(trips.close_window(at(480)).requests.is_empty());
}

#[test]
fn marks_for_an_older_version_are_ignored() {
    let mut trips = trips([open(trip(1), 3)]);
    trips.mark_unknown(trip(1), 1);
    trips.exclude_request(trip(1), 1, at(0));
    trips.mark_searched(trip(1), 1);
    trips.set_context(trip(1), 1, "old".to_owned());
    let input = trips.close_window(at(1));
    assert!(!input.requests[0].searched);
    assert_eq!(input.requests[0].request.context, None);
    trips.set_context(trip(1), 3, "new".to_owned());
    assert_eq!(
        trips.close_window(at(1)).requests[0]
            .request
            .context
            .as_deref(),
        Some("new")
    );
}

#[test]
fn the_number_of_remembered_ended_trips_is_limited() {
    let mut trips = ActiveTrips::default();
    for n in 1..=ENDED_KEPT as u128 + 10 {
        trips.apply(ended(trip(n), 2));
    }
    assert_eq!(
        (trips.ended.versions.len(), trips.ended.order.len()),
        (ENDED_KEPT, ENDED_KEPT)
    );
    assert_eq!(trips.version(trip(1)), None);
    assert_eq!(trips.version(trip(11)), Some(2));
}

/// The versions 1, 2, … of a trip.
fn life() -> impl Strategy<Value = Vec<TripUpdate>> {
    (1..6_u128, 0..4_usize, any::<bool>()).prop_map(|(n, declines, ends)| {
        let t = trip(n);
        let mut update = vec![open(t, 1)];
        for round in 0..declines as i64 {
            update.push(offered(t, 2 + 2 * round, driver(n * 10 + round as u128)));
            update.push(open(t, 3 + 2 * round));
        }
        let last = update.len() as i64;
        update.push(offered(t, last + 1, driver(n * 10 + 9)));
        update.push(driven(t, last + 2, driver(n * 10 + 9)));
        if ends {
            update.push(ended(t, last + 3));
        }
        update
    })
}

proptest! {
    #[test]
    fn order_and_repetition_do_not_matter(
        (lives, came) in prop::collection::vec(life(), 1..6).prop_flat_map(|lives| {
            // Keep one history per trip.
            let mut known = BTreeSet::new();
            let lives: Vec<_> = lives.into_iter().filter(|life| known.insert(life[0].trip)).collect();
            let all: Vec<TripUpdate> = lives.iter().flatten().cloned().collect();
            let count = all.len();
            let twice = [all.clone(), all.clone()].concat();
            // Every version arrives at least once, some twice, and in any order.
            let came = subsequence(all, 0..=count).prop_map(move |again| [&twice[..count], &again].concat());
            (Just(lives), came.prop_shuffle())
        })
    ) {
        let mut expected = trips(lives.into_iter().flatten());
        let mut folded = trips(came);
        prop_assert_eq!(says(&mut folded), says(&mut expected));
    }
}

#[test]
fn a_driver_with_a_trip_or_an_offer_is_busy_and_has_a_ride() {
    let ride = |phase, free_at| Ride {
        driver: driver(1),
        end: Point::from_degrees(37.79, -122.41).ok(),
        free_at,
        phase,
    };
    let with = |update: TripUpdate, ride| TripUpdate {
        ride: Some(ride),
        ..update
    };
    let mut trips = trips([open(trip(1), 1)]);
    assert_eq!((trips.busy(at(1)).len(), trips.rides()), (0, vec![]));
    trips.apply(with(
        offered(trip(1), 2, driver(1)),
        ride(Phase::Offered, at(700)),
    ));
    assert_eq!(trips.busy(at(1)), [driver(1)].into());
    // Only the offer had the estimated drive to the pickup.
    trips.apply(with(
        driven(trip(1), 3, driver(1)),
        ride(Phase::Accepted, at(500)),
    ));
    assert_eq!(trips.rides(), [ride(Phase::Accepted, at(700))]);
    trips.apply(with(
        driven(trip(1), 4, driver(1)),
        ride(Phase::Riding, at(650)),
    ));
    assert_eq!(trips.rides(), [ride(Phase::Riding, at(650))]);
    trips.apply(ended(trip(1), 5));
    trips.exclude_driver(driver(2), at(1));
    assert_eq!(
        (trips.busy(at(2)), trips.rides()),
        ([driver(2)].into(), vec![])
    );
    assert_eq!(trips.busy(at(60)), [].into());
}
