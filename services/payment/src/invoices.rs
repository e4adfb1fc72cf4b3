//! Issues the invoices of customers when their periods have ended, and sends reminders.
//!
//! - [`directory`]: the customer and the company of an invoice
//! - [`domain`]: the rules; [`store`]: the transactions
//!
//! Every replica runs the worker, and it needs no lease: what is due follows from the rows, and a
//! transaction checks that again. No other service is called during one.

use std::{collections::HashMap, time::Duration};

use hexcab_chassis::{GrpcServer, Periodic, Schedule, Tasks, crash};
use hexcab_proto::payment::v1::invoice_service_server::InvoiceServiceServer;
use hexcab_types::id::{CustomerId, InvoiceId};
use tokio::time::Instant;

use self::{directory::Directory, grpc::Invoices, store::InvoiceStore};
use crate::{
    cards::checkout::Checkout,
    context::Context,
    database::{Database, StoreError},
    invoices::{
        domain::{draft::Parties, period::RideSelection, reminder::ReminderSteps},
        store::UninvoicedRides,
    },
};

pub mod directory;
pub mod domain;
pub(crate) mod events;
pub mod grpc;
pub(crate) mod hooks;
pub(crate) mod journal;
pub mod store;

/// How often the database is asked for due invoices and reminders.
const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// For how long identity is not asked again about a customer whose rides are not due, or whose
/// invoice has failed. A changed period applies after this time.
const REMEMBERED_FOR: Duration = Duration::from_secs(60);

/// The result of the last attempt for a customer.
enum LastAttempt {
    NotDue(Box<Parties>),
    Failed,
}

pub(crate) fn start(
    context: &Context,
    server: GrpcServer,
    reminders: ReminderSteps,
    checkout: Checkout,
) -> anyhow::Result<GrpcServer> {
    let Context { db, tasks, .. } = context;
    let directory = Directory::connect(&context.config, context.cities.clone())?;
    let worker = InvoiceWorker::new(db.clone(), directory.clone(), reminders.clone());
    worker.start(tasks);
    let service = Invoices::new(db.clone(), directory, reminders, checkout);
    Ok(server.add(InvoiceServiceServer::new(service)))
}

pub struct InvoiceWorker {
    store: InvoiceStore,
    directory: Directory,
    reminders: ReminderSteps,
    attempts: HashMap<CustomerId, (LastAttempt, Instant)>,
}

impl InvoiceWorker {
    pub fn new(store: Database, directory: Directory, reminders: ReminderSteps) -> Self {
        Self {
            store: InvoiceStore::new(store),
            directory,
            reminders,
            attempts: HashMap::new(),
        }
    }

    /// Looks for what is due at intervals.
    pub fn start(self, tasks: &Tasks) {
        let schedule = Schedule::every(POLL_INTERVAL);
        tasks.every("invoices", schedule, self);
    }

    /// Issues all invoices and sends all reminders that are due. A failure for one customer does
    /// not stop those of the others.
    ///
    /// # Errors
    /// If the database cannot say what is due.
    pub async fn do_what_is_due(&mut self) -> Result<(), StoreError> {
        self.attempts
            .retain(|_, (_, at)| at.elapsed() < REMEMBERED_FOR);
        // A customer can have several due invoices, after an outage or because each ride has one.
        while self.issue_round().await? {}
        for (invoice, customer) in self.store.due_reminders().await? {
            if !self.has_failed(customer)
                && let Err(error) = self.remind(invoice, customer).await
            {
                self.note_failure(customer, &error, "a reminder cannot be sent yet; retrying");
            }
        }
        Ok(())
    }

    /// Issues at most one invoice for each customer. Returns whether there was any.
    async fn issue_round(&mut self) -> Result<bool, StoreError> {
        let mut has_issued = false;
        for rides in self.store.uninvoiced_rides().await? {
            if !self.may_be_due(rides) {
                continue;
            }
            match self.issue(rides).await {
                Ok(is_issued) => has_issued |= is_issued,
                Err(error) => {
                    let what = "an invoice cannot be issued yet; retrying";
                    self.note_failure(rides.customer, &error, what);
                }
            }
        }
        Ok(has_issued)
    }

    fn may_be_due(&self, rides: UninvoicedRides) -> bool {
        match self.attempts.get(&rides.customer) {
            None => true,
            Some((LastAttempt::NotDue(parties), _)) => self.due(parties, rides).is_some(),
            Some((LastAttempt::Failed, _)) => false,
        }
    }

    fn due(&self, parties: &Parties, rides: UninvoicedRides) -> Option<RideSelection> {
        let period = parties.customer.period;
        let time_zone = parties.issuer.time_zone;
        period.due(rides.oldest_ended_at, self.store.now(), time_zone)
    }

    async fn issue(&mut self, rides: UninvoicedRides) -> anyhow::Result<bool> {
        // Asked again for each invoice, because an old address on it would need a correction.
        let parties = self.directory.parties(rides.customer).await?;
        let Some(selection) = self.due(&parties, rides) else {
            let attempt = (LastAttempt::NotDue(parties.into()), Instant::now());
            self.attempts.insert(rides.customer, attempt);
            return Ok(false);
        };
        self.directory.require_company(&parties)?;
        let issued = self
            .store
            .issue_due_invoice(&parties, selection, &self.reminders)
            .await?;
        if let Some(id) = issued {
            crash::point("payment.invoice.issued");
            tracing::info!(invoice.id = %id, customer.id = %rides.customer, "invoice issued");
        }
        Ok(issued.is_some())
    }

    async fn remind(&self, invoice: InvoiceId, customer: CustomerId) -> anyhow::Result<()> {
        let parties = self.directory.parties(customer).await?;
        self.store
            .remind(invoice, &parties, &self.reminders)
            .await?;
        crash::point("payment.reminder.sent");
        Ok(())
    }

    fn has_failed(&self, customer: CustomerId) -> bool {
        matches!(self.attempts.get(&customer), Some((LastAttempt::Failed, _)))
    }

    fn note_failure(&mut self, customer: CustomerId, error: &anyhow::Error, what: &str) {
        tracing::warn!(customer.id = %customer, error = format!("{error:#}"), "{what}");
        self.attempts
            .insert(customer, (LastAttempt::Failed, Instant::now()));
    }
}

impl Periodic for InvoiceWorker {
    async fn run_once(&mut self) {
        if let Err(error) = self.do_what_is_due().await {
            let error = format!("{:#}", anyhow::Error::from(error));
            tracing::warn!(error, "cannot look for due invoices; retrying");
        }
    }
}
