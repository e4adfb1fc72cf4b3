//! Converts the domain's types to responses.

use hexcab_proto::{
    convert,
    payment::v1::{
        self as proto, AnswerState as WireAnswer, ChargeKind, DisputeState as WireDispute,
        IntentState, PaymentMethod,
    },
};
use hexcab_types::Money;

use crate::{
    intents::{
        domain::{
            AdditionalCharge, AdditionalChargeKind, AnswerState, FinalAnswer, Intent, Method,
            Refund, State,
            dispute::{Dispute, DisputeState},
            refund::RefundSource,
        },
        store::{Confirmation, IntentDetails},
    },
    wire::fields::some,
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
            corrections: Vec::new(),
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
