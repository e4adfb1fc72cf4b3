//! Pages for people without an app: one follows a trip, the other answers an offer and leads a
//! driver through the trip.
//!
//! They must be quick on old phones and slow networks. So a page is one request of some 15 kB with
//! its style, its script and the first data. Only the images of the map follow
//! ([`crate::pages::street_map`]). The script uses no syntax that is newer than ES2015.
//!
//! Invariant: the data is JSON in an element that browsers do not execute, and the script writes it
//! as text only.

use std::sync::LazyLock;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use hexcab_types::Currency;
use sha2::{Digest as _, Sha256};

use super::language::Language;

const STYLE: &str = include_str!("link_page/style.css");
/// Both pages have a map and use the same functions.
macro_rules! script {
    ($file:literal) => {
        concat!(
            "'use strict';(function(){",
            include_str!("link_page/common.js"),
            include_str!("link_page/map.js"),
            include_str!($file),
            "})()"
        )
    };
}
const FOLLOW: &str = script!("link_page/follow.js");
const OFFER: &str = script!("link_page/offer.js");

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PageKind {
    /// To follow a trip.
    Follow,
    /// To answer an offer and drive the trip.
    Offer,
}

/// The `Content-Security-Policy` of the pages. They load images and data from this gateway only.
pub fn policy() -> &'static str {
    static POLICY: LazyLock<String> = LazyLock::new(|| {
        let hash = |text: &str| format!("'sha256-{}'", STANDARD.encode(Sha256::digest(text)));
        format!(
            "default-src 'none'; script-src {} {}; style-src {}; img-src 'self'; connect-src 'self'; base-uri 'none'; \
             form-action 'none'; frame-ancestors 'none'",
            hash(FOLLOW),
            hash(OFFER),
            hash(STYLE)
        )
    });
    &POLICY
}

/// The currencies that do not have two decimals, each with their number: `BHD3BIF0…`.
pub(super) fn digits() -> &'static str {
    static DIGITS: LazyLock<String> = LazyLock::new(|| {
        Currency::ALL
            .iter()
            .filter(|it| it.minor_digits() != 2)
            .map(|it| format!("{it}{}", it.minor_digits()))
            .collect()
    });
    &DIGITS
}

/// The page with this data, as JSON. Without data, it asks for them, and says so if the link has
/// ended.
pub fn render(kind: PageKind, language: Language, data: Option<&str>) -> String {
    let is_german = language == Language::German;
    let (code, other, other_name) = if is_german {
        ("de", "en", "English")
    } else {
        ("en", "de", "Deutsch")
    };
    let (title, no_script) = match (kind, is_german) {
        (PageKind::Follow, false) => ("Your ride", "This page needs JavaScript."),
        (PageKind::Follow, true) => ("Ihre Fahrt", "Diese Seite braucht JavaScript."),
        (PageKind::Offer, false) => (
            "Ride request",
            "This page needs JavaScript. Please call the office.",
        ),
        (PageKind::Offer, true) => (
            "Fahrauftrag",
            "Diese Seite braucht JavaScript. Bitte rufen Sie die Zentrale an.",
        ),
    };
    let script = match kind {
        PageKind::Follow => FOLLOW,
        PageKind::Offer => OFFER,
    };
    // Without `<`, no text in the data can end the element.
    let data = data.unwrap_or("null").replace('<', "\\u003c");
    format!(
        "<!doctype html><html lang=\"{code}\"><head><meta charset=\"utf-8\">\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"><meta name=\"color-scheme\" content=\"light dark\">\
         <meta name=\"robots\" content=\"noindex\"><title>{title}</title><style>{STYLE}</style></head>\
         <body><div id=\"map\" aria-hidden=\"true\"></div><main id=\"main\" data-digits=\"{}\"><noscript>{no_script}</noscript></main>\
         <footer><span>© OpenStreetMap contributors</span><a href=\"?lang={other}\" hreflang=\"{other}\" lang=\"{other}\">{other_name}</a></footer>\
         <script type=\"application/json\" id=\"data\">{data}</script><script>{script}</script></body></html>",
        digits()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_data_cannot_end_its_element() {
        let data = r#"{"note":"</script><script>alert(1)</script>"}"#;
        let page = render(PageKind::Offer, Language::German, Some(data));
        assert_eq!(page.matches("<script").count(), 2);
        assert!(page.contains(r#"{"note":"\u003c/script>\u003cscript>alert(1)\u003c/script>"}"#));
        assert!(page.contains("<html lang=\"de\">"));
        let ended = render(PageKind::Follow, Language::English, None);
        assert!(ended.contains("id=\"data\">null</script>"));
    }

    #[test]
    fn a_page_does_not_ask_the_browser_how_many_decimals_a_currency_has() {
        // New browsers say that forints and Colombian pesos have none.
        assert!(!OFFER.contains("FractionDigits"));
        let page = render(PageKind::Offer, Language::English, None);
        let (_, digits) = page.split_once("data-digits=\"").unwrap();
        let (digits, _) = digits.split_once('"').unwrap();
        assert!(digits.starts_with("BHD3BIF0CLP0"), "{digits}");
        assert!(!digits.contains("HUF") && digits.contains("JPY0"));
        let apps = include_str!("../../../web/shared/src/locale/currency.ts");
        assert!(apps.contains(&format!("'{digits}'")), "currency.ts differs");
    }

    /// The tests in `link_page/tests.mjs` are skipped with a message if Node is not installed.
    #[test]
    fn the_pages_show_what_has_become_of_the_trip() {
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/src/pages/link_page/tests.mjs");
        let pages =
            [PageKind::Offer, PageKind::Follow].map(|kind| render(kind, Language::English, None));
        // `./dev setup` installs it here if the system's is missing or too old.
        let installed = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../target/tools/node/bin/node"
        );
        let is_installed = std::path::Path::new(installed).is_file();
        let mut node = std::process::Command::new(if is_installed { installed } else { "node" });
        match node.arg(script).args(&pages).output() {
            Ok(run) => assert!(
                run.status.success(),
                "{}",
                String::from_utf8_lossy(&run.stderr)
            ),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                hexcab_fixtures::skip("Node is not installed");
            }
            Err(error) => panic!("node: {error}"),
        }
    }

    #[test]
    fn a_page_is_small_and_allows_only_its_own_script() {
        const SVG_NAMESPACE: &str = "http://www.w3.org/2000/svg";
        for (kind, script, max_bytes) in [
            (PageKind::Follow, FOLLOW, 26_000),
            (PageKind::Offer, OFFER, 31_000),
        ] {
            let page = render(kind, Language::English, None);
            assert!(page.len() < max_bytes, "{kind:?} has {} bytes", page.len());
            assert!(page.ends_with(&format!("<script>{script}</script></body></html>")));
            let hash = STANDARD.encode(Sha256::digest(script));
            assert!(policy().contains(&hash), "{kind:?}");
            assert!(
                !page.replace(SVG_NAMESPACE, "").contains("http://")
                    && !script.contains("innerHTML"),
                "{kind:?}"
            );
        }
    }
}
