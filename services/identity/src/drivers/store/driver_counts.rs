//! Counts drivers: those who need an operator, and those who were online.

use std::ops::Range;

use chrono::NaiveDate;
use hexcab_pg::PgError;
use hexcab_types::{Timestamp, id::FleetId};
use sqlx::FromRow;

use super::DriverStore;

#[derive(Debug, Clone, Copy, PartialEq, Eq, FromRow)]
pub struct PendingDrivers {
    pub awaiting_approval: i64,
    pub expiring: i64,
}

impl DriverStore {
    /// Counts the drivers of the console's lists *To approve* and *Papers expire*.
    pub async fn pending_drivers(
        &self,
        expire_date: NaiveDate,
        fleet: Option<&FleetId>,
    ) -> Result<PendingDrivers, PgError> {
        let query = sqlx::query_as(
            "SELECT
                 (SELECT count(*) FROM drivers d JOIN accounts a USING (account_id)
                  WHERE ($2::text IS NULL OR a.fleet = $2) AND d.state <> 'SUSPENDED' AND d.account_id IN (
                      SELECT account_id FROM drivers WHERE state = 'APPLIED'
                      UNION ALL SELECT account_id FROM drivers WHERE new_first_name IS NOT NULL
                      UNION ALL SELECT account_id FROM vehicles WHERE NOT approved
                      UNION ALL SELECT account_id FROM documents WHERE NOT approved
                      UNION ALL SELECT account_id FROM photos WHERE state = 'WAITING'
                  )) AS awaiting_approval,
                 (SELECT count(DISTINCT o.account_id) FROM documents o JOIN accounts a USING (account_id)
                  WHERE ($2::text IS NULL OR a.fleet = $2) AND o.approved AND o.expire_date <= $1 AND NOT EXISTS (
                      SELECT FROM documents n WHERE n.account_id = o.account_id AND n.kind = o.kind AND NOT n.approved
                  )) AS expiring",
        )
        .bind(expire_date)
        .bind(fleet.map(FleetId::as_str));
        Ok(query.fetch_one(self.db.pg.pool()).await?)
    }

    /// How many different drivers were online in each period.
    pub async fn online_drivers(
        &self,
        periods: &[Range<Timestamp>],
        fleet: Option<&FleetId>,
    ) -> Result<Vec<i64>, PgError> {
        let starts: Vec<Timestamp> = periods.iter().map(|period| period.start).collect();
        let ends: Vec<Timestamp> = periods.iter().map(|period| period.end).collect();
        let query = sqlx::query_scalar(
            "WITH online AS MATERIALIZED (
                 SELECT account_id, start_time, end_time FROM driver_work
                 WHERE NOT driving AND end_time > $3 AND start_time < $4
                   AND ($5::text IS NULL OR account_id IN (SELECT account_id FROM accounts WHERE fleet = $5))
             )
             SELECT (SELECT count(DISTINCT o.account_id) FROM online o WHERE o.end_time > p.start_time AND o.start_time < p.end_time)
             FROM unnest($1::timestamptz[], $2::timestamptz[]) WITH ORDINALITY AS p (start_time, end_time, place)
             ORDER BY p.place",
        )
        .bind(&starts)
        .bind(&ends)
        .bind(starts.iter().min().copied())
        .bind(ends.iter().max().copied())
        .bind(fleet.map(FleetId::as_str));
        Ok(query.fetch_all(self.db.pg.pool()).await?)
    }
}
