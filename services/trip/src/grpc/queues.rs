//! The gRPC service `hexcab.trip.v1.QueueService`: stores queues and fair shares for dispatch.

use hexcab_proto::{
    convert::{FieldError, name, parsed, timestamp, to_timestamp},
    trip::v1::{
        EarningsDeficit, GetFairSharesRequest, GetFairSharesResponse, GetQueuesRequest,
        GetQueuesResponse, QueuePlace, SaveFairSharesRequest, SaveFairSharesResponse,
        SaveQueuesRequest, SaveQueuesResponse, queue_service_server::QueueService,
    },
};
use hexcab_types::{CityId, DriverId};
use tonic::{Request, Response, Status};

use crate::store::{StoredPlace, StoredShares, TripStore};

const PLACES_MAX: usize = 5_000;

pub struct QueueApi {
    trips: TripStore,
}

impl QueueApi {
    pub const fn new(trips: TripStore) -> Self {
        Self { trips }
    }
}

#[tonic::async_trait]
impl QueueService for QueueApi {
    async fn save_queues(
        &self,
        request: Request<SaveQueuesRequest>,
    ) -> Result<Response<SaveQueuesResponse>, Status> {
        let request = request.into_inner();
        let city: CityId = parsed(&request.city, "city")?;
        let saved_at = timestamp(request.save_time, "save_time")?;
        if request.places.len() > PLACES_MAX {
            let problem = format!("must have at most {PLACES_MAX} entries");
            return Err(FieldError::new("places", problem).into());
        }
        let places = request
            .places
            .iter()
            .enumerate()
            .map(|(at, place)| stored_place(at, place))
            .collect::<Result<Vec<_>, _>>()?;
        self.trips.save_queues(&city, saved_at, places).await?;
        Ok(Response::new(SaveQueuesResponse {}))
    }

    async fn get_queues(
        &self,
        request: Request<GetQueuesRequest>,
    ) -> Result<Response<GetQueuesResponse>, Status> {
        let city: CityId = parsed(&request.get_ref().city, "city")?;
        let places = self.trips.queues(&city).await?;
        Ok(Response::new(GetQueuesResponse {
            places: places.into_iter().map(Into::into).collect(),
        }))
    }

    async fn save_fair_shares(
        &self,
        request: Request<SaveFairSharesRequest>,
    ) -> Result<Response<SaveFairSharesResponse>, Status> {
        let request = request.into_inner();
        let city: CityId = parsed(&request.city, "city")?;
        if !request.deficits.iter().all(|it| it.rides.is_finite()) {
            return Err(FieldError::new("deficits.rides", "must be a finite number").into());
        }
        let shares = StoredShares {
            saved_at: timestamp(request.save_time, "save_time")?,
            drivers: request
                .deficits
                .iter()
                .map(|it| name(&it.driver, "deficits.driver").map(DriverId::uuid))
                .collect::<Result<_, _>>()?,
            deficits: request.deficits.iter().map(|it| it.rides).collect(),
        };
        self.trips.save_fair_shares(&city, &shares).await?;
        Ok(Response::new(SaveFairSharesResponse {}))
    }

    async fn get_fair_shares(
        &self,
        request: Request<GetFairSharesRequest>,
    ) -> Result<Response<GetFairSharesResponse>, Status> {
        let city: CityId = parsed(&request.get_ref().city, "city")?;
        let stored = self.trips.fair_shares(&city).await?;
        Ok(Response::new(GetFairSharesResponse {
            save_time: stored.as_ref().map(|it| to_timestamp(it.saved_at)),
            deficits: stored
                .into_iter()
                .flat_map(|it| it.drivers.into_iter().zip(it.deficits))
                .map(|(driver, rides)| EarningsDeficit {
                    driver: DriverId::from(driver).name(),
                    rides,
                })
                .collect(),
        }))
    }
}

fn stored_place(at: usize, place: &QueuePlace) -> Result<StoredPlace, FieldError> {
    let field = |name: &str| format!("places[{at}].{name}");
    if place.queue.is_empty() {
        return Err(FieldError::new(field("queue"), "is required"));
    }
    let ride_at = place
        .ride_time
        .map(|at| timestamp(Some(at), &field("ride_time")));
    Ok(StoredPlace {
        queue: place.queue.clone(),
        driver: name(&place.driver, &field("driver"))?,
        joined_at: timestamp(place.join_time, &field("join_time"))?,
        seen_at: timestamp(place.seen_time, &field("seen_time"))?,
        ride_at: ride_at.transpose()?,
    })
}

impl From<StoredPlace> for QueuePlace {
    fn from(place: StoredPlace) -> Self {
        Self {
            queue: place.queue,
            driver: place.driver.name(),
            join_time: Some(to_timestamp(place.joined_at)),
            seen_time: Some(to_timestamp(place.seen_at)),
            ride_time: place.ride_at.map(to_timestamp),
        }
    }
}
