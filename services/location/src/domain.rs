//! The rules for drivers' positions. Pure: no protobuf, no Kafka and no clock; the caller passes
//! the time.
//!
//! - [`ping`]: checks a ping and turns it into a [`Position`]
//! - [`features`]: what drivers offer, as numbers
//! - [`position`]: where a driver was at one moment
//! - [`index`]: the newest position of every driver; [`index::search`] finds the nearest drivers
//! - [`track`]: the positions of a driver's current trip
//! - [`watch`]: reports which drivers enter, move in and leave some cells

pub mod features;
pub mod index;
pub mod ping;
pub mod position;
pub mod track;
pub mod watch;

pub use features::{FeatureReader, FeaturesNumber, KnownFeatures, SuitableSets};
pub use index::{
    CityNumber, FleetIndex, UpdateOutcome,
    ingest::{BatchOutcome, PositionBatch},
    search::{NearbyDriver, Query},
};
pub use ping::{Ping, Rejection};
pub use position::{Position, ProductNumber, Status, StatusSet};
pub use track::{Leg, Track};
pub use watch::Watch;

/// Seconds of the city's clock after which a driver who sends no pings is removed from the index.
pub const FORGET_AFTER_S: i64 = 180;

/// How far in the future a position may be dated, in milliseconds. A later time is set back to this
/// limit.
pub const FUTURE_MAX_MS: i64 = 1_000;

/// Positions with a worse accuracy than this are marked as inaccurate. Metres.
pub const ACCURATE_M: u32 = 50;

/// With a worse accuracy than this, a position does not say in which district the car is. Metres.
pub const DOUBTFUL_M: u32 = 500;

/// Minimum speed of a moving driver, in centimetres per second. Phones report small speeds even
/// when they lie still, and the heading means something only when the driver moves.
pub const MOVING_CM_S: u32 = 100;

/// The H3 resolution of the cell that is known for each driver.
pub const DRIVER_CELL_RESOLUTION: u8 = 9;

/// The H3 resolution in which available drivers are counted for pricing.
pub const COUNT_RESOLUTION: u8 = 8;
