//! Collects what a transaction writes for many trips, so that each table needs one statement. The
//! transactions that change payments run one at a time (ADR 13), so their round trips limit the
//! rides per second.
//!
//! Invariant: between two flushes, an intent is opened, ended and changed at most once each, and in
//! this order. A caller flushes before the next event of the same trip, and before a statement of
//! its own that needs these rows.

use std::mem::take;

use hexcab_bus::{Outgoing, outbox};
use hexcab_ledger::Transfer;
use hexcab_types::Timestamp;
use sqlx::PgConnection;

use super::{
    intent_rows::{self, ChangedIntent, EndedIntent, NewIntent},
    work::{self, NewStep},
};
use crate::{
    database::StoreError,
    intents::{
        domain::{Intent, decide::Event},
        events::outgoing,
        journal,
    },
};

#[derive(Default)]
#[must_use = "nothing is written before a flush"]
pub(super) struct Writes {
    pub opened: Vec<NewIntent>,
    pub ended: Vec<EndedIntent>,
    pub steps: Vec<NewStep>,
    changed: Vec<ChangedIntent>,
    transfers: Vec<Vec<Transfer>>,
    events: Vec<Outgoing>,
}

impl Writes {
    /// Adds a group of ledger transfers, unless it is empty.
    pub fn submit(&mut self, group: &[Transfer]) {
        if !group.is_empty() {
            self.transfers.push(group.to_vec());
        }
    }

    /// Adds the intent's row, the ledger transfers and the outbox row of an event. Returns the
    /// intent after it.
    pub fn apply_event(
        &mut self,
        before: Intent,
        event: &Event,
        now: Timestamp,
    ) -> Result<Intent, StoreError> {
        let group = journal::of_event(&before, event, now)?;
        let after = Intent {
            updated_at: now,
            ..before.clone().apply(event)
        };
        if after.state == before.state && after.version == before.version {
            // An unknown result that is still unknown changes nothing.
            return Ok(before);
        }
        self.submit(&group);
        self.events.extend(outgoing::of_intent(&after, event, now));
        self.changed.push(ChangedIntent {
            before,
            after: after.clone(),
        });
        Ok(after)
    }

    pub async fn flush(&mut self, conn: &mut PgConnection) -> Result<(), StoreError> {
        let writes = take(self);
        if !writes.opened.is_empty() {
            intent_rows::insert(conn, &writes.opened).await?;
        }
        if !writes.ended.is_empty() {
            intent_rows::save_endings(conn, &writes.ended).await?;
        }
        if !writes.changed.is_empty() {
            intent_rows::save(conn, &writes.changed).await?;
        }
        if !writes.steps.is_empty() {
            work::add_all(conn, &writes.steps).await?;
        }
        hexcab_ledger::submit_all(conn, &writes.transfers).await?;
        if !writes.events.is_empty() {
            outbox::append_all(conn, &writes.events).await?;
        }
        Ok(())
    }
}

/// [`Writes::apply_event`], for a transaction that changes one intent.
pub(super) async fn apply_event(
    conn: &mut PgConnection,
    before: Intent,
    event: &Event,
    now: Timestamp,
) -> Result<Intent, StoreError> {
    let mut writes = Writes::default();
    let after = writes.apply_event(before, event, now)?;
    writes.flush(conn).await?;
    Ok(after)
}
