//! The errors with which gRPC streams end.

use http::StatusCode;

use super::registry::CloseReason;
use crate::api::problem::Problem;

impl CloseReason {
    /// `None` when the app closed the session.
    pub(crate) fn problem(self) -> Option<Problem> {
        let problem = |status, detail: &str| Some(Problem::new(status, self.as_str(), detail));
        match self {
            Self::Left => None,
            Self::SlowClient => problem(
                StatusCode::TOO_MANY_REQUESTS,
                "the app did not read its messages fast enough; open another stream",
            ),
            Self::Idle => problem(
                StatusCode::SERVICE_UNAVAILABLE,
                "the app sent nothing for too long; open another stream",
            ),
            Self::Replaced => problem(
                StatusCode::TOO_MANY_REQUESTS,
                "the driver opened too many sessions, and the oldest one was closed",
            ),
            Self::TokenExpired => problem(
                StatusCode::UNAUTHORIZED,
                "the token has expired or was withdrawn; open another stream with a new token",
            ),
            Self::MessageTooLong => problem(
                StatusCode::BAD_REQUEST,
                "a message was longer than the limit, session.message_max_bytes",
            ),
            Self::MessageBroken => problem(StatusCode::BAD_REQUEST, "a message could not be read"),
            Self::ShuttingDown => problem(
                StatusCode::SERVICE_UNAVAILABLE,
                "the gateway is shutting down; open another stream",
            ),
        }
    }
}
