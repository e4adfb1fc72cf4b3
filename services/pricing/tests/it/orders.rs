//! Quotes with stops, passengers and luggage, without a destination, with another one, and for a
//! customer.

use std::time::Duration;

use hexcab_proto::{
    common::v1::{AgreedRate, LatLng, PriceTerms},
    convert::to_timestamp,
    pricing::v1::{CreateQuoteRequest, GetDrivenPriceRequest, GetPriceAtRequest, Quote, Stop},
};

use crate::test_service::{DROPOFF, PICKUP, TestService, price, quote_request, refusal};

/// The Mission district, south of the way from the pickup to the destination.
const MISSION: LatLng = LatLng {
    lat_e7: 377_480_000,
    lon_e7: -1_224_180_000,
};
/// A place 30 km south of the service area.
const NEXT_TOWN: LatLng = LatLng {
    lat_e7: 374_400_000,
    lon_e7: -1_221_600_000,
};

/// The service's clock begins at 17:00. The home area and the zone `downtown` contain the pickup,
/// but not the destination.
fn rules() -> String {
    let fare = "tax = 1000\nprices_include_tax = true\nper_passenger_minor = 110\nper_luggage_minor = 55\n\
                tax_rates = [{ above_m = 20000, tax = 1900 }]";
    let city = include_str!("../../../../infra/cities/sf/city.toml")
        .replacen("tax = 325", fare, 1)
        .replacen("quote_ttl_s", "pickup_area = 'downtown'\nquote_ttl_s", 1);
    let rules = "[zones.downtown]\nlat = 37.7879\nlon = -122.4074\nradius_m = 1000\n\
                 [[tariffs]]\nname = 'Evening'\nhours = '18:00-24:00'\nsurcharge_minor = 700\n\
                 [[tariffs]]\nname = 'Downtown'\ndropoff = 'downtown'\nprice_minor = 900\n";
    format!("{city}\n{rules}")
}

async fn service() -> TestService {
    TestService::start_with_city(&rules()).await
}

fn stop(point: LatLng, wait_s: i32) -> Stop {
    Stop {
        point: Some(point),
        wait_s,
    }
}

/// Returns the quote after checking that the stored one is the same.
async fn quote_twice(service: &mut TestService, request: CreateQuoteRequest) -> Quote {
    let quote = service.quote(request.clone()).await.unwrap();
    assert_eq!(service.quote(request).await.unwrap(), quote);
    quote
}

fn open_order() -> CreateQuoteRequest {
    CreateQuoteRequest {
        dropoff: None,
        has_no_destination: true,
        ..quote_request()
    }
}

fn instead_of(former: &Quote, dropoff: LatLng, via: Option<LatLng>) -> CreateQuoteRequest {
    CreateQuoteRequest {
        rider: former.rider.clone(),
        replaces: former.name.clone(),
        pickup: None,
        dropoff: Some(dropoff),
        via,
        ..quote_request()
    }
}

#[tokio::test]
async fn a_street_hail_has_no_booking_fee() {
    let mut service = service().await;
    let booked = service.quote(quote_request()).await.unwrap();
    let hail = CreateQuoteRequest {
        is_street_hail: true,
        ..quote_request()
    };
    let hailed = quote_twice(&mut service, hail).await;
    assert_eq!(price(&hailed), price(&booked) - 295);
}

#[tokio::test]
async fn a_ride_can_begin_and_end_in_an_outlying_area() {
    let mut service = TestService::start().await;
    let airport = LatLng {
        lat_e7: 376_165_000,
        lon_e7: -1_223_860_000,
    };
    for (pickup, dropoff) in [(PICKUP, airport), (airport, DROPOFF)] {
        let request = CreateQuoteRequest {
            pickup: Some(pickup),
            dropoff: Some(dropoff),
            ..quote_request()
        };
        let distance_m = service.quote(request).await.unwrap().trip_distance_m;
        assert!((17_000..30_000).contains(&distance_m), "{distance_m}");
    }
}

#[tokio::test]
async fn stops_passengers_and_luggage_are_in_the_price_and_in_the_token() {
    let mut service = service().await;
    let direct = service.quote(quote_request()).await.unwrap();
    let through = |wait_s| CreateQuoteRequest {
        stops: vec![stop(MISSION, wait_s)],
        ..quote_request()
    };
    let passing = service.quote(through(0)).await.unwrap();
    assert!(passing.trip_distance_m > direct.trip_distance_m + 1_000);

    let request = CreateQuoteRequest {
        passenger_count: 3,
        luggage_count: 2,
        ..through(600)
    };
    let quote = quote_twice(&mut service, request.clone()).await;
    assert_eq!(quote.trip_duration_s, passing.trip_duration_s + 600);
    assert_eq!(price(&quote), price(&passing) + 10 * 45 + 2 * 110 + 2 * 55);
    assert_eq!(quote.stops, request.stops);
    let journey = service.claims(&quote).journey;
    assert_eq!((journey.passenger_count, journey.luggage_count), (3, 2));
    assert_eq!(journey.stops[0].wait_s, 600);

    let in_the_evening = GetPriceAtRequest {
        quote: quote.name.clone(),
        pickup_time: Some(to_timestamp(
            service.clock.now() + Duration::from_secs(7_200),
        )),
    };
    let later = service.client.get_price_at(in_the_evening).await.unwrap();
    assert_eq!(
        later.into_inner().price.unwrap().amount_minor,
        price(&quote) + 700
    );

    let other = CreateQuoteRequest {
        luggage_count: 1,
        ..request
    };
    assert_eq!(refusal(service.quote(other).await).0, "REQUEST_ID_REUSED");
}

#[tokio::test]
async fn an_open_order_costs_the_driven_way_by_the_tariffs_of_its_order() {
    let mut service = service().await;
    let quote = quote_twice(&mut service, open_order()).await;
    assert_eq!(
        (quote.dropoff, quote.trip_duration_s),
        (Some(PICKUP), 1_800)
    );
    // The minimum fare and the booking fee.
    assert_eq!(price(&quote), 1_145);
    let claims = service.claims(&quote);
    assert!(claims.journey.has_no_destination && claims.meter.unwrap().is_by_way);

    service.manual_clock.advance(Duration::from_secs(7_200));
    for (distance_m, expected, tax_bp) in [(10_000, 2_245, 1_000), (30_000, 4_145, 1_900)] {
        let request = GetDrivenPriceRequest {
            quote: quote.name.clone(),
            distance_m,
            duration_s: 1_200,
        };
        let driven = service
            .client
            .get_driven_price(request)
            .await
            .unwrap()
            .into_inner();
        let lines = driven
            .lines
            .iter()
            .map(|line| line.amount.as_ref().unwrap().amount_minor);
        assert_eq!(lines.sum::<i64>(), expected);
        assert_eq!(
            (driven.price.unwrap().amount_minor, driven.tax_bp),
            (expected, tax_bp)
        );
    }
}

#[tokio::test]
async fn another_destination_keeps_the_order_and_adds_the_way_so_far() {
    let mut service = service().await;
    let booked = CreateQuoteRequest {
        passenger_count: 2,
        pickup_time: Some(to_timestamp(service.clock.now() + Duration::from_secs(60))),
        ..open_order()
    };
    let open = service.quote(booked.clone()).await.unwrap();
    let as_ordered = CreateQuoteRequest {
        passenger_count: 2,
        pickup_time: booked.pickup_time,
        ..quote_request()
    };
    let direct = service.quote(as_ordered).await.unwrap();
    service.manual_clock.advance(Duration::from_secs(7_200));

    let set = quote_twice(&mut service, instead_of(&open, DROPOFF, None)).await;
    assert_eq!(price(&set), price(&direct));
    assert_eq!(
        (set.pickup, set.pickup_time),
        (open.pickup, open.pickup_time)
    );
    assert!(set.meter.is_none() && !set.has_no_destination);
    assert_eq!(service.claims(&set).replaces.unwrap().name(), open.name);

    let same = quote_twice(&mut service, instead_of(&set, DROPOFF, Some(MISSION))).await;
    assert_eq!(price(&same), price(&set));
    let next_door = LatLng {
        lat_e7: DROPOFF.lat_e7 + 5_000,
        ..DROPOFF
    };
    let request = instead_of(&set, next_door, Some(MISSION));
    let turned = quote_twice(&mut service, request.clone()).await;
    assert!(turned.trip_distance_m > set.trip_distance_m + 1_000);
    let moved_on = CreateQuoteRequest {
        via: Some(DROPOFF),
        ..request
    };
    assert_eq!(service.quote(moved_on).await.unwrap(), turned);
    let again = service
        .quote(instead_of(&turned, next_door, None))
        .await
        .unwrap();
    assert_eq!(price(&again), price(&turned));

    // The fixed price does not cover the way to the Mission district and back.
    for (via, is_fixed) in [(PICKUP, true), (MISSION, false)] {
        let home = service
            .quote(instead_of(&open, PICKUP, Some(via)))
            .await
            .unwrap();
        assert_eq!(price(&home) == 900 + 110, is_fixed, "{home:?}");
    }

    let pg = service.db.connect().await;
    let demand = sqlx::query_scalar::<_, i64>(
        "SELECT count(*) FROM demand JOIN quotes ON quote_id = subject_id WHERE replaces IS NOT NULL",
    );
    assert_eq!(demand.fetch_one(pg.pool()).await.unwrap(), 0);

    let of_another_rider = CreateQuoteRequest {
        rider: direct.rider,
        ..instead_of(&open, DROPOFF, None)
    };
    assert_eq!(
        refusal(service.quote(of_another_rider).await).0,
        "QUOTE_UNKNOWN"
    );
}

#[tokio::test]
async fn a_ride_can_leave_the_home_area_and_an_impossible_order_is_refused() {
    type Change = fn(&mut CreateQuoteRequest);
    // The profile's table of driving times ends with the service area. Estimates do not.
    let mut service = TestService::start_with_rules_only(&rules()).await;
    let out_of_town = CreateQuoteRequest {
        dropoff: Some(NEXT_TOWN),
        ..quote_request()
    };
    assert!(service.quote(out_of_town).await.unwrap().trip_distance_m > 30_000);
    let cases: [(Change, &str); 12] = [
        (
            |it| it.pickup = Some(DROPOFF),
            "OUT_OF_PICKUP_AREA: pickup is outside of the home area",
        ),
        (|it| it.pickup = Some(NEXT_TOWN), "OUT_OF_PICKUP_AREA"),
        (
            |it| it.stops = vec![stop(LatLng::default(), 0)],
            "OUT_OF_SERVICE_AREA: a stop is outside",
        ),
        (
            |it| it.passenger_count = 5,
            "TOO_MANY_PASSENGERS: product standard has 4 seats",
        ),
        (|it| it.passenger_count = 256, "TOO_MANY_PASSENGERS"),
        (|it| it.passenger_count = -1, "passenger_count"),
        (|it| it.luggage_count = 21, "luggage_count"),
        (
            |it| it.stops = vec![stop(MISSION, 0); 5],
            "must be at most 4",
        ),
        (|it| it.stops = vec![stop(MISSION, 3_601)], "stops.wait_s"),
        (|it| it.has_no_destination = true, "must be unset"),
        (
            |it| {
                *it = CreateQuoteRequest {
                    stops: vec![stop(MISSION, 0)],
                    ..open_order()
                }
            },
            "need a destination",
        ),
        (|it| it.via = Some(MISSION), "only with `replaces`"),
    ];
    for (change, expected) in cases {
        let mut request = quote_request();
        change(&mut request);
        let (reason, _, message) = refusal(service.quote(request).await);
        let said = format!("{reason}: {message}");
        assert!(said.contains(expected), "{expected}: {said}");
    }
}

#[tokio::test]
async fn every_price_of_a_customers_ride_follows_their_terms() {
    type Case = (fn(&mut CreateQuoteRequest), &'static str);
    fn terms(request: &mut CreateQuoteRequest) -> &mut PriceTerms {
        request.price_terms.as_mut().unwrap()
    }
    let mut service = service().await;
    let customer = "customers/00000000-0000-0000-0000-00000000c001";
    // Every ride costs 20.00 less 10 %, wherever it goes.
    let rate = AgreedRate {
        product: "standard".to_owned(),
        base_minor: 2_000,
        ..AgreedRate::default()
    };
    let request = || CreateQuoteRequest {
        customer: customer.to_owned(),
        price_terms: Some(PriceTerms {
            discount_bp: 1_000,
            rates: vec![rate.clone()],
        }),
        ..quote_request()
    };
    let quote = quote_twice(&mut service, request()).await;
    // Other riders pay a fixed price for a ride that ends downtown.
    let changed = quote_twice(&mut service, instead_of(&quote, PICKUP, Some(MISSION))).await;
    for quote in [&quote, &changed] {
        assert_eq!((price(quote), quote.customer.as_str()), (1_800, customer));
        let claims = service.claims(quote);
        assert_eq!(claims.customer.unwrap().name(), customer);
        assert_eq!(claims.tax_rate.unwrap().0, 1_000);
    }
    let driven = GetDrivenPriceRequest {
        quote: quote.name,
        distance_m: 9_000,
        duration_s: 900,
    };
    let driven = service.client.get_driven_price(driven).await.unwrap();
    assert_eq!(driven.into_inner().price.unwrap().amount_minor, 1_800);

    let cases: [Case; 4] = [
        (|it| it.customer.clear(), "price_terms:"),
        (
            |it| terms(it).discount_bp = 10_000,
            "price_terms.discount_bp:",
        ),
        (
            |it| terms(it).rates.extend_from_within(..),
            "price_terms.rates:",
        ),
        (
            |it| terms(it).rates[0].per_km_minor = -1,
            "price_terms.rates.per_km_minor:",
        ),
    ];
    for (alter, field) in cases {
        let mut invalid = request();
        alter(&mut invalid);
        let status = service.quote(invalid).await.unwrap_err();
        assert!(status.message().starts_with(field), "{status:?}");
    }
}
