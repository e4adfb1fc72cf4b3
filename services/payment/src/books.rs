//! Reports and files for the bookkeeper, and the trial balance.

pub(crate) mod domain;
mod earlier_sales;
pub mod grpc;
pub mod store;

use hexcab_chassis::GrpcServer;
use hexcab_proto::payment::v1::books_service_server::BooksServiceServer;

use self::grpc::Books;
use crate::context::Context;

pub(crate) fn start(context: &Context, server: GrpcServer) -> anyhow::Result<GrpcServer> {
    let Context {
        config, db, cities, ..
    } = context;
    earlier_sales::start(db.pg.clone(), &context.tasks);
    let service = Books::new(db.clone(), cities.clone(), db.clock.clone(), config)?;
    Ok(server.add(BooksServiceServer::new(service)))
}
