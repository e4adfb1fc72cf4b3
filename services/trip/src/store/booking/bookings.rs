//! Trips that are booked ahead: lists of them, and the promises of drivers.
//!
//! A promise is one SERIALIZABLE transaction that also reads the driver's other rides, so that two
//! promises at the same moment cannot overlap.

use hexcab_types::{
    CityId, DriverId, Page, PageToken, QuoteId, RequestKey, RiderId, SeriesId, Timestamp, TripId,
};
use sqlx::{PgConnection, Postgres, QueryBuilder};

use crate::{
    domain::{Command, NewPromise, NewTime, PromiseEnd, Refusal, Trip, booked::booking},
    store::{
        CommandResult, ExecuteError,
        postgres::{TransactionResult, TripStore},
        requests::{self, Claim},
        row::{TripRow, columns},
        trip_limit::rider_lock::lock_and_count,
    },
};

/// Selects booked trips, which are sorted by pickup time.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct BookingFilter {
    /// Only trips in this city.
    pub city: Option<CityId>,
    /// Only trips of this rider.
    pub rider: Option<RiderId>,
    /// Only trips that this driver has promised.
    pub driver: Option<DriverId>,
    /// Only trips of this series.
    pub series: Option<SeriesId>,
    /// Only trips that no driver has promised.
    pub without_promise: bool,
    /// Only pickups at this time or later.
    pub from: Option<Timestamp>,
    /// Only pickups before this time.
    pub until: Option<Timestamp>,
    /// The requested page. `created_at` of its token is the pickup time.
    pub page: Page,
}

impl TripStore {
    pub async fn bookings(
        &self,
        filter: &BookingFilter,
    ) -> Result<(Vec<Trip>, Option<PageToken>), ExecuteError> {
        let rows: Vec<TripRow> = query(filter)
            .build_query_as()
            .fetch_all(self.pg.pool())
            .await?;
        let mut trips = rows
            .into_iter()
            .map(TripRow::trip)
            .collect::<Result<Vec<_>, _>>()?;
        let next = filter.page.next_token(&mut trips, |last| PageToken {
            // Every booked trip has a pickup time.
            created_at: last.order.pickup_time.unwrap_or(last.created_at),
            id: last.id.uuid(),
        });
        Ok((trips, next))
    }

    /// Records that a driver promises a trip, or that an operator gives it to them.
    ///
    /// # Errors
    /// See [`ExecuteError`]. A refusal is stored under the key.
    pub async fn promise(
        &self,
        key: RequestKey,
        id: TripId,
        new: NewPromise,
    ) -> Result<CommandResult, ExecuteError> {
        let key = &key;
        let new = &new;
        let result = self.pg.idempotent("trip.promise", |mut tx| async move {
            let now = self.clock.now();
            let trip = match requests::claim_trip(&mut tx, key, id, now).await? {
                Claim::New(trip) => trip,
                Claim::Repeated(result) => return Ok(result),
            };
            // No constraint compares the times of two trips. Two promises at the same moment
            // conflict because both read here in a SERIALIZABLE transaction.
            let others = rides_of(&mut tx, new.driver).await?;
            let changes = self
                .check_time(&trip, &others)
                .and_then(|()| booking::promise_commands(&trip, new))
                .and_then(|commands| self.decide_in_order(trip, &commands, now));
            self.execute_all(&mut tx, changes, key).await
        });
        self.finish_all(id, key, result.await).await
    }

    /// Moves a booked trip to another pickup time. The driver who promised it is asked again, or
    /// loses it if they have another ride then. With `checked_quote`, the trip must still have that
    /// quote.
    ///
    /// # Errors
    /// See [`ExecuteError`]. A refusal is stored under the key, except for `TRIP_CHANGED`.
    pub async fn move_to(
        &self,
        key: RequestKey,
        id: TripId,
        new: NewTime,
        checked_quote: Option<QuoteId>,
    ) -> Result<CommandResult, ExecuteError> {
        let key = &key;
        let new = &new;
        let result = self.pg.idempotent("trip.move", |mut tx| async move {
            self.claim_and_move(&mut tx, key, id, new, checked_quote)
                .await
        });
        self.finish_all(id, key, result.await).await
    }

    pub(super) async fn claim_and_move(
        &self,
        conn: &mut PgConnection,
        key: &RequestKey,
        id: TripId,
        new: &NewTime,
        checked_quote: Option<QuoteId>,
    ) -> Result<TransactionResult, ExecuteError> {
        let is_by_operator = new.operator.is_some();
        let command = &Command::Move(Box::new(new.clone()));
        let now = self.clock.now();
        let trip = match requests::claim_trip(conn, key, id, now).await? {
            Claim::New(trip) => trip,
            Claim::Repeated(result) => return Ok(result),
        };
        trip.order.ensure_quote_is(checked_quote)?;
        let counted = lock_and_count(conn, trip.order.rider).await?;
        let driver = booking::promised_driver(&trip);
        let others = match driver {
            Some(driver) => rides_of(conn, driver).await?,
            None => Vec::new(),
        };
        let moved = std::slice::from_ref(command);
        let mut changes = self.decide_in_order(trip.clone(), moved, now);
        if let (Some(driver), Ok([(after, _)])) = (driver, changes.as_deref())
            && self.check_time(after, &others).is_err()
        {
            let by = PromiseEnd::Moved;
            let released = [Command::EndPromise { driver, by }, command.clone()];
            changes = self.decide_in_order(trip, &released, now);
        }
        let changes =
            changes.and_then(|changes| self.within_limit(changes, &counted, is_by_operator, now));
        self.execute_all(conn, changes, key).await
    }

    pub(super) fn check_time(&self, trip: &Trip, others: &[Trip]) -> Result<(), Refusal> {
        let rules = self.rules_of(trip)?;
        let mut others = others.iter();
        others.try_for_each(|other| booking::check_time(trip, other, &rules))
    }
}

/// The trips that the driver has, has an offer for, or has promised.
pub(super) async fn rides_of(
    conn: &mut PgConnection,
    driver: DriverId,
) -> Result<Vec<Trip>, ExecuteError> {
    let rows: Vec<TripRow> = sqlx::query_as(concat!(
        "SELECT ",
        columns!(),
        " FROM ONLY trips t WHERE t.engaged_driver = $1 UNION ALL SELECT ",
        columns!(),
        " FROM ONLY trips t WHERE t.promised_driver = $1 AND t.state = 'SCHEDULED'"
    ))
    .bind(driver.uuid())
    .fetch_all(conn)
    .await?;
    rows.into_iter().map(TripRow::trip).collect()
}

fn query(filter: &BookingFilter) -> QueryBuilder<Postgres> {
    let mut query = QueryBuilder::<Postgres>::new(concat!(
        "SELECT ",
        columns!(),
        " FROM ONLY trips t WHERE t.state = 'SCHEDULED'"
    ));
    if let Some(city) = &filter.city {
        query
            .push(" AND t.city = ")
            .push_bind(city.as_str().to_owned());
    }
    let ids = [
        (" AND t.rider = ", filter.rider.map(RiderId::uuid)),
        (
            " AND t.promised_driver = ",
            filter.driver.map(DriverId::uuid),
        ),
        (" AND t.series = ", filter.series.map(SeriesId::uuid)),
    ];
    for (condition, id) in ids {
        if let Some(id) = id {
            query.push(condition).push_bind(id);
        }
    }
    if filter.without_promise {
        query.push(" AND t.promised_driver IS NULL");
    }
    if let Some(from) = filter.from {
        query.push(" AND t.pickup_time >= ").push_bind(from);
    }
    if let Some(until) = filter.until {
        query.push(" AND t.pickup_time < ").push_bind(until);
    }
    if let Some(after) = filter.page.after {
        query
            .push(" AND (t.pickup_time, t.id) > (")
            .push_bind(after.created_at);
        query.push(", ").push_bind(after.id).push(")");
    }
    query
        .push(" ORDER BY t.pickup_time, t.id LIMIT ")
        .push_bind(filter.page.rows());
    query
}
