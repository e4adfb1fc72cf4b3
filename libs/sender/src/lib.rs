//! Sends text messages and e-mails to people, through the provider that an operator has configured.
//!
//! - [`text`]: a text message, and the ways to send it: `http`, `webhook` and `smtp`
//! - [`mail`]: e-mail through an SMTP server
//! - [`voice`]: calls between two people who do not see each other's number
//! - [`config`]: the settings of text messages
//! - `letters`: keeps text messages short
//! - [`template`]: texts with placeholders; [`signature`]: signatures of webhooks; [`client`]:
//!   requests to providers
//!
//! **Invariant:** nothing is retried here. A [`SendError`] says whether the message can have been
//! sent, and the caller decides.

pub mod client;
pub mod config;
mod http;
mod letters;
pub mod mail;
pub mod signature;
mod smtp;
pub mod template;
pub mod text;
pub mod voice;
mod webhook;

use std::time::Duration;

/// Why a message was not sent.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SendError {
    /// The message was not sent, and never will be: for example, the number does not exist.
    #[error("the message was refused: {0}")]
    Refused(String),
    /// The message was certainly not sent. A later attempt can succeed.
    #[error("the message was not sent: {error}")]
    NotSent {
        error: String,
        /// How long the provider asks to wait.
        retry_after: Option<Duration>,
    },
    /// The message may have been sent, because nothing says that it was not.
    #[error("it is unknown whether the message was sent: {0}")]
    Unanswered(String),
}

impl SendError {
    /// An error for a message that was not sent, without a time to wait.
    pub fn not_sent(error: impl Into<String>) -> Self {
        Self::NotSent {
            error: error.into(),
            retry_after: None,
        }
    }
}
