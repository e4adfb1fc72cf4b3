//! Reads how riders respond to surge, from a sample of the quotes.

use std::ops::Range;

use hexcab_pg::PgError;
use hexcab_types::{CityId, QuoteId, Timestamp};
use uuid::Uuid;

use super::Store;

const QUOTES_PER_HOUR_MAX: i64 = 20;

/// The quotes with one multiplier.
#[derive(Debug, Clone, Copy, PartialEq, Eq, sqlx::FromRow)]
pub struct SurgeLevel {
    pub surge_bp: i32,
    pub quotes: i64,
    pub orders: i64,
}

impl Store {
    /// Only quotes for an immediate pickup are demand, and only they can have surge.
    pub async fn surge_levels(
        &self,
        city: &CityId,
        period: Range<Timestamp>,
    ) -> Result<Vec<SurgeLevel>, PgError> {
        let levels = sqlx::query_as(
            "SELECT q.surge_bp, count(*) AS quotes, count(*) FILTER (WHERE q.is_booked) AS orders
             FROM generate_series($2::timestamptz, $3, interval '1 hour') AS hour,
                  LATERAL (SELECT subject_id FROM demand
                           WHERE city = $1 AND kind = 'quote'
                             AND occur_time >= hour AND occur_time < least(hour + interval '1 hour', $3)
                           ORDER BY occur_time DESC LIMIT $4) AS asked,
                  LATERAL (SELECT surge_bp, NOT EXISTS (SELECT FROM unbooked_quotes WHERE quote_id = subject_id) AS is_booked
                           FROM quotes WHERE quote_id = subject_id LIMIT 1) AS q
             GROUP BY q.surge_bp ORDER BY q.surge_bp",
        )
        .bind(city.as_str())
        .bind(period.start)
        .bind(period.end)
        .bind(QUOTES_PER_HOUR_MAX)
        .fetch_all(self.pg.pool());
        Ok(levels.await?)
    }

    /// The multiplier of each quote in basis points, or 0 if the quote is unknown.
    pub async fn multipliers(&self, quotes: &[QuoteId]) -> Result<Vec<i32>, PgError> {
        let ids: Vec<Uuid> = quotes.iter().map(|quote| quote.uuid()).collect();
        let multipliers = sqlx::query_scalar(
            "SELECT coalesce((SELECT surge_bp FROM quotes WHERE quote_id = id), 0)
             FROM unnest($1::uuid[]) WITH ORDINALITY AS asked (id, position) ORDER BY position",
        )
        .bind(ids)
        .fetch_all(self.pg.pool());
        Ok(multipliers.await?)
    }
}
