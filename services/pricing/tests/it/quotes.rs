//! Quotes are signed, stored, returned again for the same request, and expire.

use std::time::Duration;

use hexcab_bus::topic;
use hexcab_chassis::token::keys::PublicKey;
use hexcab_cities::City;
use hexcab_proto::{
    convert::timestamp,
    identity::v1::{AccountErased, IdentityEvent, identity_event},
    pricing::v1::{
        CreateQuoteRequest, GetQuoteKeyRequest, GetQuoteRequest, ListQuotesRequest, Quote,
    },
};
use hexcab_testkit::eventually;
use hexcab_types::{QUOTE_TOKEN_TYPE, QuoteClaims};
use prost::Message as _;

use crate::test_service::{Client, DROPOFF, TestService, price, quote_request, refusal};

#[tokio::test]
async fn a_city_without_recorded_rides_and_streets_has_prices() {
    let rules = City::built_in("sf").unwrap().to_toml().unwrap();
    let mut service = TestService::start_with_rules_only(&rules).await;
    let quote = service.quote(quote_request()).await.unwrap();
    // The straight line from the pickup to the dropoff is 5.9 km long.
    assert!(
        (5_900..10_000).contains(&quote.trip_distance_m),
        "{quote:?}"
    );
    assert!(quote.trip_duration_s > 600 && quote.price.unwrap().amount_minor > 0);
    assert_eq!(quote.surge_bp, 10_000);
}

#[tokio::test]
async fn the_published_key_verifies_a_token() {
    let mut service = TestService::start().await;
    let quote = service.quote(quote_request()).await.unwrap();
    let published = service.client.get_quote_key(GetQuoteKeyRequest {}).await;
    let key = PublicKey::from_bytes(&published.unwrap().into_inner().public_key).unwrap();
    let claims: QuoteClaims = key
        .verifier()
        .verify(QUOTE_TOKEN_TYPE, &quote.token)
        .unwrap();
    assert_eq!(claims.quote.name(), quote.name);
}

#[tokio::test]
async fn the_signed_token_matches_the_quote() {
    let mut service = TestService::start().await;
    let request = CreateQuoteRequest {
        needs: vec!["wheelchair".into(), "pets".into()],
        ..quote_request()
    };
    let quote = service.quote(request.clone()).await.unwrap();
    let claims = service.claims(&quote);
    assert_eq!(
        (claims.quote.name(), claims.rider.name()),
        (quote.name.clone(), request.rider.clone())
    );
    assert_eq!(
        (claims.city.as_str(), claims.product.as_str()),
        ("sf", "standard")
    );
    assert_eq!(
        (Some(claims.pickup.into()), Some(claims.dropoff.into())),
        (quote.pickup, quote.dropoff)
    );
    assert_eq!(claims.needs.names(), ["pets", "wheelchair"]);
    assert_eq!(quote.needs, claims.needs.names());
    assert_eq!(Some(claims.price.into()), quote.price);
    assert_eq!(
        (Some(claims.driver_pay.into()), Some(claims.tax.into())),
        (quote.driver_pay.clone(), quote.tax.clone())
    );
    assert_eq!(claims.cancellation_fee.minor, 500);
    assert_eq!(
        (claims.duration_s, claims.distance_m),
        (quote.trip_duration_s, quote.trip_distance_m)
    );
    assert!(
        (4_000..12_000).contains(&quote.trip_distance_m),
        "{}",
        quote.trip_distance_m
    );
    assert!(
        (400..2_400).contains(&quote.trip_duration_s),
        "{}",
        quote.trip_duration_s
    );
    let lines: i64 = quote
        .lines
        .iter()
        .map(|line| line.amount.as_ref().unwrap().amount_minor)
        .sum();
    assert_eq!(lines, claims.price.minor, "{:?}", quote.lines);
    assert_eq!(
        (
            quote.surge_bp,
            quote.surge_snapshot.as_str(),
            quote.fare_version
        ),
        (10_000, "", 1)
    );
}

#[tokio::test]
async fn a_quote_expires_after_120_seconds_of_the_citys_clock() {
    let mut service = TestService::start().await;
    service.manual_clock.advance(Duration::from_secs(1_000));
    let quote = service.quote(quote_request()).await.unwrap();
    let claims = service.claims(&quote);
    assert_eq!(
        claims.expires_at,
        service.clock.now() + chrono::TimeDelta::seconds(120)
    );
    assert_eq!(
        timestamp(quote.expire_time, "expire_time").unwrap(),
        claims.expires_at
    );
    assert_eq!(
        timestamp(quote.create_time, "create_time").unwrap(),
        service.clock.now()
    );
}

#[tokio::test]
async fn the_same_request_gets_the_same_quote_for_ever() {
    let mut service = TestService::start().await;
    let request = quote_request();
    let first = service.quote(request.clone()).await.unwrap();
    service.manual_clock.advance(Duration::from_secs(3_600));
    assert_eq!(
        service.quote(request.clone()).await.unwrap(),
        first,
        "one hour later"
    );
    service.restart().await;
    assert_eq!(
        service.quote(request).await.unwrap(),
        first,
        "after a restart, with the same token"
    );
    let request = GetQuoteRequest {
        name: first.name.clone(),
    };
    let known = service
        .client
        .get_quote(request)
        .await
        .unwrap()
        .into_inner()
        .quote
        .unwrap();
    let tax = City::built_in("sf").unwrap().products[0].fare.tax;
    let expected = Quote {
        tax_bp: tax.0.cast_signed(),
        ..first
    };
    assert_eq!(known, expected, "with the tax rate");
}

async fn quotes_of(mut client: Client, rider: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut page_token = String::new();
    loop {
        let request = ListQuotesRequest {
            rider: rider.to_owned(),
            page_size: 2,
            page_token,
        };
        let page = client.list_quotes(request).await.unwrap().into_inner();
        assert!(page.quotes.iter().all(|quote| quote.token.is_empty()));
        found.extend(page.quotes.into_iter().map(|quote| quote.name));
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return found;
        }
    }
}

#[tokio::test]
async fn the_quotes_of_a_rider_are_listed_until_their_account_is_erased() {
    let mut service = TestService::start().await;
    let rider = quote_request().rider;
    let other = quote_request().rider;
    let mut names = Vec::new();
    for rider in [&rider, &other, &rider, &rider] {
        let request = CreateQuoteRequest {
            rider: rider.clone(),
            ..quote_request()
        };
        service.manual_clock.advance(Duration::from_secs(1));
        names.insert(0, service.quote(request).await.unwrap().name);
    }
    let others = names.remove(2);
    let list = async |rider: &str| quotes_of(service.client.clone(), rider).await;
    assert_eq!(list(&rider).await, names);

    let erased = IdentityEvent {
        account: rider.clone(),
        occur_time: None,
        event: Some(identity_event::Event::AccountErased(AccountErased {})),
    };
    let kind = "hexcab.identity.v1.AccountErased";
    service
        .publish(topic::IDENTITY, kind, erased.encode_to_vec())
        .await;
    eventually(async || list(&rider).await.is_empty().then_some(())).await;
    assert_eq!(list(&other).await, [others]);
}

#[tokio::test]
async fn a_request_id_cannot_be_used_for_a_different_request() {
    let mut service = TestService::start().await;
    let request = quote_request();
    service.quote(request.clone()).await.unwrap();
    for other in [
        CreateQuoteRequest {
            rider: quote_request().rider,
            ..request.clone()
        },
        CreateQuoteRequest {
            product: "xl".into(),
            ..request.clone()
        },
        CreateQuoteRequest {
            pickup: Some(DROPOFF),
            ..request.clone()
        },
    ] {
        let (reason, code, _) = refusal(service.quote(other).await);
        assert_eq!(
            (reason.as_str(), code),
            ("REQUEST_ID_REUSED", tonic::Code::InvalidArgument)
        );
    }
}

#[tokio::test]
async fn one_request_sent_many_times_at_once_makes_one_quote() {
    let mut service = TestService::start().await;
    for _ in 0..10 {
        let request = quote_request();
        let calls = (0..8).map(|_| {
            let mut client = service.client.clone();
            let request = request.clone();
            async move { client.create_quote(request).await }
        });
        let quotes = futures::future::try_join_all(calls).await.unwrap();
        let names: std::collections::BTreeSet<String> = quotes
            .into_iter()
            .map(|answer| answer.into_inner().quote.unwrap().name)
            .collect();
        assert_eq!(names.len(), 1);
    }
    let pg = service.db.connect().await;
    let (quotes, demand): (i64, i64) =
        sqlx::query_as("SELECT (SELECT count(*) FROM quotes), (SELECT count(*) FROM demand)")
            .fetch_one(pg.pool())
            .await
            .unwrap();
    assert_eq!((quotes, demand), (10, 10));
    service.surge().await;
}

#[tokio::test]
async fn many_riders_get_quotes_at_the_same_time() {
    let service = TestService::start().await;
    for _ in 0..4 {
        let calls = (0..32).map(|_| {
            let mut client = service.client.clone();
            async move { client.create_quote(quote_request()).await }
        });
        futures::future::try_join_all(calls).await.unwrap();
    }
}

#[tokio::test]
async fn a_larger_vehicle_costs_more() {
    let mut service = TestService::start().await;

    let standard = price(&service.quote(quote_request()).await.unwrap());
    let request = CreateQuoteRequest {
        product: "xl".into(),
        ..quote_request()
    };
    let xl = price(&service.quote(request).await.unwrap());
    assert!(xl > standard, "{xl} {standard}");
}

/// The ids of new quotes are on one index page. A predicate lock on it would conflict with every
/// quote that is stored at the same time.
#[tokio::test]
async fn storing_a_quote_does_not_lock_the_page_of_new_quotes() {
    let mut service = TestService::start().await;
    service.quote(quote_request()).await.unwrap();
    let pg = service.db.connect().await;
    // While this transaction is open, Postgres keeps the predicate locks of committed transactions.
    let mut meanwhile = pg.session().await.unwrap();
    sqlx::raw_sql("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM fare_policies")
        .execute(&mut meanwhile)
        .await
        .unwrap();
    service.quote(quote_request()).await.unwrap();
    let locks: i64 = sqlx::query_scalar(
        "SELECT count(*) FROM pg_locks WHERE mode = 'SIReadLock' AND relation = 'quotes_pkey'::regclass \
         AND database = (SELECT oid FROM pg_database WHERE datname = current_database())",
    )
    .fetch_one(pg.pool())
    .await
    .unwrap();
    assert_eq!(locks, 0);
}
