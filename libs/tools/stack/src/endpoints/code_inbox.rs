//! The phones of a city without a provider of text messages: identity sends all sign-in codes here,
//! and programs read them.
//!
//! ```text
//! GET /v1/codes/+14155550100   →   {"phone": "+14155550100", "role": "RIDER", "code": "123456", …}
//! ```
//!
//! Everyone who may use the endpoint can read the codes. They need none, because the same endpoint issues
//! tokens for any user ([`super::sign_in`]).

use std::{collections::VecDeque, sync::Arc};

use axum::{
    Json, Router,
    extract::{Path, State},
    http::StatusCode,
    routing::{get, post},
};
use hexcab_types::Timestamp;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use super::text_inbox::{SentText, Texts};

pub const PATH: &str = "/v1/codes";
/// Number of codes that are kept. Programs read a code as soon as it was sent.
const CODES_MAX: usize = 10_000;

/// A request of identity. docs/operate/messaging.md describes it.
#[derive(Deserialize)]
#[serde(tag = "type", content = "data")]
enum Webhook {
    #[serde(rename = "sign_in.code")]
    Code(SentCode),
    /// For the earlier number of an account.
    #[serde(rename = "message.sms")]
    Text(SentText),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SentCode {
    pub phone: String,
    /// `RIDER` or `DRIVER`.
    pub role: String,
    pub code: String,
    pub expire_time: Timestamp,
}

/// The codes, the oldest first.
type Codes = Arc<Mutex<VecDeque<SentCode>>>;

/// The routes that receive codes and return them. Other messages go to `texts`.
pub fn routes(texts: Texts) -> Router {
    let codes = Codes::default();
    let received = codes.clone();
    let receive = async move |Json(webhook): Json<Webhook>| {
        match webhook {
            Webhook::Code(code) => add(&received, code),
            Webhook::Text(text) => texts.add(text),
        }
        StatusCode::NO_CONTENT
    };
    Router::new()
        .route(PATH, post(receive))
        .route(&format!("{PATH}/{{phone}}"), get(newest))
        .with_state(codes)
}

fn add(codes: &Codes, code: SentCode) {
    let mut codes = codes.lock();
    if codes.len() == CODES_MAX {
        codes.pop_front();
    }
    codes.push_back(code);
}

async fn newest(
    State(codes): State<Codes>,
    Path(phone): Path<String>,
) -> Result<Json<SentCode>, (StatusCode, String)> {
    let codes = codes.lock();
    let sent = codes.iter().rev().find(|sent| sent.phone == phone);
    sent.cloned().map(Json).ok_or_else(|| {
        let problem =
            format!("no code was sent to {phone:?}; write the number with + and without spaces\n");
        (StatusCode::NOT_FOUND, problem)
    })
}
