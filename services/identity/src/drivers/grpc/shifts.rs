//! The gRPC API that records when drivers work, and with which vehicle.

use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{FieldError, name, parsed, timestamp, to_timestamp},
    identity::v1::{self as pb, shift_service_server::ShiftService},
};
use hexcab_types::DriverId;
use tonic::{Request, Response, Status};

use crate::{
    database::Database,
    drivers::{
        domain::{
            vehicle::Plate,
            vehicle_use::{VehicleUse, holder},
        },
        store::{DriverStore, work::WorkSpan},
    },
    status::Failure,
};

const SPANS_MAX: usize = 100;

/// Implements the gRPC service `ShiftService`.
#[derive(Clone)]
pub struct ShiftApi {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
}

#[tonic::async_trait]
impl ShiftService for ShiftApi {
    async fn record_work(
        &self,
        request: Request<pb::RecordWorkRequest>,
    ) -> Result<Response<pb::RecordWorkResponse>, Status> {
        let request = request.into_inner();
        let driver = name(&request.driver, "driver")?;
        let since = timestamp(request.since_time, "since_time")?;
        if request.spans.len() > SPANS_MAX {
            let problem = format!("must have at most {SPANS_MAX} entries");
            return Err(FieldError::new("spans", problem).into());
        }
        let spans = request
            .spans
            .iter()
            .enumerate()
            .map(|(at, span)| work_span(&format!("spans[{at}]"), span))
            .collect::<Result<Vec<_>, _>>()?;
        let now = self.clock.now();
        let work = self
            .store()
            .record_work(driver, &spans, since, now)
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::RecordWorkResponse {
            spans: work.into_iter().map(Into::into).collect(),
        }))
    }

    async fn report_vehicle_use(
        &self,
        request: Request<pb::ReportVehicleUseRequest>,
    ) -> Result<Response<pb::ReportVehicleUseResponse>, Status> {
        let request = request.get_ref();
        let driver = name(&request.driver, "driver")?;
        let plate = parsed(&request.plate, "plate")?;
        if request.state() == pb::VehicleUse::Unspecified {
            return Err(FieldError::new("state", "is required").into());
        }
        Ok(Response::new(
            self.report(driver, &plate, request.state()).await?,
        ))
    }
}

impl ShiftApi {
    fn store(&self) -> DriverStore {
        DriverStore::new(self.store.clone())
    }

    async fn report(
        &self,
        driver: DriverId,
        plate: &Plate,
        state: pb::VehicleUse,
    ) -> Result<pb::ReportVehicleUseResponse, Failure> {
        let now = self.clock.now();
        if state == pb::VehicleUse::Offline {
            self.store().end_vehicle_use(driver).await?;
        } else {
            let report = VehicleUse {
                driver,
                plate: plate.key(),
                on_trip: state == pb::VehicleUse::OnTrip,
                online_at: now,
                reported_at: now,
            };
            if self.store().record_vehicle_use(&report).await? {
                return Ok(pb::ReportVehicleUseResponse {
                    holder: driver.name(),
                    holder_on_trip: report.on_trip,
                    ..pb::ReportVehicleUseResponse::default()
                });
            }
        }
        let uses = self.store().uses_of_vehicle(plate).await?;
        let mut response = pb::ReportVehicleUseResponse {
            shared: self.store().is_vehicle_shared(driver, plate).await?,
            ..pb::ReportVehicleUseResponse::default()
        };
        if let Some(holder) = holder(&uses, now) {
            response.holder = holder.driver.name();
            response.holder_on_trip = holder.on_trip;
            response.displaced_drivers = holder.displaced.into_iter().map(|it| it.name()).collect();
        }
        Ok(response)
    }
}

pub(super) fn work_span(path: &str, span: &pb::WorkSpan) -> Result<WorkSpan, FieldError> {
    let field = |name: &str| format!("{path}.{name}");
    let start_time = timestamp(span.start_time, &field("start_time"))?;
    let end_time = timestamp(span.end_time, &field("end_time"))?;
    if end_time <= start_time {
        let problem = "must be later than start_time";
        return Err(FieldError::new(field("end_time"), problem));
    }
    Ok(WorkSpan {
        start_time,
        end_time,
        driving: span.driving,
    })
}

impl From<WorkSpan> for pb::WorkSpan {
    fn from(span: WorkSpan) -> Self {
        Self {
            start_time: Some(to_timestamp(span.start_time)),
            end_time: Some(to_timestamp(span.end_time)),
            driving: span.driving,
        }
    }
}
