//! A client for one OpenID provider: reads its configuration and keys, sends browsers to it, and
//! exchanges the code with which they come back for a checked ID token.
//!
//! The configuration and the keys are cached. A token that none of the cached keys has signed is
//! checked again with new keys, because providers replace them at any time.

mod signature;

use std::{num::NonZeroU32, sync::Arc, time::Duration};

use anyhow::{Context as _, ensure};
use form_urlencoded::byte_serialize;
use hexcab_chassis::{Clock, Secret};
use hexcab_types::{Email, OperatorRole, Timestamp};
use jsonwebtoken::jwk::Jwk;
use parking_lot::Mutex;
use reqwest::{Client, RequestBuilder, Url, redirect};
use serde::{
    Deserialize, Deserializer, Serialize,
    de::{DeserializeOwned, IntoDeserializer as _},
};
use serde_json::Value;

use self::signature::verify;
use super::domain::id_token::{EmailClaims, Expected, IdToken};
use crate::sign_in::domain::session::session_max;

/// Where the configuration of a provider is (OpenID Connect Discovery 1.0, section 4).
const DISCOVERY: &str = "/.well-known/openid-configuration";
/// How long the configuration and the keys are cached.
const CACHED_FOR: Duration = Duration::from_secs(3_600);
const SCOPE: &str = "openid email";
/// Google, as it calls itself.
const GOOGLE: &str = "https://accounts.google.com";
/// The claim with which Google names the organisation of an account. Private accounts do not have
/// it, but can have an address of the company, and outlive the job.
const GOOGLE_ORGANISATION: &str = "hd";

/// The provider at which operators sign in (OpenID Connect), and what it knows about hexcab.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SingleSignOnConfig {
    /// The provider, such as `https://accounts.example`. Without it there is no single sign-on.
    pub issuer: String,
    /// The id that the provider has given hexcab.
    pub client_id: String,
    /// The secret that the provider has given hexcab; none for a public client. Prefer
    /// `client_secret_file`, which reads it from a file.
    pub client_secret: Secret,
    /// Where the provider sends browsers back to: the address of the gateway with the path
    /// `/v1/operator/sign-in/single-sign-on/callback`. The provider must know it.
    pub redirect_url: String,
    /// The label of the button.
    pub label: String,
    /// Everybody whose verified address is in this domain is an operator, such as `rides.example`.
    /// It needs `domain_role` or `role_claim`. Without it, operators are invited.
    pub domain: String,
    /// The claim of the ID token that must contain `domain`, in addition to the address. By
    /// default, this is `hd` for Google, and the address is enough for other providers.
    pub domain_claim: String,
    /// The role of everybody who becomes an operator because of `domain`: `administrator`,
    /// `accountant`, `dispatcher` or `viewer`.
    #[serde(deserialize_with = "optional_role")]
    pub domain_role: Option<OperatorRole>,
    /// The claim of the ID token that has the roles of a user: `administrator`, `accountant`,
    /// `dispatcher` or `viewer`, alone or in a list. Each sign-in gives them the first of these,
    /// and who has none is refused. Without a claim, administrators choose the roles in the
    /// console.
    pub role_claim: String,
    /// Accepts addresses of which the provider does not say whether they were verified. Set it only
    /// if users cannot choose their address there, as in the company's own tenant of Microsoft
    /// Entra.
    pub trust_email: bool,
    /// How many hours after the sign-in a session ends, so that somebody whose account the provider
    /// has disabled does not stay signed in here.
    pub session_hours: NonZeroU32,
    /// The timeout of a request to the provider in milliseconds.
    pub timeout_ms: u64,
}

impl Default for SingleSignOnConfig {
    fn default() -> Self {
        Self {
            issuer: String::new(),
            client_id: String::new(),
            client_secret: Secret::default(),
            redirect_url: String::new(),
            label: "Single sign-on".to_owned(),
            domain: String::new(),
            domain_claim: String::new(),
            domain_role: None,
            role_claim: String::new(),
            trust_email: false,
            session_hours: NonZeroU32::new(12).expect("it is not 0"),
            timeout_ms: 5_000,
        }
    }
}

/// The chart sets a variable without a value to an empty text.
fn optional_role<'de, D: Deserializer<'de>>(setting: D) -> Result<Option<OperatorRole>, D::Error> {
    Option::<String>::deserialize(setting)?
        .filter(|text| !text.is_empty())
        .map(|text| OperatorRole::deserialize(text.to_lowercase().into_deserializer()))
        .transpose()
}

impl SingleSignOnConfig {
    /// How long after the sign-in a session ends.
    pub fn session_max(&self) -> Duration {
        session_max(self.session_hours)
    }

    /// The role that the provider gives a user. `Err` if it gives them none, and `Ok(None)` if
    /// administrators choose the roles here.
    pub fn role(&self, token: &IdToken) -> Result<Option<OperatorRole>, RoleMissing> {
        if self.role_claim.is_empty() {
            return Ok(None);
        }
        let role = OperatorRole::ALL
            .into_iter()
            .find(|role| token.names(&self.role_claim, role.as_str()));
        role.map(Some).ok_or(RoleMissing)
    }

    /// Whether everybody like this user is an operator: the address is in the company's domain, and
    /// the provider says that the account belongs to the company.
    pub fn is_of_company(&self, email: &Email, token: &IdToken) -> bool {
        if self.domain.is_empty() || !email.domain().eq_ignore_ascii_case(&self.domain) {
            return false;
        }
        let claim = match self.domain_claim.as_str() {
            "" if self.issuer == GOOGLE => GOOGLE_ORGANISATION,
            "" => return true,
            claim => claim,
        };
        let is_member = token.names(claim, &self.domain);
        if !is_member {
            tracing::warn!(
                claim,
                "a user has an address of the company, but their account at the provider does not belong to it, so they need \
                 an invitation"
            );
        }
        is_member
    }
}

/// The provider gives a user no role.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RoleMissing;

/// Why the provider has signed nobody in.
#[derive(Debug, thiserror::Error)]
pub enum ProviderFailure {
    /// It does not answer.
    #[error("the provider is not available: {0:#}")]
    Unavailable(anyhow::Error),
    /// It has refused the code, or its answer is invalid.
    #[error("{0:#}")]
    Refused(anyhow::Error),
}

pub struct Parameters {
    /// Comes back with the browser.
    pub state: String,
    /// Comes back in the ID token.
    pub nonce: String,
    /// Proves that the code was requested here (PKCE, RFC 7636).
    pub code_verifier: String,
    /// The hash of `code_verifier`.
    pub code_challenge: String,
}

/// The configuration that a provider publishes.
#[derive(Debug, Clone, Deserialize)]
struct Discovery {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    jwks_uri: String,
    userinfo_endpoint: Option<String>,
    #[serde(default)]
    token_endpoint_auth_methods_supported: Vec<String>,
}

#[derive(Debug, Deserialize)]
struct KeySet {
    /// Keys of kinds that nobody here knows are skipped.
    keys: Vec<Value>,
}

#[derive(Debug, Deserialize)]
struct TokenAnswer {
    id_token: String,
    access_token: String,
}

#[derive(Debug, Deserialize)]
struct UserInfo {
    sub: String,
    #[serde(flatten)]
    email: EmailClaims,
}

struct Known {
    discovery: Discovery,
    keys: Vec<Jwk>,
    read_at: Timestamp,
}

pub struct Provider {
    config: SingleSignOnConfig,
    client: Client,
    clock: Clock,
    known: Mutex<Option<Arc<Known>>>,
}

impl Provider {
    /// Creates the client. It connects with the first sign-in.
    ///
    /// # Errors
    /// If a setting is missing or invalid.
    pub fn new(config: SingleSignOnConfig, clock: Clock) -> anyhow::Result<Self> {
        ensure!(!config.client_id.is_empty(), "client_id is missing");
        ensure!(
            config.domain.is_empty()
                || config.domain_role.is_some()
                || !config.role_claim.is_empty(),
            "domain makes everybody with an address at {} an operator, and nothing names their role; set domain_role \
             (viewer, dispatcher, accountant or administrator) or role_claim, or remove domain and invite operators",
            config.domain
        );
        ensure_encrypted(&config.issuer).context("issuer")?;
        ensure_encrypted(&config.redirect_url).context("redirect_url")?;
        let client = Client::builder()
            .timeout(Duration::from_millis(config.timeout_ms))
            .redirect(redirect::Policy::none())
            .no_proxy()
            .build()
            .context("cannot create the HTTP client")?;
        Ok(Self {
            config,
            client,
            clock,
            known: Mutex::default(),
        })
    }

    pub fn config(&self) -> &SingleSignOnConfig {
        &self.config
    }

    /// The page of the provider on which a user signs in.
    ///
    /// # Errors
    /// If the provider is not available.
    pub async fn page(&self, parameters: &Parameters) -> Result<Url, ProviderFailure> {
        let known = self.known().await?;
        let mut url = Url::parse(&known.discovery.authorization_endpoint)
            .map_err(|error| ProviderFailure::Refused(error.into()))?;
        url.query_pairs_mut()
            .append_pair("response_type", "code")
            .append_pair("client_id", &self.config.client_id)
            .append_pair("redirect_uri", &self.config.redirect_url)
            .append_pair("scope", SCOPE)
            .append_pair("state", &parameters.state)
            .append_pair("nonce", &parameters.nonce)
            .append_pair("code_challenge", &parameters.code_challenge)
            .append_pair("code_challenge_method", "S256");
        Ok(url)
    }

    /// Exchanges the code with which a browser came back for the user's ID token, and checks that.
    ///
    /// # Errors
    /// If the provider is not available, refuses the code, or answers with a wrong token.
    pub async fn exchange(
        &self,
        code: &str,
        parameters: &Parameters,
    ) -> Result<IdToken, ProviderFailure> {
        let known = self.known().await?;
        let answer: TokenAnswer =
            send(self.token_request(&known.discovery, code, parameters)).await?;
        let mut token = match verify(&answer.id_token, &known.keys) {
            Ok(token) => token,
            Err(_) => verify(&answer.id_token, &self.read().await?.keys)
                .map_err(ProviderFailure::Refused)?,
        };
        let expected = Expected {
            issuer: &self.config.issuer,
            client_id: &self.config.client_id,
            nonce: &parameters.nonce,
            now: self.clock.now(),
        };
        let checked = token.check(expected);
        checked.map_err(|invalid| ProviderFailure::Refused(invalid.into()))?;
        // Providers may tell the address, or whether it was verified, only here (section 5.4 of the
        // specification).
        if let Some(url) = &known.discovery.userinfo_endpoint
            && token.email.is_incomplete(self.config.trust_email)
        {
            let request = self
                .client
                .get(url.clone())
                .bearer_auth(&answer.access_token);
            let user: UserInfo = send(request).await?;
            if user.sub != token.sub {
                let error = anyhow::anyhow!("the UserInfo endpoint answers for another user");
                return Err(ProviderFailure::Refused(error));
            }
            token.email = token.email.completed_by(user.email);
        }
        Ok(token)
    }

    /// The request to the token endpoint. The client proves who it is in the header, unless the
    /// provider only reads the body (RFC 6749, section 2.3.1).
    fn token_request(
        &self,
        discovery: &Discovery,
        code: &str,
        parameters: &Parameters,
    ) -> RequestBuilder {
        let id = &self.config.client_id;
        let secret = self.config.client_secret.expose();
        let mut form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", &self.config.redirect_url),
            ("code_verifier", &parameters.code_verifier),
        ];
        let request = self.client.post(&discovery.token_endpoint);
        let methods = &discovery.token_endpoint_auth_methods_supported;
        let supports = |method: &str| methods.iter().any(|supported| supported == method);
        if secret.is_empty() {
            form.push(("client_id", id));
        } else if supports("client_secret_post") && !supports("client_secret_basic") {
            form.extend([("client_id", id.as_str()), ("client_secret", secret)]);
        } else {
            let encoded = |text: &str| byte_serialize(text.as_bytes()).collect::<String>();
            return request
                .basic_auth(encoded(id), Some(encoded(secret)))
                .form(&form);
        }
        request.form(&form)
    }

    /// The configuration and keys of the provider, at most an hour old.
    async fn known(&self) -> Result<Arc<Known>, ProviderFailure> {
        let known = self.known.lock().clone();
        match known.filter(|known| self.clock.now() < known.read_at + CACHED_FOR) {
            Some(known) => Ok(known),
            None => self.read().await,
        }
    }

    async fn read(&self) -> Result<Arc<Known>, ProviderFailure> {
        let url = format!("{}{DISCOVERY}", self.config.issuer.trim_end_matches('/'));
        let discovery: Discovery = send(self.client.get(url)).await?;
        let checked = check(&discovery, &self.config.issuer);
        checked.map_err(ProviderFailure::Refused)?;
        let keys: KeySet = send(self.client.get(&discovery.jwks_uri)).await?;
        let keys = keys.keys.into_iter();
        let known = Arc::new(Known {
            discovery,
            keys: keys
                .filter_map(|key| serde_json::from_value(key).ok())
                .collect(),
            read_at: self.clock.now(),
        });
        *self.known.lock() = Some(known.clone());
        Ok(known)
    }
}

fn check(discovery: &Discovery, issuer: &str) -> anyhow::Result<()> {
    ensure!(
        discovery.issuer == issuer,
        "the provider calls itself {:?}; set issuer to exactly this",
        discovery.issuer
    );
    let urls = [
        Some(&discovery.authorization_endpoint),
        Some(&discovery.token_endpoint),
        Some(&discovery.jwks_uri),
        discovery.userinfo_endpoint.as_ref(),
    ];
    urls.into_iter()
        .flatten()
        .try_for_each(|url| ensure_encrypted(url))
}

/// Checks an address. Only a provider on the same machine may be called without TLS.
fn ensure_encrypted(url: &str) -> anyhow::Result<()> {
    let parsed = Url::parse(url).with_context(|| format!("{url:?} is not a valid URL"))?;
    let is_local = matches!(parsed.host_str(), Some("localhost" | "127.0.0.1" | "[::1]"));
    ensure!(
        parsed.scheme() == "https" || parsed.scheme() == "http" && is_local,
        "{url:?} must begin with https://"
    );
    Ok(())
}

async fn send<T: DeserializeOwned>(request: RequestBuilder) -> Result<T, ProviderFailure> {
    let unavailable = |error: reqwest::Error| ProviderFailure::Unavailable(error.into());
    let answer = request.send().await.map_err(unavailable)?;
    let status = answer.status();
    let url = answer.url().clone();
    let body = answer.bytes().await.map_err(unavailable)?;
    if status.is_success() {
        let read = serde_json::from_slice(&body);
        return read
            .with_context(|| format!("the answer of {url} is not as the specification says"))
            .map_err(ProviderFailure::Refused);
    }
    // RFC 6749, section 5.2. Other fields could contain secrets.
    let reason = serde_json::from_slice::<Value>(&body).unwrap_or_default();
    let reason = reason["error"].as_str().unwrap_or("no reason").to_owned();
    let error = anyhow::anyhow!("{url} answers {status}: {reason}");
    Err(if status.is_server_error() {
        ProviderFailure::Unavailable(error)
    } else {
        ProviderFailure::Refused(error)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_private_google_account_with_an_address_of_the_company_is_not_of_the_company() {
        let email = "ana+x@rides.example".parse().unwrap();
        let token = |hd: Value| {
            let claims = json!({"iss": "", "sub": "1", "aud": "", "exp": 0, "iat": 0, "hd": hd});
            serde_json::from_value::<IdToken>(claims).unwrap()
        };
        let private = token(Value::Null);
        let member = token(json!("rides.example"));
        for (issuer, domain, domain_claim, expected) in [
            (GOOGLE, "Rides.example", "", [false, true]),
            (GOOGLE, "", "", [false, false]),
            (
                "https://accounts.example",
                "rides.example",
                "",
                [true, true],
            ),
            (
                "https://accounts.example",
                "rides.example",
                "hd",
                [false, true],
            ),
            (
                "https://accounts.example",
                "rides.example",
                "org",
                [false, false],
            ),
        ] {
            let config = SingleSignOnConfig {
                issuer: issuer.into(),
                domain: domain.into(),
                domain_claim: domain_claim.into(),
                ..SingleSignOnConfig::default()
            };
            let found = [&private, &member].map(|token| config.is_of_company(&email, token));
            assert_eq!(found, expected, "{issuer} {domain} {domain_claim}");
        }
    }

    #[test]
    fn an_invalid_setting_is_named() {
        let valid = SingleSignOnConfig {
            issuer: "https://accounts.example".into(),
            client_id: "hexcab".into(),
            redirect_url: "https://rides.example/callback".into(),
            ..SingleSignOnConfig::default()
        };
        let without_id = SingleSignOnConfig {
            client_id: String::new(),
            ..valid.clone()
        };
        let without_tls = SingleSignOnConfig {
            issuer: "http://accounts.example".into(),
            ..valid.clone()
        };
        let without_redirect = SingleSignOnConfig {
            redirect_url: String::new(),
            ..valid.clone()
        };
        for (config, named) in [
            (valid, ""),
            (without_id, "client_id"),
            (without_tls, "issuer"),
            (without_redirect, "redirect_url"),
        ] {
            let error = Provider::new(config, Clock::system())
                .err()
                .map_or_else(String::new, |error| format!("{error:#}"));
            assert_eq!(error.is_empty(), named.is_empty(), "{error}");
            assert!(error.contains(named), "{error}");
        }
    }
}
