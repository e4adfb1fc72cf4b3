//! Riders' cards, and the payment of debts and invoices on a page of the processor. Begin with
//! [`checkout`].

pub mod checkout;
pub mod domain;
pub(crate) mod grpc;
pub(crate) mod hooks;
pub(crate) mod journal;
pub mod store;

use hexcab_chassis::GrpcServer;
use hexcab_proto::payment::v1::{
    debt_service_server::DebtServiceServer,
    payment_method_service_server::PaymentMethodServiceServer,
};

use self::{checkout::Checkout, grpc::RiderPayments};
use crate::context::Context;

pub(crate) fn start(context: &Context, server: GrpcServer, checkout: &Checkout) -> GrpcServer {
    let tasks = &context.tasks;
    let refunds = checkout.clone().refund_debt_payments(tasks.shutdown());
    tasks.spawn("debt refunds", refunds);
    checkout.clone().start_following_invoice_pages(tasks);
    tasks.spawn("cards", checkout.clone().detach_removed(tasks.shutdown()));
    let service = RiderPayments::new(checkout.clone(), context.db.clone());
    server
        .add(PaymentMethodServiceServer::new(service.clone()))
        .add(DebtServiceServer::new(service))
}
