//! The public gRPC services. Each RPC names a REST route in its proto, passes that route's
//! admission, and calls that route's handler. This module only converts messages.
//!
//! So a rule of a route holds for both transports. REST cannot be generated from the protos,
//! because its JSON differs from protobuf's mapping, and transcoding would add two conversions to
//! each RPC. A new field needs a line in the proto and one here; the scenario `transports` checks
//! that.
//!
//! - `call`: the way of an RPC through the admission; begin here
//! - `sign_in`, `city`, `rider`, `driver`, `caller`: the services
//! - `requests`, `responses`: conversions between protobuf and the types of the handlers
//! - `watch`: the stream of a trip; `session`: a driver's session

mod call;
mod caller;
mod city;
mod driver;
mod requests;
mod responses;
mod rider;
mod session;
mod sign_in;
mod watch;

use std::{sync::Arc, time::Duration};

use hexcab_chassis::GrpcServer;
use hexcab_proto::gateway::v1::{
    caller_service_server::CallerServiceServer, city_service_server::CityServiceServer,
    driver_app_service_server::DriverAppServiceServer,
    driver_profile_service_server::DriverProfileServiceServer,
    driver_trip_service_server::DriverTripServiceServer,
    rider_app_service_server::RiderAppServiceServer, sign_in_service_server::SignInServiceServer,
};
use tonic::server::NamedService;

use self::call::PublicApi;
pub use self::session::{ACCESS, DriverApp};
use crate::server::admission::MiddlewareState;

/// Adds all public services. Fails if an RPC names a route that does not exist.
pub(crate) fn add_services(
    server: GrpcServer,
    admission: MiddlewareState,
) -> anyhow::Result<GrpcServer> {
    let gateway = admission.gateway.clone();
    let config = &gateway.config;
    let api = Arc::new(PublicApi::new(admission)?);
    let time_limit = Duration::from_millis(config.http.body_ms + config.http.deadline_ms);
    let connections = crate::server::graceful_shutdown::connection_limit(&config.http);
    let server = server
        .limit_connections(Duration::from_millis(config.http.head_ms), move |address| {
            connections.acquire(crate::callers::limits::network(address))
        });
    let mut server = server.add(
        DriverAppServiceServer::new(DriverApp(gateway.clone()))
            .max_decoding_message_size(config.session.message_max_bytes),
    );
    // The generated servers have the same methods, but no common trait.
    macro_rules! add {
        ($($service:ident),*) => {$(
            let service = $service::from_arc(api.clone());
            server = server
                .add(service.max_decoding_message_size(config.http.max_body_bytes))
                .self_admitting(<$service<PublicApi> as NamedService>::NAME, time_limit);
        )*};
    }
    add!(
        CallerServiceServer,
        CityServiceServer,
        DriverProfileServiceServer,
        DriverTripServiceServer,
        RiderAppServiceServer,
        SignInServiceServer
    );
    Ok(server)
}
