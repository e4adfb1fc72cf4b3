//! Customers whose rides are paid by invoice, and the members, desks and vouchers with which people
//! order at their cost.

pub mod domain;
pub mod grpc;
pub mod hooks;
pub(crate) mod status;
pub mod store;

use hexcab_chassis::GrpcServer;
use hexcab_proto::identity::v1::{
    customer_service_server::CustomerServiceServer, orderer_service_server::OrdererServiceServer,
};

use self::grpc::{customers::CustomerApi, orderers::OrdererApi};
use crate::context::Context;

pub(crate) fn start(context: &Context, server: GrpcServer) -> GrpcServer {
    let Context {
        db,
        clock,
        hash_key,
        ..
    } = context;
    server
        .add(CustomerServiceServer::new(CustomerApi {
            store: db.clone(),
            clock: clock.clone(),
        }))
        .add(OrdererServiceServer::new(OrdererApi {
            store: db.clone(),
            clock: clock.clone(),
            hash_key: hash_key.clone(),
        }))
}
