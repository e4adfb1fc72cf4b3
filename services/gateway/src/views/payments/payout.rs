//! The views of drivers' payout accounts and payments.

use hexcab_proto::payment::v1 as payment;
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::{
    api::text::non_empty,
    views::{MoneyView, instant, resource_id},
};

/// The bank account that a driver is paid to.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct PayoutAccountView {
    /// The name of the account's holder.
    pub holder: String,
    /// The last characters of the IBAN or account number.
    pub number_end: String,
    /// Whether the account has an IBAN.
    pub has_iban: bool,
    /// The country of the account, ISO 3166-1.
    pub country: String,
    /// The holder's name in SEPA payments, which allow only Latin letters without accents.
    pub sepa_holder: Option<String>,
    /// When the account was entered.
    pub changed_at: Option<Timestamp>,
    /// Who entered it: DRIVER or OPERATOR.
    pub changed_by: &'static str,
}

/// Money that a driver paid to the platform.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct DriverPaymentView {
    /// The id of the payment.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The amount.
    pub amount: Option<MoneyView>,
    /// The operator's note.
    pub note: String,
    /// When it was recorded.
    pub created_at: Option<Timestamp>,
}

impl From<payment::PayoutAccount> for PayoutAccountView {
    fn from(account: payment::PayoutAccount) -> Self {
        let by_driver = account.changed_by.starts_with("drivers/");
        Self {
            holder: account.holder,
            number_end: account.number_end,
            has_iban: account.has_iban,
            country: account.country,
            sepa_holder: non_empty(account.sepa_holder),
            changed_at: instant(account.change_time),
            changed_by: if by_driver { "DRIVER" } else { "OPERATOR" },
        }
    }
}

impl From<payment::DriverPayment> for DriverPaymentView {
    fn from(payment: payment::DriverPayment) -> Self {
        Self {
            id: resource_id(&payment.name),
            amount: payment.amount.map(Into::into),
            note: payment.note,
            created_at: instant(payment.create_time),
        }
    }
}
