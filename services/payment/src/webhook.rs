//! Receives webhooks from the processor. A small HTTP server stores the signed events, and workers
//! process them.
//!
//! - [`signature`]: checks the sender and the time; [`event`]: reads which object the event is
//!   about
//! - [`server`]: the HTTP endpoint; [`inbox`]: the table of received events
//! - [`worker`]: reads the object from the processor and acts on its current state
//!
//! Invariants:
//! - An event has no effect unless the processor signed it within the last five minutes.
//! - Each event is processed once.
//! - The content of an event is not trusted: only the object that is read from the processor
//!   counts. Repeated, reordered and lost events therefore cause delays but no errors, and the
//!   reconciler finds changes without an event.

pub(crate) mod event;
pub mod inbox;
pub(crate) mod server;
pub(crate) mod signature;
pub(crate) mod worker;

pub use inbox::WebhookInbox;
pub use server::WebhookServer;
use std::sync::Arc;

use hexcab_chassis::Clock;
use tokio::sync::Notify;

use crate::{cards::checkout::Checkout, context::Context, reconciler::Reconciler};
pub use worker::WebhookWorker;

/// `work` wakes the workers that carry out payment steps.
pub(crate) async fn start(
    context: &Context,
    reconciler: Reconciler,
    checkout: Checkout,
    work: Arc<Notify>,
) -> anyhow::Result<()> {
    let Context {
        config, db, tasks, ..
    } = context;
    let inbox = WebhookInbox::new(db.pg.clone());
    let stored = Arc::new(Notify::new());
    // Webhook signatures contain real time, so the city's clock, which may run faster, cannot be
    // used.
    let real = Clock::system();
    if let Some(server) =
        WebhookServer::bind(&config.webhook, real, inbox.clone(), stored.clone()).await?
    {
        tasks.spawn("webhooks", server.run(tasks.shutdown()));
    }
    let processor = context.processor.clone();
    let worker = WebhookWorker::new(
        inbox,
        db.clone(),
        processor,
        reconciler,
        checkout,
        stored,
        work,
    );
    tasks.spawn(
        "hints",
        worker.run(config.webhook.followers, tasks.shutdown()),
    );
    Ok(())
}
