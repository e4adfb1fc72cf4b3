//! Converts invoices and bank transfers to the messages of the API.

use hexcab_cities::Tz;
use hexcab_invoice::{Document, Kind, Party};
use hexcab_proto::{convert::to_timestamp, payment::v1 as proto};
use hexcab_types::{Money, OperatorId, Timestamp, id::BankEntryId};

use crate::invoices::{
    domain::{
        credit::{RideAmounts, ride_amounts},
        payment::{BankEntry, InvoicePayment, InvoicePaymentMethod},
    },
    events::summary,
    store::InvoiceDetails,
};

pub fn invoice(details: &InvoiceDetails, now: Timestamp) -> proto::Invoice {
    let credit_notes = details.credit_notes.iter();
    proto::Invoice {
        rides: rides(
            &details.document,
            details.invoice.time_zone,
            &details.credited,
        ),
        credit_notes: credit_notes.map(|note| summary(note, now)).collect(),
        payments: details.payments.iter().map(Into::into).collect(),
        ..summary(&details.invoice, now)
    }
}

pub fn preview(
    document: &Document,
    time_zone: Tz,
    is_company_complete: bool,
) -> proto::GetInvoicePreviewResponse {
    let header = &document.header;
    let money = |minor: i64| Some(Money::new(minor, header.currency).into());
    let printed = |party: &Party| {
        party
            .postal_lines()
            .iter()
            .map(|line| hexcab_invoice::printed(line))
            .collect()
    };
    proto::GetInvoicePreviewResponse {
        seller: printed(&header.seller),
        buyer: printed(&header.buyer),
        rides: rides(document, time_zone, &RideAmounts::new()),
        total: money(document.gross_minor),
        tax: money(document.tax_minor),
        due_date: match header.kind {
            Kind::Invoice { due_on } => due_on.to_string(),
            Kind::CreditNote { .. } => String::new(),
        },
        is_company_complete,
        has_tax_id: !header.seller.tax_id.is_empty(),
        has_bank_account: header.bank_account.is_some(),
    }
}

fn rides(document: &Document, time_zone: Tz, credited: &RideAmounts) -> Vec<proto::InvoicedRide> {
    let money = |minor: i64| Some(Money::new(minor, document.header.currency).into());
    let mut items: Vec<_> = document
        .lines
        .iter()
        .map(|line| (&line.item.ride, &line.item.cost_centre.code))
        .collect();
    items.sort_by_key(|(ride, _)| (ride.local_time, ride.trip));
    // A ride with extras has two lines.
    items.dedup_by_key(|(ride, _)| ride.trip);
    let amounts = ride_amounts(document);
    items
        .into_iter()
        .map(|(ride, cost_centre)| {
            let time = ride.local_time.and_local_timezone(time_zone);
            proto::InvoicedRide {
                trip: ride.trip.name(),
                time: time.earliest().map(|time| to_timestamp(time.to_utc())),
                cost_centre: cost_centre.clone(),
                pickup: ride.pickup.clone(),
                dropoff: ride.destination.clone(),
                amount: money(amounts.get(&ride.trip).copied().unwrap_or(0)),
                credited: money(credited.get(&ride.trip).copied().unwrap_or(0)),
            }
        })
        .collect()
}

impl From<&InvoicePayment> for proto::InvoicePayment {
    fn from(payment: &InvoicePayment) -> Self {
        let method = match payment.method {
            InvoicePaymentMethod::Bank | InvoicePaymentMethod::Moved => {
                proto::InvoicePaymentMethod::Bank
            }
            InvoicePaymentMethod::Card => proto::InvoicePaymentMethod::Card,
        };
        let bank_entry = payment.bank_entry.map(BankEntryId::name);
        Self {
            amount: Some(payment.amount.into()),
            method: method.into(),
            pay_date: payment.paid_on.to_string(),
            create_time: Some(to_timestamp(payment.created_at)),
            bank_entry: bank_entry.unwrap_or_default(),
            note: payment.note.clone(),
            operator: payment.operator.map(OperatorId::name).unwrap_or_default(),
        }
    }
}

impl From<BankEntry> for proto::BankEntry {
    fn from(entry: BankEntry) -> Self {
        Self {
            name: entry.id.name(),
            booking_date: entry.booked_on.to_string(),
            amount: Some(entry.amount.into()),
            payer: entry.payer,
            text: entry.remittance,
            unassigned: Some(entry.unassigned.into()),
            is_dismissed: entry.is_dismissed,
            invoice_numbers: entry.invoice_numbers,
        }
    }
}
