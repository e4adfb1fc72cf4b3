//! Finds the order of day, month and year in dates such as 05/06/2027 from the other dates of the
//! file.

use crate::{
    Column, ReadError, Rows,
    times::{self, DateOrder},
};

/// The orders that fit all dates of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DateOrders {
    pub possible: Vec<DateOrder>,
    /// The first date that depends on the order, as in `line 2 has "05/06/2027"`.
    pub example: String,
}

impl DateOrders {
    /// The order, if only one fits.
    ///
    /// # Errors
    /// Says that the order is unknown. `remedy` has the words with which the user chooses an order.
    pub fn single(&self, remedy: impl Fn(DateOrder) -> String) -> Result<DateOrder, String> {
        if let [order] = self.possible[..] {
            return Ok(order);
        }
        let choices: Vec<String> = self.possible.iter().copied().map(remedy).collect();
        Err(format!(
            "{}, and no date in the file shows whether the day or the month is first; use {}",
            self.example,
            choices.join(" or ")
        ))
    }
}

impl Rows {
    /// Reads all remaining rows. Returns `None` if no date in these columns depends on the order.
    ///
    /// # Errors
    /// Fails if the file cannot be read, or if no order fits all dates.
    pub fn date_orders(&mut self, columns: &[Column]) -> Result<Option<DateOrders>, ReadError> {
        let mut possible = DateOrder::ALL.to_vec();
        // The first date, and the last one that excluded a possible order.
        let mut first: Option<String> = None;
        let mut excluding = String::new();
        loop {
            let row = match self.next_row() {
                Ok(Some(row)) => row,
                Ok(None) => return Ok(first.map(|example| DateOrders { possible, example })),
                // The caller reads this row, too, and reports it.
                Err(ReadError::Row { .. }) => continue,
                Err(error) => return Err(error),
            };
            for column in columns {
                let Some(numbers) = row.known(column).and_then(times::ordered) else {
                    continue;
                };
                let fits = |order: &DateOrder| numbers.date(*order).is_some();
                // A date that is impossible in every order is a mistake in one row. It must not
                // make the whole file look inconsistent.
                if !DateOrder::ALL.iter().any(fits) {
                    continue;
                }
                let description = || format!("line {} has {:?}", row.line(), row.text(column));
                first.get_or_insert_with(description);
                if possible.iter().all(fits) {
                    continue;
                }
                let this = description();
                if !possible.iter().any(fits) {
                    return Err(self.file_error(format!(
                        "{excluding} and {this}, so day and month are not in the same order; write all dates as 2024-05-30"
                    )));
                }
                possible.retain(fits);
                excluding = this;
            }
        }
    }
}
