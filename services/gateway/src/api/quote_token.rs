//! Reads the claims of a quote without a check of its signature, for programs that were written
//! against release 0.1.3.
//!
//! Invariant: no service uses this module. The gateway denies deprecated items, and no other
//! service depends on the gateway.
#![expect(deprecated, reason = "the module implements its deprecated types")]

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_types::{Money, Point, QuoteId, RiderId, Timestamp};
use serde::{
    Deserialize, Deserializer,
    de::{DeserializeOwned, IgnoredAny},
};
use serde_json::Value;

/// The token of a quote in a request. It is decoded when the body is parsed.
#[derive(Debug, Clone, Deserialize)]
#[serde(from = "String")]
#[deprecated = "the claims can be forged; use `callers::quote_token::QuoteVerifier`"]
pub struct QuoteToken {
    /// The token as it was sent.
    pub text: String,
    pub claims: Claims,
}

/// A part of [`hexcab_types::quote::QuoteClaims`]. A missing or invalid claim has its default.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
#[deprecated = "the claims can be forged; use `callers::quote_token::QuoteVerifier`"]
pub struct Claims {
    #[serde(deserialize_with = "or_default")]
    pub quote: Option<QuoteId>,
    #[serde(deserialize_with = "or_default")]
    pub rider: Option<RiderId>,
    #[serde(deserialize_with = "or_default")]
    pub city: Option<String>,
    #[serde(deserialize_with = "or_default")]
    pub pickup: Option<Point>,
    #[serde(deserialize_with = "or_default")]
    pub stops: Vec<IgnoredAny>,
    #[serde(deserialize_with = "or_default")]
    pub price: Option<Money>,
    #[serde(deserialize_with = "or_default")]
    pub needs: Vec<String>,
    /// `None` in a quote for now.
    #[serde(deserialize_with = "or_default")]
    pub pickup_at: Option<Timestamp>,
    /// Whether the city requires that riders pay their debts before a trip by card.
    #[serde(deserialize_with = "or_default")]
    pub debts_first: bool,
    #[serde(deserialize_with = "or_default")]
    traceparent: Option<String>,
    /// Set if the taximeter decides the price.
    pub meter: Option<IgnoredAny>,
}

impl From<String> for QuoteToken {
    fn from(text: String) -> Self {
        let claims = decode(&text).unwrap_or_default();
        Self { text, claims }
    }
}

impl QuoteToken {
    /// The trace context of the ride. A forged one only affects the trace of its sender.
    pub fn trace_context(&self) -> Option<String> {
        let context = self.claims.traceparent.as_ref()?;
        hexcab_telemetry::trace_id(context).map(|_| context.clone())
    }
}

fn decode(token: &str) -> Option<Claims> {
    let json = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    serde_json::from_slice(&json).ok()
}

fn or_default<'de, D: Deserializer<'de>, T: DeserializeOwned + Default>(
    claim: D,
) -> Result<T, D::Error> {
    Ok(T::deserialize(Value::deserialize(claim)?).unwrap_or_default())
}
