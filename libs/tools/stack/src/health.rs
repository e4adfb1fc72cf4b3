//! Checks whether services and stores are ready. Services report it with `grpc.health.v1`, the
//! sandbox over HTTP, and stores with a request of their own protocol.

use std::{sync::LazyLock, time::Duration};

use sqlx::{Connection as _, PgConnection};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
};
use tonic::transport::Endpoint;
use tonic_health::pb::{
    HealthCheckRequest, health_check_response::ServingStatus, health_client::HealthClient,
};

/// On a busy machine, a healthy process can wait seconds for a CPU.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);
/// A new client for each check would read the system's certificates each time.
static HTTP: LazyLock<reqwest::Client> = LazyLock::new(reqwest::Client::new);
/// Kafka's ApiVersions request: length 10, API key 18, version 0, correlation id 7, no client id.
const API_VERSIONS_REQUEST: [u8; 14] = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, 0xff, 0xff];
/// The end of the expected response: correlation id 7, error code 0.
const API_VERSIONS_RESPONSE: [u8; 6] = [0, 0, 0, 7, 0, 0];

/// Cassandra's OPTIONS request: protocol version 4, no flags, stream 0, opcode 5, no body.
const OPTIONS_REQUEST: [u8; 9] = [4, 0, 0, 0, 5, 0, 0, 0, 0];
/// The start of the expected response: version 4, no flags, stream 0, opcode SUPPORTED.
const OPTIONS_RESPONSE: [u8; 5] = [0x84, 0, 0, 0, 6];

/// How to check a process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Probe {
    /// Call `grpc.health.v1.Health/Check` at this URL.
    Grpc(String),
    /// Send a `GET` request to this URL and expect status 200.
    Http(String),
    /// Connect to Postgres at this URL and send a ping.
    Postgres(String),
    /// Request the supported API versions from Kafka at this `host:port`.
    Kafka(String),
    /// Request the supported options from Cassandra at this `host:port`.
    Cassandra(String),
}

/// Returns why the process is not ready, or `None` if it is.
pub async fn problem(probe: &Probe) -> Option<String> {
    let check = async {
        match probe {
            Probe::Grpc(url) => check_grpc(url).await,
            Probe::Http(url) => check_http(url).await,
            Probe::Postgres(url) => check_postgres(url).await,
            Probe::Kafka(address) => check_kafka(address).await,
            Probe::Cassandra(address) => check_cassandra(address).await,
        }
    };
    let result = tokio::time::timeout(CHECK_TIMEOUT, check).await;
    result.unwrap_or_else(|_| Some("does not answer".to_owned()))
}

async fn check_grpc(url: &str) -> Option<String> {
    let endpoint = match Endpoint::new(url.to_owned()) {
        Ok(endpoint) => endpoint,
        Err(error) => return Some(error.to_string()),
    };
    let channel = match endpoint.connect().await {
        Ok(channel) => channel,
        Err(_) => return Some("does not listen yet".to_owned()),
    };
    let service = hexcab_chassis::DEPENDENCIES_HEALTH.to_owned();
    let mut client = HealthClient::new(channel);
    let response = client.check(HealthCheckRequest { service }).await;
    match response.map(|response| response.into_inner().status()) {
        Ok(ServingStatus::Serving) => None,
        Ok(ServingStatus::NotServing | ServingStatus::Unknown | ServingStatus::ServiceUnknown) => {
            Some("reports that it is not serving".to_owned())
        }
        Err(status) => Some(format!("answers {:?}: {}", status.code(), status.message())),
    }
}

async fn check_http(url: &str) -> Option<String> {
    match HTTP.get(url).send().await {
        Ok(response) if response.status().is_success() => None,
        Ok(response) => Some(format!("answers {}", response.status())),
        Err(_) => Some("does not listen yet".to_owned()),
    }
}

async fn check_postgres(url: &str) -> Option<String> {
    let result = async {
        let mut connection = PgConnection::connect(url).await?;
        connection.ping().await?;
        connection.close().await
    };
    result.await.err().map(|error| {
        if matches!(error, sqlx::Error::Io(_)) {
            "does not listen yet".to_owned()
        } else {
            error.to_string()
        }
    })
}

async fn check_kafka(address: &str) -> Option<String> {
    let mut response = [0; size_of::<u32>() + API_VERSIONS_RESPONSE.len()];
    match send_request(address, &API_VERSIONS_REQUEST, &mut response).await {
        Err(_) => Some("does not listen yet".to_owned()),
        Ok(()) if response.ends_with(&API_VERSIONS_RESPONSE) => None,
        Ok(()) => Some("does not answer with Kafka's protocol".to_owned()),
    }
}

async fn check_cassandra(address: &str) -> Option<String> {
    let mut response = [0; OPTIONS_RESPONSE.len()];
    match send_request(address, &OPTIONS_REQUEST, &mut response).await {
        Err(_) => Some("does not listen yet".to_owned()),
        Ok(()) if response == OPTIONS_RESPONSE => None,
        Ok(()) => Some("does not answer with Cassandra's protocol".to_owned()),
    }
}

/// Sends a request on a new connection, and reads a response of this length.
async fn send_request(address: &str, request: &[u8], response: &mut [u8]) -> std::io::Result<()> {
    let mut connection = TcpStream::connect(address).await?;
    connection.write_all(request).await?;
    connection.read_exact(response).await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_silent_or_missing_broker_is_not_ready() {
        // A check has a time limit, so on a busy machine its first result may be another one.
        let until = async |probe: &Probe, expected: Option<&str>| {
            let is_expected =
                || async { (problem(probe).await.as_deref() == expected).then_some(()) };
            hexcab_testkit::eventually(is_expected).await;
        };
        let broker = hexcab_testkit::broker().brokers();
        until(&Probe::Kafka(broker), None).await;
        let mut ports = crate::machine::ports::Ports::default();
        let address = format!("127.0.0.1:{}", ports.take(None).unwrap());
        let probes = [
            Probe::Kafka(address.clone()),
            Probe::Cassandra(address.clone()),
        ];
        let silent = tokio::net::TcpListener::bind(address).await.unwrap();
        tokio::time::pause();
        for probe in &probes {
            until(probe, Some("does not answer")).await;
        }
        tokio::time::resume();
        drop(silent);
        for probe in &probes {
            until(probe, Some("does not listen yet")).await;
        }
    }
}
