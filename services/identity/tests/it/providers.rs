//! Codes go out through providers of text messages: by HTTP and by e-mail.

use std::{path::Path, sync::Arc};

use axum::{Router, body::Bytes, extract::State};
use hexcab_chassis::{Clock, Tasks, config};
use hexcab_identity::{
    config::Config,
    domain::account::Role,
    sign_in::{
        domain::code::Code,
        sender::{CodeMessage, CodeSender, Sender as _},
    },
};
use hexcab_sender::{
    SendError,
    config::{BodyFormat, SenderConfig, SenderKind},
    mail::{MailConfig, MailTls, Mailer},
};
use hexcab_testkit::{SmtpAnswer, SmtpServer, TEST_TIMEOUT, eventually};
use http::{HeaderMap, Method, StatusCode, Uri};
use parking_lot::Mutex;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::test_service::PHONE;

const TEXT: &str = "012345 is your code to sign in.";

/// A request to the provider: method, path and query, headers, body.
type Received = (Method, Uri, HeaderMap, Bytes);

struct Shared {
    received: Mutex<Vec<Received>>,
    answer: (StatusCode, &'static str),
}

/// A provider with an HTTP API. It stops with the tasks.
struct Provider {
    url: String,
    shared: Arc<Shared>,
}

impl Provider {
    async fn start(tasks: &Tasks, answer: (StatusCode, &'static str)) -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let shared = Arc::new(Shared {
            received: Mutex::default(),
            answer,
        });
        let app = Router::new().fallback(receive).with_state(shared.clone());
        let stop = tasks.shutdown().cancelled_owned();
        tasks.spawn("provider", async move {
            tokio::select! {
                served = async { axum::serve(listener, app).await } => Ok(served?),
                () = stop => Ok(()),
            }
        });
        Self { url, shared }
    }
}

async fn receive(
    State(shared): State<Arc<Shared>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> (StatusCode, &'static str) {
    let received = (method, uri, headers, body);
    shared.received.lock().push(received);
    if shared.answer.0 == StatusCode::CONTINUE {
        std::future::pending::<()>().await;
    }
    shared.answer
}

fn message() -> CodeMessage {
    CodeMessage {
        id: Uuid::from_u128(7),
        phone: PHONE.parse().unwrap(),
        role: Role::Rider,
        code: Code::new(12_345),
        expires_at: Clock::system().now(),
    }
}

async fn send(config: &SenderConfig, mail: &MailConfig) -> Result<(), SendError> {
    let mailer = Mailer::new(mail).unwrap().map(Arc::new);
    let sender = CodeSender::new(config, &Clock::system(), mailer).unwrap();
    sender.send(&message()).await
}

/// Waits until a code gets no answer in time. On a busy machine, the time can already be over
/// before the connection is open.
async fn is_unanswered(config: &SenderConfig, mail: &MailConfig) {
    let sending = async || match send(config, mail).await {
        Err(SendError::Unanswered(_)) => Some(()),
        Err(SendError::NotSent { .. } | SendError::Refused(_)) => None,
        Ok(()) => panic!("nobody has answered"),
    };
    eventually(sending).await;
}

/// The settings in the example of docs/operate/messaging.md that calls this host.
fn documented(host: &str) -> Vec<(String, String)> {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/operate/messaging.md");
    let page = std::fs::read_to_string(page).unwrap();
    let example = page.split("```").find(|part| part.contains(host)).unwrap();
    example
        .lines()
        .filter_map(|line| line.split_once('='))
        .map(|(name, value)| (name.to_owned(), value.trim_matches('\'').to_owned()))
        .collect()
}

/// Sends a code with the documented settings, to a server in place of the provider.
async fn send_as_documented(host: &str, header: &str) -> Received {
    let tasks = Tasks::new();
    let provider = Provider::start(&tasks, (StatusCode::CREATED, "{}")).await;
    let headers = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(headers.path(), format!("{header}\n")).unwrap();
    let mut settings = documented(host);
    for (name, value) in &mut settings {
        *value = match &**name {
            "HEXCAB_SENDER__URL" => value.replace(&format!("https://{host}"), &provider.url),
            "HEXCAB_SENDER__HEADERS_FILE" => headers.path().display().to_string(),
            _ => continue,
        };
    }
    let mut config: Config = config::read(None, &settings, &[]).unwrap();
    config.sender.timeout_ms = TEST_TIMEOUT.as_millis() as u64;
    send(&config.sender, &config.mail).await.unwrap();
    provider.shared.received.lock().remove(0)
}

/// The fields of a form in the order of their names.
fn sorted(form: &str) -> String {
    let mut fields: Vec<&str> = form.split('&').collect();
    fields.sort_unstable();
    fields.join("&")
}

#[tokio::test]
async fn twilio_gets_the_documented_form() {
    let (method, uri, headers, body) =
        send_as_documented("api.twilio.com", "Authorization: Basic QUM6c2VjcmV0").await;
    assert_eq!(method, Method::POST);
    assert_eq!(uri.path(), "/2010-04-01/Accounts/ACCOUNT_SID/Messages.json");
    assert_eq!(headers["authorization"], "Basic QUM6c2VjcmV0");
    assert_eq!(headers["content-type"], "application/x-www-form-urlencoded");
    let expected = "Body=012345+is+your+code+to+sign+in.&From=%2B14155550199&To=%2B14155550100";
    assert_eq!(sorted(std::str::from_utf8(&body).unwrap()), expected);
}

#[tokio::test]
async fn sinch_gets_the_documented_json() {
    let (method, uri, headers, body) =
        send_as_documented("us.sms.api.sinch.com", "Authorization: Bearer s3cret").await;
    assert_eq!(method, Method::POST);
    assert_eq!(uri.path(), "/xms/v1/SERVICE_PLAN_ID/batches");
    assert_eq!(headers["authorization"], "Bearer s3cret");
    assert_eq!(headers["content-type"], "application/json");
    let body: Value = serde_json::from_slice(&body).unwrap();
    let expected = json!({
        "to": [PHONE], "from": "+14155550199", "body": TEXT, "client_reference": Uuid::from_u128(7),
    });
    assert_eq!(body, expected);
}

/// The settings for this provider, with the fields in the query.
fn by_query(url: &str) -> SenderConfig {
    SenderConfig {
        kind: SenderKind::Http,
        url: format!("{url}/send?flash=0"),
        method: "get".into(),
        format: BodyFormat::Query,
        body: r#"{"to": "{phone_digits}", "text": "{text}"}"#.into(),
        timeout_ms: TEST_TIMEOUT.as_millis() as u64,
        ..SenderConfig::default()
    }
}

#[tokio::test]
async fn the_error_of_a_provider_tells_the_cause_and_whether_the_code_was_sent() {
    let tasks = Tasks::new();
    for (status, is_sent) in [
        (StatusCode::BAD_REQUEST, false),
        (StatusCode::FOUND, false),
        (StatusCode::UNAUTHORIZED, false),
        (StatusCode::SERVICE_UNAVAILABLE, false),
        (StatusCode::BAD_GATEWAY, true),
    ] {
        let provider = Provider::start(&tasks, (status, "no credit\n for \"012345 is …\"")).await;
        let sent = send(&by_query(&provider.url), &MailConfig::default()).await;
        let error = sent.unwrap_err();
        assert_eq!(
            matches!(error, SendError::Unanswered(_)),
            is_sent,
            "{error}"
        );
        let error = error.to_string();
        let expected = format!("{status}: no credit for \"****** is …\"");
        assert!(error.ends_with(&expected), "{error}");
        let (method, uri, ..) = provider.shared.received.lock().remove(0);
        assert_eq!(method, Method::GET);
        let expected = "flash=0&text=012345+is+your+code+to+sign+in.&to=14155550100";
        assert_eq!(sorted(uri.query().unwrap()), expected);
    }

    let silent = Provider::start(&tasks, (StatusCode::CONTINUE, "")).await;
    let config = SenderConfig {
        timeout_ms: 50,
        ..by_query(&silent.url)
    };
    is_unanswered(&config, &MailConfig::default()).await;
    // Nothing listens on this port.
    let config = by_query("http://127.0.0.1:1");
    let error = send(&config, &MailConfig::default()).await.unwrap_err();
    assert!(matches!(error, SendError::NotSent { .. }), "{error}");
}

fn by_mail() -> SenderConfig {
    SenderConfig {
        kind: SenderKind::Smtp,
        to: "{phone_digits}@sms.example".into(),
        ..SenderConfig::default()
    }
}

#[tokio::test]
async fn a_code_is_sent_by_e_mail_to_the_provider() {
    let tasks = Tasks::new();
    for tls in [true, false] {
        let server = SmtpServer::start(&tasks, tls, SmtpAnswer::Accept).await;
        send(&by_mail(), &server.config()).await.unwrap();
        let received = server.received();
        assert_eq!(received.len(), 1);
        assert_eq!(received[0].encrypted, tls);
        assert_eq!(received[0].to, "RCPT TO:<14155550100@sms.example>");
        assert_eq!(received[0].lines.last().unwrap(), TEXT);
        assert!(
            !received[0]
                .lines
                .iter()
                .any(|line| line.starts_with("Subject"))
        );
    }
}

#[tokio::test]
async fn an_e_mail_that_was_not_sent_has_a_cause() {
    let tasks = Tasks::new();
    let refusing = SmtpServer::start(&tasks, false, SmtpAnswer::Refuse).await;
    let plain = SmtpServer::start(&tasks, false, SmtpAnswer::Accept).await;
    let must_encrypt = MailConfig {
        tls: MailTls::Required,
        ..plain.config()
    };
    let encrypted = SmtpServer::start(&tasks, true, SmtpAnswer::Accept).await;
    let stranger = MailConfig {
        ca_file: None,
        ..encrypted.config()
    };
    let away = MailConfig {
        url: "smtp://127.0.0.1:1".into(),
        ..plain.config()
    };
    for (mail, cause) in [
        (refusing.config(), "there is no such phone"),
        (must_encrypt, "STARTTLS"),
        (stranger, "certificate"),
        (away, "127.0.0.1:1"),
    ] {
        let error = send(&by_mail(), &mail).await.unwrap_err();
        assert!(!matches!(error, SendError::Unanswered(_)), "{error}");
        assert!(error.to_string().contains(cause), "{cause}: {error}");
    }
    assert_eq!(plain.received(), []);
    assert_eq!(encrypted.received(), []);

    let silent = SmtpServer::start(&tasks, false, SmtpAnswer::Never).await;
    let impatient = MailConfig {
        timeout_ms: 100,
        ..silent.config()
    };
    is_unanswered(&by_mail(), &impatient).await;
}
