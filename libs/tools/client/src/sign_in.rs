//! How a user gets tokens: with a code that is sent to their phone, or directly from the sign-in
//! service of a test city.

use serde::Deserialize;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::{CallError, Client, Request};

/// The name of the phones in the list of sessions.
const DEVICE: &str = "simulated phone";

hexcab_types::text_enum! {
    pub enum Role {
        Rider = "rider",
        Driver = "driver",
        Operator = "operator",
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Login {
    /// The sign-in service gives everyone a token for any id. The user has no account.
    Id(Uuid),
    /// With a code that is sent to this phone number. The user has an account.
    Phone(String),
}

/// The aliases are the names that the sign-in service uses.
#[derive(Debug, Deserialize)]
pub struct Tokens {
    #[serde(alias = "token")]
    pub access_token: String,
    /// In real time.
    #[serde(alias = "expires_in_s")]
    pub access_expires_in_s: u64,
    /// Only a user with an account has one.
    pub refresh_token: Option<String>,
}

#[derive(Deserialize)]
struct SentCode {
    code: String,
}

impl Client {
    pub async fn sign_in(&self, role: Role, login: &Login) -> Result<Tokens, CallError> {
        let _permit = self.sign_in_permits.acquire().await;
        match login {
            Login::Id(id) => {
                let request = Request::post("/v1/tokens", json!({"role": role.as_str(), "id": id}));
                self.call_sign_in_service(&request).await
            }
            Login::Phone(phone) => self.sign_in_by_phone(role, phone).await,
        }
    }

    /// Fails with [`CallError::Unauthorized`] when the session has ended.
    pub async fn refresh(&self, refresh_token: &str) -> Result<Tokens, CallError> {
        let body = json!({"refresh_token": refresh_token});
        self.call(&Request::post("/v1/sessions/refresh", body))
            .await
    }

    /// The newest sign-in code of a phone. The sign-in service receives the messages of all phones.
    pub async fn sign_in_code(&self, phone: &str) -> Result<String, CallError> {
        self.call_sign_in_service(&Request::get(format!("/v1/codes/{phone}")))
            .await
            .map(|sent: SentCode| sent.code)
            .map_err(|_| CallError::Temporary("CODE_NOT_RECEIVED".to_owned()))
    }

    async fn sign_in_by_phone(&self, role: Role, phone: &str) -> Result<Tokens, CallError> {
        let owner = json!({"phone": phone, "role": role.as_str()});
        self.call::<Value>(&Request::post("/v1/sign-in/code", &owner))
            .await?;
        let request = Request::post("/v1/sign-in", owner)
            .field("code", self.sign_in_code(phone).await?)
            .field("device", DEVICE);
        self.call(&request).await
    }
}
