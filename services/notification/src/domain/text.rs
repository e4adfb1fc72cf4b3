//! Text messages and e-mails: which texts a language has, and how they are filled in.
//!
//! **Invariant:** what users have entered stays text. It is plain, and escaped in HTML.

use hexcab_sender::template::{Values, fill, placeholders};
use hexcab_text::{escaped, plain};
use hexcab_types::text_enum;
use uuid::Uuid;

use super::{channel::Channel, conversation::Sentence, message::Kind, user::User};

text_enum! {
    pub enum MailKind {
        ConfirmEmail = "CONFIRM_EMAIL",
        ReceiptIssued = "RECEIPT_ISSUED",
        CreditNoteIssued = "CREDIT_NOTE_ISSUED",
        /// A debit note for a refund that the rider's bank returned.
        DebitNoteIssued = "DEBIT_NOTE_ISSUED",
        InvoiceIssued = "INVOICE_ISSUED",
        /// A credit note for an invoice.
        InvoiceCorrected = "INVOICE_CORRECTED",
        Reminder = "REMINDER",
        LastReminder = "LAST_REMINDER",
    }
}

const RECEIPT_LINES: [&str; 14] = [
    "ride",
    "base",
    "distance",
    "time",
    "surge",
    "booking",
    "minimum",
    "tax",
    "waiting",
    "cancellation",
    "no_show",
    "adjustment",
    "refund",
    "total",
];
/// Lines of a receipt that a file in another language can leave out.
const OPTIONAL_RECEIPT_LINES: [&str; 5] = [
    "refund_returned",
    "stops",
    "passengers",
    "luggage",
    "rounding",
];
/// The texts of a receipt's page that its e-mail has, too.
const RECEIPT_HEADINGS: [&str; 4] = ["passenger", "from", "via", "to"];
/// What a text message about an edit can name.
const EDITED_PARTS: [&str; 8] = [
    "TIME",
    "PICKUP",
    "DESTINATION",
    "VEHICLE",
    "PAYMENT",
    "PRICE",
    "PASSENGER",
    "NOTE",
];
/// The text that is sent instead of `sms.DRIVER_FOUND` after an exchange.
pub const CAR_CHANGED: &str = "sms.CAR_CHANGED";
/// The beginning of a text message to somebody who ordered the trip for another person.
pub const FOR_PASSENGER: &str = "sms.for_passenger";
/// The placeholder for the lines of a receipt.
const LINES: &str = "lines";
/// The placeholder for the address of a receipt's page.
const LINK: &str = "link";

const RIDER_VALUES: &[&str] = &[
    "car",
    "driver",
    "code",
    LINK,
    "passenger",
    "pickup",
    "destination",
    "minutes",
    "price",
    "time",
    "text",
];
const DRIVER_VALUES: &[&str] = &[LINK, "text"];
const INVOICE_VALUES: &[&str] = &[
    "number",
    "company",
    "company_email",
    "iban",
    "total",
    "open",
    "due_date",
    LINK,
];
/// The placeholders of messages about an SOS.
const ALERT_VALUES: &[&str] = &["phone", "car", "position", LINK];

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TextSlot {
    /// Its name, such as `sms.DRIVER_FOUND`.
    pub name: String,
    /// The placeholders that it may contain.
    pub known: &'static [&'static str],
    /// The placeholders that it must contain.
    pub required: &'static [&'static str],
    /// Whether a file in another language can leave it out. Then the message has the English text.
    pub is_optional: bool,
}

pub fn slots() -> Vec<TextSlot> {
    let slot = |name: String, known, required| TextSlot {
        name,
        known,
        required,
        is_optional: false,
    };
    let rider = User::Rider(Uuid::nil().into());
    let kinds = Kind::ALL
        .into_iter()
        .filter(|kind| Channel::for_message(*kind, rider) == Some(Channel::Sms));
    let mut slots: Vec<TextSlot> = kinds
        .map(|kind| TextSlot {
            // Files that are older than this message do not have it.
            is_optional: [
                Kind::PickupReminder,
                Kind::RideMoved,
                Kind::RideEdited,
                Kind::LineWritten,
                Kind::DestinationChanged,
                Kind::DriverLate,
                Kind::ConfirmationRequired,
            ]
            .contains(&kind),
            ..slot(
                format!("sms.{}", kind.as_str()),
                RIDER_VALUES,
                required_words(kind),
            )
        })
        .collect();
    for kind in MailKind::ALL {
        let (subject, text, required): (&[&str], &[&str], &[&str]) = match kind {
            MailKind::ConfirmEmail => (&["code"], &["code"], &["code"]),
            MailKind::ReceiptIssued | MailKind::CreditNoteIssued | MailKind::DebitNoteIssued => (
                &["number", "company"],
                &["number", "company", LINES, LINK],
                &[LINK],
            ),
            MailKind::InvoiceIssued
            | MailKind::InvoiceCorrected
            | MailKind::Reminder
            | MailKind::LastReminder => (&["number", "company"], INVOICE_VALUES, &[LINK]),
        };
        let name = kind.as_str();
        // Files that are older than this e-mail do not have it.
        let is_optional = ![
            MailKind::ConfirmEmail,
            MailKind::ReceiptIssued,
            MailKind::CreditNoteIssued,
        ]
        .contains(&kind);
        slots.push(TextSlot {
            is_optional,
            ..slot(format!("mail.{name}.subject"), subject, &[])
        });
        slots.push(TextSlot {
            is_optional,
            ..slot(format!("mail.{name}.text"), text, required)
        });
    }
    slots.extend(RECEIPT_LINES.map(|line| slot(format!("receipt.{line}"), &[], &[])));
    let optional = |name: String, known, required| TextSlot {
        is_optional: true,
        ..slot(name, known, required)
    };
    for kind in Kind::ALL {
        let required: &[&str] = match Channel::of_text_driver(kind) {
            None => continue,
            Some(_) if Channel::has_offer_link(kind) => &[LINK],
            Some(_) => required_words(kind),
        };
        let name = format!("driver_sms.{}", kind.as_str());
        slots.push(optional(name, DRIVER_VALUES, required));
    }
    slots.push(optional("alert.SOS".to_owned(), ALERT_VALUES, &[]));
    slots.push(optional(CAR_CHANGED.to_owned(), RIDER_VALUES, &[]));
    slots.push(optional(FOR_PASSENGER.to_owned(), &["passenger"], &[]));
    let labels = OPTIONAL_RECEIPT_LINES
        .map(|line| format!("receipt.{line}"))
        .into_iter()
        .chain(RECEIPT_HEADINGS.map(|heading| format!("receipt_page.{heading}")))
        .chain(EDITED_PARTS.map(|part| format!("edited.{part}")))
        .chain(Sentence::ALL.map(|sentence| format!("sentence.{}", sentence.as_str())));
    slots.extend(labels.map(|name| optional(name, &[], &[])));
    slots
}

/// A text message about a line must contain the line, and one about the bank its link.
fn required_words(kind: Kind) -> &'static [&'static str] {
    if kind == Kind::LineWritten {
        &["text"]
    } else if kind == Kind::ConfirmationRequired {
        &[LINK]
    } else {
        &[]
    }
}

/// Whether a text translates the name of one of a city's extras, such as `receipt.Toll`. The names
/// of all other lines begin with a small letter.
pub fn is_extra(name: &str) -> bool {
    name.strip_prefix("receipt.")
        .is_some_and(|line| !line.starts_with(|first: char| first.is_ascii_lowercase()))
}

/// A place on one line, from its name, address and entrance. A part that is repeated is left out.
pub fn place(parts: [&str; 3]) -> String {
    let mut parts: Vec<&str> = parts.into_iter().filter(|part| !part.is_empty()).collect();
    parts.dedup();
    parts.join(", ")
}

/// Fills in a text message. A value that is not known is empty. A template can have several lines:
/// one whose placeholders are all empty is left out.
pub fn message(template: &str, values: &Values<'_>) -> String {
    let is_known = |name: &str| {
        let value = values.iter().find(|(known, _)| *known == name);
        value.is_some_and(|(_, value)| !value.is_empty())
    };
    let has_lines = template.contains('\n');
    let lines = template.lines().filter(|line| {
        let names = placeholders(line);
        !has_lines || names.is_empty() || names.into_iter().any(is_known)
    });
    let text = fill(&lines.collect::<Vec<_>>().join(" "), values);
    // One space that the GSM alphabet lacks, such as U+00A0, can double the price of the message.
    plain(&text.replace(char::is_whitespace, " "))
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MailText {
    pub subject: String,
    pub text: String,
    pub html: String,
}

/// The texts of an e-mail with their placeholders.
#[derive(Debug, Clone, Copy)]
pub struct MailTemplate<'a> {
    pub subject: &'a str,
    pub text: &'a str,
}

/// What an e-mail shows of a receipt.
#[derive(Debug, Clone, Default)]
pub struct ReceiptLines {
    /// Who rode and where, such as `From: Main Station`.
    pub ride: Vec<String>,
    /// The labels with their amounts.
    pub amounts: Vec<(String, String)>,
}

/// Fills in an e-mail. `link` is the address of the receipt's page.
pub fn mail(
    MailTemplate { subject, text }: MailTemplate<'_>,
    values: &Values<'_>,
    lines: &ReceiptLines,
    link: &str,
) -> MailText {
    let values: Vec<(&'static str, String)> = values
        .iter()
        .map(|(name, value)| (*name, plain(value)))
        .collect();
    let fill_in = |template: &str, lines: &str, link: &str, change: fn(&str) -> String| {
        let changed: Vec<(&'static str, String)> = values
            .iter()
            .map(|(name, value)| (*name, change(value)))
            .collect();
        let mut all: Vec<(&'static str, &str)> = vec![(LINES, lines), (LINK, link)];
        all.extend(changed.iter().map(|(name, value)| (*name, value.as_str())));
        fill(template, &all)
    };
    let html_link = format!("<a href=\"{0}\">{0}</a>", escaped(link));
    let amounts: Vec<(String, String)> = lines
        .amounts
        .iter()
        .map(|(label, amount)| (plain(label), amount.clone()))
        .collect();
    let mut text_lines = text_table(&amounts);
    let mut html_lines = html_table(&amounts);
    if !lines.ride.is_empty() {
        let ride: Vec<String> = lines.ride.iter().map(|line| plain(line)).collect();
        let ride = ride.join("\n");
        text_lines = format!("{ride}\n\n{text_lines}");
        html_lines = format!(
            "<p>{}</p>\n{html_lines}",
            escaped(&ride).replace('\n', "<br>\n")
        );
    }
    MailText {
        subject: plain(&fill_in(subject, "", "", str::to_owned)),
        text: fill_in(text, &text_lines, link, str::to_owned),
        html: fill_in(&paragraphs(text), &html_lines, &html_link, escaped),
    }
}

/// Converts the template of a text to HTML. Its placeholders stay.
fn paragraphs(text: &str) -> String {
    let is_table = |paragraph: &str| paragraph == format!("{{{LINES}}}");
    let paragraphs = text.split("\n\n").map(str::trim);
    let html = paragraphs.map(|paragraph| {
        if is_table(paragraph) {
            paragraph.to_owned()
        } else {
            format!("<p>{}</p>", escaped(paragraph).replace('\n', "<br>\n"))
        }
    });
    let body = html.collect::<Vec<_>>().join("\n");
    format!(
        "<!doctype html>\n<html><head><meta charset=\"utf-8\"></head>\n<body style=\"font-family: sans-serif\">\n{body}\n\
         </body></html>\n"
    )
}

/// The lines of a receipt with aligned amounts.
fn text_table(lines: &[(String, String)]) -> String {
    let width = |text: &str| text.chars().count();
    let labels = lines.iter().map(|(label, _)| width(label)).max();
    let amounts = lines.iter().map(|(_, amount)| width(amount)).max();
    let labels = labels.unwrap_or_default();
    let amounts = amounts.unwrap_or_default();
    lines
        .iter()
        .map(|(label, amount)| format!("{label:<labels$}  {amount:>amounts$}"))
        .collect::<Vec<_>>()
        .join("\n")
}

fn html_table(lines: &[(String, String)]) -> String {
    let rows = lines
        .iter()
        .map(|(label, amount)| {
            let label = escaped(label);
            let amount = escaped(amount);
            format!("<tr><td>{label}</td><td align=\"right\">{amount}</td></tr>")
        })
        .collect::<Vec<_>>()
        .join("\n");
    format!("<table cellpadding=\"4\">\n{rows}\n</table>")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_message_is_one_line() {
        let template = "Your driver is at the pickup. {car}";
        let car = |car| message(template, &[("car", car)]);
        assert_eq!(
            car("VW\r\nGolf, B AB 1"),
            "Your driver is at the pickup. VW Golf, B AB 1"
        );
        assert_eq!(car(""), "Your driver is at the pickup.");
    }

    #[test]
    fn a_name_cannot_reverse_the_code_that_follows_it() {
        let values = [("pickup", "\u{202e}مطعم"), ("code", "6558")];
        assert_eq!(
            message("Pickup: {pickup}. Code: {code}.", &values),
            "Pickup: مطعم. Code: 6558."
        );
    }

    #[test]
    fn a_line_without_a_known_value_is_left_out() {
        let template = "Your cab comes.\n{car}.\nCode: {code}, driver: {driver}.\n{link}";
        let filled = |code, link| {
            let values = [("car", "Golf {link}"), ("code", code), ("link", link)];
            message(template, &values)
        };
        assert_eq!(
            filled("4711", "https://x.example/f/a"),
            "Your cab comes. Golf {link}. Code: 4711, driver: . https://x.example/f/a"
        );
        assert_eq!(filled("", ""), "Your cab comes. Golf {link}.");
    }

    #[test]
    fn what_users_have_entered_stays_text() {
        let company = "Fast & <b>Cheap</b>\r\nBcc: x@example.com {link}";
        let lines = ReceiptLines {
            ride: vec!["From: <Pier>\n\u{202e}39".to_owned()],
            amounts: vec![
                ("Ride\u{2067}".to_owned(), "9.00 USD".to_owned()),
                ("Waiting".to_owned(), "10.00 USD".to_owned()),
            ],
        };
        let mail = mail(
            MailTemplate {
                subject: "{company}",
                text: "Thank you, {company}.\nBye\n\n{lines}\n\n{link}",
            },
            &[("company", company)],
            &lines,
            "https://cabs.example/receipts/a?b&c",
        );
        let company = "Fast & <b>Cheap</b> Bcc: x@example.com {link}";
        assert_eq!(mail.subject, company);
        let expected = format!(
            "Thank you, {company}.\nBye\n\nFrom: <Pier> 39\n\nRide      9.00 USD\nWaiting  10.00 USD\n\nhttps://cabs.example/receipts/a?b&c"
        );
        assert_eq!(mail.text, expected);
        for part in [
            "<p>Thank you, Fast &amp; &lt;b&gt;Cheap&lt;/b&gt; Bcc: x@example.com {link}.<br>\nBye</p>",
            "<p>From: &lt;Pier&gt; 39</p>",
            "<tr><td>Waiting</td><td align=\"right\">10.00 USD</td></tr>",
            "<a href=\"https://cabs.example/receipts/a?b&amp;c\">",
        ] {
            assert!(mail.html.contains(part), "{part}: {}", mail.html);
        }
    }
}
