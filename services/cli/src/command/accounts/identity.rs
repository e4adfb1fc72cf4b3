//! Connects a command to the identity service, with the service token.

use std::path::Path;

use anyhow::Context as _;
use hexcab_chassis::{
    Secret,
    client::{Channel, ClientConfig, channel},
};
use hexcab_stack::folder::CityFile;

const CALL_TIMEOUT_MS: u64 = 20_000;

pub(super) fn connect(address: &str, service_token_file: &Path) -> anyhow::Result<Channel> {
    let token = std::fs::read_to_string(service_token_file)
        .with_context(|| format!("cannot read {}", service_token_file.display()))?;
    let config = ClientConfig {
        timeout_ms: CALL_TIMEOUT_MS,
        service_token: Some(Secret::new(token.trim_end())),
    };
    channel(address, &config)
}

pub(super) fn connect_to_city(city: &CityFile) -> anyhow::Result<Channel> {
    let identity = city
        .services
        .get("identity")
        .context("this city has no identity service")?;
    connect(&identity.grpc, &city.service_token_file)
}
