//! Writes the journal as a batch of bookings in the DATEV format: EXTF 700, category 21, version
//! 13. The file has a header of 31 fields, a line with the names of 125 columns, and a line for
//! each booking. It is encoded in Windows-1252.

use chrono::{Datelike as _, NaiveDate, NaiveDateTime};
use hexcab_cities::{BookAccount, BooksRules, Chart};
use hexcab_invoice::{Language, in_windows_1252, windows_1252_byte};
use hexcab_text::csv::{Cell, Separator, guarded};
use hexcab_types::{BasisPoints, Currency};

use super::{
    InvalidPeriod, Period, decimal,
    journal::{Account, Booking},
};

/// The names of the columns, one on each line.
const COLUMNS: &str = include_str!("datev_columns.txt");
/// The longest Belegfeld 1 and Buchungstext, in characters.
const DOCUMENT_MAX: usize = 36;
const TEXT_MAX: usize = 60;

#[derive(Debug, Clone, Copy)]
pub struct Batch<'a> {
    pub rules: &'a BooksRules,
    pub period: Period,
    pub currency: Currency,
    pub created_at: NaiveDateTime,
}

impl Batch<'_> {
    /// # Errors
    /// If the period has days of two years. The date of a booking has no year.
    pub fn file(&self, bookings: &[Booking]) -> Result<Vec<u8>, InvalidPeriod> {
        let mut lines = vec![self.header()?, Vec::from_iter(COLUMNS.lines()).join(";")];
        for booking in bookings {
            // The accounts of known rates take the VAT out of a sale by themselves.
            let automatic_account = booking.rate().and_then(|rate| self.sales_account(rate));
            if automatic_account.is_some() {
                lines.push(self.line(booking));
            } else {
                lines.extend(booking.with_tax_apart().iter().map(|part| self.line(part)));
            }
        }
        Ok((lines.join("\r\n") + "\r\n")
            .chars()
            .map(|letter| windows_1252_byte(letter).unwrap_or(b'?'))
            .collect())
    }

    fn header(&self) -> Result<String, InvalidPeriod> {
        let Period {
            first_day,
            last_day,
        } = self.period;
        let rules = self.rules;
        let fiscal_year = |day: NaiveDate| day.year() - i32::from(day.month() < rules.first_month);
        if first_day.year() != last_day.year() || fiscal_year(first_day) != fiscal_year(last_day) {
            return Err(InvalidPeriod::TwoYears);
        }
        let created = self.created_at.format("%Y%m%d%H%M%S%3f");
        let client = format!("{};{}", rules.datev_consultant, rules.datev_client);
        let year = format!("{}{:02}01", fiscal_year(first_day), rules.first_month);
        let days = format!(
            "{};{}",
            first_day.format("%Y%m%d"),
            last_day.format("%Y%m%d")
        );
        let currency = self.currency;
        let chart = match rules.chart {
            Chart::Skr03 => "03",
            Chart::Skr04 => "04",
        };
        // General accounts have 4 digits. The batch is not locked, so the bookkeeper can change it.
        Ok(format!(
            r#""EXTF";700;21;"Buchungsstapel";13;{created};;"RE";"hexcab";"";{client};{year};4;{days};"hexcab";"";1;0;0;"{currency}";;"";;;"{chart}";;;"";"""#
        ))
    }

    fn line(&self, booking: &Booking) -> String {
        // DATEV clears an open item only with bookings that have the same Belegfeld 1.
        let (document, text) = match &booking.credited_invoice {
            Some(invoice) => {
                let text = format!("{} {}", booking.document, booking.text(Language::German));
                (invoice, text)
            }
            None => (&booking.document, booking.text(Language::German)),
        };
        let field = |column| match column {
            "Umsatz (ohne Soll/Haben-Kz)" => {
                decimal(booking.amount_minor, self.currency).replace('.', ",")
            }
            "Soll/Haben-Kennzeichen" => quoted("S"),
            "WKZ Umsatz" => quoted(self.currency.code()),
            "Konto" => self.number(&booking.debit),
            "Gegenkonto (ohne BU-Schlüssel)" => self.number(&booking.credit),
            "Belegdatum" => booking.day.format("%d%m").to_string(),
            // The end of a number tells it from others.
            "Belegfeld 1" => {
                let excess = document.chars().count().saturating_sub(DOCUMENT_MAX);
                let end: String = document.chars().skip(excess).collect();
                quoted(end.trim_start_matches('-'))
            }
            "Buchungstext" => {
                let text = guarded(&in_windows_1252(&text), Separator::Semicolon);
                quoted(&text.chars().take(TEXT_MAX).collect::<String>())
            }
            "Festschreibung" => "0".to_owned(),
            // DATEV requires the day for the VAT period together with the day of service.
            "Leistungsdatum" | "Datum Zuord. Steuerperiode" => booking
                .service_day
                .map(|day| day.format("%d%m%Y").to_string())
                .unwrap_or_default(),
            _ => String::new(),
        };
        Vec::from_iter(COLUMNS.lines().map(field)).join(";")
    }

    fn number(&self, account: &Account) -> String {
        let number = match account {
            Account::Customer(debtor) => return debtor.number.clone(),
            Account::Sales(rate) => self
                .sales_account(*rate)
                .or_else(|| self.chosen(&Account::Sales(BasisPoints(0))))
                .unwrap_or_else(|| self.in_chart([8200, 4200])),
            Account::General(general) => self
                .chosen(account)
                .unwrap_or_else(|| self.in_chart(general_account(*general))),
        };
        number.to_string()
    }

    /// The automatic account for the sales with this rate, if there is one.
    fn sales_account(&self, rate: BasisPoints) -> Option<u32> {
        match (rate.0, self.chosen(&Account::Sales(rate))) {
            (0, _) => None,
            (_, Some(chosen)) => Some(chosen),
            (700, None) => Some(self.in_chart([8300, 4300])),
            (1_900, None) => Some(self.in_chart([8400, 4400])),
            (_, None) => None,
        }
    }

    fn chosen(&self, account: &Account) -> Option<u32> {
        self.rules.datev_accounts.get(&account.key()).copied()
    }

    const fn in_chart(&self, [skr03, skr04]: [u32; 2]) -> u32 {
        match self.rules.chart {
            Chart::Skr03 => skr03,
            Chart::Skr04 => skr04,
        }
    }
}

fn quoted(text: &str) -> String {
    Cell::Quoted(text.to_owned()).write(Separator::Semicolon)
}

/// The numbers in SKR03 and SKR04.
const fn general_account(account: BookAccount) -> [u32; 2] {
    match account {
        BookAccount::Bank => [1200, 1800],
        BookAccount::Processor => [1360, 1460],
        BookAccount::Terminal => [1361, 1461],
        BookAccount::Riders => [1410, 1210],
        BookAccount::Drivers => [1610, 3310],
        BookAccount::Fleets => [1611, 3311],
        BookAccount::DriverPay => [3100, 5900],
        BookAccount::Commissions => [8510, 4560],
        BookAccount::Fees => [4970, 6855],
        BookAccount::Losses => [4900, 6300],
        BookAccount::Tax => [1770, 3800],
        BookAccount::Other => [2700, 4830],
    }
}
