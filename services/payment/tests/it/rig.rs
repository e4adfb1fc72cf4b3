//! A test fixture with the parts of the payment service: its store and event listener with their
//! own database, a worker that runs only when a test calls it, and the sandbox processor over HTTP.

use std::{collections::BTreeMap, ops::Deref, sync::Arc, time::Duration};

use hexcab_bus::{Failure, Handler as _, Incoming, topic};
use hexcab_chassis::Clock;
use hexcab_payment::{
    app::{self, consumer::TripListener},
    books::store::BookStore,
    cards::{checkout::Checkout, domain::card::Card, store::CardStore},
    commissions::store::CommissionStore,
    config::{Config, ProcessorConfig, ReconcilerConfig, cities::Cities},
    database::{Database, RequestError, Rules},
    intents::{
        domain::{AdditionalCharge, Intent, Refund, State, StepKind, refund::RefundTerms},
        store::{IntentStore, IntentWithDetails, ProcessorReports},
        worker::Worker,
    },
    invoices::store::InvoiceStore,
    on_account::store::OnAccountStore,
    payouts::{
        domain::payout::Batch,
        store::{PayoutStore, payouts::PayoutRequest},
    },
    processor::{Processor, http::HttpProcessor},
    receipts::store::ReceiptStore,
    reconciler::Reconciler,
};
use hexcab_pg::Pg;
use hexcab_proto::{common::v1::Money, convert, payment::v1::PaymentEvent, trip::v1 as trip};
use hexcab_testkit::{TestDb, eventually};
use hexcab_types::{Currency, DriverId, PayoutId, RequestKey, RiderId, TripId};
use prost::Message as _;
use tokio::sync::Notify;
use uuid::Uuid;

use crate::faulty_processor::{FaultyProcessor, LostMessage, LostMessages, ProcessorFault};

#[path = "../../sandbox/tests/it/fixture.rs"]
mod sandbox;

use sandbox::RunningSandbox;
pub use sandbox::{
    TIMEOUT_MS, WEBHOOK_SECRET, build_during_migration, submit, with_long_timeouts,
    without_migration,
};

/// The trace of a ride, which is part of every event.
pub const TRACEPARENT: &str = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

/// Where riders continue after a page of the processor.
pub const RETURN_URL: &str = "https://rides.example/";

/// Longer than any test, so that leases end only when a test ends them.
const LEASE: Duration = Duration::from_secs(3_600);

pub async fn migrated_database() -> TestDb {
    TestDb::copy_of("payment", async |pg| app::migrate(&pg).await.unwrap()).await
}

pub fn usd(amount_minor: i64) -> Option<Money> {
    Some(Money {
        currency_code: "USD".into(),
        amount_minor,
    })
}

/// Returns balances in the form of [`Rig::balances`].
pub fn balances<const N: usize>(all: [(&str, (i64, i64)); N]) -> BTreeMap<String, (i64, i64)> {
    all.into_iter()
        .map(|(account, balance)| (account.to_owned(), balance))
        .collect()
}

/// A ride for 20.00, of which the driver gets 14.00 and 1.50 is tax.
#[derive(Debug, Clone, Copy)]
pub struct Ride {
    pub trip: TripId,
    pub rider: RiderId,
    pub driver: DriverId,
}

impl Ride {
    pub fn new() -> Self {
        let id = Uuid::now_v7;
        Self {
            trip: id().into(),
            rider: id().into(),
            driver: id().into(),
        }
    }

    pub fn trip_state(&self) -> trip::Trip {
        trip::Trip {
            name: self.trip.name(),
            city: "sf".into(),
            rider: self.rider.name(),
            fare: usd(2_000),
            driver_pay: usd(1_400),
            tax: usd(150),
            payment_method: trip::PaymentMethod::Card.into(),
            ..trip::Trip::default()
        }
    }

    /// The trip after a driver has accepted it.
    pub fn driven(&self) -> trip::Trip {
        trip::Trip {
            driver: self.driver.name(),
            ..self.trip_state()
        }
    }

    pub fn requested(&self) -> Incoming {
        incoming(
            self.trip_state(),
            trip::trip_event::Event::Requested(trip::TripRequested {}),
        )
    }

    pub fn activated(&self) -> Incoming {
        let event = trip::trip_event::Event::Activated(trip::TripActivated {});
        incoming(self.trip_state(), event)
    }

    /// The ride has started. The rider owes this fee because the driver had to wait.
    pub fn started(&self, waiting_fee: i64) -> Incoming {
        let after = trip::Trip {
            waiting_fee: usd(waiting_fee),
            ..self.driven()
        };
        incoming(
            after,
            trip::trip_event::Event::Started(trip::TripStarted::default()),
        )
    }

    /// The ride is completed at this price. The driver gets 14.00 of it.
    pub fn completed(&self, charge: i64) -> Incoming {
        self.completed_with(charge, 1_400)
    }

    pub fn completed_with(&self, charge: i64, due: i64) -> Incoming {
        let after = trip::Trip {
            charge: usd(charge),
            driver_due: usd(due),
            ..self.driven()
        };
        incoming(
            after,
            trip::trip_event::Event::Completed(trip::TripCompleted::default()),
        )
    }

    /// The ride is completed at its fare, with a toll and a rounding.
    pub fn completed_with_toll(&self, toll: i64, rounding: i64) -> Incoming {
        incoming(
            self.with_toll(toll, rounding),
            trip::trip_event::Event::Completed(trip::TripCompleted::default()),
        )
    }

    pub fn with_toll(&self, toll: i64, rounding: i64) -> trip::Trip {
        trip::Trip {
            charge: usd(2_000 + toll + rounding),
            driver_due: usd(1_400 + toll),
            extras: vec![trip::Extra {
                kind: "toll".to_owned(),
                amount: usd(toll),
                label: "Toll".to_owned(),
            }],
            rounding: usd(rounding),
            ..self.driven()
        }
    }

    /// The rider did not appear. They pay a fee, and the driver gets a part of it.
    pub fn no_show(&self, fee: i64, due: i64) -> Incoming {
        let cancellation = trip::Cancellation {
            by: trip::CancelledBy::Driver.into(),
            reason: trip::CancelReason::NoShow.into(),
            fee: usd(fee),
            ..trip::Cancellation::default()
        };
        let after = trip::Trip {
            charge: usd(fee),
            driver_due: usd(due),
            cancellation: Some(cancellation),
            ..self.driven()
        };
        let event = trip::TripCancelled {
            driver: self.driver.name(),
        };
        incoming(after, trip::trip_event::Event::Cancelled(event))
    }

    pub fn in_cash(event: &Incoming) -> Incoming {
        Self::paid_with(event, trip::PaymentMethod::Cash)
    }

    pub fn paid_with(event: &Incoming, method: trip::PaymentMethod) -> Incoming {
        with_trip(event, |after| after.payment_method = method.into())
    }

    /// The same event with all amounts in another currency.
    pub fn in_currency(event: &Incoming, currency: Currency) -> Incoming {
        with_trip(event, |after| {
            let amounts = [
                &mut after.fare,
                &mut after.driver_pay,
                &mut after.tax,
                &mut after.charge,
                &mut after.driver_due,
            ];
            for amount in amounts.into_iter().flatten() {
                amount.currency_code = currency.code().to_owned();
            }
        })
    }

    pub fn cancelled(&self, fee: i64) -> Incoming {
        let after = trip::Trip {
            charge: usd(fee),
            ..self.trip_state()
        };
        incoming(
            after,
            trip::trip_event::Event::Cancelled(trip::TripCancelled::default()),
        )
    }

    pub fn expired(&self) -> Incoming {
        incoming(
            self.trip_state(),
            trip::trip_event::Event::Expired(trip::TripExpired {}),
        )
    }
}

/// The same event for a trip with other details.
pub fn with_trip(event: &Incoming, change: impl FnOnce(&mut trip::Trip)) -> Incoming {
    let mut body = trip::TripEvent::decode(event.payload.clone()).unwrap();
    change(body.after.as_mut().unwrap());
    Incoming {
        payload: body.encode_to_vec().into(),
        ..event.clone()
    }
}

pub fn incoming(after: trip::Trip, event: trip::trip_event::Event) -> Incoming {
    let now = Clock::system().now();
    let body = trip::TripEvent {
        displaced_driver: String::new(),
        trip: after.name.clone(),
        version: 1,
        occur_time: Some(convert::to_timestamp(now)),
        after: Some(after.clone()),
        event: Some(event),
    };
    Incoming {
        topic: topic::TRIP.into(),
        partition: 0,
        offset: 0,
        key: "sf".into(),
        id: Uuid::now_v7().into(),
        kind: "hexcab.trip.v1.Some".into(),
        source: "trip".into(),
        subject: after.name,
        time: now,
        traceparent: Some(TRACEPARENT.into()),
        payload: body.encode_to_vec().into(),
    }
}

/// A running sandbox processor, and the service's client for it.
pub struct Sandbox {
    running: RunningSandbox,
    processor: Arc<HttpProcessor>,
}

impl Deref for Sandbox {
    type Target = RunningSandbox;
    fn deref(&self) -> &RunningSandbox {
        &self.running
    }
}

impl Sandbox {
    pub async fn start() -> Self {
        Self::client_of(RunningSandbox::start().await)
    }

    pub async fn with_webhooks(url: String) -> Self {
        Self::client_of(RunningSandbox::with_webhooks(Some(url)).await)
    }

    /// The account does not have incremental authorization; the client asks for it or not.
    pub async fn with_ordinary_account(incremental_authorization: bool) -> Self {
        let running = RunningSandbox::with_ordinary_account().await;
        Self::client_with(running, incremental_authorization)
    }

    fn client_of(running: RunningSandbox) -> Self {
        Self::client_with(running, true)
    }

    fn client_with(running: RunningSandbox, incremental_authorization: bool) -> Self {
        let config = ProcessorConfig {
            url: running.url(),
            incremental_authorization,
            timeout_ms: TIMEOUT_MS,
            ..ProcessorConfig::for_tests()
        };
        let processor = Arc::new(HttpProcessor::new(&config).unwrap());
        Self { running, processor }
    }

    pub fn processor(&self) -> Arc<HttpProcessor> {
        self.processor.clone()
    }

    /// Returns the status and the captured amount of every payment of a trip.
    pub async fn payments(&self, ride: &Ride) -> Vec<(String, i64)> {
        sqlx::query_as("SELECT status, amount_received FROM payment_intents WHERE metadata->>'trip' = $1 ORDER BY seq")
            .bind(ride.trip.to_string())
            .fetch_all(self.pg.pool())
            .await
            .unwrap()
    }
}

pub struct Rig {
    /// A connection as the owner of the tables.
    pub pg: Pg,
    pub service: Pg,
    pub db: Database,
    pub books: BookStore,
    pub cards: CardStore,
    pub commissions: CommissionStore,
    pub intents: IntentStore,
    pub invoices: InvoiceStore,
    pub on_account: OnAccountStore,
    pub payouts: PayoutStore,
    pub receipts: ReceiptStore,
    pub reports: ProcessorReports,
    pub sandbox: Sandbox,
    /// Requests and answers that are lost between the workers and the sandbox.
    pub losses: Arc<LostMessages>,
    listener: TripListener,
    _test_db: TestDb,
}

impl Rig {
    pub async fn start() -> Self {
        hexcab_testkit::telemetry();
        Self::start_at(Clock::system()).await
    }

    pub async fn start_at(clock: Clock) -> Self {
        Self::start_with(Sandbox::start().await, clock).await
    }

    pub async fn start_with(sandbox: Sandbox, clock: Clock) -> Self {
        Self::with_database(migrated_database().await, sandbox, clock).await
    }

    pub async fn with_database(test_db: TestDb, sandbox: Sandbox, clock: Clock) -> Self {
        let rules = Rules {
            lease: LEASE,
            incremental_authorization: true,
            ..Config::default().rules()
        };
        let pg = Pg::connect(&with_long_timeouts(&test_db), "test")
            .await
            .unwrap();
        let service = Pg::connect_as(
            &with_long_timeouts(&test_db),
            "payment",
            hexcab_ledger::ROLE,
        )
        .await
        .unwrap();
        let db = Database::new(service.clone(), clock, rules);
        let listener = TripListener::new(db.clone(), Arc::default(), Cities::default());
        Self {
            pg,
            service,
            books: BookStore::new(db.clone()),
            cards: CardStore::new(db.clone()),
            commissions: CommissionStore::new(db.clone()),
            intents: IntentStore::new(db.clone()),
            invoices: InvoiceStore::new(db.clone()),
            on_account: OnAccountStore::new(db.clone()),
            payouts: PayoutStore::new(db.clone()),
            receipts: ReceiptStore::new(db.clone()),
            reports: ProcessorReports::new(db.clone()),
            db,
            sandbox,
            losses: Arc::default(),
            listener,
            _test_db: test_db,
        }
    }

    /// Handles the next events with other settings.
    pub fn use_config(&mut self, config: &Config) {
        let store = Database::new(self.service.clone(), Clock::system(), config.rules());
        self.listener = TripListener::new(store, Arc::default(), Cities::default());
    }

    pub fn worker(&self) -> Worker {
        self.worker_with(Arc::new(FaultyProcessor {
            inner: self.sandbox.processor(),
            with: ProcessorFault::LosesMessages(self.losses.clone()),
        }))
    }

    /// The processor carries out the next request of this step, but its answer is lost.
    pub fn lose_answer(&self, step: StepKind) {
        self.losses.next(step, LostMessage::Answer);
    }

    pub fn worker_with(&self, processor: Arc<dyn Processor>) -> Worker {
        let wake = Arc::new(Notify::new());
        Worker::new(self.db.clone(), processor, wake)
    }

    /// Creates a reconciler that runs only when a test calls it, and reports differences
    /// immediately.
    pub fn reconciler(&self) -> Reconciler {
        self.reconciler_with(self.sandbox.processor(), ReconcilerConfig::default())
    }

    pub fn reconciler_with(
        &self,
        processor: Arc<dyn Processor>,
        config: ReconcilerConfig,
    ) -> Reconciler {
        let config = ReconcilerConfig {
            interval_s: 0,
            grace_s: 0,
            ..config
        };
        let pg = self.service.clone();
        let store = self.db.clone();
        Reconciler::new(pg, store, processor, &config, Clock::system())
    }

    /// Delivers an event. Like the consumer, it tries again while the database is not available.
    pub async fn deliver(&self, event: &Incoming) {
        hexcab_testkit::eventually(|| async {
            match self.listener.handle(event).await {
                Ok(()) => Some(()),
                Err(Failure::Dependency(_)) => None,
                Err(poison) => panic!("{poison:?}"),
            }
        })
        .await;
    }

    /// Delivers the events in one step, as the consumer does after an outage.
    pub async fn deliver_together(&self, events: &[Incoming]) -> Result<(), Failure> {
        self.listener.handle_together(events).await
    }

    /// Delivers an event that must be refused.
    pub async fn deliver_invalid(&self, event: &Incoming) -> Failure {
        self.listener.handle(event).await.unwrap_err()
    }

    pub async fn run_due_steps(&self) {
        let attempts: Vec<(Uuid, i16, i32)> =
            sqlx::query_as("SELECT intent, ordinal, attempts FROM work WHERE finished_at IS NULL")
                .fetch_all(self.pg.pool())
                .await
                .unwrap();
        let worker = self.worker();
        while worker.work_once().await.unwrap() {
            self.postpone_retries(&attempts).await;
        }
    }

    /// Postpones the steps that were tried again since `attempts` was read. Otherwise their retries
    /// become due here on a busy machine, and only there. It skips locked rows, because concurrent
    /// updates of several rows can deadlock.
    async fn postpone_retries(&self, attempts: &[(Uuid, i16, i32)]) {
        let (intents, ordinals, counts): (Vec<_>, Vec<_>, Vec<_>) =
            attempts.iter().copied().collect();
        sqlx::query(
            "UPDATE work SET due_at = now() + interval '1 hour'
             WHERE (intent, ordinal) IN (
                 SELECT intent, ordinal FROM work w
                 WHERE finished_at IS NULL AND lease_until IS NULL AND due_at < 'infinity'
                   AND attempts > coalesce((SELECT count FROM unnest($1::uuid[], $2::smallint[], $3::integer[])
                                                AS before (intent, ordinal, count)
                                            WHERE before.intent = w.intent AND before.ordinal = w.ordinal), 0)
                 FOR NO KEY UPDATE OF w SKIP LOCKED)",
        )
        .bind(intents)
        .bind(ordinals)
        .bind(counts)
        .execute(self.pg.pool())
        .await
        .unwrap();
    }

    /// Executes steps, retries included, until the intent has the expected state.
    pub async fn run_until(&self, ride: &Ride, is_expected: fn(&State) -> bool) -> Intent {
        eventually(|| async {
            self.run_retries().await;
            Some(self.intent(ride).await).filter(|intent| is_expected(&intent.state))
        })
        .await
    }

    /// Executes all steps, also retries and those of killed workers. Leases expire in each round,
    /// because Postgres can carry out the claim of a worker after it was killed.
    pub async fn finish_all_steps(&self) {
        eventually(|| async {
            self.expire_leases().await;
            self.run_retries().await;
            (self.unfinished_steps().await == 0).then_some(())
        })
        .await;
    }

    pub async fn intent(&self, ride: &Ride) -> Intent {
        self.intent_with_details(ride).await.intent
    }

    /// Returns (posted, pending) for each account. The accounts of this ride are named `rider` and
    /// `driver`.
    pub async fn balances(&self, ride: &Ride) -> BTreeMap<String, (i64, i64)> {
        let rider = ride.rider.name();
        let driver = ride.driver.name();
        let name = |account: String| account.replace(&rider, "rider").replace(&driver, "driver");
        self.all_balances()
            .await
            .into_iter()
            .map(|(account, balance)| (name(account), balance))
            .filter(|(_, balance)| *balance != (0, 0))
            .collect()
    }

    /// Returns (posted, pending) for each account.
    pub async fn all_balances(&self) -> BTreeMap<String, (i64, i64)> {
        let balances = self.books.trial_balance().await.unwrap();
        let entry = |balance: &hexcab_ledger::Balance| {
            let pending = balance.totals.credits_pending - balance.totals.debits_pending;
            (balance.account.to_string(), (balance.net().minor, pending))
        };
        balances.iter().map(entry).collect()
    }

    /// Returns the rules of the ledger that do not hold, each with the transfer, account or
    /// currency that violates it.
    pub async fn ledger_violations(&self) -> Vec<(String, String)> {
        sqlx::query_as("SELECT rule, subject FROM ledger.violations")
            .fetch_all(self.pg.pool())
            .await
            .unwrap()
    }

    /// Returns the events about a trip in the outbox, in order, with their kinds.
    pub async fn published_events(&self, ride: &Ride) -> Vec<(String, PaymentEvent)> {
        let rows: Vec<(String, Vec<u8>)> =
            sqlx::query_as("SELECT kind, payload FROM outbox WHERE key = $1 ORDER BY seq")
                .bind(ride.trip.to_string())
                .fetch_all(self.pg.pool())
                .await
                .unwrap();
        let short = |kind: String| kind.trim_start_matches("hexcab.payment.v1.").to_owned();
        rows.into_iter()
            .map(|(kind, body)| (short(kind), PaymentEvent::decode(&*body).unwrap()))
            .collect()
    }

    pub async fn published_kinds(&self, ride: &Ride) -> Vec<String> {
        self.published_events(ride)
            .await
            .into_iter()
            .map(|(kind, _)| kind)
            .collect()
    }

    /// Makes every step that waits for a retry due now. It skips locked rows, because concurrent
    /// updates of several rows can deadlock.
    pub async fn skip_retry_delays(&self) {
        sqlx::query(
            "UPDATE work SET due_at = now()
             WHERE (intent, ordinal) IN (
                 SELECT intent, ordinal FROM work
                 WHERE finished_at IS NULL AND lease_until IS NULL AND due_at > now() AND due_at < 'infinity'
                 FOR NO KEY UPDATE SKIP LOCKED)",
        )
        .execute(self.pg.pool())
        .await
        .unwrap();
    }

    pub async fn expire_leases(&self) {
        sqlx::query(
            "UPDATE work SET lease_until = now() - interval '1 s' WHERE lease_until IS NOT NULL",
        )
        .execute(self.pg.pool())
        .await
        .unwrap();
    }

    /// Counts the steps that are not finished.
    pub async fn unfinished_steps(&self) -> i64 {
        sqlx::query_scalar("SELECT count(*) FROM work WHERE finished_at IS NULL")
            .fetch_one(self.pg.pool())
            .await
            .unwrap()
    }
}

pub const ALL_DRIVERS: PayoutRequest = PayoutRequest {
    currency: Currency::Usd,
    as_of: None,
    minimum: None,
    accounts: None,
};

/// Returns the value of a query with one row and one column.
pub async fn query_value<T>(pg: &Pg, sql: &'static str) -> T
where
    T: for<'r> sqlx::Decode<'r, sqlx::Postgres> + sqlx::Type<sqlx::Postgres> + Send + Unpin,
{
    sqlx::query_scalar(sql).fetch_one(pg.pool()).await.unwrap()
}

pub fn request_key() -> RequestKey {
    RequestKey {
        id: Uuid::now_v7().into(),
        body_hash: [7; 32],
    }
}

pub fn refund_terms(amount: Option<i64>, clawback: bool) -> RefundTerms {
    RefundTerms {
        amount: amount.map(|minor| hexcab_types::Money::new(minor, Currency::Usd)),
        clawback,
        earlier: Default::default(),
        reason: "the driver got lost".into(),
        operator: Uuid::from_u128(7).into(),
    }
}

impl Rig {
    /// Cards and debts of riders.
    pub fn checkout(&self) -> Checkout {
        Checkout::new(self.db.clone(), self.sandbox.processor())
    }

    /// The rider enters a card on the processor's page. Returns their cards.
    pub async fn add_card(&self, rider: RiderId, number: &str) -> Vec<Card> {
        let checkout = self.checkout();
        let key = request_key();
        let page = checkout.add_card(&key, rider, RETURN_URL).await.unwrap();
        let shown = submit(&page, &[("card", number)]).await;
        assert_eq!(shown.location.as_deref(), Some(RETURN_URL), "{shown:?}");
        // `Checkout::cards` reads the page, too, but gives up after 3 s of real time.
        let (_, session) = page.rsplit_once('/').unwrap();
        checkout.refresh(session).await.unwrap();
        self.cards.cards(rider).await.unwrap()
    }

    /// Delivers an event and executes the steps that are due.
    pub async fn deliver_and_run(&self, event: &Incoming) {
        self.deliver(event).await;
        self.run_due_steps().await;
    }

    /// Executes the due steps, including those that wait for a retry.
    pub async fn run_retries(&self) {
        self.skip_retry_delays().await;
        self.run_due_steps().await;
    }

    pub async fn run_until_held(&self, ride: &Ride) -> Intent {
        self.run_until(ride, |state| matches!(state, State::Held(_)))
            .await
    }

    /// Requests a ride. Its hold is due, but not placed.
    pub async fn requested_ride(&self) -> Ride {
        let ride = Ride::new();
        self.deliver(&ride.requested()).await;
        ride
    }

    /// Completes a ride at this price. It is paid by card and captured.
    pub async fn completed_ride(&self, charge: i64) -> Ride {
        self.completed_ride_with(charge, 1_400).await
    }

    pub async fn completed_ride_with(&self, charge: i64, due: i64) -> Ride {
        let ride = self.requested_ride().await;
        self.deliver_and_run(&ride.completed_with(charge, due))
            .await;
        ride
    }

    /// Requests a refund with a new key.
    pub async fn try_refund(
        &self,
        ride: &Ride,
        terms: &RefundTerms,
    ) -> Result<Vec<Refund>, RequestError> {
        self.intents.refund(&request_key(), ride.trip, terms).await
    }

    pub async fn request_refund(
        &self,
        ride: &Ride,
        amount: Option<i64>,
        clawback: bool,
    ) -> Vec<Refund> {
        let terms = refund_terms(amount, clawback);
        self.try_refund(ride, &terms).await.unwrap()
    }

    /// Requests a tip from the rider with a new key.
    pub async fn try_tip(
        &self,
        ride: &Ride,
        amount: hexcab_types::Money,
    ) -> Result<AdditionalCharge, RequestError> {
        let key = request_key();
        self.intents.tip(&key, ride.trip, ride.rider, amount).await
    }

    pub async fn pay_out(&self, request: PayoutRequest) -> Batch {
        self.payouts.pay_out(&request_key(), request).await.unwrap()
    }

    pub async fn confirm_payout(&self, id: PayoutId, failed: &[(DriverId, String)]) -> Batch {
        let key = request_key();
        self.payouts.confirm(&key, id, failed).await.unwrap()
    }

    /// Executes a statement as the owner of the tables.
    pub async fn execute(&self, sql: &'static str) {
        sqlx::query(sql).execute(self.pg.pool()).await.unwrap();
    }

    /// Checks that the trip has exactly one payment at the processor.
    pub async fn assert_payment(&self, ride: &Ride, status: &str, captured: i64) {
        let payments = self.sandbox.payments(ride).await;
        assert_eq!(payments, [(status.to_owned(), captured)]);
    }

    /// Checks the kinds of all events about a trip, in order.
    pub async fn assert_published(&self, ride: &Ride, kinds: &[&str]) {
        assert_eq!(self.published_kinds(ride).await, kinds);
    }

    /// Returns the payment intent of a trip with its charges, refunds and disputes.
    pub async fn intent_with_details(&self, ride: &Ride) -> IntentWithDetails {
        self.intents
            .intent_with_details(ride.trip)
            .await
            .unwrap()
            .unwrap()
            .0
    }

    /// Checks that no step is left, that the ledger violates no rule, and that all balances add up
    /// to zero.
    pub async fn assert_settled(&self) {
        assert_eq!(self.unfinished_steps().await, 0);
        assert_eq!(self.ledger_violations().await, []);
        let sum = self
            .all_balances()
            .await
            .values()
            .fold((0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.1));
        assert_eq!(sum, (0, 0));
    }
}
