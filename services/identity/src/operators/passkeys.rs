//! Passkeys of operators: adding them, and signing in with one.
//!
//! A passkey replaces password and second factor: its owner has the device, and unlocks it with a
//! PIN or biometrics.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::{
    Clock,
    status::{error, field_error},
};
use hexcab_pg::PgError;
use hexcab_types::{OperatorId, PasskeyId, RequestId, Timestamp};
use tonic::{Code, Status};
use uuid::Uuid;

use super::{
    store::{
        OperatorStore,
        challenges::Challenge,
        passkeys::{AddedPasskey, NewPasskey, PASSKEYS_MAX, Passkey, PasskeySignIn},
        tries::NewTry,
    },
    webauthn::{Created, Options, Refused, RelyingParty, StoredCredential, Used},
};
use crate::{
    database::Database,
    domain::{
        hash_key::{HashKey, Purpose},
        line::Line,
    },
    sign_in::domain::session::Session,
    status::{DOMAIN, Failure},
};

/// How long the options for a browser can be used: the time that `webauthn_rp` gives the browser.
pub const OPTIONS_TTL: Duration = Duration::from_secs(5 * 60);

/// Why a request about passkeys failed.
#[derive(Debug, thiserror::Error)]
pub enum PasskeyFailure {
    #[error("an operator can have {PASSKEYS_MAX} passkeys; remove one that is not used")]
    Limited,
    /// The browser's answer to the options for a new passkey is wrong.
    #[error("the passkey cannot be added: {0}")]
    Invalid(String),
    #[error("the options for the browser have expired or were used; request new ones")]
    OptionsExpired,
    /// The passkey is unknown, or was used in a wrong way.
    #[error("the passkey does not work here; sign in with your password, and add a new passkey")]
    Wrong,
    /// The signature counter of the passkey did not grow.
    #[error(
        "there may be a copy of this passkey; sign in with your password, remove the passkey, and add a new one"
    )]
    Copied,
    /// The operator has no such passkey.
    #[error("the passkey does not exist")]
    NotFound,
    #[error(transparent)]
    Other(#[from] Failure),
}

impl From<PgError> for PasskeyFailure {
    fn from(error: PgError) -> Self {
        Self::Other(error.into())
    }
}

impl From<PasskeyFailure> for Status {
    fn from(failure: PasskeyFailure) -> Self {
        let (code, reason) = match failure {
            PasskeyFailure::Limited => (Code::FailedPrecondition, "PASSKEYS_LIMITED"),
            PasskeyFailure::Invalid(_) => {
                let code = Code::InvalidArgument;
                let reason = "PASSKEY_INVALID";
                return field_error(code, reason, DOMAIN, "credential_json", failure.to_string());
            }
            PasskeyFailure::OptionsExpired => (Code::FailedPrecondition, "PASSKEY_OPTIONS_EXPIRED"),
            PasskeyFailure::Wrong => (Code::Unauthenticated, "PASSKEY_WRONG"),
            PasskeyFailure::Copied => (Code::Unauthenticated, "PASSKEY_COPIED"),
            PasskeyFailure::NotFound => (Code::NotFound, "PASSKEY_NOT_FOUND"),
            PasskeyFailure::Other(failure) => return failure.into(),
        };
        error(code, reason, DOMAIN, failure.to_string())
    }
}

pub struct Addition {
    pub request: RequestId,
    pub operator: OperatorId,
    pub title: Line,
    /// The browser's answer.
    pub credential: String,
}

pub struct PasskeyLogin {
    pub request: RequestId,
    /// The browser's answer.
    pub credential: String,
    pub device: String,
    /// The network of the device.
    pub address: String,
}

/// Manages passkeys and signs operators in.
#[derive(Clone)]
pub struct Passkeys {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
    pub hash_key: HashKey,
    /// Knows the rules of WebAuthn.
    pub relying_party: Arc<RelyingParty>,
    /// How long after the sign-in a session ends.
    pub session_max: Duration,
}

impl Passkeys {
    pub(crate) fn store(&self) -> OperatorStore {
        OperatorStore::new(self.store.clone())
    }

    /// The options with which an operator's browser creates a passkey, and when they expire.
    ///
    /// # Errors
    /// Returns an error when the operator does not exist or has too many passkeys, or the database
    /// is not available.
    pub async fn prepare(
        &self,
        operator: OperatorId,
    ) -> Result<(String, Timestamp), PasskeyFailure> {
        let profile = self
            .store()
            .operator_profile(operator)
            .await?
            .ok_or(Failure::OperatorNotFound)?;
        let known = self.store().credential_ids(operator).await?;
        if known.len() >= PASSKEYS_MAX {
            return Err(PasskeyFailure::Limited);
        }
        let party = &self.relying_party;
        let options = party.creation_options(operator, &profile.email, known);
        self.save(Some(operator), options).await
    }

    /// The options with which a browser signs in, and when they expire.
    pub async fn prepare_sign_in(&self) -> Result<(String, Timestamp), PasskeyFailure> {
        self.save(None, self.relying_party.request_options()).await
    }

    async fn save(
        &self,
        operator: Option<OperatorId>,
        options: anyhow::Result<Options>,
    ) -> Result<(String, Timestamp), PasskeyFailure> {
        let options =
            options.map_err(|error| Failure::Bug(error.context("options for a browser")))?;
        let expires_at = self.clock.now() + OPTIONS_TTL;
        let challenge = Challenge {
            id: options.challenge,
            operator,
            state: options.state,
            expires_at,
            used_by: None,
        };
        self.store().create_challenge(&challenge).await?;
        Ok((options.json, expires_at))
    }

    /// Adds the passkey that a browser has created. A repeated request gets the same one.
    ///
    /// # Errors
    /// Returns an error when the browser's answer is wrong, its options have expired, or the
    /// database is not available.
    pub async fn add(&self, addition: Addition) -> Result<Passkey, PasskeyFailure> {
        let invalid = |refused: Refused| PasskeyFailure::Invalid(refused.to_string());
        let (answer, challenge) = Created::read(&addition.credential).map_err(invalid)?;
        let challenge = self.store().challenge(challenge).await?;
        let now = self.clock.now();
        let challenge = challenge
            .filter(|it| it.operator == Some(addition.operator) && it.expires_at > now)
            .ok_or(PasskeyFailure::OptionsExpired)?;
        let created = self
            .relying_party
            .check_created(&challenge.state, &answer)
            .map_err(invalid)?;
        if self
            .store()
            .operator_profile(addition.operator)
            .await?
            .is_none()
        {
            return Err(Failure::OperatorNotFound.into());
        }
        let new = NewPasskey {
            id: PasskeyId::from(Uuid::now_v7()),
            request: addition.request,
            operator: addition.operator,
            title: addition.title.to_string(),
            credential_id: created.id,
            public_key: created.public_key,
            state: created.state,
            challenge: challenge.id,
        };
        match self.store().add_passkey(&new, now).await? {
            AddedPasskey::Added(passkey) => Ok(passkey),
            AddedPasskey::TooMany => Err(PasskeyFailure::Limited),
            AddedPasskey::Known => Err(PasskeyFailure::Invalid("it was added before".into())),
            AddedPasskey::ChallengeUsed => Err(PasskeyFailure::OptionsExpired),
        }
    }

    /// Starts a session of the operator to whom a passkey belongs. A repeated request gets the same
    /// session.
    ///
    /// # Errors
    /// Returns an error when the browser's answer is wrong, its options have expired, a limit is
    /// reached, or the database is not available.
    pub async fn sign_in(&self, login: PasskeyLogin) -> Result<Session, PasskeyFailure> {
        let now = self.clock.now();
        let read = Used::read(&login.credential);
        let id = read
            .as_ref()
            .map_or(&[][..], |(answer, _)| answer.credential_id());
        let new = NewTry {
            id: Uuid::now_v7(),
            email_hash: self.hash_key.hash(Purpose::EnteredPasskey, Uuid::nil(), id),
            address: login.address,
            created_at: now,
        };
        // Counted before anything is checked, so that unreadable answers count against the limit,
        // too.
        if let Some(retry_after) = self.store().count_try(&new).await? {
            return Err(Failure::SignInLimited { retry_after }.into());
        }
        let (answer, challenge) = read.map_err(refused)?;
        let passkey = self
            .store()
            .passkey_key(answer.credential_id())
            .await?
            .ok_or(PasskeyFailure::Wrong)?;
        let challenge = self
            .store()
            .challenge(challenge)
            .await?
            .filter(|it| it.operator.is_none() && it.expires_at > now)
            .ok_or(PasskeyFailure::OptionsExpired)?;
        // The first attempt has stored its signature counter, so a repetition would look like a
        // copy.
        let is_repeated = match challenge.used_by {
            Some(used) if used.request == login.request => true,
            Some(_) => return Err(PasskeyFailure::OptionsExpired),
            None => false,
        };
        let stored = StoredCredential {
            operator: passkey.account_id.into(),
            public_key: &passkey.public_key,
            state: &passkey.state,
        };
        let party = &self.relying_party;
        let new_state = party.check_used(&challenge.state, &answer, &stored, is_repeated);
        let sign_in = PasskeySignIn {
            try_id: new.id,
            request: login.request,
            challenge: challenge.id,
            new_state: new_state.map_err(refused)?,
            passkey,
            device: login.device,
            new_session: Uuid::now_v7().into(),
            session_ends_at: now + self.session_max,
        };
        let session = self.store().sign_in_with_passkey(&sign_in, now).await?;
        session.ok_or(PasskeyFailure::OptionsExpired)
    }
}

/// A passkey that was refused. The operator cannot change the reason, so it is only in the log.
fn refused(refused: Refused) -> PasskeyFailure {
    tracing::warn!(reason = %refused, "a sign-in with a passkey was refused");
    match refused {
        Refused::Wrong(_) => PasskeyFailure::Wrong,
        Refused::Copied => PasskeyFailure::Copied,
    }
}
