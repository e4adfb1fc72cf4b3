//! Trips that operators book for callers, and trips that they give to drivers of their choice.

use std::sync::Arc;

use hexcab_proto::trip::v1::{self as proto, trip_event::Event};
use hexcab_testkit::eventually;
use hexcab_trip::{
    domain::{Command, Exclusion, ExclusionReason, NewTrip, Refusal, Trip},
    store::{CommandResult, ExecuteError},
};
use hexcab_types::TripId;
use prost::Message as _;
use tonic::Code;

use crate::{
    api::{Service, code_and_reason, id, offer_request, twice},
    fixture::*,
};

fn assign_request(name: &str, n: u128) -> proto::AssignTripRequest {
    proto::AssignTripRequest {
        name: name.to_owned(),
        request_id: id(),
        operator: operator().name(),
        note: "knows the rider".to_owned(),
        driver: driver(n).name(),
        pickup_eta_s: 95,
        pickup_distance_m: 610,
    }
}

impl Store {
    /// An operator gives the trip to driver n. Returns the trip, or the reason why this is refused.
    async fn assign(&self, trip: TripId, n: u128) -> Result<Arc<Trip>, Refusal> {
        match self
            .trips
            .0
            .assign(key(), trip, assignment(driver(n)))
            .await
        {
            Ok(CommandResult::Executed(trip)) => Ok(trip),
            Err(ExecuteError::Refused(refusal)) => Err(refusal),
            other => panic!("{other:?}"),
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_books_a_trip_and_chooses_its_driver() {
    let mut service = Service::start().await;
    let book = proto::CreateTripRequest {
        note: " rings at the back door ".to_owned(),
        booked_by: operator().name(),
        ..service.request(1)
    };
    let trip = twice!(service, create_trip, book, Requested);
    assert_eq!(
        (trip.note.as_str(), trip.booked_by),
        ("rings at the back door", operator().name())
    );
    let too_long = proto::CreateTripRequest {
        note: "x".repeat(201),
        ..service.request(2)
    };
    let refused = service.client.create_trip(too_long).await;
    assert_eq!(refused.unwrap_err().code(), Code::InvalidArgument);

    // Dispatch has offered the trip to driver 1.
    service.offer(&trip.name, 1).await;
    let request = assign_request(&trip.name, 2);
    let assigned = twice!(service, assign_trip, request.clone(), Offered);
    let offer = assigned.offer.unwrap();
    assert_eq!((&offer.driver, offer.epoch), (&driver(2).name(), 2));
    let driver_has_moved = proto::AssignTripRequest {
        pickup_eta_s: 80,
        ..request
    };
    let repeated = service.client.assign_trip(driver_has_moved).await.unwrap();
    assert_eq!(repeated.into_inner().trip.unwrap().offer, Some(offer));
    let again = service.client.assign_trip(assign_request(&trip.name, 2));
    assert_eq!(
        code_and_reason(again.await),
        (Code::FailedPrecondition, "ALREADY_ASSIGNED".to_owned())
    );
    // Driver 2 does not answer, and dispatch can ask driver 1 again.
    service
        .manual_clock
        .advance(std::time::Duration::from_secs(60));
    let request = proto::GetTripRequest {
        name: trip.name.clone(),
    };
    eventually(async || {
        let trip = service
            .client
            .clone()
            .get_trip(request.clone())
            .await
            .unwrap();
        let state = trip.into_inner().trip.unwrap().state();
        (state == proto::State::Requested).then_some(())
    })
    .await;
    let offered = service.client.offer_trip(offer_request(&trip.name, 1));
    assert_eq!(offered.await.unwrap().into_inner().trip.unwrap().epoch, 3);
    service.stop().await;
}

#[tokio::test]
async fn a_driver_loses_the_trip_or_offer_that_an_operator_gives_to_another() {
    use ExclusionReason::{Reassigned, Withdrawn};
    let store = Store::new().await;
    let arrived = store.en_route(30).await.id;
    let arrived = store.execute(arrived, arrive(driver(30))).await.unwrap();
    for (n, engaged, reason) in [
        (10, store.offered(10).await, Withdrawn),
        (20, store.en_route(20).await, Reassigned),
        (30, arrived, Reassigned),
    ] {
        let assigned = store.assign(engaged.id, n + 1).await.unwrap();
        assert_eq!(assigned.state.name(), "OFFERED");
        assert_eq!(assigned.version, engaged.version + 2);
        let excluded = Exclusion {
            driver: driver(n),
            offer_number: 1,
            reason,
        };
        assert_eq!(
            store.trips.get(engaged.id).await.unwrap().excluded,
            [excluded]
        );
        // The former driver is free for another trip.
        let other = store.request(n + 5).await.id;
        store.execute(other, offer_to(driver(n))).await.unwrap();
        let events = store.trips.events(engaged.id).await.unwrap();
        let last = proto::TripEvent::decode(&events.last().unwrap()[..]).unwrap();
        let Some(Event::OfferMade(made)) = last.event else {
            panic!("{last:?}");
        };
        assert_eq!(
            (made.operator, made.note.as_str()),
            (operator().name(), "knows the rider")
        );
    }
}

#[tokio::test]
async fn only_an_operator_gives_a_trip_back_to_a_reassigned_driver() {
    let store = Store::new().await;
    let trip = store.en_route(1).await.id;
    store.assign(trip, 2).await.unwrap();
    store.execute(trip, decline(driver(2), 2)).await.unwrap();
    let by_dispatch = store.execute(trip, offer_to(driver(1))).await;
    assert!(matches!(
        by_dispatch,
        Err(ExecuteError::Refused(Refusal::DriverExcluded))
    ));

    store.assign(trip, 1).await.unwrap();
    let accepted = store.execute(trip, accept(driver(1), 3)).await.unwrap();
    assert_eq!(accepted.state.name(), "EN_ROUTE");
}

#[tokio::test]
async fn no_exchange_takes_a_trip_from_a_driver_whom_an_operator_chose() {
    let store = Store::new().await;
    let trip = store.request(1).await;
    store.assign(trip.id, 2).await.unwrap();
    store.execute(trip.id, accept(driver(2), 1)).await.unwrap();
    // A dispatcher that has just started reads the trip like this.
    let saved = store.trips.get(trip.id).await.unwrap();
    assert_eq!(proto::Trip::from(&saved).exchange_until_time, None);
    let refused = store.exchange(exchange(vec![leg(&saved, driver(3))])).await;
    assert!(matches!(
        refused,
        Err(ExecuteError::Refused(Refusal::DriverKeepsTrip))
    ));
}

#[tokio::test]
async fn a_refused_assignment_changes_nothing() {
    let store = Store::new().await;
    let trip = store.en_route(1).await;
    store.offered(2).await;
    assert_eq!(store.assign(trip.id, 2).await, Err(Refusal::DriverBusy));
    assert_eq!(
        store.assign(trip.id, 1).await,
        Err(Refusal::AlreadyAssigned)
    );
    assert_eq!(store.trips.get(trip.id).await.unwrap(), trip);

    let declined = store.offered(3).await.id;
    let trip = store
        .execute(declined, decline(driver(3), 1))
        .await
        .unwrap();
    assert_eq!(store.assign(trip.id, 3).await, Err(Refusal::DriverExcluded));
    let booked = store.book(4, 3600).await;
    assert_eq!(
        store.assign(booked.id, 5).await,
        Err(Refusal::TripScheduled)
    );
    assert_eq!(store.trips.get(booked.id).await.unwrap(), booked);
}

#[tokio::test]
async fn a_withdrawn_offer_cannot_be_accepted() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    let operator = operator();
    store
        .execute(trip, Command::Withdraw { operator })
        .await
        .unwrap();
    let late = store.execute(trip, accept(driver(1), 1)).await;
    assert_eq!(state_or_reason(&late), "TRIP_REASSIGNED");
    store.execute(trip, offer_to(driver(1))).await.unwrap();
}

#[tokio::test]
async fn a_booking_is_read_as_it_was_saved() {
    let store = Store::new().await;
    let new = NewTrip {
        note: Some("two dogs".to_owned()),
        booked_by: Some(operator()),
        ..new_trip(rider(1))
    };
    let trip = store.trips.create(key(), new).await.unwrap();
    assert_eq!(store.trips.get(trip.id).await.unwrap(), trip);
    assert_eq!(trip.order.note.as_deref(), Some("two dogs"));
}
