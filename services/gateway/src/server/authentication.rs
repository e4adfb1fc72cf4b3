//! Finds out who sends a request, by whichever credential it has.

use std::{borrow::Cow, net::IpAddr};

use axum::extract::Request;

use crate::{
    api::problem::Problem,
    callers::{
        api_keys,
        auth::{self, Login},
        browser, position_keys,
    },
    gateway::Gateway,
};

pub(super) async fn authenticate(
    gateway: &Gateway,
    request: &mut Request,
    route: &str,
    needs_token: bool,
    client: IpAddr,
) -> Result<Login, Problem> {
    let Gateway { peers, limits, .. } = gateway;
    let login = match credentials(gateway, request, route, needs_token) {
        Credentials::PositionKey(key) => {
            let found = gateway
                .position_keys
                .login(peers, limits, &key, client)
                .await;
            found.map(|(login, key)| {
                request.extensions_mut().insert(key);
                login
            })
        }
        Credentials::ApiKey(key) => gateway.api_keys.login(peers, limits, &key, client).await,
        Credentials::Browser(secret) => gateway.browsers.login(peers, limits, secret, client).await,
        Credentials::Checked(login) => login.inspect(|login| gateway.profiles.note_token(login)),
    };
    gateway.withdrawals.apply(login?)
}

/// How the caller authenticates.
enum Credentials {
    /// Identity knows this API key.
    ApiKey(String),
    /// Identity knows this position key.
    PositionKey(String),
    /// Identity knows this secret of a browser's cookie.
    Browser(String),
    /// The gateway has checked the token.
    Checked(Result<Login, Problem>),
}

/// What the caller has sent: an API key, a token, or else a cookie. Public routes ignore the
/// cookie, because browsers send it with every request.
fn credentials(
    gateway: &Gateway,
    request: &Request,
    route: &str,
    needs_token: bool,
) -> Credentials {
    let headers = request.headers();
    let of_websocket = || {
        let is_upgrade = is_upgrade(request);
        let subprotocol = || auth::subprotocol(headers).map(Cow::Borrowed);
        is_upgrade.then(|| subprotocol().or_else(|| auth::access_token(request.uri())))?
    };
    let token = match auth::bearer(headers) {
        Some(key) if api_keys::is_key(key) => return Credentials::ApiKey(key.to_owned()),
        Some(key) if position_keys::is_key(key) => return Credentials::PositionKey(key.to_owned()),
        Some(token) => Some(Cow::Borrowed(token)),
        None => of_websocket(),
    };
    if token.is_none()
        && let Some(key) = position_keys::in_path(route, request)
    {
        return Credentials::PositionKey(key);
    }
    if token.is_none() && needs_token {
        match browser::secret(request, &gateway.config.http.allowed_origins) {
            Some(Ok(secret)) => return Credentials::Browser(secret),
            Some(Err(problem)) => return Credentials::Checked(Err(problem)),
            None => {}
        }
    }
    Credentials::Checked(auth::login(&gateway.user_keys, token.as_deref()))
}

/// Only a WebSocket may send its token outside of the `Authorization` header, because browsers
/// cannot set that header for it.
fn is_upgrade(request: &Request) -> bool {
    request.headers().contains_key(http::header::UPGRADE)
}
