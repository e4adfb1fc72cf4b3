//! The gRPC service. It checks a request, calls the domain and encodes the response. A request
//! above a limit is refused with a reason that names the limit.
//!
//! - [`parse`]: checks requests field by field
//! - [`codec`], [`wire`]: decode pings and encode nearby drivers without an allocation for each
//! - [`watch`]: the stream of position updates for a map
//! - [`erasure`]: the service that deletes tracks
//!
//! A ping stream reads at most [`UNACKNOWLEDGED_MAX`] batches ahead of the responses that were taken.
//! So HTTP/2 flow control slows down a sender that is too fast, and no batches queue up here.
//!
//! Single pings are neither logged nor traced, because a fleet sends thousands per second.

pub mod codec;
pub(crate) mod erasure;
mod metrics;
mod parse;
mod watch;
mod wire;

use std::{pin::Pin, sync::Arc};

use bytes::Bytes;
use futures::{FutureExt as _, Stream, StreamExt as _, stream};
use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{FieldError, name, to_timestamp},
    location::v1 as pb,
};
use hexcab_types::{DriverId, ProductId, Timestamp};
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, Streaming};

use self::{
    codec::{EncodedResponse, PingBytes},
    parse::NearbyQuery,
    server::location_service_server::LocationService,
    wire::{Malformed, PingBatch},
};
use crate::{
    domain::{
        BatchOutcome, CityNumber, FORGET_AFTER_S, FeaturesNumber, FleetIndex, Leg, NearbyDriver,
        Ping, PositionBatch, Rejection, Track,
    },
    status::Refusal,
    store::Store,
    tracks::Tracks,
};

/// The generated server, with the codecs that build.rs assigns.
#[allow(
    missing_docs,
    clippy::wildcard_enum_match_arm,
    clippy::default_constructed_unit_structs,
    reason = "generated"
)]
pub mod server {
    include!(concat!(
        env!("OUT_DIR"),
        "/hexcab.location.v1.LocationService.rs"
    ));
}

/// Number of queries after which a batch lets other requests run on the same thread.
const QUERIES_PER_YIELD: usize = 32;
/// Maximum number of drivers in a request for their positions.
const DRIVERS_MAX: usize = 1_000;
/// Number of concurrent reads of the store for such a request.
const STORE_READS: usize = 16;
/// Batches of a stream that are in the index while their positions of trips are being archived.
const UNACKNOWLEDGED_MAX: usize = 8;

#[derive(Clone)]
pub struct Locations {
    index: Arc<FleetIndex>,
    clock: Clock,
    shutdown: CancellationToken,
    store: Option<Arc<Store>>,
    tracks: Tracks,
}

/// Memory that is reused for each batch of a stream.
#[derive(Default)]
struct BatchBuffers {
    batch: PositionBatch,
    rejected: Vec<pb::RejectedPing>,
}

impl BatchBuffers {
    fn clear(&mut self) {
        self.batch.clear();
        self.rejected.clear();
    }

    fn reject(&mut self, number: u32, rejection: &Rejection) {
        self.rejected.push(pb::RejectedPing {
            index: i32::try_from(number).unwrap_or(i32::MAX),
            reason: rejection.reason().to_owned(),
            detail: rejection.to_string(),
        });
    }
}

impl Locations {
    /// A service for this index. Its streams end when `shutdown` is cancelled. `store` has the
    /// positions that other replicas saved.
    pub fn new(
        index: Arc<FleetIndex>,
        clock: Clock,
        shutdown: CancellationToken,
        store: Option<Arc<Store>>,
        tracks: Tracks,
    ) -> Self {
        Self {
            index,
            clock,
            shutdown,
            store,
            tracks,
        }
    }

    /// The newest position of a driver who was seen lately.
    fn newest_position(
        &self,
        driver: DriverId,
        now: Timestamp,
    ) -> Option<pb::GetDriverPositionResponse> {
        let (city, position) = self.index.newest_position(driver, now)?;
        Some(pb::GetDriverPositionResponse {
            driver: driver.name(),
            city: self.index.city_id(city).to_owned(),
            position: Some(position.point.into()),
            record_time: Timestamp::from_timestamp_millis(position.recorded_ms).map(to_timestamp),
            age_ms: saturating_i32(position.age_ms(now)),
            status: parse::to_status(position.status).into(),
            heading_deg: position.shown_heading_deg(),
            doubtful: position.is_doubtful(),
            moving: position.moving,
            features: self.index.features().names(position.features),
        })
    }

    /// Decodes a batch of a ping stream into `buffers`, and returns its city.
    fn decode(&self, bytes: &Bytes, buffers: &mut BatchBuffers) -> Result<CityNumber, Refusal> {
        let malformed = |error: Malformed| FieldError::new("pings", error.to_string());
        let pings = PingBatch::read(bytes).map_err(malformed)?;
        let city = parse::city(&self.index, pings.city)?;
        parse::at_most("pings", pings.len, parse::PINGS_MAX)?;
        let sets = pings.feature_sets.iter();
        let sets = parse::feature_sets(&self.index, sets.map(|set| set.iter().copied()))?;
        buffers.clear();
        let products = self.index.products(city);
        let mut number = 0;
        pings
            .for_each(|ping| {
                Self::add_ping(products, &sets, number, &ping, buffers);
                number += 1;
            })
            .map_err(malformed)?;
        Ok(city)
    }

    /// Writes a batch of a ping stream to the index. The inner future is its acknowledgement.
    async fn ingest_encoded(
        &self,
        batch: Result<PingBytes, Status>,
        buffers: &mut BatchBuffers,
    ) -> Result<impl Future<Output = Result<pb::StreamPingsResponse, Status>> + use<>, Status> {
        let PingBytes(bytes) = batch?;
        let city = self.decode(&bytes, buffers)?;
        let BatchOutcome {
            accepted, stale, ..
        } = self.ingest_batch(city, buffers).await;
        let response = pb::StreamPingsResponse {
            accepted: saturating_i32(accepted.into()),
            stale: saturating_i32(stale.into()),
            rejected: std::mem::take(&mut buffers.rejected),
        };
        Ok(self.tracks.saved(&buffers.batch).map(|()| Ok(response)))
    }

    fn add_ping(
        products: &[ProductId],
        feature_sets: &[FeaturesNumber],
        number: u32,
        ping: &Ping<'_>,
        buffers: &mut BatchBuffers,
    ) {
        match ping.validate(products, feature_sets) {
            Ok(position) => {
                // A faked position is evidence, so the track still gets it.
                buffers
                    .batch
                    .push_reported(number, position, ping.quality());
                if ping.is_mock {
                    buffers.reject(number, &Rejection::Faked);
                }
            }
            Err(rejection) => buffers.reject(number, &rejection),
        }
    }

    async fn ingest_batch(&self, city: CityNumber, buffers: &mut BatchBuffers) -> BatchOutcome {
        // The time of arrival, which tells the lag of a phone's clock.
        let now = self.clock.now();
        self.tracks.resume(&buffers.batch).await;
        self.index.correct_clocks(&mut buffers.batch, now);
        let outcome = self.index.ingest(city, &mut buffers.batch, now);
        for (numbers, rejection) in [
            (&outcome.full, Rejection::FleetFull),
            (&outcome.other_phone, Rejection::OtherPhone),
        ] {
            for number in numbers {
                buffers.reject(*number, &rejection);
            }
        }
        buffers.rejected.sort_by_key(|rejected| rejected.index);
        metrics::record_batch(&outcome, buffers.rejected.len());
        outcome
    }

    fn nearby(&self, query: &NearbyQuery, now: Timestamp) -> Vec<NearbyDriver> {
        let answers = self.index.nearest(query.city, &query.query(), now);
        metrics::record_search(&answers);
        answers
    }

    /// Loads the positions that other replicas saved near these queries into the index.
    async fn refresh_from_store(&self, queries: &[NearbyQuery]) {
        if let Some(store) = &self.store {
            let circles: Vec<_> = queries.iter().map(NearbyQuery::circle).collect();
            store.refresh_circles(&circles).await;
        }
    }
}

#[tonic::async_trait]
impl LocationService for Locations {
    type StreamPingsStream =
        Pin<Box<dyn Stream<Item = Result<pb::StreamPingsResponse, Status>> + Send>>;

    async fn stream_pings(
        &self,
        request: Request<Streaming<PingBytes>>,
    ) -> Result<Response<Self::StreamPingsStream>, Status> {
        let state = (self.clone(), request.into_inner(), BatchBuffers::default());
        let ingested = stream::unfold(state, |(service, mut batches, mut buffers)| async move {
            let batch = batches.next().await?;
            let acknowledgement = service.ingest_encoded(batch, &mut buffers).await;
            // Let other requests run, because this stream may always have a next batch.
            tokio::task::yield_now().await;
            Some((acknowledgement, (service, batches, buffers)))
        });
        let answers = ingested
            .map(|acknowledgement| async { acknowledgement?.await })
            .buffered(UNACKNOWLEDGED_MAX);
        // End the stream at shutdown, or it would keep the process alive. The client opens a new
        // stream to another replica.
        let until = self.shutdown.clone().cancelled_owned();
        Ok(Response::new(Box::pin(answers.take_until(until))))
    }

    async fn report_pings(
        &self,
        request: Request<pb::ReportPingsRequest>,
    ) -> Result<Response<pb::ReportPingsResponse>, Status> {
        let pb::ReportPingsRequest {
            city,
            pings,
            feature_sets,
        } = request.into_inner();
        let city = parse::city(&self.index, &city)?;
        parse::at_most("pings", pings.len(), parse::PINGS_MAX)?;
        let sets = feature_sets
            .iter()
            .map(|set| set.features.iter().map(String::as_str));
        let sets = parse::feature_sets(&self.index, sets)?;
        let mut buffers = BatchBuffers::default();
        let products = self.index.products(city);
        for (number, ping) in (0..).zip(&pings) {
            Self::add_ping(products, &sets, number, &parse::ping(ping), &mut buffers);
        }
        let BatchOutcome {
            accepted, stale, ..
        } = self.ingest_batch(city, &mut buffers).await;
        self.tracks.saved(&buffers.batch).await;
        Ok(Response::new(pb::ReportPingsResponse {
            accepted: saturating_i32(accepted.into()),
            stale: saturating_i32(stale.into()),
            rejected: buffers.rejected,
        }))
    }

    async fn find_nearby(
        &self,
        request: Request<pb::FindNearbyRequest>,
    ) -> Result<Response<EncodedResponse>, Status> {
        let query = parse::find_nearby(&self.index, request.get_ref())?;
        self.refresh_from_store(std::slice::from_ref(&query)).await;
        let answers = self.nearby(&query, self.clock.now());
        let mut encoded = Vec::new();
        wire::nearby(&answers, self.index.features(), &mut encoded);
        Ok(Response::new(EncodedResponse(encoded)))
    }

    async fn find_nearby_batch(
        &self,
        request: Request<pb::FindNearbyBatchRequest>,
    ) -> Result<Response<EncodedResponse>, Status> {
        let queries = request.into_inner().queries;
        parse::at_most("queries", queries.len(), parse::QUERIES_MAX)?;
        let queries = queries
            .iter()
            .enumerate()
            .map(|(number, query)| {
                parse::find_nearby(&self.index, query)
                    .map_err(|refusal| refusal.within(&format!("queries[{number}].")))
            })
            .collect::<Result<Vec<NearbyQuery>, Refusal>>()?;
        self.refresh_from_store(&queries).await;
        let now = self.clock.now();
        let mut scratch = Vec::new();
        let mut encoded = Vec::new();
        for (number, query) in queries.iter().enumerate() {
            if number % QUERIES_PER_YIELD == QUERIES_PER_YIELD - 1 {
                tokio::task::yield_now().await;
            }
            let answers = self.nearby(query, now);
            let features = self.index.features();
            wire::nearby_of_batch(&answers, features, &mut scratch, &mut encoded);
        }
        Ok(Response::new(EncodedResponse(encoded)))
    }

    type WatchAreaStream = watch::WatchStream;

    async fn watch_area(
        &self,
        request: Request<pb::WatchAreaRequest>,
    ) -> Result<Response<Self::WatchAreaStream>, Status> {
        let (watch, interval) = parse::watch(&self.index, request.get_ref())?;
        Ok(Response::new(watch::stream(self.clone(), watch, interval)))
    }

    async fn get_driver_track(
        &self,
        request: Request<pb::GetDriverTrackRequest>,
    ) -> Result<Response<pb::GetDriverTrackResponse>, Status> {
        let driver: DriverId = name(&request.get_ref().driver, "driver")?;
        let now = self.clock.now();
        // The track can be newer than the position that another replica has shared.
        let is_seen = |track: &Track| {
            track.end_ms() >= now.timestamp_millis() - FORGET_AFTER_S * 1_000
                || self.index.newest_position(driver, now).is_some()
        };
        let track = self
            .tracks
            .latest(driver)
            .await
            .filter(is_seen)
            .ok_or(Refusal::DriverNotSeen(driver))?;
        Ok(Response::new(pb::GetDriverTrackResponse {
            driver: driver.name(),
            legs: track.into_legs().iter().map(track_leg).collect(),
        }))
    }

    async fn list_track_positions(
        &self,
        request: Request<pb::ListTrackPositionsRequest>,
    ) -> Result<Response<pb::ListTrackPositionsResponse>, Status> {
        let request = request.get_ref();
        let driver: DriverId = name(&request.driver, "driver")?;
        let listed = if request.includes_earlier_trips {
            self.tracks.list_all(driver, request.start_time_ms).await
        } else {
            self.tracks.list_latest(driver, request.start_time_ms).await
        };
        Ok(Response::new(pb::ListTrackPositionsResponse {
            positions: listed.fixes.into_iter().map(Into::into).collect(),
            clock_lag_s: listed.clock_lag_s,
            is_partial: listed.is_partial,
        }))
    }

    async fn get_driver_position(
        &self,
        request: Request<pb::GetDriverPositionRequest>,
    ) -> Result<Response<pb::GetDriverPositionResponse>, Status> {
        let driver: DriverId = name(&request.get_ref().driver, "driver")?;
        if let Some(store) = &self.store {
            store.refresh_driver(driver).await;
        }
        let position = self
            .newest_position(driver, self.clock.now())
            .ok_or(Refusal::DriverNotSeen(driver))?;
        Ok(Response::new(position))
    }

    async fn get_driver_positions(
        &self,
        request: Request<pb::GetDriverPositionsRequest>,
    ) -> Result<Response<pb::GetDriverPositionsResponse>, Status> {
        let drivers = &request.get_ref().drivers;
        parse::at_most("drivers", drivers.len(), DRIVERS_MAX)?;
        let drivers = drivers
            .iter()
            .map(|driver| name(driver, "drivers"))
            .collect::<Result<Vec<DriverId>, FieldError>>()?;
        if let Some(store) = &self.store {
            stream::iter(&drivers)
                .for_each_concurrent(STORE_READS, |driver| store.refresh_driver(*driver))
                .await;
        }
        let now = self.clock.now();
        let positions = drivers
            .into_iter()
            .filter_map(|driver| self.newest_position(driver, now));
        Ok(Response::new(pb::GetDriverPositionsResponse {
            positions: positions.collect(),
        }))
    }

    async fn count_cells(
        &self,
        request: Request<pb::CountCellsRequest>,
    ) -> Result<Response<pb::CountCellsResponse>, Status> {
        let request = request.get_ref();
        let city = parse::city(&self.index, &request.city)?;
        let max_age_ms = parse::max_age_ms(request.max_age_ms, "max_age_ms")?;
        if let Some(store) = &self.store {
            store.refresh_city(city).await;
        }
        let mut counter = self
            .index
            .supply_counter(city, max_age_ms, self.clock.now());
        while counter.step() {
            tokio::task::yield_now().await;
        }
        let cells = counter
            .counts()
            .into_iter()
            .map(|(cell, available)| pb::CellCount {
                cell: cell.to_u64(),
                available: saturating_i32(available.into()),
            })
            .collect();
        Ok(Response::new(pb::CountCellsResponse { cells }))
    }
}

fn track_leg(leg: &Leg) -> pb::TrackLeg {
    let time = |ms| Timestamp::from_timestamp_millis(ms).map(to_timestamp);
    let gap = |ends: &[hexcab_types::Point; 2]| pb::TrackGap {
        start: Some(ends[0].into()),
        end: Some(ends[1].into()),
    };
    pb::TrackLeg {
        status: parse::to_status(leg.status).into(),
        start_time: time(leg.start_ms),
        end_time: time(leg.end_ms),
        distance_m: leg.distance_m,
        line: leg.line().into_iter().map(Into::into).collect(),
        tolerance_m: leg.tolerance_m.ceil() as i32,
        gaps: leg.gaps.iter().map(gap).collect(),
    }
}

fn saturating_i32(figure: i64) -> i32 {
    i32::try_from(figure).unwrap_or(i32::MAX)
}

#[cfg(test)]
mod tests;
