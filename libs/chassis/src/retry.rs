//! Retries calls to other services, within a budget and the request's deadline. Only the gateway
//! and dispatch use this: if every service on the way of a request retried, the last one would get
//! a multiple of the calls.
//!
//! Invariant: retries to a service never exceed [`RETRY_RATIO`] of its calls plus
//! [`RETRIES_PER_SECOND`], so that retries do not overload a service that is recovering. Each
//! service has its own budget. Every attempt sends the same request, so a command keeps its request
//! id.

use std::{future::Future, time::Duration};

use parking_lot::Mutex;
use tokio::time::Instant;
use tonic::{Code, Status};

use crate::{deadline, status};

/// Maximum number of attempts, the first included.
pub const TRIES: u32 = 3;
/// Retries added to the budget per call.
const RETRY_RATIO: f64 = 0.2;
/// Retries added to the budget per second.
const RETRIES_PER_SECOND: f64 = 10.0;
const BUDGET_MAX: f64 = 100.0;
/// Maximum wait before the second attempt. It doubles for the third.
const BACKOFF_BASE: Duration = Duration::from_millis(100);
/// Maximum wait that a service may ask for with a retry hint.
const HINT_MAX: Duration = Duration::from_secs(1);

#[derive(Debug)]
pub struct RetryBudget(Mutex<Balance>);

#[derive(Debug)]
struct Balance {
    retries: f64,
    at: Instant,
}

impl Default for RetryBudget {
    fn default() -> Self {
        Self(Mutex::new(Balance {
            retries: RETRIES_PER_SECOND,
            at: Instant::now(),
        }))
    }
}

impl RetryBudget {
    /// Adds the retries that a call earns.
    fn earn(&self) {
        let mut balance = self.0.lock();
        balance.retries = (balance.retries + RETRY_RATIO).min(BUDGET_MAX);
    }

    /// Takes one retry from the budget, if there is one.
    fn spend(&self) -> bool {
        let mut balance = self.0.lock();
        let now = Instant::now();
        let earned = now.duration_since(balance.at).as_secs_f64() * RETRIES_PER_SECOND;
        balance.at = now;
        balance.retries = (balance.retries + earned).min(BUDGET_MAX);
        let may = balance.retries >= 1.0;
        if may {
            balance.retries -= 1.0;
        }
        may
    }

    /// Makes a call, and retries it while the service is unavailable and the budget allows it: at
    /// most [`TRIES`] calls in total, with full jitter.
    ///
    /// # Errors
    /// The error of the last attempt.
    pub async fn run<A, F>(&self, call: impl Fn() -> F) -> Result<A, Status>
    where
        F: Future<Output = Result<A, Status>>,
    {
        self.earn();
        let mut tries = 1;
        loop {
            let failure = match call().await {
                Ok(answer) => return Ok(answer),
                Err(failure) => failure,
            };
            match self.retry_delay(tries, &failure) {
                Some(wait) => tokio::time::sleep(wait).await,
                None => return Err(failure),
            }
            tries += 1;
        }
    }

    /// `None` if the call is not retried. This is not part of [`Self::run`], which is compiled once
    /// for each call in the sources.
    fn retry_delay(&self, tries: u32, failure: &Status) -> Option<Duration> {
        // RESOURCE_EXHAUSTED is not retried: the service has asked for less work.
        if failure.code() != Code::Unavailable || tries == TRIES || !self.spend() {
            return None;
        }
        let wait = wait_before_next(tries, failure);
        if deadline::remaining().is_some_and(|left| left <= wait) {
            return None;
        }
        tracing::debug!(
            tries,
            error = failure.message(),
            "a service is unavailable, retrying"
        );
        Some(wait)
    }

    /// Makes a call, and repeats it once without a wait if nobody knows whether it has had an
    /// effect. For requests that have the same effect when they are sent twice.
    ///
    /// # Errors
    /// The error of the last attempt.
    pub async fn run_until_known<A, F>(&self, call: impl Fn() -> F) -> Result<A, Status>
    where
        F: Future<Output = Result<A, Status>>,
    {
        self.earn();
        match call().await {
            Err(failure)
                if matches!(failure.code(), Code::Unavailable | Code::DeadlineExceeded)
                    && self.spend() =>
            {
                call().await
            }
            answered => answered,
        }
    }
}

/// A random time up to the back-off, plus the wait that the service asked for.
fn wait_before_next(tries: u32, failure: &Status) -> Duration {
    let longest = BACKOFF_BASE * 2u32.pow(tries - 1);
    let jitter = longest.mul_f64(rand::random::<f64>());
    let hint = status::retry_after(failure)
        .unwrap_or_default()
        .min(HINT_MAX);
    hint + jitter
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    async fn tries_until_given_up(budget: &RetryBudget, code: Code) -> u32 {
        let calls = AtomicU32::new(0);
        let answer: Result<(), Status> = budget
            .run(|| {
                calls.fetch_add(1, Ordering::Relaxed);
                async { Err(Status::new(code, "no")) }
            })
            .await;
        assert_eq!(answer.unwrap_err().code(), code);
        calls.into_inner()
    }

    #[tokio::test(start_paused = true)]
    async fn only_unavailable_is_retried() {
        let budget = RetryBudget::default();
        assert_eq!(
            tries_until_given_up(&budget, Code::Unavailable).await,
            TRIES
        );
        for code in [
            Code::Internal,
            Code::Aborted,
            Code::DeadlineExceeded,
            Code::ResourceExhausted,
        ] {
            assert_eq!(tries_until_given_up(&budget, code).await, 1, "{code:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_empty_budget_stops_retries() {
        let budget = RetryBudget::default();
        while budget.spend() {}
        assert_eq!(tries_until_given_up(&budget, Code::Unavailable).await, 1);
        tokio::time::advance(Duration::from_secs(1)).await;
        assert_eq!(
            tries_until_given_up(&budget, Code::Unavailable).await,
            TRIES
        );
    }

    #[tokio::test(start_paused = true)]
    async fn an_unknown_result_is_asked_for_once() {
        let calls = AtomicU32::new(0);
        let budget = RetryBudget::default();
        let call = || {
            calls.fetch_add(1, Ordering::Relaxed);
            async { Err::<(), _>(Status::deadline_exceeded("no answer")) }
        };
        budget.run_until_known(call).await.unwrap_err();
        assert_eq!(calls.swap(0, Ordering::Relaxed), 2);
        while budget.spend() {}
        budget.run_until_known(call).await.unwrap_err();
        assert_eq!(calls.into_inner(), 1, "the budget is empty");
    }

    #[tokio::test(start_paused = true)]
    async fn no_retry_starts_after_the_deadline() {
        let budget = RetryBudget::default();
        let tries = deadline::scope(
            Duration::ZERO,
            tries_until_given_up(&budget, Code::Unavailable),
        );
        assert_eq!(tries.await, 1);
    }
}
