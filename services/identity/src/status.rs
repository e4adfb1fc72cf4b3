//! The errors of identity, and their gRPC statuses.

use std::time::Duration;

use hexcab_chassis::{
    status::{error, field_error, internal, with_retry},
    token::TokenError,
};
use hexcab_pg::PgError;
use hexcab_phone::PhoneInvalid;
use hexcab_proto::convert::FieldError;
use hexcab_types::email::EmailInvalid;
use tonic::{Code, Status};

use crate::{
    drivers::domain::{fleet::FLEETS_MAX, position_key::KEYS_MAX},
    operators::{domain::password::PasswordInvalid, passwords::HashingFailed},
    sign_in::domain::limits::LimitReached,
};

/// The `domain` of the error reasons of this service.
pub const DOMAIN: &str = "identity.hexcab";

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// A limit allows no further code.
    #[error(transparent)]
    CodesLimited(#[from] LimitReached),
    #[error("the code could not be sent; retry")]
    CodeNotSent,
    #[error("a provider sends the codes (sender.kind), so only the phones have them")]
    CodesNotShown,
    /// The sender says that this number gets no messages: it does not exist, is no mobile phone, or
    /// its owner has answered STOP.
    #[error(
        "this phone number gets no messages from us; check it, or send START to the number from which our messages come if you \
         have answered one with STOP"
    )]
    PhoneRefused,
    /// The code is wrong, used or expired, or was tried too often.
    #[error("the code is wrong or not valid any more; check it, or request another one")]
    CodeWrong,
    /// The person has started too many exports of their data.
    #[error("only a few exports are allowed within 24 hours; retry later")]
    ExportsLimited {
        /// When the next export is allowed.
        retry_after: Duration,
    },
    /// The refresh token belongs to no open session.
    #[error("the session has ended; sign in again")]
    SessionEnded,
    #[error(
        "the id of the new rider belongs to another account or to a desk; use the one from FindRider"
    )]
    RiderIdUsed,
    /// There is no open session with this id.
    #[error("the session does not exist or has ended")]
    SessionNotFound,
    /// An operator's link is wrong, was used or has expired.
    #[error("the link is wrong or not valid any more; ask another operator for a new one")]
    LinkInvalid,
    /// The link is for the first operator, and there is one.
    #[error("an operator has already set up their account, and can invite others")]
    OperatorExists,
    #[error("the first operator must choose an e-mail address")]
    EmailMissing,
    /// An invitation of somebody who is not an operator names no role.
    #[error("is required for a new operator: administrator, accountant, dispatcher or viewer")]
    RoleMissing,
    /// The address, the password or the code of an operator is wrong.
    #[error("the e-mail address, the password or the code is wrong; each code works once")]
    PasswordOrCodeWrong,
    #[error("there were too many wrong attempts to sign in; retry later")]
    SignInLimited {
        /// When the next attempt is allowed.
        retry_after: Duration,
    },
    /// There is no operator with this id.
    #[error(
        "this operator has no account; another operator can make a one-time link, which sets one up"
    )]
    OperatorNotFound,
    #[error(
        "this operator is the only administrator; make another operator an administrator first, because nobody else could invite and \
         remove operators"
    )]
    LastAdministrator,
    #[error(
        "your account is paused after a restore; ask the owner of the installation to run `hexcab paused`"
    )]
    AccessPaused,
    /// An operator without a password needs no recovery codes.
    #[error(
        "you have no password, and recovery codes work only together with one; another operator can make a one-time link \
         for you, with which you choose a password"
    )]
    PasswordMissing,
    #[error("the API key is wrong or has ended")]
    KeyInvalid,
    /// There is no API key with this id.
    #[error("the API key does not exist")]
    KeyNotFound,
    /// There is no working position key with this id.
    #[error("the position key does not exist")]
    PositionKeyNotFound,
    #[error("a driver can have {KEYS_MAX} position keys; end one that is not used")]
    PositionKeysLimited,
    /// There is no account of a rider or driver with this id.
    #[error("the account does not exist, or was erased")]
    ContactNotFound,
    /// The id of a driver was sent as that of a rider, or the other way round.
    #[error(
        "belongs to an account in another role; check whether the person is a rider or a driver"
    )]
    OtherRole,
    #[error(
        "the phone number has an account of its own; sign in with the number, or let an operator take it from that account"
    )]
    PhoneTaken,
    /// There is no account of a driver with this id.
    #[error("there is no account of this driver; drivers get one when they sign in by phone")]
    DriverNotFound,
    #[error("there is no fleet with this name; create it first")]
    FleetNotFound,
    #[error("there can be {FLEETS_MAX} fleets")]
    FleetsLimited,
    /// A password could not be hashed.
    #[error(transparent)]
    Hashing(#[from] HashingFailed),
    /// Something failed that cannot fail.
    #[error(transparent)]
    Bug(anyhow::Error),
    /// The database is not available or refused a statement.
    #[error(transparent)]
    Store(#[from] PgError),
    #[error("the access token could not be signed")]
    Token(#[from] TokenError),
}

impl From<Failure> for Status {
    fn from(failure: Failure) -> Self {
        let (code, reason) = match &failure {
            Failure::CodesLimited(reached) => {
                let code = Code::ResourceExhausted;
                let reason = "CODES_LIMITED";
                let status = error(code, reason, DOMAIN, reached.to_string());
                return with_retry(&status, reached.retry_after);
            }
            Failure::CodeNotSent => (Code::Unavailable, "CODE_NOT_SENT"),
            Failure::CodesNotShown => (Code::FailedPrecondition, "CODES_NOT_SHOWN"),
            Failure::PhoneRefused => (Code::FailedPrecondition, "PHONE_REFUSED"),
            Failure::CodeWrong => (Code::Unauthenticated, "CODE_WRONG"),
            Failure::ExportsLimited { retry_after } => {
                let code = Code::ResourceExhausted;
                let reason = "EXPORTS_LIMITED";
                let status = error(code, reason, DOMAIN, failure.to_string());
                return with_retry(&status, *retry_after);
            }
            Failure::SessionEnded => (Code::Unauthenticated, "SESSION_ENDED"),
            Failure::RiderIdUsed => (Code::FailedPrecondition, "RIDER_ID_USED"),
            Failure::SessionNotFound => (Code::NotFound, "SESSION_NOT_FOUND"),
            Failure::LinkInvalid => (Code::Unauthenticated, "LINK_INVALID"),
            Failure::OperatorExists => (Code::FailedPrecondition, "OPERATOR_EXISTS"),
            Failure::EmailMissing => return email_invalid(EmailInvalid),
            Failure::RoleMissing => return FieldError::new("role", failure.to_string()).into(),
            Failure::PasswordOrCodeWrong => (Code::Unauthenticated, "PASSWORD_OR_CODE_WRONG"),
            Failure::SignInLimited { retry_after } => {
                let code = Code::ResourceExhausted;
                let reason = "SIGN_IN_LIMITED";
                let status = error(code, reason, DOMAIN, failure.to_string());
                return with_retry(&status, *retry_after);
            }
            Failure::OperatorNotFound => (Code::NotFound, "OPERATOR_NOT_FOUND"),
            Failure::LastAdministrator => (Code::FailedPrecondition, "LAST_ADMINISTRATOR"),
            Failure::AccessPaused => (Code::FailedPrecondition, "ACCESS_PAUSED"),
            Failure::PasswordMissing => (Code::FailedPrecondition, "PASSWORD_MISSING"),
            Failure::KeyInvalid => (Code::Unauthenticated, "KEY_INVALID"),
            Failure::KeyNotFound => (Code::NotFound, "KEY_NOT_FOUND"),
            Failure::PositionKeyNotFound => (Code::NotFound, "POSITION_KEY_NOT_FOUND"),
            Failure::PositionKeysLimited => (Code::FailedPrecondition, "POSITION_KEYS_LIMITED"),
            Failure::ContactNotFound => (Code::NotFound, "CONTACT_NOT_FOUND"),
            Failure::OtherRole => return FieldError::new("account", failure.to_string()).into(),
            Failure::PhoneTaken => (Code::FailedPrecondition, "PHONE_TAKEN"),
            Failure::DriverNotFound => (Code::NotFound, "DRIVER_NOT_FOUND"),
            Failure::FleetNotFound => (Code::NotFound, "FLEET_NOT_FOUND"),
            Failure::FleetsLimited => (Code::FailedPrecondition, "FLEETS_LIMITED"),
            Failure::Hashing(error) => {
                tracing::error!(%error, "a password could not be hashed");
                return internal(DOMAIN);
            }
            Failure::Bug(error) => {
                tracing::error!(
                    error = format!("{error:#}"),
                    "a request failed because of a bug"
                );
                return internal(DOMAIN);
            }
            Failure::Store(error) => return store_status(error),
            Failure::Token(error) => {
                tracing::error!(%error, "an access token could not be signed");
                return internal(DOMAIN);
            }
        };
        error(code, reason, DOMAIN, failure.to_string())
    }
}

/// The status for an error of Postgres. Drivers, invitations and API keys refer to their fleet.
pub fn store_status(error: &PgError) -> Status {
    match error.constraint() {
        Some(name) if name.ends_with("_fleet_known") => Failure::FleetNotFound.into(),
        // A sign-in has created an account with the number while another account was changed to it.
        Some("accounts_phone_once") => Failure::PhoneTaken.into(),
        Some(_) | None => error.status(DOMAIN),
    }
}

pub fn phone_invalid(error: PhoneInvalid) -> Status {
    let code = Code::InvalidArgument;
    let reason = "PHONE_INVALID";
    field_error(code, reason, DOMAIN, "phone", error.to_string())
}

/// The status for an invalid e-mail address.
pub fn email_invalid(error: EmailInvalid) -> Status {
    let code = Code::InvalidArgument;
    let reason = "EMAIL_INVALID";
    field_error(code, reason, DOMAIN, "email", error.to_string())
}

/// The status for a password that is too short or too long.
pub fn password_invalid(error: PasswordInvalid) -> Status {
    let code = Code::InvalidArgument;
    let reason = "PASSWORD_INVALID";
    field_error(code, reason, DOMAIN, "password", error.to_string())
}
