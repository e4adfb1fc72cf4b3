//! Where a driver was at one moment. The type is small because the index keeps one for every
//! driver. Of the speed it keeps only whether the driver moved, and of the accuracy only whether it
//! was good enough.

use hexcab_types::{DriverId, Point, Timestamp};

use super::FeaturesNumber;

/// What the driver's app reports that the driver is doing. This is a hint: the trip service decides
/// who is available.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Status {
    Available,
    EnRoute,
    OnTrip,
    Offline,
}

impl Status {
    /// All statuses, in the order of their numbers.
    pub const ALL: [Self; 4] = [Self::Available, Self::EnRoute, Self::OnTrip, Self::Offline];

    /// The number of the status, from 0 to 3.
    pub const fn bits(self) -> u8 {
        match self {
            Self::Available => 0,
            Self::EnRoute => 1,
            Self::OnTrip => 2,
            Self::Offline => 3,
        }
    }

    /// The status with this number. Only the lowest two bits are used.
    pub const fn from_bits(bits: u8) -> Self {
        Self::ALL[(bits & 3) as usize]
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct StatusSet(u8);

impl StatusSet {
    pub const fn contains(self, bits: u8) -> bool {
        self.0 & (1 << bits) != 0
    }
}

impl FromIterator<Status> for StatusSet {
    fn from_iter<I: IntoIterator<Item = Status>>(statuses: I) -> Self {
        let mut all = Self::default();
        for status in statuses {
            all.0 |= 1 << status.bits();
        }
        all
    }
}

/// The index of a product in the city's list of products.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProductNumber(pub u8);

/// Where a driver was at one moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position {
    pub driver: DriverId,
    pub point: Point,
    /// When the phone recorded the position: milliseconds since 1970 by the city's clock.
    pub recorded_ms: i64,
    /// What the driver was doing.
    pub status: Status,
    pub product: ProductNumber,
    pub features: FeaturesNumber,
    /// The direction of travel: degrees clockwise from north, from 0 to 359. Meaningful only when
    /// `moving` is set. A [doubtful](Self::doubted) position has 360.
    pub heading_deg: u16,
    /// Whether the driver's speed was at least [`super::MOVING_CM_S`].
    pub moving: bool,
    /// Whether the accuracy was worse than [`super::ACCURATE_M`].
    pub inaccurate: bool,
}

/// The heading of a doubtful position, whose direction means nothing. Both layouts of the store keep
/// it without another column.
pub const DOUBTFUL_HEADING_DEG: u16 = 360;

impl Position {
    /// Marks the position as one at which the car may well not be.
    #[must_use]
    pub const fn doubted(self) -> Self {
        Self {
            heading_deg: DOUBTFUL_HEADING_DEG,
            moving: false,
            inaccurate: true,
            ..self
        }
    }

    pub const fn is_doubtful(&self) -> bool {
        self.heading_deg == DOUBTFUL_HEADING_DEG
    }

    /// The heading for clients, from 0 to 359.
    pub fn shown_heading_deg(&self) -> u32 {
        u32::from(self.heading_deg % 360)
    }

    /// The age in milliseconds; never negative.
    pub fn age_ms(&self, now: Timestamp) -> i64 {
        now.timestamp_millis()
            .saturating_sub(self.recorded_ms)
            .max(0)
    }
}
