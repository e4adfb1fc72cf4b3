//! The prices that a customer has agreed on: rates of their own, and a discount.

use hexcab_types::{AgreedRate, BasisPoints, Money, MoneyError};

use super::{Bill, Fare, Label};
use crate::FarePolicy;

/// This is not a [`Label`], because cities may have a tariff of this name.
const DISCOUNT: &str = "discount";
pub(super) const AGREED_PRICE: &str = "agreed price";

/// The fare with a customer's rate. The rate is the whole price of the drive, so nothing is added
/// for booking, passengers or luggage. Waiting and cancelling cost what they cost everybody.
pub(super) fn with_rate(policy: FarePolicy, rate: &AgreedRate) -> FarePolicy {
    FarePolicy {
        base_minor: rate.base_minor,
        per_km_minor: rate.per_km_minor,
        steps: Vec::new(),
        per_minute_minor: rate.per_minute_minor,
        minimum_minor: rate.minimum_minor,
        booking_fee_minor: 0,
        per_passenger_minor: 0,
        group_minor: 0,
        per_luggage_minor: 0,
        ..policy
    }
}

/// A policy that adds nothing to a fixed price.
pub(super) fn all_inclusive(policy: FarePolicy) -> FarePolicy {
    FarePolicy {
        per_passenger_minor: 0,
        group_minor: 0,
        per_luggage_minor: 0,
        waiting_per_minute_minor: 0,
        ..policy
    }
}

/// Reduces the price, its tax and the driver's pay by the same share.
pub(super) fn with_discount(fare: Fare, discount: BasisPoints) -> Result<Fare, MoneyError> {
    let reduced = |amount: Money| amount.minus(amount.times(discount)?.payable()?);
    let price = reduced(fare.price)?;
    let tax = reduced(fare.tax)?;
    let net = price.minus(tax)?;
    let mut bill = Bill::new(price.currency);
    for line in &fare.lines {
        if line.label != Label::Tax.as_str() {
            bill.add(&line.label, line.amount)?;
        }
    }
    bill.add(DISCOUNT, net.minus(bill.sum)?)?;
    bill.add(Label::Tax.as_str(), tax)?;
    // Each amount is rounded by itself, so a share of 100 % could exceed the net price.
    let driver_pay = reduced(fare.driver_pay)?.minor.clamp(0, net.minor.max(0));
    Ok(Fare {
        price,
        driver_pay: Money::new(driver_pay, price.currency),
        tax,
        cancellation_fee: fare.cancellation_fee,
        lines: bill.lines,
    })
}

#[cfg(test)]
mod tests {
    use hexcab_types::{FeatureSet, Journey as Details, Point, PriceTerms, Timestamp};

    use super::*;
    use crate::{City, Journey, city::MeterRules, fare::Ride};

    const SURGING: Ride = Ride {
        distance_m: 10_000,
        duration_s: 1_200,
        surge: BasisPoints(20_000),
    };

    /// The fare of [`SURGING`] in a city with taximeters and 10 % tax, and whether it is metered.
    fn priced(terms: &PriceTerms, details: &Details) -> (Fare, Option<bool>) {
        let mut city = City::built_in("sf").unwrap();
        let product = &mut city.products[0];
        product.meter = Some(MeterRules::default());
        product.fare = FarePolicy {
            base_minor: 300,
            per_km_minor: 100,
            per_minute_minor: 30,
            minimum_minor: 0,
            booking_fee_minor: 100,
            driver_share: BasisPoints(7_500),
            tax: BasisPoints(1_000),
            ..product.fare.clone()
        };
        let place = Point::from_degrees(37.77, -122.41).unwrap();
        let needs = FeatureSet::EMPTY;
        let journey = Journey {
            pickup_at: Timestamp::UNIX_EPOCH,
            pickup: place,
            dropoff: place,
            needs: &needs,
        };
        let prices = city
            .prices(&city.products[0], &journey, details)
            .with_terms(terms);
        let meter = prices.meter_terms(&SURGING).unwrap();
        let fare = prices.fare(&SURGING).unwrap();
        (fare, meter.map(|meter| !meter.is_by_way))
    }

    fn terms(discount: u32, product: Option<&str>) -> PriceTerms {
        let rate = |product: &str| AgreedRate {
            product: product.parse().unwrap(),
            base_minor: 200,
            per_km_minor: 80,
            per_minute_minor: 0,
            minimum_minor: 500,
        };
        PriceTerms {
            is_street_hail: false,
            agreed_price: None,
            discount: BasisPoints(discount),
            rates: product.map(rate).into_iter().collect(),
        }
    }

    #[test]
    fn agreed_prices_have_no_surge_and_no_taximeter() {
        // The terms, the price, its tax and the driver's pay, and whether a taximeter decides.
        for (terms, amounts, is_metered) in [
            (terms(0, None), [2_200, 200, 1_425], Some(true)),
            (terms(0, Some("xl")), [2_200, 200, 1_425], Some(true)),
            (terms(2_000, None), [1_760, 160, 1_140], None),
            (terms(0, Some("standard")), [1_100, 100, 750], None),
            (terms(1_000, Some("standard")), [990, 90, 675], None),
        ] {
            let (fare, meter) = priced(&terms, &Details::default());
            let found = [fare.price, fare.tax, fare.driver_pay].map(|amount| amount.minor);
            assert_eq!((found, meter), (amounts, is_metered), "{terms:?}");
        }
    }

    #[test]
    fn an_open_order_with_agreed_prices_costs_the_driven_way() {
        let open = Details {
            has_no_destination: true,
            ..Details::default()
        };
        assert_eq!(priced(&terms(1_000, None), &open).1, Some(false));
    }

    #[test]
    fn the_lines_add_up_to_the_price_with_every_discount() {
        let (whole, _) = priced(&terms(0, None), &Details::default());
        for discount in 0..10_000 {
            let fare = with_discount(whole.clone(), BasisPoints(discount)).unwrap();
            let sum: i64 = fare.lines.iter().map(|line| line.amount.minor).sum();
            assert_eq!(sum, fare.price.minor, "{discount}");
            assert!(fare.driver_pay.minor + fare.tax.minor <= sum, "{discount}");
        }
    }
}
