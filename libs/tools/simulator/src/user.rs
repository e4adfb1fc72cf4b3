//! One user of the public API, who signs in when needed and retries temporary errors.

use std::{sync::Arc, time::Duration};

use hexcab_client::{Attempt, CallError, Connection, Login, Patience, Request, Role};
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use crate::simulation::Simulation;

/// A token is renewed when less than this share of its lifetime is left.
const RENEWAL_SHARE: f64 = 0.2;

pub struct User {
    simulation: Arc<Simulation>,
    role: Role,
    login: Login,
    /// Selects the user's random numbers.
    number: u64,
    /// The access token, and when it is renewed.
    token: Option<(String, Instant)>,
    refresh_token: Option<String>,
}

impl User {
    /// A user who has not signed in yet.
    pub fn new(simulation: &Arc<Simulation>, role: Role, login: Login, number: u64) -> Self {
        Self {
            simulation: Arc::clone(simulation),
            role,
            login,
            number,
            token: None,
            refresh_token: None,
        }
    }

    pub fn simulation(&self) -> &Simulation {
        &self.simulation
    }

    /// A token that is valid for some time. Refreshes the session or signs in if necessary.
    pub async fn token(&mut self) -> Result<String, CallError> {
        if let Some((token, renew_at)) = &self.token
            && Instant::now() < *renew_at
        {
            return Ok(token.clone());
        }
        let api = &self.simulation.api;
        let refreshed = match &self.refresh_token {
            Some(token) => api.refresh(token).await,
            None => Err(CallError::Unauthorized),
        };
        let fresh = match refreshed {
            // There is no session, or it has ended.
            Err(CallError::Unauthorized) => {
                self.refresh_token = None;
                let fresh = api.sign_in(self.role, &self.login).await?;
                self.simulation.statistics.signed_in();
                fresh
            }
            refreshed => refreshed?,
        };
        self.refresh_token = fresh.refresh_token;
        let lifetime = Duration::from_secs(fresh.access_expires_in_s);
        let renew_at = Instant::now() + lifetime.mul_f64(1.0 - RENEWAL_SHARE);
        self.token = Some((fresh.access_token.clone(), renew_at));
        Ok(fresh.access_token)
    }

    /// When the token should be renewed; `None` before the first sign-in.
    pub(crate) fn renew_at(&self) -> Option<Instant> {
        self.token.as_ref().map(|(_, renew_at)| *renew_at)
    }

    /// Counts the error for the report, and forgets a token that the gateway has rejected.
    pub(crate) fn record_error(&mut self, what: &'static str, error: &CallError) {
        if matches!(error, CallError::Unauthorized) {
            self.token = None;
        }
        self.simulation.statistics.error(what, error.reason());
    }

    /// Sends a request once. The caller records an error.
    pub(crate) async fn call<T: DeserializeOwned>(
        &mut self,
        request: Request,
    ) -> Result<T, CallError> {
        let request = request.token(self.token().await?);
        let Simulation {
            api,
            response_times,
            ..
        } = &*self.simulation;
        response_times.measure(api.call(&request)).await
    }

    /// Sends a request, and retries temporary errors until `patience` is over.
    pub async fn call_with_retries<T: DeserializeOwned>(
        &mut self,
        what: &'static str,
        request: &Request,
        mut patience: Patience,
    ) -> Result<T, CallError> {
        let mut attempt = 0;
        loop {
            let error = match self.call(request.clone()).await {
                Ok(response) => return Ok(response),
                Err(error) => error,
            };
            self.wait_for_retry(what, error, attempt, &mut patience)
                .await?;
            attempt += 1;
        }
    }

    /// Calls an RPC, and retries temporary errors until `patience` is over.
    pub async fn rpc<T>(
        &mut self,
        mut patience: Patience,
        call: &(dyn Fn(Connection) -> Attempt<T> + Sync),
    ) -> Result<T, CallError> {
        let mut attempt = 0;
        loop {
            let token = self.token().await?;
            let Simulation {
                api,
                response_times,
                ..
            } = &*self.simulation;
            let error = match response_times.measure(api.rpc(&token, call)).await {
                Ok(response) => return Ok(response),
                Err(error) => error,
            };
            self.wait_for_retry("rpc", error, attempt, &mut patience)
                .await?;
            attempt += 1;
        }
    }

    /// Returns the error if there is no further attempt.
    pub(crate) async fn wait_for_retry(
        &mut self,
        what: &'static str,
        error: CallError,
        attempt: u32,
        patience: &mut Patience,
    ) -> Result<(), CallError> {
        self.record_error(what, &error);
        let backoff = self.simulation.random.backoff(self.number, attempt);
        patience.wait_for_retry(error, backoff).await
    }
}
