//! Converts the domain's types to responses.

use std::collections::BTreeMap;

use hexcab_ledger::{Account, Balance, TransferPurpose};
use hexcab_proto::{
    convert,
    payment::v1::{
        self as proto, AnswerState as WireAnswer, ChargeKind, DisputeState as WireDispute,
        IntentState, LeftOutReason as WireLeftOutReason, PaymentMethod, PayoutAccounts,
        PayoutLineState, PayoutState, StatementKind,
    },
};
use hexcab_types::{Currency, Money, MoneyError};
use tonic::Status;

use crate::{
    database::StoreError,
    domain::{
        AdditionalCharge, AdditionalChargeKind, AnswerState, FinalAnswer, Intent, Method, Refund,
        State,
        dispute::{Dispute, DisputeState},
        driver_payment::DriverPayment,
        payout::{AccountRule, Batch, BatchSummary, LeftOut, LeftOutReason, Line, LineState},
        payout_account::{AccountNumber, SavedAccount},
        refund::RefundSource,
    },
    fields::some,
    store::{Confirmation, IntentDetails, Statement, StatementLine, StatementSubject},
};

/// An intent with its charges, refunds and disputes.
pub fn whole(intent: Intent, details: &IntentDetails) -> proto::Intent {
    proto::Intent {
        charges: details.additional_charges.iter().map(charge).collect(),
        refunds: details.refunds.iter().map(refund).collect(),
        disputes: details.disputes.iter().map(dispute).collect(),
        confirmation: details.confirmation.as_ref().map(confirmation),
        ..intent.into()
    }
}

impl From<Intent> for proto::Intent {
    fn from(intent: Intent) -> Self {
        let zero = Money::zero(intent.amount.currency);
        let taken = intent.state.taken();
        let hold = intent.state.hold();
        let code = match &intent.state {
            State::Declined { code, .. } | State::CaptureFailed { code, .. } => code.clone(),
            State::RequiresHold
            | State::Held(_)
            | State::Captured { .. }
            | State::Voided { .. }
            | State::Unknown(_)
            | State::AwaitsPaymentInCar
            | State::PaidInCar
            | State::Owed { .. }
            | State::AwaitsBilling
            | State::Billed => String::new(),
        };
        Self {
            name: intent.id.name(),
            trip: intent.trip.name(),
            rider: intent.rider.name(),
            state: state(&intent.state, intent.method).into(),
            held: some(hold.map_or(intent.amount, |hold| hold.amount)),
            captured: some(taken.map_or(zero, |taken| taken.captured)),
            processor_id: hold.map(|hold| hold.id.0.clone()).unwrap_or_default(),
            decline_code: code,
            create_time: Some(convert::to_timestamp(intent.created_at)),
            update_time: Some(convert::to_timestamp(intent.updated_at)),
            method: PaymentMethod::from(intent.method).into(),
            charge: intent.ending.map(|ending| ending.charge.amount.into()),
            owed: some(intent.state.owed().unwrap_or(zero)),
            refunded: some(taken.map_or(zero, |taken| taken.refunded)),
            charges: Vec::new(),
            refunds: Vec::new(),
            disputes: Vec::new(),
            confirmation: None,
            card: None,
        }
    }
}

fn state(state: &State, method: Method) -> IntentState {
    match state {
        State::RequiresHold => IntentState::RequiresHold,
        State::Held(_) => IntentState::Held,
        State::Captured { taken, .. } if taken.refunded.minor == 0 => IntentState::Captured,
        State::Captured { taken, .. } => {
            if taken.refunded.minor < taken.captured.minor + taken.remainder.minor {
                IntentState::PartlyRefunded
            } else {
                IntentState::Refunded
            }
        }
        State::CaptureFailed { .. } => IntentState::CaptureFailed,
        State::Voided { .. } => IntentState::Voided,
        State::Declined { .. } => IntentState::Declined,
        State::Unknown(_) => IntentState::Unknown,
        State::AwaitsPaymentInCar if method == Method::Terminal => IntentState::AwaitsTerminal,
        State::AwaitsPaymentInCar => IntentState::AwaitsCash,
        State::PaidInCar if method == Method::Terminal => IntentState::TerminalCollected,
        State::PaidInCar => IntentState::CashCollected,
        State::Owed { .. } => IntentState::Owed,
        State::AwaitsBilling => IntentState::AwaitsBilling,
        State::Billed => IntentState::Billed,
    }
}

impl From<Method> for PaymentMethod {
    fn from(method: Method) -> Self {
        match method {
            Method::Card => Self::Card,
            Method::Cash => Self::Cash,
            Method::Terminal => Self::Terminal,
            Method::Account => Self::Account,
        }
    }
}

/// The state, the processor's id and the decline code.
fn answer(answer: &AnswerState) -> (i32, String, String) {
    let (state, id, code) = match answer {
        AnswerState::Awaited => (WireAnswer::Awaited, "", ""),
        AnswerState::Unknown => (WireAnswer::Unknown, "", ""),
        AnswerState::Final(FinalAnswer::Done { processor_id }) => {
            (WireAnswer::Done, processor_id.0.as_str(), "")
        }
        AnswerState::Final(FinalAnswer::Refused { code }) => {
            (WireAnswer::Refused, "", code.as_str())
        }
    };
    (state.into(), id.to_owned(), code.to_owned())
}

pub fn charge(additional_charge: &AdditionalCharge) -> proto::Charge {
    let (state, processor_id, decline_code) = answer(&additional_charge.answer);
    let kind = match additional_charge.kind {
        AdditionalChargeKind::Remainder => ChargeKind::Rest,
        AdditionalChargeKind::Tip { .. } => ChargeKind::Tip,
    };
    proto::Charge {
        name: additional_charge.id.name(),
        kind: kind.into(),
        amount: some(additional_charge.amount),
        state,
        processor_id,
        decline_code,
        create_time: Some(convert::to_timestamp(additional_charge.created_at)),
    }
}

pub fn refund(refund: &Refund) -> proto::Refund {
    let (state, processor_id, failure_code) = answer(&refund.answer);
    proto::Refund {
        name: refund.id.name(),
        amount: some(refund.amount),
        driver_part: some(refund.driver_part),
        tax_part: some(refund.tax_part),
        platform_part: refund.platform_part().ok().map(Money::into),
        state,
        reason: refund.reason.clone(),
        operator: refund.operator.name(),
        of_charge: match &refund.source {
            RefundSource::Capture => String::new(),
            RefundSource::Remainder { charge, .. } => charge.name(),
        },
        processor_id,
        failure_code,
        create_time: Some(convert::to_timestamp(refund.created_at)),
    }
}

fn confirmation(confirmation: &Confirmation) -> proto::Confirmation {
    proto::Confirmation {
        url: confirmation.url.clone(),
        expire_time: Some(convert::to_timestamp(confirmation.expires_at)),
    }
}

pub fn dispute(dispute: &Dispute) -> proto::Dispute {
    let state = match dispute.state {
        DisputeState::Open => WireDispute::Open,
        DisputeState::Won => WireDispute::Won,
        DisputeState::Lost => WireDispute::Lost,
    };
    proto::Dispute {
        name: dispute.id.clone(),
        amount: some(dispute.amount),
        state: state.into(),
        reason: dispute.reason.clone(),
        processor_id: dispute.payment.0.clone(),
        open_time: Some(convert::to_timestamp(dispute.opened_at)),
        close_time: dispute.closed_at.map(convert::to_timestamp),
        respond_time: dispute.respond_by.map(convert::to_timestamp),
    }
}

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

fn left_out(one: &LeftOut) -> proto::LeftOutDriver {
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

fn line(batch: &Batch, line: &Line) -> proto::PayoutLine {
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

fn statement_line(line: &StatementLine) -> proto::StatementLine {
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

fn kind(code: TransferPurpose) -> StatementKind {
    let own = KINDS.iter().find(|(known, _)| *known == code);
    own.map_or(StatementKind::Adjustment, |(_, kind)| *kind)
}
