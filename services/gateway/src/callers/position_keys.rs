//! Authenticates apps that report a driver's position with a position key, such as Traccar Client.
//!
//! These apps can set no header, so the key can be a part of the address. It is sent as
//! `Authorization: Bearer …` too.
//!
//! Identity knows the keys. The gateway asks it about a key at most once per [`REPLACED_AFTER`].
//! While identity is away, the last answer counts, so that no position is lost. Identity reports
//! revoked keys immediately.

use std::{net::IpAddr, sync::Arc, time::Duration};

use axum::extract::{FromRequestParts, Request};
use hexcab_proto::identity::v1::{FindPositionKeyRequest, PositionKey};
use hexcab_types::{DriverId, PositionKeyId};
use http::request::Parts;
use moka::sync::Cache;
use sha2::{Digest as _, Sha256};
use tokio::time::Instant;

use super::{
    access::Scopes,
    auth::{Login, User},
    limits::RateLimits,
};
use crate::{
    api::{operation::Describe, path_parameter::PathParameter, problem::Problem},
    call,
    peers::Peers,
};

/// The route whose last part is the key.
pub const PATH: &str = "/v1/traccar/{key}";
/// How the secret of each key begins. Phones may write it in capitals.
const PREFIX: &str = "pos_";
/// Age after which an answer of identity is replaced.
const REPLACED_AFTER: Duration = Duration::from_secs(15);
/// How long an answer is used while identity is away.
const KEPT_FOR: Duration = Duration::from_secs(24 * 3_600);
const CACHED_MAX: u64 = 100_000;

pub fn is_key(token: &str) -> bool {
    let prefix = token.get(..PREFIX.len());
    prefix.is_some_and(|prefix| prefix.eq_ignore_ascii_case(PREFIX))
}

pub fn in_path(route: &str, request: &Request) -> Option<String> {
    let parameter = PathParameter::get(request.extensions()).ok()?;
    let key = parameter.text().ok()?;
    (route == PATH && is_key(key)).then(|| key.to_owned())
}

/// What a key says about the driver who has it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KnownKey {
    id: PositionKeyId,
    /// The driver whose position it can write.
    pub driver: DriverId,
    /// Where the driver works.
    pub city: String,
    /// Whether the driver is available for requests while they have no trip.
    pub available: bool,
}

/// The keys that were used recently, by the hash of their secret.
pub struct PositionKeys(Cache<[u8; 32], CachedKey>);

#[derive(Clone)]
struct CachedKey {
    key: Arc<KnownKey>,
    replace_at: Instant,
}

impl Default for PositionKeys {
    fn default() -> Self {
        let cache = Cache::builder()
            .max_capacity(CACHED_MAX)
            .time_to_live(KEPT_FOR)
            .support_invalidation_closures();
        Self(cache.build())
    }
}

impl PositionKeys {
    /// Authenticates an app at this address. Each question to identity about an unknown key counts
    /// for the address, so that nobody can overload identity with wrong keys.
    ///
    /// # Errors
    /// 401 TOKEN_INVALID for a wrong key, 429 RATE_LIMITED, or the error of the identity service.
    pub async fn login(
        &self,
        peers: &Peers,
        limits: &RateLimits,
        secret: &str,
        address: IpAddr,
    ) -> Result<(Login, ReportingKey), Problem> {
        let key = self.find(peers, limits, secret, address).await?;
        let login = Login {
            user: User::Driver(key.driver),
            fleet: None,
            operator_role: None,
            approval: None,
            scopes: Some(Scopes::default()),
            session: None,
            until: Instant::now() + REPLACED_AFTER,
        };
        Ok((login, ReportingKey(key)))
    }

    async fn find(
        &self,
        peers: &Peers,
        limits: &RateLimits,
        secret: &str,
        address: IpAddr,
    ) -> Result<Arc<KnownKey>, Problem> {
        let hash: [u8; 32] = Sha256::digest(secret).into();
        let known = self.0.get(&hash);
        match &known {
            Some(answer) if Instant::now() < answer.replace_at => return Ok(answer.key.clone()),
            Some(_) => {}
            None => limits.count_unauthenticated(address)?,
        }
        let key = match (ask(peers, secret).await, known) {
            (Ok(key), _) => Arc::new(key),
            // While identity is away, a key that has worked goes on working, so that cars stay on
            // the map.
            (Err(problem), Some(answer)) if problem.status.is_server_error() => answer.key,
            (Err(problem), _) => {
                self.0.invalidate(&hash);
                return Err(problem);
            }
        };
        let replace_at = Instant::now() + REPLACED_AFTER;
        let answer = CachedKey {
            key: key.clone(),
            replace_at,
        };
        self.0.insert(hash, answer);
        Ok(key)
    }

    pub fn revoke(&self, keys: Vec<PositionKeyId>) {
        if keys.is_empty() {
            return;
        }
        self.0
            .invalidate_entries_if(move |_, answer| keys.contains(&answer.key.id))
            .expect("the cache supports invalidation closures");
    }

    /// Forgets the keys of a driver, because they have changed. Other gateways ask identity again
    /// when their answer is too old.
    pub fn forget(&self, driver: DriverId) {
        let is_theirs = move |_: &[u8; 32], answer: &CachedKey| answer.key.driver == driver;
        let forgotten = self.0.invalidate_entries_if(is_theirs);
        forgotten.expect("the cache supports invalidation closures");
    }
}

async fn ask(peers: &Peers, secret: &str) -> Result<KnownKey, Problem> {
    let request = FindPositionKeyRequest {
        secret: secret.to_owned(),
    };
    let response = call!(peers.identity()?.position_keys, find_position_key(request))
        .await
        .map_err(|problem| match problem.reason.as_str() {
            "KEY_INVALID" => {
                let detail = "the position key is wrong or has ended; copy the address from the driver app again";
                Problem::unauthenticated("TOKEN_INVALID", detail)
            }
            _ => problem,
        })?;
    response
        .key
        .and_then(|key| read(&key))
        .ok_or_else(Problem::internal)
}

fn read(key: &PositionKey) -> Option<KnownKey> {
    Some(KnownKey {
        id: PositionKeyId::from_name(&key.name).ok()?,
        driver: DriverId::from_name(&key.driver).ok()?,
        city: key.city.clone(),
        available: key.available,
    })
}

/// The key with which the request was sent, for its handler.
#[derive(Debug, Clone)]
pub struct ReportingKey(pub Arc<KnownKey>);

impl<S: Sync> FromRequestParts<S> for ReportingKey {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        parts
            .extensions
            .get::<Self>()
            .cloned()
            .ok_or_else(Problem::internal)
    }
}

impl Describe for ReportingKey {}
