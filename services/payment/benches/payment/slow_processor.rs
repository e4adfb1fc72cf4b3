//! Lets the sandbox behave like Stripe under load: each answer takes a second, and each endpoint
//! refuses more than 25 requests per second. Stripe does not publish how it counts. This proxy has
//! a token bucket that holds the requests of one second.

use std::{collections::HashMap, sync::Arc, time::Duration};

use axum::{
    Router,
    body::Bytes,
    extract::State,
    http::{HeaderMap, Method, StatusCode, Uri},
};
use hexcab_chassis::Tasks;
use parking_lot::Mutex;
use tokio::{
    net::TcpListener,
    time::{Instant, sleep},
};

pub const REQUESTS_PER_S: u32 = 25;
/// A request is delayed by this time before the sandbox gets it, and its answer again. So webhooks
/// arrive before answers, which is the order that causes more work.
const DELAY: Duration = Duration::from_millis(500);

#[derive(Debug, Clone, Copy, Default)]
pub struct Requests {
    pub admitted: u32,
    pub refused: u32,
}

pub struct SlowProcessor {
    pub url: String,
    sandbox: String,
    client: reqwest::Client,
    buckets: Mutex<HashMap<String, Bucket>>,
    requests: Mutex<Requests>,
}

struct Bucket {
    tokens: f64,
    filled_at: Instant,
}

impl SlowProcessor {
    pub async fn start(sandbox: String, tasks: &Tasks) -> anyhow::Result<Arc<Self>> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let processor = Arc::new(Self {
            url: format!("http://{}", listener.local_addr()?),
            sandbox,
            client: reqwest::Client::builder().no_proxy().build()?,
            buckets: Mutex::default(),
            requests: Mutex::default(),
        });
        let routes = Router::new()
            .fallback(forward)
            .with_state(processor.clone());
        let stopped = tasks.shutdown().cancelled_owned();
        tasks.spawn("slow processor", async move {
            let server = axum::serve(listener, routes).with_graceful_shutdown(stopped);
            Ok(server.await?)
        });
        Ok(processor)
    }

    pub fn requests(&self) -> Requests {
        *self.requests.lock()
    }

    fn admits(&self, method: &Method, path: &str) -> bool {
        let route: String = path
            .split('/')
            .map(|part| if part.starts_with("pi_") { "id" } else { part })
            .collect();
        let limit = f64::from(REQUESTS_PER_S);
        let now = Instant::now();
        let mut buckets = self.buckets.lock();
        let bucket = buckets.entry(format!("{method}{route}")).or_insert(Bucket {
            tokens: limit,
            filled_at: now,
        });
        bucket.tokens = limit.min(bucket.tokens + (now - bucket.filled_at).as_secs_f64() * limit);
        bucket.filled_at = now;
        let mut requests = self.requests.lock();
        if bucket.tokens < 1.0 {
            requests.refused += 1;
            return false;
        }
        bucket.tokens -= 1.0;
        requests.admitted += 1;
        true
    }
}

async fn forward(
    State(processor): State<Arc<SlowProcessor>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Result<(StatusCode, Bytes), StatusCode> {
    if !processor.admits(&method, uri.path()) {
        return Err(StatusCode::TOO_MANY_REQUESTS);
    }
    sleep(DELAY).await;
    let request = processor
        .client
        .request(method, format!("{}{uri}", processor.sandbox))
        .headers(headers)
        .body(body);
    let response = request.send().await.map_err(|_| StatusCode::BAD_GATEWAY)?;
    let status = response.status();
    let answer = response.bytes().await;
    sleep(DELAY).await;
    Ok((status, answer.map_err(|_| StatusCode::BAD_GATEWAY)?))
}
