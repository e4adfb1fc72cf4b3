//! The gRPC API for drivers. It converts requests and responses; [`Drivers`] does the work.

use hexcab_proto::{
    convert::{
        FieldError, enum_text, name, optional_name, page, parsed, request_key, to_timestamp,
    },
    identity::v1::{self as pb, driver_service_server::DriverService},
};
use hexcab_types::{DriverId, FeatureSet, OperatorId, ProductId, id::FleetId};
use tonic::{Request, Response, Status};

use crate::{
    domain::line::Line,
    drivers::{
        DriverFailure, Drivers, NewDriver,
        domain::{
            document::Document,
            driver::{Application, Changes, Driver, Name, State},
            features::{self, WHEELCHAIR},
            online,
            submitted::Submitted,
            vehicle::Vehicle,
        },
        store::drivers::StoredState,
    },
};

const SEATS: std::ops::RangeInclusive<i32> = 1..=60;
const PRODUCTS_MAX: usize = 20;
const FEATURES_MAX: usize = 16;
/// The product of a vehicle that names none.
const DEFAULT_PRODUCT: &str = "standard";
/// Maximum length of the reason for a suspension or a rejected photo, characters.
const REASON_MAX: usize = 500;
const IMPORT_MAX: usize = 100;

/// Implements the gRPC service `DriverService`.
#[derive(Clone)]
pub struct DriverApi(pub Drivers);

#[tonic::async_trait]
impl DriverService for DriverApi {
    async fn submit_driver(
        &self,
        request: Request<pb::SubmitDriverRequest>,
    ) -> Result<Response<pb::SubmitDriverResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("SubmitDriver", &request.request_id, &request)?;
        let id = name(&request.driver, "driver")?;
        let changes = Changes {
            name: person(&request.first_name, &request.last_name)?,
            vehicles: vehicles(request.vehicles)?,
            documents: documents(request.documents)?,
            vehicle_in_use: optional(&request.vehicle_in_use, "vehicle_in_use")?,
        };
        let driver = self.0.submit(id, &key, changes).await?;
        let driver = Some(self.driver(&driver));
        Ok(Response::new(pb::SubmitDriverResponse { driver }))
    }

    async fn remove_vehicle(
        &self,
        request: Request<pb::RemoveVehicleRequest>,
    ) -> Result<Response<pb::RemoveVehicleResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("RemoveVehicle", &request.request_id, &request)?;
        let id = name(&request.driver, "driver")?;
        let plate = parsed(&request.plate, "plate")?;
        let driver = self.0.remove_vehicle(id, &key, &plate).await?;
        let driver = Some(self.driver(&driver));
        Ok(Response::new(pb::RemoveVehicleResponse { driver }))
    }

    async fn get_driver(
        &self,
        request: Request<pb::GetDriverRequest>,
    ) -> Result<Response<pb::GetDriverResponse>, Status> {
        let id = name(&request.get_ref().name, "name")?;
        let driver = match self.0.get(id).await {
            Ok(driver) => self.driver(&driver),
            Err(DriverFailure::NotFound) if self.0.is_erased(id).await? => erased(id),
            Err(failure) => return Err(failure.into()),
        };
        let driver = Some(driver);
        Ok(Response::new(pb::GetDriverResponse { driver }))
    }

    async fn list_drivers(
        &self,
        request: Request<pb::ListDriversRequest>,
    ) -> Result<Response<pb::ListDriversResponse>, Status> {
        let request = request.get_ref();
        let page = page(request.page_size, &request.page_token)?;
        let states = request
            .states
            .iter()
            .map(|state| stored_state(*state))
            .collect::<Result<Vec<_>, _>>()?;
        let fleet: Option<FleetId> = optional_name(&request.fleet, "fleet")?;
        let (drivers, next) = self.0.list(&states, fleet.as_ref(), page).await?;
        Ok(Response::new(pb::ListDriversResponse {
            drivers: drivers.iter().map(|driver| self.driver(driver)).collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }

    async fn approve_driver(
        &self,
        request: Request<pb::ApproveDriverRequest>,
    ) -> Result<Response<pb::ApproveDriverResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("ApproveDriver", &request.request_id, &request)?;
        let id = name(&request.name, "name")?;
        let operator: OperatorId = name(&request.operator, "operator")?;
        let version = Some(request.version).filter(|version| *version != 0);
        let driver = self.0.approve(id, &key, operator, version).await?;
        let driver = Some(self.driver(&driver));
        Ok(Response::new(pb::ApproveDriverResponse { driver }))
    }

    async fn suspend_driver(
        &self,
        request: Request<pb::SuspendDriverRequest>,
    ) -> Result<Response<pb::SuspendDriverResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("SuspendDriver", &request.request_id, &request)?;
        let id = name(&request.name, "name")?;
        let operator: OperatorId = name(&request.operator, "operator")?;
        let reason = reason_for_driver(&request.reason)?;
        let driver = self.0.suspend(id, &key, operator, reason).await?;
        let driver = Some(self.driver(&driver));
        Ok(Response::new(pb::SuspendDriverResponse { driver }))
    }

    async fn import_drivers(
        &self,
        request: Request<pb::ImportDriversRequest>,
    ) -> Result<Response<pb::ImportDriversResponse>, Status> {
        let request = request.into_inner();
        let id = parsed(&request.request_id, "request_id")?;
        let drivers = self
            .import(Some(id), request.drivers, &request.fleet)
            .await?;
        Ok(Response::new(pb::ImportDriversResponse { drivers }))
    }

    async fn check_driver_import(
        &self,
        request: Request<pb::CheckDriverImportRequest>,
    ) -> Result<Response<pb::CheckDriverImportResponse>, Status> {
        let request = request.into_inner();
        let drivers = self.import(None, request.drivers, &request.fleet).await?;
        Ok(Response::new(pb::CheckDriverImportResponse { drivers }))
    }
}

impl DriverApi {
    /// Without a request, nothing is saved.
    async fn import(
        &self,
        request: Option<hexcab_types::RequestId>,
        new_drivers: Vec<pb::NewDriver>,
        fleet: &str,
    ) -> Result<Vec<pb::ImportedDriver>, Status> {
        let fleet: Option<FleetId> = optional_name(fleet, "fleet")?;
        if !(1..=IMPORT_MAX).contains(&new_drivers.len()) {
            let problem = format!("must have 1 to {IMPORT_MAX} entries");
            return Err(FieldError::new("drivers", problem).into());
        }
        let mut drivers = Vec::with_capacity(new_drivers.len());
        for new in new_drivers {
            let imported = match (new_driver(new, fleet.clone()), request) {
                (Ok(new), Some(request)) => self.0.import(request, &new).await,
                (Ok(new), None) => self.0.preview_import(&new).await,
                (Err(problem), _) => {
                    drivers.push(refused(&problem));
                    continue;
                }
            };
            drivers.push(match imported {
                Ok((driver, created)) => pb::ImportedDriver {
                    driver: Some(self.driver(&driver)),
                    created,
                    problem: String::new(),
                },
                Err(DriverFailure::Refused(refusal)) => refused(&refusal),
                Err(failure @ (DriverFailure::NotFound | DriverFailure::Store(_))) => {
                    return Err(failure.into());
                }
            });
        }
        Ok(drivers)
    }

    /// The drivers with these ids, each of which has or had an account.
    pub(crate) async fn current_or_erased(
        &self,
        ids: &[uuid::Uuid],
    ) -> Result<Vec<pb::Driver>, hexcab_pg::PgError> {
        let found = self.0.store().drivers_among(ids).await?;
        let describe = |id: DriverId| {
            found
                .iter()
                .find(|driver| driver.id == id)
                .map_or_else(|| erased(id), |driver| self.driver(driver))
        };
        Ok(ids
            .iter()
            .copied()
            .map(DriverId::from)
            .map(describe)
            .collect())
    }

    pub(crate) fn driver(&self, driver: &Driver) -> pb::Driver {
        let obstacles = self
            .0
            .obstacles(driver)
            .into_iter()
            .map(|obstacle| pb::Obstacle {
                reason: obstacle.reason.as_str().to_owned(),
                detail: obstacle.detail,
            });
        let known = pb::Driver {
            name: driver.id.name(),
            phone: driver
                .phone
                .as_ref()
                .map(ToString::to_string)
                .unwrap_or_default(),
            state: pb::DriverState::New.into(),
            obstacles: obstacles.collect(),
            next_to_expire: online::next_to_expire(driver, &self.0.config.required_documents)
                .map(Into::into),
            features: features::features(driver).names(),
            fleet: driver.fleet.as_ref().map(FleetId::name).unwrap_or_default(),
            ..pb::Driver::default()
        };
        match &driver.application {
            Some(application) => with_application(known, application),
            None => known,
        }
    }
}

/// A driver whose account was erased. They may not go online with an access token that has not
/// expired yet.
pub(super) fn erased(id: DriverId) -> pb::Driver {
    let obstacle = pb::Obstacle {
        reason: "DRIVER_NOT_APPLIED".to_owned(),
        detail: "the account was erased".to_owned(),
    };
    pb::Driver {
        name: id.name(),
        state: pb::DriverState::New.into(),
        obstacles: vec![obstacle],
        ..pb::Driver::default()
    }
}

fn with_application(known: pb::Driver, application: &Application) -> pb::Driver {
    let last = |name: &Name| name.last.as_ref().map(ToString::to_string);
    let (state, suspension_reason) = match &application.state {
        State::Applied => (pb::DriverState::Applied, ""),
        State::Approved => (pb::DriverState::Approved, ""),
        State::Suspended { reason } => (pb::DriverState::Suspended, reason.as_str()),
    };
    let new_name = application.new_name.as_ref();
    let in_use = application.plate_in_use();
    let decided_by = application.decided_by.map(OperatorId::name);
    pb::Driver {
        state: state.into(),
        suspension_reason: suspension_reason.to_owned(),
        first_name: application.name.first.to_string(),
        last_name: last(&application.name).unwrap_or_default(),
        new_first_name: new_name
            .map(|name| name.first.to_string())
            .unwrap_or_default(),
        new_last_name: new_name.and_then(last).unwrap_or_default(),
        vehicles: application.vehicles.iter().map(Into::into).collect(),
        vehicle_in_use: in_use.map(ToString::to_string).unwrap_or_default(),
        documents: application.documents.iter().map(Into::into).collect(),
        photos: application.photos.iter().map(Into::into).collect(),
        decided_by: decided_by.unwrap_or_default(),
        version: application.version,
        create_time: Some(to_timestamp(application.created_at)),
        ..known
    }
}

impl From<&Submitted<Vehicle>> for pb::Vehicle {
    fn from(vehicle: &Submitted<Vehicle>) -> Self {
        let Submitted { item, approved } = vehicle;
        Self {
            plate: item.plate.to_string(),
            make: item.make.to_string(),
            model: item.model.to_string(),
            colour: item.colour.to_string(),
            seats: item.seats,
            products: item.products.iter().map(ToString::to_string).collect(),
            wheelchair_access: item.features.iter().any(|it| it.as_str() == WHEELCHAIR),
            approved: *approved,
            features: item.features.names(),
        }
    }
}

impl From<&Submitted<Document>> for pb::Document {
    fn from(document: &Submitted<Document>) -> Self {
        let Submitted { item, approved } = document;
        let expires_on = item.expires_on.map(|last| last.to_string());
        Self {
            kind: item.kind.as_str().to_owned(),
            number: item.number.to_string(),
            expire_date: expires_on.unwrap_or_default(),
            approved: *approved,
        }
    }
}

fn refused(problem: &impl ToString) -> pb::ImportedDriver {
    pb::ImportedDriver {
        driver: None,
        created: false,
        problem: problem.to_string(),
    }
}

fn new_driver(new: pb::NewDriver, fleet: Option<FleetId>) -> Result<NewDriver, FieldError> {
    let first: Line = parsed(&new.first_name, "first_name")?;
    Ok(NewDriver {
        phone: parsed(&new.phone, "phone")?,
        fleet,
        profile: Changes {
            name: person(first.as_str(), &new.last_name)?,
            vehicles: vehicles(new.vehicles)?,
            documents: documents(new.documents)?,
            vehicle_in_use: None,
        },
    })
}

/// The state to list. Drivers who have not applied are in no list.
fn stored_state(state: i32) -> Result<StoredState, FieldError> {
    let text = enum_text::<pb::DriverState>(state, "states")?;
    StoredState::parse(text)
        .ok_or_else(|| FieldError::new("states", format!("drivers in state {text} are not listed")))
}

pub(super) fn reason_for_driver(text: &str) -> Result<&str, FieldError> {
    let text = text.trim();
    match text.chars().count() {
        0 => Err(FieldError::new("reason", "is required: the driver sees it")),
        1..=REASON_MAX => Ok(text),
        _ => {
            let problem = format!("has more than {REASON_MAX} characters");
            Err(FieldError::new("reason", problem))
        }
    }
}

/// Parses an optional text. An empty one is none.
pub(super) fn optional<T>(text: &str, field: &str) -> Result<Option<T>, FieldError>
where
    T: std::str::FromStr<Err: std::fmt::Display>,
{
    let given = Some(text).filter(|text| !text.is_empty());
    given.map(|text| parsed(text, field)).transpose()
}

/// The name of a person, or none if both parts are empty.
fn person(first: &str, last: &str) -> Result<Option<Name>, FieldError> {
    let last = optional(last, "last_name")?;
    if first.is_empty() && last.is_none() {
        return Ok(None);
    }
    let first = parsed(first, "first_name")?;
    Ok(Some(Name { first, last }))
}

fn vehicles(all: Vec<pb::Vehicle>) -> Result<Vec<Vehicle>, FieldError> {
    let all = all.into_iter().enumerate();
    all.map(|(index, vehicle)| {
        let field = |name: &str| format!("vehicles[{index}].{name}");
        if !SEATS.contains(&vehicle.seats) {
            let problem = format!("must be {} to {}", SEATS.start(), SEATS.end());
            return Err(FieldError::new(field("seats"), problem));
        }
        Ok(Vehicle {
            plate: parsed(&vehicle.plate, &field("plate"))?,
            make: parsed(&vehicle.make, &field("make"))?,
            model: parsed(&vehicle.model, &field("model"))?,
            colour: parsed(&vehicle.colour, &field("colour"))?,
            seats: vehicle.seats,
            products: products(vehicle.products, &field("products"))?,
            features: features(
                vehicle.features,
                vehicle.wheelchair_access,
                &field("features"),
            )?,
        })
    })
    .collect()
}

/// The features of a vehicle. The API has a field of its own for wheelchair access.
fn features(
    mut names: Vec<String>,
    wheelchair_access: bool,
    field: &str,
) -> Result<FeatureSet, FieldError> {
    if names.len() > FEATURES_MAX {
        let problem = format!("has more than {FEATURES_MAX} entries");
        return Err(FieldError::new(field, problem));
    }
    if wheelchair_access {
        names.push(WHEELCHAIR.to_owned());
    }
    let features =
        FeatureSet::parse(names).map_err(|error| FieldError::new(field, error.to_string()))?;
    match features.iter().find(|feature| feature.is_derived()) {
        None => Ok(features),
        Some(derived) => {
            let problem = format!("{derived} is not a feature of vehicles; remove it");
            Err(FieldError::new(field, problem))
        }
    }
}

fn products(mut names: Vec<String>, field: &str) -> Result<Vec<ProductId>, FieldError> {
    if names.len() > PRODUCTS_MAX {
        let problem = format!("has more than {PRODUCTS_MAX} entries");
        return Err(FieldError::new(field, problem));
    }
    if names.is_empty() {
        names.push(DEFAULT_PRODUCT.to_owned());
    }
    names.iter().map(|name| parsed(name, field)).collect()
}

fn documents(all: Vec<pb::Document>) -> Result<Vec<Document>, FieldError> {
    let all = all.into_iter().enumerate();
    all.map(|(index, document)| {
        let field = |name: &str| format!("documents[{index}].{name}");
        let expires_on = optional(&document.expire_date, &field("expire_date"));
        let expected = "must be the last valid day, such as 2027-05-30";
        Ok(Document {
            kind: parsed(&document.kind, &field("kind"))?,
            number: parsed(&document.number, &field("number"))?,
            expires_on: expires_on.map_err(|error| FieldError::new(error.field, expected))?,
        })
    })
    .collect()
}
