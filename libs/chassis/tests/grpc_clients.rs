//! What general gRPC clients rely on: reflection and compressed requests.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::future::pending;

use hexcab_chassis::{App, GrpcServer, Readiness, ServerConfig, Tasks};
use hexcab_proto::trip::v1::{
    GetTripRequest, GetTripResponse,
    trip_service_client::TripServiceClient,
    trip_service_server::{TripService, TripServiceServer},
};
use tonic::{Code, Request, Response, Status, codec::CompressionEncoding, transport::Channel};
use tonic_health::pb::{HealthCheckRequest, health_client::HealthClient};
use tonic_reflection::pb::v1::{
    ServerReflectionRequest, server_reflection_client::ServerReflectionClient,
    server_reflection_request::MessageRequest, server_reflection_response::MessageResponse,
};

const MESSAGE_MAX_BYTES: usize = 1_000;

struct Trips;

#[tonic::async_trait]
impl TripService for Trips {
    async fn get_trip(
        &self,
        _request: Request<GetTripRequest>,
    ) -> Result<Response<GetTripResponse>, Status> {
        Ok(Response::new(GetTripResponse::default()))
    }
}

async fn with_server(calls: impl AsyncFnOnce(Channel)) {
    let config = ServerConfig::default();
    let descriptors = hexcab_proto::FILE_DESCRIPTOR_SET;
    let server = GrpcServer::new("test", &config, Readiness::new(), descriptors)
        .add(TripServiceServer::new(Trips).max_decoding_message_size(MESSAGE_MAX_BYTES))
        .bind()
        .await
        .unwrap();
    let endpoint = Channel::from_shared(format!("http://{}", server.addr())).unwrap();
    tokio::select! {
        ended = App::new(server, Tasks::new()).run(pending()) => panic!("{ended:?}"),
        () = calls(endpoint.connect_lazy()) => {}
    }
}

async fn reflect(channel: &Channel, request: MessageRequest) -> MessageResponse {
    let request = ServerReflectionRequest {
        host: String::new(),
        message_request: Some(request),
    };
    let mut responses = ServerReflectionClient::new(channel.clone())
        .send_compressed(CompressionEncoding::Gzip)
        .server_reflection_info(futures::stream::iter([request]))
        .await
        .unwrap()
        .into_inner();
    let response = responses.message().await.unwrap().unwrap();
    response.message_response.unwrap()
}

#[tokio::test]
async fn reflection_lists_and_describes_the_services_of_the_port() {
    with_server(async |channel| {
        let listed = reflect(&channel, MessageRequest::ListServices(String::new())).await;
        let MessageResponse::ListServicesResponse(list) = listed else {
            panic!("{listed:?}");
        };
        let names: Vec<String> = list.service.into_iter().map(|it| it.name).collect();
        let expected = [
            "hexcab.trip.v1.TripService",
            "grpc.health.v1.Health",
            "grpc.reflection.v1.ServerReflection",
            "grpc.reflection.v1alpha.ServerReflection",
        ];
        assert_eq!(names, expected);
        for name in names {
            let file = reflect(&channel, MessageRequest::FileContainingSymbol(name)).await;
            assert!(
                matches!(file, MessageResponse::FileDescriptorResponse(_)),
                "{file:?}"
            );
        }
    })
    .await;
}

#[tokio::test]
async fn gzip_is_accepted_and_the_size_limit_applies_after_decompression() {
    with_server(async |channel| {
        HealthClient::new(channel.clone())
            .send_compressed(CompressionEncoding::Gzip)
            .check(HealthCheckRequest::default())
            .await
            .unwrap();
        let mut trips = TripServiceClient::new(channel).send_compressed(CompressionEncoding::Gzip);
        let request = |bytes| GetTripRequest {
            name: "a".repeat(bytes),
        };
        let small = trips.get_trip(request(MESSAGE_MAX_BYTES / 2)).await;
        small.unwrap();
        let large = trips.get_trip(request(MESSAGE_MAX_BYTES * 2)).await;
        assert_eq!(large.unwrap_err().code(), Code::ResourceExhausted);
    })
    .await;
}
