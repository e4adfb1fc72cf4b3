//! Rides that a customer pays by invoice, until they are invoiced: whether they fit the limits of
//! the customer and the voucher, and what their lines say.

pub(crate) mod domain;
mod events;
pub mod grpc;
pub(crate) mod hooks;
pub mod plates;
pub mod reservations;
pub mod rider_names;
pub mod store;

use std::sync::Arc;

use hexcab_chassis::GrpcServer;
use hexcab_pg::Pg;
use hexcab_proto::payment::v1::credit_service_server::CreditServiceServer;

use self::{grpc::Credit, plates::PlateReader, rider_names::RiderNameReader};
use crate::{context::Context, receipts::rides::RideServices};

/// `owner` has the right to delete reservations.
pub(crate) fn start(
    context: &Context,
    server: GrpcServer,
    owner: Pg,
    rides: Option<Arc<RideServices>>,
) -> anyhow::Result<GrpcServer> {
    let Context { db, tasks, .. } = context;
    reservations::start_cleanup(owner, tasks);
    if let Some(rides) = rides {
        let reader = PlateReader {
            store: db.clone(),
            rides,
        };
        reader.start(tasks);
    }
    if let Some(riders) = rider_names::connect(&context.config)? {
        let reader = RiderNameReader {
            store: db.clone(),
            riders,
        };
        reader.start(tasks);
    }
    Ok(server.add(CreditServiceServer::new(Credit::new(db.clone()))))
}
