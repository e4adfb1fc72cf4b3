//! Authenticates browsers by a cookie, so that their scripts hold no token.
//!
//! The cookie has a secret, and identity knows whose it is. The gateway asks it at most once per
//! `auth.session_cache_ms`. [`super::withdrawals`] has the sessions that end in between.
//!
//! Pages of other websites can make a browser send requests with its cookies. Three things protect
//! from them:
//! - Browsers send this cookie only with requests of pages of the same site (`SameSite=Strict`).
//! - A call that changes something needs the header [`HEADER`], which pages of other origins cannot
//!   send (see [`crate::server::cors`]).
//! - A WebSocket needs the `Origin` of a page of this server, or one that `http.allowed_origins`
//!   names.

use std::{
    net::{IpAddr, Ipv6Addr},
    time::Duration,
};

use axum::extract::Request;
use hexcab_proto::identity::v1::{FindBrowserSessionRequest, GetSessionRequest};
use hexcab_types::SessionId;
use http::{
    HeaderMap, HeaderValue, Method, StatusCode, Uri,
    header::{COOKIE, HOST, ORIGIN, UPGRADE},
};
use moka::sync::Cache;
use sha2::{Digest as _, Sha256};
use tokio::time::{Instant, sleep};

use super::{
    auth::{Account, LOGIN_MAX, Login, LoginSession, User},
    limits::RateLimits,
};
use crate::{api::problem::Problem, call, config::Origins, peers::Peers};

/// The header of calls from web apps. Its value is `1`.
pub const HEADER: &str = "x-hexcab";
/// The name of the cookie. Browsers accept one with this prefix only over HTTPS and from this very
/// host (RFC 6265bis).
pub const COOKIE_NAME: &str = "__Host-hexcab";
/// The name of the cookie of a city on this computer, which has no HTTPS.
const LOCAL_COOKIE_NAME: &str = "hexcab";
/// How long a browser keeps the cookie, seconds. This is the longest time that browsers allow.
/// Identity decides when the session ends.
const COOKIE_MAX_AGE_S: u32 = 400 * 24 * 3_600;
const CACHED_MAX: u64 = 100_000;

#[derive(Clone)]
struct KnownSession {
    id: SessionId,
    account: Account,
}

/// The browsers' sessions that were used recently, by the hash of their secret.
pub struct BrowserSessions {
    recent: Cache<[u8; 32], KnownSession>,
    cached_for: Duration,
}

impl BrowserSessions {
    /// Creates an empty cache that keeps a session for this time.
    pub fn new(cached_for: Duration) -> Self {
        let recent = Cache::builder()
            .max_capacity(CACHED_MAX)
            .time_to_live(cached_for)
            .support_invalidation_closures()
            .build();
        Self { recent, cached_for }
    }

    /// Authenticates a browser at this address. Each question to identity counts for the address,
    /// so that nobody can overload identity with wrong cookies.
    ///
    /// # Errors
    /// 401 SESSION_ENDED, 429 RATE_LIMITED, or the error of the identity service.
    pub async fn login(
        &self,
        peers: &Peers,
        limits: &RateLimits,
        secret: String,
        address: IpAddr,
    ) -> Result<Login, Problem> {
        let hash: [u8; 32] = Sha256::digest(&secret).into();
        let KnownSession { id, account } = match self.recent.get(&hash) {
            Some(known) => known,
            None => {
                limits.count_unauthenticated(address)?;
                let found = find(peers, secret).await?;
                self.recent.insert(hash, found.clone());
                found
            }
        };
        Ok(Login {
            user: account.user,
            fleet: account.fleet,
            operator_role: account.operator_role,
            approval: None,
            scopes: None,
            session: Some(LoginSession {
                id,
                is_browser: true,
            }),
            until: Instant::now() + LOGIN_MAX,
        })
    }

    /// Waits until a session is over. Identity does not report one that expires.
    pub async fn ended(&self, peers: &Peers, session: SessionId) {
        sleep(self.cached_for).await;
        while is_open(peers, session).await {
            sleep(self.cached_for).await;
        }
    }

    /// Forgets a session that has ended, or all sessions of the user. The user's next request can
    /// arrive before identity's report.
    pub fn forget(&self, user: User, session: Option<SessionId>) {
        let is_over = move |_: &[u8; 32], known: &KnownSession| {
            known.account.user == user && session.is_none_or(|session| session == known.id)
        };
        let forgotten = self.recent.invalidate_entries_if(is_over);
        forgotten.expect("the cache supports invalidation closures");
    }
}

async fn find(peers: &Peers, browser_secret: String) -> Result<KnownSession, Problem> {
    let request = FindBrowserSessionRequest { browser_secret };
    let sessions = &peers.identity()?.sessions;
    let found = call!(sessions, find_browser_session(request)).await?;
    let account = Account::from_session(&found.account);
    let session = SessionId::from_name(&found.session).ok();
    let (account, id) = account.zip(session).ok_or_else(Problem::internal)?;
    Ok(KnownSession { id, account })
}

/// Whether a session is open. It counts as open while identity is away.
pub async fn is_open(peers: &Peers, id: SessionId) -> bool {
    let Ok(identity) = peers.identity() else {
        return false;
    };
    let request = GetSessionRequest { name: id.name() };
    let found = call!(identity.sessions, get_session(request)).await;
    !found.is_err_and(|problem| problem.status == StatusCode::NOT_FOUND)
}

/// The secret in the cookie of a request; none without a cookie.
///
/// # Errors
/// 403 HEADER_MISSING or ORIGIN_NOT_ALLOWED if a page of another website may have caused the
/// request.
pub fn secret(request: &Request, origins: &Origins) -> Option<Result<String, Problem>> {
    let headers = request.headers();
    let host = host(request.headers(), request.uri());
    let local = || {
        // A cookie without the `__Host-` prefix could have been set by another host of the same
        // domain.
        let is_local = host.is_some_and(is_this_computer);
        is_local.then(|| cookie(headers, LOCAL_COOKIE_NAME))?
    };
    let secret = cookie(headers, COOKIE_NAME).or_else(local)?;
    // A browser cannot add a header to a WebSocket, so its origin is checked instead.
    let checked = if headers.contains_key(UPGRADE) {
        check_origin(headers, host, origins)
    } else {
        check_header(request.method(), headers)
    };
    Some(checked.map(|()| secret.to_owned()))
}

pub fn cookie<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers
        .get_all(COOKIE)
        .iter()
        .filter_map(|line| line.to_str().ok())
        .flat_map(|line| line.split(';'))
        .find_map(|pair| pair.trim().strip_prefix(name)?.strip_prefix('='))
}

fn check_header(method: &Method, headers: &HeaderMap) -> Result<(), Problem> {
    if method.is_safe() || is_web_app(headers) {
        return Ok(());
    }
    let detail = "a call with a cookie that changes something needs the header `X-Hexcab: 1`";
    Err(Problem::new(
        StatusCode::FORBIDDEN,
        "HEADER_MISSING",
        detail,
    ))
}

fn check_origin(headers: &HeaderMap, host: Option<&str>, origins: &Origins) -> Result<(), Problem> {
    let origin = headers.get(ORIGIN).and_then(|origin| origin.to_str().ok());
    let is_own = |origin: &str| {
        let (_, of_page) = origin.split_once("://").unwrap_or_default();
        host.is_some_and(|host| host.eq_ignore_ascii_case(of_page))
    };
    if origin.is_some_and(|origin| is_own(origin) || origins.names(origin)) {
        return Ok(());
    }
    let detail = "a page of this origin may not open a WebSocket with a cookie; if a proxy changes the host, add the origin to \
                  http.allowed_origins (HEXCAB_HTTP__ALLOWED_ORIGINS)";
    Err(Problem::new(
        StatusCode::FORBIDDEN,
        "ORIGIN_NOT_ALLOWED",
        detail,
    ))
}

/// Whether a web app has sent the request: it has the header [`HEADER`].
pub fn is_web_app(headers: &HeaderMap) -> bool {
    headers.get(HEADER).is_some_and(|value| value == "1")
}

/// The cookie for a browser. It depends on whether the browser uses HTTPS.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cookie {
    Https,
    /// For a city on the browser's own computer, without HTTPS.
    Local,
}

impl Cookie {
    /// The cookie for the browser that has sent this request. Its `Origin` decides about the kind
    /// of cookie, because a proxy may have changed the host.
    pub fn for_request(headers: &HeaderMap, uri: &Uri) -> Self {
        let origin = headers.get(ORIGIN).and_then(|origin| origin.to_str().ok());
        let is_local = match origin {
            Some(origin) => origin.strip_prefix("http://").is_some_and(is_this_computer),
            None => calls_own_computer(headers, uri),
        };
        if is_local { Self::Local } else { Self::Https }
    }

    /// The header `Set-Cookie` that gives the browser its secret.
    pub fn set(self, secret: &str) -> Option<HeaderValue> {
        self.header(secret, COOKIE_MAX_AGE_S)
    }

    /// The header `Set-Cookie` that deletes the cookie.
    pub fn delete(self) -> Option<HeaderValue> {
        self.header("", 0)
    }

    fn header(self, secret: &str, max_age_s: u32) -> Option<HeaderValue> {
        let (name, only_https) = match self {
            Self::Https => (COOKIE_NAME, " Secure;"),
            Self::Local => (LOCAL_COOKIE_NAME, ""),
        };
        let cookie = format!(
            "{name}={secret}; Path=/;{only_https} HttpOnly; SameSite=Strict; Max-Age={max_age_s}"
        );
        HeaderValue::from_str(&cookie).ok()
    }
}

/// Whether the host that the client has called is its own computer. A client can claim any host, so
/// this must not decide about access.
pub fn calls_own_computer(headers: &HeaderMap, uri: &Uri) -> bool {
    host(headers, uri).is_some_and(is_this_computer)
}

/// The host and port that the client has called.
pub fn host<'a>(headers: &'a HeaderMap, uri: &'a Uri) -> Option<&'a str> {
    let header = headers.get(HOST).and_then(|host| host.to_str().ok());
    header.or_else(|| uri.authority().map(|authority| authority.as_str()))
}

/// Whether this host and port are on the browser's own computer.
fn is_this_computer(host: &str) -> bool {
    if let Some((address, _)) = host.strip_prefix('[').and_then(|host| host.split_once(']')) {
        return address
            .parse()
            .is_ok_and(|address: Ipv6Addr| address.is_loopback());
    }
    let name = host.split_once(':').map_or(host, |(name, _)| name);
    name == "localhost"
        || name.ends_with(".localhost")
        || name
            .parse()
            .is_ok_and(|address: IpAddr| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use serde_json::json;

    use super::*;

    fn check(method: &str, headers: &[(&str, &str)]) -> String {
        let mut request = Request::builder().method(method).uri("/v1/trips");
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        let request = request.body(Body::empty()).unwrap();
        let origins = serde_json::from_value(json!(["https://ops.example", "*"])).unwrap();
        match secret(&request, &origins) {
            None => "no cookie".to_owned(),
            Some(Ok(secret)) => secret,
            Some(Err(problem)) => problem.reason,
        }
    }

    #[test]
    fn a_page_of_another_website_cannot_use_the_cookie() {
        let host = ("host", "rides.example");
        let cookie = ("cookie", "a=b; __Host-hexcab=x1; hexcab=x2");
        let app = (HEADER, "1");
        for (method, more, expected) in [
            ("GET", vec![], "x1"),
            ("POST", vec![], "HEADER_MISSING"),
            ("DELETE", vec![(HEADER, "")], "HEADER_MISSING"),
            ("POST", vec![app], "x1"),
        ] {
            let headers = [vec![host, cookie], more].concat();
            assert_eq!(check(method, &headers), expected, "{method} {headers:?}");
        }
        for (origin, expected) in [
            ("https://rides.example", "x1"),
            ("https://ops.example", "x1"),
            // `*` allows pages that send a token, not those with a cookie.
            ("https://evil.example", "ORIGIN_NOT_ALLOWED"),
            ("https://rides.example.evil.example", "ORIGIN_NOT_ALLOWED"),
            ("null", "ORIGIN_NOT_ALLOWED"),
        ] {
            let headers = [
                host,
                cookie,
                app,
                ("upgrade", "websocket"),
                ("origin", origin),
            ];
            assert_eq!(check("GET", &headers), expected, "{origin}");
        }
        let without_origin = [host, cookie, app, ("upgrade", "websocket")];
        assert_eq!(check("GET", &without_origin), "ORIGIN_NOT_ALLOWED");
    }

    #[test]
    fn only_a_city_on_the_same_computer_uses_a_cookie_without_https() {
        for (host, is_local) in [
            ("localhost:8080", true),
            ("127.0.0.1:8080", true),
            ("[::1]:8080", true),
            ("sf.localhost", true),
            ("rides.example", false),
            ("localhost.example", false),
            ("192.168.1.5:8080", false),
        ] {
            let headers = [("host", host), ("cookie", "hexcab=x")];
            let expected = if is_local { "x" } else { "no cookie" };
            assert_eq!(check("GET", &headers), expected, "{host}");
            let mut headers = HeaderMap::new();
            headers.insert(HOST, host.parse().unwrap());
            let uri = Uri::from_static("/");
            let header = Cookie::for_request(&headers, &uri).set("x").unwrap();
            let set = header.to_str().unwrap();
            assert!(set.contains("HttpOnly; SameSite=Strict"), "{set}");
            assert_eq!(set.starts_with("hexcab=x;"), is_local, "{set}");
            assert_eq!(
                set.starts_with("__Host-hexcab=x; Path=/; Secure;"),
                !is_local,
                "{set}"
            );
            // A proxy on the server may change the host, but not the page's origin.
            headers.insert(ORIGIN, "https://rides.example".parse().unwrap());
            let set = Cookie::for_request(&headers, &uri).set("x").unwrap();
            assert!(set.to_str().unwrap().starts_with("__Host-"), "{set:?}");
        }
    }
}
