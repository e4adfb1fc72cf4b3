//! A driver whose commands get no answer, or whose connection is lost.

use super::*;

#[test]
fn a_command_without_a_result_is_repeated_with_the_same_key() {
    let mut s = test_driver(OfferAnswer::Accept);
    s.driver.on_offer(offer(1), at(0));
    let (key, _) = s.next_command(at(3)).unwrap();
    assert_eq!(s.next_command(at(82)), None);
    assert_eq!(s.next_command(at(83)), Some((key, "accept")));
    s.driver.connected(at(90));
    assert_eq!(
        s.next_command(at(90)),
        Some((key, "accept")),
        "after a reconnect the command is sent at once"
    );
    assert_eq!(
        s.driver.due(),
        Some(at(90)),
        "the current trip is requested, too"
    );
    s.driver.on_result(key, &refused("UNAVAILABLE"), at(91));
    assert_eq!(
        (s.next_command(at(92)), s.next_command(at(93))),
        (None, Some((key, "accept")))
    );
    s.driver.on_result(key, &refused("UNAVAILABLE"), at(94));
    assert_eq!(
        (s.next_command(at(97)), s.next_command(at(98))),
        (None, Some((key, "accept")))
    );
    s.driver.on_result(key, &done(), at(99));
    assert_eq!(s.driver.status(), Status::EnRoute);
    s.driver.on_result(key, &done(), at(100));
    assert_eq!(
        s.driver.status(),
        Status::EnRoute,
        "a repeated result is ignored"
    );
}

#[test]
fn a_driver_reconnects_after_several_attempts_without_a_result() {
    let mut s = test_driver(OfferAnswer::Accept);
    s.driver.on_offer(offer(1), at(0));
    for n in 0..3 {
        assert!(!s.driver.needs_reconnect());
        assert!(s.next_command(at(3 + 80 * n)).is_some());
    }
    assert!(s.driver.needs_reconnect());
    s.driver.connected(at(300));
    assert!(!s.driver.needs_reconnect());
}

#[test]
fn after_a_reconnect_the_driver_continues_from_the_current_state() {
    // The result of the acceptance was lost, but the driver got the trip.
    let mut s = test_driver(OfferAnswer::Accept);
    s.driver.on_offer(offer(1), at(0));
    s.next_command(at(3)).unwrap();
    s.driver.connected(at(20));
    s.driver.on_current(
        CurrentWork {
            trip: Some(view(State::EnRoute, 3)),
            offer: None,
        },
        at(20),
    );
    assert_eq!(s.driver.status(), Status::EnRoute);
    s.succeeds("arrive", at(80));

    // The result of the start was lost, but the ride has begun.
    let (key, verb) = s.next_command(at(110)).unwrap();
    assert_eq!(verb, "start");
    s.driver.connected(at(130));
    s.driver.on_current(
        CurrentWork {
            trip: Some(view(State::InProgress, 5)),
            offer: None,
        },
        at(130),
    );
    assert_eq!(s.driver.status(), Status::OnTrip);
    s.driver.on_result(key, &done(), at(131));

    // The result of the completion was lost. The platform reports no trip, and the repeated command
    // gives the result.
    let (key, verb) = s.next_command(at(250)).unwrap();
    assert_eq!(verb, "complete");
    s.driver.connected(at(260));
    s.driver.on_current(CurrentWork::default(), at(260));
    assert_eq!(s.next_command(at(260)), Some((key, "complete")));
    s.driver.on_result(key, &done(), at(261));
    assert!(s.driver.is_free());
    assert!(!s.events().contains(&DriverEvent::TripLost));
}

#[test]
fn a_restarted_driver_continues_the_current_trip_or_offer() {
    for (state, status) in [
        (State::EnRoute, Status::EnRoute),
        (State::Arrived, Status::EnRoute),
        (State::InProgress, Status::OnTrip),
        (State::Completed, Status::Available),
    ] {
        let mut s = test_driver(OfferAnswer::Accept);
        s.driver.on_current(
            CurrentWork {
                trip: Some(view(state, 4)),
                offer: None,
            },
            at(1),
        );
        assert_eq!(s.driver.status(), status, "{state:?}");
    }
    let mut s = test_driver(OfferAnswer::Accept);
    s.driver.on_current(
        CurrentWork {
            trip: None,
            offer: Some(offer(1)),
        },
        at(1),
    );
    s.succeeds("accept", at(4));
}

#[test]
fn a_trip_that_is_missing_after_a_reconnect_is_lost_and_checked_once_more() {
    let mut s = test_driver(OfferAnswer::Accept);
    s.accepts();
    s.driver.connected(at(20));
    assert!(s.driver.take_refresh(at(20)));
    s.driver.on_current(CurrentWork::default(), at(33));
    assert!(s.driver.is_free() && !s.driver.may_go_offline());
    assert!(s.driver.take_refresh(at(113)) && !s.driver.may_go_offline());
    s.driver.on_current(
        CurrentWork {
            trip: Some(view(State::EnRoute, 3)),
            offer: None,
        },
        at(113),
    );
    assert_eq!(
        s.driver.status(),
        Status::EnRoute,
        "the earlier response was outdated"
    );
    // The trip has really ended.
    s.driver.connected(at(200));
    for second in [200, 280] {
        assert!(s.driver.take_refresh(at(second)));
        s.driver.on_current(CurrentWork::default(), at(second));
    }
    assert!(s.driver.may_go_offline());
}

#[test]
fn a_response_from_before_the_trip_does_not_end_it() {
    let mut s = test_driver(OfferAnswer::Accept);
    s.driver.on_offer(offer(1), at(0));
    s.next_command(at(3)).unwrap();
    s.driver.connected(at(20));
    assert!(s.driver.take_refresh(at(20)));
    s.succeeds("accept", at(20));
    s.driver.on_current(CurrentWork::default(), at(21));
    assert_eq!(s.driver.status(), Status::EnRoute);
    assert!(
        s.driver.take_refresh(at(21)),
        "the current trip is requested again"
    );
}

#[test]
fn a_driver_who_arrives_during_an_outage_continues_after_it() {
    let mut s = test_driver(OfferAnswer::Accept);
    s.accepts();
    let later = at(3 + 30 * MINUTE_S);
    s.driver.connected(later);
    s.driver.on_current(
        CurrentWork {
            trip: Some(view(State::EnRoute, 3)),
            offer: None,
        },
        later,
    );
    s.succeeds("arrive", later);
    assert_eq!(
        s.next_command(later + TimeDelta::seconds(30))
            .map(|(_, verb)| verb),
        Some("start")
    );
}
