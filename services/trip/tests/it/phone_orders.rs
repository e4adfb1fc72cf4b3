//! Orders by phone and rides from the street, over gRPC.

use hexcab_proto::trip::v1::{self as proto, State, trip_event::Event};
use hexcab_trip::domain::{
    Actor, PaymentMethod, Rules,
    order::street::{self, StreetRide},
};
use hexcab_types::{QUOTE_TOKEN_TYPE, QuoteClaims, QuoteId, Stop};
use tonic::{Response, Status};

use crate::{
    api::{Service, code_and_reason, id},
    destinations::open_order,
    fixture::*,
};

/// The trip of a successful answer.
macro_rules! trip {
    ($call:expr) => {
        $call.await.unwrap().into_inner().trip.unwrap()
    };
}

fn token(service: &Service, quote: &QuoteClaims) -> String {
    service.pricing.sign(QUOTE_TOKEN_TYPE, quote).unwrap()
}

fn place(name: &str) -> proto::Place {
    proto::Place {
        name: name.to_owned(),
        note: "back door, ring twice".to_owned(),
        ..proto::Place::default()
    }
}

fn toll(minor: i64) -> proto::Extra {
    proto::Extra {
        kind: "toll".to_owned(),
        amount: Some(usd(minor).into()),
        label: String::new(),
    }
}

fn assert_names_field<T: std::fmt::Debug>(answer: Result<Response<T>, Status>, field: &str) {
    let message = answer.unwrap_err().message().to_owned();
    assert!(message.contains(field), "{field}: {message}");
}

/// A ward orders a cab for a patient, with a stop at a pharmacy.
fn order_of_a_ward(service: &Service) -> proto::CreateTripRequest {
    let mut quote = quote(rider(1));
    quote.journey.stops = vec![Stop {
        point: pickup(),
        wait_s: 300,
    }];
    proto::CreateTripRequest {
        quote_token: token(service, &quote),
        booked_by: operator().name(),
        passenger: Some(proto::Passenger {
            name: "Maria Huber".to_owned(),
            phone: "+436647654321".to_owned(),
        }),
        pickup_place: Some(place("Landesklinikum")),
        dropoff_place: Some(place("Home")),
        stop_places: vec![place("Pharmacy")],
        ..service.request(1)
    }
}

async fn invalid_orders_name_their_field(service: &mut Service) {
    type Case = (fn(&mut proto::CreateTripRequest), &'static str);
    let cases: [Case; 5] = [
        (
            |it| it.passenger.as_mut().unwrap().name = "x".repeat(101),
            "passenger.name",
        ),
        (
            |it| it.passenger.as_mut().unwrap().phone = "0664 7654321".to_owned(),
            "passenger.phone",
        ),
        (
            |it| it.pickup_place = Some(place("two\nlines")),
            "pickup_place.name",
        ),
        (|it| it.stop_places.push(place("Bank")), "stop_places"),
        (|it| it.waits_for_call = true, "waits_for_call"),
    ];
    for (alter, field) in cases {
        let mut order = order_of_a_ward(service);
        alter(&mut order);
        assert_names_field(service.client.create_trip(order).await, field);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_by_phone_keeps_its_passenger_and_places_until_the_end() {
    let mut service = Service::start().await;
    invalid_orders_name_their_field(&mut service).await;
    let mut client = service.client.clone();
    let order = order_of_a_ward(&service);
    let created = trip!(client.create_trip(order.clone()));
    let name = created.name.clone();
    service.offer(&name, 1).await;
    trip!(client.accept_offer(proto::AcceptOfferRequest {
        name: name.clone(),
        request_id: id(),
        driver: driver(1).name(),
        epoch: 1,
    }));
    // The second request finds the driver kept, and changes nothing.
    for _ in 0..2 {
        let kept = trip!(client.keep_driver(proto::KeepDriverRequest {
            name: name.clone(),
            request_id: id(),
            operator: operator().name(),
            driver: driver(1).name(),
        }));
        assert_eq!((kept.version, kept.exchange_until_time), (4, None));
    }
    trip!(client.force_start_trip(proto::ForceStartTripRequest {
        name: name.clone(),
        request_id: id(),
        operator: operator().name(),
        note: "they have said their name".to_owned(),
    }));
    let mut farther = new_destination(&trip_in("IN_PROGRESS"), Actor::Rider(rider(1))).quote;
    farther.replaces = Some(QuoteId::from_name(&created.quote).unwrap());
    farther.journey.stops = vec![Stop {
        point: pickup(),
        wait_s: 300,
    }];
    trip!(client.change_destination(proto::ChangeDestinationRequest {
        name: name.clone(),
        request_id: id(),
        by: driver(1).name(),
        quote_token: token(&service, &farther),
        dropoff_place: Some(place("Airport")),
    }));
    let complete = |extras| proto::CompleteTripRequest {
        name: name.clone(),
        request_id: id(),
        driver: driver(1).name(),
        extras,
        ..proto::CompleteTripRequest::default()
    };
    for (extras, field) in [
        (vec![toll(-1)], "extras.amount"),
        (vec![toll(1), toll(2)], "extras.kind"),
    ] {
        assert_names_field(client.complete_trip(complete(extras)).await, field);
    }
    let done = trip!(client.complete_trip(complete(vec![toll(875)])));
    assert_eq!(done.charge, Some(usd(6400 + 875).into()));
    assert_eq!(
        (done.passenger, done.pickup_place),
        (order.passenger, order.pickup_place)
    );
    assert_eq!(done.stops[0].place, Some(place("Pharmacy")));
    assert_eq!(done.dropoff_place, Some(place("Airport")));
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ride_from_the_street_begins_at_once_and_ends_the_drivers_offer() {
    let mut service = Service::start().await;
    let mut client = service.client.clone();
    let offered = service.create(1).await.name;
    service.offer(&offered, 1).await;
    let hail = |n| proto::StartStreetRideRequest {
        request_id: id(),
        driver: driver(1).name(),
        quote_token: token(&service, &open_order(n).quote),
        ..proto::StartStreetRideRequest::default()
    };
    let request = hail(2);
    let ride = trip!(client.start_street_ride(request.clone()));
    assert_eq!(trip!(client.start_street_ride(request)), ride);
    assert_eq!(
        (ride.state(), &ride.driver),
        (State::InProgress, &driver(1).name())
    );
    assert_eq!(ride.payment_method(), proto::PaymentMethod::Cash);
    assert!(ride.is_street_ride && ride.has_no_destination);
    let request = proto::ListTripEventsRequest { name: ride.name };
    let events = client.list_trip_events(request).await.unwrap().into_inner();
    assert!(matches!(events.events[0].event, Some(Event::Requested(_))));
    assert!(
        events
            .events
            .iter()
            .all(|event| event.after.as_ref().unwrap().is_street_ride)
    );

    let other = trip!(client.get_trip(proto::GetTripRequest { name: offered }));
    assert_eq!(other.state(), State::Requested);
    let (_, reason) = code_and_reason(client.start_street_ride(hail(3)).await);
    assert_eq!(reason, "DRIVER_BUSY");
    service.stop().await;
}

#[test]
fn a_ride_from_the_street_follows_the_rules_of_the_city() {
    for (street_rides, cash, terminal, expected) in [
        (true, true, true, Ok(PaymentMethod::Cash)),
        (true, false, true, Ok(PaymentMethod::Terminal)),
        (true, false, false, Err("CASH_NOT_TAKEN")),
        (false, true, true, Err("STREET_RIDES_OFF")),
    ] {
        let rules = Rules {
            street_rides,
            cash,
            terminal,
            ..rules()
        };
        let new = StreetRide {
            driver: driver(1),
            trip: open_order(1),
            payment_method: None,
        };
        let method = match street::request(new, &rules, start()) {
            Ok((trip, _)) => Ok(trip.order.payment_method),
            Err(refusal) => Err(refusal.reason()),
        };
        assert_eq!(method, expected);
    }
}
