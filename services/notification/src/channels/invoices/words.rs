//! The words of an e-mail with an invoice, a credit note or a reminder.

use chrono::NaiveDate;
use hexcab_proto::{
    common::v1 as common,
    convert::money,
    payment::v1::{Invoice, InvoiceKind, InvoiceMailRequested},
};
use hexcab_sender::template::placeholders;

use crate::{
    domain::text::{self, MailKind, MailTemplate, MailText, ReceiptLines},
    texts::Language,
};

pub fn mail(
    language: &Language,
    request: &InvoiceMailRequested,
    invoice: &Invoice,
    public_url: &str,
) -> MailText {
    let template =
        |part| language.text(&format!("mail.{}.{part}", kind(request, invoice).as_str()));
    let is_german = request.language == "de";
    let total = amount(invoice.total.clone(), is_german);
    // The replacement of a paid invoice is paid, so its e-mail must not ask for a transfer.
    let unpaid = invoice.open.clone().filter(|open| open.amount_minor > 0);
    let open = amount(unpaid, is_german);
    let due_date = date(&invoice.due_date, is_german);
    let values = [
        ("number", &*invoice.number),
        ("company", &*request.company_name),
        ("company_email", &*request.company_email),
        ("iban", &*request.iban),
        ("total", &*total),
        ("open", &*open),
        ("due_date", &*due_date),
    ];
    // A company need not have a bank account or an address for replies.
    let is_unknown = |name: &&str| values.contains(&(*name, ""));
    let paragraphs: Vec<&str> = template("text")
        .split("\n\n")
        .filter(|paragraph| !placeholders(paragraph).iter().any(is_unknown))
        .collect();
    let template = MailTemplate {
        subject: template("subject"),
        text: &paragraphs.join("\n\n"),
    };
    let link = format!("{public_url}{}", invoice.page_path);
    text::mail(template, &values, &ReceiptLines::default(), &link)
}

fn kind(request: &InvoiceMailRequested, invoice: &Invoice) -> MailKind {
    if invoice.kind() == InvoiceKind::CreditNote {
        MailKind::InvoiceCorrected
    } else if request.reminder == 0 {
        MailKind::InvoiceIssued
    } else if request.is_last_reminder {
        MailKind::LastReminder
    } else {
        MailKind::Reminder
    }
}

/// An amount without its sign, because the text says that a credit note is in the customer's favour.
fn amount(amount: Option<common::Money>, is_german: bool) -> String {
    let Ok(amount) = money(amount, "amount") else {
        return String::new();
    };
    let text = amount.to_string().replace('-', "");
    if is_german {
        text.replace('.', ",")
    } else {
        text
    }
}

fn date(date: &str, is_german: bool) -> String {
    match date.parse::<NaiveDate>() {
        Ok(date) if is_german => date.format("%d.%m.%Y").to_string(),
        Ok(_) | Err(_) => date.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::texts::Texts;

    fn euros(amount_minor: i64) -> Option<common::Money> {
        Some(common::Money {
            currency_code: "EUR".into(),
            amount_minor,
        })
    }

    #[test]
    fn an_invoice_asks_only_for_what_is_open() {
        let texts = Texts::new("").unwrap();
        let request = InvoiceMailRequested {
            iban: "DE02".into(),
            ..InvoiceMailRequested::default()
        };
        for (open, expected) in [(7_000, true), (0, false), (-7_000, false)] {
            let invoice = Invoice {
                number: "N-1".into(),
                total: euros(12_050),
                open: euros(open),
                ..Invoice::default()
            };
            let text = mail(texts.language("", "en"), &request, &invoice, "").text;
            assert_eq!(text.contains("IBAN"), expected, "{text}");
            assert_eq!(text.contains("transfer 70.00 EUR"), expected, "{text}");
        }
    }

    #[test]
    fn each_kind_has_its_words_in_the_language_of_the_customer() {
        use InvoiceKind::{CreditNote, Invoice as Plain};
        let texts = Texts::new("").unwrap();
        for (kind, reminder, language, iban, subject, part) in [
            (Plain, 0, "en", "", "Invoice N-1 from <Cabs>", "120.50 EUR"),
            (
                Plain,
                0,
                "de",
                "DE02",
                "Rechnung N-1 von <Cabs>",
                "30.06.2026",
            ),
            (
                CreditNote,
                0,
                "de",
                "",
                "Rechnungskorrektur N-1 von <Cabs>",
                " 120,50 EUR",
            ),
            (
                Plain,
                1,
                "en",
                "DE02",
                "Reminder: invoice N-1 from <Cabs>",
                " 70.00 EUR",
            ),
            (
                Plain,
                3,
                "de",
                "",
                "Letzte Mahnung: Rechnung N-1 von <Cabs>",
                " 70,00 EUR",
            ),
        ] {
            let invoice = Invoice {
                kind: kind.into(),
                number: "N-1".into(),
                total: euros(if kind == CreditNote { -12_050 } else { 12_050 }),
                open: euros(7_000),
                due_date: "2026-06-30".into(),
                page_path: "/invoices/key".into(),
                ..Invoice::default()
            };
            let request = InvoiceMailRequested {
                reminder,
                is_last_reminder: reminder == 3,
                language: language.into(),
                company_name: "<Cabs>".into(),
                iban: iban.into(),
                ..InvoiceMailRequested::default()
            };
            let mail = mail(
                texts.language("", language),
                &request,
                &invoice,
                "https://rides.example",
            );
            assert_eq!(mail.subject, subject);
            assert!(mail.text.contains(part), "{}", mail.text);
            assert!(mail.text.contains("https://rides.example/invoices/key"));
            assert_eq!(mail.text.contains("IBAN"), !iban.is_empty(), "{subject}");
            assert!(!mail.html.contains("<Cabs>"));
        }
    }
}
