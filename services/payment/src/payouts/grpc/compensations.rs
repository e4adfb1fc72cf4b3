//! The gRPC service `hexcab.payment.v1.CompensationService`: money that the platform gives a driver
//! for a trip.

use hexcab_chassis::status;
use hexcab_proto::{
    convert::{money, name, parsed},
    payment::v1::{
        CompensateDriverRequest, CompensateDriverResponse,
        compensation_service_server::CompensationService,
    },
};
use hexcab_types::Money;
use tonic::{Code, Request, Response, Status};

use crate::{
    database::Database,
    payouts::{domain::compensation::GrantedCompensation, store::PayoutStore},
    wire::status::DOMAIN,
};

pub struct Compensations {
    store: PayoutStore,
    max_minor: i64,
}

impl Compensations {
    /// Creates the service. `max_minor` is the highest amount of one compensation, in minor units.
    pub const fn new(store: Database, max_minor: i64) -> Self {
        Self {
            store: PayoutStore::new(store),
            max_minor,
        }
    }
}

#[tonic::async_trait]
impl CompensationService for Compensations {
    async fn compensate_driver(
        &self,
        request: Request<CompensateDriverRequest>,
    ) -> Result<Response<CompensateDriverResponse>, Status> {
        let request = request.into_inner();
        let granted = GrantedCompensation {
            request: parsed(&request.request_id, "request_id")?,
            trip: name(&request.trip, "trip")?,
            driver: name(&request.driver, "driver")?,
            amount: money(request.amount, "amount")?,
        };
        if !(1..=self.max_minor).contains(&granted.amount.minor) {
            let max = Money::new(self.max_minor, granted.amount.currency);
            let message = format!(
                "the amount must be above zero and at most {max}, which is the setting compensation_max_minor of payment"
            );
            let code = Code::InvalidArgument;
            let reason = "COMPENSATION_AMOUNT_INVALID";
            return Err(status::error(code, reason, DOMAIN, message));
        }
        self.store.grant_compensation(granted).await?;
        Ok(Response::new(CompensateDriverResponse {}))
    }
}
