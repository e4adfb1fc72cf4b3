//! Reads what a rider has to confirm for their bank.

use hexcab_types::Timestamp;
use sqlx::PgConnection;

use crate::{
    database::StoreError,
    intents::domain::{AdditionalCharge, AnswerState, Intent, State, Unanswered},
};

/// What a rider has to do to confirm a hold or a tip.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Confirmation {
    /// The page on which they confirm it.
    pub url: String,
    /// Until when.
    pub expires_at: Timestamp,
}

/// Returns what the rider has to do now to confirm the hold of this intent, or one of its charges.
/// The hold of a trip that can be tipped is confirmed, so there is at most one.
pub async fn current(
    conn: &mut PgConnection,
    intent: &Intent,
    charges: &[AdditionalCharge],
) -> Result<Option<Confirmation>, StoreError> {
    let unanswered = charges
        .iter()
        .find(|charge| charge.answer == AnswerState::Unknown);
    let (sql, id) = match (&intent.state, unanswered) {
        (State::Unknown(Unanswered::Hold), _) => (
            "SELECT url, expires_at FROM confirmations WHERE intent = $1",
            intent.id.uuid(),
        ),
        (_, Some(charge)) => (
            "SELECT url, expires_at FROM charge_confirmations WHERE extra = $1",
            charge.id.uuid(),
        ),
        (_, None) => return Ok(None),
    };
    let row: Option<(String, Timestamp)> =
        sqlx::query_as(sql).bind(id).fetch_optional(conn).await?;
    Ok(row.map(|(url, expires_at)| Confirmation { url, expires_at }))
}
