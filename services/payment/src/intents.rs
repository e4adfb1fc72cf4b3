//! The payment of a trip: its hold, capture, refunds, tips and disputes.
//!
//! A trip event ([`events`]) is stored with the steps that it requires (phase A). A [`worker`] calls
//! the processor outside of any transaction (phase B), and records the result (phase C). [`domain`]
//! has the rules, [`journal`] the ledger transfers, and [`store`] the transactions.

pub(crate) mod crash;
pub mod domain;
pub(crate) mod events;
pub(crate) mod grpc;
pub(crate) mod hooks;
pub(crate) mod journal;
pub mod store;
pub mod worker;

use std::{sync::Arc, time::Duration};

use tokio::sync::Notify;

use self::worker::Worker;
use crate::context::Context;

/// Starts the workers. Returns what wakes them when a step is due.
pub(crate) fn start(context: &Context) -> Arc<Notify> {
    let Context { config, tasks, .. } = context;
    let wake = Arc::new(Notify::new());
    let worker = Worker::new(context.db.clone(), context.processor.clone(), wake.clone());
    let poll = Duration::from_millis(config.poll_ms);
    tasks.spawn("worker", worker.run(config.workers, poll, tasks.shutdown()));
    wake
}
