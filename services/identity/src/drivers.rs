//! Drivers: what they submit, what operators decide, and whether they may go online.

pub(crate) mod config;
pub mod domain;
pub(crate) mod grpc;
pub(crate) mod hooks;
pub(crate) mod store;

use chrono::TimeDelta;
use hexcab_chassis::{Clock, GrpcServer, status::error};
use hexcab_pg::{PgError, PgFailure};
use hexcab_phone::Phone;
use hexcab_proto::{
    convert::FieldError,
    identity::v1::{
        driver_count_service_server::DriverCountServiceServer,
        driver_service_server::DriverServiceServer, fleet_service_server::FleetServiceServer,
        online_driver_service_server::OnlineDriverServiceServer,
        photo_service_server::PhotoServiceServer,
        position_key_service_server::PositionKeyServiceServer,
        shift_service_server::ShiftServiceServer,
    },
};
use hexcab_types::{DriverId, OperatorId, Page, PageToken, RequestId, RequestKey, id::FleetId};
use tonic::{Code, Status};
use uuid::Uuid;

pub use self::config::DriversConfig;
use self::{
    grpc::{
        driver_counts::DriverCountApi, drivers::DriverApi, fleets::FleetApi,
        online::OnlineDriverApi, photos::PhotoApi, position_keys::PositionKeyApi, shifts::ShiftApi,
    },
    store::DriverStore,
};
use crate::{
    context::Context,
    database::Database,
    drivers::{
        domain::{
            document,
            driver::{Changes, Driver, Refusal},
            online::{Obstacle, obstacles},
            vehicle::Plate,
        },
        store::drivers::StoredState,
    },
    events::{self, DriverEvent},
    status::{DOMAIN, store_status},
};

pub(crate) fn start(context: &Context, server: GrpcServer, drivers: DriverApi) -> GrpcServer {
    let Context { db, clock, .. } = context;

    server
        .add(PhotoServiceServer::new(PhotoApi(drivers.clone())))
        .add(OnlineDriverServiceServer::new(OnlineDriverApi(
            drivers.clone(),
        )))
        .add(DriverServiceServer::new(drivers))
        .add(FleetServiceServer::new(FleetApi {
            store: db.clone(),
            clock: clock.clone(),
        }))
        .add(PositionKeyServiceServer::new(PositionKeyApi {
            store: db.clone(),
            clock: clock.clone(),
        }))
        .add(ShiftServiceServer::new(ShiftApi {
            store: db.clone(),
            clock: clock.clone(),
        }))
        .add(DriverCountServiceServer::new(DriverCountApi {
            store: db.clone(),
        }))
}

/// Why a request about a driver failed.
#[derive(Debug, thiserror::Error)]
pub enum DriverFailure {
    /// There is no account of a driver with this id.
    #[error("there is no account of this driver; drivers get one when they sign in by phone")]
    NotFound,
    /// The driver's state does not allow the change.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// The database is not available or refused a statement.
    #[error(transparent)]
    Store(#[from] PgError),
}

impl PgFailure for DriverFailure {
    fn pg(&self) -> Option<&PgError> {
        match self {
            Self::Store(error) => Some(error),
            Self::NotFound | Self::Refused(_) => None,
        }
    }
}

impl From<DriverFailure> for Status {
    fn from(failure: DriverFailure) -> Self {
        let refused = |reason| {
            let code = Code::FailedPrecondition;
            let message = failure.to_string();
            error(code, reason, DOMAIN, message)
        };
        let invalid = |field: &str| Self::from(FieldError::new(field, failure.to_string()));
        match &failure {
            DriverFailure::NotFound => {
                let code = Code::NotFound;
                let reason = "DRIVER_NOT_FOUND";
                error(code, reason, DOMAIN, failure.to_string())
            }
            DriverFailure::Refused(Refusal::NameMissing) => invalid("first_name"),
            DriverFailure::Refused(Refusal::TooManyVehicles) => invalid("vehicles"),
            DriverFailure::Refused(Refusal::TooManyDocuments) => invalid("documents"),
            DriverFailure::Refused(Refusal::VehicleUnknown) => invalid("vehicle_in_use"),
            DriverFailure::Refused(Refusal::NotApplied) => refused("DRIVER_NOT_APPLIED"),
            DriverFailure::Refused(Refusal::Changed) => refused("DRIVER_CHANGED"),
            DriverFailure::Refused(Refusal::TooManyPhotos) => refused("TOO_MANY_PHOTOS"),
            DriverFailure::Refused(Refusal::PhotoOfUnknownDocument) => invalid("document"),
            DriverFailure::Refused(Refusal::PhotoOfUnknownVehicle) => invalid("plate"),
            DriverFailure::Refused(Refusal::PhotoUnknown) => {
                let code = Code::NotFound;
                let reason = "PHOTO_NOT_FOUND";
                error(code, reason, DOMAIN, failure.to_string())
            }
            DriverFailure::Refused(Refusal::PhotoApproved) => refused("PHOTO_APPROVED"),
            DriverFailure::Store(error) => store_status(error),
        }
    }
}

#[derive(Debug, Clone)]
pub struct NewDriver {
    /// The phone with which they will sign in.
    pub phone: Phone,
    /// The partner fleet for which they drive; none for the house.
    pub fleet: Option<FleetId>,
    pub profile: Changes,
}

#[derive(Clone)]
pub struct Drivers {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
    pub config: DriversConfig,
}

impl Drivers {
    pub(crate) fn store(&self) -> DriverStore {
        DriverStore::new(self.store.clone())
    }

    /// Submits an application or changes to it.
    ///
    /// # Errors
    /// If there is no such driver, the submission is refused, or the database is not available.
    pub async fn submit(
        &self,
        id: DriverId,
        key: &RequestKey,
        changes: Changes,
    ) -> Result<Driver, DriverFailure> {
        let now = self.clock.now();
        let submit = |driver: &mut Driver| driver.submit(changes.clone(), now);
        let event = Some(events::driver_submitted as DriverEvent);
        self.store()
            .change_driver(id, key, now, &submit, event)
            .await
    }

    /// Removes a vehicle.
    ///
    /// # Errors
    /// If there is no such driver, or the database is not available.
    pub async fn remove_vehicle(
        &self,
        id: DriverId,
        key: &RequestKey,
        plate: &Plate,
    ) -> Result<Driver, DriverFailure> {
        let remove = |driver: &mut Driver| {
            driver.remove_vehicle(plate);
            Ok(())
        };
        let now = self.clock.now();
        self.store()
            .change_driver(id, key, now, &remove, None)
            .await
    }

    /// Approves a driver. With `version`, only if that is the current one, and with their photos.
    ///
    /// # Errors
    /// If there is no such driver, they have not applied or have changed, or the database is not
    /// available.
    pub async fn approve(
        &self,
        id: DriverId,
        key: &RequestKey,
        by: OperatorId,
        version: Option<i32>,
    ) -> Result<Driver, DriverFailure> {
        let now = self.clock.now();
        let kept_until = now + TimeDelta::days(self.config.document_photo_days.into());
        let approve = |driver: &mut Driver| driver.approve_with_photos(by, version, kept_until);
        let event = Some(events::driver_approved as DriverEvent);
        self.store()
            .change_driver(id, key, now, &approve, event)
            .await
    }

    /// Suspends a driver.
    ///
    /// # Errors
    /// If there is no such driver, they have not applied, or the database is not available.
    pub async fn suspend(
        &self,
        id: DriverId,
        key: &RequestKey,
        by: OperatorId,
        reason: &str,
    ) -> Result<Driver, DriverFailure> {
        let now = self.clock.now();
        let suspend = |driver: &mut Driver| driver.suspend_with_photos(by, reason.to_owned(), now);
        let event = Some(events::driver_suspended as DriverEvent);
        self.store()
            .change_driver(id, key, now, &suspend, event)
            .await
    }

    /// Imports a driver as approved, unless they exist. Returns whether this request has created
    /// them.
    ///
    /// # Errors
    /// If the profile is refused, or the database is not available.
    pub async fn import(
        &self,
        request: RequestId,
        new: &NewDriver,
    ) -> Result<(Driver, bool), DriverFailure> {
        let account = Uuid::now_v7();
        let now = self.clock.now();
        self.store().import_driver(request, new, account, now).await
    }

    /// What [`Self::import`] would return. Nothing is saved.
    ///
    /// # Errors
    /// If the profile is refused, or the database is not available.
    pub async fn preview_import(&self, new: &NewDriver) -> Result<(Driver, bool), DriverFailure> {
        self.store()
            .check_driver_import(new, self.clock.now())
            .await
    }

    /// Reads a driver.
    ///
    /// # Errors
    /// If there is no such driver, or the database is not available.
    pub async fn get(&self, id: DriverId) -> Result<Driver, DriverFailure> {
        let driver = self.store().driver(id).await?;
        driver.ok_or(DriverFailure::NotFound)
    }

    pub async fn is_erased(&self, id: DriverId) -> Result<bool, DriverFailure> {
        Ok(self.store().is_erased(id).await?)
    }

    /// Reads a page of drivers in these states and of this fleet, the newest first. No states or no
    /// fleet mean all.
    pub async fn list(
        &self,
        states: &[StoredState],
        fleet: Option<&FleetId>,
        page: Page,
    ) -> Result<(Vec<Driver>, Option<PageToken>), DriverFailure> {
        Ok(self.store().drivers(states, fleet, page).await?)
    }

    /// What keeps a driver from going online now.
    pub fn obstacles(&self, driver: &Driver) -> Vec<Obstacle> {
        let today = document::day(self.clock.now());
        obstacles(driver, &self.config.required_documents, today)
    }
}
