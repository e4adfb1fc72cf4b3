//! The rows of the table `work`: outstanding steps, their leases and their completion. All times
//! are real time from the database's clock.

use std::time::Duration;

use hexcab_pg::{
    PgError, column,
    leased::{self, millis},
    named,
};
use hexcab_types::{IntentId, Money, Timestamp, TripId};
use sqlx::{PgConnection, PgPool};
use uuid::Uuid;

use super::{Claim, charges_and_refunds, intents};
use crate::{
    cards::domain::card::ChargedCard,
    database::StoreError,
    intents::domain::{HoldStep, Intent, Step, StepKind},
};

/// How long before its creation a hold counts as due, so that it is leased before other steps. A
/// driver may soon be on the way while the card is not checked, and a capture can wait. The time is
/// limited so that holds cannot keep the other steps waiting for ever.
const HOLD_HEAD_START: Duration = Duration::from_secs(300);
/// The same once the trip has a driver. It exceeds the other by more than a search usually lasts,
/// so these holds overtake those of all trips that may never get a car.
const ASSIGNED_HOLD_HEAD_START: Duration = Duration::from_secs(900);

/// A step that is leased, before its intent is read.
#[derive(sqlx::FromRow)]
pub struct LeasedStep {
    intent: Uuid,
    ordinal: i16,
    step: String,
    raise_to: Option<i64>,
    extra: Option<Uuid>,
    refund: Option<Uuid>,
    traceparent: Option<String>,
    attempts: i32,
    rejections: i32,
    begun_at: Timestamp,
    rider_absent: bool,
    /// The customer and the payment method at the processor, and the return URL. A tip has its own
    /// card; the other steps use that of the intent.
    card: Option<[String; 3]>,
}

impl LeasedStep {
    async fn read_step(
        &self,
        conn: &mut PgConnection,
        intent: &Intent,
    ) -> Result<Step, StoreError> {
        let unreadable =
            || StoreError::Unreadable(format!("work {} of intent {}", self.step, self.intent));
        let step = match (StepKind::parse(&self.step), self.raise_to) {
            (Some(StepKind::Hold), None) => Step::Hold(HoldStep::Place),
            (Some(StepKind::IncrementAuthorization), Some(to)) => {
                Step::Hold(HoldStep::IncrementAuthorization {
                    to: Money::new(to, intent.amount.currency),
                })
            }
            (Some(StepKind::Capture), None) => Step::Hold(HoldStep::Capture),
            (Some(StepKind::Void), None) => Step::Hold(HoldStep::Void),
            (Some(StepKind::Charge | StepKind::Tip), None) => {
                let charge = charges_and_refunds::fetch(conn, intent)
                    .await?
                    .additional_charges
                    .into_iter()
                    .find(|charge| Some(charge.id.uuid()) == self.extra);
                Step::Charge(charge.ok_or_else(unreadable)?)
            }
            (Some(StepKind::Refund), None) => {
                let refund = charges_and_refunds::fetch(conn, intent)
                    .await?
                    .refunds
                    .into_iter()
                    .find(|refund| Some(refund.id.uuid()) == self.refund);
                Step::Refund(refund.ok_or_else(unreadable)?)
            }
            _ => return Err(unreadable()),
        };
        Ok(step)
    }
}

pub(super) struct NewStep {
    intent: IntentId,
    kind: StepKind,
    raise_to: Option<i64>,
    extra: Option<Uuid>,
    refund: Option<Uuid>,
    traceparent: Option<String>,
}

impl NewStep {
    pub fn new(intent: IntentId, step: &Step, traceparent: Option<&str>) -> Self {
        let mut new = Self {
            intent,
            kind: step.kind(),
            raise_to: None,
            extra: None,
            refund: None,
            traceparent: traceparent.map(str::to_owned),
        };
        match step {
            Step::Hold(HoldStep::IncrementAuthorization { to }) => new.raise_to = Some(to.minor),
            Step::Hold(HoldStep::Place | HoldStep::Capture | HoldStep::Void) => {}
            Step::Charge(charge) => new.extra = Some(charge.id.uuid()),
            Step::Refund(returned) => new.refund = Some(returned.id.uuid()),
        }
        new
    }

    /// A capture and a release share their place, so an intent can never get both.
    const fn place(&self) -> Option<i16> {
        match self.kind {
            StepKind::Hold => Some(1),
            StepKind::IncrementAuthorization => Some(2),
            StepKind::Capture | StepKind::Void => Some(3),
            StepKind::Charge => Some(4),
            StepKind::Tip | StepKind::Refund => None,
        }
    }
}

/// Adds a step to an intent. Refunds and tips are added after all other steps. Returns false if the
/// intent already has a step in the same position (a hold, an increase, a capture or release); the
/// existing step remains.
pub async fn add(
    conn: &mut PgConnection,
    intent: IntentId,
    step: &Step,
    traceparent: Option<&str>,
) -> Result<bool, StoreError> {
    Ok(add_all(conn, &[NewStep::new(intent, step, traceparent)]).await? == 1)
}

/// Like [`add`], with at most one refund or tip for each intent. Returns how many steps are new.
pub(super) async fn add_all(conn: &mut PgConnection, steps: &[NewStep]) -> Result<u64, StoreError> {
    // `(SELECT $intent)` hides the number of rows from the planner, which would otherwise plan each call.
    let added = named!(
        query,
        "INSERT INTO work (intent, ordinal, step, raise_to, extra, refund, traceparent, due_at)
         SELECT intent, coalesce(place, (SELECT greatest(4, max(w.ordinal)) + 1 FROM work w WHERE w.intent = n.intent)), step,
                raise_to, extra, refund, traceparent,
                now() - CASE step WHEN 'hold' THEN $head_start_ms ELSE 0 END * interval '1 millisecond'
         FROM unnest((SELECT $intent::uuid[]), $place::smallint[], $step::text[], $raise_to::bigint[], $extra::uuid[], $refund::uuid[],
                     $traceparent::text[]) AS n (intent, place, step, raise_to, extra, refund, traceparent)
         ON CONFLICT ON CONSTRAINT one_step_per_place DO NOTHING",
        intent = column(steps, |step| step.intent.uuid()),
        place = column(steps, NewStep::place),
        step = column(steps, |step| step.kind.as_str()),
        raise_to = column(steps, |step| step.raise_to),
        extra = column(steps, |step| step.extra),
        refund = column(steps, |step| step.refund),
        traceparent = column(steps, |step| step.traceparent.as_deref()),
        head_start_ms = millis(HOLD_HEAD_START),
    )
    .execute(conn)
    .await?;
    Ok(added.rows_affected())
}

/// Moves the holds of these trips to the front, unless they have begun. Repeating this changes
/// nothing.
pub(super) async fn prioritize_holds(pool: &PgPool, trips: &[TripId]) -> Result<(), PgError> {
    sqlx::query(
        "UPDATE work w SET due_at = w.created_at - $2 * interval '1 millisecond' FROM intents i
         WHERE i.trip = ANY (ARRAY (SELECT unnest($1::uuid[]))) AND NOT i.is_superseded
           AND w.intent = i.id AND w.ordinal = 1 AND w.attempts = 0",
    )
    .bind(column(trips, |trip| trip.uuid()))
    .bind(millis(ASSIGNED_HOLD_HEAD_START))
    .execute(pool)
    .await?;
    Ok(())
}

/// Leases the steps that have been due longest. Steps are skipped if another worker has leased them
/// or an earlier step of the same intent is not finished. This is one statement, so it needs no
/// explicit transaction.
pub async fn lease(pool: &PgPool, most: i64, lease: Duration) -> Result<Vec<LeasedStep>, PgError> {
    Ok(sqlx::query_as(
        "WITH due AS (
             SELECT w.intent, w.ordinal FROM work w
             WHERE w.finished_at IS NULL AND w.due_at <= now() AND (w.lease_until IS NULL OR w.lease_until < now())
               AND NOT EXISTS (SELECT 1 FROM work e
                               WHERE e.intent = w.intent AND e.ordinal < w.ordinal AND e.finished_at IS NULL)
             ORDER BY w.due_at LIMIT $2
             FOR UPDATE OF w SKIP LOCKED)
         UPDATE work SET lease_until = now() + $1 * interval '1 millisecond', attempts = attempts + 1,
                         begun_at = coalesce(begun_at, now())
         FROM due WHERE work.intent = due.intent AND work.ordinal = due.ordinal
         RETURNING work.intent, work.ordinal, step, raise_to, extra, refund, traceparent, attempts, rejections, begun_at,
                   (SELECT rider_absent FROM intents WHERE id = work.intent) AS rider_absent,
                   (SELECT ARRAY[u.processor_id, c.processor_id, c.return_url] FROM cards c JOIN customers u ON u.rider = c.rider
                    WHERE c.id = CASE WHEN step = 'tip' THEN (SELECT card FROM extras WHERE id = work.extra)
                                      ELSE (SELECT card FROM intents WHERE id = work.intent) END) AS card",
    )
    .bind(millis(lease))
    .bind(most)
    .fetch_all(pool)
    .await?)
}

/// Reads what a worker needs to carry out the step.
pub async fn read(pool: &PgPool, row: LeasedStep) -> Result<Claim, StoreError> {
    let mut conn = pool.acquire().await?;
    let intent = intents::fetch(&mut conn, row.intent.into()).await?;
    let step = row.read_step(&mut conn, &intent).await?;
    let card = row
        .card
        .map(|[customer, payment_method, return_url]| ChargedCard {
            customer,
            payment_method,
            return_url,
        });
    Ok(Claim {
        card,
        is_rider_present: match step.kind() {
            StepKind::Hold => !row.rider_absent,
            // A rider tips in the app, so they can confirm the payment for their bank.
            StepKind::Tip => true,
            StepKind::IncrementAuthorization
            | StepKind::Capture
            | StepKind::Void
            | StepKind::Charge
            | StepKind::Refund => false,
        },
        intent,
        step,
        ordinal: row.ordinal,
        attempt: row.attempts,
        begun_at: row.begun_at,
        rejections: row.rejections,
        traceparent: row.traceparent,
    })
}

/// When a step is due whose lease has expired, or that nobody has leased. An earlier step of the
/// same intent can still prevent that [`lease`] returns it.
pub async fn next_due(pool: &PgPool) -> Result<Option<Timestamp>, PgError> {
    leased::next_due_in(
        pool,
        "SELECT extract(epoch FROM min(greatest(due_at, lease_until)) - now())::float8 FROM work
         WHERE finished_at IS NULL AND due_at < 'infinity'",
    )
    .await
}

/// Completes the steps. Fails unless all leases are still valid.
pub async fn finish(conn: &mut PgConnection, claims: &[&Claim]) -> Result<(), StoreError> {
    // Every lease increases `attempts`, so a worker whose step was taken over changes no row.
    let ended = sqlx::query(
        "UPDATE work w SET finished_at = now(), lease_until = NULL, last_error = NULL
         FROM unnest($1::uuid[], $2::smallint[], $3::integer[]) AS c (intent, ordinal, attempts)
         WHERE w.intent = c.intent AND w.ordinal = c.ordinal AND w.attempts = c.attempts AND w.finished_at IS NULL",
    )
    .bind(column(claims, |claim| claim.intent.id.uuid()))
    .bind(column(claims, |claim| claim.ordinal))
    .bind(column(claims, |claim| claim.attempt))
    .execute(conn)
    .await?;
    if ended.rows_affected() == claims.len() as u64 {
        Ok(())
    } else {
        Err(StoreError::LeaseLost)
    }
}

/// Counts a request that the processor rejected as invalid. The next request uses a new idempotency
/// key.
pub async fn reject(conn: &mut PgConnection, claim: &Claim) -> Result<(), StoreError> {
    let counted = sqlx::query(
        "UPDATE work SET rejections = rejections + 1
         WHERE intent = $1 AND ordinal = $2 AND attempts = $3 AND finished_at IS NULL",
    )
    .bind(claim.intent.id.uuid())
    .bind(claim.ordinal)
    .bind(claim.attempt)
    .execute(conn)
    .await?;
    held(counted.rows_affected())
}

/// Returns the lease. The step is due again after `delay`.
pub async fn postpone(
    conn: &mut PgConnection,
    claim: &Claim,
    why: &str,
    delay: Duration,
) -> Result<(), StoreError> {
    let postponed = sqlx::query(
        "UPDATE work SET due_at = now() + $4 * interval '1 millisecond', lease_until = NULL, last_error = $5
         WHERE intent = $1 AND ordinal = $2 AND attempts = $3 AND finished_at IS NULL",
    )
    .bind(claim.intent.id.uuid())
    .bind(claim.ordinal)
    .bind(claim.attempt)
    .bind(millis(delay))
    .bind(why)
    .execute(conn)
    .await?;
    held(postponed.rows_affected())
}

const fn held(rows: u64) -> Result<(), StoreError> {
    if rows == 1 {
        Ok(())
    } else {
        Err(StoreError::LeaseLost)
    }
}
