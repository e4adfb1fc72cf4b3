//! When an account is erased, payment removes cards and bank accounts, and keeps amounts.

use hexcab_bus::{Incoming, topic};
use hexcab_payment::{
    app::grpc::Payments,
    payouts::{
        domain::{
            payout::AccountRule,
            payout_account::{AccountInput, Editor, PayoutAccount},
        },
        store::payouts::PayoutRequest,
    },
    receipts::store::{IssuedReceipt, ReceiptKey},
};
use hexcab_proto::{
    identity::v1::{AccountErased, IdentityEvent, identity_event},
    payment::v1::{
        GetPayoutFileRequest, ListIntentsRequest, payment_service_server::PaymentService as _,
    },
};
use hexcab_types::{Currency, Money};
use prost::Message as _;
use serde_json::json;
use sha2::{Digest as _, Sha256};
use tonic::Request;
use uuid::Uuid;

use crate::{
    cards::VISA,
    receipts::issue_all,
    rig::{Ride, Rig, request_key},
};

fn erased(account: String) -> Incoming {
    let event = IdentityEvent {
        account,
        occur_time: None,
        event: Some(identity_event::Event::AccountErased(AccountErased {})),
    };
    Incoming {
        topic: topic::IDENTITY.into(),
        kind: "hexcab.identity.v1.AccountErased".into(),
        id: Uuid::now_v7().into(),
        payload: event.encode_to_vec().into(),
        ..Ride::new().expired()
    }
}

#[tokio::test]
async fn the_cards_of_an_erased_rider_are_removed_and_detached() {
    let rig = Rig::start().await;
    let other = Ride::new();
    let others = rig.add_card(other.rider, VISA).await;
    let ride = Ride::new();
    rig.add_card(ride.rider, VISA).await;
    rig.deliver(&ride.requested()).await;
    rig.deliver(&erased(ride.rider.name())).await;
    assert_eq!(rig.cards.cards(ride.rider).await.unwrap(), []);
    assert_eq!(rig.cards.cards(other.rider).await.unwrap(), others);

    // A trip that was open is still paid with the card.
    rig.deliver(&ride.completed(2_000)).await;
    rig.run_due_steps().await;
    let later =
        "UPDATE cards SET removed_at = removed_at - interval '1 hour' WHERE removed_at IS NOT NULL";
    sqlx::query(later).execute(rig.pg.pool()).await.unwrap();
    assert!(rig.checkout().detach_one().await.unwrap());
    rig.deliver(&erased(ride.rider.name())).await;
    let known: (String, String) = sqlx::query_as(
        "SELECT brand, last4 FROM cards WHERE rider = $1 AND detached_at IS NOT NULL",
    )
    .bind(ride.rider.uuid())
    .fetch_one(rig.pg.pool())
    .await
    .unwrap();
    assert_eq!(known, (String::new(), "0000".to_owned()));
    rig.assert_settled().await;
}

#[tokio::test]
async fn the_customer_of_an_erased_rider_is_deleted_after_the_last_card() {
    let rig = Rig::start().await;
    let erased_rider = Ride::new().rider;
    let other = Ride::new().rider;
    for rider in [erased_rider, other] {
        rig.add_card(rider, VISA).await;
    }
    rig.deliver(&erased(erased_rider.name())).await;
    let checkout = rig.checkout();
    for later in [
        "UPDATE customers SET erased_at = erased_at - interval '1 hour'",
        "UPDATE cards SET removed_at = removed_at - interval '1 hour' WHERE removed_at IS NOT NULL",
    ] {
        sqlx::query(later).execute(rig.pg.pool()).await.unwrap();
        let is_deleted = checkout.delete_one_customer().await.unwrap();
        assert!(!is_deleted, "the card is attached");
    }
    assert!(checkout.detach_one().await.unwrap());
    let fault = json!({"kind": "error_403", "on": "checkout", "count": 1});
    rig.sandbox.add_fault(fault).await;
    checkout.delete_one_customer().await.unwrap_err();
    assert!(checkout.delete_one_customer().await.unwrap());
    assert!(!checkout.delete_one_customer().await.unwrap());
    let left: i64 = sqlx::query_scalar("SELECT count(*) FROM customers WHERE deleted_at IS NULL")
        .fetch_one(rig.sandbox.pg.pool())
        .await
        .unwrap();
    assert_eq!(left, 1);
    let known = rig.cards.customer(erased_rider).await.unwrap();
    assert_eq!(known.as_deref(), Some(""), "nothing leads to the customer");
}

#[tokio::test]
async fn the_receipts_of_an_erased_rider_lose_their_route_and_nothing_else() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let other = rig.completed_ride(2_000).await;
    issue_all(&rig).await;
    let receipt = async |ride: &Ride| {
        let key = ReceiptKey::Trip(ride.trip);
        rig.receipts.receipt(&key).await.unwrap().unwrap()
    };
    let before = receipt(&ride).await;
    let of_other = receipt(&other).await;
    assert!(before.route.is_some());
    rig.deliver(&erased(ride.rider.name())).await;
    let expected = IssuedReceipt {
        route: None,
        ..before
    };
    assert_eq!(receipt(&ride).await, expected);
    assert_eq!(receipt(&other).await, of_other);
}

#[tokio::test]
async fn the_bank_account_of_an_erased_driver_stays_until_the_open_payout_is_made() {
    let rig = Rig::start().await;
    let driver = rig.completed_ride(2_000).await.driver;
    let input = AccountInput {
        holder: "Ann Lee",
        iban: "DE89370400440532013000",
        ..AccountInput::default()
    };
    let account = PayoutAccount::new(input).unwrap();
    let by = Editor::Driver(driver);
    let stored = rig
        .payouts
        .set_payout_account(&request_key(), driver, &account, by)
        .await
        .unwrap();
    let request = PayoutRequest {
        currency: Currency::Usd,
        as_of: None,
        minimum: None,
        accounts: Some(AccountRule::Any),
    };
    let batch = rig.payouts.pay_out(&request_key(), request).await.unwrap();
    rig.deliver(&erased(driver.name())).await;
    let kept = rig.payouts.payout_account(driver).await.unwrap();
    assert_eq!(kept, Some(stored));

    let paid = rig.payouts.confirm(&request_key(), batch.id, &[]).await;
    paid.unwrap();
    rig.deliver(&erased(driver.name())).await;
    assert_eq!(rig.payouts.payout_account(driver).await.unwrap(), None);
    let left: Vec<String> = sqlx::query_scalar("SELECT payout_accounts::text FROM payout_accounts")
        .fetch_all(rig.pg.pool())
        .await
        .unwrap();
    let text = left.join(" ");
    assert!(text.contains(",3000,"), "{text}");
    for personal in ["Ann", "DE8937"] {
        assert!(!text.contains(personal), "{text}");
    }
    let payments = Payments::new(rig.db.clone(), None);
    let request = GetPayoutFileRequest {
        name: batch.id.name(),
        format: 0,
    };
    let response = payments.get_payout_file(Request::new(request)).await;
    let file = response.unwrap().into_inner();
    let before = batch.file().unwrap();
    let masked = before.replace(
        &format!("{},DE,,DE89370400440532013000", account.holder),
        "(erased),DE,,3000",
    );
    assert_ne!(masked, before);
    assert_eq!(String::from_utf8(file.content).unwrap(), masked);
    assert_eq!(file.sha256, hex::encode(Sha256::digest(masked)));
    rig.assert_settled().await;
}

#[tokio::test]
async fn the_payments_of_a_rider_are_listed_with_their_tips() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    rig.completed_ride(1_000).await;
    let tip = Money::new(200, Currency::Usd);
    let tip = rig
        .intents
        .tip(&request_key(), ride.trip, ride.rider, tip)
        .await;
    tip.unwrap();
    rig.run_due_steps().await;
    let payments = Payments::new(rig.db.clone(), None);
    let request = ListIntentsRequest {
        rider: ride.rider.name(),
        ..ListIntentsRequest::default()
    };
    let listed = payments
        .list_intents(Request::new(request))
        .await
        .unwrap()
        .into_inner()
        .intents;
    let trips: Vec<&str> = listed.iter().map(|intent| &*intent.trip).collect();
    assert_eq!(trips, [ride.trip.name()]);
    assert_eq!(listed[0].charges.len(), 1);
    assert_eq!(
        listed[0].charges[0].amount.as_ref().unwrap().amount_minor,
        200
    );
}
