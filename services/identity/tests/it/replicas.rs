//! Limits are exact and sign-ins do not fail when two replicas handle requests at the same time.

use futures::future::join_all;
use hexcab_chassis::status::reason;
use hexcab_identity::sign_in::domain::limits::CodeLimits;
use hexcab_proto::identity::v1::{
    ChangePhoneRequest, SendCodeRequest, SignInRequest,
    contact_service_client::ContactServiceClient,
};
use hexcab_testkit::TEST_TIMEOUT;
use hexcab_types::OperatorId;
use sqlx::{Connection as _, PgConnection};
use tonic::Status;
use uuid::Uuid;

use crate::test_service::{
    Client, NO_LIMITS, PHONE, TestService, code_request, code_request_of, code_wrong, refusal,
    sign_in_request, wrong,
};

fn phone(person: usize) -> String {
    format!("+1415555{person:04}")
}

/// Sends all requests at once, to the replicas in turns.
async fn at_once<Request, Answer>(
    replicas: &[Client],
    requests: impl IntoIterator<Item = Request>,
    call: impl AsyncFn(Client, Request) -> Answer,
) -> Vec<Answer> {
    let calls = requests
        .into_iter()
        .zip(replicas.iter().cycle())
        .map(|(request, replica)| call(replica.clone(), request));
    join_all(calls).await
}

async fn send_code(mut client: Client, request: SendCodeRequest) -> Result<(), Status> {
    client.send_code(request).await.map(drop)
}

async fn sign_in(mut client: Client, request: SignInRequest) -> Result<(), Status> {
    client.sign_in(request).await.map(drop)
}

/// Opens a transaction with this SQL, which holds locks until the test commits.
async fn begin(service: &TestService, sql: &'static str) -> PgConnection {
    let mut connection = PgConnection::connect(&service.db.url()).await.unwrap();
    sqlx::query("BEGIN").execute(&mut connection).await.unwrap();
    sqlx::raw_sql(sql).execute(&mut connection).await.unwrap();
    connection
}

async fn commit(mut connection: PgConnection) {
    sqlx::query("COMMIT")
        .execute(&mut connection)
        .await
        .unwrap();
}

async fn until_waiting_for_locks(service: &TestService, transactions: i64) {
    let mut connection = PgConnection::connect(&service.db.url()).await.unwrap();
    let waiting = "SELECT count(*) >= $1 FROM pg_stat_activity \
                   WHERE datname = current_database() AND wait_event_type = 'Lock'";
    let poll = async {
        while !sqlx::query_scalar::<_, bool>(waiting)
            .bind(transactions)
            .fetch_one(&mut connection)
            .await
            .unwrap()
        {
            tokio::time::sleep(std::time::Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(TEST_TIMEOUT, poll).await.unwrap();
}

#[tokio::test]
async fn every_limit_is_exact_for_requests_at_the_same_time() {
    let one_phone: fn(usize) -> String = |_| PHONE.to_owned();
    for (limits, phone) in [
        (
            CodeLimits {
                per_number_per_hour: 7,
                ..NO_LIMITS
            },
            one_phone,
        ),
        (
            CodeLimits {
                per_address_per_hour: 7,
                ..NO_LIMITS
            },
            phone,
        ),
        (
            CodeLimits {
                per_prefix_per_hour: 7,
                ..NO_LIMITS
            },
            phone,
        ),
        (
            CodeLimits {
                per_day: 7,
                ..NO_LIMITS
            },
            phone,
        ),
    ] {
        let service = TestService::with_limits(limits.clone()).await;
        let (second, _running) = service.start_replica().await;
        let requests = (0..40).map(|person| code_request(&phone(person)));
        let answers = at_once(&[service.client.clone(), second], requests, send_code).await;
        let refusals: Vec<_> = answers
            .iter()
            .filter_map(|answer| answer.as_ref().err())
            .map(|status| reason(status).unwrap_or_default())
            .collect();
        assert_eq!(refusals, ["CODES_LIMITED"; 33], "{limits:?}");
        assert_eq!(service.sms.messages().len(), 7, "{limits:?}");
    }
}

#[tokio::test]
async fn many_people_sign_in_at_the_same_time() {
    let service = TestService::start().await;
    let (second, _running) = service.start_replica().await;
    let replicas = [service.client.clone(), second];
    let requests = (0..300).map(|person| code_request(&phone(person)));
    for answer in at_once(&replicas, requests, send_code).await {
        answer.unwrap();
    }
    let messages = service.sms.messages();
    let requests = messages.iter().map(|message| {
        sign_in_request(
            message.json()["data"]["phone"].as_str().unwrap(),
            &message.code(),
        )
    });
    assert_eq!(requests.len(), 300);
    for answer in at_once(&replicas, requests, sign_in).await {
        answer.unwrap();
    }
}

#[tokio::test]
async fn wrong_codes_at_two_replicas_all_count() {
    let mut service = TestService::start().await;
    let (second, _running) = service.start_replica().await;
    let replicas = [service.client.clone(), second];
    for (tries, is_valid) in [(4, true), (5, false), (40, false)] {
        let code = service.code(PHONE).await;
        let requests = (0..tries).map(|_| sign_in_request(PHONE, wrong(&code)));
        for answer in at_once(&replicas, requests, sign_in).await {
            assert_eq!(refusal(answer), code_wrong());
        }
        let answer = service.enter(sign_in_request(PHONE, &code)).await;
        assert_eq!(answer.is_ok(), is_valid, "{tries} wrong codes: {answer:?}");
    }
}

#[tokio::test]
async fn right_codes_of_one_phone_at_the_same_time_start_one_session() {
    let mut service = TestService::start().await;
    let (second, _running) = service.start_replica().await;
    let mut requests = Vec::new();
    for installation in ["phone", "tablet", "laptop"] {
        let request = code_request_of(installation, PHONE);
        service.send_code(request).await.unwrap();
        let code = service.sms.messages().last().unwrap().code();
        requests.extend((0..4).map(|_| SignInRequest {
            installation: installation.to_owned(),
            ..sign_in_request(PHONE, &code)
        }));
    }
    let answers = at_once(&[service.client.clone(), second], requests, sign_in).await;
    let (started, refused): (Vec<_>, Vec<_>) = answers.into_iter().partition(Result::is_ok);
    assert_eq!(started.len(), 1);
    for answer in refused {
        assert_eq!(refusal(answer), code_wrong());
    }
}

#[tokio::test]
async fn a_change_of_the_number_ends_the_session_of_a_sign_in_at_the_same_time() {
    let mut service = TestService::start().await;
    let account = service.sign_in(PHONE).await.account;
    let code = service.code(PHONE).await;
    // Stops the sign-in after it has found the account, and before it adds the session.
    let obstacle = begin(&service, "LOCK TABLE sessions IN SHARE MODE").await;
    let signs_in = sign_in(service.client.clone(), sign_in_request(PHONE, &code));
    let changes_number = async {
        until_waiting_for_locks(&service, 1).await;
        let request = ChangePhoneRequest {
            request_id: Uuid::new_v4().to_string(),
            account: account.clone(),
            phone: phone(1),
            operator: OperatorId::from(Uuid::new_v4()).name(),
            ..ChangePhoneRequest::default()
        };
        ContactServiceClient::new(service.channel.clone())
            .change_phone(request)
            .await
    };
    let (signed_in, changed, ()) = tokio::join!(signs_in, changes_number, async {
        until_waiting_for_locks(&service, 2).await;
        commit(obstacle).await;
    });
    signed_in.unwrap();
    changed.unwrap();
    assert_eq!(service.sessions(&account).await, []);
}
