//! Test support: a database per test, an embedded Kafka broker, Cassandra, an OTLP collector, a
//! server for e-mail, seeded randomness, waiting for conditions, and captured logs.
//!
//! Use it only as a dev-dependency. Postgres and Cassandra are real servers, and the broker speaks
//! the real protocol over TCP.

mod broker;
mod cassandra;
pub mod collector;
mod database;
pub mod documentation;
mod jitter;
mod leftovers;
mod log;
mod own_server;
mod port;
mod smtp_server;

use std::{future::Future, time::Duration};

use rand::{RngExt as _, SeedableRng as _};
pub use rand_chacha::ChaCha8Rng;

pub use broker::{Broker, broker};
pub use cassandra::{Cassandra, cassandra};
pub use database::{TestDb, until_older_transactions_end};
pub use log::Log;
pub use port::ReservedPort;
pub use smtp_server::{ReceivedMail, SmtpAnswer, SmtpServer};

/// How long a test waits for anything before it fails. It is long because a busy machine can be
/// many times slower, and a passing test never waits that long.
pub const TEST_TIMEOUT: Duration = Duration::from_secs(300);
/// The pause between two checks of [`eventually`] is this part of the time waited so far, within
/// the two limits. Frequent checks would take CPU time from the work that they wait for.
const WAITED_PER_PAUSE: u32 = 16;
const PAUSE_MIN: Duration = Duration::from_millis(10);
const PAUSE_MAX: Duration = Duration::from_millis(100);
const DEFAULT_SEED: u64 = 1;

/// Runs a future. Panics if it takes longer than [`TEST_TIMEOUT`].
pub async fn within_timeout<F: Future>(work: F) -> F::Output {
    let done = tokio::time::timeout(TEST_TIMEOUT, work).await;
    done.unwrap_or_else(|_| panic!("not done within {TEST_TIMEOUT:?}"))
}

/// Checks a condition until it returns a value. Panics after [`TEST_TIMEOUT`]. Use this
/// instead of sleeping.
pub async fn eventually<T, F, Fut>(check: F) -> T
where
    F: FnMut() -> Fut,
    Fut: Future<Output = Option<T>>,
{
    // A closure's type is named after the function that contains it.
    let what = || format!("the condition in {}", std::any::type_name::<F>());
    within(TEST_TIMEOUT, what, check).await
}

/// Checks a condition until it returns a value, for at most `timeout`, but no less than
/// [`TEST_TIMEOUT`]. `what` describes the condition for the panic message.
pub async fn within<T, F, Fut, W>(timeout: Duration, what: impl Fn() -> W, mut check: F) -> T
where
    W: std::fmt::Display,
    F: FnMut() -> Fut,
    Fut: Future<Output = Option<T>>,
{
    let timeout = timeout.max(TEST_TIMEOUT);
    let began = tokio::time::Instant::now();
    let attempts = async {
        loop {
            if let Some(found) = check().await {
                return found;
            }
            let pause = began.elapsed() / WAITED_PER_PAUSE;
            tokio::time::sleep(pause.clamp(PAUSE_MIN, PAUSE_MAX)).await;
        }
    };
    let found = tokio::time::timeout(timeout, attempts).await;
    found.unwrap_or_else(|_| panic!("timeout after {timeout:?}; expected: {}", what()))
}

/// A random number generator with the same seed in each run, so that a failure can be repeated.
/// `HEXCAB_TEST_SEED` sets another one, and `HEXCAB_TEST_SEED=random` a new one for each run.
///
/// # Panics
/// If the variable is neither a number nor `random`.
pub fn seeded(name: &str) -> (u64, ChaCha8Rng) {
    #[expect(clippy::disallowed_methods, reason = "tests read their seed here")]
    let given = std::env::var("HEXCAB_TEST_SEED").ok();
    let seed = match given.as_deref() {
        None => DEFAULT_SEED,
        Some("random") => rand::rng().random(),
        Some(seed) => seed
            .parse()
            .expect("HEXCAB_TEST_SEED is a number or `random`"),
    };
    println!("{name}: HEXCAB_TEST_SEED={seed}");
    (seed, ChaCha8Rng::seed_from_u64(seed))
}

/// Prints the log lines of the current test, filtered by `RUST_LOG` (default: warnings). Every test
/// may call it.
pub fn telemetry() {
    let filter = tracing_subscriber::EnvFilter::try_from_default_env()
        .unwrap_or_else(|_| tracing_subscriber::EnvFilter::new("warn"));
    let _ = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_test_writer()
        .try_init();
}

#[cfg(test)]
mod tests {
    #[tokio::test(start_paused = true)]
    #[should_panic = "timeout after 300s"]
    async fn an_attempt_that_hangs_times_out() {
        super::eventually(std::future::pending::<Option<()>>).await;
    }
}
