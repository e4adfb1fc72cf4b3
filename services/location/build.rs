//! Generates the gRPC server of the location service with its own codecs for the busiest methods:
//! pings are read in place from the request's bytes, and nearby drivers are written directly into
//! the response. The wire format is that of `proto/`; `the_server_has_the_methods_of_the_proto`
//! tests that both define the same methods. Clients use `hexcab-proto`.

use tonic_build::manual::{Builder, Method, MethodBuilder, Service};

const PB: &str = "hexcab_proto::location::v1";

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    let pings = "crate::grpc::codec::PingCodec";
    let nearby = "crate::grpc::codec::NearbyCodec";
    let encoded = "crate::grpc::codec::EncodedResponse";
    let service = Service::builder()
        .name("LocationService")
        .package("hexcab.location.v1")
        .method(
            method("stream_pings", "StreamPings", pings)
                .input_type("crate::grpc::codec::PingBytes")
                .client_streaming()
                .server_streaming()
                .build(),
        )
        .method(default_method("report_pings", "ReportPings").build())
        .method(
            method("find_nearby", "FindNearby", nearby)
                .output_type(encoded)
                .build(),
        )
        .method(
            method("find_nearby_batch", "FindNearbyBatch", nearby)
                .output_type(encoded)
                .build(),
        )
        .method(default_method("get_driver_position", "GetDriverPosition").build())
        .method(default_method("get_driver_positions", "GetDriverPositions").build())
        .method(default_method("count_cells", "CountCells").build())
        .method(
            default_method("watch_area", "WatchArea")
                .server_streaming()
                .build(),
        )
        .method(default_method("get_driver_track", "GetDriverTrack").build())
        .method(default_method("list_track_positions", "ListTrackPositions").build())
        .build();
    Builder::new().build_client(false).compile(&[service]);
}

/// A method with the generated message types and the default codec.
fn default_method(name: &str, route: &str) -> MethodBuilder {
    method(name, route, "crate::grpc::codec::DefaultCodec")
}

fn method(name: &str, route: &str, codec: &str) -> MethodBuilder {
    Method::builder()
        .name(name)
        .route_name(route)
        .input_type(format!("{PB}::{route}Request"))
        .output_type(format!("{PB}::{route}Response"))
        .codec_path(codec)
}
