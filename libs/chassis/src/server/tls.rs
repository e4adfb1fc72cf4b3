//! Serves TLS and clear text on one port, because the gRPC probes of Kubernetes cannot use TLS. The
//! middleware refuses all other calls in clear text, unless `server.accepts_clear_text` is set.
//!
//! tonic keeps a certificate for the life of its server, so the handshake is done here.

use std::{io, path::Path, sync::Arc, time::Duration};

use anyhow::{Context as _, bail};
use futures::{SinkExt as _, StreamExt as _, channel::mpsc, stream::BoxStream};
use rustls::{
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject as _},
};
use tokio::{
    net::TcpStream,
    sync::Mutex,
    time::{Instant, timeout},
};
use tokio_rustls::{TlsAcceptor, server::TlsStream};
use tokio_util::either::Either;

use super::ServerConfig;
use crate::Secret;

/// The first byte that a TLS client sends (RFC 8446, section 5.1).
const HANDSHAKE_RECORD: u8 = 22;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// A new connection reads the files again when the certificate is this old.
const RELOAD_AFTER: Duration = Duration::from_secs(10);

pub(super) type Connections<S> = BoxStream<'static, io::Result<S>>;

/// A connection in clear text, or with TLS.
pub type MaybeTls = Either<TcpStream, TlsStream<TcpStream>>;

pub struct Tls {
    config: ServerConfig,
    /// With the time at which the files were last read.
    acceptor: Mutex<(Instant, TlsAcceptor)>,
}

impl Tls {
    /// `None` if the settings have no certificate.
    ///
    /// # Errors
    /// If the certificate or its key is missing or invalid.
    pub async fn open(config: &ServerConfig) -> anyhow::Result<Option<Self>> {
        match (
            config.has_tls(),
            config.tls_key.is_some() || config.tls_key_file.is_some(),
        ) {
            (true, true) => Ok(Some(Self {
                acceptor: Mutex::new((Instant::now(), load(config).await?)),
                config: config.clone(),
            })),
            (false, false) => Ok(None),
            _ => bail!("set both server.tls_certificate and server.tls_key, or neither"),
        }
    }

    /// Returns the work that sorts connections, those in clear text, and those with TLS.
    pub(super) fn sort(
        self: Arc<Self>,
        all: Connections<TcpStream>,
    ) -> (
        impl Future<Output = ()>,
        Connections<TcpStream>,
        Connections<TlsStream<TcpStream>>,
    ) {
        let (to_clear, clear) = mpsc::channel(0);
        let (to_encrypted, encrypted) = mpsc::channel(0);
        // The limit of open files also limits these.
        let sorting = all.for_each_concurrent(None, move |connection| {
            let mut to_clear = to_clear.clone();
            let mut to_encrypted = to_encrypted.clone();
            let tls = self.clone();
            async move {
                let Ok(connection) = connection else { return };
                // Sending fails only if the server has ended.
                let _ = match tls.accept(connection).await {
                    Ok(Either::Left(clear)) => to_clear.send(Ok(clear)).await,
                    Ok(Either::Right(encrypted)) => to_encrypted.send(Ok(encrypted)).await,
                    Err(_) => return,
                };
            }
        });
        (sorting, clear.boxed(), encrypted.boxed())
    }

    /// Completes the handshake if the client begins one. A silent client counts as one in clear
    /// text, whose server has its own time limit.
    ///
    /// # Errors
    /// If the handshake fails or takes too long.
    pub async fn accept(&self, connection: TcpStream) -> io::Result<MaybeTls> {
        let mut first = [0];
        let peeked = timeout(HANDSHAKE_TIMEOUT, connection.peek(&mut first)).await;
        if !matches!(peeked, Ok(Ok(1))) || first != [HANDSHAKE_RECORD] {
            return Ok(Either::Left(connection));
        }
        let handshake = self.acceptor().await.accept(connection);
        Ok(Either::Right(timeout(HANDSHAKE_TIMEOUT, handshake).await??))
    }

    /// A renewal writes two files, which do not match in between.
    async fn acceptor(&self) -> TlsAcceptor {
        let (read_at, acceptor) = &mut *self.acceptor.lock().await;
        if read_at.elapsed() >= RELOAD_AFTER {
            *read_at = Instant::now();
            match load(&self.config).await {
                Ok(renewed) => *acceptor = renewed,
                Err(error) => tracing::warn!(
                    error = format!("{error:#}"),
                    "cannot read the TLS certificate again; serving the former one"
                ),
            }
        }
        acceptor.clone()
    }
}

async fn load(config: &ServerConfig) -> anyhow::Result<TlsAcceptor> {
    let chain = read(
        config.tls_certificate_file.as_deref(),
        config.tls_certificate.as_deref(),
    )
    .await?;
    let key = read(
        config.tls_key_file.as_deref(),
        config.tls_key.as_ref().map(Secret::expose),
    )
    .await?;
    acceptor(&chain, &key)
        .context("server.tls_certificate and server.tls_key must be a matching pair in PEM")
}

async fn read(file: Option<&Path>, text: Option<&str>) -> anyhow::Result<Vec<u8>> {
    match file {
        Some(file) => tokio::fs::read(file)
            .await
            .with_context(|| format!("cannot read the file {file:?} of the server's TLS")),
        None => Ok(text.unwrap_or_default().into()),
    }
}

fn acceptor(chain: &[u8], key: &[u8]) -> anyhow::Result<TlsAcceptor> {
    let chain = CertificateDer::pem_slice_iter(chain).collect::<Result<_, _>>()?;
    let mut config =
        rustls::ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_single_cert(chain, PrivateKeyDer::from_pem_slice(key)?)?;
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    Ok(Arc::new(config).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    const CERTIFICATE: &str = include_str!("../../../testkit/src/smtp_server/server.pem");
    const AUTHORITY: &str = include_str!("../../../testkit/src/smtp_server/authority.pem");
    const KEY: &str = include_str!("../../../testkit/src/smtp_server/server.key");

    #[tokio::test(start_paused = true)]
    async fn a_certificate_is_renewed_unless_it_does_not_match_the_key() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, CERTIFICATE).unwrap();
        let config = ServerConfig {
            tls_certificate_file: Some(file.path().to_owned()),
            tls_key: Some(Secret::new(KEY)),
            ..ServerConfig::default()
        };
        let tls = Tls::open(&config).await.unwrap().unwrap();
        let first = tls.acceptor().await;
        for (certificate, is_renewed) in [(AUTHORITY, false), (CERTIFICATE, true)] {
            std::fs::write(&file, certificate).unwrap();
            tokio::time::advance(RELOAD_AFTER).await;
            let served = tls.acceptor().await;
            assert_eq!(Arc::ptr_eq(first.config(), served.config()), !is_renewed);
        }
    }
}
