//! The route with which a fleet adds the drivers that it has.

use axum::{Json, extract::State};
use hexcab_proto::identity::v1::{
    CheckDriverImportRequest, ImportDriversRequest, ImportedDriver, NewDriver,
};
use hexcab_types::id::FleetId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{DocumentBody, VehicleBody};
use crate::{
    api::{
        phone,
        problem::Problem,
        text::{FreeText, Label, non_empty},
    },
    call,
    callers::fleet_access,
    rest::{
        Shared,
        input::{Body, IdempotencyKey, Operator},
    },
    views::driver::OperatorDriverView,
    workflows::suitable,
};

/// Drivers to import.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportBody {
    /// The drivers, at most 100.
    drivers: Vec<NewDriverBody>,
    /// The partner fleet of the drivers. Without it, they belong to the host fleet.
    #[serde(default)]
    #[schemars(with = "Option<String>", example = &"acme")]
    fleet: Option<FleetId>,
    /// The id of the city whose country counts for phone numbers without a country code. It is
    /// needed only if the cities are in several countries.
    #[serde(default)]
    #[schemars(example = &"sf")]
    city: Option<Label>,
    /// Whether the drivers are only checked. The ids of new drivers then refer to nobody.
    #[serde(default)]
    dry_run: bool,
}

/// A driver to import.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewDriverBody {
    /// The phone number with which they will sign in. It needs a country code unless it is of the
    /// country of the city.
    #[schemars(example = &"+14155550100")]
    phone: Label,
    /// The name that riders see.
    #[schemars(example = &"Ana")]
    first_name: FreeText,
    /// The rest of the name.
    #[serde(default)]
    last_name: FreeText,
    /// The vehicles. The driver uses the first one.
    #[serde(default)]
    vehicles: Vec<VehicleBody>,
    /// The documents.
    #[serde(default)]
    documents: Vec<DocumentBody>,
}

impl From<NewDriverBody> for NewDriver {
    fn from(driver: NewDriverBody) -> Self {
        Self {
            phone: driver.phone.into(),
            first_name: driver.first_name.into(),
            last_name: driver.last_name.into(),
            vehicles: driver.vehicles.into_iter().map(Into::into).collect(),
            documents: driver.documents.into_iter().map(Into::into).collect(),
        }
    }
}

/// The result of an import.
#[derive(Serialize, JsonSchema)]
pub struct ImportView {
    /// A result for each driver, in the order of the request.
    drivers: Vec<ImportedDriverView>,
}

/// The result for one driver.
#[derive(Serialize, JsonSchema)]
struct ImportedDriverView {
    /// Whether this request has created the driver. If not, they existed and stay as they were, or
    /// there is a problem.
    created: bool,
    /// Why the driver was not imported; null if they were.
    #[schemars(example = &"vehicles[0].seats: must be 1 to 60")]
    problem: Option<String>,
    /// The driver; null if there is a problem.
    driver: Option<OperatorDriverView>,
}

impl From<ImportedDriver> for ImportedDriverView {
    fn from(imported: ImportedDriver) -> Self {
        Self {
            created: imported.created,
            problem: non_empty(imported.problem),
            driver: imported.driver.map(Into::into),
        }
    }
}

/// `POST /v1/operator/drivers`
pub async fn import(
    State(gateway): Shared,
    Operator(_): Operator,
    key: IdempotencyKey,
    Body(body): Body<ImportBody>,
) -> Result<Json<ImportView>, Problem> {
    let city = body.city.as_ref().map(Label::as_str);
    let country = gateway.shown_cities.country(city);
    let mut drivers: Vec<NewDriver> = body.drivers.into_iter().map(Into::into).collect();
    let problems: Vec<Option<String>> = drivers
        .iter_mut()
        .map(|driver| {
            match phone::international(&driver.phone, country.as_deref(), "phone") {
                Ok(phone) => driver.phone = phone,
                Err(problem) => return Some(problem.detail),
            }
            let (field, error) =
                suitable::unknown_feature(&gateway.shown_cities, &driver.vehicles)?;
            Some(format!("{field}: {error}"))
        })
        .collect();
    let known: Vec<NewDriver> = drivers
        .into_iter()
        .zip(&problems)
        .filter_map(|(driver, problem)| problem.is_none().then_some(driver))
        .collect();
    let request = ImportDriversRequest {
        request_id: key.or_generate().to_string(),
        drivers: known,
        fleet: fleet_access::name(body.fleet.as_ref()),
    };
    let imported = if request.drivers.is_empty() && !problems.is_empty() {
        Vec::new()
    } else if body.dry_run {
        let preview = CheckDriverImportRequest {
            drivers: request.drivers,
            fleet: request.fleet,
        };
        let imports = &gateway.peers.identity()?.imports;
        call!(imports, check_driver_import(preview)).await?.drivers
    } else {
        let imports = &gateway.peers.identity()?.imports;
        call!(imports, import_drivers(request)).await?.drivers
    };
    let mut imported = imported.into_iter();
    let result = |problem: Option<String>| match problem {
        None => imported.next(),
        Some(problem) => Some(ImportedDriver {
            problem,
            ..ImportedDriver::default()
        }),
    };
    let drivers = problems.into_iter().filter_map(result).map(Into::into);
    Ok(Json(ImportView {
        drivers: drivers.collect(),
    }))
}
