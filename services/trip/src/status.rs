//! Converts errors to `tonic::Status` with a reason code.

use std::time::Duration;

use hexcab_chassis::status;
use tonic::{Code, Status};

use crate::{domain::RefusalKind, store::ExecuteError};

/// The `domain` of this service's errors in `ErrorInfo`.
pub const DOMAIN: &str = "trip.hexcab";
/// The delay in `RetryInfo` of a command that came too early. The trip has the exact time.
const RETRY_EARLY_AFTER: Duration = Duration::from_secs(5);

/// It is not stored under the request id, so the same request can succeed later.
pub(crate) fn no_car_in_time(retry_after: Duration) -> Status {
    let minutes = retry_after.as_secs().div_ceil(60).max(1);
    let message = format!(
        "all cars are busy, and more riders wait than cars become free; order again in {minutes} min, or book for later"
    );
    let status = status::error(Code::FailedPrecondition, "NO_CAR_IN_TIME", DOMAIN, message);
    status::with_retry(&status, retry_after)
}

impl From<ExecuteError> for Status {
    fn from(error: ExecuteError) -> Self {
        let message = error.to_string();
        match error {
            ExecuteError::Refused(refusal) => {
                let code = match refusal.kind() {
                    RefusalKind::Malformed => Code::InvalidArgument,
                    RefusalKind::NotYours => Code::PermissionDenied,
                    RefusalKind::State | RefusalKind::Early => Code::FailedPrecondition,
                    RefusalKind::Stale => Code::Aborted,
                };
                let status = status::error(code, refusal.reason(), DOMAIN, message);
                if refusal.kind() == RefusalKind::Early {
                    status::with_retry(&status, RETRY_EARLY_AFTER)
                } else {
                    status
                }
            }
            ExecuteError::NoSuchTrip => {
                status::error(Code::NotFound, "TRIP_NOT_FOUND", DOMAIN, message)
            }
            ExecuteError::VersionConflict => {
                status::error(Code::Aborted, "TRIP_CHANGED", DOMAIN, message)
            }
            ExecuteError::Unreadable(what) => {
                tracing::error!(what, "cannot decode stored data");
                status::internal(DOMAIN)
            }
            ExecuteError::Pg(error) => error.status(DOMAIN),
        }
    }
}
