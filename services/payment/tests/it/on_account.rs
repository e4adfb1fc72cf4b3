//! Rides that a customer pays by invoice: the ledger, the row for the invoice, and its personal
//! data.

use std::sync::Arc;

use async_trait::async_trait;
use hexcab_bus::Incoming;
use hexcab_payment::{
    database::RequestError,
    intents::domain::{State, refund::RefundRefusal},
    on_account::{
        plates::PlateReader,
        rider_names::{RiderNameReader, Riders},
    },
    refusal::RequestRefusal,
};
use hexcab_proto::{
    common::v1::{Billing, BillingField, LatLng},
    identity::v1::Rider,
    trip::v1::{self as trip, TripEvent, trip_event::Event},
};
use hexcab_types::{
    Currency, Money, QuoteId, RiderId,
    id::{CustomerId, VoucherId},
};
use prost::Message as _;
use serde_json::{Value, json};
use tonic::Status;
use uuid::Uuid;

use crate::{
    receipts::KnownRides,
    rig::{Ride, Rig, incoming, refund_terms, request_key},
};

/// Who pays a ride on account.
#[derive(Debug, Clone, Copy)]
pub struct OnAccount {
    pub customer: CustomerId,
    pub voucher: Option<VoucherId>,
}

impl OnAccount {
    pub fn new() -> Self {
        Self {
            customer: Uuid::now_v7().into(),
            voucher: None,
        }
    }

    /// The same event for a trip of this customer. Its tax rate is 8.11 %.
    pub fn event(&self, event: &Incoming) -> Incoming {
        let mut body = TripEvent::decode(event.payload.clone()).unwrap();
        let before = body.after.take().unwrap();
        let point = Some(LatLng {
            lat_e7: 377_800_000,
            lon_e7: -1_224_100_000,
        });
        let billing = Billing {
            customer: self.customer.name(),
            cost_centre: "A".to_owned(),
            fields: vec![BillingField {
                label: "Order".to_owned(),
                value: "4711".to_owned(),
            }],
            voucher: self.voucher.map(VoucherId::name).unwrap_or_default(),
            desk: String::new(),
        };
        body.after = Some(trip::Trip {
            payment_method: trip::PaymentMethod::Account.into(),
            billing: Some(billing),
            quote: before.name.replace("trips/", "quotes/"),
            product: "standard".to_owned(),
            tax_bp: 811,
            create_time: body.occur_time,
            pickup: point,
            pickup_place: Some(trip::Place {
                name: "Clinic".to_owned(),
                entrance: "Dialysis".to_owned(),
                ..trip::Place::default()
            }),
            dropoff: point,
            trip_distance_m: 3_000,
            passenger: Some(trip::Passenger {
                name: "Ada Berger".to_owned(),
                phone: String::new(),
            }),
            ..before
        });
        Incoming {
            payload: body.encode_to_vec().into(),
            ..event.clone()
        }
    }

    /// A ride for 20.00 that is completed.
    pub async fn completed_ride(&self, rig: &Rig) -> Ride {
        let ride = Ride::new();
        rig.deliver(&self.event(&ride.completed(2_000))).await;
        ride
    }
}

/// The quote of a ride in [`OnAccount::event`].
pub fn quote(ride: &Ride) -> QuoteId {
    ride.trip.uuid().into()
}

pub fn booked_ahead(ride: &Ride) -> Incoming {
    let event = Event::Scheduled(trip::TripScheduled::default());
    incoming(ride.trip_state(), event)
}

/// Returns these columns of a ride's row as a JSON array.
async fn row(rig: &Rig, ride: &Ride, columns: &str) -> Value {
    let sql = format!("SELECT jsonb_build_array({columns}) FROM account_rides WHERE trip = $1");
    sqlx::query_scalar(sqlx::AssertSqlSafe(sql))
        .bind(ride.trip.uuid())
        .fetch_one(rig.pg.pool())
        .await
        .unwrap()
}

#[tokio::test]
async fn the_customer_owes_fares_and_fees_and_the_driver_is_paid_as_for_a_card() {
    let rig = Rig::start().await;
    let [driven, missed, free] = [(); 3].map(|()| Ride::new());
    for (ride, end, owed, pay, published, expected) in [
        (
            driven,
            driven.completed_with_toll(875, 5),
            2_880,
            2_275,
            "Billed",
            json!(["DRIVEN", 2_880, 150, 811, 875, 5, 3_000]),
        ),
        (
            missed,
            missed.no_show(500, 350),
            500,
            350,
            "Billed",
            json!(["NO_SHOW", 500, 0, 0, 0, 0, 0]),
        ),
        (
            free,
            free.cancelled(0),
            0,
            0,
            "Voided",
            json!(["CANCELLED", 0, 0, 0, 0, 0, 0]),
        ),
    ] {
        let account = OnAccount::new();
        rig.deliver(&account.event(&ride.requested())).await;
        assert_eq!(rig.intent(&ride).await.state, State::AwaitsBilling);
        // A second ending and a late event change nothing.
        for event in [end, ride.completed(9_000), booked_ahead(&ride)] {
            rig.deliver(&account.event(&event)).await;
        }
        let balances = rig.balances(&ride).await;
        let posted = |name: &str| balances.get(name).map_or(0, |balance| balance.0);
        let found = [&account.customer.name(), "driver", "rider"].map(posted);
        assert_eq!(found, [-owed, pay, 0], "{published}");
        assert_eq!(rig.published_kinds(&ride).await, [published]);
        let columns =
            "ended_as, charge_minor, tax_minor, tax_bp, extras_minor, rounding_minor, distance_m";
        assert_eq!(row(&rig, &ride, columns).await, expected);
    }
    let receipts: i64 = sqlx::query_scalar("SELECT count(*) FROM receipts")
        .fetch_one(rig.pg.pool())
        .await
        .unwrap();
    assert_eq!(receipts, 0, "the invoice is the tax document");
    assert!(!rig.all_balances().await.contains_key("processor"));
    rig.assert_settled().await;

    let terms = refund_terms(None, false);
    let refund = rig
        .intents
        .refund(&request_key(), driven.trip, &terms)
        .await;
    let on_account = RequestRefusal::Refund(RefundRefusal::OnAccount);
    assert!(matches!(refund, Err(RequestError::Refused(refusal)) if refusal == on_account));
    rig.add_card(driven.rider, crate::cards::VISA).await;
    let key = request_key();
    let amount = Money::new(300, Currency::Usd);
    let tip = rig
        .intents
        .tip(&key, driven.trip, driven.rider, amount)
        .await;
    tip.unwrap();
    rig.run_due_steps().await;
    assert_eq!(rig.balances(&driven).await["driver"], (2_575, 0));
    assert_eq!(rig.reconcile().await.open, 0);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_row_keeps_personal_data_only_while_an_invoice_needs_it() {
    let rig = Rig::start().await;
    let account = OnAccount::new();
    let columns = "passenger_name, pickup, dropoff, cost_centre, fields";
    let fields = json!([{"label": "Order", "value": "4711"}]);
    let erased = account.completed_ride(&rig).await;
    let other = account.completed_ride(&rig).await;
    let free = Ride::new();
    rig.deliver(&account.event(&free.cancelled(0))).await;
    rig.cards.erase_rider(erased.rider).await.unwrap();
    let whole = json!(["Ada Berger", "Clinic", "37.7800, -122.4100", "A", fields]);
    assert_eq!(row(&rig, &other, columns).await, whole);
    assert_eq!(
        row(&rig, &erased, columns).await,
        json!(["", "", "", "A", fields])
    );
    assert_eq!(
        row(&rig, &free, columns).await,
        json!(["", "", "", "A", []])
    );

    crate::invoice_cards::issue(&rig, account).await;
    for ride in [other, erased] {
        let invoiced = row(&rig, &ride, columns).await;
        assert_eq!(invoiced, json!(["", "", "", "A", []]));
    }
}

#[tokio::test]
async fn a_ride_has_the_plate_of_its_car_until_the_driver_is_erased() {
    let rig = Rig::start().await;
    let ride = OnAccount::new().completed_ride(&rig).await;
    let rides = Arc::new(KnownRides::with_driver(&ride));
    let reader = PlateReader {
        store: rig.db.clone(),
        rides: rides.clone(),
    };
    rides.unknown.lock().insert(ride.trip);
    reader.read_missing().await.unwrap();
    rides.unknown.lock().clear();
    reader.read_missing().await.unwrap();
    assert_eq!(row(&rig, &ride, "plate").await, json!(["7ABC123"]));
    assert_eq!(rig.on_account.rides_without_plate(1).await.unwrap(), []);

    rig.payouts.erase_driver(ride.driver).await.unwrap();
    rig.on_account
        .save_plate(ride.trip, "7ABC123")
        .await
        .unwrap();
    assert_eq!(row(&rig, &ride, "plate").await, json!([""]));
}

/// Identity knows only this rider.
struct KnownRider(RiderId);

#[async_trait]
impl Riders for KnownRider {
    async fn riders(&self, _: &[RiderId]) -> Result<Vec<Rider>, Status> {
        Ok(vec![Rider {
            name: self.0.name(),
            full_name: "Ana Silva".to_owned(),
            ..Rider::default()
        }])
    }
}

#[tokio::test]
async fn an_invoice_names_the_rider_if_the_order_names_no_passenger() {
    let rig = Rig::start().await;
    let account = OnAccount::new();
    let [known, unknown] = [(); 2].map(|()| Ride::new());
    for ride in [known, unknown] {
        let mut event = account.event(&ride.completed(2_000));
        let mut body = TripEvent::decode(event.payload).unwrap();
        body.after.as_mut().unwrap().passenger = None;
        event.payload = body.encode_to_vec().into();
        rig.deliver(&event).await;
    }
    let reader = RiderNameReader {
        store: rig.db.clone(),
        riders: Arc::new(KnownRider(known.rider)),
    };
    reader.read_missing().await.unwrap();
    assert_eq!(rig.on_account.riders_without_name(1).await.unwrap(), []);
    assert_eq!(row(&rig, &unknown, "rider_name").await, json!([""]));

    let invoice = crate::invoice_cards::issue(&rig, account).await;
    let document = json!(rig.invoices.invoice_document(invoice).await.unwrap()).to_string();
    assert_eq!(document.matches("Ana Silva").count(), 1, "{document}");
    assert_eq!(row(&rig, &known, "rider_name").await, json!([""]));
}
