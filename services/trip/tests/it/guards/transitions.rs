//! Constraints of transitions: bookings, deadlines, causes and amounts.

use super::*;

/// The change happens exactly at the deadline, which is too early.
/// The last instant at which nothing has timed out. An absent driver can lose a trip before `due_at`.
const ON_TIME: &str = "updated_at = CASE state WHEN 'EN_ROUTE' THEN accepted_at + interval '2 minutes' ELSE due_at END";
const NO_DRIVER: &str = "driver = NULL, accepted_epoch = NULL, accepted_at = NULL, stalls_at = NULL, exchange_until = NULL";
const NOT_ARRIVED: &str = "arrived_at = NULL, no_show_from = NULL";

fn exclude_driver(n: u128, offer_number: i32, reason: &str) -> String {
    format!(
        "excluded_drivers = excluded_drivers || '{}'::uuid, excluded_epochs = excluded_epochs || {offer_number}, \
         excluded_reasons = excluded_reasons || '{reason}'::text",
        driver(n)
    )
}

fn cancelled(by: &str, charge: i64, due: i64) -> String {
    let operator = if by == "OPERATOR" {
        ", cancel_operator = gen_random_uuid(), cancel_note = 'x'"
    } else {
        ""
    };
    format!(
        "state = 'CANCELLED', cancelled_by = '{by}'{operator}, ended_at = now(), charge_minor = {charge}, driver_due_minor = {due}"
    )
}

/// A trip of rider 1 with driver 1, after this many of the steps accept, arrive and start.
async fn on_the_way(store: &Store, steps: usize) -> TripId {
    let trip = store.offered(1).await.id;
    let commands = [
        accept(driver(1), 1),
        arrive(driver(1)),
        start_ride(driver(1)),
    ];
    store
        .execute_all(trip, commands.into_iter().take(steps))
        .await;
    trip
}

#[tokio::test]
async fn i4_i9_a_deadline_is_refused_before_it_has_passed() {
    let expired = format!("state = 'EXPIRED', {ENDED}");
    let searched_on = format!(
        "state = 'REQUESTED', {NO_OFFER}, {}",
        exclude_driver(1, 1, "TIMED_OUT")
    );
    let stalled = format!(
        "state = 'REQUESTED', {NO_DRIVER}, {}",
        exclude_driver(1, 1, "STALLED")
    );
    let store = Store::new().await;
    for (state, event, set) in [
        (
            "SCHEDULED",
            "TripActivated",
            "state = 'REQUESTED'".to_owned(),
        ),
        ("REQUESTED", "TripExpired", expired),
        ("OFFERED", "OfferExpired", searched_on),
        ("EN_ROUTE", "TripReleased", stalled.clone()),
        (
            "ARRIVED",
            "TripReleased",
            format!("{stalled}, {NOT_ARRIVED}"),
        ),
    ] {
        remove_trips(&store).await;
        let trip = match state {
            "SCHEDULED" => store.book(1, 3600).await.id,
            "REQUESTED" => store.request(1).await.id,
            "OFFERED" => store.offered(1).await.id,
            "ARRIVED" => on_the_way(&store, 2).await,
            _ => on_the_way(&store, 1).await,
        };
        let version = store.trips.get(trip).await.unwrap().version + 1;
        let early = change_trip(trip, version, event, &format!("{set}, {ON_TIME}"));
        assert_guarded_by(&store, ON_UPDATE, "trips_deadline_has_passed", &early).await;
        // After the deadline this constraint allows the change.
        let late = change_trip(trip, version, event, &format!("{set}, {LATE}"));
        run(&store, &late)
            .await
            .unwrap_or_else(|error| panic!("{state}: {error:?}"));
    }
}

#[tokio::test]
async fn a_no_show_is_refused_before_the_driver_has_waited() {
    let store = Store::new().await;
    let trip = on_the_way(&store, 2).await;
    let early = "updated_at = no_show_from - interval '1 microsecond'";
    let sql = change_trip(
        trip,
        5,
        "TripCancelled",
        &format!("{}, {early}", cancelled("NO_SHOW", 500, 375)),
    );
    assert_guarded_by(&store, ON_UPDATE, "trips_no_show_after_waiting", &sql).await;
}

#[tokio::test]
async fn i3_a_transition_needs_its_own_cause() {
    let stalled = format!(
        "state = 'REQUESTED', {NO_DRIVER}, {NOT_ARRIVED}, started_at = NULL, waiting_fee_minor = NULL, {}, \
         updated_at = stalls_at + interval '1 hour'",
        exclude_driver(1, 1, "STALLED")
    );
    let declined = format!(
        "state = 'REQUESTED', {NO_OFFER}, {}",
        exclude_driver(1, 1, "RELEASED")
    );
    // How many steps driver 1 has made (`None` if there is no driver), and a change that is not
    // allowed then.
    let cases: [(Option<usize>, &str, String); 7] = [
        (
            Some(3),
            "TripCancelled",
            cancelled("RIDER_CHANGED_MIND", 0, 0),
        ),
        (
            Some(3),
            "TripCancelled",
            cancelled("PAYMENT_DECLINED", 0, 0),
        ),
        (Some(3), "TripCancelled", cancelled("NO_SHOW", 500, 375)),
        (Some(1), "TripCancelled", cancelled("NO_SHOW", 500, 375)),
        (None, "TripCancelled", cancelled("RIDER_BUSY", 0, 0)),
        (Some(3), "TripReleased", stalled),
        (Some(0), "OfferDeclined", declined),
    ];
    let store = Store::new().await;
    for (steps, event, set) in cases {
        remove_trips(&store).await;
        let trip = match steps {
            Some(steps) => on_the_way(&store, steps).await,
            None => store.request(1).await.id,
        };
        let version = store.trips.get(trip).await.unwrap().version + 1;
        let sql = change_trip(trip, version, event, &set);
        assert_guarded_by(&store, ON_UPDATE, "trips_transition_is_known", &sql).await;
    }
}

#[tokio::test]
async fn i3_an_operator_can_cancel_in_every_active_state() {
    let forced = cancelled("OPERATOR", 0, 0);
    let store = Store::new().await;
    for steps in 0..=3 {
        remove_trips(&store).await;
        let trip = on_the_way(&store, steps).await;
        let version = store.trips.get(trip).await.unwrap().version + 1;
        let set = format!("{forced}, {NO_OFFER}");
        run(&store, &change_trip(trip, version, "TripCancelled", &set))
            .await
            .unwrap();
    }
    remove_trips(&store).await;
    for trip in [store.request(1).await.id, store.book(1, 3600).await.id] {
        run(&store, &change_trip(trip, 2, "TripCancelled", &forced))
            .await
            .unwrap();
    }
}

#[tokio::test]
async fn the_charge_must_match_how_the_trip_ended() {
    let completed = |charge: i64, due: i64| {
        format!(
            "state = 'COMPLETED', ended_at = now(), charge_minor = {charge}, driver_due_minor = {due}"
        )
    };
    let cases = [
        (3, "TripCompleted", completed(1841, 1120)),
        (3, "TripCompleted", completed(1840, 1119)),
        (1, "TripCancelled", cancelled("RIDER_CHANGED_MIND", 499, 0)),
        (
            1,
            "TripCancelled",
            cancelled("RIDER_CHANGED_MIND", 500, 501),
        ),
        (1, "TripCancelled", cancelled("PAYMENT_DECLINED", 500, 0)),
        (3, "TripCancelled", cancelled("OPERATOR", 500, 0)),
    ];
    let store = Store::new().await;
    for (steps, event, set) in cases {
        remove_trips(&store).await;
        let trip = on_the_way(&store, steps).await;
        let version = store.trips.get(trip).await.unwrap().version + 1;
        let sql = change_trip(trip, version, event, &set);
        assert_guarded_by(&store, Guard::Check, "trips_charge_follows_the_end", &sql).await;
    }
}

#[tokio::test]
async fn only_cash_is_rounded_and_a_trip_by_card_is_not_paid_in_the_car() {
    let store = Store::new().await;
    let trip = on_the_way(&store, 3).await;
    let completed = |set: &str| {
        let set = format!("state = 'COMPLETED', ended_at = now(), driver_due_minor = 1120, {set}");
        change_trip(trip, 6, "TripCompleted", &set)
    };
    let rounded = completed("charge_minor = 1850, rounding_minor = 10");
    assert_guarded_by(&store, Guard::Check, "trips_additions_at_the_end", &rounded).await;
    let in_cash = completed("charge_minor = 1840, payment_method = 'CASH'");
    assert_guarded_by(&store, ON_ORDER, "trips_order_is_fixed", &in_cash).await;
    let toll_kept = completed("charge_minor = 1940, extras = '[]', extras_minor = 100");
    assert_guarded_by(
        &store,
        Guard::Check,
        "trips_charge_follows_the_end",
        &toll_kept,
    )
    .await;
}

#[tokio::test]
async fn a_metered_trip_ends_with_the_amount_of_the_taximeter() {
    let store = Store::new().await;
    let new = crate::metered::metered_trip(1);
    let trip = store.trips.create(key(), new).await.unwrap().id;
    let ride = [
        offer_to(driver(1)),
        accept(driver(1), 1),
        start_ride(driver(1)),
    ];
    store.execute_all(trip, ride).await;
    let unmetered =
        "state = 'COMPLETED', ended_at = now(), charge_minor = 1840, driver_due_minor = 1120";
    let sql = change_trip(trip, 5, "TripCompleted", unmetered);
    assert_guarded_by(&store, Guard::Check, "trips_metered_at_the_end", &sql).await;
}

#[tokio::test]
async fn the_waiting_fee_cannot_change_after_the_start() {
    let store = Store::new().await;
    let trip = on_the_way(&store, 3).await;
    let dearer = "state = 'COMPLETED', ended_at = now(), waiting_fee_minor = 100, charge_minor = 1940, driver_due_minor = 1195";
    let sql = change_trip(trip, 6, "TripCompleted", dearer);
    assert_guarded_by(&store, ON_UPDATE, "trips_waiting_fee_of_the_start", &sql).await;
}

#[tokio::test]
async fn a_transition_sets_its_times_and_amounts() {
    let cases = [
        (
            1,
            "DriverArrived",
            "state = 'ARRIVED', arrived_at = now()",
            "trips_arrived_once_there",
        ),
        (
            2,
            "TripStarted",
            "state = 'IN_PROGRESS', started_at = now()",
            "trips_started_once_in_the_car",
        ),
    ];
    let store = Store::new().await;
    for (steps, event, set, name) in cases {
        remove_trips(&store).await;
        let trip = on_the_way(&store, steps).await;
        let version = store.trips.get(trip).await.unwrap().version + 1;
        assert_guarded_by(
            &store,
            Guard::Check,
            name,
            &change_trip(trip, version, event, set),
        )
        .await;
    }
}

#[tokio::test]
async fn the_drivers_deadlines_change_only_with_the_state() {
    let store = Store::new().await;
    for (steps, event, longer) in [
        (
            1,
            "DriverArrived",
            "state = 'ARRIVED', arrived_at = now(), no_show_from = now(), exchange_until = exchange_until + interval '1 hour'",
        ),
        (
            3,
            "TripCompleted",
            "state = 'COMPLETED', ended_at = now(), charge_minor = 1840, driver_due_minor = 1120, stalls_at = stalls_at + interval '1 hour'",
        ),
    ] {
        remove_trips(&store).await;
        let trip = on_the_way(&store, steps).await;
        let version = store.trips.get(trip).await.unwrap().version + 1;
        let sql = change_trip(trip, version, event, longer);
        assert_guarded_by(&store, ON_UPDATE, "trips_driver_is_who_accepted", &sql).await;
    }
}

#[tokio::test]
async fn i8_an_exclusion_cannot_be_changed() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    store.execute_all(trip, [decline(driver(1), 1)]).await;
    for rewritten in [
        "excluded_reasons = '{TIMED_OUT}'",
        "excluded_epochs = '{2}'",
    ] {
        let sql = change_trip(trip, 4, "OfferMade", &format!("{}, {rewritten}", offer(2)));
        assert_guarded_by(&store, ON_UPDATE, "trips_asked_in_vain_is_excluded", &sql).await;
    }
    let trip = store.offered(2).await.id;
    let other_epoch = format!(
        "state = 'REQUESTED', {NO_OFFER}, {}",
        exclude_driver(2, 7, "DECLINED")
    );
    let sql = change_trip(trip, 3, "OfferDeclined", &other_epoch);
    assert_guarded_by(&store, ON_UPDATE, "trips_asked_in_vain_is_excluded", &sql).await;
}

#[tokio::test]
async fn a_booked_trip_needs_a_time_and_a_payment_method_must_be_known() {
    let text = |text: &str| format!("'{text}'");
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    for (changed, name) in [
        (
            vec![
                ("state", text("SCHEDULED")),
                ("last_event", text("TripScheduled")),
            ],
            "trips_scheduled_for_a_time",
        ),
        (
            vec![("payment_method", text("SHELLS"))],
            "trips_payment_method_is_known",
        ),
    ] {
        let sql = copy_trip(trip, new_trip_id(), &changed);
        let sql = if name == "trips_scheduled_for_a_time" {
            sql.replace("'TripRequested', now()", "'TripScheduled', now()")
        } else {
            sql
        };
        assert_guarded_by(&store, Guard::Check, name, &sql).await;
    }
}

#[tokio::test]
async fn the_pickup_time_and_payment_method_cannot_be_changed() {
    let store = Store::new().await;
    let trip = store.book(1, 3600).await.id;
    for changed in [
        "pickup_time = pickup_time + interval '1 hour'",
        "activates_at = activates_at + interval '1 minute'",
        "payment_method = 'CASH'",
        "card = gen_random_uuid()",
        "note = 'x'",
        "booked_by = gen_random_uuid()",
        "needs = '{pets}'",
        "series = gen_random_uuid()",
        "waiting_free_s = 3600",
        "waiting_paid_after_s = 0",
        "waiting_minute_minor = 900",
        "journey = '{}'",
        "places = '{}'",
        "passenger = '{}'",
        "starts_without_code = true",
        "is_street_ride = true",
        "meter_by_way = true",
    ] {
        let sql = change_trip(
            trip,
            2,
            "TripActivated",
            &format!("state = 'REQUESTED', {LATE}, {changed}"),
        );
        assert_guarded_by(&store, ON_ORDER, "trips_order_is_fixed", &sql).await;
    }
}
