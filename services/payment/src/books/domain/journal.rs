//! Turns documents and the ledger's transfers into the bookings that a bookkeeper expects.
//!
//! The ledger divides a charge between the driver, the tax office and the platform. The books have
//! the whole charge as a sale, on the day of its receipt or invoice, and the driver's share as an
//! expense. So a document replaces the transfers to revenue and tax that it explains.
//!
//! Invariant: when all documents are issued, the accounts of the bank, the processor, riders,
//! drivers and customers have the same balances as in the ledger.

use std::collections::BTreeMap;

use chrono::NaiveDate;
use hexcab_cities::BookAccount;
use hexcab_invoice::Language;
use hexcab_types::BasisPoints;

use super::{
    Debtor, Words, percent,
    reports::{DocumentKind, Taxed},
    table::{Cell, Row},
    translated,
};

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Account {
    General(BookAccount),
    Sales(BasisPoints),
    Customer(Debtor),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Booking {
    pub day: NaiveDate,
    /// The number of the invoice, or of the first receipt; empty if there is no document.
    pub document: String,
    /// The number of the invoice of a credit note.
    pub credited_invoice: Option<String>,
    /// The day of the last ride of an invoice. Other bookings count on `day`.
    pub service_day: Option<NaiveDate>,
    pub purpose: Words,
    /// What follows the purpose in the text: the customer's name, or the last receipt's number.
    pub detail: String,
    pub debit: Account,
    pub credit: Account,
    /// Positive.
    pub amount_minor: i64,
    /// The VAT in the amount of a sale or its correction.
    pub tax_minor: i64,
}

/// One invoice or credit note, or the receipts of one kind, series and day; with one VAT rate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Documents {
    pub day: NaiveDate,
    pub kind: DocumentKind,
    pub first_number: String,
    pub last_number: String,
    pub credited_invoice: Option<String>,
    pub service_day: Option<NaiveDate>,
    pub debtor: Option<Debtor>,
    pub sum: Taxed,
}

/// The payment of an invoice, or the sum of a day's other transfers that are similar.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transfers {
    pub day: NaiveDate,
    pub code: String,
    /// The name of a ledger account up to its slash, such as `riders` or `platform:tax`.
    pub debit: String,
    pub credit: String,
    /// Whether they belong to charges that have a receipt or get an invoice.
    pub has_document: bool,
    /// The customer whose account they change, unless that one has no invoice yet.
    pub debtor: Option<Debtor>,
    /// The number of the invoice that they pay, or empty.
    pub invoice: String,
    pub amount_minor: i64,
}

/// The bookings by day. The sales of a day come first. The payments of invoices come last and keep
/// their order, so one that is recorded days later does not change the position of other bookings.
pub fn bookings(documents: Vec<Documents>, transfers: Vec<Transfers>) -> Vec<Booking> {
    let (others, payments): (Vec<Booking>, Vec<Booking>) = transfers
        .into_iter()
        .filter_map(movement)
        .partition(|booking| booking.document.is_empty());
    let mut sums = BTreeMap::<_, Booking>::new();
    for booking in others {
        let accounts = [booking.debit.clone(), booking.credit.clone()];
        sums.entry((booking.day, booking.purpose, accounts))
            .and_modify(|sum| sum.amount_minor += booking.amount_minor)
            .or_insert(booking);
    }
    let sales = documents.into_iter().map(sale);
    let mut all: Vec<Booking> = sales
        .chain(sums.into_values())
        .chain(payments)
        .filter(|booking| booking.amount_minor > 0)
        .collect();
    all.sort_by_key(|booking| booking.day);
    all
}

fn sale(documents: Documents) -> Booking {
    let sum = documents.sum;
    let detail = match &documents.debtor {
        Some(debtor) => debtor.name.clone(),
        None if documents.last_number == documents.first_number => String::new(),
        None => format!("... {}", documents.last_number),
    };
    let riders = Account::General(BookAccount::Riders);
    let mut accounts = [
        documents.debtor.map_or(riders, Account::Customer),
        Account::Sales(sum.rate),
    ];
    if sum.gross_minor < 0 {
        accounts.reverse();
    }
    let [debit, credit] = accounts;
    Booking {
        day: documents.day,
        document: documents.first_number,
        credited_invoice: documents.credited_invoice,
        service_day: documents.service_day,
        purpose: documents.kind.words(),
        detail,
        debit,
        credit,
        amount_minor: sum.gross_minor.abs(),
        tax_minor: sum.tax_minor.abs(),
    }
}

/// `None` if a document explains the transfers, or if they stay within one account of the books.
fn movement(transfers: Transfers) -> Option<Booking> {
    let code = transfers.code.as_str();
    let sides = [transfers.debit.as_str(), transfers.credit.as_str()];
    let has_sides = |one, other| sides.contains(&one) && sides.contains(&other);
    let is_sale = has_sides("riders", "platform:revenue") || has_sides("riders", "platform:tax");
    let is_invoiced = matches!(code, "receivable" | "credit_note" | "tax_rounding");
    if is_invoiced || (transfers.has_document && is_sale) {
        return None;
    }
    let is_share = matches!(code, "driver_share" | "refund" | "refund_reversal");
    let is_driver_pay = transfers.has_document && is_share && has_sides("riders", "drivers");
    let [debit, credit] = sides.map(|side| match (side, &transfers.debtor) {
        ("customers", Some(debtor)) => Account::Customer(debtor.clone()),
        ("riders", _) if is_driver_pay => Account::General(BookAccount::DriverPay),
        _ => Account::General(general_account(side)),
    });
    let name = transfers.debtor.as_ref().map(|debtor| debtor.name.clone());
    (debit != credit).then(|| Booking {
        day: transfers.day,
        document: transfers.invoice.clone(),
        credited_invoice: None,
        service_day: None,
        purpose: purpose(code),
        detail: name.unwrap_or_default(),
        debit,
        credit,
        amount_minor: transfers.amount_minor,
        tax_minor: 0,
    })
}

fn general_account(ledger: &str) -> BookAccount {
    match ledger {
        "bank" => BookAccount::Bank,
        // Disputed money is expected back until the dispute is lost.
        "processor" | "processor:disputes" => BookAccount::Processor,
        "terminal" => BookAccount::Terminal,
        "riders" | "customers" => BookAccount::Riders,
        // A payout is owed until the bank has paid it.
        "drivers" | "platform:payouts" => BookAccount::Drivers,
        "fleets" => BookAccount::Fleets,
        "platform:commissions" => BookAccount::Commissions,
        "platform:fees" => BookAccount::Fees,
        "platform:losses" => BookAccount::Losses,
        "platform:tax" => BookAccount::Tax,
        _ => BookAccount::Other,
    }
}

fn purpose(code: &str) -> Words {
    match code {
        "capture" => ["Payments by card", "Kartenzahlungen"],
        "cash_collected" => ["Cash that drivers collected", "Barzahlungen an Fahrer"],
        "terminal_collected" => ["Payments at terminals", "Terminalzahlungen"],
        "driver_share" => ["Drivers' shares", "Fahreranteile"],
        "tip" => ["Tips", "Trinkgeld"],
        "compensation" => ["Compensation of drivers", "Ausgleich an Fahrer"],
        "commission" | "commission_payment" => ["Commissions", "Provisionen"],
        "cash_commission" => ["Payments of drivers", "Einzahlungen von Fahrern"],
        "debt_payment" => ["Payments of debts", "Nachzahlungen"],
        "invoice_payment" => ["Payment", "Zahlung"],
        "moved_ride" => ["Rides moved to accounts", "Auf Rechnung umgebuchte Fahrten"],
        "moved_payment" => ["Moved payment", "Umbuchung"],
        "refund" | "refund_reversal" => ["Refunds", "Erstattungen"],
        "chargeback" | "chargeback_reversal" => ["Chargebacks", "Rückbuchungen"],
        "processor_fee" | "dispute_fee" => ["Fees of the processor", "Gebühren Kartenzahlung"],
        "settlement" => ["Card payments paid out", "Auszahlung Kartenumsätze"],
        "payout" | "payout_return" => ["Payouts to drivers", "Auszahlungen an Fahrer"],
        "write_off" => ["Write-off", "Forderungsverlust"],
        _ => ["Adjustment", "Korrektur"],
    }
}

impl Account {
    /// Its key in the `[books]` of a city, such as `bank`, `sales_19` or `sales_0`.
    pub(super) fn key(&self) -> String {
        match self {
            Self::General(account) => account.as_str().to_owned(),
            Self::Sales(rate) => format!("sales_{}", percent(*rate)),
            Self::Customer(debtor) => debtor.number.clone(),
        }
    }

    pub(super) fn name(&self, language: Language) -> String {
        match self {
            Self::General(account) => translated(account_name(*account), language).to_owned(),
            Self::Sales(rate) => {
                let percent = percent(*rate).replace('.', translated([".", ","], language));
                format!("{} {percent}%", translated(["Sales", "Erlöse"], language))
            }
            Self::Customer(debtor) => format!("{} {}", debtor.number, debtor.name),
        }
    }
}

const fn account_name(account: BookAccount) -> Words {
    match account {
        BookAccount::Bank => ["Bank", "Bank"],
        BookAccount::Processor => ["Card processor", "Geldtransit Karten"],
        BookAccount::Terminal => ["Card terminals", "Geldtransit Terminals"],
        BookAccount::Riders => ["Riders", "Fahrgäste"],
        BookAccount::Drivers => ["Drivers", "Fahrer"],
        BookAccount::Fleets => ["Partner fleets", "Partnerflotten"],
        BookAccount::DriverPay => ["Driver pay", "Fahreranteile"],
        BookAccount::Commissions => ["Commissions", "Provisionen"],
        BookAccount::Fees => ["Card fees", "Nebenkosten des Geldverkehrs"],
        BookAccount::Losses => ["Losses", "Verluste und Kulanz"],
        BookAccount::Tax => ["Tax payable", "Umsatzsteuer"],
        BookAccount::Other => ["Other income", "Sonstige Erträge"],
    }
}

impl Booking {
    pub(super) fn text(&self, language: Language) -> String {
        let text = format!("{} {}", translated(self.purpose, language), self.detail);
        text.trim_end().to_owned()
    }

    /// The rate of a sale or its correction.
    pub(super) const fn rate(&self) -> Option<BasisPoints> {
        match (&self.debit, &self.credit) {
            (Account::Sales(rate), _) | (_, Account::Sales(rate)) => Some(*rate),
            _ => None,
        }
    }

    /// The net amount and the VAT as bookings of their own, for a program that does not take the
    /// VAT out of a sale by itself.
    pub(super) fn with_tax_apart(&self) -> Vec<Self> {
        let to_tax = |account: &Account| match account {
            Account::Sales(_) => Account::General(BookAccount::Tax),
            Account::General(_) | Account::Customer(_) => account.clone(),
        };
        let net = Self {
            amount_minor: self.amount_minor - self.tax_minor,
            tax_minor: 0,
            ..self.clone()
        };
        let tax = Self {
            debit: to_tax(&self.debit),
            credit: to_tax(&self.credit),
            amount_minor: self.tax_minor,
            ..net.clone()
        };
        let parts = [net, tax].into_iter();
        parts.filter(|part| part.amount_minor > 0).collect()
    }
}

impl Row for Booking {
    const COLUMNS: &'static [Words] = &[
        ["Date", "Datum"],
        ["Number", "Belegnummer"],
        ["Text", "Buchungstext"],
        ["Debit", "Soll"],
        ["Credit", "Haben"],
        ["Amount", "Betrag"],
        ["VAT in it", "darin USt"],
    ];

    fn cells(&self, language: Language) -> Vec<Cell> {
        vec![
            Cell::Day(self.day),
            Cell::Text(self.document.clone()),
            Cell::Text(self.text(language)),
            Cell::Text(self.debit.name(language)),
            Cell::Text(self.credit.name(language)),
            Cell::Amount(self.amount_minor),
            Cell::Amount(self.tax_minor),
        ]
    }
}
