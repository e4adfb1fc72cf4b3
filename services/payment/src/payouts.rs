//! What drivers are paid, and what they pay: statements, bank accounts, payout batches and
//! compensations.

pub mod domain;
pub(crate) mod events;
pub mod grpc;
pub(crate) mod hooks;
pub(crate) mod journal;
pub mod store;

use hexcab_chassis::GrpcServer;
use hexcab_proto::payment::v1::compensation_service_server::CompensationServiceServer;

use self::grpc::compensations::Compensations;
use crate::context::Context;

pub(crate) fn start(context: &Context, server: GrpcServer) -> GrpcServer {
    let service = Compensations::new(context.db.clone(), context.config.compensation_max_minor);
    server.add(CompensationServiceServer::new(service))
}
