//! The routes for the bank accounts of drivers, and for money that drivers pay to the platform. The
//! rules are in the payment service.

use std::time::Duration;

use axum::{Json, extract::State};
use hexcab_proto::{
    identity::v1::GetContactRequest,
    payment::v1::{GetPayoutAccountRequest, RecordDriverPaymentRequest, SetPayoutAccountRequest},
};
use hexcab_types::{DriverId, RequestId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{
    api::{
        problem::Problem,
        text::{FreeText, Label},
    },
    call,
    callers::access::{Access, Scope},
    gateway::Gateway,
    rest::{
        Shared,
        input::{Body, Driver, DriverInPath, IdempotencyKey, Operator, RequiredKey},
        output::Created,
        route::{Route, get, post, put},
        signed_in::machine_now,
    },
    views::{
        instant,
        money::AmountParam,
        payments::payout::{DriverPaymentView, PayoutAccountView},
    },
};

/// How long after a partner fleet has changed a driver's phone number only the house can change the
/// bank account. The driver gets a text message at the earlier number, and has this time to object.
const DOUBTED_FOR: Duration = Duration::from_secs(14 * 24 * 3_600);

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::PaymentsRead);
    const WRITE: Access = Access::Operator(Scope::PaymentsWrite);
    const OWN: &str = "/v1/driver/payout-account";
    const OF_DRIVER: &str = "/v1/operator/drivers/{id}/payout-account";
    const ACCOUNT: &str = "Either `iban`, or `country` and `account_number` are required. The answer has only the last \
        characters of the number.";
    vec![
        get(OWN, Access::Driver, own, "Get the bank account that the driver is paid to")
            .calls(&["PaymentService/GetPayoutAccount"]),
        put(OWN, Access::Driver, set_own, "Store the bank account that the driver is paid to")
            .needs_session()
            .details(ACCOUNT)
            .calls(&["PaymentService/SetPayoutAccount", "ContactService/GetContact"])
            .fails(&[(StatusCode::CONFLICT, "PHONE_CHANGED_BY_FLEET")]),
        get(OF_DRIVER, READ, of_driver, "Get the bank account that a driver is paid to")
            .calls(&["PaymentService/GetPayoutAccount"]),
        put(OF_DRIVER, WRITE, set_of_driver, "Store the bank account that a driver is paid to")
            .details(ACCOUNT)
            .calls(&["PaymentService/SetPayoutAccount"]),
        post("/v1/operator/drivers/{id}/payments", WRITE, pay_in, "Record money that a driver paid")
            .details("For example the platform's part of cash fares. At most the amount that the driver owes.")
            .calls(&["PaymentService/RecordDriverPayment"]),
    ]
}

/// A bank account.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AccountBody {
    /// The holder's name, as the bank knows it.
    #[schemars(example = &"Zoë Müller")]
    holder: FreeText,
    /// The IBAN, with or without spaces.
    #[serde(default)]
    #[schemars(example = &"DE89 3704 0044 0532 0130 00")]
    iban: Label,
    /// The BIC of the bank. Most banks do not need it.
    #[serde(default)]
    bic: Label,
    /// The country of an account without an IBAN, ISO 3166-1.
    #[serde(default)]
    country: Label,
    /// The bank code of an account without an IBAN, such as a routing number. The US requires it.
    #[serde(default)]
    bank_code: Label,
    /// The number of an account without an IBAN.
    #[serde(default)]
    account_number: Label,
}

/// `GET /v1/driver/payout-account`
pub async fn own(
    State(gateway): Shared,
    Driver(driver): Driver,
) -> Result<Json<PayoutAccountView>, Problem> {
    read(&gateway, driver).await
}

/// `PUT /v1/driver/payout-account`
pub async fn set_own(
    State(gateway): Shared,
    Driver(driver): Driver,
    key: IdempotencyKey,
    Body(account): Body<AccountBody>,
) -> Result<Json<PayoutAccountView>, Problem> {
    check_phone(&gateway, driver).await?;
    store(&gateway, driver, driver.name(), key.or_generate(), account).await
}

/// Refuses a new bank account while the phone number may not be that of the driver. An operator of
/// a partner fleet can enter their own number, sign in as the driver, and have the driver's
/// earnings paid to themselves.
async fn check_phone(gateway: &Gateway, driver: DriverId) -> Result<(), Problem> {
    // Without identity, drivers sign in elsewhere.
    let Ok(peers) = gateway.peers.identity() else {
        return Ok(());
    };
    let request = GetContactRequest {
        account: driver.name(),
    };
    let found = call!(peers.contacts, get_contact(request)).await;
    let contact = match found {
        Err(problem) if problem.reason == "CONTACT_NOT_FOUND" => return Ok(()),
        found => found?,
    };
    let changed_at = instant(contact.fleet_change_time);
    if changed_at.is_none_or(|at| at + DOUBTED_FOR <= machine_now()) {
        return Ok(());
    }
    let detail = "your fleet has changed your phone number less than 14 days ago; until then, only the host fleet can change your bank account, so \
                  ask them";
    Err(Problem::new(
        StatusCode::CONFLICT,
        "PHONE_CHANGED_BY_FLEET",
        detail,
    ))
}

/// `GET /v1/operator/drivers/{id}/payout-account`
pub async fn of_driver(
    State(gateway): Shared,
    Operator(_): Operator,
    DriverInPath(driver): DriverInPath,
) -> Result<Json<PayoutAccountView>, Problem> {
    read(&gateway, driver).await
}

/// `PUT /v1/operator/drivers/{id}/payout-account`
pub async fn set_of_driver(
    State(gateway): Shared,
    Operator(operator): Operator,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
    Body(account): Body<AccountBody>,
) -> Result<Json<PayoutAccountView>, Problem> {
    store(
        &gateway,
        driver,
        operator.name(),
        key.or_generate(),
        account,
    )
    .await
}

async fn read(gateway: &Gateway, driver: DriverId) -> Result<Json<PayoutAccountView>, Problem> {
    let request = GetPayoutAccountRequest {
        driver: driver.name(),
    };
    let response = call!(gateway.peers.payment, get_payout_account(request)).await?;
    Ok(Json(response.account.ok_or_else(Problem::internal)?.into()))
}

async fn store(
    gateway: &Gateway,
    driver: DriverId,
    changed_by: String,
    id: RequestId,
    account: AccountBody,
) -> Result<Json<PayoutAccountView>, Problem> {
    let request = SetPayoutAccountRequest {
        request_id: id.to_string(),
        driver: driver.name(),
        changed_by,
        holder: account.holder.into(),
        iban: account.iban.into(),
        bic: account.bic.into(),
        country: account.country.into(),
        bank_code: account.bank_code.into(),
        account_number: account.account_number.into(),
    };
    let response = call!(gateway.peers.payment, set_payout_account(request)).await?;
    Ok(Json(response.account.ok_or_else(Problem::internal)?.into()))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PaymentBody {
    /// The amount that the driver paid.
    amount: AmountParam,
    /// For example the number of the receipt.
    #[schemars(example = &"cash at the office, receipt 17")]
    note: FreeText,
}

/// `POST /v1/operator/drivers/{id}/payments`
pub async fn pay_in(
    State(gateway): Shared,
    Operator(operator): Operator,
    DriverInPath(driver): DriverInPath,
    key: RequiredKey,
    Body(body): Body<PaymentBody>,
) -> Result<Created<DriverPaymentView>, Problem> {
    let request = RecordDriverPaymentRequest {
        request_id: key.id()?.to_string(),
        driver: driver.name(),
        amount: Some(body.amount.into()),
        note: body.note.into(),
        operator: operator.name(),
    };
    let response = call!(gateway.peers.payment, record_driver_payment(request)).await?;
    let payment = response.payment.ok_or_else(Problem::internal)?;
    Ok(Created(payment.into()))
}
