//! The desks of customers, which are found by the hash of their key.

use hexcab_pg::{PgError, Tx};
use hexcab_types::{
    RequestKey, Timestamp,
    id::{CustomerId, DeskId},
};
use uuid::Uuid;

use super::{
    CustomerStore,
    customers::{LimitsRow, check_cost_centre, claim, customer},
};
use crate::customers::{
    domain::orderer::{DESKS_MAX, Desk},
    status::CustomerFailure,
};

macro_rules! columns {
    () => {
        "desk_id, customer_id, title, cost_centre, max_ride_minor, create_time"
    };
}

#[derive(sqlx::FromRow)]
struct DeskRow {
    desk_id: Uuid,
    customer_id: Uuid,
    title: String,
    #[sqlx(flatten)]
    limits: LimitsRow,
    create_time: Timestamp,
}

impl From<DeskRow> for Desk {
    fn from(row: DeskRow) -> Self {
        Self {
            id: row.desk_id.into(),
            title: row.title,
            limits: row.limits.into(),
            created_at: row.create_time,
        }
    }
}

impl CustomerStore {
    /// Creates a desk. A repeated request returns the desk of the first one.
    pub async fn create_desk(
        &self,
        key: &RequestKey,
        id: CustomerId,
        desk: &Desk,
        key_hash: [u8; 32],
    ) -> Result<Desk, CustomerFailure> {
        let create = |mut tx: Tx| async move {
            let is_new = claim(&mut tx, key, desk.created_at).await?;
            let first: Option<DeskRow> = sqlx::query_as(concat!(
                "SELECT ",
                columns!(),
                " FROM customer_desks WHERE request_id = $1"
            ))
            .bind(key.id.uuid())
            .fetch_optional(&mut *tx)
            .await?;
            if first.is_some() || !is_new {
                return first.map(Into::into).ok_or(CustomerFailure::DeskNotFound);
            }
            let customer = customer(&mut *tx, id).await?;
            check_cost_centre(&customer, desk.limits.cost_centre.as_deref(), "cost_centre")?;
            let count: i64 =
                sqlx::query_scalar("SELECT count(*) FROM customer_desks WHERE customer_id = $1")
                    .bind(id.uuid())
                    .fetch_one(&mut *tx)
                    .await?;
            if count >= DESKS_MAX {
                return Err(CustomerFailure::OrderersLimited);
            }
            sqlx::query(
                "INSERT INTO customer_desks (desk_id, request_id, customer_id, title, cost_centre, max_ride_minor, key_hash, create_time) \
                 VALUES ($1, $2, $3, $4, $5, $6, $7, $8)",
            )
            .bind(desk.id.uuid())
            .bind(key.id.uuid())
            .bind(id.uuid())
            .bind(&desk.title)
            .bind(&desk.limits.cost_centre)
            .bind(desk.limits.max_ride_minor)
            .bind(key_hash.as_slice())
            .bind(desk.created_at)
            .execute(&mut *tx)
            .await?;
            Ok(desk.clone())
        };
        self.db.pg.idempotent("identity.create_desk", create).await
    }

    /// The desks of a customer, the newest first.
    pub async fn desks(&self, customer: CustomerId) -> Result<Vec<Desk>, PgError> {
        let rows: Vec<DeskRow> = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM customer_desks WHERE customer_id = $1 ORDER BY create_time DESC, desk_id DESC"
        ))
        .bind(customer.uuid())
        .fetch_all(self.db.pg.pool())
        .await?;
        Ok(rows.into_iter().map(Into::into).collect())
    }

    pub async fn find_desk(
        &self,
        key_hash: [u8; 32],
    ) -> Result<Option<(CustomerId, Desk)>, PgError> {
        let row: Option<DeskRow> = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM customer_desks WHERE key_hash = $1 AND NOT EXISTS (SELECT FROM paused_access WHERE id = desk_id)"
        ))
        .bind(key_hash.as_slice())
        .fetch_optional(self.db.pg.pool())
        .await?;
        Ok(row.map(|row| (row.customer_id.into(), row.into())))
    }

    pub async fn remove_desk(&self, customer: CustomerId, desk: DeskId) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.remove_desk", || {
                sqlx::query("DELETE FROM customer_desks WHERE desk_id = $1 AND customer_id = $2")
                    .bind(desk.uuid())
                    .bind(customer.uuid())
            })
            .await?;
        Ok(())
    }
}
