//! How a user gets tokens: with a code that is sent to their phone, or directly from the sign-in
//! service.

use std::time::Duration;

use reqwest::Method;
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use super::{Api, Role, error::CallError, send};

/// The name of the phones in the list of sessions.
const DEVICE: &str = "simulated phone";

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Login {
    /// The sign-in service gives everyone a token for any id. The user has no account.
    Id(Uuid),
    /// With a code that is sent to this phone number. The user has an account.
    Phone(String),
}

#[derive(Debug, Clone)]
pub struct Tokens {
    pub access: String,
    /// How long it is valid, in real time.
    pub lifetime: Duration,
    /// The token for the next tokens, if the user has an account.
    pub refresh: Option<String>,
}

#[derive(Deserialize)]
struct IssuedToken {
    token: String,
    expires_in_s: u64,
}

#[derive(Deserialize)]
struct SentCode {
    code: String,
}

#[derive(Deserialize)]
struct SessionTokens {
    access_token: String,
    access_expires_in_s: u64,
    refresh_token: String,
}

impl From<SessionTokens> for Tokens {
    fn from(tokens: SessionTokens) -> Self {
        Self {
            access: tokens.access_token,
            lifetime: Duration::from_secs(tokens.access_expires_in_s),
            refresh: Some(tokens.refresh_token),
        }
    }
}

impl Api {
    /// Signs in.
    ///
    /// # Errors
    /// As [`Api::call`].
    pub async fn sign_in(&self, role: Role, login: &Login) -> Result<Tokens, CallError> {
        let _turn = self
            .sign_in_permits
            .acquire()
            .await
            .map_err(|_| CallError::Network("CLOSED".to_owned()))?;
        match login {
            Login::Id(id) => self.issued_token(role, *id).await,
            Login::Phone(phone) => self.sign_in_by_phone(role, phone).await,
        }
    }

    /// Exchanges a refresh token for new tokens.
    ///
    /// # Errors
    /// As [`Api::call`]; [`CallError::Unauthorized`] when the session has ended.
    pub async fn refresh(&self, refresh_token: &str) -> Result<Tokens, CallError> {
        let body = json!({ "refresh_token": refresh_token });
        let request = self.request(Method::POST, "/v1/sessions/refresh");
        let tokens: SessionTokens = send(request.json(&body)).await?;
        Ok(tokens.into())
    }

    async fn issued_token(&self, role: Role, id: Uuid) -> Result<Tokens, CallError> {
        let body = json!({ "role": role.as_str(), "id": id });
        let url = format!("{}/v1/tokens", self.sign_in);
        let issued: IssuedToken = send(self.http.post(url).json(&body)).await?;
        Ok(Tokens {
            access: issued.token,
            lifetime: Duration::from_secs(issued.expires_in_s),
            refresh: None,
        })
    }

    async fn sign_in_by_phone(&self, role: Role, phone: &str) -> Result<Tokens, CallError> {
        let owner = json!({ "phone": phone, "role": role.as_str() });
        let request = self.request(Method::POST, "/v1/sign-in/code");
        let _expiry: serde_json::Value = send(request.json(&owner)).await?;
        // The sign-in service of a test city receives the messages of all phones.
        let inbox = format!("{}/v1/codes/{phone}", self.sign_in);
        let sent: SentCode = send(self.http.get(inbox))
            .await
            .map_err(|_| CallError::Temporary("CODE_NOT_RECEIVED".to_owned()))?;
        let mut entered = owner;
        entered["code"] = json!(sent.code);
        entered["device"] = json!(DEVICE);
        let request = self.request(Method::POST, "/v1/sign-in");
        let tokens: SessionTokens = send(request.json(&entered)).await?;
        Ok(tokens.into())
    }
}
