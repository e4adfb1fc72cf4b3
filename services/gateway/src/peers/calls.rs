//! Calls that several parts of the gateway make.

use std::time::Duration;

use hexcab_chassis::client::Channel;
use hexcab_cities::{RULES_HEALTH, WorkSpan};
use hexcab_proto::{
    convert::{timestamp, to_timestamp},
    dispatch::v1::{ExplainSuggestionRequest, ExplainSuggestionResponse},
    identity::v1::{
        self as proto, Driver, GetDriverRequest, RecordWorkRequest, SendCodeRequest,
        SendCodeResponse,
    },
    location::v1::{
        GetDriverPositionRequest, GetDriverPositionResponse, GetDriverPositionsRequest,
    },
    pricing::v1::GetQuoteKeyRequest,
    trip::v1::{
        GetDriverRatingRequest, GetDriverRatingResponse, GetTripRatingRequest, GetTripRequest,
        ListBookingsRequest, ListBookingsResponse, ListTripsRequest, ListTripsResponse, State,
        Trip,
    },
};
use hexcab_types::{DriverId, RiderId, Timestamp, TripId};
use tokio::time::timeout;
use tonic::Status;
use tonic_health::pb::{
    HealthCheckRequest, health_check_response::ServingStatus, health_client::HealthClient,
};

use super::{Location, Peers, PingStreams};
use crate::{api::problem::Problem, call};

/// How long a page with rules waits for what a service says about them.
const RULES_TIMEOUT: Duration = Duration::from_secs(1);
const NOT_SERVING: &str = "NOT_SERVING";
/// States in which a trip has an offer or a driver.
pub const DRIVER_STATES: [State; 4] = [
    State::Offered,
    State::EnRoute,
    State::Arrived,
    State::InProgress,
];
/// States in which a rider waits for a driver or rides.
pub const RIDER_STATES: [State; 5] = [
    State::Requested,
    State::Offered,
    State::EnRoute,
    State::Arrived,
    State::InProgress,
];

/// The largest page of the trip service.
const TRIPS_PAGE_MAX: i32 = 1_000;

impl Peers {
    /// The trips for which a rider or their passengers wait or in which they are, the newest first.
    pub async fn running_trips(&self, rider: RiderId) -> Result<Vec<Trip>, Problem> {
        let request = ListTripsRequest {
            rider: rider.name(),
            states: RIDER_STATES.map(i32::from).into(),
            page_size: TRIPS_PAGE_MAX,
            ..ListTripsRequest::default()
        };
        Ok(self.list_trips(request).await?.trips)
    }

    /// The stars that a rider has given their trip; none if they have not rated it.
    ///
    /// # Errors
    /// 404 TRIP_NOT_FOUND for the trip of somebody else.
    pub async fn trip_rating(&self, rider: RiderId, trip: String) -> Result<Option<i32>, Problem> {
        let request = GetTripRatingRequest {
            trip,
            rider: rider.name(),
        };
        let stars = call!(self.ratings, get_trip_rating(request)).await?.stars;
        Ok((stars != 0).then_some(stars))
    }

    pub async fn driver_rating(
        &self,
        driver: DriverId,
    ) -> Result<GetDriverRatingResponse, Problem> {
        let request = GetDriverRatingRequest {
            driver: driver.name(),
        };
        call!(self.ratings, get_driver_rating(request)).await
    }

    pub async fn list_bookings(
        &self,
        request: ListBookingsRequest,
    ) -> Result<ListBookingsResponse, Problem> {
        call!(self.bookings, list_bookings(request)).await
    }

    /// Gets a driver. There is no retry, because the gateway asks again after a few seconds.
    ///
    /// # Errors
    /// The error of the identity service. NOT_FOUND for a driver without an account, also if the
    /// gateway has no identity service.
    pub async fn driver(&self, driver: DriverId) -> Result<Driver, Status> {
        let no_account = || Status::not_found("the driver has no account");
        let identity = self.identity.as_ref().ok_or_else(no_account)?;
        let request = GetDriverRequest {
            name: driver.name(),
        };
        let mut drivers = identity.drivers.client.clone();
        let response = drivers.get_driver(request).await?;
        response.into_inner().driver.ok_or_else(no_account)
    }

    /// Records the work of a driver, and gets all of it since a time. There is no retry, because
    /// the gateway sends it again with the next work.
    ///
    /// # Errors
    /// The error of the identity service. UNAVAILABLE if the gateway has none.
    pub async fn record_work(
        &self,
        driver: DriverId,
        work: &[WorkSpan],
        since: Timestamp,
    ) -> Result<Vec<WorkSpan>, Status> {
        let no_identity = || Status::unavailable("the gateway has no identity service");
        let identity = self.identity.as_ref().ok_or_else(no_identity)?;
        let request = RecordWorkRequest {
            driver: driver.name(),
            spans: work.iter().map(work_span).collect(),
            since_time: Some(to_timestamp(since)),
        };
        let mut shifts = identity.shifts.client.clone();
        let recorded = shifts.record_work(request).await?.into_inner();
        let read = |span: proto::WorkSpan| {
            Some(WorkSpan {
                start: timestamp(span.start_time, "start_time").ok()?,
                end: timestamp(span.end_time, "end_time").ok()?,
                driving: span.driving,
            })
        };
        Ok(recorded.spans.into_iter().filter_map(read).collect())
    }

    /// Sends a code to a phone. There is no retry: if the provider of messages answers too late, it
    /// has sent the message, and each attempt would send another one.
    pub async fn send_code(&self, request: SendCodeRequest) -> Result<SendCodeResponse, Problem> {
        let mut accounts = self.identity()?.accounts.client.clone();
        Ok(accounts.send_code(request).await?.into_inner())
    }

    /// Gets a driver's position. There is no retry, because the gateway asks again after a few
    /// seconds.
    pub async fn driver_position(
        &self,
        driver: DriverId,
    ) -> Result<GetDriverPositionResponse, Status> {
        let request = GetDriverPositionRequest {
            driver: driver.name(),
        };
        let response = self
            .location
            .client
            .clone()
            .get_driver_position(request)
            .await?;
        Ok(response.into_inner())
    }

    /// Gets the positions of at most 1,000 drivers, without those who were not seen lately. There
    /// is no retry, because the gateway asks again after a few seconds.
    pub async fn driver_positions(
        &self,
        drivers: impl Iterator<Item = DriverId>,
    ) -> Result<Vec<GetDriverPositionResponse>, Status> {
        let request = GetDriverPositionsRequest {
            drivers: drivers.map(|driver| driver.name()).collect(),
        };
        let mut location = self.location.client.clone();
        let response = location.get_driver_positions(request).await?;
        Ok(response.into_inner().positions)
    }

    /// Gets what dispatch knows about a suggestion. There is no retry, because a suggestion is only
    /// a hint.
    pub async fn explain_suggestion(
        &self,
        request: ExplainSuggestionRequest,
    ) -> Result<ExplainSuggestionResponse, Status> {
        let response = self
            .dispatch
            .client
            .clone()
            .explain_suggestion(request)
            .await?;
        Ok(response.into_inner())
    }

    /// Gets the public key that verifies quotes. There is no retry, because the gateway asks again
    /// after a few seconds.
    ///
    /// # Errors
    /// The error of pricing.
    pub async fn quote_key(&self) -> Result<Vec<u8>, Status> {
        let mut pricing = self.pricing.client.clone();
        let response = pricing.get_quote_key(GetQuoteKeyRequest {}).await?;
        Ok(response.into_inner().public_key)
    }

    /// Gets a trip.
    ///
    /// # Errors
    /// 404 TRIP_NOT_FOUND, or 503 when the trip service is unavailable.
    pub async fn get_trip(&self, trip: TripId) -> Result<Trip, Problem> {
        let request = GetTripRequest { name: trip.name() };
        let response = call!(self.trip, get_trip(request)).await?;
        required_trip(response.trip)
    }

    pub async fn list_trips(
        &self,
        request: ListTripsRequest,
    ) -> Result<ListTripsResponse, Problem> {
        call!(self.trip, list_trips(request)).await
    }

    /// A location client without a timeout, for the drivers of a whole city.
    pub fn watches(&self) -> Location {
        self.watches.clone()
    }

    pub fn ping_streams(&self) -> PingStreams {
        self.ping_streams.clone()
    }

    /// Asks every service whether it is serving.
    pub async fn health(&self) -> Vec<(&'static str, Result<(), String>)> {
        futures::future::join_all(self.channels.iter().map(async |(name, channel)| {
            (
                *name,
                serving(channel.clone(), hexcab_chassis::DEPENDENCIES_HEALTH).await,
            )
        }))
        .await
    }

    /// The services that refuse the present file of a city. One that does not answer soon is left
    /// out.
    pub async fn refusing_rules(&self) -> Vec<&'static str> {
        let asked = self.channels.iter().map(async |(name, channel)| {
            let answer = timeout(RULES_TIMEOUT, serving(channel.clone(), RULES_HEALTH)).await;
            (answer == Ok(Err(NOT_SERVING.to_owned()))).then_some(*name)
        });
        let answers = futures::future::join_all(asked).await;
        answers.into_iter().flatten().collect()
    }
}

/// The trip in a response. A response without one is a bug of the service.
///
/// # Errors
/// 500 INTERNAL when the trip is missing.
pub fn required_trip(trip: Option<Trip>) -> Result<Trip, Problem> {
    trip.ok_or_else(|| {
        tracing::error!("a response of the trip service contains no trip");
        Problem::internal()
    })
}

async fn serving(channel: Channel, service: &str) -> Result<(), String> {
    let mut health = HealthClient::new(channel);
    let request = HealthCheckRequest {
        service: service.to_owned(),
    };
    let response = health
        .check(request)
        .await
        .map_err(|status| format!("{:?}", status.code()))?;
    match response.into_inner().status() {
        ServingStatus::Serving => Ok(()),
        ServingStatus::NotServing => Err(NOT_SERVING.to_owned()),
        ServingStatus::Unknown | ServingStatus::ServiceUnknown => Err("UNKNOWN".to_owned()),
    }
}

pub fn work_span(span: &WorkSpan) -> proto::WorkSpan {
    proto::WorkSpan {
        start_time: Some(to_timestamp(span.start)),
        end_time: Some(to_timestamp(span.end)),
        driving: span.driving,
    }
}
