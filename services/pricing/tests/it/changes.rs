//! The properties of a change, for every kind of order and every kind of change.

use std::time::Duration;

use hexcab_proto::{
    common::v1::{LatLng, Money, PriceTerms},
    convert::to_timestamp,
    pricing::v1::{CreateQuoteRequest, Quote, Stop},
};
use uuid::Uuid;

use crate::{
    scarcity::rush,
    test_service::{DROPOFF, PICKUP, TestService, quote_request},
};

const MISSION: LatLng = LatLng {
    lat_e7: 377_480_000,
    lon_e7: -1_224_180_000,
};
const AGREED_MINOR: i64 = 9_000;

type Change = fn(&mut CreateQuoteRequest);

const fn north(at: LatLng, metres: i32) -> LatLng {
    LatLng {
        lat_e7: at.lat_e7 + metres * 90,
        ..at
    }
}

/// None of these touches the time, or moves the pickup far.
const CHANGES: [(&str, Change); 6] = [
    ("another door", |it| it.pickup = Some(north(PICKUP, 100))),
    ("the next block", |it| it.pickup = Some(north(PICKUP, 400))),
    ("passengers", |it| it.passenger_count = 3),
    ("product", |it| it.product = "xl".to_owned()),
    ("destination", |it| {
        (it.dropoff, it.has_no_destination) = (Some(north(MISSION, 900)), false)
    }),
    ("another stop", |it| {
        (it.dropoff, it.has_no_destination) = (Some(DROPOFF), false);
        it.stops.push(Stop {
            point: Some(north(MISSION, 700)),
            wait_s: 0,
        });
    }),
];

fn orders(service: &TestService) -> Vec<CreateQuoteRequest> {
    let later = Some(to_timestamp(
        service.clock.now() + Duration::from_secs(3 * 86_400),
    ));
    let agreed_price = Some(Money {
        currency_code: "USD".to_owned(),
        amount_minor: AGREED_MINOR,
    });
    let mut all = Vec::new();
    for pickup_time in [None, later] {
        let order = || CreateQuoteRequest {
            pickup_time,
            ..quote_request()
        };
        all.extend([
            order(),
            CreateQuoteRequest {
                stops: vec![Stop {
                    point: Some(MISSION),
                    wait_s: 120,
                }],
                ..order()
            },
            CreateQuoteRequest {
                dropoff: None,
                has_no_destination: true,
                ..order()
            },
            CreateQuoteRequest {
                agreed_price: agreed_price.clone(),
                ..order()
            },
            CreateQuoteRequest {
                customer: format!("customers/{}", Uuid::new_v4()),
                price_terms: Some(PriceTerms {
                    discount_bp: 1_000,
                    ..PriceTerms::default()
                }),
                ..order()
            },
        ]);
    }
    all
}

/// A service with every kind of order. A surge has begun since they were quoted.
async fn ordered_before_a_surge() -> (TestService, Vec<(CreateQuoteRequest, Quote)>) {
    let mut service = TestService::start().await;
    let mut quoted = Vec::new();
    for order in orders(&service) {
        let quote = service.quote(order.clone()).await.unwrap();
        quoted.push((
            CreateQuoteRequest {
                agreed_price: None,
                ..order
            },
            quote,
        ));
    }
    rush(&mut service).await;
    (service, quoted)
}

async fn edit(
    service: &mut TestService,
    order: &CreateQuoteRequest,
    former: &Quote,
    change: Change,
) -> Quote {
    let mut request = CreateQuoteRequest {
        request_id: Uuid::new_v4().to_string(),
        earlier_quote: former.name.clone(),
        ..order.clone()
    };
    change(&mut request);
    let quote = service.quote(request.clone()).await.unwrap();
    assert_eq!(service.quote(request).await.unwrap(), quote);
    quote
}

async fn redirect(service: &mut TestService, former: &Quote, dropoff: LatLng) -> Quote {
    let request = CreateQuoteRequest {
        rider: former.rider.clone(),
        replaces: former.name.clone(),
        pickup: None,
        dropoff: Some(dropoff),
        ..quote_request()
    };
    service.quote(request).await.unwrap()
}

#[tokio::test]
async fn no_change_and_a_change_that_is_undone_keep_the_price() {
    let (mut service, quoted) = ordered_before_a_surge().await;
    for (order, first) in quoted {
        assert_eq!(
            edit(&mut service, &order, &first, |_| {}).await.price,
            first.price,
            "{order:?}"
        );
        let far: Change = |it| it.pickup = Some(north(PICKUP, -2_000));
        for (name, change) in CHANGES.into_iter().chain([("a far pickup", far)]) {
            let changed = edit(&mut service, &order, &first, change).await;
            let undone = edit(&mut service, &order, &changed, |_| {}).await;
            assert_eq!(
                (&undone.price, &undone.driver_pay),
                (&first.price, &first.driver_pay),
                "{name}: {order:?}"
            );
        }
    }
}

#[tokio::test]
async fn a_destination_costs_the_same_on_both_paths() {
    let (mut service, quoted) = ordered_before_a_surge().await;
    for (order, first) in quoted {
        let edited = edit(&mut service, &order, &first, CHANGES[4].1).await;
        let redirected = redirect(&mut service, &first, north(MISSION, 900)).await;
        assert_eq!(redirected.price, edited.price, "{order:?}");
        if !order.has_no_destination {
            for former in [&first, &edited, &redirected] {
                assert_eq!(
                    redirect(&mut service, former, DROPOFF).await.price,
                    first.price,
                    "{order:?}"
                );
            }
        }
    }
}

#[tokio::test]
async fn the_surge_stays_unless_the_time_changes_or_the_pickup_moves_far() {
    let (mut service, quoted) = ordered_before_a_surge().await;
    for (order, first) in &quoted {
        for (name, change) in CHANGES {
            assert_eq!(
                edit(&mut service, order, first, change).await.surge_bp,
                first.surge_bp,
                "{name}: {order:?}"
            );
        }
    }
    let (order, booked) = &quoted[5];
    let for_now = edit(&mut service, order, booked, |it| it.pickup_time = None).await;
    assert!(for_now.surge_bp > booked.surge_bp);
}

#[tokio::test]
async fn a_quote_says_whether_it_changes_an_agreed_price() {
    let (mut service, quoted) = ordered_before_a_surge().await;
    for (order, first) in quoted.iter().filter(|(_, quote)| quote.is_price_agreed) {
        for (name, change) in CHANGES {
            let changed = edit(&mut service, order, first, change).await;
            let claims = service.claims(&changed);
            let is_other_way = ["destination", "another stop"].contains(&name);
            assert_eq!(
                (
                    claims.changes_agreed_price,
                    claims.price.minor != AGREED_MINOR
                ),
                (is_other_way, is_other_way),
                "{name}"
            );
        }
    }
}
