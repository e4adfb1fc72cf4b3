//! Operators sign in at a provider. [`super::openid`] talks to it.
//!
//! The browser first comes here, then goes to the provider, and comes back with a code. Its
//! parameters are hashes of the id of its visit with the service's secret, so the database stores
//! none of them.

use std::{sync::Arc, time::Duration};

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_chassis::{Clock, status::error};
use hexcab_pg::PgError;
use hexcab_types::{Email, RequestId, Timestamp};
use sha2::{Digest as _, Sha256};
use tonic::{Code, Status};
use uuid::Uuid;

use super::{
    openid::{Parameters, Provider, ProviderFailure, RoleMissing},
    store::{
        OperatorStore,
        single_sign_on::{ProviderSignIn, ProviderSignedIn, SingleSignOn},
        tries::NewTry,
    },
};
use crate::{
    database::Database,
    domain::hash_key::{HashKey, Purpose},
    sign_in::{domain::session::Session, hooks::find_session},
    status::{DOMAIN, Failure},
};

/// How long a user may be at the provider.
pub const PROVIDER_TTL: Duration = Duration::from_secs(10 * 60);

/// Why nobody was signed in.
#[derive(Debug, thiserror::Error)]
pub enum SingleSignOnFailure {
    /// There is no provider.
    #[error("there is no single sign-on here; sign in with your password or a passkey")]
    NotConfigured,
    #[error(
        "the provider of the single sign-on does not answer; retry later, or sign in with your password or a passkey"
    )]
    Unavailable,
    /// The browser came back too late, or twice.
    #[error("this sign-in took too long or was used already; start it again")]
    Expired,
    /// The provider has refused the code, or its answer is wrong.
    #[error(
        "the single sign-on failed; start it again, and if this does not help, ask the people who run this service to read \
         the log of identity"
    )]
    Failed,
    /// The provider does not know whether the address belongs to the user.
    #[error(
        "your provider does not say that your e-mail address was verified; verify it there and sign in again, or ask the people \
         who run this service to read about single_sign_on.trust_email"
    )]
    EmailNotVerified,
    /// The user is no operator.
    #[error(
        "{0} is not an operator here; ask an operator to invite this address, or sign in at the provider with another one"
    )]
    NotInvited(String),
    /// The provider gives the user no role.
    #[error(
        "your account at the provider has no role for hexcab; ask the people who manage it to give you one: administrator, \
         accountant, dispatcher or viewer"
    )]
    RoleMissing,
    /// The address belongs to another user of the provider than before.
    #[error(
        "another person has signed in with the address {0} before; if it is yours, ask an operator for a one-time link"
    )]
    Another(String),
    #[error(transparent)]
    Other(#[from] Failure),
}

impl From<PgError> for SingleSignOnFailure {
    fn from(error: PgError) -> Self {
        Self::Other(error.into())
    }
}

impl From<ProviderFailure> for SingleSignOnFailure {
    fn from(failure: ProviderFailure) -> Self {
        tracing::warn!(error = %failure, "a single sign-on failed");
        match failure {
            ProviderFailure::Unavailable(_) => Self::Unavailable,
            ProviderFailure::Refused(_) => Self::Failed,
        }
    }
}

impl From<SingleSignOnFailure> for Status {
    fn from(failure: SingleSignOnFailure) -> Self {
        use SingleSignOnFailure as F;
        let (code, reason) = match failure {
            F::NotConfigured => (Code::FailedPrecondition, "SINGLE_SIGN_ON_NOT_CONFIGURED"),
            F::Unavailable => (Code::Unavailable, "SINGLE_SIGN_ON_UNAVAILABLE"),
            F::Expired => (Code::Unauthenticated, "SINGLE_SIGN_ON_EXPIRED"),
            F::Failed => (Code::Unauthenticated, "SINGLE_SIGN_ON_FAILED"),
            F::EmailNotVerified => (Code::PermissionDenied, "EMAIL_NOT_VERIFIED"),
            F::NotInvited(_) => (Code::PermissionDenied, "OPERATOR_NOT_INVITED"),
            F::RoleMissing => (Code::PermissionDenied, "OPERATOR_ROLE_MISSING"),
            F::Another(_) => (Code::PermissionDenied, "OPERATOR_IS_ANOTHER"),
            F::Other(failure) => return failure.into(),
        };
        error(code, reason, DOMAIN, failure.to_string())
    }
}

/// A browser that comes back from the provider.
pub struct Return {
    pub request: RequestId,
    /// The parameter with which it was sent there.
    pub state: String,
    pub code: String,
    /// The network of the device.
    pub address: String,
}

/// A browser that may go to the provider.
pub struct Departure {
    pub url: String,
    /// The parameter with which the browser comes back.
    pub state: String,
    /// Until when it may come back.
    pub expires_at: Timestamp,
}

#[derive(Clone)]
pub struct SingleSignOns {
    /// Stores visits, accounts and sessions.
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
    /// The key from which the parameters of a sign-in are derived.
    pub hash_key: HashKey,
    /// The provider, if there is one.
    pub provider: Option<Arc<Provider>>,
}

impl SingleSignOns {
    fn store(&self) -> OperatorStore {
        OperatorStore::new(self.store.clone())
    }

    /// The label of the button; none without a provider.
    pub fn label(&self) -> Option<&str> {
        let provider = self.provider.as_ref()?;
        Some(&provider.config().label)
    }

    fn provider(&self) -> Result<&Provider, SingleSignOnFailure> {
        let provider = self.provider.as_deref();
        provider.ok_or(SingleSignOnFailure::NotConfigured)
    }

    /// Sends a browser to the provider.
    ///
    /// # Errors
    /// Returns an error when there is no provider, or it or the database is not available.
    pub async fn start(&self, device: String) -> Result<Departure, SingleSignOnFailure> {
        let single_sign_on = SingleSignOn {
            id: Uuid::new_v4(),
            device,
            expires_at: self.clock.now() + PROVIDER_TTL,
            used_by: None,
        };
        let parameters = self.parameters(single_sign_on.id);
        let url = self.provider()?.page(&parameters).await?;
        self.store().create_single_sign_on(&single_sign_on).await?;
        Ok(Departure {
            url: url.into(),
            state: parameters.state,
            expires_at: single_sign_on.expires_at,
        })
    }

    /// Starts a session for a browser that comes back. A repeated request gets the same session.
    ///
    /// # Errors
    /// Returns an error when the provider has not signed an operator in, a limit is reached, or the
    /// provider or the database is not available.
    pub async fn finish(&self, browser: Return) -> Result<Session, SingleSignOnFailure> {
        let provider = self.provider()?;
        let now = self.clock.now();
        let entered = browser.state.as_bytes();
        let new = NewTry {
            id: Uuid::now_v7(),
            email_hash: self
                .hash_key
                .hash(Purpose::SingleSignOn, Uuid::nil(), entered),
            address: browser.address,
            created_at: now,
        };
        if let Some(retry_after) = self.store().count_try(&new).await? {
            return Err(Failure::SignInLimited { retry_after }.into());
        }
        let expired = SingleSignOnFailure::Expired;
        let id = self.hash_key.id_of(Purpose::SingleSignOn, &browser.state);
        let Some(id) = id else { return Err(expired) };
        let Some(single_sign_on) = self
            .store()
            .single_sign_on(id)
            .await?
            .filter(|it| it.expires_at > now)
        else {
            return Err(expired);
        };
        if let Some(used) = single_sign_on.used_by {
            // The provider accepts its code only once.
            let session = find_session(&self.store, used.session, now)
                .await?
                .filter(|_| used.request == browser.request);
            return session.ok_or(expired);
        }
        let token = provider
            .exchange(&browser.code, &self.parameters(id))
            .await?;
        let config = provider.config();
        let email = token
            .email
            .verified(config.trust_email)
            .and_then(|email| email.parse::<Email>().ok())
            .ok_or(SingleSignOnFailure::EmailNotVerified)?;
        let role = config
            .role(&token)
            .map_err(|RoleMissing| SingleSignOnFailure::RoleMissing)?;
        let sign_in = ProviderSignIn {
            try_id: new.id,
            request: browser.request,
            single_sign_on,
            issuer: config.issuer.clone(),
            client_id: config.client_id.clone(),
            role_of_company: role
                .or(config.domain_role)
                .filter(|_| config.is_of_company(&email, &token)),
            subject: token.sub,
            role,
            email,
            new_account: Uuid::now_v7(),
            new_session: Uuid::now_v7().into(),
            session_ends_at: now + config.session_max(),
        };
        let email = || sign_in.email.as_str().to_owned();
        match self.store().sign_in_from_provider(&sign_in, now).await? {
            ProviderSignedIn::Session(session) => Ok(session),
            ProviderSignedIn::Used => Err(expired),
            ProviderSignedIn::NotInvited => Err(SingleSignOnFailure::NotInvited(email())),
            ProviderSignedIn::Another => Err(SingleSignOnFailure::Another(email())),
        }
    }

    /// The parameters of a visit. They are always the same.
    fn parameters(&self, id: Uuid) -> Parameters {
        let hash = |purpose| URL_SAFE_NO_PAD.encode(self.hash_key.hash(purpose, id, &[]));
        let code_verifier = hash(Purpose::CodeVerifier);
        Parameters {
            state: self.hash_key.secret_of(Purpose::SingleSignOn, id),
            nonce: hash(Purpose::Nonce),
            code_challenge: URL_SAFE_NO_PAD.encode(Sha256::digest(&code_verifier)),
            code_verifier,
        }
    }
}
