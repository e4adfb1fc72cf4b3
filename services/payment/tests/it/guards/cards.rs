//! Constraints for cards, the processor's pages and confirmations.

use hexcab_types::{Currency, Money};
use uuid::Uuid;

use super::{check, set};
use crate::{
    cards::VISA,
    rig::{RETURN_URL, Ride, Rig, request_key},
};

/// A rider with a card and a trip that it pays for. Returns the trip's intent.
async fn with_card() -> (Rig, Ride, Uuid) {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.add_card(ride.rider, VISA).await;
    rig.deliver(&ride.requested()).await;
    let intent = rig.intent(&ride).await.id.uuid();
    (rig, ride, intent)
}

#[tokio::test]
async fn a_card_belongs_to_one_rider_who_has_one_default() {
    let (rig, ..) = with_card().await;
    let columns =
        "id, rider, processor_id, brand, last4, expiry_month, expiry_year, return_url, is_default";
    let new = |rider: &str, processor_id: &str, last4: &str, is_default: bool| {
        format!(
            "INSERT INTO cards ({columns})
             SELECT gen_random_uuid(), {rider}, {processor_id}, brand, '{last4}', 1, 2040, '', {is_default} FROM cards"
        )
    };
    let update = |what: &str| format!("UPDATE cards SET {what}");
    check(
        &rig,
        &[
            (
                new("gen_random_uuid()", "'pm_2'", "4242", false),
                "cards_rider_fkey",
            ),
            (
                new("rider", "processor_id", "4242", false),
                "one_card_per_processor_method",
            ),
            (
                new("rider", "'pm_2'", "4242424242424242", false),
                "card_has_only_last_digits",
            ),
            (
                new("rider", "'pm_2'", "4242", true),
                "one_default_card_per_rider",
            ),
            (update("removed_at = now()"), "removed_card_is_no_default"),
            (update("detached_at = now()"), "detached_card_was_removed"),
            (
                "INSERT INTO cards SELECT * FROM cards".to_owned(),
                "cards_pkey",
            ),
            (
                "INSERT INTO customers SELECT * FROM customers".to_owned(),
                "one_customer_per_rider",
            ),
            (
                "UPDATE customers SET deleted_at = now(), processor_id = ''".to_owned(),
                "deleted_customer_was_erased",
            ),
            (
                "UPDATE customers SET deleted_at = now(), erased_at = now()".to_owned(),
                "deleted_customer_has_no_id",
            ),
        ],
    )
    .await;
}

#[tokio::test]
async fn a_trip_keeps_the_card_of_its_rider() {
    let (rig, _, intent) = with_card().await;
    let extra =
        "INSERT INTO extras (id, intent, kind, amount_minor, driver, state, created_at, card)";
    check(
        &rig,
        &[
            (set(intent, "card = NULL"), "intent_card_fixed"),
            (
                "INSERT INTO intents (id, trip, rider, method, state, currency, amount_minor, created_at, updated_at, card)
                 SELECT gen_random_uuid(), gen_random_uuid(), gen_random_uuid(), 'CARD', 'REQUIRES_HOLD', 'USD', 1, now(), now(), id
                 FROM cards"
                    .to_owned(),
                "intent_card_of_its_rider",
            ),
            (
                format!("{extra} VALUES (gen_random_uuid(), '{intent}', 'TIP', 1, gen_random_uuid(), 'AWAITED', now(), gen_random_uuid())"),
                "extras_card_fkey",
            ),
        ],
    )
    .await;
}

#[tokio::test]
async fn a_page_has_one_effect_and_a_debt_has_one_page() {
    let (rig, ride, _) = with_card().await;
    for _ in 0..2 {
        rig.checkout()
            .add_card(&request_key(), ride.rider, RETURN_URL)
            .await
            .unwrap();
    }
    let open = |what: &str| format!("UPDATE checkout_sessions SET {what} WHERE ended_at IS NULL");
    let new = |id: &str, rider: &str, processor_id: &str| {
        format!(
            "INSERT INTO checkout_sessions (id, rider, processor_id, url, return_url)
             SELECT {id}, {rider}, {processor_id}, '', '' FROM checkout_sessions WHERE ended_at IS NOT NULL"
        )
    };
    let paid = "currency = 'USD', amount_minor = 1, ended_at = now(), payment = 'pi_1'";
    check(
        &rig,
        &[
            (
                open("currency = 'USD', amount_minor = 1"),
                "one_open_debt_page",
            ),
            (
                open("currency = 'USD', amount_minor = 0"),
                "session_amount_positive",
            ),
            (open("currency = 'USD'"), "session_amount_has_currency"),
            (open("payment = 'pi_1'"), "session_paid_has_ended"),
            (open(paid), "one_session_per_payment"),
            (
                open("processor_id = 'cs_1'"),
                "one_session_per_processor_session",
            ),
            (new("id", "rider", "'cs_1'"), "checkout_sessions_pkey"),
            (
                new("gen_random_uuid()", "rider", "'cs_1'"),
                "checkout_sessions_id_fkey",
            ),
        ],
    )
    .await;
    let request =
        "INSERT INTO requests VALUES ('00000000-0000-0000-0000-000000000001', sha256('x'), now())";
    let request = sqlx::query(request).execute(rig.pg.pool()).await;
    request.unwrap();
    let stranger = new(
        "'00000000-0000-0000-0000-000000000001'",
        "gen_random_uuid()",
        "'cs_1'",
    );
    check(&rig, &[(stranger, "checkout_sessions_rider_fkey")]).await;
}

#[tokio::test]
async fn a_hold_is_confirmed_at_most_once() {
    let (rig, _, intent) = with_card().await;
    let new = |intent: Uuid| format!("INSERT INTO confirmations VALUES ('{intent}', '', now())");
    let first = sqlx::query(sqlx::AssertSqlSafe(new(intent)));
    first.execute(rig.pg.pool()).await.unwrap();
    check(
        &rig,
        &[
            (new(intent), "one_confirmation_per_intent"),
            (new(Uuid::now_v7()), "confirmations_intent_fkey"),
        ],
    )
    .await;
}

#[tokio::test]
async fn a_tip_is_confirmed_at_most_once() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let amount = Money::new(200, Currency::Usd);
    let key = request_key();
    let tip = rig
        .intents
        .tip(&key, ride.trip, ride.rider, amount)
        .await
        .unwrap()
        .id
        .uuid();
    let new = |tip: Uuid| format!("INSERT INTO charge_confirmations VALUES ('{tip}', '', now())");
    let first = sqlx::query(sqlx::AssertSqlSafe(new(tip)));
    first.execute(rig.pg.pool()).await.unwrap();
    check(
        &rig,
        &[
            (new(tip), "one_confirmation_per_charge"),
            (new(Uuid::now_v7()), "charge_confirmations_extra_fkey"),
        ],
    )
    .await;
}
