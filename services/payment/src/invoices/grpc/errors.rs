//! Converts the errors of invoices to gRPC statuses.

use hexcab_chassis::status;
use tonic::{Code, Status};

use crate::{
    invoices::{directory::DirectoryError, domain::InvoiceRefusal, store::InvoiceError},
    wire::status::DOMAIN,
};

impl From<InvoiceRefusal> for Status {
    fn from(refusal: InvoiceRefusal) -> Self {
        let is_missing = matches!(
            refusal,
            InvoiceRefusal::InvoiceNotFound | InvoiceRefusal::BankEntryNotFound
        );
        let code = if is_missing {
            Code::NotFound
        } else {
            Code::FailedPrecondition
        };
        status::error(code, refusal.as_str(), DOMAIN, refusal.message())
    }
}

impl From<InvoiceError> for Status {
    fn from(error: InvoiceError) -> Self {
        match error {
            InvoiceError::Refused(refusal) => refusal.into(),
            InvoiceError::Store(error) => error.into(),
        }
    }
}

impl From<DirectoryError> for Status {
    fn from(error: DirectoryError) -> Self {
        let message = error.to_string();
        let (code, reason) = match error {
            DirectoryError::NoIdentity | DirectoryError::UnknownCity(_) => {
                (Code::FailedPrecondition, "INVOICES_NOT_CONFIGURED")
            }
            DirectoryError::CompanyIncomplete(_) => {
                (Code::FailedPrecondition, "COMPANY_INCOMPLETE")
            }
            DirectoryError::UnknownCustomer => (Code::NotFound, "CUSTOMER_NOT_FOUND"),
            DirectoryError::Identity(cause) => {
                tracing::warn!(error = %cause, "{message}");
                return status::unavailable(DOMAIN, "the customer cannot be read now; retry");
            }
        };
        status::error(code, reason, DOMAIN, message)
    }
}
