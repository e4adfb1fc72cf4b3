//! Writes the journal for the import of journal entries in QuickBooks Online.

use hexcab_cities::BooksRules;
use hexcab_invoice::Language;
use hexcab_text::csv::{Cell, Separator, line};
use hexcab_types::Currency;

use super::{
    decimal,
    journal::{Account, Booking},
};

const COLUMNS: [&str; 7] = [
    "Journal No",
    "Journal Date",
    "Account Name",
    "Debits",
    "Credits",
    "Description",
    "Name",
];
/// The account in which QuickBooks keeps all customers. A line for it must name the customer.
const RECEIVABLES: &str = "Accounts Receivable (A/R)";

/// `bookings` must be sorted by day.
pub fn file(bookings: &[Booking], rules: &BooksRules, currency: Currency) -> Vec<u8> {
    let mut text = line(COLUMNS.map(Cell::text), Separator::Comma);
    for of_day in bookings.chunk_by(|one, next| one.day == next.day) {
        // The numbers do not depend on the period, so QuickBooks can warn of a day that is
        // imported twice. It does so only if its warning about duplicate numbers is on.
        for (number, booking) in (1..).zip(of_day) {
            let entry = format!("{}-{number}", booking.day.format("%Y%m%d"));
            let description = format!("{} {}", booking.document, booking.text(Language::English));
            let row = |account: &Account, debit: &str, credit: &str| {
                let [account, customer] = names(account, rules);
                let cells = [
                    Cell::value(&entry),
                    Cell::value(booking.day.format("%m/%d/%Y")),
                    Cell::Text(account),
                    Cell::value(debit),
                    Cell::value(credit),
                    Cell::text(&description),
                    Cell::Text(customer),
                ];
                line(cells, Separator::Comma)
            };
            for part in booking.with_tax_apart() {
                let amount = decimal(part.amount_minor, currency);
                text += &row(&part.debit, &amount, "");
                text += &row(&part.credit, "", &amount);
            }
        }
    }
    text.into_bytes()
}

/// The names of the account and of its customer.
fn names(account: &Account, rules: &BooksRules) -> [String; 2] {
    match account {
        Account::Customer(debtor) => [RECEIVABLES.to_owned(), debtor.name.clone()],
        Account::General(_) | Account::Sales(_) => {
            let chosen = rules.quickbooks_accounts.get(&account.key()).cloned();
            let name = chosen.unwrap_or_else(|| account.name(Language::English));
            [name, String::new()]
        }
    }
}
