//! A customer in Berlin and their rides, for the tests of the rules.

use chrono::NaiveDate;
use hexcab_cities::Tz;
use hexcab_invoice::{Field, ItemKind, Party};
use hexcab_types::{BasisPoints, Currency, Money, Timestamp};
use uuid::Uuid;

use super::{
    InvoiceKind, IssuedInvoice,
    draft::{BilledCustomer, BilledRide, Issuer, Parties},
    period::InvoicePeriod,
};

pub fn time(text: &str) -> Timestamp {
    text.parse().unwrap()
}

pub fn date(text: &str) -> NaiveDate {
    text.parse().unwrap()
}

pub const fn euros(minor: i64) -> Money {
    Money::new(minor, Currency::Eur)
}

pub fn parties() -> Parties {
    Parties {
        issuer: Issuer {
            seller: Party::default(),
            bank_account: None,
            prefix: "B-INV".to_owned(),
            time_zone: Tz::named("Europe/Berlin"),
            language: "de",
        },
        customer: BilledCustomer {
            id: Uuid::from_u128(1).into(),
            number: 10_001,
            city: "berlin".to_owned(),
            buyer: Party::default(),
            language: String::new(),
            buyer_reference: String::new(),
            payment_days: 14,
            period: InvoicePeriod::Monthly,
            shows_passengers: false,
            cost_centres: [("A".to_owned(), "Dialysis".to_owned())].into(),
        },
    }
}

/// A ride with 7 % of tax on this day of May, shortly after midnight in Berlin.
pub fn ride(day: u32, fare_minor: i64, extras_minor: i64) -> BilledRide {
    BilledRide {
        trip: Uuid::from_u128(day.into()).into(),
        kind: ItemKind::Ride,
        pickup_at: time(&format!("2026-05-{:02}T22:30:00Z", day - 1)),
        pickup: "Station".to_owned(),
        stops: vec!["Pharmacy".to_owned()],
        dropoff: "Clinic".to_owned(),
        passenger: "A patient".to_owned(),
        cost_centre: "A".to_owned(),
        fields: vec![Field {
            label: "Patient".to_owned(),
            value: "P-1".to_owned(),
        }],
        charge: euros(fare_minor + extras_minor),
        extras_minor,
        tax_minor: fare_minor * 7 / 107,
        tax_rate: BasisPoints(700),
    }
}

/// An invoice of 10.00 that is due on 15 June.
pub fn issued(open_minor: i64) -> IssuedInvoice {
    IssuedInvoice {
        id: Uuid::from_u128(1).into(),
        kind: InvoiceKind::Invoice {
            due_on: date("2026-06-15"),
        },
        number: "B-INV-2026-000001".to_owned(),
        customer: Uuid::from_u128(1).into(),
        customer_name: String::new(),
        city: "berlin".to_owned(),
        time_zone: Tz::named("Europe/Berlin"),
        issued_at: time("2026-06-01T00:00:00Z"),
        total: euros(1_000),
        tax: euros(65),
        open: euros(open_minor),
        reminders: 0,
        page_key: String::new(),
        replaces: None,
        replaced_by: None,
    }
}
