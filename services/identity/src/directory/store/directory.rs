//! Finds riders and drivers by name, phone number or plate, and reads what lists show about them.
//! The migration `0235_search.sql` has the indexes and their functions.

use hexcab_pg::PgError;
use hexcab_types::id::FleetId;
use uuid::Uuid;

use super::DirectoryStore;
use crate::{
    directory::domain::{Lookup, SearchText},
    domain::account::Role,
};

/// What a list shows about a rider or a driver.
#[derive(Debug, Clone, PartialEq, Eq, sqlx::FromRow)]
pub struct Summary {
    pub account_id: Uuid,
    pub is_driver: bool,
    pub phone: Option<String>,
    pub full_name: Option<String>,
    pub first_name: Option<String>,
    pub plate: Option<String>,
    /// None for a rider, and for a driver who has not applied.
    pub driver_state: Option<String>,
}

/// Among whom a lookup searches.
#[derive(Debug, Clone, Copy)]
pub struct Among<'a> {
    pub role: Role,
    /// Limits the drivers to those of a partner fleet.
    pub fleet: Option<&'a FleetId>,
}

/// Completes a query with the table `found (account_id, plate)`. `$2` is a fleet, or NULL.
macro_rules! summaries {
    ($found:expr, $rest:literal) => {
        // MATERIALIZED hides the limit from the planner. Otherwise it can hope for early matches in
        // a scan of the whole table. The rows of `found` are still read only as far as needed.
        concat!(
            "WITH found (account_id, plate) AS MATERIALIZED (",
            $found,
            ") SELECT a.account_id, a.role = 'DRIVER' AS is_driver, a.phone, d.first_name, d.state AS driver_state, \
                 coalesce(trim(d.first_name || ' ' || d.last_name), a.full_name) AS full_name, \
                 coalesce(found.plate, d.vehicle_in_use, (SELECT min(plate) FROM vehicles v WHERE v.account_id = d.account_id)) AS plate \
             FROM found \
             JOIN LATERAL (SELECT * FROM accounts WHERE account_id = found.account_id OFFSET 0) a ON true \
             LEFT JOIN LATERAL (SELECT * FROM drivers WHERE account_id = found.account_id OFFSET 0) d ON true \
             WHERE (a.role = 'RIDER' OR (a.role = 'DRIVER' AND ($2::text IS NULL OR a.fleet = $2))) ",
            $rest
        )
    };
}

/// The query of a lookup. `$1` has its texts, `$3` is the role, and `$4` the limit.
macro_rules! lookup {
    ($found:expr) => {
        summaries!($found, "AND a.role = $3 LIMIT $4")
    };
}

/// The condition that an indexed text has all parts in `$1`. The keys alone can also be in
/// different words. The parts have no punctuation, so LIKE finds no wildcard in them.
macro_rules! has_parts {
    ($select:literal, $text:literal) => {
        concat!(
            $select,
            " search_keys(",
            $text,
            ") @> ARRAY(SELECT unnest(search_keys(part)) FROM unnest($1::text[]) part) AND ",
            $text,
            " LIKE ALL (ARRAY(SELECT '%' || part || '%' FROM unnest($1::text[]) part))"
        )
    };
}

const RIDERS_BY_NAME: &str = lookup!(has_parts!(
    "SELECT account_id, NULL::text FROM accounts WHERE full_name IS NOT NULL AND",
    "search_name(full_name)"
));
const DRIVERS_BY_NAME: &str = lookup!(has_parts!(
    "SELECT account_id, NULL::text FROM drivers WHERE",
    "search_name(first_name || ' ' || last_name)"
));
const BY_PLATE: &str = lookup!(has_parts!(
    "SELECT account_id, plate FROM vehicles WHERE",
    "search_plate(plate)"
));
// A range of digits has the same rows in every collation, and can use an index in all of them.
const BY_PHONE_BEGINNING: &str = lookup!(
    "SELECT account_id, NULL::text FROM accounts \
     WHERE role = $3 AND phone BETWEEN ($1::text[])[1] AND ($1::text[])[1] || '999999999999999'"
);
const BY_PHONE_END: &str = lookup!(
    "SELECT account_id, NULL::text FROM accounts \
     WHERE role = $3 AND reverse(phone) BETWEEN reverse(($1::text[])[1]) AND reverse(($1::text[])[1]) || '999999999999999'"
);
const BY_EARLIER_PHONE: &str = lookup!(
    "SELECT account_id, NULL::text FROM earlier_phones WHERE phone = ($1::text[])[1] ORDER BY end_time DESC"
);
const BY_ID: &str = summaries!("SELECT unnest($1::uuid[]), NULL::text", "");

impl DirectoryStore {
    /// Brings a text into the forms of the indexes, with the functions that made them.
    pub async fn search_text<'a>(&self, typed: &'a str) -> Result<SearchText<'a>, PgError> {
        let (as_name, as_plate) = sqlx::query_as("SELECT search_name($1), search_plate($1)")
            .bind(typed)
            .fetch_one(self.db.pg.pool())
            .await?;
        Ok(SearchText {
            typed,
            as_name,
            as_plate,
        })
    }

    /// At most `limit` matches, in no order. A driver can be there once for each vehicle.
    pub async fn look_up(
        &self,
        lookup: &Lookup,
        among: Among<'_>,
        limit: u8,
    ) -> Result<Vec<Summary>, PgError> {
        let is_driver = among.role == Role::Driver;
        let (query, texts) = match lookup {
            Lookup::Name(parts) if is_driver => (DRIVERS_BY_NAME, parts.clone()),
            Lookup::Name(parts) => (RIDERS_BY_NAME, parts.clone()),
            Lookup::Plate(part) if is_driver => (BY_PLATE, vec![part.clone()]),
            Lookup::PhoneBeginning(digits) => (BY_PHONE_BEGINNING, vec![digits.clone()]),
            Lookup::PhoneEnd(digits) => (BY_PHONE_END, vec![digits.clone()]),
            Lookup::EarlierPhone(phone) if among.fleet.is_none() => {
                (BY_EARLIER_PHONE, vec![phone.to_string()])
            }
            Lookup::Plate(_) | Lookup::EarlierPhone(_) => return Ok(Vec::new()),
        };
        let found = sqlx::query_as(query)
            .bind(texts)
            .bind(among.fleet.map(FleetId::as_str))
            .bind(among.role.as_str())
            .bind(i64::from(limit))
            .fetch_all(self.db.pg.pool())
            .await?;
        Ok(found)
    }

    /// The riders and drivers with these ids. With a fleet, the drivers of others are left out.
    pub async fn summaries(
        &self,
        ids: &[Uuid],
        fleet: Option<&FleetId>,
    ) -> Result<Vec<Summary>, PgError> {
        let found = sqlx::query_as(BY_ID)
            .bind(ids)
            .bind(fleet.map(FleetId::as_str))
            .fetch_all(self.db.pg.pool())
            .await?;
        Ok(found)
    }

    /// Those of these accounts that were erased.
    pub async fn erased_among(&self, ids: &[Uuid]) -> Result<Vec<Uuid>, PgError> {
        let erased =
            sqlx::query_scalar("SELECT account_id FROM erasures WHERE account_id = ANY ($1)")
                .bind(ids)
                .fetch_all(self.db.pg.pool())
                .await?;
        Ok(erased)
    }
}
