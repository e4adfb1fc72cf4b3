//! Verifies the tokens of quotes with the key of pricing.
//!
//! Invariant: only [`QuoteVerifier::verify`] creates a [`VerifiedQuote`], and the gateway reads a
//! token's claims through no other type.
//!
//! The gateway gets the key from pricing, so it has no setting for it. Every cell has its own key.
//! An order for another cell is forwarded before its body is parsed.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::token::keys::PublicKey;
use hexcab_types::{QUOTE_TOKEN_TYPE, QuoteClaims};
use http::StatusCode;
use parking_lot::RwLock;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::{api::problem::Problem, peers::Peers};

const RETRY_AFTER: Duration = Duration::from_secs(2);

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
    pub async fn verify(&self, token: &str) -> Result<VerifiedQuote, Problem> {
        let claims = match self.signed_claims(token) {
            Some(claims) => claims,
            None => self.ask_pricing(token).await?,
        };
        Ok(VerifiedQuote {
            token: token.to_owned(),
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
                    Ok(()) => interval,
                    Err(_) => RETRY_AFTER,
                };
                sleep(pause).await;
            }
        };
        shutdown.run_until_cancelled(learning).await;
        Ok(())
    }

    fn signed_claims(&self, token: &str) -> Option<QuoteClaims> {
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
    async fn ask_pricing(&self, token: &str) -> Result<QuoteClaims, Problem> {
        match self.learn_key().await {
            Err(status) if self.key.read().is_none() => Err(status.into()),
            Ok(()) | Err(_) => self.signed_claims(token).ok_or_else(forged),
        }
    }
}

fn forged() -> Problem {
    let detail = "pricing did not sign this quote token; request a new quote";
    Problem {
        field: Some("quote_token".to_owned()),
        ..Problem::new(StatusCode::BAD_REQUEST, "QUOTE_FORGED", detail)
    }
}
