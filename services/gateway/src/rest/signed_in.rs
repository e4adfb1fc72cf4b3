//! The answer to a sign-in: tokens for apps, or a cookie for browsers.
//!
//! Every way to sign in takes a [`Client`] as argument and answers with [`Client::signed_in`].

use std::{convert::Infallible, sync::Arc};

use axum::{
    Json,
    extract::FromRequestParts,
    response::{IntoResponse, Response},
};
use hexcab_chassis::Clock;
use hexcab_proto::identity::v1::Tokens;
use http::{HeaderValue, StatusCode, header::SET_COOKIE, request::Parts};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
    },
    callers::browser::{self, Cookie},
    gateway::Gateway,
    views::accounts::sign_in::TokensView,
};

/// What the client needs for its session: tokens, or a cookie if it is a web app.
pub struct Client(Option<Cookie>);

impl FromRequestParts<Arc<Gateway>> for Client {
    type Rejection = Infallible;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Infallible> {
        let is_web_app = browser::is_web_app(&parts.headers);
        Ok(Self(
            is_web_app.then(|| Cookie::for_request(&parts.headers, &parts.uri)),
        ))
    }
}

/// The value of the header `X-Hexcab`.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "this is only a schema")]
enum IsWebApp {
    #[serde(rename = "1")]
    Yes,
}

impl Describe for Client {
    fn describe(operation: &mut Operation<'_>) {
        let text = "Web apps of this server send `1`. Their session is in a cookie, and the answer has no tokens.";
        operation.header::<IsWebApp>("X-Hexcab", text, false);
    }
}

impl Client {
    /// A client that gets tokens.
    pub(crate) const APP: Self = Self(None);

    /// Answers a sign-in. `view` gets the tokens, or none for a web app.
    ///
    /// # Errors
    /// 500 INTERNAL if identity has issued no tokens.
    pub fn signed_in<T>(
        self,
        issued: Option<Tokens>,
        view: impl FnOnce(Option<TokensView>) -> T,
    ) -> Result<SignedIn<T>, Problem> {
        let Some(cookie) = self.0 else {
            let tokens = tokens(issued)?;
            return Ok(SignedIn {
                view: view(Some(tokens)),
                cookie: None,
            });
        };
        let secret = issued
            .map(|tokens| tokens.browser_secret)
            .filter(|secret| !secret.is_empty());
        let cookie = secret.and_then(|secret| cookie.set(&secret));
        if cookie.is_none() {
            tracing::error!("a response of the identity service contains no secret for a browser");
            return Err(Problem::internal());
        }
        Ok(SignedIn {
            view: view(None),
            cookie,
        })
    }
}

/// 201 with a new session.
pub struct SignedIn<T> {
    pub(crate) view: T,
    cookie: Option<HeaderValue>,
}

impl<T: Serialize> IntoResponse for SignedIn<T> {
    fn into_response(self) -> Response {
        let mut response = (StatusCode::CREATED, Json(self.view)).into_response();
        if let Some(cookie) = self.cookie {
            response.headers_mut().insert(SET_COOKIE, cookie);
        }
        response
    }
}

impl<T: JsonSchema> Describe for SignedIn<T> {
    fn describe(operation: &mut Operation<'_>) {
        operation.result::<T>(StatusCode::CREATED);
    }
}

/// 204. A browser also deletes its cookie.
pub struct SignedOut(pub Option<HeaderValue>);

impl IntoResponse for SignedOut {
    fn into_response(self) -> Response {
        let mut response = StatusCode::NO_CONTENT.into_response();
        if let Some(cookie) = self.0 {
            response.headers_mut().insert(SET_COOKIE, cookie);
        }
        response
    }
}

impl Describe for SignedOut {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_without_body(StatusCode::NO_CONTENT, "Done.");
    }
}

/// The tokens in a response. A response without them is a bug of the service.
pub fn tokens(tokens: Option<Tokens>) -> Result<TokensView, Problem> {
    let tokens = tokens.ok_or_else(|| {
        tracing::error!("a response of the identity service contains no tokens");
        Problem::internal()
    })?;
    Ok(TokensView::new(tokens, machine_now()))
}

/// Codes and tokens follow the machine's time, not the city's clock.
pub fn machine_now() -> hexcab_types::Timestamp {
    Clock::system().now()
}
