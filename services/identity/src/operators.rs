//! Accounts of operators: one-time links, and sign-in with a password and a code of an
//! authenticator app, or a recovery code.
//!
//! Invariant: nothing in the answers depends on whether an e-mail address has an account, until the
//! password and the code are right.

pub(crate) mod config;
pub mod domain;
pub(crate) mod grpc;
pub(crate) mod hooks;
pub(crate) mod invitation_mail;
pub mod openid;
pub(crate) mod passkeys;
pub(crate) mod passwords;
pub(crate) mod recovery_codes;
pub(crate) mod single_sign_on;
pub(crate) mod store;
pub(crate) mod webauthn;

use std::{sync::Arc, time::Duration};

use hexcab_chassis::{Clock, GrpcServer};
use hexcab_proto::identity::v1::{
    api_key_service_server::ApiKeyServiceServer, audit_service_server::AuditServiceServer,
    operator_service_server::OperatorServiceServer, passkey_service_server::PasskeyServiceServer,
    recovery_code_service_server::RecoveryCodeServiceServer,
    single_sign_on_service_server::SingleSignOnServiceServer,
};
use hexcab_types::{Email, OperatorId, OperatorRole, RequestId, Timestamp, id::FleetId};
use uuid::Uuid;

pub use self::config::OperatorsConfig;
use self::{
    grpc::{
        api_keys::ApiKeyApi, audit::AuditApi, operators::OperatorApi, passkeys::PasskeyApi,
        recovery_codes::RecoveryCodeApi, single_sign_on::SingleSignOnApi,
    },
    invitation_mail::InvitationMail,
    openid::{Provider, SingleSignOnConfig},
    passkeys::Passkeys,
    recovery_codes::RecoveryCodes,
    single_sign_on::SingleSignOns,
    store::OperatorStore,
    webauthn::RelyingParty,
};
use crate::{
    context::Context,
    database::Database,
    domain::hash_key::{HashKey, Purpose},
    operators::{
        domain::{
            operator_link::{self, LINK_TTL, OperatorLink},
            password::Password,
            recovery_code::SecondFactor,
            totp::TotpKey,
        },
        passwords::Passwords,
        store::{
            actions::Action,
            operator_links::{CreatedLink, NewLink, SetUp},
            operators::{EnteredFactor, OperatorSignIn},
            tries::NewTry,
        },
    },
    sign_in::{
        domain::{
            code::{Code, CodeCheck},
            session::{Session, session_max},
        },
        sessions::Sessions,
    },
    status::Failure,
};

/// The method in the audit log of an invitation that did not come from an operator.
const INVITED_BY_SERVICE: &str = "InviteOperator";

pub(crate) fn start(
    context: &Context,
    server: GrpcServer,
    sessions: Sessions,
    mail: InvitationMail,
    relying_party: RelyingParty,
    provider: Option<Provider>,
) -> GrpcServer {
    let Context {
        config,
        db,
        clock,
        hash_key,
    } = context;

    let session_max = session_max(config.operators.session_hours);
    let operators = OperatorApi {
        operators: Operators {
            store: db.clone(),
            clock: clock.clone(),
            hash_key: hash_key.clone(),
            passwords: Passwords::default(),
            session_max,
        },
        sessions: sessions.clone(),
        mail,
    };
    let passkeys = PasskeyApi {
        passkeys: Passkeys {
            store: db.clone(),
            clock: clock.clone(),
            hash_key: hash_key.clone(),
            relying_party: Arc::new(relying_party),
            session_max,
        },
        sessions: sessions.clone(),
    };
    let single_sign_on = SingleSignOnApi {
        single_sign_ons: SingleSignOns {
            store: db.clone(),
            clock: clock.clone(),
            hash_key: hash_key.clone(),
            provider: provider.map(Arc::new),
        },
        sessions,
    };
    let recovery_codes = RecoveryCodeApi(RecoveryCodes {
        store: db.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
    });
    server
        .add(OperatorServiceServer::new(operators))
        .add(PasskeyServiceServer::new(passkeys))
        .add(SingleSignOnServiceServer::new(single_sign_on))
        .add(RecoveryCodeServiceServer::new(recovery_codes))
        .add(ApiKeyServiceServer::new(ApiKeyApi {
            store: db.clone(),
            clock: clock.clone(),
        }))
        .add(AuditServiceServer::new(AuditApi {
            store: db.clone(),
            clock: clock.clone(),
        }))
}

/// Gives `domain_role` to the administrators whom the single sign-on admitted without a named role.
pub(crate) async fn replace_assumed_roles(
    db: &Database,
    config: &SingleSignOnConfig,
    now: Timestamp,
) -> Result<(), hexcab_pg::PgError> {
    // With a claim, each sign-in sets the role.
    let Some(role) = config.domain_role.filter(|_| config.role_claim.is_empty()) else {
        return Ok(());
    };
    for operator in OperatorStore::new(db.clone())
        .replace_assumed_roles(role, now)
        .await?
    {
        tracing::info!(%operator, role = role.as_str(), "an administrator whom nobody had named has the role of their domain");
    }
    Ok(())
}

#[derive(Debug, Clone)]
pub struct Invitation {
    pub request: RequestId,
    /// The operator's address; none for the first operator.
    pub email: Option<Email>,
    /// The fleet for which they will work; none for the house.
    pub fleet: Option<FleetId>,
    /// It may be missing for the first operator, and for somebody who is an operator.
    pub role: Option<OperatorRole>,
    /// The gateway records the invitation of an operator.
    pub invited_by: Option<OperatorId>,
}

/// What an operator enters after they have opened their link.
pub struct Enrolment {
    pub request: RequestId,
    pub link_secret: String,
    /// Their address, if the link has none.
    pub email: Option<Email>,
    pub password: Password,
    pub code: Code,
    pub device: String,
}

pub struct Login {
    pub request: RequestId,
    pub email: String,
    pub password: String,
    /// The code of their authenticator app, or a recovery code.
    pub code: SecondFactor,
    pub device: String,
    /// The network of their device.
    pub address: String,
}

/// Invites operators and signs them in.
#[derive(Clone)]
pub struct Operators {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
    /// Makes the secrets of links and the keys of authenticator apps.
    pub hash_key: HashKey,
    pub passwords: Passwords,
    /// How long after the sign-in a session ends.
    pub session_max: Duration,
}

impl Operators {
    pub(crate) fn store(&self) -> OperatorStore {
        OperatorStore::new(self.store.clone())
    }

    /// Makes a link, and returns its secret and when it expires. A repeated request gets the same
    /// link.
    ///
    /// # Errors
    /// Returns an error when the link is for the first operator and there is one, a new operator
    /// has no role, or the database is not available.
    pub async fn invite(&self, invitation: Invitation) -> Result<(String, Timestamp), Failure> {
        let now = self.clock.now();
        let new = NewLink {
            id: Uuid::now_v7(),
            request: invitation.request,
            created_at: now,
            expires_at: now + LINK_TTL,
            action: invitation
                .invited_by
                .is_none()
                .then(|| service_action(&invitation, now)),
            email: invitation.email,
            fleet: invitation.fleet,
            role: invitation.role,
            invited_by: invitation.invited_by,
        };
        let link = match self.store().create_link(&new).await? {
            CreatedLink::Link(link) => link,
            CreatedLink::OperatorExists => return Err(Failure::OperatorExists),
            CreatedLink::RoleMissing => return Err(Failure::RoleMissing),
        };
        let secret = operator_link::encode(link.id, &self.hash_key);
        Ok((secret, link.expires_at))
    }

    /// Returns the link with this secret, and the key for the operator's authenticator app.
    ///
    /// # Errors
    /// Returns an error when the link was used or has expired, or the database is not available.
    pub async fn open_link(&self, secret: &str) -> Result<(OperatorLink, TotpKey), Failure> {
        let link = self.link(secret).await?;
        if link.used_by.is_some() || link.expires_at <= self.clock.now() {
            return Err(Failure::LinkInvalid);
        }
        let key = TotpKey::of_link(link.id, &self.hash_key);
        Ok((link, key))
    }

    async fn link(&self, secret: &str) -> Result<OperatorLink, Failure> {
        let id = operator_link::decode(secret, &self.hash_key).ok_or(Failure::LinkInvalid)?;
        let link = self.store().link(id).await?;
        link.ok_or(Failure::LinkInvalid)
    }

    /// Uses a link, and starts a session. A repeated request gets the same session.
    ///
    /// # Errors
    /// Returns an error when the link or the code is not valid, or the database is not available.
    pub async fn set_up(&self, enrolment: Enrolment) -> Result<Session, Failure> {
        let link = self.link(&enrolment.link_secret).await?;
        let now = self.clock.now();
        let check = link.check(enrolment.request, now);
        if check == CodeCheck::Wrong {
            return Err(Failure::LinkInvalid);
        }
        let key = TotpKey::of_link(link.id, &self.hash_key);
        // The code may have expired when the request is repeated, and the link shows who repeats
        // it.
        let totp_step = match check {
            CodeCheck::Repeated(_) => 0,
            CodeCheck::Right | CodeCheck::Wrong => key
                .step_of(&enrolment.code, now)
                .ok_or(Failure::CodeWrong)?,
        };
        let set_up = SetUp {
            request: enrolment.request,
            link: link.id,
            email: link
                .email
                .or(enrolment.email)
                .ok_or(Failure::EmailMissing)?,
            password_hash: self.passwords.hash(enrolment.password).await?,
            totp_step,
            device: enrolment.device,
            new_account: Uuid::now_v7(),
            new_session: Uuid::now_v7().into(),
            session_ends_at: now + self.session_max,
        };
        let session = self.store().use_link(&set_up, now).await?;
        session.ok_or(Failure::LinkInvalid)
    }

    /// Starts a session if password and code are right. A repeated request gets the same session.
    ///
    /// # Errors
    /// Returns an error when one of them is wrong, a limit is reached, or the database is not
    /// available.
    pub async fn sign_in(&self, login: Login) -> Result<Session, Failure> {
        let now = self.clock.now();
        let entered = login.email.trim().to_lowercase();
        let new = NewTry {
            id: Uuid::now_v7(),
            email_hash: self
                .hash_key
                .hash(Purpose::EnteredEmail, Uuid::nil(), entered.as_bytes()),
            address: login.address,
            created_at: now,
        };
        // Counted before the slow hash, so that attempts at the same time cannot exceed the limit.
        if let Some(retry_after) = self.store().count_try(&new).await? {
            tracing::warn!(
                address = new.address,
                "an operator cannot sign in for some time, because there were too many wrong attempts"
            );
            return Err(Failure::SignInLimited { retry_after });
        }
        let wrong = Failure::PasswordOrCodeWrong;
        let (Ok(email), Ok(password)) = (entered.parse::<Email>(), Password::new(login.password))
        else {
            return Err(wrong);
        };
        let credentials = self.store().credentials(&email).await?;
        let hash = credentials.as_ref().map(|it| it.password_hash.clone());
        // An operator who only signs in by single sign-on has no password, and must not be told
        // from somebody unknown.
        let hash = hash.filter(|hash| !hash.is_empty());
        // Also without an account, so that the time of the answer does not show who has one.
        let is_right = self.passwords.is_right(password, hash).await?;
        let Some(credentials) = credentials.filter(|_| is_right) else {
            return Err(wrong);
        };
        let second_factor = match &login.code {
            SecondFactor::App(code) => {
                let key = TotpKey::of_link(credentials.link, &self.hash_key);
                EnteredFactor::App(key.step_of(code, now))
            }
            SecondFactor::Recovery(code) => {
                EnteredFactor::Recovery(code.hash(credentials.operator, &self.hash_key))
            }
        };
        let sign_in = OperatorSignIn {
            try_id: new.id,
            request: login.request,
            email,
            // The password was checked outside of the transaction, which makes sure that it is
            // still the same.
            password_hash: credentials.password_hash,
            second_factor,
            device: login.device,
            new_session: Uuid::now_v7().into(),
            session_ends_at: now + self.session_max,
        };
        let session = self.store().sign_in_operator(&sign_in, now).await?;
        session.ok_or(wrong)
    }
}

/// What the audit log says about an invitation that did not come from an operator.
fn service_action(invitation: &Invitation, now: Timestamp) -> Action {
    let email = invitation.email.as_ref();
    Action {
        action_id: Uuid::now_v7(),
        actor: String::new(),
        actor_title: String::new(),
        method: INVITED_BY_SERVICE.to_owned(),
        object: email.map_or_else(String::new, |email| email.as_str().to_owned()),
        idempotency_key: invitation.request.to_string(),
        trace_id: String::new(),
        address: String::new(),
        http_status: Some(200),
        reason: String::new(),
        note: String::new(),
        create_time: now,
    }
}
