//! Runs the notification service for a test, with clients, a manual clock, a database, a broker and
//! a receiver of requests.

use std::time::Duration;

use hexcab_bus::{BusConfig, Outgoing, Producer, topic};
use hexcab_chassis::{
    Clock, ManualClock, Secret, ServerConfig, Tasks,
    client::{Channel, ClientConfig, channel},
};
use hexcab_notification::{
    app,
    config::{Config, RequestConfig},
    store::schema,
};
use hexcab_proto::{
    convert::to_timestamp,
    identity::v1::IdentityEvent,
    notification::v1::{
        ListMessagesRequest, ListMessagesResponse, Message,
        alert_service_client::AlertServiceClient,
        conversation_service_client::ConversationServiceClient,
        device_service_client::DeviceServiceClient,
        notification_service_client::NotificationServiceClient,
        preference_service_client::PreferenceServiceClient,
        webhook_service_client::WebhookServiceClient,
    },
    payment::v1::{PaymentEvent, payment_event},
    trip::v1::{Offer, OfferMade, Trip, TripEvent, trip_event::Event},
};
use hexcab_testkit::{Broker, TEST_TIMEOUT, TestDb, eventually};
use hexcab_types::{DriverId, EventId, RiderId, Timestamp, TripId};
use prost::Message as _;
use sqlx::{AssertSqlSafe, FromRow, postgres::PgRow};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::receiver::Receiver;

/// The running service. It stops at the end of the test.
pub struct TestService {
    pub messages: NotificationServiceClient<Channel>,
    pub webhooks: WebhookServiceClient<Channel>,
    pub devices: DeviceServiceClient<Channel>,
    pub preferences: PreferenceServiceClient<Channel>,
    pub alerts: AlertServiceClient<Channel>,
    pub conversations: ConversationServiceClient<Channel>,
    pub clock: Clock,
    pub manual_clock: ManualClock,
    pub db: TestDb,
    pub receiver: Receiver,
    producer: Producer,
    config: Config,
    tasks: Tasks,
    _broker: Broker,
    _receiver: Tasks,
}

impl TestService {
    pub async fn start() -> Self {
        Self::with(|_, _| {}).await
    }

    /// Starts the service with changed settings. `change` also gets the URL of the receiver.
    pub async fn with(change: impl FnOnce(&mut Config, &str)) -> Self {
        hexcab_testkit::telemetry();
        let broker = Broker::for_consumers();
        let db = TestDb::copy_of("notification", async |pg| {
            schema::migrate(&pg).await.unwrap()
        })
        .await;
        for topic in [topic::TRIP, topic::PAYMENT, topic::IDENTITY] {
            broker.create_topic(topic, 1);
        }
        let receiving = Tasks::new();
        let receiver = Receiver::start(&receiving).await;
        let mut config = Config {
            // Otherwise a slow machine would refuse calls as overload.
            server: ServerConfig {
                expected_ms: TEST_TIMEOUT.as_millis() as u64,
                ..ServerConfig::default()
            },
            postgres: db.config(),
            kafka: BusConfig::for_tests(broker.brokers()),
            secret: Secret::new("s".repeat(32)),
            requests: RequestConfig {
                allow_private: true,
                timeout_ms: TEST_TIMEOUT.as_millis() as u64,
            },
            peers_timeout_ms: TEST_TIMEOUT.as_millis() as u64,
            ..Config::default()
        };
        change(&mut config, &receiver.url);
        let (clock, manual_clock) = Clock::manual(Clock::system().now());
        let producer = Producer::connect(&config.kafka).unwrap();
        let (channel, tasks) = run(&config, &clock).await;
        Self {
            messages: NotificationServiceClient::new(channel.clone()),
            webhooks: WebhookServiceClient::new(channel.clone()),
            devices: DeviceServiceClient::new(channel.clone()),
            preferences: PreferenceServiceClient::new(channel.clone()),
            conversations: ConversationServiceClient::new(channel.clone()),
            alerts: AlertServiceClient::new(channel),
            clock,
            manual_clock,
            db,
            receiver,
            producer,
            config,
            tasks,
            _broker: broker,
            _receiver: receiving,
        }
    }

    /// Stops the service and starts it again on the same database.
    pub async fn restart(&mut self) {
        self.tasks.stop(TEST_TIMEOUT).await;
        let (channel, tasks) = run(&self.config, &self.clock).await;
        self.tasks = tasks;
        self.messages = NotificationServiceClient::new(channel);
    }

    /// Restarts the service on a machine whose clock is ahead by this much.
    pub async fn restart_ahead(&mut self, by: Duration) {
        let clock = Clock::steady();
        let ahead = async { Ok::<_, Status>(Clock::system().now() + by) };
        clock.synchronize(ahead).await.unwrap();
        self.clock = clock;
        self.restart().await;
    }

    pub fn pass(&self, seconds: u64) {
        self.manual_clock.advance(Duration::from_secs(seconds));
    }

    pub async fn publish(&self, after: &Trip, event: Event) {
        self.publish_as(new_event_id(), after, event).await;
    }

    pub async fn publish_as(&self, id: EventId, after: &Trip, event: Event) {
        let event = TripEvent {
            displaced_driver: String::new(),
            trip: after.name.clone(),
            version: after.version,
            occur_time: Some(to_timestamp(self.clock.now())),
            after: Some(after.clone()),
            event: Some(event),
        };
        let kind = "hexcab.trip.v1.TripEvent".to_owned();
        let event = self.outgoing(topic::TRIP, kind, &after.name, event.encode_to_vec());
        self.producer.publish_as(id, event).await.unwrap();
    }

    pub async fn publish_to(
        &self,
        topic: &'static str,
        kind: String,
        subject: &str,
        payload: Vec<u8>,
    ) {
        let event = self.outgoing(topic, kind, subject, payload);
        self.producer.publish(event).await.unwrap();
    }

    fn outgoing(
        &self,
        topic: &'static str,
        kind: String,
        subject: &str,
        payload: Vec<u8>,
    ) -> Outgoing {
        Outgoing {
            topic,
            key: "sf".into(),
            kind,
            source: "test",
            subject: subject.to_owned(),
            time: self.clock.now(),
            payload,
            traceparent: None,
        }
    }

    /// Publishes an event of identity. `kind` is the name of its message.
    pub async fn publish_identity(&self, kind: &str, event: IdentityEvent) {
        let kind = format!("hexcab.identity.v1.{kind}");
        let payload = event.encode_to_vec();
        self.publish_to(topic::IDENTITY, kind, &event.account, payload)
            .await;
    }

    /// Publishes an event as the payment service does, but without the event of the trip that it
    /// follows.
    pub async fn publish_payment(&self, ride: &Ride, event: payment_event::Event) {
        self.publish_payment_after(String::new(), ride, event).await;
    }

    pub async fn publish_payment_after(
        &self,
        trip_event: String,
        ride: &Ride,
        event: payment_event::Event,
    ) {
        let event = PaymentEvent {
            trip_event,
            trip: ride.trip.clone(),
            rider: ride.rider.clone(),
            occur_time: Some(to_timestamp(self.clock.now())),
            event: Some(event),
            ..PaymentEvent::default()
        };
        let kind = "hexcab.payment.v1.PaymentEvent".to_owned();
        self.publish_to(topic::PAYMENT, kind, &ride.trip, event.encode_to_vec())
            .await;
    }

    /// Publishes an event of payment that is about no trip.
    pub async fn publish_payment_as(&self, id: EventId, event: payment_event::Event) {
        let event = PaymentEvent {
            event: Some(event),
            ..PaymentEvent::default()
        };
        let kind = "hexcab.payment.v1.PaymentEvent".to_owned();
        let event = self.outgoing(topic::PAYMENT, kind, "invoices/1", event.encode_to_vec());
        self.producer.publish_as(id, event).await.unwrap();
    }

    /// Offers a trip to its driver for 15 seconds.
    pub async fn offer(&self, ride: &Ride) {
        let expires_at = self.clock.now() + Duration::from_secs(15);
        let offer = Offer {
            expire_time: Some(to_timestamp(expires_at)),
            ..Offer::default()
        };
        let after = Trip {
            offer: Some(offer),
            ..ride.trip(None)
        };
        let made = OfferMade {
            driver: ride.driver.clone(),
            epoch: 1,
            ..OfferMade::default()
        };
        self.publish(&after, Event::OfferMade(made)).await;
    }

    pub async fn list(&self, user: &str, since: i64) -> ListMessagesResponse {
        let request = ListMessagesRequest {
            user: user.to_owned(),
            since,
            page_size: 0,
        };
        let response = self.messages.clone().list_messages(request).await;
        response.unwrap().into_inner()
    }

    /// Waits until a table has this many rows.
    pub async fn wait_for_rows(&self, table: &str, many: i64) {
        let pg = self.db.connect().await;
        eventually(async || {
            let count = sqlx::query_scalar(AssertSqlSafe(format!("SELECT count(*) FROM {table}")));
            let count: i64 = count.fetch_one(pg.pool()).await.unwrap();
            (count == many).then_some(())
        })
        .await;
    }

    /// Waits until a query, which gets `time` as `$1`, returns this row.
    pub async fn wait_for_row<R>(&self, query: &'static str, time: Timestamp, expected: R)
    where
        R: for<'r> FromRow<'r, PgRow> + PartialEq + Send + Unpin,
    {
        let pg = self.db.connect().await;
        eventually(async || {
            let query = sqlx::query_as(query).bind(time);
            let row: R = query.fetch_one(pg.pool()).await.unwrap();
            (row == expected).then_some(())
        })
        .await;
    }

    pub async fn wait_for(&self, user: &str, many: usize) -> Vec<Message> {
        eventually(async || {
            let messages = self.list(user, 0).await.messages;
            (messages.len() >= many).then_some(messages)
        })
        .await
    }
}

async fn run(config: &Config, clock: &Clock) -> (Channel, Tasks) {
    let app = app::build_with_clock(config.clone(), clock.clone(), clock.clone())
        .await
        .unwrap();
    let endpoint = format!("http://{}", app.addr());
    let tasks = Tasks::new();
    tasks.spawn("notification", app.run(tasks.shutdown().cancelled_owned()));
    let config = ClientConfig::default().with_timeout(TEST_TIMEOUT);
    (channel(&endpoint, &config).unwrap(), tasks)
}

/// A trip with its rider and driver.
pub struct Ride {
    pub trip: String,
    pub rider: String,
    pub driver: String,
}

impl Ride {
    pub fn new() -> Self {
        Self {
            trip: TripId::from(Uuid::now_v7()).name(),
            rider: RiderId::from(Uuid::now_v7()).name(),
            driver: DriverId::from(Uuid::now_v7()).name(),
        }
    }

    /// The trip, with this driver if one has accepted it.
    pub fn trip(&self, driver: Option<&str>) -> Trip {
        Trip {
            name: self.trip.clone(),
            city: "sf".into(),
            rider: self.rider.clone(),
            driver: driver.unwrap_or_default().to_owned(),
            epoch: 1,
            ..Trip::default()
        }
    }

    pub fn accepted(&self) -> Trip {
        self.trip(Some(&self.driver))
    }
}

pub fn new_event_id() -> EventId {
    Uuid::now_v7().into()
}

pub fn request_id() -> String {
    Uuid::new_v4().to_string()
}

pub fn refusal<T: std::fmt::Debug>(answer: Result<T, Status>) -> (String, Code) {
    let status = answer.unwrap_err();
    let reason = hexcab_chassis::status::reason(&status).unwrap_or_default();
    (reason, status.code())
}
