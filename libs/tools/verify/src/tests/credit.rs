//! Orders past a limit are found, and rides that exceed one for a good reason are not.

use super::*;

/// Two rides for 10.00 on one voucher, ordered an hour apart. Each limit has room for exactly both.
const TWO_RIDES: &str = "
    CREATE TEMP TABLE two AS
        SELECT n, md5(n::text)::uuid AS id, md5('customer')::uuid AS payer, now() + (n - 9) * interval '1 hour' AS at FROM generate_series(1, 2) AS n;
    INSERT INTO credit_reservations (quote, customer, voucher, currency, amount_minor, expires_at, has_trip, approved_at,
                                     credit_limit_minor, max_uses, budget_minor)
        SELECT id, payer, payer, 'USD', 1000, at, true, at, 2000, 2, 2000 FROM two;
    INSERT INTO account_rides (trip, customer, voucher, rider, city, product, currency, version, estimate_minor, cost_centre, fields,
                               passenger_name, pickup, stops, dropoff, pickup_at, distance_m, tax_bp, first_quote, known_at)
        SELECT id, payer, payer, id, 'sf', 'standard', 'USD', n, 1000, '', '[]', '', '', '{}', '', at, 0, 0, id, at + interval '1 second' FROM two";
const FIRST: &str = "md5('1')::uuid";
const SECOND: &str = "md5('2')::uuid";
const ALL: &[&str] = &["credit limits", "voucher uses", "voucher budgets"];
const AMOUNTS: &[&str] = &["credit limits", "voucher budgets"];
const NONE: &[&str] = &[];

fn room_for_one(quotes: &str) -> String {
    format!(
        "UPDATE credit_reservations SET (credit_limit_minor, max_uses, budget_minor) = (1999, 1, 1999) WHERE quote IN ({quotes});"
    )
}

fn end_first_ride(ended_as: &str, charge_minor: i64) -> String {
    format!(
        "UPDATE account_rides SET (ended_as, ended_at, charge_minor, tax_minor, extras_minor, rounding_minor)
             = ('{ended_as}', now(), {charge_minor}, 0, 0, 0) WHERE trip = {FIRST};"
    )
}

/// Each case is what has happened, its statements, and the checks that must fail.
async fn assert_failed_checks(cases: &[(&str, String, &[&str])]) {
    let (_db, mut payment) = money::database(&["outbox", "inbox", "bus_tables"]).await;
    change(&mut payment, TWO_RIDES).await;
    for (case, sql, expected) in cases {
        sqlx::raw_sql(AssertSqlSafe(format!("BEGIN; {sql}")))
            .execute(&mut payment)
            .await
            .unwrap();
        let results = crate::credit::run(&mut payment).await.unwrap();
        let failed: Vec<&str> = results
            .iter()
            .filter(|result| result.violations > 0)
            .map(|result| result.name)
            .collect();
        assert_eq!(failed, *expected, "{case}: {results:?}");
        change(&mut payment, "ROLLBACK").await;
    }
}

#[tokio::test]
async fn an_order_past_a_credit_limit_or_a_voucher_is_found() {
    let small = room_for_one(&format!("{FIRST}, {SECOND}"));
    let unreserved = format!("{small} DELETE FROM credit_reservations WHERE quote = {SECOND};");
    let dearer = end_first_ride("DRIVEN", 1001);
    assert_failed_checks(&[
        (
            "past the credit limit",
            "UPDATE credit_reservations SET credit_limit_minor = 1999".to_owned(),
            &["credit limits"],
        ),
        (
            "past the uses",
            "UPDATE credit_reservations SET max_uses = 1".to_owned(),
            &["voucher uses"],
        ),
        (
            "past the budget",
            "UPDATE credit_reservations SET budget_minor = 1999".to_owned(),
            &["voucher budgets"],
        ),
        ("no reservation", unreserved.clone(), ALL),
        (
            "a quote used twice",
            format!("{unreserved} UPDATE account_rides SET first_quote = {FIRST}"),
            ALL,
        ),
        (
            "after a ride without a first quote",
            format!("{small} UPDATE account_rides SET first_quote = NULL, known_at = NULL WHERE trip = {FIRST}"),
            ALL,
        ),
        (
            "a toll before the second order",
            format!("{dearer} SET LOCAL session_replication_role = replica; UPDATE account_rides SET charged_at = known_at"),
            AMOUNTS,
        ),
    ])
    .await;
}

#[tokio::test]
async fn rides_that_were_ordered_within_their_limits_are_no_violation() {
    let small = room_for_one(&format!("{FIRST}, {SECOND}"));
    let reprice = |minor: i64| {
        format!("UPDATE account_rides SET estimate_minor = {minor} WHERE trip = {FIRST};")
    };
    let paid = "UPDATE credit_reservations SET credit_limit_minor = 1000; SET LOCAL session_replication_role = replica;
        INSERT INTO ledger.balances (account, currency, credits_posted) VALUES ('customers/' || md5('customer')::uuid, 'USD', 1000)";
    let lowered = format!(
        "INSERT INTO credit_reservations (quote, customer, voucher, currency, amount_minor, expires_at, approved_at, credit_limit_minor, max_uses, budget_minor)
         SELECT gen_random_uuid(), customer, voucher, currency, 0, now(), now(), 0, 1, 1 FROM credit_reservations WHERE quote = {FIRST}"
    );
    assert_failed_checks(&[
        ("exactly at the limits", String::new(), NONE),
        ("limits raised in between", room_for_one(FIRST), NONE),
        ("limits lowered later", lowered, NONE),
        ("an operator's dearer destination", reprice(6400), NONE),
        ("waiting and tolls", end_first_ride("DRIVEN", 1500), NONE),
        (
            "a free cancellation",
            format!("{small} {}", end_first_ride("CANCELLED", 0)),
            NONE,
        ),
        (
            "cheaper for a while",
            format!(
                "UPDATE credit_reservations SET credit_limit_minor = 1500; {} {}",
                reprice(500),
                reprice(1000)
            ),
            NONE,
        ),
        ("a payment in between", paid.to_owned(), NONE),
        (
            "rows without recorded limits",
            "UPDATE account_rides SET first_quote = NULL, known_at = NULL, estimate_minor = 9000;
             UPDATE credit_reservations SET (approved_at, credit_limit_minor, max_uses, budget_minor) = (NULL, NULL, NULL, NULL)"
                .to_owned(),
            NONE,
        ),
        (
            "tables without recorded limits",
            "ALTER TABLE credit_reservations DROP approved_at".to_owned(),
            NONE,
        ),
    ])
    .await;
}
