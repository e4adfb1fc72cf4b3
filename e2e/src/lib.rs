//! The library of the end-to-end tests.
//!
//! - access to a running city: riders and drivers who use the public API, and a collector of spans
//! - checks of the sources: guards, instruments, and the API reference
//!
//! The scenarios do not access a service's internals. They see only what an app or an operator
//! could see.

#![allow(
    clippy::missing_panics_doc,
    clippy::expect_used,
    reason = "in tests, a panic reports the failure"
)]

mod api;
mod city;
pub mod collector;
mod driver;
pub mod grpc;
pub mod guards;
mod jaeger;
mod process_control;
pub mod reference;
mod rider;
pub mod telemetry;

use std::{
    fmt::Display,
    future::Future,
    time::{Duration, Instant},
};

pub use api::{Api, Response};
pub use city::{
    City, Requirement, binary, embedded_settings, month_folder, old_release, old_rules, run,
    san_francisco, san_francisco_without_streets,
};
pub use driver::{Driver, wait_until_no_drivers_near};
pub use hexcab_client::{new_key, wire::LatLon};
pub use process_control::{REPLICATED, SERVICES};
pub use rider::Rider;

/// How long a test waits for anything. On a busy machine it can take minutes until a crashed
/// service has been restarted and has rejoined its consumer group.
pub const TEST_TIMEOUT: Duration = Duration::from_secs(300);
/// The shortest and the longest pause between two checks of [`eventually`]. The gateway refuses
/// users who send more than 50 requests per second, and the city needs the processors for what the
/// test waits for.
const CHECK_PAUSE: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(2));
/// A pause is this part of the time that the test has already waited, so it makes no wait much
/// longer.
const WAITED_PER_PAUSE: u32 = 8;

/// Repeats the check until it returns a value. Panics with the expected condition after
/// [`TEST_TIMEOUT`].
pub async fn eventually<T, F, Fut>(expected: &str, check: F) -> T
where
    F: FnMut() -> Fut,
    Fut: Future<Output = Option<T>>,
{
    within(TEST_TIMEOUT, || expected, check).await
}

/// Checks a condition until it returns a value, for at most this long. The expected condition is
/// described only if it is not met.
pub async fn within<T, F, Fut, D>(timeout: Duration, expected: impl Fn() -> D, mut check: F) -> T
where
    F: FnMut() -> Fut,
    Fut: Future<Output = Option<T>>,
    D: Display,
{
    let began = Instant::now();
    hexcab_testkit::within(timeout, expected, || {
        let checked = check();
        async move {
            let found = checked.await;
            if found.is_none() {
                let pause = began.elapsed() / WAITED_PER_PAUSE;
                tokio::time::sleep(pause.clamp(CHECK_PAUSE.0, CHECK_PAUSE.1)).await;
            }
            found
        }
    })
    .await
}

/// Civic Center, the pickup in most scenarios.
pub const CIVIC_CENTER: LatLon = LatLon {
    lat: 37.7793,
    lon: -122.4193,
};
/// The Ferry Building, the dropoff in most scenarios.
pub const FERRY_BUILDING: LatLon = LatLon {
    lat: 37.7950,
    lon: -122.3950,
};
/// Visitacion Valley, 7 km from the pickup.
pub const FAR_SOUTH: LatLon = LatLon {
    lat: 37.7130,
    lon: -122.4080,
};
