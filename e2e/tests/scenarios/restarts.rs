//! Every service is restarted gracefully, one after the other, as for an upgrade. No call of a
//! client fails.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use futures::future::join_all;
use hexcab_client::{Request, ride};
use hexcab_e2e::{Api, City, REPLICATED, Rider, SERVICES, new_key};
use parking_lot::Mutex;
use serde_json::Value;
use tokio::time::MissedTickBehavior;

use crate::{PICKUP, degraded::ArrivedTrip};

/// The number of riders who send requests at the same time.
const RIDERS: usize = 4;
/// The time between two requests of a rider. A restart takes seconds, so each meets many requests.
/// More of them would use the processors that the new process needs to start.
const REQUEST_INTERVAL: Duration = Duration::from_millis(100);

/// With one process of each service, a client that knows one address and repeats nothing sees no
/// failure.
pub async fn of_every_service_fail_no_call(city: Arc<City>) {
    let before = pids(&city).await;
    let ride = ArrivedTrip::new(&city).await;
    let load = Load::new(std::slice::from_ref(&city.api), 1);
    load.run_during(async {
        for service in SERVICES {
            city.restart(service).await;
        }
    })
    .await;
    let after = pids(&city).await;
    assert!(
        before
            .iter()
            .zip(&after)
            .all(|(before, after)| before != after),
        "every process is a new one: {before:?} {after:?}"
    );
    ride.finish(&city).await;
}

/// With two replicas of each service, a client that repeats its requests at the other gateway sees
/// no failure.
pub async fn of_every_replica_fail_no_repeated_call(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    // The restarts take 20 minutes of the city's clock, after which a waiting driver loses the trip.
    ride.start().await;
    let load = Load::new(&city.gateways(), 4);
    load.run_during(async {
        for service in REPLICATED {
            city.restart(service).await;
            city.restart(&format!("{service}-2")).await;
        }
    })
    .await;
    ride.end(&city).await;
    city.verify().await;
}

async fn pids(city: &City) -> Vec<u64> {
    join_all(SERVICES.map(|service| city.pid(service))).await
}

/// Riders who send requests all the time, and the failures they see.
pub struct Load {
    /// The gateways of each rider. A shared client would keep spare connections that are idle until
    /// a stopping gateway closes them, and a request that is sent at that moment is lost.
    gateways: [Vec<Api>; RIDERS],
    /// The maximum number of attempts for a request.
    attempts: usize,
    is_over: AtomicBool,
    calls: AtomicUsize,
    failed: Mutex<Vec<String>>,
}

impl Load {
    /// Sends each request up to `attempts` times, each time to the next gateway.
    pub fn new(gateways: &[Api], attempts: usize) -> Self {
        Self {
            gateways: std::array::from_fn(|_| {
                gateways.iter().map(Api::with_own_connections).collect()
            }),
            attempts,
            is_over: AtomicBool::new(false),
            calls: AtomicUsize::new(0),
            failed: Mutex::default(),
        }
    }

    /// Sends requests until the work is done. Panics if a request failed.
    pub async fn run_during(&self, work: impl Future<Output = ()>) {
        let riders = join_all((0..RIDERS).map(|n| self.send_requests(n)));
        let work = async {
            work.await;
            self.is_over.store(true, Ordering::Relaxed);
        };
        tokio::join!(riders, work);
        let calls = self.calls.load(Ordering::Relaxed);
        let failed = self.failed.lock();
        println!("{calls} calls, {} failed", failed.len());
        assert!(calls > 100, "only {calls} calls");
        assert!(failed.is_empty(), "of {calls} calls: {failed:#?}");
    }

    /// Requests and cancels one trip after the other.
    async fn send_requests(&self, n: usize) {
        let rider = Rider::new(&self.gateways[n][0]).await;
        let mut pace = tokio::time::interval(REQUEST_INTERVAL);
        pace.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while !self.is_over.load(Ordering::Relaxed) {
            let post = |request: Request| self.call(n, request.token(&rider.token).key(new_key()));
            let quote = post(Rider::unserved_quote()).await;
            pace.tick().await;
            let trip = post(ride::order(quote["token"].as_str().unwrap_or_default())).await;
            pace.tick().await;
            let id = trip["id"].as_str().unwrap_or_default();
            // The map is that at the position of the ride's driver.
            for read in [
                ride::get_trip(id),
                Request::get("/v1/trips"),
                ride::nearby("sf", PICKUP),
                Request::get("/v1/surge?city=sf"),
            ] {
                self.call(n, read.token(&rider.token)).await;
                pace.tick().await;
            }
            post(ride::cancel(id, "changed_mind")).await;
            pace.tick().await;
        }
    }

    /// Sends a request. Each further attempt goes to the next gateway.
    async fn call(&self, n: usize, request: Request) -> Value {
        self.calls.fetch_add(1, Ordering::Relaxed);
        let gateways = self.gateways[n].iter().cycle().skip(n).take(self.attempts);
        let mut errors = Vec::new();
        for gateway in gateways {
            let response = gateway.send_once(request.clone()).await;
            if (200..300).contains(&response.status) {
                return response.body;
            }
            errors.push(format!("{} {}", response.status, response.body));
        }
        let errors = errors.join(", then ");
        self.failed
            .lock()
            .push(format!("{}: {errors}", request.path));
        Value::Null
    }
}
