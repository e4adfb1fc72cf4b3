//! gRPC channels to the services of a running city, with the service token.

use std::time::Duration;

use anyhow::Context as _;
use hexcab_chassis::{
    Secret,
    client::{self, Channel, ClientConfig},
};
use hexcab_stack::folder::CityFile;

const CALL_TIMEOUT: Duration = Duration::from_secs(20);

/// Returns a channel to payment, which connects at the first call.
///
/// # Errors
/// Fails when the city has no payment service, or when its token cannot be read.
pub fn channel(city: &CityFile) -> anyhow::Result<Channel> {
    channel_to(city, "payment")
}

/// Returns a channel to the service with this name, which connects at the first call.
///
/// # Errors
/// Fails when the city has no such service, or when its token cannot be read.
pub fn channel_to(city: &CityFile, name: &str) -> anyhow::Result<Channel> {
    let service = city
        .services
        .get(name)
        .with_context(|| format!("this city has no {name} service"))?;
    let token = std::fs::read_to_string(&city.service_token_file)
        .with_context(|| format!("cannot read {}", city.service_token_file.display()))?;
    let config = ClientConfig {
        timeout_ms: u64::try_from(CALL_TIMEOUT.as_millis()).unwrap_or(u64::MAX),
        service_token: Some(Secret::new(token.trim_end())),
    };
    client::channel(&service.grpc, &config)
}

/// Turns an error status of payment into a readable error.
pub fn refused(status: tonic::Status) -> anyhow::Error {
    anyhow::anyhow!("payment: {} ({})", status.message(), status.code())
}
