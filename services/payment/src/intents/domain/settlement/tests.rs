//! The payment steps for trip events that arrive in any order.

use uuid::Uuid;

use super::*;
use crate::intents::domain::{
    DriverPay, State,
    samples::{customer, driver, ending, held, intent, usd},
};

fn notice(method: Method, progress: TripProgress) -> TripNotice {
    TripNotice {
        trip: Uuid::from_u128(2).into(),
        rider: Uuid::from_u128(3).into(),
        method,
        card: None,
        customer: (method == Method::Account).then(customer),
        is_rider_absent: false,
        fare: usd(2_000),
        progress,
        event: Uuid::from_u128(4).into(),
    }
}

fn card(known: Option<&Intent>, progress: TripProgress) -> SettlementSteps {
    required_steps(known, &notice(Method::Card, progress)).unwrap()
}

fn cash(known: Option<&Intent>, progress: TripProgress) -> SettlementSteps {
    required_steps(known, &notice(Method::Cash, progress)).unwrap()
}

fn ended(charge: i64) -> TripProgress {
    TripProgress::Ended(ending(charge))
}

const fn waited(fee: i64) -> TripProgress {
    TripProgress::Repriced { fee: usd(fee) }
}

fn steps(steps: &[HoldStep], open: Option<i64>) -> SettlementSteps {
    SettlementSteps {
        open: open.map(usd),
        steps: steps.to_vec(),
        ..SettlementSteps::default()
    }
}

fn settled(charge: i64, steps: &[HoldStep], open: Option<i64>) -> SettlementSteps {
    SettlementSteps {
        open: open.map(usd),
        ending: Some(ending(charge)),
        steps: steps.to_vec(),
        ..SettlementSteps::default()
    }
}

#[test]
fn a_card_trip_is_held_increased_and_captured() {
    assert_eq!(
        card(None, TripProgress::Begun),
        steps(&[HoldStep::Place], Some(2_000))
    );
    let held = held();
    assert_eq!(card(Some(&held), waited(0)), SettlementSteps::default());
    let to = usd(2_300);
    assert_eq!(
        card(Some(&held), waited(300)),
        steps(&[HoldStep::IncrementAuthorization { to }], None)
    );
    for charge in [1, 2_000, 2_300] {
        assert_eq!(
            card(Some(&held), ended(charge)),
            settled(charge, &[HoldStep::Capture], None)
        );
    }
    assert_eq!(
        card(Some(&held), ended(0)),
        settled(0, &[HoldStep::Void], None)
    );
}

#[test]
fn a_hold_is_at_least_the_minimum_charge_of_cards() {
    let small = |progress| TripNotice {
        fare: usd(30),
        ..notice(Method::Card, progress)
    };
    let begun = required_steps(None, &small(TripProgress::Begun)).unwrap();
    assert_eq!(begun, steps(&[HoldStep::Place], Some(50)));
    let ended = required_steps(None, &small(ended(20))).unwrap();
    assert_eq!(ended.open, Some(usd(50)));
    let cash = TripNotice {
        method: Method::Cash,
        ..small(TripProgress::Begun)
    };
    assert_eq!(required_steps(None, &cash).unwrap().open, Some(usd(30)));
}

#[test]
fn the_amount_to_hold_is_at_least_the_minimum_charge() {
    for (minor, currency, hold) in [
        (2_000, Currency::Usd, 2_000),
        (30, Currency::Usd, 50),
        (5_130, Currency::Kwd, 5_130),
    ] {
        let amount = Money::new(minor, currency);
        assert_eq!(hold_amount(amount).minor, hold, "{amount}");
    }
}

#[test]
fn amounts_are_rounded_to_what_can_be_paid() {
    let dinar = |minor| Money::new(minor, Currency::Kwd);
    let in_dinar = |progress| TripNotice {
        fare: dinar(5_124),
        ..notice(Method::Card, progress)
    };
    let begun = required_steps(None, &in_dinar(TripProgress::Begun)).unwrap();
    assert_eq!(begun.open, Some(dinar(5_120)));
    let charge = Charge::new(dinar(6_238));
    let over = Ending {
        charge,
        kind: EndingKind::Cancelled,
        ..ending(0)
    };
    let ended = required_steps(None, &in_dinar(TripProgress::Ended(over))).unwrap();
    assert_eq!(ended.open, Some(dinar(6_240)));
    assert_eq!(ended.ending.unwrap().charge.amount, dinar(6_240));
}

#[test]
fn a_refused_hold_is_not_increased() {
    let code = "insufficient_funds".to_owned();
    let declined = intent(State::Declined { code, owed: None }, None);
    assert_eq!(
        card(Some(&declined), waited(300)),
        SettlementSteps::default()
    );
    assert_eq!(
        card(Some(&declined), ended(2_300)),
        settled(2_300, &[HoldStep::Capture], None)
    );
}

#[test]
fn late_trip_events_require_only_the_remaining_steps() {
    assert_eq!(
        card(None, waited(300)),
        steps(&[HoldStep::Place], Some(2_300)),
        "the request was overtaken by the start"
    );
    assert_eq!(
        card(None, ended(2_300)),
        settled(2_300, &[HoldStep::Place, HoldStep::Capture], Some(2_300)),
        "everything was overtaken by the end: what it costs is held"
    );
    assert_eq!(
        card(None, ended(0)),
        settled(0, &[HoldStep::Void], Some(2_000))
    );
    let over = intent(State::RequiresHold, Some(2_000));
    for progress in [TripProgress::Begun, waited(300), ended(1_000), ended(0)] {
        assert_eq!(
            card(Some(&over), progress),
            SettlementSteps::default(),
            "{progress:?}"
        );
    }
}

#[test]
fn a_cash_trip_never_uses_the_processor() {
    assert_eq!(cash(None, TripProgress::Begun), steps(&[], Some(2_000)));
    let begun = Intent {
        method: Method::Cash,
        ..intent(State::AwaitsPaymentInCar, None)
    };
    assert_eq!(cash(Some(&begun), waited(300)), SettlementSteps::default());
    let fee = TripProgress::Ended(Ending {
        kind: EndingKind::NoShow,
        ..ending(500)
    });
    for known in [None, Some(&begun)] {
        for (progress, command) in [
            (ended(2_300), Command::CollectInCar),
            (ended(0), Command::Void),
            (fee, Command::Owe),
        ] {
            let asked = cash(known, progress);
            assert_eq!(asked.command, Some(command));
            assert_eq!(asked.steps, []);
            assert!(asked.ending.is_some());
            assert_eq!(asked.open.is_some(), known.is_none());
        }
    }
}

#[test]
fn only_a_trip_that_is_paid_in_the_car_can_end_with_another_method() {
    use Method::{Card, Cash, Terminal};
    for (ordered, paid, expected) in [
        (Cash, Terminal, Some(Terminal)),
        (Terminal, Cash, Some(Cash)),
        (Terminal, Terminal, None),
        (Card, Terminal, None),
        (Terminal, Card, None),
    ] {
        let begun = if ordered.is_in_car() {
            Intent {
                method: ordered,
                ..intent(State::AwaitsPaymentInCar, None)
            }
        } else {
            held()
        };
        let asked = required_steps(Some(&begun), &notice(paid, ended(2_000))).unwrap();
        assert_eq!(asked.other_method, expected, "{ordered:?}, {paid:?}");
        let command = ordered.is_in_car().then_some(Command::CollectInCar);
        assert_eq!(asked.command, command, "{ordered:?}, {paid:?}");
    }
}

#[test]
fn a_trip_whose_hold_has_failed_can_end_in_the_car() {
    let code = "authentication_required".to_owned();
    let declined = intent(State::Declined { code, owed: None }, None);
    let asked = cash(Some(&declined), ended(2_000));
    assert_eq!(asked.other_method, Some(Method::Cash));
    assert_eq!(asked.command, Some(Command::CollectInCar));
    assert_eq!(asked.steps, []);
}

#[test]
fn a_trip_on_account_has_no_steps_and_its_fare_or_fee_is_billed() {
    let begun = Intent {
        method: Method::Account,
        ..intent(State::AwaitsBilling, None)
    };
    let fee = TripProgress::Ended(Ending {
        kind: EndingKind::NoShow,
        ..ending(500)
    });
    let bill = Some(Command::Bill {
        customer: customer(),
    });
    for (known, progress, open, command) in [
        (None, TripProgress::Begun, Some(2_000), None),
        (Some(&begun), waited(300), None, None),
        (Some(&begun), ended(2_300), None, bill.clone()),
        (None, ended(2_300), Some(2_300), bill.clone()),
        (Some(&begun), fee, None, bill),
        (Some(&begun), ended(0), None, Some(Command::Void)),
    ] {
        let asked = required_steps(known, &notice(Method::Account, progress)).unwrap();
        assert_eq!(asked.open, open.map(usd), "{progress:?}");
        assert_eq!(asked.command, command, "{progress:?}");
        assert!(asked.steps.is_empty(), "{progress:?}");
    }
    assert_eq!(
        required_steps(Some(&begun), &notice(Method::Cash, ended(2_000))),
        Err(SettlementError::NoCustomer)
    );
}

#[test]
fn another_destination_increases_the_hold_only_if_it_costs_more() {
    let to = usd(3_100);
    for (fare, expected) in [
        (1_200, vec![]),
        (2_000, vec![]),
        (3_100, vec![HoldStep::IncrementAuthorization { to }]),
    ] {
        let changed = TripNotice {
            fare: usd(fare),
            ..notice(Method::Card, waited(0))
        };
        let asked = required_steps(Some(&held()), &changed).unwrap();
        assert_eq!(asked, steps(&expected, None), "{fare}");
    }
}

#[test]
fn a_free_ride_requires_no_steps_unless_a_fee_or_the_driver_is_owed() {
    let free = |progress| {
        let notice = TripNotice {
            fare: usd(0),
            ..notice(Method::Card, progress)
        };
        required_steps(None, &notice).unwrap()
    };
    assert_eq!(free(TripProgress::Begun), SettlementSteps::default());
    assert_eq!(free(waited(0)), SettlementSteps::default());
    assert_eq!(free(waited(300)).open, Some(usd(300)));
    assert_eq!(free(ended(0)), SettlementSteps::default());
    assert_eq!(free(ended(300)).open, Some(usd(300)));
    let mut paid = ending(0);
    paid.kind = EndingKind::Driven;
    paid.charge.driver = Some(DriverPay {
        driver: driver(),
        amount: usd(1_400),
    });
    let asked = free(TripProgress::Ended(paid));
    assert_eq!(
        (asked.open, asked.steps),
        (Some(usd(0)), vec![HoldStep::Void]),
        "nothing is held, but the driver is paid"
    );
}

#[test]
fn invalid_trip_events_are_refused() {
    let euro = Money::new(1, Currency::Eur);
    let with = |change: fn(&mut Ending)| {
        let mut ending = ending(2_000);
        change(&mut ending);
        TripProgress::Ended(ending)
    };
    for (progress, error) in [
        (waited(-1), SettlementError::Negative),
        (
            TripProgress::Repriced { fee: euro },
            SettlementError::Currency,
        ),
        (waited(i64::MAX), SettlementError::Range),
        (
            with(|e| e.charge.amount = usd(-1)),
            SettlementError::Negative,
        ),
        (with(|e| e.charge.tax = usd(-1)), SettlementError::Negative),
        (with(|e| e.charge.tax = usd(2_001)), SettlementError::Tax),
        (
            with(|e| e.charge.extras = usd(-1)),
            SettlementError::Negative,
        ),
        (
            with(|e| e.charge.rounding = Money::new(1, Currency::Eur)),
            SettlementError::Currency,
        ),
        (with(|e| e.charge.driver = None), SettlementError::NoDriver),
        (
            with(|e| e.charge.amount = Money::new(1, Currency::Eur)),
            SettlementError::Currency,
        ),
    ] {
        for known in [None, Some(&held())] {
            assert_eq!(
                required_steps(known, &notice(Method::Card, progress)),
                Err(error),
                "{progress:?}"
            );
        }
    }
    let negative = TripNotice {
        fare: usd(-1),
        ..notice(Method::Card, TripProgress::Begun)
    };
    assert_eq!(
        required_steps(None, &negative),
        Err(SettlementError::Negative)
    );
}
