//! Checks a ping and turns it into a [`Position`]. Each ping is refused for its own reason, so that
//! one invalid ping does not affect the others in its batch.
//!
//! A checked position has valid coordinates, a status, and a product that the city offers. Late
//! pings, duplicates and wrong clocks are handled by the index, which knows the driver's earlier
//! positions.

use hexcab_track::Quality;
use hexcab_types::{DriverId, Point, ProductId};
use uuid::Uuid;

use super::{ACCURATE_M, DOUBTFUL_M, FeaturesNumber, MOVING_CM_S, Position, ProductNumber, Status};

/// The product of a driver whose ping names none.
pub const DEFAULT_PRODUCT: &str = "standard";

/// The value that phones send when they do not know their heading or speed: -1 as an unsigned
/// 32-bit number.
pub const UNKNOWN: u32 = u32::MAX;

/// Coordinates that are both this close to 0 mean that the phone had no GPS fix. In units of 1e-7
/// degrees; 11 m.
const MISSING_FIX_E7: u32 = 1_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DriverReference<'a> {
    Name(&'a str),
    /// The 16 bytes of the driver's UUID.
    Id(&'a [u8]),
    /// The ping has both, which is refused.
    Ambiguous,
}

impl DriverReference<'_> {
    fn driver(self) -> Result<DriverId, Rejection> {
        match self {
            Self::Name(name) => DriverId::from_name(name)
                .map_err(|error| Rejection::DriverInvalid(error.to_string())),
            Self::Id(bytes) => Uuid::from_slice(bytes)
                .ok()
                .filter(|id| !id.is_nil())
                .map(DriverId::from)
                .ok_or_else(|| {
                    Rejection::DriverInvalid(format!(
                        "driver_id has {} bytes, but must be the 16 bytes of a UUID other than nil",
                        bytes.len()
                    ))
                }),
            Self::Ambiguous => Err(Rejection::DriverInvalid(
                "driver and driver_id are both set; set only one of them".to_owned(),
            )),
        }
    }
}

/// A ping as it was received, before any check.
#[derive(Debug, Clone, Copy)]
pub struct Ping<'a> {
    pub driver: DriverReference<'a>,
    /// Latitude in 1e-7 degrees.
    pub lat_e7: i32,
    /// Longitude in 1e-7 degrees.
    pub lon_e7: i32,
    /// When the position was recorded: milliseconds since 1970 by the city's clock; 0 when missing.
    pub recorded_ms: i64,
    /// The driver's status; `None` when it is missing or unknown.
    pub status: Option<Status>,
    /// The name of a product; empty for [`DEFAULT_PRODUCT`].
    pub product: &'a str,
    /// Degrees clockwise from north, or [`UNKNOWN`].
    pub heading_deg: u32,
    /// Centimetres per second, or [`UNKNOWN`].
    pub speed_cm_s: u32,
    /// The radius within which the phone is likely to be, in metres.
    pub accuracy_m: u32,
    /// The driver's entry in the feature sets of the batch, from 1; 0 for a driver without
    /// features.
    pub feature_set: u32,
    /// Whether the phone has marked the position as faked.
    pub is_mock: bool,
}

#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum Rejection {
    /// The driver is missing or is not a valid name or id.
    #[error("driver: {0}")]
    DriverInvalid(String),
    /// A coordinate is out of range.
    #[error("{0}")]
    PositionOffEarth(String),
    /// Both coordinates are 0, which a phone without a GPS fix sends.
    #[error("lat_e7 and lon_e7 are both 0; send no ping while the phone has no GPS fix")]
    PositionMissing,
    /// The time is missing or lies before 1970.
    #[error("record_time_ms is required, in milliseconds since 1970")]
    RecordTimeMissing,
    #[error("status is missing or unknown; send available, en_route, on_trip or offline")]
    StatusMissing,
    #[error("the city does not offer the product {0:?}; choose one that GET /v1/cities lists")]
    ProductUnknown(String),
    /// The batch has no such feature set.
    #[error("feature_set is {0}, but the batch has fewer feature_sets")]
    FeatureSetMissing(u32),
    /// The driver's app runs on a second phone while the first one is on a trip.
    #[error(
        "the driver is on a trip with another phone, far from this position; go offline on the other phone first"
    )]
    OtherPhone,
    /// The index is full.
    #[error(
        "the location service has reached its maximum number of drivers; serve some cities with another one"
    )]
    FleetFull,
    /// The heading is above 360 degrees.
    #[error("heading_deg is {0}, but must be at most 360")]
    HeadingInvalid(u32),
    #[error(
        "the phone has marked the position as faked; turn off the mock location app in its developer options"
    )]
    Faked,
}

impl Rejection {
    /// The reason code that clients see. It is part of the API.
    pub const fn reason(&self) -> &'static str {
        match self {
            Self::DriverInvalid(_) => "DRIVER_INVALID",
            Self::PositionOffEarth(_) => "POSITION_OFF_EARTH",
            Self::PositionMissing => "POSITION_MISSING",
            Self::RecordTimeMissing => "RECORD_TIME_MISSING",
            Self::StatusMissing => "STATUS_MISSING",
            Self::ProductUnknown(_) => "PRODUCT_UNKNOWN",
            Self::FeatureSetMissing(_) => "FEATURE_SET_MISSING",
            Self::OtherPhone => "OTHER_PHONE",
            Self::FleetFull => "FLEET_FULL",
            Self::HeadingInvalid(_) => "HEADING_INVALID",
            Self::Faked => "POSITION_FAKED",
        }
    }
}

impl Ping<'_> {
    /// Checks the ping against the city's `products` and returns its position. `feature_sets` are
    /// those of the batch.
    ///
    /// # Errors
    /// The first problem that is found.
    pub fn validate(
        &self,
        products: &[ProductId],
        feature_sets: &[FeaturesNumber],
    ) -> Result<Position, Rejection> {
        let driver = self.driver.driver()?;
        if self.lat_e7.unsigned_abs().max(self.lon_e7.unsigned_abs()) < MISSING_FIX_E7 {
            return Err(Rejection::PositionMissing);
        }
        let point = Point::from_e7(self.lat_e7, self.lon_e7)
            .map_err(|error| Rejection::PositionOffEarth(error.to_string()))?;
        if self.recorded_ms <= 0 {
            return Err(Rejection::RecordTimeMissing);
        }
        let status = self.status.ok_or(Rejection::StatusMissing)?;
        let heading_deg = Some(self.heading_deg).filter(|heading_deg| *heading_deg != UNKNOWN);
        if heading_deg.is_some_and(|heading_deg| heading_deg > 360) {
            return Err(Rejection::HeadingInvalid(self.heading_deg));
        }
        let position = Position {
            driver,
            point,
            recorded_ms: self.recorded_ms,
            status,
            product: product_number(self.product, products)?,
            features: self.features(feature_sets)?,
            heading_deg: (heading_deg.unwrap_or_default() % 360) as u16,
            moving: heading_deg.is_some() && (MOVING_CM_S..UNKNOWN).contains(&self.speed_cm_s),
            inaccurate: self.accuracy_m > ACCURATE_M,
        };
        Ok(if self.accuracy_m > DOUBTFUL_M {
            position.doubted()
        } else {
            position
        })
    }

    pub fn quality(&self) -> Quality {
        Quality::new(self.accuracy_m, self.speed_cm_s, self.is_mock)
    }
}

impl Ping<'_> {
    fn features(&self, sets: &[FeaturesNumber]) -> Result<FeaturesNumber, Rejection> {
        let Some(at) = self.feature_set.checked_sub(1) else {
            return Ok(FeaturesNumber::NONE);
        };
        let set = usize::try_from(at).ok().and_then(|at| sets.get(at));
        set.copied()
            .ok_or(Rejection::FeatureSetMissing(self.feature_set))
    }
}

/// The number of the product with this name; an empty name means [`DEFAULT_PRODUCT`].
///
/// # Errors
/// When the city does not offer the product.
pub fn product_number(name: &str, products: &[ProductId]) -> Result<ProductNumber, Rejection> {
    let name = if name.is_empty() {
        DEFAULT_PRODUCT
    } else {
        name
    };
    products
        .iter()
        .position(|product| product.as_str() == name)
        .and_then(|at| u8::try_from(at).ok())
        .map(ProductNumber)
        .ok_or_else(|| Rejection::ProductUnknown(name.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const DRIVER: &str = "drivers/00000000-0000-0000-0000-000000000007";

    fn good() -> Ping<'static> {
        Ping {
            driver: DriverReference::Name(DRIVER),
            lat_e7: 377_749_000,
            lon_e7: -1_224_194_000,
            recorded_ms: 1_199_999_999_500,
            status: Some(Status::Available),
            product: "",
            heading_deg: 90,
            speed_cm_s: 830,
            accuracy_m: 10,
            feature_set: 0,
            is_mock: false,
        }
    }

    fn products() -> Vec<ProductId> {
        ["standard", "xl"]
            .map(|id| ProductId::new(id).unwrap())
            .to_vec()
    }

    #[test]
    fn a_valid_ping_becomes_a_position_with_the_same_values() {
        let position = good().validate(&products(), &[]).unwrap();
        assert_eq!(position.driver.name(), DRIVER);
        assert_eq!(
            (position.point.lat_e7(), position.point.lon_e7()),
            (377_749_000, -1_224_194_000)
        );
        assert_eq!(position.recorded_ms, good().recorded_ms);
        assert_eq!(
            (
                position.product,
                position.heading_deg,
                position.moving,
                position.inaccurate
            ),
            (ProductNumber(0), 90, true, false)
        );
        let id = position.driver.uuid().into_bytes();
        let short = Ping {
            driver: DriverReference::Id(&id),
            ..good()
        };
        assert_eq!(short.validate(&products(), &[]), Ok(position));
        let xl = Ping {
            product: "xl",
            heading_deg: 360,
            speed_cm_s: 99,
            accuracy_m: 51,
            ..good()
        };
        let position = xl.validate(&products(), &[]).unwrap();
        assert_eq!(
            (
                position.product,
                position.heading_deg,
                position.moving,
                position.inaccurate
            ),
            (ProductNumber(1), 0, false, true)
        );
    }

    #[test]
    fn each_invalid_ping_is_refused_with_its_own_reason() {
        for (ping, reason) in [
            (
                Ping {
                    driver: DriverReference::Name(""),
                    ..good()
                },
                "DRIVER_INVALID",
            ),
            (
                Ping {
                    driver: DriverReference::Name("riders/00000000-0000-0000-0000-000000000007"),
                    ..good()
                },
                "DRIVER_INVALID",
            ),
            (
                Ping {
                    driver: DriverReference::Name("drivers/00000000-0000-0000-0000-000000000000"),
                    ..good()
                },
                "DRIVER_INVALID",
            ),
            (
                Ping {
                    driver: DriverReference::Id(&[7; 15]),
                    ..good()
                },
                "DRIVER_INVALID",
            ),
            (
                Ping {
                    driver: DriverReference::Id(&[0; 16]),
                    ..good()
                },
                "DRIVER_INVALID",
            ),
            (
                Ping {
                    driver: DriverReference::Ambiguous,
                    ..good()
                },
                "DRIVER_INVALID",
            ),
            (
                Ping {
                    lat_e7: 900_000_001,
                    ..good()
                },
                "POSITION_OFF_EARTH",
            ),
            (
                Ping {
                    lon_e7: i32::MIN,
                    ..good()
                },
                "POSITION_OFF_EARTH",
            ),
            (
                Ping {
                    lat_e7: 0,
                    lon_e7: 0,
                    ..good()
                },
                "POSITION_MISSING",
            ),
            (
                Ping {
                    lat_e7: -3,
                    lon_e7: 12,
                    ..good()
                },
                "POSITION_MISSING",
            ),
            (
                Ping {
                    recorded_ms: 0,
                    ..good()
                },
                "RECORD_TIME_MISSING",
            ),
            (
                Ping {
                    recorded_ms: -5,
                    ..good()
                },
                "RECORD_TIME_MISSING",
            ),
            (
                Ping {
                    status: None,
                    ..good()
                },
                "STATUS_MISSING",
            ),
            (
                Ping {
                    product: "helicopter",
                    ..good()
                },
                "PRODUCT_UNKNOWN",
            ),
            (
                Ping {
                    heading_deg: 361,
                    ..good()
                },
                "HEADING_INVALID",
            ),
            (
                Ping {
                    feature_set: 1,
                    ..good()
                },
                "FEATURE_SET_MISSING",
            ),
        ] {
            let rejection = ping.validate(&products(), &[]).unwrap_err();
            assert_eq!(rejection.reason(), reason, "{ping:?}: {rejection}");
        }
    }

    #[test]
    fn an_unknown_heading_or_speed_means_not_moving() {
        for (heading_deg, speed_cm_s) in [(UNKNOWN, UNKNOWN), (UNKNOWN, 830), (90, UNKNOWN)] {
            let ping = Ping {
                heading_deg,
                speed_cm_s,
                ..good()
            };
            let position = ping.validate(&products(), &[]).unwrap();
            assert!(
                !position.moving && position.heading_deg < 360,
                "{position:?}"
            );
        }
    }
}
