//! The traces of calls to another service.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::future::pending;

use hexcab_chassis::{
    App, GrpcServer, Readiness, ServerConfig, Tasks,
    client::{self, ClientConfig},
};
use hexcab_proto::{
    gateway::v1::driver_app_service_client::DriverAppServiceClient,
    trip::v1::{GetTripRequest, trip_service_client::TripServiceClient},
};
use hexcab_telemetry::TelemetryConfig;
use hexcab_testkit::{TEST_TIMEOUT, collector::Collector};
use tonic_health::pb::{HealthCheckRequest, health_client::HealthClient};
use tracing::Instrument as _;

#[tokio::test(flavor = "multi_thread")]
async fn only_failed_calls_are_errors_and_apps_cannot_add_to_a_trace() {
    let collector = Collector::start().await;
    let config = TelemetryConfig {
        otlp_endpoint: Some(collector.url()),
        export_timeout: TEST_TIMEOUT,
        ..TelemetryConfig::default()
    };
    let telemetry = hexcab_telemetry::init("test", &config).unwrap();
    let descriptors = hexcab_proto::FILE_DESCRIPTOR_SET;
    let server = GrpcServer::new(
        "test",
        &ServerConfig::default(),
        Readiness::new(),
        descriptors,
    )
    .bind()
    .await
    .unwrap();
    let config = ClientConfig::default().with_timeout(TEST_TIMEOUT);
    let channel = client::channel(&format!("http://{}", server.addr()), &config).unwrap();
    let mut health = HealthClient::new(channel.clone());
    let mut trips = TripServiceClient::new(channel.clone());
    let mut app = DriverAppServiceClient::new(channel);
    let calls = async {
        for (service, is_known) in [("", true), ("nobody", false)] {
            let request = HealthCheckRequest {
                service: service.to_owned(),
            };
            assert_eq!(health.check(request).await.is_ok(), is_known);
        }
        // This server has neither of these services, but the middleware of both.
        let get_trip = trips.get_trip(GetTripRequest::default()).await;
        get_trip.unwrap_err();
        app.open_session(futures::stream::empty())
            .await
            .unwrap_err();
    };
    tokio::select! {
        ended = App::new(server, Tasks::new()).run(pending()) => panic!("{ended:?}"),
        () = calls.instrument(tracing::info_span!("work")) => {}
    }
    telemetry.shutdown().await;

    let traces = collector.traces_with(|_| true);
    let spans = traces.iter().flat_map(|(_, spans)| spans);
    let mut found: Vec<[Option<&str>; 3]> = spans
        .filter(|span| span.name == "grpc.health.v1.Health/Check")
        .map(|span| {
            ["rpc.status_code", "otel.status_code", "error.type"]
                .map(|name| span.attributes.get(name).map(String::as_str))
        })
        .collect();
    found.sort_unstable();
    let failed = [Some("NOT_FOUND"), Some("ERROR"), Some("NOT_FOUND")];
    assert_eq!(found, [failed, [Some("OK"), None, None]]);

    // The client and the server have a span with this name.
    let traces_of = |rpc: &str| collector.traces_with(|span| span.name == rpc).len();
    assert_eq!(traces_of("hexcab.trip.v1.TripService/GetTrip"), 1);
    let of_app = traces_of("hexcab.gateway.v1.DriverAppService/OpenSession");
    assert_eq!(of_app, 2, "the server's span has a trace of its own");
}
