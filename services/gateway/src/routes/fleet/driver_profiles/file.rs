//! The route that reads a fleet's file of drivers, with the reader of `hexcab drivers import`.

use axum::{Json, extract::State};
use chrono::NaiveDate;
use hexcab_roster::{DriverLine, Limits, Options};
use hexcab_table::Rows;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Label},
    rest::{
        Shared,
        input::{Operator, Query},
        route::Upload,
    },
    views::table::{DateOrderParam, FILE_NAME, LineProblemView, PROBLEMS_MAX},
};

const LIMITS: Limits = Limits {
    drivers: 20_000,
    problems: PROBLEMS_MAX,
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DriverFileQuery {
    /// The id of the city whose country counts for phone numbers without a country code.
    #[serde(default)]
    #[schemars(example = &"sf")]
    city: Option<Label>,
    /// The order in dates such as 05/06/2027. Without it, the other dates of the file show it.
    #[serde(default)]
    dates: Option<DateOrderParam>,
}

/// The content of a file of drivers.
#[derive(Serialize, JsonSchema)]
pub struct DriverFileView {
    /// The lines that can be read.
    lines: Vec<DriverLineView>,
    /// The first problem of each other line, for the first 100 of them.
    problems: Vec<LineProblemView>,
    /// The number of all lines that have a problem.
    problem_count: usize,
    /// The columns that were not read.
    unused_columns: Vec<String>,
}

/// A line with a driver.
#[derive(Serialize, JsonSchema)]
struct DriverLineView {
    /// The line, from 1.
    #[schemars(example = 2)]
    line: u64,
    /// The driver, as `POST /v1/operator/drivers` takes them.
    driver: ListedDriver,
}

/// A driver in a file.
#[derive(Serialize, JsonSchema)]
struct ListedDriver {
    /// The phone number with its country code.
    #[schemars(example = &"+14155550100")]
    phone: String,
    /// The name that riders see.
    first_name: String,
    /// The rest of the name.
    last_name: String,
    /// The vehicle, if the line has one.
    vehicles: Vec<ListedVehicle>,
    /// The documents.
    documents: Vec<ListedDocument>,
}

/// A vehicle in a file.
#[derive(Serialize, JsonSchema)]
struct ListedVehicle {
    /// The registration plate.
    plate: String,
    /// The manufacturer.
    make: String,
    /// The model.
    model: String,
    /// The colour.
    colour: String,
    /// The number of seats for riders.
    seats: i32,
    /// The products that the vehicle can serve.
    products: Vec<String>,
    /// Whether it takes a wheelchair.
    wheelchair_access: bool,
    /// What else it offers.
    features: Vec<String>,
}

/// A document in a file.
#[derive(Serialize, JsonSchema)]
struct ListedDocument {
    /// The kind, such as insurance.
    kind: String,
    /// The number.
    number: String,
    /// The last valid day; null if the document does not expire.
    expires_on: Option<NaiveDate>,
}

impl From<DriverLine> for DriverLineView {
    fn from(line: DriverLine) -> Self {
        let vehicles = line.vehicle.into_iter().map(|vehicle| ListedVehicle {
            plate: vehicle.plate,
            make: vehicle.make,
            model: vehicle.model,
            colour: vehicle.colour,
            seats: vehicle.seats,
            products: vehicle.products,
            wheelchair_access: vehicle.wheelchair_access,
            features: vehicle.features,
        });
        let documents = line.documents.into_iter().map(|document| ListedDocument {
            kind: document.kind,
            number: document.number,
            expires_on: document.expires_on,
        });
        Self {
            line: line.line,
            driver: ListedDriver {
                phone: line.phone,
                first_name: line.first_name,
                last_name: line.last_name,
                vehicles: vehicles.collect(),
                documents: documents.collect(),
            },
        }
    }
}

/// `POST /v1/operator/driver-files`
pub async fn read(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<DriverFileQuery>,
    Upload(content): Upload,
) -> Result<Json<DriverFileView>, Problem> {
    let city = query.city.as_ref().map(Label::as_str);
    let options = Options {
        dates: query.dates.map(Into::into),
        country: gateway.shown_cities.country(city),
        limits: Some(LIMITS),
        ..Options::default()
    };
    // A file of 3 MB takes too long for an async thread.
    let roster = tokio::task::spawn_blocking(move || {
        hexcab_roster::read(
            |names| Rows::from_bytes(FILE_NAME, &content, names),
            &options,
        )
    })
    .await
    .map_err(|_| Problem::internal())?
    .map_err(|error| Problem::field("body", error.to_string()))?;
    let problems = roster
        .problems
        .into_iter()
        .filter_map(|error| error.into_line_problem().ok());
    Ok(Json(DriverFileView {
        lines: roster.drivers.into_iter().map(Into::into).collect(),
        problems: problems.map(Into::into).collect(),
        problem_count: roster.problem_count,
        unused_columns: roster.unused_columns,
    }))
}
