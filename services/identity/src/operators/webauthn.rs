//! The rules of WebAuthn (<https://www.w3.org/TR/webauthn-3/>): makes the options with which
//! browsers create and use passkeys, and checks their answers. `webauthn_rp` does the work.
//!
//! A passkey must be discoverable, so that nobody has to enter an e-mail address, and its owner
//! must enter a PIN or use biometrics each time. Which device made it does not matter, so there is
//! no attestation.

use std::convert::Infallible;

use anyhow::{Context as _, ensure};
use hexcab_types::OperatorId;
use reqwest::Url;
use serde::{Deserialize, Serialize};
use uuid::Uuid;
use webauthn_rp::{
    AuthenticatedCredential, DiscoverableAuthentication16, DiscoverableAuthenticationServerState,
    DiscoverableCredentialRequestOptions, PublicKeyCredentialCreationOptions, Registration,
    RegistrationServerState,
    bin::{Decode as _, Encode as _},
    request::{
        AsciiDomain, PublicKeyCredentialDescriptor, RpId,
        auth::{AuthenticationVerificationOptions, SignatureCounterEnforcement},
        register::{
            CredProtect, PublicKeyCredentialUserEntity, RegistrationVerificationOptions,
            UserHandle, Username,
        },
    },
    response::{
        AuthTransports, CredentialId, Origin,
        auth::error::AuthCeremonyErr,
        register::{CompressedPubKey, DynamicState, StaticState, error::RegCeremonyErr},
    },
};

/// The name that authenticators show for an operator whose address they cannot show.
const OPERATOR: &str = "operator";

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PasskeyConfig {
    /// The domain to which passkeys belong, such as `rides.example`. They work on it and its
    /// subdomains. Passkeys of another domain do not work.
    pub domain: String,
    /// The origins of the web apps in which operators use passkeys, such as
    /// `https://office.rides.example`. By default it is `https://` and the domain, and for
    /// `localhost` every port.
    pub origins: Vec<String>,
}

impl Default for PasskeyConfig {
    fn default() -> Self {
        Self {
            domain: "localhost".to_owned(),
            origins: Vec::new(),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum AllowedOrigin {
    Exactly(String),
    /// Every port of this machine.
    Localhost,
}

impl PartialEq<Origin<'_>> for AllowedOrigin {
    fn eq(&self, origin: &Origin<'_>) -> bool {
        match self {
            Self::Exactly(allowed) => origin.0 == *allowed,
            Self::Localhost => Url::parse(&origin.0)
                .is_ok_and(|url| url.host_str() == Some("localhost") && url.path() == "/"),
        }
    }
}

/// Why an answer of a browser is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// The answer is wrong, or belongs to another domain or origin.
    #[error("{0}")]
    Wrong(String),
    /// The signature counter did not grow, so there may be a copy of the passkey.
    #[error("the signature counter did not grow")]
    Copied,
}

impl Refused {
    fn wrong(error: impl std::fmt::Display) -> Self {
        Self::Wrong(error.to_string())
    }
}

pub struct Options {
    pub challenge: Uuid,
    /// What is needed to check the answer.
    pub state: Vec<u8>,
    pub json: String,
}

/// A passkey that a browser has created.
pub struct NewCredential {
    /// The id that the authenticator has chosen.
    pub id: Vec<u8>,
    pub public_key: Vec<u8>,
    /// What changes with each use, such as the signature counter.
    pub state: Vec<u8>,
}

/// The answer of a browser that has created a passkey.
pub struct Created(Registration);

impl Created {
    /// Reads the answer and its challenge.
    ///
    /// # Errors
    /// If it has another form.
    pub fn read(json: &str) -> Result<(Self, Uuid), Refused> {
        let answer = Registration::from_json_relaxed(json.as_bytes()).map_err(Refused::wrong)?;
        let challenge = answer.challenge_relaxed().map_err(Refused::wrong)?;
        Ok((Self(answer), Uuid::from_u128(challenge.0)))
    }
}

/// The answer of a browser that has used a passkey.
pub struct Used(DiscoverableAuthentication16);

impl Used {
    /// Reads the answer and its challenge.
    ///
    /// # Errors
    /// If it has another form.
    pub fn read(json: &str) -> Result<(Self, Uuid), Refused> {
        let answer = DiscoverableAuthentication16::from_json_relaxed(json.as_bytes())
            .map_err(Refused::wrong)?;
        let challenge = answer.challenge_relaxed().map_err(Refused::wrong)?;
        Ok((Self(answer), Uuid::from_u128(challenge.0)))
    }

    pub fn credential_id(&self) -> &[u8] {
        self.0.raw_id().into_inner()
    }
}

pub struct StoredCredential<'a> {
    pub operator: OperatorId,
    pub public_key: &'a [u8],
    /// What changes with each use.
    pub state: &'a [u8],
}

/// Makes the options for browsers and checks their answers.
pub struct RelyingParty {
    domain: RpId,
    origins: Vec<AllowedOrigin>,
}

impl RelyingParty {
    /// Uses the configured domain and origins.
    ///
    /// # Errors
    /// If the domain is invalid, or browsers would not let an origin use its passkeys.
    pub fn new(config: &PasskeyConfig) -> anyhow::Result<Self> {
        let domain = &config.domain;
        let url = Url::parse(&format!("https://{domain}/")).ok();
        ensure!(
            url.is_some_and(|url| url.domain() == Some(domain)),
            "domain {domain:?} must be a name such as rides.example, in lower case"
        );
        let id = AsciiDomain::try_from(domain.clone()).context("domain")?;
        let origins = match (config.origins.is_empty(), domain.as_str()) {
            (true, "localhost") => vec![AllowedOrigin::Localhost],
            (true, _) => vec![AllowedOrigin::Exactly(format!("https://{domain}"))],
            (false, _) => config
                .origins
                .iter()
                .map(|text| origin(text, domain))
                .collect::<anyhow::Result<_>>()?,
        };
        Ok(Self {
            domain: RpId::Domain(id),
            origins,
        })
    }

    /// The options with which a browser creates a passkey for an operator. `known` are the
    /// credentials that they have, so that no device gets a second one.
    ///
    /// # Errors
    /// If the library cannot make them, which is a bug.
    pub fn creation_options(
        &self,
        operator: OperatorId,
        email: &str,
        known: Vec<Vec<u8>>,
    ) -> anyhow::Result<Options> {
        let handle = UserHandle::from(operator.uuid().into_bytes());
        let user = PublicKeyCredentialUserEntity {
            name: Username::try_from(email).or_else(|_| Username::try_from(OPERATOR))?,
            id: &handle,
            display_name: None,
        };
        let excluded = known
            .into_iter()
            .map(|id| {
                Ok(PublicKeyCredentialDescriptor {
                    id: CredentialId::try_from(id)?,
                    transports: AuthTransports::NONE,
                })
            })
            .collect::<anyhow::Result<_>>()?;
        let mut options = PublicKeyCredentialCreationOptions::passkey(&self.domain, user, excluded);
        // Many authenticators do not know this extension, and browsers would refuse them. The PIN
        // is checked at each sign-in.
        options.extensions.cred_protect = CredProtect::None;
        let challenge = Uuid::from_u128(options.challenge.as_data());
        let (server, browser) = options.start_ceremony()?;
        Ok(Options {
            challenge,
            state: server.encode()?,
            json: serde_json::to_string(&browser)?,
        })
    }

    /// The options with which a browser signs in with any passkey of this domain.
    ///
    /// # Errors
    /// If the library cannot make them, which is a bug.
    pub fn request_options(&self) -> anyhow::Result<Options> {
        let options = DiscoverableCredentialRequestOptions::passkey(&self.domain);
        let challenge = Uuid::from_u128(options.0.challenge.as_data());
        let (server, browser) = options.start_ceremony()?;
        Ok(Options {
            challenge,
            state: server.encode()?,
            json: serde_json::to_string(&browser)?,
        })
    }

    /// Checks a new passkey (section 7.1 of the specification).
    ///
    /// # Errors
    /// If the answer does not belong to the options with this state.
    pub fn check_created(&self, state: &[u8], answer: &Created) -> Result<NewCredential, Refused> {
        let state = RegistrationServerState::<16>::decode(state).map_err(Refused::wrong)?;
        let options = RegistrationVerificationOptions::<AllowedOrigin, AllowedOrigin> {
            allowed_origins: &self.origins,
            // Browsers and their extensions add outputs that nobody has asked for.
            error_on_unsolicited_extensions: false,
            ..RegistrationVerificationOptions::default()
        };
        let credential = state
            .verify(&self.domain, &answer.0, &options)
            .map_err(|error: RegCeremonyErr| Refused::wrong(error))?;
        let Ok(public_key) = credential.static_state().encode();
        Ok(NewCredential {
            id: credential.id().into_inner().to_vec(),
            public_key,
            state: encode(credential.dynamic_state()),
        })
    }

    /// Checks the use of a passkey (section 7.2 of the specification), and returns its new state.
    /// The signature counter of a repeated request does not grow.
    ///
    /// # Errors
    /// If the answer does not belong to the options with this state and to this passkey, or the
    /// signature counter did not grow.
    pub fn check_used(
        &self,
        state: &[u8],
        answer: &Used,
        stored: &StoredCredential<'_>,
        is_repeated: bool,
    ) -> Result<Vec<u8>, Refused> {
        let state = DiscoverableAuthenticationServerState::decode(state).map_err(Refused::wrong)?;
        let handle = UserHandle::from(stored.operator.uuid().into_bytes());
        let public_key =
            StaticState::<CompressedPubKey<[u8; 32], [u8; 32], [u8; 48], Vec<u8>>>::decode(
                stored.public_key,
            );
        let dynamic = <[u8; 7]>::try_from(stored.state).map_err(Refused::wrong)?;
        let mut credential = AuthenticatedCredential::new(
            answer.0.raw_id(),
            &handle,
            public_key.map_err(Refused::wrong)?,
            DynamicState::decode(dynamic).map_err(Refused::wrong)?,
        )
        .map_err(Refused::wrong)?;
        let options = AuthenticationVerificationOptions::<AllowedOrigin, AllowedOrigin> {
            allowed_origins: &self.origins,
            error_on_unsolicited_extensions: false,
            sig_counter_enforcement: if is_repeated {
                SignatureCounterEnforcement::Ignore
            } else {
                SignatureCounterEnforcement::Fail
            },
            ..AuthenticationVerificationOptions::default()
        };
        match state.verify(&self.domain, &answer.0, &mut credential, &options) {
            Ok(_) => Ok(encode(credential.dynamic_state())),
            Err(AuthCeremonyErr::SignatureCounter) => Err(Refused::Copied),
            Err(error) => Err(Refused::wrong(error)),
        }
    }
}

fn encode(state: DynamicState) -> Vec<u8> {
    let encoded: Result<_, Infallible> = state.encode();
    let Ok(bytes) = encoded;
    bytes.to_vec()
}

/// Reads an origin on which browsers accept passkeys of the domain.
fn origin(text: &str, domain: &str) -> anyhow::Result<AllowedOrigin> {
    let url = Url::parse(text).with_context(|| format!("origin {text:?} is not a valid URL"))?;
    let host = url.host_str().unwrap_or_default();
    ensure!(
        host == domain || host.ends_with(&format!(".{domain}")),
        "origin {text:?} must be on the domain {domain}"
    );
    ensure!(
        url.scheme() == "https" || host == "localhost",
        "origin {text:?} must begin with https://, because browsers have no passkeys on other pages"
    );
    Ok(AllowedOrigin::Exactly(url.origin().ascii_serialization()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn accepts(domain: &str, origins: &[&str], from: &str) -> Option<bool> {
        let config = PasskeyConfig {
            domain: domain.to_owned(),
            origins: origins.iter().map(|&origin| origin.to_owned()).collect(),
        };
        let party = RelyingParty::new(&config).ok()?;
        let from = Origin(from.into());
        Some(party.origins.iter().any(|allowed| *allowed == from))
    }

    #[test]
    fn passkeys_are_accepted_from_the_configured_origins() {
        let office = "https://office.rides.example";
        for (domain, origins, from, expected) in [
            ("localhost", &[][..], "http://localhost:8080", Some(true)),
            ("localhost", &[], "http://localhost.example", Some(false)),
            ("rides.example", &[], "https://rides.example", Some(true)),
            ("rides.example", &[], office, Some(false)),
            ("rides.example", &[office], office, Some(true)),
            (
                "rides.example",
                &["https://office.rides.example/"],
                office,
                Some(true),
            ),
            (
                "rides.example",
                &[office],
                "https://rides.example",
                Some(false),
            ),
            (
                "rides.example",
                &["http://office.rides.example"],
                office,
                None,
            ),
            (
                "rides.example",
                &["https://rides.example.org"],
                office,
                None,
            ),
            (
                "rides.example",
                &["https://bad-rides.example"],
                office,
                None,
            ),
            ("https://rides.example", &[], office, None),
        ] {
            let answer = accepts(domain, origins, from);
            assert_eq!(answer, expected, "{domain} {origins:?} {from}");
        }
    }
}
