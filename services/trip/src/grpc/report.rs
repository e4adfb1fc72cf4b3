//! The gRPC service `hexcab.trip.v1.ReportService`: figures about the trips that have ended.

use chrono::TimeDelta;
use hexcab_proto::{
    common::v1::LatLng,
    convert::{FieldError, optional_name, page, parsed, report_period, timestamp, to_timestamp},
    trip::v1::{
        self as proto, GetTripReportRequest, GetTripReportResponse, ListTripRecordsRequest,
        ListTripRecordsResponse, SampleTripRecordsRequest, SampleTripRecordsResponse, TripFigures,
        report_service_server::ReportService,
    },
};
use hexcab_types::{DriverId, Money, QuoteId, Timestamp};
use tonic::{Request, Response, Status};

use crate::store::{Figures, ReportFilter, TripRecord, TripStore};

const BOUNDARIES_MAX: usize = 100;
/// Limits how many trips one request reads.
const DAYS_MAX: i64 = 8;

pub struct ReportApi {
    trips: TripStore,
}

impl ReportApi {
    pub const fn new(trips: TripStore) -> Self {
        Self { trips }
    }
}

#[tonic::async_trait]
impl ReportService for ReportApi {
    async fn get_trip_report(
        &self,
        request: Request<GetTripReportRequest>,
    ) -> Result<Response<GetTripReportResponse>, Status> {
        let request = request.into_inner();
        let boundaries = request
            .boundary_times
            .iter()
            .map(|at| timestamp(Some(*at), "boundary_times"))
            .collect::<Result<Vec<_>, _>>()?;
        check_boundaries(&boundaries)?;
        let filter = ReportFilter {
            city: parsed(&request.city, "city")?,
            currency: parsed(&request.currency_code, "currency_code")?,
            boundaries,
            fleet: optional_name(&request.fleet, "fleet")?,
        };
        let to_proto = |figures: Figures| TripFigures {
            rides: figures.rides,
            ordered_rides: figures.ordered_rides,
            wait_s: figures.wait_s,
            unserved: figures.unserved,
            cancelled: figures.cancelled,
            revenue: Some(Money::new(figures.revenue_minor, filter.currency).into()),
        };
        let periods = self.trips.report(&filter).await?;
        Ok(Response::new(GetTripReportResponse {
            periods: periods.into_iter().map(to_proto).collect(),
        }))
    }

    async fn list_trip_records(
        &self,
        request: Request<ListTripRecordsRequest>,
    ) -> Result<Response<ListTripRecordsResponse>, Status> {
        let request = request.into_inner();
        let city = parsed(&request.city, "city")?;
        let from = timestamp(request.start_time, "start_time")?;
        let page = page(request.page_size, &request.page_token)?;
        let (records, next) = self.trips.trip_records(&city, from, page).await?;
        Ok(Response::new(ListTripRecordsResponse {
            records: records.into_iter().map(Into::into).collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }

    async fn sample_trip_records(
        &self,
        request: Request<SampleTripRecordsRequest>,
    ) -> Result<Response<SampleTripRecordsResponse>, Status> {
        let request = request.into_inner();
        let city = parsed(&request.city, "city")?;
        let period = report_period(request.start_time, request.end_time)?;
        let records = self.trips.sample_trip_records(&city, period).await?;
        Ok(Response::new(SampleTripRecordsResponse {
            records: records.into_iter().map(Into::into).collect(),
        }))
    }
}

impl From<TripRecord> for proto::TripRecord {
    fn from(record: TripRecord) -> Self {
        let point = |lat_e7, lon_e7| Some(LatLng { lat_e7, lon_e7 });
        let driver = record.driver.map(|driver| DriverId::from(driver).name());
        Self {
            quote: QuoteId::from(record.quote).name(),
            driver: driver.unwrap_or_default(),
            pickup: point(record.pickup_lat_e7, record.pickup_lon_e7),
            dropoff: point(record.dropoff_lat_e7, record.dropoff_lon_e7),
            create_time: Some(to_timestamp(record.created_at)),
            pickup_time: record.pickup_time.map(to_timestamp),
            accept_time: record.accepted_at.map(to_timestamp),
            exchange_limit_time: record.exchange_until.map(to_timestamp),
            arrive_time: record.arrived_at.map(to_timestamp),
            start_time: record.started_at.map(to_timestamp),
            end_time: Some(to_timestamp(record.ended_at)),
            trip_duration_s: record.duration_s,
            is_street_ride: record.is_street_ride,
            is_direct: record.is_direct,
        }
    }
}

fn check_boundaries(times: &[Timestamp]) -> Result<(), FieldError> {
    let is_short =
        matches!(times, [first, .., last] if *last - *first <= TimeDelta::days(DAYS_MAX));
    if is_short && times.len() <= BOUNDARIES_MAX && times.is_sorted_by(|a, b| a < b) {
        return Ok(());
    }
    let problem = format!("must be 2 to {BOUNDARIES_MAX} rising times within {DAYS_MAX} days");
    Err(FieldError::new("boundary_times", problem))
}
