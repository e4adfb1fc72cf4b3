//! Rides that are paid by card in the car: the provider of the terminal owes the money to the
//! house, and the house owes the driver their share.

use hexcab_payment::intents::domain::{Method, State};
use hexcab_proto::trip::v1::PaymentMethod::{Cash, Terminal};
use hexcab_types::{Currency, Money};

use crate::rig::{Ride, Rig, refund_terms, request_key};

#[tokio::test]
async fn the_method_at_the_end_of_a_ride_decides_who_has_the_money() {
    let rig = Rig::start().await;
    for (ordered, paid, method, event, driver) in [
        (
            Terminal,
            Terminal,
            Method::Terminal,
            "TerminalCollected",
            1_400,
        ),
        (Cash, Terminal, Method::Terminal, "TerminalCollected", 1_400),
        (Terminal, Cash, Method::Cash, "CashCollected", -600),
    ] {
        let ride = Ride::new();
        rig.deliver(&Ride::paid_with(&ride.requested(), ordered))
            .await;
        // The second event that ends the trip changes nothing.
        for paid in [paid, ordered] {
            rig.deliver(&Ride::paid_with(&ride.completed(2_000), paid))
                .await;
        }
        let intent = rig.intent(&ride).await;
        assert_eq!((intent.method, intent.state), (method, State::PaidInCar));
        assert_eq!(rig.published_kinds(&ride).await, [event]);
        let balances = rig.balances(&ride).await;
        assert_eq!(balances["driver"], (driver, 0));
        assert!(!balances.contains_key("rider"), "{balances:?}");
    }
    let balances = rig.all_balances().await;
    assert_eq!(balances["terminal"], (-4_000, 0));
    assert_eq!(balances["platform:revenue"], (1_350, 0));
    assert!(!balances.contains_key("processor"), "{balances:?}");
    let receipts: i64 = sqlx::query_scalar("SELECT count(*) FROM receipts")
        .fetch_one(rig.pg.pool())
        .await
        .unwrap();
    assert_eq!(receipts, 3);
    rig.assert_settled().await;
}

#[tokio::test]
async fn fees_tips_and_refunds_of_a_ride_at_the_terminal_are_as_with_cash() {
    let rig = Rig::start().await;
    let free = Ride::new();
    let missed = Ride::new();
    let driven = Ride::new();
    for event in [
        free.requested(),
        free.cancelled(0),
        missed.requested(),
        missed.no_show(500, 350),
        driven.requested(),
        driven.completed(2_000),
    ] {
        rig.deliver(&Ride::paid_with(&event, Terminal)).await;
    }
    assert_eq!(rig.intent(&free).await.state, State::Voided { hold: None });
    let usd = |minor| Money::new(minor, Currency::Usd);
    assert_eq!(rig.cards.debts(missed.rider).await.unwrap(), [usd(500)]);

    let terms = refund_terms(Some(500), false);
    let refund = rig
        .intents
        .refund(&request_key(), driven.trip, &terms)
        .await;
    let refusal = format!("{:?}", refund.unwrap_err());
    assert!(refusal.contains("NothingTaken"), "{refusal}");

    rig.add_card(driven.rider, crate::cards::VISA).await;
    let key = request_key();
    let tip = rig.intents.tip(&key, driven.trip, driven.rider, usd(300));
    tip.await.unwrap();
    rig.run_due_steps().await;
    let balances = rig.balances(&driven).await;
    assert_eq!(balances["driver"], (1_700, 0));
    assert_eq!(balances["terminal"], (-2_000, 0));
    assert_eq!(balances["processor"], (-300, 0));
    rig.assert_settled().await;
}
