//! The certificate with which a pod serves TLS, and the authority by which it verifies other pods.
//!
//! The keys are derived from the service token. All pods therefore agree on the authority,
//! whether Helm installs the chart or only renders it, and no further secret is stored or expires.
//! Whoever has the token can already make every call.

use std::{fs, path::Path};

use ed25519_dalek::{
    Signer as _, SigningKey, VerifyingKey,
    pkcs8::{EncodePrivateKey as _, spki::der::pem::LineEnding},
};
use hexcab_chassis::Secret;
use hexcab_stack::private_file;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa,
    KeyIdMethod, PKCS_ED25519, PublicKeyData, SerialNumber, SignatureAlgorithm,
};
use sha2::{Digest as _, Sha256};

/// No host has this name, because it contains a space.
const AUTHORITY: &str = "hexcab services";

/// Writes `server.crt` for `host` with its `server.key`, and `trusted/authority.crt`.
pub(super) fn write(host: &str, service_token: &Secret, to: &Path) -> anyhow::Result<()> {
    let authority_key = Key::derive(AUTHORITY, service_token);
    let mut authority = params(AUTHORITY, &[])?;
    authority.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    let authority = CertifiedIssuer::self_signed(authority, authority_key)?;

    let key = Key::derive(host, service_token);
    let mut server = params(host, &[host.to_owned()])?;
    server.insert_extended_key_usage(ExtendedKeyUsagePurpose::ServerAuth);
    let certificate = server.signed_by(&key, &authority)?;

    fs::create_dir_all(to.join("trusted"))?;
    private_file::write(&to.join("trusted/authority.crt"), &authority.pem())?;
    private_file::write(&to.join("server.crt"), &certificate.pem())?;
    private_file::write(&to.join("server.key"), &key.0.to_pkcs8_pem(LineEnding::LF)?)
}

fn params(subject: &str, hosts: &[String]) -> anyhow::Result<CertificateParams> {
    let mut params = CertificateParams::new(hosts)?;
    params.distinguished_name.push(DnType::CommonName, subject);
    let id = Sha256::digest(subject)[..16].to_vec();
    params.serial_number = Some(SerialNumber::from_slice(&id));
    params.key_identifier_method = KeyIdMethod::PreSpecified(id);
    Ok(params)
}

struct Key(SigningKey);

impl Key {
    fn derive(subject: &str, service_token: &Secret) -> Self {
        let seed = Sha256::digest(format!("TLS key of {subject} {}", service_token.expose()));
        Self(SigningKey::from_bytes(&seed.into()))
    }
}

impl PublicKeyData for Key {
    fn der_bytes(&self) -> &[u8] {
        AsRef::<VerifyingKey>::as_ref(&self.0).as_bytes()
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &PKCS_ED25519
    }
}

impl rcgen::SigningKey for Key {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, rcgen::Error> {
        Ok(self.0.sign(message).to_vec())
    }
}

#[cfg(test)]
mod tests {
    use hexcab_chassis::{App, GrpcServer, Readiness, ServerConfig, Tasks};
    use hexcab_proto::FILE_DESCRIPTOR_SET;
    use tempfile::TempDir;
    use tonic::transport::{Certificate, ClientTlsConfig, Endpoint};

    use super::*;

    fn pod(host: &str, token: &str) -> TempDir {
        let folder = tempfile::tempdir().unwrap();
        write(host, &Secret::new(token), folder.path()).unwrap();
        folder
    }

    #[tokio::test]
    async fn a_pod_is_trusted_only_under_its_name_and_in_its_installation() {
        let trip = pod("city-trip", "ours");
        let config = ServerConfig {
            tls_certificate_file: Some(trip.path().join("server.crt")),
            tls_key_file: Some(trip.path().join("server.key")),
            ..ServerConfig::default()
        };
        let server = GrpcServer::new("trip", &config, Readiness::new(), FILE_DESCRIPTOR_SET);
        let app = App::new(server.bind().await.unwrap(), Tasks::new());
        let endpoint = Endpoint::from_shared(format!("https://{}", app.addr())).unwrap();
        let tasks = Tasks::new();
        tasks.spawn("trip", app.run(tasks.shutdown().cancelled_owned()));

        for (token, called, is_trusted) in [
            ("ours", "city-trip", true),
            ("ours", "city-payment", false),
            ("theirs", "city-trip", false),
        ] {
            let caller = pod("city-gateway", token);
            let authority = fs::read(caller.path().join("trusted/authority.crt")).unwrap();
            let tls = ClientTlsConfig::new()
                .ca_certificate(Certificate::from_pem(authority))
                .domain_name(called);
            let connection = endpoint.clone().tls_config(tls).unwrap().connect().await;
            assert_eq!(connection.is_ok(), is_trusted, "{token} {called}");
        }
    }
}
