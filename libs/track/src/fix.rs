//! A position as a phone reported it.

use hexcab_types::Point;

/// Positions with a worse accuracy come from radio masts or Wi-Fi, not from satellites. Metres.
const ACCURACY_MAX_M: u16 = 150;
/// A parked phone reports no such speed, in centimetres per second.
const DRIVING_CM_S: u16 = 300;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fix {
    pub point: Point,
    /// Milliseconds since 1970.
    pub recorded_ms: i64,
    pub quality: Quality,
}

/// What a phone says about a position. The default says nothing.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Quality {
    /// The radius that contains the phone with a probability of 68 %; 0 if unknown.
    pub accuracy_m: u16,
    /// Some apps send 0 for an unknown speed, so the positions must confirm it.
    pub speed_cm_s: Option<u16>,
    /// Whether the operating system says that an app has set the position.
    pub is_faked: bool,
}

impl Quality {
    /// From the values of a ping, in which `u32::MAX` is an unknown speed.
    pub fn new(accuracy_m: u32, speed_cm_s: u32, is_faked: bool) -> Self {
        Self {
            accuracy_m: u16::try_from(accuracy_m).unwrap_or(u16::MAX),
            speed_cm_s: u16::try_from(speed_cm_s).ok(),
            is_faked,
        }
    }

    /// Whether the reported speed is that of a car in motion.
    pub fn is_driving(self) -> bool {
        self.speed_cm_s >= Some(DRIVING_CM_S)
    }

    /// Whether the position says in which street the car is.
    pub const fn is_usable(self) -> bool {
        !self.is_faked && self.accuracy_m <= ACCURACY_MAX_M
    }
}

impl Fix {
    /// A position about which nothing else is known.
    pub fn new(point: Point, recorded_ms: i64) -> Self {
        Self {
            point,
            recorded_ms,
            quality: Quality::default(),
        }
    }

    pub(crate) fn seconds_since(&self, earlier: &Self) -> f64 {
        (self.recorded_ms - earlier.recorded_ms) as f64 / 1_000.0
    }
}
