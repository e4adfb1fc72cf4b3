//! Texts, numbers and dates of a receipt in one of the city's languages.
//!
//! Invariant: all texts are escaped here, so everything that a [`Locale`] returns is HTML.

use std::collections::BTreeMap;

use chrono::Datelike as _;
use hexcab_cities::{Tz, messages::ReceiptLanguages};
use hexcab_proto::common::v1::Money;
use hexcab_text::escaped;
use hexcab_types::Currency;
use hexcab_types::conventions::Conventions;
use serde::{
    Deserialize,
    de::value::{Error, MapDeserializer},
};

use crate::{pages::language::PreferredLanguages, views::instant};

/// The section `[receipt_page]` of a city's message file.
#[derive(Deserialize)]
pub struct Texts {
    pub receipt: String,
    pub invoice: String,
    pub credit_note: String,
    pub debit_note: String,
    pub refund_of: String,
    pub reversal_of: String,
    pub from: String,
    pub via: String,
    pub to: String,
    pub passenger: String,
    pub ended: String,
    pub vehicle: String,
    pub driver: String,
    pub carrier: String,
    pub item: String,
    pub by_taximeter: String,
    pub by_driven_way: String,
    /// These seven have the placeholders of `positions::paragraph`.
    pub track_measured: String,
    pub track_estimated: String,
    pub track_ended_far: String,
    pub track_approached: String,
    pub track_waited: String,
    pub track_away: String,
    pub track_overruled: String,
    pub includes: String,
    /// With `{amount}`, the base of the tax.
    pub taxed: String,
    pub untaxed: String,
    pub paid_by_card: String,
    pub paid_in_cash: String,
    pub paid_at_terminal: String,
    pub refunded_to_card: String,
    pub owed: String,
    pub tip: String,
    pub tip_note: String,
    pub with_tip: String,
    pub refunded: String,
    pub returned_by_bank: String,
    pub tax_id: String,
    pub contact: String,
    pub route: String,
    pub route_unknown: String,
    pub grid: String,
    pub missing: String,
    pub missing_advice: String,
    pub unavailable: String,
    pub unavailable_advice: String,
    /// With `{day}`, `{month}` and `{year}`.
    date: String,
    /// Twelve names with commas between them.
    months: String,
    decimal_separator: String,
    thousands_separator: String,
}

/// The language of a page.
pub struct Locale {
    /// The name of its file, such as `de`.
    pub(super) code: String,
    pub(super) texts: Texts,
    lines: BTreeMap<String, String>,
    /// The codes and names of the city's other languages.
    pub(super) others: Vec<(String, String)>,
    pub(super) conventions: Conventions,
}

impl Locale {
    /// The language of the city that the reader prefers, or else English.
    pub fn new(languages: &ReceiptLanguages, preferred: &PreferredLanguages) -> Self {
        let (code, chosen) = preferred
            .choose(languages.iter())
            .unwrap_or(("en", languages.english()));
        let escape = |(key, text): (&String, &String)| (key.clone(), escaped(text));
        let texts = Texts::deserialize(MapDeserializer::<_, Error>::new(
            chosen.page.iter().map(escape),
        ));
        let others = languages
            .iter()
            .filter(|(other, _)| *other != code)
            .map(|(other, texts)| (escaped(other), escaped(&texts.page["language"])));
        Self {
            code: escaped(code),
            texts: texts.expect("every language has all texts of the built-in English file"),
            lines: chosen.lines.iter().map(escape).collect(),
            others: others.collect(),
            conventions: Conventions::default(),
        }
    }

    /// With the distances and times of the city's country.
    pub fn in_country(self, country: Option<&str>) -> Self {
        Self {
            conventions: Conventions::new(country.unwrap_or_default()),
            ..self
        }
    }

    /// For a page that belongs to no city: the language that the reader prefers among those of all
    /// cities.
    pub fn among<'a>(
        cities: impl Iterator<Item = &'a ReceiptLanguages> + Clone,
        preferred: &PreferredLanguages,
    ) -> Self {
        let offered = cities.flat_map(|city| city.iter().map(move |(code, _)| (code, city)));
        let city = preferred.choose(offered).map(|(_, city)| city);
        Self::new(city.unwrap_or(ReceiptLanguages::built_in()), preferred)
    }

    /// The name of a line. Other labels are names of tariffs or extras, and are shown as they are.
    pub fn line(&self, label: &str) -> String {
        self.lines
            .get(label)
            .map_or_else(|| escaped(label), String::clone)
    }

    /// An amount without its currency: `1,016.25`.
    pub fn amount(&self, amount: Option<&Money>) -> String {
        let Some(amount) = amount else {
            return String::new();
        };
        let currency: Option<Currency> = amount.currency_code.parse().ok();
        let digits = currency.map_or(2, Currency::minor_digits);
        let scale = 10_u64.pow(digits);
        let minor = amount.amount_minor.unsigned_abs();
        let sign = if amount.amount_minor < 0 { "−" } else { "" };
        let whole = self.grouped(minor / scale);
        match digits {
            0 => format!("{sign}{whole}"),
            digits => {
                let decimal = &self.texts.decimal_separator;
                let rest = minor % scale;
                format!(
                    "{sign}{whole}{decimal}{rest:0width$}",
                    width = digits as usize
                )
            }
        }
    }

    fn grouped(&self, number: u64) -> String {
        let digits = number.to_string();
        let mut grouped = String::new();
        for (index, digit) in digits.char_indices() {
            if index > 0 && (digits.len() - index).is_multiple_of(3) {
                grouped.push_str(&self.texts.thousands_separator);
            }
            grouped.push(digit);
        }
        grouped
    }

    /// Hundredths as a number without zeros at its end: 325 is `3.25`, 1900 is `19`.
    pub fn hundredths(&self, hundredths: i32) -> String {
        let whole = hundredths / 100;
        let decimals = format!("{:02}", hundredths.abs() % 100);
        match decimals.trim_end_matches('0') {
            "" => whole.to_string(),
            decimals => format!("{whole}{}{decimals}", self.texts.decimal_separator),
        }
    }

    /// `4.2 km` or `2.6 mi`
    pub fn kilometres(&self, metres: i32) -> String {
        let (unit, tenth_m) = if self.conventions.has_miles {
            ("mi", 160.9344)
        } else {
            ("km", 100.0)
        };
        let tenths = (f64::from(metres) / tenth_m).round() as i32;
        format!(
            "{}{}{} {unit}",
            tenths / 10,
            self.texts.decimal_separator,
            tenths % 10
        )
    }

    /// `40 m` or `131 ft`
    pub fn short_distance(&self, metres: f64) -> String {
        if self.conventions.has_miles {
            format!("{:.0} ft", metres / 0.3048)
        } else {
            format!("{metres:.0} m")
        }
    }

    /// `13 min`
    pub fn minutes(&self, seconds: i32) -> String {
        format!("{} min", (seconds + 30) / 60)
    }

    /// `22 December 2026`
    pub fn date(&self, at: Option<prost_types::Timestamp>, zone: Tz) -> String {
        let Some(at) = instant(at) else {
            return String::new();
        };
        let at = at.with_timezone(&zone);
        let months: Vec<&str> = self.texts.months.split(',').collect();
        // In a list with a gap, names would belong to the wrong months.
        let month = match <[&str; 12]>::try_from(months) {
            Ok(names) => names[at.month0() as usize].trim().to_owned(),
            Err(_) => at.month().to_string(),
        };
        self.texts
            .date
            .replace("{day}", &at.day().to_string())
            .replace("{month}", &month)
            .replace("{year}", &at.year().to_string())
    }

    /// `22 December 2026, 14:05`
    pub fn date_time(&self, at: Option<prost_types::Timestamp>, zone: Tz) -> String {
        format!("{}, {}", self.date(at, zone), self.time(at, zone))
    }

    /// `22 December 2026, 14:05–14:19`, with both dates if the period contains midnight.
    pub fn period(
        &self,
        from: Option<prost_types::Timestamp>,
        to: Option<prost_types::Timestamp>,
        zone: Tz,
    ) -> String {
        let from_text = self.date_time(from, zone);
        if self.date(from, zone) == self.date(to, zone) {
            format!("{from_text}–{}", self.time(to, zone))
        } else {
            format!("{from_text} – {}", self.date_time(to, zone))
        }
    }

    /// `14:05` or `2:05 PM`
    fn time(&self, at: Option<prost_types::Timestamp>, zone: Tz) -> String {
        let format = self.conventions.time_format();
        instant(at)
            .map(|at| at.with_timezone(&zone).format(format).to_string())
            .unwrap_or_default()
    }
}
