//! Every reason to refuse a request, and the gRPC status for each.

use hexcab_chassis::status::error;
use hexcab_proto::convert::FieldError;
use hexcab_types::DriverId;
use tonic::{Code, Status};

/// The error domain of this service's reasons.
pub const DOMAIN: &str = "location.hexcab";

/// Why a whole request is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    #[error(transparent)]
    Field(#[from] FieldError),
    /// This process does not serve the city.
    #[error("{0}")]
    CityUnknown(FieldError),
    /// The city does not offer the product.
    #[error("{0}")]
    ProductUnknown(FieldError),
    /// The request has more items than one call may carry.
    #[error("{field} has {given} items, but one request may have at most {max}")]
    BatchTooLarge {
        field: &'static str,
        given: usize,
        max: usize,
    },
    /// The driver has sent no ping recently, or the driver is unknown.
    #[error("{} has sent no position in the last 180 s; try again when their app is online", .0.name())]
    DriverNotSeen(DriverId),
    #[error("cannot erase the tracks: {0}; retry when the store of positions is available")]
    TracksUnavailable(String),
}

impl Refusal {
    /// The same refusal for a request inside a batch: `path` is put before the name of the field.
    pub fn within(mut self, path: &str) -> Self {
        match &mut self {
            Self::Field(field) | Self::CityUnknown(field) | Self::ProductUnknown(field) => {
                field.field.insert_str(0, path);
            }
            Self::BatchTooLarge { .. } | Self::DriverNotSeen(_) | Self::TracksUnavailable(_) => {}
        }
        self
    }
}

impl From<Refusal> for Status {
    fn from(refusal: Refusal) -> Self {
        let message = refusal.to_string();
        let (code, reason) = match refusal {
            Refusal::Field(field) => return field.into(),
            Refusal::CityUnknown(..) => (Code::NotFound, "CITY_UNKNOWN"),
            Refusal::ProductUnknown(_) => (Code::InvalidArgument, "PRODUCT_UNKNOWN"),
            Refusal::BatchTooLarge { .. } => (Code::InvalidArgument, "BATCH_TOO_LARGE"),
            Refusal::DriverNotSeen(_) => (Code::NotFound, "DRIVER_NOT_SEEN"),
            Refusal::TracksUnavailable(_) => (Code::Unavailable, "TRACKS_UNAVAILABLE"),
        };
        error(code, reason, DOMAIN, message)
    }
}
