//! Inserts a correct ride on account with its invoice, a credit note and a payment, then inserts
//! each violation that a check must find.

use super::{
    money::{AT, disable_triggers, expect_found, posted, publish_intent_event, row, transfers},
    *,
};

const CUSTOMER: &str = "00000000-0000-0000-0000-0000000000c1";
const INVOICE: &str = "00000000-0000-0000-0000-000000000081";
const CREDIT_NOTE: &str = "00000000-0000-0000-0000-000000000082";
const PAYMENT_ID: &str = "00000000-0000-0000-0000-000000000083";
const BANK_ENTRY: &str = "00000000-0000-0000-0000-000000000084";
const CANCELLATION: &str = "00000000-0000-0000-0000-000000000085";
const REPLACEMENT: &str = "00000000-0000-0000-0000-000000000086";

/// Makes the completed trip one on account, and inserts its intent, ride and transfers.
pub async fn put_billed(databases: &mut Databases) {
    let billing = json!({"customer": CUSTOMER});
    sqlx::query("UPDATE trips SET payment_method = 'ACCOUNT', billing = $1")
        .bind(billing)
        .execute(&mut databases.trip)
        .await
        .unwrap();
    let payment = &mut databases.payment;
    let intent = json!({"id": INTENT, "trip": T, "rider": RIDER, "method": "ACCOUNT", "state": "BILLED", "currency": "USD",
        "amount_minor": 1000, "held_minor": 0, "version": 1, "created_at": AT, "updated_at": AT, "ended_as": "DRIVEN",
        "ended_at": AT, "charge_minor": 1000, "driver": DRIVER, "driver_due_minor": 700, "tax_minor": 50});
    row(payment, "intents", intent).await;
    let ride = json!({"trip": T, "customer": CUSTOMER, "rider": RIDER, "city": "sf", "product": "standard", "currency": "USD",
        "version": 6, "estimate_minor": 1000, "cost_centre": "", "fields": [], "passenger_name": "", "pickup": "", "stops": [],
        "dropoff": "", "pickup_at": AT, "distance_m": 500, "tax_bp": 526, "ended_as": "DRIVEN", "ended_at": AT,
        "charge_minor": 1000, "tax_minor": 50, "extras_minor": 0, "rounding_minor": 0});
    row(payment, "account_rides", ride).await;
    let rider = format!("riders/{RIDER}");
    let driver = format!("drivers/{DRIVER}");
    let customer = format!("customers/{CUSTOMER}");
    let shares = [
        posted(3, &rider, &driver, 700, "driver_share"),
        posted(4, &rider, "platform:tax", 50, "tax"),
        posted(5, &rider, "platform:revenue", 250, "platform_fee"),
        posted(6, &customer, &rider, 1000, "receivable"),
    ];
    transfers(payment, INTENT, &shares).await;
    publish_intent_event(databases, 90, "Billed", &format!("intents/{INTENT}")).await;
}

/// An invoice or credit note with one line for the trip.
fn document(id: &str, number: u32, gross_minor: i64, tax_minor: i64) -> Value {
    let line = json!({"item": {"ride": {"trip": T}, "tax_rate": 526, "gross_minor": gross_minor}, "net_minor": gross_minor - tax_minor});
    let rate = json!({"rate": 526, "gross_minor": gross_minor, "tax_minor": tax_minor});
    json!({"id": id, "customer": CUSTOMER, "customer_name": "Clinic", "city": "sf", "time_zone": "UTC", "prefix": "SF-INV",
        "year": 2008, "number": number, "issued_at": AT, "currency": "USD", "total_minor": gross_minor, "tax_minor": tax_minor,
        "reason": "", "page_key": id, "document": {"lines": [line], "rates": [rate], "gross_minor": gross_minor, "tax_minor": tax_minor}})
}

async fn billed_ride() -> City {
    let mut city = city().await;
    ride(&mut city, &COMPLETED_RIDE, "COMPLETED", "BILLED").await;
    city
}

/// The invoice has one cent more tax than its ride. 200 of it are credited, and 500 are paid.
async fn invoice_ride(payment: &mut PgConnection) {
    let customer = format!("customers/{CUSTOMER}");
    let series = json!({"prefix": "SF-INV", "year": 2008, "last": 2, "last_at": AT});
    row(payment, "invoice_series", series).await;
    let mut invoice = document(INVOICE, 1, 1000, 51);
    invoice["due_on"] = json!("2008-06-30");
    row(payment, "invoices", invoice).await;
    let rounding = posted(10, "platform:revenue", "platform:tax", 1, "tax_rounding");
    transfers(payment, INVOICE, &[rounding]).await;

    let mut credit_note = document(CREDIT_NOTE, 2, 200, 10);
    credit_note["corrects"] = json!(INVOICE);
    row(payment, "invoices", credit_note).await;
    let credited = json!({"credit_note": CREDIT_NOTE, "trip": T, "amount_minor": 200});
    row(payment, "credited_rides", credited).await;
    let credit = [
        posted(11, "platform:revenue", &customer, 190, "credit_note"),
        posted(12, "platform:tax", &customer, 10, "credit_note"),
    ];
    transfers(payment, CREDIT_NOTE, &credit).await;

    let entry = json!({"id": BANK_ENTRY, "entry_key": "1", "booked_on": "2008-05-31", "currency": "USD", "amount_minor": 600,
        "payer": "Clinic", "remittance": "", "imported_at": AT, "imported_by": RIDER, "unassigned_minor": 100});
    row(payment, "bank_entries", entry).await;
    let paid = json!({"id": PAYMENT_ID, "invoice": INVOICE, "amount_minor": 500, "method": "bank", "bank_entry": BANK_ENTRY,
        "note": "", "paid_on": "2008-05-20", "created_at": AT});
    row(payment, "invoice_payments", paid).await;
    let paid = posted(13, "bank", &customer, 500, "invoice_payment");
    transfers(payment, PAYMENT_ID, &[paid]).await;
    let balance = json!({"invoice": INVOICE, "open_minor": 300});
    row(payment, "invoice_balances", balance).await;
    disable_triggers(payment).await;
    let invoiced = "UPDATE account_rides SET invoice = (SELECT invoice FROM invoice_balances)";
    change(payment, invoiced).await;
}

#[tokio::test]
async fn a_ride_on_account_may_wait_for_its_invoice_for_a_month() {
    let mut city = billed_ride().await;
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
    disable_triggers(&mut city.databases.payment).await;
    let ended_earlier: [(&str, &[&str]); 2] = [
        (
            "UPDATE account_rides SET ended_at = ended_at - interval '31 days 2 hours'",
            &[],
        ),
        (
            "UPDATE account_rides SET ended_at = ended_at - interval '33 days'",
            &["invoices due"],
        ),
    ];
    for (sql, expected) in ended_earlier {
        let failed = failed_after(&mut city, |databases| &mut databases.payment, sql).await;
        assert_eq!(failed, expected, "{sql}");
    }
    let in_trips = [
        (
            "account trips",
            "UPDATE trips SET billing = jsonb_build_object('customer', rider)",
        ),
        ("account trips", "UPDATE trips SET payment_method = 'CARD'"),
    ];
    assert_found_in_trips(&mut city, &in_trips).await;
}

#[tokio::test]
async fn violations_in_invoices_are_found() {
    let second_invoice = "CREATE TEMP TABLE twin AS SELECT * FROM invoices WHERE corrects IS NULL;
        UPDATE twin SET id = gen_random_uuid(), number = 3, page_key = ''; INSERT INTO invoices SELECT * FROM twin";
    let other_line =
        "UPDATE invoices SET document = jsonb_set(document, '{lines,0,item,gross_minor}', '999')";
    let violations: &[(&str, &str)] = &[
        ("account trips", "DELETE FROM account_rides"),
        ("account rides", "UPDATE account_rides SET tax_minor = 49"),
        ("account rides", "UPDATE intents SET state = 'VOIDED'"),
        ("money of trips", "UPDATE intents SET owed_minor = 1000"),
        ("holds", "UPDATE intents SET state = 'AWAITS_BILLING'"),
        ("money told", "DELETE FROM outbox WHERE kind LIKE '%Billed'"),
        ("invoiced rides", second_invoice),
        ("invoiced rides", other_line),
        ("invoiced rides", "UPDATE account_rides SET invoice = NULL"),
        ("invoiced rides", "UPDATE invoices SET customer = id"),
        ("credit notes", "DELETE FROM credited_rides"),
        (
            "credit notes",
            "UPDATE account_rides SET charge_minor = 199",
        ),
        ("invoice numbers", "UPDATE invoice_series SET last = 3"),
        ("invoice totals", other_line),
        ("invoice totals", "UPDATE invoices SET tax_minor = 9"),
        (
            "invoice totals",
            "UPDATE invoices SET document = jsonb_set(document, '{rates,0,rate}', '700')",
        ),
        ("invoices open", "DELETE FROM invoice_balances"),
        (
            "invoices open",
            "UPDATE invoice_payments SET method = 'card'",
        ),
        (
            "invoices open",
            "UPDATE bank_entries SET amount_minor = 599",
        ),
        (
            "invoice stories",
            "DELETE FROM ledger.transfers WHERE code = 'tax_rounding'",
        ),
        (
            "invoice stories",
            "UPDATE ledger.transfers SET debit = 'platform:revenue' WHERE code = 'credit_note'",
        ),
        (
            "invoice stories",
            "UPDATE ledger.transfers SET amount_minor = 499 WHERE code = 'invoice_payment'",
        ),
        (
            "invoices open",
            "UPDATE invoice_payments SET dispute = 'dp_1'",
        ),
        ("ledger references", "DELETE FROM invoice_payments"),
        (
            "invoices paid",
            "UPDATE invoice_payments SET amount_minor = -1",
        ),
        (
            "reversals",
            "WITH transfer AS (
                 INSERT INTO bank_entries (id, entry_key, booked_on, currency, amount_minor, payer, remittance, imported_at, imported_by, unassigned_minor, closed_as)
                 VALUES (gen_random_uuid(), 'hotel', now(), 'USD', 500, 'Hotel', '', now(), gen_random_uuid(), 0, 'reversed') RETURNING id)
             UPDATE invoice_payments SET bank_entry = (TABLE transfer)",
        ),
        (
            "customers owe",
            "UPDATE invoice_balances SET open_minor = 0",
        ),
    ];
    let mut city = billed_ride().await;
    invoice_ride(&mut city.databases.payment).await;
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
    for (check, sql) in violations {
        expect_found(&mut city, |databases| &mut databases.payment, check, sql).await;
    }
}

/// Cancels the 800 that are left of the invoice, and bills them on a replacement.
async fn replace_invoice(payment: &mut PgConnection) {
    let customer = format!("customers/{CUSTOMER}");
    let mut cancellation = document(CANCELLATION, 3, 800, 40);
    cancellation["corrects"] = json!(INVOICE);
    row(payment, "invoices", cancellation).await;
    let credited = json!({"credit_note": CANCELLATION, "trip": T, "amount_minor": 800});
    row(payment, "credited_rides", credited).await;
    let credit = [
        posted(14, "platform:revenue", &customer, 760, "credit_note"),
        posted(15, "platform:tax", &customer, 40, "credit_note"),
    ];
    transfers(payment, CANCELLATION, &credit).await;

    let mut replacement = document(REPLACEMENT, 4, 800, 40);
    replacement["replaces"] = json!(INVOICE);
    replacement["due_on"] = json!("2008-06-30");
    row(payment, "invoices", replacement).await;
    let rebilled = [
        posted(16, &customer, "platform:revenue", 760, "receivable"),
        posted(17, &customer, "platform:tax", 40, "receivable"),
    ];
    transfers(payment, REPLACEMENT, &rebilled).await;
    let balance = json!({"invoice": REPLACEMENT, "open_minor": 800});
    row(payment, "invoice_balances", balance).await;
    disable_triggers(payment).await;
    let overpaid = "UPDATE invoice_balances SET open_minor = -500 WHERE open_minor = 300";
    change(payment, overpaid).await;
    change(payment, "UPDATE invoice_series SET last = 4").await;
}

#[tokio::test]
async fn violations_in_replacements_are_found() {
    let violations: &[(&str, &str)] = &[
        (
            "replacements",
            "UPDATE invoices SET document = jsonb_set(document, '{lines,0,item,gross_minor}', '1001') WHERE number = 4",
        ),
        (
            "replacements",
            "UPDATE invoices SET total_minor = 799 WHERE number = 3",
        ),
        (
            "replacements",
            "UPDATE invoices SET customer = id WHERE number = 4",
        ),
        ("invoiced rides", "UPDATE invoices SET replaces = NULL"),
        (
            "invoice stories",
            "DELETE FROM ledger.transfers WHERE code = 'receivable' AND credit = 'platform:tax'",
        ),
    ];
    let mut city = billed_ride().await;
    invoice_ride(&mut city.databases.payment).await;
    replace_invoice(&mut city.databases.payment).await;
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
    for (check, sql) in violations {
        expect_found(&mut city, |databases| &mut databases.payment, check, sql).await;
    }
}
