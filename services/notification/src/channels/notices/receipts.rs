//! Sends receipts and credit notes by e-mail. The payment service has them, and the e-mail has
//! their lines and a link to their page.

use std::sync::Arc;

use async_trait::async_trait;
use hexcab_proto::{
    common::v1 as common,
    convert::money,
    payment::v1::{GetReceiptRequest, Receipt, ReceiptKind, ReceiptPlace},
};
use hexcab_sender::{
    SendError,
    mail::{Mail, Mailer},
};
use hexcab_types::Timestamp;
use uuid::Uuid;

use super::{NotComposed, Transport};
use crate::{
    domain::{
        channel::Channel,
        text::{self, MailKind, MailText, ReceiptLines},
    },
    peers::Receipts,
    store::notices::Notice,
    texts::{Language, Texts},
};

pub struct ReceiptTransport {
    /// The server for e-mail.
    pub mailer: Arc<Mailer>,
    pub receipts: Receipts,
    pub texts: Arc<Texts>,
    /// The address of the gateway for riders, without a slash at its end.
    pub public_url: String,
}

pub struct ReceiptMail {
    id: Uuid,
    to: String,
    content: MailText,
}

#[async_trait]
impl Transport for ReceiptTransport {
    type Message = ReceiptMail;

    const CHANNEL: Channel = Channel::Email;

    async fn compose(&self, notice: &Notice, _: Timestamp) -> Result<ReceiptMail, NotComposed> {
        let to = notice.email.clone().ok_or(NotComposed::Unwanted)?;
        let request = GetReceiptRequest {
            name: notice.about.clone(),
            ..GetReceiptRequest::default()
        };
        let found = self.receipts.clone().get_receipt(request).await?;
        let receipt = found.into_inner().receipt.ok_or(NotComposed::Unwanted)?;
        let language = self
            .texts
            .language(&receipt.city, &notice.preferences.language);
        let content = content(language, &receipt, &self.public_url);
        Ok(ReceiptMail {
            id: notice.id,
            to,
            content,
        })
    }

    async fn send(&self, message: &ReceiptMail) -> Result<(), SendError> {
        let mail = Mail {
            id: message.id,
            to: &message.to,
            subject: Some(&message.content.subject),
            text: message.content.text.clone(),
            html: Some(message.content.html.clone()),
        };
        self.mailer.send(mail, &[]).await
    }

    fn is_idempotent(&self) -> bool {
        false
    }
}

fn content(language: &Language, receipt: &Receipt, public_url: &str) -> MailText {
    let kind = match receipt.kind() {
        ReceiptKind::CreditNote => MailKind::CreditNoteIssued,
        ReceiptKind::DebitNote => MailKind::DebitNoteIssued,
        ReceiptKind::Receipt | ReceiptKind::Unspecified => MailKind::ReceiptIssued,
    };
    let template = |part| language.text(&format!("mail.{}.{part}", kind.as_str()));
    // A newer version of payment can have lines without a text here.
    let label = |name: &str| {
        let text = language.find(&format!("receipt.{name}"));
        text.unwrap_or(name).to_owned()
    };
    let lines = receipt
        .lines
        .iter()
        .map(|line| (&*line.label, &line.amount));
    let total = [("total", &receipt.total)];
    let amounts = lines
        .chain(total)
        .map(|(name, amount)| (label(name), shown(amount.clone())))
        .collect();
    let ride = ride(language, receipt);
    let company = receipt.company.as_ref().map_or("", |company| &company.name);
    let values = [("number", &*receipt.number), ("company", company)];
    let link = format!("{public_url}{}", receipt.page_path);
    text::mail(
        text::MailTemplate {
            subject: template("subject"),
            text: template("text"),
        },
        &values,
        &ReceiptLines { ride, amounts },
        &link,
    )
}

/// The passenger and the chosen places, as far as the receipt has them.
fn ride(language: &Language, receipt: &Receipt) -> Vec<String> {
    let words = |place: Option<&ReceiptPlace>| {
        place.map_or_else(String::new, |place| {
            text::place([&place.name, &place.address, &place.entrance])
        })
    };
    let mut parts = vec![("passenger", receipt.passenger_name.clone())];
    if let Some(route) = &receipt.route {
        parts.push(("from", words(route.pickup_place.as_ref())));
        parts.extend(
            route
                .stops
                .iter()
                .map(|stop| ("via", words(stop.place.as_ref()))),
        );
        parts.push(("to", words(route.dropoff_place.as_ref())));
    }
    parts
        .into_iter()
        .filter(|(_, words)| !words.is_empty())
        .map(|(name, words)| {
            format!(
                "{}: {words}",
                language.text(&format!("receipt_page.{name}"))
            )
        })
        .collect()
}

fn shown(amount: Option<common::Money>) -> String {
    money(amount, "amount").map_or_else(|_| String::new(), |amount| amount.to_string())
}
