//! The JSON objects of Stripe's API, and their conversion to the types of [`super`].
//!
//! Invariant: an unknown value becomes a failure or [`PaymentStatus::Open`]; it is never
//! interpreted.

use std::collections::HashMap;

use hexcab_stripe::card;
use hexcab_types::{Currency, Money, Timestamp, TripId};
use serde::Deserialize;

use super::{
    Dispute as DisputeOf, DisputeStatus, Failure, Label, Page, Payment, PaymentStatus,
    Refund as RefundOf, RefundStatus,
    balance_change::{BalanceChange, Cause},
    checkout::{EnteredCard, Session, SessionState},
};
use crate::intents::domain::{ProcessorId, Purpose};

/// The error code for a payment that asks for a feature which the account does not have.
pub const INVALID_PARAMETER: &str = "payment_intent_invalid_parameter";

type Metadata = HashMap<String, String>;

#[derive(Debug, Deserialize)]
pub struct PaymentIntent {
    id: String,
    status: String,
    amount: i64,
    currency: String,
    created: i64,
    #[serde(default)]
    amount_received: i64,
    #[serde(default)]
    metadata: Metadata,
    last_payment_error: Option<ApiError>,
    next_action: Option<NextAction>,
}

#[derive(Debug, Deserialize)]
struct NextAction {
    redirect_to_url: Option<RedirectToUrl>,
}

#[derive(Debug, Deserialize)]
struct RedirectToUrl {
    url: Option<String>,
}

#[derive(Debug, Deserialize)]
pub struct CheckoutSession {
    id: String,
    url: Option<String>,
    status: Option<String>,
    payment_status: Option<String>,
    amount_total: Option<i64>,
    currency: Option<String>,
    payment_intent: Option<Expandable<Id>>,
    setup_intent: Option<Expandable<SetupIntent>>,
}

#[derive(Debug, Deserialize)]
pub struct SetupIntent {
    payment_method: Option<Expandable<PaymentMethod>>,
}

#[derive(Debug, Deserialize)]
pub struct PaymentMethod {
    id: String,
    card: Option<Card>,
}

#[derive(Debug, Deserialize)]
struct Card {
    brand: String,
    last4: String,
    exp_month: i16,
    exp_year: i16,
}

#[derive(Debug, Deserialize)]
pub struct Refund {
    id: String,
    amount: i64,
    currency: String,
    created: i64,
    status: Option<String>,
    failure_reason: Option<String>,
    payment_intent: Option<Expandable<Id>>,
    metadata: Option<Metadata>,
}

#[derive(Debug, Deserialize)]
pub struct Dispute {
    id: String,
    amount: i64,
    currency: String,
    created: i64,
    status: String,
    reason: String,
    payment_intent: Option<Expandable<Id>>,
    #[serde(default)]
    balance_transactions: Vec<DisputedAmount>,
    evidence_details: Option<EvidenceDetails>,
}

#[derive(Debug, Deserialize)]
struct EvidenceDetails {
    due_by: Option<i64>,
}

/// How a dispute has changed our balance at Stripe. It is negative if money was taken from us.
#[derive(Debug, Deserialize)]
struct DisputedAmount {
    amount: i64,
}

#[derive(Debug, Deserialize)]
pub struct BalanceTransaction {
    id: String,
    amount: i64,
    fee: i64,
    currency: String,
    reporting_category: String,
}

/// A reference to an object: its id, or with `expand[]` the object itself.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
pub enum Expandable<T> {
    Id(String),
    Object(Box<T>),
}

/// An object of which only the id is read.
#[derive(Debug, Deserialize)]
pub struct Id {
    pub id: String,
}

#[derive(Debug, Deserialize)]
pub struct List<W> {
    /// The objects, newest first.
    pub data: Vec<W>,
    #[serde(default)]
    has_more: bool,
}

pub trait Listed<T> {
    /// The object's id, from which the next page begins.
    fn id(&self) -> &str;
    /// Converts the object; `None` if its currency is unknown, or if it is of no concern.
    fn item(self) -> Option<T>;
}

#[derive(Debug, Deserialize)]
pub struct TripPayment(PaymentIntent);

impl Listed<(TripId, Payment)> for TripPayment {
    fn id(&self) -> &str {
        &self.0.id
    }

    fn item(self) -> Option<(TripId, Payment)> {
        Some((self.0.metadata.get("trip")?.parse().ok()?, self.0.item()?))
    }
}

#[derive(Debug, Deserialize)]
pub struct ErrorBody {
    pub error: ApiError,
}

#[derive(Debug, Deserialize)]
pub struct ApiError {
    code: Option<String>,
    decline_code: Option<String>,
    message: Option<String>,
    /// The payment that the request was about.
    pub payment_intent: Option<Id>,
}

impl ApiError {
    pub fn code(&self) -> String {
        let code = self.decline_code.as_ref().or(self.code.as_ref());
        code.map_or_else(|| "card_declined".to_owned(), Clone::clone)
    }

    /// Whether the amount is below the minimum charge.
    pub fn is_too_small(&self) -> bool {
        self.code.as_deref() == Some(card::TOO_SMALL)
    }

    /// The code and the message, for logs.
    pub fn describe(&self) -> String {
        let code = self.code.as_deref().unwrap_or("-");
        let message = self.message.as_deref().unwrap_or("-");
        format!("{code}: {message}")
    }
}

impl PaymentIntent {
    /// Whether a request that Stripe rejected as invalid has left this payment behind. It has the
    /// status of a declined payment, but no bank was asked.
    fn is_from_rejected_request(&self) -> bool {
        let error = self.last_payment_error.as_ref();
        self.status == "requires_payment_method"
            && error.is_none_or(|error| error.code.as_deref() == Some(INVALID_PARAMETER))
    }

    fn confirm_url(&self) -> Option<&String> {
        self.next_action
            .as_ref()?
            .redirect_to_url
            .as_ref()?
            .url
            .as_ref()
    }

    fn status(&self, currency: Currency) -> PaymentStatus {
        match self.status.as_str() {
            "requires_capture" => PaymentStatus::Held,
            "succeeded" => PaymentStatus::Captured {
                amount_minor: card::from_api(self.amount_received, currency),
            },
            "canceled" => PaymentStatus::Canceled,
            "requires_payment_method" => PaymentStatus::Declined {
                code: self
                    .last_payment_error
                    .as_ref()
                    .map_or_else(|| "card_declined".to_owned(), ApiError::code),
            },
            status => PaymentStatus::Open {
                status: status.to_owned(),
                confirm_url: self.confirm_url().cloned(),
            },
        }
    }
}

impl TryFrom<PaymentIntent> for Payment {
    type Error = Failure;
    fn try_from(body: PaymentIntent) -> Result<Self, Failure> {
        let amount = money(body.amount, &body.currency)?;
        Ok(Self {
            status: body.status(amount.currency),
            amount,
            label: label(&body.metadata),
            created_at: time(body.created)?,
            id: ProcessorId(body.id),
        })
    }
}

impl TryFrom<Refund> for RefundOf {
    type Error = Failure;
    fn try_from(body: Refund) -> Result<Self, Failure> {
        let status = match body.status.as_deref() {
            Some("succeeded") => RefundStatus::Succeeded,
            Some(ended @ ("failed" | "canceled")) => RefundStatus::Failed {
                reason: body.failure_reason.unwrap_or_else(|| ended.to_owned()),
            },
            // `pending`, `requires_action` and unknown states: the refund is in progress.
            Some(_) | None => RefundStatus::Pending,
        };
        Ok(Self {
            id: body.id,
            payment: body.payment_intent.map(ProcessorId::from),
            amount: money(body.amount, &body.currency)?,
            status,
            label: body.metadata.as_ref().and_then(label),
            created_at: time(body.created)?,
        })
    }
}

impl TryFrom<Dispute> for DisputeOf {
    type Error = Failure;
    fn try_from(body: Dispute) -> Result<Self, Failure> {
        let details = body.evidence_details.as_ref();
        let due_by = details
            .and_then(|details| details.due_by)
            .filter(|_| matches!(&*body.status, "needs_response" | "appeal_needs_response"));
        let status = match body.status.as_str() {
            "won" => DisputeStatus::Won,
            "lost" => DisputeStatus::Lost,
            // During an appeal the bank has the money, and its decision is not final.
            "needs_response" | "under_review" | "appeal_needs_response" | "appeal_under_review" => {
                DisputeStatus::Open
            }
            // Stripe's rules can accept a dispute before it is raised. It is `prevented` then, and
            // its money can be taken all the same.
            status if status.starts_with("warning_") || status == "prevented" => {
                let balance: i64 = body
                    .balance_transactions
                    .iter()
                    .map(|change| change.amount)
                    .sum();
                if balance < 0 {
                    DisputeStatus::Lost
                } else {
                    DisputeStatus::Inquiry
                }
            }
            status => {
                let why = format!("dispute {} has the unknown status {status:?}", body.id);
                return Err(Failure::Rejected(why));
            }
        };
        Ok(Self {
            id: body.id,
            payment: body.payment_intent.map(ProcessorId::from),
            amount: money(body.amount, &body.currency)?,
            status,
            reason: body.reason,
            respond_by: due_by.map(time).transpose()?,
            created_at: time(body.created)?,
        })
    }
}

impl TryFrom<BalanceTransaction> for BalanceChange {
    type Error = Failure;
    fn try_from(body: BalanceTransaction) -> Result<Self, Failure> {
        // The field `type` says `adjustment` for disputes, failed refunds and some fees alike.
        let cause = match body.reporting_category.as_str() {
            "charge"
            | "charge_failure"
            | "partial_capture_reversal"
            | "refund"
            | "refund_failure" => Cause::Payment,
            "dispute" | "dispute_reversal" => Cause::Dispute,
            "fee" | "network_cost" | "tax" => Cause::Fee,
            "payout" | "payout_reversal" => Cause::Payout,
            _ => Cause::Other {
                category: body.reporting_category,
            },
        };
        Ok(Self {
            id: body.id,
            cause,
            amount: money(body.amount, &body.currency)?,
            fee: money(body.fee, &body.currency)?,
        })
    }
}

impl CheckoutSession {
    /// Returns `None` if the fields have an unknown value or do not fit together.
    fn state(self) -> Option<SessionState> {
        match self.status.as_deref()? {
            "open" => Some(SessionState::Open { url: self.url? }),
            "expired" => Some(SessionState::Expired),
            "complete" => match (self.setup_intent, self.payment_intent) {
                (Some(setup), _) => entered_card(setup).map(SessionState::CardSaved),
                (None, Some(payment)) if self.payment_status.as_deref() == Some("paid") => {
                    Some(SessionState::Paid {
                        payment: payment.into(),
                        amount: money(self.amount_total?, self.currency.as_deref()?).ok()?,
                    })
                }
                (None, Some(_) | None) => None,
            },
            _ => None,
        }
    }
}

impl TryFrom<CheckoutSession> for Session {
    type Error = Failure;
    fn try_from(body: CheckoutSession) -> Result<Self, Failure> {
        let id = body.id.clone();
        let status = body.status.clone();
        match body.state() {
            Some(state) => Ok(Self { id, state }),
            None => Err(Failure::Rejected(format!(
                "session {id} has the unexpected status {status:?}"
            ))),
        }
    }
}

fn entered_card(setup: Expandable<SetupIntent>) -> Option<EnteredCard> {
    let Expandable::Object(setup) = setup else {
        return None;
    };
    let Expandable::Object(method) = setup.payment_method? else {
        return None;
    };
    method.entered_card()
}

impl PaymentMethod {
    /// The card; `None` for another kind of payment method.
    pub fn entered_card(self) -> Option<EnteredCard> {
        let card = self.card?;
        Some(EnteredCard {
            id: self.id,
            brand: card.brand,
            last4: card.last4,
            expiry_month: card.exp_month,
            expiry_year: card.exp_year,
        })
    }
}

impl From<Expandable<Id>> for ProcessorId {
    fn from(reference: Expandable<Id>) -> Self {
        match reference {
            Expandable::Id(id) => Self(id),
            Expandable::Object(object) => Self(object.id),
        }
    }
}

macro_rules! listed {
    ($wire:ty, $item:ty $(, except $is_skipped:path)?) => {
        impl Listed<$item> for $wire {
            fn id(&self) -> &str {
                &self.id
            }
            fn item(self) -> Option<$item> {
                $(if $is_skipped(&self) {
                    return None;
                })?
                let id = self.id.clone();
                match self.try_into() {
                    Ok(item) => Some(item),
                    Err(failure) => {
                        let failure: Failure = failure;
                        tracing::debug!(id, %failure, "ignoring an object in a list");
                        None
                    }
                }
            }
        }
    };
}
listed!(PaymentIntent, Payment, except PaymentIntent::is_from_rejected_request);
listed!(Refund, RefundOf);
listed!(Dispute, DisputeOf);
listed!(BalanceTransaction, BalanceChange);

impl<W: Listed<T>, T> From<List<W>> for Page<T> {
    fn from(list: List<W>) -> Self {
        let next = list.data.last().map(|last| last.id().to_owned());
        Self {
            next: next.filter(|_| list.has_more),
            items: list.data.into_iter().filter_map(Listed::item).collect(),
        }
    }
}

fn money(minor: i64, currency: &str) -> Result<Money, Failure> {
    let code = currency.to_ascii_uppercase();
    let currency: Currency = code.parse().map_err(|_| {
        Failure::Rejected(format!(
            "the processor reports an amount in the unknown currency {code:?}"
        ))
    })?;
    Ok(Money::new(card::from_api(minor, currency), currency))
}

fn time(seconds: i64) -> Result<Timestamp, Failure> {
    Timestamp::from_timestamp(seconds, 0).ok_or_else(|| {
        Failure::Rejected(format!(
            "the processor reports an invalid creation time: {seconds}"
        ))
    })
}

fn label(metadata: &Metadata) -> Option<Label> {
    let purpose = match metadata.get("intent") {
        Some(intent) => Purpose::Trip(intent.parse().ok()?),
        None => Purpose::Debt(metadata.get("debt")?.parse().ok()?),
    };
    Some(Label {
        purpose,
        key: metadata.get("key")?.clone(),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn payment(change: impl FnOnce(&mut Value)) -> Result<Payment, Failure> {
        let mut body = json!({"id": "pi_1", "status": "requires_capture", "amount": 2000, "currency": "usd",
            "created": 1_700_000_000, "metadata": {"intent": "00000000-0000-0000-0000-000000000007", "key": "k"}});
        change(&mut body);
        serde_json::from_value::<PaymentIntent>(body)
            .unwrap()
            .try_into()
    }

    #[test]
    fn a_payment_intent_is_converted_with_status_and_metadata() {
        let held = payment(|_| {}).unwrap();
        assert_eq!(held.status, PaymentStatus::Held);
        assert_eq!(held.amount, Money::new(2_000, Currency::Usd));
        assert_eq!(held.label.unwrap().key, "k");
        for (status, expected) in [
            ("canceled", PaymentStatus::Canceled),
            ("succeeded", PaymentStatus::Captured { amount_minor: 0 }),
            (
                "processing",
                PaymentStatus::Open {
                    status: "processing".into(),
                    confirm_url: None,
                },
            ),
        ] {
            let read = payment(|body| body["status"] = status.into()).unwrap();
            assert_eq!(read.status, expected);
        }
    }

    #[test]
    fn payments_of_other_applications_have_no_label() {
        for metadata in [
            json!({}),
            json!({"intent": "x", "key": "k"}),
            json!({"key": "k"}),
        ] {
            assert_eq!(
                payment(|body| body["metadata"] = metadata).unwrap().label,
                None
            );
        }
    }

    #[test]
    fn the_next_page_begins_after_the_last_item_even_if_it_was_ignored() {
        let body = |id: &str, currency: &str| {
            json!({"id": id, "amount": 5, "currency": currency, "created": 1,
                "status": "succeeded", "payment_intent": "pi_1"})
        };
        let list = json!({"data": [body("re_2", "usd"), body("re_1", "xau")], "has_more": true});
        let page: Page<RefundOf> = serde_json::from_value::<List<Refund>>(list).unwrap().into();
        assert_eq!((page.items.len(), page.next.as_deref()), (1, Some("re_1")));
    }

    #[test]
    fn the_balance_says_whether_a_prevented_dispute_has_cost_money() {
        let read = |status: &str, changes: &[i64]| {
            let changes: Vec<Value> = changes
                .iter()
                .map(|minor| json!({"amount": minor}))
                .collect();
            let body = json!({"id": "dp_1", "amount": 500, "currency": "usd", "created": 1, "status": status,
                "reason": "fraudulent", "payment_intent": "pi_1", "balance_transactions": changes});
            let dispute = DisputeOf::try_from(serde_json::from_value::<Dispute>(body).unwrap());
            dispute.unwrap().status
        };
        assert_eq!(read("prevented", &[]), DisputeStatus::Inquiry);
        assert_eq!(read("prevented", &[-500]), DisputeStatus::Lost);
        assert_eq!(read("prevented", &[-500, 500]), DisputeStatus::Inquiry);
        assert_eq!(read("warning_needs_response", &[]), DisputeStatus::Inquiry);
        for appeal in ["appeal_needs_response", "appeal_under_review"] {
            assert_eq!(read(appeal, &[-500]), DisputeStatus::Open);
        }
    }

    #[test]
    fn an_unknown_dispute_status_is_an_error() {
        let read = |status: &str| {
            let body = json!({"id": "dp_1", "amount": 5, "currency": "usd", "created": 1, "status": status,
                "reason": "general", "payment_intent": {"id": "pi_1"}});
            DisputeOf::try_from(serde_json::from_value::<Dispute>(body).unwrap())
        };
        assert_eq!(
            read("warning_closed").unwrap().status,
            DisputeStatus::Inquiry
        );
        assert_eq!(
            read("lost").unwrap().payment,
            Some(ProcessorId("pi_1".into()))
        );
        assert!(matches!(read("brand_new"), Err(Failure::Rejected(_))));
    }
}
