//! Operators write to drivers and riders.

use hexcab_proto::notification::v1::{
    Message, MessageKind, SendMessageRequest, SendMessageResponse,
};
use tonic::{Code, Status};

use crate::test_service::{Ride, TestService, refusal, request_id};

async fn send(service: &TestService, request: &SendMessageRequest) -> Result<Message, Status> {
    let response = service.messages.clone().send_message(request.clone()).await;
    let SendMessageResponse { message } = response?.into_inner();
    Ok(message.unwrap())
}

#[tokio::test]
async fn a_message_is_in_the_log_between_those_about_trips_and_is_written_once() {
    let service = TestService::start().await;
    let ride = Ride::new();
    service.offer(&ride).await;
    service.wait_for(&ride.driver, 1).await;
    let text = "<b>Please</b> call the office:\n0555 0100";
    let request = SendMessageRequest {
        request_id: request_id(),
        user: ride.driver.clone(),
        text: format!(" {text} "),
        trip: ride.trip.clone(),
        ..SendMessageRequest::default()
    };
    let sent = send(&service, &request).await.unwrap();
    assert_eq!((sent.seq, sent.kind()), (2, MessageKind::OperatorMessage));
    assert_eq!((&sent.text[..], &sent.trip), (text, &ride.trip));
    assert_eq!(send(&service, &request).await.unwrap(), sent);
    let other_text = SendMessageRequest {
        text: "Never mind.".to_owned(),
        ..request.clone()
    };
    let reused = ("REQUEST_ID_REUSED".to_owned(), Code::InvalidArgument);
    assert_eq!(refusal(send(&service, &other_text).await), reused);

    let about_no_trip = SendMessageRequest {
        request_id: request_id(),
        trip: String::new(),
        ..request.clone()
    };
    let other = send(&service, &about_no_trip).await.unwrap();
    assert_eq!((other.seq, &other.trip[..]), (3, ""));
    let log = service.wait_for(&ride.driver, 3).await;
    assert_eq!(log[1..], [sent, other]);

    let empty = SendMessageRequest {
        text: " ".to_owned(),
        ..about_no_trip
    };
    let refused = refusal(send(&service, &empty).await);
    assert_eq!(refused, ("FIELD_INVALID".to_owned(), Code::InvalidArgument));
}

#[tokio::test]
async fn a_message_of_a_partner_fleet_names_the_fleet() {
    let service = TestService::start().await;
    let ride = Ride::new();
    let from = |fleet_title: &str| SendMessageRequest {
        request_id: request_id(),
        user: ride.driver.clone(),
        text: "Please call us.".to_owned(),
        fleet_title: fleet_title.to_owned(),
        ..SendMessageRequest::default()
    };
    let of_fleet = send(&service, &from("Acme Taxi")).await.unwrap();
    let of_house = send(&service, &from("")).await.unwrap();
    assert_eq!(of_fleet.fleet_title, "Acme Taxi");
    assert_eq!(of_house.fleet_title, "");
    assert_eq!(
        service.wait_for(&ride.driver, 2).await,
        [of_fleet, of_house]
    );

    for invalid in ["Acme\nTaxi", &"a".repeat(101)] {
        let refused = refusal(send(&service, &from(invalid)).await);
        assert_eq!(refused, ("FIELD_INVALID".to_owned(), Code::InvalidArgument));
    }
}
