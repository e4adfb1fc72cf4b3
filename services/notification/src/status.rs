//! The errors of notification, and their gRPC statuses.

use std::time::Duration;

use hexcab_chassis::status::{error, field_error, with_retry};
use hexcab_pg::PgError;
use tonic::{Code, Status};

use crate::{
    channels::outgoing::UrlInvalid,
    domain::conversation::{CALLS_MAX, LINES_MAX},
    store::webhooks::WEBHOOKS_MAX,
};

/// The `domain` of the error reasons of this service.
const DOMAIN: &str = "notification.hexcab";

/// Why a request failed.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// The user has no message with this number.
    #[error("the user has no message with this seq")]
    SeqUnknown,
    #[error("the URL {0}")]
    UrlInvalid(UrlInvalid),
    /// There is no event with this name.
    #[error("there is no event {0:?}")]
    EventUnknown(String),
    #[error("there are already {WEBHOOKS_MAX} webhooks; end one that is not needed")]
    TooManyWebhooks,
    /// There is no webhook with this id.
    #[error("the webhook does not exist")]
    WebhookNotFound,
    /// There is no delivery with this id.
    #[error("the delivery does not exist")]
    DeliveryNotFound,
    #[error("the webhook has ended; create another one")]
    WebhookEnded,
    #[error("the address of the device {0}")]
    AddressInvalid(String),
    #[error("this city does not use the push service of the device")]
    PushNotConfigured,
    #[error("there are no texts in this language; choose one of {0}")]
    LanguageUnknown(String),
    /// The time zone is not in the IANA database.
    #[error("the time zone is unknown; it must have a name such as Europe/Berlin")]
    TimeZoneUnknown,
    #[error("quiet hours must be between two different times, such as 22:00 and 07:00")]
    QuietHoursInvalid,
    /// The text is no e-mail address.
    #[error("the e-mail address must be of the form ana@example.com")]
    EmailInvalid,
    /// There is no server for e-mail.
    #[error("this city sends no e-mail")]
    EmailNotConfigured,
    /// Too many codes were sent to an address, or for a user.
    #[error("too many codes were sent to confirm an e-mail address; retry later")]
    EmailCodesLimited {
        /// When the next code is possible.
        retry_after: Duration,
    },
    /// The server for e-mail did not take the message with the code.
    #[error("the code could not be sent to this address; check it, or retry later")]
    EmailNotSent,
    #[error(
        "the code is wrong or not valid any more; remove the address and enter it again for another one"
    )]
    EmailCodeWrong,
    /// There is no alert with this id.
    #[error("the alert does not exist")]
    AlertNotFound,
    #[error("the alert is closed")]
    AlertClosed,
    /// There is no such trip, or it is somebody else's.
    #[error("the trip does not exist")]
    TripNotFound,
    #[error(
        "rider and driver can reach each other from the acceptance until 30 minutes after the end of the trip"
    )]
    ConversationClosed,
    #[error("each side can write at most {LINES_MAX} lines about a trip")]
    ConversationFull,
    /// The city allows no calls, a side has no number, or the provider refuses a number.
    #[error("the other side cannot be called; write a line")]
    CallNotPossible,
    #[error("each side can call at most {CALLS_MAX} times about a trip; write a line")]
    TooManyCalls,
    #[error("the call could not be connected; retry later")]
    CallFailed,
    /// The database is not available or refused a statement.
    #[error(transparent)]
    Store(#[from] PgError),
}

impl From<Failure> for Status {
    fn from(failure: Failure) -> Self {
        let text = failure.to_string();
        let field =
            |reason, field| field_error(Code::InvalidArgument, reason, DOMAIN, field, text.clone());
        let other = |code, reason| error(code, reason, DOMAIN, text.clone());
        match &failure {
            Failure::SeqUnknown => field("SEQ_UNKNOWN", "seq"),
            Failure::UrlInvalid(_) => field("URL_INVALID", "url"),
            Failure::EventUnknown(_) => field("EVENT_UNKNOWN", "events"),
            Failure::TooManyWebhooks => other(Code::ResourceExhausted, "TOO_MANY_WEBHOOKS"),
            Failure::WebhookNotFound => other(Code::NotFound, "WEBHOOK_NOT_FOUND"),
            Failure::DeliveryNotFound => other(Code::NotFound, "DELIVERY_NOT_FOUND"),
            Failure::WebhookEnded => other(Code::FailedPrecondition, "WEBHOOK_ENDED"),
            Failure::AddressInvalid(_) => field("ADDRESS_INVALID", "address"),
            Failure::PushNotConfigured => other(Code::FailedPrecondition, "PUSH_NOT_CONFIGURED"),
            Failure::LanguageUnknown(_) => field("LANGUAGE_UNKNOWN", "language"),
            Failure::TimeZoneUnknown => field("TIME_ZONE_UNKNOWN", "quiet_hours.time_zone"),
            Failure::QuietHoursInvalid => field("QUIET_HOURS_INVALID", "quiet_hours"),
            Failure::EmailInvalid => field("EMAIL_INVALID", "email"),
            Failure::EmailNotConfigured => other(Code::FailedPrecondition, "EMAIL_NOT_CONFIGURED"),
            Failure::EmailCodesLimited { retry_after } => with_retry(
                &other(Code::ResourceExhausted, "EMAIL_CODES_LIMITED"),
                *retry_after,
            ),
            Failure::EmailNotSent => other(Code::Unavailable, "EMAIL_NOT_SENT"),
            Failure::EmailCodeWrong => field("EMAIL_CODE_WRONG", "code"),
            Failure::AlertNotFound => other(Code::NotFound, "ALERT_NOT_FOUND"),
            Failure::AlertClosed => other(Code::FailedPrecondition, "ALERT_CLOSED"),
            Failure::TripNotFound => other(Code::NotFound, "TRIP_NOT_FOUND"),
            Failure::ConversationClosed => other(Code::FailedPrecondition, "CONVERSATION_CLOSED"),
            Failure::ConversationFull => other(Code::FailedPrecondition, "CONVERSATION_FULL"),
            Failure::CallNotPossible => other(Code::FailedPrecondition, "CALL_NOT_POSSIBLE"),
            Failure::TooManyCalls => other(Code::FailedPrecondition, "TOO_MANY_CALLS"),
            Failure::CallFailed => other(Code::Unavailable, "CALL_FAILED"),
            Failure::Store(error) => error.status(DOMAIN),
        }
    }
}
