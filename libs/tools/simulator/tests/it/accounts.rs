//! The accounts of the fake gateway: signing in by phone, sessions, and the import of drivers.
//! Riders need a new access token for every request, and the first rider who refreshes their tokens
//! was signed out.

use std::{collections::HashMap, sync::Arc};

use axum::{
    Json, Router,
    extract::{Path, State},
    http::StatusCode,
    response::{IntoResponse as _, Response},
    routing::{get, post},
};
use parking_lot::Mutex;
use serde_json::{Value, json};

use crate::gateway::{refusal, text};

#[derive(Clone, Default)]
pub struct Accounts(Arc<Mutex<Data>>);

#[derive(Default)]
struct Data {
    imported: Vec<String>,
    /// The newest code of each phone.
    codes: HashMap<String, String>,
    /// Who has signed in, such as `rider +12005550100`, and how often they have refreshed their
    /// tokens.
    sessions: Vec<(String, usize)>,
    has_signed_out: bool,
}

impl Accounts {
    pub fn routes(&self) -> Router {
        Router::new()
            .route("/v1/operator/drivers", post(import))
            .route("/v1/sign-in/code", post(send_code))
            .route("/v1/codes/{phone}", get(read_code))
            .route("/v1/sign-in", post(sign_in))
            .route("/v1/sessions/refresh", post(refresh))
            .with_state(self.clone())
    }

    pub fn imported(&self) -> Vec<String> {
        self.0.lock().imported.clone()
    }

    /// Who has signed in, and how often they have refreshed their tokens.
    pub fn sessions(&self) -> Vec<(String, usize)> {
        self.0.lock().sessions.clone()
    }
}

async fn import(State(accounts): State<Accounts>, Json(body): Json<Value>) -> Json<Value> {
    let drivers = body["drivers"].as_array().unwrap();
    let phones = drivers.iter().map(|driver| text(&driver["phone"]));
    accounts.0.lock().imported.extend(phones);
    let result = json!({ "created": true, "problem": null });
    Json(json!({ "drivers": vec![result; drivers.len()] }))
}

async fn send_code(State(accounts): State<Accounts>, Json(body): Json<Value>) -> Json<Value> {
    let mut data = accounts.0.lock();
    let code = format!("{:06}", data.codes.len());
    data.codes.insert(text(&body["phone"]), code);
    Json(json!({ "expires_in_s": 300 }))
}

async fn read_code(State(accounts): State<Accounts>, Path(phone): Path<String>) -> Json<Value> {
    Json(json!({ "code": accounts.0.lock().codes[&phone] }))
}

async fn sign_in(State(accounts): State<Accounts>, Json(body): Json<Value>) -> Response {
    let phone = text(&body["phone"]);
    let role = text(&body["role"]);
    let mut data = accounts.0.lock();
    if data.codes.remove(&phone) != Some(text(&body["code"])) {
        return refusal(StatusCode::UNAUTHORIZED, "CODE_WRONG");
    }
    data.sessions.push((format!("{role} {phone}"), 0));
    let session = data.sessions.len() - 1;
    (StatusCode::CREATED, Json(data.tokens(session))).into_response()
}

async fn refresh(State(accounts): State<Accounts>, Json(body): Json<Value>) -> Response {
    let mut data = accounts.0.lock();
    let token: [usize; 2] = serde_json::from_str(&text(&body["refresh_token"])).unwrap();
    let [session, generation] = token;
    let was_signed_in = std::mem::replace(&mut data.has_signed_out, true);
    if !was_signed_in || data.sessions[session].1 != generation {
        return refusal(StatusCode::UNAUTHORIZED, "SESSION_ENDED");
    }
    data.sessions[session].1 += 1;
    Json(data.tokens(session)).into_response()
}

impl Data {
    fn tokens(&self, session: usize) -> Value {
        let (user, generation) = &self.sessions[session];
        let lifetime_s = if user.starts_with("rider") { 0 } else { 600 };
        json!({
            "access_token": user.replace(' ', "-"), "access_expires_in_s": lifetime_s,
            "refresh_token": json!([session, generation]).to_string(),
        })
    }
}
