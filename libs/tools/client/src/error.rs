//! Why a call failed, and whether repeating it may help.

use std::{error::Error, time::Duration};

/// Parts of reason codes that mean a temporary problem. The same request may be sent again.
const TEMPORARY_REASONS: [&str; 14] = [
    "UNAVAILABLE",
    "ABORTED",
    "OVERLOAD",
    "EXHAUSTED",
    "DEADLINE",
    "TIMEOUT",
    "TIMED_OUT",
    "IN_FLIGHT",
    "INTERNAL",
    "RATE_LIMIT",
    "TOO_MANY",
    "SHUTTING_DOWN",
    "TRIP_CHANGED",
    "CONTENDED",
];

/// Whether the refusal of a command in a session is temporary.
pub fn is_temporary(reason: &str) -> bool {
    reason.is_empty() || TEMPORARY_REASONS.iter().any(|part| reason.contains(part))
}

#[derive(Debug, thiserror::Error)]
#[error("{}", self.reason())]
pub enum CallError {
    /// There was no response from the gateway.
    Network {
        reason: &'static str,
        source: Option<Box<dyn Error + Send + Sync>>,
    },
    /// The token is missing, invalid or expired.
    Unauthorized,
    /// The request was refused for a temporary reason.
    Temporary(String),
    /// The platform has too much work, and says when to try again.
    Busy { reason: String, wait: Duration },
    /// The request was refused permanently.
    Refused(String),
}

impl CallError {
    pub const NO_ANSWER: Self = Self::Network {
        reason: "NO_ANSWER",
        source: None,
    };
    /// The connection has ended.
    pub const CUT: Self = Self::Network {
        reason: "CUT",
        source: None,
    };

    pub(crate) fn from_response(status: u16, reason: &str) -> Self {
        let reason = if reason.is_empty() {
            format!("HTTP_{status}")
        } else {
            reason.to_owned()
        };
        match status {
            401 => Self::Unauthorized,
            // A timeout, too many requests or a server error, whatever the reason.
            408 | 425 | 429 | 500..=599 => Self::Temporary(reason),
            _ if is_temporary(&reason) => Self::Temporary(reason),
            _ => Self::Refused(reason),
        }
    }

    /// Whether a busy platform has refused the call before it did anything for it.
    pub fn is_overload(&self) -> bool {
        self.reason() == "OVERLOADED"
    }

    /// The reason under which a report counts the error.
    pub fn reason(&self) -> &str {
        match self {
            Self::Network { reason, .. } => reason,
            Self::Temporary(reason) | Self::Busy { reason, .. } | Self::Refused(reason) => reason,
            Self::Unauthorized => "TOKEN",
        }
    }
}

impl From<reqwest::Error> for CallError {
    fn from(error: reqwest::Error) -> Self {
        let reason = if error.is_connect() {
            "CONNECT"
        } else if error.is_timeout() {
            "NO_ANSWER"
        } else {
            "CUT"
        };
        Self::Network {
            reason,
            source: Some(error.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn temporary_errors_are_distinguished_from_refusals() {
        for (status, reason) in [
            (503, "TRIP_UNAVAILABLE"),
            (409, "REQUEST_IN_FLIGHT"),
            (500, ""),
            (429, "OVERLOADED"),
        ] {
            assert!(
                matches!(
                    CallError::from_response(status, reason),
                    CallError::Temporary(_)
                ),
                "{status} {reason}"
            );
        }
        for (status, reason) in [
            (409, "QUOTE_EXPIRED"),
            (422, "OUTSIDE_AREA"),
            (404, ""),
            (403, "NOT_YOUR_TRIP"),
        ] {
            assert!(
                matches!(
                    CallError::from_response(status, reason),
                    CallError::Refused(_)
                ),
                "{status} {reason}"
            );
        }
        let expired = CallError::from_response(401, "TOKEN_EXPIRED");
        assert!(matches!(expired, CallError::Unauthorized));
        assert!(!is_temporary("OFFER_EXPIRED"));
        assert!(is_temporary("UNAVAILABLE"));
    }
}
