//! End-to-end scenarios that use the public APIs of a running city, whose services are separate
//! processes.
//!
//! Most scenarios share one city. It is started as a user would start it, or is already running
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
mod caller_orders;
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
mod harness;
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
mod replicas;
mod restarts;
mod ride;
mod samples;
mod settlements;
mod sign_in;
mod stops;
mod stores;
mod stories;
mod suggestions;
mod telemetry;
mod trace;
mod transports;
mod tutorial;
mod upgrades;
mod websocket;

use std::{sync::Arc, time::Duration};

use hexcab_chassis::client::{Channel, ClientConfig, channel};
use hexcab_e2e::{CIVIC_CENTER, City, Driver, FERRY_BUILDING, LatLon, Requirement, Rider};
use hexcab_proto::payment::v1::{
    GetIntentRequest, Intent, IntentState, payment_service_client::PaymentServiceClient,
};
use serde_json::Value;

use crate::harness::{Exclusive, Run, Scenario, Stacks};

macro_rules! scenarios {
    ($($exclusive:ident $requirement:ident $(+ $further:ident)? $stacks:ident $($name:ident)::+),+ $(,)?) => {
        vec![$(Scenario {
            name: stringify!($($name)::+).replace(' ', ""),
            requirements: &[Requirement::$requirement $(, Requirement::$further)?],
            run: Run::InSharedCity(
                Exclusive::$exclusive,
                Stacks::$stacks,
                Arc::new(|city| Box::pin($($name)::+(city))),
            ),
        }),+]
    };
}

macro_rules! with_own_city {
    ($run:path; $($requirement:ident $($name:ident)::+),+ $(,)?) => {
        vec![$(Scenario {
            name: stringify!($($name)::+).replace(' ', ""),
            requirements: &[Requirement::$requirement],
            run: $run(|| Box::pin($($name)::+())),
        }),+]
    };
}

/// The scenarios whose names begin so run a second time, over gRPC. A public RPC calls the handler
/// of its REST route, so a scenario is here only for a call or field that the others lack.
const RIDES: [&str; 11] = [
    "ride::is_",
    "sign_in::by_phone_is_",
    "offers::a_declined_",
    "offers::only_",
    "cancellations::after_",
    "bookings::can_",
    "invalid_input::cannot_",
    "dispatcher::",
    "payments::in_cash_",
    "payments::are_",
    "cards::of_",
];

fn main() {
    let mut all = Vec::new();
    for scenario in in_the_shared_city() {
        all.extend(over_grpc(&scenario));
        all.push(scenario);
    }
    all.extend(in_their_own_cities());
    all.extend(alone());
    harness::main(all);
}

fn over_grpc(scenario: &Scenario) -> Option<Scenario> {
    let Run::InSharedCity(exclusive, _, steps) = scenario.run.clone() else {
        return None;
    };
    let steps: harness::Steps = Arc::new(move |city| {
        let ride = steps(city.clone());
        Box::pin(async move { hexcab_e2e::grpc::over_grpc(&city, ride).await })
    });
    let is_ride = RIDES.iter().any(|name| scenario.name.starts_with(name));
    is_ride.then(|| Scenario {
        name: format!("over_grpc::{}", scenario.name),
        requirements: scenario.requirements,
        run: Run::InSharedCity(exclusive, Stacks::Embedded, steps),
    })
}

fn in_the_shared_city() -> Vec<Scenario> {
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
        City Launcher Local tutorial::takes_a_ride_through_a_retry_and_three_crashes,
        Pickup Services Local clients::in_other_languages_complete_a_ride,
        Pickup Launcher Local notifications::reach_a_sleeping_driver_and_another_system,
        Pickup Services Browser console::shows_drivers_and_explains_a_trip,
        Pickup Services Browser apps::takes_a_new_driver_through_a_ride,
        Pickup Services Browser apps::shows_a_rider_their_ride,
        Pickup Services Browser apps::works_through_a_dead_spot,
        Pickup Services Browser apps::guides_a_driver_past_a_wrong_turn,
        Pickup Api Local offers::a_declined_offer_goes_to_another_driver,
        City Api Local offers::an_ignored_offer_expires_and_another_follows,
        Pickup Api Local offers::only_the_driver_with_the_offer_can_accept_it,
        Pickup Services Local cancellations::during_an_offer_are_free,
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
        City Launcher Embedded dead_spots::that_may_be_a_slow_clock_raise_an_alert,
        City Processes Both positions::of_a_bad_phone_give_the_distance_after_crashes,
        City Launcher Embedded evening::has_series_promises_links_and_an_sos,
        Pickup Metrics Local exchanges::give_a_trip_to_a_nearer_driver,
        City Services Local payments::include_the_waiting_fee,
        City Services Embedded stops::charge_the_waiting_that_they_have_announced,
        Pickup Services Local payments::in_cash_leave_the_driver_in_debt,
        Pickup Services Local payments::are_followed_by_tips_refunds_and_payouts,
        Pickup Services Local cards::of_riders_pay_for_their_rides,
        Pickup Services Embedded customers::get_an_invoice_and_pay_it_by_transfer,
        Pickup Services Embedded payments::that_an_owner_enters_are_posted_once,
        Pickup Services Embedded edits::keep_the_trip_and_its_driver_and_change_who_pays,
        Pickup Services Embedded edits::change_the_way_to_pay_and_the_pickup_with_the_car_at_the_door,
        Pickup Services Embedded settlements::turn_unpaid_cash_into_a_debt_that_the_office_can_correct,
        Pickup Services Embedded settlements::record_a_ride_whose_trip_was_ended,
        Pickup Services Embedded edits::are_closed_to_a_key_that_has_only_its_own_orders,
        Nothing Services Embedded caller_orders::of_a_key_bill_only_its_customers_and_rename_nobody,
        Nothing Services Embedded caller_orders::of_a_key_never_fall_back_to_a_card,
        Nothing Services Embedded caller_orders::that_replace_a_trip_inherit_what_they_do_not_name,
        Nothing Services Embedded edits::leave_a_retried_move_its_first_result,
        Pickup Services Embedded edits::use_a_voucher_once_and_give_it_back,
        Pickup Services Embedded edits::keep_an_agreed_price_which_the_audit_log_records,
        Pickup Services Embedded edits::of_several_bookings_are_made_once_and_a_refusal_stops_no_other,
        City Launcher + PositionStore Local replicas::share_a_ride_and_take_over_from_each_other,
        City TwoReplicas Local crashes::of_each_replica_only_delay_rides,
        City Processes Local stores::a_crash_of_the_broker_only_delays_a_ride,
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
        City Launcher Embedded degraded::stores::while_kafka_hangs_a_rider_sees_the_end_of_the_ride,
        City SingleReplicas Embedded degraded::stores::without_postgres_only_positions_work,
        City Launcher Embedded degraded::stores::without_the_database_of_trip_prices_and_positions_work,
        City Launcher Embedded degraded::stores::without_the_database_of_pricing_existing_quotes_are_valid,
        City Launcher Embedded degraded::stores::without_the_database_of_payment_rides_are_paid_later,
        City Launcher Embedded degraded::stores::without_the_database_of_identity_access_tokens_are_valid,
        City PositionStore Local degraded::stores::without_the_position_store_everything_works,
        City Launcher Embedded stories::that_fail_say_why_and_undo_their_faults,
        City Launcher Embedded restarts::of_every_service_fail_no_call,
        City TwoReplicas Local restarts::of_every_replica_fail_no_repeated_call,
        City Services All invariants::hold_after_all_scenarios,
        City Prometheus Local dashboards::show_data_in_every_panel,
    ]
}

/// They are skipped if the tests run against an existing city. The longest come first.
fn in_their_own_cities() -> Vec<Scenario> {
    with_own_city![
        Run::InOwnCity;
        Launcher stories::of_the_tour_pass,
        Launcher cost::of_an_idle_minute_and_a_ride_does_not_grow,
        Launcher samples::of_every_release_open_and_finish_their_rides,
        Launcher large_fleet::is_shared_among_gateways_and_simulators,
        Launcher stories::find_broken_promises,
        Metrics suggestions::are_followed_or_dismissed,
        Launcher degraded::without_a_street_graph_prices_use_the_speed_profile,
        Metrics experiments::are_explained_logged_and_analysed,
        Launcher backups::bring_back_a_city_whose_machine_was_lost,
        Launcher archiving::restores_a_point_in_time_and_finds_the_lost_payment,
        Launcher cards::that_need_a_confirmation_do_not_lose_a_booked_ride,
        Launcher cells::serve_a_travelling_rider_with_one_account,
        Launcher city_list::adds_a_city_without_a_restart,
        Month month::of_a_clinic_a_hotel_and_a_school,
        OldRelease upgrades::with_trip_before_its_consumers_lose_nothing,
        OldRelease upgrades::with_trip_after_its_consumers_lose_nothing,
        OldRelease upgrades::of_all_services_at_once_lose_nothing,
    ]
}

fn alone() -> Vec<Scenario> {
    with_own_city![Run::Alone; Launcher console::shows_engineers_a_rush_hour_and_the_manual]
}

mod invariants {
    pub async fn hold_after_all_scenarios(city: std::sync::Arc<hexcab_e2e::City>) {
        city.verify().await;
    }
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
    /// Waits for the offer of a requested trip, and accepts it.
    async fn accept(rider: Rider, driver: Driver, trip: String) -> Self {
        let offer = driver.wait_for_offer(&trip).await;
        driver.accept(&trip, &offer).await.ok();
        Self {
            rider,
            driver,
            trip,
            offer,
        }
    }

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
