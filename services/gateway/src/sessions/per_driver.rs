//! A value for each driver, for what every position needs.
//!
//! A general cache records each read for its eviction policy, which cost more than the rest of a
//! position's checks. Here a read only stamps its entry, and idle entries are removed in one sweep.

use std::time::Duration;

use dashmap::DashMap;
use hexcab_types::DriverId;
use parking_lot::Mutex;
use tokio::time::Instant;

/// Forgets a value that has not been used for a while. The size needs no other limit, because only
/// drivers with a valid token get an entry.
#[derive(Debug)]
pub struct PerDriver<V> {
    entries: DashMap<DriverId, Entry<V>>,
    kept_idle: Duration,
    swept_at: Mutex<Instant>,
}

#[derive(Debug)]
struct Entry<V> {
    value: V,
    used_at: Instant,
}

impl<V: Clone> PerDriver<V> {
    pub fn new(kept_idle: Duration) -> Self {
        Self {
            entries: DashMap::new(),
            kept_idle,
            swept_at: Mutex::new(Instant::now()),
        }
    }

    pub fn get(&self, driver: DriverId) -> Option<V> {
        self.read(driver, V::clone)
    }

    /// Reads a part of a value. `read` holds a lock, and must not use this map.
    pub fn read<T>(&self, driver: DriverId, read: impl FnOnce(&V) -> T) -> Option<T> {
        let now = Instant::now();
        let mut entry = self.entries.get_mut(&driver)?;
        self.is_kept(&entry, now).then(|| {
            entry.used_at = now;
            read(&entry.value)
        })
    }

    /// Returns a value without counting that as a use.
    pub fn peek(&self, driver: DriverId) -> Option<V> {
        let entry = self.entries.get(&driver)?;
        self.is_kept(&entry, Instant::now())
            .then(|| entry.value.clone())
    }

    /// Returns the values that match, without counting that as a use.
    pub fn filter(&self, matches: impl Fn(&V) -> bool) -> Vec<(DriverId, V)> {
        let now = Instant::now();
        self.entries
            .iter()
            .filter(|entry| self.is_kept(entry, now) && matches(&entry.value))
            .map(|entry| (*entry.key(), entry.value.clone()))
            .collect()
    }

    pub fn get_or_default(&self, driver: DriverId) -> V
    where
        V: Default,
    {
        self.get(driver).unwrap_or_else(|| {
            let used_at = self.sweep_if_due();
            let fresh = || Entry {
                value: V::default(),
                used_at,
            };
            // Another session of the driver may have added the entry in the meantime.
            let mut entry = self.entries.entry(driver).or_insert_with(fresh);
            if !self.is_kept(&entry, used_at) {
                *entry = fresh();
            }
            entry.value.clone()
        })
    }

    pub fn insert(&self, driver: DriverId, value: V) {
        let used_at = self.sweep_if_due();
        self.entries.insert(driver, Entry { value, used_at });
    }

    fn is_kept(&self, entry: &Entry<V>, now: Instant) -> bool {
        now - entry.used_at < self.kept_idle
    }

    /// Returns the current time.
    fn sweep_if_due(&self) -> Instant {
        let now = Instant::now();
        let mut swept_at = self.swept_at.lock();
        if now - *swept_at >= self.kept_idle {
            *swept_at = now;
            self.entries.retain(|_, entry| self.is_kept(entry, now));
        }
        now
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;
    use uuid::Uuid;

    use super::*;

    const KEPT: Duration = Duration::from_secs(60);

    #[tokio::test(start_paused = true)]
    async fn only_a_use_keeps_a_value() {
        let [used, peeked, renewed, new] =
            [1, 2, 3, 4].map(|id| DriverId::from(Uuid::from_u128(id)));
        let values = PerDriver::new(KEPT);
        for driver in [used, peeked, renewed] {
            values.insert(driver, 7);
        }
        advance(KEPT / 2).await;
        assert_eq!(values.get_or_default(used), 7);
        assert_eq!(values.peek(peeked), Some(7));
        assert_eq!(values.filter(|_| true).len(), 3);

        advance(KEPT / 2).await;
        assert_eq!(values.filter(|_| true), [(used, 7)]);
        assert_eq!(values.get(peeked), None);
        assert_eq!(values.get_or_default(renewed), 0);
        values.insert(new, 1);
        assert_eq!(values.entries.len(), 3);
    }
}
