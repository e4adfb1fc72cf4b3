//! Tests of the figures of a day, and of the numbers of what waits for a decision.

use hexcab_proto::{
    convert::{report_period, timestamp},
    identity::v1::{self as identity, driver_count_service_server::DriverCountService},
    trip::v1::{self as trip, report_service_server::ReportService},
};
use serde_json::{Value, json};
use tonic::{Request, Response, Status};
use uuid::Uuid;

use crate::{
    fleets::of_acme,
    harness::{Harness, usd},
    peers::{FakeServer, GrpcResult},
};

const REPORT: &str = "/v1/operator/report?city=sf";
const PENDING: &str = "/v1/operator/pending?city=sf";

/// Every period has the same figures.
#[tonic::async_trait]
impl ReportService for FakeServer {
    async fn get_trip_report(
        &self,
        request: Request<trip::GetTripReportRequest>,
    ) -> GrpcResult<trip::GetTripReportResponse> {
        let request = self.0.record("get_trip_report", request)?;
        let figures = trip::TripFigures {
            rides: 4,
            ordered_rides: 3,
            wait_s: 600,
            unserved: 1,
            cancelled: 2,
            revenue: Some(usd(5_000)),
        };
        Ok(Response::new(trip::GetTripReportResponse {
            periods: vec![figures; request.boundary_times.len() - 1],
        }))
    }

    async fn list_trip_records(
        &self,
        request: Request<trip::ListTripRecordsRequest>,
    ) -> GrpcResult<trip::ListTripRecordsResponse> {
        self.0.record("list_trip_records", request)?;
        Ok(Response::new(trip::ListTripRecordsResponse {
            records: self.0.trip_records.lock().clone(),
            next_page_token: String::new(),
        }))
    }

    async fn sample_trip_records(
        &self,
        request: Request<trip::SampleTripRecordsRequest>,
    ) -> GrpcResult<trip::SampleTripRecordsResponse> {
        let request = self.0.record("sample_trip_records", request)?;
        let period = report_period(request.start_time, request.end_time)?;
        let mut records = self.0.trip_records.lock().clone();
        records.retain(|record| period.contains(&timestamp(record.end_time, "").unwrap()));
        Ok(Response::new(trip::SampleTripRecordsResponse { records }))
    }
}

#[tonic::async_trait]
impl DriverCountService for FakeServer {
    async fn get_pending_driver_counts(
        &self,
        request: Request<identity::GetPendingDriverCountsRequest>,
    ) -> GrpcResult<identity::GetPendingDriverCountsResponse> {
        self.0.record("get_pending_driver_counts", request)?;
        Ok(Response::new(identity::GetPendingDriverCountsResponse {
            awaiting_approval: 3,
            expiring: 2,
        }))
    }

    async fn get_online_driver_counts(
        &self,
        request: Request<identity::GetOnlineDriverCountsRequest>,
    ) -> GrpcResult<identity::GetOnlineDriverCountsResponse> {
        let request = self.0.record("get_online_driver_counts", request)?;
        Ok(Response::new(identity::GetOnlineDriverCountsResponse {
            drivers: vec![7; request.periods.len()],
            kept_s: 8 * 24 * 3_600,
        }))
    }
}

fn operator_in(role: &str) -> String {
    format!("roles/{role}/operators/{}", Uuid::new_v4())
}

#[tokio::test]
async fn today_stands_beside_the_same_hours_of_yesterday() {
    let harness = Harness::open().await;
    let owner = harness.user(&operator_in("administrator"));
    // It is 10:00 in San Francisco.
    let report = owner.get(REPORT).await.body;
    let ten_hours = json!({
        "rides": 40, "revenue": {"amount_minor": 50_000, "currency": "USD"}, "mean_wait_s": 200,
        "served_share": 0.75, "unserved": 10, "cancelled": 20, "drivers_online": 7,
    });
    assert_eq!(report["day"]["figures"], ten_hours);
    assert_eq!(report["day_before"]["figures"], ten_hours);
    assert_eq!(report["day_before"]["hours"][23]["hour"], 23);
    assert_eq!(report["day"]["hours"][10], Value::Null);

    let old = owner.get(&format!("{REPORT}&date=2008-03-09")).await.body;
    assert_eq!(old["day"]["figures"]["rides"], 23 * 4, "the clocks changed");
    assert_eq!(old["day"]["figures"]["drivers_online"], Value::Null);
    for date in ["2008-05-31", "0001-01-01", "yesterday"] {
        let refused = owner.get(&format!("{REPORT}&date={date}")).await;
        refused.refused(400, "FIELD_INVALID");
    }
}

#[tokio::test]
async fn a_dispatcher_sees_no_money() {
    let harness = Harness::open().await;
    let dispatcher = harness.user(&operator_in("dispatcher"));
    let report = dispatcher.get(REPORT).await.body;
    assert_eq!(report["day"]["figures"]["rides"], 40);
    assert!(!report.to_string().contains("amount_minor"), "{report}");
    let expected = json!({
        "applications": 3, "expiring_papers": 2, "objections": null, "payouts": null,
        "rules_refused": false, "missing_setup": ["COMPANY", "FARES", "SOS_CONTACT"],
        "refuses_orders": true, "complete": true,
    });
    assert_eq!(dispatcher.get(PENDING).await.body, expected);
}

#[tokio::test]
async fn a_partner_fleet_gets_only_its_own_numbers() {
    let harness = Harness::open().await;
    let partner = harness.user(&of_acme());
    assert_eq!(partner.get(REPORT).await.status, 200);
    assert_eq!(partner.get(PENDING).await.body["objections"], Value::Null);
    for method in [
        "get_trip_report",
        "get_online_driver_counts",
        "get_pending_driver_counts",
    ] {
        let call = &harness.peers.calls(method)[0];
        assert!(call.body.contains("fleets/acme"), "{call:?}");
    }
}

#[tokio::test]
async fn a_service_that_fails_takes_only_its_own_numbers_away() {
    let harness = Harness::open().await;
    let owner = harness.user(&operator_in("administrator"));
    for method in ["get_pending_driver_counts", "get_online_driver_counts"] {
        harness.peers.fail_next(method, Status::internal("broken"));
    }
    let pending = owner.get(PENDING).await.body;
    assert_eq!(pending["applications"], Value::Null);
    assert_eq!(pending["objections"], 1);
    assert_eq!(pending["complete"], false);
    let report = owner.get(REPORT).await.body;
    assert_eq!(report["day"]["figures"]["drivers_online"], Value::Null);
    assert_eq!(report["day"]["figures"]["rides"], 40);
}
