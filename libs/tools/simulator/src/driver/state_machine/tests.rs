//! Tests of the driver's state machine, one message or step at a time.

use std::{cell::RefCell, rc::Rc};

use chrono::TimeDelta;
use hexcab_client::wire::{CurrentWork, State, TripView};
use hexcab_road::{HourOfWeek, Leg, RoadTimes, Route};

use super::*;
use crate::statistics::DrivePurpose;

mod interruptions;
mod orders;
mod suggestions;

const MINUTE_S: i64 = 60;

/// A street graph on which every drive takes a minute.
struct MinuteRoads;

impl RoadTimes for MinuteRoads {
    fn leg(&self, from: Point, to: Point, _: HourOfWeek) -> Option<Leg> {
        Some(Leg {
            seconds: MINUTE_S as f64,
            metres: from.distance_m(to),
        })
    }
    fn legs_to(&self, from: &[Point], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        from.iter().map(|from| self.leg(*from, to, hour)).collect()
    }
    fn route(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Route> {
        self.leg(from, to, hour)
            .map(|leg| Route::straight(from, to, leg))
    }
}

#[derive(Default)]
struct Recorded {
    events: Vec<DriverEvent>,
    details: Option<PickupDetails>,
    starts: Vec<Origin>,
}

struct TestEnvironment {
    answer: OfferAnswer,
    suggestion_answer: SuggestionAnswer,
    recorded: Rc<RefCell<Recorded>>,
}

impl Environment for TestEnvironment {
    fn drive(&self, from: Origin, to: Point, now: Timestamp, seconds: Option<f64>) -> Drive {
        self.recorded.borrow_mut().starts.push(from);
        Drive::begin(
            &MinuteRoads,
            from,
            to,
            HourOfWeek::of_day(5, 17),
            now,
            seconds,
        )
    }
    fn offer_reaction(&self, _: u64) -> OfferReaction {
        OfferReaction {
            answer: self.answer,
            after: std::time::Duration::from_secs(3),
        }
    }
    fn suggestion_answer(&self, _: u64) -> SuggestionAnswer {
        self.suggestion_answer
    }
    fn key(&self, nth: u64) -> Uuid {
        Uuid::from_u128(1_000 + u128::from(nth))
    }
    fn pickup_details(&self, _: Uuid) -> Option<PickupDetails> {
        self.recorded.borrow().details.clone()
    }
    fn boarding(&self) -> TimeDelta {
        TimeDelta::seconds(30)
    }
    fn record(&self, event: DriverEvent) {
        self.recorded.borrow_mut().events.push(event);
    }
}

/// A driver and the events that were recorded.
struct TestDriver {
    driver: StateMachine<TestEnvironment>,
    recorded: Rc<RefCell<Recorded>>,
}

fn test_driver(answer: OfferAnswer) -> TestDriver {
    test_driver_with(answer, SuggestionAnswer::Follow)
}

fn test_driver_with(answer: OfferAnswer, suggestion_answer: SuggestionAnswer) -> TestDriver {
    let recorded = Rc::new(RefCell::new(Recorded {
        details: Some(PickupDetails {
            code: "1234".to_owned(),
            ride_s: Some(120),
            late: TimeDelta::zero(),
        }),
        ..Recorded::default()
    }));
    let timeouts = Timeouts {
        answer: TimeDelta::seconds(80),
        retry_delay: TimeDelta::seconds(2),
    };
    let environment = TestEnvironment {
        answer,
        suggestion_answer,
        recorded: Rc::clone(&recorded),
    };
    TestDriver {
        driver: StateMachine::new(environment, timeouts, point(37.76), at(0)),
        recorded,
    }
}

fn at(seconds: i64) -> Timestamp {
    Timestamp::from_timestamp(1_000_000 + seconds, 0).unwrap()
}

fn point(lat: f64) -> Point {
    Point::from_degrees(lat, -122.41).unwrap()
}

fn trip() -> Uuid {
    Uuid::from_u128(7)
}

fn offer(epoch: i32) -> Offer {
    Offer {
        trip: trip(),
        epoch,
        expires_at: at(15),
        pickup: point(37.77).into(),
        dropoff: Some(point(37.79).into()),
        duration_s: 300.0,
    }
}

fn view(state: State, version: i64) -> TripView {
    TripView {
        id: trip(),
        state,
        version,
        epoch: 1,
        pickup: point(37.77).into(),
        dropoff: Some(point(37.79).into()),
        payment_method: "CARD".to_owned(),
        start_code: None,
        cancellation: None,
        fare: None,
        meter: None,
        charge: None,
        created_at: None,
        accepted_at: None,
        arrived_at: None,
        no_show_at: None,
    }
}

fn done() -> CommandResult {
    CommandResult {
        ok: true,
        reason: String::new(),
        trip: None,
    }
}

fn refused(reason: &str) -> CommandResult {
    CommandResult {
        ok: false,
        reason: reason.to_owned(),
        trip: None,
    }
}

impl TestDriver {
    /// The key and the name of the command that is sent now.
    fn next_command(&mut self, now: Timestamp) -> Option<(Uuid, &'static str)> {
        self.driver
            .step(now)
            .map(|(key, command)| (key, command.verb()))
    }

    /// Expects this command now and reports its success.
    fn succeeds(&mut self, verb: &str, now: Timestamp) {
        let (key, sent) = self
            .next_command(now)
            .unwrap_or_else(|| panic!("no {verb}"));
        assert_eq!(sent, verb);
        self.driver.on_result(key, &done(), now);
    }

    fn accepts(&mut self) {
        self.driver.on_offer(offer(1), at(0));
        self.succeeds("accept", at(3));
    }

    fn events(&self) -> Vec<DriverEvent> {
        self.recorded.borrow().events.clone()
    }
}

#[test]
fn a_driver_completes_a_trip_by_the_citys_clock() {
    let mut s = test_driver(OfferAnswer::Accept);
    s.driver.on_offer(offer(1), at(0));
    assert_eq!(
        s.next_command(at(2)),
        None,
        "the driver answers after three seconds"
    );
    s.succeeds("accept", at(3));
    assert_eq!(
        (s.driver.status(), s.next_command(at(62))),
        (Status::EnRoute, None)
    );
    s.succeeds("arrive", at(63));
    assert_eq!(
        (s.driver.motion(at(70)).at, s.next_command(at(92))),
        (point(37.77), None)
    );
    let (key, command) = s.driver.step(at(93)).unwrap();
    assert_eq!(
        *command,
        Command::Start {
            trip: trip(),
            code: "1234".to_owned()
        }
    );
    s.driver.on_result(key, &done(), at(93));
    assert_eq!(s.driver.status(), Status::OnTrip);
    assert_eq!(
        s.driver.motion(at(93 + 45)).at,
        point(37.78),
        "half of the recorded two minutes without the half minute of boarding"
    );
    s.succeeds("complete", at(93 + 90));
    assert!(s.driver.is_free());
    assert_eq!(s.driver.motion(at(500)).at, point(37.79));
    assert_eq!(
        s.events(),
        [
            DriverEvent::Offered(trip()),
            DriverEvent::Accepted,
            // 0.01 and 0.02 degrees of latitude.
            DriverEvent::Drove(DrivePurpose::ToPickup, 1_112),
            DriverEvent::Drove(DrivePurpose::WithRider, 2_224),
        ]
    );
}

#[test]
fn a_driver_is_idle_after_a_declined_or_ignored_offer() {
    let mut s = test_driver(OfferAnswer::Decline);
    s.driver.on_offer(offer(1), at(0));
    s.succeeds("decline", at(3));
    assert!(s.driver.is_free());

    let mut s = test_driver(OfferAnswer::Ignore);
    s.driver.on_offer(offer(1), at(0));
    assert_eq!(s.next_command(at(19)), None);
    assert!(!s.driver.is_free());
    assert_eq!(
        s.next_command(at(20)),
        None,
        "an ignored offer ends five seconds after its deadline"
    );
    assert!(s.driver.is_free());
    assert_eq!(
        s.events(),
        [DriverEvent::Offered(trip()), DriverEvent::Ignored]
    );
}

#[test]
fn a_withdrawn_offer_makes_the_driver_idle() {
    for state in [State::Requested, State::Cancelled, State::Expired] {
        let mut s = test_driver(OfferAnswer::Accept);
        s.driver.on_offer(offer(1), at(0));
        s.driver.on_trip(&view(state, 3), false, at(1));
        assert!(s.driver.is_free(), "{state:?}");
        assert_eq!(s.events().last(), Some(&DriverEvent::Withdrawn));
    }
}

#[test]
fn a_refused_acceptance_makes_the_driver_idle_and_requests_the_current_trip() {
    let mut s = test_driver(OfferAnswer::Accept);
    s.driver.on_offer(offer(1), at(0));
    let (key, _) = s.next_command(at(3)).unwrap();
    s.driver.on_trip(&view(State::Cancelled, 3), false, at(3));
    assert!(!s.driver.is_free(), "the result of the acceptance decides");
    s.driver.on_result(key, &refused("TRIP_CANCELLED"), at(4));
    assert!(s.driver.is_free() && s.driver.take_refresh(at(4)) && !s.driver.take_refresh(at(4)));
}

#[test]
fn a_driver_stops_where_they_are_when_the_trip_is_cancelled() {
    let mut s = test_driver(OfferAnswer::Accept);
    s.accepts();
    s.driver.on_trip(&view(State::Cancelled, 5), false, at(33));
    assert!(s.driver.is_free());
    assert_eq!(s.driver.motion(at(400)).at, point(37.765));
    s.driver.on_trip(&view(State::EnRoute, 4), true, at(34));
    s.driver.on_current(
        CurrentWork {
            trip: Some(view(State::EnRoute, 4)),
            offer: None,
        },
        at(35),
    );
    assert!(
        s.driver.is_free(),
        "an older version does not replace a newer one"
    );
}

#[test]
fn a_driver_in_an_exchange_drives_to_the_new_pickup() {
    let other = |version| TripView {
        id: Uuid::from_u128(8),
        pickup: point(37.75).into(),
        ..view(State::EnRoute, version)
    };
    // The two messages may arrive in either order.
    for given_first in [true, false] {
        let mut s = test_driver(OfferAnswer::Accept);
        s.accepts();
        let lost = view(State::EnRoute, 5);
        if given_first {
            s.driver.on_trip(&other(4), true, at(33));
            s.driver.on_trip(&lost, false, at(33));
        } else {
            s.driver.on_trip(&lost, false, at(33));
            s.driver.on_trip(&other(4), true, at(33));
        }
        assert_eq!(s.driver.status(), Status::EnRoute);
        assert_eq!(
            s.driver.motion(at(33)).at,
            point(37.765),
            "the new drive begins at the current position"
        );
        assert_eq!(s.next_command(at(92)), None);
        let (_, command) = s.driver.step(at(93)).unwrap();
        assert_eq!(
            *command,
            Command::Arrive {
                trip: Uuid::from_u128(8),
                at: point(37.75).into()
            }
        );
        assert!(s.events().contains(&DriverEvent::Exchanged));
    }
}

#[test]
fn an_idle_driver_who_is_assigned_a_trip_drives_to_the_pickup() {
    let mut s = test_driver(OfferAnswer::Accept);
    s.driver.on_trip(&view(State::EnRoute, 4), true, at(0));
    assert_eq!(s.driver.status(), Status::EnRoute);
    s.succeeds("arrive", at(60));
}

#[test]
fn a_driver_gives_the_trip_back_when_the_rider_does_not_come() {
    let mut s = test_driver(OfferAnswer::Accept);
    s.recorded.borrow_mut().details = None;
    s.accepts();
    s.succeeds("arrive", at(63));
    let mut now = at(93);
    let sent = loop {
        if let Some((_, verb)) = s.next_command(now) {
            break verb;
        }
        now = s.driver.due().expect("the driver checks again");
        assert!(now <= at(500), "the driver waits too long");
    };
    assert_eq!((sent, now), ("release", at(93 + 60 * 5)));
}

#[test]
fn a_driver_gives_the_trip_back_after_repeated_refusals() {
    let mut s = test_driver(OfferAnswer::Accept);
    s.accepts();
    let mut now = at(63);
    for n in 0..10 {
        let (key, verb) = s.next_command(now).unwrap();
        assert_eq!(verb, "arrive", "try {n}");
        s.driver.on_result(key, &refused("NOT_AT_PICKUP"), now);
        assert_eq!(
            s.next_command(now),
            None,
            "after a refusal the driver waits"
        );
        assert!(s.driver.take_refresh(now));
        now = s.driver.due().unwrap();
    }
    s.succeeds("release", now);
    assert!(s.driver.is_free());
}

#[test]
fn a_driver_with_a_trip_ignores_offers() {
    let mut s = test_driver(OfferAnswer::Accept);
    s.accepts();
    s.driver.on_offer(
        Offer {
            trip: Uuid::from_u128(8),
            ..offer(1)
        },
        at(5),
    );
    assert_eq!(s.driver.status(), Status::EnRoute);
    assert_eq!(s.events().len(), 2);
    assert!(matches!(s.driver.phase(), Phase::EnRoute { active, .. } if active.trip == trip()));
}

/// The platform reports the arrival and the time from which a no-show may be reported.
fn arrived(test_driver: &mut TestDriver, now: Timestamp, no_show_at: Timestamp) {
    let here = TripView {
        no_show_at: Some(no_show_at),
        ..view(State::Arrived, 4)
    };
    test_driver.driver.on_trip(&here, true, now);
}

#[test]
fn a_no_show_is_reported_as_soon_as_the_platform_allows_it() {
    let mut test_driver = test_driver(OfferAnswer::Accept);
    test_driver.accepts();
    test_driver.recorded.borrow_mut().details = None;
    arrived(&mut test_driver, at(70), at(370));
    let mut now = at(70);
    while now < at(370) {
        assert_eq!(test_driver.next_command(now), None, "{now}");
        now = test_driver.driver.due().expect("the driver checks again");
    }
    test_driver.succeeds("no_show", now);
    assert!(test_driver.driver.is_free());
    assert!(
        test_driver
            .recorded
            .borrow()
            .events
            .contains(&DriverEvent::RiderNoShow)
    );
}

#[test]
fn a_driver_waits_for_a_late_rider() {
    let mut test_driver = test_driver(OfferAnswer::Accept);
    test_driver.accepts();
    if let Some(details) = &mut test_driver.recorded.borrow_mut().details {
        details.late = TimeDelta::seconds(200);
    }
    arrived(&mut test_driver, at(70), at(370));
    assert_eq!(test_driver.next_command(at(100)), None);
    assert_eq!(test_driver.next_command(at(299)), None);
    test_driver.succeeds("start", at(300));
}
