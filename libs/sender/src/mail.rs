//! Sends e-mail through an SMTP server. A message has a text, and can have the same content as
//! HTML, and attached files.

use std::{path::PathBuf, time::Duration};

use anyhow::{Context as _, bail, ensure};
use hexcab_chassis::Secret;
use lettre::{
    Message,
    message::{
        Attachment, Body, Mailbox, MultiPart, SinglePart,
        header::{ContentTransferEncoding, ContentType, HeaderName, HeaderValue},
    },
    transport::smtp::{
        Error,
        authentication::{Credentials, DEFAULT_MECHANISMS},
        client::{AsyncSmtpConnection, Certificate, TlsParameters},
        extension::ClientId,
        response::Category,
    },
};
use reqwest::Url;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, timeout, timeout_at};
use uuid::Uuid;

use crate::{SendError, client};

/// How long the service waits for the server's goodbye after a message was accepted.
const QUIT_TIMEOUT: Duration = Duration::from_secs(1);
/// The longest line of a message (RFC 5322, section 2.1.1).
const LINE_MAX: usize = 998;

/// The settings of the server for e-mail.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct MailConfig {
    /// The server: `smtp://mail.example:587` for STARTTLS, or `smtps://mail.example:465`. Without
    /// it, no e-mail is sent.
    pub url: String,
    /// Whether an `smtp://` server must encrypt the connection: `required`, or `off` for a server
    /// on the same machine.
    pub tls: MailTls,
    /// A PEM file with the CA of the server's certificate, if the system does not trust it.
    pub ca_file: Option<PathBuf>,
    /// The user name at the server. Without it, the service does not authenticate.
    pub user: String,
    /// The password. Prefer `password_file`, which reads it from a file.
    pub password: Secret,
    /// The sender of all messages, such as `hexcab <no-reply@example.com>`.
    pub from: String,
    /// The time limit for sending a message, milliseconds. It should be shorter than
    /// `http.deadline_ms` of the gateway, which waits for links to operators and for codes.
    pub timeout_ms: u64,
    /// Only for identity: the address of the page on which operators set up their accounts. The
    /// secret of the link follows after `#`.
    pub operator_link: String,
}

impl Default for MailConfig {
    fn default() -> Self {
        Self {
            url: String::new(),
            tls: MailTls::Required,
            ca_file: None,
            user: String::new(),
            password: Secret::default(),
            from: String::new(),
            timeout_ms: 8_000,
            operator_link: String::new(),
        }
    }
}

/// Whether a connection that begins unencrypted must become encrypted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MailTls {
    /// The service sends nothing unless the server supports STARTTLS and has a valid certificate.
    Required,
    /// The password and the messages are sent unencrypted. For a server on the same machine.
    Off,
}

pub struct Mail<'a> {
    /// Its id. Mail programs show two messages with the same id once.
    pub id: Uuid,
    pub to: &'a str,
    pub subject: Option<&'a str>,
    pub text: String,
    pub html: Option<String>,
}

/// A file that is attached to a message.
pub struct MailFile {
    pub name: String,
    /// Such as `application/pdf`.
    pub media_type: String,
    pub content: Vec<u8>,
}

/// How connections are encrypted.
enum Encryption {
    Immediate(TlsParameters),
    StartTls(TlsParameters),
    Off,
}

pub struct Mailer {
    host: String,
    port: u16,
    encryption: Encryption,
    credentials: Option<Credentials>,
    from: Mailbox,
    timeout: Duration,
}

impl Mailer {
    /// Creates a mailer, or none without `mail.url`. It connects with the first message.
    ///
    /// # Errors
    /// If a setting is invalid.
    pub fn new(config: &MailConfig) -> anyhow::Result<Option<Self>> {
        if config.url.is_empty() {
            return Ok(None);
        }
        let url = Url::parse(&config.url).context("mail.url is not a valid URL")?;
        let host = url
            .host_str()
            .context("mail.url names no server")?
            .trim_matches(['[', ']'])
            .to_owned();
        ensure!(
            url.username().is_empty() && url.password().is_none(),
            "mail.url contains a user: use mail.user and mail.password_file"
        );
        let (encryption, port) = match (url.scheme(), config.tls) {
            ("smtps", _) => (Encryption::Immediate(tls(&host, config)?), 465),
            ("smtp", MailTls::Required) => (Encryption::StartTls(tls(&host, config)?), 587),
            ("smtp", MailTls::Off) => (Encryption::Off, 25),
            _ => bail!("mail.url must begin with smtp:// or smtps://"),
        };
        let credentials = || Credentials::new(config.user.clone(), config.password.expose().into());
        Ok(Some(Self {
            host,
            port: url.port().unwrap_or(port),
            encryption,
            credentials: (!config.user.is_empty()).then(credentials),
            from: config
                .from
                .parse()
                .context("mail.from must be an address, such as hexcab <no-reply@example.com>")?,
            timeout: Duration::from_millis(config.timeout_ms),
        }))
    }

    /// Sends a message, with these files attached.
    ///
    /// # Errors
    /// If it was not sent, or if this is unknown.
    pub async fn send(&self, mail: Mail<'_>, files: &[MailFile]) -> Result<(), SendError> {
        let message = self.message(mail, files)?;
        let late = Instant::now() + self.timeout;
        let server = format!("{}:{}", self.host, self.port);
        let connected = timeout_at(late, self.connect()).await;
        let mut connection = connected
            .map_err(|_| SendError::not_sent(format!("no connection to {server} in time")))?
            .map_err(|error| not_sent(&server, &error))?;
        let text = message.formatted();
        let sending = connection.send(message.envelope(), &text);
        match timeout_at(late, sending).await {
            Ok(Ok(_)) => {}
            Ok(Err(error)) if is_about_account(&error) => return Err(not_sent(&server, &error)),
            Ok(Err(error)) if error.is_permanent() => {
                return Err(SendError::Refused(format!("{server}: {error}")));
            }
            Ok(Err(error)) if error.is_transient() || error.is_client() => {
                return Err(not_sent(&server, &error));
            }
            // The connection broke, perhaps after the server had accepted the message.
            Ok(Err(error)) => return Err(SendError::Unanswered(format!("{server}: {error}"))),
            Err(_) => {
                let error = format!("{server} did not answer in time");
                return Err(SendError::Unanswered(error));
            }
        }
        // The server has accepted the message, whatever it answers now.
        let _ = timeout(QUIT_TIMEOUT, connection.quit()).await;
        Ok(())
    }

    async fn connect(&self) -> Result<AsyncSmtpConnection, Error> {
        let name = ClientId::default();
        let address = (self.host.as_str(), self.port);
        let tls = match &self.encryption {
            Encryption::Immediate(tls) => Some(tls.clone()),
            Encryption::StartTls(_) | Encryption::Off => None,
        };
        // The caller limits the time for everything together.
        let mut connection =
            AsyncSmtpConnection::connect_tokio1(address, None, &name, tls, None).await?;
        if let Encryption::StartTls(tls) = &self.encryption {
            connection.starttls(tls.clone(), &name).await?;
        }
        if let Some(credentials) = &self.credentials {
            connection.auth(DEFAULT_MECHANISMS, credentials).await?;
        }
        Ok(connection)
    }

    fn message(&self, mail: Mail<'_>, files: &[MailFile]) -> Result<Message, SendError> {
        let invalid = |error: &dyn std::fmt::Display| {
            SendError::Refused(format!("the message is invalid: {error}"))
        };
        let domain = self.from.email.domain();
        let mut message = Message::builder()
            .from(self.from.clone())
            .to(mail.to.parse().map_err(|error| invalid(&error))?)
            .message_id(Some(format!("<{}@{domain}>", mail.id)))
            // Nobody reads the answers of programs to this message (RFC 3834).
            .raw_header(HeaderValue::new(
                HeaderName::new_from_ascii_str("Auto-Submitted"),
                "auto-generated".to_owned(),
            ));
        if let Some(subject) = mail.subject {
            message = message.subject(subject);
        }
        if !files.is_empty() {
            let mut parts = match mail.html {
                Some(html) => {
                    MultiPart::mixed().multipart(MultiPart::alternative_plain_html(mail.text, html))
                }
                None => MultiPart::mixed().singlepart(SinglePart::plain(mail.text)),
            };
            for file in files {
                let media_type =
                    ContentType::parse(&file.media_type).map_err(|error| invalid(&error))?;
                // In any other encoding, a server may change the line breaks of a file.
                let content =
                    Body::new_with_encoding(file.content.clone(), ContentTransferEncoding::Base64)
                        .map_err(|_| invalid(&"a file cannot be encoded"))?;
                parts =
                    parts.singlepart(Attachment::new(file.name.clone()).body(content, media_type));
            }
            return message.multipart(parts).map_err(|error| invalid(&error));
        }
        let message = match mail.html {
            Some(html) => message.multipart(MultiPart::alternative_plain_html(mail.text, html)),
            None => message
                .header(ContentType::TEXT_PLAIN)
                .body(body(mail.text)),
        };
        message.map_err(|error| invalid(&error))
    }
}

/// Whether the server refuses the user or the password, and not the message: codes 530 to 538 (RFC
/// 4954, section 6).
fn is_about_account(error: &Error) -> bool {
    let code = error.status().filter(|_| error.is_permanent());
    code.is_some_and(|code| code.category == Category::Unspecified3)
}

fn not_sent(server: &str, error: &Error) -> SendError {
    let text = format!("{server}: {error}");
    if is_about_account(error) {
        client::account_refused(text)
    } else {
        SendError::not_sent(text)
    }
}

/// Leaves a simple text as it is. The library would break lines after 76 characters, and a provider
/// of text messages may not join them again.
fn body(text: String) -> Body {
    let lines: Vec<&str> = text.lines().collect();
    let is_short = |line: &&str| line.len() <= LINE_MAX;
    if text.is_ascii() && !text.contains('\0') && lines.iter().all(is_short) {
        let text = lines.join("\r\n").into_bytes();
        Body::dangerous_pre_encoded(text, ContentTransferEncoding::SevenBit)
    } else {
        Body::new(text)
    }
}

fn tls(host: &str, config: &MailConfig) -> anyhow::Result<TlsParameters> {
    let mut parameters = TlsParameters::builder(host.to_owned());
    if let Some(file) = &config.ca_file {
        let read = || {
            format!(
                "mail.ca_file: cannot read a certificate from {}",
                file.display()
            )
        };
        let pem = std::fs::read(file).with_context(read)?;
        parameters =
            parameters.add_root_certificate(Certificate::from_pem(&pem).with_context(read)?);
    }
    parameters.build().context("mail.url: cannot set up TLS")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config() -> MailConfig {
        MailConfig {
            url: "smtps://mail.example".into(),
            from: "hexcab <no-reply@example.com>".into(),
            ..MailConfig::default()
        }
    }

    #[test]
    fn the_port_follows_from_the_encryption() {
        for (url, tls, port) in [
            ("smtps://mail.example", MailTls::Required, 465),
            ("smtp://mail.example", MailTls::Required, 587),
            ("smtp://mail.example", MailTls::Off, 25),
            ("smtp://[::1]:2525", MailTls::Off, 2525),
        ] {
            let url = url.into();
            let config = MailConfig {
                url,
                tls,
                ..config()
            };
            assert_eq!(Mailer::new(&config).unwrap().unwrap().port, port);
        }
        assert!(Mailer::new(&MailConfig::default()).unwrap().is_none());
    }

    #[test]
    fn an_invalid_setting_is_named() {
        let with_url = |url: &str| MailConfig {
            url: url.into(),
            ..config()
        };
        for (config, named) in [
            (with_url("mail.example"), "mail.url"),
            (with_url("https://mail.example"), "mail.url"),
            (with_url("smtp://me:s3cret@mail.example"), "mail.user"),
            (
                MailConfig {
                    from: "nobody".into(),
                    ..config()
                },
                "mail.from",
            ),
            (
                MailConfig {
                    ca_file: Some("/missing.pem".into()),
                    ..config()
                },
                "mail.ca_file",
            ),
        ] {
            let error = format!("{:#}", Mailer::new(&config).err().unwrap());
            assert!(
                error.contains(named) && !error.contains("s3cret"),
                "{error}"
            );
        }
    }
}
