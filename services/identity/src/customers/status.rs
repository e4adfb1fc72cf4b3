//! The errors about customers and their orders, and their gRPC statuses.

use hexcab_chassis::status::{error, field_error};
use hexcab_pg::{PgError, PgFailure};
use hexcab_proto::convert::FieldError;
use tonic::{Code, Status};

use super::domain::{
    customer::NUMBERS,
    order::OrderRefused,
    orderer::{DESKS_MAX, MEMBERS_MAX},
};
use crate::status::DOMAIN;

#[derive(Debug, thiserror::Error)]
pub enum CustomerFailure {
    /// A rider cannot tell the two causes apart, so that nobody learns which customers exist.
    #[error("there is no such customer, or you are not one of its members")]
    NotFound,
    #[error(
        "this API key does not name this customer; pay in the car, or ask an administrator to add the customer to the key"
    )]
    NotNamedByKey,
    #[error("somebody else has changed the customer; load it again, and repeat your change")]
    Changed,
    #[error("another customer has the number {0}; choose another one, or none for the next")]
    NumberTaken(i32),
    #[error("a customer has the highest number, {}; choose a lower one that is free", NUMBERS.end())]
    NumbersUsedUp,
    #[error(
        "a customer can have {MEMBERS_MAX} members and {DESKS_MAX} desks; remove one that is not used"
    )]
    OrderersLimited,
    #[error("this link does not work; ask the office for a new one")]
    DeskNotFound,
    #[error("there is no voucher with this code, or it has ended; check the code")]
    VoucherNotFound,
    #[error("another voucher has this code; end that one, or choose another code")]
    VoucherCodeTaken,
    /// A field is invalid for the customer that is stored.
    #[error(transparent)]
    Field(#[from] FieldError),
    #[error(transparent)]
    Store(#[from] PgError),
}

impl From<sqlx::Error> for CustomerFailure {
    fn from(error: sqlx::Error) -> Self {
        Self::Store(error.into())
    }
}

impl PgFailure for CustomerFailure {
    fn pg(&self) -> Option<&PgError> {
        if let Self::Store(error) = self {
            Some(error)
        } else {
            None
        }
    }
}

impl From<CustomerFailure> for Status {
    fn from(failure: CustomerFailure) -> Self {
        use CustomerFailure as F;
        let (code, reason) = match &failure {
            F::NotFound | F::NotNamedByKey => (Code::NotFound, "CUSTOMER_NOT_FOUND"),
            F::Changed => (Code::FailedPrecondition, "CUSTOMER_CHANGED"),
            F::NumberTaken(_) => (Code::FailedPrecondition, "CUSTOMER_NUMBER_TAKEN"),
            F::NumbersUsedUp => (Code::FailedPrecondition, "CUSTOMERS_LIMITED"),
            F::OrderersLimited => (Code::FailedPrecondition, "ORDERERS_LIMITED"),
            F::DeskNotFound => (Code::NotFound, "DESK_NOT_FOUND"),
            F::VoucherNotFound => (Code::NotFound, "VOUCHER_NOT_FOUND"),
            F::VoucherCodeTaken => (Code::FailedPrecondition, "VOUCHER_CODE_TAKEN"),
            F::Field(invalid) => return invalid.clone().into(),
            F::Store(error) => return error.status(DOMAIN),
        };
        error(code, reason, DOMAIN, failure.to_string())
    }
}

impl From<OrderRefused> for Status {
    fn from(refused: OrderRefused) -> Self {
        use OrderRefused as R;
        let message = refused.to_string();
        let invalid =
            |reason, field| field_error(Code::InvalidArgument, reason, DOMAIN, field, &*message);
        let reason = match refused {
            R::Blocked => "CUSTOMER_BLOCKED",
            R::OtherCity(_) => "CUSTOMER_IN_OTHER_CITY",
            R::OutsideHours(_) => "ORDER_OUTSIDE_HOURS",
            R::OutsideAreas(_) => "ORDER_OUTSIDE_AREAS",
            R::OverLimit => "ORDER_OVER_LIMIT",
            R::ForOthers => "ORDER_FOR_OTHERS_NOT_ALLOWED",
            R::VoucherNotYetValid(_) | R::VoucherExpired(_) => "VOUCHER_NOT_VALID",
            R::CostCentreMissing | R::CostCentreNotAllowed | R::CostCentreRemoved => {
                return invalid("COST_CENTRE_INVALID", "billing.cost_centre");
            }
            R::FieldUnknown(_) | R::FieldMissing(_) | R::FieldForm { .. } => {
                return invalid("BILLING_FIELD_INVALID", "billing.fields");
            }
        };
        error(Code::FailedPrecondition, reason, DOMAIN, message)
    }
}
