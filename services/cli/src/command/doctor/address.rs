//! Checks the way from a phone to the city: the name, Caddy, the certificate, and the network.

use std::{
    net::{Ipv4Addr, SocketAddr},
    time::Duration,
};

use anyhow::Context as _;
use hexcab_chassis::Clock;
use hexcab_gateway::app::monitoring::certificates::not_after_s;
use hexcab_stack::fleet::options_file::OptionsFile;
use reqwest::{Certificate, Client, StatusCode, Url, redirect::Policy, tls::TlsInfo};
use tokio::net::{TcpStream, lookup_host};

use super::finding::{Finding, Severity};
use crate::{
    backup::age,
    server::{Https, Layout, by_hand, caddy::ROOT_CERTIFICATE_PATH},
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Longer than Caddy waits for a gateway that is down.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(20);
const HTTPS_PORT: u16 = 443;

pub async fn check(layout: &Layout, options: &OptionsFile) -> Vec<Finding> {
    let public = options.public_url.as_ref();
    let Some(url) = public.and_then(|url| Url::parse(&url.to_string()).ok()) else {
        let message = "the city has no public address; `sudo hexcab setup` asks for it";
        return vec![Finding::fault("domain", message)];
    };
    let site = Site {
        layout,
        https: Https::read(layout),
        url,
    };
    let name = site.name().await;
    let has_address = name.severity == Severity::Good;
    let mut findings = vec![name];
    let mut is_served = true;
    if site.https == Https::OwnProxy {
        let message = "it has no site for hexcab; unless you run another proxy: sudo hexcab setup";
        findings.push(Finding::note("caddy", message));
    } else {
        let of_caddy = site.caddy().await;
        is_served = of_caddy.iter().all(|one| one.severity != Severity::Fault);
        findings.extend(of_caddy);
    }
    findings.extend(certificate_end(layout, options).await);
    if has_address && is_served {
        findings.push(site.through_network().await);
    }
    findings
}

/// Whether the certificate is renewed in time. There is no finding if no proxy answers.
pub async fn certificate_end(layout: &Layout, options: &OptionsFile) -> Option<Finding> {
    let url = Url::parse(&options.public_url.as_ref()?.to_string()).ok()?;
    let here = SocketAddr::from((Ipv4Addr::LOCALHOST, url.port().unwrap_or(HTTPS_PORT)));
    let https = Https::read(layout);
    // The request carries nothing, and an expired certificate must be read, too.
    let mut client = Client::builder()
        .no_proxy()
        .redirect(Policy::none())
        .tls_info(true)
        .tls_danger_accept_invalid_certs(true)
        .connect_timeout(CONNECT_TIMEOUT)
        .timeout(REQUEST_TIMEOUT);
    if https != Https::OwnProxy {
        client = client.resolve(url.host_str()?, here);
    }
    let response = client
        .build()
        .ok()?
        .head(url.join("/healthz").ok()?)
        .send()
        .await
        .ok()?;
    let certificate = response.extensions().get::<TlsInfo>()?.peer_certificate()?;
    let left_s = not_after_s(certificate).ok()? - Clock::system().now().timestamp();
    Some(renewal(https, left_s))
}

fn renewal(https: Https, left_s: i64) -> Finding {
    const SUBJECT: &str = "renewal";
    // Caddy renews when a third of the time is left. Its local authority issues for 12 hours.
    let (needed_s, remedy) = match https {
        Https::Local => (3_600, "restart Caddy: sudo systemctl restart caddy"),
        Https::LetsEncrypt => (
            10 * 86_400,
            "the domain must point to this machine, and the ports 80 and 443 must be open. \
             `sudo journalctl -e -u caddy` says why Caddy has not renewed it",
        ),
        Https::OwnProxy => (10 * 86_400, "renew it in your proxy"),
    };
    let state = if left_s < 0 {
        "the certificate has expired".to_owned()
    } else {
        format!("the certificate expires in {}", age(left_s))
    };
    if left_s < needed_s {
        Finding::fault(SUBJECT, format!("{state}; {remedy}"))
    } else {
        Finding::good(SUBJECT, state)
    }
}

struct Site<'a> {
    layout: &'a Layout,
    https: Https,
    url: Url,
}

impl Site<'_> {
    fn host(&self) -> &str {
        self.url.host_str().unwrap_or_default()
    }

    fn port(&self) -> u16 {
        self.url.port().unwrap_or(HTTPS_PORT)
    }

    async fn name(&self) -> Finding {
        const SUBJECT: &str = "domain";
        let host = self.host();
        match lookup_host((host, self.port())).await {
            Ok(found) => {
                let addresses: Vec<String> = found.map(|one| one.ip().to_string()).collect();
                Finding::good(SUBJECT, format!("{host} is {}", addresses.join(", ")))
            }
            // In a trial, only the phones may know the name.
            Err(_) if self.https == Https::Local => Finding::note(
                SUBJECT,
                format!("this machine does not know {host}; for phones, enter it in your router"),
            ),
            Err(_) => Finding::fault(
                SUBJECT,
                format!(
                    "{host} has no address; at your domain's provider, add an A record with the \
                     address of this machine"
                ),
            ),
        }
    }

    /// Asks Caddy on this machine, so that the result does not depend on the name or the network.
    async fn caddy(&self) -> Vec<Finding> {
        const SUBJECT: &str = "caddy";
        let here = SocketAddr::from((Ipv4Addr::LOCALHOST, self.port()));
        if TcpStream::connect(here).await.is_err() {
            let start = if self.layout.has_systemd() {
                "sudo systemctl enable --now caddy".to_owned()
            } else {
                by_hand::start_caddy(self.layout)
            };
            let message = format!("nothing listens on port {}; start it: {start}", self.port());
            return vec![Finding::fault(SUBJECT, message)];
        }
        match self.request(Some(here)).await {
            Ok(status) if status.is_success() => vec![
                self.valid_certificate(),
                Finding::good(SUBJECT, "it forwards to hexcab"),
            ],
            Ok(status) => vec![
                self.valid_certificate(),
                Finding::fault(
                    SUBJECT,
                    format!(
                        "it answers {status}. If the services are healthy, `sudo hexcab setup` \
                         corrects {}",
                        self.layout.caddy_site().display()
                    ),
                ),
            ],
            Err(error) => vec![self.invalid_certificate(&error)],
        }
    }

    fn valid_certificate(&self) -> Finding {
        const SUBJECT: &str = "certificate";
        if self.https == Https::Local {
            let message = format!(
                "valid, from Caddy's local authority; each phone must install http://{}{ROOT_CERTIFICATE_PATH}",
                self.host()
            );
            Finding::note(SUBJECT, message)
        } else {
            Finding::good(SUBJECT, "valid and trusted; Caddy renews it")
        }
    }

    fn invalid_certificate(&self, error: &anyhow::Error) -> Finding {
        let needs = if self.https == Https::Local {
            "Restart Caddy, and make sure that no other program uses its port"
        } else {
            "Let's Encrypt needs the domain to point to this machine, and the ports 80 and 443 open"
        };
        let log = if self.layout.has_systemd() {
            "sudo journalctl -e -u caddy"
        } else {
            "/var/log/caddy.log"
        };
        let message = format!(
            "no valid one for {}: {}\n{needs}. Caddy's log: {log}",
            self.host(),
            error.root_cause()
        );
        Finding::fault("certificate", message)
    }

    async fn through_network(&self) -> Finding {
        const SUBJECT: &str = "public address";
        let url = &self.url;
        match self.request(None).await {
            Ok(status) if status.is_success() => Finding::good(SUBJECT, format!("{url} answers")),
            Ok(status) => Finding::fault(
                SUBJECT,
                format!("{url} answers {status}; the domain and the proxy must lead to hexcab"),
            ),
            // Many routers do not let a machine reach its own public address.
            Err(error) => Finding::new(
                if self.https == Https::OwnProxy {
                    Severity::Fault
                } else {
                    Severity::Note
                },
                SUBJECT,
                format!(
                    "this machine does not reach {url}: {}\nIf a phone does not either, check the \
                     domain's address, the proxy, and port {} in firewall and router",
                    error.root_cause(),
                    self.port()
                ),
            ),
        }
    }

    /// Requests the gateway's health, at this address or else at that of the domain.
    async fn request(&self, address: Option<SocketAddr>) -> anyhow::Result<StatusCode> {
        let mut client = Client::builder()
            .no_proxy()
            .redirect(Policy::none())
            .connect_timeout(CONNECT_TIMEOUT)
            .timeout(REQUEST_TIMEOUT);
        if let Some(address) = address {
            client = client.resolve(self.host(), address);
        }
        if self.https == Https::Local {
            let root = std::fs::read(self.layout.root_certificate())
                .ok()
                .context("Caddy has not created its local authority")?;
            client = client.tls_certs_only([Certificate::from_pem(&root)?]);
        }
        let request = client.build()?.get(self.url.join("/healthz")?);
        Ok(request.send().await?.status())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_is_a_fault_when_its_renewal_is_overdue() {
        for (https, left_h, expected) in [
            (Https::LetsEncrypt, 15 * 24, Severity::Good),
            (Https::LetsEncrypt, 9 * 24, Severity::Fault),
            (Https::Local, 4, Severity::Good),
            (Https::Local, -1, Severity::Fault),
        ] {
            let finding = renewal(https, left_h * 3_600);
            assert_eq!(finding.severity, expected, "{finding}");
        }
    }
}
