//! The routes about drivers: their own profile, and the decisions of operators.

mod file;
mod import;

use axum::{Json, extract::State};
use chrono::NaiveDate;
use hexcab_proto::{
    convert::EnumText as _,
    identity::v1::{
        ApproveDriverRequest, Document, Driver as DriverProto, DriverState, ListDriversRequest,
        RemoveVehicleRequest, SubmitDriverRequest, SuspendDriverRequest, Vehicle,
    },
};
use hexcab_types::{DriverId, id::FleetId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::import::import;
use crate::{
    api::{
        problem::Problem,
        text::{FreeText, Label, non_empty},
    },
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::{self, FleetRule},
    },
    gateway::Gateway,
    lookups::driver::{changed, get_driver},
    rest::{
        Shared,
        input::{Body, Driver, DriverInPath, IdempotencyKey, OfFleet, Operator, Query},
        route::{Route, delete, get, post},
    },
    views::driver::{DriverView, OperatorDriverView},
    workflows::suitable,
};

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::DriversRead);
    const WRITE: Access = Access::Operator(Scope::DriversWrite);
    vec![
        get(
            "/v1/driver/profile",
            Access::Driver,
            own,
            "Get the own profile, and the reasons why the driver may not go online",
        )
        .calls(&["DriverService/GetDriver"]),
        post(
            "/v1/driver/profile",
            Access::Driver,
            submit,
            "Apply as a driver, or submit a new name, vehicle or document",
        )
        .details(
            "The first request needs `first_name`. Later ones contain only what is new. A vehicle replaces the one with the \
             same plate, and a document the one of the same kind, when an operator has approved it.",
        )
        .calls(&["DriverService/SubmitDriver"]),
        delete(
            "/v1/driver/vehicles",
            Access::Driver,
            remove_vehicle,
            "Remove your vehicle",
        )
        .calls(&["DriverService/RemoveVehicle"]),
        get(
            "/v1/operator/drivers",
            READ,
            list,
            "List drivers, the newest first",
        )
            .for_fleets(FleetRule::Limited)
        .calls(&["DriverService/ListDrivers"]),
        post(
            "/v1/operator/drivers",
            WRITE,
            import,
            "Import drivers of a fleet, as approved",
        )
        .details(
            "A driver whose phone number has already applied or was imported stays as they are, so the request can be sent again after its errors were corrected.",
        )
        .calls(&["DriverService/ImportDrivers", "DriverService/CheckDriverImport"]),
        post("/v1/operator/driver-files", WRITE, file::read, "Read the drivers in a CSV file")
            .details("The body is the file, with at most 20,000 drivers. Nothing is saved: send the drivers of its lines to `POST /v1/operator/drivers`.")
            .takes_upload(),
        get(
            "/v1/operator/drivers/{id}",
            READ,
            show,
            "Get a driver",
        )
            .for_fleets(FleetRule::Driver)
        .calls(&["DriverService/GetDriver"]),
        post(
            "/v1/operator/drivers/{id}/profile",
            WRITE,
            submit_for,
            "Submit a new name, vehicle or document in place of a driver",
        )
            .for_fleets(FleetRule::Driver)
        .details("It waits for approval like what the driver submits.")
        .calls(&["DriverService/SubmitDriver"]),
        delete(
            "/v1/operator/drivers/{id}/vehicles",
            WRITE,
            remove_vehicle_of,
            "Remove a vehicle of a driver",
        )
            .for_fleets(FleetRule::Driver)
        .calls(&["DriverService/RemoveVehicle"]),
        post(
            "/v1/operator/drivers/{id}/approve",
            WRITE,
            approve,
            "Approve a driver with everything that they have submitted, or end a suspension",
        )
        .calls(&["DriverService/ApproveDriver"]),
        post(
            "/v1/operator/drivers/{id}/suspend",
            WRITE,
            suspend,
            "Suspend a driver, or reject an application",
        )
            .for_fleets(FleetRule::Driver)
        .details("The driver sees the reason. They can finish their current trip.")
        .calls(&["DriverService/SuspendDriver"]),
    ]
}

/// `GET /v1/driver/profile`
pub async fn own(
    State(gateway): Shared,
    Driver(driver): Driver,
) -> Result<Json<DriverView>, Problem> {
    let known = get_driver(&gateway, driver).await?;
    Ok(Json(known.into()))
}

/// A new or changed profile. Everything that is missing stays as it is.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProfileBody {
    /// The name that riders see.
    #[serde(default)]
    #[schemars(example = &"Ana")]
    pub(crate) first_name: FreeText,
    /// The rest of the name.
    #[serde(default)]
    pub(crate) last_name: FreeText,
    /// New or changed vehicles.
    #[serde(default)]
    pub(crate) vehicles: Vec<VehicleBody>,
    /// New documents.
    #[serde(default)]
    pub(crate) documents: Vec<DocumentBody>,
    /// The plate of the vehicle to use from now on. Without it, the driver uses their first
    /// vehicle.
    #[serde(default)]
    pub(crate) vehicle_in_use: Label,
}

/// A vehicle.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VehicleBody {
    /// The registration plate.
    #[schemars(example = &"7ABC123")]
    pub(crate) plate: Label,
    /// The manufacturer.
    #[schemars(example = &"Toyota")]
    pub(crate) make: FreeText,
    /// The model.
    #[schemars(example = &"Prius")]
    pub(crate) model: FreeText,
    /// The colour.
    #[schemars(example = &"white")]
    pub(crate) colour: FreeText,
    /// The number of seats for riders.
    #[schemars(example = 4)]
    pub(crate) seats: i32,
    /// The products that the vehicle can serve. Without it, standard.
    #[serde(default)]
    pub(crate) products: Vec<Label>,
    /// The same as the feature `wheelchair`.
    #[serde(default)]
    pub(crate) wheelchair_access: bool,
    /// What the vehicle offers: ids of the city's `needs`, such as wheelchair or child_seat.
    #[serde(default)]
    #[schemars(example = ["child_seat"])]
    pub(crate) features: Vec<Label>,
}

/// A document.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DocumentBody {
    /// The kind, such as driving_licence or insurance. The operator says which ones are required.
    #[schemars(example = &"driving_licence")]
    pub(crate) kind: Label,
    /// The number.
    #[schemars(example = &"D1234567")]
    pub(crate) number: FreeText,
    /// The last valid day. Without it, the document does not expire.
    #[serde(default)]
    #[schemars(with = "Option<NaiveDate>", example = "2099-05-30")]
    pub(crate) expires_on: Option<Label>,
}

/// `POST /v1/driver/profile`
pub async fn submit(
    State(gateway): Shared,
    Driver(driver): Driver,
    key: IdempotencyKey,
    Body(body): Body<ProfileBody>,
) -> Result<Json<DriverView>, Problem> {
    let driver = submit_profile(&gateway, driver, key, body).await?;
    Ok(Json(driver.into()))
}

/// `POST /v1/operator/drivers/{id}/profile`
pub async fn submit_for(
    State(gateway): Shared,
    Operator(_): Operator,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
    Body(body): Body<ProfileBody>,
) -> Result<Json<OperatorDriverView>, Problem> {
    let driver = submit_profile(&gateway, driver, key, body).await?;
    Ok(Json(driver.into()))
}

async fn submit_profile(
    gateway: &Gateway,
    driver: DriverId,
    key: IdempotencyKey,
    body: ProfileBody,
) -> Result<DriverProto, Problem> {
    let vehicles: Vec<Vehicle> = body.vehicles.into_iter().map(Into::into).collect();
    suitable::check_features(&gateway.shown_cities, &vehicles)?;
    let request = SubmitDriverRequest {
        request_id: key.or_generate().to_string(),
        driver: driver.name(),
        first_name: body.first_name.into(),
        last_name: body.last_name.into(),
        vehicles,
        documents: body.documents.into_iter().map(Into::into).collect(),
        vehicle_in_use: body.vehicle_in_use.into(),
    };
    let response = call!(gateway.peers.identity()?.drivers, submit_driver(request)).await?;
    changed(gateway, driver, response.driver)
}

impl From<VehicleBody> for Vehicle {
    fn from(vehicle: VehicleBody) -> Self {
        Self {
            plate: vehicle.plate.into(),
            make: vehicle.make.into(),
            model: vehicle.model.into(),
            colour: vehicle.colour.into(),
            seats: vehicle.seats,
            products: vehicle.products.into_iter().map(Into::into).collect(),
            wheelchair_access: vehicle.wheelchair_access,
            features: vehicle.features.into_iter().map(Into::into).collect(),
            approved: false,
        }
    }
}

impl From<DocumentBody> for Document {
    fn from(document: DocumentBody) -> Self {
        Self {
            kind: document.kind.into(),
            number: document.number.into(),
            expire_date: document.expires_on.unwrap_or_default().into(),
            approved: false,
        }
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VehicleQuery {
    /// The registration plate.
    #[schemars(example = &"7ABC123")]
    plate: Label,
}

/// `DELETE /v1/driver/vehicles`
pub async fn remove_vehicle(
    State(gateway): Shared,
    Driver(driver): Driver,
    key: IdempotencyKey,
    Query(query): Query<VehicleQuery>,
) -> Result<Json<DriverView>, Problem> {
    let driver = remove(&gateway, driver, key, query).await?;
    Ok(Json(driver.into()))
}

/// `DELETE /v1/operator/drivers/{id}/vehicles`
pub async fn remove_vehicle_of(
    State(gateway): Shared,
    Operator(_): Operator,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
    Query(query): Query<VehicleQuery>,
) -> Result<Json<OperatorDriverView>, Problem> {
    let driver = remove(&gateway, driver, key, query).await?;
    Ok(Json(driver.into()))
}

async fn remove(
    gateway: &Gateway,
    driver: DriverId,
    key: IdempotencyKey,
    query: VehicleQuery,
) -> Result<DriverProto, Problem> {
    let request = RemoveVehicleRequest {
        request_id: key.or_generate().to_string(),
        driver: driver.name(),
        plate: query.plate.into(),
    };
    let response = call!(gateway.peers.identity()?.drivers, remove_vehicle(request)).await?;
    changed(gateway, driver, response.driver)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DriversQuery {
    /// The states to list, separated by commas: applied, approved, suspended. Without it, all.
    #[serde(default)]
    #[schemars(example = &"applied")]
    state: Option<String>,
    /// Only drivers of this partner fleet.
    #[serde(default)]
    #[schemars(with = "Option<String>", example = &"acme")]
    fleet: Option<FleetId>,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

/// A page of drivers.
#[derive(Serialize, JsonSchema)]
pub struct DriversPage {
    /// The drivers, newest first.
    drivers: Vec<OperatorDriverView>,
    /// The token of the next page, or null on the last page.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/drivers`
pub async fn list(
    State(gateway): Shared,
    Operator(_): Operator,
    OfFleet(fleet): OfFleet,
    Query(query): Query<DriversQuery>,
) -> Result<Json<DriversPage>, Problem> {
    let request = ListDriversRequest {
        states: states(query.state.as_deref().unwrap_or_default())?,
        page_size: 0,
        page_token: query.page_token,
        // An operator of a fleet can choose no other one.
        fleet: fleet_access::name(fleet.as_ref().or(query.fleet.as_ref())),
    };
    let page = call!(gateway.peers.identity()?.drivers, list_drivers(request)).await?;
    Ok(Json(DriversPage {
        drivers: page.drivers.into_iter().map(Into::into).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}

/// Parses a comma-separated list of states.
fn states(text: &str) -> Result<Vec<i32>, Problem> {
    let names = text
        .split(',')
        .map(str::trim)
        .filter(|name| !name.is_empty());
    names
        .map(|name| {
            let state = DriverState::from_text(&name.to_uppercase());
            state
                .filter(|state| *state != DriverState::New)
                .map(i32::from)
                .ok_or_else(|| {
                    let problem = format!("{name:?} is not one of applied, approved, suspended");
                    Problem::field("state", problem)
                })
        })
        .collect()
}

/// `GET /v1/operator/drivers/{id}`
pub async fn show(
    State(gateway): Shared,
    Operator(_): Operator,
    DriverInPath(driver): DriverInPath,
) -> Result<Json<OperatorDriverView>, Problem> {
    let known = get_driver(&gateway, driver).await?;
    Ok(Json(known.into()))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ApprovalBody {
    /// The `version` that the operator has checked. If the driver has submitted something since,
    /// the request is rejected with DRIVER_CHANGED. Without it, photos are not approved.
    #[serde(default)]
    version: i32,
}

/// `POST /v1/operator/drivers/{id}/approve`
pub async fn approve(
    State(gateway): Shared,
    Operator(operator): Operator,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
    Body(body): Body<ApprovalBody>,
) -> Result<Json<OperatorDriverView>, Problem> {
    let request = ApproveDriverRequest {
        request_id: key.or_generate().to_string(),
        name: driver.name(),
        operator: operator.name(),
        version: body.version,
    };
    let response = call!(gateway.peers.identity()?.drivers, approve_driver(request)).await?;
    Ok(Json(changed(&gateway, driver, response.driver)?.into()))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SuspensionBody {
    /// Why. The driver sees it.
    #[schemars(example = &"The insurance was cancelled.")]
    reason: FreeText,
}

/// `POST /v1/operator/drivers/{id}/suspend`
pub async fn suspend(
    State(gateway): Shared,
    Operator(operator): Operator,
    DriverInPath(driver): DriverInPath,
    key: IdempotencyKey,
    Body(body): Body<SuspensionBody>,
) -> Result<Json<OperatorDriverView>, Problem> {
    let request = SuspendDriverRequest {
        request_id: key.or_generate().to_string(),
        name: driver.name(),
        operator: operator.name(),
        reason: body.reason.into(),
    };
    let response = call!(gateway.peers.identity()?.drivers, suspend_driver(request)).await?;
    Ok(Json(changed(&gateway, driver, response.driver)?.into()))
}
