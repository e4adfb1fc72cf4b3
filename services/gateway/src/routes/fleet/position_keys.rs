//! The routes with which drivers and operators manage position keys.

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::identity::v1::{
    CreatePositionKeyRequest, EndPositionKeyRequest, ListPositionKeysRequest,
    SetPositionKeysAvailableRequest,
};
use hexcab_types::{DriverId, PositionKeyId, RequestId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{
        problem::Problem,
        text::{FreeText, Label},
    },
    call,
    callers::{
        access::{Access, Scope},
        audit::ActionDetails,
    },
    gateway::Gateway,
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, Driver, DriverInPath, IdempotencyKey, PositionKeyInPath},
        output::Created,
        route::{Route, delete, get, post, put},
    },
    views::accounts::position_key::{NewPositionKeyView, PositionKeyView},
};

/// The errors of the gateway itself when a key is created.
const NOT_CREATED: &[(StatusCode, &str)] = &[
    (StatusCode::NOT_FOUND, "SIGN_IN_NOT_CONFIGURED"),
    (StatusCode::BAD_REQUEST, "CITY_UNKNOWN"),
];

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::DriversRead);
    const WRITE: Access = Access::Operator(Scope::DriversWrite);
    const OWN: &str = "/v1/driver/position-keys";
    const OF_DRIVER: &str = "/v1/operator/drivers/{id}/position-keys";
    const SHOWN_ONCE: &str = "The answer has the address for the app, which is never shown again. A repeated request replaces \
        it, unless it has been used.";
    vec![
        get(OWN, Access::Driver, list, "List own position keys")
            .details("With a position key, Traccar Client reports where the driver is.")
            .calls(&["PositionKeyService/ListPositionKeys"])
            .fails(NOT_CONFIGURED),
        post(OWN, Access::Driver, create, "Create a position key")
            .needs_session()
            .details(SHOWN_ONCE)
            .calls(&["PositionKeyService/CreatePositionKey"])
            .fails(NOT_CREATED),
        put(OWN, Access::Driver, set_available, "Go online or offline with the own position keys")
            .details("Positions from Traccar Client do not say whether the driver wants requests. This does.")
            .calls(&["PositionKeyService/SetPositionKeysAvailable"])
            .fails(NOT_CONFIGURED),
        delete("/v1/driver/position-keys/{id}", Access::Driver, end, "Revoke your position key")
            .details("The key stops working within seconds.")
            .calls(&["PositionKeyService/EndPositionKey"])
            .fails(NOT_CONFIGURED),
        get(OF_DRIVER, READ, list_of_driver, "List the position keys of a driver")
            .calls(&["PositionKeyService/ListPositionKeys"])
            .fails(NOT_CONFIGURED),
        post(OF_DRIVER, WRITE, create_for_driver, "Create a position key for a driver")
            .details(SHOWN_ONCE)
            .calls(&["PositionKeyService/CreatePositionKey"])
            .fails(NOT_CREATED),
        delete("/v1/operator/position-keys/{id}", WRITE, end_for_driver, "End a position key of a driver")
            .calls(&["PositionKeyService/EndPositionKey"])
            .fails(NOT_CONFIGURED),
    ]
}

#[derive(Serialize, JsonSchema)]
pub struct PositionKeys {
    /// The working keys, the newest first.
    keys: Vec<PositionKeyView>,
}

/// `GET /v1/driver/position-keys`
pub async fn list(
    State(gateway): Shared,
    Driver(driver): Driver,
) -> Result<Json<PositionKeys>, Problem> {
    read(&gateway, driver).await
}

/// `GET /v1/operator/drivers/{id}/position-keys`
pub async fn list_of_driver(
    State(gateway): Shared,
    DriverInPath(driver): DriverInPath,
) -> Result<Json<PositionKeys>, Problem> {
    read(&gateway, driver).await
}

async fn read(gateway: &Gateway, driver: DriverId) -> Result<Json<PositionKeys>, Problem> {
    let request = ListPositionKeysRequest {
        driver: driver.name(),
    };
    let keys = &gateway.peers.identity()?.position_keys;
    let keys = call!(keys, list_position_keys(request))
        .await?
        .keys
        .into_iter()
        .map(Into::into)
        .collect();
    Ok(Json(PositionKeys { keys }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPositionKeyBody {
    /// The phone that gets the key, at most 60 characters.
    #[schemars(example = &"Pixel 9")]
    title: FreeText,
    /// The id of the city in which the driver works.
    #[schemars(example = &"sf")]
    city: Label,
    /// Whether the driver is available for requests while they have no trip.
    #[serde(default = "available")]
    available: bool,
}

const fn available() -> bool {
    true
}

/// `POST /v1/driver/position-keys`
pub async fn create(
    State(gateway): Shared,
    Driver(driver): Driver,
    key: IdempotencyKey,
    Body(body): Body<NewPositionKeyBody>,
) -> Result<Created<NewPositionKeyView>, Problem> {
    let created = add(&gateway, driver, key.or_generate(), body).await?;
    Ok(Created(created.1))
}

/// `POST /v1/operator/drivers/{id}/position-keys`
pub async fn create_for_driver(
    State(gateway): Shared,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
    details: ActionDetails,
    Body(body): Body<NewPositionKeyBody>,
) -> Result<Created<NewPositionKeyView>, Problem> {
    let (name, created) = add(&gateway, driver, key.or_generate(), body).await?;
    details.set_object(name);
    Ok(Created(created))
}

async fn add(
    gateway: &Gateway,
    driver: DriverId,
    request_id: RequestId,
    body: NewPositionKeyBody,
) -> Result<(String, NewPositionKeyView), Problem> {
    gateway
        .pings
        .queue(&gateway.shown_cities, body.city.as_str())?;
    let request = CreatePositionKeyRequest {
        request_id: request_id.to_string(),
        driver: driver.name(),
        title: body.title.into(),
        city: body.city.into(),
        available: body.available,
    };
    let keys = &gateway.peers.identity()?.position_keys;
    let created = call!(keys, create_position_key(request)).await?;
    let key = created.key.ok_or_else(Problem::internal)?;
    let name = key.name.clone();
    Ok((name, NewPositionKeyView::new(key, &created.secret)))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AvailableBody {
    /// Whether the driver is available for requests while they have no trip.
    available: bool,
}

/// `PUT /v1/driver/position-keys`
pub async fn set_available(
    State(gateway): Shared,
    Driver(driver): Driver,
    key: IdempotencyKey,
    Body(body): Body<AvailableBody>,
) -> Result<NoContent, Problem> {
    let request = SetPositionKeysAvailableRequest {
        request_id: key.or_generate().to_string(),
        driver: driver.name(),
        available: body.available,
    };
    let keys = &gateway.peers.identity()?.position_keys;
    call!(keys, set_position_keys_available(request)).await?;
    gateway.position_keys.forget(driver);
    Ok(NoContent)
}

/// `DELETE /v1/driver/position-keys/{id}`
pub async fn end(
    State(gateway): Shared,
    Driver(driver): Driver,
    PositionKeyInPath(id): PositionKeyInPath,
    key: IdempotencyKey,
) -> Result<NoContent, Problem> {
    end_key(&gateway, id, driver.name(), key.or_generate()).await?;
    gateway.position_keys.forget(driver);
    Ok(NoContent)
}

/// `DELETE /v1/operator/position-keys/{id}`
pub async fn end_for_driver(
    State(gateway): Shared,
    PositionKeyInPath(id): PositionKeyInPath,
    key: IdempotencyKey,
) -> Result<NoContent, Problem> {
    end_key(&gateway, id, String::new(), key.or_generate()).await?;
    Ok(NoContent)
}

/// Ends a key of this driver, or of any driver if `driver` is empty.
async fn end_key(
    gateway: &Gateway,
    id: PositionKeyId,
    driver: String,
    request_id: RequestId,
) -> Result<(), Problem> {
    let request = EndPositionKeyRequest {
        request_id: request_id.to_string(),
        driver,
        key: id.name(),
    };
    let keys = &gateway.peers.identity()?.position_keys;
    call!(keys, end_position_key(request)).await?;
    Ok(())
}
