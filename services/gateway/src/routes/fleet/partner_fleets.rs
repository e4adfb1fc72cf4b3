//! The routes for partner fleets. The house creates them and moves drivers; [`super::handovers`]
//! has the rides that they hand to each other.

use axum::{Json, extract::State};
use hexcab_proto::identity::v1::{Fleet as FleetProto, MoveDriverRequest, SaveFleetRequest};
use hexcab_types::id::FleetId;
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{
        phone,
        problem::Problem,
        text::{FreeText, Label},
    },
    call,
    callers::{
        access::{Access, Scope},
        audit::ActionDetails,
        fleet_access::{self, FleetRule},
    },
    lookups::{driver::get_driver, fleets::all_fleets},
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, DriverInPath, OfFleet, Operator},
        route::{Route, get, put},
    },
    views::{
        driver::OperatorDriverView,
        fleet::{ALL, FleetView, HOUSE},
    },
};

const SAVE_ERRORS: &[(StatusCode, &str)] = &[
    NOT_CONFIGURED[0],
    (StatusCode::BAD_REQUEST, "PHONE_INVALID"),
];

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::DriversRead);
    vec![
        get("/v1/operator/fleets", READ, list, "List the partner fleets")
            .for_fleets(FleetRule::Limited)
            .details("Sorted by id. A fleet sees the address and the tax id of others not.")
            .calls(&["FleetService/ListFleets"])
            .fails(NOT_CONFIGURED),
        put("/v1/operator/fleets", Access::OperatorInPerson, save, "Create or change a partner fleet")
            .details("A fleet with this `id` gets these data, and a new one is created. The id never changes.")
            .calls(&["FleetService/SaveFleet"])
            .fails(SAVE_ERRORS),
        put("/v1/operator/drivers/{id}/fleet", Access::OperatorInPerson, move_driver, "Move a driver to a partner fleet")
            .details(
                "Or back to the host fleet. Trips that the driver has had stay with the fleet that they had then. If the driver is \
                 online, dispatch knows about it within a minute.",
            )
            .calls(&["FleetService/MoveDriver", "DriverService/GetDriver"])
            .fails(NOT_CONFIGURED),
    ]
}

/// The partner fleets.
#[derive(Serialize, JsonSchema)]
pub struct Fleets {
    /// The fleets.
    fleets: Vec<FleetView>,
}

/// `GET /v1/operator/fleets`
pub async fn list(
    State(gateway): Shared,
    Operator(_): Operator,
    OfFleet(viewer): OfFleet,
) -> Result<Json<Fleets>, Problem> {
    let fleets = all_fleets(&gateway)
        .await?
        .into_iter()
        .map(|fleet| FleetView::new(fleet, viewer.as_ref()));
    Ok(Json(Fleets {
        fleets: fleets.collect(),
    }))
}

/// A new or changed fleet.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FleetBody {
    /// The id: 1 to 32 characters of a-z, 0-9 and _. Not `house` or `all_fleets`.
    #[schemars(with = "String", example = &"acme")]
    id: FleetId,
    /// The name of the company, at most 100 characters.
    #[schemars(example = &"Acme Taxi")]
    name: FreeText,
    /// The e-mail address of its office.
    #[serde(default)]
    #[schemars(example = &"office@example.com")]
    email: FreeText,
    /// The phone number of its office, in national or international form.
    #[serde(default)]
    #[schemars(example = &"+14155550123")]
    phone: Label,
    /// The address for invoices, on one line.
    #[serde(default)]
    address: FreeText,
    /// The tax id for invoices.
    #[serde(default)]
    tax_id: FreeText,
    /// Whether it accepts every ride that another fleet offers for at most `max_commission_bp`.
    #[serde(default)]
    accepts_rides: bool,
    /// The highest commission that it accepts without being asked, in hundredths of a percent of
    /// the fare.
    #[serde(default)]
    #[schemars(range(min = 0, max = 10_000), example = 1_000)]
    max_commission_bp: i32,
}

/// `PUT /v1/operator/fleets`
pub async fn save(
    State(gateway): Shared,
    Operator(_): Operator,
    details: ActionDetails,
    Body(body): Body<FleetBody>,
) -> Result<Json<FleetView>, Problem> {
    if [HOUSE, ALL].contains(&body.id.as_str()) {
        return Err(Problem::field(
            "id",
            "has a meaning of its own; choose another one",
        ));
    }
    details.set_object(body.id.name());
    let fleet = FleetProto {
        name: body.id.name(),
        title: body.name.into(),
        email: body.email.into(),
        phone: phone::without_city(&body.phone, gateway.shown_cities.country(None))?,
        address: body.address.into(),
        tax_id: body.tax_id.into(),
        accepts_rides: body.accepts_rides,
        max_commission_bp: body.max_commission_bp,
        create_time: None,
    };
    let request = SaveFleetRequest { fleet: Some(fleet) };
    let fleets = &gateway.peers.identity()?.fleets;
    let fleet = call!(fleets, save_fleet(request))
        .await?
        .fleet
        .ok_or_else(Problem::internal)?;
    Ok(Json(FleetView::new(fleet, None)))
}

/// Where a driver belongs.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FleetOfDriver {
    /// The id of the fleet. Null moves the driver to the host fleet.
    #[schemars(with = "Option<String>", example = &"acme")]
    fleet: Option<FleetId>,
}

/// `PUT /v1/operator/drivers/{id}/fleet`
pub async fn move_driver(
    State(gateway): Shared,
    Operator(_): Operator,
    DriverInPath(driver): DriverInPath,
    Body(body): Body<FleetOfDriver>,
) -> Result<Json<OperatorDriverView>, Problem> {
    let request = MoveDriverRequest {
        driver: driver.name(),
        fleet: fleet_access::name(body.fleet.as_ref()),
    };
    let fleets = &gateway.peers.identity()?.fleets;
    call!(fleets, move_driver(request)).await?;
    // This also replaces what this gateway knows about the driver.
    Ok(Json(get_driver(&gateway, driver).await?.into()))
}
