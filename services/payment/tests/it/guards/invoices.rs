//! Invoices: numbers that are counted without gaps, documents that never change, and open amounts
//! that agree with credit notes and payments.

use uuid::Uuid;

use super::check;
use crate::invoices::InvoiceRig;

/// Adds a copy of the only row of a query with these changes.
fn copy(table: &str, condition: &str, changes: &str) -> String {
    format!(
        "INSERT INTO {table} SELECT (jsonb_populate_record(original, jsonb_build_object('id', gen_random_uuid(), {changes}))).*
         FROM {table} original WHERE {condition}"
    )
}

#[tokio::test]
async fn invoices_never_change_and_what_is_open_follows_from_them() {
    let rig = InvoiceRig::start().await;
    let invoice = rig.invoice(1).await;
    let id = || Uuid::new_v4().to_string();
    rig.credit(&invoice, Some(500), &id()).await.unwrap();
    rig.import(&[("R1", 15, "CRDT", &invoice.number)], &id())
        .await;
    let another = |changes: &str| {
        let changes = format!("'number', 3, 'page_key', 'x', {changes}");
        copy("invoices", "number = 1", &changes)
    };
    let payment = |changes| copy("invoice_payments", "true", changes);
    let count = |what: &str| format!("UPDATE invoice_series SET last = {what}");
    let counted_note = format!(
        "WITH counted AS ({}) {}",
        count("3"),
        copy("invoices", "number = 2", "'number', 3, 'page_key', 'x'")
    );
    let sql = str::to_owned;
    #[rustfmt::skip]
    let cases = [
        (another("'number', 1"), "one_invoice_per_number"),
        (another("'page_key', page_key"), "one_invoice_per_page"),
        (another("'number', 3"), "invoice_number_counted"),
        (another("'year', 2009"), "invoice_in_its_year"),
        (another("'due_on', NULL"), "only_invoices_are_due"),
        (another("'tax_minor', total_minor + 1"), "invoice_amounts_fit"),
        (copy("invoices", "number = 2", "'number', 3, 'page_key', 'x', 'replaces', corrects"), "only_invoices_replace"),
        (format!("WITH first AS ({}) {}", another("'replaces', id"), another("'replaces', id, 'number', 4, 'page_key', 'y'")), "invoice_replaced_once"),
        (count("last + 1"), "invoice_series_without_gaps"),
        (count("last - 1"), "invoice_series_without_gaps"),
        (counted_note, "open_amount_agrees"),
        (payment("'amount_minor', 1"), "open_amount_agrees"),
        (sql("UPDATE invoice_balances SET open_minor = 1"), "open_amount_agrees"),
        (payment("'amount_minor', -1000000"), "invoice_payments_not_below_zero"),
        (payment("'amount_minor', 0"), "invoice_payment_has_an_amount"),
        (payment("'method', 'cash'"), "invoice_payment_method_known"),
        (copy("bank_entries", "true", "'payer', ''"), "bank_entry_once"),
        (sql("UPDATE bank_entries SET unassigned_minor = -1"), "bank_entry_used_once"),
        (copy("credited_rides", "true", "'amount_minor', 0"), "credit_is_positive"),
        (sql("UPDATE invoices SET reason = 'x'"), "invoices_final"),
        (sql("DELETE FROM credited_rides"), "credited_rides_final"),
        (sql("DELETE FROM invoice_payments"), "invoice_payments_final"),
    ];
    check(&rig.rig, &cases).await;
}
