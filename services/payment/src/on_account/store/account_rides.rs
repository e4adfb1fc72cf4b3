//! The rows of the table `account_rides`, from which invoices are made.
//!
//! Invariant: an ordered ride counts against the limits once, as its reservation or as its row.

use std::time::Duration;

use hexcab_pg::{leased::millis, named};
use hexcab_types::{DriverId, Money, RiderId, TripId, id::VoucherId};
use sqlx::{PgConnection, types::Json};
use uuid::Uuid;

use super::OnAccountStore;
use crate::{
    database::StoreError, intents::domain::Ending, on_account::domain::account_ride::AccountRide,
};

/// How long after the end of a ride its plate is looked up. Later the driver may use another car.
const PLATE_LOOKUP_MAX: Duration = Duration::from_secs(600);

/// Stores what an event says about a ride, unless the row has a newer event or an ending.
pub async fn save(
    conn: &mut PgConnection,
    ride: &AccountRide,
    ending: Option<&Ending>,
) -> Result<(), StoreError> {
    // With another payer the ride counts against other limits, from now on.
    sqlx::query(
        "DELETE FROM account_rides WHERE trip = $1 AND version < $2 AND ended_at IS NULL AND (customer, voucher) IS DISTINCT FROM ($3, $4)",
    )
    .bind(ride.trip.uuid())
    .bind(ride.version)
    .bind(ride.customer.uuid())
    .bind(ride.voucher.map(VoucherId::uuid))
    .execute(&mut *conn)
    .await?;
    let charge = ending.map(|ending| ending.charge);
    let driven = ending.filter(|ending| ending.is_driven());
    let has_no_ride = ending.is_some() && driven.is_none();
    named!(
        query,
        "INSERT INTO account_rides AS r (
             trip, customer, voucher, rider, city, product, currency, version, estimate_minor, cost_centre, fields, passenger_name,
             pickup, stops, dropoff, pickup_at, distance_m, tax_bp, ended_as, ended_at, charge_minor, tax_minor, extras_minor,
             rounding_minor, driver, plate_until, first_quote)
         VALUES ($trip, $customer, $voucher, $rider, $city, $product, $currency, $version, $estimate_minor, $cost_centre, $fields,
                 $passenger_name, $pickup, $stops, $dropoff, $pickup_at, $distance_m, $tax_bp, $ended_as, $ended_at, $charge_minor,
                 $tax_minor, $extras_minor, $rounding_minor, $driver, now() + $plate_lookup_ms * interval '1 millisecond', $quote)
         ON CONFLICT (trip) DO UPDATE
         SET (product, version, estimate_minor, cost_centre, fields, passenger_name, pickup, stops, dropoff, pickup_at, distance_m,
              tax_bp, ended_as, ended_at, charge_minor, tax_minor, extras_minor, rounding_minor, driver, plate_until)
           = (excluded.product, excluded.version, excluded.estimate_minor, excluded.cost_centre, excluded.fields,
              excluded.passenger_name, excluded.pickup, excluded.stops, excluded.dropoff, excluded.pickup_at, excluded.distance_m,
              excluded.tax_bp, excluded.ended_as, excluded.ended_at, excluded.charge_minor, excluded.tax_minor,
              excluded.extras_minor, excluded.rounding_minor, excluded.driver, excluded.plate_until)
         WHERE r.ended_at IS NULL AND (excluded.ended_at IS NOT NULL OR excluded.version >= r.version)",
        trip = ride.trip.uuid(),
        quote = ride.quote.uuid(),
        customer = ride.customer.uuid(),
        voucher = ride.voucher.map(VoucherId::uuid),
        rider = ride.rider.uuid(),
        city = ride.city.as_str(),
        product = ride.product.as_str(),
        currency = ride.estimate.currency.code(),
        version = ride.version,
        estimate_minor = ride.estimate.minor,
        cost_centre = &ride.cost_centre,
        fields = Json(&ride.fields),
        passenger_name = &ride.passenger_name,
        pickup = &ride.pickup,
        stops = &ride.stops,
        dropoff = &ride.dropoff,
        pickup_at = ride.pickup_at,
        distance_m = if has_no_ride { 0 } else { ride.distance_m },
        tax_bp = i64::from(ride.charged_tax_rate(ending).0),
        ended_as = ending.map(|ending| ending.kind.as_str()),
        ended_at = ending.map(|ending| ending.at),
        charge_minor = charge.map(|charge| charge.amount.minor),
        tax_minor = charge.map(|charge| charge.tax.minor),
        extras_minor = charge.map(|charge| charge.extras.minor),
        rounding_minor = charge.map(|charge| charge.rounding.minor),
        driver = charge.and_then(|charge| charge.driver).map(|pay| pay.driver.uuid()),
        plate_lookup_ms = driven.map(|_| millis(PLATE_LOOKUP_MAX)),
    )
    .execute(&mut *conn)
    .await?;
    sqlx::query("UPDATE credit_reservations SET has_trip = true WHERE quote = $1 AND NOT has_trip")
        .bind(ride.quote.uuid())
        .execute(conn)
        .await?;
    Ok(())
}

/// Whether the ride is on an invoice, or was moved to an account. Then only a credit note corrects it.
pub(crate) async fn is_final(conn: &mut PgConnection, trip: TripId) -> Result<bool, StoreError> {
    let sql = "SELECT EXISTS (SELECT FROM account_rides WHERE trip = $1 AND (invoice IS NOT NULL OR moved_at IS NOT NULL))";
    Ok(sqlx::query_scalar(sql)
        .bind(trip.uuid())
        .fetch_one(conn)
        .await?)
}

/// The database allows this only with the values of a correction. A ride that was free has lost its
/// places and fields, and gets them back.
pub(crate) async fn correct(
    conn: &mut PgConnection,
    ride: &AccountRide,
    charge: Money,
    tax: Money,
    driver: Option<DriverId>,
) -> Result<(), StoreError> {
    named!(
        query,
        "UPDATE account_rides
         SET ended_as = CASE WHEN charge_minor = 0 THEN 'DRIVEN' ELSE ended_as END,
             distance_m = CASE WHEN charge_minor = 0 THEN $distance_m ELSE distance_m END,
             tax_bp = CASE WHEN tax_minor = 0 AND $tax_minor > 0::bigint THEN $tax_bp ELSE tax_bp END,
             charge_minor = $charge_minor, tax_minor = $tax_minor, driver = $driver, charged_at = clock_timestamp(),
             fields = $fields, passenger_name = $passenger_name, pickup = $pickup, stops = $stops, dropoff = $dropoff
         WHERE trip = $trip",
        trip = ride.trip.uuid(),
        distance_m = ride.distance_m,
        tax_bp = i64::from(ride.tax_rate.0),
        charge_minor = charge.minor,
        tax_minor = tax.minor,
        driver = driver.map(DriverId::uuid),
        fields = Json(&ride.fields),
        passenger_name = &ride.passenger_name,
        pickup = &ride.pickup,
        stops = &ride.stops,
        dropoff = &ride.dropoff,
    )
    .execute(conn)
    .await?;
    Ok(())
}

/// Forgets a ride that is not on account at this version of its trip.
pub(crate) async fn remove(
    conn: &mut PgConnection,
    trip: TripId,
    version: i64,
) -> Result<(), StoreError> {
    sqlx::query("DELETE FROM account_rides WHERE trip = $1 AND version < $2 AND ended_at IS NULL")
        .bind(trip.uuid())
        .bind(version)
        .execute(conn)
        .await?;
    Ok(())
}

impl OnAccountStore {
    /// Returns riders who have ordered for themselves, and whose names were not looked up yet.
    pub async fn riders_without_name(&self, most: i64) -> Result<Vec<RiderId>, StoreError> {
        let riders: Vec<Uuid> = sqlx::query_scalar(
            "SELECT DISTINCT rider FROM account_rides WHERE rider_name IS NULL AND passenger_name = '' LIMIT $1",
        )
        .bind(most)
        .fetch_all(self.db.pg.pool())
        .await?;
        Ok(riders.into_iter().map(RiderId::from).collect())
    }

    /// Stores the name of a rider, or an empty text if they have none. It has no effect if their
    /// account was erased meanwhile.
    pub async fn save_rider_name(&self, rider: RiderId, name: &str) -> Result<(), StoreError> {
        sqlx::query(
            "UPDATE account_rides SET rider_name = $2 WHERE rider = $1 AND rider_name IS NULL AND passenger_name = ''",
        )
        .bind(rider.uuid())
        .bind(name)
        .execute(self.db.pg.pool())
        .await?;
        Ok(())
    }

    /// Returns rides that have just ended and have no plate yet, the newest first.
    pub async fn rides_without_plate(&self, most: i64) -> Result<Vec<TripId>, StoreError> {
        let trips: Vec<Uuid> = sqlx::query_scalar(
            "SELECT trip FROM account_rides WHERE plate_until > now() ORDER BY plate_until DESC LIMIT $1",
        )
        .bind(most)
        .fetch_all(self.db.pg.pool())
        .await?;
        Ok(trips.into_iter().map(TripId::from).collect())
    }

    /// Stores the plate of a ride, or an empty text if it is unknown. It has no effect if the
    /// driver's account was erased meanwhile.
    pub async fn save_plate(&self, trip: TripId, plate: &str) -> Result<(), StoreError> {
        sqlx::query(
            "UPDATE account_rides SET plate = $2, plate_until = NULL WHERE trip = $1 AND plate_until IS NOT NULL",
        )
        .bind(trip.uuid())
        .bind(plate)
        .execute(self.db.pg.pool())
        .await?;
        Ok(())
    }
}
