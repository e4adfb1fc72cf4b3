//! Converts requests about invoices to the domain's types. The errors name the invalid field.

use std::collections::BTreeMap;

use chrono::NaiveDate;
use hexcab_proto::{
    convert::{FieldError, money, name, optional_name, parsed},
    payment::v1::{
        self as proto, CreateCreditNoteRequest, CreditedRide, ListInvoicesRequest,
        RecordInvoicePaymentRequest,
    },
};
use hexcab_types::Timestamp;
use uuid::Uuid;

use crate::{
    invoices::{
        domain::{
            IssuedInvoice, RIDES_MAX,
            credit::CreditScope,
            payment::{BankEntry, InvoicePayment, InvoicePaymentMethod, check_date, default_date},
        },
        store::{InvoiceFilter, InvoiceKey, InvoiceState, NewCorrection, NewCreditNote},
    },
    wire::fields::day,
};

/// The maximum length of a reason or a note, characters.
const TEXT_MAX: usize = 200;

pub fn key(invoice: &str, page_key: String) -> Result<InvoiceKey, FieldError> {
    if page_key.is_empty() {
        return Ok(InvoiceKey::Id(name(invoice, "name")?));
    }
    if !invoice.is_empty() {
        return Err(FieldError::new("name", "must be empty with `page_key`"));
    }
    // The key comes from an address that anybody can open. Postgres refuses a null character, which
    // would look like a fault of ours.
    if page_key.contains(char::is_control) {
        return Err(FieldError::new("page_key", "contains control characters"));
    }
    Ok(InvoiceKey::Page(page_key))
}

pub fn filter(request: &ListInvoicesRequest) -> Result<InvoiceFilter, FieldError> {
    let state = proto::InvoiceState::try_from(request.state)
        .map_err(|_| FieldError::new("state", "is unknown"))?;
    let city = (!request.city.is_empty()).then(|| parsed(&request.city, "city"));
    Ok(InvoiceFilter {
        customer: optional_name(&request.customer, "customer")?,
        city: city.transpose()?,
        number: line(&request.number, "number")?,
        state: match state {
            proto::InvoiceState::Unspecified => None,
            proto::InvoiceState::Open => Some(InvoiceState::Open),
            proto::InvoiceState::Overdue => Some(InvoiceState::Overdue),
            proto::InvoiceState::Paid => Some(InvoiceState::Paid),
        },
    })
}

pub fn payment(
    request: RecordInvoicePaymentRequest,
    invoice: &IssuedInvoice,
    entry: Option<&BankEntry>,
    now: Timestamp,
) -> Result<InvoicePayment, FieldError> {
    let amount = money(request.amount, "amount")?;
    if amount.minor == 0 {
        return Err(FieldError::new("amount", "must not be zero"));
    }
    let paid_on = match request.pay_date.as_str() {
        "" => default_date(entry.map(|entry| entry.booked_on), invoice, now),
        entered => pay_date(entered, invoice, now)?,
    };
    Ok(InvoicePayment {
        id: Uuid::now_v7(),
        invoice: invoice.id,
        amount,
        method: InvoicePaymentMethod::Bank,
        bank_entry: entry.map(|entry| entry.id),
        dispute: None,
        note: line(&request.note, "note")?,
        operator: Some(name(&request.operator, "operator")?),
        paid_on,
        created_at: now,
    })
}

fn pay_date(text: &str, invoice: &IssuedInvoice, now: Timestamp) -> Result<NaiveDate, FieldError> {
    let day = day(text, "pay_date")?;
    check_date(day, invoice, now)
        .map_err(|problem| FieldError::new("pay_date", problem.to_string()))
}

pub fn credit_note(request: &CreateCreditNoteRequest) -> Result<NewCreditNote, FieldError> {
    let reason = reason(&request.reason)?;
    let scope = match (
        request.whole_invoice,
        request.rides.is_empty(),
        &request.amount,
    ) {
        (true, true, None) => CreditScope::WholeInvoice,
        (false, false, None) => rides(&request.rides)?,
        (false, true, Some(_)) => {
            let amount = money(request.amount.clone(), "amount")?;
            if amount.minor <= 0 {
                return Err(FieldError::new("amount", "must be positive"));
            }
            CreditScope::Amount(amount)
        }
        _ => {
            let problem = "exactly one of this, `whole_invoice` and `amount` is required";
            return Err(FieldError::new("rides", problem));
        }
    };
    Ok(NewCreditNote {
        invoice: name(&request.invoice, "invoice")?,
        scope,
        reason,
        operator: name(&request.operator, "operator")?,
    })
}

pub fn correction(request: &proto::CorrectInvoiceRequest) -> Result<NewCorrection, FieldError> {
    Ok(NewCorrection {
        invoice: name(&request.invoice, "invoice")?,
        rebilled: request
            .rebilled_credit_notes
            .iter()
            .enumerate()
            .map(|(index, note)| name(note, &format!("rebilled_credit_notes[{index}]")))
            .collect::<Result<_, _>>()?,
        reason: reason(&request.reason)?,
        operator: name(&request.operator, "operator")?,
    })
}

fn reason(text: &str) -> Result<String, FieldError> {
    let reason = line(text, "reason")?;
    if reason.is_empty() {
        return Err(FieldError::new("reason", "is required"));
    }
    Ok(reason)
}

fn rides(rides: &[CreditedRide]) -> Result<CreditScope, FieldError> {
    if rides.len() > RIDES_MAX {
        let problem = format!("must be at most {RIDES_MAX}");
        return Err(FieldError::new("rides", problem));
    }
    let mut amounts = BTreeMap::new();
    for (index, ride) in rides.iter().enumerate() {
        if ride.amount_minor < 0 {
            let field = format!("rides[{index}].amount_minor");
            return Err(FieldError::new(field, "must not be negative"));
        }
        let field = format!("rides[{index}].trip");
        let amount = (ride.amount_minor > 0).then_some(ride.amount_minor);
        if amounts.insert(name(&ride.trip, &field)?, amount).is_some() {
            return Err(FieldError::new(field, "is in the list twice"));
        }
    }
    Ok(CreditScope::Rides(amounts))
}

pub fn line(text: &str, field: &str) -> Result<String, FieldError> {
    let text = text.trim();
    if text.chars().count() > TEXT_MAX || text.contains(char::is_control) {
        let problem = format!("must be one line of at most {TEXT_MAX} characters");
        return Err(FieldError::new(field, problem));
    }
    Ok(text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: &str = "00000000-0000-0000-0000-000000000001";

    #[test]
    fn an_invalid_credit_note_names_its_field() {
        let ride = |amount_minor| CreditedRide {
            trip: format!("trips/{ID}"),
            amount_minor,
        };
        let long = "x".repeat(TEXT_MAX + 1);
        for (reason, whole_invoice, rides, expected) in [
            ("A mistake", true, vec![], None),
            ("A mistake", false, vec![ride(0)], None),
            (" ", true, vec![], Some("reason")),
            ("two\nlines", true, vec![], Some("reason")),
            (long.as_str(), true, vec![], Some("reason")),
            ("A mistake", false, vec![], Some("rides")),
            ("A mistake", true, vec![ride(1)], Some("rides")),
            ("A", false, vec![ride(-1)], Some("rides[0].amount_minor")),
            ("A", false, vec![ride(1), ride(2)], Some("rides[1].trip")),
        ] {
            let request = CreateCreditNoteRequest {
                request_id: ID.to_owned(),
                invoice: format!("invoices/{ID}"),
                rides,
                whole_invoice,
                reason: reason.to_owned(),
                operator: format!("operators/{ID}"),
                amount: None,
            };
            let field = credit_note(&request).err().map(|error| error.field);
            assert_eq!(field.as_deref(), expected, "{request:?}");
        }
    }
}
