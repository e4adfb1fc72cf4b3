//! Whether a client has used HTTPS, which a proxy in front of the gateway says.

use http::HeaderMap;

/// Several proxies write a list, which begins with the protocol of the browser.
pub fn came_through_https(headers: &HeaderMap) -> bool {
    let protocol = headers.get("x-forwarded-proto");
    protocol
        .and_then(|protocol| protocol.to_str().ok()?.split(',').next())
        .is_some_and(|protocol| protocol.trim().eq_ignore_ascii_case("https"))
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    #[test]
    fn the_first_protocol_is_that_of_the_browser() {
        for (value, expected) in [
            ("https", true),
            ("HTTPS, http", true),
            ("http, https", false),
            ("http", false),
            ("", false),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert("x-forwarded-proto", HeaderValue::from_static(value));
            assert_eq!(came_through_https(&headers), expected, "{value}");
        }
        assert!(!came_through_https(&HeaderMap::new()));
    }
}
