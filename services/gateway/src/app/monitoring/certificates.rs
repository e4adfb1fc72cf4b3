//! Reports when certificates end, for an alert. An operator names the addresses and files in the
//! setting `certificates`: that of the web apps, and the client certificates for stores that run
//! elsewhere.

use std::{path::Path, time::Duration};

use anyhow::Context as _;
use der::{
    Decode as _, Reader as _, SliceReader, Tag, Tagged as _,
    asn1::{AnyRef, GeneralizedTime, UtcTime},
};
use hexcab_chassis::{Clock, Schedule, Tasks};
use hexcab_telemetry::metrics::{Gauge, KeyValue};
use reqwest::{Client, tls::TlsInfo};
use rustls::pki_types::{CertificateDer, pem::PemObject as _};

static LEFT: Gauge = Gauge::new(
    "hexcab.certificate.left",
    "s",
    "time until a certificate ends, by its address or file; negative afterwards",
);

const INTERVAL: Duration = Duration::from_secs(3_600);
const TIMEOUT: Duration = Duration::from_secs(10);

/// Reports at intervals the time that is left. A certificate that cannot be read is logged.
///
/// # Errors
/// Fails when the client for HTTPS cannot be created.
pub(crate) fn start(certificates: Vec<String>, tasks: &Tasks) -> anyhow::Result<()> {
    // The connection carries nothing, and an expired certificate must be reported, too.
    let client = Client::builder()
        .tls_info(true)
        .tls_danger_accept_invalid_certs(true)
        .timeout(TIMEOUT)
        .build()?;
    tasks.every("certificates", Schedule::every(INTERVAL), move || {
        report(client.clone(), certificates.clone())
    });
    Ok(())
}

async fn report(client: Client, certificates: Vec<String>) {
    for certificate in &certificates {
        match end_s(&client, certificate).await {
            Ok(end_s) => {
                let name = KeyValue::new("hexcab.certificate", certificate.clone());
                let left = end_s - Clock::system().now().timestamp();
                LEFT.set(left as f64, &[name]);
            }
            Err(error) => {
                let error = format!("{error:#}");
                tracing::warn!(certificate, error, "cannot read when a certificate ends");
            }
        }
    }
}

/// When the certificate of an address or in a PEM file ends, in seconds since 1970.
async fn end_s(client: &Client, certificate: &str) -> anyhow::Result<i64> {
    if !certificate.starts_with("https://") {
        let pem = CertificateDer::from_pem_file(Path::new(certificate))
            .map_err(|error| anyhow::anyhow!("{certificate}: {error}"))?;
        return not_after_s(&pem);
    }
    let response = client.head(certificate).send().await?;
    let tls: Option<&TlsInfo> = response.extensions().get();
    let certificate = tls.and_then(TlsInfo::peer_certificate);
    not_after_s(certificate.context("the server sent no certificate")?)
}

/// Reads the end of the validity from a certificate in DER format (RFC 5280, section 4.1).
pub fn not_after_s(certificate: &[u8]) -> anyhow::Result<i64> {
    let read = || {
        let certificate = AnyRef::from_der(certificate)?;
        let content = AnyRef::decode(&mut SliceReader::new(certificate.value())?)?;
        let mut fields = SliceReader::new(content.value())?;
        // The version is left out in certificates of version 1.
        let first = AnyRef::decode(&mut fields)?;
        if first.tag() != Tag::Integer {
            let _serial_number = AnyRef::decode(&mut fields)?;
        }
        let _signature_algorithm = AnyRef::decode(&mut fields)?;
        let _issuer = AnyRef::decode(&mut fields)?;
        let validity = AnyRef::decode(&mut fields)?;
        let mut times = SliceReader::new(validity.value())?;
        let _not_before = AnyRef::decode(&mut times)?;
        let not_after = AnyRef::decode(&mut times)?;
        times.finish()?;
        Ok(if not_after.tag() == Tag::UtcTime {
            not_after.decode_as::<UtcTime>()?.to_unix_duration()
        } else {
            not_after.decode_as::<GeneralizedTime>()?.to_unix_duration()
        })
    };
    let end = read().map_err(|error: der::Error| anyhow::anyhow!("not a certificate: {error}"))?;
    Ok(i64::try_from(end.as_secs())?)
}

#[cfg(test)]
mod tests {
    use hexcab_types::Timestamp;

    use super::*;

    const SERVER: &str = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../libs/pg/tests/it/tls/server.crt"
    );

    #[tokio::test]
    async fn the_end_of_a_certificate_in_a_file_is_read() {
        let client = Client::new();
        let end: Timestamp = "2119-12-31T00:00:00Z".parse().unwrap();
        let read = end_s(&client, SERVER).await.unwrap();
        assert_eq!(read, end.timestamp());
        let key = SERVER.replace(".crt", ".key");
        let error = end_s(&client, &key).await.unwrap_err().to_string();
        assert!(error.contains("server.key"), "{error}");
        let error = not_after_s(b"text").unwrap_err().to_string();
        assert!(error.contains("not a certificate"), "{error}");
    }

    fn element(tag: u8, content: &[u8]) -> Vec<u8> {
        [&[tag, u8::try_from(content.len()).unwrap()], content].concat()
    }

    /// Ends before 2050 have another type than later ones.
    #[test]
    fn the_end_of_a_certificate_without_a_version_is_read() {
        let sequence = |content: &[u8]| element(0x30, content);
        let times = ["260101000000Z", "270101000000Z"].map(|time| element(0x17, time.as_bytes()));
        let number = element(0x02, &[1]);
        let empty = sequence(&[]);
        let content = [number, empty.clone(), empty, sequence(&times.concat())].concat();
        let end: Timestamp = "2027-01-01T00:00:00Z".parse().unwrap();
        let read = not_after_s(&sequence(&sequence(&content))).unwrap();
        assert_eq!(read, end.timestamp());
    }
}
