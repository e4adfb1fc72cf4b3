//! Payments of debts, their refunds and disputes.

use super::{check, refused_by};
use crate::{
    debt_refunds::paid_debt,
    rig::{Rig, refund_terms, request_key},
};

#[tokio::test]
async fn a_paid_debt_agrees_with_the_ledger_and_is_refunded_within_its_amount() {
    let rig = Rig::start().await;
    let payment = paid_debt(&rig).await;
    let id = payment.id;
    rig.cards
        .refund_debt_payment(&request_key(), id, &refund_terms(Some(200), false))
        .await
        .unwrap();
    let refund = |minor: i64, state: &str| {
        format!(
            "INSERT INTO debt_refunds (id, debt_payment, amount_minor, reason, operator, state, created_at)
             VALUES (gen_random_uuid(), '{id}', {minor}, 'x', gen_random_uuid(), '{state}', now())"
        )
    };
    let dispute = |minor: i64, state: &str, closed: &str| {
        format!(
            "INSERT INTO debt_disputes VALUES ('dp_1', '{id}', {minor}, 'x', '{state}', now(), {closed})"
        )
    };
    let answer = |what: &str| format!("UPDATE debt_refunds SET {what}");
    check(
        &rig,
        &[
            (refund(301, "AWAITED"), "debt_refunds_within_paid"),
            (refund(300, "AWAITED"), "debt_payment_agrees_with_ledger"),
            (refund(0, "AWAITED"), "debt_refund_amount_positive"),
            (refund(1, "DONE"), "answer_begins_awaited"),
            (answer("state = 'LOST'"), "debt_refund_state_known"),
            (answer("state = 'DONE'"), "debt_refund_answer_whole"),
            (answer("amount_minor = 1"), "answer_final"),
            (
                answer("state = 'REFUSED', code = 'x'"),
                "debt_payment_agrees_with_ledger",
            ),
            ("DELETE FROM debt_refunds".to_owned(), "debt_refunds_kept"),
            (
                dispute(1, "OPEN", "NULL"),
                "debt_payment_agrees_with_ledger",
            ),
            (dispute(0, "OPEN", "NULL"), "debt_dispute_amount_positive"),
            (dispute(1, "GONE", "now()"), "debt_dispute_state_known"),
            (dispute(1, "OPEN", "now()"), "debt_dispute_closed_has_time"),
            (
                format!("UPDATE checkout_sessions SET amount_minor = 400 WHERE id = '{id}'"),
                "debt_payment_agrees_with_ledger",
            ),
            ("DELETE FROM debt_disputes".to_owned(), "debt_disputes_kept"),
        ],
    )
    .await;
    let closed_twice = [
        "SET session_replication_role = replica".to_owned(),
        dispute(1, "WON", "now()"),
        "SET session_replication_role = origin".to_owned(),
        "UPDATE debt_disputes SET state = 'LOST'".to_owned(),
    ];
    assert_eq!(refused_by(&rig, &closed_twice).await, "dispute_closed_once");
}
