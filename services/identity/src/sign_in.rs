//! Sends codes to phones, and starts a session for the right code.
//!
//! Invariant: nothing in the answers depends on whether a phone number has an account, until its
//! owner has entered the right code.

pub mod domain;
pub mod grpc;
pub(crate) mod hooks;
pub(crate) mod phone_notice;
pub(crate) mod phones;
pub mod sender;
pub mod sessions;
pub mod signing_keys;
pub mod store;

use std::sync::Arc;

use hexcab_chassis::{Clock, GrpcServer};
use hexcab_proto::identity::v1::{
    contact_service_server::ContactServiceServer, identity_service_server::IdentityServiceServer,
    session_service_server::SessionServiceServer,
    signing_key_service_server::SigningKeyServiceServer,
};
use hexcab_sender::SendError;
use hexcab_telemetry::metrics::{Counter, KeyValue};
use hexcab_types::{RequestId, Timestamp};
use uuid::Uuid;

use self::{
    grpc::{IdentityApi, contacts::ContactApi, sessions::SessionApi, signing_keys::SigningKeyApi},
    phone_notice::PhoneNotice,
    phones::Phones,
    sender::CodeSender,
    sessions::Sessions,
    store::{
        SignInStore,
        accounts::PhoneOwner,
        attempt::{Attempt, NewSignIn},
    },
};
use crate::{
    context::Context,
    database::Database,
    domain::{account::Role, hash_key::HashKey},
    sign_in::{
        domain::{
            code::{CODE_TTL, Code},
            installation::Installation,
            limits::{CodeLimits, LimitReached, Scope},
            rider_id,
            session::Session,
        },
        sender::{CodeMessage, Sender},
        store::{
            code_requests::{NewCode, Requested},
            valid_codes::ValidCode,
        },
    },
    status::Failure,
};

static REQUESTED: Counter = Counter::new(
    "hexcab.identity.codes",
    "{code}",
    "requested sign-in codes, by result: sent, refused by the provider, failed, or the limit that refused them",
);

pub(crate) fn start(
    context: &Context,
    server: GrpcServer,
    sessions: Sessions,
    sender: CodeSender,
    notice: PhoneNotice,
) -> GrpcServer {
    let Context {
        config,
        db,
        clock,
        hash_key,
    } = context;

    let sign_in = SignIn {
        store: db.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
        limits: config.codes.clone(),
        sender: Arc::new(sender),
    };
    let phones = Phones {
        store: db.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
        notice,
    };
    let keys = SigningKeyApi(sessions.signing_keys.clone());
    server
        .add(SessionServiceServer::new(SessionApi(sessions.clone())))
        .add(SigningKeyServiceServer::new(keys))
        .add(IdentityServiceServer::new(IdentityApi::new(
            sign_in, sessions,
        )))
        .add(ContactServiceServer::new(ContactApi(phones)))
}

#[derive(Debug, Clone)]
pub struct CodeRequest {
    pub id: RequestId,
    pub owner: PhoneOwner,
    /// The address that the request came from, if known.
    pub address: Option<String>,
    /// The installation of the app that requests it; none if the app has no id.
    pub installation: Option<Installation>,
}

#[derive(Clone)]
pub struct SignIn {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
    pub hash_key: HashKey,
    pub limits: CodeLimits,
    pub sender: Arc<dyn Sender>,
}

impl SignIn {
    fn store(&self) -> SignInStore {
        SignInStore::new(self.store.clone())
    }

    pub fn installation(&self, id: &str) -> Option<Installation> {
        Installation::new(id, &self.hash_key)
    }

    /// Sends a new code and returns when it expires. Repeating a request sends no second code.
    ///
    /// # Errors
    /// Returns an error when a limit is reached, the code could not be sent, or the database is not
    /// available.
    pub async fn send_code(&self, request: CodeRequest) -> Result<Timestamp, Failure> {
        let id = Uuid::now_v7();
        let code = Code::derive(id, &self.hash_key);
        let now = self.clock.now();
        let new = NewCode {
            id,
            request: request.id,
            owner: request.owner,
            address: request.address,
            installation: request.installation,
            hash: code.hash(id, &self.hash_key),
            created_at: now,
            expires_at: now + CODE_TTL,
        };
        // Stored before it is sent, so that the limits count a message even if this process ends.
        match self.store().request_code(&new, &self.limits).await? {
            Requested::WasSent(expires_at) => return Ok(expires_at),
            Requested::Limited(reached) => return Err(refused(reached)),
            Requested::Send => {}
        }
        let message = CodeMessage {
            id,
            phone: new.owner.phone,
            role: new.owner.role,
            code,
            expires_at: new.expires_at,
        };
        let sent = self.sender.send(&message).await;
        self.record(id, sent).await?;
        Ok(new.expires_at)
    }

    /// The newest valid code of each phone number and role, the newest first.
    ///
    /// # Errors
    /// Returns an error when a provider sends the codes, or the database is not available.
    pub async fn valid_codes(&self) -> Result<Vec<ValidCode>, Failure> {
        if !self.sender.shows_codes() {
            return Err(Failure::CodesNotShown);
        }
        Ok(self
            .store()
            .valid_codes(&self.hash_key, self.clock.now())
            .await?)
    }

    /// Stores whether a code was sent.
    async fn record(&self, id: Uuid, sent: Result<(), SendError>) -> Result<(), Failure> {
        count(match &sent {
            Ok(()) => "sent",
            Err(SendError::Refused(_)) => "refused",
            Err(SendError::NotSent { .. } | SendError::Unanswered(_)) => "failed",
        });
        let recorded = match &sent {
            Ok(()) => self.store().code_was_sent(id).await,
            Err(SendError::Refused(_) | SendError::NotSent { .. }) => {
                self.store().code_was_not_sent(id).await
            }
            // The message may have cost money, so the limits count it.
            Err(SendError::Unanswered(_)) => Ok(()),
        };
        // The caller needs to know whether the message is on its way, so this error does not change
        // the answer.
        if let Err(error) = recorded {
            let error = format!("{:#}", anyhow::Error::new(error));
            tracing::warn!(error, "cannot store whether a sign-in code was sent");
        }
        sent.map_err(|error| {
            tracing::warn!(%error, "a sign-in code was not sent");
            match error {
                SendError::Refused(_) => Failure::PhoneRefused,
                SendError::NotSent { .. } | SendError::Unanswered(_) => Failure::CodeNotSent,
            }
        })
    }

    /// Starts a session for the right code. Repeating a request returns the same session.
    ///
    /// # Errors
    /// Returns an error when the code is wrong or the database is not available.
    pub async fn sign_in(&self, attempt: Attempt) -> Result<Session, Failure> {
        let new_account = if attempt.owner.role == Role::Rider {
            rider_id::from_random(rand::random()).uuid()
        } else {
            Uuid::now_v7()
        };
        let sign_in = NewSignIn {
            attempt,
            new_account,
            new_session: Uuid::now_v7().into(),
            at: self.clock.now(),
        };
        let session = self.store().sign_in(&sign_in, &self.hash_key).await?;
        session.ok_or(Failure::CodeWrong)
    }
}

fn refused(reached: LimitReached) -> Failure {
    let limit = match reached.scope {
        Scope::Number => "limited_number",
        Scope::Address => "limited_address",
        Scope::Prefix => "limited_prefix",
        Scope::Service => "limited_service",
    };
    count(limit);
    match reached.scope {
        Scope::Number | Scope::Address => {}
        // Other people cannot sign in either, so an operator should know.
        Scope::Prefix | Scope::Service => {
            tracing::warn!(
                limit,
                "no sign-in code was sent, because a limit is reached"
            );
        }
    }
    Failure::CodesLimited(reached)
}

fn count(result: &'static str) {
    REQUESTED.add(1, &[KeyValue::new("hexcab.code.result", result)]);
}
