//! The gRPC API that counts drivers.

use std::ops::Range;

use hexcab_proto::{
    convert::{FieldError, optional_name, parsed, timestamp},
    identity::v1::{self as pb, driver_count_service_server::DriverCountService},
};
use hexcab_types::{Timestamp, id::FleetId};
use tonic::{Request, Response, Status};

use crate::{
    database::Database,
    drivers::store::{DriverStore, work},
    status::Failure,
};

const PERIODS_MAX: usize = 100;

/// Implements the gRPC service `DriverCountService`.
#[derive(Clone)]
pub struct DriverCountApi {
    pub store: Database,
}

impl DriverCountApi {
    fn store(&self) -> DriverStore {
        DriverStore::new(self.store.clone())
    }
}

#[tonic::async_trait]
impl DriverCountService for DriverCountApi {
    async fn get_pending_driver_counts(
        &self,
        request: Request<pb::GetPendingDriverCountsRequest>,
    ) -> Result<Response<pb::GetPendingDriverCountsResponse>, Status> {
        let request = request.into_inner();
        let expire_date = parsed(&request.expire_date, "expire_date")?;
        let fleet: Option<FleetId> = optional_name(&request.fleet, "fleet")?;
        let pending = self
            .store()
            .pending_drivers(expire_date, fleet.as_ref())
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::GetPendingDriverCountsResponse {
            awaiting_approval: pending.awaiting_approval,
            expiring: pending.expiring,
        }))
    }

    async fn get_online_driver_counts(
        &self,
        request: Request<pb::GetOnlineDriverCountsRequest>,
    ) -> Result<Response<pb::GetOnlineDriverCountsResponse>, Status> {
        let request = request.into_inner();
        if !(1..=PERIODS_MAX).contains(&request.periods.len()) {
            let problem = format!("must have 1 to {PERIODS_MAX} entries");
            return Err(FieldError::new("periods", problem).into());
        }
        let periods = request
            .periods
            .iter()
            .enumerate()
            .map(|(at, one)| period(at, one))
            .collect::<Result<Vec<_>, _>>()?;
        let fleet: Option<FleetId> = optional_name(&request.fleet, "fleet")?;
        let drivers = self
            .store()
            .online_drivers(&periods, fleet.as_ref())
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::GetOnlineDriverCountsResponse {
            drivers,
            kept_s: work::KEPT.num_seconds(),
        }))
    }
}

fn period(at: usize, period: &pb::OnlinePeriod) -> Result<Range<Timestamp>, FieldError> {
    let field = |name: &str| format!("periods[{at}].{name}");
    let start = timestamp(period.start_time, &field("start_time"))?;
    let end = timestamp(period.end_time, &field("end_time"))?;
    if end < start {
        let problem = "must not be before start_time";
        return Err(FieldError::new(field("end_time"), problem));
    }
    Ok(start..end)
}
