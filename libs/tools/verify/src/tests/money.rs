//! Inserts a correct ride in every record of its money, then inserts each violation that a check
//! must find.

use super::*;
use crate::funnel;

pub const AT: &str = "2008-05-31T00:00:00Z";
const PAYOUT: &str = "00000000-0000-0000-0000-000000000077";
const DEBT_PAYMENT: &str = "00000000-0000-0000-0000-000000000078";
/// The tables of payment and the ledger whose constraints are removed.
const TABLES: &str = "'public.intents', 'public.extras', 'public.refunds', 'public.disputes', 'public.work', 'public.requests', \
    'public.payouts', 'public.payout_lines', 'ledger.transfers', 'ledger.entries', 'ledger.pendings', 'ledger.balances'";

/// Creates payment's own tables without constraints, and copies of the event tables. The ledger's
/// triggers still compute its balances until [`disable_triggers`] is called.
pub async fn database(bus: &[&str]) -> (TestDb, PgConnection) {
    let db = TestDb::copy_of("vpayment", async |pg| {
        hexcab_pg::months::migrate(&pg).await.unwrap();
        let mut ledger = sqlx::migrate!("../../../services/payment/ledger/migrations");
        ledger.dangerous_set_table_name("_hexcab_ledger_migrations");
        pg.migrate(&ledger).await.unwrap();
        pg.migrate(&PAYMENT).await.unwrap();
        hexcab_bus::migrate(&pg).await.unwrap();
        let sql = format!(
            "DO $$ DECLARE one record; BEGIN
                 FOR one IN SELECT conrelid::regclass AS of, conname FROM pg_constraint
                     WHERE contype IN ('c', 'f', 'u') AND conrelid = ANY (ARRAY[{TABLES}]::regclass[])
                 LOOP EXECUTE format('ALTER TABLE %s DROP CONSTRAINT %I CASCADE', one.of, one.conname); END LOOP;
                 FOR one IN SELECT indexrelid::regclass AS of FROM pg_index
                     WHERE indisunique AND NOT indisprimary AND indrelid = ANY (ARRAY[{TABLES}]::regclass[])
                 LOOP EXECUTE format('DROP INDEX %s', one.of); END LOOP;
             END $$;
             ALTER TABLE ledger.transfers DISABLE TRIGGER transfers_agree"
        );
        sqlx::raw_sql(AssertSqlSafe(sql))
            .execute(pg.pool())
            .await
            .unwrap();
        plant(&pg, bus).await;
    })
    .await;
    let connection = connect_to_planted(&db).await;
    (db, connection)
}

/// Disables all triggers, so that the database neither computes nor refuses anything.
pub async fn disable_triggers(payment: &mut PgConnection) {
    change(payment, "SET session_replication_role = replica").await;
}

pub async fn row(payment: &mut PgConnection, table: &str, row: Value) {
    change(payment, "SET session_replication_role = replica").await;
    super::put(payment, table, row).await;
    change(payment, "SET session_replication_role = origin").await;
}

/// A transfer.
#[derive(Clone, Copy)]
pub struct Line<'a> {
    number: u32,
    kind: &'a str,
    debit: &'a str,
    credit: &'a str,
    minor: i64,
    /// The number and the amount of the pending transfer that it resolves.
    resolves: Option<(u32, i64)>,
    code: &'a str,
}

pub fn posted<'a>(
    number: u32,
    debit: &'a str,
    credit: &'a str,
    minor: i64,
    code: &'a str,
) -> Line<'a> {
    Line {
        number,
        kind: "posted",
        debit,
        credit,
        minor,
        resolves: None,
        code,
    }
}

fn pending<'a>(
    number: u32,
    debit: &'a str,
    credit: &'a str,
    minor: i64,
    code: &'a str,
) -> Line<'a> {
    let kind = "pending";
    Line {
        kind,
        ..posted(number, debit, credit, minor, code)
    }
}

impl Line<'_> {
    /// The same transfer as the one that posts or voids a pending transfer, whose number and amount
    /// are given.
    fn resolves(self, kind: &'static str, number: u32, minor: i64) -> Self {
        Self {
            kind,
            resolves: Some((number, minor)),
            ..self
        }
    }
}

/// Inserts a group of transfers that refer to the same intent or payout.
pub async fn transfers(payment: &mut PgConnection, about: &str, group: &[Line<'_>]) {
    let id = |number: u32| format!("00000000-0000-0000-0000-0000000002{number:02}");
    let lines: Vec<String> = (1..)
        .zip(group)
        .map(|(place, line)| {
            let Line { number, kind, debit, credit, minor, resolves, code } = line;
            let (pending, promised) = resolves.map_or(("NULL".to_owned(), "NULL".to_owned()), |(of, minor)| {
                (format!("'{}'", id(of)), minor.to_string())
            });
            let own = id(*number);
            let first = id(group[0].number);
            let size = group.len();
            format!(
                "('{own}', '{kind}', '{debit}', '{credit}', 'USD', {minor}, {pending}, {promised}, '{code}', '{about}', '{AT}', \
                 '{first}', {place}, {size})"
            )
        })
        .collect();
    let sql = format!(
        "INSERT INTO ledger.transfers (id, kind, debit, credit, currency, amount_minor, pending_id, pending_minor, code, \
         reference, at, group_id, group_line, group_size) VALUES {}",
        lines.join(", ")
    );
    sqlx::raw_sql(AssertSqlSafe(sql))
        .execute(payment)
        .await
        .unwrap();
}

/// Inserts a receipt of the intent, or a credit note, with this number and amount.
async fn put_receipt(payment: &mut PgConnection, number: u32, minor: i64, refund: Option<&str>) {
    let document = json!({"total": {"minor": minor, "currency": "USD"}, "time_zone": "UTC"});
    let id = format!("00000000-0000-0000-0000-0000000003{number:02}");
    let receipt = json!({"id": id, "intent": INTENT, "refund": refund, "issued_at": AT, "prefix": "SF", "year": 2008,
        "number": number, "page_key": id, "document": document});
    row(payment, "receipts", receipt).await;
}

/// Publishes an event about the intent, and marks it as processed by trip, and by notification if
/// its rider gets a message.
pub async fn publish_intent_event(
    databases: &mut Databases,
    number: i32,
    kind: &str,
    subject: &str,
) {
    let is_for_rider = matches!(
        kind,
        "HoldDeclined"
            | "CaptureFailed"
            | "RestDeclined"
            | "TipDeclined"
            | "ConfirmationRequired"
            | "Refunded"
            | "ReceiptIssued"
    );
    let id = event_id(number);
    let kind = format!("hexcab.payment.v1.{kind}");
    publish(
        &mut databases.payment,
        &id,
        "hexcab.payment.v1",
        &kind,
        subject,
    )
    .await;
    process(&mut databases.trip, "trip", &id, &kind).await;
    if is_for_rider {
        let notification = databases.notification.as_mut().unwrap();
        process(notification, "notification", &id, &kind).await;
    }
}

async fn charge(databases: &mut Databases, id: &str, amount: i64, received: i64, status: &str) {
    let row = json!({"id": id, "seq": 1, "amount": amount, "amount_received": received, "currency": "usd", "status": status,
        "payment_method": "card", "metadata": {"key": id}});
    let sandbox = databases.sandbox.as_mut().unwrap();
    super::put(sandbox, "payment_intents", row).await;
}

/// Inserts an intent in state `HELD`, `CAPTURED` or `DECLINED` with its transfers, events and
/// processor payment. A declined intent is a debt of the rider.
pub async fn put(databases: &mut Databases, state: &str) {
    let rider = format!("riders/{RIDER}");
    let driver = format!("drivers/{DRIVER}");
    let subject = format!("intents/{INTENT}");
    let ended = state != "HELD";
    let mut intent = json!({"id": INTENT, "trip": T, "rider": RIDER, "method": "CARD", "state": state, "currency": "USD",
        "amount_minor": 1000, "held_minor": 1000, "processor_id": "pi_1", "version": if ended { 2 } else { 1 },
        "created_at": AT, "updated_at": AT});
    if ended {
        let ending = json!({"ended_as": "DRIVEN", "ended_at": AT, "charge_minor": 1000, "driver": DRIVER,
            "driver_due_minor": 700, "tax_minor": 50});
        intent
            .as_object_mut()
            .unwrap()
            .extend(ending.as_object().unwrap().clone());
    }
    let payment = &mut databases.payment;
    if ended {
        let series = json!({"prefix": "SF", "year": 2008, "last": 1, "last_at": AT});
        row(payment, "receipt_series", series).await;
    }
    let hold = pending(1, "processor", &rider, 1000, "hold");
    let shares = [
        posted(3, &rider, &driver, 700, "driver_share"),
        posted(4, &rider, "platform:tax", 50, "tax"),
        posted(5, &rider, "platform:revenue", 250, "platform_fee"),
    ];
    match state {
        "HELD" => {
            row(payment, "intents", intent).await;
            transfers(payment, INTENT, &[hold]).await;
            charge(databases, "pi_1", 1000, 0, "requires_capture").await;
            publish_intent_event(databases, 90, "HoldPlaced", &subject).await;
        }
        "CAPTURED" => {
            intent["captured_minor"] = json!(1000);
            intent["owed_minor"] = json!(0);
            row(payment, "intents", intent).await;
            transfers(payment, INTENT, &[hold]).await;
            let kept =
                posted(2, "processor", &rider, 1000, "capture").resolves("post_pending", 1, 1000);
            transfers(payment, INTENT, &[&[kept][..], &shares].concat()).await;
            put_receipt(payment, 1, 1000, None).await;
            charge(databases, "pi_1", 1000, 1000, "succeeded").await;
            publish_intent_event(databases, 90, "HoldPlaced", &subject).await;
            publish_intent_event(databases, 91, "Captured", &subject).await;
        }
        _ => {
            intent["held_minor"] = json!(0);
            intent["processor_id"] = Value::Null;
            intent["decline_code"] = json!("card_declined");
            intent["owed_minor"] = json!(1000);
            row(payment, "intents", intent).await;
            transfers(payment, INTENT, &[hold]).await;
            let released =
                posted(2, "processor", &rider, 0, "release").resolves("void_pending", 1, 1000);
            transfers(payment, INTENT, &[released]).await;
            transfers(payment, INTENT, &shares).await;
            put_receipt(payment, 1, 1000, None).await;
            charge(databases, "pi_1", 1000, 0, "requires_payment_method").await;
            publish_intent_event(databases, 90, "HoldDeclined", &subject).await;
            publish_intent_event(databases, 91, "DebtIncurred", &subject).await;
        }
    }
}

async fn completed_ride(money: &str) -> City {
    let mut city = city().await;
    ride(&mut city, &COMPLETED_RIDE, "COMPLETED", money).await;
    disable_triggers(&mut city.databases.payment).await;
    city
}

/// Creates a ride that was captured and tipped, partly refunded and partly disputed, and whose
/// driver was paid. The rider also paid a debt, of which a part was refunded.
async fn ride_with_everything() -> City {
    let mut city = city().await;
    ride(&mut city, &COMPLETED_RIDE, "COMPLETED", "CAPTURED").await;
    let databases = &mut city.databases;
    let rider = format!("riders/{RIDER}");
    let driver = format!("drivers/{DRIVER}");
    let payment = &mut databases.payment;
    let tip = json!({"id": INTENT, "intent": INTENT, "kind": "TIP", "amount_minor": 200, "driver": DRIVER, "state": "DONE",
        "processor_id": "pi_tip", "created_at": AT});
    row(payment, "extras", tip).await;
    transfers(
        payment,
        INTENT,
        &[pending(10, "processor", &rider, 200, "tip")],
    )
    .await;
    let tipped = [
        posted(11, "processor", &rider, 200, "tip").resolves("post_pending", 10, 200),
        posted(12, &rider, &driver, 200, "tip"),
    ];
    transfers(payment, INTENT, &tipped).await;
    let refund = json!({"id": INTENT, "intent": INTENT, "amount_minor": 100, "driver_minor": 70, "tax_minor": 5, "clawback": true,
        "reason": "late", "operator": RIDER, "state": "DONE", "processor_id": "re_1", "created_at": AT});
    row(payment, "refunds", refund).await;
    put_receipt(payment, 2, -100, Some(INTENT)).await;
    let series = "SET session_replication_role = replica; UPDATE receipt_series SET last = 2";
    change(payment, series).await;
    change(payment, "SET session_replication_role = origin").await;
    transfers(
        payment,
        INTENT,
        &[pending(20, &rider, "processor", 100, "refund")],
    )
    .await;
    let refunded = [
        posted(21, "platform:revenue", &rider, 25, "refund"),
        posted(22, "platform:tax", &rider, 5, "refund"),
        posted(23, &driver, &rider, 70, "refund"),
        posted(24, &rider, "processor", 100, "refund").resolves("post_pending", 20, 100),
    ];
    transfers(payment, INTENT, &refunded).await;
    let dispute = json!({"id": "dp_1", "intent": INTENT, "payment": "pi_1", "amount_minor": 50, "reason": "fraudulent",
        "state": "OPEN", "opened_at": AT});
    row(payment, "disputes", dispute).await;
    let opened = posted(30, "processor:disputes", "processor", 50, "chargeback");
    transfers(payment, INTENT, &[opened]).await;
    let head = json!({"id": PAYOUT, "currency": "USD", "as_of": AT, "minimum_minor": 1, "line_count": 1, "total_minor": 500,
        "sha256": "\\x00", "state": "CONFIRMED", "created_at": AT, "confirmed_at": AT});
    row(payment, "payouts", head).await;
    let line = json!({"payout": PAYOUT, "number": 1, "driver": DRIVER, "currency": "USD", "amount_minor": 500,
        "transfer": "00000000-0000-0000-0000-000000000240", "state": "PAID"});
    row(payment, "payout_lines", line).await;
    transfers(
        payment,
        PAYOUT,
        &[pending(40, &driver, "platform:payouts", 500, "payout")],
    )
    .await;
    let paid = [
        posted(41, &driver, "platform:payouts", 500, "payout").resolves("post_pending", 40, 500),
        posted(42, "platform:payouts", "bank", 500, "payout"),
    ];
    transfers(payment, PAYOUT, &paid).await;
    let paid_in = json!({"id": PAYOUT, "driver": DRIVER, "currency": "USD", "amount_minor": 30, "note": "cash", "operator": RIDER,
        "created_at": AT});
    row(payment, "driver_payments", paid_in).await;
    let paid_in = posted(50, "bank", &driver, 30, "cash_commission");
    transfers(payment, PAYOUT, &[paid_in]).await;
    let debt = json!({"id": DEBT_PAYMENT, "rider": RIDER, "processor_id": "cs_1", "url": "", "return_url": "", "currency": "USD",
        "amount_minor": 300, "payment": "pi_debt", "created_at": AT, "ended_at": AT});
    row(payment, "checkout_sessions", debt).await;
    let paid = posted(60, "processor", &rider, 300, "debt_payment");
    let pending = pending(61, &rider, "processor", 90, "refund");
    let refunded = [
        posted(62, "platform:revenue", &rider, 90, "refund"),
        posted(63, &rider, "processor", 90, "refund").resolves("post_pending", 61, 90),
    ];
    for group in [&[paid][..], &[pending], &refunded] {
        transfers(payment, DEBT_PAYMENT, group).await;
    }
    let refund = json!({"id": DEBT_PAYMENT, "debt_payment": DEBT_PAYMENT, "amount_minor": 90, "reason": "ours", "operator": RIDER,
        "state": "DONE", "processor_id": "re_debt", "created_at": AT});
    row(payment, "debt_refunds", refund).await;
    let now = "UPDATE intents SET state = 'PARTLY_REFUNDED', refunded_minor = 100, version = 5";
    disable_triggers(payment).await;
    change(payment, now).await;
    let subject = format!("intents/{INTENT}");
    for (number, kind) in [
        (92, "TipCharged"),
        (93, "Refunded"),
        (94, "ChargebackOpened"),
    ] {
        publish_intent_event(databases, number, kind, &subject).await;
    }
    for (number, kind) in [(95, "PayoutBatchCreated"), (96, "PayoutBatchConfirmed")] {
        publish_intent_event(databases, number, kind, &format!("payouts/{PAYOUT}")).await;
    }
    charge(databases, "pi_tip", 200, 200, "succeeded").await;
    charge(databases, "pi_debt", 300, 300, "succeeded").await;
    let sandbox = databases.sandbox.as_mut().unwrap();
    let back = json!({"id": "re_1", "seq": 1, "payment_intent": "pi_1", "amount": 100, "status": "succeeded",
        "metadata": {"key": "re_1"}, "created_at": AT});
    super::put(sandbox, "refunds", back).await;
    let back = json!({"id": "re_debt", "seq": 2, "payment_intent": "pi_debt", "amount": 90, "status": "succeeded",
        "metadata": {"key": "re_debt"}, "created_at": AT});
    super::put(sandbox, "refunds", back).await;
    let taken = json!({"id": "dp_1", "seq": 1, "payment_intent": "pi_1", "amount": 50, "status": "needs_response",
        "reason": "fraudulent", "created_at": AT});
    super::put(sandbox, "disputes", taken).await;
    city
}

#[tokio::test]
async fn a_ride_with_a_tip_refund_dispute_and_payout_has_no_violations() {
    let mut city = ride_with_everything().await;
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
}

/// The summary that a run prints uses the same tables.
#[tokio::test]
async fn the_summary_matches_the_ledger_balances() {
    let mut city = ride_with_everything().await;
    let money = funnel::count(&mut city.databases).await.unwrap().money;
    assert_eq!(money.ledger_sum_minor, 0, "{money:?}");
    let payment = &mut city.databases.payment;
    for (account, minor) in [
        ("drivers/%", money.drivers_owed_minor),
        ("platform:revenue", money.revenue_minor),
        ("platform:tax", money.tax_minor),
    ] {
        let balance: i64 = sqlx::query_scalar(
            "SELECT coalesce(sum(credits_posted - debits_posted), 0)::bigint FROM ledger.balances WHERE account LIKE $1",
        )
        .bind(account)
        .fetch_one(&mut *payment)
        .await
        .unwrap();
        assert_eq!(minor, balance, "{account}");
        assert_ne!(minor, 0, "{account}");
    }
}

#[tokio::test]
async fn a_declined_ride_that_became_a_debt_has_no_violations() {
    let mut city = completed_ride("DECLINED").await;
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
}

#[tokio::test]
async fn a_hold_may_be_declined_during_the_ride_but_not_before() {
    for (state, expect_found) in [("IN_PROGRESS", false), ("EN_ROUTE", true)] {
        let mut city = completed_ride("DECLINED").await;
        let open = "UPDATE intents SET owed_minor = NULL, ended_as = NULL, ended_at = NULL, charge_minor = NULL, driver = NULL,
            driver_due_minor = NULL, tax_minor = NULL";
        change(&mut city.databases.payment, open).await;
        let of_trip = format!(
            "UPDATE trips SET charge_minor = NULL, driver_due_minor = NULL, state = '{state}'"
        );
        sqlx::raw_sql(AssertSqlSafe(of_trip))
            .execute(&mut city.databases.trip)
            .await
            .unwrap();
        let failed = failed(&mut city).await;
        assert_eq!(
            failed.contains(&"money of trips"),
            expect_found,
            "{state}: {failed:?}"
        );
        // The ledger still has the shares of a completed trip, which this trip does not have.
        assert!(failed.contains(&"money stories"), "{failed:?}");
    }
}

/// Runs the statement in one of the databases, expects that this check finds it, and undoes it.
pub async fn expect_found(
    city: &mut City,
    database: fn(&mut Databases) -> &mut PgConnection,
    check: &str,
    sql: &'static str,
) {
    let failed = failed_after(city, database, sql).await;
    assert!(
        failed.contains(&check),
        "{check} not in {failed:?} after {sql}"
    );
}

#[tokio::test]
async fn violations_in_payment_are_found() {
    let revenue = "UPDATE ledger.entries SET posted_minor = posted_minor + 1 WHERE account = 'platform:revenue'";
    let elsewhere = "UPDATE ledger.transfers SET reference = gen_random_uuid() WHERE code = 'tax'";
    let violations: &[(&str, &str)] = &[
        ("ledger sum", revenue),
        (
            "ledger sum",
            "UPDATE ledger.entries SET pending_minor = pending_minor + 1 WHERE account = 'processor'",
        ),
        ("ledger rules", revenue),
        (
            "ledger rules",
            "DELETE FROM ledger.transfers WHERE code = 'tax'",
        ),
        ("ledger references", elsewhere),
        ("money stories", elsewhere),
        ("money stories", "UPDATE intents SET captured_minor = 999"),
        ("money stories", "UPDATE intents SET tax_minor = 49"),
        (
            "money told",
            "DELETE FROM outbox WHERE kind LIKE '%Captured'",
        ),
        ("money told", "INSERT INTO outbox SELECT * FROM outbox"),
        ("money told", "UPDATE intents SET version = 3"),
        ("money of trips", "DELETE FROM intents"),
        ("money of trips", "UPDATE intents SET owed_minor = 1"),
        (
            "money of trips",
            "UPDATE intents SET state = 'CASH_COLLECTED'",
        ),
        (
            "money of trips",
            "UPDATE intents SET state = 'TERMINAL_COLLECTED'",
        ),
        ("money of trips", "UPDATE intents SET extras_minor = 1"),
        ("money of trips", "UPDATE intents SET rounding_minor = -1"),
        ("money of trips", "UPDATE intents SET driver = rider"),
        (
            "money extra",
            "CREATE TEMP TABLE twin AS SELECT * FROM intents; UPDATE twin SET id = gen_random_uuid(); INSERT INTO intents SELECT * FROM twin",
        ),
        ("money extra", "UPDATE intents SET captured_minor = 900"),
        ("holds", "UPDATE intents SET state = 'HELD'"),
        ("processor", "UPDATE intents SET captured_minor = 999"),
        ("processor", "UPDATE intents SET processor_id = 'pi_2'"),
        (
            "processor",
            "UPDATE intents SET state = 'CAPTURE_FAILED', captured_minor = 0",
        ),
        (
            "processor account",
            "UPDATE ledger.entries SET posted_minor = 999 WHERE account = 'processor' AND posted_minor > 0",
        ),
        (
            "drivers owed",
            "UPDATE ledger.entries SET account = 'platform:tax' WHERE account LIKE 'drivers/%'",
        ),
        ("receipt numbers", "UPDATE receipt_series SET last = 2"),
        ("receipt numbers", "UPDATE receipts SET number = 2"),
        ("receipt numbers", "DELETE FROM receipt_series"),
        ("receipts", "DELETE FROM receipts"),
        (
            "receipts",
            "UPDATE receipts SET document = jsonb_set(document, '{total,minor}', '999')",
        ),
        ("events trip→payment", "DELETE FROM inbox"),
        (
            "events payment→trip",
            "UPDATE outbox SET kind = 'hexcab.payment.v1.HoldDeclined'",
        ),
    ];
    let mut city = completed_ride("CAPTURED").await;
    for (check, sql) in violations {
        expect_found(&mut city, |databases| &mut databases.payment, check, sql).await;
    }
}

/// A ride of which acme took over from the house, for a tenth of the charge.
async fn handed_ride() -> City {
    let mut city = completed_ride("CAPTURED").await;
    let owed = r#"UPDATE trips SET commissions =
        '[{"handover": "00000000-0000-0000-0000-000000000270", "debtor": "acme", "creditor": null, "rate": 1000}]'"#;
    change(&mut city.databases.trip, owed).await;
    let posted = posted(70, "fleets/acme", "platform:commissions", 100, "commission");
    let payment = &mut city.databases.payment;
    change(payment, "SET session_replication_role = origin").await;
    transfers(payment, super::T, &[posted]).await;
    disable_triggers(payment).await;
    city
}

#[tokio::test]
async fn the_ledger_has_the_commission_of_each_trip_that_was_handed_over() {
    let mut city = handed_ride().await;
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
    for sql in [
        "UPDATE ledger.transfers SET amount_minor = 99 WHERE code = 'commission'",
        "UPDATE ledger.transfers SET debit = 'fleets/other' WHERE code = 'commission'",
        "DELETE FROM ledger.transfers WHERE code = 'commission'",
    ] {
        expect_found(
            &mut city,
            |databases| &mut databases.payment,
            "commissions",
            sql,
        )
        .await;
    }
    for sql in [
        "UPDATE trips SET commissions = NULL",
        "UPDATE trips SET extras_minor = 200",
    ] {
        expect_found(
            &mut city,
            |databases| &mut databases.trip,
            "commissions",
            sql,
        )
        .await;
    }
}

#[tokio::test]
async fn violations_in_tips_refunds_disputes_and_payouts_are_found() {
    let second_tip = "INSERT INTO extras SELECT gen_random_uuid(), intent, kind, 1, driver, 'AWAITED', NULL, NULL, created_at FROM extras";
    let two_lines = "UPDATE payouts SET state = 'OPEN'; UPDATE payout_lines SET state = 'PENDING';
        INSERT INTO payout_lines SELECT payout, 2, driver, currency, amount_minor, transfer, state FROM payout_lines";
    let violations: &[(&str, &str)] = &[
        ("money extra", second_tip),
        ("money answered", second_tip),
        ("money extra", "UPDATE extras SET kind = 'REST'"),
        ("money answered", "UPDATE refunds SET state = 'UNKNOWN'"),
        (
            "money answered",
            "INSERT INTO requests (request_id, body_hash, asked_at) VALUES (gen_random_uuid(), '', now())",
        ),
        ("money refunded", "UPDATE refunds SET amount_minor = 1001"),
        ("money refunded", "UPDATE refunds SET tax_minor = 51"),
        ("money refunded", "UPDATE refunds SET driver_minor = 701"),
        ("money refunded", "UPDATE intents SET refunded_minor = 99"),
        ("money stories", "UPDATE refunds SET driver_minor = 60"),
        ("money stories", "UPDATE extras SET amount_minor = 201"),
        ("money stories", "UPDATE disputes SET state = 'LOST'"),
        ("money told", "UPDATE disputes SET state = 'LOST'"),
        (
            "money told",
            "DELETE FROM outbox WHERE kind LIKE '%Refunded'",
        ),
        ("receipts", "DELETE FROM receipts WHERE refund IS NOT NULL"),
        ("payouts", "UPDATE payouts SET total_minor = 501"),
        ("payouts", "UPDATE payouts SET line_count = 2"),
        ("payouts", "UPDATE payouts SET state = 'OPEN'"),
        ("payouts", "UPDATE payout_lines SET state = 'FAILED'"),
        (
            "payouts",
            "UPDATE payout_lines SET transfer = gen_random_uuid()",
        ),
        ("payouts", two_lines),
        ("payouts owed", "UPDATE payout_lines SET amount_minor = 831"),
        ("drivers owed", "DELETE FROM payout_lines"),
        ("drivers owed", "DELETE FROM driver_payments"),
        ("drivers owed", "DELETE FROM extras"),
        ("drivers owed", "DELETE FROM refunds"),
        ("processor", "UPDATE extras SET amount_minor = 201"),
        ("processor", "UPDATE extras SET processor_id = 'pi_none'"),
        ("debt payments", "UPDATE debt_refunds SET amount_minor = 80"),
        ("processor refunds", "DELETE FROM debt_refunds"),
        ("processor refunds", "DELETE FROM refunds"),
        (
            "processor refunds",
            "UPDATE refunds SET processor_id = 're_none'",
        ),
        ("processor disputes", "DELETE FROM disputes"),
        (
            "processor disputes",
            "UPDATE disputes SET amount_minor = 51",
        ),
        ("processor disputes", "UPDATE disputes SET id = 'dp_none'"),
    ];
    let mut city = ride_with_everything().await;
    for (check, sql) in violations {
        expect_found(&mut city, |databases| &mut databases.payment, check, sql).await;
    }
}

#[tokio::test]
async fn differences_at_the_processor_are_found() {
    let violations: &[(&str, &str)] = &[
        (
            "processor",
            "UPDATE payment_intents SET amount_received = 999 WHERE id = 'pi_1'",
        ),
        (
            "processor account",
            "UPDATE payment_intents SET amount_received = 999 WHERE id = 'pi_1'",
        ),
        (
            "processor",
            "UPDATE payment_intents SET id = 'pi_other' WHERE id = 'pi_tip'",
        ),
        (
            "processor keys",
            "UPDATE payment_intents SET metadata = '{\"key\": \"one\"}'",
        ),
        ("processor refunds", "UPDATE refunds SET amount = 99"),
        ("processor account", "UPDATE refunds SET status = 'failed'"),
        ("processor disputes", "UPDATE disputes SET status = 'won'"),
        ("processor account", "UPDATE disputes SET status = 'won'"),
    ];
    let mut city = ride_with_everything().await;
    for (check, sql) in violations {
        expect_found(
            &mut city,
            |databases| databases.sandbox.as_mut().unwrap(),
            check,
            sql,
        )
        .await;
    }
}
