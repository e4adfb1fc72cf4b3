//! Finds the addresses of a Compose trial by asking Docker.

use anyhow::{Context as _, ensure};
use hexcab_stack::{
    folder::{CityFile, ServiceEntry},
    processes::docker,
};
use reqwest::Url;
use serde_json::Value;

use super::{
    app::{items, text},
    target::REAL_FLEET,
};

/// What `docker inspect` prints.
struct Container(Value);

pub async fn find(project: &str) -> anyhow::Result<CityFile> {
    let inspect = async |service: &str| {
        let printed = docker(&["container", "inspect", &format!("{project}-{service}-1")]).await?;
        let container = Container(serde_json::from_str::<Value>(&printed)?[0].take());
        ensure!(
            container.0["State"]["Running"] == true,
            "{service} is not running; start it with `docker compose up --wait`"
        );
        Ok(container)
    };
    let gateway = inspect("gateway").await.with_context(|| format!("found no running Compose project {project:?}; start the trial, or name its project with --compose=PROJECT"))?;
    ensure!(
        matches!(gateway.variable("HEXCAB_HTTP__PROXIES"), "" | "0")
            && inspect("payment")
                .await?
                .variable("HEXCAB_PROCESSOR__URL")
                .contains("//sandbox:")
            && inspect("notification")
                .await?
                .variable("HEXCAB_SMS__URL")
                .is_empty(),
        REAL_FLEET
    );
    let sign_in = inspect("sign-in")
        .await
        .context("a story needs a trial, which has the profile sign-in")?;
    let sandbox = ServiceEntry {
        grpc: inspect("sandbox").await?.url("http", 7000)?,
        pid: None,
    };
    let postgres = inspect("postgres").await?;
    let mut server = Url::parse(&postgres.url("postgres", 5432)?)?;
    server
        .query_pairs_mut()
        // The container's own address is on this machine.
        .append_pair("sslmode", "disable")
        .append_pair("user", postgres.variable("POSTGRES_USER"))
        .append_pair("password", postgres.variable("POSTGRES_PASSWORD"));
    Ok(CityFile {
        gateway: gateway.url("http", 8080)?,
        gateway_grpc: gateway.url("http", 7000)?,
        sign_in: sign_in.url("http", 7000)?,
        postgres: server.into(),
        clock: gateway.variable("HEXCAB_CLOCK").to_owned(),
        city: gateway
            .town()
            .context("the gateway has no town in /cities")?,
        services: [("sandbox".to_owned(), sandbox)].into(),
        ..CityFile::default()
    })
}

impl Container {
    /// Empty if it is not set.
    fn variable(&self, name: &str) -> &str {
        items(&self.0["Config"]["Env"])
            .find_map(|entry| text(entry).strip_prefix(name)?.strip_prefix('='))
            .unwrap_or_default()
    }

    /// The published port, or else the container's own address, which Docker Engine routes from its host.
    fn url(&self, scheme: &str, port: u16) -> anyhow::Result<String> {
        let network = &self.0["NetworkSettings"];
        if let Some(published) = items(&network["Ports"][format!("{port}/tcp")]).next() {
            let host = match text(&published["HostIp"]) {
                "" | "0.0.0.0" | "::" => "127.0.0.1",
                host => host,
            };
            return Ok(format!(
                "{scheme}://{host}:{}",
                text(&published["HostPort"])
            ));
        }
        let own = network["Networks"]
            .as_object()
            .and_then(|networks| networks.values().next())
            .context("a container has no network")?;
        Ok(format!("{scheme}://{}:{port}", text(&own["IPAddress"])))
    }

    /// The directory of the town on this machine.
    fn town(&self) -> Option<String> {
        let cities: Vec<String> = serde_json::from_str(self.variable("HEXCAB_CITIES")).ok()?;
        let mount = items(&self.0["Mounts"]).find(|mount| mount["Destination"] == "/cities")?;
        Some(format!("{}/{}", text(&mount["Source"]), cities.first()?))
    }
}
