//! Keeps the requests of this process below the processor's rate limit.
//!
//! Stripe counts the requests of each endpoint by itself. So each endpoint has its own queue here,
//! and a hold does not wait behind captures or behind the lists of the reconciler.

use std::{collections::HashMap, sync::Arc, time::Duration};

use reqwest::{Method, Url};
use tokio::{
    sync::Mutex,
    time::{Instant, sleep_until},
};

const STRIPE_HOST: &str = "api.stripe.com";
/// What Stripe allows an account for each endpoint, unless its support has raised the limit.
const STRIPE_REQUESTS_PER_S: u32 = 25;

/// A method, and a path with `{id}` instead of the id.
type Endpoint = (Method, &'static str);

#[derive(Debug)]
pub(super) struct RateLimit {
    /// The time between two requests to one endpoint; `None` if there is no limit.
    interval: Option<Duration>,
    /// When each endpoint can get its next request. Tokio's mutex serves in the order of arrival.
    next: parking_lot::Mutex<HashMap<Endpoint, Arc<Mutex<Instant>>>>,
}

impl RateLimit {
    /// With a `requests_per_s` of 0, Stripe has its usual limit, and other processors have none.
    pub(super) fn new(requests_per_s: u32, processor: Option<&Url>) -> Self {
        let limit = match requests_per_s {
            0 if processor.and_then(Url::host_str) == Some(STRIPE_HOST) => STRIPE_REQUESTS_PER_S,
            configured => configured,
        };
        Self {
            interval: Duration::from_secs(1).checked_div(limit),
            next: parking_lot::Mutex::default(),
        }
    }

    /// Returns when a request may be sent. A caller that gives up does not delay the others.
    pub(super) async fn wait(&self, method: &Method, route: &'static str) {
        let Some(interval) = self.interval else {
            return;
        };
        let queue = self.queue((method.clone(), route));
        let mut next = queue.lock().await;
        // The interval counts from the planned time, because timers are late by up to a
        // millisecond, which would lower the rate.
        let planned = Instant::now().max(*next);
        sleep_until(planned).await;
        *next = planned + interval;
    }

    fn queue(&self, endpoint: Endpoint) -> Arc<Mutex<Instant>> {
        let unused = || Arc::new(Mutex::new(Instant::now()));
        Arc::clone(self.next.lock().entry(endpoint).or_insert_with(unused))
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;

    use super::*;

    const STRIPE: &str = "https://api.stripe.com";
    const SANDBOX: &str = "http://127.0.0.1:12111";

    /// The milliseconds after which these requests may be sent, if they all arrive at once.
    async fn waits_ms(requests_per_s: u32, processor: &str, routes: &[&'static str]) -> Vec<u128> {
        let limit = &RateLimit::new(requests_per_s, Some(&processor.parse().unwrap()));
        let began = Instant::now();
        join_all(routes.iter().map(|route| async move {
            limit.wait(&Method::POST, route).await;
            began.elapsed().as_millis()
        }))
        .await
    }

    #[tokio::test(start_paused = true)]
    async fn requests_wait_only_for_those_to_the_same_endpoint() {
        let routes = ["capture", "capture", "capture", "hold", "hold"];
        assert_eq!(waits_ms(10, SANDBOX, &routes).await, [0, 100, 200, 0, 100]);
    }

    #[tokio::test(start_paused = true)]
    async fn without_a_setting_only_stripe_has_a_limit() {
        let routes = ["hold", "hold"];
        assert_eq!(waits_ms(0, STRIPE, &routes).await, [0, 40]);
        assert_eq!(waits_ms(100, STRIPE, &routes).await, [0, 10]);
        assert_eq!(waits_ms(0, SANDBOX, &routes).await, [0, 0]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_pause_allows_no_burst() {
        let limit = RateLimit::new(10, Some(&SANDBOX.parse().unwrap()));
        limit.wait(&Method::POST, "hold").await;
        tokio::time::sleep(Duration::from_secs(60)).await;
        let began = Instant::now();
        for _ in 0..3 {
            limit.wait(&Method::POST, "hold").await;
        }
        assert_eq!(began.elapsed(), Duration::from_millis(200));
    }
}
