//! Receipts and credit notes: what they say, and numbers without gaps.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use anyhow::bail;
use async_trait::async_trait;
use futures::future::join_all;
use hexcab_bus::Prefix;
use hexcab_chassis::{Clock, status};
use hexcab_cities::Tz;
use hexcab_payment::{
    config::cities,
    receipts::{
        ReceiptIssuer,
        domain::{Company, Line, NewReceipt, Place, PricedBy, QuotedFare, RideDriver, Route},
        grpc::Receipts,
        rides::{Ride as RideFacts, Rides},
        store::{DueReceipt, ReceiptKey},
    },
};
use hexcab_proto::payment::v1::{
    self as proto, GetReceiptRequest, ListReceiptsRequest, payment_event,
    receipt_service_server::ReceiptService as _,
};
use hexcab_proto::trip::v1::PaymentMethod;
use hexcab_testkit::eventually;
use hexcab_types::{BasisPoints, CityId, Currency, Money, Point, ProductId, Timestamp, TripId};
use parking_lot::Mutex;
use tonic::Request;

use crate::rig::{Ride, Rig, query_value, refund_terms, request_key};

/// What the other services would say about every ride of these tests: 18.50 and 1.50 tax.
#[derive(Default)]
pub struct KnownRides {
    /// Trips about which the other services do not answer yet.
    pub unknown: Mutex<BTreeSet<TripId>>,
    /// The partner fleet that drives all of them.
    carrier: Mutex<Option<Company>>,
    extras: Mutex<Vec<Line>>,
    driver: Option<RideDriver>,
}

impl KnownRides {
    pub fn with_driver(ride: &Ride) -> Self {
        let driver = RideDriver {
            id: ride.driver,
            first_name: "Tom".to_owned(),
            plate: "7ABC123".to_owned(),
        };
        Self {
            driver: Some(driver),
            ..Self::default()
        }
    }
}

fn money(minor: i64) -> Money {
    Money::new(minor, Currency::Usd)
}

#[async_trait]
impl Rides for KnownRides {
    async fn ride(&self, trip: TripId, is_driven: bool) -> anyhow::Result<RideFacts> {
        if self.unknown.lock().contains(&trip) {
            bail!("the trip service is down");
        }
        let line = |label: &str, minor| Line {
            label: label.to_owned(),
            amount: money(minor),
            extra_kind: None,
        };
        let pickup = Point::from_degrees(37.78, -122.41).unwrap();
        let dropoff = Point::from_degrees(37.77, -122.42).unwrap();
        Ok(RideFacts {
            city: CityId::new("sf").unwrap(),
            product: ProductId::new("standard").unwrap(),
            started_at: Some(Timestamp::UNIX_EPOCH),
            waiting_fee: None,
            distance_m: 3_000,
            duration_s: 600,
            surge: BasisPoints::ONE,
            priced_by: PricedBy::Quote,
            extras: self.extras.lock().clone(),
            quoted: is_driven.then(|| QuotedFare {
                lines: vec![line("base", 1_850), line("tax", 150)],
                tax_rate: BasisPoints(811),
            }),
            route: is_driven.then(|| Route {
                pickup,
                dropoff: Some(dropoff),
                line: vec![pickup, dropoff],
                pickup_place: Some(Place {
                    name: "Hotel Post".to_owned(),
                    ..Place::default()
                }),
                dropoff_place: None,
                stops: Vec::new(),
                passenger_name: "Ada Berger".to_owned(),
                driver: self.driver.clone(),
            }),
            carrier: self.carrier.lock().clone().filter(|_| is_driven),
        })
    }
}

fn issuer(rig: &Rig, rides: Arc<KnownRides>) -> ReceiptIssuer {
    let cities = cities::load(&["sf".to_owned()], &Prefix::default()).unwrap();
    ReceiptIssuer::new(rig.db.clone(), rides, cities)
}

pub async fn issue_all(rig: &Rig) {
    let issuer = issuer(rig, Arc::default());
    while issuer.issue_due().await.unwrap() > 0 {}
}

async fn cash_ride(rig: &Rig) -> Ride {
    let ride = Ride::new();
    for event in [ride.requested(), ride.completed(2_000)] {
        rig.deliver(&Ride::in_cash(&event)).await;
    }
    ride
}

async fn receipt_of(rig: &Rig, ride: &Ride) -> Option<proto::Receipt> {
    let request = GetReceiptRequest {
        trip: ride.trip.name(),
        ..GetReceiptRequest::default()
    };
    match Receipts::new(rig.db.clone())
        .get_receipt(Request::new(request))
        .await
    {
        Ok(found) => found.into_inner().receipt,
        Err(error) => {
            let reason = status::reason(&error);
            assert_eq!(reason.as_deref(), Some("RECEIPT_NOT_FOUND"), "{error}");
            None
        }
    }
}

/// Labels and amounts.
fn lines(receipt: &proto::Receipt) -> Vec<(&str, i64)> {
    receipt
        .lines
        .iter()
        .map(|line| (&*line.label, line.amount.as_ref().unwrap().amount_minor))
        .collect()
}

fn minor(amount: Option<&hexcab_proto::common::v1::Money>) -> Option<i64> {
    amount.map(|amount| amount.amount_minor)
}

async fn numbers(rig: &Rig) -> Vec<i64> {
    sqlx::query_scalar("SELECT number FROM receipts WHERE number IS NOT NULL ORDER BY number")
        .fetch_all(rig.pg.pool())
        .await
        .unwrap()
}

fn at(text: &str) -> Timestamp {
    text.parse().unwrap()
}

#[tokio::test]
async fn a_receipt_has_extras_outside_its_tax_and_names_the_passenger_until_the_erasure() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let paid = Ride::paid_with(&ride.completed_with_toll(877, 3), PaymentMethod::Cash);
    rig.deliver(&paid).await;
    let rides = KnownRides::default();
    rides.extras.lock().push(Line {
        label: "Toll".to_owned(),
        amount: money(877),
        extra_kind: Some("toll".to_owned()),
    });
    issuer(&rig, Arc::new(rides)).issue_due().await.unwrap();
    let receipt = receipt_of(&rig, &ride).await.unwrap();
    let expected = [
        ("base", 1_850),
        ("tax", 150),
        ("Toll", 877),
        ("rounding", 3),
    ];
    assert_eq!(lines(&receipt), expected);
    assert_eq!(minor(receipt.taxed.as_ref()), Some(2_000));
    assert_eq!(receipt.passenger_name, "Ada Berger");
    let pickup = receipt.route.unwrap().pickup_place.unwrap();
    assert_eq!(pickup.name, "Hotel Post");

    rig.cards.erase_rider(ride.rider).await.unwrap();
    let erased = receipt_of(&rig, &ride).await.unwrap();
    assert_eq!(lines(&erased), expected);
    let stored: String = query_value(&rig.pg, "SELECT to_jsonb(r)::text FROM receipts r").await;
    assert!(
        !stored.contains("Berger") && !stored.contains("Hotel"),
        "{stored}"
    );
}

#[tokio::test]
async fn a_receipt_names_the_driver_and_the_plate_until_the_driver_is_erased() {
    let rig = Rig::start().await;
    let ride = cash_ride(&rig).await;
    let rides = KnownRides::with_driver(&ride);
    issuer(&rig, Arc::new(rides)).issue_due().await.unwrap();
    rig.payouts.erase_driver(Ride::new().driver).await.unwrap();
    let route = receipt_of(&rig, &ride).await.unwrap().route.unwrap();
    assert_eq!(route.driver_first_name, "Tom");
    assert_eq!(route.plate, "7ABC123");

    rig.payouts.erase_driver(ride.driver).await.unwrap();
    let expected = proto::ReceiptRoute {
        driver_first_name: String::new(),
        plate: String::new(),
        ..route
    };
    assert_eq!(receipt_of(&rig, &ride).await.unwrap().route, Some(expected));
}

#[tokio::test]
async fn a_receipt_is_followed_by_credit_notes_and_a_tip() {
    let (clock, manual) = Clock::manual(at("2026-06-01T12:00:00Z"));
    let rig = Rig::start_at(clock).await;
    let ride = rig.completed_ride(2_000).await;
    assert_eq!(receipt_of(&rig, &ride).await, None);
    issue_all(&rig).await;
    let receipt = receipt_of(&rig, &ride).await.unwrap();
    assert_eq!(receipt.number, "SF-2026-000001");
    assert_eq!(lines(&receipt), [("base", 1_850), ("tax", 150)]);
    assert_eq!(minor(receipt.total.as_ref()), Some(2_000));
    assert_eq!(receipt.tax_bp, 811);
    assert_eq!(minor(receipt.owed.as_ref()), Some(0));
    assert_eq!(receipt.route.as_ref().unwrap().line.len(), 2);

    let terms = refund_terms(Some(1_000), false);
    let refunded = rig.try_refund(&ride, &terms).await;
    refunded.unwrap();
    let key = request_key();
    let tip = rig.intents.tip(&key, ride.trip, ride.rider, money(300));
    tip.await.unwrap();
    rig.run_due_steps().await;
    manual.advance(Duration::from_secs(60));
    issue_all(&rig).await;
    let later = receipt_of(&rig, &ride).await.unwrap();
    assert_eq!(minor(later.tip.as_ref()), Some(300));
    let [note] = &later.credit_notes[..] else {
        panic!("{later:?}")
    };
    assert_eq!(note.number, "SF-2026-000002");
    assert_eq!(minor(note.total.as_ref()), Some(-1_000));
    let unchanged = proto::Receipt {
        tip: None,
        credit_notes: vec![],
        ..later.clone()
    };
    assert_eq!(unchanged, receipt, "the document itself never changes");

    let service = Receipts::new(rig.db.clone());
    let page_key = note.page_path.strip_prefix("/receipts/").unwrap();
    let request = GetReceiptRequest {
        page_key: page_key.to_owned(),
        ..GetReceiptRequest::default()
    };
    let found = service.get_receipt(Request::new(request)).await.unwrap();
    let note = found.into_inner().receipt.unwrap();
    assert_eq!(note.receipt_number, receipt.number);
    assert_eq!(lines(&note), [("refund", -925), ("tax", -75)]);

    let published = rig.published_events(&ride).await;
    let issued = published.into_iter().filter_map(|(_, event)| {
        let Some(payment_event::Event::ReceiptIssued(issued)) = event.event else {
            return None;
        };
        Some((event.rider, issued))
    });
    let issued: Vec<_> = issued.collect();
    let numbers: Vec<&str> = issued.iter().map(|(_, issued)| &*issued.number).collect();
    assert_eq!(numbers, ["SF-2026-000001", "SF-2026-000002"]);
    assert_eq!(issued[0].0, ride.rider.name());
    assert_eq!(issued[0].1.page_path, receipt.page_path);

    let request = ListReceiptsRequest {
        rider: ride.rider.name(),
        page_size: 1,
        ..ListReceiptsRequest::default()
    };
    let listed = service
        .list_receipts(Request::new(request.clone()))
        .await
        .unwrap()
        .into_inner();
    assert_eq!(
        listed.receipts[0].number, "SF-2026-000002",
        "the newest first"
    );
    let request = ListReceiptsRequest {
        page_token: listed.next_page_token,
        ..request
    };
    let listed = service.list_receipts(Request::new(request)).await.unwrap();
    assert_eq!(listed.into_inner().receipts, [receipt]);
}

#[tokio::test]
async fn a_receipt_names_the_company_that_drove_the_rider_on_that_day() {
    let rig = Rig::start().await;
    let rides = Arc::new(KnownRides::default());
    let issuer = issuer(&rig, rides.clone());
    let mut seen = Vec::new();
    for name in [None, Some("Acme Taxi")] {
        *rides.carrier.lock() = name.map(|name| Company {
            name: name.to_owned(),
            address: vec!["2 Dock Road".to_owned()],
            tax_id: "98-7654321".to_owned(),
            contact: String::new(),
        });
        let ride = cash_ride(&rig).await;
        while issuer.issue_due().await.unwrap() > 0 {}
        seen.push(ride);
    }
    // A fleet that changes its name later changes no receipt.
    *rides.carrier.lock() = None;
    let mut carriers = Vec::new();
    for ride in &seen {
        let receipt = receipt_of(&rig, ride).await.unwrap();
        assert_eq!(receipt.company.unwrap().name, "San Francisco");
        carriers.push(
            receipt
                .carrier
                .map(|carrier| (carrier.name, carrier.tax_id)),
        );
    }
    let acme = ("Acme Taxi".to_owned(), "98-7654321".to_owned());
    assert_eq!(carriers, [None, Some(acme)]);
}

#[tokio::test]
async fn fees_and_debts_have_a_receipt_and_free_cancellations_have_none() {
    let rig = Rig::start().await;
    let free = Ride::new();
    let no_show = Ride::new();
    for event in [free.requested(), free.cancelled(0)] {
        rig.deliver(&event).await;
    }
    for event in [no_show.requested(), no_show.no_show(500, 350)] {
        rig.deliver(&Ride::in_cash(&event)).await;
    }
    rig.run_due_steps().await;
    issue_all(&rig).await;
    assert_eq!(receipt_of(&rig, &free).await, None);
    let receipt = receipt_of(&rig, &no_show).await.unwrap();
    assert_eq!(lines(&receipt), [("no_show", 500)]);
    assert_eq!(minor(receipt.owed.as_ref()), Some(500));
    assert_eq!(receipt.route, None);
}

#[tokio::test]
async fn numbers_begin_again_with_the_new_year_of_the_city() {
    // Midnight in San Francisco is at 8 o'clock UTC.
    let (clock, manual) = Clock::manual(at("2027-01-01T07:59:00Z"));
    let rig = Rig::start_at(clock).await;
    let mut found = Vec::new();
    for _ in 0..3 {
        let ride = cash_ride(&rig).await;
        issue_all(&rig).await;
        found.push(receipt_of(&rig, &ride).await.unwrap().number);
        manual.advance(Duration::from_secs(60));
    }
    assert_eq!(
        found,
        ["SF-2026-000001", "SF-2027-000001", "SF-2027-000002"]
    );
}

#[tokio::test]
async fn numbers_of_lost_receipts_are_not_used_again_after_a_restore() {
    let (clock, manual) = Clock::manual(at("2026-12-22T12:00:00Z"));
    let rig = Rig::start_at(clock).await;
    let mut found = Vec::new();
    for until in [
        "2026-12-22T13:00:00Z",
        "2027-02-01T12:00:00Z",
        "2027-02-01T13:00:00Z",
    ] {
        let ride = cash_ride(&rig).await;
        issue_all(&rig).await;
        found.push(receipt_of(&rig, &ride).await.unwrap().number);
        let restored = "INSERT INTO restores VALUES ('2026-12-22T04:15Z', '2026-12-22T03:15Z')
                        ON CONFLICT DO NOTHING";
        rig.execute(restored).await;
        manual.set(at(until));
    }
    assert_eq!(
        found,
        [
            "SF-2026-000001",
            "SF-R12220415-2026-000001",
            "SF-2027-000001"
        ]
    );
}

#[tokio::test]
async fn a_receipt_waits_for_the_other_services_and_does_not_hold_up_others() {
    let rig = Rig::start().await;
    let waits = cash_ride(&rig).await;
    let next = cash_ride(&rig).await;
    let rides = Arc::new(KnownRides::default());
    rides.unknown.lock().insert(waits.trip);
    let issuer = issuer(&rig, rides.clone());
    assert_eq!(issuer.issue_due().await.unwrap(), 2);
    assert_eq!(receipt_of(&rig, &waits).await, None);
    assert!(receipt_of(&rig, &next).await.is_some());
    let why: Option<String> =
        sqlx::query_scalar("SELECT last_error FROM receipts WHERE number IS NULL")
            .fetch_one(rig.pg.pool())
            .await
            .unwrap();
    assert_eq!(why.as_deref(), Some("the trip service is down"));

    rides.unknown.lock().clear();
    make_due(&rig).await;
    issuer.issue_due().await.unwrap();
    assert!(receipt_of(&rig, &waits).await.is_some());
    assert_eq!(numbers(&rig).await, [1, 2]);
}

#[tokio::test]
async fn a_receipt_of_a_real_installation_waits_for_the_company() {
    let rig = Rig::start().await;
    let ride = cash_ride(&rig).await;
    let mut issuer = issuer(&rig, Arc::default());
    issuer.requires_company = true;
    assert_eq!(issuer.issue_due().await.unwrap(), 1);
    assert_eq!(receipt_of(&rig, &ride).await, None);

    let folder = tempfile::tempdir().unwrap();
    let sf = include_str!("../../../../infra/cities/sf/city.toml");
    let rules = format!("{sf}\n[company]\nname = 'Cabs'\naddress = ['1 Road, Town']");
    std::fs::write(folder.path().join("city.toml"), rules).unwrap();
    let cities = cities::load(&[folder.path().display().to_string()], &Prefix::default()).unwrap();
    let mut issuer = ReceiptIssuer::new(rig.db.clone(), Arc::new(KnownRides::default()), cities);
    issuer.requires_company = true;
    make_due(&rig).await;
    issuer.issue_due().await.unwrap();
    assert_eq!(numbers(&rig).await, [1]);
}

#[tokio::test]
async fn a_receipt_that_cannot_be_read_does_not_stop_others() {
    let rig = Rig::start().await;
    let refunded = rig.completed_ride(2_000).await;
    issue_all(&rig).await;
    let terms = refund_terms(Some(1_000), false);
    let refund = rig.try_refund(&refunded, &terms).await;
    refund.unwrap();
    rig.run_due_steps().await;
    let damage = "SET session_replication_role = replica;
        UPDATE receipts SET document = document - 'lines' WHERE number IS NOT NULL;
        SET session_replication_role = origin";
    sqlx::raw_sql(damage).execute(rig.pg.pool()).await.unwrap();
    let next = cash_ride(&rig).await;
    issue_all(&rig).await;
    assert!(receipt_of(&rig, &next).await.is_some());
}

async fn make_due(rig: &Rig) {
    rig.execute("UPDATE receipts SET due_at = now() WHERE number IS NULL")
        .await;
}

/// Several processes issue receipts at the same time, and some of their transactions fail after
/// they took numbers.
#[tokio::test]
async fn numbers_have_no_gaps_whatever_is_rolled_back() {
    const RIDES: usize = 24;
    let rig = Rig::start().await;
    let first = cash_ride(&rig).await;
    issue_all(&rig).await;
    let first = rig
        .receipts
        .receipt(&ReceiptKey::Trip(first.trip))
        .await
        .unwrap()
        .unwrap();
    for _ in 0..RIDES {
        cash_ride(&rig).await;
    }
    let new = |due: &DueReceipt| NewReceipt {
        id: due.id,
        prefix: "SF".to_owned(),
        time_zone: Tz::named("America/Los_Angeles"),
        document: first.document.clone(),
        route: None,
        page_key: due.id.to_string(),
    };
    let process = async |batch_size: i64| loop {
        let lease = Duration::from_secs(3_600);
        let due = rig.receipts.due_receipts(batch_size, lease).await.unwrap();
        let Some(last) = due.last() else { break };
        let batch: Vec<NewReceipt> = due.iter().map(new).collect();
        let mut failing = batch.clone();
        failing.pop();
        failing.push(NewReceipt {
            page_key: first.page_key.clone(),
            ..new(last)
        });
        let refused = rig.receipts.issue_receipts(&failing).await;
        assert!(refused.is_err(), "two receipts cannot have the same page");
        eventually(|| async { rig.receipts.issue_receipts(&batch).await.ok() }).await;
    };
    join_all([1, 2, 3, 5].map(process)).await;
    let expected: Vec<i64> = (1..=RIDES as i64 + 1).collect();
    assert_eq!(numbers(&rig).await, expected);
}
