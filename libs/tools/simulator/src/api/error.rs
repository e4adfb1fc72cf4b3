//! Why a call failed, and whether repeating it may help.

use std::{fmt, time::Duration};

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
/// Whether an HTTP status means a temporary problem, whatever the reason: a timeout, too many
/// requests or a server error.
const fn is_temporary_status(status: u16) -> bool {
    matches!(status, 408 | 425 | 429 | 500..=599)
}

/// Whether a refusal is temporary. `status` is `None` for a result on a WebSocket.
pub fn is_temporary(status: Option<u16>, reason: &str) -> bool {
    status.is_some_and(is_temporary_status)
        || reason.is_empty()
        || TEMPORARY_REASONS
            .iter()
            .any(|passing| reason.contains(passing))
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CallError {
    /// There was no response from the gateway.
    Network(String),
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
    pub fn from_response(status: u16, reason: String) -> Self {
        if status == 401 {
            Self::Unauthorized
        } else if is_temporary(
            Some(status),
            if reason.is_empty() { "NONE" } else { &reason },
        ) {
            Self::Temporary(if reason.is_empty() {
                format!("HTTP_{status}")
            } else {
                reason
            })
        } else {
            Self::Refused(if reason.is_empty() {
                format!("HTTP_{status}")
            } else {
                reason
            })
        }
    }

    /// Whether a busy platform has refused the call before it did anything for it.
    pub fn is_overload(&self) -> bool {
        self.reason() == "OVERLOADED"
    }

    /// The reason under which the report counts the error.
    pub fn reason(&self) -> &str {
        match self {
            Self::Network(reason)
            | Self::Temporary(reason)
            | Self::Busy { reason, .. }
            | Self::Refused(reason) => reason,
            Self::Unauthorized => "TOKEN",
        }
    }
}

impl fmt::Display for CallError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.reason())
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
                    CallError::from_response(status, reason.to_owned()),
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
                    CallError::from_response(status, reason.to_owned()),
                    CallError::Refused(_)
                ),
                "{status} {reason}"
            );
        }
        assert_eq!(
            CallError::from_response(401, "TOKEN_EXPIRED".to_owned()),
            CallError::Unauthorized
        );
        assert!(!is_temporary(None, "OFFER_EXPIRED"));
        assert!(is_temporary(None, "UNAVAILABLE"));
    }
}
