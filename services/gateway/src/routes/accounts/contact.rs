//! The routes for the names and phone numbers of riders and drivers. Drivers' names are in their
//! profile ([`crate::routes::fleet::driver_profiles`]).

use axum::{Json, extract::State};
use hexcab_proto::identity::v1::{ChangePhoneRequest, GetRidersRequest, RenameRiderRequest, Rider};
use hexcab_types::{OperatorId, RequestId, Timestamp};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{
        phone,
        problem::Problem,
        text::{FreeText, Label, non_empty},
    },
    call,
    callers::{
        access::{Access, Scope},
        audit::ActionDetails,
        auth::User,
        fleet_access::{self, FleetRule},
    },
    gateway::Gateway,
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{
            self, Body, Caller, DriverInPath, IdempotencyKey, LoggedIn, OfFleet, Operator,
            RiderInPath,
        },
        route::{Route, get, put},
    },
    views::instant,
};

/// The error for a rider who has no account in identity.
const NO_CONTACT: &[(StatusCode, &str)] = &[
    (StatusCode::NOT_FOUND, "CONTACT_NOT_FOUND"),
    (StatusCode::NOT_FOUND, "SIGN_IN_NOT_CONFIGURED"),
];
const BY_OPERATOR: &str = "An empty `phone` takes the number away, because it belongs to another person. All sessions of the account end.";

pub fn routes() -> Vec<Route> {
    const READS: Access = Access::OperatorWith(Scope::TripsRead);
    const CHANGES_RIDERS: Access = Access::OperatorWith(Scope::TripsWrite);
    const CHANGES_DRIVERS: Access = Access::OperatorWith(Scope::DriversWrite);
    let change = |route: Route| {
        route
            .calls(&["ContactService/ChangePhone"])
            .fails(NOT_CONFIGURED)
    };
    vec![
        get("/v1/account/name", Access::Rider, own_name, "Get your name").calls(&["RiderService/GetRiders"]).fails(NOT_CONFIGURED),
        put("/v1/account/name", Access::Rider, rename_own, "Set your name")
            .details("Your driver and the operators see it.")
            .calls(&["RiderService/RenameRider"])
            .fails(NOT_CONFIGURED),
        get("/v1/operator/riders/{id}", READS, show, "Get the phone number and the name of a rider")
            .for_fleets(FleetRule::Caller)
            .details(
                "So that an operator can call the rider of a trip. The phone number needs a role with `trips:write`. A partner fleet gets the \
                 name and `created_at` of a caller after their first ride with it.",
            )
            .calls(&["RiderService/GetRiders"])
            .fails(NO_CONTACT),
        put("/v1/operator/riders/{id}/name", CHANGES_RIDERS, rename, "Change the name of a rider")
            .for_fleets(FleetRule::Rider)
            .calls(&["RiderService/RenameRider"])
            .fails(NOT_CONFIGURED),
        change(put("/v1/account/phone", Access::RiderOrDriver, change_own, "Change the own phone number"))
            .needs_session()
            .details(
                "The user confirms it with a code that `POST /v1/sign-in/code` has sent to the new number. Their other sessions end, and \
                 the earlier number gets an SMS.",
            ),
        change(put("/v1/operator/riders/{id}/phone", CHANGES_RIDERS, change_of_rider, "Change the phone number of a rider"))
            .details(BY_OPERATOR),
        change(put("/v1/operator/drivers/{id}/phone", CHANGES_DRIVERS, change_of_driver, "Change the phone number of a driver"))
            .for_fleets(FleetRule::Driver)
            .details(BY_OPERATOR),
    ]
}

/// How operators reach a rider.
#[derive(Serialize, JsonSchema)]
pub struct RiderContact {
    /// The phone number; empty if it belongs to another person, or if your role may not read it.
    #[schemars(example = &"+14155550100")]
    phone: String,
    /// The name, if the rider or an operator has entered one.
    #[schemars(example = &"Ana Silva")]
    name: Option<String>,
    /// When the account was created.
    created_at: Option<Timestamp>,
}

impl From<Rider> for RiderContact {
    fn from(rider: Rider) -> Self {
        Self {
            phone: rider.phone,
            name: non_empty(rider.full_name),
            created_at: instant(rider.create_time),
        }
    }
}

/// `GET /v1/operator/riders/{id}`
pub async fn show(
    State(gateway): Shared,
    Operator(_): Operator,
    LoggedIn(login): LoggedIn,
    OfFleet(fleet): OfFleet,
    RiderInPath(rider): RiderInPath,
) -> Result<Json<RiderContact>, Problem> {
    let request = GetRidersRequest {
        names: vec![rider.name()],
    };
    let riders = &gateway.peers.identity()?.riders;
    let found = call!(riders, get_riders(request)).await?;
    let Some(mut known) = found.riders.into_iter().next() else {
        let detail = "the account does not exist, or was erased";
        let status = StatusCode::NOT_FOUND;
        let reason = "CONTACT_NOT_FOUND";
        return Err(Problem::new(status, reason, detail));
    };
    if let Some(fleet) = &fleet
        && !fleet_access::is_rider_of_fleet(&gateway.peers, fleet, rider).await?
    {
        known.full_name.clear();
        // It would show whether the account existed before the fleet's booking.
        known.create_time = None;
    }
    if !login.may_read_rider_details() {
        known.phone.clear();
    }
    Ok(Json(known.into()))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NameBody {
    /// The name, at most 100 characters. An empty text removes the known one.
    #[schemars(example = &"Ana Silva")]
    name: FreeText,
}

/// `PUT /v1/operator/riders/{id}/name`
pub async fn rename(
    State(gateway): Shared,
    Operator(_): Operator,
    RiderInPath(rider): RiderInPath,
    key: IdempotencyKey,
    Body(body): Body<NameBody>,
) -> Result<Json<RiderContact>, Problem> {
    let request = RenameRiderRequest {
        request_id: key.or_generate().to_string(),
        name: rider.name(),
        full_name: body.name.into(),
    };
    let riders = &gateway.peers.identity()?.riders;
    let rider = call!(riders, rename_rider(request))
        .await?
        .rider
        .ok_or_else(Problem::internal)?;
    Ok(Json(rider.into()))
}

/// A rider's name.
#[derive(Serialize, JsonSchema)]
pub struct OwnName {
    /// Null if neither the rider nor an operator has entered one.
    #[schemars(example = &"Ana")]
    name: Option<String>,
}

/// `GET /v1/account/name`
pub async fn own_name(
    State(gateway): Shared,
    input::Rider(rider): input::Rider,
) -> Result<Json<OwnName>, Problem> {
    let request = GetRidersRequest {
        names: vec![rider.name()],
    };
    let riders = &gateway.peers.identity()?.riders;
    let found = call!(riders, get_riders(request)).await?.riders.pop();
    Ok(Json(OwnName {
        name: found.and_then(|rider| non_empty(rider.full_name)),
    }))
}

/// `PUT /v1/account/name`
pub async fn rename_own(
    State(gateway): Shared,
    input::Rider(rider): input::Rider,
    key: IdempotencyKey,
    Body(body): Body<NameBody>,
) -> Result<Json<OwnName>, Problem> {
    let request = RenameRiderRequest {
        request_id: key.or_generate().to_string(),
        name: rider.name(),
        full_name: body.name.into(),
    };
    let riders = &gateway.peers.identity()?.riders;
    let renamed = call!(riders, rename_rider(request)).await?.rider;
    Ok(Json(OwnName {
        name: renamed.and_then(|rider| non_empty(rider.full_name)),
    }))
}

/// The phone number of an account.
#[derive(Serialize, JsonSchema)]
pub struct PhoneView {
    /// The number without spaces; empty if it was taken away.
    #[schemars(example = &"+14155550123")]
    phone: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OwnPhoneBody {
    /// The new number, written as for the sign-in.
    #[schemars(example = &"+14155550123")]
    phone: Label,
    /// The six digits that were sent to the new number.
    #[schemars(example = &"123456")]
    code: Label,
}

/// `PUT /v1/account/phone`
pub async fn change_own(
    State(gateway): Shared,
    Caller(user): Caller,
    LoggedIn(login): LoggedIn,
    key: IdempotencyKey,
    Body(body): Body<OwnPhoneBody>,
) -> Result<Json<PhoneView>, Problem> {
    let request = ChangePhoneRequest {
        request_id: key.or_generate().to_string(),
        account: user.to_string(),
        phone: phone::without_city(&body.phone, gateway.shown_cities.country(None))?,
        code: body.code.into(),
        session: login.session.map(|own| own.id.name()).unwrap_or_default(),
        operator: String::new(),
    };
    change(&gateway, user, request).await
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PhoneBody {
    /// The new number, written as for the sign-in, or an empty text.
    #[schemars(example = &"+14155550123")]
    phone: Label,
    /// Why. The audit log has it.
    #[schemars(example = &"They have a new phone.")]
    reason: FreeText,
}

/// `PUT /v1/operator/riders/{id}/phone`
pub async fn change_of_rider(
    State(gateway): Shared,
    Operator(operator): Operator,
    RiderInPath(rider): RiderInPath,
    details: ActionDetails,
    key: IdempotencyKey,
    Body(body): Body<PhoneBody>,
) -> Result<Json<PhoneView>, Problem> {
    let id = key.or_generate();
    change_for(&gateway, User::Rider(rider), operator, id, &details, body).await
}

/// `PUT /v1/operator/drivers/{id}/phone`
pub async fn change_of_driver(
    State(gateway): Shared,
    Operator(operator): Operator,
    DriverInPath(driver): DriverInPath,
    details: ActionDetails,
    key: IdempotencyKey,
    Body(body): Body<PhoneBody>,
) -> Result<Json<PhoneView>, Problem> {
    let id = key.or_generate();
    change_for(&gateway, User::Driver(driver), operator, id, &details, body).await
}

async fn change_for(
    gateway: &Gateway,
    person: User,
    operator: OperatorId,
    id: RequestId,
    details: &ActionDetails,
    body: PhoneBody,
) -> Result<Json<PhoneView>, Problem> {
    let reason = String::from(body.reason);
    if reason.trim().is_empty() {
        let problem = "is required: the audit log has it";
        return Err(Problem::field("reason", problem));
    }
    details.set_note(reason.trim());
    let request = ChangePhoneRequest {
        request_id: id.to_string(),
        account: person.to_string(),
        phone: phone::without_city(&body.phone, gateway.shown_cities.country(None))?,
        code: String::new(),
        session: String::new(),
        operator: operator.name(),
    };
    change(gateway, person, request).await
}

async fn change(
    gateway: &Gateway,
    person: User,
    request: ChangePhoneRequest,
) -> Result<Json<PhoneView>, Problem> {
    let contacts = &gateway.peers.identity()?.contacts;
    let phone = call!(contacts, change_phone(request)).await?.phone;
    // Their sessions in browsers have ended.
    gateway.browsers.forget(person, None);
    Ok(Json(PhoneView { phone }))
}
