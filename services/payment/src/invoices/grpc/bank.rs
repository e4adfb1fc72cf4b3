//! Reads uploaded bank files, and converts their layouts.

use hexcab_chassis::status;
use hexcab_invoice::{
    bank::{self, OtherRows, Upload, csv::Layout},
    camt::Direction,
};
use hexcab_proto::{convert::FieldError, payment::v1 as proto};
use tonic::{Code, Status};

use super::files::blocking;
use crate::wire::status::DOMAIN;

/// The most transfers in an upload. All of them are imported within the call's deadline.
const TRANSFERS_MAX: usize = 1_000;
/// The most reasons in a response.
pub const SKIPPED_ROWS_MAX: usize = 1_000;

fn invalid(error: impl ToString) -> Status {
    status::error(
        Code::InvalidArgument,
        "BANK_STATEMENT_INVALID",
        DOMAIN,
        error.to_string(),
    )
}

/// The credits of a file and the debits that take one back, and its other rows.
pub async fn transfers(file: Vec<u8>, layouts: Vec<Layout>) -> Result<(Upload, OtherRows), Status> {
    let (mut upload, mut others) =
        blocking(move || bank::read(&file, &layouts).map_err(invalid)).await?;
    let payments = count(&upload);
    for bookings in &mut upload.statements {
        bookings.retain_mut(|booking| {
            if booking.total.direction == Direction::Credit || booking.total.is_reversal {
                return true;
            }
            booking.parts.retain(|part| part.is_reversal);
            !booking.parts.is_empty()
        });
    }
    let count = count(&upload);
    others.debits += payments - count;
    if count > TRANSFERS_MAX {
        return Err(invalid(format!(
            "the statement has {count} incoming transfers, and at most {TRANSFERS_MAX} are read; export a shorter period"
        )));
    }
    Ok((upload, others))
}

pub fn count(upload: &Upload) -> usize {
    upload
        .statements
        .iter()
        .flatten()
        .map(|booking| booking.payments().len())
        .sum()
}

pub async fn preview(
    file: Vec<u8>,
    layouts: Vec<Layout>,
) -> Result<proto::CheckBankFileResponse, Status> {
    blocking(move || {
        if !bank::is_table(&file) {
            return Ok(proto::CheckBankFileResponse::default());
        }
        let description = bank::csv::describe(&file, &layouts).map_err(invalid)?;
        let layout = description.layout;
        Ok(proto::CheckBankFileResponse {
            layout: Some(proto::BankLayout {
                header: layout.header,
                date: layout.date,
                amount: layout.amount,
                payer: layout.payer,
                texts: layout.texts,
                date_order: layout.date_order,
                currency_code: layout.currency,
            }),
            is_remembered: description.is_remembered,
            first_rows: description
                .first_rows
                .into_iter()
                .map(|cells| proto::BankFileRow { cells })
                .collect(),
        })
    })
    .await
}

pub fn layout(layout: Option<proto::BankLayout>) -> Result<Layout, FieldError> {
    let layout = layout.ok_or_else(|| FieldError::new("layout", "is required"))?;
    let layout = Layout {
        header: layout.header,
        date: layout.date,
        amount: layout.amount,
        payer: layout.payer,
        texts: layout.texts,
        date_order: layout.date_order,
        currency: layout.currency_code,
    };
    match layout.problem() {
        None => Ok(layout),
        Some((field, problem)) => Err(FieldError::new(format!("layout.{field}"), problem)),
    }
}
