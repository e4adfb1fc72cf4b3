//! A sign-in endpoint for development. It issues a token for any user and role without a password,
//! and receives the codes of users who sign in by phone ([`super::code_inbox`]), and text messages
//! ([`super::text_inbox`]).
//!
//! Invariant: a token is valid for [`TOKEN_TTL_S`] and names one rider, driver or operator.
//!
//! Because everyone can get a token, the endpoint must not be public. `hexcab up` serves it on
//! loopback, and a test cluster (`hexcab cluster sign-in`) in its internal network. In a city with
//! a public address it needs the service token ([`super::access`]).

use std::{net::SocketAddr, sync::Arc};

use anyhow::{Context as _, bail};
use axum::{
    Json, Router,
    extract::{Query, State},
    http::StatusCode,
    middleware,
    response::{IntoResponse, Redirect, Response},
    routing::{get, post},
};
use hexcab_chassis::{
    Clock, Tasks,
    token::{Signer, USER_TOKEN_TYPE, user_claims},
};
use hexcab_types::{DriverId, OperatorId, OperatorRole, RiderId};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{access::Access, code_inbox, test_city, test_drivers::TestDrivers, text_inbox};

/// Longer than the access tokens of identity, because these tokens cannot be refreshed: a script or
/// a test on a busy machine must be able to finish with the one that it has.
pub(crate) const TOKEN_TTL_S: i64 = 3_600;

/// How long a person is signed in to the console, in seconds. The console cannot get a new token by
/// itself.
const CONSOLE_TTL_S: i64 = 12 * 3_600;

/// The role of a user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// A user who books rides.
    Rider,
    /// A user who drives.
    Driver,
    /// A user who manages the city.
    Operator,
}

impl Role {
    /// Returns the user's resource name, such as `riders/{id}`.
    pub fn name(self, id: Uuid) -> String {
        match self {
            Self::Rider => RiderId::from(id).name(),
            Self::Driver => DriverId::from(id).name(),
            Self::Operator => OperatorId::from(id).name(),
        }
    }
}

/// The body of `POST /v1/tokens`.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SignIn {
    pub role: Role,
    /// The id of the user; a new one if it is missing.
    #[serde(default)]
    pub id: Option<Uuid>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedIn {
    /// The token for the header `Authorization: Bearer …`.
    pub token: String,
    pub role: Role,
    pub id: Uuid,
    /// How long the token is valid, in seconds.
    pub expires_in_s: i64,
}

/// Signs tokens with the city's private key.
#[derive(Clone)]
pub struct Issuer(Arc<Signer>);

impl Issuer {
    /// Creates an issuer from a private key in PEM format.
    ///
    /// # Errors
    /// Fails when the key is not an Ed25519 key.
    pub fn new(private_pem: &str) -> anyhow::Result<Self> {
        Ok(Self(Arc::new(Signer::from_pem(private_pem)?)))
    }

    /// Issues a token for the given user, or for a new one.
    ///
    /// # Errors
    /// Fails when the token cannot be signed.
    pub fn issue(&self, request: SignIn) -> anyhow::Result<SignedIn> {
        self.issue_for(request, TOKEN_TTL_S)
    }

    fn issue_for(&self, request: SignIn, ttl_s: i64) -> anyhow::Result<SignedIn> {
        let id = request
            .id
            .filter(|id| !id.is_nil())
            .unwrap_or_else(Uuid::now_v7);
        // User tokens use real time, whatever the speed of the city's clock.
        let now_s = Clock::system().now().timestamp();
        let subject = match request.role {
            Role::Rider | Role::Driver => request.role.name(id),
            Role::Operator => OperatorRole::Administrator.subject(id.into()),
        };
        let claims = user_claims(subject, now_s, ttl_s);
        let token = self.0.sign(USER_TOKEN_TYPE, &claims)?;
        Ok(SignedIn {
            token,
            role: request.role,
            id,
            expires_in_s: ttl_s,
        })
    }
}

/// A city on the same computer as the endpoint.
pub struct LocalCity {
    pub gateway: String,
    /// Only a test city has them, and only its pages can read codes.
    pub drivers: Option<TestDrivers>,
    pub access: Access,
}

/// Serves `POST /v1/tokens`, `GET /v1/codes/{phone}` and `GET /healthz`. With a local
/// city, `GET /console` opens its console and signs the person in as an operator.
///
/// # Errors
/// Fails when the port is in use.
pub async fn serve(
    address: SocketAddr,
    issuer: Issuer,
    city: Option<LocalCity>,
    tasks: &Tasks,
) -> anyhow::Result<()> {
    let listener = tokio::net::TcpListener::bind(address)
        .await
        .with_context(|| format!("cannot listen on {address}"))?;
    let stop = tasks.shutdown();
    tasks.spawn("sign-in", async move {
        axum::serve(
            hexcab_chassis::http_listener!(listener),
            router(issuer, city),
        )
        .with_graceful_shutdown(stop.cancelled_owned())
        .await
        .context("cannot serve the sign-in endpoint")
    });
    Ok(())
}

fn router(issuer: Issuer, city: Option<LocalCity>) -> Router {
    let console = city.as_ref().map(|city| {
        let gateway = city.gateway.clone();
        let issuer = issuer.clone();
        get(async move |Query(link): Query<ConsoleLink>| open_console(&issuer, &gateway, link))
    });
    let access = city.as_ref().map(|city| city.access.clone());
    let texts = text_inbox::Texts::default();
    let codes = code_inbox::routes(texts.clone());
    let for_pages = match city.and_then(|city| city.drivers) {
        Some(drivers) => codes
            .merge(drivers.routes())
            .layer(middleware::from_fn(test_city::allow_local_pages)),
        None => codes,
    };
    let router = console.map_or_else(Router::new, |console| {
        Router::new().route("/console", console)
    });
    let routes = router
        .route("/v1/tokens", post(sign_in))
        .route("/healthz", get(|| async { "serving" }))
        .with_state(issuer)
        .merge(for_pages)
        .merge(text_inbox::routes(texts));
    access.unwrap_or_default().guard(routes)
}

async fn sign_in(State(issuer): State<Issuer>, Json(request): Json<SignIn>) -> impl IntoResponse {
    issuer
        .issue(request)
        .map(|signed| (StatusCode::CREATED, Json(signed)))
        .map_err(|error| (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()))
}

#[derive(Clone, Copy, Deserialize)]
struct ConsoleLink {
    page: Option<ConsolePage>,
}

/// The pages that a link can open. Free text could redirect the token elsewhere.
#[derive(Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ConsolePage {
    Engineering,
}

/// The part of an address after `#` is neither sent to servers nor written to their logs.
fn open_console(issuer: &Issuer, gateway: &str, link: ConsoleLink) -> Response {
    let page = match link.page {
        None => "",
        Some(ConsolePage::Engineering) => "engineering",
    };
    let operator = SignIn {
        role: Role::Operator,
        id: None,
    };
    match issuer.issue_for(operator, CONSOLE_TTL_S) {
        Ok(signed) => Redirect::to(&format!("{gateway}/console/{page}#token={}", signed.token))
            .into_response(),
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
    }
}

/// Requests a token from the sign-in endpoint.
///
/// # Errors
/// Fails when the endpoint does not respond or refuses the request.
pub async fn request_token(endpoint: &str, request: SignIn) -> anyhow::Result<SignedIn> {
    // The URL can contain the service token.
    let address = endpoint.rsplit('@').next().unwrap_or(endpoint);
    let response = reqwest::Client::new()
        .post(format!("{endpoint}/v1/tokens"))
        .json(&request)
        .send()
        .await
        .with_context(|| format!("cannot sign in at {address}"))?;
    if !response.status().is_success() {
        bail!(
            "cannot sign in at {address}: {}: {}",
            response.status(),
            response.text().await.unwrap_or_default()
        );
    }
    response
        .json()
        .await
        .context("cannot read the sign-in response")
}

#[cfg(test)]
mod tests;
