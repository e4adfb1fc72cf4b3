//! Stores which riders and drivers must not meet again. A block changes no trip, so it is no event.
//! A trigger refuses the offers, exchanges and promises that it forbids.

use hexcab_proto::erased::ErasedPerson;
use hexcab_types::{DriverId, RiderId, Timestamp, TripId};
use sqlx::PgConnection;
use uuid::Uuid;

use crate::{
    domain::{Actor, Refusal},
    store::{ExecuteError, TripStore},
};

hexcab_types::text_enum! {
    /// Who wanted a block.
    pub enum BlockedBy {
        Rider = "RIDER",
        Driver = "DRIVER",
        Operator = "OPERATOR",
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Block {
    pub rider: RiderId,
    pub driver: DriverId,
    pub by: BlockedBy,
    /// The trip on which they met.
    pub trip: TripId,
    pub created_at: Timestamp,
}

#[derive(sqlx::FromRow)]
struct BlockRow {
    rider: Uuid,
    driver: Uuid,
    blocked_by: String,
    trip: Uuid,
    created_at: Timestamp,
}

impl TripStore {
    /// Blocks the rider and the driver of a trip for each other.
    ///
    /// # Errors
    /// `NoSuchTrip`, also for the trip of somebody else, or the refusal `NO_DRIVER`.
    pub async fn block(&self, trip: TripId, by: Actor) -> Result<(), ExecuteError> {
        let block = self.block_of(trip, by).await?;
        sqlx::query(
            "INSERT INTO blocks (rider, driver, blocked_by, trip, created_at) VALUES ($1, $2, $3, $4, $5)
             ON CONFLICT DO NOTHING",
        )
        .bind(block.rider.uuid())
        .bind(block.driver.uuid())
        .bind(block.by.as_str())
        .bind(block.trip.uuid())
        .bind(block.created_at)
        .execute(self.pg.pool())
        .await?;
        Ok(())
    }

    /// Ends the own block between the rider and the driver of a trip. An operator ends all.
    ///
    /// # Errors
    /// See [`Self::block`].
    pub async fn unblock(&self, trip: TripId, by: Actor) -> Result<(), ExecuteError> {
        let block = self.block_of(trip, by).await?;
        sqlx::query(
            "DELETE FROM blocks WHERE rider = $1 AND driver = $2 AND $3 IN (blocked_by, 'OPERATOR')",
        )
        .bind(block.rider.uuid())
        .bind(block.driver.uuid())
        .bind(block.by.as_str())
        .execute(self.pg.pool())
        .await?;
        Ok(())
    }

    /// The blocks of these riders and this driver, the newest first. No riders means all.
    pub async fn blocks(
        &self,
        riders: &[RiderId],
        driver: Option<DriverId>,
    ) -> Result<Vec<Block>, ExecuteError> {
        let riders: Vec<Uuid> = riders.iter().map(|rider| rider.uuid()).collect();
        let query = if riders.is_empty() {
            "SELECT rider, driver, blocked_by, trip, created_at FROM blocks
             WHERE cardinality($1::uuid[]) = 0 AND driver = $2 ORDER BY created_at DESC"
        } else {
            "SELECT rider, driver, blocked_by, trip, created_at FROM blocks
             WHERE rider = ANY ($1) AND ($2::uuid IS NULL OR driver = $2) ORDER BY created_at DESC"
        };
        let rows: Vec<BlockRow> = sqlx::query_as(query)
            .bind(riders)
            .bind(driver.map(|driver| driver.uuid()))
            .fetch_all(self.pg.pool())
            .await?;
        rows.into_iter().map(Block::try_from).collect()
    }

    pub(crate) async fn erase_blocks(&self, person: ErasedPerson) -> Result<(), ExecuteError> {
        let (query, id) = match person {
            ErasedPerson::Rider(rider) => ("DELETE FROM blocks WHERE rider = $1", rider.uuid()),
            ErasedPerson::Driver(driver) => ("DELETE FROM blocks WHERE driver = $1", driver.uuid()),
        };
        sqlx::query(query).bind(id).execute(self.pg.pool()).await?;
        Ok(())
    }

    async fn block_of(&self, id: TripId, by: Actor) -> Result<Block, ExecuteError> {
        let trip = self.get(id).await?;
        let by = match by {
            Actor::Rider(rider) if rider == trip.order.rider => BlockedBy::Rider,
            Actor::Driver(driver) if Some(driver) == trip.driver() => BlockedBy::Driver,
            Actor::Operator(_) => BlockedBy::Operator,
            Actor::Rider(_) | Actor::Driver(_) => return Err(ExecuteError::NoSuchTrip),
        };
        Ok(Block {
            rider: trip.order.rider,
            driver: trip.driver().ok_or(Refusal::NoDriver)?,
            by,
            trip: id,
            created_at: self.clock.now(),
        })
    }
}

pub(crate) async fn is_blocked(
    conn: &mut PgConnection,
    rider: RiderId,
    driver: DriverId,
) -> Result<bool, ExecuteError> {
    let query = "SELECT EXISTS (SELECT FROM blocks WHERE rider = $1 AND driver = $2)";
    Ok(sqlx::query_scalar(query)
        .bind(rider.uuid())
        .bind(driver.uuid())
        .fetch_one(conn)
        .await?)
}

impl TryFrom<BlockRow> for Block {
    type Error = ExecuteError;

    fn try_from(row: BlockRow) -> Result<Self, ExecuteError> {
        let unreadable = || ExecuteError::Unreadable(format!("a block by {}", row.blocked_by));
        Ok(Self {
            rider: row.rider.into(),
            driver: row.driver.into(),
            by: BlockedBy::parse(&row.blocked_by).ok_or_else(unreadable)?,
            trip: row.trip.into(),
            created_at: row.created_at,
        })
    }
}
