//! Verifies the tokens of quotes with the key of pricing.
//!
//! Invariant: only [`QuoteVerifier::verify`] creates a [`VerifiedQuote`], and the gateway reads a
//! token's claims through no other type.
//!
//! The gateway gets the key from pricing, so it has no setting for it. Every cell has its own key.
//! An order for another cell is forwarded before its body is parsed.

use std::{sync::Arc, time::Duration};

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_chassis::token::keys::PublicKey;
use hexcab_proto::pricing::v1::GetQuoteRequest;
use hexcab_types::{QUOTE_TOKEN_TYPE, QuoteClaims};
use http::StatusCode;
use parking_lot::RwLock;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tonic::{Code, Status};

use crate::{api::problem::Problem, call, peers::Peers};

const RETRY_AFTER: Duration = Duration::from_secs(2);

/// What a client has sent as the token of a quote. It is an alias because releases name both types
/// in the signatures of `Quoted::parse` and `RideStep::Request`.
pub type QuoteToken = String;

/// A quote that pricing has signed. It may be expired, used or for another rider: the trip service
/// checks that, because a retry of an order is valid after its quote has expired.
#[derive(Debug, Clone)]
pub struct VerifiedQuote {
    token: String,
    claims: Arc<QuoteClaims>,
}

impl VerifiedQuote {
    pub fn token(&self) -> &str {
        &self.token
    }

    pub fn claims(&self) -> &QuoteClaims {
        &self.claims
    }

    /// The trace context of the ride.
    pub fn trace_context(&self) -> Option<String> {
        let context = self.claims.traceparent.as_ref()?;
        hexcab_telemetry::trace_id(context).map(|_| context.clone())
    }
}

pub struct QuoteVerifier {
    peers: Arc<Peers>,
    /// `None` until pricing has answered.
    key: RwLock<Option<PublicKey>>,
}

impl QuoteVerifier {
    pub const fn new(peers: Arc<Peers>) -> Self {
        Self {
            peers,
            key: RwLock::new(None),
        }
    }

    /// Verifies the signature of a token. Calls pricing only if the known key has not signed it.
    ///
    /// # Errors
    /// 400 QUOTE_FORGED, or 503 if the gateway has no key and cannot get it.
    pub async fn verify(&self, token: &QuoteToken) -> Result<VerifiedQuote, Problem> {
        let claims = match self.signed_claims(token) {
            Some(claims) => claims,
            None => self.ask_pricing(token).await?,
        };
        Ok(VerifiedQuote {
            token: token.clone(),
            claims: Arc::new(claims),
        })
    }

    /// Refreshes the key until shutdown. So orders work while pricing is down, and a replaced key
    /// loses its validity even if nobody sends a token of the new one.
    pub async fn follow(
        self: Arc<Self>,
        interval: Duration,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let learning = async {
            loop {
                let pause = match self.learn_key().await {
                    Err(status) if status.code() != Code::Unimplemented => RETRY_AFTER,
                    Ok(()) | Err(_) => interval,
                };
                sleep(pause).await;
            }
        };
        shutdown.run_until_cancelled(learning).await;
        Ok(())
    }

    fn signed_claims(&self, token: &QuoteToken) -> Option<QuoteClaims> {
        let key = self.key.read().clone()?;
        key.verifier().verify(QUOTE_TOKEN_TYPE, token).ok()
    }

    async fn learn_key(&self) -> Result<(), Status> {
        let key = PublicKey::from_bytes(&self.peers.quote_key().await?)
            .map_err(|error| Status::internal(error.to_string()))?;
        *self.key.write() = Some(key);
        Ok(())
    }

    /// Verifies a token that may have a new key.
    async fn ask_pricing(&self, token: &QuoteToken) -> Result<QuoteClaims, Problem> {
        match self.learn_key().await {
            Err(status) if status.code() == Code::Unimplemented => {
                self.compare_with_stored(token).await
            }
            Err(status) if self.key.read().is_none() => Err(status.into()),
            Ok(()) | Err(_) => self.signed_claims(token).ok_or_else(forged),
        }
    }

    /// Verifies a token with a release of pricing that does not publish its key. That release signs
    /// the stored quote again, and EdDSA is deterministic, so a genuine token equals its response.
    async fn compare_with_stored(&self, token: &QuoteToken) -> Result<QuoteClaims, Problem> {
        let stated = unverified_claims(token).ok_or_else(forged)?;
        let request = GetQuoteRequest {
            name: stated.quote.name(),
        };
        let stored = match call!(self.peers.pricing, get_quote(request)).await {
            Ok(found) => found.quote.ok_or_else(Problem::internal)?,
            Err(problem) if problem.reason == "QUOTE_UNKNOWN" => return Err(forged()),
            Err(problem) => return Err(problem),
        };
        if stored.token == *token {
            return Ok(stated);
        }
        // During an upgrade, replicas of two releases can write the same quote with different
        // claims. The key of the newer one decides as soon as a retry reaches it.
        let detail =
            "the quote cannot be verified while pricing is upgraded; retry, or request a new quote";
        let unavailable = Problem::new(StatusCode::SERVICE_UNAVAILABLE, "UNAVAILABLE", detail);
        Err(unavailable.retry_after(RETRY_AFTER))
    }
}

fn unverified_claims(token: &QuoteToken) -> Option<QuoteClaims> {
    let json = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    serde_json::from_slice(&json).ok()
}

fn forged() -> Problem {
    let detail = "pricing did not sign this quote token; request a new quote";
    Problem {
        field: Some("quote_token".to_owned()),
        ..Problem::new(StatusCode::BAD_REQUEST, "QUOTE_FORGED", detail)
    }
}
