//! A fake of the location service: drivers at fixed points.

use std::{collections::HashSet, sync::Arc};

use futures::{StreamExt as _, stream};
use hexcab_chassis::Clock;
use hexcab_proto::location::v1::{self as loc, location_service_server::LocationService};
use hexcab_types::{DriverId, Point};
use parking_lot::Mutex;
use tonic::{Request, Response, Status};
use uuid::Uuid;

#[derive(Default)]
struct LocationState {
    drivers: Vec<(DriverId, Point)>,
    /// The drivers who report that they are on their way to a pickup.
    en_route: HashSet<DriverId>,
    down: bool,
    unanswered: Option<Point>,
    singles: usize,
    batches: Vec<usize>,
    /// The clock for the recording times of positions. Without it, the area cannot be watched.
    clock: Option<Clock>,
}

#[derive(Clone, Default)]
pub struct FakeLocation(Arc<Mutex<LocationState>>);

impl FakeLocation {
    pub fn driver_at(&self, point: Point) -> DriverId {
        let driver = DriverId::from(Uuid::now_v7());
        self.put(driver, point);
        driver
    }

    pub fn driver_en_route_at(&self, point: Point) {
        let driver = self.driver_at(point);
        self.0.lock().en_route.insert(driver);
    }

    /// Adds several free drivers at once.
    pub fn drivers_at<const N: usize>(&self, points: [Point; N]) {
        let drivers = points.map(|point| (DriverId::from(Uuid::now_v7()), point));
        self.0.lock().drivers.extend(drivers);
    }

    pub fn move_to(&self, driver: DriverId, point: Point) {
        let mut state = self.0.lock();
        let known = state.drivers.iter_mut().find(|(known, _)| *known == driver);
        known.unwrap().1 = point;
    }

    pub fn leave(&self, driver: DriverId) {
        self.0.lock().drivers.retain(|(known, _)| *known != driver);
    }

    /// Allows dispatch to watch the area.
    pub fn show(&self, clock: Clock) {
        self.0.lock().clock = Some(clock);
    }

    /// The positions of all drivers, and the drivers who left since the last response.
    fn turn(&self, published: &mut HashSet<DriverId>) -> Option<loc::WatchAreaResponse> {
        let state = self.0.lock();
        let now_ms = state.clock.as_ref()?.now().timestamp_millis();
        let seen = state.drivers.iter().map(|(driver, at)| loc::WatchedDriver {
            driver: driver.name(),
            position: Some((*at).into()),
            status: loc::DriverStatus::Available.into(),
            record_time_ms: now_ms,
            ..loc::WatchedDriver::default()
        });
        let here: HashSet<DriverId> = state.drivers.iter().map(|(driver, _)| *driver).collect();
        let left = published
            .difference(&here)
            .map(|driver| driver.name())
            .collect();
        *published = here;
        Some(loc::WatchAreaResponse {
            drivers: seen.collect(),
            left_drivers: left,
        })
    }

    pub fn put(&self, driver: DriverId, point: Point) {
        self.0.lock().drivers.push((driver, point));
    }

    pub fn set_down(&self, down: bool) {
        self.0.lock().down = down;
    }

    pub fn fail_at(&self, point: Point) {
        self.0.lock().unanswered = Some(point);
    }

    /// The number of single searches, and the sizes of the batches.
    pub fn calls(&self) -> (usize, Vec<usize>) {
        let state = self.0.lock();
        (state.singles, state.batches.clone())
    }

    fn nearby(state: &LocationState, asked: &loc::FindNearbyRequest) -> loc::FindNearbyResponse {
        assert_eq!(asked.city, "sf");
        if asked.product != "standard" {
            return loc::FindNearbyResponse::default();
        }
        let point = asked.point.unwrap();
        let point = Point::from_e7(point.lat_e7, point.lon_e7).unwrap();
        let excluded: HashSet<_> = asked.excluded_drivers.iter().collect();
        let status = |driver: &DriverId| {
            if state.en_route.contains(driver) {
                i32::from(loc::DriverStatus::EnRoute)
            } else {
                i32::from(loc::DriverStatus::Available)
            }
        };
        let found = state
            .drivers
            .iter()
            .filter(|(driver, _)| !excluded.contains(&driver.name()))
            .filter(|(driver, _)| {
                asked.statuses.is_empty() || asked.statuses.contains(&status(driver))
            });
        let mut drivers: Vec<_> = found
            .map(|(driver, at)| loc::NearbyDriver {
                driver: driver.name(),
                position: Some((*at).into()),
                distance_m: at.distance_m(point),
                age_ms: 1_500,
                status: status(driver),
                ..loc::NearbyDriver::default()
            })
            .collect();
        drivers.sort_by(|a, b| a.distance_m.total_cmp(&b.distance_m));
        drivers.truncate(asked.limit as usize);
        loc::FindNearbyResponse { drivers }
    }
}

#[tonic::async_trait]
impl LocationService for FakeLocation {
    async fn find_nearby(
        &self,
        request: Request<loc::FindNearbyRequest>,
    ) -> Result<Response<loc::FindNearbyResponse>, Status> {
        let mut state = self.0.lock();
        if state.down {
            return Err(Status::unavailable("the test requested this error"));
        }
        let unanswered = state.unanswered.map(Into::into);
        if unanswered.is_some() && request.get_ref().point == unanswered {
            return Err(Status::unavailable(
                "the test requested this error at this point",
            ));
        }
        state.singles += 1;
        Ok(Response::new(Self::nearby(&state, request.get_ref())))
    }

    async fn find_nearby_batch(
        &self,
        request: Request<loc::FindNearbyBatchRequest>,
    ) -> Result<Response<loc::FindNearbyBatchResponse>, Status> {
        let mut state = self.0.lock();
        if state.down {
            return Err(Status::unavailable("the test requested this error"));
        }
        let queries = &request.get_ref().queries;
        state.batches.push(queries.len());
        let answers = queries
            .iter()
            .map(|query| Self::nearby(&state, query))
            .collect();
        Ok(Response::new(loc::FindNearbyBatchResponse { answers }))
    }

    async fn watch_area(
        &self,
        request: Request<loc::WatchAreaRequest>,
    ) -> Result<Response<stream::BoxStream<'static, Result<loc::WatchAreaResponse, Status>>>, Status>
    {
        assert!(!request.get_ref().cells.is_empty());
        let every = tokio::time::interval(std::time::Duration::from_millis(20));
        let turns = stream::unfold(
            (self.clone(), HashSet::new(), every),
            |(this, mut published, mut every)| async move {
                every.tick().await;
                let turn = this
                    .turn(&mut published)
                    .ok_or_else(|| Status::unavailable("the test does not allow watching"));
                Some((turn, (this, published, every)))
            },
        );
        Ok(Response::new(turns.boxed()))
    }
}
