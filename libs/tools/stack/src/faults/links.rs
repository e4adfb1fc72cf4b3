//! Proxies between the processes of a city that was started for fault injection. Each connection of
//! one process to another has its own proxy, so dispatch can lose trip while the gateway can still
//! reach it.
//!
//! Invariants: a city that was not started for fault injection has no proxies. Health checks never
//! use a proxy. The embedded broker has no proxy, because it tells its clients its own address.

use std::{
    collections::BTreeMap,
    net::{Ipv4Addr, SocketAddr},
};

use anyhow::Context as _;
use hexcab_proxy::Proxy;

use super::node::{Link, Node};
use crate::{
    Stores,
    services::{PortPlan, Service},
};

#[derive(Debug, Default)]
pub struct Links {
    links: BTreeMap<Link, Proxy>,
    /// The proxy before the receiver of spans, metrics and log lines. All services share it, and
    /// chaos runs do not use it.
    collector: Option<Proxy>,
}

/// The name of the connection to that receiver.
const COLLECTOR: &str = "services->collector";

impl Links {
    /// Starts the proxies between all processes of this stack.
    ///
    /// # Errors
    /// Fails when a proxy cannot get a port.
    pub async fn start(stores: Stores, ports: &PortPlan) -> anyhow::Result<Self> {
        let mut links = Self::default();
        for service in Service::ALL {
            for peer in service.peers() {
                let link = Link::new(Node::Service(service), Node::Service(*peer));
                links.add(link, ports.port(*peer)).await?;
            }
            if service.database().is_some() {
                let link = Link::new(Node::Service(service), Node::Postgres);
                links.add(link, ports.postgres).await?;
            }
        }
        let gateway = Link::new(Node::Clients, Node::Service(Service::Gateway));
        links.add(gateway, ports.http).await?;
        let webhooks = Link::new(
            Node::Service(Service::Sandbox),
            Node::Service(Service::Payment),
        );
        links.add(webhooks, ports.webhook).await?;
        links.collector = Some(proxy(ports.otlp, COLLECTOR).await?);
        match stores {
            Stores::Embedded | Stores::Kafka => {}
            Stores::Local => {
                let link = Link::new(Node::Service(Service::Location), Node::Cassandra);
                links.add(link, ports.cassandra).await?;
            }
        }
        Ok(links)
    }

    /// Adds a proxy before a local port.
    ///
    /// # Errors
    /// Fails when the proxy cannot get a port.
    pub async fn add(&mut self, link: Link, port: u16) -> anyhow::Result<()> {
        self.links
            .insert(link, proxy(port, &link.to_string()).await?);
        Ok(())
    }

    /// Returns every connection that can be disturbed.
    pub fn all(&self) -> Vec<Link> {
        self.links.keys().copied().collect()
    }

    pub fn proxy(&self, link: Link) -> Option<&Proxy> {
        self.links.get(&link)
    }

    /// Returns a proxy by the name of its connection, such as `trip->postgres` or
    /// `services->collector`.
    pub fn named(&self, name: &str) -> Option<&Proxy> {
        match self.collector.as_ref().filter(|_| name == COLLECTOR) {
            Some(collector) => Some(collector),
            None => self.proxy(name.parse().ok()?),
        }
    }

    /// Returns the port at which services reach the receiver of spans, metrics and log lines.
    pub fn collector_port(&self, direct: u16) -> u16 {
        let collector = self.collector.as_ref();
        collector.map_or(direct, |proxy| proxy.addr().port())
    }

    /// Returns the port at which `from` reaches `to`: the proxy's port, or `direct` if there is no
    /// proxy.
    pub fn port(&self, from: Node, to: Node, direct: u16) -> u16 {
        self.proxy(Link::new(from, to))
            .map_or(direct, |proxy| proxy.addr().port())
    }
}

/// Starts a proxy before a local port.
async fn proxy(port: u16, name: &str) -> anyhow::Result<Proxy> {
    let here = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    Proxy::start(here(0), here(port))
        .await
        .with_context(|| format!("cannot start a proxy for {name}"))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::{machine::ports::Ports, services::RequestedPorts};

    #[tokio::test]
    async fn only_a_city_for_fault_injection_has_proxies() {
        let plan = PortPlan::find(RequestedPorts::default(), &mut Ports::default()).unwrap();
        let links = Links::start(Stores::Local, &plan).await.unwrap();
        let named = |text: &str| text.parse::<Link>().unwrap();
        let ports: BTreeSet<u16> = links
            .all()
            .into_iter()
            .map(|link| links.port(link.from, link.to, 1))
            .collect();
        assert_eq!(ports.len(), links.all().len());
        for link in [
            "dispatch->trip",
            "gateway->trip",
            "trip->postgres",
            "payment->sandbox",
            "sandbox->payment",
            "clients->gateway",
            "location->cassandra",
        ] {
            assert!(links.all().contains(&named(link)), "{link}");
        }
        let embedded = Links::start(Stores::Embedded, &plan).await.unwrap();
        let kept = named("location->cassandra");
        assert!(
            !embedded.all().contains(&kept),
            "the embedded stack has no Cassandra"
        );
        assert!(links.named("services->collector").is_some());
        assert!(links.named("trip->nowhere").is_none());
        let link = named("dispatch->trip");
        assert_ne!(links.port(link.from, link.to, 1), 1);
        assert_eq!(Links::default().port(link.from, link.to, 1), 1);
    }
}
