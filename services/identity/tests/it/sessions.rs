//! Sessions survive lost answers and crashes, and end when a copy of an old refresh token is used.

use hexcab_identity::{
    database::Database,
    domain::hash_key::HashKey,
    sign_in::{domain::session::RefreshToken, store::SignInStore},
};
use hexcab_proto::identity::v1::SignInResponse;

use crate::test_service::{PHONE, TestService, refusal, session_ended};

const DAY_S: u64 = 24 * 3_600;

fn refresh_token(signed_in: &SignInResponse) -> String {
    signed_in.tokens.as_ref().unwrap().refresh_token.clone()
}

#[tokio::test]
async fn a_refresh_gives_new_tokens_of_the_same_user() {
    let mut service = TestService::start().await;
    let signed_in = service.sign_in(PHONE).await;
    let tokens = service.refresh(&refresh_token(&signed_in)).await.unwrap();
    let claims = service.verifier.verify_user(&tokens.access_token).unwrap();
    assert_eq!(claims.sub, signed_in.account);
    assert_ne!(tokens.refresh_token, refresh_token(&signed_in));
}

#[tokio::test]
async fn two_refreshes_at_once_get_the_same_token() {
    let mut service = TestService::start().await;
    let mut token = refresh_token(&service.sign_in(PHONE).await);
    for _ in 0..10 {
        let mut other = service.client.clone();
        let request = hexcab_proto::identity::v1::RefreshSessionRequest {
            refresh_token: token.clone(),
        };
        let (one, two) = tokio::join!(service.refresh(&token), other.refresh_session(request));
        let two = two.unwrap().into_inner().tokens.unwrap();
        token = one.unwrap().refresh_token;
        assert_eq!(token, two.refresh_token);
    }
}

#[tokio::test]
async fn a_client_that_lost_the_answer_gets_the_same_token_again_even_days_later() {
    let mut service = TestService::start().await;
    let first = refresh_token(&service.sign_in(PHONE).await);
    let lost = service.refresh(&first).await.unwrap();
    service.pass(30 * DAY_S);
    let repeated = service.refresh(&first).await.unwrap();
    assert_eq!(repeated.refresh_token, lost.refresh_token);
    service.refresh(&repeated.refresh_token).await.unwrap();
}

#[tokio::test]
async fn a_replaced_token_ends_the_session_a_minute_after_its_successor_was_used() {
    let mut service = TestService::start().await;
    let first = service.sign_in(PHONE).await;
    let other = service.sign_in(PHONE).await;
    let first = refresh_token(&first);
    let second = service.refresh(&first).await.unwrap().refresh_token;
    let third = service.refresh(&second).await.unwrap().refresh_token;
    service.pass(60);
    let repeated = service.refresh(&first).await.unwrap().refresh_token;
    assert_eq!(repeated, second);
    assert_eq!(
        service.refresh(&second).await.unwrap().refresh_token,
        third,
        "the repeated token is as good as the first time"
    );
    service.pass(1);
    for ended in [&first, &second, &third] {
        assert_eq!(refusal(service.refresh(ended).await), session_ended());
    }
    service.refresh(&refresh_token(&other)).await.unwrap();
}

#[tokio::test]
async fn a_token_that_was_replaced_twice_ends_the_session() {
    let mut service = TestService::start().await;
    let first = refresh_token(&service.sign_in(PHONE).await);
    let mut newest = first.clone();
    for _ in 0..3 {
        newest = service.refresh(&newest).await.unwrap().refresh_token;
    }
    assert_eq!(refusal(service.refresh(&first).await), session_ended());
    assert_eq!(refusal(service.refresh(&newest).await), session_ended());
}

#[tokio::test]
async fn a_process_that_dies_between_commit_and_answer_costs_no_session() {
    let mut service = TestService::start().await;
    let first = refresh_token(&service.sign_in(PHONE).await);
    let key = HashKey::new(service.config.secret.expose()).unwrap();
    let token = RefreshToken::decode(&first, &key).unwrap();
    // What the process had committed when it died.
    let pg = service.db.connect().await;
    let store = SignInStore::new(Database::new(pg));
    let committed = store.replace_newest(token, service.clock.now()).await;
    assert_eq!(committed.unwrap().unwrap().generation, token.generation + 1);
    service.restart().await;

    let second = service.refresh(&first).await.unwrap().refresh_token;
    let third = service.refresh(&second).await.unwrap().refresh_token;
    service.refresh(&third).await.unwrap();
}

#[tokio::test]
async fn a_token_that_is_newer_than_a_restored_database_stays_valid() {
    let mut service = TestService::start().await;
    let signed_in = service.sign_in(PHONE).await;
    let first = refresh_token(&signed_in);
    let key = HashKey::new(service.config.secret.expose()).unwrap();
    let token = RefreshToken {
        generation: 7,
        ..RefreshToken::decode(&first, &key).unwrap()
    };
    let next = service.refresh(&token.encode(&key)).await.unwrap();
    let next = RefreshToken::decode(&next.refresh_token, &key).unwrap();
    assert_eq!(next.generation, 8);
}

#[tokio::test]
async fn a_session_ends_after_60_days_without_a_refresh() {
    let mut service = TestService::start().await;
    let used = service.sign_in(PHONE).await;
    let unused = service.sign_in(PHONE).await;
    service.pass(59 * DAY_S);
    let token = service.refresh(&refresh_token(&used)).await.unwrap();
    service.pass(DAY_S);
    let late = service.refresh(&refresh_token(&unused)).await;
    assert_eq!(refusal(late), session_ended());
    let open = service.sessions(&used.account).await;
    assert_eq!(open.len(), 1);
    assert_eq!(open[0].name, used.session);
    service.refresh(&token.refresh_token).await.unwrap();
}

#[tokio::test]
async fn signing_out_ends_one_session_or_all_of_them() {
    let mut service = TestService::start().await;
    let mut signed_in = Vec::new();
    for _ in 0..3 {
        service.pass(1);
        signed_in.push(service.sign_in(PHONE).await);
    }
    let stranger = service.sign_in("+14155550101").await;
    let account = signed_in[0].account.clone();
    let open = service.sessions(&account).await;
    let names: Vec<&str> = open.iter().map(|session| session.name.as_str()).collect();
    let newest_first: Vec<&str> = signed_in.iter().rev().map(|one| &*one.session).collect();
    assert_eq!(names, newest_first);
    assert_eq!(open[0].device, "Pixel 9");

    service.end(&stranger.account, &signed_in[0].session).await;
    assert_eq!(
        service.sessions(&account).await.len(),
        3,
        "a user cannot end the session of another one"
    );
    service.end(&account, &signed_in[0].session).await;
    service.end(&account, &signed_in[0].session).await;
    let ended = service.refresh(&refresh_token(&signed_in[0])).await;
    assert_eq!(refusal(ended), session_ended());
    let second = service
        .refresh(&refresh_token(&signed_in[1]))
        .await
        .unwrap()
        .refresh_token;

    service.end(&account, "").await;
    assert_eq!(service.sessions(&account).await.len(), 0);
    for token in [second, refresh_token(&signed_in[2])] {
        assert_eq!(refusal(service.refresh(&token).await), session_ended());
    }
    service.refresh(&refresh_token(&stranger)).await.unwrap();
}

#[tokio::test]
async fn a_forged_refresh_token_has_no_session_and_ends_none() {
    let mut service = TestService::start().await;
    let token = refresh_token(&service.sign_in(PHONE).await);
    let other_key = HashKey::new(&"x".repeat(32)).unwrap();
    let key = HashKey::new(service.config.secret.expose()).unwrap();
    let claims = RefreshToken::decode(&token, &key).unwrap();
    let older = RefreshToken {
        generation: -9,
        ..claims
    };
    for forged in [
        claims.encode(&other_key),
        older.encode(&other_key),
        "x".into(),
    ] {
        assert_eq!(refusal(service.refresh(&forged).await), session_ended());
    }
    service.refresh(&token).await.unwrap();
}

#[tokio::test]
async fn signing_out_is_published_once() {
    use hexcab_proto::identity::v1::{IdentityEvent, SessionsEnded, identity_event::Event};
    use prost::Message as _;

    let mut service = TestService::start().await;
    let account = service.sign_in(PHONE).await.account;
    service.sign_in(PHONE).await;
    let lost = service.sessions(&account).await.remove(0).name;
    service.end(&account, &lost).await;
    service.end(&account, &lost).await;

    let payloads: Vec<Vec<u8>> =
        sqlx::query_scalar("SELECT payload FROM outbox WHERE kind LIKE '%SessionsEnded'")
            .fetch_all(service.db.connect().await.pool())
            .await
            .unwrap();
    let events: Vec<_> = payloads
        .iter()
        .map(|payload| IdentityEvent::decode(&payload[..]).unwrap().event)
        .collect();
    let ended = SessionsEnded {
        sessions: vec![lost],
        all: false,
    };
    assert_eq!(events, [Some(Event::SessionsEnded(ended))]);
}
