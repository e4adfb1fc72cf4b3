//! Compares outboxes with inboxes. The databases are read one after another, so changes in between
//! can look like violations until the checks run again.
//!
//! Only trip, payment, pricing and notification have inboxes. Dispatch and the gateway also consume
//! events but store nothing, so there is nothing to compare.

use std::collections::HashSet;

use anyhow::Context as _;
use futures::TryStreamExt as _;
use hexcab_chassis::Clock;
use hexcab_types::Timestamp;
use sqlx::{AssertSqlSafe, PgConnection};
use uuid::Uuid;

use super::{CheckResult, Databases, Finding};

/// Events that were written after `by` (real time) may still be on their way.
pub(crate) async fn events(
    databases: &mut Databases,
    by: Timestamp,
) -> anyhow::Result<Vec<CheckResult>> {
    let mut results = Vec::new();
    for flow in flows(databases) {
        results.push(delivered(flow, databases, by).await?);
    }
    Ok(results)
}

/// The events in one service's outbox that another service must process.
struct EventFlow {
    name: &'static str,
    rule: &'static str,
    /// The service that publishes the events.
    from: ServiceDatabase,
    /// The service that processes them.
    to: ServiceDatabase,
    /// Selects the ids of the events that have an effect in the consuming service.
    published: &'static str,
    /// Selects the ids of further events, of which the outbox does not show whether they have one.
    optional: Option<&'static str>,
    /// Selects the ids of the events that it has processed. Another condition can be appended.
    processed: &'static str,
    /// Selects the smallest id that an event can have that this service must process. It does not
    /// know events that were deleted from Kafka before the service was added to the city.
    since: &'static str,
}

/// The `since` of services that every city has from its beginning.
const ALWAYS: &str = "SELECT bus_id_at('epoch')";

#[derive(Clone, Copy)]
enum ServiceDatabase {
    Trip,
    Payment,
    Pricing,
    Notification,
}

impl ServiceDatabase {
    /// Returns the database, if the city has this service.
    const fn find(self, databases: &mut Databases) -> Option<&mut PgConnection> {
        match self {
            Self::Trip => Some(&mut databases.trip),
            Self::Payment => Some(&mut databases.payment),
            Self::Pricing => Some(&mut databases.pricing),
            Self::Notification => databases.notification.as_mut(),
        }
    }

    fn get(self, databases: &mut Databases) -> anyhow::Result<&mut PgConnection> {
        self.find(databases)
            .context("the city does not have this service")
    }
}

/// Returns the flows between services that the city has.
fn flows(databases: &mut Databases) -> Vec<&'static EventFlow> {
    EVENT_FLOWS
        .iter()
        .filter(|flow| flow.to.find(databases).is_some())
        .collect()
}

static EVENT_FLOWS: [EventFlow; 5] = [
    EventFlow {
        name: "events trip→payment",
        rule: "payment has processed every request, activation, exchange, edit, change of destination and end of a trip, every start with a waiting fee, and every booking on account, exactly once",
        from: ServiceDatabase::Trip,
        to: ServiceDatabase::Payment,
        published: "SELECT event_id FROM outbox, substr(kind, length('hexcab.trip.v1.') + 1) AS event
               WHERE topic = 'hexcab.trip.v1' AND CASE
                   WHEN event = 'TripStarted' THEN (SELECT waiting_fee_minor > 0 FROM trips WHERE id = right(subject, 36)::uuid LIMIT 1)
                       -- The fee can be that of a stop.
                       AND subject NOT IN (SELECT subject FROM outbox WHERE kind = 'hexcab.trip.v1.StopLeft')
                   -- An edit can have changed the payer since. Only the event of a trip on account names a customer.
                   WHEN event IN ('TripScheduled', 'TripMoved') THEN position('\\x0a2e'::bytea || 'customers/'::bytea IN payload) > 0
                   ELSE event IN ('TripEdited', 'TripRequested', 'TripActivated', 'TripExchanged', 'DestinationChanged', 'TripCompleted',
                                  'TripCancelled', 'TripExpired') END",
        processed: "SELECT event_id FROM inbox WHERE consumer = 'payment'",
        optional: Some("SELECT event_id FROM outbox WHERE kind IN ('hexcab.trip.v1.TripStarted', 'hexcab.trip.v1.StopLeft')"),
        since: ALWAYS,
    },
    EventFlow {
        name: "events trip→pricing",
        rule: "pricing has processed every request and activation of a trip exactly once",
        from: ServiceDatabase::Trip,
        to: ServiceDatabase::Pricing,
        published: "SELECT event_id FROM outbox WHERE kind IN ('hexcab.trip.v1.TripRequested', 'hexcab.trip.v1.TripActivated')",
        processed: "SELECT event_id FROM inbox WHERE consumer = 'pricing'
                AND kind IN ('hexcab.trip.v1.TripRequested', 'hexcab.trip.v1.TripActivated')",
        optional: None,
        since: ALWAYS,
    },
    EventFlow {
        name: "events trip→notification",
        rule: "notification has recorded every event of a trip exactly once",
        from: ServiceDatabase::Trip,
        to: ServiceDatabase::Notification,
        published: "SELECT event_id FROM outbox WHERE topic = 'hexcab.trip.v1'",
        processed: "SELECT event_id FROM inbox WHERE consumer = 'notification' AND kind LIKE 'hexcab.trip.v1.%'",
        optional: None,
        since: "SELECT bus_id_at(installed_on) FROM _sqlx_migrations WHERE version = 1",
    },
    EventFlow {
        name: "events payment→notification",
        rule: "notification has recorded every event of a payment about which a rider gets a message, exactly once",
        from: ServiceDatabase::Payment,
        to: ServiceDatabase::Notification,
        published: "SELECT event_id FROM outbox
               WHERE kind IN ('hexcab.payment.v1.HoldDeclined', 'hexcab.payment.v1.CaptureFailed', 'hexcab.payment.v1.RestDeclined',
                              'hexcab.payment.v1.TipDeclined', 'hexcab.payment.v1.ConfirmationRequired', 'hexcab.payment.v1.Refunded',
                              'hexcab.payment.v1.RefundReturned', 'hexcab.payment.v1.ReceiptIssued', 'hexcab.payment.v1.TripCorrected')",
        // Notification records a request for an invoice's e-mail only if it has a mail server.
        processed: "SELECT event_id FROM inbox WHERE consumer = 'notification' AND kind LIKE 'hexcab.payment.v1.%'
                AND kind <> 'hexcab.payment.v1.InvoiceMailRequested'",
        optional: None,
        since: "SELECT bus_id_at(installed_on) FROM _sqlx_migrations WHERE version = 3",
    },
    EventFlow {
        name: "events payment→trip",
        rule: "trip has processed every declined hold exactly once",
        from: ServiceDatabase::Payment,
        to: ServiceDatabase::Trip,
        // These bytes are `is_obsolete`.
        published: "SELECT event_id FROM outbox WHERE kind = 'hexcab.payment.v1.HoldDeclined' AND position('\\x1801'::bytea IN payload) = 0",
        processed: "SELECT event_id FROM inbox WHERE consumer = 'trip' AND kind = 'hexcab.payment.v1.HoldDeclined'",
        optional: Some("SELECT event_id FROM outbox WHERE kind = 'hexcab.payment.v1.HoldDeclined'"),
        since: ALWAYS,
    },
];

/// Counts the unprocessed events that were written until `by` (real time), for each pair of
/// services.
pub async fn undelivered(
    databases: &mut Databases,
    by: Timestamp,
) -> anyhow::Result<Vec<(&'static str, usize)>> {
    let mut counts = Vec::new();
    for flow in flows(databases) {
        let compared = FlowEvents::read(flow, databases, by).await?;
        counts.push((flow.name, compared.missing.len()));
    }
    Ok(counts)
}

/// Returns when the oldest unprocessed event was written (real time), or `None` if all events were
/// processed.
pub async fn oldest_undelivered(databases: &mut Databases) -> anyhow::Result<Option<Timestamp>> {
    let mut oldest = None;
    for flow in flows(databases) {
        let compared = FlowEvents::read(flow, databases, Clock::system().now()).await?;
        let written = compared.missing.iter().map(|(_, written)| *written);
        oldest = written.chain(oldest).min();
    }
    Ok(oldest)
}

struct FlowEvents {
    processed: HashSet<Uuid>,
    published: HashSet<Uuid>,
    /// The events that were not processed, and when they were written (real time).
    missing: Vec<(Uuid, Timestamp)>,
}

impl FlowEvents {
    /// Reads the events. Those that were written after `by` (real time) are not missing, because
    /// they may still be on their way.
    async fn read(
        flow: &EventFlow,
        databases: &mut Databases,
        by: Timestamp,
    ) -> anyhow::Result<Self> {
        const WRITTEN: &str = "SELECT event_id, write_time FROM outbox WHERE event_id = ANY ($1) AND write_time <= $2";
        // An inbox remembers six times as long as an outbox, and older events cannot be compared.
        let oldest: Uuid = sqlx::query_scalar(OLDEST)
            .fetch_one(flow.from.get(databases)?)
            .await
            .context(flow.name)?;
        // The inbox must be read first. In the other order, an event that is published and
        // processed in between would look processed but never published.
        let to = flow.to.get(databases)?;
        let recent = format!("{} AND event_id >= $1", flow.processed);
        let processed: HashSet<Uuid> = sqlx::query_scalar::<_, Uuid>(AssertSqlSafe(recent))
            .bind(oldest)
            .fetch(&mut *to)
            .try_collect()
            .await
            .context(flow.name)?;
        let since: Uuid = sqlx::query_scalar(flow.since)
            .fetch_one(to)
            .await
            .context(flow.name)?;
        let from = flow.from.get(databases)?;
        let mut published: HashSet<Uuid> = sqlx::query_scalar::<_, Uuid>(flow.published)
            .fetch(&mut *from)
            .try_collect()
            .await
            .context(flow.name)?;
        let missing: Vec<Uuid> = published
            .difference(&processed)
            .filter(|id| **id >= since)
            .copied()
            .collect();
        if let Some(optional) = flow.optional {
            let ids: Vec<Uuid> = sqlx::query_scalar(optional)
                .fetch_all(&mut *from)
                .await
                .context(flow.name)?;
            published.extend(ids.into_iter().filter(|id| processed.contains(id)));
        }
        let missing = sqlx::query_as(WRITTEN)
            .bind(missing)
            .bind(by)
            .fetch_all(from)
            .await
            .context(flow.name)?;
        Ok(Self {
            processed,
            published,
            missing,
        })
    }
}

/// Selects the oldest event id that the outbox still stores. Older events were deleted, but may
/// still be in inboxes.
pub(crate) const KEPT_FROM: &str = "SELECT kept_from FROM bus_tables WHERE name = 'outbox'";

/// Selects an id that is not above that of any event in the outbox, or above [`KEPT_FROM`].
pub(crate) const OLDEST: &str =
    "SELECT least(kept_from, (SELECT event_id FROM outbox ORDER BY event_id LIMIT 1))
     FROM bus_tables WHERE name = 'outbox'";

/// Checks that every published event was processed, and that every processed event was published.
/// The primary key of the inbox already excludes a second processing.
async fn delivered(
    flow: &EventFlow,
    databases: &mut Databases,
    by: Timestamp,
) -> anyhow::Result<CheckResult> {
    let compared = FlowEvents::read(flow, databases, by).await?;
    let kept_from: Uuid = sqlx::query_scalar(KEPT_FROM)
        .fetch_one(flow.from.get(databases)?)
        .await
        .context(flow.name)?;
    let finding = |id: &Uuid, detail: &str| Finding {
        id: id.to_string(),
        detail: detail.to_owned(),
    };
    let missing = compared
        .missing
        .iter()
        .map(|(id, _)| finding(id, "was not processed"));
    let never_published = compared
        .processed
        .difference(&compared.published)
        .filter(|id| **id >= kept_from)
        .map(|id| finding(id, "was processed but never published"));
    Ok(CheckResult::new(
        flow.name,
        flow.rule,
        compared.published.len(),
        missing.chain(never_published).collect(),
    ))
}
