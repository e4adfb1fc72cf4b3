//! Tells gateways about access that was changed or withdrawn.
//!
//! Triggers record each change in its transaction, and notify all replicas. A stream begins with the
//! recent changes, so a gateway that reconnects or restarts misses none that still matters.

pub(crate) mod domain;
mod grpc;
mod listener;
pub(crate) mod store;

use hexcab_chassis::{GrpcServer, Tasks};
use hexcab_proto::identity::v1::access_service_server::AccessServiceServer;

use self::{grpc::AccessApi, listener::Listener};
use crate::{context::Context, drivers::grpc::drivers::DriverApi};

pub(crate) fn start(
    context: &Context,
    server: GrpcServer,
    drivers: DriverApi,
    tasks: &Tasks,
) -> GrpcServer {
    server.add(AccessServiceServer::new(AccessApi {
        db: context.db.clone(),
        drivers,
        listener: Listener::start(context.db.pg.clone(), tasks),
        shutdown: tasks.shutdown(),
    }))
}
