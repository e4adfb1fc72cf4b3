//! The fake of the credit of customers. Every ride fits.

use hexcab_proto::payment::v1::{self as pb, credit_service_server::CreditService};
use tonic::{Request, Response};

use super::{FakeServer, GrpcResult, record_only};

#[tonic::async_trait]
impl CreditService for FakeServer {
    record_only! {
        reserve_credit(pb::ReserveCreditRequest) -> pb::ReserveCreditResponse;
        release_credit(pb::ReleaseCreditRequest) -> pb::ReleaseCreditResponse;
    }

    async fn get_customer_balance(
        &self,
        request: Request<pb::GetCustomerBalanceRequest>,
    ) -> GrpcResult<pb::GetCustomerBalanceResponse> {
        let request = self.0.record("get_customer_balance", request)?;
        let amount = |amount_minor| {
            Some(hexcab_proto::common::v1::Money {
                currency_code: request.currency_code.clone(),
                amount_minor,
            })
        };
        Ok(Response::new(pb::GetCustomerBalanceResponse {
            invoiced: amount(100),
            uninvoiced: amount(20),
            ordered: amount(3),
            total: amount(123),
        }))
    }
}
