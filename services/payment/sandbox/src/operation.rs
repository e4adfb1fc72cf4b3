//! Parses the form fields of requests into operations.
//!
//! - [`checkout`]: customers, their cards, and the pages on which they enter cards or pay
//! - [`fields`]: parses single fields and creates the errors for invalid ones

use std::collections::BTreeMap;

use hexcab_stripe::card;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::{amount, config::AccountConfig, response::ApiResponse, test_card};

pub mod checkout;
pub mod fields;

pub use checkout::NewSession;

use fields::{Fields, field, invalid, metadata, positive, required};

/// The metadata of a payment or refund, sent as `metadata[trip]=…`.
pub type Metadata = BTreeMap<String, String>;

/// The kinds of request that a fault rule can select.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verb {
    /// Create a payment with manual capture, which is a hold, or try a declined payment again.
    Create,
    /// Create a payment with automatic capture, which is a charge without a hold.
    Charge,
    #[serde(rename = "raise")]
    IncrementAuthorization,
    Capture,
    Cancel,
    Refund,
    /// Create or delete a customer, create a page for them, or detach a card.
    Checkout,
    /// Any read request. A rule applies to read requests only if it names this verb.
    Read,
    /// A webhook that is about to be sent.
    Webhook,
}

/// A request that changes something.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Operation {
    /// `POST /v1/payment_intents`
    Create(NewPayment),
    /// `POST /v1/payment_intents/{id}/confirm`
    Confirm(NewAttempt),
    /// `POST /v1/payment_intents/{id}/increment_authorization`
    IncrementAuthorization {
        id: String,
        /// The new total in the units of the API.
        amount: i64,
        /// The decline code, if the increase must be refused.
        decline: Option<String>,
    },
    /// `POST /v1/payment_intents/{id}/capture`
    Capture {
        id: String,
        /// The amount in the units of the API; `None` captures the whole hold.
        amount: Option<i64>,
        /// The decline code, if the capture must fail.
        decline: Option<String>,
    },
    /// `POST /v1/payment_intents/{id}/cancel`
    Cancel { id: String, reason: Option<String> },
    /// `POST /v1/refunds`
    Refund(NewRefund),
    /// `POST /v1/customers`
    CreateCustomer(Metadata),
    /// `DELETE /v1/customers/{id}`
    DeleteCustomer(String),
    /// `POST /v1/checkout/sessions`
    CreateSession(NewSession),
    /// `POST /v1/checkout/sessions/{id}/expire`
    ExpireSession(String),
    /// `POST /v1/payment_methods/{id}/detach`
    Detach(String),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewPayment {
    /// Minor units of ISO 4217, more than zero.
    pub amount: i64,
    /// The ISO 4217 code in lower case.
    pub currency: String,
    /// The payment method, such as `pm_card_visa`. Some, such as `pm_card_declined`, are always
    /// refused.
    pub payment_method: String,
    /// The customer whom the payment method belongs to.
    pub customer: Option<String>,
    pub cardholder: Cardholder,
    /// Whether the payment is only held and captured later.
    pub manual: bool,
    /// Whether the hold can be increased later.
    pub can_increment: bool,
    pub metadata: Metadata,
    /// The decline code, if the payment must be refused.
    pub decline: Option<String>,
}

/// The parameters for another attempt of a declined payment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewAttempt {
    pub id: String,
    /// The payment method, which belongs to the same customer.
    pub payment_method: String,
    /// Whether the cardholder can confirm the payment.
    pub cardholder: Cardholder,
    /// The decline code, if the payment must be refused.
    pub decline: Option<String>,
}

/// Whether the cardholder can confirm a payment if their bank wants that.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cardholder {
    /// No: the payment is declined.
    Absent,
    /// Yes, on a page of the sandbox.
    Present {
        /// Where they continue afterwards.
        return_url: String,
    },
    /// They have just entered the card, which includes the confirmation.
    Confirmed,
}

impl Cardholder {
    /// Where a cardholder who has to confirm a payment continues afterwards.
    pub fn return_url(&self) -> Option<&str> {
        match self {
            Self::Present { return_url } => Some(return_url),
            Self::Absent | Self::Confirmed => None,
        }
    }
}

impl NewPayment {
    /// Applies the answer of the bank for this test payment method.
    #[must_use]
    pub fn with_test_card(mut self, method: &str) -> Self {
        self.can_increment &= test_card::can_increment(method);
        let is_present = matches!(self.cardholder, Cardholder::Present { .. });
        let must_confirm = test_card::must_confirm(method, is_present);
        let code = match &self.cardholder {
            Cardholder::Absent if must_confirm => Some(card::AUTHENTICATION_REQUIRED),
            Cardholder::Absent | Cardholder::Present { .. } | Cardholder::Confirmed => {
                test_card::decline_code(method)
            }
        };
        self.decline = self.decline.or_else(|| code.map(ToOwned::to_owned));
        if !must_confirm {
            self.cardholder = Cardholder::Confirmed;
        }
        self
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewRefund {
    pub payment: String,
    /// The amount in the units of the API; `None` refunds everything that is left.
    pub amount: Option<i64>,
    pub reason: Option<String>,
    pub metadata: Metadata,
    /// The failure code, if the refund must fail.
    pub failure: Option<String>,
}

/// The prefix of Stripe's test payment methods, which belong to no customer. All other methods are
/// saved for a customer.
pub const TEST_CARDS: &str = "pm_card_";

impl Operation {
    pub const fn verb(&self) -> Verb {
        match self {
            Self::Create(new) if new.manual => Verb::Create,
            Self::Create(_) => Verb::Charge,
            Self::Confirm(_) => Verb::Create,
            Self::IncrementAuthorization { .. } => Verb::IncrementAuthorization,
            Self::Capture { .. } => Verb::Capture,
            Self::Cancel { .. } => Verb::Cancel,
            Self::Refund(_) => Verb::Refund,
            Self::CreateCustomer(_)
            | Self::DeleteCustomer(_)
            | Self::CreateSession(_)
            | Self::ExpireSession(_)
            | Self::Detach(_) => Verb::Checkout,
        }
    }

    /// The id of the payment that the operation changes; `None` for a new payment.
    pub fn payment(&self) -> Option<&str> {
        match self {
            Self::Create(_)
            | Self::CreateCustomer(_)
            | Self::DeleteCustomer(_)
            | Self::CreateSession(_)
            | Self::ExpireSession(_)
            | Self::Detach(_) => None,
            Self::Confirm(NewAttempt { id, .. })
            | Self::IncrementAuthorization { id, .. }
            | Self::Capture { id, .. }
            | Self::Cancel { id, .. } => Some(id),
            Self::Refund(new) => Some(&new.payment),
        }
    }

    /// Makes the operation fail with this code. Only operations that move money can fail, except
    /// releasing a hold.
    pub fn refuse(&mut self, code: &str) {
        let code = Some(code.to_owned());
        match self {
            Self::Create(new) => new.decline = code,
            Self::Confirm(attempt) => attempt.decline = code,
            Self::IncrementAuthorization { decline, .. } | Self::Capture { decline, .. } => {
                *decline = code
            }
            Self::Refund(new) => new.failure = code,
            Self::Cancel { .. }
            | Self::CreateCustomer(_)
            | Self::DeleteCustomer(_)
            | Self::CreateSession(_)
            | Self::ExpireSession(_)
            | Self::Detach(_) => {}
        }
    }

    /// Parses a request for a new payment. The payment must be confirmed in the same request.
    ///
    /// # Errors
    /// Returns status 400 with the name of the invalid field.
    pub fn create(fields: &Fields) -> Result<Self, ApiResponse> {
        let currency = required(fields, "currency")?.to_ascii_lowercase();
        if amount::currency(&currency).is_none() {
            return Err(invalid("currency", "must be a three-letter ISO code"));
        }
        let manual = match field(fields, "capture_method") {
            Some("manual") => true,
            Some("automatic" | "automatic_async") => false,
            Some(_) | None => {
                return Err(invalid("capture_method", "must be manual or automatic"));
            }
        };
        if field(fields, "confirm") != Some("true") {
            return Err(invalid(
                "confirm",
                "must be true; the sandbox only supports payments that are confirmed immediately",
            ));
        }
        let payment_method = required(fields, "payment_method")?.to_owned();
        let customer = field(fields, "customer").filter(|customer| !customer.is_empty());
        if !payment_method.starts_with(TEST_CARDS) && customer.is_none() {
            let problem = "belongs to a customer; set `customer` to the customer's id";
            return Err(invalid("payment_method", problem));
        }
        let asked_amount =
            positive(fields, "amount")?.ok_or_else(|| invalid("amount", "is required"))?;
        let asked = field(
            fields,
            "payment_method_options[card][request_incremental_authorization]",
        );
        let new = NewPayment {
            amount: amount::charge("amount", asked_amount, &currency)?,
            currency,
            customer: customer.map(ToOwned::to_owned),
            cardholder: cardholder(fields),
            manual,
            can_increment: manual && asked == Some("if_available"),
            metadata: metadata(fields),
            decline: None,
            payment_method: payment_method.clone(),
        };
        Ok(Self::Create(if payment_method.starts_with(TEST_CARDS) {
            new.with_test_card(&payment_method)
        } else {
            new
        }))
    }

    /// Parses a request for another attempt of a declined payment.
    ///
    /// # Errors
    /// Returns status 400 with the name of the invalid field.
    pub fn confirm(id: String, fields: &Fields) -> Result<Self, ApiResponse> {
        Ok(Self::Confirm(NewAttempt {
            id,
            payment_method: required(fields, "payment_method")?.to_owned(),
            cardholder: cardholder(fields),
            decline: None,
        }))
    }

    /// Parses a request to increase a hold.
    ///
    /// # Errors
    /// Returns status 400 with the name of the invalid field.
    pub fn increment_authorization(id: String, fields: &Fields) -> Result<Self, ApiResponse> {
        let amount = positive(fields, "amount")?.ok_or_else(|| invalid("amount", "is required"))?;
        Ok(Self::IncrementAuthorization {
            id,
            amount,
            decline: None,
        })
    }

    /// Parses a request to capture a hold.
    ///
    /// # Errors
    /// Returns status 400 with the name of the invalid field.
    pub fn capture(id: String, fields: &Fields) -> Result<Self, ApiResponse> {
        Ok(Self::Capture {
            id,
            amount: positive(fields, "amount_to_capture")?,
            decline: None,
        })
    }

    /// Parses a request to release a hold.
    pub fn cancel(id: String, fields: &Fields) -> Self {
        let reason = field(fields, "cancellation_reason").map(ToOwned::to_owned);
        Self::Cancel { id, reason }
    }

    /// Parses a request for a refund.
    ///
    /// # Errors
    /// Returns status 400 with the name of the invalid field.
    pub fn refund(fields: &Fields) -> Result<Self, ApiResponse> {
        Ok(Self::Refund(NewRefund {
            payment: required(fields, "payment_intent")?.to_owned(),
            amount: positive(fields, "amount")?,
            reason: field(fields, "reason").map(ToOwned::to_owned),
            metadata: metadata(fields),
            failure: None,
        }))
    }
}

/// Whether the account has all card features that a new payment asks for.
pub fn is_eligible(account: AccountConfig, fields: &Fields) -> bool {
    let features = [
        (
            "incremental_authorization",
            account.incremental_authorization,
        ),
        ("extended_authorization", false),
        ("multicapture", false),
        ("overcapture", false),
    ];
    features.into_iter().all(|(feature, is_enabled)| {
        let name = format!("payment_method_options[card][request_{feature}]");
        is_enabled || field(fields, &name) != Some("if_available")
    })
}

/// A hash of the request, to recognise another request with the same idempotency key.
pub fn fingerprint(path: &str, fields: &Fields) -> String {
    let mut sorted = fields.to_vec();
    sorted.sort();
    let mut hash = Sha256::new();
    for text in std::iter::once(path).chain(
        sorted
            .iter()
            .flat_map(|(name, value)| [name.as_str(), value.as_str()]),
    ) {
        hash.update((text.len() as u64).to_be_bytes());
        hash.update(text.as_bytes());
    }
    hex::encode(hash.finalize())
}

/// The cardholder can confirm a payment if the caller says where they continue afterwards.
fn cardholder(fields: &Fields) -> Cardholder {
    let is_absent = ["off_session", "error_on_requires_action"]
        .into_iter()
        .any(|name| field(fields, name) == Some("true"));
    match field(fields, "return_url") {
        Some(return_url) if !is_absent => Cardholder::Present {
            return_url: return_url.to_owned(),
        },
        Some(_) | None => Cardholder::Absent,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fields(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
        pairs
            .iter()
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
            .collect()
    }

    const HOLD: [(&str, &str); 6] = [
        ("amount", "2000"),
        ("currency", "USD"),
        ("capture_method", "manual"),
        ("confirm", "true"),
        ("payment_method", "pm_card_visa"),
        ("metadata[trip]", "t1"),
    ];

    #[test]
    fn a_request_for_a_hold_is_parsed() {
        let expected = NewPayment {
            amount: 2_000,
            currency: "usd".into(),
            payment_method: "pm_card_visa".into(),
            customer: None,
            cardholder: Cardholder::Confirmed,
            manual: true,
            can_increment: false,
            metadata: Metadata::from([("trip".into(), "t1".into())]),
            decline: None,
        };
        let read = Operation::create(&fields(&HOLD)).unwrap();
        assert_eq!(read.verb(), Verb::Create);
        assert_eq!(read, Operation::Create(expected));
    }

    #[test]
    fn automatic_capture_creates_a_charge_without_a_hold() {
        let mut pairs = HOLD.to_vec();
        pairs[2].1 = "automatic";
        let read = Operation::create(&fields(&pairs)).unwrap();
        assert_eq!(read.verb(), Verb::Charge);
    }

    #[test]
    fn a_hold_with_a_missing_field_is_refused() {
        for missing in 0..5 {
            let mut pairs = HOLD.to_vec();
            let (name, _) = pairs.remove(missing);
            let answer = Operation::create(&fields(&pairs)).unwrap_err();
            assert!(
                answer.status == 400 && answer.body.to_string().contains(name),
                "{answer:?}"
            );
        }
    }

    #[test]
    fn a_saved_method_is_refused_without_its_customer() {
        let mut pairs = HOLD.to_vec();
        pairs[4].1 = "pm_1AbC";
        let refused = Operation::create(&fields(&pairs)).unwrap_err();
        assert!(refused.body.to_string().contains("customer"), "{refused:?}");
        pairs.push(("customer", "cus_1"));
        assert!(Operation::create(&fields(&pairs)).is_ok());
    }

    #[test]
    fn a_hold_can_be_increased_if_requested_and_the_card_supports_it() {
        let can_increment = |card: &'static str, asked: &'static str| {
            let mut pairs = HOLD.to_vec();
            pairs[4].1 = card;
            pairs.push((
                "payment_method_options[card][request_incremental_authorization]",
                asked,
            ));
            let Operation::Create(new) = Operation::create(&fields(&pairs)).unwrap() else {
                panic!("a hold is not what was made of {pairs:?}");
            };
            new.can_increment
        };
        assert!(can_increment("pm_card_visa", "if_available"));
        assert!(!can_increment("pm_card_visa", "never"));
        assert!(!can_increment("pm_card_amex", "if_available"));
    }

    #[test]
    fn a_card_that_must_be_confirmed_is_declined_when_the_cardholder_is_absent() {
        let create = |more: &[(&'static str, &'static str)]| {
            let mut pairs = HOLD.to_vec();
            pairs[4].1 = "pm_card_authenticationRequired";
            pairs.extend(more);
            let Operation::Create(new) = Operation::create(&fields(&pairs)).unwrap() else {
                panic!("not a payment: {pairs:?}");
            };
            (new.cardholder, new.decline)
        };
        let back = ("return_url", "https://rides.example");
        let declined = (
            Cardholder::Absent,
            Some("authentication_required".to_owned()),
        );
        assert_eq!(create(&[]), declined);
        assert_eq!(create(&[back, ("off_session", "true")]), declined);
        assert_eq!(
            create(&[back, ("error_on_requires_action", "true")]),
            declined
        );
        let return_url = back.1.to_owned();
        assert_eq!(create(&[back]), (Cardholder::Present { return_url }, None));
    }

    #[test]
    fn amounts_that_are_not_positive_integers_are_refused() {
        for bad in ["0", "-1", "1.5", "", "99999999999999999999"] {
            let with_bad = |name| fields(&[("payment_intent", "pi"), (name, bad)]);
            assert!(
                Operation::capture("pi".into(), &with_bad("amount_to_capture")).is_err(),
                "{bad}"
            );
            assert!(
                Operation::increment_authorization("pi".into(), &with_bad("amount")).is_err(),
                "{bad}"
            );
            assert!(Operation::refund(&with_bad("amount")).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_fingerprint_depends_on_every_field_but_not_on_their_order() {
        let one = fields(&HOLD);
        let mut two = fields(&HOLD);
        two.reverse();
        assert_eq!(fingerprint("/a", &one), fingerprint("/a", &two));
        assert_ne!(fingerprint("/a", &one), fingerprint("/b", &one));
        two[0].1.push('x');
        assert_ne!(fingerprint("/a", &one), fingerprint("/a", &two));
    }
}
