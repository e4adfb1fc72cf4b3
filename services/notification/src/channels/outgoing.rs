//! Sends requests to URLs that operators and users have entered.
//!
//! **Invariant:** unless the configuration allows it, no request goes to a private address. The
//! address is checked after the name was looked up, and the connection goes to the checked address,
//! so a name that changes in between does no harm. Redirects and proxies are not used.

use std::{net::IpAddr, sync::Arc};

use anyhow::Context as _;
use hexcab_sender::client::{client_builder, describe};
use reqwest::{
    Client, Response, Url,
    dns::{Addrs, Name, Resolve, Resolving},
    header::HeaderMap,
};

use crate::{config::RequestConfig, domain::address::is_public};

const URL_MAX: usize = 2_000;

/// Why a URL cannot be used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum UrlInvalid {
    /// It cannot be parsed.
    #[error("is not valid")]
    Malformed,
    #[error("has more than {URL_MAX} characters")]
    TooLong,
    /// Its scheme is not allowed.
    #[error("must begin with https://")]
    Scheme,
    /// It contains a user name or password, which lists would show.
    #[error("must not contain a user name or password")]
    Password,
    #[error("must not lead to a private address")]
    Private,
}

#[derive(Clone)]
pub struct Outgoing {
    client: Client,
    allow_private: bool,
}

impl Outgoing {
    /// Creates a client.
    ///
    /// # Errors
    /// If TLS cannot be set up.
    pub fn new(config: &RequestConfig) -> anyhow::Result<Self> {
        let mut client = client_builder(config.timeout());
        if !config.allow_private {
            client = client.dns_resolver(Arc::new(PublicAddresses));
        }
        Ok(Self {
            client: client.build().context("cannot create the HTTP client")?,
            allow_private: config.allow_private,
        })
    }

    /// Checks a URL. Names are looked up later, with each request.
    ///
    /// # Errors
    /// If it cannot be used.
    pub fn check(&self, url: &str) -> Result<Url, UrlInvalid> {
        if url.len() > URL_MAX {
            return Err(UrlInvalid::TooLong);
        }
        let url = Url::parse(url).map_err(|_| UrlInvalid::Malformed)?;
        let is_allowed = url.scheme() == "https" || (self.allow_private && url.scheme() == "http");
        if !is_allowed {
            return Err(UrlInvalid::Scheme);
        }
        if !url.username().is_empty() || url.password().is_some() {
            return Err(UrlInvalid::Password);
        }
        // The parser has already converted other forms of an address, such as 0x7f.1.
        let host = url.host_str().ok_or(UrlInvalid::Malformed)?;
        let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
        // An address in the URL is not looked up, so `PublicAddresses` would not see it.
        if !self.allow_private && address.is_ok_and(|address| !is_public(address)) {
            return Err(UrlInvalid::Private);
        }
        Ok(url)
    }

    /// Sends a POST request. The URL is checked again, because the configuration can have changed
    /// since it was stored.
    ///
    /// # Errors
    /// If the URL cannot be used, or there is no answer.
    pub async fn post(
        &self,
        url: &str,
        headers: HeaderMap,
        body: Vec<u8>,
    ) -> Result<Response, String> {
        let url = self
            .check(url)
            .map_err(|error| format!("the URL {error}"))?;
        let request = self.client.post(url).headers(headers).body(body);
        request.send().await.map_err(describe)
    }
}

/// Looks up names, and returns only public addresses.
struct PublicAddresses;

impl Resolve for PublicAddresses {
    fn resolve(&self, name: Name) -> Resolving {
        Box::pin(async move {
            let found = tokio::net::lookup_host((name.as_str(), 0)).await?;
            let public: Vec<_> = found.filter(|address| is_public(address.ip())).collect();
            if public.is_empty() {
                return Err(UrlInvalid::Private.into());
            }
            Ok(Box::new(public.into_iter()) as Addrs)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outgoing(allow_private: bool) -> Outgoing {
        Outgoing::new(&RequestConfig {
            allow_private,
            ..RequestConfig::default()
        })
        .unwrap()
    }

    #[test]
    fn a_url_leads_to_the_internet_unless_the_configuration_allows_more() {
        let long = format!("https://ops.example/{}", "x".repeat(URL_MAX));
        for (url, by_default, if_allowed) in [
            ("https://ops.example/hook?a=1", None, None),
            ("https://1.1.1.1/hook", None, None),
            ("http://ops.example", Some(UrlInvalid::Scheme), None),
            ("https://127.0.0.1/", Some(UrlInvalid::Private), None),
            ("https://0x7f.1/", Some(UrlInvalid::Private), None),
            ("https://2130706433/", Some(UrlInvalid::Private), None),
            ("https://[::1]:8080/", Some(UrlInvalid::Private), None),
            (
                "https://[::ffff:10.0.0.1]/",
                Some(UrlInvalid::Private),
                None,
            ),
            (
                "ftp://ops.example",
                Some(UrlInvalid::Scheme),
                Some(UrlInvalid::Scheme),
            ),
            (
                "ops.example",
                Some(UrlInvalid::Malformed),
                Some(UrlInvalid::Malformed),
            ),
            (
                "https://a:b@ops.example",
                Some(UrlInvalid::Password),
                Some(UrlInvalid::Password),
            ),
            (&long, Some(UrlInvalid::TooLong), Some(UrlInvalid::TooLong)),
        ] {
            assert_eq!(outgoing(false).check(url).err(), by_default, "{url}");
            assert_eq!(outgoing(true).check(url).err(), if_allowed, "{url}");
        }
    }

    #[tokio::test]
    async fn a_name_with_a_private_address_is_not_resolved() {
        let name = "localhost".parse().unwrap();
        let error = PublicAddresses.resolve(name).await.err().unwrap();
        assert_eq!(error.to_string(), UrlInvalid::Private.to_string());
    }
}
