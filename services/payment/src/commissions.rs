//! What fleets owe each other for trips that they hand over.

pub(crate) mod domain;
pub(crate) mod grpc;
pub(crate) mod hooks;
pub(crate) mod journal;
pub mod store;

use hexcab_chassis::GrpcServer;
use hexcab_proto::payment::v1::commission_service_server::CommissionServiceServer;

use self::grpc::Commissions;
use crate::context::Context;

pub(crate) fn start(context: &Context, server: GrpcServer) -> GrpcServer {
    let service = Commissions::new(context.db.clone());
    server.add(CommissionServiceServer::new(service))
}
