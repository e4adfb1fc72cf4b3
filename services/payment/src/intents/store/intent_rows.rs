//! Writes the rows of the table `intents`. The statements that every ride needs take many rows.

use hexcab_pg::{column, named};
use hexcab_types::{CardId, EventId, IntentId, Money};
use sqlx::PgConnection;

use super::intents::state_name;
use crate::{
    database::StoreError,
    intents::domain::{Ending, Intent, State, TakenAmounts},
};

pub(super) struct NewIntent {
    pub intent: Intent,
    pub chosen_card: Option<CardId>,
    pub is_rider_absent: bool,
}

pub(super) struct EndedIntent {
    pub intent: Intent,
    pub ending: Ending,
    pub event: EventId,
}

pub(super) struct ChangedIntent {
    pub before: Intent,
    pub after: Intent,
}

/// A card trip is paid with the chosen card, even if the rider removed it a moment ago. If there is
/// none, or it was removed before, the card pays that is the rider's default now.
///
/// The processor loses a removed card after five minutes ([`crate::cards::store::cards`]), which is
/// later than this transaction ends.
pub(super) async fn insert(conn: &mut PgConnection, rows: &[NewIntent]) -> Result<(), StoreError> {
    // `(SELECT $id)` hides the number of rows from the planner, which would otherwise plan each call.
    named!(
        query,
        "INSERT INTO intents (id, trip, rider, method, state, currency, amount_minor, version, created_at, updated_at, trip_event,
                              rider_absent, card)
         SELECT id, trip, rider, method, state, currency, amount_minor, version, created_at, updated_at, trip_event, rider_absent,
                (SELECT c.id FROM cards c
                 WHERE c.rider = n.rider AND n.method = 'CARD'
                   AND (c.is_default OR (c.id = n.chosen_card AND coalesce(c.removed_at > now() - interval '4 minutes', true)))
                 ORDER BY c.id IS NOT DISTINCT FROM n.chosen_card DESC LIMIT 1)
         FROM unnest((SELECT $id::uuid[]), $trip::uuid[], $rider::uuid[], $method::text[], $state::text[], $currency::text[],
                     $amount_minor::bigint[], $version::bigint[], $created_at::timestamptz[], $updated_at::timestamptz[],
                     $trip_event::uuid[], $rider_absent::boolean[], $chosen_card::uuid[])
              AS n (id, trip, rider, method, state, currency, amount_minor, version, created_at, updated_at, trip_event,
                    rider_absent, chosen_card)",
        id = column(rows, |row| row.intent.id.uuid()),
        trip = column(rows, |row| row.intent.trip.uuid()),
        rider = column(rows, |row| row.intent.rider.uuid()),
        method = column(rows, |row| row.intent.method.as_str()),
        state = column(rows, |row| state_name(&row.intent)),
        currency = column(rows, |row| row.intent.amount.currency.code()),
        amount_minor = column(rows, |row| row.intent.amount.minor),
        version = column(rows, |row| row.intent.version),
        created_at = column(rows, |row| row.intent.created_at),
        updated_at = column(rows, |row| row.intent.updated_at),
        trip_event = column(rows, |row| row.intent.trip_event.map(EventId::uuid)),
        rider_absent = column(rows, |row| row.is_rider_absent),
        chosen_card = column(rows, |row| row.chosen_card.map(CardId::uuid)),
    )
    .execute(conn)
    .await?;
    Ok(())
}

/// Stores how the trips ended, and how they were paid in the car. The name of the state follows the
/// method.
pub(super) async fn save_endings(
    conn: &mut PgConnection,
    rows: &[EndedIntent],
) -> Result<(), StoreError> {
    let charges = column(rows, |row| &row.ending.charge);
    named!(
        query,
        "UPDATE intents i
         SET ended_as = n.ended_as, ended_at = n.ended_at, charge_minor = n.charge_minor, driver = n.driver,
             driver_due_minor = n.driver_due_minor, tax_minor = n.tax_minor, extras_minor = n.extras_minor,
             rounding_minor = n.rounding_minor, trip_event = n.trip_event, method = n.method,
             state = CASE WHEN i.method = n.method THEN i.state ELSE n.state END,
             decline_code = CASE WHEN i.method = n.method THEN i.decline_code END
         FROM unnest($id::uuid[], $ended_as::text[], $ended_at::timestamptz[], $charge_minor::bigint[], $driver::uuid[],
                     $driver_due_minor::bigint[], $tax_minor::bigint[], $extras_minor::bigint[], $rounding_minor::bigint[],
                     $trip_event::uuid[], $method::text[], $state::text[])
              AS n (id, ended_as, ended_at, charge_minor, driver, driver_due_minor, tax_minor, extras_minor, rounding_minor,
                    trip_event, method, state)
         WHERE i.id = n.id",
        id = column(rows, |row| row.intent.id.uuid()),
        ended_as = column(rows, |row| row.ending.kind.as_str()),
        ended_at = column(rows, |row| row.ending.at),
        charge_minor = column(&charges, |charge| charge.amount.minor),
        driver = column(&charges, |charge| charge.driver.map(|pay| pay.driver.uuid())),
        driver_due_minor = column(&charges, |charge| charge.driver_due().minor),
        tax_minor = column(&charges, |charge| charge.tax.minor),
        extras_minor = column(&charges, |charge| charge.extras.minor),
        rounding_minor = column(&charges, |charge| charge.rounding.minor),
        trip_event = column(rows, |row| row.event.uuid()),
        method = column(rows, |row| row.intent.method.as_str()),
        state = column(rows, |row| state_name(&row.intent)),
    )
    .execute(conn)
    .await?;
    Ok(())
}

/// Fails unless each row still has the version and state of `before`.
pub(super) async fn save(
    conn: &mut PgConnection,
    rows: &[ChangedIntent],
) -> Result<(), StoreError> {
    let states = column(rows, |row| &row.after.state);
    let taken_minor = |amount: fn(&TakenAmounts) -> Money| {
        column(&states, |state| {
            state.taken().map_or(0, |taken| amount(taken).minor)
        })
    };
    let saved = named!(
        query,
        "UPDATE intents i
         SET state = n.state, asked = n.asked, raise_minor = n.raise_minor, held_minor = n.held_minor,
             captured_minor = n.captured_minor, rest_minor = n.rest_minor, owed_minor = n.owed_minor,
             refunded_minor = n.refunded_minor, processor_id = n.processor_id, decline_code = n.decline_code,
             version = n.version, updated_at = n.updated_at
         FROM unnest($id::uuid[], $state::text[], $asked::text[], $raise_minor::bigint[], $held_minor::bigint[],
                     $captured_minor::bigint[], $rest_minor::bigint[], $owed_minor::bigint[], $refunded_minor::bigint[],
                     $processor_id::text[], $decline_code::text[], $version::bigint[], $updated_at::timestamptz[],
                     $version_before::bigint[], $state_before::text[])
              AS n (id, state, asked, raise_minor, held_minor, captured_minor, rest_minor, owed_minor, refunded_minor,
                    processor_id, decline_code, version, updated_at, version_before, state_before)
         WHERE i.id = n.id AND i.version = n.version_before AND i.state = n.state_before",
        id = column(rows, |row| row.after.id.uuid()),
        state = column(rows, |row| state_name(&row.after)),
        asked = column(&states, |state| unanswered_step(state)),
        raise_minor = column(rows, |row| row.after.increment.minor),
        held_minor = column(&states, |state| state.hold().map_or(0, |hold| hold.amount.minor)),
        captured_minor = taken_minor(|taken| taken.captured),
        rest_minor = taken_minor(|taken| taken.remainder),
        owed_minor = column(&states, |state| state.owed().map(|owed| owed.minor)),
        refunded_minor = taken_minor(|taken| taken.refunded),
        processor_id = column(&states, |state| state.hold().map(|hold| hold.id.0.as_str())),
        decline_code = column(&states, |state| decline_code(state)),
        version = column(rows, |row| row.after.version),
        updated_at = column(rows, |row| row.after.updated_at),
        version_before = column(rows, |row| row.before.version),
        state_before = column(rows, |row| state_name(&row.before)),
    )
    .execute(conn)
    .await?;
    if saved.rows_affected() == rows.len() as u64 {
        Ok(())
    } else {
        Err(StoreError::LeaseLost)
    }
}

/// Stores the payment method that an operator has chosen, so the rider is not at their phone.
pub(super) async fn save_method(
    conn: &mut PgConnection,
    intent: &Intent,
    chosen: Option<CardId>,
) -> Result<(), StoreError> {
    named!(
        query,
        "UPDATE intents i
         SET method = $method, state = $state, amount_minor = $amount_minor, updated_at = $updated_at, trip_event = $trip_event,
             rider_absent = true,
             card = (SELECT id FROM cards
                     WHERE rider = i.rider AND $method = 'CARD' AND (is_default OR (id = $chosen_card AND removed_at IS NULL))
                     ORDER BY id IS NOT DISTINCT FROM $chosen_card DESC LIMIT 1)
         WHERE id = $id",
        id = intent.id.uuid(),
        method = intent.method.as_str(),
        state = state_name(intent),
        amount_minor = intent.amount.minor,
        updated_at = intent.updated_at,
        chosen_card = chosen.map(CardId::uuid),
        trip_event = intent.trip_event.map(EventId::uuid),
    )
    .execute(conn)
    .await?;
    Ok(())
}

/// Makes room for another intent of the same trip. This one must have ended without a charge.
pub(super) async fn supersede(conn: &mut PgConnection, intent: IntentId) -> Result<(), StoreError> {
    sqlx::query("UPDATE intents SET is_superseded = true WHERE id = $1")
        .bind(intent.uuid())
        .execute(conn)
        .await?;
    Ok(())
}

/// Stores the requested increase of an intent's hold.
pub(super) async fn save_increment(
    conn: &mut PgConnection,
    intent: IntentId,
    by: Money,
    event: EventId,
) -> Result<(), StoreError> {
    sqlx::query("UPDATE intents SET raise_minor = $2, trip_event = $3 WHERE id = $1")
        .bind(intent.uuid())
        .bind(by.minor)
        .bind(event.uuid())
        .execute(conn)
        .await?;
    Ok(())
}

/// The name of the step whose result is unknown.
const fn unanswered_step(state: &State) -> Option<&'static str> {
    if let State::Unknown(unanswered) = state {
        Some(unanswered.step().as_str())
    } else {
        None
    }
}

fn decline_code(state: &State) -> Option<&str> {
    match state {
        State::Declined { code, .. } | State::CaptureFailed { code, .. } => Some(code),
        State::RequiresHold
        | State::Held(_)
        | State::Captured { .. }
        | State::Voided { .. }
        | State::Unknown(_)
        | State::AwaitsPaymentInCar
        | State::PaidInCar
        | State::Owed { .. }
        | State::AwaitsBilling
        | State::Billed => None,
    }
}
