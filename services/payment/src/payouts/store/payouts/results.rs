//! What the bank did with the lines of a payout batch.

use std::collections::HashMap;

use hexcab_ledger::Transfer;
use hexcab_types::{DriverId, Timestamp};
use sqlx::PgConnection;

use super::{publish, submit_all};
use crate::{
    database::StoreError,
    payouts::{
        domain::payout::{Batch, Line, LineState, PayoutRefusal, total},
        events::PayoutEvent,
        journal,
    },
};

/// Returns the batch after the bank's results.
pub(super) fn with_results(
    batch: Batch,
    failed: &[(DriverId, String)],
    now: Timestamp,
) -> Result<Batch, PayoutRefusal> {
    if batch.confirmed_at.is_some() {
        return Err(PayoutRefusal::Closed);
    }
    let mut reasons: HashMap<DriverId, &String> = failed.iter().map(|(d, why)| (*d, why)).collect();
    if reasons.len() != failed.len() {
        return Err(PayoutRefusal::NoSuchLine);
    }
    let lines = batch
        .lines
        .into_iter()
        .map(|line| Line {
            state: match reasons.remove(&line.driver) {
                Some(reason) => LineState::Failed {
                    reason: reason.clone(),
                },
                None => LineState::Paid,
            },
            ..line
        })
        .collect();
    if !reasons.is_empty() {
        return Err(PayoutRefusal::NoSuchLine);
    }
    Ok(Batch {
        confirmed_at: Some(now),
        lines,
        ..batch
    })
}

/// Stores the results, moves the money of the lines, and publishes the event.
pub(super) async fn save_results(
    conn: &mut PgConnection,
    batch: &Batch,
    now: Timestamp,
) -> Result<(), StoreError> {
    let mut paid: Vec<Line> = Vec::new();
    let mut failed: Vec<Line> = Vec::new();
    for line in &batch.lines {
        match line.state {
            LineState::Paid => paid.push(line.clone()),
            LineState::Failed { .. } => failed.push(line.clone()),
            LineState::Pending => {}
        }
    }
    let sent = total(batch.currency, &paid)?;
    let kept = total(batch.currency, &failed)?;
    save_states(conn, batch).await?;
    let mut group: Vec<Transfer> = paid
        .iter()
        .map(|line| (line, true))
        .chain(failed.iter().map(|line| (line, false)))
        .map(|(line, made)| journal::paid(batch.id, line, made, now))
        .collect();
    if sent.minor > 0 {
        group.push(journal::sent(batch.id, sent, now));
    }
    submit_all(conn, &group).await?;
    let confirmed = PayoutEvent::Confirmed {
        paid: sent,
        paid_lines: paid.len(),
        failed: kept,
        failed_lines: failed.len(),
    };
    publish(conn, batch, &confirmed, now).await
}

async fn save_states(conn: &mut PgConnection, batch: &Batch) -> Result<(), StoreError> {
    let (numbers, failures): (Vec<i32>, Vec<Option<String>>) = batch
        .lines
        .iter()
        .map(|line| match &line.state {
            LineState::Failed { reason } => (line.number, Some(reason.clone())),
            LineState::Paid | LineState::Pending => (line.number, None),
        })
        .unzip();
    sqlx::query(
        "UPDATE payout_lines l SET state = CASE WHEN e.failure IS NULL THEN 'PAID' ELSE 'FAILED' END, failure = e.failure
         FROM unnest($2::integer[], $3::text[]) AS e (number, failure) WHERE l.payout = $1 AND l.number = e.number",
    )
    .bind(batch.id.uuid())
    .bind(numbers)
    .bind(failures)
    .execute(&mut *conn)
    .await?;
    sqlx::query("UPDATE payouts SET state = 'CONFIRMED', confirmed_at = $2 WHERE id = $1")
        .bind(batch.id.uuid())
        .bind(batch.confirmed_at)
        .execute(conn)
        .await?;
    Ok(())
}
