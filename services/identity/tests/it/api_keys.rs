//! API keys are shown once, found by their secret, and work until somebody ends them.

use hexcab_chassis::client::Channel;
use hexcab_proto::{
    convert::timestamp,
    identity::v1::{
        ApiKey, CreateApiKeyRequest, EndApiKeyRequest, FindApiKeyRequest, ListApiKeysRequest,
        api_key_service_client::ApiKeyServiceClient,
    },
};
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    drivers::OPERATOR,
    test_service::{TestService, refusal},
};

type Client = ApiKeyServiceClient<Channel>;

fn new_key(title: &str) -> CreateApiKeyRequest {
    CreateApiKeyRequest {
        request_id: Uuid::new_v4().to_string(),
        created_by: OPERATOR.to_owned(),
        title: title.to_owned(),
        scopes: vec!["trips:read".into(), "payments:read".into()],
        ..CreateApiKeyRequest::default()
    }
}

async fn create(
    client: &mut Client,
    request: CreateApiKeyRequest,
) -> Result<(ApiKey, String), Status> {
    let created = client.create_api_key(request).await?.into_inner();
    Ok((created.key.unwrap(), created.secret))
}

async fn find(client: &mut Client, secret: &str) -> Result<ApiKey, Status> {
    let secret = secret.to_owned();
    let found = client.find_api_key(FindApiKeyRequest { secret }).await?;
    Ok(found.into_inner().key.unwrap())
}

async fn end(client: &mut Client, key: &str) -> Result<(), Status> {
    let request = EndApiKeyRequest {
        request_id: Uuid::new_v4().to_string(),
        key: key.to_owned(),
    };
    client.end_api_key(request).await.map(|_| ())
}

fn key_invalid() -> (String, Code) {
    ("KEY_INVALID".to_owned(), Code::Unauthenticated)
}

#[tokio::test]
async fn a_key_works_until_it_is_ended() {
    let service = TestService::start().await;
    let mut client = Client::new(service.channel.clone());
    let (key, secret) = create(&mut client, new_key("accounting")).await.unwrap();
    assert!(secret.starts_with("hexcab_key_") && secret.len() == 75);
    assert_eq!(key.scopes, ["payments:read", "trips:read"]);
    assert_eq!((&*key.created_by, key.last_use_time), (OPERATOR, None));
    assert_eq!(find(&mut client, &secret).await.unwrap(), key);
    let almost = &secret[..74];
    assert_eq!(refusal(find(&mut client, almost).await), key_invalid());
    for _ in 0..2 {
        end(&mut client, &key.name).await.unwrap();
        assert_eq!(refusal(find(&mut client, &secret).await), key_invalid());
    }
    let listed = client
        .list_api_keys(ListApiKeysRequest::default())
        .await
        .unwrap()
        .into_inner()
        .keys;
    assert_eq!(listed.len(), 1);
    assert!(listed[0].end_time.is_some());
    let unknown = format!("keys/{}", Uuid::new_v4());
    let answer = refusal(end(&mut client, &unknown).await);
    assert_eq!(answer, ("KEY_NOT_FOUND".to_owned(), Code::NotFound));
}

#[tokio::test]
async fn a_key_does_not_work_while_a_restore_has_paused_it() {
    let service = TestService::start().await;
    let mut client = Client::new(service.channel.clone());
    let (_, secret) = create(&mut client, new_key("accounting")).await.unwrap();
    service.pause("SELECT key_id FROM api_keys").await;
    assert_eq!(refusal(find(&mut client, &secret).await), key_invalid());
    service.resume().await;
    find(&mut client, &secret).await.unwrap();
}

#[tokio::test]
async fn the_last_use_is_stored_once_per_minute() {
    let service = TestService::start().await;
    let mut client = Client::new(service.channel.clone());
    let (_, secret) = create(&mut client, new_key("accounting")).await.unwrap();
    let start = service.clock.now();
    for (pause_s, stored_after_s) in [(0, 0), (59, 0), (1, 60), (30, 60), (40, 130)] {
        service.pass(pause_s);
        find(&mut client, &secret).await.unwrap();
        let listed = client.list_api_keys(ListApiKeysRequest::default()).await;
        let used = listed.unwrap().into_inner().keys[0].last_use_time;
        let used = timestamp(used, "last_use_time").unwrap();
        assert_eq!((used - start).num_seconds(), stored_after_s);
    }
}

#[tokio::test]
async fn a_repeated_request_replaces_the_secret_of_an_unused_key() {
    let service = TestService::start().await;
    let mut client = Client::new(service.channel.clone());
    let request = new_key("accounting");
    let (key, lost) = create(&mut client, request.clone()).await.unwrap();
    let (again, secret) = create(&mut client, request.clone()).await.unwrap();
    assert_eq!(key, again);
    assert_eq!(refusal(find(&mut client, &lost).await), key_invalid());
    find(&mut client, &secret).await.unwrap();
    let reused = ("REQUEST_ID_REUSED".to_owned(), Code::InvalidArgument);
    let used = create(&mut client, request).await;
    assert_eq!(refusal(used), reused);
    find(&mut client, &secret).await.unwrap();
}

#[tokio::test]
async fn an_invalid_key_is_not_created() {
    let service = TestService::start().await;
    let mut client = Client::new(service.channel.clone());
    let valid = new_key("accounting");
    for request in [
        new_key(" "),
        new_key(&"x".repeat(61)),
        CreateApiKeyRequest {
            scopes: vec![],
            ..valid.clone()
        },
        CreateApiKeyRequest {
            scopes: vec!["trips read".into()],
            ..valid.clone()
        },
        CreateApiKeyRequest {
            created_by: "somebody".into(),
            ..valid
        },
    ] {
        let answer = refusal(create(&mut client, request).await);
        assert_eq!(answer, ("FIELD_INVALID".to_owned(), Code::InvalidArgument));
    }
}
