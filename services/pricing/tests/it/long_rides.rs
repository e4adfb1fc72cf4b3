//! Rides beyond the town: estimates, their limit, and agreed prices.

use hexcab_proto::{
    common::v1::{LatLng, Money},
    pricing::v1::{CreateQuoteRequest, Stop},
};
use hexcab_road::graph::{EDGES_FILE, NODES_FILE};

use crate::test_service::{DROPOFF, PICKUP, TestService, quote_request, refusal};

/// A town with one street, whose rides lead up to 60 km beyond it.
async fn town() -> TestService {
    let rules = format!(
        "reach_km = 60\n{}",
        include_str!("../../../../infra/cities/sf/city.toml")
    );
    let [from, to] = [PICKUP, DROPOFF].map(|at| {
        format!(
            "{},{}",
            f64::from(at.lat_e7) / 1e7,
            f64::from(at.lon_e7) / 1e7
        )
    });
    let nodes = format!("node,lat,lon\n0,{from}\n1,{to}\n");
    let edges = "from,to,length_m,time_s\n0,1,3000,300\n1,0,3000,300\n";
    TestService::start_with_files(&rules, &[(NODES_FILE, &nodes), (EDGES_FILE, edges)]).await
}

fn north(km: i32) -> LatLng {
    LatLng {
        lat_e7: PICKUP.lat_e7 + km * 90_000,
        ..PICKUP
    }
}

fn ride(pickup: LatLng, dropoff: LatLng) -> CreateQuoteRequest {
    CreateQuoteRequest {
        pickup: Some(pickup),
        dropoff: Some(dropoff),
        ..quote_request()
    }
}

fn agreed(amount_minor: i64, currency: &str) -> CreateQuoteRequest {
    CreateQuoteRequest {
        agreed_price: Some(Money {
            amount_minor,
            currency_code: currency.to_owned(),
        }),
        stops: vec![Stop {
            point: Some(DROPOFF),
            wait_s: 600,
        }],
        ..ride(PICKUP, north(200))
    }
}

#[tokio::test]
async fn beyond_the_map_the_price_is_an_estimate_as_far_as_the_owner_allows() {
    let mut town = town().await;
    assert_eq!(town.quote(quote_request()).await.unwrap().meter, None);
    for request in [ride(PICKUP, north(50)), ride(north(50), PICKUP)] {
        let quote = town.quote(request).await.unwrap();
        assert!((55_000..65_000).contains(&quote.trip_distance_m));
        assert!(quote.meter.unwrap().is_by_way);
    }
    for request in [
        ride(PICKUP, north(90)),
        ride(north(90), PICKUP),
        ride(north(40), north(50)),
    ] {
        assert_eq!(refusal(town.quote(request).await).0, "OUT_OF_SERVICE_AREA");
    }
}

#[tokio::test]
async fn an_agreed_price_is_the_whole_price_while_the_places_stay() {
    let mut town = town().await;
    let request = agreed(19_999, "USD");
    let quote = town.quote(request.clone()).await.unwrap();
    assert_eq!((&quote.price, &quote.meter), (&request.agreed_price, &None));
    assert_eq!(town.quote(request.clone()).await.unwrap(), quote);

    for (dropoff, replaces, is_kept) in [
        (north(200), "", true),
        (north(50), "", false),
        (north(50), &*quote.name, false),
    ] {
        let changed = CreateQuoteRequest {
            request_id: quote_request().request_id,
            agreed_price: None,
            earlier_quote: quote.name.clone(),
            replaces: replaces.to_owned(),
            dropoff: Some(dropoff),
            passenger_count: 3,
            ..request.clone()
        };
        assert_eq!(
            town.quote(changed).await.unwrap().price == quote.price,
            is_kept
        );
    }
    for wrong in [
        agreed(0, "USD"),
        agreed(i64::MAX, "USD"),
        agreed(100, "EUR"),
    ] {
        assert!(
            town.quote(wrong)
                .await
                .unwrap_err()
                .message()
                .contains("agreed_price")
        );
    }
}
