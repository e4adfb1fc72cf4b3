//! The configured faults. `POST /sandbox/faults` adds a rule with a probability, a filter and a
//! maximum count.
//!
//! Invariant: the random numbers depend only on the configured seed, so a run can be repeated.
//!
//! The rules are kept in memory; a restart removes them.

use std::time::Duration;

use parking_lot::Mutex;
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde::{Deserialize, Serialize};

use tokio_util::sync::CancellationToken;

use super::{
    operation::{Metadata, Verb},
    response::{ApiResponse, ErrorType},
};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// Refuses a hold, a charge or an increase with status 402, or makes a capture or refund fail.
    /// Releasing a hold is not affected.
    Decline,
    /// Responds with status 500 and changes nothing. The idempotency key can be used again.
    #[serde(rename = "error_500")]
    Error500,
    /// Responds with status 500 and changes nothing. The response is repeated for the same
    /// idempotency key, as at Stripe.
    #[serde(rename = "error_500_kept")]
    Error500Kept,
    /// Responds with status 400, as if the request were invalid, and changes nothing. The response
    /// is repeated for the same idempotency key.
    #[serde(rename = "error_400_kept")]
    Error400Kept,
    /// Responds with status 401 and changes nothing, as if the secret key were wrong.
    #[serde(rename = "error_401")]
    Error401,
    /// Responds with status 403 and changes nothing, as if the secret key lacked a permission.
    #[serde(rename = "error_403")]
    Error403,
    /// Responds with status 424 and changes nothing, as if a service that Stripe needs were down.
    #[serde(rename = "error_424")]
    Error424,
    /// Responds with status 429 and changes nothing, as if there were too many requests.
    #[serde(rename = "error_429")]
    Error429,
    /// Changes nothing, and responds after the caller's timeout.
    TimeoutBefore,
    /// Carries out the request, but responds after the caller's timeout.
    TimeoutAfter,
    /// Delays the request and then carries it out, even if the caller has disconnected.
    Slow,
    WebhookDuplicate,
    /// Sends a webhook late, so that later ones arrive first.
    WebhookReorder,
    /// Signs a webhook with a wrong secret. The receiver rejects it, so it is sent again.
    WebhookWrongSignature,
    /// Signs a webhook with an old time, as in a replay attack. The receiver rejects it, so it is
    /// sent again.
    WebhookStale,
    /// Does not send a webhook at all.
    WebhookLost,
}

impl Kind {
    /// The response of a fault that changes nothing and leaves the idempotency key free.
    pub fn error(self) -> Option<ApiResponse> {
        let (status, kind, code, message) = match self {
            Self::Error500 => (500, ErrorType::Api, "fault", "A simulated error."),
            Self::Error401 => (
                401,
                ErrorType::InvalidRequest,
                "api_key_expired",
                "Expired API Key provided.",
            ),
            Self::Error403 => (
                403,
                ErrorType::InvalidRequest,
                "more_permissions_required",
                "The provided key does not have the required permissions for this endpoint.",
            ),
            Self::Error424 => (
                424,
                ErrorType::Api,
                "dependency_failed",
                "A service outside of Stripe failed.",
            ),
            Self::Error429 => (
                429,
                ErrorType::InvalidRequest,
                "rate_limit",
                "Too many requests.",
            ),
            Self::Decline
            | Self::Error500Kept
            | Self::Error400Kept
            | Self::TimeoutBefore
            | Self::TimeoutAfter
            | Self::Slow
            | Self::WebhookDuplicate
            | Self::WebhookReorder
            | Self::WebhookWrongSignature
            | Self::WebhookStale
            | Self::WebhookLost => return None,
        };
        Some(ApiResponse::error(status, kind, code, message))
    }

    /// Whether this fault applies to requests with this verb. `named` says whether the rule names
    /// the verb.
    fn applies_to(self, verb: Verb, named: bool) -> bool {
        match self {
            Self::Decline => match verb {
                Verb::Create | Verb::Charge | Verb::IncrementAuthorization => true,
                // Failed captures and refunds are rare in reality, so a rule must name them.
                Verb::Capture | Verb::Refund => named,
                Verb::Cancel | Verb::Checkout | Verb::Read | Verb::Webhook => false,
            },
            Self::Error500
            | Self::Error401
            | Self::Error403
            | Self::Error424
            | Self::Error429
            | Self::TimeoutBefore
            | Self::TimeoutAfter
            | Self::Slow => match verb {
                Verb::Create
                | Verb::Charge
                | Verb::IncrementAuthorization
                | Verb::Capture
                | Verb::Cancel
                | Verb::Refund
                | Verb::Checkout => true,
                Verb::Read => named,
                Verb::Webhook => false,
            },
            Self::Error500Kept | Self::Error400Kept => match verb {
                Verb::Create
                | Verb::Charge
                | Verb::IncrementAuthorization
                | Verb::Capture
                | Verb::Cancel
                | Verb::Refund
                | Verb::Checkout => true,
                Verb::Read | Verb::Webhook => false,
            },
            Self::WebhookDuplicate
            | Self::WebhookReorder
            | Self::WebhookWrongSignature
            | Self::WebhookStale
            | Self::WebhookLost => verb == Verb::Webhook,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Fault {
    /// The effect.
    pub kind: Kind,
    /// The probability, from 0 to 1.
    #[serde(default = "always")]
    pub rate: f64,
    /// Applies only to payments of this rider (UUID).
    pub rider: Option<String>,
    /// Applies only to payments of this trip (UUID).
    pub trip: Option<String>,
    /// Applies only to payments of this intent (UUID).
    pub intent: Option<String>,
    /// Applies only to this verb. By default, a rule applies to every verb that its fault supports,
    /// except `read`.
    pub on: Option<Verb>,
    /// The maximum number of faults; unlimited by default.
    pub count: Option<u32>,
    /// The delay of late and slow responses in milliseconds.
    #[serde(default = "too_late_ms")]
    pub delay_ms: u64,
    #[serde(default = "declined")]
    pub code: String,
}

const fn always() -> f64 {
    1.0
}

const fn too_late_ms() -> u64 {
    5_000
}

fn declined() -> String {
    "generic_decline".to_owned()
}

impl Fault {
    /// Returns what is wrong with the rule, as `field: problem`.
    pub fn problem(&self) -> Option<&'static str> {
        if !(0.0..=1.0).contains(&self.rate) {
            return Some("rate: must be 0 to 1");
        }
        let never = self.on.is_some_and(|on| !self.kind.applies_to(on, true));
        never.then_some("on: this fault does not support this verb")
    }

    fn fits(&self, verb: Verb, metadata: &Metadata) -> bool {
        let same = |wanted: &Option<String>, key: &str| {
            wanted.as_ref().is_none_or(|wanted| {
                metadata
                    .get(key)
                    .is_some_and(|value| value.eq_ignore_ascii_case(wanted))
            })
        };
        let verb_fits =
            self.on.is_none_or(|on| on == verb) && self.kind.applies_to(verb, self.on.is_some());
        self.count != Some(0)
            && verb_fits
            && same(&self.rider, "rider")
            && same(&self.trip, "trip")
            && same(&self.intent, "intent")
    }
}

/// A rule that applies to the current request.
#[derive(Debug, Clone)]
pub struct ActiveFault {
    /// The rule with its remaining count.
    pub rule: Fault,
    /// Cancelled when the rules are removed.
    cleared: CancellationToken,
}

impl ActiveFault {
    /// The delay of late and slow responses.
    pub const fn delay(&self) -> Duration {
        Duration::from_millis(self.rule.delay_ms)
    }

    /// Waits for the rule's delay, or until the rules are removed.
    pub async fn wait(&self) {
        let _ = tokio::time::timeout(self.delay(), self.cleared.cancelled()).await;
    }
}

#[derive(Debug)]
pub struct Faults(Mutex<Inner>);

#[derive(Debug)]
struct Inner {
    rules: Vec<Fault>,
    chance: StdRng,
    cleared: CancellationToken,
}

impl Faults {
    /// Creates an empty list of rules. `seed` determines the random numbers.
    pub fn new(seed: u64) -> Self {
        Self(Mutex::new(Inner {
            rules: Vec::new(),
            chance: StdRng::seed_from_u64(seed),
            cleared: CancellationToken::new(),
        }))
    }

    /// Adds a rule. The first matching rule applies.
    pub fn add(&self, fault: Fault) {
        self.0.lock().rules.push(fault);
    }

    /// Removes all rules. Requests that a rule delays continue immediately.
    pub fn clear(&self) {
        let mut inner = self.0.lock();
        inner.rules.clear();
        std::mem::take(&mut inner.cleared).cancel();
    }

    /// Returns the rules with their remaining counts.
    pub fn list(&self) -> Vec<Fault> {
        self.0.lock().rules.clone()
    }

    /// Returns the rule that applies to this request, and decreases its count.
    pub fn draw(&self, verb: Verb, metadata: &Metadata) -> Option<ActiveFault> {
        let Inner {
            rules,
            chance,
            cleared,
        } = &mut *self.0.lock();
        let rule = rules
            .iter_mut()
            .find(|rule| rule.fits(verb, metadata) && chance.random::<f64>() < rule.rate)?;
        rule.count = rule.count.map(|left| left.saturating_sub(1));
        Some(ActiveFault {
            rule: rule.clone(),
            cleared: cleared.clone(),
        })
    }

    /// Returns a random latency of at most `up_to_ms` milliseconds.
    pub fn latency(&self, up_to_ms: u64) -> Duration {
        Duration::from_micros(
            self.0
                .lock()
                .chance
                .random_range(0..=up_to_ms.saturating_mul(1_000)),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rule(json: &str) -> Fault {
        serde_json::from_str(json).unwrap()
    }

    #[test]
    fn a_rule_applies_at_most_as_often_as_its_count() {
        let faults = Faults::new(1);
        faults.add(rule(r#"{"kind":"error_500","count":2}"#));
        let drawn = (0..5)
            .filter(|_| faults.draw(Verb::Capture, &Metadata::new()).is_some())
            .count();
        assert_eq!(drawn, 2);
    }

    #[test]
    fn a_rule_for_one_rider_does_not_apply_to_others() {
        let faults = Faults::new(1);
        faults.add(rule(r#"{"kind":"decline","rider":"A"}"#));
        let metadata = |rider: &str| Metadata::from([("rider".to_owned(), rider.to_owned())]);
        assert!(faults.draw(Verb::Create, &metadata("a")).is_some());
        assert!(faults.draw(Verb::Create, &metadata("b")).is_none());
        assert!(
            faults.draw(Verb::Capture, &metadata("a")).is_none(),
            "a capture fails by name only"
        );
    }

    #[test]
    fn a_rule_that_can_never_apply_is_refused() {
        for wrong in [
            r#"{"kind":"decline","on":"cancel"}"#,
            r#"{"kind":"webhook_lost","on":"create"}"#,
            r#"{"kind":"error_500_kept","on":"read"}"#,
            r#"{"kind":"slow","rate":1.5}"#,
        ] {
            assert!(rule(wrong).problem().is_some(), "{wrong}");
        }
        for right in [
            r#"{"kind":"decline","on":"capture"}"#,
            r#"{"kind":"webhook_lost"}"#,
            r#"{"kind":"timeout_after","on":"read"}"#,
        ] {
            assert!(rule(right).problem().is_none(), "{right}");
        }
    }

    #[test]
    fn rules_for_payments_do_not_apply_to_reads_and_webhooks() {
        let faults = Faults::new(1);
        faults.add(rule(r#"{"kind":"error_500"}"#));
        assert!(faults.draw(Verb::Read, &Metadata::new()).is_none());
        assert!(faults.draw(Verb::Webhook, &Metadata::new()).is_none());
        faults.add(rule(r#"{"kind":"error_500","on":"read"}"#));
        faults.add(rule(r#"{"kind":"webhook_duplicate"}"#));
        assert!(faults.draw(Verb::Read, &Metadata::new()).is_some());
        let told = faults.draw(Verb::Webhook, &Metadata::new()).unwrap();
        assert_eq!(told.rule.kind, Kind::WebhookDuplicate);
    }

    #[test]
    fn a_rule_applies_with_its_probability() {
        let faults = Faults::new(7);
        faults.add(rule(r#"{"kind":"slow","rate":0.2}"#));
        let drawn = (0..10_000)
            .filter(|_| faults.draw(Verb::Create, &Metadata::new()).is_some())
            .count();
        assert!((1_800..2_200).contains(&drawn), "{drawn}");
    }
}
