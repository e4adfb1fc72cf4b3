//! The bank accounts of drivers. Each change adds a row, because payout batches refer to the
//! account that they were created with.

use std::collections::HashMap;

use hexcab_pg::named;
use hexcab_types::{DriverId, RequestKey, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::PayoutStore;
use crate::{
    database::{LONG_STATEMENTS, RequestError, StoreError, requests},
    payouts::domain::payout_account::{
        AccountNumber, ERASED_HOLDER, Editor, PayoutAccount, SavedAccount,
    },
};

impl PayoutStore {
    /// Stores a driver's account, and returns it. An account that is already the driver's is not
    /// stored again.
    pub async fn set_payout_account(
        &self,
        key: &RequestKey,
        driver: DriverId,
        account: &PayoutAccount,
        by: Editor,
    ) -> Result<SavedAccount, RequestError> {
        let now = self.db.clock.now();
        let id = Uuid::now_v7();
        let answer = self
            .db
            .pg
            .idempotent::<_, RequestError, _, _>("payment.set_account", |mut tx| async move {
                if !requests::claim(&mut tx, key, now).await? {
                    let created = match requests::replay(&mut tx, key).await? {
                        Ok(created) => created,
                        Err(refusal) => return Ok(Err(refusal)),
                    };
                    return Ok(Ok(by_id(&mut tx, &created).await?));
                }
                let before = of_drivers(&mut tx, &[driver]).await?.remove(&driver);
                let saved = match before {
                    Some(before) if before.account == *account => before,
                    before => {
                        let saved = SavedAccount {
                            id,
                            account: account.clone(),
                            changed_by: by.name(),
                            changed_at: now,
                            is_replacement: before.is_some(),
                        };
                        replace(&mut tx, driver, before.as_ref(), &saved).await?;
                        saved
                    }
                };
                requests::store_created(&mut tx, key, &[saved.id]).await?;
                Ok(Ok(saved))
            })
            .await?;
        Ok(answer?)
    }

    pub async fn payout_account(
        &self,
        driver: DriverId,
    ) -> Result<Option<SavedAccount>, StoreError> {
        let conn = &mut *self.db.pg.pool().acquire().await?;
        Ok(of_drivers(conn, &[driver]).await?.remove(&driver))
    }
}

async fn replace(
    conn: &mut PgConnection,
    driver: DriverId,
    before: Option<&SavedAccount>,
    new: &SavedAccount,
) -> Result<(), StoreError> {
    if let Some(before) = before {
        sqlx::query("UPDATE payout_accounts SET replaced_at = $2 WHERE id = $1")
            .bind(before.id)
            .bind(new.changed_at)
            .execute(&mut *conn)
            .await?;
    }
    let (iban, bic, bank_code, number) = match &new.account.number {
        AccountNumber::Iban { iban, bic } => (Some(iban), bic.as_ref(), None, None),
        AccountNumber::Local {
            bank_code, number, ..
        } => (None, None, bank_code.as_ref(), Some(number)),
    };
    named!(
        query,
        "INSERT INTO payout_accounts (id, driver, holder, iban, bic, country, bank_code, account_number, changed_by, created_at, replaces)
         VALUES ($id, $driver, $holder, $iban, $bic, $country, $bank_code, $number, $changed_by, $changed_at, $replaces)",
        id = new.id,
        driver = driver.uuid(),
        holder = &new.account.holder,
        iban,
        bic,
        country = new.account.country(),
        bank_code,
        number,
        changed_by = &new.changed_by,
        changed_at = new.changed_at,
        replaces = before.map(|before| before.id),
    )
    .execute(conn)
    .await?;
    Ok(())
}

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    driver: Uuid,
    holder: String,
    iban: Option<String>,
    bic: Option<String>,
    country: String,
    bank_code: Option<String>,
    account_number: Option<String>,
    changed_by: String,
    created_at: Timestamp,
    replaces: Option<Uuid>,
}

impl From<Row> for SavedAccount {
    fn from(row: Row) -> Self {
        let number = match row.iban {
            Some(iban) => AccountNumber::Iban { iban, bic: row.bic },
            None => AccountNumber::Local {
                country: row.country,
                bank_code: row.bank_code,
                number: row.account_number.unwrap_or_default(),
            },
        };
        Self {
            id: row.id,
            account: PayoutAccount {
                holder: row.holder,
                number,
            },
            changed_by: row.changed_by,
            changed_at: row.created_at,
            is_replacement: row.replaces.is_some(),
        }
    }
}

pub(super) async fn of_drivers(
    conn: &mut PgConnection,
    drivers: &[DriverId],
) -> Result<HashMap<DriverId, SavedAccount>, StoreError> {
    let drivers: Vec<Uuid> = drivers.iter().map(|driver| driver.uuid()).collect();
    let rows: Vec<Row> = sqlx::query_as(
        "SELECT * FROM payout_accounts WHERE replaced_at IS NULL AND driver = ANY($1)",
    )
    .bind(drivers)
    .fetch_all(conn)
    .await?;
    let with_driver = |row: Row| (row.driver.into(), row.into());
    Ok(rows.into_iter().map(with_driver).collect())
}

pub(super) async fn by_ids(
    conn: &mut PgConnection,
    ids: &[Uuid],
) -> Result<HashMap<Uuid, SavedAccount>, StoreError> {
    let rows: Vec<Row> = sqlx::query_as("SELECT * FROM payout_accounts WHERE id = ANY($1)")
        .bind(ids)
        .fetch_all(conn)
        .await?;
    Ok(rows.into_iter().map(|row| (row.id, row.into())).collect())
}

async fn by_id(conn: &mut PgConnection, created: &[Uuid]) -> Result<SavedAccount, StoreError> {
    let accounts = by_ids(conn, created).await?;
    let unreadable = || StoreError::Unreadable(format!("payout account {created:?}"));
    accounts.into_values().next().ok_or_else(unreadable)
}

impl PayoutStore {
    /// Removes a driver's name and plate from receipts and rides on account, and their bank
    /// accounts except for the last characters. While a payout to the driver is open, the accounts
    /// stay.
    pub async fn erase_driver(&self, driver: DriverId) -> Result<(), StoreError> {
        let now = self.db.clock.now();
        self.db.pg
            .idempotent("payment.erase_driver", |mut tx| async move {
                sqlx::raw_sql(LONG_STATEMENTS).execute(&mut *tx).await?;
                sqlx::query("UPDATE receipts SET route = route - 'driver' WHERE route #>> '{driver,id}' = $1")
                    .bind(driver.to_string())
                    .execute(&mut *tx)
                    .await?;
                sqlx::query("UPDATE account_rides SET plate = '', plate_until = NULL WHERE driver = $1")
                    .bind(driver.uuid())
                    .execute(&mut *tx)
                    .await?;
                sqlx::query(
                    "UPDATE payout_accounts SET holder = $2, iban = NULL, bic = NULL, bank_code = NULL,
                         account_number = account_number_end(coalesce(iban, account_number)), replaced_at = coalesce(replaced_at, $3)
                     WHERE driver = $1 AND holder <> $2
                       AND NOT EXISTS (SELECT FROM payout_lines WHERE driver = $1 AND state = 'PENDING')",
                )
                .bind(driver.uuid())
                .bind(ERASED_HOLDER)
                .bind(now)
                .execute(&mut *tx)
                .await?;
                Ok(())
            })
            .await
    }
}
