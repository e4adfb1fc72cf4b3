//! Decides whether an invoice can be corrected, and what its replacement bills.
//!
//! Invariant: a replacement bills exactly what the cancelling credit notes gave back, line by line.

use std::collections::BTreeMap;

use hexcab_invoice::{Document, Item, ItemKind, Language};
use hexcab_types::{TripId, id::BankEntryId};

use super::{InvoiceRefusal, IssuedInvoice, draft::Parties, payment::InvoicePayment};

/// Checks a correction. `rebilled` are the earlier credit notes whose amounts it bills again.
///
/// # Errors
/// If the invoice has a replacement, or if the replacement would be empty or say the same.
pub fn check(
    invoice: &IssuedInvoice,
    document: &Document,
    is_fully_credited: bool,
    rebilled: &[Document],
    parties: &Parties,
) -> Result<(), InvoiceRefusal> {
    invoice.require_invoice()?;
    if invoice.replaced_by.is_some() {
        Err(InvoiceRefusal::Replaced)
    } else if !rebilled.is_empty() {
        Ok(())
    } else if is_fully_credited {
        Err(InvoiceRefusal::Credited)
    } else if is_current(document, parties) {
        Err(InvoiceRefusal::NothingToCorrect)
    } else {
        Ok(())
    }
}

fn is_current(document: &Document, parties: &Parties) -> bool {
    let header = &document.header;
    let customer = &parties.customer;
    let names_passengers = document
        .lines
        .iter()
        .any(|line| !line.item.ride.passenger.is_empty());
    header.buyer == customer.buyer
        && header.buyer_reference == customer.buyer_reference
        && header.seller == parties.issuer.seller
        && header.bank_account == parties.issuer.bank_account
        && header.language == Language::from_tag(parties.language())
        && (customer.shows_passengers || !names_passengers)
}

/// The lines of an invoice, with the amounts that these of its credit notes gave back.
pub fn items(invoice: &Document, credit_notes: &[Document], parties: &Parties) -> Vec<Item> {
    let mut credited = BTreeMap::<_, i64>::new();
    for line in credit_notes.iter().flat_map(|note| &note.lines) {
        *credited.entry(line_key(&line.item)).or_default() += line.item.gross_minor;
    }
    invoice
        .lines
        .iter()
        .filter_map(|line| {
            let mut item = line.item.clone();
            item.gross_minor = credited.remove(&line_key(&item))?;
            if !parties.customer.shows_passengers {
                item.ride.passenger.clear();
            }
            Some(item)
        })
        .collect()
}

/// A trip has at most one line for its fare or fee, and one for its extras.
fn line_key(item: &Item) -> (TripId, bool) {
    (item.ride.trip, item.kind == ItemKind::Extras)
}

/// The amounts that move to a replacement. Each imported transfer stays apart, so that it can be
/// taken back there.
pub fn paid_by_bank_entry(payments: &[InvoicePayment]) -> BTreeMap<Option<BankEntryId>, i64> {
    let mut sums = BTreeMap::<_, i64>::new();
    for payment in payments {
        *sums.entry(payment.bank_entry).or_default() += payment.amount.minor;
    }
    sums.retain(|_, minor| *minor != 0);
    sums
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::{
        super::{credit, draft::Numbering, samples::*},
        *,
    };

    fn numbering() -> Numbering {
        Numbering {
            number: "B-INV-2026-000001".to_owned(),
            issued_on: date("2026-06-01"),
        }
    }

    /// A ride for 10.00 with 3.00 of extras.
    fn invoice(parties: &Parties) -> Document {
        parties
            .invoice(&[ride(3, 1_000, 300)], numbering())
            .unwrap()
    }

    fn credit_note(invoice: &Document, earlier_minor: i64, minor: i64) -> Document {
        let trip: TripId = Uuid::from_u128(3).into();
        let earlier = [(trip, earlier_minor)].into();
        let items = credit::items(invoice, &earlier, &[(trip, minor)].into());
        credit::document(&invoice.header, items, "A mistake", numbering()).unwrap()
    }

    #[test]
    fn each_amount_is_billed_again_once_with_the_rate_that_it_was_credited_with() {
        let invoice = invoice(&parties());
        let first = credit_note(&invoice, 0, 400);
        let rest = credit_note(&invoice, 400, 900);
        for (notes, expected) in [
            (vec![first.clone()], vec![(400, 700)]),
            (vec![rest.clone()], vec![(600, 700), (300, 0)]),
            (vec![first, rest], vec![(1_000, 700), (300, 0)]),
        ] {
            let found: Vec<_> = items(&invoice, &notes, &parties())
                .iter()
                .map(|item| (item.gross_minor, item.tax_rate.0))
                .collect();
            assert_eq!(found, expected);
        }
    }

    #[test]
    fn a_replacement_names_passengers_only_if_the_customer_still_wants_it() {
        let mut with_names = parties();
        with_names.customer.shows_passengers = true;
        let invoice = invoice(&with_names);
        let notes = [credit_note(&invoice, 0, 1_300)];
        for (parties, expected) in [(with_names, "A patient"), (parties(), "")] {
            let replacement = items(&invoice, &notes, &parties);
            assert_eq!(replacement[0].ride.passenger, expected);
            assert_eq!(is_current(&invoice, &parties), !expected.is_empty());
        }
    }

    #[test]
    fn any_changed_detail_of_the_parties_allows_a_correction() {
        let document = invoice(&parties());
        let decide = |parties: &Parties| check(&issued(1_000), &document, false, &[], parties);
        assert_eq!(decide(&parties()), Err(InvoiceRefusal::NothingToCorrect));
        let changes: [fn(&mut Parties); 4] = [
            |parties| parties.customer.buyer.town.push('x'),
            |parties| parties.customer.buyer_reference.push('x'),
            |parties| parties.customer.language.push_str("en"),
            |parties| parties.issuer.seller.tax_id.push('x'),
        ];
        for change in changes {
            let mut changed = parties();
            change(&mut changed);
            assert_eq!(decide(&changed), Ok(()), "{changed:?}");
        }
    }
}
