//! Alerts for operators, and the messages about them that wait to be sent. An alert is written in
//! one transaction with its messages and its deliveries to webhooks.

use chrono::TimeDelta;
use hexcab_pg::{PgError, Tx, named, push_page};
use hexcab_types::{OperatorId, Page, PageToken, Point, RequestId, Timestamp, TripId, id::AlertId};
use sqlx::{FromRow, Postgres, QueryBuilder};
use uuid::Uuid;

use super::{Store, invalid_row};
use crate::domain::{
    alert::{Alert, AlertKind, Measured, NewAlert},
    user::User,
};

/// How long after its last sign an open SOS still counts as the same call for help. After that, the
/// contacts of the city get messages again, because nobody may be looking at the old one.
const SAME_SOS_WITHIN: TimeDelta = TimeDelta::hours(1);

macro_rules! columns {
    () => {
        "alert_id, kind, city, trip_id, user_name, driver, rider, lat_e7, lon_e7, accuracy_m, stopped_s, driven_m, remaining_m, \
         expected_m, create_time, update_time, taken_by, take_time, closed_by, close_time, note, invoice_id"
    };
}

#[derive(FromRow)]
pub(super) struct AlertRow {
    alert_id: Uuid,
    kind: String,
    city: String,
    trip_id: Option<Uuid>,
    user_name: String,
    driver: Option<Uuid>,
    rider: Option<Uuid>,
    lat_e7: Option<i32>,
    lon_e7: Option<i32>,
    accuracy_m: i32,
    stopped_s: i32,
    driven_m: i32,
    remaining_m: i32,
    expected_m: i32,
    create_time: Timestamp,
    update_time: Timestamp,
    taken_by: Option<Uuid>,
    take_time: Option<Timestamp>,
    closed_by: Option<Uuid>,
    close_time: Option<Timestamp>,
    note: String,
    invoice_id: Option<Uuid>,
}

impl TryFrom<AlertRow> for Alert {
    type Error = PgError;

    fn try_from(row: AlertRow) -> Result<Self, PgError> {
        use hexcab_types::Named as _;
        let kind = AlertKind::parse(&row.kind);
        let user = match row.user_name.as_str() {
            "" => None,
            name => Some(User::from_name(name).map_err(invalid_row)?),
        };
        let position = row
            .lat_e7
            .zip(row.lon_e7)
            .map(|(lat, lon)| Point::from_e7(lat, lon));
        let operator = |id: Option<Uuid>, at| id.map(OperatorId::from).zip(at);
        Ok(Self {
            raised: NewAlert {
                id: row.alert_id.into(),
                kind: kind.ok_or_else(|| invalid_row(format!("kind {:?}", row.kind)))?,
                city: row.city,
                trip: row.trip_id.map(Into::into),
                user,
                driver: row.driver.map(Into::into),
                rider: row.rider.map(Into::into),
                invoice: row.invoice_id.map(Into::into),
                position: position.transpose().map_err(invalid_row)?,
                accuracy_m: row.accuracy_m,
                measured: Measured {
                    stopped_s: row.stopped_s,
                    driven_m: row.driven_m,
                    remaining_m: row.remaining_m,
                    expected_m: row.expected_m,
                },
                at: row.create_time,
            },
            updated_at: row.update_time,
            taken: operator(row.taken_by, row.take_time),
            closed: operator(row.closed_by, row.close_time),
            note: row.note,
        })
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AlertFilter {
    /// Only those of this city; all if empty.
    pub city: String,
    /// Only those that nobody has closed.
    pub open_only: bool,
    pub kind: Option<AlertKind>,
    /// Only those that concern this user.
    pub user: Option<User>,
    /// Only those about this trip.
    pub trip: Option<TripId>,
    pub page: Page,
}

#[derive(Debug, Clone, PartialEq)]
pub enum AlertChange {
    Changed(Box<Alert>),
    Closed,
    /// There is no such alert.
    NotFound,
}

impl Store {
    /// Writes an alert, with messages to these contacts. `now` is the machine's time. An alert that
    /// exists is returned instead: an SOS about the same trip gets the new position, and a ride has
    /// only one other alert of a kind. The second value says whether the alert is new.
    pub async fn raise_alert(
        &self,
        new: &NewAlert,
        contacts: &[NewContact],
        now: Timestamp,
    ) -> Result<(Alert, bool), PgError> {
        let raise = |mut tx: Tx| async move {
            let open: Option<AlertRow> = if new.kind == AlertKind::Sos {
                add_to_open_sos(&mut tx, new).await?
            } else {
                None
            };
            if let Some(open) = open {
                return Ok((open.try_into()?, false));
            }
            if let Some(alert) = insert(&mut tx, new).await? {
                super::alert_notices::insert(&mut tx, new.id, contacts, now).await?;
                notify_webhooks(&mut tx, new, now).await?;
                return Ok::<_, PgError>((alert, true));
            }
            Ok((existing(&mut tx, new).await?.try_into()?, false))
        };
        self.pg.idempotent("notification.raise_alert", raise).await
    }

    /// Reads a page of alerts, the newest first, and the token of the next page.
    pub async fn alerts(
        &self,
        filter: &AlertFilter,
    ) -> Result<(Vec<Alert>, Option<PageToken>), PgError> {
        let mut query = QueryBuilder::<Postgres>::new(concat!(
            "SELECT ",
            columns!(),
            " FROM alerts WHERE kind = ANY ("
        ));
        // After a rollback, an alert of a kind that only the newer version knows must not hide the
        // others.
        let kinds = match filter.kind {
            Some(kind) => vec![kind.as_str()],
            None => AlertKind::ALL.map(AlertKind::as_str).to_vec(),
        };
        query.push_bind(kinds).push(")");
        if filter.open_only {
            query.push(" AND close_time IS NULL");
        }
        if !filter.city.is_empty() {
            // An SOS without a city is shown in all of them.
            query.push(" AND city IN ('', ").push_bind(&filter.city);
            query.push(")");
        }
        if let Some(trip) = filter.trip {
            query.push(" AND trip_id = ").push_bind(trip.uuid());
        }
        match filter.user {
            Some(User::Rider(rider)) => {
                query.push(" AND rider = ").push_bind(rider.uuid());
            }
            Some(User::Driver(driver)) => {
                query.push(" AND driver = ").push_bind(driver.uuid());
            }
            None => {}
        }
        push_page(&mut query, &filter.page, "create_time", "alert_id");
        let rows: Vec<AlertRow> = query.build_query_as().fetch_all(self.pg.pool()).await?;
        let alerts: Result<Vec<Alert>, PgError> = rows.into_iter().map(TryInto::try_into).collect();
        let mut alerts = alerts?;
        let next = filter.page.next_token(&mut alerts, |last| PageToken {
            created_at: last.raised.at,
            id: last.raised.id.uuid(),
        });
        Ok((alerts, next))
    }

    /// Records who takes care of an alert. `at` is the city's time.
    pub async fn take_alert(
        &self,
        id: AlertId,
        operator: OperatorId,
        at: Timestamp,
    ) -> Result<AlertChange, PgError> {
        // A repeated request keeps the time of the first one.
        let taken = sqlx::query_as(concat!(
            "UPDATE alerts SET take_time = CASE WHEN taken_by = $2 THEN take_time ELSE $3 END, taken_by = $2, update_time = $3 \
             WHERE alert_id = $1 AND close_time IS NULL RETURNING ",
            columns!()
        )).bind(id.uuid()).bind(operator.uuid()).bind(at);
        let row: Option<AlertRow> = taken.fetch_optional(self.pg.pool()).await?;
        self.changed(id, row).await
    }

    /// Closes an alert with a note. `at` is the city's time.
    pub async fn close_alert(
        &self,
        id: AlertId,
        request: RequestId,
        operator: OperatorId,
        note: &str,
        at: Timestamp,
    ) -> Result<AlertChange, PgError> {
        let row: Option<AlertRow> = sqlx::query_as(concat!(
            "UPDATE alerts SET closed_by = $3, close_time = $4, close_id = $2, note = $5, update_time = $4 \
             WHERE alert_id = $1 AND close_time IS NULL RETURNING ",
            columns!()
        ))
            .bind(id.uuid())
            .bind(request.uuid())
            .bind(operator.uuid())
            .bind(at)
            .bind(note).fetch_optional(self.pg.pool()).await?;
        if row.is_some() {
            return self.changed(id, row).await;
        }
        let repeated = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM alerts WHERE alert_id = $1 AND close_id = $2"
        ))
        .bind(id.uuid())
        .bind(request.uuid());
        let row = repeated.fetch_optional(self.pg.pool()).await?;
        self.changed(id, row).await
    }

    async fn changed(&self, id: AlertId, row: Option<AlertRow>) -> Result<AlertChange, PgError> {
        if let Some(row) = row {
            return Ok(AlertChange::Changed(Box::new(row.try_into()?)));
        }
        let exists = sqlx::query_scalar("SELECT EXISTS (SELECT FROM alerts WHERE alert_id = $1)")
            .bind(id.uuid())
            .fetch_one(self.pg.pool());
        Ok(if exists.await? {
            AlertChange::Closed
        } else {
            AlertChange::NotFound
        })
    }

    /// Deletes alerts that were closed before this time of the city's clock, and those about rides
    /// that nobody has closed since. An open SOS stays. Lapses are kept as long as alerts.
    pub async fn delete_alerts(&self, before: Timestamp) -> Result<(), PgError> {
        // Without its alert, a lapse would look like a broken promise.
        sqlx::query(
            "WITH deleted AS (DELETE FROM alerts WHERE close_time < $1 OR (close_time IS NULL AND kind <> 'SOS' AND create_time < $1) \
             RETURNING trip_id) DELETE FROM lapses WHERE occur_time < $1 OR trip_id IN (SELECT trip_id FROM deleted)",
        )
            .bind(before)
            .execute(self.pg.pool())
            .await?;
        Ok(())
    }

    /// Removes an erased person from all alerts. Their own calls for help are deleted.
    pub async fn erase_alerts_of(&self, user: User) -> Result<(), PgError> {
        let (anonymise, id) = match user {
            User::Rider(rider) => (
                "UPDATE alerts SET rider = NULL, note = '' WHERE rider = $1",
                rider.uuid(),
            ),
            User::Driver(driver) => (
                "UPDATE alerts SET driver = NULL, note = '' WHERE driver = $1",
                driver.uuid(),
            ),
        };
        sqlx::query("DELETE FROM alerts WHERE user_name = $1 AND (rider = $2 OR driver = $2)")
            .bind(user.to_string())
            .bind(id)
            .execute(self.pg.pool())
            .await?;
        sqlx::query(anonymise)
            .bind(id)
            .execute(self.pg.pool())
            .await?;
        Ok(())
    }
}

/// A contact of a city that gets a message about an SOS.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewContact {
    /// How the message is sent.
    pub channel: crate::domain::channel::Channel,
    /// The phone number or e-mail address.
    pub address: String,
}

/// Writes the alert, unless there is one already.
async fn insert(tx: &mut Tx, new: &NewAlert) -> Result<Option<Alert>, PgError> {
    let row: Option<AlertRow> = named!(
        query_as,
        concat!(
        "INSERT INTO alerts (alert_id, kind, city, trip_id, user_name, driver, rider, lat_e7, lon_e7, accuracy_m, stopped_s, \
         driven_m, remaining_m, expected_m, invoice_id, create_time, update_time) \
         VALUES ($id, $kind, $city, $trip, $user, $driver, $rider, $lat_e7, $lon_e7, $accuracy_m, $stopped_s, \
         $driven_m, $remaining_m, $expected_m, $invoice, $at, $at) ON CONFLICT DO NOTHING RETURNING ",
        columns!()
    ),
        id = new.id.uuid(),
        kind = new.kind.as_str(),
        city = &new.city,
        trip = new.trip.map(TripId::uuid),
        user = new.user.map(|user| user.to_string()).unwrap_or_default(),
        driver = new.driver.map(|driver| driver.uuid()),
        rider = new.rider.map(|rider| rider.uuid()),
        lat_e7 = new.position.map(|at| at.lat_e7()),
        lon_e7 = new.position.map(|at| at.lon_e7()),
        accuracy_m = new.accuracy_m,
        stopped_s = new.measured.stopped_s,
        driven_m = new.measured.driven_m,
        remaining_m = new.measured.remaining_m,
        expected_m = new.measured.expected_m,
        invoice = new.invoice.map(|invoice| invoice.uuid()),
        at = new.at,
    )
    .fetch_optional(&mut **tx)
    .await?;
    row.map(TryInto::try_into).transpose()
}

/// Adds the position to the open SOS of the same user, unless it is old or about another trip. The
/// trip is unknown while its service does not answer.
async fn add_to_open_sos(tx: &mut Tx, new: &NewAlert) -> Result<Option<AlertRow>, PgError> {
    let row = named!(
        query_as,
        concat!(
        "UPDATE alerts SET lat_e7 = coalesce($lat_e7, lat_e7), lon_e7 = coalesce($lon_e7, lon_e7), \
         accuracy_m = CASE WHEN $lat_e7 IS NULL THEN accuracy_m ELSE $accuracy_m END, update_time = $at, \
         trip_id = coalesce(trip_id, $trip), driver = coalesce(driver, $driver), rider = coalesce(rider, $rider) \
         WHERE alert_id = (SELECT alert_id FROM alerts WHERE user_name = $user AND kind = 'SOS' AND close_time IS NULL \
         AND (trip_id = $trip OR trip_id IS NULL OR $trip IS NULL) AND update_time > $same_since \
         ORDER BY update_time DESC LIMIT 1) RETURNING ",
        columns!()
    ),
        user = new.user.map(|user| user.to_string()).unwrap_or_default(),
        lat_e7 = new.position.map(|at| at.lat_e7()),
        lon_e7 = new.position.map(|at| at.lon_e7()),
        accuracy_m = new.accuracy_m,
        at = new.at,
        trip = new.trip.map(TripId::uuid),
        driver = new.driver.map(|driver| driver.uuid()),
        rider = new.rider.map(|rider| rider.uuid()),
        same_since = new.at - SAME_SOS_WITHIN,
    )
    .fetch_optional(&mut **tx)
    .await?;
    Ok(row)
}

/// The alert because of which a new one was not written.
async fn existing(tx: &mut Tx, new: &NewAlert) -> Result<AlertRow, PgError> {
    let row = sqlx::query_as(concat!(
        "SELECT ",
        columns!(),
        " FROM alerts WHERE alert_id = $1 OR (trip_id = $2 AND kind = $3 AND kind <> 'SOS') LIMIT 1"
    ))
    .bind(new.id.uuid())
    .bind(new.trip.map(TripId::uuid))
    .bind(new.kind.as_str())
    .fetch_one(&mut **tx)
    .await?;
    Ok(row)
}

/// Only webhooks that name the event get it.
async fn notify_webhooks(tx: &mut Tx, new: &NewAlert, now: Timestamp) -> Result<(), PgError> {
    sqlx::query(
        "INSERT INTO deliveries (webhook_id, event_id, event, body, create_time, next_attempt_time) \
         SELECT webhook_id, $1, $2, $3, $4, $4 FROM webhooks WHERE $2 = ANY (events) AND end_time IS NULL",
    )
    .bind(new.id.uuid())
    .bind(new.kind.webhook_event())
    .bind(new.body().to_string())
    .bind(now)
    .execute(&mut **tx)
    .await?;
    Ok(())
}
