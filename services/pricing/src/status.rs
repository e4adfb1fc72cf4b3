//! Converts the errors of pricing to gRPC statuses.

use hexcab_chassis::status::{error, internal};
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt as _};

use crate::{
    domain::quote::{Refusal, RouteEnd},
    quote_service::QuoteError,
};

/// The `domain` of the error reasons of this service.
pub const DOMAIN: &str = "pricing.hexcab";

impl From<QuoteError> for Status {
    fn from(failure: QuoteError) -> Self {
        match failure {
            QuoteError::Refused(refusal) => refused(&refusal),
            QuoteError::Store(error) => error.status(DOMAIN),
            QuoteError::Fare(_) | QuoteError::Token(_) => {
                tracing::error!(
                    error = format!("{:#}", anyhow::Error::new(failure)),
                    "the quote could not be created"
                );
                internal(DOMAIN)
            }
        }
    }
}

/// Converts a refusal to a gRPC status.
pub fn refused(refusal: &Refusal) -> Status {
    let (code, reason) = match refusal {
        Refusal::CityUnknown(_) => (Code::NotFound, "CITY_UNKNOWN"),
        Refusal::ProductUnknown(..) => (Code::InvalidArgument, "PRODUCT_UNKNOWN"),
        Refusal::NeedUnknown(_) => (Code::InvalidArgument, "NEED_UNKNOWN"),
        Refusal::TooManyPassengers(..) => (Code::InvalidArgument, "TOO_MANY_PASSENGERS"),
        Refusal::OutOfServiceArea(end, _) => {
            return out_of_area("OUT_OF_SERVICE_AREA", *end, refusal);
        }
        Refusal::OutOfPickupArea(_) => {
            return out_of_area("OUT_OF_PICKUP_AREA", RouteEnd::Pickup, refusal);
        }
        Refusal::SetupIncomplete(..) => (Code::FailedPrecondition, "SETUP_INCOMPLETE"),
        Refusal::NoRoute => (Code::FailedPrecondition, "NO_ROUTE"),
        Refusal::PickupTimePassed => (Code::FailedPrecondition, "PICKUP_TIME_PASSED"),
        Refusal::ScheduleTooFar => (Code::FailedPrecondition, "SCHEDULE_TOO_FAR"),
        Refusal::RequestIdReused(_) => (Code::InvalidArgument, "REQUEST_ID_REUSED"),
        Refusal::QuoteUnknown(_) => (Code::NotFound, "QUOTE_UNKNOWN"),
    };
    error(code, reason, DOMAIN, refusal.to_string())
}

/// The status names the field of the invalid location, so that an app can point at it.
fn out_of_area(reason: &str, end: RouteEnd, refusal: &Refusal) -> Status {
    let metadata = [("field".to_owned(), end.field().to_owned())];
    let mut details = ErrorDetails::with_error_info(reason, DOMAIN, metadata);
    details.add_bad_request_violation(end.field(), refusal.to_string());
    Status::with_error_details(Code::FailedPrecondition, refusal.to_string(), details)
}
