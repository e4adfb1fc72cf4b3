//! Converts the rows of the database to Stripe's JSON objects.

use serde_json::{Value, json};

use super::{
    amount, response,
    store::{BalanceTransaction, Dispute, Event, Payment, PaymentMethod, Refund, Session},
    test_card::TestCard,
};

/// The version of Stripe's API that defines these objects.
pub const API_VERSION: &str = "2026-12-16.endive";

impl Payment {
    /// The PaymentIntent. With `expand` it contains its charge, otherwise the charge's id.
    pub fn json(&self, expand: bool) -> Value {
        let capturable = if self.is_held() { self.amount } else { 0 };
        let amount = |minor| amount::write(minor, &self.currency);
        json!({
            "id": self.id,
            "object": "payment_intent",
            "amount": amount(self.amount),
            "amount_capturable": amount(capturable),
            "amount_received": amount(self.amount_received),
            "canceled_at": self.canceled_at.map(|at| at.timestamp()),
            "cancellation_reason": self.cancellation_reason,
            "capture_method": self.capture_method,
            "confirmation_method": "automatic",
            "created": self.created_at.timestamp(),
            "currency": self.currency,
            "customer": null,
            "last_payment_error": self.decline_code.as_deref().map(response::decline),
            "latest_charge": if expand { self.charge_json() } else { self.charge_id().into() },
            "livemode": false,
            "metadata": self.metadata.0,
            "next_action": self.next_action(),
            "payment_method": self.payment_method,
            "payment_method_types": ["card"],
            "status": self.status,
        })
    }

    fn next_action(&self) -> Option<Value> {
        self.awaits_confirmation().then(|| {
            json!({
                "type": "redirect_to_url",
                "redirect_to_url": {"url": self.confirm_url, "return_url": self.return_url},
            })
        })
    }

    pub fn charge_json(&self) -> Value {
        let declined = self.decline_code.is_some();
        let can_increment = if self.can_increment {
            "available"
        } else {
            "unavailable"
        };
        let amount = |minor| amount::write(minor, &self.currency);
        json!({
            "id": self.charge_id(),
            "object": "charge",
            "amount": amount(self.amount),
            "amount_captured": amount(self.amount_received),
            "amount_refunded": amount(self.amount_refunded),
            "captured": self.amount_received > 0,
            "created": self.created_at.timestamp(),
            "currency": self.currency,
            "disputed": self.disputed,
            "failure_code": declined.then_some("card_declined"),
            "livemode": false,
            "metadata": self.metadata.0,
            "outcome": {
                "network_status": if declined { "declined_by_network" } else { "approved_by_network" },
                "reason": self.decline_code,
            },
            "paid": !declined,
            "payment_intent": self.id,
            "payment_method": self.payment_method,
            "payment_method_details": {
                "type": "card",
                "card": {"amount_authorized": amount(self.amount), "incremental_authorization": {"status": can_increment}},
            },
            "refunded": self.amount_received > 0 && self.amount_refunded == self.amount_received,
            "status": if declined { "failed" } else { "succeeded" },
        })
    }

    fn charge_id(&self) -> String {
        charge_id(&self.id)
    }
}

fn charge_id(payment: &str) -> String {
    payment.replacen("pi_", "ch_", 1)
}

impl Refund {
    pub fn json(&self) -> Value {
        json!({
            "id": self.id,
            "object": "refund",
            "amount": amount::write(self.amount, &self.currency),
            "charge": charge_id(&self.payment_intent),
            "created": self.created_at.timestamp(),
            "currency": self.currency,
            "failure_reason": self.failure_reason,
            "metadata": self.metadata.0,
            "payment_intent": self.payment_intent,
            "reason": self.reason,
            "status": self.status,
        })
    }
}

/// How long a dispute can be answered.
const RESPONSE_TIME: std::time::Duration = std::time::Duration::from_secs(7 * 24 * 3_600);

impl Dispute {
    pub fn json(&self) -> Value {
        json!({
            "id": self.id,
            "object": "dispute",
            "amount": amount::write(self.amount, &self.currency),
            "charge": charge_id(&self.payment_intent),
            "created": self.created_at.timestamp(),
            "currency": self.currency,
            "evidence_details": {"due_by": (self.created_at + RESPONSE_TIME).timestamp(), "has_evidence": false, "submission_count": 0},
            "is_charge_refundable": false,
            "livemode": false,
            "metadata": {},
            "payment_intent": self.payment_intent,
            "reason": self.reason,
            "status": self.status,
        })
    }
}

impl BalanceTransaction {
    pub fn json(&self) -> Value {
        let amount = |minor| amount::write(minor, &self.currency);
        json!({
            "id": self.id,
            "object": "balance_transaction",
            "amount": amount(self.amount),
            "created": self.created_at.timestamp(),
            "currency": self.currency,
            "fee": amount(self.fee),
            "net": amount(self.amount - self.fee),
            "reporting_category": self.category,
            "source": self.source,
            "status": "available",
        })
    }
}

impl PaymentMethod {
    pub fn json(&self) -> Value {
        let card = TestCard::of_method(&self.test_card);
        json!({
            "id": self.id,
            "object": "payment_method",
            "card": {
                "brand": card.map_or("unknown", |card| card.brand),
                "exp_month": self.exp_month,
                "exp_year": self.exp_year,
                "last4": card.map_or("0000", |card| card.last4()),
            },
            "created": self.created_at.timestamp(),
            "customer": self.customer,
            "livemode": false,
            "type": "card",
        })
    }
}

impl Session {
    /// The Checkout Session. With the card that was entered on it, it contains the SetupIntent,
    /// otherwise its id.
    pub fn json(&self, entered: Option<&PaymentMethod>) -> Value {
        let setup = (self.mode == "setup").then(|| self.id.replacen("cs_test_", "seti_", 1));
        let setup_intent = match (setup, entered) {
            (Some(id), Some(entered)) => json!({
                "id": id,
                "object": "setup_intent",
                "payment_method": entered.json(),
                "status": "succeeded",
            }),
            (id, _) => json!(id),
        };
        let is_paid = self.payment_intent.is_some();
        json!({
            "id": self.id,
            "object": "checkout.session",
            "amount_total": self.amount.zip(self.currency.as_deref())
                .map(|(minor, currency)| amount::write(minor, currency)),
            "cancel_url": self.cancel_url,
            "created": self.created_at.timestamp(),
            "currency": self.currency,
            "customer": self.customer,
            "livemode": false,
            "mode": self.mode,
            "payment_intent": self.payment_intent,
            "payment_status": match self.amount {
                None => "no_payment_required",
                Some(_) if is_paid => "paid",
                Some(_) => "unpaid",
            },
            "setup_intent": setup_intent,
            "status": self.status,
            "success_url": self.success_url,
            "url": (self.status == "open").then_some(&self.url),
        })
    }
}

impl Event {
    pub fn json(&self) -> Value {
        json!({
            "id": self.id,
            "object": "event",
            "api_version": API_VERSION,
            "created": self.created_at.timestamp(),
            "data": {"object": self.object},
            "livemode": false,
            "pending_webhooks": self.pending,
            "request": {"id": null, "idempotency_key": self.idempotency_key},
            "type": self.kind,
        })
    }
}
