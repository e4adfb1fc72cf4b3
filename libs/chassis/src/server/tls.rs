//! Serves TLS and clear text on one port, because the gRPC probes of Kubernetes cannot use TLS. The
//! middleware refuses all other calls in clear text.

use std::{io, time::Duration};

use anyhow::{Context as _, bail};
use futures::{SinkExt as _, StreamExt as _, channel::mpsc, stream::BoxStream};
use tokio::{net::TcpStream, time::timeout};
use tonic::transport::{Identity, Server, ServerTlsConfig};

use super::ServerConfig;

/// The first byte that a TLS client sends (RFC 8446, section 5.1).
const HANDSHAKE_RECORD: u8 = 22;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) type Connections = BoxStream<'static, io::Result<TcpStream>>;

/// The same transport with TLS, if the settings have a certificate.
pub(super) fn transport(clear: &Server, config: &ServerConfig) -> anyhow::Result<Option<Server>> {
    let identity = match (&config.tls_certificate, &config.tls_key) {
        (Some(certificate), Some(key)) => Identity::from_pem(certificate, key.expose()),
        (None, None) => return Ok(None),
        _ => bail!("set both server.tls_certificate and server.tls_key, or neither"),
    };
    clear
        .clone()
        .tls_config(
            ServerTlsConfig::new()
                .identity(identity)
                .timeout(HANDSHAKE_TIMEOUT),
        )
        .map(Some)
        .context("server.tls_certificate and server.tls_key must be a matching pair in PEM")
}

/// Returns the work that sorts connections, those in clear text, and those with TLS.
pub(super) fn sort(all: Connections) -> (impl Future<Output = ()>, Connections, Connections) {
    let (to_clear, clear) = mpsc::channel(0);
    let (to_encrypted, encrypted) = mpsc::channel(0);
    // The limit of open files also limits these.
    let sorting = all.for_each_concurrent(None, move |connection| {
        let mut to_clear = to_clear.clone();
        let mut to_encrypted = to_encrypted.clone();
        async move {
            let Ok(connection) = connection else { return };
            let mut first = [0];
            let server = match timeout(HANDSHAKE_TIMEOUT, connection.peek(&mut first)).await {
                Ok(Ok(1)) if first == [HANDSHAKE_RECORD] => &mut to_encrypted,
                Ok(Ok(1)) => &mut to_clear,
                _ => return,
            };
            // This fails only if the server has ended.
            let _ = server.send(Ok(connection)).await;
        }
    });
    (sorting, clear.boxed(), encrypted.boxed())
}
