//! The rows of the table `work`: outstanding steps, their leases and their completion. All times
//! are real time from the database's clock.

use std::time::Duration;

use hexcab_pg::{
    PgError,
    leased::{self, millis},
};
use hexcab_types::{IntentId, Money, Timestamp};
use sqlx::{PgConnection, PgPool};
use uuid::Uuid;

use super::{Claim, charges_and_refunds, intents};
use crate::{
    cards::domain::card::ChargedCard,
    database::StoreError,
    intents::domain::{HoldStep, Intent, Step, StepKind},
};

/// How long before its creation a hold counts as due, so that it is leased before other steps. A
/// driver is already on the way while the card is not checked, and a capture can wait. The time is
/// limited so that holds cannot keep the other steps waiting for ever.
const HOLD_HEAD_START: Duration = Duration::from_secs(300);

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

/// Adds a step to an intent. Refunds and tips are added after all other steps. Returns false if the
/// intent already has a step in the same position (a hold, an increase, a capture or release); the
/// existing step remains.
pub async fn add(
    conn: &mut PgConnection,
    intent: IntentId,
    step: &Step,
    traceparent: Option<&str>,
) -> Result<bool, StoreError> {
    let mut raise_to = None;
    let mut extra = None;
    let mut refund = None;
    match step {
        Step::Hold(HoldStep::IncrementAuthorization { to }) => raise_to = Some(to.minor),
        Step::Hold(HoldStep::Place | HoldStep::Capture | HoldStep::Void) => {}
        Step::Charge(charge) => extra = Some(charge.id.uuid()),
        Step::Refund(returned) => refund = Some(returned.id.uuid()),
    }
    // A capture and a release share their place, so an intent can never get both.
    let place = match step.kind() {
        StepKind::Hold => Some(1_i16),
        StepKind::IncrementAuthorization => Some(2),
        StepKind::Capture | StepKind::Void => Some(3),
        StepKind::Charge => Some(4),
        StepKind::Tip | StepKind::Refund => None,
    };
    let head_start = if step.kind() == StepKind::Hold {
        HOLD_HEAD_START
    } else {
        Duration::ZERO
    };
    let added = sqlx::query(
        "INSERT INTO work (intent, ordinal, step, raise_to, extra, refund, traceparent, due_at)
         VALUES ($1, coalesce($2, (SELECT greatest(4, max(ordinal)) + 1 FROM work WHERE intent = $1)), $3, $4, $5, $6, $7,
                 now() - $8 * interval '1 millisecond')
         ON CONFLICT ON CONSTRAINT one_step_per_place DO NOTHING",
    )
    .bind(intent.uuid())
    .bind(place)
    .bind(step.kind().as_str())
    .bind(raise_to)
    .bind(extra)
    .bind(refund)
    .bind(traceparent)
    .bind(millis(head_start))
    .execute(conn)
    .await?;
    Ok(added.rows_affected() == 1)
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

/// Completes a step, if the lease is still valid.
pub async fn finish(conn: &mut PgConnection, claim: &Claim) -> Result<(), StoreError> {
    // Every lease increases `attempts`, so a worker whose step was taken over changes no row.
    let ended = sqlx::query(
        "UPDATE work SET finished_at = now(), lease_until = NULL, last_error = NULL
         WHERE intent = $1 AND ordinal = $2 AND attempts = $3 AND finished_at IS NULL",
    )
    .bind(claim.intent.id.uuid())
    .bind(claim.ordinal)
    .bind(claim.attempt)
    .execute(conn)
    .await?;
    held(ended.rows_affected())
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
