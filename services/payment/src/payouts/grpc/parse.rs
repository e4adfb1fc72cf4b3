//! Converts requests about payouts to the domain's types. The errors name the invalid field.

use std::collections::HashMap;

use hexcab_proto::{
    convert::{self, FieldError, name, parsed, request_key},
    payment::v1::{
        ConfirmPayoutBatchRequest, CreatePayoutBatchRequest, FailedPayout,
        GetDriverStatementRequest, GetPayoutPreviewRequest, PayoutAccounts, PayoutFileFormat,
        RecordDriverPaymentRequest, SetPayoutAccountRequest,
    },
};
use hexcab_types::{Currency, DriverId, PayoutId, RequestKey, Timestamp};

use crate::{
    payouts::{
        domain::{
            payout::{AccountRule, Batch, PayoutRefusal},
            payout_account::{AccountInput, Editor, PayoutAccount},
        },
        store::{driver_payments::NewDriverPayment, payouts::PayoutRequest},
    },
    wire::fields::{positive, text},
};

/// Returns the request key and the parameters of the batch.
pub fn create_payout_batch(
    request: CreatePayoutBatchRequest,
) -> Result<(RequestKey, PayoutRequest), FieldError> {
    let key = request_key("CreatePayoutBatch", &request.request_id, &request)?;
    let terms = payout_terms(GetPayoutPreviewRequest {
        currency_code: request.currency_code,
        as_of_time: request.as_of_time,
        minimum: request.minimum,
        accounts: request.accounts,
    })?;
    Ok((key, terms))
}

pub fn payout_terms(request: GetPayoutPreviewRequest) -> Result<PayoutRequest, FieldError> {
    let as_of = request
        .as_of_time
        .map(|time| convert::timestamp(Some(time), "as_of_time"));
    let minimum = request
        .minimum
        .map(|minimum| positive(Some(minimum), "minimum"));
    let terms = PayoutRequest {
        currency: parsed(&request.currency_code, "currency_code")?,
        as_of: as_of.transpose()?,
        minimum: minimum.transpose()?,
        accounts: account_rule(request.accounts)?,
    };
    if terms.accounts == Some(AccountRule::Sepa) && terms.currency != Currency::Eur {
        let problem = "must be EUR for a batch that pays to SEPA accounts";
        return Err(FieldError::new("currency_code", problem));
    }
    Ok(terms)
}

/// Returns the rule for the accounts of a batch; `None` if it also pays drivers without an account.
fn account_rule(accounts: i32) -> Result<Option<AccountRule>, FieldError> {
    match PayoutAccounts::try_from(accounts) {
        Ok(PayoutAccounts::Unspecified) => Ok(None),
        Ok(PayoutAccounts::Any) => Ok(Some(AccountRule::Any)),
        Ok(PayoutAccounts::Sepa) => Ok(Some(AccountRule::Sepa)),
        Err(_) => Err(FieldError::new("accounts", "is not a valid value")),
    }
}

pub fn file_format(format: i32) -> Result<PayoutFileFormat, FieldError> {
    PayoutFileFormat::try_from(format)
        .map_err(|_| FieldError::new("format", "is not a valid value"))
}

/// A payout that the bank did not make, with its reason.
pub struct Unpaid {
    line: LineKey,
    reason: String,
}

enum LineKey {
    Driver(DriverId),
    Reference(String),
}

/// Returns the request key, the batch and the failed payouts.
pub fn confirm_payout_batch(
    request: ConfirmPayoutBatchRequest,
) -> Result<(RequestKey, PayoutId, Vec<Unpaid>), FieldError> {
    let key = request_key("ConfirmPayoutBatch", &request.request_id, &request)?;
    let failed = request
        .failed
        .into_iter()
        .map(unpaid)
        .collect::<Result<_, FieldError>>()?;
    Ok((key, name(&request.name, "name")?, failed))
}

fn unpaid(line: FailedPayout) -> Result<Unpaid, FieldError> {
    Ok(Unpaid {
        line: if line.driver.is_empty() && !line.reference.is_empty() {
            LineKey::Reference(line.reference)
        } else {
            LineKey::Driver(name(&line.driver, "failed.driver")?)
        },
        reason: text(line.reason, "failed.reason")?,
    })
}

/// Returns the drivers of the failed payouts.
///
/// # Errors
/// Fails if the batch has no line with a reference.
pub fn unpaid_drivers(
    batch: &Batch,
    failed: Vec<Unpaid>,
) -> Result<Vec<(DriverId, String)>, PayoutRefusal> {
    let references: HashMap<String, DriverId> = batch
        .lines
        .iter()
        .map(|line| (batch.reference(line), line.driver))
        .collect();
    failed
        .into_iter()
        .map(|Unpaid { line, reason }| {
            let driver = match line {
                LineKey::Driver(driver) => Some(driver),
                LineKey::Reference(reference) => references.get(&reference).copied(),
            };
            Ok((driver.ok_or(PayoutRefusal::NoSuchLine)?, reason))
        })
        .collect()
}

/// Returns the request key, the driver, the account and who entered it.
pub fn set_payout_account(
    request: &SetPayoutAccountRequest,
) -> Result<(RequestKey, DriverId, PayoutAccount, Editor), FieldError> {
    let key = request_key("SetPayoutAccount", &request.request_id, request)?;
    let driver = name(&request.driver, "driver")?;
    let by = if request.changed_by == request.driver {
        Editor::Driver(driver)
    } else {
        Editor::Operator(name(&request.changed_by, "changed_by")?)
    };
    let input = AccountInput {
        holder: &request.holder,
        iban: &request.iban,
        bic: &request.bic,
        country: &request.country,
        bank_code: &request.bank_code,
        account_number: &request.account_number,
    };
    let account = PayoutAccount::new(input)
        .map_err(|invalid| FieldError::new(invalid.field, invalid.problem))?;
    Ok((key, driver, account, by))
}

/// Returns the request key and the payment.
pub fn record_driver_payment(
    request: RecordDriverPaymentRequest,
) -> Result<(RequestKey, NewDriverPayment), FieldError> {
    let key = request_key("RecordDriverPayment", &request.request_id, &request)?;
    let payment = NewDriverPayment {
        driver: name(&request.driver, "driver")?,
        amount: positive(request.amount, "amount")?,
        note: text(request.note, "note")?,
        operator: name(&request.operator, "operator")?,
    };
    Ok((key, payment))
}

/// Returns the driver and the period. The end is `None` for the current time.
pub fn driver_statement(
    request: GetDriverStatementRequest,
) -> Result<(DriverId, Timestamp, Option<Timestamp>), FieldError> {
    let from = match request.from_time {
        None => Timestamp::UNIX_EPOCH,
        time => convert::timestamp(time, "from_time")?,
    };
    let to = match request.to_time {
        None => None,
        time => Some(convert::timestamp(time, "to_time")?),
    };
    if to.is_some_and(|to| to < from) {
        return Err(FieldError::new("to_time", "is before from_time"));
    }
    Ok((name(&request.driver, "driver")?, from, to))
}
