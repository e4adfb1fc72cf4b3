//! The reports and the journal for the bookkeeper, from real rides, receipts and invoices.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use futures::TryStreamExt as _;
use hexcab_bus::{Incoming, Prefix};
use hexcab_chassis::{Clock, status};
use hexcab_cities::Tz;
use hexcab_invoice::Party;
use hexcab_payment::{
    books::grpc::Books,
    config::{Config, cities},
    invoices::{
        domain::{
            credit::CreditScope,
            draft::{BilledCustomer, Issuer, Parties},
            payment::{InvoicePayment, InvoicePaymentMethod},
            period::InvoicePeriod,
            reminder::ReminderSteps,
        },
        store::NewCreditNote,
    },
    on_account::{grpc::Credit, plates::PlateReader},
    receipts::ReceiptIssuer,
};
use hexcab_proto::{
    convert::to_timestamp,
    payment::v1::{
        BooksFile, BooksPeriod, ExportBooksRequest, MoveRideToAccountRequest, StreamBooksRequest,
        books_service_server::BooksService as _, credit_service_server::CreditService as _,
    },
    trip::v1::TripEvent,
};
use hexcab_types::{Currency, DriverId, Money, TripId, id::CustomerId};
use prost::Message as _;
use tonic::{Code, Request, Status};
use uuid::Uuid;

use crate::{
    on_account::OnAccount,
    receipts::KnownRides,
    rig::{Ride, Rig, refund_terms, request_key},
};

const MAY: [&str; 2] = ["2026-05-01", "2026-05-31"];
const JUNE: [&str; 2] = ["2026-06-01", "2026-06-30"];

async fn deliver_now(rig: &Rig, event: &Incoming) {
    let mut body = TripEvent::decode(event.payload.clone()).unwrap();
    body.occur_time = Some(to_timestamp(rig.db.now()));
    let dated = Incoming {
        payload: body.encode_to_vec().into(),
        time: rig.db.now(),
        ..event.clone()
    };
    rig.deliver(&dated).await;
    rig.run_due_steps().await;
}

/// Returns the rig and the driver after these events.
/// - At noon on 31 May: a ride by card with a tip, of which half is refunded; a ride in cash; and
///   a ride on account with a toll.
/// - Six hours later, when it is already June in UTC: a no-show on account.
/// - On 1 June the invoice, and on 5 June a credit note for the no-show. On that day a first
///   payment is recorded, which arrived on 3 June.
async fn two_months() -> (Rig, DriverId) {
    let (clock, hand) = Clock::manual("2026-05-31T19:00:00Z".parse().unwrap());
    let rig = Rig::start_at(clock).await;
    let by_card = Ride::new();
    let driver = by_card.driver;
    let [in_cash, driven, missed] = [(); 3].map(|()| Ride {
        driver,
        ..Ride::new()
    });
    let account = OnAccount::new();
    for event in [
        by_card.requested(),
        by_card.completed(2_000),
        Ride::in_cash(&in_cash.completed(2_000)),
        account.event(&driven.completed_with_toll(880, 0)),
    ] {
        deliver_now(&rig, &event).await;
    }
    let tip = Money::new(300, Currency::Usd);
    let key = request_key();
    let tipped = rig.intents.tip(&key, by_card.trip, by_card.rider, tip);
    tipped.await.unwrap();
    let half = refund_terms(Some(1_000), false);
    let refunded = rig
        .intents
        .refund(&request_key(), by_card.trip, &half)
        .await;
    refunded.unwrap();
    hand.advance(Duration::from_hours(6));
    deliver_now(&rig, &account.event(&missed.no_show(500, 350))).await;
    rig.finish_all_steps().await;

    let rides = Arc::new(KnownRides::with_driver(&by_card));
    let served = cities::load(&["sf".to_owned()], &Prefix::default()).unwrap();
    let receipts = ReceiptIssuer::new(rig.db.clone(), rides.clone(), served);
    while receipts.issue_due().await.unwrap() > 0 {}
    let plates = PlateReader {
        store: rig.db.clone(),
        rides,
    };
    plates.read_missing().await.unwrap();

    hand.set("2026-06-01T19:00:00Z".parse().unwrap());
    let settle_later = || hand.set("2026-06-05T19:00:00Z".parse().unwrap());
    invoice_and_settle_a_part(&rig, account.customer, missed.trip, settle_later).await;
    (rig, driver)
}

fn parties(customer: CustomerId) -> Parties {
    Parties {
        issuer: Issuer {
            seller: Party::default(),
            bank_account: None,
            prefix: "SF-INV".to_owned(),
            time_zone: Tz::named("America/Los_Angeles"),
            language: "en",
        },
        customer: BilledCustomer {
            id: customer,
            number: 10_001,
            city: "sf".to_owned(),
            buyer: Party {
                name: "Clinic".to_owned(),
                ..Party::default()
            },
            language: String::new(),
            buyer_reference: String::new(),
            payment_days: 14,
            period: InvoicePeriod::Monthly,
            shows_passengers: false,
            cost_centres: BTreeMap::new(),
        },
    }
}

async fn invoice_and_settle_a_part(
    rig: &Rig,
    customer: CustomerId,
    credited: TripId,
    let_time_pass: impl FnOnce(),
) {
    let store = &rig.invoices;
    let parties = parties(customer);
    let operator = Uuid::now_v7().into();
    let reminders = ReminderSteps::new(Vec::new()).unwrap();
    let invoice = store
        .issue_invoice_now(&request_key(), &parties, &reminders, operator)
        .await
        .unwrap();
    let_time_pass();
    let note = NewCreditNote {
        invoice,
        scope: CreditScope::Rides([(credited, None)].into()),
        reason: "The car was at the wrong door.".to_owned(),
        operator,
    };
    let issued = store
        .issue_credit_note(&request_key(), &note, &parties)
        .await;
    issued.unwrap();
    let payment = InvoicePayment {
        id: Uuid::now_v7(),
        invoice,
        amount: Money::new(1_000, Currency::Usd),
        method: InvoicePaymentMethod::Bank,
        bank_entry: None,
        dispute: None,
        note: String::new(),
        operator: Some(operator),
        paid_on: "2026-06-03".parse().unwrap(),
        created_at: rig.db.now(),
    };
    let recorded = store.record_invoice_payment(&request_key(), &payment).await;
    recorded.unwrap();
}

/// The lines of an English file, without the names of the columns and without the currency.
pub async fn lines(
    rig: &Rig,
    city: &str,
    file: BooksFile,
    days: [&str; 2],
) -> Result<Vec<String>, Status> {
    let text = export(rig, city, file, days).await?;
    let line = |line: &str| line.strip_suffix(",USD").unwrap().to_owned();
    Ok(text.lines().skip(1).map(line).collect())
}

pub async fn export(
    rig: &Rig,
    city: &str,
    file: BooksFile,
    days: [&str; 2],
) -> Result<String, Status> {
    let parts = books(rig)
        .stream_books(file_request(city, file, days))
        .await?
        .into_inner();
    let content = parts.map_ok(|part| part.content).try_concat().await?;
    Ok(String::from_utf8_lossy(&content).into_owned())
}

fn books(rig: &Rig) -> Books {
    let mut config = Config::default();
    config.peers.identity.clear();
    let served = cities::load(&["sf".to_owned()], &Prefix::default()).unwrap();
    Books::new(rig.db.clone(), served, Clock::system(), &config).unwrap()
}

fn file_request(city: &str, file: BooksFile, days: [&str; 2]) -> Request<StreamBooksRequest> {
    Request::new(StreamBooksRequest {
        period: Some(BooksPeriod {
            city: city.to_owned(),
            first_day: days[0].to_owned(),
            last_day: days[1].to_owned(),
        }),
        file: file.into(),
        language: "en".to_owned(),
    })
}

#[tokio::test]
async fn a_streamed_file_has_more_rows_than_one_response() {
    let (rig, _) = two_months().await;
    let books = books(&rig);
    let request = || file_request("sf", BooksFile::Documents, MAY);
    let whole = async || {
        let StreamBooksRequest {
            period,
            file,
            language,
        } = request().into_inner();
        books
            .export_books(Request::new(ExportBooksRequest {
                period,
                file,
                language,
            }))
            .await
    };
    let short = export(&rig, "sf", BooksFile::Documents, MAY).await.unwrap();
    assert_eq!(
        whole().await.unwrap().into_inner().content,
        short.as_bytes()
    );

    let copy = "BEGIN; SET LOCAL session_replication_role = replica; SET LOCAL statement_timeout = 0;
        INSERT INTO receipts (id, intent, refund, issued_at, prefix, year, number, page_key, document)
        SELECT gen_random_uuid(), intent, gen_random_uuid(), issued_at, prefix, year, 100 + n, n, document
        FROM (SELECT * FROM receipts WHERE refund IS NULL LIMIT 1) one, generate_series(1, 20500) n; ANALYZE; COMMIT";
    sqlx::raw_sql(copy).execute(rig.pg.pool()).await.unwrap();
    assert_eq!(whole().await.unwrap_err().code(), Code::FailedPrecondition);
    let long = export(&rig, "sf", BooksFile::Documents, MAY).await.unwrap();
    assert!(long.starts_with(&short));
    assert_eq!(long.lines().count(), short.lines().count() + 20_500);

    let mut unread = Vec::new();
    for _ in 0..4 {
        unread.push(books.stream_books(request()).await.unwrap());
    }
    let refused = books.stream_books(request()).await.err().unwrap();
    assert_eq!(refused.code(), Code::ResourceExhausted);
}

#[tokio::test]
async fn the_reports_show_each_ride_and_document_on_its_day_in_the_city() {
    let (rig, driver) = two_months().await;
    let noon = format!(
        ",{driver},7ABC123,2026-05-31 12:00,2026-05-31 12:00,3,20.00,0.00,20.00,28.80,3.00,50.80"
    );
    let evening =
        format!(",{driver},,2026-05-31 18:00,2026-05-31 18:00,0,0.00,0.00,0.00,5.00,0.00,3.50");
    let cases: [(_, _, &[&str]); 11] = [
        (
            BooksFile::Sales,
            MAY,
            &[
                "8.11,On account,7ABC123,1,18.50,1.50,20.00",
                "8.11,Card in the app,7ABC123,1,9.25,0.75,10.00",
                "8.11,Cash,7ABC123,1,18.50,1.50,20.00",
                "0,Fees on account,,0,5.00,0.00,5.00",
                "0,On account,7ABC123,0,8.80,0.00,8.80",
            ],
        ),
        (
            BooksFile::Sales,
            JUNE,
            &["0,On account,,0,-5.00,0.00,-5.00"],
        ),
        (BooksFile::Shifts, MAY, &[&noon, &evening]),
        (BooksFile::Shifts, JUNE, &[]),
        (
            BooksFile::Documents,
            JUNE,
            &[
                "2026-06-01,Invoice,SF-INV-2026-000001,On account,,10001,Clinic,8.11,18.50,1.50,20.00",
                "2026-06-01,Invoice,SF-INV-2026-000001,On account,,10001,Clinic,0,13.80,0.00,13.80",
                "2026-06-05,Credit note,SF-INV-2026-000002,On account,,10001,Clinic,0,-5.00,0.00,-5.00",
            ],
        ),
        (BooksFile::OpenItems, MAY, &[]),
        (
            BooksFile::OpenItems,
            ["2026-06-02"; 2],
            &["10001,Clinic,SF-INV-2026-000001,2026-06-01,2026-06-15,0,33.80,0.00,0.00,33.80"],
        ),
        (
            BooksFile::OpenItems,
            ["2026-06-03"; 2],
            &["10001,Clinic,SF-INV-2026-000001,2026-06-01,2026-06-15,0,33.80,0.00,10.00,23.80"],
        ),
        (
            BooksFile::OpenItems,
            JUNE,
            &["10001,Clinic,SF-INV-2026-000001,2026-06-01,2026-06-15,15,33.80,5.00,10.00,18.80"],
        ),
        (
            BooksFile::Journal,
            ["2026-06-03"; 2],
            &["2026-06-03,SF-INV-2026-000001,Payment Clinic,Bank,10001 Clinic,10.00,0.00"],
        ),
        (
            BooksFile::Journal,
            ["2026-06-05"; 2],
            &["2026-06-05,SF-INV-2026-000002,Credit note Clinic,Sales 0%,10001 Clinic,5.00,0.00"],
        ),
    ];
    for (file, days, expected) in cases {
        let found = lines(&rig, "sf", file, days).await.unwrap();
        assert_eq!(found, expected, "{file:?} {days:?}");
    }

    let unknown = lines(&rig, "atlantis", BooksFile::Sales, MAY).await;
    assert_eq!(
        status::reason(&unknown.unwrap_err()).as_deref(),
        Some("CITY_UNKNOWN")
    );
    for days in [
        ["2026-05-02", "2026-05-01"],
        ["2026-01-01", "2026-12-31"],
        ["May", "June"],
    ] {
        let refused = lines(&rig, "sf", BooksFile::Sales, days).await;
        assert_eq!(
            refused.unwrap_err().code(),
            Code::InvalidArgument,
            "{days:?}"
        );
    }
}

/// The rows of `daily_sales`, and what they must be.
async fn sums_and_receipts(rig: &Rig) -> [Vec<String>; 2] {
    let sums = "SELECT s::text FROM daily_sales s ORDER BY 1";
    let receipts = "SELECT (city, currency, day, tax_bp, method, plate,
                            count(*), count(*) FILTER (WHERE is_ride), sum(gross_minor), sum(tax_minor))::text
                    FROM receipt_parts, summed_sales WHERE issued_at >= summed_since
                    GROUP BY city, currency, day, tax_bp, method, plate ORDER BY 1";
    let read = |sql| sqlx::query_scalar(sql).fetch_all(rig.pg.pool());
    [read(sums).await.unwrap(), read(receipts).await.unwrap()]
}

#[tokio::test]
async fn the_daily_sales_equal_the_receipts_during_an_upgrade_and_after_an_erasure() {
    let (rig, driver) = two_months().await;
    let sales = async || lines(&rig, "sf", BooksFile::Sales, MAY).await.unwrap();
    let sum_one_more = async || -> bool {
        let step = sqlx::query_scalar("SELECT sum_earlier_sales(1)");
        step.fetch_one(rig.pg.pool()).await.unwrap()
    };
    let before = sales().await;
    let [sums, receipts] = sums_and_receipts(&rig).await;
    assert_eq!((sums.len(), &sums), (2, &receipts));

    let as_migrated = "TRUNCATE daily_sales; UPDATE summed_sales SET summed_since = 'infinity'";
    let upgraded = sqlx::raw_sql(as_migrated).execute(rig.pg.pool()).await;
    upgraded.unwrap();
    assert_eq!(sales().await, before);
    while sum_one_more().await {
        assert_eq!(sales().await, before);
    }
    assert_eq!(sums_and_receipts(&rig).await, [sums, receipts]);

    rig.payouts.erase_driver(driver).await.unwrap();
    let [sums, receipts] = sums_and_receipts(&rig).await;
    assert_eq!(sums, receipts);
    assert!(!sums.concat().contains("7ABC123"), "{sums:?}");
}

#[tokio::test]
async fn the_journal_ends_with_the_balances_of_the_ledger() {
    let (rig, _) = two_months().await;
    let minor = |text: &str| text.replace('.', "").parse::<i64>().unwrap();
    let mut books = BTreeMap::<String, i64>::new();
    let journal = lines(&rig, "sf", BooksFile::Journal, [MAY[0], JUNE[1]]).await;
    for line in journal.unwrap() {
        let cells: Vec<&str> = line.split(',').collect();
        for (account, sign) in [(cells[3], -1), (cells[4], 1)] {
            *books.entry(account.to_owned()).or_default() += sign * minor(cells[5]);
            if account.starts_with("Sales") {
                *books.entry("VAT".to_owned()).or_default() += sign * minor(cells[6]);
            }
        }
    }

    let mut ledger = BTreeMap::<String, i64>::new();
    for (account, balance) in rig.all_balances().await {
        let kind = account.split('/').next().unwrap();
        *ledger.entry(kind.to_owned()).or_default() += balance.0;
    }
    for (in_books, in_ledger) in [
        ("Bank", "bank"),
        ("Card processor", "processor"),
        ("Riders", "riders"),
        ("Drivers", "drivers"),
        ("10001 Clinic", "customers"),
        ("VAT", "platform:tax"),
    ] {
        assert_eq!(
            books[in_books], ledger[in_ledger],
            "{in_books}: {books:?} {ledger:?}"
        );
    }
}

#[tokio::test]
async fn a_cash_ride_that_is_moved_to_an_account_is_sold_once_and_owed_by_the_customer() {
    let (rig, driver) = two_months().await;
    let trip_paid_by = async |method: &str| {
        let trip = sqlx::query_scalar::<_, Uuid>("SELECT trip FROM intents WHERE method = $1")
            .bind(method);
        TripId::from(trip.fetch_one(rig.pg.pool()).await.unwrap())
    };
    let move_to = async |account: OnAccount, trip: TripId| {
        let event = account.event(
            &Ride {
                trip,
                ..Ride::new()
            }
            .completed(2_000),
        );
        let request = MoveRideToAccountRequest {
            request_id: Uuid::now_v7().to_string(),
            trip: TripEvent::decode(event.payload)
                .unwrap()
                .after
                .map(|trip| hexcab_proto::trip::v1::Trip { tax_bp: 0, ..trip }),
            operator: format!("operators/{}", Uuid::now_v7()),
        };
        let moved = Credit::new(rig.db.clone())
            .move_ride_to_account(Request::new(request))
            .await;
        moved.err().and_then(|refusal| status::reason(&refusal))
    };
    let clinic = OnAccount::new();
    let in_cash = trip_paid_by("CASH").await;
    let before = rig.all_balances().await;
    assert_eq!(move_to(clinic, in_cash).await, None);
    assert_eq!(move_to(clinic, in_cash).await, None);
    assert_eq!(
        move_to(OnAccount::new(), in_cash).await.unwrap(),
        "ALREADY_ON_ACCOUNT"
    );
    assert_eq!(
        move_to(clinic, trip_paid_by("CARD").await).await.unwrap(),
        "NOT_PAID_IN_CAR"
    );
    let after = rig.all_balances().await;
    assert_eq!(after[&clinic.customer.name()].0, -2_000);
    assert_eq!(after[&driver.name()].0 - before[&driver.name()].0, 2_000);
    assert_eq!(rig.ledger_violations().await, []);

    let sales = lines(&rig, "sf", BooksFile::Sales, MAY).await.unwrap();
    assert_eq!(sales[0], "8.11,On account,7ABC123,2,37.00,3.00,40.00");
    assert!(sales.iter().all(|line| !line.contains("Cash")), "{sales:?}");
    let journal = lines(&rig, "sf", BooksFile::Journal, JUNE).await.unwrap();
    let corrections: Vec<&str> = journal
        .iter()
        .filter_map(|line| line.split_once("moved to account"))
        .map(|(_, booking)| booking)
        .collect();
    assert_eq!(
        corrections,
        [
            ",Sales 8.11%,Riders,20.00,1.50",
            "s,Riders,Drivers,20.00,0.00"
        ]
    );
}

#[tokio::test]
async fn the_no_show_of_a_cash_order_is_neither_cash_nor_a_ride() {
    let (clock, _hand) = Clock::manual("2026-05-31T19:00:00Z".parse().unwrap());
    let rig = Rig::start_at(clock).await;
    let missed = Ride::new();
    deliver_now(&rig, &Ride::in_cash(&missed.no_show(500, 350))).await;
    rig.finish_all_steps().await;
    let rides = Arc::new(KnownRides::with_driver(&missed));
    let served = cities::load(&["sf".to_owned()], &Prefix::default()).unwrap();
    let receipts = ReceiptIssuer::new(rig.db.clone(), rides, served);
    while receipts.issue_due().await.unwrap() > 0 {}

    let sales = lines(&rig, "sf", BooksFile::Sales, MAY).await.unwrap();
    assert_eq!(sales, ["0,Fees,,0,5.00,0.00,5.00"]);
    let documents = lines(&rig, "sf", BooksFile::Documents, MAY).await.unwrap();
    assert!(!documents[0].contains("Cash"), "{documents:?}");
}
