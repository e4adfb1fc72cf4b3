//! The statement of a customer: their invoices, credit notes and payments.
//!
//! The ledger has a transfer for each ride. A customer knows only their invoices, so the statement
//! has those, and one sum for the rides that are on none yet.

use std::collections::BTreeSet;

use hexcab_chassis::client::Channel;
use hexcab_proto::{
    convert,
    payment::v1::{
        GetCustomerBalanceRequest, GetInvoiceRequest, Invoice, InvoiceKind, InvoicePaymentMethod,
        ListInvoicesRequest, credit_service_client::CreditServiceClient,
        invoice_service_client::InvoiceServiceClient,
    },
};
use hexcab_types::{Currency, Money, Timestamp, id::CustomerId};

use super::{Line, Period, Statement, money, refused};

/// A change of what a customer owes. Like in the ledger, a debt is negative.
struct Entry {
    at: Timestamp,
    what: &'static str,
    about: String,
    amount: Money,
}

/// Returns one statement for each currency in which the customer has an invoice or a ride.
pub(super) async fn statements(
    payment: Channel,
    customer: CustomerId,
    period: Period,
    city_currency: Currency,
) -> anyhow::Result<Vec<Statement>> {
    let mut entries = Vec::new();
    for document in documents(payment.clone(), customer).await? {
        entries.extend(read_entries(&document)?);
    }
    entries.sort_by_key(|entry| entry.at);
    let invoiced: BTreeSet<Currency> = entries.iter().map(|entry| entry.amount.currency).collect();
    let mut statements = Vec::new();
    for currency in &invoiced | &BTreeSet::from([city_currency]) {
        let uninvoiced = uninvoiced(payment.clone(), customer, currency).await?;
        if invoiced.contains(&currency) || uninvoiced.minor != 0 {
            statements.push(Statement {
                // Payment knows this sum only for the present.
                uninvoiced: period.to.is_none().then_some(uninvoiced),
                ..statement(&entries, currency, period)?
            });
        }
    }
    Ok(statements)
}

/// Returns the customer's invoices with their payments, and their credit notes, oldest first.
async fn documents(payment: Channel, customer: CustomerId) -> anyhow::Result<Vec<Invoice>> {
    let mut client = InvoiceServiceClient::new(payment);
    let mut request = ListInvoicesRequest {
        customer: customer.name(),
        ..ListInvoicesRequest::default()
    };
    let mut documents = Vec::new();
    loop {
        let response = client.list_invoices(request.clone()).await;
        let page = response.map_err(refused)?.into_inner();
        for listed in page.invoices {
            let by_name = GetInvoiceRequest {
                name: listed.name,
                ..GetInvoiceRequest::default()
            };
            let response = client.get_invoice(by_name).await.map_err(refused)?;
            documents.extend(response.into_inner().invoice);
        }
        if page.next_page_token.is_empty() {
            documents.reverse();
            return Ok(documents);
        }
        request.page_token = page.next_page_token;
    }
}

async fn uninvoiced(
    payment: Channel,
    customer: CustomerId,
    currency: Currency,
) -> anyhow::Result<Money> {
    let request = GetCustomerBalanceRequest {
        customer: customer.name(),
        currency_code: currency.code().to_owned(),
    };
    let mut client = CreditServiceClient::new(payment);
    let response = client.get_customer_balance(request).await;
    let balance = response.map_err(refused)?.into_inner();
    as_debt(money(balance.uninvoiced.as_ref(), "uninvoiced")?)
}

fn as_debt(amount: Money) -> anyhow::Result<Money> {
    Ok(Money::zero(amount.currency).minus(amount)?)
}

/// Returns the entry of a document, and one for each of its payments.
fn read_entries(document: &Invoice) -> anyhow::Result<Vec<Entry>> {
    let mut entries = vec![Entry {
        at: convert::timestamp(document.issue_time, "issue_time")?,
        what: match document.kind() {
            InvoiceKind::Invoice | InvoiceKind::Unspecified => "invoice",
            InvoiceKind::CreditNote => "credit note",
        },
        about: document.number.clone(),
        amount: as_debt(money(document.total.as_ref(), "total")?)?,
    }];
    for payment in &document.payments {
        entries.push(Entry {
            at: convert::timestamp(payment.create_time, "create_time")?,
            what: match payment.method() {
                InvoicePaymentMethod::Bank | InvoicePaymentMethod::Unspecified => "bank transfer",
                InvoicePaymentMethod::Card => "card payment",
            },
            about: format!("{}, paid on {}", document.number, payment.pay_date),
            amount: money(payment.amount.as_ref(), "amount")?,
        });
    }
    Ok(entries)
}

/// `entries` are in the order of their times.
fn statement(entries: &[Entry], currency: Currency, period: Period) -> anyhow::Result<Statement> {
    let until_end = entries
        .iter()
        .filter(|entry| entry.amount.currency == currency)
        .take_while(|entry| period.to.is_none_or(|to| entry.at < to));
    let mut opening = Money::zero(currency);
    let mut balance = opening;
    let mut lines = Vec::new();
    for entry in until_end {
        balance = balance.plus(entry.amount)?;
        if period.from.is_some_and(|from| entry.at < from) {
            opening = balance;
        } else {
            lines.push(Line {
                at: entry.at,
                what: entry.what,
                about: entry.about.clone(),
                amount: entry.amount,
                balance,
            });
        }
    }
    Ok(Statement {
        opening,
        closing: balance,
        lines,
        uninvoiced: None,
    })
}

#[cfg(test)]
mod tests {
    use hexcab_proto::payment::v1::InvoicePayment;

    use super::*;

    fn day(number: u32) -> Timestamp {
        format!("2008-06-{number:02}T00:00:00Z").parse().unwrap()
    }

    fn document(kind: InvoiceKind, issued_on: u32, total: Money) -> Invoice {
        Invoice {
            kind: kind.into(),
            issue_time: Some(convert::to_timestamp(day(issued_on))),
            total: Some(total.into()),
            ..Invoice::default()
        }
    }

    #[test]
    fn invoices_lower_the_balance_and_earlier_entries_are_in_the_opening() {
        let usd = |minor| Money::new(minor, Currency::Usd);
        let payment = InvoicePayment {
            amount: Some(usd(500).into()),
            method: InvoicePaymentMethod::Card.into(),
            create_time: Some(convert::to_timestamp(day(2))),
            ..InvoicePayment::default()
        };
        let documents = [
            Invoice {
                payments: vec![payment],
                ..document(InvoiceKind::Invoice, 1, usd(2_000))
            },
            document(InvoiceKind::Invoice, 3, Money::new(7, Currency::Eur)),
            document(InvoiceKind::CreditNote, 3, usd(-200)),
            document(InvoiceKind::Invoice, 4, usd(9_000)),
        ];
        let entries: Vec<Entry> = documents
            .iter()
            .flat_map(|document| read_entries(document).unwrap())
            .collect();
        let period = Period {
            from: Some(day(2)),
            to: Some(day(4)),
        };
        let statement = statement(&entries, Currency::Usd, period).unwrap();
        let lines: Vec<_> = statement
            .lines
            .iter()
            .map(|line| (line.what, line.amount.minor, line.balance.minor))
            .collect();
        assert_eq!(statement.opening, usd(-2_000));
        assert_eq!(
            lines,
            [("card payment", 500, -1_500), ("credit note", 200, -1_300)]
        );
        assert_eq!(statement.closing, usd(-1_300));
    }
}
