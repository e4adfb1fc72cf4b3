//! The views of payments, statements and payouts.

use hexcab_proto::{
    common::v1::Money,
    convert::EnumText as _,
    payment::v1::{
        self as payment, AnswerState, ChargeKind, DisputeState, IntentState, LeftOutReason,
        PaymentMethod, PayoutLineState, PayoutState, StatementKind,
    },
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{
    MoneyView, instant, optional_resource_id,
    payments::{card::CardView, payout::PayoutAccountView},
    resource_id,
};
use crate::api::text::{EnumName, Label, non_empty};

/// An amount in a request.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AmountParam {
    /// The amount in the currency's minor unit.
    #[schemars(example = 200)]
    pub(crate) amount_minor: i64,
    /// The ISO 4217 code.
    #[schemars(example = &"USD")]
    pub(crate) currency: Label,
}

impl From<AmountParam> for Money {
    fn from(amount: AmountParam) -> Self {
        Self {
            amount_minor: amount.amount_minor,
            currency_code: amount.currency.into(),
        }
    }
}

/// The decline codes that riders see. Stripe demands that lost and stolen cards, and cards with a
/// suspicion of fraud, look like any other declined card.
const SHOWN_DECLINE_CODES: [&str; 13] = [
    "amount_too_small",
    "authentication_required",
    "canceled",
    CARD_DECLINED,
    "card_not_supported",
    "card_unavailable",
    "currency_not_supported",
    "expired_card",
    "insufficient_funds",
    "no_card",
    "not_confirmed",
    "payment_intent_authentication_failure",
    "processing_error",
];
/// What riders see instead of any other decline code.
const CARD_DECLINED: &str = "card_declined";

/// The payment of a trip.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct IntentView {
    /// The state.
    #[schemars(with = "EnumName<IntentState>")]
    pub state: &'static str,
    /// How the rider pays.
    #[schemars(with = "EnumName<PaymentMethod>")]
    pub method: &'static str,
    /// The rider's card that pays. It is null for rides that are paid in the car, and for riders
    /// without a card.
    pub card: Option<CardView>,
    /// The amount on hold now, or the last held amount.
    pub held: Option<MoneyView>,
    /// The amount captured from the hold.
    pub captured: Option<MoneyView>,
    /// The final price of the trip.
    pub charge: Option<MoneyView>,
    /// The part of the price that could not be collected.
    pub owed: Option<MoneyView>,
    /// The sum of the refunds.
    pub refunded: Option<MoneyView>,
    /// The processor's code for a declined payment.
    #[schemars(example = &"insufficient_funds")]
    pub decline_code: Option<String>,
    /// Set while the rider must confirm the payment or a tip. Only the rider sees it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub confirm: Option<ConfirmView>,
    /// Charges in addition to the hold.
    pub charges: Vec<ChargeView>,
    /// The refunds.
    pub refunds: Vec<RefundView>,
    /// Disputes that the rider opened at their bank. Only operators see them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub disputes: Vec<DisputeView>,
}

/// A payment that the rider must confirm with the bank of the card (3-D Secure).
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct ConfirmView {
    /// The address of the page on which the rider confirms it.
    #[schemars(example = &"https://hooks.stripe.com/3d_secure_2/hosted?payment_intent=pi_1")]
    pub url: String,
    /// When it is too late, in the machine's time. The trip is then cancelled, or the tip declined.
    pub expires_at: Option<Timestamp>,
}

/// A charge in addition to the hold.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct ChargeView {
    /// The id of the charge.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// REST is the part of the price above the hold.
    #[schemars(with = "EnumName<ChargeKind>")]
    pub kind: &'static str,
    /// The amount.
    pub amount: Option<MoneyView>,
    /// The state.
    #[schemars(with = "EnumName<AnswerState>")]
    pub state: &'static str,
    /// The processor's code for a declined charge.
    #[schemars(example = &"insufficient_funds")]
    pub decline_code: Option<String>,
    /// When the charge was created.
    pub created_at: Option<Timestamp>,
}

/// A refund.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct RefundView {
    /// The id of the refund.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The amount.
    pub amount: Option<MoneyView>,
    /// The state.
    #[schemars(with = "EnumName<AnswerState>")]
    pub state: &'static str,
    /// The reason for the refund.
    #[schemars(example = &"the driver took a detour")]
    pub reason: String,
    /// The part that the driver bears. Only operators see it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub driver_part: Option<MoneyView>,
    /// When the refund was created.
    pub created_at: Option<Timestamp>,
}

/// A payment that the rider disputed at their bank.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct DisputeView {
    /// The processor's id of the dispute.
    #[schemars(example = &"dp_1PgafT")]
    pub id: String,
    /// The disputed amount.
    pub amount: Option<MoneyView>,
    /// The state.
    #[schemars(with = "EnumName<DisputeState>")]
    pub state: &'static str,
    /// The processor's reason for the dispute.
    #[schemars(example = &"fraudulent")]
    pub reason: String,
    /// Until when you can send evidence to the processor, in the machine's time. Null if it expects
    /// none.
    pub respond_by: Option<Timestamp>,
}

/// The statement of a driver in one currency.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct StatementView {
    /// The amount owed to the driver at the start of the period.
    pub opening: Option<MoneyView>,
    /// The amount owed to the driver at the end of the period.
    pub closing: Option<MoneyView>,
    /// The entries, oldest first.
    pub lines: Vec<StatementLineView>,
}

/// An entry of a driver's statement.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct StatementLineView {
    /// When it was posted.
    pub at: Option<Timestamp>,
    /// What it is for.
    #[schemars(with = "EnumName<StatementKind>")]
    pub kind: &'static str,
    /// The change to the balance.
    pub amount: Option<MoneyView>,
    /// The amount owed to the driver after this entry.
    pub balance: Option<MoneyView>,
    /// The trip that the entry is about.
    #[schemars(with = "Option<Uuid>")]
    pub trip: Option<String>,
    /// The payout batch that the entry is part of.
    #[schemars(with = "Option<Uuid>")]
    pub payout: Option<String>,
}

/// The balance of a ledger account.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct BalanceView {
    /// The account, such as `processor` or `drivers/{uuid}`.
    #[schemars(example = &"processor")]
    pub account: String,
    /// Posted credits minus posted debits.
    pub posted: Option<MoneyView>,
    /// Pending credits minus pending debits.
    pub pending: Option<MoneyView>,
}

/// A payout batch for drivers.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct PayoutView {
    /// The id of the batch.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The state.
    #[schemars(with = "EnumName<PayoutState>")]
    pub state: &'static str,
    /// The sum of all lines.
    pub total: Option<MoneyView>,
    /// The number of lines.
    #[schemars(example = 214)]
    pub count: i32,
    /// The batch pays what was owed at this time.
    pub as_of: Option<Timestamp>,
    /// SHA-256 of the bank file, hexadecimal.
    #[schemars(example = &"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    pub file_sha256: String,
    /// One line per driver. Absent in a list of batches.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lines: Vec<PayoutLineView>,
    /// Drivers who are owed money, but whose account the batch cannot pay. Only in a batch that
    /// pays to accounts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<LeftOutView>,
}

/// A driver who is owed money and is not in the batch.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct LeftOutView {
    /// The id of the driver.
    #[schemars(with = "Uuid")]
    pub driver: String,
    /// What the driver is owed.
    pub amount: Option<MoneyView>,
    /// Why the batch does not pay them.
    #[schemars(with = "EnumName<LeftOutReason>")]
    pub reason: &'static str,
}

/// The payout of one driver.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct PayoutLineView {
    /// The line number, from 1.
    #[schemars(example = 1)]
    pub number: i32,
    /// The id of the driver.
    #[schemars(with = "Uuid")]
    pub driver: String,
    /// The amount.
    pub amount: Option<MoneyView>,
    /// The state.
    #[schemars(with = "EnumName<PayoutLineState>")]
    pub state: &'static str,
    /// The bank's reason for a failed payout.
    #[schemars(example = &"the account is closed")]
    pub failure: Option<String>,
    /// The reference of the payment (EndToEndId), which the bank's reports repeat.
    pub reference: String,
    /// The account that is paid. Only in a batch that pays to accounts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account: Option<PayoutAccountView>,
}

impl IntentView {
    /// The view for the rider: with the page for a confirmation, and without disputes, the driver's
    /// part of refunds, and the reasons of the bank that riders must not know.
    pub fn for_rider(intent: payment::Intent) -> Self {
        let confirm = intent.confirmation.clone().map(Into::into);
        let mut view = Self::from(intent);
        view.confirm = confirm;
        view.disputes.clear();
        let of_charges = view
            .charges
            .iter_mut()
            .map(|charge| &mut charge.decline_code);
        for code in of_charges.chain([&mut view.decline_code]).flatten() {
            if !SHOWN_DECLINE_CODES.contains(&code.as_str()) {
                *code = CARD_DECLINED.to_owned();
            }
        }
        for refund in &mut view.refunds {
            refund.driver_part = None;
        }
        view
    }
}

impl From<payment::Intent> for IntentView {
    fn from(intent: payment::Intent) -> Self {
        Self {
            state: intent.state().text(),
            method: intent.method().text(),
            card: intent.card.map(Into::into),
            held: intent.held.map(Into::into),
            captured: intent.captured.map(Into::into),
            charge: intent.charge.map(Into::into),
            owed: intent.owed.map(Into::into),
            refunded: intent.refunded.map(Into::into),
            decline_code: non_empty(intent.decline_code),
            confirm: None,
            charges: intent.charges.into_iter().map(Into::into).collect(),
            refunds: intent.refunds.into_iter().map(Into::into).collect(),
            disputes: intent.disputes.into_iter().map(Into::into).collect(),
        }
    }
}

impl From<payment::Confirmation> for ConfirmView {
    fn from(confirmation: payment::Confirmation) -> Self {
        Self {
            url: confirmation.url,
            expires_at: instant(confirmation.expire_time),
        }
    }
}

impl From<payment::Charge> for ChargeView {
    fn from(charge: payment::Charge) -> Self {
        Self {
            id: resource_id(&charge.name),
            kind: charge.kind().text(),
            state: charge.state().text(),
            amount: charge.amount.map(Into::into),
            decline_code: non_empty(charge.decline_code),
            created_at: instant(charge.create_time),
        }
    }
}

impl From<payment::Refund> for RefundView {
    fn from(refund: payment::Refund) -> Self {
        Self {
            id: resource_id(&refund.name),
            state: refund.state().text(),
            amount: refund.amount.map(Into::into),
            reason: refund.reason,
            driver_part: refund.driver_part.map(Into::into),
            created_at: instant(refund.create_time),
        }
    }
}

impl From<payment::Dispute> for DisputeView {
    fn from(dispute: payment::Dispute) -> Self {
        Self {
            state: dispute.state().text(),
            id: dispute.name,
            amount: dispute.amount.map(Into::into),
            reason: dispute.reason,
            respond_by: instant(dispute.respond_time),
        }
    }
}

impl From<payment::DriverStatement> for StatementView {
    fn from(statement: payment::DriverStatement) -> Self {
        Self {
            opening: statement.opening.map(Into::into),
            closing: statement.closing.map(Into::into),
            lines: statement.lines.into_iter().map(Into::into).collect(),
        }
    }
}

impl From<payment::StatementLine> for StatementLineView {
    fn from(line: payment::StatementLine) -> Self {
        Self {
            at: instant(line.post_time),
            kind: line.kind().text(),
            amount: line.amount.map(Into::into),
            balance: line.balance.map(Into::into),
            trip: optional_resource_id(&line.trip),
            payout: optional_resource_id(&line.payout),
        }
    }
}

impl From<payment::AccountBalance> for BalanceView {
    fn from(balance: payment::AccountBalance) -> Self {
        Self {
            account: balance.account,
            posted: balance.posted.map(Into::into),
            pending: balance.pending.map(Into::into),
        }
    }
}

impl From<payment::PayoutBatch> for PayoutView {
    fn from(batch: payment::PayoutBatch) -> Self {
        Self {
            id: resource_id(&batch.name),
            state: batch.state().text(),
            total: batch.total.map(Into::into),
            count: batch.count,
            as_of: instant(batch.as_of_time),
            file_sha256: batch.file_sha256,
            lines: batch.lines.into_iter().map(Into::into).collect(),
            left_out: batch.left_out.into_iter().map(Into::into).collect(),
        }
    }
}

impl From<payment::LeftOutDriver> for LeftOutView {
    fn from(driver: payment::LeftOutDriver) -> Self {
        Self {
            reason: driver.reason().text(),
            driver: resource_id(&driver.driver),
            amount: driver.amount.map(Into::into),
        }
    }
}

impl From<payment::PayoutLine> for PayoutLineView {
    fn from(line: payment::PayoutLine) -> Self {
        Self {
            number: line.number,
            driver: resource_id(&line.driver),
            state: line.state().text(),
            amount: line.amount.map(Into::into),
            failure: non_empty(line.failure),
            reference: line.reference,
            account: line.account.map(Into::into),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn riders_do_not_learn_that_a_card_was_reported_as_stolen() {
        for (code, shown) in [
            ("insufficient_funds", "insufficient_funds"),
            ("not_confirmed", "not_confirmed"),
            ("stolen_card", CARD_DECLINED),
            ("lost_card", CARD_DECLINED),
            ("fraudulent", CARD_DECLINED),
            ("a_new_code", CARD_DECLINED),
        ] {
            let intent = payment::Intent {
                decline_code: code.to_owned(),
                charges: vec![payment::Charge {
                    decline_code: code.to_owned(),
                    ..payment::Charge::default()
                }],
                ..payment::Intent::default()
            };
            let for_operators = IntentView::from(intent.clone());
            assert_eq!(for_operators.decline_code.as_deref(), Some(code));
            let view = IntentView::for_rider(intent);
            assert_eq!(view.decline_code.as_deref(), Some(shown));
            assert_eq!(view.charges[0].decline_code.as_deref(), Some(shown));
        }
    }
}
