//! The credentials with which services call each other, and the table of who may call what.
//!
//! A caller derives another token from its credential for each server, and servers know only the
//! hashes of these tokens. So nothing that a server stores or receives is valid at another one.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::LazyLock,
};

use anyhow::Context as _;
use base64::{Engine as _, engine::general_purpose::STANDARD};
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::{Digest as _, Sha256};

use crate::Secret;

/// The name in the health service of a server that accepts credentials. During a rolling upgrade a
/// caller waits until its servers know this name.
pub const HEALTH: &str = "hexcab.credentials";

/// Tells a credential from the service token, which is sent as it is.
const PREFIX: &str = "hexcab_service_";
/// The owner of the service token in a list of hashes.
const OPERATOR: &str = "operator";
const ANY_SERVER: &str = "*";

/// RPCs by the name of their gRPC service.
type Rpcs = BTreeMap<String, BTreeSet<String>>;

/// The RPCs by caller and server.
static CALLS: LazyLock<BTreeMap<String, BTreeMap<String, Rpcs>>> = LazyLock::new(|| {
    toml::from_str(include_str!("../../../proto/calls.toml")).expect("a test reads calls.toml")
});

/// The services that call others, and so need a credential.
pub fn callers() -> impl Iterator<Item = &'static str> {
    CALLS.keys().map(String::as_str)
}

/// The services that this one calls.
pub fn servers_of(caller: &str) -> impl Iterator<Item = &'static str> + use<> {
    CALLS
        .get(caller)
        .into_iter()
        .flat_map(BTreeMap::keys)
        .map(String::as_str)
}

/// Whether the table lets a service call an RPC, such as `hexcab.trip.v1.TripService/GetTrip`.
pub fn may_call(caller: &str, rpc: &str) -> bool {
    let is_listed = || {
        let (service, method) = rpc.split_once('/')?;
        let (_, name) = service.rsplit_once('.')?;
        CALLS
            .get(caller)?
            .get(server_of(rpc))?
            .get(name)?
            .get(method)
    };
    is_listed().is_some()
}

/// Creates a credential, which is a value for a service's setting `peers_token`.
pub fn generate(caller: &str) -> Secret {
    let random = hex::encode(rand::random::<[u8; 32]>());
    Secret::new(format!("{PREFIX}{caller}_{random}"))
}

/// Derives a credential from the service token, for keys that have none and cannot be changed. It
/// reveals neither the token nor another credential.
pub fn from_service_token(caller: &str, service_token: &Secret) -> Secret {
    let derived = derive(service_token.expose(), &format!("credential of {caller}"));
    Secret::new(format!("{PREFIX}{caller}_{derived}"))
}

/// Checks that a service's `peers_token` is its own credential.
///
/// # Errors
/// If it is missing, another service's, or the service token, which allows every call.
pub fn require_own(caller: &str, peers_token: Option<&Secret>) -> anyhow::Result<()> {
    let own = format!("{PREFIX}{caller}_");
    anyhow::ensure!(
        peers_token.is_some_and(|token| token.expose().starts_with(&own)),
        "{caller} needs its own credential for calls to other services: run `hexcab cluster keys \
         --dir KEYS`, set server.caller_hashes_file of these services to KEYS/caller-hashes, and \
         set peers_token_file here to KEYS/{caller}-credential"
    );
    Ok(())
}

/// The text for `server.caller_hashes` that accepts these credentials, each with the name of its
/// service, and the operator's service token.
pub fn list_hashes(credentials: &[(&str, Secret)], service_token: &Secret) -> String {
    let mut list = format!("{OPERATOR} {ANY_SERVER} {}\n", hash(service_token.expose()));
    for (caller, credential) in credentials {
        // For all servers, so that the list stays valid when the table grows.
        for server in servers() {
            let token = derive(credential.expose(), server);
            list += &format!("{caller} {server} {}\n", hash(&token));
        }
    }
    list
}

/// The secret by which gateways recognise each other, with or without credentials. It is a hash,
/// because it is sent to the port that apps call, too.
pub fn cell_key(service_token: &Secret) -> Secret {
    let hash = Sha256::digest(format!("hexcab cells {}", service_token.expose()));
    Secret::new(STANDARD.encode(hash))
}

/// The token to send to each server. `None` for the service token.
pub(crate) fn tokens_by_server(
    secret: &str,
) -> Option<impl Iterator<Item = (&'static str, String)>> {
    secret.starts_with(PREFIX).then(|| {
        servers()
            .into_iter()
            .map(move |server| (server, derive(secret, server)))
    })
}

/// `trip` for `hexcab.trip.v1.TripService/GetTrip`.
pub(crate) fn server_of(rpc: &str) -> &str {
    rpc.split('.').nth(1).unwrap_or_default()
}

fn servers() -> BTreeSet<&'static str> {
    callers().flat_map(servers_of).collect()
}

fn derive(credential: &str, server: &str) -> String {
    let mac = Hmac::<Sha256>::new_from_slice(credential.as_bytes())
        .expect("HMAC takes a key of any length")
        .chain_update(server);
    hex::encode(mac.finalize().into_bytes())
}

fn hash(token: &str) -> String {
    hex::encode(Sha256::digest(token))
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    UnknownToken,
    NotAllowed { caller: String },
}

struct Owner {
    caller: String,
    server: String,
}

/// The owners of the tokens that a server accepts, by the token's hash. The time of a lookup says
/// something about a hash only, so it needs no constant time.
pub(crate) struct KnownCallers(HashMap<[u8; 32], Owner>);

impl KnownCallers {
    /// Returns `None` if neither is set, and so everybody may call. Only a server within a test is
    /// built like that: a process checks [`crate::ServerConfig::require_callers`] first.
    pub(crate) fn new(
        hashes: Option<&str>,
        shared_token: Option<&Secret>,
    ) -> anyhow::Result<Option<Self>> {
        let shared = shared_token
            .filter(|token| !token.is_empty())
            .map(|token| list_hashes(&[], token));
        if hashes.is_none() && shared.is_none() {
            return Ok(None);
        }
        let owners = hashes
            .into_iter()
            .chain(shared.as_deref())
            .flat_map(str::lines)
            .filter(|line| !line.trim().is_empty())
            .map(parse_line)
            .collect::<Option<HashMap<_, _>>>()
            .filter(|owners| !owners.is_empty())
            .context(
                "server.caller_hashes must have lines of a caller, a server and a SHA-256 hash; \
                 `hexcab cluster keys` writes this file as caller-hashes",
            )?;
        Ok(Some(Self(owners)))
    }

    pub(crate) fn check(&self, token: &str, rpc: &str) -> Result<(), Refusal> {
        let server = server_of(rpc);
        // A person who tries a service's rights with grpcurl sends the credential itself.
        let derived = token.starts_with(PREFIX).then(|| derive(token, server));
        let hash: [u8; 32] = Sha256::digest(derived.as_deref().unwrap_or(token)).into();
        let owner = self
            .0
            .get(&hash)
            .filter(|owner| [server, ANY_SERVER].contains(&owner.server.as_str()))
            .ok_or(Refusal::UnknownToken)?;
        if owner.caller == OPERATOR || may_call(&owner.caller, rpc) {
            return Ok(());
        }
        Err(Refusal::NotAllowed {
            caller: owner.caller.clone(),
        })
    }
}

fn parse_line(line: &str) -> Option<([u8; 32], Owner)> {
    let mut words = line.split_whitespace();
    let owner = Owner {
        caller: words.next()?.to_owned(),
        server: words.next()?.to_owned(),
    };
    Some((hex::decode(words.next()?).ok()?.try_into().ok()?, owner))
}

#[cfg(test)]
mod tests {
    use super::*;

    const REFUND: &str = "hexcab.payment.v1.PaymentService/RefundTrip";

    #[test]
    fn only_the_gateway_and_the_operator_can_refund() {
        let credentials: Vec<_> = callers().map(|name| (name, generate(name))).collect();
        let list = list_hashes(&credentials, &Secret::new("of the operator"));
        let known = KnownCallers::new(Some(&list), None).unwrap().unwrap();
        assert_eq!(known.check("of the operator", REFUND), Ok(()));
        for (caller, credential) in &credentials {
            for (server, token) in tokens_by_server(credential.expose()).unwrap() {
                let expected = match (*caller, server) {
                    ("gateway", "payment") => Ok(()),
                    (_, "payment") => Err(Refusal::NotAllowed {
                        caller: (*caller).to_owned(),
                    }),
                    _ => Err(Refusal::UnknownToken),
                };
                assert_eq!(known.check(&token, REFUND), expected, "{caller} {server}");
            }
        }
        for stored in list.split_whitespace().chain([""]) {
            assert_eq!(known.check(stored, REFUND), Err(Refusal::UnknownToken));
        }
    }

    #[test]
    fn a_shared_token_works_beside_credentials() {
        let list = list_hashes(&[], &Secret::new("another"));
        let known = KnownCallers::new(Some(&list), Some(&Secret::new("shared")));
        assert_eq!(known.unwrap().unwrap().check("shared", REFUND), Ok(()));
    }

    #[test]
    fn a_service_runs_only_with_its_own_credential() {
        let token = Secret::new("of the operator");
        for own in [generate("payment"), from_service_token("payment", &token)] {
            assert!(require_own("payment", Some(&own)).is_ok());
            assert!(require_own("gateway", Some(&own)).is_err());
        }
        assert!(require_own("payment", Some(&token)).is_err());
        assert!(require_own("payment", None).is_err());
    }

    #[test]
    fn a_damaged_list_does_not_open_the_server() {
        for list in ["", "\0\0", "gateway trip 12ab"] {
            assert!(KnownCallers::new(Some(list), None).is_err(), "{list:?}");
        }
    }
}
