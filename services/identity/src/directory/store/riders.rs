//! Riders whom operators find and create by their phone number.

use hexcab_pg::{PgError, invalid_row};
use hexcab_phone::Phone;
use hexcab_types::{RiderId, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::DirectoryStore;
use crate::{
    domain::{account::Role, hash_key::HashKey},
    sign_in::{
        domain::rider_id,
        hooks::{PhoneOwner, find_or_create_account_of_phone},
    },
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rider {
    pub id: RiderId,
    /// The name, if an operator wrote one.
    pub full_name: Option<String>,
    /// When the account was created.
    pub created_at: Timestamp,
}

impl DirectoryStore {
    pub async fn rider(&self, phone: &Phone) -> Result<Option<Rider>, PgError> {
        let mut connection = self.db.pg.pool().acquire().await?;
        find(&mut connection, phone).await
    }

    /// The id that a new account with this phone number gets: the first one of
    /// [`rider_id::for_phone`] that is unused.
    pub async fn new_rider_id(&self, phone: &Phone, key: &HashKey) -> Result<RiderId, PgError> {
        let mut connection = self.db.pg.pool().acquire().await?;
        let id_times: Option<(Timestamp, Timestamp)> =
            sqlx::query_as("SELECT first_time, last_time FROM rider_id_times")
                .fetch_optional(&mut *connection)
                .await?;
        let id_times = id_times.map(|(first, last)| first..=last);
        let mut generation = 0;
        loop {
            let id = rider_id::for_phone(key, phone, generation, id_times.as_ref());
            if !is_used(&mut connection, id).await? {
                return Ok(id);
            }
            generation += 1;
        }
    }

    /// The riders with these ids, and their phone numbers, if they have one. Leaves out unknown
    /// ids.
    pub async fn riders(&self, ids: &[RiderId]) -> Result<Vec<(Option<Phone>, Rider)>, PgError> {
        let ids: Vec<Uuid> = ids.iter().map(|id| id.uuid()).collect();
        // The subquery hides the number of ids from the planner, which would otherwise plan each call.
        let rows: Vec<(Option<String>, Uuid, Option<String>, Timestamp)> = sqlx::query_as(
            "SELECT phone, account_id, full_name, create_time FROM accounts
             WHERE role = 'RIDER' AND account_id = ANY (ARRAY (SELECT unnest($1::uuid[])))",
        )
        .bind(ids)
        .fetch_all(self.db.pg.pool())
        .await?;
        let rider = |(phone, id, full_name, created_at): (Option<String>, Uuid, _, _)| {
            let phone = phone.map(|phone| phone.parse().map_err(invalid_row));
            let rider = Rider {
                id: id.into(),
                full_name,
                created_at,
            };
            Ok((phone.transpose()?, rider))
        };
        rows.into_iter().map(rider).collect()
    }

    /// Gives a rider another name, or none. An unknown id changes nothing.
    pub async fn rename_rider(&self, id: RiderId, full_name: Option<&str>) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.rename_rider", || {
                sqlx::query(
                    "UPDATE accounts SET full_name = $2 WHERE role = 'RIDER' AND account_id = $1",
                )
                .bind(id.uuid())
                .bind(full_name)
            })
            .await?;
        Ok(())
    }

    /// Returns the rider with this phone number. If there is none, creates the account with the id
    /// `new`. Returns none if this id is used.
    pub async fn add_rider(
        &self,
        phone: &Phone,
        full_name: Option<&str>,
        new: RiderId,
        now: Timestamp,
    ) -> Result<Option<Rider>, PgError> {
        self.db.pg
            .idempotent("identity.add_rider", |mut tx| async move {
                if find(&mut tx, phone).await?.is_none() {
                    if is_used(&mut tx, new).await? {
                        return Ok(None);
                    }
                    let owner = PhoneOwner {
                        phone: phone.clone(),
                        role: Role::Rider,
                    };
                    find_or_create_account_of_phone(&mut tx, &owner, new.uuid(), now).await?;
                }
                sqlx::query(
                    "UPDATE accounts SET full_name = coalesce($2, full_name), use_time = $3 WHERE role = 'RIDER' AND phone = $1",
                )
                .bind(phone.as_str())
                .bind(full_name)
                .bind(now)
                .execute(&mut *tx)
                .await?;
                find(&mut tx, phone).await
            })
            .await
    }
}

/// Whether trips can have this id as their rider: it belongs to an account, an erased account or a
/// desk.
async fn is_used(connection: &mut PgConnection, id: RiderId) -> Result<bool, PgError> {
    let is_used = sqlx::query_scalar(
        "SELECT EXISTS (SELECT FROM accounts WHERE account_id = $1) \
         OR EXISTS (SELECT FROM erasures WHERE account_id = $1) \
         OR EXISTS (SELECT FROM customer_desks WHERE desk_id = $1)",
    )
    .bind(id.uuid())
    .fetch_one(connection)
    .await?;
    Ok(is_used)
}

async fn find(connection: &mut PgConnection, phone: &Phone) -> Result<Option<Rider>, PgError> {
    let row: Option<(Uuid, Option<String>, Timestamp)> = sqlx::query_as(
        "SELECT account_id, full_name, create_time FROM accounts WHERE role = 'RIDER' AND phone = $1",
    )
    .bind(phone.as_str())
    .fetch_optional(connection)
    .await?;
    Ok(row.map(|(id, full_name, created_at)| Rider {
        id: id.into(),
        full_name,
        created_at,
    }))
}
