//! A booked ride whose rider has not confirmed the hold for their bank.

use hexcab_trip::domain::{Command, PaymentMethod, Rules, decide};

use crate::fixture::*;

#[tokio::test]
async fn a_booked_ride_goes_on_and_can_be_paid_in_the_car() {
    let store = Store::new().await;
    let trip = store.book(1, 1_000).await.id;
    store.advance(101);
    let [offer, accept, arrive, start] = to_ride(driver(1));
    store
        .execute_all(trip, [Command::Activate, offer, accept])
        .await;
    let too_early = store.execute(trip, pay_in_car(PaymentMethod::Cash)).await;
    assert_eq!(state_or_reason(&too_early), "PAYMENT_METHOD_FIXED");

    let noted = store
        .execute(trip, Command::NoteUnconfirmedHold)
        .await
        .unwrap();
    assert_eq!(
        (noted.state.name(), noted.is_payment_unconfirmed),
        ("EN_ROUTE", true)
    );
    let changed = store
        .execute(trip, pay_in_car(PaymentMethod::Cash))
        .await
        .unwrap();
    assert_eq!(store.trips.get(trip).await.unwrap(), changed);
    assert!(!changed.is_payment_unconfirmed);

    store
        .execute_all(trip, [arrive, start, complete_ride(driver(1))])
        .await;
    let ended = store.trips.get(trip).await.unwrap();
    assert_eq!(ended.order.payment_method, PaymentMethod::Cash);
    assert_eq!(ended.charge(), Some(usd(1_840)));
}

#[test]
fn the_new_method_must_be_one_that_the_city_takes_in_the_car() {
    let trip = trip_after(booking(rider(1), 3_600), &[Command::NoteUnconfirmedHold]);
    let without_cash = Rules {
        cash: false,
        ..rules()
    };
    for (method, expected) in [
        (PaymentMethod::Terminal, "PaymentMethodChanged"),
        (PaymentMethod::Cash, "CASH_NOT_TAKEN"),
        (PaymentMethod::Card, "PAYMENT_METHOD_FIXED"),
        (PaymentMethod::Account, "PAYMENT_METHOD_FIXED"),
    ] {
        let decided = decide(&trip, &pay_in_car(method), &without_cash, start());
        assert_eq!(event_or_reason(&decided), expected, "{method:?}");
    }
}
