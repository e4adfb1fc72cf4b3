//! The routes with which people get and erase what hexcab has about them, and with which operators
//! do it for those who ask by letter.

use std::sync::Arc;

use axum::{Json, extract::State};
use hexcab_proto::identity::v1::{EraseAccountRequest, ExportAccountRequest, FindAccountsRequest};
use hexcab_types::{OperatorId, RequestId, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{phone, problem::Problem, text::Label},
    call,
    callers::{
        access::{Access, Scope},
        auth::User,
    },
    gateway::Gateway,
    lookups::memberships,
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, Caller, DriverInPath, IdempotencyKey, Operator, RiderInPath},
        route::{Route, get, post},
        signed_in::machine_now,
    },
    views::instant,
    workflows::people::{
        erasure::{self, OBSTACLES},
        export::{self, file::ExportFile},
    },
};

/// The RPCs of an export. Those of the notification service are left out, because a gateway may
/// have none.
const OF_EXPORT: &[&str] = &[
    "PrivacyService/ExportAccount",
    "TripService/ListTrips",
    "PaymentService/ListIntents",
    "PaymentService/GetDriverStatement",
    "PaymentMethodService/ListCards",
    "DebtService/ListDebts",
    "DebtService/ListDebtPayments",
    "PricingService/ListQuotes",
    "LocationService/GetDriverPosition",
    "LocationService/ListTrackPositions",
];
/// The RPCs of an erasure. `CheckTripPayment` is left out, because its errors are about a chosen
/// card.
const OF_ERASURE: &[&str] = &[
    "PrivacyService/EraseAccount",
    "TripService/ListTrips",
    "PaymentService/ListIntents",
    "PaymentService/GetDriverStatement",
    "TrackErasureService/EraseTracks",
];
const ERASED: &str = "It is refused while a trip or a payment is open, a debt is unpaid, or the platform owes the driver money. \
    Otherwise all services remove what they have about the person. Amounts stay in the ledger, without the person.";

pub fn routes() -> Vec<Route> {
    const OPERATOR: Access = Access::OperatorInPerson;
    let export = |route: Route| route.calls(OF_EXPORT).fails(NOT_CONFIGURED);
    let erase = |route: Route| route.calls(OF_ERASURE).fails(OBSTACLES).details(ERASED);
    vec![
        export(get("/v1/account/export", Access::RiderOrDriver, export_own, "Get everything that hexcab has about the user"))
            .details("A file with an explanation of each part. Three exports within 24 hours are allowed."),
        erase(post("/v1/account/erase", Access::RiderOrDriver, erase_own, "Erase the own account"))
            .details(
                "The user confirms it with a code from `POST /v1/sign-in/code`. It is rejected while a trip or a payment is open, a \
                 debt is unpaid, or the platform owes the driver money. The same phone number can then sign up again.",
            ),
        post("/v1/operator/accounts/find", Access::OperatorWith(Scope::TripsRead), find, "Find the accounts of a phone number")
            .calls(&["PrivacyService/FindAccounts"])
            .fails(NOT_CONFIGURED),
        export(post("/v1/operator/riders/{id}/export", OPERATOR, export_rider, "Get everything that hexcab has about a rider")),
        export(post("/v1/operator/drivers/{id}/export", OPERATOR, export_driver, "Get everything that hexcab has about a driver")),
        erase(post("/v1/operator/riders/{id}/erase", OPERATOR, erase_rider, "Erase the account of a rider")),
        erase(post("/v1/operator/drivers/{id}/erase", OPERATOR, erase_driver, "Erase the account of a driver")),
    ]
}

/// `GET /v1/account/export`
pub async fn export_own(
    State(gateway): Shared,
    Caller(user): Caller,
    key: IdempotencyKey,
) -> Result<ExportFile, Problem> {
    start_export(&gateway, user, key.or_generate(), None).await
}

/// `POST /v1/operator/riders/{id}/export`. It changes nothing, but the audit log has only requests
/// that are no `GET`.
pub async fn export_rider(
    State(gateway): Shared,
    Operator(operator): Operator,
    RiderInPath(rider): RiderInPath,
    key: IdempotencyKey,
) -> Result<ExportFile, Problem> {
    let person = User::Rider(rider);
    let id = key.or_generate();
    start_export(&gateway, person, id, Some(operator)).await
}

/// `POST /v1/operator/drivers/{id}/export`
pub async fn export_driver(
    State(gateway): Shared,
    Operator(operator): Operator,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
) -> Result<ExportFile, Problem> {
    let person = User::Driver(driver);
    let id = key.or_generate();
    start_export(&gateway, person, id, Some(operator)).await
}

async fn start_export(
    gateway: &Arc<Gateway>,
    person: User,
    id: RequestId,
    operator: Option<OperatorId>,
) -> Result<ExportFile, Problem> {
    let request = ExportAccountRequest {
        request_id: id.to_string(),
        account: person.to_string(),
        operator: operator.map(OperatorId::name).unwrap_or_default(),
    };
    let cells = gateway.cells.all_peers(&gateway.peers, &gateway.config)?;
    Ok(ExportFile {
        started_at: machine_now(),
        parts: export::start(&gateway.peers, &cells, &gateway.clock, person, request).await?,
    })
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ErasureBody {
    /// The six digits that were sent to the phone.
    #[schemars(example = &"123456")]
    code: Label,
}

/// An account that was erased.
#[derive(Serialize, JsonSchema)]
pub struct Erasure {
    /// When it was erased. The services remove their data within some minutes.
    erased_at: Option<Timestamp>,
}

/// `POST /v1/account/erase`
pub async fn erase_own(
    State(gateway): Shared,
    Caller(user): Caller,
    key: IdempotencyKey,
    Body(body): Body<ErasureBody>,
) -> Result<Json<Erasure>, Problem> {
    let request = EraseAccountRequest {
        request_id: key.or_generate().to_string(),
        account: user.to_string(),
        code: body.code.into(),
        ..EraseAccountRequest::default()
    };
    erase(&gateway, user, request).await
}

/// `POST /v1/operator/riders/{id}/erase`
pub async fn erase_rider(
    State(gateway): Shared,
    Operator(operator): Operator,
    RiderInPath(rider): RiderInPath,
    key: IdempotencyKey,
) -> Result<Json<Erasure>, Problem> {
    erase_for(&gateway, User::Rider(rider), operator, key.or_generate()).await
}

/// `POST /v1/operator/drivers/{id}/erase`
pub async fn erase_driver(
    State(gateway): Shared,
    Operator(operator): Operator,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
) -> Result<Json<Erasure>, Problem> {
    erase_for(&gateway, User::Driver(driver), operator, key.or_generate()).await
}

async fn erase_for(
    gateway: &Gateway,
    person: User,
    operator: OperatorId,
    id: RequestId,
) -> Result<Json<Erasure>, Problem> {
    let request = EraseAccountRequest {
        request_id: id.to_string(),
        account: person.to_string(),
        operator: operator.name(),
        ..EraseAccountRequest::default()
    };
    erase(gateway, person, request).await
}

async fn erase(
    gateway: &Gateway,
    person: User,
    request: EraseAccountRequest,
) -> Result<Json<Erasure>, Problem> {
    let privacy = &gateway.peers.identity()?.privacy;
    let cells = gateway.cells.all_peers(&gateway.peers, &gateway.config)?;
    for cell in &cells {
        let checked = erasure::check(&cell.peers, &gateway.clock, person).await;
        checked.map_err(|problem| cell.named_in(problem))?;
    }
    // First, because the driver cannot retry once the account is gone.
    if let User::Driver(driver) = person {
        for cell in &cells {
            let erased = erasure::erase_tracks(&cell.peers, driver).await;
            erased.map_err(|problem| cell.named_in(problem))?;
        }
    }
    let confirmed_emails = match person {
        User::Rider(rider) => memberships::confirmed_emails(&cells, rider).await?,
        User::Driver(_) | User::Operator(_) => Vec::new(),
    };
    let request = EraseAccountRequest {
        confirmed_emails,
        ..request
    };
    let erased = call!(privacy, erase_account(request)).await?;
    Ok(Json(Erasure {
        erased_at: instant(erased.erase_time),
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PhoneBody {
    /// The phone number. It needs a country code unless it is of the country of all cities. Spaces,
    /// dashes and brackets are ignored.
    #[schemars(example = &"+14155550100")]
    phone: Label,
}

/// The accounts of a phone number.
#[derive(Serialize, JsonSchema)]
pub struct Accounts {
    /// Such as `riders/{id}` and `drivers/{id}`, at most one of each. Empty if there is none.
    #[schemars(example = ["riders/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f"])]
    accounts: Vec<String>,
    /// Accounts that had the number before, the latest first. They can have another one.
    earlier_accounts: Vec<String>,
}

/// `POST /v1/operator/accounts/find`. The number is in the body, so that it gets into no log of
/// addresses.
pub async fn find(
    State(gateway): Shared,
    Operator(_): Operator,
    Body(body): Body<PhoneBody>,
) -> Result<Json<Accounts>, Problem> {
    let request = FindAccountsRequest {
        phone: phone::without_city(&body.phone, gateway.shown_cities.country(None))?,
    };
    let privacy = &gateway.peers.identity()?.privacy;
    let found = call!(privacy, find_accounts(request)).await?;
    Ok(Json(Accounts {
        accounts: found.accounts,
        earlier_accounts: found.earlier_accounts,
    }))
}
