//! The page on which a reception desk orders rides on its customer's account, and follows them.
//!
//! Invariant: the data is JSON in an element that browsers do not execute, and the script writes it
//! as text only.

use std::sync::LazyLock;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use http::StatusCode;
use sha2::{Digest as _, Sha256};

use super::{language::Language, link_page::digits};

const STYLE: &str = include_str!("desk_page/style.css");
const SCRIPT: &str = concat!(
    "'use strict';(function(){",
    include_str!("link_page/common.js"),
    include_str!("desk_page/trips.js"),
    include_str!("desk_page/order.js"),
    "})()"
);

/// The `Content-Security-Policy` of the page. It loads data from this gateway only.
pub fn policy() -> &'static str {
    static POLICY: LazyLock<String> = LazyLock::new(|| {
        let hash = |text: &str| format!("'sha256-{}'", STANDARD.encode(Sha256::digest(text)));
        format!(
            "default-src 'none'; script-src {}; style-src {}; img-src 'self'; connect-src 'self'; base-uri 'none'; \
             form-action 'none'; frame-ancestors 'none'",
            hash(SCRIPT),
            hash(STYLE)
        )
    });
    &POLICY
}

/// The page with this desk, as JSON. Without one, the status says whether its link has ended.
pub fn render(language: Language, status: StatusCode, desk: Option<&str>) -> String {
    let (code, other, other_name) = match language {
        Language::German => ("de", "en", "English"),
        Language::English => ("en", "de", "Deutsch"),
    };
    let (title, no_script) = match language {
        Language::German => ("Fahrt bestellen", "Diese Seite braucht JavaScript."),
        Language::English => ("Order a ride", "This page needs JavaScript."),
    };
    // Without `<`, no text in the data can end the element.
    let data = desk.unwrap_or("null").replace('<', "\\u003c");
    format!(
        "<!doctype html><html lang=\"{code}\"><head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"><meta name=\"color-scheme\" content=\"light dark\">\
         <meta name=\"robots\" content=\"noindex\"><title>{title}</title><style>{STYLE}</style></head>\
         <body><main id=\"main\" data-digits=\"{}\" data-status=\"{}\"><noscript>{no_script}</noscript></main>\
         <footer><span>© OpenStreetMap contributors</span><a href=\"?lang={other}\" hreflang=\"{other}\" lang=\"{other}\">{other_name}</a></footer>\
         <script type=\"application/json\" id=\"data\">{data}</script><script>{SCRIPT}</script></body></html>",
        digits(),
        status.as_u16()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_customer_stays_text() {
        let desk = r#"{"name":"</script><script>alert(1)</script>"}"#;
        let page = render(Language::German, StatusCode::OK, Some(desk));
        assert_eq!(page.matches("<script").count(), 2);
        assert!(!SCRIPT.contains("innerHTML"));
        assert!(policy().contains(&STANDARD.encode(Sha256::digest(SCRIPT))));
    }
}
