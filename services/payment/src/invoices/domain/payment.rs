//! Decides which payments an invoice accepts, and which invoices a bank transfer pays.

use chrono::{Days, NaiveDate};
use hexcab_types::{
    Money, OperatorId, Timestamp,
    id::{BankEntryId, InvoiceId},
};
use uuid::Uuid;

use super::{InvoiceRefusal, IssuedInvoice, local_date};

/// How long before its invoice a customer can have paid. An earlier date has a mistyped year.
const PREPAID_MAX: Days = Days::new(90);

hexcab_types::text_enum! {
    pub enum InvoicePaymentMethod {
        Bank = "bank",
        Card = "card",
        Moved = "moved",
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvoicePayment {
    pub id: Uuid,
    pub invoice: InvoiceId,
    /// Negative for money that was paid or charged back, or that was recorded by mistake.
    pub amount: Money,
    pub method: InvoicePaymentMethod,
    pub bank_entry: Option<BankEntryId>,
    /// The processor's id of the chargeback that takes a payment by card back, or restores it.
    pub dispute: Option<String>,
    pub note: String,
    pub operator: Option<OperatorId>,
    /// When the money arrived. The books have this day, and the ledger has `created_at`.
    pub paid_on: NaiveDate,
    pub created_at: Timestamp,
}

/// An incoming transfer in a statement of the bank.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BankEntry {
    pub id: BankEntryId,
    pub booked_on: NaiveDate,
    pub amount: Money,
    pub payer: String,
    pub remittance: String,
    pub imported_at: Timestamp,
    /// The part of the amount that pays no invoice.
    pub unassigned: Money,
    pub is_dismissed: bool,
    /// The numbers of the invoices that it pays.
    pub invoice_numbers: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be a day from {first} to {today}")]
pub struct InvalidPayDate {
    first: NaiveDate,
    today: NaiveDate,
}

/// Checks the day that an operator enters for a payment.
///
/// # Errors
/// If it is in the future, or long before the invoice.
pub(crate) fn check_date(
    day: NaiveDate,
    invoice: &IssuedInvoice,
    now: Timestamp,
) -> Result<NaiveDate, InvalidPayDate> {
    let first = local_date(invoice.issued_at, invoice.time_zone) - PREPAID_MAX;
    let today = local_date(now, invoice.time_zone);
    if (first..=today).contains(&day) {
        Ok(day)
    } else {
        Err(InvalidPayDate { first, today })
    }
}

/// The day of a payment for which nobody has entered one: that of its transfer, or today. A bank
/// can book a transfer of the weekend on the next working day, which has not come yet.
pub(crate) fn default_date(
    booked_on: Option<NaiveDate>,
    invoice: &IssuedInvoice,
    now: Timestamp,
) -> NaiveDate {
    let today = local_date(now, invoice.time_zone);
    booked_on.map_or(today, |day| day.min(today))
}

/// Checks a payment that an operator enters. `earlier` has the payments of the invoice so far.
///
/// # Errors
/// If it pays more than is open or than the transfer has left, or takes back more than was paid.
pub(crate) fn check(
    amount: Money,
    entry: Option<&BankEntry>,
    invoice: &IssuedInvoice,
    earlier: &[InvoicePayment],
) -> Result<(), InvoiceRefusal> {
    invoice.require_invoice()?;
    let is_other = |money: Money| money.currency != amount.currency;
    if is_other(invoice.total) || entry.is_some_and(|entry| is_other(entry.amount)) {
        return Err(InvoiceRefusal::CurrencyDiffers);
    }
    if amount.minor > invoice.open.minor.max(0) {
        return Err(InvoiceRefusal::MoreThanOpen);
    }
    let paid: i64 = earlier.iter().map(|payment| payment.amount.minor).sum();
    if amount.minor < -paid {
        return Err(InvoiceRefusal::MoreThanPaid);
    }
    let Some(entry) = entry else {
        return Ok(());
    };
    let paid_by_entry: i64 = earlier
        .iter()
        .filter(|payment| payment.bank_entry == Some(entry.id))
        .map(|payment| payment.amount.minor)
        .sum();
    if (-paid_by_entry..=entry.unassigned.minor).contains(&amount.minor) {
        Ok(())
    } else {
        Err(InvoiceRefusal::MoreThanBankEntry)
    }
}

/// The invoices that a transfer pays, of those whose numbers it names. It must have exactly their
/// open amount: with any other, the number may be mistyped, and an operator decides.
pub(crate) fn paid_by_transfer(amount: Money, named: &[IssuedInvoice]) -> Vec<&IssuedInvoice> {
    let open: Vec<&IssuedInvoice> = named
        .iter()
        .filter(|invoice| invoice.open.minor > 0 && invoice.open.currency == amount.currency)
        .collect();
    let sum: i64 = open.iter().map(|invoice| invoice.open.minor).sum();
    if sum == amount.minor {
        open
    } else {
        Vec::new()
    }
}

#[cfg(test)]
mod tests {
    use hexcab_types::Currency;

    use super::{
        super::{InvoiceKind, samples::*},
        InvoiceRefusal as R, *,
    };

    /// A transfer of 5.00, of which 1.00 is left.
    fn entry() -> BankEntry {
        BankEntry {
            id: Uuid::from_u128(1).into(),
            booked_on: date("2026-06-10"),
            amount: euros(500),
            payer: String::new(),
            remittance: String::new(),
            imported_at: time("2026-06-11T00:00:00Z"),
            unassigned: euros(100),
            is_dismissed: false,
            invoice_numbers: Vec::new(),
        }
    }

    fn paid(minor: i64, bank_entry: Option<BankEntryId>) -> InvoicePayment {
        InvoicePayment {
            id: Uuid::nil(),
            invoice: issued(0).id,
            amount: euros(minor),
            method: InvoicePaymentMethod::Bank,
            bank_entry,
            dispute: None,
            note: String::new(),
            operator: None,
            paid_on: date("2026-06-10"),
            created_at: time("2026-06-11T00:00:00Z"),
        }
    }

    #[test]
    fn a_payment_stays_within_what_is_open_what_was_paid_and_its_transfer() {
        let entry = entry();
        let earlier = [paid(200, Some(entry.id)), paid(500, None)];
        let dollar = Money::new(100, Currency::Usd);
        for (amount, entry, open, expected) in [
            (euros(300), None, 300, Ok(())),
            (euros(301), None, 300, Err(R::MoreThanOpen)),
            (euros(1), None, -50, Err(R::MoreThanOpen)),
            (euros(-20), None, -50, Ok(())),
            (euros(-700), None, 300, Ok(())),
            (euros(-701), None, 300, Err(R::MoreThanPaid)),
            (euros(i64::MIN), None, 300, Err(R::MoreThanPaid)),
            (euros(100), Some(&entry), 300, Ok(())),
            (euros(101), Some(&entry), 300, Err(R::MoreThanBankEntry)),
            (euros(-200), Some(&entry), 300, Ok(())),
            (euros(-201), Some(&entry), 300, Err(R::MoreThanBankEntry)),
            (dollar, None, 300, Err(R::CurrencyDiffers)),
        ] {
            let checked = check(amount, entry, &issued(open), &earlier);
            assert_eq!(checked, expected, "{amount:?} of {open}");
        }
    }

    #[test]
    fn a_payment_has_no_day_in_the_future_or_long_before_its_invoice() {
        // It is already 11 June in Berlin.
        let now = time("2026-06-10T22:00:00Z");
        for (day, is_valid, of_transfer) in [
            ("2026-03-02", false, "2026-03-02"),
            ("2026-03-03", true, "2026-03-03"),
            ("2026-06-11", true, "2026-06-11"),
            ("2026-06-12", false, "2026-06-11"),
        ] {
            let day = date(day);
            assert_eq!(check_date(day, &issued(1), now).is_ok(), is_valid, "{day}");
            assert_eq!(default_date(Some(day), &issued(1), now), date(of_transfer));
        }
        assert_eq!(default_date(None, &issued(1), now), date("2026-06-11"));
    }

    #[test]
    fn a_credit_note_cannot_be_paid() {
        let note = IssuedInvoice {
            kind: InvoiceKind::CreditNote {
                corrects: issued(0).id,
                reason: String::new(),
            },
            ..issued(0)
        };
        assert_eq!(check(euros(1), None, &note, &[]), Err(R::NotAnInvoice));
    }

    #[test]
    fn a_transfer_pays_invoices_only_with_exactly_their_open_amount() {
        for (amount, open, expected) in [
            (euros(300), vec![300], vec![300]),
            (euros(500), vec![300, 0, 200, -50], vec![300, 200]),
            (euros(299), vec![300], vec![]),
            (euros(301), vec![300], vec![]),
            (euros(300), vec![300, 300], vec![]),
            (Money::new(300, Currency::Usd), vec![300], vec![]),
        ] {
            let named: Vec<_> = open.into_iter().map(issued).collect();
            let paid = paid_by_transfer(amount, &named);
            let found: Vec<i64> = paid.iter().map(|invoice| invoice.open.minor).collect();
            assert_eq!(found, expected, "{amount}");
        }
    }
}
