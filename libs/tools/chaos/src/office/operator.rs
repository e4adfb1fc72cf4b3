//! Sends the requests of one operator, and counts their results.

use std::{sync::Arc, time::Duration};

use hexcab_stack::{
    folder::CityFile,
    sign_in::{Role, SignIn, request_token},
};
use parking_lot::Mutex;
use reqwest::{Client, Method, RequestBuilder, StatusCode};
use serde_json::Value;
use uuid::Uuid;

use super::{OfficeReport, PAUSE};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// The office sends only valid requests, so after these a task tests nothing.
const MALFORMED: [&str; 2] = ["FIELD_INVALID", "ROUTE_NOT_FOUND"];

pub struct Operator {
    pub id: Uuid,
    gateway: String,
    sign_in: String,
    client: Client,
    /// How often a request is sent with the same key.
    attempts: u32,
    report: Arc<Mutex<OfficeReport>>,
}

impl Operator {
    pub fn new(city: &CityFile, attempts: u32, report: &Arc<Mutex<OfficeReport>>) -> Self {
        Self {
            id: Uuid::now_v7(),
            gateway: city.gateway.clone(),
            sign_in: city.sign_in.clone(),
            client: Client::new(),
            attempts,
            report: report.clone(),
        }
    }

    pub fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.client
            .request(method, format!("{}/v1/{path}", self.gateway))
    }

    pub async fn post(&self, task: &str, path: &str, body: Value) -> Option<Value> {
        self.send(task, self.request(Method::POST, path).json(&body))
            .await
    }

    /// Returns the body of a successful response.
    pub async fn send(&self, task: &str, request: RequestBuilder) -> Option<Value> {
        self.send_as(Role::Operator, self.id, task, request).await
    }

    pub async fn send_as(
        &self,
        role: Role,
        id: Uuid,
        task: &str,
        request: RequestBuilder,
    ) -> Option<Value> {
        // A token expires within seconds on the city's fast clock.
        let signed_in = request_token(&self.sign_in, SignIn { role, id: Some(id) })
            .await
            .ok()?;
        let request = request
            .bearer_auth(signed_in.token)
            .header("Idempotency-Key", Uuid::now_v7().to_string())
            .timeout(REQUEST_TIMEOUT);
        for _ in 0..self.attempts {
            match request.try_clone()?.send().await {
                Ok(response) if is_final(response.status()) => {
                    let status = response.status();
                    return self.count(task, status, response.json().await.ok()?);
                }
                Ok(_) | Err(_) => tokio::time::sleep(PAUSE).await,
            }
        }
        None
    }

    fn count(&self, task: &str, status: StatusCode, body: Value) -> Option<Value> {
        let mut report = self.report.lock();
        if status.is_success() {
            *report.done.entry(task.to_owned()).or_default() += 1;
            return Some(body);
        }
        let reason = body["reason"].as_str().unwrap_or_default();
        let times = report
            .refused
            .entry(format!("{task}: {reason}"))
            .or_default();
        *times += 1;
        if *times == 1 && MALFORMED.contains(&reason) {
            report.problems.push(format!(
                "the office's request \"{task}\" is invalid: {}",
                body["detail"]
            ));
        }
        None
    }
}

fn is_final(status: StatusCode) -> bool {
    !status.is_server_error() && status != StatusCode::TOO_MANY_REQUESTS
}
