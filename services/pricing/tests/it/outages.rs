//! Pricing without a connection to its database.

use std::time::Duration;

use hexcab_chassis::{
    Clock,
    token::{Signer, generate_keys},
};
use hexcab_cities::{City, Profile, road_times};
use hexcab_pg::{Pg, PgConfig};
use hexcab_pricing::{
    city_state::{Cities, CityRules, CityState},
    grpc::PricingApi,
    quote_service::QuoteService,
    store::{DATABASE, Store},
};
use hexcab_proto::pricing::v1::pricing_service_server::PricingService as _;
use hexcab_testkit::TestDb;
use tokio::time::Instant;
use tonic::{Code, Request};

use crate::test_service::quote_request;

fn api(pg: Pg) -> PricingApi {
    let rules = CityRules::new(City::built_in("sf").unwrap());
    let roads = road_times(&Profile::load("sf").unwrap(), None).unwrap();
    let state = CityState::new(rules.into(), roads, "sf");
    let (private_key, _) = generate_keys().unwrap();
    PricingApi::new(QuoteService {
        is_trial: true,
        cities: Cities::from_iter([(state.id.clone(), state)]),
        store: Store::new(pg),
        clock: Clock::system(),
        signer: Signer::from_pem(&private_key).unwrap(),
        public_key: [0; 32],
    })
}

/// By default, the gateway waits for pricing only as long as two attempts take.
#[tokio::test]
async fn a_quote_waits_for_a_connection_only_once() {
    let db = TestDb::create("pricing").await;
    let config = PgConfig {
        max_connections: 1,
        ..db.config()
    };
    let pg = Pg::connect(&config, DATABASE.service).await.unwrap();
    let api = api(pg.clone());
    let _taken = pg.pool().acquire().await.unwrap();

    tokio::time::pause();
    let began = Instant::now();
    let quoted = api.create_quote(Request::new(quote_request())).await;
    assert_eq!(quoted.unwrap_err().code(), Code::Unavailable);
    let attempt = Duration::from_millis(config.acquire_timeout_ms);
    let waited = began.elapsed();
    assert!((attempt..attempt * 2).contains(&waited), "{waited:?}");
    tokio::time::resume();
}
