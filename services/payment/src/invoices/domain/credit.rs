//! Decides what a credit note gives back. It repeats lines of its invoice, so each amount keeps the
//! tax rate that it was billed with.

use std::collections::BTreeMap;

use hexcab_invoice::{Document, DocumentError, Header, Item, Kind};
use hexcab_types::{Money, TripId};

use super::{
    InvoiceRefusal,
    draft::{Numbering, days_of},
};

/// Amounts with tax by ride, in minor units.
pub type RideAmounts = BTreeMap<TripId, i64>;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CreditScope {
    /// Everything that is not credited yet.
    WholeInvoice,
    /// `None` stands for all of the ride that is not credited yet.
    Rides(BTreeMap<TripId, Option<i64>>),
    /// An amount that belongs to no ride, such as a deducted discount or bank fee.
    Amount(Money),
}

/// What each ride costs on a document, with its extras.
pub(crate) fn ride_amounts(document: &Document) -> RideAmounts {
    let mut amounts = RideAmounts::new();
    for line in &document.lines {
        *amounts.entry(line.item.ride.trip).or_default() += line.item.gross_minor;
    }
    amounts
}

/// The amounts of a new credit note. `credited` has those of the earlier ones.
///
/// # Errors
/// If a ride is not on the invoice, or less than the amount is left of it.
pub fn decide(
    invoice: &Document,
    credited: &RideAmounts,
    scope: &CreditScope,
) -> Result<RideAmounts, InvoiceRefusal> {
    let mut left = ride_amounts(invoice);
    for (trip, amount) in &mut left {
        *amount -= credited.get(trip).unwrap_or(&0);
    }
    match scope {
        CreditScope::WholeInvoice => {
            left.retain(|_, amount| *amount > 0);
            if left.is_empty() {
                return Err(InvoiceRefusal::CreditTooHigh);
            }
            Ok(left)
        }
        CreditScope::Rides(rides) => rides
            .iter()
            .map(|(trip, wanted)| {
                let left = *left.get(trip).ok_or(InvoiceRefusal::RideNotOnInvoice)?;
                let amount = wanted.unwrap_or(left);
                if !(1..=left).contains(&amount) {
                    return Err(InvoiceRefusal::CreditTooHigh);
                }
                Ok((*trip, amount))
            })
            .collect(),
        CreditScope::Amount(amount) => spread(invoice, &left, *amount),
    }
}

/// Divides an amount among the tax rates in proportion to what is left of them. Within a rate it
/// takes the largest rides, so that the credit note has few lines.
fn spread(
    invoice: &Document,
    left: &RideAmounts,
    amount: Money,
) -> Result<RideAmounts, InvoiceRefusal> {
    if amount.currency != invoice.header.currency {
        return Err(InvoiceRefusal::CurrencyDiffers);
    }
    let mut total_left: i64 = left.values().sum();
    if !(1..=total_left).contains(&amount.minor) {
        return Err(InvoiceRefusal::CreditTooHigh);
    }
    let mut rates = BTreeMap::new();
    for line in &invoice.lines {
        let rate = rates.entry(line.item.ride.trip).or_default();
        *rate = line.item.tax_rate.0.max(*rate);
    }
    let mut rides: Vec<(TripId, i64)> = left
        .clone()
        .into_iter()
        .filter(|(_, minor)| *minor > 0)
        .collect();
    rides.sort_by_key(|(trip, minor)| (rates[trip], -minor));
    let mut rest = amount.minor;
    let mut amounts = RideAmounts::new();
    for group in rides.chunk_by(|(a, _), (b, _)| rates[a] == rates[b]) {
        let group_left: i64 = group.iter().map(|(_, minor)| minor).sum();
        let exact = i128::from(rest) * i128::from(group_left) / i128::from(total_left);
        let mut share = i64::try_from(exact).expect("a share is at most the rest");
        rest -= share;
        total_left -= group_left;
        for (trip, minor) in group {
            let taken = share.min(*minor);
            share -= taken;
            amounts.extend((taken > 0).then_some((*trip, taken)));
        }
    }
    Ok(amounts)
}

/// The items for amounts that [`decide`] has returned. The fare of a ride is credited before its
/// extras.
pub(crate) fn items(
    invoice: &Document,
    credited: &RideAmounts,
    amounts: &RideAmounts,
) -> Vec<Item> {
    let mut to_skip = credited.clone();
    let mut to_credit = amounts.clone();
    let item = |item: &Item| {
        let trip = item.ride.trip;
        let skipped = take(&mut to_skip, trip, item.gross_minor);
        let gross_minor = take(&mut to_credit, trip, item.gross_minor - skipped);
        (gross_minor > 0).then(|| Item {
            gross_minor,
            ..item.clone()
        })
    };
    let billed = invoice.lines.iter().map(|line| &line.item);
    billed.filter_map(item).collect()
}

/// Takes at most `most` from the amount of a ride, and returns how much that was.
fn take(amounts: &mut RideAmounts, trip: TripId, most: i64) -> i64 {
    let amount = amounts.entry(trip).or_default();
    let taken = most.min(*amount);
    *amount -= taken;
    taken
}

/// The credit note. It has the parties of its invoice, also if they have moved since.
///
/// # Errors
/// If there is no item.
pub(crate) fn document(
    invoice: &Header,
    items: Vec<Item>,
    reason: &str,
    numbering: Numbering,
) -> Result<Document, DocumentError> {
    let header = Header {
        kind: Kind::CreditNote {
            invoice_number: invoice.number.clone(),
            invoice_issued_on: invoice.issued_on,
            reason: reason.to_owned(),
        },
        number: numbering.number,
        issued_on: numbering.issued_on,
        period: days_of(&items)?,
        ..invoice.clone()
    };
    Document::new(header, items)
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::{super::samples::*, *};

    fn numbering() -> Numbering {
        Numbering {
            number: "B-INV-2026-000001".to_owned(),
            issued_on: date("2026-06-01"),
        }
    }

    /// The ride of the 3rd costs 10.00 and 3.00 of extras, and that of the 4th 20.00.
    fn invoice() -> Document {
        let rides = [ride(3, 1_000, 300), ride(4, 2_000, 0)];
        parties().invoice(&rides, numbering()).unwrap()
    }

    fn by_day<T: Copy>(rides: &[(u128, T)]) -> BTreeMap<TripId, T> {
        let by_trip = |(day, value): &(u128, T)| (Uuid::from_u128(*day).into(), *value);
        rides.iter().map(by_trip).collect()
    }

    #[test]
    fn no_more_is_credited_than_is_left_of_a_ride() {
        use InvoiceRefusal::{CreditTooHigh, RideNotOnInvoice};
        let one = |day, amount| CreditScope::Rides(by_day(&[(day, amount)]));
        let credited = by_day(&[(3, 900), (4, 2_000)]);
        for (scope, expected) in [
            (CreditScope::WholeInvoice, Ok(400)),
            (one(3, None), Ok(400)),
            (one(3, Some(1)), Ok(1)),
            (one(3, Some(400)), Ok(400)),
            (one(3, Some(401)), Err(CreditTooHigh)),
            (one(4, None), Err(CreditTooHigh)),
            (one(5, None), Err(RideNotOnInvoice)),
        ] {
            let expected = expected.map(|amount| by_day(&[(3, amount)]));
            assert_eq!(decide(&invoice(), &credited, &scope), expected, "{scope:?}");
        }
        let all = ride_amounts(&invoice());
        let again = decide(&invoice(), &all, &CreditScope::WholeInvoice);
        assert_eq!(again, Err(CreditTooHigh));
    }

    #[test]
    fn the_fare_is_credited_before_the_extras_and_each_with_its_rate() {
        for (credited, amount, expected) in [
            (0, 400, vec![(400, 700)]),
            (900, 250, vec![(100, 700), (150, 0)]),
            (1_100, 200, vec![(200, 0)]),
        ] {
            let credited = by_day(&[(3, credited)]);
            let found: Vec<_> = items(&invoice(), &credited, &by_day(&[(3, amount)]))
                .iter()
                .map(|item| (item.gross_minor, item.tax_rate.0))
                .collect();
            assert_eq!(found, expected);
        }
    }

    #[test]
    fn a_credit_note_for_a_whole_invoice_has_its_sums() {
        let invoice = invoice();
        let items = items(&invoice, &RideAmounts::new(), &ride_amounts(&invoice));
        let note = document(&invoice.header, items, "A mistake", numbering()).unwrap();
        assert_eq!(note.rates, invoice.rates);
    }
}
