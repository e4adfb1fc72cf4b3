//! The fake of the location service. It records pings, and has the positions that a test sets.

use futures::{StreamExt as _, stream::BoxStream};
use hexcab_proto::location::v1::{
    self as location, location_service_server::LocationService,
    track_erasure_service_server::TrackErasureService,
};
use tonic::{Code, Request, Response, Status};

use super::{FakeServer, GrpcResult, record_only, refuse};

impl TrackErasureService for FakeServer {
    record_only! {
        erase_tracks(location::EraseTracksRequest) -> location::EraseTracksResponse;
    }
}

#[tonic::async_trait]
impl LocationService for FakeServer {
    async fn stream_pings(
        &self,
        request: Request<tonic::Streaming<location::StreamPingsRequest>>,
    ) -> GrpcResult<BoxStream<'static, Result<location::StreamPingsResponse, Status>>> {
        let peers = self.0.clone();
        peers.ping_senders.lock().extend(request.remote_addr());
        let answers = request.into_inner().map(move |batch| {
            let batch = batch?;
            let (kept, rejected) = sorted(batch.pings);
            let accepted = kept.len() as i32;
            peers.pings.lock().extend(kept);
            Ok(location::StreamPingsResponse {
                accepted,
                stale: 0,
                rejected,
            })
        });
        Ok(Response::new(answers.boxed()))
    }

    async fn report_pings(
        &self,
        request: Request<location::ReportPingsRequest>,
    ) -> GrpcResult<location::ReportPingsResponse> {
        let request = self.0.record("report_pings", request)?;
        let (kept, rejected) = sorted(request.pings);
        let accepted = kept.len() as i32;
        self.0.pings.lock().extend(kept);
        Ok(Response::new(location::ReportPingsResponse {
            accepted,
            stale: 0,
            rejected,
        }))
    }

    async fn find_nearby(
        &self,
        request: Request<location::FindNearbyRequest>,
    ) -> GrpcResult<location::FindNearbyResponse> {
        self.0.record("find_nearby", request)?;
        let driver = location::NearbyDriver {
            driver: "drivers/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f".to_owned(),
            position: Some(crate::harness::PICKUP),
            age_ms: 900,
            ..location::NearbyDriver::default()
        };
        Ok(Response::new(location::FindNearbyResponse {
            drivers: vec![driver],
        }))
    }

    async fn get_driver_position(
        &self,
        request: Request<location::GetDriverPositionRequest>,
    ) -> GrpcResult<location::GetDriverPositionResponse> {
        let request = self.0.record("get_driver_position", request)?;
        let known = self.0.positions.lock().get(&request.driver).cloned();
        known
            .map(Response::new)
            .ok_or_else(|| refuse(Code::NotFound, "DRIVER_NOT_SEEN"))
    }

    async fn get_driver_positions(
        &self,
        request: Request<location::GetDriverPositionsRequest>,
    ) -> GrpcResult<location::GetDriverPositionsResponse> {
        let request = self.0.record("get_driver_positions", request)?;
        let known = self.0.positions.lock();
        let positions = request.drivers.iter().filter_map(|driver| {
            Some(location::GetDriverPositionResponse {
                driver: driver.clone(),
                ..known.get(driver)?.clone()
            })
        });
        Ok(Response::new(location::GetDriverPositionsResponse {
            positions: positions.collect(),
        }))
    }

    async fn watch_area(
        &self,
        request: Request<location::WatchAreaRequest>,
    ) -> GrpcResult<BoxStream<'static, Result<location::WatchAreaResponse, Status>>> {
        self.0.record("watch_area", request)?;
        let seen = self.0.watched.lock().clone();
        let stream = futures::stream::iter((!seen.drivers.is_empty()).then_some(Ok(seen)));
        Ok(Response::new(
            stream.chain(futures::stream::pending()).boxed(),
        ))
    }

    async fn list_track_positions(
        &self,
        request: Request<location::ListTrackPositionsRequest>,
    ) -> GrpcResult<location::ListTrackPositionsResponse> {
        let request = self.0.record("list_track_positions", request)?;
        let known = self.0.track_positions.lock().get(&request.driver).cloned();
        Ok(Response::new(location::ListTrackPositionsResponse {
            positions: known.into_iter().flatten().map(Into::into).collect(),
            is_partial: *self.0.is_track_partial.lock(),
            ..Default::default()
        }))
    }

    async fn get_driver_track(
        &self,
        request: Request<location::GetDriverTrackRequest>,
    ) -> GrpcResult<location::GetDriverTrackResponse> {
        let request = self.0.record("get_driver_track", request)?;
        let known = self.0.tracks.lock().get(&request.driver).cloned();
        known
            .map(Response::new)
            .ok_or_else(|| refuse(Code::NotFound, "DRIVER_NOT_SEEN"))
    }
}

/// Splits pings into accepted ones and those from before 1970, and sets the driver's name from the
/// id.
fn sorted(pings: Vec<location::Ping>) -> (Vec<location::Ping>, Vec<location::RejectedPing>) {
    let mut kept = Vec::new();
    let mut rejected = Vec::new();
    for (index, mut ping) in pings.into_iter().enumerate() {
        if let Ok(id) = uuid::Uuid::from_slice(&ping.driver_id) {
            ping.driver = hexcab_types::DriverId::from(id).name();
        }
        if ping.record_time_ms < 0 {
            let reason = "TIME_INVALID".to_owned();
            let detail = "before the epoch".to_owned();
            rejected.push(location::RejectedPing {
                index: index as i32,
                reason,
                detail,
            });
        } else {
            kept.push(ping);
        }
    }
    (kept, rejected)
}
