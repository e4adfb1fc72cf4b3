//! Decides who may use the endpoints of `hexcab up`.
//!
//! In a trial every local user may. In a city with a public address, a request needs the service
//! token: as `Authorization: Bearer …`, or as the password in the URL. `city.json` has such URLs,
//! so a program that can read that file needs nothing else. The receiver of telemetry has a token of
//! its own.

use axum::{
    Router,
    extract::Request,
    http::{StatusCode, header::AUTHORIZATION},
    middleware::{self, Next},
    response::IntoResponse as _,
};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use subtle::ConstantTimeEq as _;

use crate::services::{listen, url};

const USER: &str = "service";

/// Who may use an endpoint.
#[derive(Clone, Default)]
pub enum Access {
    /// Everybody who can connect.
    #[default]
    Open,
    /// Only callers with this token.
    Token(String),
}

impl Access {
    /// The URL with which a caller gets access to the endpoint on this port.
    pub fn url(&self, port: u16) -> String {
        match self {
            Self::Open => url(port),
            Self::Token(token) => {
                let password: String = token.bytes().map(percent_encoded).collect();
                format!("http://{USER}:{password}@{}", listen(port))
            }
        }
    }

    /// Refuses the requests of other callers, on every route.
    pub(crate) fn guard(&self, router: Router) -> Router {
        let Self::Token(token) = self else {
            return router;
        };
        let accepted = [
            format!("Bearer {token}"),
            format!("Basic {}", STANDARD.encode(format!("{USER}:{token}"))),
        ];
        router.layer(middleware::from_fn(move |request: Request, next: Next| {
            let sent = request.headers().get(AUTHORIZATION);
            let is_allowed = sent.is_some_and(|sent| {
                accepted
                    .iter()
                    .any(|it| it.as_bytes().ct_eq(sent.as_bytes()).into())
            });
            async move {
                if is_allowed {
                    return next.run(request).await;
                }
                let problem = "this city has a public address, so this endpoint needs a token\n";
                (StatusCode::UNAUTHORIZED, problem).into_response()
            }
        }))
    }
}

fn percent_encoded(byte: u8) -> String {
    if byte.is_ascii_alphanumeric() {
        char::from(byte).to_string()
    } else {
        format!("%{byte:02X}")
    }
}
