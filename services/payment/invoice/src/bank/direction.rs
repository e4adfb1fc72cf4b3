//! Finds the column of a CSV export that tells debits from credits. Without it, a debit whose amount
//! has no sign would count as money that has arrived. It is found by its values, because many banks
//! give it no name.

use hexcab_table::{Column, Row};

use crate::camt::Direction;

const CREDIT_MARKS: [&str; 11] = [
    "h", "haben", "c", "cr", "crdt", "credit", "crédit", "bij", "in", "deposit", "eingang",
];
const DEBIT_MARKS: [&str; 13] = [
    "s",
    "soll",
    "d",
    "dr",
    "db",
    "dbit",
    "debit",
    "débit",
    "debet",
    "af",
    "out",
    "withdrawal",
    "ausgang",
];

/// What a column says in the rows with a movement.
pub(super) struct Marks {
    column: Column,
    rows: usize,
    marked: usize,
    has_debit_without_sign: bool,
    has_signs: bool,
}

impl Marks {
    pub(super) fn new(column: Column) -> Self {
        Self {
            column,
            rows: 0,
            marked: 0,
            has_debit_without_sign: false,
            has_signs: false,
        }
    }

    pub(super) fn add(&mut self, row: &Row<'_>, is_negative: bool) {
        let mark = mark(row.text(&self.column));
        self.rows += 1;
        self.marked += usize::from(mark.is_some());
        self.has_debit_without_sign |= mark == Some(Direction::Debit) && !is_negative;
        self.has_signs |= is_negative;
    }

    pub(super) fn best(columns: Vec<Self>) -> Option<Self> {
        let gives_direction =
            |it: &Self| it.marked * 2 >= it.rows || it.has_debit_without_sign && !it.has_signs;
        columns
            .into_iter()
            .filter(gives_direction)
            .rev()
            .max_by_key(|it| it.marked)
    }

    /// The direction of a row whose amount has no sign. `None` if the file does not say it.
    pub(super) fn of_positive(&self, row: &Row<'_>) -> Option<Direction> {
        let text = row.text(&self.column);
        // Beside signed amounts, the column can have other words too, such as DSLIP for a deposit.
        let is_credit = !self.has_debit_without_sign && (self.has_signs || !text.is_empty());
        mark(text).or(is_credit.then_some(Direction::Credit))
    }
}

/// What a word such as `Dr` says.
pub(super) fn mark(text: &str) -> Option<Direction> {
    let mark = text.strip_suffix('.').unwrap_or(text).to_lowercase();
    if CREDIT_MARKS.contains(&mark.as_str()) {
        Some(Direction::Credit)
    } else {
        DEBIT_MARKS
            .contains(&mark.as_str())
            .then_some(Direction::Debit)
    }
}
