//! Credit limits and vouchers: an order counts once, from its reservation to its payment.

use futures::future::join_all;
use hexcab_chassis::{Clock, status};
use hexcab_payment::{
    config::Config,
    database::Database,
    on_account::{grpc::Credit, reservations},
};
use hexcab_proto::payment::v1::{
    GetCustomerBalanceRequest, GetVoucherUseRequest, QuotedRide, ReleaseCreditRequest,
    ReserveCreditRequest, credit_service_server::CreditService as _,
};
use hexcab_testkit::eventually;
use hexcab_types::{Currency, Money, id::VoucherId};
use tonic::Request;
use uuid::Uuid;

use crate::{
    on_account::{OnAccount, booked_ahead, quote},
    rig::{Ride, Rig, usd},
};

fn quoted(ride: &Ride, price_minor: i64) -> QuotedRide {
    QuotedRide {
        quote: quote(ride).name(),
        amount: usd(price_minor),
    }
}

/// An order for 20.00 of a customer who may owe 45.00.
fn order(account: OnAccount, ride: &Ride) -> ReserveCreditRequest {
    ReserveCreditRequest {
        request_id: Uuid::now_v7().to_string(),
        customer: account.customer.name(),
        rides: vec![quoted(ride, 2_000)],
        credit_limit: usd(4_500),
        voucher: account.voucher.map(VoucherId::name).unwrap_or_default(),
        ..ReserveCreditRequest::default()
    }
}

/// Returns the reason of a refusal, or `OK`.
async fn reserve(store: &Database, request: &ReserveCreditRequest) -> String {
    let credit = Credit::new(store.clone());
    match credit.reserve_credit(Request::new(request.clone())).await {
        Ok(_) => "OK".to_owned(),
        Err(error) => status::reason(&error).unwrap(),
    }
}

async fn release(rig: &Rig, order: &ReserveCreditRequest) {
    let request = ReleaseCreditRequest {
        request_id: order.request_id.clone(),
        quotes: order.rides.iter().map(|ride| ride.quote.clone()).collect(),
    };
    let credit = Credit::new(rig.db.clone());
    credit.release_credit(Request::new(request)).await.unwrap();
}

/// Returns what is invoiced, not invoiced and ordered, and the total.
pub async fn balance(rig: &Rig, account: OnAccount) -> [i64; 4] {
    let request = GetCustomerBalanceRequest {
        customer: account.customer.name(),
        currency_code: "USD".to_owned(),
    };
    let credit = Credit::new(rig.db.clone());
    let answer = credit.get_customer_balance(Request::new(request)).await;
    let balance = answer.unwrap().into_inner();
    [
        balance.invoiced,
        balance.uninvoiced,
        balance.ordered,
        balance.total,
    ]
    .map(|amount| amount.unwrap().amount_minor)
}

#[tokio::test]
async fn an_order_counts_once_as_reservation_then_as_trip_and_then_with_its_charge() {
    let rig = Rig::start().await;
    let account = OnAccount::new();
    let rides = [(); 3].map(|()| Ride::new());
    let [first, second, third] = rides.each_ref().map(|ride| order(account, ride));
    for (request, expected) in [
        (&first, "OK"),
        (&second, "OK"),
        (&second, "OK"),
        (&third, "CREDIT_LIMIT_REACHED"),
        (&order(OnAccount::new(), &Ride::new()), "OK"),
    ] {
        assert_eq!(reserve(&rig.db, request).await, expected);
    }
    assert_eq!(balance(&rig, account).await, [0, 0, 4_000, 4_000]);

    rig.deliver(&account.event(&booked_ahead(&rides[0]))).await;
    rig.deliver(&account.event(&rides[1].started(300))).await;
    release(&rig, &first).await;
    assert_eq!(balance(&rig, account).await, [0, 0, 4_300, 4_300]);

    // The ride gets more expensive than the limit allows, and its order can still be repeated.
    rig.deliver(&account.event(&rides[1].completed(2_600)))
        .await;
    assert_eq!(reserve(&rig.db, &second).await, "OK");
    assert_eq!(balance(&rig, account).await, [0, 2_600, 2_000, 4_600]);

    rig.deliver(&account.event(&rides[0].cancelled(0))).await;
    let cheaper = ReserveCreditRequest {
        rides: vec![quoted(&rides[2], 1_900)],
        ..third
    };
    assert_eq!(reserve(&rig.db, &cheaper).await, "OK");
}

#[tokio::test]
async fn a_series_is_reserved_and_released_whole_and_its_counted_rides_need_no_more_credit() {
    let rig = Rig::start().await;
    let account = OnAccount::new();
    let rides: Vec<Ride> = std::iter::repeat_with(Ride::new).take(1_001).collect();
    let whole = ReserveCreditRequest {
        rides: rides.iter().map(|ride| quoted(ride, 5)).collect(),
        ..order(account, &rides[0])
    };
    let first = |count: usize| ReserveCreditRequest {
        rides: whole.rides[..count].to_vec(),
        ..whole.clone()
    };
    let with_second = |second: QuotedRide| ReserveCreditRequest {
        rides: vec![quoted(&rides[0], 5), second],
        ..whole.clone()
    };
    let in_euros = QuotedRide {
        amount: Some(Money::new(5, Currency::Eur).into()),
        ..quoted(&rides[1], 5)
    };
    for (request, expected, ordered) in [
        (first(0), "FIELD_INVALID", 0),
        (first(1_001), "FIELD_INVALID", 0),
        (with_second(quoted(&rides[0], 5)), "FIELD_INVALID", 0),
        (with_second(quoted(&rides[1], -1)), "FIELD_INVALID", 0),
        (with_second(in_euros), "FIELD_INVALID", 0),
        (first(1_000), "CREDIT_LIMIT_REACHED", 0),
        (first(600), "OK", 3_000),
        (first(901), "CREDIT_LIMIT_REACHED", 3_000),
        (first(900), "OK", 4_500),
        (first(900), "OK", 4_500),
    ] {
        let count = request.rides.len();
        assert_eq!(reserve(&rig.db, &request).await, expected, "{count}");
        assert_eq!(balance(&rig, account).await[2], ordered, "{count}");
    }
    release(&rig, &first(899)).await;
    assert_eq!(balance(&rig, account).await, [0, 0, 5, 5]);
}

#[tokio::test]
async fn a_reservation_without_a_trip_ends_when_its_only_request_releases_it_or_it_expires() {
    let rig = Rig::start().await;
    let account = OnAccount::new();
    let ride = Ride::new();
    let first = order(account, &ride);
    reserve(&rig.db, &first).await;
    release(&rig, &first).await;
    assert_eq!(balance(&rig, account).await, [0; 4]);

    let second = order(account, &ride);
    for request in [&first, &second] {
        assert_eq!(reserve(&rig.db, request).await, "OK");
    }
    for request in [&first, &second] {
        release(&rig, request).await;
        assert_eq!(balance(&rig, account).await, [0, 0, 2_000, 2_000]);
    }
    sqlx::query("UPDATE credit_reservations SET expires_at = now()")
        .execute(rig.pg.pool())
        .await
        .unwrap();
    assert_eq!(balance(&rig, account).await, [0; 4]);
}

#[tokio::test]
async fn a_voucher_is_used_by_rides_and_fees_but_not_by_free_cancellations() {
    let rig = Rig::start().await;
    let voucher = VoucherId::from(Uuid::now_v7());
    let account = OnAccount {
        voucher: Some(voucher),
        ..OnAccount::new()
    };
    let [missed, free, reserved, next] = [(); 4].map(|()| Ride::new());
    account.completed_ride(&rig).await;
    for event in [missed.no_show(500, 350), free.cancelled(0)] {
        rig.deliver(&account.event(&event)).await;
    }
    let limited = |ride: &Ride, max_uses: i32, budget: i64| ReserveCreditRequest {
        credit_limit: None,
        voucher_max_uses: max_uses,
        voucher_budget: usd(budget),
        ..order(account, ride)
    };
    let without_voucher = ReserveCreditRequest {
        voucher: String::new(),
        ..limited(&next, 0, 0)
    };
    let in_euros = ReserveCreditRequest {
        voucher_budget: Some(Money::new(9_000, Currency::Eur).into()),
        ..limited(&next, 0, 0)
    };
    for (request, expected) in [
        (limited(&reserved, 3, 4_500), "OK"),
        // A reservation without the voucher does not let its quote pass the voucher's limits.
        (without_voucher, "OK"),
        (limited(&next, 3, 9_000), "VOUCHER_USED_UP"),
        (limited(&next, 0, 6_499), "VOUCHER_BUDGET_EXCEEDED"),
        (in_euros, "FIELD_INVALID"),
    ] {
        assert_eq!(reserve(&rig.db, &request).await, expected, "{request:?}");
    }
    let request = GetVoucherUseRequest {
        vouchers: vec![VoucherId::from(Uuid::now_v7()).name(), voucher.name()],
        currency_code: "USD".to_owned(),
    };
    let credit = Credit::new(rig.db.clone());
    let answer = credit.get_voucher_use(Request::new(request)).await;
    let uses = answer.unwrap().into_inner().uses.into_iter();
    let uses: Vec<_> = uses.map(|used| (used.ride_count, used.amount)).collect();
    assert_eq!(uses, [(0, usd(0)), (3, usd(4_500))]);
}

#[tokio::test]
async fn a_dearer_change_needs_credit_for_its_increase_and_is_no_use_of_the_voucher() {
    let rig = Rig::start().await;
    let account = OnAccount {
        voucher: Some(VoucherId::from(Uuid::now_v7())),
        ..OnAccount::new()
    };
    let [ordered, changed, next] = [(); 3].map(|()| Ride::new());
    let change = |ride: &Ride, increase_minor: i64| ReserveCreditRequest {
        rides: vec![quoted(ride, increase_minor)],
        voucher_max_uses: 1,
        is_change: true,
        ..order(account, ride)
    };
    let over_budget = ReserveCreditRequest {
        voucher_budget: usd(2_499),
        ..change(&changed, 500)
    };
    let second_use = ReserveCreditRequest {
        voucher_max_uses: 2,
        ..order(account, &next)
    };
    for (request, expected, total) in [
        (order(account, &ordered), "OK", 2_000),
        (change(&ordered, 1), "OK", 2_000),
        (change(&changed, 2_501), "CREDIT_LIMIT_REACHED", 2_000),
        (over_budget, "VOUCHER_BUDGET_EXCEEDED", 2_000),
        (change(&changed, 500), "OK", 2_500),
        (second_use, "OK", 4_500),
    ] {
        assert_eq!(reserve(&rig.db, &request).await, expected, "{request:?}");
        assert_eq!(balance(&rig, account).await[3], total, "{request:?}");
    }
}

#[tokio::test]
async fn an_expired_reservation_is_deleted_and_that_of_a_trip_keeps_the_limit_of_its_order() {
    let rig = Rig::start().await;
    let account = OnAccount::new();
    let [booked, refused, pending] = [(); 3].map(|()| Ride::new());
    let after_lowering = ReserveCreditRequest {
        credit_limit: usd(1),
        ..order(account, &booked)
    };
    for request in [
        order(account, &booked),
        order(account, &refused),
        after_lowering,
    ] {
        assert_eq!(reserve(&rig.db, &request).await, "OK");
    }
    rig.deliver(&account.event(&booked_ahead(&booked))).await;
    sqlx::query("UPDATE credit_reservations SET expires_at = now() - interval '61 minutes'")
        .execute(rig.pg.pool())
        .await
        .unwrap();
    assert_eq!(reserve(&rig.db, &order(account, &pending)).await, "OK");

    assert_eq!(reservations::delete_expired(&rig.pg).await.unwrap(), 1);
    assert_eq!(balance(&rig, account).await[3], 4_000);
    let limits: Vec<i64> = sqlx::query_scalar(
        "SELECT credit_limit_minor FROM account_rides JOIN credit_reservations ON quote = first_quote",
    )
    .fetch_all(rig.pg.pool())
    .await
    .unwrap();
    assert_eq!(limits, [4_500]);
}

#[tokio::test]
async fn orders_at_several_replicas_do_not_exceed_the_limit_together() {
    let rig = Rig::start().await;
    let account = OnAccount::new();
    let at_replica = async |request: ReserveCreditRequest| {
        let store = Database::new(
            rig.service.clone(),
            Clock::system(),
            Config::default().rules(),
        );
        eventually(|| async {
            Some(reserve(&store, &request).await).filter(|reason| reason != "CONTENDED")
        })
        .await
    };
    let orders = [(); 6].map(|()| order(account, &Ride::new()));
    let mut answers = join_all(orders.map(at_replica)).await;
    answers.sort();
    assert_eq!(answers[..4], ["CREDIT_LIMIT_REACHED"; 4]);
    assert_eq!(answers[4..], ["OK"; 2]);
}
