//! Riders, passengers and drivers reach each other: lines, text messages and calls. The receiver
//! stands for the provider of text messages and calls.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::{Secret, Tasks, client::Channel};
use hexcab_notification::{
    config::{Config, KeepConfig},
    domain::user::User,
    store::Store,
};
use hexcab_proto::{
    convert::to_timestamp,
    notification::v1::{
        Line, ListLinesRequest, ListLinesResponse, ListWrittenLinesRequest, MessageKind, Sentence,
        StartCallRequest, WriteLineRequest, conversation_service_client::ConversationServiceClient,
    },
    trip::v1::{Passenger, State, Trip, TripExchanged, trip_event::Event},
};
use hexcab_sender::voice::VoiceConfig;
use hexcab_testkit::TEST_TIMEOUT;
use hexcab_types::Named as _;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tonic::Status;

use crate::{
    fake_peers::{self, Known, PHONE},
    test_service::{Ride, TestService, refusal, request_id},
    text_messages::{field, provider},
};

const DRIVER_PHONE: &str = "+14155550122";
const PASSENGER_PHONE: &str = "+14155550111";

/// The service, and a ride whose driver is on the way.
struct Scene {
    service: TestService,
    known: Arc<Mutex<Known>>,
    ride: Ride,
    _peers: Tasks,
}

impl Scene {
    async fn start(change: impl FnOnce(&mut Config, &str)) -> Self {
        let ride = Ride::new();
        let trip = Trip {
            state: State::EnRoute.into(),
            start_code: "4711".to_owned(),
            ..ride.accepted()
        };
        let known = Arc::new(Mutex::new(Known {
            rides: vec![trip],
            phones: [(ride.driver.clone(), DRIVER_PHONE.to_owned())].into(),
            ..Known::default()
        }));
        let tasks = Tasks::new();
        let peers = fake_peers::start_with(&tasks, known.clone()).await;
        let service = TestService::with(|config, url| {
            config.peers.identity.clone_from(&peers);
            config.peers.trip = peers;
            change(config, url);
        })
        .await;
        Self {
            service,
            known,
            ride,
            _peers: tasks,
        }
    }

    fn client(&self) -> ConversationServiceClient<Channel> {
        self.service.conversations.clone()
    }

    fn change_trip(&self, change: impl FnOnce(&mut Trip)) -> Trip {
        let trip = &mut self.known.lock().rides[0];
        change(trip);
        trip.clone()
    }

    fn name_passenger(&self) -> Trip {
        self.change_trip(|trip| {
            trip.passenger = Some(Passenger {
                name: "Anna".to_owned(),
                phone: PASSENGER_PHONE.to_owned(),
            });
        })
    }

    /// A request with this text, or with the sentence `HERE` if it is empty.
    fn line(&self, writer: &str, text: &str) -> WriteLineRequest {
        let sentence = text.is_empty().then_some(Sentence::Here);
        WriteLineRequest {
            trip: self.ride.trip.clone(),
            request_id: request_id(),
            writer: writer.to_owned(),
            sentence: sentence.unwrap_or_default().into(),
            text: text.to_owned(),
        }
    }

    async fn write(&self, request: WriteLineRequest) -> Result<Line, Status> {
        let written = self.client().write_line(request).await?;
        Ok(written.into_inner().line.unwrap())
    }

    async fn list(&self, reader: &str) -> Result<ListLinesResponse, Status> {
        let request = ListLinesRequest {
            trip: self.ride.trip.clone(),
            reader: reader.to_owned(),
        };
        let listed = self.client().list_lines(request).await?;
        Ok(listed.into_inner())
    }

    /// The texts of all lines of a writer, read one per page.
    async fn written(&self, writer: &str) -> Vec<String> {
        let mut request = ListWrittenLinesRequest {
            writer: writer.to_owned(),
            page_size: 1,
            page_token: String::new(),
        };
        let mut client = self.client();
        let mut texts = Vec::new();
        loop {
            let page = client
                .list_written_lines(request.clone())
                .await
                .unwrap()
                .into_inner();
            texts.extend(page.lines.into_iter().map(|line| line.text));
            if page.next_page_token.is_empty() {
                return texts;
            }
            request.page_token = page.next_page_token;
        }
    }

    async fn call(&self, caller: &str, id: &str) -> Result<String, Status> {
        let request = StartCallRequest {
            trip: self.ride.trip.clone(),
            request_id: id.to_owned(),
            caller: caller.to_owned(),
        };
        let started = self.client().start_call(request).await?;
        Ok(started.into_inner().phone)
    }
}

#[tokio::test]
async fn only_the_rider_and_the_present_driver_write_and_read_lines() {
    let scene = Scene::start(|_, _| {}).await;
    let Ride { rider, driver, .. } = &scene.ride;
    let request = scene.line(rider, "at the <red> door");
    for _ in 0..2 {
        assert_eq!(scene.write(request.clone()).await.unwrap().number, 1);
    }
    let reused = WriteLineRequest {
        text: "other words".to_owned(),
        ..request
    };
    assert_eq!(refusal(scene.write(reused).await).0, "REQUEST_ID_REUSED");
    scene.write(scene.line(driver, "")).await.unwrap();
    let listed = scene.list(driver).await.unwrap();
    let lines: Vec<_> = listed
        .lines
        .iter()
        .map(|line| (line.number, line.is_from_driver, line.sentence()))
        .collect();
    assert_eq!(
        lines,
        [(1, false, Sentence::Unspecified), (2, true, Sentence::Here)]
    );
    assert!(listed.is_open && !listed.can_call);
    assert_eq!(
        refusal(scene.call(driver, &request_id()).await).0,
        "CALL_NOT_POSSIBLE"
    );
    for (reader, reason, text) in [(driver, "", "at the <red> door"), (rider, "HERE", "")] {
        let messages = scene.service.list(reader, 0).await.messages;
        let found: Vec<_> = messages
            .iter()
            .map(|message| (message.kind(), &*message.reason, &*message.text))
            .collect();
        assert_eq!(found, [(MessageKind::LineWritten, reason, text)]);
    }

    let other = Ride::new();
    scene.change_trip(|trip| trip.driver.clone_from(&other.driver));
    for stranger in [driver, &other.rider] {
        assert_eq!(refusal(scene.list(stranger).await).0, "TRIP_NOT_FOUND");
        assert_eq!(
            refusal(scene.write(scene.line(stranger, "")).await).0,
            "TRIP_NOT_FOUND"
        );
    }
    assert!(scene.list(&other.driver).await.unwrap().lines.is_empty());
    for _ in 0..50 {
        scene.write(scene.line(&other.driver, "")).await.unwrap();
    }
    assert_eq!(
        refusal(scene.write(scene.line(&other.driver, "")).await).0,
        "CONVERSATION_FULL"
    );
    scene.service.pass(1);
    scene.write(scene.line(rider, "stop it")).await.unwrap();
    assert_eq!(scene.written(rider).await, ["at the <red> door", "stop it"]);

    scene.change_trip(|trip| {
        trip.state = State::Completed.into();
        trip.end_time = Some(to_timestamp(
            scene.service.clock.now() - Duration::from_secs(1_800),
        ));
    });
    assert_eq!(
        refusal(scene.write(scene.line(rider, "")).await).0,
        "CONVERSATION_CLOSED"
    );
    let closed = scene.list(rider).await.unwrap();
    assert_eq!((closed.lines.len(), closed.is_open), (51, false));
}

#[tokio::test]
async fn lines_are_deleted_with_either_account_and_with_old_messages() {
    let scene = Scene::start(|_, _| {}).await;
    let Ride { rider, driver, .. } = &scene.ride;
    let store = Store::new(scene.service.db.connect().await, Vec::new());
    for (erased, other) in [(rider, driver), (driver, rider)] {
        scene.write(scene.line(erased, "a secret")).await.unwrap();
        store.erase(User::from_name(erased).unwrap()).await.unwrap();
        assert!(scene.list(other).await.unwrap().lines.is_empty());
        assert_eq!(scene.service.list(other, 0).await.messages[0].text, "");
    }
    scene.write(scene.line(rider, "old")).await.unwrap();
    for (days, expected) in [(29, 1), (31, 0)] {
        let later = scene.service.clock.now() + Duration::from_secs(days * 24 * 3_600);
        store
            .delete_expired(later, &KeepConfig::default())
            .await
            .unwrap();
        assert_eq!(scene.written(rider).await.len(), expected, "{days}");
    }
}

#[tokio::test]
async fn a_passenger_gets_the_texts_about_the_car_and_the_lines_of_the_driver() {
    let scene = Scene::start(|config, url| config.sms = provider(url)).await;
    let receiver = &scene.service.receiver;
    let driver = &scene.ride.driver;
    scene.write(scene.line(driver, "")).await.unwrap();
    let sent = receiver.request(1).await;
    assert_eq!(field(&sent, "To"), PHONE);
    assert!(field(&sent, "Body").starts_with("Your driver writes: I am here."));

    let trip = scene.name_passenger();
    scene
        .write(scene.line(driver, "Which door?"))
        .await
        .unwrap();
    let sent = receiver.request(2).await;
    assert_eq!(field(&sent, "To"), PASSENGER_PHONE);
    assert!(field(&sent, "Body").starts_with("Your driver writes: Which door?"));

    let exchanged = TripExchanged {
        driver: driver.clone(),
        former_driver: Ride::new().driver,
        pickup_eta_s: 360,
        ..TripExchanged::default()
    };
    scene
        .service
        .publish(&trip, Event::Exchanged(exchanged))
        .await;
    receiver.request(4).await;
    let mut sent: Vec<_> = receiver.requests()[2..]
        .iter()
        .map(|sent| format!("{} {}", field(sent, "To"), field(sent, "Body")))
        .collect();
    sent.sort();
    let text = "Your car has changed: 6 min. Code for the driver: 4711.";
    assert_eq!(
        sent,
        [
            format!("{PHONE} For Anna: {text}"),
            format!("{PASSENGER_PHONE} {text}")
        ]
    );
}

#[tokio::test]
async fn the_provider_rings_the_caller_once_and_then_dials_the_other_side() {
    let scene = Scene::start(|config, url| {
        config.calls = VoiceConfig {
            url: format!("{url}/Calls.json"),
            headers: Secret::new("Authorization: Basic QUM6c2VjcmV0"),
            from: "+14155550199".to_owned(),
            timeout_ms: TEST_TIMEOUT.as_millis() as u64,
        };
    })
    .await;
    let Ride { rider, driver, .. } = &scene.ride;
    let receiver = &scene.service.receiver;
    scene.name_passenger();
    assert!(scene.list(rider).await.unwrap().can_call);
    let id = request_id();
    receiver.answer(429, None, Value::Null);
    assert_eq!(refusal(scene.call(driver, &id).await).0, "CALL_FAILED");
    receiver.answer(201, None, json!({"sid": "CA1", "status": "queued"}));
    for _ in 0..2 {
        assert_eq!(scene.call(driver, &id).await.unwrap(), "");
    }
    let sent = receiver.request(2).await;
    assert_eq!(sent.path, "/Calls.json");
    assert_eq!(sent.header("authorization"), "Basic QUM6c2VjcmV0");
    assert_eq!(field(&sent, "To"), DRIVER_PHONE);
    assert_eq!(field(&sent, "From"), "+14155550199");
    assert_eq!(
        field(&sent, "Twiml"),
        r#"<Response><Dial callerId="+14155550199" timeLimit="600"><Number>+14155550111</Number></Dial></Response>"#
    );

    receiver.answer(400, None, json!({"code": 21211, "status": 400}));
    assert_eq!(
        refusal(scene.call(rider, &request_id()).await).0,
        "CALL_NOT_POSSIBLE"
    );
    for _ in 0..5 {
        scene.call(rider, &request_id()).await.unwrap();
    }
    assert_eq!(
        refusal(scene.call(rider, &request_id()).await).0,
        "TOO_MANY_CALLS"
    );
    let sent = receiver.request(8).await;
    assert_eq!(field(&sent, "To"), PHONE);
    assert!(field(&sent, "Twiml").contains(DRIVER_PHONE));
}

#[tokio::test]
async fn the_driver_of_an_order_by_phone_gets_the_number_if_the_city_allows_it() {
    let folder = tempfile::tempdir().unwrap();
    let sf = include_str!("../../../../infra/cities/sf/city.toml");
    let city = sf.replacen("direct_calls = true", "show_caller_number = true", 1);
    std::fs::write(folder.path().join("city.toml"), city).unwrap();
    let scene =
        Scene::start(|config, _| config.cities = vec![folder.path().display().to_string()]).await;
    let Ride { rider, driver, .. } = &scene.ride;
    assert!(!scene.list(driver).await.unwrap().can_call);
    scene.change_trip(|trip| trip.booked_by = "operators/1".to_owned());
    assert_eq!(scene.call(driver, &request_id()).await.unwrap(), PHONE);
    scene.name_passenger();
    assert_eq!(
        scene.call(driver, &request_id()).await.unwrap(),
        PASSENGER_PHONE
    );
    assert_eq!(
        refusal(scene.call(rider, &request_id()).await).0,
        "CALL_NOT_POSSIBLE"
    );
}
