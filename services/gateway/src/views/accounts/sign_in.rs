//! Codes, tokens and sessions.
//!
//! The lifetime of a code or token is a number of seconds, because a phone's clock may be wrong.

use hexcab_proto::{
    convert::EnumText as _,
    identity::v1::{Role, SendCodeResponse, Session, SignInResponse, Tokens},
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::{
    api::text::EnumName,
    views::{instant, resource_id},
};

/// A code was sent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct CodeView {
    /// The number to which it was sent, with its country code.
    #[schemars(example = &"+14155550100")]
    pub phone: String,
    /// How long the code is valid, seconds.
    #[schemars(example = 300)]
    pub expires_in_s: i64,
}

impl CodeView {
    /// Creates the view at this machine time.
    pub fn new(sent: SendCodeResponse, phone: String, now: Timestamp) -> Self {
        Self {
            phone,
            expires_in_s: seconds_until(sent.expire_time, now),
        }
    }
}

/// The tokens of a session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct TokensView {
    /// The token for the header `Authorization: Bearer …`.
    #[schemars(example = &"eyJ0eXAiOiJhdCtqd3QiLCJhbGciOiJFZERTQSJ9.…")]
    pub access_token: String,
    /// How long the access token is valid, seconds.
    #[schemars(example = 600)]
    pub access_expires_in_s: i64,
    /// The token for `POST /v1/sessions/refresh`.
    #[schemars(example = &"a1f0c2…")]
    pub refresh_token: String,
    /// How long the refresh token is valid, seconds.
    #[schemars(example = 5_184_000)]
    pub refresh_expires_in_s: i64,
}

impl TokensView {
    /// Creates the view at this machine time.
    pub fn new(tokens: Tokens, now: Timestamp) -> Self {
        Self {
            access_token: tokens.access_token,
            access_expires_in_s: seconds_until(tokens.access_expire_time, now),
            refresh_token: tokens.refresh_token,
            refresh_expires_in_s: seconds_until(tokens.refresh_expire_time, now),
        }
    }
}

/// A new session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct SignedInView {
    /// What the account is for.
    #[schemars(with = "EnumName<Role>")]
    pub role: &'static str,
    /// The id of the rider or driver.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// Whether this sign-in created the account.
    pub created: bool,
    /// The id of the session.
    #[schemars(with = "Uuid")]
    pub session: String,
    /// The tokens. A web app gets a cookie instead.
    #[serde(flatten)]
    pub tokens: Option<TokensView>,
}

impl SignedInView {
    pub fn new(signed_in: &SignInResponse, role: Role, tokens: Option<TokensView>) -> Self {
        Self {
            role: role.text(),
            id: resource_id(&signed_in.account),
            created: signed_in.created,
            session: resource_id(&signed_in.session),
            tokens,
        }
    }
}

/// A session in the list.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct SessionView {
    /// The id of the session.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The name of the device, as it was given at sign-in.
    #[schemars(example = &"Pixel 9")]
    pub device: String,
    /// When the session started.
    pub created_at: Option<Timestamp>,
    /// When the session got its current refresh token.
    pub refreshed_at: Option<Timestamp>,
}

impl From<Session> for SessionView {
    fn from(session: Session) -> Self {
        Self {
            id: resource_id(&session.name),
            device: session.device,
            created_at: instant(session.create_time),
            refreshed_at: instant(session.refresh_time),
        }
    }
}

/// The whole seconds until a time. It is 0 when the time has passed or is missing.
pub fn seconds_until(at: Option<prost_types::Timestamp>, now: Timestamp) -> i64 {
    instant(at).map_or(0, |at| (at - now).num_seconds().max(0))
}

#[cfg(test)]
mod tests {
    use hexcab_proto::convert::to_timestamp;

    use super::*;

    #[test]
    fn lifetimes_are_whole_seconds_from_now() {
        let at = |text: &str| text.parse::<Timestamp>().unwrap();
        let tokens = Tokens {
            access_expire_time: Some(to_timestamp(at("2026-05-30T17:10:00Z"))),
            refresh_expire_time: Some(to_timestamp(at("2026-05-30T16:59:59Z"))),
            ..Tokens::default()
        };
        let view = TokensView::new(tokens, at("2026-05-30T17:00:00.5Z"));
        assert_eq!(
            (view.access_expires_in_s, view.refresh_expires_in_s),
            (599, 0)
        );
        let now = at("2026-05-30T17:00:00Z");
        let sent = SendCodeResponse { expire_time: None };
        assert_eq!(CodeView::new(sent, String::new(), now).expires_in_s, 0);
    }
}
