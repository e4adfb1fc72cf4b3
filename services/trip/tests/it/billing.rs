//! Trips that a customer pays by invoice.

use hexcab_proto::trip::v1::{self as proto, State};
use hexcab_trip::domain::{
    Actor, Command, NewTrip, PaymentMethod, Rules, Settlement, decide, request,
};
use hexcab_types::{BasisPoints, QUOTE_TOKEN_TYPE};

use crate::{
    api::{Service, twice},
    fixture::*,
};

/// The customer of the order, the one of the quote, and whether they fit.
const PAYERS: [(Option<u128>, Option<u128>, bool); 5] = [
    (Some(1), Some(1), true),
    (None, None, true),
    (Some(1), Some(2), false),
    (Some(1), None, false),
    (None, Some(1), false),
];

fn order(customer: Option<u128>) -> NewTrip {
    customer.map_or_else(|| new_trip(rider(1)), |n| on_account(rider(1), n))
}

#[test]
fn every_quote_of_a_trip_is_for_its_payer() {
    for (ordered, quoted, fits) in PAYERS {
        let customer = order(quoted).quote.customer;
        let mut new = order(ordered);
        new.quote.customer = customer;
        let created = request(new, &rules(), start()).map(|(_, event)| event);

        let trip = trip_after(order(ordered), &[]);
        let mut later = new_time(&trip, rider(1), 3_600);
        later.quote.customer = customer;
        let moved = decide(&trip, &Command::Move(Box::new(later)), &rules(), start());

        let trip = trip_after(order(ordered), &to_ride(driver(1)));
        let mut farther = new_destination(&trip, Actor::Rider(rider(1)));
        farther.quote.customer = customer;
        let change = Command::ChangeDestination(Box::new(farther));
        let changed = decide(&trip, &change, &rules(), start());

        let expected = if fits {
            ["TripRequested", "TripMoved", "DestinationChanged"]
        } else {
            ["QUOTE_FOR_ANOTHER_PAYER"; 3]
        };
        let answers = [&created, &moved, &changed].map(event_or_reason);
        assert_eq!(answers, expected, "{ordered:?} {quoted:?}");
    }
}

#[test]
fn a_ride_on_account_is_not_paid_in_the_car_and_not_rounded() {
    let rules = Rules {
        cash_step_minor: 100,
        ..rules()
    };
    let trip = trip_after(order(Some(1)), &to_ride(driver(1)));
    let complete = |paid_with| {
        let command = Command::Complete {
            driver: driver(1),
            settlement: Settlement {
                paid_with,
                ..Settlement::default()
            },
        };
        decide(&trip, &command, &rules, start())
    };
    for method in [PaymentMethod::Cash, PaymentMethod::Terminal] {
        assert_eq!(event_or_reason(&complete(Some(method))), "NOT_PAID_IN_CAR");
    }
    let done = trip.clone().apply(&complete(None).unwrap(), start());
    assert_eq!(done.charge(), Some(usd(1_840)));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_trip_on_account_keeps_its_billing() {
    type Case = (fn(&mut proto::CreateTripRequest), &'static str);
    let mut service = Service::start().await;
    let new = order(Some(1));
    let request = proto::CreateTripRequest {
        quote_token: service.pricing.sign(QUOTE_TOKEN_TYPE, &new.quote).unwrap(),
        payment_method: proto::PaymentMethod::Account.into(),
        billing: new.billing.as_ref().map(Into::into),
        ..service.request(1)
    };
    let cases: [Case; 5] = [
        (|it| it.billing = None, "billing:"),
        (|it| it.payment_method = 0, "billing:"),
        (
            |it| it.billing.as_mut().unwrap().customer.clear(),
            "billing.customer:",
        ),
        (
            |it| it.billing.as_mut().unwrap().cost_centre = "x".repeat(41),
            "billing.cost_centre:",
        ),
        (
            |it| it.billing.as_mut().unwrap().fields[0].value = "\0".to_owned(),
            "billing.fields.value:",
        ),
    ];
    for (alter, field) in cases {
        let mut invalid = request.clone();
        alter(&mut invalid);
        let status = service.client.create_trip(invalid).await.unwrap_err();
        assert!(status.message().starts_with(field), "{status:?}");
    }

    let name = twice!(service, create_trip, request.clone(), Requested).name;
    let read = service.client.get_trip(proto::GetTripRequest { name });
    let trip = read.await.unwrap().into_inner().trip.unwrap();
    assert_eq!(
        (trip.state(), trip.payment_method(), trip.billing),
        (
            State::Requested,
            proto::PaymentMethod::Account,
            request.billing
        )
    );
    assert_eq!(trip.tax_bp, 325);
    service.stop().await;
}

#[tokio::test]
async fn a_trip_on_account_has_the_tax_rate_of_its_last_quote() {
    let store = Store::new().await;
    let new = order(Some(1));
    let customer = new.quote.customer;
    let trip = store.trips.create(key(), new).await.unwrap();
    let stored_rate = async || proto::Trip::from(&store.trips.get(trip.id).await.unwrap()).tax_bp;

    let mut later = new_time(&trip, rider(1), 60);
    later.quote.customer = customer;
    later.quote.tax_rate = Some(BasisPoints(700));
    store.trips.move_to(key(), trip.id, later).await.unwrap();
    assert_eq!(stored_rate().await, 700);

    store.execute_all(trip.id, [Command::Activate]).await;
    let riding = store.execute_all(trip.id, to_ride(driver(1))).await;
    let mut farther = new_destination(&riding, Actor::Rider(rider(1)));
    farther.quote.customer = customer;
    farther.quote.tax_rate = Some(BasisPoints(1_900));
    let change = Command::ChangeDestination(Box::new(farther));
    store.execute_all(trip.id, [change]).await;
    assert_eq!(stored_rate().await, 1_900);
}
