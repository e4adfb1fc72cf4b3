//! Tests of the whole service: it consumes trip events from Kafka, publishes payment events, and
//! serves gRPC.

use std::{collections::HashSet, sync::Arc};

use async_trait::async_trait;
use hexcab_bus::{BusConfig, Consumer, Failure, Handler, Incoming, Outgoing, Producer, topic};
use hexcab_chassis::{Clock, Readiness, Tasks, status};
use hexcab_payment::{
    app,
    config::{Config, ProcessorConfig},
};
use hexcab_proto::payment::v1::{
    AccountBalance, AddCardRequest, AnswerState, ConfirmPayoutBatchRequest,
    CreatePayoutBatchRequest, GetDriverStatementRequest, GetIntentRequest, GetPayoutFileRequest,
    GetTrialBalanceRequest, Intent, IntentState, ListCardsRequest, ListIntentsRequest,
    PayDebtRequest, PaymentEvent, PayoutState, RefundTripRequest, RemoveCardRequest, StatementKind,
    TipTripRequest, debt_service_client::DebtServiceClient,
    payment_method_service_client::PaymentMethodServiceClient,
    payment_service_client::PaymentServiceClient, refund_trip_request::Earlier,
};
use hexcab_testkit::{Broker, TestDb, eventually};
use hexcab_types::EventId;
use parking_lot::Mutex;
use prost::Message as _;
use serde_json::json;
use tonic::{Code, Status, transport::Channel};

use crate::{
    cards::{VISA, list_first_card},
    rig::{
        RETURN_URL, Ride, Sandbox, TIMEOUT_MS, migrated_database, request_key, submit, usd,
        with_long_timeouts,
    },
};

struct Service {
    sandbox: Sandbox,
    bus: BusConfig,
    producer: Producer,
    client: PaymentServiceClient<Channel>,
    channel: Channel,
    tasks: Tasks,
    _broker: Broker,
    _db: TestDb,
}

impl Service {
    async fn start() -> Self {
        Self::start_on(migrated_database().await).await
    }

    async fn start_on(db: TestDb) -> Self {
        hexcab_testkit::telemetry();
        let sandbox = Sandbox::start().await;
        let broker = Broker::for_consumers();
        for topic in [topic::TRIP, topic::PAYMENT, topic::IDENTITY] {
            broker.create_topic(topic, 2);
        }
        let bus = BusConfig::for_tests(broker.brokers());
        let processor = ProcessorConfig {
            url: sandbox.url(),
            timeout_ms: TIMEOUT_MS,
            ..ProcessorConfig::for_tests()
        };
        let config = Config {
            trial: true,
            postgres: with_long_timeouts(&db),
            kafka: bus.clone(),
            processor,
            ..Config::default()
        };
        let app = app::build(config, Clock::system()).await.unwrap();
        let addr = app.addr();
        let tasks = Tasks::new();
        tasks.spawn("payment", app.run(tasks.shutdown().cancelled_owned()));
        let channel = Channel::from_shared(format!("http://{addr}"))
            .unwrap()
            .connect_lazy();
        let producer = Producer::connect(&bus).unwrap();
        Self {
            sandbox,
            bus,
            producer,
            client: PaymentServiceClient::new(channel.clone()),
            channel,
            tasks,
            _broker: broker,
            _db: db,
        }
    }

    async fn publish(&self, event: &Incoming) {
        let outgoing = Outgoing {
            topic: topic::TRIP,
            key: event.key.clone(),
            kind: event.kind.clone(),
            source: "trip",
            subject: event.subject.clone(),
            time: event.time,
            payload: event.payload.to_vec(),
            traceparent: event.traceparent.clone(),
        };
        self.producer.publish(outgoing).await.unwrap();
    }

    async fn intent(&self, trip: String) -> Result<Intent, Status> {
        let mut client = self.client.clone();
        let response = client.get_intent(GetIntentRequest { trip }).await?;
        Ok(response.into_inner().intent.unwrap())
    }

    async fn trial_balance(&self, request: GetTrialBalanceRequest) -> Vec<AccountBalance> {
        let response = self.client.clone().get_trial_balance(request).await;
        response.unwrap().into_inner().accounts
    }

    async fn until(&self, ride: &Ride, state: IntentState) {
        eventually(|| async {
            let intent = self.intent(ride.trip.name()).await.ok()?;
            (intent.state() == state).then_some(())
        })
        .await;
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        self.tasks.shutdown().cancel();
    }
}

#[derive(Default)]
struct ReceivedEvents {
    /// Kafka can deliver an event several times.
    ids: Mutex<HashSet<EventId>>,
    trips_and_kinds: Mutex<Vec<(String, String)>>,
}

#[async_trait]
impl Handler for ReceivedEvents {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        let body = PaymentEvent::decode(event.payload.clone())
            .map_err(|error| Failure::Poison(error.to_string()))?;
        if !self.ids.lock().insert(event.id) {
            return Ok(());
        }
        self.trips_and_kinds.lock().push((
            body.trip,
            event
                .kind
                .trim_start_matches("hexcab.payment.v1.")
                .to_owned(),
        ));
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn trip_events_from_kafka_cause_payments_and_payment_events() {
    let service = Service::start().await;
    let driven = Ride::new();
    let declined = Ride::new();
    let voided = Ride::new();
    service
        .sandbox
        .add_fault(json!({"kind": "decline", "trip": declined.trip.to_string()}))
        .await;
    for ride in [driven, declined, voided] {
        service.publish(&ride.requested()).await;
    }
    service.until(&driven, IntentState::Held).await;
    service.until(&declined, IntentState::Declined).await;
    // A trip that expires before a worker has begun its hold is never held.
    service.until(&voided, IntentState::Held).await;
    let completed = driven.completed(2_000);
    service.publish(&completed).await;
    service.publish(&completed).await;
    service.publish(&voided.expired()).await;
    service.until(&driven, IntentState::Captured).await;
    service.until(&voided, IntentState::Voided).await;
    assert_eq!(
        service.sandbox.payments(&driven).await,
        [("succeeded".to_owned(), 2_000)]
    );

    let accounts = service
        .trial_balance(GetTrialBalanceRequest::default())
        .await;
    let posted = |account: &str| {
        let found = accounts.iter().find(|found| found.account == account);
        found.and_then(|found| found.posted.clone())
    };
    assert_eq!(posted("processor"), usd(-2_000));
    assert_eq!(posted(&driven.driver.name()), usd(1_400));
    let sum = |of: fn(&AccountBalance) -> i64| accounts.iter().map(of).sum::<i64>();
    assert_eq!(
        sum(|account| account.posted.as_ref().unwrap().amount_minor),
        0
    );
    assert_eq!(
        sum(|account| account.pending.as_ref().unwrap().amount_minor),
        0
    );

    let received = Arc::new(ReceivedEvents::default());
    let readiness = Readiness::new();
    let tasks = Tasks::new();
    let consumer = Consumer::new(
        &service.bus,
        "listener",
        &[topic::PAYMENT],
        received.clone(),
        readiness.component("kafka"),
    );
    tasks.spawn("listener", consumer.run(tasks.shutdown()));
    let published = |ride: &Ride| {
        let received = received.clone();
        let name = ride.trip.name();
        move || {
            let all = received.trips_and_kinds.lock();
            all.iter()
                .filter(|(trip, _)| *trip == name)
                .map(|(_, kind)| kind.clone())
                .collect::<Vec<_>>()
        }
    };
    for (ride, kinds) in [
        (driven, vec!["HoldPlaced", "Captured"]),
        (declined, vec!["HoldDeclined"]),
        (voided, vec!["HoldPlaced", "Voided"]),
    ] {
        let published = published(&ride);
        eventually(|| std::future::ready((published() == kinds).then_some(()))).await;
    }
    tasks.shutdown().cancel();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn intents_are_listed_in_pages_with_the_newest_first() {
    let service = Service::start().await;
    let rides: Vec<Ride> = (0..5).map(|_| Ride::new()).collect();
    for ride in &rides {
        service.publish(&ride.requested()).await;
        service.until(ride, IntentState::Held).await;
    }
    let mut names = Vec::new();
    let mut page_token = String::new();
    let mut client = service.client.clone();
    loop {
        let request = ListIntentsRequest {
            states: vec![IntentState::Held.into()],
            page_size: 2,
            page_token,
            ..ListIntentsRequest::default()
        };
        let page = client.list_intents(request).await.unwrap().into_inner();
        assert!(page.intents.len() <= 2);
        names.extend(page.intents.into_iter().map(|intent| intent.trip));
        page_token = page.next_page_token;
        if page_token.is_empty() {
            break;
        }
    }
    assert_eq!(
        names,
        rides
            .iter()
            .rev()
            .map(|ride| ride.trip.name())
            .collect::<Vec<_>>()
    );
    let request = ListIntentsRequest {
        states: vec![IntentState::Captured.into()],
        ..ListIntentsRequest::default()
    };
    let page = client.list_intents(request).await.unwrap().into_inner();
    assert!(page.intents.is_empty());

    let missing = service.intent(Ride::new().trip.name()).await.unwrap_err();
    assert_eq!(
        (missing.code(), status::reason(&missing).as_deref()),
        (Code::NotFound, Some("INTENT_NOT_FOUND"))
    );
    let invalid = service.intent("riders/x".into()).await.unwrap_err();
    assert_eq!(invalid.code(), Code::InvalidArgument);
    assert_eq!(status::reason(&invalid).as_deref(), Some("FIELD_INVALID"));
}

fn id() -> String {
    uuid::Uuid::now_v7().to_string()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn refunds_tips_and_payouts_can_be_requested_over_grpc() {
    let service = Service::start().await;
    let ride = Ride::new();
    let mut client = service.client.clone();
    service.publish(&ride.requested()).await;
    service.publish(&ride.completed(2_000)).await;
    service.until(&ride, IntentState::Captured).await;

    let refund = RefundTripRequest {
        request_id: id(),
        trip: ride.trip.name(),
        amount: usd(500),
        reason: "the driver got lost".into(),
        operator: "operators/00000000-0000-0000-0000-000000000007".into(),
        clawback: true,
        earlier: None,
    };
    let begun = client
        .refund_trip(refund.clone())
        .await
        .unwrap()
        .into_inner();
    assert_eq!(begun.refunds[0].state(), AnswerState::Awaited);
    service.until(&ride, IntentState::PartlyRefunded).await;
    let again = client
        .refund_trip(refund.clone())
        .await
        .unwrap()
        .into_inner();
    assert_eq!(again, begun, "the same request always gets the same answer");
    let other = RefundTripRequest {
        amount: usd(501),
        ..refund.clone()
    };
    let reused = client.refund_trip(other).await.unwrap_err();
    assert_eq!(
        (reused.code(), status::reason(&reused).as_deref()),
        (Code::InvalidArgument, Some("REQUEST_ID_REUSED"))
    );
    let too_much = RefundTripRequest {
        request_id: id(),
        amount: usd(1_501),
        ..refund.clone()
    };
    let too_much = client.refund_trip(too_much).await.unwrap_err();
    assert_eq!(
        (too_much.code(), status::reason(&too_much).as_deref()),
        (Code::FailedPrecondition, Some("MORE_THAN_TAKEN"))
    );
    // An objection of the rider is accepted for the amount that they have already got.
    let of_objection = RefundTripRequest {
        request_id: id(),
        amount: usd(500),
        earlier: Some(Earlier::IncludedSinceTime(prost_types::Timestamp::default())),
        ..refund.clone()
    };
    for _ in 0..2 {
        let covered = client.refund_trip(of_objection.clone()).await.unwrap();
        assert!(covered.into_inner().refunds.is_empty());
    }
    // Another operator loaded the trip's page before.
    let of_page = RefundTripRequest {
        request_id: id(),
        earlier: Some(Earlier::Seen(usd(0).unwrap())),
        ..refund.clone()
    };
    let outdated = client.refund_trip(of_page).await.unwrap_err();
    let reason = status::reason(&outdated);
    assert_eq!(reason.as_deref(), Some("REFUNDED_MEANWHILE"));

    let tip = TipTripRequest {
        request_id: id(),
        trip: ride.trip.name(),
        rider: ride.rider.name(),
        amount: usd(200),
    };
    let small = TipTripRequest {
        request_id: id(),
        amount: usd(10),
        ..tip.clone()
    };
    let small = client.tip_trip(small).await.unwrap_err();
    assert_eq!(
        (small.code(), status::reason(&small).as_deref()),
        (Code::InvalidArgument, Some("TIP_AMOUNT_INVALID"))
    );
    assert!(small.message().contains("0.50 USD"), "{}", small.message());
    client.tip_trip(tip.clone()).await.unwrap();
    let strangers = TipTripRequest {
        request_id: id(),
        rider: Ride::new().rider.name(),
        ..tip
    };
    let strangers = client.tip_trip(strangers).await.unwrap_err();
    assert_eq!(strangers.code(), Code::PermissionDenied);
    assert_eq!(status::reason(&strangers).as_deref(), Some("NOT_YOUR_TRIP"));
    let intent = eventually(|| async {
        let intent = service.intent(ride.trip.name()).await.ok()?;
        (intent.charges.first()?.state() == AnswerState::Done).then_some(intent)
    })
    .await;
    assert_eq!(intent.refunded, usd(500));
    assert_eq!(intent.charge, usd(2_000));
    assert_eq!(intent.refunds[0].state(), AnswerState::Done);
    assert_eq!(intent.refunds[0].driver_part, usd(350));

    let make = CreatePayoutBatchRequest {
        request_id: id(),
        currency_code: "USD".into(),
        ..CreatePayoutBatchRequest::default()
    };
    let batch = client
        .create_payout_batch(make)
        .await
        .unwrap()
        .into_inner()
        .batch
        .unwrap();
    assert_eq!((batch.count, batch.total.clone()), (1, usd(1_250)));
    let request = GetPayoutFileRequest {
        name: batch.name.clone(),
        ..GetPayoutFileRequest::default()
    };
    let file = client.get_payout_file(request).await.unwrap().into_inner();
    assert_eq!(file.sha256, batch.file_sha256);
    assert!(
        String::from_utf8(file.content)
            .unwrap()
            .contains(&ride.driver.to_string())
    );
    let confirm = ConfirmPayoutBatchRequest {
        request_id: id(),
        name: batch.name.clone(),
        failed: Vec::new(),
    };
    let confirmed = client
        .confirm_payout_batch(confirm.clone())
        .await
        .unwrap()
        .into_inner();
    assert_eq!(confirmed.batch.unwrap().state(), PayoutState::Confirmed);
    let unknown = ConfirmPayoutBatchRequest {
        name: "payouts/00000000-0000-0000-0000-000000000001".into(),
        request_id: id(),
        ..confirm
    };
    let unknown = client.confirm_payout_batch(unknown).await.unwrap_err();
    assert_eq!(
        status::reason(&unknown).as_deref(),
        Some("PAYOUT_NOT_FOUND")
    );

    let request = GetDriverStatementRequest {
        driver: ride.driver.name(),
        ..GetDriverStatementRequest::default()
    };
    let statements = client
        .get_driver_statement(request)
        .await
        .unwrap()
        .into_inner()
        .statements;
    let kinds: Vec<StatementKind> = statements[0].lines.iter().map(|line| line.kind()).collect();
    assert_eq!(kinds.first(), Some(&StatementKind::Earning));
    assert_eq!(kinds.last(), Some(&StatementKind::Payout));
    assert_eq!(kinds.len(), 4);
    assert_eq!(statements[0].closing, usd(0));

    for without_settled in [false, true] {
        let request = GetTrialBalanceRequest {
            summed: false,
            without_settled,
        };
        let accounts = service.trial_balance(request).await;
        let has = |kind| accounts.iter().any(|one| one.account.starts_with(kind));
        assert_eq!(has("riders/"), !without_settled);
        assert!(has("drivers/") && has("processor"));
    }
    let summed = GetTrialBalanceRequest {
        summed: true,
        without_settled: false,
    };
    let accounts = service.trial_balance(summed).await;
    let names: Vec<&str> = accounts
        .iter()
        .map(|account| account.account.as_str())
        .collect();
    let expected = [
        "bank",
        "drivers",
        "platform:payouts",
        "platform:revenue",
        "platform:tax",
        "processor",
        "riders",
    ];
    assert_eq!(names, expected);
    assert_eq!(accounts[0].posted, usd(1_250));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rider_adds_a_card_and_removes_it() {
    let service = Service::start().await;
    let mut cards = PaymentMethodServiceClient::new(service.channel.clone());
    let rider = Ride::new().rider.name();
    let request_id = || request_key().id.to_string();
    let add = |return_url: &str| AddCardRequest {
        request_id: request_id(),
        rider: rider.clone(),
        return_url: return_url.to_owned(),
    };
    let refused = cards.add_card(add("rides.example")).await.unwrap_err();
    assert_eq!(status::reason(&refused).as_deref(), Some("FIELD_INVALID"));
    let page = cards.add_card(add(RETURN_URL)).await.unwrap().into_inner();
    submit(&page.url, &[("card", VISA)]).await;
    let list = ListCardsRequest {
        rider: rider.clone(),
    };
    let known = list_first_card(async || {
        let listed = cards.clone().list_cards(list.clone()).await;
        listed.unwrap().into_inner().cards
    })
    .await;
    let [card] = &known[..] else {
        panic!("{known:?}")
    };
    assert_eq!((card.brand.as_str(), card.is_default), ("visa", true));
    let remove = |rider: &str| RemoveCardRequest {
        request_id: request_id(),
        rider: rider.to_owned(),
        card: card.name.clone(),
    };
    let stranger = Ride::new().rider.name();
    let refused = cards.remove_card(remove(&stranger)).await.unwrap_err();
    assert_eq!(status::reason(&refused).as_deref(), Some("CARD_NOT_FOUND"));
    cards.remove_card(remove(&rider)).await.unwrap();
    let left = cards.list_cards(list).await.unwrap().into_inner();
    assert_eq!(left.cards, []);

    let pay = PayDebtRequest {
        request_id: request_id(),
        rider,
        currency_code: "USD".to_owned(),
        return_url: RETURN_URL.to_owned(),
    };
    let mut debts = DebtServiceClient::new(service.channel.clone());
    let refused = debts.pay_debt(pay).await.unwrap_err();
    assert_eq!(status::reason(&refused).as_deref(), Some("NO_DEBT"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_service_prunes_more_old_webhooks_than_fit_in_a_batch() {
    let db = migrated_database().await;
    let pg = db.connect().await;
    let old = "INSERT INTO webhook_events (id, type, about, object, created_at, followed_at, outcome)
        SELECT 'evt_' || n, 'any', 'payment', 'pi_1', now() - interval '1 year', now() - interval '32 days', 'told'
        FROM generate_series(1, 2500) n";
    sqlx::query(old).execute(pg.pool()).await.unwrap();
    let _service = Service::start_on(db).await;
    eventually(|| async {
        let left = sqlx::query_scalar::<_, i64>("SELECT count(*) FROM webhook_events");
        (left.fetch_one(pg.pool()).await.unwrap() == 0).then_some(())
    })
    .await;
}
