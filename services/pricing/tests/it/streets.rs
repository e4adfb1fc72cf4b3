//! Routes and prices follow the streets, their learned times and their closures. A ride from a place
//! without a street begins at the nearest one.

use std::time::Duration;

use hexcab_cities::{
    City,
    closures::{CLOSURES_FILE, Closure, Closures},
};
use hexcab_proto::{
    common::v1::LatLng,
    convert::{point, to_timestamp},
    pricing::v1::{CreateQuoteRequest, GetRouteRequest, GetRouteResponse},
};
use hexcab_road::{
    graph::{EDGES_FILE, NODES_FILE},
    learned::LEARNED_FILE,
};
use hexcab_testkit::eventually;
use hexcab_types::Timestamp;
use uuid::Uuid;

use crate::test_service::{DROPOFF, PICKUP, TestService, quote_request};

fn route_request(start: LatLng, end: LatLng) -> GetRouteRequest {
    GetRouteRequest {
        city: "sf".to_owned(),
        start: Some(start),
        end: Some(end),
        ..GetRouteRequest::default()
    }
}

/// The line is empty until the streets are read.
async fn find_route(service: &TestService, request: GetRouteRequest) -> GetRouteResponse {
    eventually(|| async {
        let found = service.client.clone().get_route(request.clone()).await;
        Some(found.unwrap().into_inner()).filter(|route| !route.line.is_empty())
    })
    .await
}

async fn route(service: &TestService, start: LatLng, end: LatLng) -> Vec<LatLng> {
    find_route(service, route_request(start, end)).await.line
}

#[tokio::test]
async fn a_route_has_turns_only_on_request_and_on_the_map() {
    let service = TestService::start().await;
    let with_turns = |end| GetRouteRequest {
        with_turns: true,
        ..route_request(PICKUP, end)
    };
    let plain = find_route(&service, route_request(PICKUP, DROPOFF)).await;
    assert_eq!(plain.turns, []);
    let guided = find_route(&service, with_turns(DROPOFF)).await;
    assert_eq!(guided.line, plain.line);
    let [first, between @ .., last] = &guided.turns[..] else {
        panic!("{guided:?}");
    };
    assert_eq!([&first.kind, &last.kind], ["depart", "arrive"]);
    assert_eq!(last.line_index as usize, guided.line.len() - 1);
    assert!(
        between.iter().any(|turn| turn.street.ends_with(" Street")),
        "{between:?}"
    );
    let airport = LatLng {
        lat_e7: 376_164_000,
        lon_e7: -1_223_860_000,
    };
    assert_eq!(find_route(&service, with_turns(airport)).await.turns, []);
}

#[tokio::test]
async fn a_heading_needs_turns_and_is_at_most_360_degrees() {
    let mut service = TestService::start().await;
    for (with_turns, heading_deg, is_valid) in
        [(true, 360, true), (true, 361, false), (false, 90, false)]
    {
        let request = GetRouteRequest {
            with_turns,
            heading_deg: Some(heading_deg),
            ..route_request(PICKUP, DROPOFF)
        };
        let refusal = service.client.get_route(request).await.err();
        let expected = (!is_valid).then_some(tonic::Code::InvalidArgument);
        assert_eq!(
            refusal.map(|status| status.code()),
            expected,
            "{heading_deg}"
        );
    }
}

#[tokio::test]
async fn the_built_in_city_has_routes_as_long_as_its_prices_say() {
    let mut service = TestService::start().await;
    let quote = service.quote(quote_request()).await.unwrap();
    let line = route(&service, PICKUP, DROPOFF).await.into_iter();
    let line: Vec<_> = line.map(|at| point(Some(at), "line").unwrap()).collect();
    let metres: f64 = line.windows(2).map(|it| it[0].distance_m(it[1])).sum();
    let share = metres / f64::from(quote.trip_distance_m);
    assert!(line.len() > 30 && (0.85..1.15).contains(&share), "{share}");
}

#[tokio::test]
async fn a_city_without_a_graph_draws_routes_on_the_streets_of_its_map() {
    let rules = City::built_in("sf").unwrap().to_toml().unwrap();
    let service = TestService::start_with_rules_only(&rules).await;
    let map = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../infra/cities/sf/basemap.pmtiles"
    );
    std::fs::copy(
        map,
        service
            .city
            .as_ref()
            .unwrap()
            .path()
            .join("basemap.pmtiles"),
    )
    .unwrap();
    assert!(route(&service, PICKUP, DROPOFF).await.len() > 30);
    let guided = GetRouteRequest {
        with_turns: true,
        ..route_request(PICKUP, DROPOFF)
    };
    let turns = find_route(&service, guided).await.turns;
    assert_eq!(turns, [], "a map does not know one-way streets");
}

#[tokio::test]
async fn a_ride_from_a_field_begins_at_the_nearest_street() {
    let rules = City::built_in("sf").unwrap().to_toml().unwrap();
    let nodes = "node,lat,lon\n1,37.76,-122.42\n2,37.76,-122.44\n3,37.77,-122.44\n";
    let edges = "from,to,length_m,time_s\n1,2,1760,200\n2,3,1110,100\n";
    let files = [(NODES_FILE, nodes), (EDGES_FILE, edges)];
    let mut service = TestService::start_with_files(&rules, &files).await;
    let at = |lat_e7, lon_e7| LatLng { lat_e7, lon_e7 };
    let field = at(377_550_000, -1_224_300_000);
    let meeting_point = at(377_600_000, -1_224_300_000);
    let corner = at(377_600_000, -1_224_400_000);
    let end = at(377_700_000, -1_224_400_000);
    let request = CreateQuoteRequest {
        pickup: Some(field),
        dropoff: Some(end),
        ..quote_request()
    };
    let quote = service.quote(request.clone()).await.unwrap();
    assert_eq!(quote.pickup, Some(meeting_point));
    assert_eq!(quote.trip_distance_m, 880 + 1_110);
    assert_eq!(service.quote(request).await.unwrap(), quote);
    let open = CreateQuoteRequest {
        pickup: Some(field),
        dropoff: None,
        has_no_destination: true,
        ..quote_request()
    };
    let open = service.quote(open).await.unwrap();
    assert_eq!([open.pickup, open.dropoff], [Some(meeting_point); 2]);
    let from_the_field = CreateQuoteRequest {
        rider: open.rider,
        replaces: open.name,
        dropoff: Some(end),
        via: Some(field),
        ..quote_request()
    };
    let set = service.quote(from_the_field).await.unwrap();
    assert_eq!(set.trip_distance_m, quote.trip_distance_m);
    assert_eq!(
        route(&service, field, end).await,
        [meeting_point, corner, end]
    );
}

#[tokio::test]
async fn new_quotes_follow_learned_times_and_closures_and_open_ones_stay() {
    let rules = City::built_in("sf").unwrap().to_toml().unwrap();
    let nodes = "node,lat,lon\n1,37.76,-122.42\n2,37.76,-122.44\n3,37.77,-122.43\n\
                 4,37.76,-122.41\n5,37.76,-122.45\n";
    let edges = "from,to,length_m,time_s\n4,1,880,100\n1,2,1760,200\n2,5,880,100\n\
                 1,3,1420,300\n3,2,1420,300\n";
    let files = [(NODES_FILE, nodes), (EDGES_FILE, edges)];
    let service = TestService::start_with_files(&rules, &files).await;
    let folder = service.city.as_ref().unwrap().path();
    let at = |lon_e7| LatLng {
        lat_e7: 377_600_000,
        lon_e7,
    };
    let now = service.clock.now();
    let request = |pickup_time: Option<Timestamp>| CreateQuoteRequest {
        pickup: Some(at(-1_224_100_000)),
        dropoff: Some(at(-1_224_500_000)),
        pickup_time: pickup_time.map(to_timestamp),
        ..quote_request()
    };
    let quote = async |request: CreateQuoteRequest| {
        let created = service.client.clone().create_quote(request).await;
        created.unwrap().into_inner().quote.unwrap()
    };
    let first_request = request(None);
    let first = quote(first_request.clone()).await;

    let hours: String = (0..168).map(|hour| format!("hour,{hour},2\n")).collect();
    let learned = format!("kind,key,value\npromise,,1.2\n{hours}until,,2008-05-30T00:00:00Z\n");
    std::fs::write(folder.join(LEARNED_FILE), learned).unwrap();
    let slower = eventually(async || {
        Some(quote(request(None)).await).filter(|it| it.trip_duration_s != first.trip_duration_s)
    })
    .await;
    assert_eq!(slower.trip_duration_s, first.trip_duration_s + 400);
    let promised_s = f64::from(slower.trip_duration_s) * 1.2;
    assert_eq!(slower.promised_duration_s, promised_s.round() as i32);
    assert!(slower.price.unwrap().amount_minor > first.price.as_ref().unwrap().amount_minor);
    assert_eq!(quote(first_request).await.price, first.price);

    let tomorrow = now + Duration::from_secs(86_400);
    let closures = vec![Closure {
        id: Uuid::new_v4(),
        reason: "road works".to_owned(),
        from: tomorrow,
        until: None,
        sections: vec![point(Some(at(-1_224_300_000)), "").unwrap()],
    }];
    let text = serde_json::to_vec(&Closures { closures }).unwrap();
    std::fs::write(folder.join(CLOSURES_FILE), text).unwrap();
    let around_m = 2 * (880 + 1_420);
    eventually(async || {
        (quote(request(Some(tomorrow))).await.trip_distance_m == around_m).then_some(())
    })
    .await;
    let today = quote(request(None)).await;
    assert_eq!(today.trip_distance_m, first.trip_distance_m);
}
