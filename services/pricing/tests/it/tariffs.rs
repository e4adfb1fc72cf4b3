//! A quote costs what applies at its pickup time, and its token names that time.

use std::time::Duration;

use chrono::TimeDelta;
use hexcab_cities::RULES_HEALTH;
use hexcab_proto::{
    convert::to_timestamp,
    pricing::v1::{CreateQuoteRequest, GetPriceAtRequest, GetQuoteRequest, Quote},
};
use hexcab_testkit::eventually;
use hexcab_types::{MeterTerms, Money, QuoteId, Timestamp};
use tonic::Status;
use tonic_health::pb::{
    HealthCheckRequest, health_check_response::ServingStatus, health_client::HealthClient,
};
use uuid::Uuid;

use crate::test_service::{Client, TestService, price, quote_request, refusal};

/// The service's clock begins at midnight of 31 May 2008, UTC. That is 17:00 on 30 May in San
/// Francisco.
const RULES: &str = r#"
[[tariffs]]
name = "Night"
hours = "22:00-06:00"
surcharge = 2000

[zones.downtown]
lat = 37.7879
lon = -122.4074
radius_m = 1000
waiting_free_s = 600
"#;

/// A service whose city has these rules, and more for its first product.
async fn service(rules: &str, product: &str) -> TestService {
    let city = include_str!("../../../../infra/cities/sf/city.toml").replacen(
        "\n[[products]]\nid = \"xl\"",
        &format!("\n{product}\n[[products]]\nid = \"xl\""),
        1,
    );
    TestService::start_with_city(&format!("{city}\n{rules}")).await
}

fn labels(quote: &Quote) -> Vec<&str> {
    quote.lines.iter().map(|line| line.label.as_str()).collect()
}

fn at(time: Timestamp) -> CreateQuoteRequest {
    CreateQuoteRequest {
        pickup_time: Some(to_timestamp(time)),
        ..quote_request()
    }
}

#[tokio::test]
async fn a_booked_ride_costs_what_applies_at_its_pickup_time() {
    let changes = "[[products.changes]]\nfrom = 2008-06-02\ntax = 1000\n";
    let mut service = service(RULES, changes).await;
    let now = service.clock.now();
    let today = service.quote(quote_request()).await.unwrap();
    assert!(!labels(&today).contains(&"Night") && today.pickup_time.is_none());

    // 23:00 in San Francisco.
    let night = now + TimeDelta::hours(6);
    let request = at(night);
    let booked = service.quote(request.clone()).await.unwrap();
    assert!(labels(&booked).contains(&"Night"), "{:?}", booked.lines);
    let claims = service.claims(&booked);
    assert_eq!(
        (claims.pickup_at, claims.waiting_free_s),
        (Some(night), Some(600))
    );
    // The zone has its own free time, and the price per minute is that of the product.
    let waiting = claims.waiting.unwrap();
    assert_eq!((waiting.free_s, waiting.per_minute.minor), (600, 45));
    assert_eq!(claims.price.minor, price(&booked));
    assert_eq!(
        service.quote(request).await.unwrap(),
        booked,
        "the same request gets the same quote"
    );

    // The new tax rate applies from 2 June, and the receipt needs it.
    let later = service.quote(at(now + TimeDelta::days(3))).await.unwrap();
    for (quote, tax_bp) in [(today, 325), (later, 1_000)] {
        let known = service
            .client
            .get_quote(GetQuoteRequest { name: quote.name })
            .await;
        assert_eq!(known.unwrap().into_inner().quote.unwrap().tax_bp, tax_bp);
    }

    // Only the ride that begins now is demand.
    let pg = service.db.connect().await;
    let demand: i64 = sqlx::query_scalar("SELECT count(*) FROM demand")
        .fetch_one(pg.pool())
        .await
        .unwrap();
    assert_eq!(demand, 1);
}

#[tokio::test]
async fn a_quote_without_a_pickup_time_can_be_compared_with_the_price_of_another_time() {
    let mut service = service(RULES, "").await;
    let now = service.clock.now();
    let today = service.quote(quote_request()).await.unwrap();
    let price_at = async |client: &mut Client, quote: &str, time| {
        let request = GetPriceAtRequest {
            quote: quote.to_owned(),
            pickup_time: Some(to_timestamp(time)),
        };
        let answer = client.get_price_at(request).await?;
        Ok::<_, Status>(answer.into_inner().price.unwrap().amount_minor)
    };
    let client = &mut service.client;
    let same = price_at(client, &today.name, now + TimeDelta::days(1)).await;
    assert_eq!(
        same.unwrap(),
        price(&today),
        "the same tariff, in other traffic"
    );
    let night = price_at(client, &today.name, now + TimeDelta::hours(6)).await;
    assert!(night.unwrap() > price(&today));
    for (quote, time, reason) in [
        (today.name, now - TimeDelta::days(1), "PICKUP_TIME_PASSED"),
        (QuoteId::from(Uuid::new_v4()).name(), now, "QUOTE_UNKNOWN"),
    ] {
        assert_eq!(refusal(price_at(client, &quote, time).await).0, reason);
    }
}

#[tokio::test]
async fn a_ride_can_be_priced_only_for_times_at_which_it_can_be_booked() {
    let mut service = service("", "").await;
    service.manual_clock.advance(Duration::from_secs(60));
    let now = service.clock.now();
    for (time, reason) in [
        (now - TimeDelta::seconds(1), "PICKUP_TIME_PASSED"),
        (now + TimeDelta::days(367), "SCHEDULE_TOO_FAR"),
    ] {
        assert_eq!(refusal(service.quote(at(time)).await).0, reason);
    }
}

#[tokio::test]
async fn a_taximeter_makes_the_price_an_estimate() {
    let mut service = service("", "[products.meter]\nreserve = 5000\n").await;
    let request = quote_request();
    let quote = service.quote(request.clone()).await.unwrap();
    let claims = service.claims(&quote);
    let MeterTerms {
        hold,
        limit,
        tax,
        is_by_way,
    } = claims.meter.unwrap();
    assert!(!is_by_way);
    let estimate = claims.price;
    assert_eq!(hold, estimate.plus(estimate.per(1, 2).unwrap()).unwrap());
    assert_eq!(
        (limit, tax.0),
        (Money::new(2 * estimate.minor, estimate.currency), 325)
    );
    let meter = quote.meter.clone().unwrap();
    assert_eq!(
        (meter.hold, meter.limit),
        (Some(hold.into()), Some(limit.into()))
    );
    assert_eq!(service.quote(request).await.unwrap(), quote);
}

#[tokio::test]
async fn a_saved_change_counts_for_new_quotes_only() {
    let mut service = service("", "").await;
    let request = quote_request();
    let quoted = service.quote(request.clone()).await.unwrap();
    let file = service.city.as_ref().unwrap().path().join("city.toml");
    let rules = std::fs::read_to_string(&file).unwrap();
    let dearer = rules.replacen("base_minor = 220", "base_minor = 1220", 1);
    std::fs::write(&file, &dearer).unwrap();
    let client = service.client.clone();
    let new_quote = async || {
        let answer = client.clone().create_quote(quote_request()).await;
        answer.unwrap().into_inner().quote.unwrap()
    };
    let next = eventually(async || {
        let quote = new_quote().await;
        (price(&quote) != price(&quoted)).then_some(quote)
    })
    .await;
    assert!(price(&next) >= price(&quoted) + 1_000, "{:?}", next.lines);
    assert_eq!([quoted.fare_version, next.fare_version], [1, 2]);
    assert_eq!(service.quote(request).await.unwrap(), quoted);

    // The health service shows the refused file, and prices stay as they are.
    std::fs::write(&file, dearer.replacen("base_minor", "base", 1)).unwrap();
    let health = HealthClient::new(service.channel.clone());
    let request = HealthCheckRequest {
        service: RULES_HEALTH.to_owned(),
    };
    eventually(async || {
        let answer = health.clone().check(request.clone()).await.unwrap();
        (answer.into_inner().status() == ServingStatus::NotServing).then_some(())
    })
    .await;
    assert_eq!(price(&new_quote().await), price(&next));
}

#[tokio::test]
async fn a_real_installation_sells_a_product_once_its_company_and_fare_are_entered() {
    let mut service = service("", "").await;
    service.config.trial = false;
    service.restart().await;
    let (reason, _, message) = refusal(service.quote(quote_request()).await);
    assert_eq!(reason, "SETUP_INCOMPLETE");
    for place in ["under City, Company", "under Tariffs"] {
        assert!(message.contains(place), "{message}");
    }

    let file = service.city.as_ref().unwrap().path().join("city.toml");
    let rules =
        std::fs::read_to_string(&file)
            .unwrap()
            .replacen("base_minor = 220", "base_minor = 300", 1);
    let company = "[company]\nname = 'Cabs'\naddress = ['1 Road, Town']";
    std::fs::write(&file, format!("{rules}\n{company}")).unwrap();
    let client = service.client.clone();
    eventually(async || client.clone().create_quote(quote_request()).await.ok()).await;
    let xl = CreateQuoteRequest {
        product: "xl".to_owned(),
        ..quote_request()
    };
    let (_, _, message) = refusal(service.quote(xl).await);
    assert!(
        message.contains("the fare of xl is the example"),
        "{message}"
    );
}
