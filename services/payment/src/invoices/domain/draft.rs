//! Makes the document of an invoice from a customer's rides.

use std::collections::BTreeMap;

use chrono::{Days, NaiveDate};
use hexcab_cities::Tz;
use hexcab_invoice::{
    BankAccount, CostCentre, Document, DocumentError, Field, Header, Item, ItemKind, Kind,
    Language, Party, Period, Ride,
};
use hexcab_types::{BasisPoints, Currency, Money, Timestamp, TripId, id::CustomerId};

use super::period::InvoicePeriod;

/// The company that issues the invoices of a city.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Issuer {
    pub seller: Party,
    pub bank_account: Option<BankAccount>,
    /// The beginning of its numbers, such as `SF-INV`.
    pub prefix: String,
    pub time_zone: Tz,
    /// The language for customers who have chosen none.
    pub language: &'static str,
}

/// What invoices need to know about a customer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BilledCustomer {
    pub id: CustomerId,
    /// The debtor in the books.
    pub number: i32,
    pub city: String,
    /// Its e-mail address gets the invoices, and may be empty.
    pub buyer: Party,
    /// Empty for that of the city.
    pub language: String,
    pub buyer_reference: String,
    pub payment_days: u32,
    pub period: InvoicePeriod,
    pub shows_passengers: bool,
    /// The names by code.
    pub cost_centres: BTreeMap<String, String>,
}

/// A customer and the company of their city, as they are today.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Parties {
    pub issuer: Issuer,
    pub customer: BilledCustomer,
}

/// A trip on account that has ended with a charge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BilledRide {
    pub trip: TripId,
    /// A ride, or the fee for one that did not take place.
    pub kind: ItemKind,
    pub pickup_at: Timestamp,
    pub pickup: String,
    pub stops: Vec<String>,
    pub dropoff: String,
    pub passenger: String,
    pub cost_centre: String,
    pub fields: Vec<Field>,
    pub charge: Money,
    /// The part of the charge that the driver passes on. It contains no tax.
    pub extras_minor: i64,
    /// The tax that the ledger has for this ride.
    pub tax_minor: i64,
    pub tax_rate: BasisPoints,
}

/// The number and the date that a document has got.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Numbering {
    pub number: String,
    pub issued_on: NaiveDate,
}

impl Parties {
    pub fn language(&self) -> &str {
        match self.customer.language.as_str() {
            "" => self.issuer.language,
            chosen => chosen,
        }
    }

    /// The invoice for these rides.
    ///
    /// # Errors
    /// If there is no ride, or their sum overflows.
    pub fn invoice(
        &self,
        rides: &[BilledRide],
        numbering: Numbering,
    ) -> Result<Document, DocumentError> {
        let currency = rides.first().ok_or(DocumentError::NoItems)?.charge.currency;
        let items: Vec<Item> = rides.iter().flat_map(|ride| self.items(ride)).collect();
        self.document(items, currency, numbering)
    }

    /// The invoice with these items.
    ///
    /// # Errors
    /// If there is no item, or their sum overflows.
    pub fn document(
        &self,
        items: Vec<Item>,
        currency: Currency,
        numbering: Numbering,
    ) -> Result<Document, DocumentError> {
        let customer = &self.customer;
        let header = Header {
            kind: Kind::Invoice {
                due_on: numbering.issued_on + Days::new(customer.payment_days.into()),
            },
            number: numbering.number,
            issued_on: numbering.issued_on,
            period: days_of(&items)?,
            language: Language::from_tag(self.language()),
            currency,
            seller: self.issuer.seller.clone(),
            bank_account: self.issuer.bank_account.clone(),
            buyer: customer.buyer.clone(),
            customer_number: customer.number.to_string(),
            buyer_reference: customer.buyer_reference.clone(),
        };
        Document::new(header, items)
    }

    /// The item of a ride, and one for its extras if it has any.
    fn items(&self, billed: &BilledRide) -> impl Iterator<Item = Item> + use<> {
        let customer = &self.customer;
        let time_zone = self.issuer.time_zone;
        let passenger = customer.shows_passengers.then(|| billed.passenger.clone());
        let cost_centre = customer.cost_centres.get(&billed.cost_centre);
        let fare = Item {
            kind: billed.kind,
            ride: Ride {
                trip: billed.trip,
                local_time: billed.pickup_at.with_timezone(&time_zone).naive_local(),
                pickup: billed.pickup.clone(),
                stops: billed.stops.clone(),
                destination: billed.dropoff.clone(),
                passenger: passenger.unwrap_or_default(),
                fields: billed.fields.clone(),
            },
            cost_centre: CostCentre {
                code: billed.cost_centre.clone(),
                name: cost_centre.cloned().unwrap_or_default(),
            },
            tax_rate: billed.tax_rate,
            gross_minor: billed.charge.minor - billed.extras_minor,
        };
        let extras = Item {
            kind: ItemKind::Extras,
            tax_rate: BasisPoints(0),
            gross_minor: billed.extras_minor,
            ..fare.clone()
        };
        [fare, extras]
            .into_iter()
            .filter(|item| item.gross_minor != 0)
    }
}

/// The days from the first ride to the last.
pub(super) fn days_of(items: &[Item]) -> Result<Period, DocumentError> {
    let days = || items.iter().map(|item| item.ride.local_time.date());
    Ok(Period {
        first_day: days().min().ok_or(DocumentError::NoItems)?,
        last_day: days().max().ok_or(DocumentError::NoItems)?,
    })
}

#[cfg(test)]
mod tests {
    use super::{super::samples::*, *};

    fn invoice(parties: &Parties, rides: &[BilledRide]) -> Document {
        let numbering = Numbering {
            number: "B-INV-2026-000001".to_owned(),
            issued_on: date("2026-06-01"),
        };
        parties.invoice(rides, numbering).unwrap()
    }

    #[test]
    fn extras_have_a_line_without_tax_and_dates_are_local() {
        let document = invoice(&parties(), &[ride(20, 1_070, 300), ride(3, 2_140, 0)]);
        let lines: Vec<_> = document
            .lines
            .iter()
            .map(|line| (line.item.gross_minor, line.item.tax_rate.0))
            .collect();
        assert_eq!(lines, [(2_140, 700), (1_070, 700), (300, 0)]);
        assert_eq!((document.gross_minor, document.tax_minor), (3_510, 210));
        assert_eq!(document.lines[0].item.cost_centre.name, "Dialysis");
        assert_eq!(document.lines[0].item.ride.stops, ["Pharmacy"]);
        let header = document.header;
        assert_eq!(header.period.first_day, date("2026-05-03"));
        assert_eq!(header.period.last_day, date("2026-05-20"));
        let due_on = date("2026-06-15");
        assert_eq!(header.kind, Kind::Invoice { due_on });
        assert_eq!(header.language, Language::German);
    }

    #[test]
    fn a_passenger_is_named_only_if_the_customer_wants_it() {
        for shows_passengers in [false, true] {
            let mut parties = parties();
            parties.customer.shows_passengers = shows_passengers;
            let document = invoice(&parties, &[ride(3, 1_070, 300)]);
            let stored = serde_json::to_string(&document).unwrap();
            assert_eq!(stored.contains("A patient"), shows_passengers);
            assert!(stored.contains("P-1"));
        }
    }
}
