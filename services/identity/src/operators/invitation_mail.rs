//! Sends operators their one-time link by e-mail.

use std::sync::Arc;

use anyhow::ensure;
use hexcab_sender::mail::{Mail, MailConfig, Mailer};
use hexcab_types::{Email, RequestId};

use super::domain::operator_link::LINK_TTL;

/// Sends links to operators, if the service can send e-mail.
#[derive(Clone, Default)]
pub struct InvitationMail(Option<(Arc<Mailer>, String)>);

impl InvitationMail {
    /// Uses this mailer.
    ///
    /// # Errors
    /// If the address of the page for operators is missing.
    pub fn new(mailer: Option<Arc<Mailer>>, config: &MailConfig) -> anyhow::Result<Self> {
        let Some(mailer) = mailer else {
            return Ok(Self(None));
        };
        let page = config.operator_link.trim_end_matches('#').to_owned();
        ensure!(
            page.starts_with("https://") || page.starts_with("http://"),
            "mail.operator_link must be the address on which operators open their links, such as \
             https://ops.example/v1/operator/link"
        );
        Ok(Self(Some((mailer, page))))
    }

    /// Sends the link that this request has made. Returns whether this has worked. A failure is
    /// logged, and the person who invites passes the link on.
    pub async fn send(&self, request: RequestId, secret: &str, to: &Email) -> bool {
        let Some((mailer, page)) = &self.0 else {
            return false;
        };
        let mail = Mail {
            id: request.uuid(),
            to: to.as_str(),
            subject: Some("Your link to hexcab"),
            text: text(&format!("{page}#{secret}")),
            html: None,
        };
        let sent = mailer.send(mail, &[]).await;
        if let Err(error) = &sent {
            tracing::warn!(%error, "an operator did not get their link by e-mail");
        }
        sent.is_ok()
    }
}

fn text(link: &str) -> String {
    let hours = LINK_TTL.as_secs() / 3_600;
    format!(
        "You can sign in to hexcab as an operator.\n\nOpen this link to choose a password and to set up your authenticator \
         app:\n\n{link}\n\nThe link works once, within {hours} hours. Do not pass it on: whoever opens it gets your \
         account.\nIf you did not expect this message, you can ignore it.\n"
    )
}
