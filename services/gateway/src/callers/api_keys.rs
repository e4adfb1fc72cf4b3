//! Authenticates other programs by their API key.
//!
//! Identity knows the keys. The gateway asks it about a key at most once per
//! `auth.api_key_cache_ms`, so a key that is in use works for this time while identity is away.
//! [`super::withdrawals`] has the keys that are revoked in between.
//!
//! In the other services, a key acts as the operator with the key's id.

use std::{net::IpAddr, time::Duration};

use hexcab_proto::identity::v1::{ApiKey, FindApiKeyRequest};
use hexcab_types::{
    ApiKeyId, OperatorId,
    id::{FleetId, Named as _},
};
use moka::sync::Cache;
use sha2::{Digest as _, Sha256};
use tokio::time::Instant;

use super::{
    access::Scopes,
    auth::{Login, User},
    limits::RateLimits,
};
use crate::{api::problem::Problem, call, peers::Peers};

/// How the secret of each key begins.
const PREFIX: &str = "hexcab_key_";
const CACHED_MAX: u64 = 10_000;

pub fn is_key(token: &str) -> bool {
    token.starts_with(PREFIX)
}

#[derive(Clone)]
struct KnownKey {
    id: OperatorId,
    scopes: Scopes,
    /// The partner fleet to which it is limited.
    fleet: Option<FleetId>,
}

/// The keys that were used recently, by the hash of their secret.
pub struct ApiKeys {
    recent: Cache<[u8; 32], KnownKey>,
    cached_for: Duration,
}

impl ApiKeys {
    /// Creates an empty cache that keeps a key for this time.
    pub fn new(cached_for: Duration) -> Self {
        let recent = Cache::builder()
            .max_capacity(CACHED_MAX)
            .time_to_live(cached_for)
            .build();
        Self { recent, cached_for }
    }

    /// Authenticates a program at this address. Each question to identity counts for the address,
    /// so that nobody can overload identity with wrong keys.
    ///
    /// # Errors
    /// 401 TOKEN_INVALID for a wrong key, 429 RATE_LIMITED, or the error of the identity service.
    pub async fn login(
        &self,
        peers: &Peers,
        limits: &RateLimits,
        secret: &str,
        address: IpAddr,
    ) -> Result<Login, Problem> {
        let hash: [u8; 32] = Sha256::digest(secret).into();
        let KnownKey { id, scopes, fleet } = match self.recent.get(&hash) {
            Some(known) => known,
            None => {
                limits.count_unauthenticated(address)?;
                let found = find(peers, secret).await?;
                self.recent.insert(hash, found.clone());
                found
            }
        };
        Ok(Login {
            user: User::Operator(id),
            fleet,
            operator_role: None,
            approval: None,
            scopes: Some(scopes),
            session: None,
            until: Instant::now() + self.cached_for,
        })
    }
}

async fn find(peers: &Peers, secret: &str) -> Result<KnownKey, Problem> {
    let request = FindApiKeyRequest {
        secret: secret.to_owned(),
    };
    let keys = &peers.identity()?.api_keys;
    let response = call!(keys, find_api_key(request))
        .await
        .map_err(|problem| match problem.reason.as_str() {
            "KEY_INVALID" => {
                let detail = "the API key is wrong or has ended; create a new one";
                Problem::unauthenticated("TOKEN_INVALID", detail)
            }
            _ => problem,
        })?;
    let of_house = response.key.and_then(|key| read(&key, None));
    let of_fleet = response.fleet_key.and_then(|key| {
        let fleet = FleetId::from_name(&key.fleet).ok()?;
        read(&key, Some(fleet))
    });
    of_house.or(of_fleet).ok_or_else(Problem::internal)
}

/// Reads a key. A scope that only a newer gateway knows allows nothing here.
fn read(key: &ApiKey, fleet: Option<FleetId>) -> Option<KnownKey> {
    let id = ApiKeyId::from_name(&key.name).ok()?;

    Some(KnownKey {
        id: id.uuid().into(),
        scopes: Scopes::of_key(&key.scopes),
        fleet,
    })
}
