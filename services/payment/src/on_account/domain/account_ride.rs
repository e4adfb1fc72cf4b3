//! A trip that a customer pays by invoice: who pays it, and what its line on the invoice says.

use hexcab_types::{
    BasisPoints, CityId, Money, Point, ProductId, QuoteId, RiderId, Timestamp, TripId,
    id::{CustomerId, VoucherId},
};

use crate::intents::domain::Ending;

/// What an event says about a trip on account.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccountRide {
    pub trip: TripId,
    /// The number of the event among those of the trip.
    pub version: i64,
    /// The quote for which the order has reserved credit.
    pub quote: QuoteId,
    pub customer: CustomerId,
    pub voucher: Option<VoucherId>,
    pub rider: RiderId,
    pub city: CityId,
    pub product: ProductId,
    /// The fare and the waiting fee. It counts against the limits until the trip has ended.
    pub estimate: Money,
    pub cost_centre: String,
    pub fields: Vec<RideField>,
    /// Empty unless the order names who rides.
    pub passenger_name: String,
    pub pickup: String,
    pub stops: Vec<String>,
    /// Empty if the order has no destination.
    pub dropoff: String,
    /// When the ride began; without a ride, when it was to begin. City time.
    pub pickup_at: Timestamp,
    pub distance_m: i32,
    /// The rate of the quote.
    pub tax_rate: BasisPoints,
}

/// Something that the customer needs to know about the ride, such as an order number.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
pub struct RideField {
    pub label: String,
    pub value: String,
}

impl AccountRide {
    /// The rate of the tax in the charge. In some cities a fee without a ride has no tax.
    pub fn charged_tax_rate(&self, ending: Option<&Ending>) -> BasisPoints {
        if ending.is_some_and(|ending| ending.charge.tax.minor == 0) {
            BasisPoints(0)
        } else {
            self.tax_rate
        }
    }
}

/// How an invoice names a place. It leaves out the entrance, which can tell a patient's illness.
pub fn place_text(name: &str, address: &str, point: Point) -> String {
    match (name.trim(), address.trim()) {
        ("", "") => format!("{:.4}, {:.4}", point.lat(), point.lon()),
        (text, "") | ("", text) => text.to_owned(),
        (name, address) if address.contains(name) => address.to_owned(),
        (name, address) => format!("{name}, {address}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_place_has_its_name_and_address_once_or_else_its_coordinates() {
        let point = Point::from_degrees(37.78, -122.41).unwrap();
        for (name, address, expected) in [
            ("Hotel Post", "2 Dock Road", "Hotel Post, 2 Dock Road"),
            ("Hotel Post", " ", "Hotel Post"),
            ("", "2 Dock Road", "2 Dock Road"),
            ("Dock Road", "2 Dock Road", "2 Dock Road"),
            ("", "", "37.7800, -122.4100"),
        ] {
            assert_eq!(place_text(name, address, point), expected);
        }
    }
}
