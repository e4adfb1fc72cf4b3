//! Finds trips for operators, and adds them up.
//!
//! Ids and times have indexes. Words have none: it would slow down every order, and keep the names
//! of erased accounts until the next vacuum. So a search for words, like a sum, reads a limited
//! number of trips in the order of an index, and says where the next call continues.

use hexcab_pg::push_page;
use hexcab_types::{CityId, DriverId, Page, PageToken, RiderId, Timestamp, id::FleetId};
use sqlx::{FromRow, Postgres, QueryBuilder};
use uuid::Uuid;

use crate::{
    domain::{Trip, records::search_text::SearchText},
    store::{
        ExecuteError, TripStore,
        row::{TripRow, columns},
    },
};

/// The words in which a text is looked for. Entrances and notes are not among them.
const WORDS: &str = "concat_ws(' ', t.passenger ->> 'name', jsonb_path_query_array(t.places, '$.*.name'), \
                     jsonb_path_query_array(t.places, '$.*.address'))";

/// Selects trips. The fields mean the same as in `hexcab.trip.v1.TripQuery`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TripQuery {
    pub city: Option<CityId>,
    pub fleet: Option<FleetId>,
    pub states: Vec<&'static str>,
    pub has_ended: bool,
    pub from: Option<Timestamp>,
    pub to: Option<Timestamp>,
    pub text: Option<SearchText>,
    pub text_riders: Vec<RiderId>,
    pub text_drivers: Vec<DriverId>,
}

/// The trips in one state and currency.
#[derive(Debug, Clone, PartialEq, Eq, FromRow)]
pub struct TripTotal {
    pub state: String,
    pub currency: String,
    pub count: i64,
    pub charge_minor: i64,
}

#[derive(FromRow)]
struct FoundRow {
    #[sqlx(flatten)]
    trip: TripRow,
    listed_at: Timestamp,
    listed_id: Uuid,
}

/// Which trips one call looks at.
enum Candidates {
    /// Those that the text names by their ids.
    Named(Vec<Uuid>),
    /// Those down to this one, or to the oldest.
    DownTo(Option<PageToken>),
}

impl Candidates {
    const fn last(&self) -> Option<PageToken> {
        match self {
            Self::Named(_) => None,
            Self::DownTo(last) => *last,
        }
    }
}

impl TripQuery {
    /// The column that orders the trips.
    const fn time(&self) -> &'static str {
        if self.has_ended {
            "t.ended_at"
        } else if self.fleet.is_some() {
            "f.created_at"
        } else {
            "t.created_at"
        }
    }

    /// Begins a query for the trips that fit all fields but the text.
    fn select(&self, columns: &str) -> QueryBuilder<Postgres> {
        let mut sql = QueryBuilder::new(format!("SELECT {columns} FROM trips t"));
        if let Some(fleet) = &self.fleet {
            sql.push(" JOIN trip_fleets f ON f.trip = t.id AND f.fleet = ");
            sql.push_bind(fleet.as_str());
        }
        let time = self.time();
        sql.push(format_args!(" WHERE {time} IS NOT NULL"));
        if let Some(city) = &self.city {
            sql.push(" AND t.city = ").push_bind(city.as_str());
        }
        if !self.states.is_empty() {
            sql.push(" AND t.state = ANY (");
            sql.push_bind(&self.states).push(")");
        }
        if let Some(from) = self.from {
            sql.push(format_args!(" AND {time} >= ")).push_bind(from);
        }
        if let Some(to) = self.to {
            sql.push(format_args!(" AND {time} < ")).push_bind(to);
        }
        sql
    }

    fn push_bound(&self, sql: &mut QueryBuilder<Postgres>, sign: &str, bound: Option<PageToken>) {
        if let Some(bound) = bound {
            sql.push(format_args!(" AND ({}, t.id) {sign} (", self.time()));
            sql.push_bind(bound.created_at).push(", ");
            sql.push_bind(bound.id).push(")");
        }
    }

    fn push_candidates(&self, sql: &mut QueryBuilder<Postgres>, candidates: &Candidates) {
        match candidates {
            Candidates::Named(ids) => {
                sql.push(" AND t.id = ANY (").push_bind(ids).push(")");
            }
            Candidates::DownTo(last) => {
                self.push_bound(sql, ">=", *last);
                self.push_text(sql);
            }
        }
    }

    fn push_text(&self, sql: &mut QueryBuilder<Postgres>) {
        let Some(text) = &self.text else { return };
        let riders: Vec<Uuid> = self.text_riders.iter().map(|id| id.uuid()).collect();
        let drivers: Vec<Uuid> = self.text_drivers.iter().map(|id| id.uuid()).collect();
        sql.push(" AND (t.rider = ANY (").push_bind(riders);
        sql.push(") OR t.driver = ANY (").push_bind(drivers);
        if let Some(digits) = text.phone_digits() {
            sql.push(") OR t.passenger ->> 'phone' LIKE (")
                .push_bind(format!("%{digits}"));
        }
        let patterns = text.patterns();
        // ALL of an empty list would be true.
        if !patterns.is_empty() {
            sql.push(format_args!(") OR {WORDS} ~ ALL ("));
            sql.push_bind(patterns);
        }
        sql.push("))");
    }
}

impl TripStore {
    /// Reads a page of trips, newest first, and the token of the next page. A text is looked for
    /// in `scan_max` trips.
    pub async fn search(
        &self,
        query: &TripQuery,
        page: Page,
        scan_max: u32,
    ) -> Result<(Vec<Trip>, Option<PageToken>), ExecuteError> {
        let candidates = if query.text.is_some() {
            self.candidates(query, page.after, scan_max).await?
        } else {
            Candidates::DownTo(None)
        };
        let time = query.time();
        let columns = format!("{}, {time} AS listed_at, t.id AS listed_id", columns!());
        let mut sql = query.select(&columns);
        query.push_candidates(&mut sql, &candidates);
        push_page(&mut sql, &page, time, "t.id");
        let mut rows: Vec<FoundRow> = sql
            .build_query_as()
            .persistent(false)
            .fetch_all(self.pg.pool())
            .await?;
        let next = page.next_token(&mut rows, |last| PageToken {
            created_at: last.listed_at,
            id: last.listed_id,
        });
        let trips = rows.into_iter().map(|row| row.trip.trip());
        Ok((trips.collect::<Result<_, _>>()?, next.or(candidates.last())))
    }

    /// Adds up the trips that fit among the next `scan_max`, and returns where the rest begins.
    pub async fn sum(
        &self,
        query: &TripQuery,
        after: Option<PageToken>,
        scan_max: u32,
    ) -> Result<(Vec<TripTotal>, Option<PageToken>), ExecuteError> {
        let candidates = self.candidates(query, after, scan_max).await?;
        let mut sql = query.select(
            "t.state, t.currency, count(*) AS count, coalesce(sum(t.charge_minor), 0)::bigint AS charge_minor",
        );
        query.push_candidates(&mut sql, &candidates);
        query.push_bound(&mut sql, "<", after);
        sql.push(" GROUP BY t.state, t.currency ORDER BY t.state, t.currency");
        let totals = sql
            .build_query_as()
            .persistent(false)
            .fetch_all(self.pg.pool())
            .await?;
        Ok((totals, candidates.last()))
    }

    async fn candidates(
        &self,
        query: &TripQuery,
        after: Option<PageToken>,
        scan_max: u32,
    ) -> Result<Candidates, ExecuteError> {
        if let Some(id) = query.text.as_ref().and_then(SearchText::id) {
            return Ok(Candidates::Named(vec![id.uuid()]));
        }
        if let Some(short_id) = query.text.as_ref().and_then(SearchText::short_id) {
            let ids = self.ids_ending_in(short_id).await?;
            if !ids.is_empty() {
                return Ok(Candidates::Named(ids));
            }
        }
        let time = query.time();
        let mut sql = query.select(&format!("{time}, t.id"));
        query.push_bound(&mut sql, "<", after);
        // A second row shows that older trips are left.
        sql.push(format_args!(" ORDER BY {time} DESC, t.id DESC LIMIT 2"));
        sql.push(" OFFSET ").push_bind(i64::from(scan_max) - 1);
        // The best plan depends on the days and states, so Postgres must not keep one.
        let rows: Vec<(Timestamp, Uuid)> = sql
            .build_query_as()
            .persistent(false)
            .fetch_all(self.pg.pool())
            .await?;
        let last = rows.first().filter(|_| rows.len() > 1);
        let token = last.map(|&(created_at, id)| PageToken { created_at, id });
        Ok(Candidates::DownTo(token))
    }

    /// Every trip that has not ended has a deadline (I9), so the index of deadlines lists them.
    async fn ids_ending_in(&self, short_id: &str) -> Result<Vec<Uuid>, ExecuteError> {
        let ids = sqlx::query_scalar(
            "SELECT id FROM trips WHERE ended_at IS NOT NULL AND right(id::text, 6) = $1
             UNION ALL
             SELECT id FROM ONLY trips WHERE due_at IS NOT NULL AND right(id::text, 6) = $1
             LIMIT 100",
        )
        .bind(short_id)
        .fetch_all(self.pg.pool())
        .await?;
        Ok(ids)
    }
}
