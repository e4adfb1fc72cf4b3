//! Receipts: one for each charge and refund, with numbers that are counted without gaps.

use super::check;
use crate::{
    receipts::issue_all,
    rig::{Rig, refund_terms, request_key},
};

#[tokio::test]
async fn the_numbers_of_receipts_are_counted_without_gaps_and_never_change() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let terms = refund_terms(Some(1_000), false);
    let refunded = rig.intents.refund(&request_key(), ride.trip, &terms).await;
    refunded.unwrap();
    rig.run_due_steps().await;
    issue_all(&rig).await;
    rig.completed_ride(1_000).await;
    // The receipt of the second ride has no number yet.
    let issue = |year: &str, number: &str, page_key: &str| {
        format!(
            "UPDATE receipts r SET (issued_at, prefix, year, number, page_key, document)
                 = (SELECT issued_at, prefix, {year}, {number}, {page_key}, document FROM receipts WHERE number = 1)
             WHERE r.number IS NULL"
        )
    };
    let again = |what: &str| {
        format!(
            "INSERT INTO receipts (id, intent, refund) SELECT gen_random_uuid(), intent, {what} FROM receipts WHERE number = 2"
        )
    };
    let change = |what: &str| format!("UPDATE receipts SET {what} WHERE number = 1");
    let count = |what: &str| format!("UPDATE receipt_series SET last = {what}");
    check(
        &rig,
        &[
            (again("NULL"), "one_receipt_per_intent"),
            (again("refund"), "one_credit_note_per_refund"),
            (issue("year", "1", "'x'"), "one_receipt_per_number"),
            (issue("year", "3", "page_key"), "one_receipt_per_page"),
            (issue("year", "3", "'x'"), "receipt_number_counted"),
            (issue("year", "NULL::bigint", "'x'"), "receipt_issued_whole"),
            (issue("year + 1", "1", "'x'"), "receipt_in_its_year"),
            (count("last + 1"), "receipt_series_without_gaps"),
            (count("last - 1"), "receipt_series_without_gaps"),
            (change("page_key = 'x'"), "receipt_final"),
            (
                change("document = document || '{\"owed\": 1}'"),
                "receipt_final",
            ),
            (change("route = '{}'"), "receipt_final"),
            (change("refund = gen_random_uuid()"), "receipt_final"),
            ("DELETE FROM receipts".to_owned(), "receipts_kept"),
        ],
    )
    .await;
}
