//! The HTTP client for providers, and what its errors and answers mean.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use hexcab_chassis::Clock;
use hexcab_telemetry::metrics::Counter;
use reqwest::{
    Client, ClientBuilder, StatusCode, Url,
    header::{HeaderMap, RETRY_AFTER},
    redirect,
};

use crate::SendError;

static ACCOUNT_REFUSALS: Counter = Counter::new(
    "hexcab.sender.account_refusals",
    "{message}",
    "SMS and e-mails that a provider rejected because of the account: a wrong key or password, or no credit",
);

/// A client that follows no redirect.
pub fn client_builder(timeout: Duration) -> ClientBuilder {
    Client::builder()
        .timeout(timeout)
        .redirect(redirect::Policy::none())
        .no_proxy()
}

/// Creates a client with this time limit in milliseconds.
pub(crate) fn client(timeout_ms: u64) -> anyhow::Result<Client> {
    client_builder(Duration::from_millis(timeout_ms))
        .build()
        .context("cannot create the HTTP client")
}

pub(crate) fn url(section: &str, text: &str) -> anyhow::Result<Url> {
    let url =
        Url::parse(text).with_context(|| format!("{section}.url {text:?} is not a valid URL"))?;
    ensure!(
        ["http", "https"].contains(&url.scheme()),
        "{section}.url {text:?} must begin with https:// or http://"
    );
    Ok(url)
}

/// An error with its causes, without the URL, which may contain a token.
pub fn describe(error: reqwest::Error) -> String {
    format!("{:#}", anyhow::Error::new(error.without_url()))
}

/// How long the receiver asks to wait: seconds, or a date.
pub fn retry_after(headers: &HeaderMap, clock: &Clock) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    if let Ok(seconds) = text.parse() {
        return Some(Duration::from_secs(seconds));
    }
    let at = chrono::DateTime::parse_from_rfc2822(text).ok()?;
    (at.to_utc() - clock.now()).to_std().ok()
}

/// Whether the server refuses all requests for now. It has not handled this one.
pub(crate) fn is_busy(status: StatusCode) -> bool {
    [
        StatusCode::TOO_MANY_REQUESTS,
        StatusCode::SERVICE_UNAVAILABLE,
    ]
    .contains(&status)
}

/// Whether the server refuses the sender and not the message: the key is wrong, or the account has
/// no credit or right.
pub(crate) fn refuses_sender(status: StatusCode) -> bool {
    [
        StatusCode::UNAUTHORIZED,
        StatusCode::PAYMENT_REQUIRED,
        StatusCode::FORBIDDEN,
    ]
    .contains(&status)
}

/// Reports that a provider refuses the account. The message can be sent as soon as somebody has
/// corrected it.
pub(crate) fn account_refused(error: String) -> SendError {
    tracing::error!(
        error,
        "an SMS or e-mail provider rejects the account; check its key and its credit"
    );
    ACCOUNT_REFUSALS.add(1, &[]);
    SendError::not_sent(error)
}

/// A request that could not connect has certainly had no effect.
impl From<reqwest::Error> for SendError {
    fn from(error: reqwest::Error) -> Self {
        let is_sent = !error.is_connect();
        let error = describe(error);
        if is_sent {
            Self::Unanswered(error)
        } else {
            Self::not_sent(error)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_of_retry_after_are_read() {
        let (clock, _) = Clock::manual("2026-05-30T08:00:00Z".parse().unwrap());
        for (text, seconds) in [
            ("120", Some(120)),
            ("Sat, 30 May 2026 08:01:00 GMT", Some(60)),
            ("Sat, 30 May 2026 07:00:00 GMT", None),
            ("soon", None),
        ] {
            let headers = HeaderMap::from_iter([(RETRY_AFTER, text.parse().unwrap())]);
            let wait = retry_after(&headers, &clock);
            assert_eq!(wait, seconds.map(Duration::from_secs), "{text}");
        }
    }
}
