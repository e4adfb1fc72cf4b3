//! Errors that many routes declare.

use http::StatusCode;

/// The error of a gateway without the service identity.
pub const NOT_CONFIGURED: &[(StatusCode, &str)] = &[NO_IDENTITY];

pub const NO_IDENTITY: (StatusCode, &str) = (StatusCode::NOT_FOUND, "SIGN_IN_NOT_CONFIGURED");

/// The error of a gateway without the notification service.
pub const NO_NOTIFICATION: &[(StatusCode, &str)] =
    &[(StatusCode::NOT_FOUND, "MESSAGES_NOT_CONFIGURED")];

pub const FLEET_NOT_FOUND: &[(StatusCode, &str)] = &[(StatusCode::NOT_FOUND, "FLEET_NOT_FOUND")];
