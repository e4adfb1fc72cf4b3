//! Connects two people by phone through Twilio's Calls API, or a provider with the same API.
//!
//! The provider rings the caller. When they answer, the TwiML verb `<Dial>` rings the other person.
//! Both see the provider's number. The request contains the TwiML, so the provider needs no address
//! at which it can reach us.

use anyhow::{Context as _, ensure};
use hexcab_chassis::Secret;
use reqwest::{
    Client, Url,
    header::{HeaderMap, HeaderValue},
};
use serde::{Deserialize, Serialize};

use crate::{SendError, client, http};

/// The provider ends a call after this time, seconds. Its own limit is four hours.
const CALL_MAX_S: u32 = 600;
/// The most digits of a number in E.164.
const DIGITS_MAX: usize = 15;

/// How masked calls are made.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct VoiceConfig {
    /// The URL that creates calls, such as
    /// `https://api.twilio.com/2010-04-01/Accounts/AC…/Calls.json`. Without it, no call is masked.
    pub url: String,
    /// Further headers, such as `Authorization: Basic …`, one per line. Prefer `headers_file`,
    /// which reads them from a file.
    pub headers: Secret,
    /// Your number at the provider, which both sides see, such as `+14155550100`.
    pub from: String,
    /// The time limit of a request in milliseconds.
    pub timeout_ms: u64,
}

impl Default for VoiceConfig {
    fn default() -> Self {
        Self {
            url: String::new(),
            headers: Secret::default(),
            from: String::new(),
            timeout_ms: 3_000,
        }
    }
}

/// The two numbers of a call, in E.164.
#[derive(Debug, Clone, Copy)]
pub struct Call<'a> {
    /// The person who asked for the call. Their phone rings first.
    pub caller: &'a str,
    pub callee: &'a str,
}

/// A provider of masked calls.
pub struct VoiceProvider {
    client: Client,
    url: Url,
    headers: HeaderMap,
    from: String,
}

impl VoiceProvider {
    /// Creates the configured provider, or none without a URL. `section` names the settings in
    /// errors.
    ///
    /// # Errors
    /// If a setting is invalid.
    pub fn new(config: &VoiceConfig, section: &str) -> anyhow::Result<Option<Self>> {
        if config.url.is_empty() {
            return Ok(None);
        }
        ensure!(
            is_number(&config.from),
            "{section}.from must be your number at the provider, such as +14155550100"
        );
        let mut headers = HeaderMap::new();
        for (name, value) in http::headers(section, config.headers.expose())? {
            let mut value = HeaderValue::from_bytes(value.as_bytes())
                .with_context(|| format!("{section}.headers: {name} has an invalid value"))?;
            value.set_sensitive(true);
            headers.append(name, value);
        }
        Ok(Some(Self {
            client: client::client(config.timeout_ms)?,
            url: client::url(section, &config.url)?,
            headers,
            from: config.from.clone(),
        }))
    }

    /// Asks the provider to connect the call. It answers before a phone rings.
    ///
    /// # Errors
    /// If the provider did not take the call, or if this is unknown.
    pub async fn connect(&self, call: Call<'_>) -> Result<(), SendError> {
        // A number becomes a part of XML, so it must contain nothing but digits.
        if !is_number(call.caller) || !is_number(call.callee) {
            return Err(SendError::Refused("a number is not in E.164".to_owned()));
        }
        let twiml = format!(
            r#"<Response><Dial callerId="{}" timeLimit="{CALL_MAX_S}"><Number>{}</Number></Dial></Response>"#,
            self.from, call.callee
        );
        let response = self
            .client
            .post(self.url.clone())
            .headers(self.headers.clone())
            .form(&[("To", call.caller), ("From", &self.from), ("Twiml", &twiml)])
            .send()
            .await?;
        let status = response.status();
        if status.is_success() {
            return Ok(());
        }
        // The provider may repeat the numbers in its error.
        let cause = http::cause(response)
            .await
            .replace(call.caller.trim_start_matches('+'), "******")
            .replace(call.callee.trim_start_matches('+'), "******");
        let error = format!("the provider answered {status}: {cause}");
        Err(
            if client::is_busy(status) || client::refuses_sender(status) {
                SendError::not_sent(error)
            } else if status.is_server_error() {
                SendError::Unanswered(error)
            } else {
                SendError::Refused(error)
            },
        )
    }
}

fn is_number(text: &str) -> bool {
    text.strip_prefix('+').is_some_and(|digits| {
        (1..=DIGITS_MAX).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_digits_after_a_plus_are_a_number() {
        assert!(is_number("+14155550100"));
        for text in [
            "",
            "+",
            "14155550100",
            "+1415</Number>",
            "+1234567890123456",
        ] {
            assert!(!is_number(text), "{text}");
        }
    }

    #[test]
    fn a_provider_needs_its_own_number() {
        let mut config = VoiceConfig::default();
        assert!(VoiceProvider::new(&config, "calls").unwrap().is_none());
        config.url = "https://voice.example/Calls.json".to_owned();
        let error = VoiceProvider::new(&config, "calls").err().unwrap();
        assert!(error.to_string().contains("calls.from"), "{error}");
        config.from = "+14155550100".to_owned();
        assert!(VoiceProvider::new(&config, "calls").unwrap().is_some());
    }
}
