//! The page of a receipt, for reading on a phone, for printing on one sheet of paper, and as an
//! attachment for an employer. It has no script, and loads only the images of the city's map.
//!
//! - [`evidence`]: the page that answers a chargeback
//! - [`locale`]: texts, numbers and dates in the city's languages
//! - [`map`]: the route as a drawing
//! - [`ride`]: the passenger, times and places
//!
//! Invariant: every text from a person or a file goes through [`escaped`].

use std::{fmt::Write as _, sync::LazyLock};

use base64::{Engine as _, engine::general_purpose::STANDARD};
use hexcab_basemap::TileId;
use hexcab_proto::common::v1::LatLng;
use hexcab_proto::{
    common::v1::Money,
    payment::v1::{PaymentMethod, PricedBy, Receipt, ReceiptCompany, ReceiptKind, ReceiptLine},
    trip::v1::TrackEvidence,
};
use hexcab_text::escaped;
use sha2::{Digest as _, Sha256};

use self::locale::Texts;
pub use self::{locale::Locale, map::tiles};

pub mod evidence;
mod locale;
mod map;
mod positions;
mod ride;

pub const PATH: &str = "/receipts/{key}";

/// The label of the line with which the office changes a price.
const ADJUSTMENT: &str = "adjustment";
const STYLE: &str = include_str!("receipt_page/style.css");

/// The page's `Content-Security-Policy`. It allows only the page's own style, and the gateway's
/// images.
pub fn policy() -> &'static str {
    static POLICY: LazyLock<String> = LazyLock::new(|| {
        let hash = STANDARD.encode(Sha256::digest(STYLE));
        format!(
            "default-src 'none'; style-src 'sha256-{hash}'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
        )
    });
    &POLICY
}

/// `title` and `content` are HTML.
fn document(locale: &Locale, title: &str, content: &str) -> String {
    let code = &locale.code;
    format!(
        "<!doctype html><html lang=\"{code}\"><head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"><meta name=\"color-scheme\" content=\"light dark\">\
         <meta name=\"robots\" content=\"noindex\"><title>{title}</title><style>{STYLE}</style></head>\
         <body><main>{content}</main></body></html>"
    )
}

/// The page for an address without a receipt. `is_temporary` says that it can exist, but cannot be
/// read now.
pub fn missing(locale: &Locale, is_temporary: bool) -> String {
    let texts = &locale.texts;
    let (title, advice) = if is_temporary {
        (&texts.unavailable, &texts.unavailable_advice)
    } else {
        (&texts.missing, &texts.missing_advice)
    };
    document(locale, title, &format!("<h1>{title}</h1><p>{advice}</p>"))
}

/// What the city's places and streets add to a receipt: the addresses next to pickup, stops and
/// destination, and the way between them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Addresses {
    pub pickup: Option<String>,
    /// In the order of the route's stops.
    pub stops: Vec<Option<String>>,
    pub dropoff: Option<String>,
    /// The fastest way, if the driven one is unknown. It can be empty.
    pub fastest_way: Vec<LatLng>,
    /// Those of the drawing's [`tiles`] that the city's map has. Without any, it has a grid.
    pub tiles: Vec<TileId>,
    /// What the car's positions showed, from the trip.
    pub evidence: Option<TrackEvidence>,
}

/// The page of a receipt or credit note.
pub fn render(receipt: &Receipt, addresses: &Addresses, locale: &Locale) -> String {
    let company = receipt.company.as_ref().map_or("", |company| &company.name);
    let title = format!(
        "{} {} – {}",
        title(receipt, &locale.texts),
        escaped(&receipt.number),
        escaped(company)
    );
    document(locale, &title, &receipt_content(receipt, addresses, locale))
}

fn receipt_content(receipt: &Receipt, addresses: &Addresses, locale: &Locale) -> String {
    let texts = &locale.texts;
    let zone = receipt.time_zone.parse().unwrap_or(hexcab_cities::Tz::UTC);
    let title = title(receipt, texts);
    let company = receipt.company.clone().unwrap_or_default();
    let issued = locale.date(receipt.issue_time, zone);
    let mut content = format!(
        "<header><address><strong>{}</strong>{}</address><div><h1>{title}</h1><p class=\"number\">{}</p><p>{issued}</p></div></header>",
        escaped(&company.name),
        company
            .address
            .iter()
            .map(|line| format!("<br>{}", escaped(line)))
            .collect::<String>(),
        escaped(&receipt.number),
    );
    if !receipt.receipt_number.is_empty() {
        let number = escaped(&receipt.receipt_number);
        let refers_to = match receipt.kind() {
            _ if is_for_settlement(receipt) => {
                &format!("{}: {}", locale.line(ADJUSTMENT), texts.receipt)
            }
            ReceiptKind::DebitNote => &texts.reversal_of,
            ReceiptKind::CreditNote | ReceiptKind::Receipt | ReceiptKind::Unspecified => {
                &texts.refund_of
            }
        };
        let _ = write!(content, "<p>{refers_to} {number}</p>");
    }
    if let Some(drawing) = receipt
        .route
        .as_ref()
        .and_then(|route| map::draw(route, addresses, locale))
    {
        content += &drawing;
    }
    if let Some(ride) = &receipt.ride {
        content += &ride::details(receipt, ride, addresses, locale, zone);
    }
    content += &amounts(receipt, locale);
    if let Some(evidence) = &addresses.evidence {
        content += &positions::paragraph(evidence, locale);
    }
    content += &later(receipt, locale, zone);
    content += &footer(&company, addresses, locale);
    content
}

/// Whether a credit note or debit note corrects the fare. No money moves with such a note.
fn is_for_settlement(receipt: &Receipt) -> bool {
    !receipt.receipt_number.is_empty() && receipt.lines.iter().any(|line| line.label == ADJUSTMENT)
}

/// The notes of a settlement can change a debt, or follow money that was paid in the car.
fn has_only_refunds(receipt: &Receipt) -> bool {
    receipt.payment_method() == PaymentMethod::Card
        && minor(receipt.owed.as_ref()) == 0
        && receipt
            .credit_notes
            .iter()
            .all(|note| minor(note.total.as_ref()) < 0)
}

fn title<'a>(receipt: &Receipt, texts: &'a Texts) -> &'a str {
    match receipt.kind() {
        ReceiptKind::CreditNote => &texts.credit_note,
        ReceiptKind::DebitNote => &texts.debit_note,
        ReceiptKind::Receipt | ReceiptKind::Unspecified if minor(receipt.owed.as_ref()) > 0 => {
            &texts.invoice
        }
        ReceiptKind::Receipt | ReceiptKind::Unspecified => &texts.receipt,
    }
}

fn minor(amount: Option<&Money>) -> i64 {
    amount.map_or(0, |amount| amount.amount_minor)
}

/// The table with the lines and the total, and how it was paid.
fn amounts(receipt: &Receipt, locale: &Locale) -> String {
    let texts = &locale.texts;
    let total = receipt.total.clone().unwrap_or_default();
    let currency = escaped(&total.currency_code);
    let mut rows = String::new();
    let mut row = |class: &str, name: &str, amount: &str| {
        let _ = write!(
            rows,
            "<tr{class}><th scope=\"row\">{name}</th><td>{amount}</td></tr>"
        );
    };
    for line in &receipt.lines {
        let name = line_name(line, receipt, locale);
        row("", &name, &locale.amount(line.amount.as_ref()));
    }
    let with_currency = |amount: Option<&Money>| format!("{} {currency}", locale.amount(amount));
    row(
        " class=\"total\"",
        &locale.line("total"),
        &with_currency(Some(&total)),
    );
    let has_tax_line = receipt.lines.iter().any(|line| line.label == "tax");
    // Without a line of its own, the tax is part of the other lines and must not look like an
    // addition.
    if minor(receipt.tax.as_ref()) != 0 && !has_tax_line {
        let name = format!("{} {}", texts.includes, tax_name(receipt, locale));
        row(
            " class=\"note\"",
            &name,
            &locale.amount(receipt.tax.as_ref()),
        );
    }
    let owed = minor(receipt.owed.as_ref());
    let paid = Money {
        amount_minor: total.amount_minor - owed,
        ..total.clone()
    };
    let method = match (receipt.kind(), receipt.payment_method()) {
        (ReceiptKind::CreditNote, _) => &texts.refunded_to_card,
        (ReceiptKind::DebitNote, _) => &texts.returned_by_bank,
        (_, PaymentMethod::Cash) => &texts.paid_in_cash,
        (_, PaymentMethod::Terminal) => &texts.paid_at_terminal,
        // A ride on account has an invoice and no receipt.
        (_, PaymentMethod::Card | PaymentMethod::Account | PaymentMethod::Unspecified) => {
            &texts.paid_by_card
        }
    };
    if paid.amount_minor != 0 && !is_for_settlement(receipt) {
        row(" class=\"note\"", method, &locale.amount(Some(&paid)));
    }
    if owed != 0 {
        row(
            " class=\"owed\"",
            &texts.owed,
            &locale.amount(receipt.owed.as_ref()),
        );
    }
    format!(
        "<table><thead><tr><th scope=\"col\">{}</th><th scope=\"col\">{currency}</th></tr></thead><tbody>{rows}</tbody></table>",
        texts.item
    )
}

/// What a line is for, with the figures by which it was calculated.
fn line_name(line: &ReceiptLine, receipt: &Receipt, locale: &Locale) -> String {
    let texts = &locale.texts;
    let ride = receipt.ride.clone().unwrap_or_default();
    let name = locale.line(&line.label);
    if !line.extra_kind.is_empty() {
        return match minor(receipt.tax.as_ref()) {
            0 => name,
            _ => format!("{name} <small>{}</small>", texts.untaxed),
        };
    }
    match line.label.as_str() {
        "ride" => match ride.priced_by() {
            PricedBy::Taximeter => format!("{name} <small>{}</small>", texts.by_taximeter),
            PricedBy::DrivenWay => format!("{name} <small>{}</small>", texts.by_driven_way),
            PricedBy::Quote | PricedBy::Unspecified => name,
        },
        "distance" => format!(
            "{name} <small>{}</small>",
            locale.kilometres(ride.distance_m)
        ),
        "time" => format!("{name} <small>{}</small>", locale.minutes(ride.duration_s)),
        "surge" => format!(
            "{name} <small>× {}</small>",
            locale.hundredths(ride.surge_bp / 100)
        ),
        "tax" => tax_name(receipt, locale),
        _ => name,
    }
}

fn tax_name(receipt: &Receipt, locale: &Locale) -> String {
    let name = locale.line("tax");
    if receipt.tax_bp == 0 {
        return name;
    }
    let rate = locale.hundredths(receipt.tax_bp);
    // With extras or rounding, the reader cannot tell the base of the tax from the total.
    let Some(taxed) = &receipt.taxed else {
        return format!("{name} <small>{rate} %</small>");
    };
    let base = Money {
        amount_minor: taxed.amount_minor - minor(receipt.tax.as_ref()),
        ..taxed.clone()
    };
    let base = locale.amount(Some(&base));
    let of_base = locale.texts.taxed.replace("{amount}", &base);
    format!("{name} <small>{rate} % {of_base}</small>")
}

/// What happened after the receipt was issued: a tip, refunds and corrections.
fn later(receipt: &Receipt, locale: &Locale, zone: hexcab_cities::Tz) -> String {
    let texts = &locale.texts;
    let mut notes = String::new();
    if let Some(tip) = &receipt.tip {
        let both = Money {
            amount_minor: minor(Some(tip)) + minor(receipt.total.as_ref()),
            ..tip.clone()
        };
        let tip = locale.amount(Some(tip));
        let both = locale.amount(Some(&both));
        let currency = escaped(&receipt.total.clone().unwrap_or_default().currency_code);
        let _ = write!(
            notes,
            "<p><strong>{}: {tip} {currency}.</strong> {} {}: {both} {currency}.</p>",
            texts.tip, texts.tip_note, texts.with_tip
        );
    }
    for note in &receipt.credit_notes {
        let total = minor(note.total.as_ref());
        let name = if total > 0 {
            &texts.debit_note
        } else if has_only_refunds(receipt) {
            &texts.refunded
        } else {
            &texts.credit_note
        };
        let refunded = Money {
            amount_minor: total.abs(),
            ..note.total.clone().unwrap_or_default()
        };
        let amount = locale.amount(Some(&refunded));
        let _ = write!(
            notes,
            "<p><strong>{}: {amount} {}.</strong> {}, <a href=\"..{}\">{}</a></p>",
            name,
            escaped(&refunded.currency_code),
            locale.date(note.issue_time, zone),
            escaped(&note.page_path),
            escaped(&note.number),
        );
    }
    if notes.is_empty() {
        notes
    } else {
        format!("<section>{notes}</section>")
    }
}

fn footer(company: &ReceiptCompany, addresses: &Addresses, locale: &Locale) -> String {
    let texts = &locale.texts;
    let mut parts: Vec<String> = [
        (&texts.tax_id, &company.tax_id),
        (&texts.contact, &company.contact),
    ]
    .into_iter()
    .filter(|(_, text)| !text.is_empty())
    .map(|(name, text)| format!("<span>{name}: {}</span>", escaped(text)))
    .collect();
    if *addresses != Addresses::default() {
        parts.push("<span>© OpenStreetMap contributors</span>".to_owned());
    }
    parts.extend(locale.others.iter().map(|(code, name)| {
        format!("<a href=\"?lang={code}\" hreflang=\"{code}\" lang=\"{code}\">{name}</a>")
    }));
    format!("<footer>{}</footer>", parts.concat())
}

#[cfg(test)]
mod tests;
