//! The pings of a driver. A city of 1,500 drivers at twenty times real speed sends 7,500 pings a
//! second. So drivers ping at a few fixed moments, which saves timer wake-ups, and reuse the memory
//! of their messages.

use std::fmt::Write as _;

use bytes::{Bytes, BytesMut};
use chrono::TimeDelta;
use hexcab_types::Timestamp;

use super::{drive::Motion, state_machine::Status};

/// Time between two pings of a driver, in city time, until the platform asks for another one.
const INTERVAL_MS: i64 = 4_000;
/// Drivers are spread over this many moments of the interval.
const MOMENTS: u64 = 20;
const BUFFER_BYTES: usize = 2 * 1024;
const PING_BYTES: usize = 192;

#[derive(Debug)]
pub struct Pinger {
    phase_ms: i64,
    interval_ms: i64,
    buffer: BytesMut,
}

impl Pinger {
    pub fn new(number: u64) -> Self {
        let phase_ms = (number % MOMENTS) as i64 * (INTERVAL_MS / MOMENTS as i64);
        Self {
            phase_ms,
            interval_ms: INTERVAL_MS,
            buffer: BytesMut::new(),
        }
    }

    /// Pings at the interval that the platform asks for.
    pub fn set_interval(&mut self, seconds: u32) {
        self.interval_ms = i64::from(seconds.max(1)) * 1_000;
    }

    pub fn next(&self, now: Timestamp) -> Timestamp {
        let since = (now.timestamp_millis() - self.phase_ms).rem_euclid(self.interval_ms);
        let at_ms = now.timestamp_millis() + self.interval_ms - since;
        Timestamp::from_timestamp_millis(at_ms)
            .unwrap_or(now + TimeDelta::milliseconds(self.interval_ms))
    }

    pub fn ping(&mut self, motion: Motion, status: Status, now: Timestamp) -> Bytes {
        if self.buffer.capacity() < PING_BYTES {
            // Reuses the memory if all earlier pings have been sent.
            self.buffer.reserve(BUFFER_BYTES);
        }
        // Writing to a `BytesMut` cannot fail, because it grows as needed.
        let _ = write!(
            self.buffer,
            r#"{{"type":"ping","lat":{:.7},"lon":{:.7},"recorded_at_ms":{},"status":"{}","heading_deg":{},"speed_cm_s":{}}}"#,
            motion.at.lat(),
            motion.at.lon(),
            now.timestamp_millis(),
            status.as_str(),
            motion.heading_deg,
            motion.speed_cm_s,
        );
        self.buffer.split().freeze()
    }
}

#[cfg(test)]
mod tests {
    use hexcab_types::Point;

    use super::*;

    #[test]
    fn pings_are_four_seconds_apart_and_drivers_are_spread_over_the_interval() {
        let now = Timestamp::from_timestamp_millis(1_000_123).unwrap();
        let mut moments = std::collections::BTreeSet::new();
        for number in 0..100 {
            let pinger = Pinger::new(number);
            let next = pinger.next(now);
            assert!(next > now && next - now <= TimeDelta::milliseconds(4_000));
            assert_eq!(pinger.next(next) - next, TimeDelta::milliseconds(4_000));
            let mut busy = Pinger::new(number);
            busy.set_interval(8);
            let later = busy.next(now);
            assert_eq!(busy.next(later) - later, TimeDelta::milliseconds(8_000));
            moments.insert(next);
        }
        assert_eq!(moments.len(), 20);
    }

    #[test]
    fn a_ping_has_the_json_format_of_the_gateway() {
        let at = Point::from_degrees(37.7749, -122.4194).unwrap();
        let motion = Motion {
            at,
            heading_deg: 271,
            speed_cm_s: 1_234,
        };
        let now = Timestamp::from_timestamp_millis(1_000_123).unwrap();
        let mut pinger = Pinger::new(3);
        for _ in 0..50 {
            let ping: serde_json::Value =
                serde_json::from_slice(&pinger.ping(motion, Status::EnRoute, now)).unwrap();
            let expected = serde_json::json!({
                "type": "ping", "lat": 37.7749, "lon": -122.4194, "recorded_at_ms": 1_000_123, "status": "en_route",
                "heading_deg": 271, "speed_cm_s": 1_234
            });
            assert_eq!(ping, expected);
        }
    }
}
