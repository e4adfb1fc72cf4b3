//! Issues the tokens of sessions, and refreshes and ends sessions.

use std::time::Duration;

use hexcab_chassis::{
    Clock,
    token::{USER_TOKEN_TYPE, UserClaims, user_claims},
};
use hexcab_types::{SessionId, Timestamp};

use super::{
    domain::session::{ACCESS_TTL, FIRST_GENERATION, RefreshToken, Session},
    signing_keys::SigningKeys,
    store::SignInStore,
};
use crate::{
    database::Database,
    domain::{
        account::AccountId,
        hash_key::{HashKey, Purpose},
    },
    drivers::hooks::{DriversConfig, approval},
    restores,
    sign_in::store::sessions::Contact,
    status::Failure,
};

/// How often a browser's session is extended at most.
const EXTENDED_AFTER: Duration = Duration::from_secs(3_600);

#[derive(Debug, Clone)]
pub struct Tokens {
    /// The user token for the gateway.
    pub access: String,
    pub access_expires_at: Timestamp,
    pub refresh: String,
    pub refresh_expires_at: Timestamp,
    /// For a browser, instead of the other tokens. Empty after a refresh.
    pub browser_secret: String,
}

/// Issues tokens and manages sessions.
#[derive(Clone)]
pub struct Sessions {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
    pub hash_key: HashKey,
    pub signing_keys: SigningKeys,
    /// Decides which drivers get an approval in their token.
    pub drivers: DriversConfig,
}

impl Sessions {
    fn store(&self) -> SignInStore {
        SignInStore::new(self.store.clone())
    }

    /// Returns the first tokens of a session. The refresh token and the browser's secret are always
    /// the same.
    ///
    /// # Errors
    /// Returns an error when the access token cannot be signed, or a restore has paused the
    /// operator.
    pub async fn first_tokens(&self, session: &Session) -> Result<Tokens, Failure> {
        // Every way to sign in ends here.
        if matches!(session.account, AccountId::Operator(_))
            && restores::is_paused(&self.store, session.account).await?
        {
            self.end(session.account, Some(session.id)).await?;
            return Err(Failure::AccessPaused);
        }
        let id = session.id.uuid();
        Ok(Tokens {
            browser_secret: self.hash_key.secret_of(Purpose::BrowserSession, id),
            ..self.tokens(session, FIRST_GENERATION).await?
        })
    }

    /// Exchanges a refresh token for new tokens. Ends the session if the token was replaced too
    /// long ago, because then somebody else may have a copy of it.
    ///
    /// # Errors
    /// Returns an error when the session has ended or the database is not available.
    pub async fn refresh(&self, token: &str) -> Result<Tokens, Failure> {
        let token = RefreshToken::decode(token, &self.hash_key).ok_or(Failure::SessionEnded)?;
        let now = self.clock.now();
        if let Some(session) = self.store().replace_newest(token, now).await? {
            return self.tokens(&session, session.generation).await;
        }
        let session = self
            .store()
            .session(token.session, now)
            .await?
            .ok_or(Failure::SessionEnded)?;
        // The answer to the first refresh may have been lost.
        if session.repeats_successor_of(token.generation, now) {
            return self.tokens(&session, token.generation + 1).await;
        }
        tracing::warn!(
            session = %session.id,
            "the session ends, because a refresh token was used again after it was replaced"
        );
        self.end(session.account, Some(session.id)).await?;
        Err(Failure::SessionEnded)
    }

    /// The open sessions of an account, the newest first.
    pub async fn list(&self, account: AccountId) -> Result<Vec<Session>, Failure> {
        Ok(self.store().sessions(account, self.clock.now()).await?)
    }

    /// Ends one session of an account, or all of them. A session that has ended is no error.
    pub async fn end(&self, account: AccountId, session: Option<SessionId>) -> Result<(), Failure> {
        Ok(self
            .store()
            .end_sessions(account, session, self.clock.now())
            .await?)
    }

    /// Finds the session with the secret of a browser's cookie, and keeps it open.
    ///
    /// # Errors
    /// Returns an error when the session has ended or the database is not available.
    pub async fn find_by_browser_secret(&self, secret: &str) -> Result<Session, Failure> {
        let id = self
            .hash_key
            .id_of(Purpose::BrowserSession, secret)
            .ok_or(Failure::SessionEnded)?;
        let now = self.clock.now();
        let session = self
            .store()
            .session(id.into(), now)
            .await?
            .ok_or(Failure::SessionEnded)?;
        if session.refreshed_at + EXTENDED_AFTER <= now {
            // A browser has no refresh token. For its session, this is only the record of its last
            // use.
            let newest = RefreshToken {
                session: session.id,
                generation: session.generation,
            };
            self.store().replace_newest(newest, now).await?;
        }
        Ok(session)
    }

    /// An open session, and how its owner signs in.
    ///
    /// # Errors
    /// Returns an error when the session has ended or the database is not available.
    pub async fn get(&self, id: SessionId) -> Result<(Session, Contact), Failure> {
        let session = self
            .store()
            .session(id, self.clock.now())
            .await?
            .ok_or(Failure::SessionNotFound)?;
        let contact = self.store().contact(session.account).await?;
        Ok((session, contact))
    }

    async fn tokens(&self, session: &Session, generation: i32) -> Result<Tokens, Failure> {
        let now = self.clock.now();
        // No gateway is told when a session expires.
        let expires_at = session.expires_at.min(now + ACCESS_TTL);
        let ttl_s = expires_at.timestamp() - now.timestamp();
        let approval = match session.account {
            AccountId::Driver(driver) => approval(&self.store, driver, &self.drivers, now).await?,
            AccountId::Rider(_) | AccountId::Operator(_) => None,
        };
        let claims = UserClaims {
            sid: Some(session.id.name()),
            approval,
            ..user_claims(session.user(), now.timestamp(), ttl_s)
        };
        let refresh = RefreshToken {
            session: session.id,
            generation,
        };
        Ok(Tokens {
            access: self
                .signing_keys
                .signer()
                .await?
                .sign(USER_TOKEN_TYPE, &claims)?,
            access_expires_at: expires_at,
            refresh: refresh.encode(&self.hash_key),
            refresh_expires_at: session.expires_at,
            browser_secret: String::new(),
        })
    }
}
