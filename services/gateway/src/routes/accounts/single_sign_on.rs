//! The routes of the single sign-on. Browsers open them as pages: the first one sends them to the
//! provider, and the provider sends them back to the second one, which starts a session.
//!
//! Another website must not be able to sign somebody in as somebody else. So the browser gets the
//! parameter `state` in a cookie, and must come back with both. This cookie is `SameSite=Lax`,
//! because the provider is another site.

use std::{convert::Infallible, sync::Arc};

use axum::{
    Json,
    body::Body,
    extract::{FromRequestParts, State},
    response::{IntoResponse, Response},
};
use hexcab_proto::identity::v1::{
    FinishSingleSignOnRequest, GetSingleSignOnRequest, StartSingleSignOnRequest,
};
use hexcab_text::escaped;
use http::{
    HeaderValue, StatusCode,
    header::{ACCEPT, CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, LOCATION, SET_COOKIE},
    request::Parts,
};
use schemars::JsonSchema;
use serde::Deserialize;
use uuid::Uuid;

use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
        text::{FreeText, non_empty},
    },
    call,
    callers::{
        access::Access,
        audit::{ActionDetails, SINGLE_SIGN_ON_CALLBACK},
        browser::{self, Cookie},
        limits::network,
    },
    gateway::Gateway,
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{ClientAddress, Query},
        route::{Route, get},
    },
    views::accounts::passkey::SignInOptionsView,
};

/// The page of the web app after the sign-in.
const CONSOLE: &str = "/console/";
/// The names of the cookie with the parameter `state`, as for the cookie of a session.
const STATE: &str = "__Host-hexcab-state";
const LOCAL_STATE: &str = "hexcab-state";
/// How long the browser may be at the provider, seconds. Identity gives it the same time.
const STATE_MAX_AGE_S: u32 = 600;

pub fn routes() -> Vec<Route> {
    vec![
        get(
            "/v1/operator/sign-in/options",
            Access::Everybody,
            options,
            "Get the ways for operators to sign in",
        )
        .details("Password and passkeys always work.")
        .calls(&["SingleSignOnService/GetSingleSignOn"])
        .fails(NOT_CONFIGURED),
        get(
            "/v1/operator/sign-in/single-sign-on",
            Access::Everybody,
            start,
            "Sign in at the provider of the single sign-on",
        )
        .details("A browser opens this as a page, and is sent to the provider.")
        .calls(&["SingleSignOnService/StartSingleSignOn"])
        .fails(NOT_CONFIGURED),
        get(
            SINGLE_SIGN_ON_CALLBACK,
            Access::Everybody,
            finish,
            "Come back from the provider of the single sign-on",
        )
        .details("This starts a session with a cookie, and sends the browser to the console.")
        .calls(&["SingleSignOnService/FinishSingleSignOn"])
        .fails(NOT_CONFIGURED),
    ]
}

/// `GET /v1/operator/sign-in/options`
pub async fn options(State(gateway): Shared) -> Result<Json<SignInOptionsView>, Problem> {
    let request = GetSingleSignOnRequest {};
    let provider = &gateway.peers.identity()?.single_sign_on;
    let found = call!(provider, get_single_sign_on(request)).await?;
    Ok(Json(SignInOptionsView {
        single_sign_on: non_empty(found.label),
    }))
}

/// A browser that opens a page.
pub struct Visitor {
    cookie: Cookie,
    /// The parameter that it has got from [`start`].
    state: Option<String>,
    shows_html: bool,
}

impl FromRequestParts<Arc<Gateway>> for Visitor {
    type Rejection = Infallible;
    async fn from_request_parts(parts: &mut Parts, _: &Arc<Gateway>) -> Result<Self, Infallible> {
        let cookie = Cookie::for_request(&parts.headers, &parts.uri);
        let state = browser::cookie(&parts.headers, state_cookie(cookie).0);
        let accepted = parts.headers.get(ACCEPT);
        Ok(Self {
            state: state.map(str::to_owned),
            shows_html: accepted
                .and_then(|accepted| accepted.to_str().ok())
                .is_some_and(|accepted| accepted.contains("text/html")),
            cookie,
        })
    }
}

impl Describe for Visitor {}

/// The name of the cookie with the parameter `state`, and its attribute for HTTPS.
fn state_cookie(cookie: Cookie) -> (&'static str, &'static str) {
    match cookie {
        Cookie::Https => (STATE, " Secure;"),
        Cookie::Local => (LOCAL_STATE, ""),
    }
}

impl Visitor {
    /// The header that gives the browser the parameter, or deletes it.
    fn set_state(&self, state: &str, max_age_s: u32) -> Option<HeaderValue> {
        let (name, only_https) = state_cookie(self.cookie);
        let cookie = format!(
            "{name}={state}; Path=/;{only_https} HttpOnly; SameSite=Lax; Max-Age={max_age_s}"
        );
        HeaderValue::from_str(&cookie).ok()
    }

    /// The answer to the browser: the next page, or why there is none.
    fn answer(&self, next: Result<NextPage, Problem>) -> Page {
        Page(match next {
            Ok(next) => next.into_response(),
            Err(problem) if self.shows_html => page(&problem),
            Err(problem) => problem.into_response(),
        })
    }
}

/// Where a browser goes next, with its new cookies.
struct NextPage {
    url: String,
    cookies: [Option<HeaderValue>; 2],
}

impl IntoResponse for NextPage {
    fn into_response(self) -> Response {
        let Ok(url) = HeaderValue::from_str(&self.url) else {
            tracing::error!("the address of the next page is invalid");
            return Problem::internal().into_response();
        };
        let mut response = (StatusCode::SEE_OTHER, [(LOCATION, url)]).into_response();
        let headers = response.headers_mut();
        headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
        for cookie in self.cookies.into_iter().flatten() {
            headers.append(SET_COOKIE, cookie);
        }
        response
    }
}

pub struct Page(Response);

impl IntoResponse for Page {
    fn into_response(self) -> Response {
        self.0
    }
}

impl Describe for Page {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_without_body(
            StatusCode::SEE_OTHER,
            "The browser continues at `Location`. If it accepts HTML, errors are pages, too.",
        );
    }
}

fn page(problem: &Problem) -> Response {
    let (mut parts, _) = problem.clone().into_response().into_parts();
    let html = HeaderValue::from_static("text/html; charset=utf-8");
    parts.headers.insert(CONTENT_TYPE, html);
    let nothing = HeaderValue::from_static("default-src 'none'; frame-ancestors 'none'");
    parts.headers.insert(CONTENT_SECURITY_POLICY, nothing);
    let page = format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n<meta name=\"viewport\" content=\"width=device-width\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n<title>hexcab: not signed in</title>\n<h1>You are not signed in</h1>\n\
         <p>{}</p>\n<p><a href=\"{CONSOLE}\">Sign in</a></p>\n</html>\n",
        escaped(&problem.detail)
    );
    Response::from_parts(parts, Body::from(page))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct StartQuery {
    /// The name of the device, for the list of sessions.
    #[serde(default)]
    #[schemars(example = &"Firefox")]
    device: FreeText,
}

/// `GET /v1/operator/sign-in/single-sign-on`
pub async fn start(
    State(gateway): Shared,
    visitor: Visitor,
    Query(query): Query<StartQuery>,
) -> Result<Page, Problem> {
    let next = async {
        let request = StartSingleSignOnRequest {
            device: query.device.into(),
        };
        let provider = &gateway.peers.identity()?.single_sign_on;
        let started = provider
            .call_once(|mut s| async move { s.start_single_sign_on(request).await })
            .await?;
        Ok(NextPage {
            url: started.url,
            cookies: [visitor.set_state(&started.state, STATE_MAX_AGE_S), None],
        })
    };
    Ok(visitor.answer(next.await))
}

#[derive(Deserialize, JsonSchema)]
pub struct CallbackQuery {
    /// The code of the provider.
    #[serde(default)]
    code: String,
    /// The parameter with which the browser was sent to the provider.
    #[serde(default)]
    state: String,
    /// Why the provider has not signed the user in.
    #[serde(default)]
    error: FreeText,
}

/// `GET /v1/operator/sign-in/single-sign-on/callback`
pub async fn finish(
    State(gateway): Shared,
    ClientAddress(address): ClientAddress,
    visitor: Visitor,
    details: ActionDetails,
    Query(query): Query<CallbackQuery>,
) -> Result<Page, Problem> {
    let next = async {
        // First of all, so that a link from another site cannot put its own text on the error page.
        if visitor
            .state
            .as_deref()
            .is_none_or(|state| state != query.state)
        {
            let detail =
                "this sign-in took too long, or was started in another browser; start it again";
            return Err(Problem::unauthenticated("SINGLE_SIGN_ON_EXPIRED", detail));
        }
        let refusal = String::from(query.error);
        if !refusal.is_empty() {
            let detail = format!(
                "the provider has not signed you in: {refusal}; start again, or sign in in another way"
            );
            return Err(Problem::unauthenticated("SINGLE_SIGN_ON_FAILED", detail));
        }
        let request = FinishSingleSignOnRequest {
            request_id: Uuid::now_v7().to_string(),
            state: query.state,
            code: query.code,
            address: network(address).to_string(),
        };
        let provider = &gateway.peers.identity()?.single_sign_on;
        let signed_in = provider
            // Not retried: the provider accepts its code only once.
            .call_once(|mut s| async move { s.finish_single_sign_on(request).await })
            .await?;
        details.set_actor(&signed_in.operator);
        let secret = signed_in.tokens.map(|tokens| tokens.browser_secret);
        let session = secret.and_then(|secret| visitor.cookie.set(&secret));
        Ok(NextPage {
            url: CONSOLE.to_owned(),
            cookies: [
                Some(session.ok_or_else(Problem::internal)?),
                visitor.set_state("", 0),
            ],
        })
    };
    Ok(visitor.answer(next.await))
}
