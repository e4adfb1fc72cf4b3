//! Changes the rules by which the sandbox payment processor fails.

use std::time::Duration;

use anyhow::Context as _;
use reqwest::{Client, Method, Response};
use serde_json::Value;

use crate::{folder::CityFile, services::Service};

const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug, Clone)]
pub struct SandboxRules {
    client: Client,
    url: String,
}

impl SandboxRules {
    pub fn new(city: &CityFile) -> anyhow::Result<Self> {
        let sandbox = city
            .services
            .get(Service::Sandbox.name())
            .context("the city has no sandbox processor")?;
        Ok(Self {
            client: Client::new(),
            url: format!("{}/sandbox/faults", sandbox.grpc),
        })
    }

    pub async fn list(&self) -> anyhow::Result<Vec<Value>> {
        Ok(self.call(Method::GET, None).await?.json().await?)
    }

    pub async fn add(&self, rule: &Value) -> anyhow::Result<()> {
        self.call(Method::POST, Some(rule)).await.map(drop)
    }

    pub async fn clear(&self) -> anyhow::Result<()> {
        self.call(Method::DELETE, None).await.map(drop)
    }

    async fn call(&self, method: Method, body: Option<&Value>) -> anyhow::Result<Response> {
        let mut request = self.client.request(method, &self.url).timeout(TIMEOUT);
        if let Some(body) = body {
            request = request.json(body);
        }
        request
            .send()
            .await
            .and_then(Response::error_for_status)
            .context("cannot use the rules of the sandbox processor")
    }
}
