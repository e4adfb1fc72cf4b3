//! Sends the requests of one operator, and counts their results.

use std::{sync::Arc, time::Duration};

use hexcab_client::{Client, Login, Request, Role, new_key};
use hexcab_stack::folder::CityFile;
use parking_lot::Mutex;
use reqwest::StatusCode;
use serde_json::Value;
use uuid::Uuid;

use super::{OfficeReport, PAUSE};

const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// The office sends only valid requests, so after these a task tests nothing.
const MALFORMED: [&str; 2] = ["FIELD_INVALID", "ROUTE_NOT_FOUND"];

pub struct Operator {
    pub id: Uuid,
    client: Client,
    /// How often a request is sent with the same key.
    attempts: u32,
    report: Arc<Mutex<OfficeReport>>,
}

impl Operator {
    pub fn new(
        city: &CityFile,
        attempts: u32,
        report: &Arc<Mutex<OfficeReport>>,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            id: Uuid::now_v7(),
            client: Client::new(&city.gateway, &city.sign_in, REQUEST_TIMEOUT)?,
            attempts,
            report: report.clone(),
        })
    }

    pub async fn post(&self, task: &str, path: &str, body: Value) -> Option<Value> {
        self.send(task, Request::post(format!("/v1/{path}"), body))
            .await
    }

    /// Returns the body of a successful response.
    pub async fn send(&self, task: &str, request: Request) -> Option<Value> {
        self.send_as(Role::Operator, self.id, task, request).await
    }

    pub async fn send_as(
        &self,
        role: Role,
        id: Uuid,
        task: &str,
        request: Request,
    ) -> Option<Value> {
        // A token expires within seconds on the city's fast clock.
        let tokens = self.client.sign_in(role, &Login::Id(id)).await.ok()?;
        let request = request.token(tokens.access_token).key(new_key());
        for _ in 0..self.attempts {
            match self.client.send(&request).await {
                Ok(response) if is_final(response.status) => {
                    return self.count(
                        task,
                        response.status,
                        serde_json::from_slice(&response.body).ok()?,
                    );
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
