//! Riders add, choose and remove cards, and pay for trips with them.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use hexcab_bus::Incoming;
use hexcab_payment::{
    cards::checkout::CheckoutError, config::ProcessorConfig, database::RequestError,
    intents::domain::State, processor::http::HttpProcessor,
};
use hexcab_testkit::eventually;
use hexcab_types::{CardId, Currency, Money, RiderId};
use serde_json::json;
use uuid::Uuid;

use crate::rig::{RETURN_URL, Ride, Rig, TIMEOUT_MS, request_key, submit, with_trip};

pub const VISA: &str = "4242424242424242";
const MASTERCARD: &str = "5555555555554444";
/// After this time the service lists the cards that it knows, without one that was just entered.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(3);

/// Lists the cards of a rider who has just entered their first one. An empty list is requested
/// again only if the service may have stopped waiting for the processor.
pub async fn list_first_card<T>(list: impl AsyncFn() -> Vec<T>) -> Vec<T> {
    eventually(|| async {
        let began = Instant::now();
        let cards = list().await;
        let has_timed_out = cards.is_empty() && began.elapsed() >= REFRESH_TIMEOUT;
        (!has_timed_out).then_some(cards)
    })
    .await
}

/// Returns what each payment of a trip was charged to, as Stripe's test payment method.
async fn charged_to(rig: &Rig, ride: &Ride) -> Vec<String> {
    sqlx::query_scalar(
        "SELECT coalesce(m.test_card, p.payment_method) FROM payment_intents p LEFT JOIN payment_methods m ON m.id = p.payment_method
         WHERE p.metadata->>'trip' = $1 ORDER BY p.seq",
    )
    .bind(ride.trip.to_string())
    .fetch_all(rig.sandbox.pg.pool())
    .await
    .unwrap()
}

fn new_rider() -> RiderId {
    Uuid::now_v7().into()
}

#[tokio::test]
async fn a_trip_is_paid_with_the_rider_s_default_card() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let cards = rig.add_card(ride.rider, MASTERCARD).await;
    let [card] = &cards[..] else {
        panic!("{cards:?}")
    };
    assert_eq!(card.brand.as_str(), "mastercard");
    assert_eq!(card.last4.as_str(), "4444");
    assert!(card.is_default);
    rig.deliver(&ride.requested()).await;
    rig.deliver_and_run(&ride.completed_with(2_500, 1_900))
        .await;
    // The amount above the hold is charged to the same card.
    assert_eq!(charged_to(&rig, &ride).await, ["pm_card_mastercard"; 2]);
    let stranger = rig.completed_ride(2_000).await;
    assert_eq!(charged_to(&rig, &stranger).await, ["pm_card_visa"]);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_rider_chooses_and_removes_only_own_cards() {
    let rig = Rig::start().await;
    let rider = new_rider();
    let first = rig.add_card(rider, VISA).await.remove(0);
    let second = rig.add_card(rider, MASTERCARD).await.remove(1);
    assert!(!second.is_default, "the first card stays the default");
    let key = request_key();
    for _ in 0..2 {
        let chosen = rig.cards.set_default_card(&key, rider, second.id).await;
        assert!(chosen.unwrap().is_default);
    }
    let stranger = new_rider();
    rig.add_card(stranger, VISA).await;
    for of in [new_rider(), stranger] {
        let chosen = rig
            .cards
            .set_default_card(&request_key(), of, first.id)
            .await;
        assert!(matches!(chosen, Err(RequestError::NoCard)));
        let removed = rig.cards.remove_card(&request_key(), of, first.id).await;
        assert!(matches!(removed, Err(RequestError::NoCard)));
    }
    for key in [request_key(), request_key()] {
        rig.cards.remove_card(&key, rider, second.id).await.unwrap();
    }
    let left = rig.cards.cards(rider).await.unwrap();
    let others = std::slice::from_ref(&first);
    assert_eq!(left, others, "the other card is the default again");
    let chosen = rig
        .cards
        .set_default_card(&request_key(), rider, second.id)
        .await;
    assert!(matches!(chosen, Err(RequestError::NoCard)));
    rig.cards
        .remove_card(&request_key(), rider, first.id)
        .await
        .unwrap();
    assert_eq!(rig.cards.cards(rider).await.unwrap(), []);
}

#[tokio::test]
async fn a_repeated_request_gets_the_same_page_and_adds_one_card() {
    let rig = Rig::start().await;
    let rider = new_rider();
    let key = request_key();
    let checkout = rig.checkout();
    let page = checkout.add_card(&key, rider, RETURN_URL).await.unwrap();
    assert_eq!(
        checkout.add_card(&key, rider, RETURN_URL).await.unwrap(),
        page
    );
    submit(&page, &[("card", VISA)]).await;
    let cards = async || checkout.cards(rider).await.unwrap();
    let lists = futures::future::join_all((0..4).map(|_| list_first_card(&cards))).await;
    for list in lists {
        assert_eq!(list.len(), 1);
    }
}

#[tokio::test]
async fn the_list_of_cards_does_not_need_the_processor() {
    let rig = Rig::start().await;
    let rider = new_rider();
    let known = rig.add_card(rider, VISA).await;
    let checkout = rig.checkout();
    checkout
        .add_card(&request_key(), rider, RETURN_URL)
        .await
        .unwrap();
    rig.sandbox
        .add_fault(json!({"kind": "error_500", "on": "read"}))
        .await;
    assert_eq!(checkout.cards(rider).await.unwrap(), known);
}

#[tokio::test]
async fn a_rider_has_at_most_twenty_cards() {
    let rig = Rig::start().await;
    let rider = new_rider();
    rig.add_card(rider, VISA).await;
    sqlx::query(
        "INSERT INTO cards (id, rider, processor_id, brand, last4, expiry_month, expiry_year, return_url)
         SELECT gen_random_uuid(), $1, 'pm_' || number, 'visa', '4242', 1, 2040, '' FROM generate_series(1, 19) AS number",
    )
    .bind(rider.uuid())
    .execute(rig.pg.pool())
    .await
    .unwrap();
    let more = rig
        .checkout()
        .add_card(&request_key(), rider, RETURN_URL)
        .await;
    assert!(matches!(more, Err(CheckoutError::TooManyCards)), "{more:?}");
}

#[tokio::test]
async fn a_removed_card_still_pays_for_its_trip_and_is_detached_afterwards() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let first = rig.add_card(ride.rider, VISA).await.remove(0);
    rig.deliver_and_run(&ride.requested()).await;
    rig.add_card(ride.rider, MASTERCARD).await;
    rig.cards
        .remove_card(&request_key(), ride.rider, first.id)
        .await
        .unwrap();
    let checkout = rig.checkout();
    let later =
        "UPDATE cards SET removed_at = removed_at - interval '1 hour' WHERE removed_at IS NOT NULL";
    sqlx::query(later).execute(rig.pg.pool()).await.unwrap();
    assert!(
        !checkout.detach_one().await.unwrap(),
        "the trip needs the card"
    );
    rig.deliver_and_run(&ride.completed_with(2_500, 1_900))
        .await;
    assert_eq!(charged_to(&rig, &ride).await, ["pm_card_visa"; 2]);

    let tip = Money::new(200, Currency::Usd);
    let tip = rig.try_tip(&ride, tip).await;
    tip.unwrap();
    rig.run_due_steps().await;
    let charged = charged_to(&rig, &ride).await;
    assert_eq!(
        charged[2], "pm_card_mastercard",
        "the rider removed the other card"
    );

    assert!(checkout.detach_one().await.unwrap());
    assert!(
        !checkout.detach_one().await.unwrap(),
        "the card is detached once"
    );
    let detached: i64 =
        sqlx::query_scalar("SELECT count(*) FROM payment_methods WHERE customer IS NULL")
            .fetch_one(rig.sandbox.pg.pool())
            .await
            .unwrap();
    assert_eq!(detached, 1);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_trip_without_a_usable_card_is_declined() {
    let rig = Rig::start().await;
    let with_card = Ride::new();
    let without = Ride::new();
    rig.add_card(with_card.rider, VISA).await;
    let detached = "UPDATE payment_methods SET customer = NULL";
    let sandbox = rig.sandbox.pg.pool();
    sqlx::query(detached).execute(sandbox).await.unwrap();
    let config = ProcessorConfig {
        url: rig.sandbox.url(),
        timeout_ms: TIMEOUT_MS,
        ..ProcessorConfig::default()
    };
    let worker = rig.worker_with(Arc::new(HttpProcessor::new(&config).unwrap()));
    for (ride, expected) in [(with_card, "card_unavailable"), (without, "no_card")] {
        rig.deliver(&ride.requested()).await;
        while worker.work_once().await.unwrap() {}
        let state = rig.intent(&ride).await.state;
        assert!(
            matches!(&state, State::Declined { code, .. } if code == expected),
            "{state:?}"
        );
        assert_eq!(rig.published_kinds(&ride).await, ["HoldDeclined"]);
    }
    rig.assert_settled().await;
}

#[tokio::test]
async fn without_a_processor_no_card_pays() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.add_card(ride.rider, VISA).await;
    let processor = HttpProcessor::new(&ProcessorConfig::default()).unwrap();
    let worker = rig.worker_with(Arc::new(processor));
    rig.deliver(&ride.requested()).await;
    while worker.work_once().await.unwrap() {}
    assert_eq!(rig.published_kinds(&ride).await, ["HoldDeclined"]);
}

/// The same event for a trip for which the rider chose this card.
fn with_card(event: &Incoming, card: CardId) -> Incoming {
    with_trip(event, |trip| trip.card = card.name())
}

#[tokio::test]
async fn a_trip_is_paid_with_the_card_that_the_rider_chose_for_it() {
    let rig = Rig::start().await;
    let rider = new_rider();
    rig.add_card(rider, VISA).await;
    let chosen = rig.add_card(rider, MASTERCARD).await.remove(1);
    let stranger = rig.add_card(new_rider(), MASTERCARD).await.remove(0);
    let ride = async |card: CardId| {
        let ride = Ride {
            rider,
            ..Ride::new()
        };
        rig.deliver_and_run(&with_card(&ride.requested(), card))
            .await;
        charged_to(&rig, &ride).await
    };
    assert_eq!(ride(chosen.id).await, ["pm_card_mastercard"]);
    assert_eq!(ride(stranger.id).await, ["pm_card_visa"], "not their card");
    let removed = rig
        .cards
        .remove_card(&request_key(), rider, chosen.id)
        .await;
    removed.unwrap();
    assert_eq!(
        ride(chosen.id).await,
        ["pm_card_mastercard"],
        "just removed"
    );
    // The trip above still needs the card, so the processor has it.
    let later = "UPDATE cards SET removed_at = removed_at - interval '10 minutes'";
    sqlx::query(later).execute(rig.pg.pool()).await.unwrap();
    assert_eq!(ride(chosen.id).await, ["pm_card_visa"], "removed long ago");
}

#[tokio::test]
async fn a_card_is_checked_before_a_trip() {
    let rig = Rig::start().await;
    let rider = new_rider();
    let card = rig.add_card(rider, VISA).await.remove(0).id;
    let checkout = rig.checkout();
    checkout.check_card(rider, card).await.unwrap();
    let foreign = checkout.check_card(new_rider(), card).await;
    assert!(matches!(
        foreign,
        Err(CheckoutError::Request(RequestError::NoCard))
    ));
    let expire = async |pg: &hexcab_pg::Pg, sql: &'static str| {
        sqlx::query(sql).execute(pg.pool()).await.unwrap();
    };
    // The processor knows a later expiry date, because the bank has replaced the card.
    expire(&rig.pg, "UPDATE cards SET expiry_year = 2020").await;
    checkout.check_card(rider, card).await.unwrap();
    assert!(rig.cards.cards(rider).await.unwrap()[0].expiry_year > 2020);
    expire(&rig.pg, "UPDATE cards SET expiry_year = 2020").await;
    expire(
        &rig.sandbox.pg,
        "UPDATE payment_methods SET exp_year = 2020",
    )
    .await;
    let expired = checkout.check_card(rider, card).await;
    assert!(matches!(expired, Err(CheckoutError::CardExpired)));
    rig.cards
        .remove_card(&request_key(), rider, card)
        .await
        .unwrap();
    let removed = checkout.check_card(rider, card).await;
    assert!(matches!(removed, Err(CheckoutError::CardRemoved)));
}
