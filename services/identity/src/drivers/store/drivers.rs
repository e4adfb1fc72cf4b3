//! Drivers with their vehicles and documents. A change reads the driver, applies a rule of the
//! domain and writes the result, in one transaction.

use chrono::NaiveDate;
use hexcab_bus::outbox;
use hexcab_pg::{PgError, invalid_row, named, push_page, requests};
use hexcab_types::{
    DriverId, FeatureSet, OperatorId, Page, PageToken, RequestId, RequestKey, Timestamp,
    id::FleetId, text_enum,
};
use serde::{Deserialize, Serialize};
use sqlx::{PgConnection, PgExecutor, Postgres, QueryBuilder, types::Json};
use uuid::Uuid;

use super::{
    DriverStore,
    fleets::{self, stored_or_house},
    photo_rows::{self, PhotoRow},
    stored,
};
use crate::{
    database::requests::check_repeated,
    domain::{
        account::{AccountId, Role},
        line::Line,
    },
    drivers::{
        DriverFailure, NewDriver,
        domain::{
            document::Document,
            driver::{Application, Driver, Name, Refusal, State},
            submitted::Submitted,
            vehicle::Vehicle,
        },
    },
    events::{self, DriverEvent},
    sign_in::hooks::{PhoneOwner, find_or_create_account_of_phone},
};

text_enum! {
    /// The column `state`. Drivers who have only signed in have no row.
    pub enum StoredState {
        Applied = "APPLIED",
        Approved = "APPROVED",
        Suspended = "SUSPENDED",
    }
}

impl From<&State> for StoredState {
    fn from(state: &State) -> Self {
        match state {
            State::Applied => Self::Applied,
            State::Approved => Self::Approved,
            State::Suspended { .. } => Self::Suspended,
        }
    }
}

/// The columns of [`DriverRow`], from `accounts a` and `drivers d`.
macro_rules! columns {
    () => {
        "a.account_id, a.phone, a.fleet, d.version, d.state, d.suspension_reason, d.decided_by, d.first_name, d.last_name, \
         d.new_first_name, d.new_last_name, d.vehicle_in_use, d.create_time, \
         (SELECT coalesce(jsonb_agg(v ORDER BY v.plate, v.approved DESC), '[]') FROM vehicles v \
          WHERE v.account_id = a.account_id) AS vehicles, \
         (SELECT coalesce(jsonb_agg(o ORDER BY o.kind, o.approved DESC), '[]') FROM documents o \
          WHERE o.account_id = a.account_id) AS documents, \
         (SELECT coalesce(jsonb_agg(p ORDER BY p.create_time, p.photo_id), '[]') FROM photos p \
          WHERE p.account_id = a.account_id) AS photos"
    };
}

/// A driver. The columns of `drivers` are null if they have not applied.
#[derive(sqlx::FromRow)]
struct DriverRow {
    account_id: Uuid,
    phone: Option<String>,
    fleet: Option<String>,
    version: Option<i32>,
    state: Option<String>,
    suspension_reason: Option<String>,
    decided_by: Option<Uuid>,
    first_name: Option<String>,
    last_name: Option<String>,
    new_first_name: Option<String>,
    new_last_name: Option<String>,
    vehicle_in_use: Option<String>,
    create_time: Option<Timestamp>,
    vehicles: Json<Vec<VehicleRow>>,
    documents: Json<Vec<DocumentRow>>,
    photos: Json<Vec<PhotoRow>>,
}

#[derive(Serialize, Deserialize)]
struct VehicleRow {
    account_id: Uuid,
    plate: String,
    approved: bool,
    make: String,
    model: String,
    colour: String,
    seats: i32,
    products: Vec<String>,
    features: Vec<String>,
}

#[derive(Serialize, Deserialize)]
struct DocumentRow {
    account_id: Uuid,
    kind: String,
    approved: bool,
    number: String,
    expire_date: Option<NaiveDate>,
}

impl DriverRow {
    fn driver(self) -> Result<Driver, PgError> {
        Ok(Driver {
            id: self.account_id.into(),
            phone: self.phone.as_deref().map(stored).transpose()?,
            fleet: stored_or_house(self.fleet.clone())?,
            application: self.application()?,
        })
    }

    fn application(self) -> Result<Option<Application>, PgError> {
        let (Some(version), Some(state), Some(created_at)) =
            (self.version, self.state, self.create_time)
        else {
            return Ok(None);
        };
        let state = match StoredState::parse(&state) {
            Some(StoredState::Applied) => State::Applied,
            Some(StoredState::Approved) => State::Approved,
            Some(StoredState::Suspended) => State::Suspended {
                reason: self.suspension_reason.unwrap_or_default(),
            },
            None => return Err(invalid_row("the state is unknown")),
        };
        let name = name(self.first_name, self.last_name)?;
        let vehicles = self.vehicles.0.into_iter().map(VehicleRow::vehicle);
        let documents = self.documents.0.into_iter().map(DocumentRow::document);
        let photos = self.photos.0.into_iter().map(PhotoRow::photo);
        Ok(Some(Application {
            version,
            state,
            decided_by: self.decided_by.map(OperatorId::from),
            name: name.ok_or_else(|| invalid_row("the name is missing"))?,
            new_name: self::name(self.new_first_name, self.new_last_name)?,
            vehicles: vehicles.collect::<Result<_, _>>()?,
            vehicle_in_use: self.vehicle_in_use.as_deref().map(stored).transpose()?,
            documents: documents.collect::<Result<_, _>>()?,
            photos: photos.collect::<Result<_, _>>()?,
            created_at,
        }))
    }
}

fn name(first: Option<String>, last: Option<String>) -> Result<Option<Name>, PgError> {
    let Some(first) = first else {
        return Ok(None);
    };
    let last = last.filter(|last| !last.is_empty());
    Ok(Some(Name {
        first: stored(&first)?,
        last: last.as_deref().map(stored).transpose()?,
    }))
}

impl VehicleRow {
    fn new(driver: DriverId, vehicle: &Submitted<Vehicle>) -> Self {
        let Submitted { item, approved } = vehicle;
        Self {
            account_id: driver.uuid(),
            plate: item.plate.to_string(),
            approved: *approved,
            make: item.make.to_string(),
            model: item.model.to_string(),
            colour: item.colour.to_string(),
            seats: item.seats,
            products: item.products.iter().map(ToString::to_string).collect(),
            features: item.features.names(),
        }
    }

    fn vehicle(self) -> Result<Submitted<Vehicle>, PgError> {
        let products = self.products.iter().map(|product| stored(product));
        let features = FeatureSet::parse(self.features).map_err(invalid_row)?;
        Ok(Submitted {
            item: Vehicle {
                plate: stored(&self.plate)?,
                make: stored(&self.make)?,
                model: stored(&self.model)?,
                colour: stored(&self.colour)?,
                seats: self.seats,
                products: products.collect::<Result<_, _>>()?,
                features,
            },
            approved: self.approved,
        })
    }
}

impl DocumentRow {
    fn new(driver: DriverId, document: &Submitted<Document>) -> Self {
        let Submitted { item, approved } = document;
        Self {
            account_id: driver.uuid(),
            kind: item.kind.as_str().to_owned(),
            approved: *approved,
            number: item.number.to_string(),
            expire_date: item.expires_on,
        }
    }

    fn document(self) -> Result<Submitted<Document>, PgError> {
        Ok(Submitted {
            item: Document {
                kind: stored(&self.kind)?,
                number: stored(&self.number)?,
                expires_on: self.expire_date,
            },
            approved: self.approved,
        })
    }
}

impl DriverStore {
    /// Reads a driver. Returns none if there is no account of a driver with this id.
    pub async fn driver(&self, id: DriverId) -> Result<Option<Driver>, PgError> {
        driver(self.db.pg.pool(), id).await
    }

    /// Reads a page of drivers who have applied, the newest first, and the token of the next page.
    /// No states mean all, and no fleet means those of the house and of all fleets.
    pub async fn drivers(
        &self,
        states: &[StoredState],
        fleet: Option<&FleetId>,
        page: Page,
    ) -> Result<(Vec<Driver>, Option<PageToken>), PgError> {
        let mut query = QueryBuilder::<Postgres>::new(concat!(
            "SELECT ",
            columns!(),
            " FROM drivers d JOIN accounts a USING (account_id) WHERE true"
        ));
        if !states.is_empty() {
            let states: Vec<&str> = states.iter().map(|state| state.as_str()).collect();
            query
                .push(" AND d.state = ANY (")
                .push_bind(states)
                .push(")");
        }
        if let Some(fleet) = fleet {
            query.push(" AND a.fleet = ").push_bind(fleet.as_str());
        }
        push_page(&mut query, &page, "d.create_time", "d.account_id");
        let mut rows: Vec<DriverRow> = query.build_query_as().fetch_all(self.db.pg.pool()).await?;
        let next = page.next_token(&mut rows, |last| PageToken {
            created_at: last.create_time.unwrap_or_default(),
            id: last.account_id,
        });
        let drivers: Result<_, _> = rows.into_iter().map(DriverRow::driver).collect();
        Ok((drivers?, next))
    }

    /// Changes a driver, and publishes `event`. A repeated request changes nothing, and returns the
    /// driver.
    ///
    /// # Errors
    /// If there is no such driver, the change is refused, or the database is not available.
    pub async fn change_driver(
        &self,
        id: DriverId,
        key: &RequestKey,
        now: Timestamp,
        change: &(dyn Fn(&mut Driver) -> Result<(), Refusal> + Send + Sync),
        event: Option<DriverEvent>,
    ) -> Result<Driver, DriverFailure> {
        self.db
            .pg
            .idempotent("identity.change_driver", |mut tx| async move {
                let is_new = requests::claim(&mut tx, key, now).await?;
                let found = driver(&mut *tx, id).await?;
                let mut driver = found.ok_or(DriverFailure::NotFound)?;
                if is_new {
                    change(&mut driver)?;
                    save(&mut tx, &mut driver, None).await?;
                    publish(&mut tx, &driver, event, now).await?;
                } else {
                    check_repeated(&mut tx, key).await?;
                }
                Ok(driver)
            })
            .await
    }

    /// Adds a driver who is approved, unless the phone's owner has applied or was imported. Returns
    /// whether this request has added them. `account` is the id for a new account.
    ///
    /// # Errors
    /// If the profile is refused, or the database is not available.
    pub async fn import_driver(
        &self,
        request: RequestId,
        new: &NewDriver,
        account: Uuid,
        now: Timestamp,
    ) -> Result<(Driver, bool), DriverFailure> {
        self.db
            .pg
            .idempotent("identity.import_driver", |mut tx| async move {
                import(&mut tx, request, new, account, now).await
            })
            .await
    }

    /// Runs an import and rolls it back, so that a preview meets every check of the database.
    ///
    /// # Errors
    /// If the profile is refused, or the database is not available.
    pub async fn check_driver_import(
        &self,
        new: &NewDriver,
        now: Timestamp,
    ) -> Result<(Driver, bool), DriverFailure> {
        #[expect(
            clippy::disallowed_methods,
            reason = "the transaction is never committed"
        )]
        let mut tx = self.db.pg.pool().begin().await.map_err(PgError::from)?;
        let imported = import(&mut tx, Uuid::now_v7().into(), new, Uuid::now_v7(), now).await;
        tx.rollback().await.map_err(PgError::from)?;
        imported
    }
}

async fn import(
    connection: &mut PgConnection,
    request: RequestId,
    new: &NewDriver,
    account: Uuid,
    now: Timestamp,
) -> Result<(Driver, bool), DriverFailure> {
    let owner = PhoneOwner {
        phone: new.phone.clone(),
        role: Role::Driver,
    };
    let id = find_or_create_account_of_phone(connection, &owner, account, now).await?;
    let id = DriverId::from(id);
    let found = driver(&mut *connection, id).await?;
    let mut driver = found.ok_or(DriverFailure::NotFound)?;
    let profile = if driver.application.is_none() {
        Some(new.profile.clone())
    } else {
        driver
            .missing_since_import(&new.profile)
            .filter(|_| driver.fleet == new.fleet)
    };
    let Some(profile) = profile else {
        // A repeated request finds the driver whom it has added, and must report the
        // same result.
        let is_own = was_imported_by(connection, id, request).await?;
        return Ok((driver, is_own));
    };
    if new.fleet.is_some() && new.fleet != driver.fleet {
        fleets::move_driver(connection, id, new.fleet.as_ref(), now).await?;
        driver.fleet.clone_from(&new.fleet);
    }
    driver.submit(profile, now)?;
    driver.approve(None, None)?;
    save(connection, &mut driver, Some(request)).await?;
    publish(connection, &driver, Some(events::driver_approved), now).await?;
    Ok((driver, true))
}

pub(super) async fn driver(
    executor: impl PgExecutor<'_>,
    id: DriverId,
) -> Result<Option<Driver>, PgError> {
    let row: Option<DriverRow> = sqlx::query_as(concat!(
        "SELECT ",
        columns!(),
        " FROM accounts a LEFT JOIN drivers d USING (account_id) WHERE a.account_id = $1 AND a.role = $2"
    ))
    .bind(id.uuid())
    .bind(Role::Driver.as_str())
    .fetch_optional(executor)
    .await?;
    row.map(DriverRow::driver).transpose()
}

pub(super) async fn publish(
    connection: &mut PgConnection,
    driver: &Driver,
    event: Option<DriverEvent>,
    now: Timestamp,
) -> Result<(), PgError> {
    if let (Some(event), Some(application)) = (event, &driver.application) {
        let event = event(application.version);
        let event = events::outgoing(AccountId::Driver(driver.id), event, now);
        outbox::append(connection, &event).await?;
    }
    Ok(())
}

async fn was_imported_by(
    connection: &mut PgConnection,
    id: DriverId,
    request: RequestId,
) -> Result<bool, PgError> {
    let import: Option<Uuid> =
        sqlx::query_scalar("SELECT import_id FROM drivers WHERE account_id = $1")
            .bind(id.uuid())
            .fetch_one(connection)
            .await?;
    Ok(import == Some(request.uuid()))
}

/// Writes the next version of a driver who has applied.
pub(super) async fn save(
    connection: &mut PgConnection,
    driver: &mut Driver,
    import: Option<RequestId>,
) -> Result<(), PgError> {
    let id = driver.id;
    let Some(application) = &mut driver.application else {
        return Ok(());
    };
    application.version += 1;
    let suspension_reason = match &application.state {
        State::Suspended { reason } => Some(reason.as_str()),
        State::Applied | State::Approved => None,
    };
    let last = |name: &Name| name.last.as_ref().map_or("", Line::as_str).to_owned();
    let new_name = application.new_name.as_ref();
    named!(
        query,
        "INSERT INTO drivers (account_id, version, state, suspension_reason, decided_by, \
             first_name, last_name, new_first_name, new_last_name, vehicle_in_use, \
             import_id, create_time) \
         VALUES ($id, $version, $state, $suspension_reason, $decided_by, \
             $first_name, $last_name, $new_first_name, $new_last_name, $vehicle_in_use, \
             $import, $created_at) \
         ON CONFLICT (account_id) DO UPDATE \
         SET (version, state, suspension_reason, decided_by, \
             first_name, last_name, new_first_name, new_last_name, vehicle_in_use) \
         = ($version, $state, $suspension_reason, $decided_by, \
             $first_name, $last_name, $new_first_name, $new_last_name, $vehicle_in_use)",
        id = id.uuid(),
        version = application.version,
        state = StoredState::from(&application.state).as_str(),
        suspension_reason,
        decided_by = application.decided_by.map(OperatorId::uuid),
        first_name = application.name.first.as_str(),
        last_name = last(&application.name),
        new_first_name = new_name.map(|name| name.first.as_str()),
        new_last_name = new_name.map(last),
        vehicle_in_use = application.vehicle_in_use.as_ref().map(ToString::to_string),
        import = import.map(RequestId::uuid),
        created_at = application.created_at,
    )
    .execute(&mut *connection)
    .await?;
    let vehicles: Vec<_> = application
        .vehicles
        .iter()
        .map(|it| VehicleRow::new(id, it))
        .collect();
    let documents: Vec<_> = application
        .documents
        .iter()
        .map(|it| DocumentRow::new(id, it))
        .collect();
    // A driver has few of these rows, so they are replaced instead of compared.
    for old in [
        "DELETE FROM vehicles WHERE account_id = $1",
        "DELETE FROM documents WHERE account_id = $1",
    ] {
        sqlx::query(old)
            .bind(id.uuid())
            .execute(&mut *connection)
            .await?;
    }
    sqlx::query(
        "INSERT INTO vehicles (account_id, plate, approved, make, model, colour, seats, products, features) \
         SELECT account_id, plate, approved, make, model, colour, seats, products, features \
         FROM jsonb_populate_recordset(NULL::vehicles, $1)",
    )
    .bind(Json(vehicles))
    .execute(&mut *connection)
    .await?;
    sqlx::query(
        "INSERT INTO documents (account_id, kind, approved, number, expire_date) \
         SELECT account_id, kind, approved, number, expire_date FROM jsonb_populate_recordset(NULL::documents, $1)",
    )
    .bind(Json(documents))
    .execute(&mut *connection)
    .await?;
    photo_rows::save(connection, id, &application.photos).await
}

impl DriverStore {
    /// Those of these drivers who have an account.
    pub(crate) async fn drivers_among(&self, ids: &[Uuid]) -> Result<Vec<Driver>, PgError> {
        let rows: Vec<DriverRow> = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM accounts a LEFT JOIN drivers d USING (account_id) WHERE a.account_id = ANY ($1) AND a.role = $2"
        ))
        .bind(ids)
        .bind(Role::Driver.as_str())
        .fetch_all(self.db.pg.pool())
        .await?;
        rows.into_iter().map(DriverRow::driver).collect()
    }

    pub async fn is_erased(&self, driver: DriverId) -> Result<bool, PgError> {
        let erased = "SELECT EXISTS (SELECT FROM erasures WHERE account_id = $1 AND role = $2)";
        Ok(sqlx::query_scalar(erased)
            .bind(driver.uuid())
            .bind(Role::Driver.as_str())
            .fetch_one(self.db.pg.pool())
            .await?)
    }
}
