//! Reads a bank's CSV export. Each bank has its own columns, so an operator says once which they
//! are, and the [`Layout`] is remembered for every file with this header.

use hexcab_table::{Column, Row, Rows, times::DateOrder};
use hexcab_text::joined;
use hexcab_types::{Currency, Money};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::{
    Booking, OtherRows, ReadError,
    amount::{Amount, DecimalMark, InvalidAmount},
    currency,
    direction::Marks,
    encoding::with_rows_in_utf8,
};
use crate::camt::{Direction, Entry, Keys, limited};

const FILE_NAME: &str = "the file";
const SAMPLE_ROWS: usize = 3;
/// How much of a cell the reason for a skipped row repeats.
const QUOTED_CHARS_MAX: usize = 40;

const DATE: &[&str] = &[
    "booking date",
    "posting date",
    "posted date",
    "date",
    "transaction date",
    "completed date",
    "buchungstag",
    "buchungsdatum",
    "buchung",
    "datum",
    "date opération",
    "fecha",
    "data",
];
const AMOUNT: &[&str] = &[
    "amount",
    "transaction amount",
    "credit",
    "credit amount",
    "paid in",
    "money in",
    "deposits",
    "betrag",
    "betrag eur",
    "betrag (€)",
    "umsatz",
    "haben",
    "gutschrift",
    "montant",
    "crédit",
    "importe",
    "importo",
    "bedrag",
    "bedrag eur",
];
const PAYER: &[&str] = &[
    "payer",
    "payee",
    "counter party",
    "name",
    "beguenstigter/zahlungspflichtiger",
    "name zahlungsbeteiligter",
    "auftraggeber/empfänger",
    "zahlungspflichtige*r",
    "naam/omschrijving",
];
const TEXT: &[&str] = &[
    "description",
    "transaction description",
    "reference",
    "payment reference",
    "memo",
    "details",
    "verwendungszweck",
    "buchungstext",
    "libellé",
    "concepto",
    "mededelingen",
];
const CURRENCY: &[&str] = &["currency", "währung", "waehrung"];
/// These count only without one of [`CURRENCY`], beside which they describe another amount.
const OTHER_CURRENCY: &[&str] = &[
    "currency code",
    "ccy",
    "wkz",
    "devise",
    "divisa",
    "moneda",
    "munt",
    "waluta",
];

/// The names of a column that has only the amounts of debits.
const DEBIT: &[&str] = &[
    "debit",
    "debit amount",
    "paid out",
    "money out",
    "withdrawals",
    "soll",
    "belastung",
    "débit",
];
/// The status of a row that is not booked.
const NOT_BOOKED: [&str; 5] = [
    "pending",
    "declined",
    "failed",
    "vorgemerkt",
    "umsatz vorgemerkt",
];
/// A CSV file has no flag for a debit that takes a credit back, only the bank's words.
const REVERSAL_WORDS: [&str; 9] = [
    "returned",
    "reversal",
    "reversed",
    "chargeback",
    "storno",
    "rückbuchung",
    "rueckbuchung",
    "rückruf",
    "retoure",
];

/// Which columns of a bank's export mean what. Layouts are stored, so the names of the fields must
/// not change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Layout {
    /// The names of all columns, by which a file is recognised.
    pub header: Vec<String>,
    pub date: String,
    /// The amount with its sign, or only that of credits.
    pub amount: String,
    /// May be empty.
    pub payer: String,
    pub texts: Vec<String>,
    /// A [`DateOrder::name`], or empty if the dates have only one possible order.
    pub date_order: String,
    /// The code of the account's currency. A column `Currency` takes precedence, and so does a
    /// currency in the name of the amount's column.
    pub currency: String,
}

/// What an operator needs to choose the columns of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Description {
    /// The remembered layout, or a suggestion from the names of the columns.
    pub layout: Layout,
    pub is_remembered: bool,
    pub first_rows: Vec<Vec<String>>,
}

impl Layout {
    /// Files with the same header have the same layout.
    pub fn key(&self) -> String {
        hex::encode(Sha256::digest(self.header.join("\n")))
    }

    /// The field that is wrong, and what it must be.
    pub fn problem(&self) -> Option<(&'static str, &'static str)> {
        const NO_COLUMN: &str = "must be a column of `header`";
        let is_column = |name: &String| !name.is_empty() && self.header.contains(name);
        let has_order = self.date_order.is_empty() || DateOrder::named(&self.date_order).is_some();
        let has_texts = !self.texts.is_empty() && self.texts.iter().all(is_column);
        [
            (
                self.header.iter().all(|name| !name.contains('\0')),
                "header",
                "must be text",
            ),
            (is_column(&self.date), "date", NO_COLUMN),
            (is_column(&self.amount), "amount", NO_COLUMN),
            (
                self.payer.is_empty() || is_column(&self.payer),
                "payer",
                NO_COLUMN,
            ),
            (
                has_texts,
                "texts",
                "must be one or more columns of `header`",
            ),
            (
                has_order,
                "date_order",
                "must be day-first, month-first or year-first",
            ),
            (
                self.currency.parse::<Currency>().is_ok(),
                "currency",
                "must be a code such as USD",
            ),
        ]
        .into_iter()
        .find_map(|(is_valid, field, problem)| (!is_valid).then_some((field, problem)))
    }

    /// Other columns give other keys, so each choice of columns is a source of its own.
    fn source(&self) -> String {
        let chosen = [
            &self.key(),
            &self.date,
            &self.amount,
            &self.payer,
            &self.texts.join("\n"),
        ];
        let digest = Sha256::digest(chosen.map(String::as_str).join("\n"));
        format!("csv {}", hex::encode(&digest[..8]))
    }
}

/// # Errors
/// If the file is not a table.
pub fn describe(file: &[u8], layouts: &[Layout]) -> Result<Description, ReadError> {
    let remembered = remembered(file, layouts)?;
    let mut rows = open(file, remembered)?;
    let columns = rows.columns();
    if columns.iter().any(|column| is_date(column.name())) {
        let problem = "its first line has a date instead of the names of the columns; add a line with names above it";
        return Err(rows.file_error(problem).into());
    }
    let mut first_rows: Vec<Vec<String>> = Vec::new();
    while first_rows.len() < SAMPLE_ROWS
        && let Ok(Some(row)) = rows.next_row()
    {
        first_rows.push(
            columns
                .iter()
                .map(|column| limited(row.text(column)))
                .collect(),
        );
    }
    Ok(Description {
        layout: match remembered {
            Some(layout) => layout.clone(),
            None => suggest(open(file, None)?, &first_rows),
        },
        is_remembered: remembered.is_some(),
        first_rows,
    })
}

fn is_date(text: &str) -> bool {
    // An account number can have eight digits, too.
    text.contains(['.', '/', '-', ' '])
        && DateOrder::ALL
            .iter()
            .any(|order| hexcab_table::times::read_day(text, Some(*order)).is_ok())
}

fn suggest(mut rows: Rows, first_rows: &[Vec<String>]) -> Layout {
    let find = |names: &[&str]| rows.find(names).ok().flatten();
    let name = |column: Column| column.name().to_owned();
    let first_date = || {
        rows.columns()
            .into_iter()
            .zip(first_rows.first()?)
            .find(|(_, cell)| is_date(cell))
    };
    let date = find(DATE).or_else(|| Some(first_date()?.0));
    let layout = Layout {
        header: header(&rows),
        date: date.clone().map(name).unwrap_or_default(),
        amount: find(AMOUNT).map(name).unwrap_or_default(),
        payer: find(PAYER).map(name).unwrap_or_default(),
        texts: TEXT
            .iter()
            .filter_map(|text| find(&[text]))
            .map(name)
            .collect(),
        ..Layout::default()
    };
    let orders = rows.date_orders(date.as_slice()).ok().flatten();
    let order = orders.and_then(|orders| orders.single(|_| String::new()).ok());
    Layout {
        date_order: order.map(DateOrder::name).unwrap_or_default().to_owned(),
        ..layout
    }
}

/// Banks write the account and its balance above the header, which is found by these names.
fn open(file: &[u8], layout: Option<&Layout>) -> Result<Rows, hexcab_table::ReadError> {
    let names = match layout {
        Some(layout) => layout
            .header
            .iter()
            .map(String::as_str)
            .filter(|name| !name.is_empty())
            .collect(),
        None => [DATE, AMOUNT, PAYER, TEXT, CURRENCY].concat(),
    };
    Rows::from_bytes(FILE_NAME, &with_rows_in_utf8(file), &names)
}

fn header(rows: &Rows) -> Vec<String> {
    rows.columns()
        .iter()
        .map(|column| column.name().to_owned())
        .collect()
}

fn remembered<'a>(file: &[u8], layouts: &'a [Layout]) -> Result<Option<&'a Layout>, ReadError> {
    // Names the format of a file that is not a table, even if there is no layout.
    open(file, None)?;
    let fits = |layout: &&Layout| {
        open(file, Some(layout)).is_ok_and(|rows| header(&rows) == layout.header)
    };
    Ok(layouts.iter().find(fits))
}

pub(super) fn read(
    file: &[u8],
    layouts: &[Layout],
    others: &mut OtherRows,
) -> Result<Vec<Booking>, ReadError> {
    let layout = remembered(file, layouts)?.ok_or(ReadError::UnknownColumns)?;
    let mut rows = open(file, Some(layout))?;
    let columns = Columns::find(&rows, layout, open(file, Some(layout))?)?;
    let source = layout.source();
    let mut keys = Keys::default();
    let mut bookings = Vec::new();
    while let Some(row) = rows.next_row()? {
        match columns.entry(&row, layout, &mut keys)? {
            Line::Entry(total) => bookings.push(Booking {
                source: source.clone(),
                total,
                parts: Vec::new(),
            }),
            Line::Debit => others.debits += 1,
            Line::Skipped(reason) => others
                .skipped
                .push(format!("line {}: {reason}", row.line())),
        }
    }
    Ok(bookings)
}

enum Line {
    Entry(Entry),
    /// Its amount is in a column of its own.
    Debit,
    Skipped(String),
}

struct Columns {
    date: Column,
    amount: Column,
    payer: Option<Column>,
    texts: Vec<Column>,
    currency: Option<Column>,
    debit: Option<Column>,
    direction: Option<Marks>,
    /// The currency of the layout.
    account_currency: Currency,
    /// The mark on which all amounts agree that show one.
    decimal_mark: Option<DecimalMark>,
    /// Whether amounts have a word for credits and no mark for debits, as in `15.00 CR` and `61.00`.
    marks_only_credits: bool,
    others: Vec<Column>,
}

impl Columns {
    /// `again` has the same rows, and is read to its end.
    fn find(
        rows: &Rows,
        layout: &Layout,
        mut again: Rows,
    ) -> Result<Self, hexcab_table::ReadError> {
        let column = |name: &String| rows.column(name);
        let mut columns = Self {
            date: column(&layout.date)?,
            amount: column(&layout.amount)?,
            payer: (!layout.payer.is_empty())
                .then(|| column(&layout.payer))
                .transpose()?,
            texts: layout.texts.iter().map(column).collect::<Result<_, _>>()?,
            currency: rows
                .find(CURRENCY)?
                .or_else(|| rows.find(OTHER_CURRENCY).ok().flatten()),
            debit: None,
            direction: None,
            account_currency: layout.currency.parse().map_err(|_| {
                rows.file_error("its saved layout has no currency; confirm its columns again")
            })?,
            decimal_mark: None,
            marks_only_credits: false,
            others: rows.unused_columns(),
        };
        columns.debit = rows.find(DEBIT).ok().flatten();
        let mut marks: Vec<Marks> = rows.columns().into_iter().map(Marks::new).collect();
        let mut amounts = Vec::new();
        while let Some(row) = again.next_row()? {
            if columns.without_movement(&row).is_some() {
                continue;
            }
            let Ok((amount, _)) = columns.amount(&row) else {
                continue;
            };
            if !amount.is_zero() {
                for marks in &mut marks {
                    marks.add(&row, amount.direction == Some(Direction::Debit));
                }
            }
            amounts.push(amount);
        }
        columns.direction = Marks::best(marks);
        let mut decimal_marks = amounts.iter().filter_map(Amount::decimal_mark);
        columns.decimal_mark = decimal_marks
            .next()
            .filter(|first| decimal_marks.all(|mark| mark == *first));
        columns.marks_only_credits = amounts.iter().any(|it| it.has_word)
            && amounts
                .iter()
                .all(|it| it.direction != Some(Direction::Debit));
        Ok(columns)
    }

    /// The error is the reason to skip the row.
    fn amount(&self, row: &Row<'_>) -> Result<(Amount, Currency), String> {
        let name = self
            .currency
            .as_ref()
            .and_then(|column| row.known(column))
            .or_else(|| currency::of_column(self.amount.name()));
        let currency = match name {
            Some(name) => currency::named(name, self.account_currency).ok_or_else(|| {
                format!("its currency {} is not a code such as USD", quoted(name))
            })?,
            None => self.account_currency,
        };
        let amount = Amount::parse(row.text(&self.amount), currency)
            .map_err(|problem| self.reason(row, &problem))?;
        Ok((amount, currency))
    }

    fn reason(&self, row: &Row<'_>, problem: &InvalidAmount) -> String {
        format!("its amount {} {problem}", quoted(row.text(&self.amount)))
    }

    /// `None` if the file does not say it.
    fn direction(&self, row: &Row<'_>, amount: &Amount) -> Option<Direction> {
        let in_word = amount.direction.filter(|_| amount.has_word);
        match &self.direction {
            _ if amount.direction == Some(Direction::Debit) => amount.direction,
            Some(marks) => marks.of_positive(row).or(in_word),
            None if self.marks_only_credits => amount.direction,
            None => Some(Direction::Credit),
        }
    }

    /// Lines with sums have no date, and those of debits can have their amount in another column.
    fn without_movement(&self, row: &Row<'_>) -> Option<Line> {
        let mut cells = self.others.iter().map(|column| row.text(column));
        let reason = if !row
            .text(&self.date)
            .contains(|it: char| it.is_ascii_digit())
        {
            "it has no date".to_owned()
        } else if let Some(status) =
            cells.find(|text| NOT_BOOKED.contains(&text.to_lowercase().as_str()))
        {
            format!("its status is {status:?}")
        } else if row.known(&self.amount).is_some() && row.intact(&self.amount).is_ok() {
            return None;
        } else if self.has_debit(row) {
            return Some(Line::Debit);
        } else {
            format!("its amount is {}", quoted(row.text(&self.amount)))
        };
        Some(Line::Skipped(reason))
    }

    fn has_debit(&self, row: &Row<'_>) -> bool {
        self.debit.as_ref().is_some_and(|column| {
            row.text(column)
                .contains(|it: char| ('1'..='9').contains(&it))
        })
    }

    fn entry(
        &self,
        row: &Row<'_>,
        layout: &Layout,
        keys: &mut Keys,
    ) -> Result<Line, hexcab_table::ReadError> {
        if let Some(line) = self.without_movement(row) {
            return Ok(line);
        }
        let (amount, currency) = match self.amount(row) {
            Ok(read) => read,
            // Some banks write a dash into the column that a row does not use.
            Err(_) if self.has_debit(row) => return Ok(Line::Debit),
            Err(reason) => return Ok(Line::Skipped(reason)),
        };
        let minor = match amount.minor(self.decimal_mark) {
            Ok(minor) => minor,
            Err(problem) => return Ok(Line::Skipped(self.reason(row, &problem))),
        };
        let booked_on = hexcab_table::times::read_day(
            row.text(&self.date),
            DateOrder::named(&layout.date_order),
        )
        .map_err(|_| {
            row.field_error(
                &self.date,
                "a date; check the column and the order of day and month",
            )
        })?;
        if minor == 0 {
            return Ok(if self.has_debit(row) {
                Line::Debit
            } else {
                Line::Skipped("its amount is 0".to_owned())
            });
        }
        let Some(direction) = self.direction(row, &amount) else {
            return Ok(Line::Skipped(
                "it is marked neither as a debit nor as a credit".to_owned(),
            ));
        };
        let is_debit = direction == Direction::Debit;
        let counterparty = joined(self.payer.iter().map(|column| row.text(column)), " ");
        let remittance = joined(self.texts.iter().map(|column| row.text(column)), " ");
        let is_reversal = is_debit
            && self.texts.iter().chain(&self.others).any(|column| {
                let text = row.text(column).to_lowercase();
                REVERSAL_WORDS.iter().any(|word| text.contains(word))
            });
        // Keys are stored, so this text must not change.
        let sign = if amount.direction == Some(Direction::Debit) {
            "-"
        } else {
            ""
        };
        let identity = format!(
            "csv\n{booked_on}\n{is_debit} {sign}{minor} {currency}\n{counterparty}\n{remittance}"
        );
        Ok(Line::Entry(Entry {
            key: keys.next(&identity),
            account: String::new(),
            booked_on,
            amount: Money::new(minor, currency),
            direction,
            is_reversal,
            counterparty: limited(&counterparty),
            remittance: limited(&remittance),
        }))
    }
}

fn quoted(cell: &str) -> String {
    let start: String = cell.chars().take(QUOTED_CHARS_MAX).collect();
    format!("{start:?}")
}
