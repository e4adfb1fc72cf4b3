//! Sends invoices, credit notes and reminders to customers by e-mail, with their files.
//!
//! In contrast to a receipt, an e-mail whose fate is unknown is sent again, because the customer
//! has no app in which they would find it. It has the same id, so mail programs show it once.

mod words;

use std::{sync::Arc, time::Duration};

use hexcab_chassis::Clock;
use hexcab_pg::{
    PgError,
    leased::{LeasedWork, Round, Runner},
};
use hexcab_proto::payment::v1::{GetInvoiceFileRequest, GetInvoiceRequest, Invoice, InvoiceFormat};
use hexcab_sender::{
    SendError,
    mail::{Mail, MailFile, Mailer},
};
use hexcab_telemetry::metrics::{Counter, KeyValue};
use hexcab_types::{Timestamp, id::InvoiceId};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tonic::{Code, Status};

use super::retries::message_delay;
use crate::{
    alerts::Alerts,
    domain::alert::{AlertKind, NewAlert},
    peers::Invoices,
    store::{Store, invoice_mails::InvoiceMail},
    texts::Texts,
};

static MAILS: Counter = Counter::new(
    "hexcab.notification.invoice_mails",
    "{attempt}",
    "attempts to send an invoice, credit note or reminder by e-mail, by result: sent, retried, failed or paid",
);

/// How many e-mails are sent at the same time. Payment needs processor time for their files.
const AT_ONCE: u32 = 2;
/// How often the database is asked for work that another replica has created.
const POLL: Duration = Duration::from_secs(10);
/// Shortest pause between two questions to the database, unless there is something new.
const PAUSE_MIN: Duration = Duration::from_millis(100);

pub struct InvoiceSender {
    pub store: Store,
    /// The machine's time.
    pub clock: Clock,
    /// The city's time.
    pub city: Clock,
    pub alerts: Alerts,
    pub mailer: Arc<Mailer>,
    pub invoices: Invoices,
    pub texts: Arc<Texts>,
    /// The address of the gateway, without a slash at its end.
    pub public_url: String,
    /// The longest time that an attempt can take.
    pub lease: Duration,
    /// Signals that there are new e-mails.
    pub wake: Arc<Notify>,
}

enum Delivered {
    Sent,
    /// The customer has paid while the reminder waited.
    Paid,
}

impl InvoiceSender {
    /// Sends e-mails until shutdown. Those that have begun are finished.
    pub async fn run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        let runner = Runner {
            at_once: AT_ONCE,
            pause_min: PAUSE_MIN,
            poll_interval: POLL,
            clock: self.clock.clone(),
            wake: self.wake.clone(),
        };
        runner.run(&self, &shutdown).await;
        Ok(())
    }

    async fn deliver(&self, mail: &InvoiceMail, invoice: &Invoice) -> Result<Delivered, SendError> {
        let is_reminder = mail.request.reminder > 0;
        let mut invoice = invoice.clone();
        if is_reminder {
            invoice.open = self.current(&invoice).await.map_err(unread)?.open;
            if invoice
                .open
                .as_ref()
                .is_none_or(|open| open.amount_minor <= 0)
            {
                return Ok(Delivered::Paid);
            }
        }
        let mut files = vec![
            self.file(&invoice, InvoiceFormat::Pdf)
                .await
                .map_err(unread)?,
        ];
        // A program that reads e-mails would book an electronic invoice in a reminder a second time.
        if !is_reminder {
            match self.file(&invoice, InvoiceFormat::Xml).await {
                Ok(file) => files.push(file),
                // The company has not set what an electronic invoice needs.
                Err(status) if status.code() == Code::FailedPrecondition => {}
                Err(status) => return Err(unread(status)),
            }
        }
        let language = self.texts.language(&invoice.city, &mail.request.language);
        let content = words::mail(language, &mail.request, &invoice, &self.public_url);
        let message = Mail {
            id: mail.id,
            to: &mail.request.email,
            subject: Some(&content.subject),
            text: content.text,
            html: Some(content.html),
        };
        self.mailer.send(message, &files).await?;
        Ok(Delivered::Sent)
    }

    async fn current(&self, invoice: &Invoice) -> Result<Invoice, Status> {
        let request = GetInvoiceRequest {
            name: invoice.name.clone(),
            ..GetInvoiceRequest::default()
        };
        let found = self.invoices.clone().get_invoice(request).await?;
        Ok(found.into_inner().invoice.unwrap_or_default())
    }

    async fn file(&self, invoice: &Invoice, format: InvoiceFormat) -> Result<MailFile, Status> {
        let request = GetInvoiceFileRequest {
            name: invoice.name.clone(),
            format: format.into(),
            ..GetInvoiceFileRequest::default()
        };
        let file = self
            .invoices
            .clone()
            .get_invoice_file(request)
            .await?
            .into_inner();
        Ok(MailFile {
            name: file.file_name,
            media_type: file.content_type,
            content: file.content,
        })
    }

    /// Tells the office, and deletes the e-mail. The alert has the id of the e-mail, so it is raised
    /// once even if the e-mail is attempted again after a crash.
    async fn give_up(&self, mail: &InvoiceMail, invoice: &Invoice) -> Result<(), PgError> {
        let kind = AlertKind::InvoiceNotSent;
        let alert = NewAlert {
            invoice: InvoiceId::from_name(&invoice.name).ok(),
            ..NewAlert::new(mail.id.into(), kind, invoice.city.clone(), self.city.now())
        };
        self.alerts.raise(&alert).await?;
        self.store.delete_invoice_mail(mail.id).await
    }

    /// When the next attempt begins, or none if there is none.
    fn retry_at(&self, mail: &InvoiceMail, error: &SendError) -> Option<Timestamp> {
        let asked = match error {
            SendError::Refused(_) => return None,
            SendError::NotSent { retry_after, .. } => *retry_after,
            SendError::Unanswered(_) => None,
        };
        let at = self.clock.now() + message_delay(mail.attempt, asked);
        (at < mail.expires_at).then_some(at)
    }
}

/// An invoice that payment does not know was lost in a restore, so no attempt can succeed.
fn unread(status: Status) -> SendError {
    let error = format!("payment does not return the invoice: {status}");
    if status.code() == Code::NotFound {
        SendError::Refused(error)
    } else {
        SendError::NotSent {
            error,
            retry_after: None,
        }
    }
}

impl LeasedWork for InvoiceSender {
    type Row = InvoiceMail;

    const ROWS: &'static str = "e-mails with invoices";

    const CHECKS_BEFORE_CLAIM: bool = true;

    async fn claim(&self, round: Round<'_>) -> anyhow::Result<Vec<InvoiceMail>> {
        let Round { now, room, .. } = round;
        Ok(self
            .store
            .claim_invoice_mails(now, self.lease, room)
            .await?)
    }

    async fn next_due(&self, _: Round<'_>) -> anyhow::Result<Option<Timestamp>> {
        Ok(self.store.next_invoice_mail().await?)
    }

    async fn handle(&self, mail: InvoiceMail) {
        let invoice = mail.request.invoice.clone().unwrap_or_default();
        let number = invoice.number.as_str();
        let (result, recorded) = match self.deliver(&mail, &invoice).await {
            Ok(Delivered::Sent) => ("sent", self.store.delete_invoice_mail(mail.id).await),
            Ok(Delivered::Paid) => ("paid", self.store.delete_invoice_mail(mail.id).await),
            Err(error) => match self.retry_at(&mail, &error) {
                Some(at) => {
                    tracing::info!(invoice.number = number, %error, "an invoice was not sent; retrying");
                    ("retried", self.store.retry_invoice_mail(mail.id, at).await)
                }
                None => {
                    tracing::error!(invoice.number = number, %error, "an invoice or reminder cannot be sent; check the customer's address and the settings in mail, and send it again");
                    ("failed", self.give_up(&mail, &invoice).await)
                }
            },
        };
        MAILS.add(1, &[KeyValue::new("hexcab.notice.result", result)]);
        if let Err(error) = recorded {
            // The lease ends, and the e-mail is sent again with the same id.
            tracing::warn!(%error, invoice.number = number, "cannot record the result of an e-mail with an invoice");
        }
    }
}
