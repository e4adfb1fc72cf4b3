//! Runs the identity service for a test, with a client, a manual clock, a database and a receiver
//! for codes.

use std::time::Duration;

use hexcab_bus::BusConfig;
use hexcab_chassis::{
    Clock, ManualClock, Secret, ServerConfig, Tasks,
    client::{Channel, ClientConfig, channel},
    token::{Verifier, generate_keys},
};
use hexcab_identity::{
    app, config::Config, database::DATABASE, sign_in::domain::limits::CodeLimits,
};
use hexcab_proto::identity::v1::{
    ChangePhoneRequest, EndSessionsRequest, EraseAccountRequest, ListSessionsRequest,
    RefreshSessionRequest, Role, SendCodeRequest, SendCodeResponse, Session, SignInRequest,
    SignInResponse, Tokens, contact_service_client::ContactServiceClient,
    identity_service_client::IdentityServiceClient, privacy_service_client::PrivacyServiceClient,
};
use hexcab_sender::config::{SenderConfig, SenderKind};
use hexcab_testkit::{TEST_TIMEOUT, TestDb};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    drivers::{OPERATOR, new_id},
    sms_receiver::SmsReceiver,
};

pub type Client = IdentityServiceClient<Channel>;

pub const PHONE: &str = "+14155550100";
/// The 24 bytes of this key are those of the example of Standard Webhooks.
pub const WEBHOOK_SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
/// Limits that no test reaches unless it lowers one.
pub const NO_LIMITS: CodeLimits = CodeLimits {
    per_number_per_hour: 1_000,
    per_number_per_day: 1_000,
    per_address_per_hour: 1_000,
    per_prefix_per_hour: 1_000,
    per_day: 1_000,
};

/// The running identity service. It stops at the end of the test.
pub struct TestService {
    pub client: Client,
    /// For clients of the other gRPC services of identity.
    pub channel: Channel,
    pub clock: Clock,
    pub manual_clock: ManualClock,
    pub verifier: Verifier,
    pub config: Config,
    pub db: TestDb,
    pub sms: SmsReceiver,
    tasks: Tasks,
    _receiver: Tasks,
}

impl TestService {
    pub async fn start() -> Self {
        Self::with_limits(NO_LIMITS).await
    }

    pub async fn with_limits(codes: CodeLimits) -> Self {
        crate::secrets::record_log();
        let db = TestDb::copy_of("identity", async |pg| DATABASE.migrate(&pg).await.unwrap()).await;
        let receiver = Tasks::new();
        let sms = SmsReceiver::start(&receiver).await;
        let (private, public) = generate_keys().unwrap();
        let config = Config {
            // Otherwise a slow machine would refuse concurrent calls as overload.
            server: ServerConfig {
                expected_ms: TEST_TIMEOUT.as_millis() as u64,
                ..ServerConfig::default()
            },
            postgres: db.config(),
            kafka: BusConfig::for_tests(hexcab_testkit::broker().brokers()),
            user_private_key: Secret::new(private),
            secret: Secret::new("s".repeat(32)),
            codes,
            sender: SenderConfig {
                kind: SenderKind::Webhook,
                url: sms.url(),
                secret: Secret::new(WEBHOOK_SECRET),
                timeout_ms: TEST_TIMEOUT.as_millis() as u64,
                ..SenderConfig::default()
            },
            ..Config::default()
        };
        // Access tokens are verified with the machine's time.
        let (clock, manual_clock) = Clock::manual(Clock::system().now());
        let (channel, tasks) = run(&config, &clock).await;
        Self {
            client: Client::new(channel.clone()),
            channel,
            clock,
            manual_clock,
            verifier: Verifier::from_pem(&public).unwrap(),
            config,
            db,
            sms,
            tasks,
            _receiver: receiver,
        }
    }

    /// Stops the service and starts it again on the same database.
    pub async fn restart(&mut self) {
        self.tasks.stop(TEST_TIMEOUT).await;
        (self.channel, self.tasks) = run(&self.config, &self.clock).await;
        self.client = Client::new(self.channel.clone());
    }

    /// Starts another replica on the same database. It runs as long as the tasks are kept.
    pub async fn start_replica(&self) -> (Client, Tasks) {
        let (channel, tasks) = run(&self.config, &self.clock).await;
        (Client::new(channel), tasks)
    }

    pub fn pass(&self, seconds: u64) {
        self.manual_clock.advance(Duration::from_secs(seconds));
    }

    pub async fn send_code(
        &mut self,
        request: SendCodeRequest,
    ) -> Result<SendCodeResponse, Status> {
        Ok(self.client.send_code(request).await?.into_inner())
    }

    pub async fn code(&mut self, phone: &str) -> String {
        self.send_code(code_request(phone)).await.unwrap();
        self.sms.messages().last().unwrap().code()
    }

    pub async fn enter(&mut self, request: SignInRequest) -> Result<SignInResponse, Status> {
        Ok(self.client.sign_in(request).await?.into_inner())
    }

    pub async fn sign_in(&mut self, phone: &str) -> SignInResponse {
        let code = self.code(phone).await;
        self.enter(sign_in_request(phone, &code)).await.unwrap()
    }

    pub async fn refresh(&mut self, refresh_token: &str) -> Result<Tokens, Status> {
        let request = RefreshSessionRequest {
            refresh_token: refresh_token.to_owned(),
        };
        let response = self.client.refresh_session(request).await?;
        Ok(response.into_inner().tokens.unwrap())
    }

    pub async fn sessions(&mut self, account: &str) -> Vec<Session> {
        let request = ListSessionsRequest {
            account: account.to_owned(),
        };
        let response = self.client.list_sessions(request).await.unwrap();
        response.into_inner().sessions
    }

    /// Erases an account as an operator.
    pub async fn erase(&self, account: &str) {
        let mut privacy = PrivacyServiceClient::new(self.channel.clone());
        privacy.erase_account(erase_request(account)).await.unwrap();
    }

    /// Changes the number of an account as an operator.
    pub async fn change_phone(&self, account: &str, phone: &str) {
        let request = ChangePhoneRequest {
            request_id: new_id(),
            account: account.to_owned(),
            phone: phone.to_owned(),
            operator: OPERATOR.to_owned(),
            ..ChangePhoneRequest::default()
        };
        let mut contacts = ContactServiceClient::new(self.channel.clone());
        contacts.change_phone(request).await.unwrap();
    }

    /// Ends one session of an account, or all if `session` is empty.
    pub async fn end(&mut self, account: &str, session: &str) {
        let request = EndSessionsRequest {
            account: account.to_owned(),
            session: session.to_owned(),
        };
        self.client.end_sessions(request).await.unwrap();
    }
}

async fn run(config: &Config, clock: &Clock) -> (Channel, Tasks) {
    let app = app::build(config.clone(), clock.clone()).await.unwrap();
    let endpoint = format!("http://{}", app.addr());
    let tasks = Tasks::new();
    tasks.spawn("identity", app.run(tasks.shutdown().cancelled_owned()));
    let config = ClientConfig::default().with_timeout(TEST_TIMEOUT);
    (channel(&endpoint, &config).unwrap(), tasks)
}

pub fn code_request(phone: &str) -> SendCodeRequest {
    SendCodeRequest {
        request_id: Uuid::new_v4().to_string(),
        phone: phone.to_owned(),
        role: Role::Rider.into(),
        address: "192.0.2.1".into(),
        installation: String::new(),
    }
}

/// A new request of an installation of an app for a rider's code.
pub fn code_request_of(installation: &str, phone: &str) -> SendCodeRequest {
    SendCodeRequest {
        installation: installation.to_owned(),
        ..code_request(phone)
    }
}

pub fn sign_in_request(phone: &str, code: &str) -> SignInRequest {
    SignInRequest {
        request_id: Uuid::new_v4().to_string(),
        phone: phone.to_owned(),
        role: Role::Rider.into(),
        code: code.to_owned(),
        device: "Pixel 9".into(),
        installation: String::new(),
    }
}

/// A new request of an operator to erase an account.
pub fn erase_request(account: &str) -> EraseAccountRequest {
    EraseAccountRequest {
        request_id: new_id(),
        account: account.to_owned(),
        operator: OPERATOR.to_owned(),
        ..EraseAccountRequest::default()
    }
}

/// Another code than this one.
pub fn wrong(code: &str) -> &'static str {
    if code == "000000" { "111111" } else { "000000" }
}

pub fn refusal<T: std::fmt::Debug>(answer: Result<T, Status>) -> (String, Code) {
    let status = answer.unwrap_err();
    let reason = hexcab_chassis::status::reason(&status).unwrap_or_default();
    (reason, status.code())
}

pub fn code_wrong() -> (String, Code) {
    ("CODE_WRONG".to_owned(), Code::Unauthenticated)
}

pub fn session_ended() -> (String, Code) {
    ("SESSION_ENDED".to_owned(), Code::Unauthenticated)
}

#[track_caller]
pub fn assert_refused<T: std::fmt::Debug>(answer: Result<T, Status>, reason: &str) {
    assert_eq!(refusal(answer).0, reason);
}
