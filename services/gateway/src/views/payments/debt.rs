//! The views of payments with which riders paid debts, for operators.

use hexcab_proto::{
    convert::EnumText as _,
    payment::v1::{self as payment, AnswerState},
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::{
    api::text::{EnumName, non_empty},
    views::{MoneyView, instant, money::DisputeView, resource_id},
};

/// A payment with which a rider paid debts.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct DebtPaymentView {
    /// The id of the payment.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The amount.
    pub amount: Option<MoneyView>,
    /// The processor's id of the payment.
    #[schemars(example = &"pi_3P5ktx")]
    pub processor_id: String,
    /// When the rider paid, in the machine's time.
    pub paid_at: Option<Timestamp>,
    /// The refunds, oldest first.
    pub refunds: Vec<DebtRefundView>,
    /// Disputes that the rider opened at their bank, oldest first.
    pub disputes: Vec<DisputeView>,
}

/// A refund of such a payment. The platform bears it.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct DebtRefundView {
    /// The id of the refund.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The amount.
    pub amount: Option<MoneyView>,
    /// The state.
    #[schemars(with = "EnumName<AnswerState>")]
    pub state: &'static str,
    /// The reason for the refund.
    #[schemars(example = &"the waiting time was our fault")]
    pub reason: String,
    /// The processor's code for a refund that it declined.
    #[schemars(example = &"charge_already_refunded")]
    pub failure_code: Option<String>,
    /// When the refund was created.
    pub created_at: Option<Timestamp>,
}

impl From<payment::DebtPayment> for DebtPaymentView {
    fn from(paid: payment::DebtPayment) -> Self {
        Self {
            id: resource_id(&paid.name),
            amount: paid.amount.map(Into::into),
            processor_id: paid.processor_id,
            paid_at: instant(paid.pay_time),
            refunds: paid.refunds.into_iter().map(Into::into).collect(),
            disputes: paid.disputes.into_iter().map(Into::into).collect(),
        }
    }
}

impl From<payment::DebtRefund> for DebtRefundView {
    fn from(refund: payment::DebtRefund) -> Self {
        Self {
            id: resource_id(&refund.name),
            state: refund.state().text(),
            amount: refund.amount.map(Into::into),
            reason: refund.reason,
            failure_code: non_empty(refund.failure_code),
            created_at: instant(refund.create_time),
        }
    }
}
