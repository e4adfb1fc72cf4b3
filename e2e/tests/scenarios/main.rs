//! End-to-end scenarios that use the public APIs of a running city, whose services are separate
//! processes.
//!
//! All scenarios share one city. It is started here as a user would start it, or is already running
//! (see `hexcab_e2e::City`). Each scenario declares what it must have for itself, and leaves no
//! open trip and no driver online. At the end the invariants are checked for everything that
//! happened. Then the city is stopped, and no process may be left.

#![allow(clippy::unwrap_used, reason = "a failed test panics")]

mod api;
mod apps;
mod archiving;
mod backups;
mod bookings;
mod browser;
mod cancellations;
mod cards;
mod cells;
mod city_list;
mod clients;
mod console;
mod cost;
mod crashes;
mod customers;
mod dashboards;
mod dead_spots;
mod degraded;
mod dispatcher;
mod edits;
mod evening;
mod events;
mod exchanges;
mod experiments;
mod grpc;
mod invalid_input;
mod large_fleet;
mod month;
mod morning;
mod notifications;
mod offers;
mod payments;
mod positions;
mod privacy;
mod readme;
mod restarts;
mod ride;
mod sign_in;
mod stores;
mod suggestions;
mod telemetry;
mod trace;
mod transports;
mod tutorial;
mod upgrades;
mod websocket;

use std::{
    future::Future,
    panic::AssertUnwindSafe,
    pin::Pin,
    sync::{Arc, OnceLock},
    time::{Duration, Instant},
};

use futures::FutureExt as _;
use hexcab_chassis::client::{Channel, ClientConfig, channel};
use hexcab_e2e::{CIVIC_CENTER, City, Driver, FERRY_BUILDING, LatLon, Requirement, Rider};
use hexcab_proto::payment::v1::{
    GetIntentRequest, Intent, IntentState, payment_service_client::PaymentServiceClient,
};
use libtest_mimic::{Arguments, Failed, Trial};
use serde_json::Value;
use tokio::sync::{Mutex, RwLock};

type Run = Arc<dyn Fn(Arc<City>) -> Pin<Box<dyn Future<Output = ()> + Send>> + Send + Sync>;

/// What a scenario cannot share with the others that run at the same time.
#[derive(Clone, Copy)]
enum Exclusive {
    /// Nothing: it has no drivers and disrupts nothing.
    Nothing,
    /// Nothing in this city, because it starts its own.
    OwnCity,
    /// The area around the pickup: its riders and drivers must not be matched with those of another
    /// scenario.
    Pickup,
    /// The whole city: it stops processes or changes the clock.
    City,
}

/// The stacks on which a scenario runs when `./dev test` runs both.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stacks {
    /// Both: its result depends on the broker or the stores.
    Both,
    /// Only the local stack, which has the real broker and stores.
    Local,
    /// Only the embedded stack, whose stores need less time. Both stacks have the same Postgres.
    /// The two run at the same time, so they should take about as long.
    Embedded,
}

impl Stacks {
    /// Whether the scenario runs on the stack of this process.
    fn include_this(self) -> bool {
        #[expect(clippy::disallowed_methods, reason = "tests find their stack here")]
        let is = |variable, value| std::env::var(variable).is_ok_and(|given| given == value);
        let is_only = |stack| !is("HEXCAB_BOTH_STACKS", "1") || is("HEXCAB_STACK", stack);
        match self {
            Self::Both => true,
            Self::Local => is_only("local"),
            Self::Embedded => is_only("embedded"),
        }
    }
}

/// The locks that implement [`Exclusive`].
#[derive(Default)]
struct Locks {
    city: RwLock<()>,
    pickup: Mutex<()>,
}

macro_rules! scenarios {
    ($($exclusive:ident $requirement:ident $stacks:ident $($name:ident)::+),+ $(,)?) => {
        vec![$(Scenario {
            name: stringify!($($name)::+).replace(' ', ""),
            exclusive: Exclusive::$exclusive,
            requirement: Requirement::$requirement,
            stacks: Stacks::$stacks,
            run: Arc::new(|city| Box::pin($($name)::+(city))),
        }),+]
    };
}

struct Scenario {
    name: String,
    exclusive: Exclusive,
    requirement: Requirement,
    stacks: Stacks,
    run: Run,
}

/// The scenarios whose names begin so run a second time, over gRPC.
const RIDES: [&str; 11] = [
    "ride::is_",
    "sign_in::by_phone_is_",
    "offers::",
    "cancellations::",
    "bookings::can_",
    "invalid_input::cannot_",
    "dispatcher::",
    "payments::declined_",
    "payments::in_cash_",
    "payments::are_",
    "cards::of_",
];

fn all() -> Vec<Scenario> {
    let mut all = Vec::new();
    for scenario in over_rest() {
        if RIDES.iter().any(|name| scenario.name.starts_with(name)) {
            let run = scenario.run.clone();
            all.push(Scenario {
                name: format!("over_grpc::{}", scenario.name),
                stacks: Stacks::Embedded,
                run: Arc::new(move |city| {
                    let ride = run(city.clone());
                    Box::pin(async move { hexcab_e2e::grpc::over_grpc(&city, ride).await })
                }),
                ..scenario
            });
        }
        all.push(scenario);
    }
    all
}

fn over_rest() -> Vec<Scenario> {
    scenarios![
        City Services Local offers::a_trip_without_drivers_expires,
        Pickup Services Both ride::is_completed_and_paid,
        Pickup Services Local ride::works_for_a_grpc_driver_and_a_websocket_rider,
        Pickup Services Local sign_in::by_phone_is_enough_for_a_ride,
        Nothing Services Local sign_in::by_phone_works_for_the_imported_drivers_of_a_fleet,
        Pickup Spans Both trace::of_a_ride_contains_every_service,
        Pickup Metrics Local telemetry::emitted_metrics_are_documented,
        City Services Local bookings::start_at_their_time,
        Nothing Api Local bookings::can_be_cancelled_for_free_and_allow_another_trip,
        Nothing Api Local invalid_input::gets_a_clear_error,
        Nothing Api Local invalid_input::leaves_the_websocket_open,
        Nothing Api Local invalid_input::cannot_access_the_trips_of_others,
        Nothing Services Local grpc::every_service_can_be_listed_and_refuses_strangers,
        Nothing Services Embedded transports::have_the_same_fields_and_errors,
        Pickup Services Embedded transports::show_the_same_ride_and_share_idempotency_keys,
        Pickup Services Embedded transports::let_an_api_key_order_and_watch_for_a_caller,
        Pickup Services Local events::of_a_ride_reach_an_ordinary_consumer_as_documented,
        Pickup Metrics Local trace::has_reads_and_writes_of_the_position_store,
        City Services Local api::examples_return_the_documented_results,
        Pickup Services Local readme::commands_complete_a_ride_and_book_another,
        City Launcher Local tutorial::takes_a_ride_through_a_retry_and_two_crashes,
        Pickup Services Local clients::in_other_languages_complete_a_ride,
        Pickup Launcher Local notifications::reach_a_sleeping_driver_and_another_system,
        Pickup Services Embedded console::shows_drivers_and_explains_a_trip,
        Pickup Services Embedded apps::takes_a_new_driver_through_a_ride,
        Pickup Services Embedded apps::shows_a_rider_their_ride,
        Pickup Services Embedded apps::works_through_a_dead_spot,
        Pickup Api Local offers::a_declined_offer_goes_to_another_driver,
        City Api Local offers::an_ignored_offer_expires_and_another_follows,
        Pickup Api Local offers::only_the_driver_with_the_offer_can_accept_it,
        Pickup Services Local cancellations::during_an_offer_are_free,
        Pickup Api Local cancellations::by_the_driver_start_another_search,
        City Services Local cancellations::after_the_free_time_cost_a_fee,
        Pickup Api Local cancellations::by_an_operator_start_another_search,
        Pickup Services Local dispatcher::books_a_ride_for_a_caller_and_chooses_its_driver,
        Pickup Services Local morning::a_hotel_gets_three_cabs_at_once,
        Pickup Services Local morning::an_open_order_gets_a_destination_and_a_toll,
        Pickup Services Local morning::a_ride_from_the_street_is_paid_at_the_terminal,
        City Services Local cancellations::after_a_no_show_cost_a_fee,
        City Services Embedded positions::that_are_missing_waive_the_fee_of_a_no_show,
        City Services Embedded dead_spots::change_no_price_of_a_street_hail_without_an_alert,
        City Services Embedded dead_spots::change_no_price_of_an_order_without_an_alert,
        City Processes Embedded dead_spots::raise_their_alert_after_an_outage_of_notification,
        City Processes Both positions::of_a_bad_phone_give_the_distance_after_crashes,
        City Launcher Embedded evening::has_series_promises_links_and_an_sos,
        Pickup Metrics Local exchanges::give_a_trip_to_a_nearer_driver,
        Pickup Services Local payments::declined_release_the_driver,
        City Services Local payments::include_the_waiting_fee,
        Pickup Services Local payments::in_cash_leave_the_driver_in_debt,
        Pickup Services Local payments::are_followed_by_tips_refunds_and_payouts,
        Pickup Services Local cards::of_riders_pay_for_their_rides,
        Pickup Services Embedded customers::get_an_invoice_and_pay_it_by_transfer,
        Pickup Services Embedded payments::that_an_owner_enters_are_posted_once,
        Pickup Services Embedded edits::keep_the_trip_and_its_driver_and_change_who_pays,
        Pickup Services Embedded edits::use_a_voucher_once_and_give_it_back,
        Pickup Services Embedded edits::keep_an_agreed_price_which_the_audit_log_records,
        Pickup Services Embedded edits::of_several_bookings_are_made_once_and_a_refusal_stops_no_other,
        // These start their own cities, so they are skipped if the tests run against an existing
        // one.
        OwnCity Metrics Embedded suggestions::are_followed_or_dismissed,
        OwnCity Launcher Embedded degraded::without_a_street_graph_prices_use_the_speed_profile,
        OwnCity Metrics Embedded experiments::are_explained_logged_and_analysed,
        OwnCity Launcher Embedded backups::bring_back_a_city_whose_machine_was_lost,
        OwnCity Launcher Embedded archiving::restores_a_point_in_time_and_finds_the_lost_payment,
        OwnCity Launcher Embedded cards::that_need_a_confirmation_do_not_lose_a_booked_ride,
        OwnCity Launcher Embedded cells::serve_a_travelling_rider_with_one_account,
        OwnCity Launcher Embedded city_list::adds_a_city_without_a_restart,
        OwnCity Launcher Embedded cost::of_an_idle_minute_and_a_ride_does_not_grow,
        OwnCity Launcher Embedded console::shows_engineers_a_rush_hour_and_the_manual,
        OwnCity Launcher Embedded large_fleet::is_shared_among_gateways_and_simulators,
        OwnCity Month Embedded month::of_a_clinic_a_hotel_and_a_school,
        City TwoReplicas Local crashes::of_each_replica_only_delay_rides,
        City Processes Both stores::a_crash_of_the_broker_only_delays_a_ride,
        City Processes Local stores::a_crash_of_the_database_only_delays_a_ride,
        City SingleReplicas Local degraded::without_a_collector_everything_works,
        City SingleReplicas Local degraded::without_trip_prices_and_positions_work,
        City SingleReplicas Local degraded::without_dispatch_requests_are_accepted_and_wait,
        City SingleReplicas Local degraded::without_location_the_map_is_unavailable,
        City SingleReplicas Local degraded::without_pricing_existing_quotes_are_valid,
        City SingleReplicas Local degraded::without_payment_rides_continue_and_are_paid_later,
        City SingleReplicas Local degraded::without_the_processor_rides_continue_and_are_paid_later,
        City SingleReplicas Local degraded::without_identity_access_tokens_are_valid,
        City SingleReplicas Local degraded::without_the_gateway_nothing_is_lost,
        City SingleReplicas Both degraded::stores::without_kafka_commands_work_and_events_follow_later,
        City SingleReplicas Embedded degraded::stores::without_postgres_only_positions_work,
        City Launcher Embedded degraded::stores::without_the_database_of_trip_prices_and_positions_work,
        City Launcher Embedded degraded::stores::without_the_database_of_pricing_existing_quotes_are_valid,
        City Launcher Embedded degraded::stores::without_the_database_of_payment_rides_are_paid_later,
        City Launcher Embedded degraded::stores::without_the_database_of_identity_access_tokens_are_valid,
        City PositionStore Local degraded::stores::without_the_position_store_everything_works,
        City Launcher Embedded restarts::of_every_service_fail_no_call,
        City TwoReplicas Local restarts::of_every_replica_fail_no_repeated_call,
        City OldRelease Embedded upgrades::from_an_older_release_fail_no_call,
        City Services Both invariants::hold_after_all_scenarios,
        City Prometheus Local dashboards::show_data_in_every_panel,
    ]
}

mod invariants {
    pub async fn hold_after_all_scenarios(city: std::sync::Arc<hexcab_e2e::City>) {
        city.verify().await;
    }
}

const AT_ONCE: usize = 4;

fn main() {
    let mut arguments = Arguments::from_args();
    arguments.test_threads = Some(arguments.test_threads.unwrap_or(AT_ONCE).min(AT_ONCE));
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .expect("a runtime");
    let runtime: &'static tokio::runtime::Runtime = Box::leak(Box::new(runtime));
    let locks: &'static Locks = Box::leak(Box::default());
    static CITY: OnceLock<Arc<City>> = OnceLock::new();
    let city = || {
        CITY.get_or_init(|| runtime.block_on(async { Arc::new(City::start().await) }))
            .clone()
    };

    let scenarios = all()
        .into_iter()
        .filter(|scenario| scenario.requirement.is_possible() && scenario.stacks.include_this());
    let trials = scenarios.map(|scenario| {
        let Scenario {
            name,
            exclusive,
            requirement,
            run,
            ..
        } = scenario;
        let missing = requirement.missing();
        if let Some(missing) = &missing {
            eprintln!("skipped: {name} {missing}");
        }
        let trial = Trial::test(name.clone(), move || {
            let scenario = run_exclusively(locks, exclusive, &name, run, city());
            catch_panic(|| runtime.block_on(scenario))
        });
        trial.with_ignored_flag(missing.is_some())
    });
    let conclusion = libtest_mimic::run(&arguments, trials.collect());
    let stopped = match CITY.get() {
        Some(city) => catch_panic(|| runtime.block_on(city.stop())),
        None => Ok(()),
    };
    if let Err(failed) = &stopped {
        eprintln!("the city did not stop properly: {:?}", failed.message());
    }
    let code = i32::from(conclusion.has_failed() || stopped.is_err());
    std::process::exit(code);
}

/// Runs a scenario while it holds the locks of what it cannot share.
async fn run_exclusively(
    locks: &Locks,
    exclusive: Exclusive,
    name: &str,
    run: Run,
    city: Arc<City>,
) {
    match exclusive {
        // It leaves no fault in the shared city, where another scenario may need its own.
        Exclusive::OwnCity => run_and_print_time(name, run, city).await,
        Exclusive::Nothing => {
            let _shared = locks.city.read().await;
            run_and_remove_faults(name, run, city).await;
        }
        Exclusive::Pickup => {
            let _pickup = locks.pickup.lock().await;
            let _shared = locks.city.read().await;
            run_and_remove_faults(name, run, city).await;
        }
        Exclusive::City => {
            let _whole = locks.city.write().await;
            run_and_remove_faults(name, run, city).await;
        }
    }
}

/// If the scenario fails, starts everything that it has stopped, so that the others can run.
async fn run_and_remove_faults(name: &str, run: Run, city: Arc<City>) {
    let scenario = run_and_print_time(name, run, city.clone());
    if let Err(panic) = AssertUnwindSafe(scenario).catch_unwind().await {
        city.remove_faults().await;
        std::panic::resume_unwind(panic);
    }
}

async fn run_and_print_time(name: &str, run: Run, city: Arc<City>) {
    let began = Instant::now();
    let result = AssertUnwindSafe(run(city)).catch_unwind().await;
    eprintln!("{name} took {} s", began.elapsed().as_secs());
    if let Err(panic) = result {
        std::panic::resume_unwind(panic);
    }
}

fn catch_panic(work: impl FnOnce()) -> Result<(), Failed> {
    std::panic::catch_unwind(AssertUnwindSafe(work)).map_err(|panic| {
        let text = panic.downcast_ref::<String>().cloned();
        text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()))
            .unwrap_or_default()
            .into()
    })
}

const PICKUP: LatLon = CIVIC_CENTER;
const DROPOFF: LatLon = FERRY_BUILDING;

struct OfferedTrip {
    rider: Rider,
    driver: Driver,
    trip: String,
    offer: Value,
}

/// Requests a trip with a driver at the pickup, and waits for the offer.
async fn offered_trip(city: &City) -> OfferedTrip {
    offered_trip_with_driver_at(city, PICKUP).await
}

/// Requests a trip with a driver at this position, and waits for the offer.
async fn offered_trip_with_driver_at(city: &City, position: LatLon) -> OfferedTrip {
    let driver = Driver::new(city, position).await;
    let rider = Rider::new(&city.api).await;
    let trip = rider.request(PICKUP, DROPOFF).await;
    let offer = driver.wait_for_offer(&trip).await;
    OfferedTrip {
        rider,
        driver,
        trip,
        offer,
    }
}

/// A trip whose driver has accepted the offer and is on the way to the pickup.
async fn accepted_trip(city: &City) -> OfferedTrip {
    let ride = offered_trip(city).await;
    ride.driver.accept(&ride.trip, &ride.offer).await.ok();
    ride
}

impl OfferedTrip {
    /// Waits for the receipt of a paid trip.
    async fn receipt_number(&self) -> String {
        let rider = &self.rider;
        let path = format!("/v1/trips/{}/receipt", self.trip);
        hexcab_e2e::eventually("the receipt is issued", || async {
            let receipt = rider.api.get(&rider.token, &path).await.body;
            receipt["number"].as_str().map(str::to_owned)
        })
        .await
    }

    /// Completes an accepted trip and waits for its payment. Returns the trip as it was on the way
    /// to the pickup.
    async fn finish(&self, city: &City) -> Value {
        let trip = self.rider.wait_for_state(&self.trip, "EN_ROUTE").await;
        self.driver
            .drive(&self.trip, &start_code(&trip), PICKUP, DROPOFF)
            .await;
        wait_for_payment(city, &self.trip, IntentState::Captured).await;
        trip
    }
}

/// The start code, which only the rider sees.
fn start_code(trip: &Value) -> String {
    trip["start_code"]
        .as_str()
        .expect("the rider sees the code")
        .to_owned()
}

/// The time limit of a call to a service. The gateway of the tests' city has the same one.
const CALL_TIMEOUT: Duration = Duration::from_secs(60);

/// A connection to a service, with the token that services and operators' tools have.
fn service_channel(city: &City, service: &str) -> Channel {
    let config = ClientConfig {
        service_token: Some(hexcab_chassis::Secret::new(city.service_token())),
        ..ClientConfig::default().with_timeout(CALL_TIMEOUT)
    };
    channel(city.service(service), &config).expect("a channel")
}

/// The payment intent of a trip, or `None` if the payment service does not respond or has none.
async fn payment_intent(city: &City, trip: &str) -> Option<Intent> {
    let channel = service_channel(city, "payment");
    let request = GetIntentRequest {
        trip: format!("trips/{trip}"),
    };
    PaymentServiceClient::new(channel)
        .get_intent(request)
        .await
        .ok()?
        .into_inner()
        .intent
}

async fn wait_for_payment(city: &City, trip: &str, state: IntentState) -> Intent {
    let expected = format!("the payment of trip {trip} is {state:?}");
    hexcab_e2e::eventually(&expected, || async {
        let intent = payment_intent(city, trip).await;
        intent.filter(|intent| intent.state() == state)
    })
    .await
}
