//! gRPC channels to internal services, with the service token. They connect at the first call.

use std::path::Path;

use anyhow::Context as _;
use hexcab_chassis::{
    Secret,
    client::{Channel, ClientConfig, channel},
};
use hexcab_stack::{folder::CityFile, services::Service};

const CALL_TIMEOUT_MS: u64 = 20_000;

pub fn read_token(file: &Path) -> anyhow::Result<String> {
    let text =
        std::fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    Ok(text.trim().to_owned())
}

pub fn to_address(address: &str, token_file: &Path) -> anyhow::Result<Channel> {
    let config = ClientConfig {
        timeout_ms: CALL_TIMEOUT_MS,
        service_token: Some(Secret::new(read_token(token_file)?)),
    };
    channel(address, &config)
}

pub fn to_service(city: &CityFile, service: Service) -> anyhow::Result<Channel> {
    let name = service.name();
    let entry = city
        .services
        .get(name)
        .with_context(|| format!("this city has no {name} service"))?;
    to_address(&entry.grpc, &city.service_token_file)
}
