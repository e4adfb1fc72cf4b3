//! The other dispatch replicas. Only one replica owns a city, but a request about it can arrive at
//! any of them. A replica forwards requests that it cannot answer to all others. Forwarded requests
//! are not forwarded again.

use std::{future::Future, time::Duration};

use anyhow::Context as _;
use futures::{StreamExt as _, stream::FuturesUnordered};
use hexcab_chassis::{
    client::{Channel, ClientConfig, replica_channel},
    status::reason,
};
use hexcab_proto::dispatch::v1::dispatch_service_client::DispatchServiceClient;
use http::{Uri, uri::Authority};
use tonic::{Request, Response, Status, metadata::MetadataValue};

use crate::{config::Config, status::Refusal};

/// Metadata key that marks a forwarded request.
const ASKED_BY: &str = "hexcab-asked-by";

pub type Client = DispatchServiceClient<Channel>;

#[derive(Clone)]
pub struct Replicas {
    name: Option<Authority>,
    config: Config,
}

impl Replicas {
    /// Creates the clients for the replicas at `peers.dispatch`. There are none if the setting is
    /// empty.
    ///
    /// # Errors
    /// Fails when the setting is not a URL with a host and a port.
    pub fn new(config: &Config) -> anyhow::Result<Self> {
        let url = Some(config.peers.dispatch.as_str()).filter(|url| !url.is_empty());
        let name = url.map(named).transpose().context("peers.dispatch")?;
        Ok(Self {
            name,
            config: config.clone(),
        })
    }

    /// Returns this replica's own response, or the first response of another replica that has the
    /// requested data.
    ///
    /// # Errors
    /// The error of a replica that has the data, or else this replica's own error.
    pub async fn answer<Q, A, F>(
        &self,
        own: Result<A, Refusal>,
        request: &Request<Q>,
        ask: impl Fn(Client, Request<Q>) -> F,
    ) -> Result<Response<A>, Status>
    where
        Q: Clone,
        F: Future<Output = Result<Response<A>, Status>>,
    {
        let refusal = match own {
            Ok(answer) => return Ok(Response::new(answer)),
            Err(refusal) => refusal,
        };
        let not_here = refusal.may_be_elsewhere();
        let own = Status::from(refusal);
        // A forwarded request is not forwarded again. Otherwise replicas without the data would
        // call each other without end.
        if !not_here || request.metadata().contains_key(ASKED_BY) {
            return Err(own);
        }
        let asked = self.all().await.into_iter().map(|client| {
            let mut passed_on = Request::new(request.get_ref().clone());
            let metadata = passed_on.metadata_mut();
            metadata.insert(ASKED_BY, MetadataValue::from_static("dispatch"));
            ask(client, passed_on)
        });
        let mut answers: FuturesUnordered<F> = asked.collect();
        while let Some(answer) = answers.next().await {
            match answer {
                Err(status)
                    if !reason(&status).is_some_and(|it| Refusal::is_from_data_owner(&it)) =>
                {
                    tracing::debug!(error = %status, "another dispatch replica cannot answer the request either");
                }
                known => return known,
            }
        }
        Err(own)
    }

    /// All replicas that the host name resolves to. This replica may be among them, which costs an
    /// unnecessary call but needs no further setting.
    async fn all(&self) -> Vec<Client> {
        let Some(name) = &self.name else {
            return Vec::new();
        };
        let timeout_ms = self.config.dispatch_timeout_ms;
        // A client for the name would reach only one replica, so each address gets its own.
        let looked_up = tokio::net::lookup_host(name.as_str());
        let found = tokio::time::timeout(Duration::from_millis(timeout_ms), looked_up).await;
        let addresses = match found {
            Ok(Ok(addresses)) => addresses,
            Ok(Err(error)) => {
                tracing::warn!(%name, %error, "cannot resolve the host name of the other dispatch replicas");
                return Vec::new();
            }
            Err(_) => {
                tracing::warn!(%name, "resolving the host name of the other dispatch replicas timed out");
                return Vec::new();
            }
        };
        let client = ClientConfig {
            timeout_ms,
            service_token: self.config.peers_token.clone(),
        };
        let channels =
            addresses.map(|address| replica_channel(&self.config.peers.dispatch, address, &client));
        channels.filter_map(Result::ok).map(Client::new).collect()
    }
}

fn named(url: &str) -> anyhow::Result<Authority> {
    let uri: Uri = url
        .parse()
        .with_context(|| format!("{url:?} is not a URL"))?;
    let authority = uri.into_parts().authority;
    authority
        .filter(|name| name.port().is_some())
        .with_context(|| {
            format!("{url:?} must have a host and a port, such as http://dispatch:7000")
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_setting_needs_a_host_and_a_port() {
        assert_eq!(named("http://dispatch:7000").unwrap(), "dispatch:7000");
        for bad in ["http://dispatch", "dispatch", "http://", "not a url"] {
            assert!(named(bad).is_err(), "{bad}");
        }
    }
}
