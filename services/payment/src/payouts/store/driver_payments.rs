//! Payments of drivers to the platform. One transaction stores the payment and its transfer in the
//! ledger.

use hexcab_ledger::Account;
use hexcab_types::{DriverId, Money, OperatorId, RequestKey, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::PayoutStore;
use crate::{
    database::{RequestError, StoreError, requests, submit},
    payouts::{
        domain::driver_payment::{self, DriverPayment},
        journal::driver_paid,
    },
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewDriverPayment {
    pub driver: DriverId,
    /// More than zero.
    pub amount: Money,
    /// For example the number of the receipt.
    pub note: String,
    pub operator: OperatorId,
}

impl PayoutStore {
    /// Records a payment of a driver. A repeated request returns the same payment.
    ///
    /// # Errors
    /// See [`RequestError`]. Refusals are stored as the answer to the request.
    pub async fn record_driver_payment(
        &self,
        key: &RequestKey,
        new: NewDriverPayment,
    ) -> Result<DriverPayment, RequestError> {
        let payment = &DriverPayment {
            id: Uuid::now_v7(),
            driver: new.driver,
            amount: new.amount,
            note: new.note,
            operator: new.operator,
            created_at: self.db.clock.now(),
        };
        let answer = self
            .db
            .pg
            .idempotent::<_, RequestError, _, _>("payment.driver_paid", |mut tx| async move {
                if !requests::claim(&mut tx, key, payment.created_at).await? {
                    let created = match requests::replay(&mut tx, key).await? {
                        Ok(created) => created,
                        Err(refusal) => return Ok(Err(refusal)),
                    };
                    return Ok(Ok(recorded(&mut tx, payment, &created).await?));
                }
                let balance = balance(&mut tx, payment).await?;
                if let Err(refusal) = driver_payment::check(payment.amount, balance) {
                    return requests::refuse(&mut tx, key, refusal).await;
                }
                insert(&mut tx, payment).await?;
                submit(&mut tx, &[driver_paid(payment)]).await?;
                requests::store_created(&mut tx, key, &[payment.id]).await?;
                Ok(Ok(payment.clone()))
            })
            .await?;
        Ok(answer?)
    }
}

/// Returns what the driver is owed. The transaction conflicts with others that change this balance,
/// which prevents that two payments together exceed the debt.
async fn balance(conn: &mut PgConnection, payment: &DriverPayment) -> Result<i64, StoreError> {
    let balances = hexcab_ledger::balances(conn, Account::Driver(payment.driver)).await?;
    let currency = payment.amount.currency;
    let balance = balances.iter().find(|balance| balance.currency == currency);
    Ok(balance.map_or(0, |balance| balance.net().minor))
}

async fn insert(conn: &mut PgConnection, payment: &DriverPayment) -> Result<(), StoreError> {
    sqlx::query(
        "INSERT INTO driver_payments (id, driver, currency, amount_minor, note, operator, created_at)
         VALUES ($1, $2, $3, $4, $5, $6, $7)",
    )
    .bind(payment.id)
    .bind(payment.driver.uuid())
    .bind(payment.amount.currency.code())
    .bind(payment.amount.minor)
    .bind(&payment.note)
    .bind(payment.operator.uuid())
    .bind(payment.created_at)
    .execute(conn)
    .await?;
    Ok(())
}

/// Returns the payment that the first request with this id created. The repeated request has the
/// same content, so only the id and the time can differ.
async fn recorded(
    conn: &mut PgConnection,
    repeated: &DriverPayment,
    created: &[Uuid],
) -> Result<DriverPayment, StoreError> {
    let (id, created_at): (Uuid, Timestamp) =
        sqlx::query_as("SELECT id, created_at FROM driver_payments WHERE id = ANY($1)")
            .bind(created)
            .fetch_one(conn)
            .await?;
    Ok(DriverPayment {
        id,
        created_at,
        ..repeated.clone()
    })
}
