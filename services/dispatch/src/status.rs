//! The errors of dispatch's API with their gRPC status.

use hexcab_chassis::status::error;
use hexcab_market::suggestion::SuggestionOutcome;
use hexcab_proto::convert::FieldError;
use tonic::{Code, Status};

pub const DOMAIN: &str = "dispatch.hexcab";

/// Why a request is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// A field is missing or invalid.
    #[error(transparent)]
    Field(#[from] FieldError),
    /// The decision is not in the log.
    #[error("no decision about {0} is stored; only the latest ones are")]
    DecisionNotKept(String),
    /// There is no stored suggestion with this name or for this driver.
    #[error("no suggestion for {0} is stored; only the latest ones are")]
    SuggestionNotKept(String),
    #[error("the suggestion was made to another driver; answer your own")]
    NotYourSuggestion,
    #[error("the suggestion has ended ({}); wait for the next one", .0.as_str())]
    SuggestionOver(SuggestionOutcome),
    #[error("this request_id was used for a different reply; use a new one")]
    RequestIdReused,
    /// The city is not in the settings.
    #[error("city {0:?} is unknown; it must be listed in the setting `cities` of dispatch")]
    CityUnknown(String),
    /// Another process owns the city, or none does yet.
    #[error("this process does not own city {0:?} now; try again")]
    CityNotOwned(String),
}

impl Refusal {
    /// Whether another replica may have the requested data.
    pub fn may_be_elsewhere(&self) -> bool {
        matches!(
            self,
            Self::DecisionNotKept(_) | Self::SuggestionNotKept(_) | Self::CityNotOwned(_)
        )
    }

    /// Whether this reason code comes from a replica that has the requested data.
    pub fn is_from_data_owner(reason: &str) -> bool {
        [
            "NOT_YOUR_SUGGESTION",
            "SUGGESTION_OVER",
            "REQUEST_ID_REUSED",
        ]
        .contains(&reason)
    }
}

impl From<Refusal> for Status {
    fn from(refusal: Refusal) -> Self {
        let message = refusal.to_string();
        let (code, reason) = match refusal {
            Refusal::Field(field) => return field.into(),
            Refusal::DecisionNotKept(_) => (Code::NotFound, "DECISION_NOT_KEPT"),
            Refusal::SuggestionNotKept(_) => (Code::NotFound, "SUGGESTION_NOT_KEPT"),
            Refusal::NotYourSuggestion => (Code::PermissionDenied, "NOT_YOUR_SUGGESTION"),
            Refusal::SuggestionOver(_) => (Code::FailedPrecondition, "SUGGESTION_OVER"),
            Refusal::RequestIdReused => (Code::InvalidArgument, "REQUEST_ID_REUSED"),
            Refusal::CityUnknown(_) => (Code::NotFound, "CITY_UNKNOWN"),
            Refusal::CityNotOwned(_) => (Code::FailedPrecondition, "CITY_NOT_OWNED"),
        };
        error(code, reason, DOMAIN, message)
    }
}
