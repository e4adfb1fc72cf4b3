//! Clients for the trip service and the location service.
//!
//! Calls are not retried, with one exception: an offer or exchange with an unknown result is sent
//! once more with the same request id, so that a lost response does not delay the rider until the
//! next window. A budget limits this.

use std::{sync::Arc, time::Duration};

use anyhow::Context as _;
use hexcab_chassis::{
    client::{Channel, ClientConfig, channel},
    retry::RetryBudget,
};
use hexcab_cities::Need;
use hexcab_market::window::{
    plan::{PickupCandidate, PositionTrust},
    reserved_vehicles::NeedBits,
};
use hexcab_proto::{
    convert::{self, FieldError, to_timestamp},
    location::v1::{
        DriverStatus, FindNearbyBatchRequest, FindNearbyRequest, FindNearbyResponse,
        GetDriverPositionRequest, NearbyDriver, location_service_client::LocationServiceClient,
    },
    trip::v1::{
        ExchangeTripsRequest, GetFairSharesRequest, GetFairSharesResponse, GetQueuesRequest,
        GetTripRequest, ListTripsRequest, OfferTripRequest, QueuePlace, SaveFairSharesRequest,
        SaveQueuesRequest, SearchTripsRequest, State, Trip, TripQuery,
        queue_service_client::QueueServiceClient,
        trip_search_service_client::TripSearchServiceClient,
        trip_service_client::TripServiceClient,
    },
};
use hexcab_types::{DriverId, Point, ProductId, Timestamp, TripId};
use tonic::{Code, Status};

use crate::{config::Config, domain::queues::WaitingDriver, wire};

const ACTIVE: [State; 5] = [
    State::Requested,
    State::Offered,
    State::EnRoute,
    State::Arrived,
    State::InProgress,
];
/// Trips per page. With all their exclusions, they stay well below gRPC's limit of 4 MiB.
const PAGE_SIZE: i32 = 500;
/// Maximum size of a response of location, bytes. A driver needs about 100, and a search can return
/// 1,000 drivers.
const DRIVERS_RESPONSE_MAX: usize = 64 << 20;

#[derive(Debug, Default)]
pub struct CallResults {
    /// The number of calls with a response, refusals included.
    pub answered: usize,
    /// The error of the last call without a response.
    pub failure: Option<Status>,
}

impl CallResults {
    pub fn answer() -> Self {
        Self {
            answered: 1,
            failure: None,
        }
    }

    /// The result of a call without a response.
    pub fn failed(failure: Status) -> Self {
        Self {
            answered: 0,
            failure: Some(failure),
        }
    }

    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            answered: self.answered + other.answered,
            failure: other.failure.or(self.failure),
        }
    }

    /// Whether calls failed and none got a response. A single response shows that the service is
    /// available, so the failed calls can be repeated soon.
    pub fn is_unavailable(&self) -> bool {
        self.failure.is_some() && self.answered == 0
    }
}

#[derive(Clone)]
pub struct Trips {
    trips: TripServiceClient<Channel>,
    search: TripSearchServiceClient<Channel>,
    queues: QueueServiceClient<Channel>,
    retries: Arc<RetryBudget>,
}

#[derive(Clone)]
pub struct Location(LocationServiceClient<Channel>);

impl Trips {
    /// Creates the client. It connects when the first call is made.
    ///
    /// # Errors
    /// Fails when the endpoint is not a valid URL.
    pub fn new(config: &Config) -> anyhow::Result<Self> {
        let channel =
            to(&config.peers.trip, config, config.trip_timeout_ms).context("peers.trip")?;
        Ok(Self {
            trips: TripServiceClient::new(channel.clone()),
            search: TripSearchServiceClient::new(channel.clone()),
            queues: QueueServiceClient::new(channel),
            retries: Arc::default(),
        })
    }

    pub async fn list_active(&self, city: &str) -> Result<Vec<Trip>, Status> {
        let mut trips = Vec::new();
        let mut page_token = String::new();
        loop {
            let request = ListTripsRequest {
                city: city.to_owned(),
                states: ACTIVE.iter().map(|state| i32::from(*state)).collect(),
                page_size: PAGE_SIZE,
                page_token,
                ..ListTripsRequest::default()
            };
            let page = self.trips.clone().list_trips(request).await?.into_inner();
            trips.extend(page.trips);
            if page.next_page_token.is_empty() {
                return Ok(trips);
            }
            page_token = page.next_page_token;
        }
    }

    /// About `count` of the trips that have ended last.
    pub(crate) async fn list_ended(&self, city: &str, count: usize) -> Result<Vec<Trip>, Status> {
        let mut trips = Vec::new();
        let mut page_token = String::new();
        loop {
            let query = TripQuery {
                city: city.to_owned(),
                has_ended: true,
                ..TripQuery::default()
            };
            let request = SearchTripsRequest {
                query: Some(query),
                page_size: PAGE_SIZE,
                page_token,
            };
            let page = self
                .search
                .clone()
                .search_trips(request)
                .await?
                .into_inner();
            trips.extend(page.trips);
            if page.next_page_token.is_empty() || trips.len() >= count {
                return Ok(trips);
            }
            page_token = page.next_page_token;
        }
    }

    /// Gets a trip; `None` when it does not exist.
    pub async fn get(&self, trip: TripId) -> Result<Option<Trip>, Status> {
        match self
            .trips
            .clone()
            .get_trip(GetTripRequest { name: trip.name() })
            .await
        {
            Ok(answer) => Ok(answer.into_inner().trip),
            Err(status) if status.code() == Code::NotFound => Ok(None),
            Err(status) => Err(status),
        }
    }

    /// Makes an offer. It is sent a second time if the result of the first call is unknown.
    pub async fn offer(&self, request: &OfferTripRequest) -> Result<Trip, Status> {
        self.retries
            .run_until_known(|| self.offer_once(request))
            .await
    }

    /// Exchanges trips between drivers. The request is sent a second time if the result of the
    /// first call is unknown.
    pub async fn exchange(&self, request: &ExchangeTripsRequest) -> Result<Vec<Trip>, Status> {
        let once = || async { self.trips.clone().exchange_trips(request.clone()).await };
        let exchanged = self.retries.run_until_known(once).await?;
        Ok(exchanged.into_inner().trips)
    }

    /// The stored queues at ranks and airports of a city.
    pub async fn queues(&self, city: &str) -> Result<Vec<QueuePlace>, Status> {
        let request = GetQueuesRequest {
            city: city.to_owned(),
        };
        let stored = self.queues.clone().get_queues(request).await?;
        Ok(stored.into_inner().places)
    }

    pub async fn save_queues(
        &self,
        city: &str,
        places: Vec<QueuePlace>,
        now: Timestamp,
    ) -> Result<(), Status> {
        let request = SaveQueuesRequest {
            city: city.to_owned(),
            save_time: Some(to_timestamp(now)),
            places,
        };
        self.queues.clone().save_queues(request).await?;
        Ok(())
    }

    pub(crate) async fn fair_shares(&self, city: &str) -> Result<GetFairSharesResponse, Status> {
        let request = GetFairSharesRequest {
            city: city.to_owned(),
        };
        Ok(self
            .queues
            .clone()
            .get_fair_shares(request)
            .await?
            .into_inner())
    }

    pub(crate) async fn save_fair_shares(
        &self,
        request: SaveFairSharesRequest,
    ) -> Result<(), Status> {
        self.queues.clone().save_fair_shares(request).await?;
        Ok(())
    }

    async fn offer_once(&self, request: &OfferTripRequest) -> Result<Trip, Status> {
        let answer = self
            .trips
            .clone()
            .offer_trip(request.clone())
            .await?
            .into_inner();
        answer
            .trip
            .ok_or_else(|| Status::internal("the response of the trip service has no trip"))
    }
}

impl Location {
    /// Creates the client. It connects when the first call is made.
    ///
    /// # Errors
    /// Fails when the endpoint is not a valid URL.
    pub fn new(config: &Config) -> anyhow::Result<Self> {
        let channel = to(&config.peers.location, config, config.location_timeout_ms)
            .context("peers.location")?;
        let client = LocationServiceClient::new(channel);
        Ok(Self(client.max_decoding_message_size(DRIVERS_RESPONSE_MAX)))
    }

    pub async fn find_nearby(
        &self,
        query: FindNearbyRequest,
        needs: &[Need],
    ) -> Result<Vec<PickupCandidate>, Status> {
        let answer = self.0.clone().find_nearby(query).await?.into_inner();
        Ok(readable(&answer, |driver| wire::nearby(driver, needs)))
    }

    /// Finds the drivers near several pickups, in the order of the queries.
    pub async fn find_nearby_batch(
        &self,
        queries: Vec<FindNearbyRequest>,
        needs: &[Need],
    ) -> Result<Vec<Vec<PickupCandidate>>, Status> {
        let answers = self.find_batch(queries).await?;
        let near = |answer| readable(answer, |driver| wire::nearby(driver, needs));
        Ok(answers.iter().map(near).collect())
    }

    /// Finds the free drivers near the zones of several queues, in the order of the queries. Each
    /// query is for one product.
    pub async fn find_waiting(
        &self,
        queries: Vec<(ProductId, FindNearbyRequest)>,
        needs: &[Need],
    ) -> Result<Vec<Vec<WaitingDriver>>, Status> {
        let (products, queries): (Vec<_>, Vec<_>) = queries.into_iter().unzip();
        let answers = self.find_batch(queries).await?;
        let waiting =
            |(answer, product)| readable(answer, |driver| wire::waiting(driver, product, needs));
        Ok(answers.iter().zip(&products).map(waiting).collect())
    }

    async fn find_batch(
        &self,
        queries: Vec<FindNearbyRequest>,
    ) -> Result<Vec<FindNearbyResponse>, Status> {
        let asked = queries.len();
        let answer = self
            .0
            .clone()
            .find_nearby_batch(FindNearbyBatchRequest { queries })
            .await?
            .into_inner();
        if answer.answers.len() != asked {
            return Err(Status::internal(
                "the response of the location service has a different number of results than the request has queries",
            ));
        }
        Ok(answer.answers)
    }
}

/// Creates a location client for long-lived streams.
///
/// # Errors
/// Fails when the endpoint is not a valid URL.
pub fn location_streams(config: &Config) -> anyhow::Result<LocationServiceClient<Channel>> {
    let channel = to(&config.peers.location, config, 0).context("peers.location")?;
    Ok(LocationServiceClient::new(channel))
}

impl Location {
    /// Gets a driver's position as a candidate for a pickup; `None` when the position is older than
    /// `max_age_ms`, or doubtful.
    ///
    /// # Errors
    /// The error of the location service; NOT_FOUND when it has no position of the driver.
    pub async fn position(
        &self,
        driver: DriverId,
        pickup: Point,
        max_age_ms: i32,
        needs: &[Need],
    ) -> Result<Option<PickupCandidate>, Status> {
        let name = driver.name();
        let request = GetDriverPositionRequest { driver: name };
        let at = self
            .0
            .clone()
            .get_driver_position(request)
            .await?
            .into_inner();
        let position = convert::point(at.position, "position");
        Ok(position
            .ok()
            .filter(|_| at.age_ms <= max_age_ms && !at.doubtful)
            .map(|position| PickupCandidate {
                driver,
                position,
                distance_m: position.distance_m(pickup),
                age_ms: at.age_ms,
                heading_deg: wire::heading_deg(at.moving, at.heading_deg),
                has_trip: at.status() == DriverStatus::EnRoute,
                offers: NeedBits::new(at.features.iter().map(String::as_str), needs),
                trust: PositionTrust::Good,
            }))
    }
}

/// Creates a channel to another service. Calls include the service token.
///
/// # Errors
/// Fails when the endpoint is not a valid URL.
pub fn to(endpoint: &str, config: &Config, timeout_ms: u64) -> anyhow::Result<Channel> {
    let client = ClientConfig {
        timeout_ms: 0,
        service_token: config.peers_token.clone(),
    };
    channel(
        endpoint,
        &client.with_timeout(Duration::from_millis(timeout_ms)),
    )
}

fn readable<T>(
    answer: &FindNearbyResponse,
    read: impl Fn(&NearbyDriver) -> Result<T, FieldError>,
) -> Vec<T> {
    let read = answer.drivers.iter().filter_map(|driver| match read(driver) {
        Ok(nearby) => Some(nearby),
        Err(error) => {
            tracing::warn!(driver = driver.driver, %error, "cannot read a driver in a search result");
            None
        }
    });
    read.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_service_that_answered_one_call_is_available() {
        let silence = || CallResults::failed(Status::unavailable("away"));
        assert!(
            !CallResults::default().is_unavailable(),
            "there was no call"
        );
        assert!(silence().and(silence()).is_unavailable());
        assert!(!CallResults::answer().and(silence()).is_unavailable());
        assert!(!silence().and(CallResults::answer()).is_unavailable());
    }
}
