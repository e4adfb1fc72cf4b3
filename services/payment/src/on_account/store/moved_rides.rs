//! Moves a ride that was recorded as paid in the car to an account. Its intent and its receipt are
//! final, so one transaction adds the row for the invoice and a correcting transfer.

use hexcab_ledger::{Account, Action, Movement, Transfer, TransferId, TransferPurpose};
use hexcab_pg::named;
use hexcab_types::{Money, OperatorId, Timestamp, TripId, id::CustomerId};
use sqlx::{PgConnection, types::Json};
use uuid::Uuid;

use super::OnAccountStore;
use crate::{
    database::{StoreError, submit},
    on_account::domain::account_ride::AccountRide,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum MoveRefusal {
    #[error(
        "only a ride that was paid in cash or at the terminal can be moved, once it has its receipt and unless it was corrected"
    )]
    NotPaidInCar,
    #[error("the ride is already on an account; correct its invoice with a credit note")]
    AlreadyOnAccount,
}

impl MoveRefusal {
    pub const fn reason(self) -> &'static str {
        match self {
            Self::NotPaidInCar => "NOT_PAID_IN_CAR",
            Self::AlreadyOnAccount => "ALREADY_ON_ACCOUNT",
        }
    }
}

#[derive(sqlx::FromRow)]
struct MovedRow {
    charge_minor: i64,
    /// `None` if the terminal has the money.
    collected_by: Option<Uuid>,
}

impl OnAccountStore {
    /// A repeated move has no effect. One with another customer, cost centre or fields is refused.
    pub async fn move_ride(
        &self,
        ride: &AccountRide,
        operator: OperatorId,
    ) -> Result<Result<(), MoveRefusal>, StoreError> {
        let now = self.db.now();
        let moved = self.db.in_turn("payment.move_ride", |mut tx| async move {
            let known: Option<bool> = sqlx::query_scalar(
                "SELECT moved_at IS NOT NULL AND (customer, cost_centre, fields) = ($2, $3, $4) FROM account_rides WHERE trip = $1",
            )
            .bind(ride.trip.uuid())
            .bind(ride.customer.uuid())
            .bind(&ride.cost_centre)
            .bind(Json(&ride.fields))
            .fetch_optional(&mut *tx)
            .await?;
            if let Some(is_same) = known {
                return Ok(is_same.then_some(()).ok_or(MoveRefusal::AlreadyOnAccount));
            }
            let Some(row) = insert(&mut tx, ride, operator, now).await? else {
                return Ok(Err(MoveRefusal::NotPaidInCar));
            };
            submit(&mut tx, &[correction(ride, &row, now)]).await?;
            Ok(Ok(()))
        });
        moved.await
    }

    /// The customer and the cost centre of a moved ride.
    pub async fn moved_ride(
        &self,
        trip: TripId,
    ) -> Result<Option<(CustomerId, String)>, StoreError> {
        let row: Option<(Uuid, String)> =
            sqlx::query_as("SELECT customer, cost_centre FROM account_rides WHERE trip = $1 AND moved_at IS NOT NULL")
                .bind(trip.uuid())
                .fetch_optional(self.db.pg.pool())
                .await?;
        Ok(row.map(|(customer, cost_centre)| (customer.into(), cost_centre)))
    }
}

/// Without a receipt the books would have no sale to take back. It also has the tax rate, which a
/// trip that was paid in the car lacks.
async fn insert(
    conn: &mut PgConnection,
    ride: &AccountRide,
    operator: OperatorId,
    now: Timestamp,
) -> Result<Option<MovedRow>, StoreError> {
    let row = named!(
        query_as,
        "WITH paid AS (
             SELECT i.*, coalesce(r.route #>> '{driver,plate}', '') AS plate, (r.document ->> 'tax_rate')::integer AS receipt_tax_bp
             FROM intents i JOIN receipts r ON r.intent = i.id AND r.refund IS NULL AND r.issued_at IS NOT NULL
             WHERE i.trip = $trip AND i.state IN ('CASH_COLLECTED', 'TERMINAL_COLLECTED') AND i.charge_minor > 0
               AND NOT i.is_corrected
         ), added AS (
             INSERT INTO account_rides (
                 trip, customer, rider, city, product, currency, version, estimate_minor, cost_centre, fields, passenger_name, pickup,
                 stops, dropoff, pickup_at, distance_m, tax_bp, ended_as, ended_at, charge_minor, tax_minor, extras_minor,
                 rounding_minor, driver, plate, moved_at, moved_by)
             SELECT trip, $customer, rider, $city, $product, currency, $version, charge_minor, $cost_centre, $fields, $passenger_name,
                    $pickup, $stops, $dropoff, $pickup_at, $distance_m, receipt_tax_bp, 'DRIVEN',
                    ended_at, charge_minor, tax_minor, extras_minor, rounding_minor, driver, plate, $now, $operator
             FROM paid)
         SELECT charge_minor, CASE method WHEN 'CASH' THEN driver END AS collected_by FROM paid",
        trip = ride.trip.uuid(),
        customer = ride.customer.uuid(),
        city = ride.city.as_str(),
        product = ride.product.as_str(),
        version = ride.version,
        cost_centre = &ride.cost_centre,
        fields = Json(&ride.fields),
        passenger_name = &ride.passenger_name,
        pickup = &ride.pickup,
        stops = &ride.stops,
        dropoff = &ride.dropoff,
        pickup_at = ride.pickup_at,
        distance_m = ride.distance_m,
        now = now,
        operator = operator.uuid(),
    )
    .fetch_optional(conn)
    .await?;
    Ok(row)
}

/// It has the code of the payment that it takes back, so a driver's statement sets the two off.
fn correction(ride: &AccountRide, row: &MovedRow, at: Timestamp) -> Transfer {
    let (code, credit) = match row.collected_by {
        Some(driver) => (
            TransferPurpose::CashCollected,
            Account::Driver(driver.into()),
        ),
        None => (TransferPurpose::TerminalCollected, Account::Terminal),
    };
    Transfer {
        id: TransferId::derive(ride.trip.uuid(), "moved"),
        action: Action::Post(Movement {
            debit: Account::Customer(ride.customer),
            credit,
            amount: Money::new(row.charge_minor, ride.estimate.currency),
        }),
        code,
        reference: ride.trip.uuid(),
        at,
    }
}
