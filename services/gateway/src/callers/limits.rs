//! Limits how fast users may call and how many requests and connections they may have at once.
//!
//! - [`RateLimits`]: token buckets for requests and commands per user, positions per driver, and
//!   requests without a valid token per address
//! - [`ConcurrencyLimit`]: the number of concurrent requests or connections per user or address

use std::{
    collections::HashMap,
    future::{Ready, ready},
    hash::Hash,
    net::{IpAddr, SocketAddr},
    num::NonZeroU32,
    sync::{Arc, Once},
    time::Duration,
};

use governor::{
    Quota, RateLimiter, clock::Clock, middleware::NoOpMiddleware,
    state::keyed::DefaultKeyedStateStore,
};
use hexcab_chassis::Schedule;
use hexcab_types::DriverId;
use http::{HeaderMap, StatusCode};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use super::auth::User;
use crate::{api::problem::Problem, config::RateConfig};

/// How often full buckets are removed from memory.
pub const CLEANUP: Schedule = Schedule::every(Duration::from_secs(60)).delayed();

/// A limit of concurrent requests is this many times higher for requests that wait.
pub const WAITING_FACTOR: usize = 8;

/// The runtime's clock, which tests can pause.
#[derive(Debug, Clone, Copy)]
struct RuntimeClock;

impl Clock for RuntimeClock {
    type Instant = std::time::Instant;

    fn now(&self) -> Self::Instant {
        tokio::time::Instant::now().into_std()
    }
}

/// A token bucket for each key.
type Buckets<K> =
    RateLimiter<K, DefaultKeyedStateStore<K>, RuntimeClock, NoOpMiddleware<std::time::Instant>>;

/// Creates buckets that start full. A rate of 0 counts as 1.
fn buckets<K: Hash + Eq + Clone>(per_second: u32, burst: u32) -> Buckets<K> {
    let positive = |count| NonZeroU32::new(count).unwrap_or(NonZeroU32::MIN);
    let quota = Quota::per_second(positive(per_second)).allow_burst(positive(burst));
    RateLimiter::new(quota, DefaultKeyedStateStore::default(), RuntimeClock)
}

/// The token buckets of all recent callers.
pub struct RateLimits {
    users: Buckets<User>,
    drivers: Buckets<DriverId>,
    addresses: Buckets<IpAddr>,
}

impl RateLimits {
    /// Creates the limits. All buckets start full.
    pub fn new(config: &RateConfig) -> Self {
        Self {
            users: buckets(config.per_second, config.burst),
            drivers: buckets(config.pings_per_second, config.pings_burst),
            addresses: buckets(config.strangers_per_second, config.strangers_burst),
        }
    }

    /// Counts a request or command of a user.
    ///
    /// # Errors
    /// 429 RATE_LIMITED with the time to wait.
    pub fn count(&self, user: User) -> Result<(), Problem> {
        let counted = self.users.check_key(&user);
        counted.map_err(|early| {
            rate_limited(
                "too many requests from this user; retry later",
                wait(&early),
            )
        })
    }

    /// Counts a request without a valid token from an address.
    ///
    /// # Errors
    /// 429 RATE_LIMITED with the time to wait.
    pub fn count_unauthenticated(&self, address: IpAddr) -> Result<(), Problem> {
        let counted = self.addresses.check_key(&network(address));
        counted.map_err(|early| {
            let detail =
                "too many requests without a valid token from this address; sign in, or wait";
            rate_limited(detail, wait(&early))
        })
    }

    /// Counts positions of a driver. Either all of them are accepted or none.
    ///
    /// # Errors
    /// 429 RATE_LIMITED with the time to wait.
    pub fn count_pings(&self, driver: DriverId, many: usize) -> Result<(), Problem> {
        let detail = "too many positions from this driver; send fewer";
        let Some(many) = u32::try_from(many).ok().and_then(NonZeroU32::new) else {
            return Ok(());
        };
        match self.drivers.check_key_n(&driver, many) {
            Ok(Ok(())) => Ok(()),
            Ok(Err(early)) => Err(rate_limited(detail, wait(&early))),
            // These are more positions than the burst limit. They are accepted in smaller parts.
            Err(_) => Err(rate_limited(detail, Duration::ZERO)),
        }
    }

    /// Removes the buckets of inactive callers.
    pub fn remove_idle(&self) -> Ready<()> {
        remove_idle(&self.users);
        remove_idle(&self.drivers);
        remove_idle(&self.addresses);
        ready(())
    }

    /// Calls [`Self::remove_idle`] by [`CLEANUP`] until shutdown.
    pub async fn remove_idle_buckets(&self, shutdown: CancellationToken) -> anyhow::Result<()> {
        shutdown
            .run_until_cancelled(CLEANUP.forever(|| self.remove_idle()))
            .await;
        Ok(())
    }
}

fn remove_idle<K: Hash + Eq + Clone>(buckets: &Buckets<K>) {
    buckets.retain_recent();
    buckets.shrink_to_fit();
}

fn wait(early: &governor::NotUntil<std::time::Instant>) -> Duration {
    early.wait_time_from(RuntimeClock.now())
}

/// The key for limits per address: an IPv4 address, or the /64 network of an IPv6 address, because
/// one customer usually has the whole network (RFC 6177).
pub fn network(address: IpAddr) -> IpAddr {
    // A listener on `[::]` sees IPv4 clients as `::ffff:a.b.c.d`, and these are all in one /64.
    match address.to_canonical() {
        IpAddr::V4(address) => address.into(),
        IpAddr::V6(address) => {
            let [a, b, c, d, ..] = address.segments();
            [a, b, c, d, 0, 0, 0, 0].into()
        }
    }
}

/// The address of the client in `X-Forwarded-For`, as our outermost proxy set it. `None` without
/// proxies.
pub fn forwarded_address(headers: &HeaderMap, proxies: usize) -> Option<IpAddr> {
    let lines = headers.get_all("x-forwarded-for").iter();
    // Only the parts that our proxies have added are text for certain. The client can send any
    // bytes before them.
    let addresses: Vec<&[u8]> = lines
        .flat_map(|line| line.as_bytes().split(|byte| *byte == b','))
        .collect();
    if proxies == 0 && !addresses.is_empty() {
        static IGNORED: Once = Once::new();
        IGNORED.call_once(|| {
            tracing::warn!(
                "X-Forwarded-For is ignored. If a proxy has sent it, all its clients share their limits, such as that of \
                 sign-in codes; set http.proxies"
            );
        });
    }
    // Counted from the end: each proxy appends, and the client controls what stands before.
    let outermost = addresses.len().checked_sub(proxies)?;
    let text = addresses.get(outermost)?;
    let address = std::str::from_utf8(text)
        .ok()
        .and_then(with_or_without_port);
    if address.is_none() {
        // Each request would say the same.
        static UNREADABLE: Once = Once::new();
        UNREADABLE.call_once(|| {
            tracing::warn!(
                header = %String::from_utf8_lossy(text),
                "X-Forwarded-For has no address where http.proxies expects that of the client, so all clients behind this proxy \
                 share their limits; correct http.proxies or the header"
            );
        });
    }
    address
}

/// Reads `203.0.113.7`, `203.0.113.7:50123`, `2001:db8::1` or `[2001:db8::1]:50123`. Azure
/// Application Gateway adds the port.
fn with_or_without_port(text: &str) -> Option<IpAddr> {
    let text = text.trim();
    let address = text.parse().ok();
    address.or_else(|| Some(text.parse::<SocketAddr>().ok()?.ip()))
}

/// The error 429 RATE_LIMITED.
pub fn rate_limited(detail: &str, wait: Duration) -> Problem {
    Problem::new(StatusCode::TOO_MANY_REQUESTS, "RATE_LIMITED", detail).retry_after(wait)
}

/// Limits how many permits each key holds at once.
#[derive(Debug)]
pub struct ConcurrencyLimit<K: Hash + Eq> {
    used: Mutex<HashMap<K, usize>>,
    max: usize,
}

impl<K: Hash + Eq + Copy> ConcurrencyLimit<K> {
    /// Creates a limit of `max` permits per key.
    pub fn new(max: usize) -> Arc<Self> {
        let used = Mutex::default();
        Arc::new(Self { used, max })
    }

    /// Returns a permit, or `None` when the key has reached its limit.
    pub fn acquire(self: &Arc<Self>, key: K) -> Option<Permit<K>> {
        let mut used = self.used.lock();
        let many = used.entry(key).or_default();
        if *many >= self.max {
            return None;
        }
        *many += 1;
        let limit = self.clone();
        Some(Permit { limit, key })
    }
}

/// A permit. Dropping it returns it.
#[derive(Debug)]
pub struct Permit<K: Hash + Eq> {
    limit: Arc<ConcurrencyLimit<K>>,
    key: K,
}

impl<K: Hash + Eq> Drop for Permit<K> {
    fn drop(&mut self) {
        let mut used = self.limit.used.lock();
        if let Some(many) = used.get_mut(&self.key) {
            *many -= 1;
            // Otherwise the map would keep every address that has ever connected.
            if *many == 0 {
                used.remove(&self.key);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use hexcab_types::RiderId;
    use http::HeaderValue;
    use uuid::Uuid;

    use super::*;

    fn limits() -> RateLimits {
        RateLimits::new(&RateConfig {
            per_second: 1,
            burst: 2,
            strangers_per_second: 1,
            strangers_burst: 1,
            pings_per_second: 10,
            pings_burst: 100,
        })
    }

    #[tokio::test(start_paused = true)]
    async fn the_rate_limit_of_one_user_does_not_affect_others() {
        let limits = limits();
        let id = Uuid::from_u128(7);
        let limited = User::Rider(RiderId::from(id));
        let other = User::Driver(DriverId::from(id));
        limits.count(limited).unwrap();
        limits.count(limited).unwrap();
        let refused = limits.count(limited).unwrap_err();
        assert_eq!(
            (refused.status.as_u16(), refused.reason.as_str()),
            (429, "RATE_LIMITED")
        );
        assert_eq!(refused.retry_after, Some(Duration::from_secs(1)));
        limits.count(other).unwrap();
        tokio::time::advance(Duration::from_secs(1)).await;
        limits.count(limited).unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn requests_without_a_token_are_limited_by_address() {
        let limits = limits();
        let address = |last| IpAddr::from(Ipv4Addr::new(192, 0, 2, last));
        limits.count_unauthenticated(address(1)).unwrap();
        limits.count_unauthenticated(address(1)).unwrap_err();
        limits.count_unauthenticated(address(2)).unwrap();
        let address = |text: &str| text.parse::<IpAddr>().unwrap();
        limits
            .count_unauthenticated(address("2001:db8::1"))
            .unwrap();
        limits
            .count_unauthenticated(address("2001:db8::2"))
            .unwrap_err();
        limits
            .count_unauthenticated(address("2001:db8:1::1"))
            .unwrap();
        let mapped = address("::ffff:192.0.2.1");
        limits.count_unauthenticated(mapped).unwrap_err();
    }

    #[tokio::test(start_paused = true)]
    async fn stored_positions_are_accepted_up_to_the_burst_limit() {
        let limits = limits();
        let driver = DriverId::from(Uuid::from_u128(7));
        limits.count_pings(driver, 0).unwrap();
        limits.count_pings(driver, 90).unwrap();
        let refused = limits.count_pings(driver, 20).unwrap_err();
        assert_eq!(refused.retry_after, Some(Duration::from_secs(1)));
        limits.count_pings(driver, 10).unwrap();
        limits.count_pings(driver, 101).unwrap_err();
    }

    #[test]
    fn what_a_client_writes_into_the_header_does_not_hide_its_address() {
        let mut headers = HeaderMap::new();
        let line = HeaderValue::from_bytes(b"\xff, 198.51.100.7, 192.0.2.1").unwrap();
        headers.append("x-forwarded-for", line);
        let forwarded = |proxies| forwarded_address(&headers, proxies).map(|it| it.to_string());
        assert_eq!(forwarded(1).as_deref(), Some("192.0.2.1"));
        assert_eq!(forwarded(2).as_deref(), Some("198.51.100.7"));
        for proxies in [0, 3, 4] {
            assert_eq!(forwarded(proxies), None, "{proxies}");
        }
    }

    #[test]
    fn a_forwarded_address_can_have_a_port() {
        for (value, expected) in [
            ("203.0.113.7", Some("203.0.113.7")),
            ("198.51.100.1, 203.0.113.7:50123", Some("203.0.113.7")),
            ("2001:db8::1", Some("2001:db8::1")),
            ("[2001:db8::1]:50123", Some("2001:db8::1")),
            ("unknown", None),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert("x-forwarded-for", HeaderValue::from_static(value));
            let forwarded = forwarded_address(&headers, 1).map(|it| it.to_string());
            assert_eq!(forwarded.as_deref(), expected, "{value}");
        }
    }

    #[test]
    fn a_returned_permit_can_be_taken_again() {
        let limit = ConcurrencyLimit::new(2);
        let first = limit.acquire(1);
        let _second = limit.acquire(1).unwrap();
        assert!(limit.acquire(1).is_none());
        assert!(limit.acquire(2).is_some());
        drop(first);
        assert!(limit.acquire(1).is_some());
    }
}
