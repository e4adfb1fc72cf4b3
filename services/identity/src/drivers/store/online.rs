//! The regular check of online drivers. Each function handles many drivers in one statement.

use chrono::NaiveDate;
use hexcab_pg::{PgError, named};
use hexcab_types::{DriverId, Timestamp};
use sqlx::FromRow;
use uuid::Uuid;

use super::{DriverStore, work::WorkSpan};
use crate::drivers::domain::{vehicle::Plate, vehicle_use::OFFLINE_AFTER};

/// What changes when a driver's profile or their right to drive changes.
#[derive(Debug, Hash, FromRow)]
pub struct Revision {
    pub account_id: Uuid,
    has_account: bool,
    pub is_erased: bool,
    fleet: Option<String>,
    version: Option<i32>,
    expired_documents: i64,
}

/// A driver who does the same with their vehicle as at their last report.
#[derive(Debug)]
pub struct ContinuedUse {
    pub driver: DriverId,
    pub plate: Plate,
    pub on_trip: bool,
}

impl DriverStore {
    pub(crate) async fn revisions(
        &self,
        drivers: &[Uuid],
        today: NaiveDate,
    ) -> Result<Vec<Revision>, PgError> {
        let revisions = sqlx::query_as(
            "SELECT i.account_id, a.account_id IS NOT NULL AS has_account, a.fleet, d.version,
                    (SELECT count(*) FROM documents o WHERE o.account_id = i.account_id AND o.expire_date < $2) AS expired_documents,
                    CASE WHEN a.account_id IS NULL THEN EXISTS (SELECT FROM erasures e WHERE e.account_id = i.account_id)
                         ELSE false END AS is_erased
             FROM unnest($1::uuid[]) i (account_id)
             LEFT JOIN LATERAL (SELECT account_id, fleet FROM accounts WHERE account_id = i.account_id LIMIT 1) a ON true
             LEFT JOIN LATERAL (SELECT version FROM drivers WHERE account_id = i.account_id LIMIT 1) d ON true",
        );
        Ok(revisions
            .bind(drivers)
            .bind(today)
            .fetch_all(self.db.pg.pool())
            .await?)
    }

    /// Adds spans, each joined with those that it touches. A driver may have one span of each kind.
    pub(crate) async fn record_latest_work(
        &self,
        work: &[(DriverId, WorkSpan)],
        now: Timestamp,
    ) -> Result<(), PgError> {
        let drivers: Vec<_> = work.iter().map(|(driver, _)| driver.uuid()).collect();
        let driving: Vec<_> = work.iter().map(|(_, span)| span.driving).collect();
        let starts: Vec<_> = work.iter().map(|(_, span)| span.start_time).collect();
        let ends: Vec<_> = work.iter().map(|(_, span)| span.end_time).collect();
        // The aggregates read all deleted rows first, so a new row can have the key of one of them.
        let statement = || {
            named!(
                query,
                "WITH new AS (
                     SELECT * FROM unnest($drivers::uuid[], $driving::boolean[], $starts::timestamptz[], $ends::timestamptz[])
                         n (account_id, driving, start_time, end_time)
                 ), touched AS (
                     DELETE FROM driver_work w USING new n
                     WHERE w.account_id = n.account_id AND w.driving = n.driving
                       AND w.start_time <= n.end_time AND w.end_time >= n.start_time
                     RETURNING w.account_id, w.driving, w.start_time, w.end_time)
                 INSERT INTO driver_work (account_id, driving, start_time, end_time, record_time)
                 SELECT account_id, driving, min(start_time), max(end_time), $now
                 FROM (TABLE new UNION ALL TABLE touched) spans GROUP BY account_id, driving",
                drivers = &drivers,
                driving = &driving,
                starts = &starts,
                ends = &ends,
                now,
            )
        };
        self.db
            .pg
            .single_statement("identity.record_latest_work", statement)
            .await?;
        Ok(())
    }

    /// Renews the reports that are still true, of vehicles that nobody else uses or has chosen.
    /// Returns their drivers.
    pub(crate) async fn confirm_vehicle_uses(
        &self,
        uses: &[ContinuedUse],
        now: Timestamp,
    ) -> Result<Vec<Uuid>, PgError> {
        // READ COMMITTED is enough, because only the time changes. As SERIALIZABLE, this would
        // conflict with the report of every driver who begins or ends a trip meanwhile.
        let confirmed = named!(
            query_scalar,
            "UPDATE vehicle_uses u SET report_time = greatest(report_time, $now)
             FROM unnest($drivers::uuid[], $plates::text[], $on_trip::boolean[]) c (account_id, plate, on_trip)
             WHERE u.account_id = c.account_id AND u.plate = c.plate AND u.on_trip = c.on_trip AND u.report_time > $online_since
               AND NOT EXISTS (SELECT FROM vehicle_uses o WHERE o.plate = c.plate AND o.account_id <> c.account_id OFFSET 0)
               AND NOT EXISTS (SELECT FROM drivers d WHERE d.account_id <> c.account_id AND
                   regexp_replace(vehicle_in_use, '[^A-Z0-9]', '', 'g') = regexp_replace(c.plate, '[^A-Z0-9]', '', 'g') OFFSET 0)
             RETURNING u.account_id",
            drivers = uses.iter().map(|it| it.driver.uuid()).collect::<Vec<_>>(),
            plates = uses.iter().map(|it| it.plate.key()).collect::<Vec<_>>(),
            on_trip = uses.iter().map(|it| it.on_trip).collect::<Vec<_>>(),
            online_since = now - OFFLINE_AFTER,
            now,
        );
        Ok(confirmed.fetch_all(self.db.pg.pool()).await?)
    }
}
