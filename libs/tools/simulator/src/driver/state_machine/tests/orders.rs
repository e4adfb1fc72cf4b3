//! Orders that people make, and simulated riders do not.

use super::*;

fn riding(ordered: &TripView) -> TestDriver {
    let mut s = test_driver(OfferAnswer::Accept);
    let current = hexcab_client::wire::CurrentWork {
        offer: None,
        trip: Some(ordered.clone()),
    };
    s.driver.on_current(current, at(0));
    assert_eq!(s.driver.status(), Status::OnTrip);
    s
}

#[test]
fn a_ride_without_a_destination_ends_and_is_paid_at_the_terminal() {
    let mut s = riding(&TripView {
        dropoff: None,
        payment_method: "TERMINAL".to_owned(),
        ..view(State::InProgress, 4)
    });
    let (_, command) = s.driver.step(at(600)).unwrap();
    let sent = serde_json::to_value(command).unwrap();
    assert_eq!(sent["type"], "complete");
    assert_eq!(sent["paid_with"], "TERMINAL");
}

#[test]
fn a_driver_turns_to_a_new_destination() {
    let mut s = riding(&view(State::InProgress, 4));
    let changed = TripView {
        dropoff: Some(point(37.75).into()),
        ..view(State::InProgress, 5)
    };
    s.driver.on_trip(&changed, true, at(10));
    s.succeeds("complete", at(600));
    assert_eq!(s.driver.motion(at(601)).at, point(37.75));
}
