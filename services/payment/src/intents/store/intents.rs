//! Reads the rows of the table `intents`, and converts them to [`Intent`].

use hexcab_pg::column;
use hexcab_types::{
    Currency, EventId, IntentId, Money, Page, PageToken, RiderId, Timestamp, TripId,
};
use sqlx::PgConnection;
use uuid::Uuid;

use crate::{
    database::StoreError,
    intents::domain::{
        Charge, DriverPay, Ending, Hold, Intent, Method, ProcessorId, State, StepKind,
        TakenAmounts, Unanswered, settlement::EndingKind,
    },
};

const COLUMNS: &str = "id, trip, rider, method, state, asked, currency, amount_minor, raise_minor, held_minor, captured_minor, \
    rest_minor, owed_minor, refunded_minor, processor_id, decline_code, ended_as, ended_at, charge_minor, driver, \
    driver_due_minor, tax_minor, extras_minor, rounding_minor, version, trip_event, created_at, updated_at";

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    trip: Uuid,
    rider: Uuid,
    method: String,
    state: String,
    asked: Option<String>,
    currency: String,
    amount_minor: i64,
    raise_minor: i64,
    held_minor: i64,
    captured_minor: i64,
    rest_minor: i64,
    owed_minor: Option<i64>,
    refunded_minor: i64,
    processor_id: Option<String>,
    decline_code: Option<String>,
    ended_as: Option<String>,
    ended_at: Option<Timestamp>,
    charge_minor: Option<i64>,
    driver: Option<Uuid>,
    driver_due_minor: Option<i64>,
    tax_minor: Option<i64>,
    extras_minor: i64,
    rounding_minor: i64,
    version: i64,
    trip_event: Option<Uuid>,
    created_at: Timestamp,
    updated_at: Timestamp,
}

impl Row {
    fn state(&self, currency: Currency) -> Option<State> {
        let money = |minor| Money::new(minor, currency);
        let hold = self.processor_id.clone().map(|id| Hold {
            id: ProcessorId(id),
            amount: money(self.held_minor),
        });
        let code = self.decline_code.clone();
        let owed = self.owed_minor.map(money);
        let asked = self.asked.as_deref().map(StepKind::parse);
        Some(match (self.state.as_str(), asked, hold) {
            ("REQUIRES_HOLD", None, None) => State::RequiresHold,
            ("HELD", None, Some(hold)) => State::Held(hold),
            ("CAPTURED" | "PARTLY_REFUNDED" | "REFUNDED", None, Some(hold)) => State::Captured {
                hold,
                taken: TakenAmounts {
                    captured: money(self.captured_minor),
                    remainder: money(self.rest_minor),
                    owed: owed?,
                    refunded: money(self.refunded_minor),
                },
            },
            ("CAPTURE_FAILED", None, Some(hold)) => State::CaptureFailed {
                hold,
                code: code?,
                owed: owed?,
            },
            ("VOIDED", None, hold) => State::Voided { hold },
            ("DECLINED", None, None) => State::Declined { code: code?, owed },
            ("AWAITS_CASH" | "AWAITS_TERMINAL", None, None) => State::AwaitsPaymentInCar,
            ("CASH_COLLECTED" | "TERMINAL_COLLECTED", None, None) => State::PaidInCar,
            ("AWAITS_BILLING", None, None) => State::AwaitsBilling,
            ("BILLED", None, None) => State::Billed,
            ("OWED", None, None) => State::Owed { owed: owed? },
            ("UNKNOWN", Some(Some(step)), hold) => State::Unknown(match (step, hold) {
                (StepKind::Hold, None) => Unanswered::Hold,
                (StepKind::IncrementAuthorization, Some(hold)) => {
                    Unanswered::IncrementAuthorization(hold)
                }
                (StepKind::Capture, Some(hold)) => Unanswered::Capture(hold),
                (StepKind::Void, Some(hold)) => Unanswered::Void(hold),
                _ => return None,
            }),
            _ => return None,
        })
    }

    /// Returns `None` if the columns are invalid, and `Some(None)` if the trip has not ended.
    fn ending(&self, currency: Currency) -> Option<Option<Ending>> {
        let money = |minor| Money::new(minor, currency);
        let Some(ended_as) = self.ended_as.as_deref() else {
            return Some(None);
        };
        let kind = EndingKind::parse(ended_as)?;
        let due = money(self.driver_due_minor?);
        Some(Some(Ending {
            charge: Charge {
                amount: money(self.charge_minor?),
                driver: self.driver.map(|driver| DriverPay {
                    driver: driver.into(),
                    amount: due,
                }),
                tax: money(self.tax_minor?),
                extras: money(self.extras_minor),
                rounding: money(self.rounding_minor),
            },
            kind,
            at: self.ended_at?,
        }))
    }
}

impl TryFrom<Row> for Intent {
    type Error = StoreError;
    fn try_from(row: Row) -> Result<Self, StoreError> {
        let unreadable =
            || StoreError::Unreadable(format!("intent {} in state {}", row.id, row.state));
        let currency: Currency = row.currency.parse().map_err(|_| unreadable())?;
        Ok(Self {
            id: row.id.into(),
            trip: row.trip.into(),
            rider: row.rider.into(),
            method: Method::parse(&row.method).ok_or_else(unreadable)?,
            amount: Money::new(row.amount_minor, currency),
            increment: Money::new(row.raise_minor, currency),
            state: row.state(currency).ok_or_else(unreadable)?,
            ending: row.ending(currency).ok_or_else(unreadable)?,
            version: row.version,
            trip_event: row.trip_event.map(EventId::from),
            created_at: row.created_at,
            updated_at: row.updated_at,
        })
    }
}

pub fn state_name(intent: &Intent) -> &'static str {
    let is_terminal_payment = intent.method == Method::Terminal;
    match &intent.state {
        State::RequiresHold => "REQUIRES_HOLD",
        State::Held(_) => "HELD",
        State::Captured { taken, .. } if taken.refunded.minor == 0 => "CAPTURED",
        State::Captured { taken, .. } => {
            if taken.refunded.minor < taken.captured.minor + taken.remainder.minor {
                "PARTLY_REFUNDED"
            } else {
                "REFUNDED"
            }
        }
        State::CaptureFailed { .. } => "CAPTURE_FAILED",
        State::Voided { .. } => "VOIDED",
        State::Declined { .. } => "DECLINED",
        State::Unknown(_) => "UNKNOWN",
        State::AwaitsPaymentInCar if is_terminal_payment => "AWAITS_TERMINAL",
        State::AwaitsPaymentInCar => "AWAITS_CASH",
        State::PaidInCar if is_terminal_payment => "TERMINAL_COLLECTED",
        State::PaidInCar => "CASH_COLLECTED",
        State::Owed { .. } => "OWED",
        State::AwaitsBilling => "AWAITS_BILLING",
        State::Billed => "BILLED",
    }
}

pub async fn by_trip(conn: &mut PgConnection, trip: TripId) -> Result<Option<Intent>, StoreError> {
    let sql = format!("SELECT {COLUMNS} FROM intents WHERE trip = $1 AND NOT is_superseded");
    let row: Option<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(trip.uuid())
        .fetch_optional(conn)
        .await?;
    row.map(Intent::try_from).transpose()
}

pub async fn by_trips(
    conn: &mut PgConnection,
    trips: impl Iterator<Item = TripId>,
) -> Result<Vec<Intent>, StoreError> {
    let sql = format!("SELECT {COLUMNS} FROM intents WHERE trip = ANY($1) AND NOT is_superseded");
    let rows: Vec<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(trips.map(TripId::uuid).collect::<Vec<_>>())
        .fetch_all(conn)
        .await?;
    rows.into_iter().map(Intent::try_from).collect()
}

/// Returns the intent of a trip and locks its row until the transaction ends.
pub async fn lock_by_trip(
    conn: &mut PgConnection,
    trip: TripId,
) -> Result<Option<Intent>, StoreError> {
    let sql =
        format!("SELECT {COLUMNS} FROM intents WHERE trip = $1 AND NOT is_superseded FOR UPDATE");
    let row: Option<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(trip.uuid())
        .fetch_optional(conn)
        .await?;
    row.map(Intent::try_from).transpose()
}

/// Returns the intent that this payment at the processor belongs to, as its hold or an additional
/// charge, and locks its row.
pub async fn lock_by_payment(
    conn: &mut PgConnection,
    payment: &ProcessorId,
) -> Result<Option<Intent>, StoreError> {
    let sql = format!(
        "SELECT {COLUMNS} FROM intents
         WHERE id = coalesce((SELECT id FROM intents WHERE processor_id = $1), (SELECT intent FROM extras WHERE processor_id = $1))
         FOR UPDATE"
    );
    let row: Option<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(&payment.0)
        .fetch_optional(conn)
        .await?;
    row.map(Intent::try_from).transpose()
}

pub async fn fetch(conn: &mut PgConnection, id: IntentId) -> Result<Intent, StoreError> {
    let sql = format!("SELECT {COLUMNS} FROM intents WHERE id = $1");
    let row: Row = sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(id.uuid())
        .fetch_one(conn)
        .await?;
    row.try_into()
}

pub(super) async fn by_ids(
    conn: &mut PgConnection,
    ids: &[IntentId],
) -> Result<Vec<Intent>, StoreError> {
    let sql = format!("SELECT {COLUMNS} FROM intents WHERE id = ANY($1)");
    let rows: Vec<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(column(ids, |id| id.uuid()))
        .fetch_all(conn)
        .await?;
    rows.into_iter().map(Intent::try_from).collect()
}

/// Lists a page of intents, newest first, and returns the token of the next page. An empty `states`
/// selects all states.
pub async fn list(
    conn: &mut PgConnection,
    rider: Option<RiderId>,
    states: &[&str],
    page: Page,
) -> Result<(Vec<Intent>, Option<PageToken>), StoreError> {
    // Each has its own plan, which uses the index for it.
    let of_rider = match rider {
        Some(_) => "rider = $5",
        None => "$5::uuid IS NULL",
    };
    let sql = format!(
        "SELECT {COLUMNS} FROM intents
         WHERE {of_rider} AND (cardinality($1::text[]) = 0 OR state = ANY($1))
           AND ($2::timestamptz IS NULL OR (created_at, id) < ($2, $3))
         ORDER BY created_at DESC, id DESC LIMIT $4"
    );
    let rows: Vec<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(states)
        .bind(page.after.map(|last| last.created_at))
        .bind(page.after.map(|last| last.id))
        .bind(page.rows())
        .bind(rider.map(RiderId::uuid))
        .fetch_all(conn)
        .await?;
    let mut intents = rows
        .into_iter()
        .map(Intent::try_from)
        .collect::<Result<Vec<_>, _>>()?;
    let next = page.next_token(&mut intents, |last| PageToken {
        created_at: last.created_at,
        id: last.id.uuid(),
    });
    Ok((intents, next))
}
