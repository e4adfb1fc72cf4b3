//! The rows of the reports, and their columns in a spreadsheet.

use chrono::{DateTime, NaiveDate};
use hexcab_cities::Tz;
use hexcab_invoice::Language;
use hexcab_types::{BasisPoints, DriverId};

use super::{
    Debtor, Words,
    table::{Cell, Row},
};
use crate::intents::domain::Method;

const DATE: Words = ["Date", "Datum"];
const NUMBER: Words = ["Number", "Belegnummer"];
const RATE: Words = ["VAT %", "USt %"];
const METHOD: Words = ["Payment", "Zahlungsart"];
const PLATE: Words = ["Vehicle", "Fahrzeug"];
const RIDES: Words = ["Rides", "Fahrten"];
const NET: Words = ["Net", "Netto"];
const TAX: Words = ["VAT", "USt"];
const GROSS: Words = ["Gross", "Brutto"];
const CUSTOMER_NUMBER: Words = ["Customer number", "Kundennummer"];
const CUSTOMER: Words = ["Customer", "Kunde"];

const fn method(method: Method) -> Words {
    match method {
        Method::Cash => ["Cash", "Bar"],
        Method::Terminal => ["Card in the car", "Karte im Fahrzeug"],
        Method::Card => ["Card in the app", "Karte in der App"],
        Method::Account => ["On account", "Auf Rechnung"],
    }
}

/// An amount with one VAT rate. It is negative for a credit note.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Taxed {
    pub rate: BasisPoints,
    pub gross_minor: i64,
    pub tax_minor: i64,
}

impl Taxed {
    pub const fn net_minor(self) -> i64 {
        self.gross_minor - self.tax_minor
    }

    fn amounts(self) -> [Cell; 3] {
        [self.net_minor(), self.tax_minor, self.gross_minor].map(Cell::Amount)
    }
}

/// The sales with one VAT rate, payment method and vehicle.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sales {
    pub method: Method,
    /// Empty if it is unknown.
    pub plate: String,
    pub rides: i64,
    pub sum: Taxed,
}

impl Row for Sales {
    const COLUMNS: &'static [Words] = &[RATE, METHOD, PLATE, RIDES, NET, TAX, GROSS];

    fn cells(&self, _: Language) -> Vec<Cell> {
        self.labelled(method(self.method))
    }
}

impl Sales {
    fn labelled(&self, payment: Words) -> Vec<Cell> {
        let mut cells = vec![
            Cell::Rate(self.sum.rate),
            Cell::Label(payment),
            Cell::Text(self.plate.clone()),
            Cell::Count(self.rides),
        ];
        cells.extend(self.sum.amounts());
        cells
    }
}

/// The sales of rides, or the fees for cancellations and no-shows.
pub(crate) struct SalesLine {
    pub(crate) sales: Sales,
    pub(crate) is_fee: bool,
}

impl Row for SalesLine {
    const COLUMNS: &'static [Words] = Sales::COLUMNS;

    fn cells(&self, language: Language) -> Vec<Cell> {
        match (self.is_fee, self.sales.method) {
            (false, _) => self.sales.cells(language),
            (true, Method::Account) => self
                .sales
                .labelled(["Fees on account", "Gebühren auf Rechnung"]),
            (true, Method::Card | Method::Cash | Method::Terminal) => {
                self.sales.labelled(["Fees", "Gebühren"])
            }
        }
    }
}

/// What a driver took in with one car during one shift.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Takings {
    pub driver: DriverId,
    /// Empty if it is unknown.
    pub driver_name: String,
    pub plate: String,
    /// When the first trip ended.
    pub first_at: DateTime<Tz>,
    /// When the last trip ended.
    pub last_at: DateTime<Tz>,
    pub rides: i64,
    pub cash_minor: i64,
    pub terminal_minor: i64,
    pub card_minor: i64,
    pub account_minor: i64,
    pub tips_minor: i64,
    pub driver_share_minor: i64,
}

impl Row for Takings {
    const COLUMNS: &'static [Words] = &[
        ["Driver", "Fahrer"],
        ["Driver's id", "Fahrer-ID"],
        PLATE,
        ["End of the first trip", "Ende der ersten Fahrt"],
        ["End of the last trip", "Ende der letzten Fahrt"],
        RIDES,
        method(Method::Cash),
        method(Method::Terminal),
        method(Method::Card),
        method(Method::Account),
        ["Tips", "Trinkgeld"],
        ["Driver's share", "Fahreranteil"],
    ];

    fn cells(&self, _: Language) -> Vec<Cell> {
        vec![
            Cell::Text(self.driver_name.clone()),
            Cell::Text(self.driver.to_string()),
            Cell::Text(self.plate.clone()),
            Cell::Time(self.first_at.naive_local()),
            Cell::Time(self.last_at.naive_local()),
            Cell::Count(self.rides),
            Cell::Amount(self.cash_minor),
            Cell::Amount(self.terminal_minor),
            Cell::Amount(self.card_minor),
            Cell::Amount(self.account_minor),
            Cell::Amount(self.tips_minor),
            Cell::Amount(self.driver_share_minor),
        ]
    }
}

hexcab_types::text_enum! {
    /// The kinds in the view `document_parts`.
    pub enum DocumentKind {
        Receipt = "receipt",
        /// The credit note for a receipt.
        Refund = "refund",
        DebitNote = "debit_note",
        Invoice = "invoice",
        /// The credit note for an invoice.
        CreditNote = "credit_note",
        /// Takes back the receipt of a ride that was moved to an account.
        MovedReceipt = "moved_receipt",
    }
}

impl DocumentKind {
    pub(super) const fn words(self) -> Words {
        match self {
            Self::Receipt => ["Receipt", "Quittung"],
            Self::Refund => ["Refund", "Erstattung"],
            Self::DebitNote => ["Returned refund", "Rücklauf Erstattung"],
            Self::Invoice => ["Invoice", "Rechnung"],
            Self::CreditNote => ["Credit note", "Rechnungskorrektur"],
            Self::MovedReceipt => [
                "Receipt moved to account",
                "Quittung auf Rechnung umgebucht",
            ],
        }
    }
}

/// The part of a document that has one VAT rate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DocumentPart {
    pub day: NaiveDate,
    pub kind: DocumentKind,
    pub number: String,
    pub method: Method,
    pub plate: String,
    /// `None` for the documents of riders.
    pub debtor: Option<Debtor>,
    pub sum: Taxed,
}

impl Row for DocumentPart {
    const COLUMNS: &'static [Words] = &[
        DATE,
        ["Kind", "Belegart"],
        NUMBER,
        METHOD,
        PLATE,
        CUSTOMER_NUMBER,
        CUSTOMER,
        RATE,
        NET,
        TAX,
        GROSS,
    ];

    fn cells(&self, _: Language) -> Vec<Cell> {
        let debtor = self.debtor.as_ref();
        let mut cells = vec![
            Cell::Day(self.day),
            Cell::Label(self.kind.words()),
            Cell::Text(self.number.clone()),
            Cell::Label(method(self.method)),
            Cell::Text(self.plate.clone()),
            Cell::Text(debtor.map(|it| it.number.clone()).unwrap_or_default()),
            Cell::Text(debtor.map(|it| it.name.clone()).unwrap_or_default()),
            Cell::Rate(self.sum.rate),
        ];
        cells.extend(self.sum.amounts());
        cells
    }
}

/// An invoice that was not settled at the end of a day.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OpenItem {
    pub debtor: Debtor,
    pub number: String,
    pub issued_on: NaiveDate,
    pub due_on: NaiveDate,
    pub days_overdue: i64,
    pub total_minor: i64,
    pub credited_minor: i64,
    pub paid_minor: i64,
}

impl Row for OpenItem {
    const COLUMNS: &'static [Words] = &[
        CUSTOMER_NUMBER,
        CUSTOMER,
        NUMBER,
        DATE,
        ["Due", "Fällig"],
        ["Days overdue", "Tage überfällig"],
        GROSS,
        ["Credited", "Korrigiert"],
        ["Paid", "Bezahlt"],
        ["Open", "Offen"],
    ];

    fn cells(&self, _: Language) -> Vec<Cell> {
        vec![
            Cell::Text(self.debtor.number.clone()),
            Cell::Text(self.debtor.name.clone()),
            Cell::Text(self.number.clone()),
            Cell::Day(self.issued_on),
            Cell::Day(self.due_on),
            Cell::Count(self.days_overdue),
            Cell::Amount(self.total_minor),
            Cell::Amount(self.credited_minor),
            Cell::Amount(self.paid_minor),
            Cell::Amount(self.total_minor - self.credited_minor - self.paid_minor),
        ]
    }
}
