//! The claims of an ID token, and how a client checks them (OpenID Connect Core 1.0, section
//! 3.1.3.7). The signature is checked before.

use std::time::Duration;

use hexcab_types::Timestamp;
use serde::Deserialize;
use serde_json::{Map, Value};

/// Allowed difference between the clock of the provider and this one.
const LEEWAY: Duration = Duration::from_secs(60);

/// The claims that matter here.
#[derive(Debug, Clone, Deserialize)]
pub struct IdToken {
    /// The provider.
    pub iss: String,
    /// The provider's id for the user.
    pub sub: String,
    /// For whom the token is.
    pub aud: Audience,
    /// The client that has requested it.
    pub azp: Option<String>,
    /// When it expires, seconds since 1970.
    pub exp: f64,
    /// When it was issued, seconds since 1970.
    pub iat: f64,
    /// The value of the request.
    pub nonce: Option<String>,
    #[serde(flatten)]
    pub email: EmailClaims,
    /// All others. Settings name those that matter.
    #[serde(flatten)]
    pub others: Map<String, Value>,
}

/// The claims about the user's address. They are in the ID token or in the answer of the UserInfo
/// endpoint.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
pub struct EmailClaims {
    pub email: Option<String>,
    /// Whether the provider knows that it belongs to the user.
    #[serde(default)]
    pub email_verified: Value,
    /// Whether the user's organisation owns the domain of the address. Microsoft Entra has this
    /// claim in place of
    /// `email_verified`.
    #[serde(default)]
    pub xms_edov: Value,
}

impl EmailClaims {
    /// Whether the provider has verified the address; none if it does not say so. Some providers
    /// write `true` as a text or a number.
    fn is_verified(&self) -> Option<bool> {
        match (&self.email_verified, &self.xms_edov) {
            (Value::Null, Value::Null) => None,
            (Value::Null, edov) => {
                Some(*edov == true || *edov == "true" || *edov == 1 || *edov == "1")
            }
            (verified, _) => Some(*verified == true || *verified == "true"),
        }
    }

    /// The address, if the provider has verified it. If the provider is `trusted`, it is enough
    /// that it does not deny this.
    pub fn verified(&self, trusted: bool) -> Option<&str> {
        let is_verified = self.is_verified().unwrap_or(trusted);
        self.email.as_deref().filter(|_| is_verified)
    }

    /// Whether the UserInfo endpoint is needed to know the address, or whether it was verified.
    pub fn is_incomplete(&self, trusted: bool) -> bool {
        self.email.is_none() || self.is_verified().is_none() && !trusted
    }

    /// Adds what the UserInfo endpoint says, unless that is about another address.
    #[must_use]
    pub fn completed_by(self, user_info: Self) -> Self {
        if self.email.is_none() || self.email == user_info.email {
            user_info
        } else {
            self
        }
    }
}

/// One audience or several.
#[derive(Debug, Clone, Deserialize)]
#[serde(untagged)]
pub enum Audience {
    One(String),
    /// Several, or one in a list.
    Many(Vec<String>),
}

/// What the token of a sign-in must contain.
#[derive(Debug, Clone, Copy)]
pub struct Expected<'a> {
    pub issuer: &'a str,
    pub client_id: &'a str,
    /// The value that was sent with the request.
    pub nonce: &'a str,
    pub now: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum IdTokenInvalid {
    #[error("the ID token is of another issuer")]
    Issuer,
    /// It is for another client, or also for others.
    #[error("the ID token is not only for this client")]
    Audience,
    #[error("the ID token has expired; compare the clocks")]
    Expired,
    #[error("the ID token was issued in the future; compare the clocks")]
    Future,
    #[error("the ID token belongs to another sign-in")]
    Nonce,
}

impl IdToken {
    /// Whether a claim has this value, or a list that contains it. Upper and lower case are the
    /// same, as in domains.
    pub fn names(&self, claim: &str, value: &str) -> bool {
        let is_value = |found: &Value| {
            found
                .as_str()
                .is_some_and(|found| found.eq_ignore_ascii_case(value))
        };
        match self.others.get(claim) {
            Some(Value::Array(values)) => values.iter().any(is_value),
            Some(found) => is_value(found),
            None => false,
        }
    }

    /// Checks that the token was issued for this sign-in.
    ///
    /// # Errors
    /// If it was not, or has expired.
    pub fn check(&self, expected: Expected<'_>) -> Result<(), IdTokenInvalid> {
        let audience = match &self.aud {
            Audience::One(one) => std::slice::from_ref(one),
            Audience::Many(many) => many,
        };
        let client = expected.client_id;
        let second = |time: Timestamp| time.timestamp() as f64;
        if self.iss != expected.issuer {
            Err(IdTokenInvalid::Issuer)
        } else if audience != [client] || self.azp.as_ref().is_some_and(|azp| azp != client) {
            Err(IdTokenInvalid::Audience)
        } else if self.exp <= second(expected.now - LEEWAY) {
            Err(IdTokenInvalid::Expired)
        } else if self.iat > second(expected.now + LEEWAY) {
            Err(IdTokenInvalid::Future)
        } else if self.nonce.as_deref() != Some(expected.nonce) {
            Err(IdTokenInvalid::Nonce)
        } else {
            Ok(())
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn claims(claims: Value) -> EmailClaims {
        serde_json::from_value(claims).unwrap()
    }

    #[test]
    fn only_a_verified_address_counts() {
        let ana = "ana@example.com";
        // The last two columns: is the address accepted, and is it if the provider is trusted?
        for (verified, edov, accepted, with_trust) in [
            (json!(true), Value::Null, true, true),
            (json!("true"), Value::Null, true, true),
            (json!(false), Value::Null, false, false),
            (json!("false"), json!(true), false, false),
            (json!(1), Value::Null, false, false),
            (Value::Null, Value::Null, false, true),
            (Value::Null, json!(true), true, true),
            (Value::Null, json!("1"), true, true),
            (Value::Null, json!(false), false, false),
            (Value::Null, json!("0"), false, false),
        ] {
            let claims =
                claims(json!({"email": ana, "email_verified": verified, "xms_edov": edov}));
            let found = [false, true].map(|trusted| claims.verified(trusted).is_some());
            assert_eq!(found, [accepted, with_trust], "{claims:?}");
        }
    }

    #[test]
    fn the_user_info_completes_only_claims_about_the_same_address() {
        let ana = json!({"email": "ana@example.com"});
        let bo = json!({"email": "bo@example.com", "email_verified": true});
        let verified = json!({"email": "ana@example.com", "email_verified": true});
        for (token, user_info, expected) in [
            (json!({}), &verified, &verified),
            (ana.clone(), &verified, &verified),
            (ana.clone(), &bo, &ana),
            (ana.clone(), &json!({}), &ana),
        ] {
            let completed = claims(token.clone()).completed_by(claims(user_info.clone()));
            assert_eq!(completed, claims(expected.clone()), "{token} {user_info}");
        }
    }

    #[test]
    fn a_claim_names_a_value_alone_or_in_a_list() {
        let token: IdToken = serde_json::from_value(json!({
            "iss": "", "sub": "ana", "aud": "hexcab", "exp": 0, "iat": 0,
            "hd": "Rides.example", "groups": ["office", "rides.example"], "number": 7,
        }))
        .unwrap();
        for (claim, value, expected) in [
            ("hd", "rides.example", true),
            ("hd", "example", false),
            ("groups", "rides.example", true),
            ("groups", "drivers", false),
            ("number", "7", false),
            ("missing", "", false),
        ] {
            assert_eq!(token.names(claim, value), expected, "{claim} {value}");
        }
    }

    #[test]
    fn a_token_is_accepted_only_for_its_own_sign_in() {
        let expected = Expected {
            issuer: "https://accounts.example",
            client_id: "hexcab",
            nonce: "n-1",
            now: Timestamp::from_timestamp(1_000, 0).unwrap(),
        };
        for (claim, value, result) in [
            ("sub", json!("ana"), Ok(())),
            ("aud", json!(["hexcab"]), Ok(())),
            ("azp", json!("hexcab"), Ok(())),
            ("exp", json!(941), Ok(())),
            ("iat", json!(1_060), Ok(())),
            (
                "iss",
                json!("https://accounts.example/"),
                Err(IdTokenInvalid::Issuer),
            ),
            ("aud", json!("other"), Err(IdTokenInvalid::Audience)),
            (
                "aud",
                json!(["hexcab", "other"]),
                Err(IdTokenInvalid::Audience),
            ),
            ("aud", json!([]), Err(IdTokenInvalid::Audience)),
            ("azp", json!("other"), Err(IdTokenInvalid::Audience)),
            ("exp", json!(940), Err(IdTokenInvalid::Expired)),
            ("iat", json!(1_061), Err(IdTokenInvalid::Future)),
            ("nonce", json!("n-2"), Err(IdTokenInvalid::Nonce)),
            ("nonce", Value::Null, Err(IdTokenInvalid::Nonce)),
        ] {
            let mut claims = json!({
                "iss": "https://accounts.example", "sub": "ana", "aud": "hexcab", "exp": 1_300, "iat": 1_000.5,
                "nonce": "n-1",
            });
            claims[claim] = value.clone();
            let token: IdToken = serde_json::from_value(claims).unwrap();
            assert_eq!(token.check(expected), result, "{claim} {value}");
        }
    }
}
