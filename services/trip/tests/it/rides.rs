//! The rules of bookings, pickups and money: when a search begins, who is late, and what waiting
//! and cancelling cost.

use chrono::TimeDelta;
use hexcab_trip::domain::{
    CancelledBy, Canceller, Command, NewOffer, PaymentMethod, Refusal, RiderReason, Rules,
    StartCode, State, Trip, decide, request,
};
use hexcab_types::{Point, WaitingTerms};

use crate::{commands::STATES, fixture::*};

#[test]
fn the_search_for_a_booked_trip_begins_a_lead_time_before_its_pickup() {
    let trip = trip_in("SCHEDULED");
    let due = start_plus(3600 - 900);
    assert_eq!(trip.order.activates_at, Some(due));
    assert_eq!(outcome(&trip, &Command::Activate, due), "SCHEDULE_NOT_DUE");
    let late = due + TimeDelta::microseconds(1);
    let activated = apply_command(trip, &Command::Activate, late);
    assert_eq!(activated.state, State::Requested);
}

#[test]
fn a_pickup_time_within_the_lead_time_starts_the_search_at_once() {
    let ahead = |seconds: i64| request(booking(rider(1), seconds), &rules(), start());
    let week = TimeDelta::days(7).num_seconds();
    for (seconds, expected) in [
        (-1, "PICKUP_TIME_PASSED"),
        (0, "TripRequested"),
        (900, "TripRequested"),
        (901, "TripScheduled"),
        (week, "TripScheduled"),
        (week + 1, "SCHEDULE_TOO_FAR"),
    ] {
        let made = ahead(seconds);
        assert_eq!(
            event_or_reason(&made.map(|(_, event)| event)),
            expected,
            "{seconds} s ahead"
        );
    }
}

#[test]
fn a_search_lasts_at_least_until_the_pickup_time() {
    let until = |seconds: i64| {
        let (trip, _) = request(booking(rider(1), seconds), &rules(), start()).unwrap();
        (trip.request_expires_at - start()).num_seconds()
    };
    assert_eq!(until(100), 480);
    assert_eq!(until(700), 700);
    assert_eq!(until(3600), 3600, "the planned end of the search");
    let soon = start_plus(2701);
    let on_time = apply_command(trip_in("SCHEDULED"), &Command::Activate, soon);
    assert_eq!(on_time.request_expires_at, start_plus(3600));
    // The sweeper was not running for an hour.
    let late = start_plus(6300);
    let overdue = apply_command(trip_in("SCHEDULED"), &Command::Activate, late);
    assert_eq!(overdue.request_expires_at, late + TimeDelta::seconds(480));
}

#[test]
fn a_driver_has_15_minutes_or_three_times_the_eta_to_reach_the_pickup() {
    for (eta_s, seconds) in [(0, 900), (240, 900), (300, 900), (301, 903), (1000, 3000)] {
        let to = NewOffer {
            driver: driver(1),
            version: None,
            decision: None,
            pickup_eta_s: eta_s,
            pickup_distance_m: 900,
        };
        let offered = apply_command(trip_in("REQUESTED"), &Command::Offer(to), start());
        let taken = apply_command(offered, &accept(driver(1), 1), start());
        let last = start_plus(seconds);
        let late = last + TimeDelta::microseconds(1);
        let stalled = |now| outcome(&taken, &pickup_timeout(1), now);
        assert_eq!(stalled(last), "NOT_STALLED", "{eta_s}");
        assert_eq!(stalled(late), "TripReleased", "{eta_s}");
        // The driver can still arrive until the sweeper has executed the deadline.
        assert_eq!(outcome(&taken, &arrive(driver(1)), late), "DriverArrived");
    }
}

#[test]
fn waiting_and_deadlines_of_a_booked_trip_start_at_its_pickup_time() {
    let soon = start_plus(2701);
    let pickup_time = start_plus(3600);
    let commands = [Command::Activate, offer_to(driver(1)), accept(driver(1), 1)];
    let on_the_way = commands.iter().fold(trip_in("SCHEDULED"), |trip, command| {
        apply_command(trip, command, soon)
    });
    let State::EnRoute(acceptance) = &on_the_way.state else {
        panic!("{:?}", on_the_way.state)
    };
    assert_eq!(
        acceptance.state_deadline,
        pickup_time + TimeDelta::seconds(900)
    );
    let there = apply_command(on_the_way, &arrive(driver(1)), soon);
    let State::Arrived(arrival) = &there.state else {
        panic!("{:?}", there.state)
    };
    assert_eq!(arrival.no_show_from, pickup_time + TimeDelta::seconds(300));
    assert_eq!(
        arrival.acceptance.state_deadline,
        pickup_time + TimeDelta::seconds(300 + 900)
    );
    let fee_after = |seconds| {
        let now = pickup_time + TimeDelta::seconds(seconds);
        waiting_fee(&apply_command(there.clone(), &start_ride(driver(1)), now))
    };
    assert_eq!(
        [fee_after(-500), fee_after(120), fee_after(180)],
        [0, 0, 45]
    );
}

#[test]
fn a_no_show_can_be_reported_after_five_minutes() {
    let first = start_plus(300);
    let early = first - TimeDelta::microseconds(1);
    let trip = trip_in("ARRIVED");
    assert_eq!(
        outcome(&trip, &no_show(driver(1)), early),
        "NO_SHOW_TOO_EARLY"
    );
    assert_eq!(outcome(&trip, &no_show(driver(2)), first), "NOT_YOUR_TRIP");
    let cancelled = apply_command(trip, &no_show(driver(1)), first);
    let State::Cancelled { cancellation, .. } = &cancelled.state else {
        panic!("{:?}", cancelled.state)
    };
    assert_eq!(cancellation.by, CancelledBy::NoShow);
    assert_eq!(
        (cancelled.charge(), cancelled.driver_due()),
        (Some(usd(500)), Some(usd(375)))
    );
}

fn waiting_fee(trip: &Trip) -> i64 {
    trip.state.progress().ride().unwrap().waiting_fee.minor
}

#[test]
fn waiting_is_charged_by_the_second_and_rounded_once() {
    // A minute costs 45, after 120 free seconds. Two seconds cost 1.5, which is rounded to the even
    // neighbour.
    for (waited_s, expected) in [
        (-60, 0),
        (0, 0),
        (120, 0),
        (121, 1),
        (122, 2),
        (126, 4),
        (180, 45),
        (200, 60),
        (720, 450),
    ] {
        let now = start_plus(waited_s);
        let riding = apply_command(trip_in("ARRIVED"), &start_ride(driver(1)), now);
        assert_eq!(waiting_fee(&riding), expected, "{waited_s} s");
        let done = apply_command(riding, &complete_ride(driver(1)), now);
        assert_eq!(done.charge(), Some(usd(1840 + expected)));
    }
    let fraction = start() + TimeDelta::milliseconds(121_999);
    let riding = apply_command(trip_in("ARRIVED"), &start_ride(driver(1)), fraction);
    assert_eq!(waiting_fee(&riding), 1, "whole seconds only");
}

/// The city can change its prices between the booking and the ride.
#[test]
fn waiting_costs_what_the_rider_agreed_to() {
    let mut there = trip_in("ARRIVED");
    there.order.waiting = Some(WaitingTerms {
        free_s: 60,
        per_minute: usd(30),
    });
    let now = start_plus(180);
    let riding = apply_command(there, &start_ride(driver(1)), now);
    assert_eq!(waiting_fee(&riding), 60);
}

#[test]
fn the_driver_gets_a_share_of_the_fare_and_of_fees() {
    let due = |trip: Trip| trip.driver_due().unwrap().minor;
    let waited = apply_command(trip_in("ARRIVED"), &start_ride(driver(1)), start_plus(720));
    let done = apply_command(waited, &complete_ride(driver(1)), start_plus(720));
    assert_eq!(due(done), 1120 + 338, "three quarters of 450 are 337.5");
    assert_eq!(due(trip_in("COMPLETED")), 1120);
    for (state, seconds, expected) in [
        ("SCHEDULED", 3000, 0),
        ("REQUESTED", 400, 0),
        ("EN_ROUTE", 120, 0),
        ("EN_ROUTE", 121, 375),
        ("ARRIVED", 121, 375),
    ] {
        let trip = apply_command(trip_in(state), &cancel(rider(1)), start_plus(seconds));
        assert_eq!(due(trip), expected, "{state}");
    }
    assert_eq!(due(trip_in("EXPIRED")), 0);
}

#[test]
fn an_amount_that_overflows_is_refused() {
    let mut dear = trip_in("IN_PROGRESS");
    dear.order.fare = usd(i64::MAX);
    let State::InProgress(ride) = &mut dear.state else {
        panic!("{:?}", dear.state)
    };
    ride.waiting_fee = usd(1);
    let complete = complete_ride(driver(1));
    assert_eq!(
        decide(&dear, &complete, &rules(), start()),
        Err(Refusal::AmountOutOfRange)
    );
}

#[test]
fn cash_is_accepted_if_the_city_allows_it() {
    let cash = hexcab_trip::domain::NewTrip {
        payment_method: PaymentMethod::Cash,
        ..new_trip(rider(1))
    };
    let (trip, _) = request(cash.clone(), &rules(), start()).unwrap();
    assert_eq!(trip.order.payment_method, PaymentMethod::Cash);
    let cards_only = Rules {
        cash: false,
        ..rules()
    };
    assert_eq!(
        request(cash, &cards_only, start()).unwrap_err(),
        Refusal::CashNotTaken
    );
    assert!(request(new_trip(rider(1)), &cards_only, start()).is_ok());
}

#[test]
fn a_cancellation_by_an_operator_is_free_and_records_the_reason() {
    for state in STATES {
        let ended = apply_command(trip_in(state), &force_end(), start_plus(600));
        let State::Cancelled { cancellation, .. } = &ended.state else {
            panic!("{:?}", ended.state)
        };
        let who_and_why = CancelledBy::Operator {
            operator: operator(),
            note: "lost property desk".to_owned(),
        };
        assert_eq!(cancellation.by, who_and_why, "{state}");
        assert_eq!(
            (ended.charge(), ended.driver_due()),
            (Some(usd(0)), Some(usd(0)))
        );
    }
}

#[test]
fn a_driver_arrives_only_within_the_geofence() {
    let trip = trip_in("EN_ROUTE");
    let at = |metres: f64| {
        Point::from_degrees(pickup().lat() + metres / 111_195.08, pickup().lon()).unwrap()
    };
    for (metres, accuracy_m, expected) in [
        (149.0, 0, "DriverArrived"),
        (151.0, 0, "TOO_FAR_FROM_PICKUP"),
        // Between high buildings the position is wrong by 200 m, and the phone states so.
        (200.0, 220, "DriverArrived"),
        (371.0, 220, "TOO_FAR_FROM_PICKUP"),
        (449.0, 5_000, "DriverArrived"),
        (451.0, 5_000, "TOO_FAR_FROM_PICKUP"),
    ] {
        let command = Command::Arrive {
            driver: driver(1),
            position: at(metres),
            accuracy_m,
        };
        assert_eq!(outcome(&trip, &command, start()), expected, "{metres}");
    }
}

#[test]
fn a_ride_starts_only_with_the_riders_code() {
    let wrong = Command::Start {
        driver: driver(1),
        code: Some(StartCode::from_number(4712)),
    };
    assert_eq!(
        decide(&trip_in("ARRIVED"), &wrong, &rules(), start()),
        Err(Refusal::WrongStartCode)
    );
    let tried = |wrong_codes| Trip {
        wrong_codes,
        ..trip_in("ARRIVED")
    };
    for (wrong_codes, command, expected) in [
        (9, &wrong, "WRONG_START_CODE"),
        (9, &start_ride(driver(1)), "TripStarted"),
        (10, &wrong, "START_CODE_LOCKED"),
        (10, &start_ride(driver(1)), "START_CODE_LOCKED"),
        (10, &start_ride(driver(2)), "NOT_YOUR_TRIP"),
    ] {
        let decided = decide(&tried(wrong_codes), command, &rules(), start());
        assert_eq!(event_or_reason(&decided), expected, "{wrong_codes}");
    }
    for text in ["", "123", "12345", "12a4", "١٢٣٤"] {
        assert_eq!(StartCode::parse(text), None, "{text}");
    }
}

#[test]
fn the_start_code_proves_the_arrival() {
    let now = start_plus(200);
    let riding = apply_command(trip_in("EN_ROUTE"), &start_ride(driver(1)), now);
    let State::InProgress(ride) = &riding.state else {
        panic!("{:?}", riding.state)
    };
    assert_eq!((ride.arrival.at, ride.at), (now, now));
    assert_eq!(ride.waiting_fee, usd(0));
    let wrong = Command::Start {
        driver: driver(1),
        code: Some(StartCode::from_number(4712)),
    };
    assert_eq!(
        decide(&trip_in("EN_ROUTE"), &wrong, &rules(), now),
        Err(Refusal::WrongStartCode)
    );
}

#[test]
fn cancelling_costs_the_fee_after_the_free_time() {
    let fee = |state: &str, seconds: i64| {
        let trip = apply_command(trip_in(state), &cancel(rider(1)), start_plus(seconds));
        trip.charge().unwrap().minor
    };
    assert_eq!(fee("SCHEDULED", 3000), 0);
    assert_eq!(fee("REQUESTED", 400), 0);
    assert_eq!(fee("OFFERED", 10), 0);
    assert_eq!(fee("EN_ROUTE", 120), 0);
    assert_eq!(fee("EN_ROUTE", 121), 500);
    assert_eq!(fee("ARRIVED", 120), 0);
    assert_eq!(fee("ARRIVED", 121), 500);
}

/// The ETA was 240 s. A driver is late after two more minutes.
#[test]
fn cancelling_is_free_if_the_driver_is_late() {
    let charge = |trip: Trip, command: &Command, seconds| {
        apply_command(trip, command, start_plus(seconds))
            .charge()
            .unwrap()
            .minor
    };
    let leave = cancel(rider(1));
    for (seconds, fee) in [(360, 500), (361, 0), (600, 0)] {
        assert_eq!(charge(trip_in("EN_ROUTE"), &leave, seconds), fee);
    }
    for (arrived_s, fee) in [(360, 500), (361, 0)] {
        let there = apply_command(
            trip_in("EN_ROUTE"),
            &arrive(driver(1)),
            start_plus(arrived_s),
        );
        assert_eq!(charge(there.clone(), &leave, 400), fee, "{arrived_s}");
        assert_eq!(charge(there, &no_show(driver(1)), 700), fee, "{arrived_s}");
    }
}

#[test]
fn a_driver_who_does_not_start_the_ride_in_time_loses_the_trip() {
    let last = start_plus(300 + 900);
    let late = last + TimeDelta::microseconds(1);
    let trip = trip_in("ARRIVED");
    assert_eq!(outcome(&trip, &pickup_timeout(1), last), "NOT_STALLED");
    let open = apply_command(trip, &pickup_timeout(1), late);
    assert_eq!(open.state, State::Requested);
    assert!(open.is_barred(driver(1)));
    assert_eq!(outcome(&open, &arrive(driver(1)), late), "TRIP_STALLED");
    let left = apply_command(open, &cancel(rider(1)), late);
    assert_eq!(left.charge(), Some(usd(0)));
}

#[test]
fn a_ride_that_its_driver_does_not_complete_costs_the_quoted_fare() {
    // The quote has a driving time of 720 s. A request ends the ride half an hour later.
    for (command, seconds, refused) in [
        (force_complete(), 0, None),
        (Command::OrderAgain, 720 + 1801, Some("RIDER_BUSY")),
        (Command::CloseRide, 720 + 7201, Some("NOT_STALLED")),
    ] {
        if let Some(reason) = refused {
            let early = decide(
                &trip_in("IN_PROGRESS"),
                &command,
                &rules(),
                start_plus(seconds - 1),
            );
            assert_eq!(event_or_reason(&early), reason);
        }
        let done = apply_command(trip_in("IN_PROGRESS"), &command, start_plus(seconds));
        assert_eq!(done.state.name(), "COMPLETED", "{}", command.name());
        assert_eq!(
            (done.charge(), done.driver_due()),
            (Some(usd(1840)), Some(usd(1120)))
        );
    }
}

#[test]
fn a_request_ends_a_long_ride_after_twice_its_expected_time() {
    let mut trip = trip_in("IN_PROGRESS");
    trip.order.duration_s = 3600;
    for (seconds, expected) in [(7200, "RIDER_BUSY"), (7201, "TripCompleted")] {
        let now = start_plus(seconds);
        assert_eq!(outcome(&trip, &Command::OrderAgain, now), expected);
    }
}

#[test]
fn cancellations_by_services_and_operators_are_free() {
    let late = start_plus(600);
    let declined = apply_command(
        trip_in("ARRIVED"),
        &Command::Cancel(Canceller::PaymentDeclined),
        late,
    );
    assert_eq!(declined.charge(), Some(usd(0)));
    assert_eq!(
        apply_command(trip_in("IN_PROGRESS"), &force_end(), late).charge(),
        Some(usd(0))
    );
    assert_eq!(trip_in("COMPLETED").charge(), Some(usd(1840)));
    assert_eq!(trip_in("EXPIRED").charge(), Some(usd(0)));
}

#[test]
fn a_cancelled_trip_keeps_its_reason_and_progress() {
    let late = Canceller::Rider {
        rider: rider(1),
        reason: RiderReason::WaitedTooLong,
    };
    let trip = apply_command(trip_in("ARRIVED"), &Command::Cancel(late), start());
    assert_eq!(trip.driver(), Some(driver(1)));
    let State::Cancelled {
        cancellation,
        progress,
        ..
    } = &trip.state
    else {
        panic!("{:?}", trip.state)
    };
    assert_eq!(cancellation.by, CancelledBy::RiderWaitedTooLong);
    assert_eq!(progress.arrival().unwrap().at, start());
}
