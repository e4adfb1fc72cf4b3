//! The page at `/`, with links to the three apps and to the console's page for engineers. In a
//! test city it also signs operators in, and starts simulated drivers.
//!
//! It has its style and script in itself, so it also works in a gateway without the web apps.

use axum::{
    extract::{Request, State},
    middleware::Next,
    response::{Html, IntoResponse as _, Response},
};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use hexcab_text::escaped;
use http::{
    Method,
    header::{
        ACCEPT, ACCEPT_LANGUAGE, CACHE_CONTROL, CONTENT_SECURITY_POLICY, HeaderName,
        REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS,
    },
};
use sha2::{Digest as _, Sha256};

use super::visit::test_city;
use crate::{
    pages::language::{Language, PreferredLanguages},
    rest::Shared,
};

/// In these files, `{{English|Deutsch}}` is a text and `%NAME%` a value.
const PAGE: &str = include_str!("start_page/page.html");
const TEST_CITY: &str = include_str!("start_page/test-city.html");
const STYLE: &str = include_str!("start_page/style.css");
const SCRIPT: &str = include_str!("start_page/drivers.js");

/// Answers a browser that opens `/`. It is no route, so that other clients get the error of an
/// unknown route, with its limits and its trace.
pub async fn run(State(gateway): Shared, request: Request, next: Next) -> Response {
    let is_asked = request.uri().path() == "/"
        && matches!(*request.method(), Method::GET | Method::HEAD)
        && header(&request, ACCEPT).contains("text/html");
    if !is_asked {
        return next.run(request).await;
    }
    let query = request.uri().query().unwrap_or_default();
    let language = PreferredLanguages::new(query, header(&request, ACCEPT_LANGUAGE)).into();
    let server = test_city(&gateway, request.headers(), request.uri());
    let cities: Vec<String> = gateway
        .shown_cities
        .iter()
        .map(|city| city.rules().name.clone())
        .collect();
    let policy = policy(server.as_deref());
    let headers = [
        (CONTENT_SECURITY_POLICY, policy.as_str()),
        (CACHE_CONTROL, "no-cache"),
        (VARY, "accept, accept-language"),
        (REFERRER_POLICY, "no-referrer"),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    let page = render(language, &cities.join(" · "), server.as_deref());
    (headers, Html(page)).into_response()
}

fn header(request: &Request, name: HeaderName) -> &str {
    let value = request.headers().get(name);
    value.and_then(|it| it.to_str().ok()).unwrap_or_default()
}

fn policy(sign_in_server: Option<&str>) -> String {
    let hash = |text: &str| STANDARD.encode(Sha256::digest(text));
    format!(
        "default-src 'none'; style-src 'sha256-{}'; script-src 'sha256-{}'; img-src data:; connect-src {}; \
         base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
        hash(STYLE),
        hash(SCRIPT),
        sign_in_server.unwrap_or("'none'")
    )
}

fn render(language: Language, city: &str, sign_in_server: Option<&str>) -> String {
    let test_city = sign_in_server.map(|server| TEST_CITY.replace("%SERVER%", server));
    let console = sign_in_server.map_or_else(
        || "/console/".to_owned(),
        |server| format!("{server}/console"),
    );
    let engineering = sign_in_server.map_or_else(
        || "/console/engineering".to_owned(),
        |server| format!("{server}/console?page=engineering"),
    );
    let page = PAGE.replace("%TEST_CITY%", &test_city.unwrap_or_default());
    // The name of the city is last, so that nothing in it counts as a text or a value.
    translated(&page, language)
        .replace("%STYLE%", STYLE)
        .replace("%SCRIPT%", SCRIPT)
        .replace("%CONSOLE%", &console)
        .replace("%ENGINEERING%", &engineering)
        .replace("%CITY%", &escaped(city))
}

fn translated(template: &str, language: Language) -> String {
    let mut parts = template.split("{{");
    let mut page = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (texts, rest) = part.split_once("}}").unwrap_or(("", part));
        let (english, german) = texts.split_once('|').unwrap_or((texts, texts));
        let is_german = language == Language::German;
        page.push_str(if is_german { german } else { english });
        page.push_str(rest);
    }
    page
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_text_has_both_languages() {
        for part in [PAGE, TEST_CITY].concat().split("{{").skip(1) {
            let (texts, _) = part.split_once("}}").unwrap();
            assert_eq!(texts.matches('|').count(), 1, "{texts}");
        }
    }

    #[test]
    fn the_name_of_a_city_stays_text() {
        let page = render(Language::English, "<b>{{a|b}} %SCRIPT%", None);
        assert!(page.contains("&lt;b&gt;{{a|b}} %SCRIPT%"));
    }
}
