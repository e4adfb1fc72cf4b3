//! The address at which phones reach a city, through a proxy that ends HTTPS.

use std::{fmt, str::FromStr};

use reqwest::Url;

/// An origin with HTTPS, such as `https://taxi.example`. Its text has no `/` at the end.
#[derive(Debug, Clone, PartialEq, Eq, serde::Deserialize)]
#[serde(try_from = "String")]
pub struct PublicUrl(Url);

impl PublicUrl {
    /// The domain or IP address, without the port.
    pub fn host(&self) -> &str {
        self.0.host_str().unwrap_or_default()
    }

    /// The domain, or `None` for an IP address.
    pub fn domain(&self) -> Option<&str> {
        self.0.domain()
    }
}

impl FromStr for PublicUrl {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = |problem| format!("{problem}; write it like https://taxi.example");
        let url = Url::parse(text).map_err(|_| wrong("this is not a complete address"))?;
        if url.scheme() != "https" {
            return Err(wrong("phones share their position only over HTTPS"));
        }
        if url.as_str() != format!("{}/", url.origin().ascii_serialization()) {
            return Err(wrong("the address must have only a host and a port"));
        }
        Ok(Self(url))
    }
}

impl TryFrom<String> for PublicUrl {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl fmt::Display for PublicUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.origin().ascii_serialization())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_written_as_browsers_send_it() {
        for (text, origin) in [
            ("https://Taxi.Example/", "https://taxi.example"),
            ("https://taxi.example:443", "https://taxi.example"),
            ("https://192.0.2.7:8443", "https://192.0.2.7:8443"),
        ] {
            assert_eq!(text.parse::<PublicUrl>().unwrap().to_string(), origin);
        }
    }

    #[test]
    fn only_an_origin_with_https_is_accepted() {
        for text in [
            "taxi.example",
            "http://taxi.example",
            "https://taxi.example/ride",
            "https://me@taxi.example",
            "https://taxi.example?x",
        ] {
            let error = text.parse::<PublicUrl>().unwrap_err();
            assert!(error.contains("https://taxi.example"), "{text}: {error}");
        }
    }
}
