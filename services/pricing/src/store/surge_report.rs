//! Reads how riders respond to surge, from a sample of the quotes.

use std::ops::Range;

use hexcab_pg::PgError;
use hexcab_types::{CityId, QuoteId, Timestamp};
use uuid::Uuid;

use super::Store;

/// The sample has this many quotes of every ten minutes, and all of a small fleet.
const QUOTES_PER_PERIOD_MAX: i64 = 16;

/// The looks that ended at one multiplier.
#[derive(Debug, Clone, Copy, PartialEq, Eq, sqlx::FromRow)]
pub struct SurgeLevel {
    pub surge_bp: i32,
    pub quotes: i64,
    pub orders: i64,
}

impl Store {
    /// Only quotes for an immediate pickup are demand, and only they can have surge.
    ///
    /// An app asks for a quote for each product, and renews them. One quote stands for such a look:
    /// the ordered one, or else the last before a pause.
    pub async fn surge_levels(
        &self,
        city: &CityId,
        period: Range<Timestamp>,
    ) -> Result<Vec<SurgeLevel>, PgError> {
        let levels = sqlx::query_as(
            "SELECT q.surge_bp, count(*) AS quotes, count(*) FILTER (WHERE q.is_booked) AS orders
             FROM generate_series($2::timestamptz, $3, interval '10 minutes') AS period,
                  LATERAL (SELECT subject_id FROM demand
                           WHERE city = $1 AND kind = 'quote'
                             AND occur_time >= period AND occur_time < least(period + interval '10 minutes', $3)
                           ORDER BY occur_time LIMIT $4) AS asked,
                  LATERAL (SELECT quote_id, rider_id, create_time, surge_bp,
                                  NOT EXISTS (SELECT FROM unbooked_quotes WHERE quote_id = subject_id) AS is_booked
                           FROM quotes WHERE quote_id = subject_id LIMIT 1) AS q
             WHERE q.is_booked OR NOT EXISTS (
                 SELECT FROM quotes AS other
                 WHERE other.rider_id = q.rider_id
                   AND other.create_time BETWEEN q.create_time - interval '5 minutes' AND q.create_time + interval '5 minutes'
                   AND ((other.create_time, other.quote_id) > (q.create_time, q.quote_id)
                        OR (SELECT count(*) FROM unbooked_quotes WHERE quote_id = other.quote_id) = 0))
             GROUP BY q.surge_bp ORDER BY q.surge_bp",
        )
        .bind(city.as_str())
        .bind(period.start)
        .bind(period.end)
        .bind(QUOTES_PER_PERIOD_MAX)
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
