//! The phones of a trial city for text messages: notification sends those to riders and drivers
//! here, and people read them instead.
//!
//! ```text
//! GET /v1/texts/+14155550100   →   {"texts": ["Your driver is on the way. …"]}
//! ```
//!
//! The endpoint is as open as that of the codes ([`super::code_inbox`]).

use std::{collections::VecDeque, sync::Arc};

use axum::{
    Json, Router,
    extract::{Path, State},
    http::StatusCode,
    routing::{get, post},
};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

/// The path to which notification sends messages.
pub const PATH: &str = "/v1/texts";
const TEXTS_MAX: usize = 1_000;

/// A request of notification. docs/operate/messaging.md describes it.
#[derive(Deserialize)]
struct Webhook {
    data: SentText,
}

/// A text message that was sent to a phone.
#[derive(Deserialize)]
pub struct SentText {
    phone: String,
    text: String,
}

/// The messages to a phone, the newest first.
#[derive(Serialize)]
struct TextsOfPhone {
    texts: Vec<String>,
}

/// The messages, the newest first.
#[derive(Clone, Default)]
pub struct Texts(Arc<Mutex<VecDeque<SentText>>>);

impl Texts {
    pub fn add(&self, text: SentText) {
        let mut texts = self.0.lock();
        texts.truncate(TEXTS_MAX - 1);
        texts.push_front(text);
    }
}

/// The routes that receive messages and return them.
pub fn routes(texts: Texts) -> Router {
    Router::new()
        .route(PATH, post(receive))
        .route(&format!("{PATH}/{{phone}}"), get(list))
        .with_state(texts)
}

async fn receive(State(texts): State<Texts>, Json(webhook): Json<Webhook>) -> StatusCode {
    texts.add(webhook.data);
    StatusCode::NO_CONTENT
}

async fn list(State(texts): State<Texts>, Path(phone): Path<String>) -> Json<TextsOfPhone> {
    let texts = texts.0.lock();
    let sent = texts.iter().filter(|sent| sent.phone == phone);
    Json(TextsOfPhone {
        texts: sent.map(|sent| sent.text.clone()).collect(),
    })
}
