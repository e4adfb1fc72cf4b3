//! Pages without sign-in whose address is a secret, such as a receipt or the way of a car. Whoever
//! has the address can read the page, so it must not reach caches, search engines or other sites.

use std::sync::Arc;

use axum::{
    extract::FromRequestParts,
    response::{Html, IntoResponse, Response},
};
use http::{
    StatusCode,
    header::{
        ACCEPT_LANGUAGE, CACHE_CONTROL, CONTENT_SECURITY_POLICY, REFERRER_POLICY,
        X_CONTENT_TYPE_OPTIONS,
    },
    request::Parts,
};

use crate::{
    api::{
        operation::{Describe, Operation},
        path_parameter::PathParameter,
        problem::Problem,
    },
    gateway::Gateway,
    pages::language::{Language, PreferredLanguages},
};

pub struct PageKey(pub String);

impl FromRequestParts<Arc<Gateway>> for PageKey {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Problem> {
        let key = PathParameter::get(&parts.extensions)?.text()?;
        Ok(Self(key.to_owned()))
    }
}

impl Describe for PageKey {
    fn describe(operation: &mut Operation<'_>) {
        let example = "q83vEjRWeJCrze8SNFZ4kA";
        operation.text_in_path("key", "The secret part of the address.", example);
    }
}

fn preferred_languages(parts: &Parts) -> PreferredLanguages {
    let accepted = parts
        .headers
        .get(ACCEPT_LANGUAGE)
        .and_then(|value| value.to_str().ok());
    PreferredLanguages::new(
        parts.uri.query().unwrap_or_default(),
        accepted.unwrap_or_default(),
    )
}

impl<S: Sync> FromRequestParts<S> for PreferredLanguages {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        Ok(preferred_languages(parts))
    }
}

impl Describe for PreferredLanguages {}

impl<S: Sync> FromRequestParts<S> for Language {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        Ok(preferred_languages(parts).into())
    }
}

impl Describe for Language {}

/// A page, or one that says why there is none.
pub struct SecretPage {
    pub status: StatusCode,
    /// The `Content-Security-Policy`.
    pub policy: &'static str,
    pub html: String,
}

impl SecretPage {
    /// The status of a page that says why there is none. All reasons that concern the address look
    /// the same.
    pub fn status_of(problem: &Problem) -> StatusCode {
        if problem.status.is_client_error() {
            StatusCode::NOT_FOUND
        } else {
            problem.status
        }
    }
}

impl Describe for SecretPage {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_file(&["text/html"], "The page.");
        operation.error_page(
            StatusCode::NOT_FOUND,
            "A page that says that the address is wrong or has ended.",
        );
    }
}

impl IntoResponse for SecretPage {
    fn into_response(self) -> Response {
        let headers = [
            (CONTENT_SECURITY_POLICY, self.policy),
            (REFERRER_POLICY, "no-referrer"),
            // The content changes, too.
            (CACHE_CONTROL, "private, no-store"),
            (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        ];
        (self.status, headers, Html(self.html)).into_response()
    }
}
