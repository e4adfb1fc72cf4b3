//! The gRPC service `hexcab.payment.v1.CommissionService`: what fleets owe each other for trips
//! that they handed over.

use hexcab_ledger::{Account, Period};
use hexcab_proto::{
    convert::{optional_name, timestamp, to_timestamp},
    payment::v1::{self as proto, commission_service_server::CommissionService},
};
use tonic::{Request, Response, Status};

use super::store::{CommissionStore, PostedCommission, StatementOf};
use crate::{database::Database, wire::status::statement_too_long};

const ALL: &str = "fleets/-";

pub struct Commissions {
    store: CommissionStore,
}

impl Commissions {
    pub const fn new(store: Database) -> Self {
        Self {
            store: CommissionStore::new(store),
        }
    }
}

#[tonic::async_trait]
impl CommissionService for Commissions {
    async fn get_commission_statement(
        &self,
        request: Request<proto::GetCommissionStatementRequest>,
    ) -> Result<Response<proto::GetCommissionStatementResponse>, Status> {
        let request = request.into_inner();
        let of = match request.fleet.as_str() {
            ALL => StatementOf::All,
            fleet => StatementOf::Fleet(optional_name(fleet, "fleet")?),
        };
        let period = Period {
            from: timestamp(request.from_time, "from_time")?,
            to: timestamp(request.to_time, "to_time")?,
        };
        let posted = self
            .store
            .commissions(&of, period)
            .await?
            .ok_or_else(statement_too_long)?;
        Ok(Response::new(proto::GetCommissionStatementResponse {
            commissions: posted.iter().map(shown).collect(),
        }))
    }
}

fn shown(posted: &PostedCommission) -> proto::PostedCommission {
    proto::PostedCommission {
        handover: posted.handover.name(),
        trip: posted.trip.name(),
        post_time: Some(to_timestamp(posted.at)),
        debtor: fleet(posted.debtor),
        creditor: fleet(posted.creditor),
        amount: Some(posted.amount.into()),
        charge: Some(posted.charge.into()),
    }
}

/// The name of the fleet that the account belongs to; empty for the house.
fn fleet(account: Account) -> String {
    if account == Account::Commissions {
        String::new()
    } else {
        account.to_string()
    }
}
