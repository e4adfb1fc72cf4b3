//! TLS for connections to the store: which certificates are accepted, and the service's own
//! certificate.
//!
//! The service connects to nodes by IP address, which many certificates do not name. For this case
//! there is [`TlsMode::VerifyCa`], which accepts every certificate that the configured authority
//! has signed.

use std::{path::Path, sync::Arc};

use hexcab_chassis::network;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
    client::{
        WebPkiServerVerifier,
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    },
    crypto::{CryptoProvider, aws_lc_rs},
    pki_types::{
        CertificateDer, PrivateKeyDer, ServerName, UnixTime,
        pem::{Error as PemError, PemObject},
    },
};
use serde::{Deserialize, Serialize};

use super::StoreConfig;

/// Whether connections to the store are encrypted, and how the store's certificate is checked.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TlsMode {
    /// `Off` for nodes on this machine, and otherwise `VerifyCa`.
    #[default]
    Auto,
    /// Connections are not encrypted.
    Off,
    /// The certificate must be signed by `store.tls_ca`.
    VerifyCa,
    /// The certificate must also name the node's IP address.
    VerifyFull,
}

/// Why the TLS settings are invalid.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// TLS is on, but no authority is configured.
    #[error(
        "store.tls_ca is required with this store.tls: set it to a PEM file with the certificate of the authority that signed the store's certificate, or set store.tls=off for a store without TLS"
    )]
    CaMissing,
    #[error("only one of store.tls_cert and store.tls_key is set: set both or neither")]
    ClientCertificateIncomplete,
    /// A file cannot be read or does not contain what is expected.
    #[error("{key}: cannot read a certificate or key from {path}")]
    File {
        /// The setting that names the file.
        key: &'static str,
        path: String,
        source: PemError,
    },
    #[error("the certificates in store.tls_ca, store.tls_cert or store.tls_key cannot be used")]
    Rustls(#[from] Error),
    /// The configured authority cannot be used to verify certificates.
    #[error("store.tls_ca: {0}")]
    Authority(String),
}

/// The TLS configuration; `None` when connections are not encrypted.
///
/// # Errors
/// When the settings are invalid.
pub fn client(config: &StoreConfig) -> Result<Option<Arc<ClientConfig>>, TlsError> {
    let is_local = config.tls == TlsMode::Auto && network::are_loopback(&config.nodes);
    if is_local || config.tls == TlsMode::Off {
        return Ok(None);
    }
    let path = config.tls_ca.as_deref().ok_or(TlsError::CaMissing)?;
    let mut roots = RootCertStore::empty();
    for authority in certificates("store.tls_ca", path)? {
        roots.add(authority)?;
    }
    let provider = Arc::new(aws_lc_rs::default_provider());
    let verifier = verifier(config.tls, roots, provider.clone())?;
    let client = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(verifier);
    let client = match (&config.tls_cert, &config.tls_key) {
        (None, None) => client.with_no_client_auth(),
        (Some(certificate), Some(key)) => {
            let chain = certificates("store.tls_cert", certificate)?;
            let key = PrivateKeyDer::from_pem_file(key)
                .map_err(|source| unreadable("store.tls_key", key, source))?;
            client.with_client_auth_cert(chain, key)?
        }
        (Some(_), None) | (None, Some(_)) => return Err(TlsError::ClientCertificateIncomplete),
    };
    Ok(Some(Arc::new(client)))
}

fn verifier(
    mode: TlsMode,
    roots: RootCertStore,
    provider: Arc<CryptoProvider>,
) -> Result<Arc<dyn ServerCertVerifier>, TlsError> {
    let full = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider)
        .build()
        .map_err(|error| TlsError::Authority(error.to_string()))?;
    Ok(match mode {
        TlsMode::Auto | TlsMode::VerifyCa => Arc::new(AnyName(full)),
        TlsMode::Off | TlsMode::VerifyFull => full,
    })
}

fn certificates(key: &'static str, path: &Path) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let all: Vec<_> = CertificateDer::pem_file_iter(path)
        .and_then(Iterator::collect)
        .map_err(|source| unreadable(key, path, source))?;
    if all.is_empty() {
        return Err(unreadable(key, path, PemError::NoItemsFound));
    }
    Ok(all)
}

fn unreadable(key: &'static str, path: &Path, source: PemError) -> TlsError {
    TlsError::File {
        key,
        path: path.display().to_string(),
        source,
    }
}

/// Accepts every certificate of a trusted authority, whatever name it has.
#[derive(Debug)]
struct AnyName(Arc<WebPkiServerVerifier>);

impl ServerCertVerifier for AnyName {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let checked =
            self.0
                .verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now);
        // The verifier checks the name last, so with this error the signatures and the dates are
        // valid.
        match checked {
            Err(Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )) => Ok(ServerCertVerified::assertion()),
            checked => checked,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls12_signature(message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls13_signature(message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use rustls::ServerConfig;
    use tokio_rustls::{TlsAcceptor, TlsConnector};

    use super::*;

    /// `authority` has signed `node`, whose certificate names 127.0.0.1, and `nameless`, whose
    /// certificate does not.
    fn file(name: &str) -> PathBuf {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/store/tls");
        folder.join(name)
    }

    fn config(tls: TlsMode, authority: &str) -> StoreConfig {
        StoreConfig {
            tls,
            tls_ca: Some(file(authority)),
            ..StoreConfig::default()
        }
    }

    /// Connects to a server at 127.0.0.1 that has this certificate.
    async fn connect(config: &StoreConfig, identity: &str) -> std::io::Result<()> {
        let chain = certificates("", &file(&format!("{identity}.pem"))).unwrap();
        let key = PrivateKeyDer::from_pem_file(file(&format!("{identity}.key"))).unwrap();
        let server = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(chain, key)
            .unwrap();
        let connector = TlsConnector::from(client(config).unwrap().unwrap());
        let name = ServerName::try_from("127.0.0.1").unwrap();
        let (near, far) = tokio::io::duplex(64 << 10);
        let acceptor = TlsAcceptor::from(Arc::new(server));
        let (connected, _) = tokio::join!(connector.connect(name, near), acceptor.accept(far));
        connected.map(drop)
    }

    #[tokio::test]
    async fn certificates_are_checked_as_the_tls_mode_demands() {
        use TlsMode::{VerifyCa, VerifyFull};
        for (tls, authority, identity, is_trusted) in [
            (VerifyFull, "authority.pem", "node", true),
            (VerifyFull, "authority.pem", "nameless", false),
            (VerifyCa, "authority.pem", "nameless", true),
            (VerifyCa, "stranger.pem", "node", false),
            (VerifyFull, "stranger.pem", "node", false),
        ] {
            let connected = connect(&config(tls, authority), identity).await;
            assert_eq!(
                connected.is_ok(),
                is_trusted,
                "{tls:?} {authority} {identity}: {connected:?}"
            );
        }
    }

    #[test]
    fn an_error_names_the_invalid_tls_setting() {
        assert!(client(&StoreConfig::default()).unwrap().is_none());
        let full = || config(TlsMode::VerifyFull, "authority.pem");
        let identified = |certificate: &str, key: &str| StoreConfig {
            tls_cert: Some(file(certificate)),
            tls_key: Some(file(key)),
            ..full()
        };
        assert!(client(&identified("node.pem", "node.key")).is_ok());
        for (config, named) in [
            (
                StoreConfig {
                    nodes: "store.example:9042".to_owned(),
                    ..StoreConfig::default()
                },
                "store.tls_ca is required",
            ),
            (
                StoreConfig {
                    tls_ca: None,
                    ..full()
                },
                "store.tls_ca is required",
            ),
            (
                config(TlsMode::VerifyCa, "missing.pem"),
                "store.tls_ca: cannot read",
            ),
            (
                config(TlsMode::VerifyCa, "node.key"),
                "store.tls_ca: cannot read",
            ),
            (
                StoreConfig {
                    tls_key: None,
                    ..identified("node.pem", "")
                },
                "set both or neither",
            ),
            (
                identified("node.pem", "node.pem"),
                "store.tls_key: cannot read",
            ),
        ] {
            let error = client(&config).unwrap_err().to_string();
            assert!(error.contains(named), "{error}");
        }
    }
}
