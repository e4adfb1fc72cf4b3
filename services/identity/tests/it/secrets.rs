//! No password, code, link or key gets into a log, a span or an error.

use std::{
    io::Write,
    sync::{Mutex, Once},
};

use hexcab_proto::identity::v1::{
    CreateApiKeyRequest, FindApiKeyRequest, SetUpOperatorRequest, SignInOperatorRequest,
    api_key_service_client::ApiKeyServiceClient,
};
use tracing_subscriber::{
    EnvFilter, Layer as _, fmt::format::FmtSpan, layer::SubscriberExt as _,
    util::SubscriberInitExt as _,
};
use uuid::Uuid;

use crate::office::{ANA, Office, PASSWORD};

/// What all tests of this process have logged, with all levels and spans.
static LOG: Mutex<Vec<u8>> = Mutex::new(Vec::new());

struct Recorder;

impl Write for Recorder {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        LOG.lock().unwrap().write(bytes)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Records the log of this process, and prints warnings. Every test may call it.
pub fn record_log() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let everything = tracing_subscriber::fmt::layer()
            .with_ansi(false)
            .with_span_events(FmtSpan::NEW | FmtSpan::CLOSE)
            .with_writer(|| Recorder)
            .with_filter(EnvFilter::new("hexcab=trace,sqlx=trace,tonic=trace"));
        let warnings = tracing_subscriber::fmt::layer()
            .with_test_writer()
            .with_filter(EnvFilter::new("warn"));
        tracing_subscriber::registry()
            .with(everything)
            .with(warnings)
            .init();
    });
}

#[tokio::test]
async fn no_secret_gets_into_a_log_or_an_error() {
    let mut office = Office::start().await;
    let mut errors = Vec::new();
    let link = office.invite(ANA).await.unwrap();
    let app_key = office.open(&link).await.unwrap().totp_secret;
    let enrolment = office.enrolment(&link);
    for request in [
        SetUpOperatorRequest {
            password: "short pw".into(),
            ..enrolment.clone()
        },
        SetUpOperatorRequest {
            email: PASSWORD.into(),
            ..enrolment.clone()
        },
        SetUpOperatorRequest {
            code: PASSWORD.into(),
            ..enrolment.clone()
        },
        SetUpOperatorRequest {
            link_secret: PASSWORD.into(),
            ..enrolment.clone()
        },
    ] {
        errors.push(office.set_up(request).await.unwrap_err());
    }
    let ana = office.set_up(enrolment.clone()).await.unwrap();
    office.next_code();
    let login = office.login(&link);
    for request in [
        SignInOperatorRequest {
            email: PASSWORD.into(),
            ..login.clone()
        },
        SignInOperatorRequest {
            code: "1234567".into(),
            ..login.clone()
        },
        SignInOperatorRequest {
            email: "nobody@example.com".into(),
            ..login.clone()
        },
    ] {
        errors.push(office.sign_in(request).await.unwrap_err());
    }
    office.sign_in(login.clone()).await.unwrap();

    let mut keys = ApiKeyServiceClient::new(office.service.channel.clone());
    let key = keys.create_api_key(CreateApiKeyRequest {
        request_id: Uuid::new_v4().to_string(),
        created_by: ana.operator,
        title: "accounting".into(),
        scopes: vec!["trips:read".into()],
        ..CreateApiKeyRequest::default()
    });
    let secret = key.await.unwrap().into_inner().secret;
    for found in [secret.clone(), format!("{secret}x")] {
        let found = keys.find_api_key(FindApiKeyRequest { secret: found });
        errors.extend(found.await.err());
    }

    let tokens = ana.tokens.unwrap();
    let secrets = [
        PASSWORD,
        "short pw",
        &link,
        &app_key,
        &secret,
        &tokens.access_token,
        &tokens.refresh_token,
    ];
    let log = String::from_utf8_lossy(&LOG.lock().unwrap()).into_owned();
    assert!(
        log.contains("identity.sign_in_operator"),
        "spans are logged"
    );
    assert_eq!(errors.len(), 8);
    for error in errors {
        let text = format!("{error:?}");
        for secret in secrets.iter().chain([&&*enrolment.code, &&*login.code]) {
            assert!(!text.contains(secret), "{text}");
        }
    }
    let leaked = secrets.iter().find(|secret| log.contains(**secret));
    assert_eq!(leaked, None);
    // The six decimals of a duration, as in `elapsed_secs=0.012345`, can be equal to a code.
    let mut words = log
        .split(|one: char| !one.is_ascii_alphanumeric() && one != '.')
        .map(|word| word.trim_matches('.'));
    let codes = [&*enrolment.code, &*login.code];
    assert_eq!(words.find(|word| codes.contains(word)), None);
}
