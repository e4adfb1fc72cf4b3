//! Converts payouts, bank accounts and statements to responses.

use hexcab_ledger::TransferPurpose;
use hexcab_proto::{
    convert,
    payment::v1::{
        self as proto, LeftOutReason as WireLeftOutReason, PayoutAccounts, PayoutLineState,
        PayoutState, StatementKind,
    },
};
use tonic::Status;

use crate::{
    database::StoreError,
    payouts::{
        domain::{
            driver_payment::DriverPayment,
            payout::{AccountRule, Batch, BatchSummary, LeftOut, LeftOutReason, Line, LineState},
            payout_account::{AccountNumber, SavedAccount},
        },
        store::statements::{Statement, StatementLine, StatementSubject},
    },
    wire::fields::some,
};

pub fn batch(batch: &Batch) -> Result<proto::PayoutBatch, Status> {
    let summary = batch.summary().map_err(StoreError::from)?;
    Ok(proto::PayoutBatch {
        lines: batch.lines.iter().map(|one| line(batch, one)).collect(),
        left_out: batch.left_out.iter().map(left_out).collect(),
        ..batch_summary(&summary)
    })
}

pub fn payout_preview(draft: &Batch) -> Result<proto::GetPayoutPreviewResponse, Status> {
    let summary = draft.summary().map_err(StoreError::from)?;
    Ok(proto::GetPayoutPreviewResponse {
        total: some(summary.total),
        count: summary.count,
        as_of_time: Some(convert::to_timestamp(summary.as_of)),
        left_out: draft.left_out.iter().map(left_out).collect(),
    })
}

/// A payout batch without its lines.
pub fn batch_summary(batch: &BatchSummary) -> proto::PayoutBatch {
    let state = if batch.confirmed_at.is_some() {
        PayoutState::Confirmed
    } else {
        PayoutState::Open
    };
    proto::PayoutBatch {
        name: batch.id.name(),
        state: state.into(),
        total: some(batch.total),
        count: batch.count,
        as_of_time: Some(convert::to_timestamp(batch.as_of)),
        file_sha256: hex::encode(batch.sha256),
        create_time: Some(convert::to_timestamp(batch.created_at)),
        confirm_time: batch.confirmed_at.map(convert::to_timestamp),
        lines: Vec::new(),
        accounts: match batch.accounts {
            None => PayoutAccounts::Unspecified.into(),
            Some(AccountRule::Any) => PayoutAccounts::Any.into(),
            Some(AccountRule::Sepa) => PayoutAccounts::Sepa.into(),
        },
        left_out: Vec::new(),
    }
}

pub fn left_out(one: &LeftOut) -> proto::LeftOutDriver {
    let reason = match one.reason {
        LeftOutReason::NoAccount => WireLeftOutReason::NoAccount,
        LeftOutReason::NotSepa => WireLeftOutReason::NotSepa,
        LeftOutReason::AccountChanged => WireLeftOutReason::AccountChanged,
        LeftOutReason::PayerAddressMissing => WireLeftOutReason::PayerAddressMissing,
    };
    proto::LeftOutDriver {
        driver: one.driver.name(),
        amount: some(one.amount),
        reason: reason.into(),
    }
}

/// A driver's bank account, without most of its number.
pub fn account(saved: &SavedAccount) -> proto::PayoutAccount {
    let account = &saved.account;
    let has_iban = matches!(account.number, AccountNumber::Iban { .. });
    let sepa_holder = account.latin_holder().ok().filter(|_| has_iban);
    proto::PayoutAccount {
        holder: account.holder.clone(),
        number_end: account.number_end().to_owned(),
        has_iban,
        country: account.country().to_owned(),
        change_time: Some(convert::to_timestamp(saved.changed_at)),
        changed_by: saved.changed_by.clone(),
        sepa_holder: sepa_holder.unwrap_or_default(),
    }
}

pub fn driver_payment(payment: DriverPayment) -> proto::DriverPayment {
    proto::DriverPayment {
        name: format!("driverPayments/{}", payment.id),
        driver: payment.driver.name(),
        amount: some(payment.amount),
        note: payment.note,
        operator: payment.operator.name(),
        create_time: Some(convert::to_timestamp(payment.created_at)),
    }
}

pub fn line(batch: &Batch, line: &Line) -> proto::PayoutLine {
    let (state, failure) = match &line.state {
        LineState::Pending => (PayoutLineState::Pending, ""),
        LineState::Paid => (PayoutLineState::Paid, ""),
        LineState::Failed { reason } => (PayoutLineState::Failed, reason.as_str()),
    };
    proto::PayoutLine {
        number: line.number,
        driver: line.driver.name(),
        amount: some(line.amount),
        state: state.into(),
        failure: failure.to_owned(),
        account: line.account.as_ref().map(account),
        reference: batch.reference(line),
    }
}

/// A driver's statement; `None` if it has too many lines.
pub fn statement(statement: Statement) -> Option<proto::DriverStatement> {
    let lines = statement.lines?;
    Some(proto::DriverStatement {
        opening: some(statement.opening),
        closing: some(statement.closing),
        lines: lines.iter().map(statement_line).collect(),
    })
}

pub fn statement_line(line: &StatementLine) -> proto::StatementLine {
    let (trip, payout) = match line.about {
        StatementSubject::Trip(trip) => (trip.name(), String::new()),
        StatementSubject::Payout(payout) => (String::new(), payout.name()),
        StatementSubject::Other => (String::new(), String::new()),
    };
    proto::StatementLine {
        post_time: Some(convert::to_timestamp(line.at)),
        kind: kind(line.code).into(),
        amount: some(line.amount),
        balance: some(line.balance),
        trip,
        payout,
    }
}

/// The codes that a driver's statement shows with a kind of their own.
const KINDS: [(TransferPurpose, StatementKind); 8] = [
    (TransferPurpose::DriverShare, StatementKind::Earning),
    (TransferPurpose::CashCollected, StatementKind::Cash),
    (TransferPurpose::Tip, StatementKind::Tip),
    (TransferPurpose::Compensation, StatementKind::Compensation),
    (TransferPurpose::Refund, StatementKind::Clawback),
    (TransferPurpose::RefundReversal, StatementKind::Clawback),
    (TransferPurpose::Payout, StatementKind::Payout),
    (TransferPurpose::CashCommission, StatementKind::Payment),
];

pub fn kind(code: TransferPurpose) -> StatementKind {
    let own = KINDS.iter().find(|(known, _)| *known == code);
    own.map_or(StatementKind::Adjustment, |(_, kind)| *kind)
}
