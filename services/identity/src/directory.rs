//! Operators search for riders and drivers, and create riders who order by phone.

pub mod domain;
pub mod grpc;
pub mod store;

use hexcab_chassis::GrpcServer;
use hexcab_proto::identity::v1::{
    directory_service_server::DirectoryServiceServer, rider_service_server::RiderServiceServer,
};

use self::grpc::{directory::DirectoryApi, riders::RiderApi};
use crate::context::Context;

pub(crate) fn start(context: &Context, server: GrpcServer) -> GrpcServer {
    let Context {
        db,
        clock,
        hash_key,
        ..
    } = context;
    server
        .add(DirectoryServiceServer::new(DirectoryApi(db.clone())))
        .add(RiderServiceServer::new(RiderApi {
            store: db.clone(),
            clock: clock.clone(),
            hash_key: hash_key.clone(),
        }))
}
