//! The views of receipts and credit notes.

use hexcab_proto::{
    convert::EnumText as _,
    payment::v1::{self as payment, PaymentMethod, PricedBy, ReceiptKind},
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::{
    api::text::{EnumName, non_empty},
    views::{MoneyView, PointView, instant, resource_id},
};

/// A receipt for the charge of a trip, or a credit note for a refund.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct ReceiptView {
    /// The id of the receipt.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// What it is.
    #[schemars(with = "EnumName<ReceiptKind>")]
    pub kind: &'static str,
    /// The number. Numbers have no gaps within a company and year.
    #[schemars(example = &"SF-2026-000042")]
    pub number: String,
    /// When it was issued.
    pub issued_at: Option<Timestamp>,
    /// The trip.
    #[schemars(with = "Uuid")]
    pub trip: String,
    /// Who issued it.
    pub company: CompanyView,
    /// The partner fleet whose car drove the rider; null if it was a car of the company.
    pub carrier: Option<CompanyView>,
    /// How the total was formed.
    pub lines: Vec<ReceiptLineView>,
    /// The sum of the lines; negative for a credit note. A debit note reverses a credit note whose
    /// refund the rider's bank returned.
    pub total: Option<MoneyView>,
    /// The tax in the total.
    pub tax: Option<MoneyView>,
    /// The part of the total that contains the tax; null if that is all of it. Extras and rounding
    /// contain none.
    pub taxed: Option<MoneyView>,
    /// The tax rate in hundredths of a percent; 0 if there is no tax or the rate is unknown.
    #[schemars(example = 1_900)]
    pub tax_bp: i32,
    /// How the rider paid.
    #[schemars(with = "EnumName<PaymentMethod>")]
    pub payment_method: &'static str,
    /// The part of the total that was not paid when the receipt was issued.
    pub owed: Option<MoneyView>,
    /// Of a credit note: the number of its receipt. Of a debit note: the number of the credit note.
    #[schemars(example = &"SF-2026-000042")]
    pub receipt_number: Option<String>,
    /// What the receipt is for.
    pub ride: Option<ReceiptRideView>,
    /// Who rode, if the order names them. It is null where `route` is.
    #[schemars(example = &"Ada Berger")]
    pub passenger_name: Option<String>,
    /// Where the ride went. It is null for credit notes and trips without a ride.
    pub route: Option<ReceiptRouteView>,
    /// The tip for the driver. It is not part of the total.
    pub tip: Option<MoneyView>,
    /// The credit notes for refunds of this receipt, and their debit notes, oldest first.
    pub credit_notes: Vec<CreditNoteView>,
    /// The path of a page for reading, printing and forwarding. Everybody who has it can read the
    /// receipt.
    #[schemars(example = &"/receipts/5c0f1e9a7b3d4a6f8e2c1b0a9d8e7f60")]
    pub page: String,
}

/// The company that issued a receipt, or a partner fleet.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct CompanyView {
    /// The registered name.
    #[schemars(example = &"Example Cabs Inc.")]
    pub name: String,
    /// The lines of the address.
    #[schemars(example = ["1 Market Street", "San Francisco, CA 94105"])]
    pub address: Vec<String>,
    /// The tax id; may be empty.
    #[schemars(example = &"EIN 12-3456789")]
    pub tax_id: String,
    /// Where riders can ask; may be empty.
    #[schemars(example = &"receipts@cabs.example")]
    pub contact: String,
}

/// A part of the total.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ReceiptLineView {
    /// What it is for, such as `base`, `distance`, `time`, `surge`, `booking`, `waiting`, `tax` or
    /// `rounding`, or the name of a tariff or an extra.
    #[schemars(example = &"distance")]
    pub label: String,
    /// The amount.
    pub amount: Option<MoneyView>,
    /// Of a cost that the driver entered: its id in the city's rules. It is null for other lines.
    #[schemars(example = &"toll")]
    pub extra_kind: Option<String>,
}

/// What a receipt is for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ReceiptRideView {
    /// The name of the city.
    #[schemars(example = &"San Francisco")]
    pub city: String,
    /// The name of the vehicle type.
    #[schemars(example = &"Standard")]
    pub product: String,
    /// When the ride began; null without a ride.
    pub started_at: Option<Timestamp>,
    /// When the trip ended.
    pub ended_at: Option<Timestamp>,
    /// The distance by which the fare was calculated, metres.
    #[schemars(example = 4_200)]
    pub distance_m: i32,
    /// The duration by which the fare was calculated, seconds.
    #[schemars(example = 780)]
    pub duration_s: i32,
    /// The surge multiplier in hundredths of a percent; 10000 means no surge.
    #[schemars(example = 10_000)]
    pub surge_bp: i32,
    /// What decided the price; null without a ride, and if the receipt does not say.
    #[schemars(with = "Option<EnumName<PricedBy>>")]
    pub priced_by: Option<&'static str>,
}

/// Where a ride went.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct ReceiptRouteView {
    /// Where it began.
    pub pickup: Option<PointView>,
    /// Where it was to end. Of a ride without a destination it is where it ended, and null if that
    /// is unknown.
    pub dropoff: Option<PointView>,
    /// The route driven, simplified; empty if it is unknown.
    pub line: Vec<PointView>,
    /// The place that was chosen for the pickup.
    pub pickup_place: Option<ReceiptPlaceView>,
    /// The place that was chosen for the destination.
    pub dropoff_place: Option<ReceiptPlaceView>,
    /// The intermediate stops, in order.
    pub stops: Vec<ReceiptStopView>,
    /// The driver's first name; null if it is unknown, and once their account is erased.
    #[schemars(example = &"Ana")]
    pub driver_first_name: Option<String>,
    /// The plate of the car; null if it is unknown, and once the driver's account is erased.
    #[schemars(example = &"7ABC123")]
    pub plate: Option<String>,
}

/// What was chosen for a point. A receipt is forwarded, so it lacks the note for the driver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ReceiptPlaceView {
    /// The name of the place.
    #[schemars(example = &"General Hospital")]
    pub name: Option<String>,
    /// The street and the house number.
    #[schemars(example = &"1001 Potrero Avenue")]
    pub address: Option<String>,
    /// Which entrance.
    #[schemars(example = &"Dialysis, gate 2")]
    pub entrance: Option<String>,
}

/// An intermediate stop.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct ReceiptStopView {
    /// Latitude.
    #[schemars(example = 37.7793)]
    pub lat: f64,
    /// Longitude.
    #[schemars(example = -122.4193)]
    pub lon: f64,
    /// The place that was chosen for it.
    pub place: Option<ReceiptPlaceView>,
}

/// Where the receipt of a ride can be read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ReceiptLinkView {
    /// The page of the receipt, relative to the address of this API. Everybody who has it can read
    /// the receipt.
    #[schemars(example = &"/receipts/5c0f1e9a7b3d4a6f8e2c1b0a9d8e7f60")]
    pub url: String,
}

/// A credit note or debit note of a receipt.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct CreditNoteView {
    /// The number.
    #[schemars(example = &"SF-2026-000057")]
    pub number: String,
    /// The refunded amount, negative. It is positive for a debit note.
    pub total: Option<MoneyView>,
    /// When it was issued.
    pub issued_at: Option<Timestamp>,
    /// The path of its page.
    #[schemars(example = &"/receipts/9d8e7f605c0f1e9a7b3d4a6f8e2c1b0a")]
    pub page: String,
}

impl From<payment::Receipt> for ReceiptView {
    fn from(receipt: payment::Receipt) -> Self {
        Self {
            id: resource_id(&receipt.name),
            kind: receipt.kind().text(),
            payment_method: receipt.payment_method().text(),
            number: receipt.number,
            issued_at: instant(receipt.issue_time),
            trip: resource_id(&receipt.trip),
            company: receipt.company.map(Into::into).unwrap_or_default(),
            carrier: receipt.carrier.map(Into::into),
            lines: receipt.lines.into_iter().map(Into::into).collect(),
            total: receipt.total.map(Into::into),
            tax: receipt.tax.map(Into::into),
            taxed: receipt.taxed.map(Into::into),
            tax_bp: receipt.tax_bp,
            passenger_name: non_empty(receipt.passenger_name),
            owed: receipt.owed.map(Into::into),
            receipt_number: non_empty(receipt.receipt_number),
            ride: receipt.ride.map(Into::into),
            route: receipt.route.map(Into::into),
            tip: receipt.tip.map(Into::into),
            credit_notes: receipt.credit_notes.into_iter().map(Into::into).collect(),
            page: receipt.page_path,
        }
    }
}

impl From<payment::ReceiptCompany> for CompanyView {
    fn from(company: payment::ReceiptCompany) -> Self {
        Self {
            name: company.name,
            address: company.address,
            tax_id: company.tax_id,
            contact: company.contact,
        }
    }
}

impl From<payment::ReceiptLine> for ReceiptLineView {
    fn from(line: payment::ReceiptLine) -> Self {
        Self {
            label: line.label,
            amount: line.amount.map(Into::into),
            extra_kind: non_empty(line.extra_kind),
        }
    }
}

impl From<payment::ReceiptRide> for ReceiptRideView {
    fn from(ride: payment::ReceiptRide) -> Self {
        let priced_by = ride.priced_by();
        Self {
            priced_by: (priced_by != PricedBy::Unspecified).then(|| priced_by.text()),
            city: ride.city_name,
            product: ride.product_name,
            started_at: instant(ride.start_time),
            ended_at: instant(ride.end_time),
            distance_m: ride.distance_m,
            duration_s: ride.duration_s,
            surge_bp: ride.surge_bp,
        }
    }
}

impl From<payment::ReceiptRoute> for ReceiptRouteView {
    fn from(route: payment::ReceiptRoute) -> Self {
        Self {
            pickup: route.pickup.map(Into::into),
            dropoff: route.dropoff.map(Into::into),
            line: route.line.into_iter().map(Into::into).collect(),
            pickup_place: route.pickup_place.map(Into::into),
            dropoff_place: route.dropoff_place.map(Into::into),
            stops: route.stops.into_iter().map(Into::into).collect(),
            driver_first_name: non_empty(route.driver_first_name),
            plate: non_empty(route.plate),
        }
    }
}

impl From<payment::ReceiptPlace> for ReceiptPlaceView {
    fn from(place: payment::ReceiptPlace) -> Self {
        Self {
            name: non_empty(place.name),
            address: non_empty(place.address),
            entrance: non_empty(place.entrance),
        }
    }
}

impl From<payment::ReceiptStop> for ReceiptStopView {
    fn from(stop: payment::ReceiptStop) -> Self {
        let PointView { lat, lon } = stop.point.unwrap_or_default().into();
        Self {
            lat,
            lon,
            place: stop.place.map(Into::into),
        }
    }
}

impl From<payment::CreditNote> for CreditNoteView {
    fn from(note: payment::CreditNote) -> Self {
        Self {
            number: note.number,
            total: note.total.map(Into::into),
            issued_at: instant(note.issue_time),
            page: note.page_path,
        }
    }
}
