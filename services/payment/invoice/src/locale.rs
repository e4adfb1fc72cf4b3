//! The words, numbers and dates of documents in English and German.

use chrono::{NaiveDate, NaiveDateTime};
use hexcab_text::csv::Separator;
use hexcab_types::{
    BasisPoints, Currency,
    conventions::{Conventions, TaxName},
};

use crate::{ItemKind, Kind, Language};

pub struct Locale {
    pub tag: &'static str,
    pub decimal_mark: char,
    group_mark: char,
    date_format: &'static str,
    pub csv_date_format: &'static str,
    pub csv_separator: Separator,
    invoice: &'static str,
    credit_note: &'static str,
    pub number: &'static str,
    pub date: &'static str,
    pub time: &'static str,
    pub period: &'static str,
    pub due_on: &'static str,
    pub corrected_invoice: &'static str,
    pub reason: &'static str,
    pub customer_number: &'static str,
    pub buyer_reference: &'static str,
    pub buyer_tax_id: &'static str,
    pub vat_id: &'static str,
    pub tax_number: &'static str,
    pub position: &'static str,
    pub description: &'static str,
    pub cost_centre: &'static str,
    pub cost_centre_name: &'static str,
    pub no_cost_centre: &'static str,
    pub pickup: &'static str,
    pub stops: &'static str,
    pub destination: &'static str,
    pub passenger: &'static str,
    pub trip: &'static str,
    pub currency: &'static str,
    pub net: &'static str,
    pub vat: &'static str,
    pub vat_rate: &'static str,
    pub gross: &'static str,
    pub subtotal: &'static str,
    pub net_total: &'static str,
    pub total: &'static str,
    /// With `{rate}` and `{net}`.
    pub vat_on: &'static str,
    pub no_vat_reason: &'static str,
    /// With `{total}`, `{date}` and `{number}`.
    pub please_pay: &'static str,
    /// With `{total}` and `{number}`.
    pub credited: &'static str,
    pub account_holder: &'static str,
    pub bank_details: &'static str,
    /// With `{page}` and `{pages}`.
    pub page: &'static str,
    pub settled: &'static str,
    pub open: &'static str,
    pub pay_by_card: &'static str,
    pub electronic_invoice: &'static str,
    ride: &'static str,
    cancellation_fee: &'static str,
    no_show_fee: &'static str,
    extras: &'static str,
}

const ENGLISH: Locale = Locale {
    tag: "en",
    decimal_mark: '.',
    group_mark: ',',
    date_format: "%-d %b %Y",
    csv_date_format: "%Y-%m-%d",
    csv_separator: Separator::Comma,
    invoice: "Invoice",
    credit_note: "Credit note",
    number: "Number",
    date: "Date",
    time: "Time",
    period: "Period",
    due_on: "Due date",
    corrected_invoice: "For invoice",
    reason: "Reason",
    customer_number: "Customer number",
    buyer_reference: "Your reference",
    buyer_tax_id: "Your VAT id",
    vat_id: "VAT id",
    tax_number: "Tax number",
    position: "No.",
    description: "Description",
    cost_centre: "Cost centre",
    cost_centre_name: "Name of cost centre",
    no_cost_centre: "Without cost centre",
    pickup: "From",
    stops: "Via",
    destination: "To",
    passenger: "Passenger",
    trip: "Trip",
    currency: "Currency",
    net: "Net",
    vat: "VAT",
    vat_rate: "VAT rate in %",
    gross: "Gross",
    subtotal: "Subtotal",
    net_total: "Net total",
    total: "Total",
    vat_on: "VAT {rate} of {net}",
    no_vat_reason: "Lines at 0 % are costs that are passed on, or services on which no VAT is charged.",
    please_pay: "Please pay {total} by {date}, with the reference {number}.",
    credited: "We credit {total} against invoice {number}.",
    account_holder: "Account holder",
    bank_details: "Bank details",
    page: "Page {page} of {pages}",
    settled: "Nothing is left to pay.",
    open: "Still to pay",
    pay_by_card: "Pay by card",
    electronic_invoice: "E-invoice (XML)",
    ride: "Ride",
    cancellation_fee: "Cancellation fee",
    no_show_fee: "No-show fee",
    extras: "Extras",
};

const WITH_GST: Locale = Locale {
    buyer_tax_id: "Your tax id",
    vat: "GST",
    vat_on: "GST {rate} of {net}",
    no_vat_reason: "Lines at 0 % are costs that are passed on, or services on which no GST is charged.",
    ..ENGLISH
};

const AMERICAN: Locale = Locale {
    date_format: "%b %-d, %Y",
    buyer_tax_id: "Your tax id",
    cost_centre: "Cost center",
    no_cost_centre: "Without cost center",
    vat: "Tax",
    vat_on: "Tax {rate} of {net}",
    no_vat_reason: "Lines at 0 % are costs that are passed on, or services on which no tax is charged.",
    ..ENGLISH
};

const GERMAN: Locale = Locale {
    tag: "de",
    decimal_mark: ',',
    group_mark: '.',
    date_format: "%d.%m.%Y",
    csv_date_format: "%d.%m.%Y",
    csv_separator: Separator::Semicolon,
    invoice: "Rechnung",
    // In German VAT law, a "Gutschrift" is an invoice that the buyer issues.
    credit_note: "Rechnungskorrektur",
    number: "Nummer",
    date: "Datum",
    time: "Uhrzeit",
    period: "Leistungszeitraum",
    due_on: "Fällig am",
    corrected_invoice: "Zur Rechnung",
    reason: "Grund",
    customer_number: "Kundennummer",
    buyer_reference: "Ihre Referenz",
    buyer_tax_id: "Ihre USt-IdNr.",
    vat_id: "USt-IdNr.",
    tax_number: "Steuernummer",
    position: "Pos.",
    description: "Leistung",
    cost_centre: "Kostenstelle",
    cost_centre_name: "Name der Kostenstelle",
    no_cost_centre: "Ohne Kostenstelle",
    pickup: "Von",
    stops: "Über",
    destination: "Nach",
    passenger: "Fahrgast",
    trip: "Auftrag",
    currency: "Währung",
    net: "Netto",
    vat: "USt.",
    vat_rate: "USt.-Satz in %",
    gross: "Brutto",
    subtotal: "Zwischensumme",
    net_total: "Summe netto",
    total: "Gesamtbetrag",
    vat_on: "USt. {rate} auf {net}",
    no_vat_reason: "Positionen mit 0 % sind durchlaufende Posten oder Leistungen, auf die keine Umsatzsteuer erhoben wird.",
    please_pay: "Bitte zahlen Sie {total} bis zum {date} mit dem Verwendungszweck {number}.",
    credited: "Die Rechnung {number} vermindert sich um {total}.",
    account_holder: "Kontoinhaber",
    bank_details: "Bankverbindung",
    page: "Seite {page} von {pages}",
    settled: "Es ist nichts mehr zu zahlen.",
    open: "Noch zu zahlen",
    pay_by_card: "Mit Karte zahlen",
    electronic_invoice: "E-Rechnung (XML)",
    ride: "Fahrt",
    cancellation_fee: "Stornogebühr",
    no_show_fee: "Gebühr für Nichterscheinen",
    extras: "Auslagen",
};

impl Locale {
    pub fn get(language: Language) -> &'static Self {
        match language {
            Language::English => &ENGLISH,
            Language::German => &GERMAN,
        }
    }

    /// The words for people in the seller's country. Files for programs keep those of
    /// [`Self::get`], so that their columns have the same names everywhere.
    pub fn in_country(language: Language, country: &str) -> &'static Self {
        match (language, Conventions::new(country).tax_name) {
            (Language::English, TaxName::Tax) => &AMERICAN,
            (Language::English, TaxName::Gst) => &WITH_GST,
            (Language::English, TaxName::Vat) | (Language::German, _) => Self::get(language),
        }
    }

    pub fn title(&self, kind: &Kind) -> &'static str {
        match kind {
            Kind::Invoice { .. } => self.invoice,
            Kind::CreditNote { .. } => self.credit_note,
        }
    }

    pub fn item_name(&self, kind: ItemKind) -> &'static str {
        match kind {
            ItemKind::Ride => self.ride,
            ItemKind::CancellationFee => self.cancellation_fee,
            ItemKind::NoShowFee => self.no_show_fee,
            ItemKind::Extras => self.extras,
        }
    }

    pub fn day(&self, day: NaiveDate) -> String {
        day.format(self.date_format).to_string()
    }

    pub fn day_and_time(&self, time: NaiveDateTime, conventions: Conventions) -> String {
        format!(
            "{} {}",
            self.day(time.date()),
            time.format(conventions.time_format())
        )
    }

    /// Such as `1,234.50`.
    pub fn amount(&self, minor: i64, currency: Currency) -> String {
        let mut text = decimal(minor, currency, self.decimal_mark);
        let first_digit = usize::from(minor < 0);
        let mut end = text.find(self.decimal_mark).unwrap_or(text.len());
        while end > first_digit + 3 {
            end -= 3;
            text.insert(end, self.group_mark);
        }
        text
    }

    /// Such as `1,234.50 EUR`. A line does not break in it.
    pub fn money(&self, minor: i64, currency: Currency) -> String {
        format!("{}\u{a0}{currency}", self.amount(minor, currency))
    }

    pub fn rate(&self, rate: BasisPoints) -> String {
        format!("{}\u{a0}%", percent(rate, self.decimal_mark))
    }
}

/// An amount in major units without grouping, such as `1234.50`.
pub fn decimal(minor: i64, currency: Currency, mark: char) -> String {
    let digits = currency.minor_digits() as usize;
    let sign = if minor < 0 { "-" } else { "" };
    let mut text = format!("{sign}{:0width$}", minor.unsigned_abs(), width = digits + 1);
    if digits > 0 {
        text.insert(text.len() - digits, mark);
    }
    text
}

/// A rate in percent without trailing zeros, such as `8.1`.
pub fn percent(rate: BasisPoints, mark: char) -> String {
    format!("{}{mark}{:02}", rate.0 / 100, rate.0 % 100)
        .trim_end_matches('0')
        .trim_end_matches(mark)
        .to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_have_the_digits_of_their_currency_and_the_marks_of_their_language() {
        for (minor, currency, english, german) in [
            (5, Currency::Eur, "0.05", "0,05"),
            (-12_345, Currency::Eur, "-123.45", "-123,45"),
            (123_456_789, Currency::Eur, "1,234,567.89", "1.234.567,89"),
            (1000, Currency::Jpy, "1,000", "1.000"),
            (1230, Currency::Kwd, "1.230", "1,230"),
        ] {
            assert_eq!(ENGLISH.amount(minor, currency), english);
            assert_eq!(GERMAN.amount(minor, currency), german);
        }
    }

    #[test]
    fn rates_have_no_trailing_zeros() {
        for (rate, text) in [(0, "0"), (1000, "10"), (810, "8.1"), (5, "0.05")] {
            assert_eq!(percent(BasisPoints(rate), '.'), text);
        }
    }
}
