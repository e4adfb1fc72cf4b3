//! Less common trips over the API, with every request sent twice: booked ahead, no-show,
//! reassigned, completed by an operator, and paid waiting.

use std::time::Duration;

use chrono::TimeDelta;
use hexcab_proto::{convert::to_timestamp, trip::v1 as proto};
use hexcab_testkit::eventually;
use hexcab_types::CardId;
use tonic::Code;
use uuid::Uuid;

use crate::{
    api::{
        Service, accept_request, arrive_request, at_pickup, cancel_request, code_and_reason,
        complete_request, id, no_show_request, offer_request, start_request, twice,
    },
    fixture::*,
};

fn reassign_request(name: &str) -> proto::ReassignTripRequest {
    proto::ReassignTripRequest {
        name: name.to_owned(),
        request_id: id(),
        operator: operator().name(),
        note: " the car broke down ".into(),
    }
}

impl Service {
    /// A trip of rider n whose driver n is at the pickup.
    async fn arrived(&mut self, n: u128) -> String {
        let name = self.create(n).await.name;
        self.offer(&name, n).await;
        let accept = accept_request(&name, n, 1);
        self.client.accept_offer(accept).await.unwrap();
        let arrive = arrive_request(&name, n, at_pickup());
        self.client.arrive_trip(arrive).await.unwrap();
        name
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_search_for_a_booked_trip_begins_at_its_time() {
    let mut service = Service::start().await;
    let at = |seconds| Some(to_timestamp(start() + TimeDelta::seconds(seconds)));
    let book = proto::CreateTripRequest {
        pickup_time: at(3600),
        payment_method: proto::PaymentMethod::Cash.into(),
        ..service.request(1)
    };
    let booked = twice!(service, create_trip, book, Scheduled);
    assert_eq!(booked.pickup_time, at(3600));
    assert_eq!(booked.activate_time, at(2700));
    assert_eq!(booked.payment_method(), proto::PaymentMethod::Cash);
    let card = CardId::from(Uuid::new_v4()).name();
    let by_card = proto::CreateTripRequest {
        card: card.clone(),
        ..service.request(1)
    };
    let now = twice!(service, create_trip, by_card, Requested);
    assert_eq!(
        (now.payment_method(), &now.card),
        (proto::PaymentMethod::Card, &card)
    );
    assert_eq!(service.get(&now.name).await.card, card);
    let cancel = cancel_request(&now.name, 1);
    twice!(service, cancel_trip, cancel, Cancelled);

    let too_soon = service
        .client
        .offer_trip(offer_request(&booked.name, 1))
        .await;
    assert_eq!(
        code_and_reason(too_soon),
        (Code::FailedPrecondition, "TRIP_SCHEDULED".to_owned())
    );
    service.manual_clock.advance(Duration::from_secs(2701));
    let activated = eventually(|| async {
        let trip = service.get(&booked.name).await;
        (trip.state() == proto::State::Requested).then_some(trip)
    })
    .await;
    assert_eq!(activated.request_expire_time, at(3600));
    let listed = proto::ListTripEventsRequest { name: booked.name };
    let events = service.client.list_trip_events(listed).await.unwrap();
    let kinds: Vec<_> = events
        .into_inner()
        .events
        .into_iter()
        .map(|event| event.event.unwrap())
        .collect();
    assert_eq!(
        kinds,
        [
            proto::trip_event::Event::Scheduled(proto::TripScheduled {}),
            proto::trip_event::Event::PickupReminded(proto::PickupReminded::default()),
            proto::trip_event::Event::Activated(proto::TripActivated {}),
        ]
    );
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_rider_pays_the_fee_for_a_no_show() {
    let mut service = Service::start().await;
    let name = service.arrived(1).await;
    let early = service
        .client
        .report_no_show(no_show_request(&name, 1))
        .await;
    assert_eq!(
        code_and_reason(early),
        (Code::FailedPrecondition, "NO_SHOW_TOO_EARLY".to_owned())
    );
    let no_show_time = service.get(&name).await.no_show_time;
    assert_eq!(
        no_show_time,
        Some(to_timestamp(start() + TimeDelta::seconds(300)))
    );
    service.manual_clock.advance(Duration::from_secs(300));
    let cancelled = twice!(
        service,
        report_no_show,
        no_show_request(&name, 1),
        Cancelled
    );
    let cancellation = cancelled.cancellation.unwrap();
    assert_eq!(
        (cancellation.by(), cancellation.reason()),
        (proto::CancelledBy::Driver, proto::CancelReason::NoShow)
    );
    assert_eq!(cancelled.charge, Some(usd(500).into()));
    assert_eq!(cancelled.driver_due, Some(usd(375).into()));
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_reassigns_a_trip() {
    let mut service = Service::start().await;
    let name = service.arrived(1).await;
    let open = twice!(service, reassign_trip, reassign_request(&name), Requested);
    assert_eq!(open.excluded_drivers, [driver(1).name()]);
    assert_eq!((open.accept_time, open.arrive_time), (None, None));
    assert_eq!(
        code_and_reason(service.client.reassign_trip(reassign_request(&name)).await),
        (Code::FailedPrecondition, "NO_DRIVER".to_owned())
    );
    let request = no_show_request(&name, 1);
    assert_eq!(
        code_and_reason(service.client.report_no_show(request).await),
        (Code::FailedPrecondition, "TRIP_REASSIGNED".to_owned())
    );
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operator_completes_a_ride_for_its_driver() {
    let mut service = Service::start().await;
    let name = service.arrived(1).await;
    let complete = || proto::ForceCompleteTripRequest {
        name: name.clone(),
        request_id: id(),
        operator: operator().name(),
        note: " the phone is dead ".into(),
        metered: None,
        extras: Vec::new(),
        evidence: None,
    };
    assert_eq!(
        code_and_reason(service.client.force_complete_trip(complete()).await),
        (Code::FailedPrecondition, "NOT_STARTED".to_owned())
    );
    let start = start_request(&name, 1, service.get(&name).await.start_code);
    service.client.start_trip(start).await.unwrap();
    let done = twice!(service, force_complete_trip, complete(), Completed);
    assert_eq!(done.charge, Some(usd(1840).into()));
    assert_eq!(done.driver_due, Some(usd(1120).into()));
    assert_eq!(
        done.completion,
        Some(proto::Completion {
            operator: operator().name(),
            note: "the phone is dead".into(),
        })
    );
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_rider_pays_for_the_waiting() {
    let mut service = Service::start().await;
    let name = service.arrived(1).await;
    let code = service.get(&name).await.start_code;
    service.manual_clock.advance(Duration::from_secs(720));
    let start = start_request(&name, 1, code);
    let riding = twice!(service, start_trip, start, InProgress);
    assert_eq!(riding.waiting_fee, Some(usd(450).into()));
    assert_eq!((riding.charge, riding.driver_due), (None, None));
    let complete = complete_request(&name, 1);
    let done = twice!(service, complete_trip, complete, Completed);
    assert_eq!(done.charge, Some(usd(1840 + 450).into()));
    assert_eq!(done.driver_due, Some(usd(1120 + 338).into()));
    service.stop().await;
}
