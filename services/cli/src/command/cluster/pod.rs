//! `hexcab cluster pod-credentials`: the init container of a service's pod. It alone reads all keys,
//! and passes on what the service needs to call others and to check its callers.

use std::{io::ErrorKind, path::Path, time::Duration};

use anyhow::Context as _;
use futures::future::join_all;
use hexcab_chassis::{
    Secret,
    client::{ClientConfig, pooled_channel},
    credentials,
};
use hexcab_stack::{private_file, terminal};
use tonic::Code;
use tonic_health::pb::{HealthCheckRequest, health_client::HealthClient};

use super::certificate;

/// A Service chooses a replica for each connection. This many miss one of six replicas in 0.3 % of
/// all checks.
const CONNECTIONS: usize = 32;
const CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// Writes `caller-hashes`, and for a service that calls others `credential`. The gateway also gets
/// `cell-key`. A credential that `keys` lacks is derived, so all pods agree on it. With a `host`,
/// the pod also gets a certificate.
pub(super) fn write_credentials(
    service: &str,
    host: Option<&str>,
    keys: &Path,
    to: &Path,
) -> anyhow::Result<()> {
    let token = read_secret(&keys.join("service-token"))?.with_context(|| {
        format!(
            "{} has no service-token; create the keys with `hexcab cluster keys`",
            keys.display()
        )
    })?;
    let all = credentials::callers()
        .map(|caller| {
            let stored = read_secret(&keys.join(format!("{caller}-credential")))?;
            let own = stored.unwrap_or_else(|| credentials::from_service_token(caller, &token));
            Ok((caller, own))
        })
        .collect::<anyhow::Result<Vec<_>>>()?;
    if let Some((_, own)) = all.iter().find(|(caller, _)| *caller == service) {
        private_file::write(&to.join("credential"), own.expose())?;
    }
    if service == "gateway" {
        private_file::write(&to.join("cell-key"), credentials::cell_key(&token).expose())?;
    }
    if let Some(host) = host {
        certificate::write(host, &token, to)?;
    }
    let hashes = credentials::list_hashes(&all, &token);
    private_file::write(&to.join("caller-hashes"), &hashes)
}

/// Returns when none of these services has a replica that may refuse a credential. The pod that this
/// one replaces works until then. A service that is down delays nothing.
pub(super) async fn wait_for_servers(servers: &[String]) -> anyhow::Result<()> {
    for server in servers {
        while has_earlier_replica(server).await? {
            terminal::step(format_args!("waiting for the upgrade of {server}"));
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }
    Ok(())
}

async fn has_earlier_replica(server: &str) -> anyhow::Result<bool> {
    let channel = pooled_channel(server, &ClientConfig::default(), CONNECTIONS)?;
    let clients = std::iter::repeat_n(HealthClient::new(channel), CONNECTIONS);
    let responses = join_all(clients.map(async |mut client| {
        let service = credentials::HEALTH.to_owned();
        client.check(HealthCheckRequest { service }).await
    }))
    .await;
    Ok(responses
        .into_iter()
        .any(|response| response.is_err_and(|status| status.code() == Code::NotFound)))
}

fn read_secret(path: &Path) -> anyhow::Result<Option<Secret>> {
    match std::fs::read_to_string(path) {
        Ok(text) => Ok(Some(Secret::new(text.trim_end())).filter(|secret| !secret.is_empty())),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).with_context(|| format!("cannot read {}", path.display())),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use hexcab_chassis::{App, GrpcServer, Readiness, ServerConfig, Tasks};
    use hexcab_proto::FILE_DESCRIPTOR_SET;
    use hexcab_stack::folder::keys::Keys;
    use hexcab_testkit::{ReservedPort, eventually};

    use super::*;

    fn file_of(service: &str, keys: &Path, name: &str) -> Option<String> {
        let pod = tempfile::tempdir().unwrap();
        write_credentials(service, None, keys, pod.path()).unwrap();
        fs::read_to_string(pod.path().join(name)).ok()
    }

    #[test]
    fn keys_with_only_the_service_token_give_each_caller_its_own_credential() {
        let keys = tempfile::tempdir().unwrap();
        fs::write(keys.path().join("service-token"), "shared\n").unwrap();
        let file = |service, name| file_of(service, keys.path(), name);
        let own: Vec<_> = credentials::callers()
            .map(|caller| (caller, Secret::new(file(caller, "credential").unwrap())))
            .collect();
        for (caller, credential) in &own {
            credentials::require_own(caller, Some(credential)).unwrap();
        }
        let hashes = credentials::list_hashes(&own, &Secret::new("shared"));
        assert_eq!(file("trip", "caller-hashes"), Some(hashes));
        assert_eq!(file("trip", "credential"), None);
        assert_eq!(file("dispatch", "cell-key"), None);
    }

    #[test]
    fn stored_credentials_stay_valid() {
        let keys = tempfile::tempdir().unwrap();
        Keys::create_missing(keys.path()).unwrap();
        for (stored, written) in [
            ("gateway-credential", "credential"),
            ("caller-hashes", "caller-hashes"),
            ("cell-key", "cell-key"),
        ] {
            let expected = fs::read_to_string(keys.path().join(stored)).unwrap();
            assert_eq!(file_of("gateway", keys.path(), written), Some(expected));
        }
    }

    #[tokio::test]
    async fn only_a_server_that_knows_no_credentials_delays_a_caller() {
        let tasks = Tasks::new();
        let serve = async |caller_hashes| {
            let config = ServerConfig {
                caller_hashes,
                ..ServerConfig::default()
            };
            let server = GrpcServer::new("trip", &config, Readiness::new(), FILE_DESCRIPTOR_SET);
            let app = App::new(server.bind().await.unwrap(), Tasks::new());
            let url = format!("http://{}", app.addr());
            tasks.spawn("trip", app.run(tasks.shutdown().cancelled_owned()));
            url
        };
        let earlier = serve(None).await;
        eventually(async || has_earlier_replica(&earlier).await.unwrap().then_some(())).await;
        let hashes = credentials::list_hashes(&[], &Secret::new("of the operator"));
        let down = ReservedPort::reserve();
        let servers = [serve(Some(hashes)).await, format!("http://{}", down.addr())];
        wait_for_servers(&servers).await.unwrap();
    }
}
