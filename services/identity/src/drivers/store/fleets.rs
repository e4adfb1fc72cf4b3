//! Partner fleets, and which drivers belong to them.

use hexcab_bus::outbox;
use hexcab_pg::{PgError, invalid_row, named};
use hexcab_phone::Phone;
use hexcab_proto::identity::v1::{DriverMoved, identity_event::Event};
use hexcab_types::{BasisPoints, DriverId, Email, Timestamp, id::FleetId};
use sqlx::PgConnection;

use super::DriverStore;
use crate::{
    domain::account::AccountId,
    drivers::domain::fleet::{FLEETS_MAX, Fleet},
    events,
};

macro_rules! columns {
    () => {
        "fleet, title, email, phone, address, tax_id, accepts_rides, max_commission_bp, create_time"
    };
}

#[derive(sqlx::FromRow)]
struct FleetRow {
    fleet: String,
    title: String,
    email: String,
    phone: String,
    address: String,
    tax_id: String,
    accepts_rides: bool,
    max_commission_bp: i32,
    create_time: Timestamp,
}

impl FleetRow {
    fn fleet(self) -> Result<Fleet, PgError> {
        let email = Some(self.email).filter(|email| !email.is_empty());
        let phone = Some(self.phone).filter(|phone| !phone.is_empty());
        let commission = u32::try_from(self.max_commission_bp);
        Ok(Fleet {
            id: stored(self.fleet)?,
            title: self.title,
            email: email
                .map(|email| email.parse())
                .transpose()
                .map_err(invalid_row)?,
            phone: phone
                .map(|phone| phone.parse())
                .transpose()
                .map_err(invalid_row)?,
            address: self.address,
            tax_id: self.tax_id,
            accepts_rides: self.accepts_rides,
            max_commission: BasisPoints(commission.map_err(invalid_row)?),
            created_at: self.create_time,
        })
    }
}

pub(super) fn stored(fleet: String) -> Result<FleetId, PgError> {
    FleetId::new(fleet).map_err(invalid_row)
}

/// Parses the stored id of a fleet. The house has none.
pub(crate) fn stored_or_house(fleet: Option<String>) -> Result<Option<FleetId>, PgError> {
    fleet.map(stored).transpose()
}

impl DriverStore {
    /// Creates a fleet, or replaces what is known about it. Returns none if there are too many
    /// fleets.
    pub async fn save_fleet(&self, fleet: &Fleet) -> Result<Option<Fleet>, PgError> {
        self.db.pg
            .idempotent("identity.save_fleet", |mut tx| async move {
                let row: Option<FleetRow> = named!(
                    query_as,
                    concat!(
                        "INSERT INTO fleets AS f (",
                        columns!(),
                        ") SELECT $fleet, $title, $email, $phone, $address, $tax_id, \
                             $accepts_rides, $max_commission_bp, $created_at \
                         WHERE EXISTS (SELECT FROM fleets WHERE fleet = $fleet) \
                             OR (SELECT count(*) FROM fleets) < $fleets_max \
                         ON CONFLICT (fleet) DO UPDATE \
                         SET (title, email, phone, address, tax_id, accepts_rides, max_commission_bp) \
                         = ($title, $email, $phone, $address, $tax_id, $accepts_rides, $max_commission_bp) \
                         RETURNING ",
                        columns!()
                    ),
                    fleet = fleet.id.as_str(),
                    title = &fleet.title,
                    email = fleet.email.as_ref().map_or("", Email::as_str),
                    phone = fleet.phone.as_ref().map_or("", Phone::as_str),
                    address = &fleet.address,
                    tax_id = &fleet.tax_id,
                    accepts_rides = fleet.accepts_rides,
                    max_commission_bp = i32::try_from(fleet.max_commission.0).unwrap_or(i32::MAX),
                    created_at = fleet.created_at,
                    fleets_max = FLEETS_MAX,
                )
                .fetch_optional(&mut *tx)
                .await?;
                Ok::<_, PgError>(row)
            })
            .await?
            .map(FleetRow::fleet)
            .transpose()
    }

    /// All fleets, sorted by id.
    pub async fn fleets(&self) -> Result<Vec<Fleet>, PgError> {
        let all = concat!("SELECT ", columns!(), " FROM fleets ORDER BY fleet");
        let rows: Vec<FleetRow> = sqlx::query_as(all).fetch_all(self.db.pg.pool()).await?;
        rows.into_iter().map(FleetRow::fleet).collect()
    }

    /// Moves a driver to a fleet, or to the house. Returns whether there is such a driver.
    ///
    /// # Errors
    /// Returns the error of Postgres, with the constraint `accounts_fleet_known` for an unknown
    /// fleet.
    pub async fn move_driver(
        &self,
        driver: DriverId,
        fleet: Option<&FleetId>,
        now: Timestamp,
    ) -> Result<bool, PgError> {
        self.db.pg
            .idempotent("identity.move_driver", |mut tx| async move {
                move_driver(&mut tx, driver, fleet, now).await?;
                let exists = "SELECT EXISTS (SELECT FROM accounts WHERE account_id = $1 AND role = 'DRIVER')";
                let exists = sqlx::query_scalar(exists).bind(driver.uuid());
                Ok(exists.fetch_one(&mut *tx).await?)
            })
            .await
    }
}

/// Moves a driver, and publishes this. A driver who is there already does not move.
pub(super) async fn move_driver(
    connection: &mut PgConnection,
    driver: DriverId,
    fleet: Option<&FleetId>,
    now: Timestamp,
) -> Result<(), PgError> {
    let moved = sqlx::query(
        "UPDATE accounts SET fleet = $2 WHERE account_id = $1 AND role = 'DRIVER' AND fleet IS DISTINCT FROM $2",
    )
    .bind(driver.uuid())
    .bind(fleet.map(FleetId::as_str))
    .execute(&mut *connection)
    .await?;
    if moved.rows_affected() > 0 {
        let fleet = fleet.map(FleetId::name).unwrap_or_default();
        let event = Event::DriverMoved(DriverMoved { fleet });
        let event = events::outgoing(AccountId::Driver(driver), event, now);
        outbox::append(connection, &event).await?;
    }
    Ok(())
}
