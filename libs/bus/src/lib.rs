//! Delivers events between services through Kafka. An event is committed with the change that it
//! reports, published at least once, and has its effect once.
//!
//! - [`outbox`] writes an event in the transaction of its change; [`Relay`] publishes the events in
//!   commit order.
//! - [`Consumer`] passes events to a [`Handler`]. It pauses a partition while a dependency is
//!   unavailable, and sends events that can never be handled to `<topic>.dlq`.
//! - [`inbox`] makes repeated events harmless.
//! - [`retention`] deletes old rows of outbox and inbox. [`ServiceDatabase`] creates their tables
//!   and those of a service.
//! - [`Producer`] publishes events that no database stores, such as supply and decisions.
//! - [`records`] reads topics for operators; [`dlq`] has the dead letters.
//! - [`topic`] names the topics. A [`Prefix`] separates those of several cells.
//!
//! Values are protobuf. Headers are CloudEvents 1.0 in binary mode plus `traceparent`. Kafka
//! transactions are not used.

mod config;
mod consumer;
mod database;
mod detached;
pub mod dlq;
mod event;
pub mod inbox;
mod measures;
pub mod outbox;
mod prefix;
mod producer;
pub mod records;
mod relay;
pub mod retention;
pub mod topic;

use hexcab_pg::{Pg, PgError};

pub use config::{BusConfig, SecurityProtocol};
pub use consumer::{Consumer, Failure, Handler};
pub use database::ServiceDatabase;
pub use detached::Detached;
pub use event::{Incoming, Outgoing};
pub use prefix::Prefix;
pub use producer::{BusError, Producer};
pub use relay::{Reader, Relay, recall, republish};

/// Creates the outbox and inbox tables in a service's database, and their current partitions. These
/// migrations are numbered separately from the service's own.
///
/// # Errors
/// If a migration fails.
pub async fn migrate(pg: &Pg) -> Result<(), PgError> {
    pg.migrate(&migrator()).await?;
    retention::prepare(pg, retention::clock(pg).await?).await?;
    Ok(())
}

pub fn migrator() -> sqlx::migrate::Migrator {
    let mut migrator = sqlx::migrate!("./migrations");
    migrator.dangerous_set_table_name("_hexcab_bus_migrations");
    migrator
}
