//! A small OpenID provider, which follows the specification: discovery, authorization code flow
//! with PKCE, ID tokens and the UserInfo endpoint. Its only user is always signed in.

use std::{collections::HashMap, sync::Arc};

use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair};
use axum::{
    Form, Json, Router,
    extract::{Query, State},
    response::{IntoResponse, Redirect, Response},
    routing::{get, post},
};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_chassis::{Clock, Secret, Tasks};
use hexcab_identity::operators::openid::SingleSignOnConfig;
use hexcab_testkit::TEST_TIMEOUT;
use http::{HeaderMap, StatusCode, header::AUTHORIZATION};
use jsonwebtoken::{Algorithm, EncodingKey, Header, encode, jwk::Jwk};
use parking_lot::Mutex;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use uuid::Uuid;

const CLIENT_ID: &str = "hexcab";
const CLIENT_SECRET: &str = "a:secret %";
/// `hexcab` and the secret, URL-encoded (RFC 6749, section 2.3.1), in base64.
const BASIC: &str = "Basic aGV4Y2FiOmElM0FzZWNyZXQrJTI1";
const ACCESS_TOKEN: &str = "of the user";
pub const REDIRECT_URL: &str = "http://localhost:8080/callback";

type Parameters = HashMap<String, String>;

struct Shared {
    issuer: String,
    clock: Clock,
    /// The claims about the user. They replace those that the provider makes, so a test can make a
    /// wrong token.
    claims: Mutex<Value>,
    /// What only the UserInfo endpoint answers.
    user_info: Mutex<Value>,
    key: Mutex<(String, EncodingKey)>,
    /// The requests whose codes were not used.
    codes: Mutex<HashMap<String, Parameters>>,
}

/// The provider. It stops with its tasks.
#[derive(Clone)]
pub struct OpenIdProvider(Arc<Shared>);

impl OpenIdProvider {
    pub async fn start(tasks: &Tasks, clock: Clock) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let shared = Arc::new(Shared {
            issuer: format!("http://{}", listener.local_addr().unwrap()),
            clock,
            claims: Mutex::default(),
            user_info: Mutex::new(json!({"sub": "user-1"})),
            key: Mutex::new(new_key()),
            codes: Mutex::default(),
        });
        let app = Router::new()
            .route("/.well-known/openid-configuration", get(configuration))
            .route("/keys", get(keys))
            .route("/authorize", get(authorize))
            .route("/token", post(token))
            .route("/user", get(user))
            .with_state(shared.clone());
        let stop = tasks.shutdown().cancelled_owned();
        tasks.spawn("openid provider", async move {
            tokio::select! {
                served = async { axum::serve(listener, app).await } => Ok(served?),
                () = stop => Ok(()),
            }
        });
        Self(shared)
    }

    pub fn config(&self) -> SingleSignOnConfig {
        SingleSignOnConfig {
            issuer: self.0.issuer.clone(),
            client_id: CLIENT_ID.into(),
            client_secret: Secret::new(CLIENT_SECRET),
            redirect_url: REDIRECT_URL.into(),
            label: "Sign in with Example".into(),
            timeout_ms: TEST_TIMEOUT.as_millis() as u64,
            ..SingleSignOnConfig::default()
        }
    }

    /// Changes the claims of the next ID tokens.
    pub fn set_claims(&self, claims: Value) {
        *self.0.claims.lock() = claims;
    }

    /// Changes the answer of the UserInfo endpoint.
    pub fn set_user_info(&self, claims: Value) {
        *self.0.user_info.lock() = claims;
    }

    /// Replaces the key that signs ID tokens.
    pub fn rotate_key(&self) {
        *self.0.key.lock() = new_key();
    }

    /// Opens the page as a browser does. Returns the `code` and the `state` with which it comes
    /// back.
    pub async fn visit(&self, page: &str) -> (String, String) {
        let browser = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::none())
            .no_proxy()
            .build()
            .unwrap();
        let answer = browser.get(page).send().await.unwrap();
        assert_eq!(answer.status().as_u16(), 303, "{:?}", answer.text().await);
        let back = answer.headers()["location"].to_str().unwrap();
        let back = reqwest::Url::parse(back).unwrap();
        assert!(back.as_str().starts_with(REDIRECT_URL), "{back}");
        let query: Parameters = back.query_pairs().into_owned().collect();
        (query["code"].clone(), query["state"].clone())
    }
}

fn new_key() -> (String, EncodingKey) {
    let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
    let der = key.to_pkcs8v1().unwrap();
    let id = Uuid::new_v4().to_string();
    (id, EncodingKey::from_ec_der(der.as_ref()))
}

async fn configuration(State(provider): State<Arc<Shared>>) -> Json<Value> {
    let issuer = &provider.issuer;
    Json(json!({
        "issuer": issuer,
        "authorization_endpoint": format!("{issuer}/authorize?tenant=1"),
        "token_endpoint": format!("{issuer}/token"),
        "jwks_uri": format!("{issuer}/keys"),
        "userinfo_endpoint": format!("{issuer}/user"),
        "response_types_supported": ["code"],
        "subject_types_supported": ["public"],
        "id_token_signing_alg_values_supported": ["ES256"],
    }))
}

async fn keys(State(provider): State<Arc<Shared>>) -> Json<Value> {
    let key = provider.key.lock();
    let mut jwk = Jwk::from_encoding_key(&key.1, Algorithm::ES256).unwrap();
    jwk.common.key_id = Some(key.0.clone());
    Json(json!({"keys": [{"kty": "new", "kid": "of another kind"}, jwk]}))
}

/// The user agrees at once.
async fn authorize(
    State(provider): State<Arc<Shared>>,
    Query(request): Query<Parameters>,
) -> Response {
    for (name, value) in [
        ("tenant", "1"),
        ("response_type", "code"),
        ("client_id", CLIENT_ID),
        ("redirect_uri", REDIRECT_URL),
        ("scope", "openid email"),
        ("code_challenge_method", "S256"),
    ] {
        if request.get(name).map(String::as_str) != Some(value) {
            return (StatusCode::BAD_REQUEST, format!("{name} is wrong")).into_response();
        }
    }
    let code = Uuid::new_v4().to_string();
    let state = &request["state"];
    let back = Redirect::to(&format!("{REDIRECT_URL}?code={code}&state={state}"));
    provider.codes.lock().insert(code, request);
    back.into_response()
}

async fn token(
    State(provider): State<Arc<Shared>>,
    headers: HeaderMap,
    Form(form): Form<Parameters>,
) -> Response {
    let refuse = |status, reason: &str| (status, Json(json!({"error": reason}))).into_response();
    if headers
        .get(AUTHORIZATION)
        .is_none_or(|value| value != BASIC)
    {
        return refuse(StatusCode::UNAUTHORIZED, "invalid_client");
    }
    let request = form
        .get("code")
        .and_then(|code| provider.codes.lock().remove(code));
    let challenge = form
        .get("code_verifier")
        .map(|verifier| URL_SAFE_NO_PAD.encode(Sha256::digest(verifier)));
    let is_valid = |request: &Parameters| {
        request.get("code_challenge") == challenge.as_ref()
            && request.get("redirect_uri") == form.get("redirect_uri")
            && form
                .get("grant_type")
                .is_some_and(|grant| grant == "authorization_code")
    };
    let Some(request) = request.filter(is_valid) else {
        return refuse(StatusCode::BAD_REQUEST, "invalid_grant");
    };
    let now = provider.clock.now().timestamp();
    let mut claims = json!({
        "iss": provider.issuer, "sub": "user-1", "aud": CLIENT_ID, "iat": now, "exp": now + 300,
        "nonce": request["nonce"],
    });
    for (name, value) in provider.claims.lock().as_object().into_iter().flatten() {
        claims[name] = value.clone();
    }
    let key = provider.key.lock();
    let mut header = Header::new(Algorithm::ES256);
    header.kid = Some(key.0.clone());
    let id_token = encode(&header, &claims, &key.1).unwrap();
    Json(json!({"id_token": id_token, "access_token": ACCESS_TOKEN, "token_type": "Bearer"}))
        .into_response()
}

async fn user(State(provider): State<Arc<Shared>>, headers: HeaderMap) -> Response {
    let expected = format!("Bearer {ACCESS_TOKEN}");
    if headers
        .get(AUTHORIZATION)
        .is_none_or(|value| *value != expected)
    {
        return StatusCode::UNAUTHORIZED.into_response();
    }
    Json(provider.user_info.lock().clone()).into_response()
}
