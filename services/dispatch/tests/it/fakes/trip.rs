//! A fake of the trip service: it keeps trips in memory, publishes their events, and applies some
//! of the real rules to offers and exchanges.

use std::{
    collections::{BTreeMap, HashMap, HashSet, VecDeque},
    future::Future,
    pin::Pin,
    sync::Arc,
};

use hexcab_bus::{Outgoing, Producer, topic};
use hexcab_chassis::{Clock, status::error};
use hexcab_proto::{
    convert::to_timestamp,
    trip::v1::{
        self as trip, State, Trip, TripEvent, queue_service_server::QueueService,
        trip_service_server::TripService,
    },
};
use hexcab_types::{DriverId, Point, TripId};
use parking_lot::Mutex;
use prost::Message as _;
use tonic::{Code, Request, Response, Status};
use uuid::Uuid;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// The offer is made, but its response is lost.
    AnswerLost,
}

/// The time limit of requests and exchanges, so that none expires during a test.
const LONG: chrono::TimeDelta = chrono::TimeDelta::days(1);

#[derive(Default)]
struct TripState {
    trips: BTreeMap<TripId, Trip>,
    answers: HashMap<String, (trip::OfferTripRequest, Trip)>,
    offers: Vec<trip::OfferTripRequest>,
    exchanges: Vec<trip::ExchangeTripsRequest>,
    stale: bool,
    exchanges_off: bool,
    faults: VecDeque<Fault>,
    /// Drivers who are busy for a reason that dispatch does not know.
    busy: HashSet<String>,
    /// Drivers whom every rider has blocked.
    blocked: HashSet<String>,
    down: bool,
    silent: bool,
    listings: usize,
    /// The places of drivers at ranks that dispatch has stored.
    queues: Vec<trip::QueuePlace>,
    fair_shares: trip::GetFairSharesResponse,
}

#[derive(Clone)]
pub struct FakeTrip {
    state: Arc<Mutex<TripState>>,
    producer: Producer,
    clock: Clock,
}

impl FakeTrip {
    pub fn new(producer: Producer, clock: Clock) -> Self {
        Self {
            state: Arc::default(),
            producer,
            clock,
        }
    }

    pub async fn request(&self, pickup: Point) -> TripId {
        self.request_in(pickup, None).await
    }

    pub async fn request_in(&self, pickup: Point, traceparent: Option<&str>) -> TripId {
        self.request_told_in(pickup, traceparent, traceparent).await
    }

    /// Creates a request and publishes its event, possibly in another trace than the ride's.
    pub async fn request_told_in(
        &self,
        pickup: Point,
        traceparent: Option<&str>,
        told_in: Option<&str>,
    ) -> TripId {
        let id = TripId::from(Uuid::now_v7());
        let now = self.clock.now();
        let trip = Trip {
            name: id.name(),
            city: "sf".into(),
            product: "standard".into(),
            state: State::Requested.into(),
            version: 1,
            pickup: Some(pickup.into()),
            dropoff: Some(pickup.into()),
            trip_duration_s: 600,
            create_time: Some(to_timestamp(now)),
            update_time: Some(to_timestamp(now)),
            request_expire_time: Some(to_timestamp(now + LONG)),
            traceparent: traceparent.unwrap_or_default().to_owned(),
            ..Trip::default()
        };
        self.state.lock().trips.insert(id, trip.clone());
        self.tell_in(&trip, told_in).await;
        id
    }

    /// Changes a trip, and publishes the event of the new version.
    pub async fn change(&self, id: TripId, change: impl FnOnce(&mut Trip)) -> Trip {
        let after = {
            let mut state = self.state.lock();
            let trip = state.trips.get_mut(&id).unwrap();
            trip.version += 1;
            trip.update_time = Some(to_timestamp(self.clock.now()));
            change(trip);
            trip.clone()
        };
        self.tell(&after).await;
        after
    }

    /// The driver declines the open offer.
    pub async fn decline(&self, id: TripId) -> Trip {
        self.change(id, |trip| {
            trip.excluded_drivers
                .extend(trip.offer.take().map(|offer| offer.driver));
            trip.set_state(State::Requested);
        })
        .await
    }

    /// The driver misses the open offer.
    pub async fn miss(&self, id: TripId) -> Trip {
        self.change(id, |trip| {
            let driver = trip.offer.take().unwrap().driver;
            trip.exclusions.push(trip::Exclusion {
                driver: driver.clone(),
                epoch: trip.epoch,
                reason: trip::ExclusionReason::TimedOut.into(),
            });
            trip.excluded_drivers.push(driver);
            trip.set_state(State::Requested);
        })
        .await
    }

    /// The driver accepts the open offer.
    pub async fn accept(&self, id: TripId) -> Trip {
        let until = self.clock.now() + LONG;
        self.change(id, |trip| {
            trip.driver = trip.offer.take().unwrap().driver;
            trip.set_state(State::EnRoute);
            trip.exchange_until_time = Some(to_timestamp(until));
        })
        .await
    }

    /// Assigns a driver to the trip without an offer.
    pub async fn give(&self, id: TripId, driver: DriverId) -> Trip {
        let until = self.clock.now() + LONG;
        self.change(id, |trip| {
            trip.driver = driver.name();
            trip.exchange_until_time = Some(to_timestamp(until));
            trip.set_state(State::EnRoute);
        })
        .await
    }

    pub async fn end(&self, id: TripId) -> Trip {
        self.change(id, |trip| {
            trip.offer = None;
            trip.set_state(State::Cancelled);
        })
        .await
    }

    /// Publishes the event of a trip's version, unless events are lost.
    pub async fn tell(&self, trip: &Trip) {
        self.tell_in(trip, Some(&trip.traceparent)).await;
    }

    async fn tell_in(&self, trip: &Trip, context: Option<&str>) {
        if self.state.lock().silent {
            return;
        }
        let event = TripEvent {
            trip: trip.name.clone(),
            version: trip.version,
            after: Some(trip.clone()),
            ..TripEvent::default()
        };
        let event = Outgoing {
            topic: topic::TRIP,
            key: trip.city.clone(),
            kind: "hexcab.trip.v1.TripEvent".into(),
            source: "trip",
            subject: trip.name.clone(),
            time: self.clock.now(),
            payload: event.encode_to_vec(),
            traceparent: context.filter(|text| !text.is_empty()).map(str::to_owned),
        };
        self.producer.publish(event).await.unwrap();
    }

    pub fn trip(&self, id: TripId) -> Trip {
        self.state.lock().trips[&id].clone()
    }

    /// All offers that dispatch sent, including refused and repeated ones.
    pub fn offers(&self) -> Vec<trip::OfferTripRequest> {
        self.state.lock().offers.clone()
    }

    /// All exchanges that dispatch sent, including refused ones.
    pub fn exchanges(&self) -> Vec<trip::ExchangeTripsRequest> {
        self.state.lock().exchanges.clone()
    }

    /// Refuses the next exchange, as if a trip had changed.
    pub fn refuse_next_exchange(&self) {
        self.state.lock().stale = true;
    }

    pub fn refuse_exchanges(&self) {
        self.state.lock().exchanges_off = true;
    }

    fn exchange(&self, asked: &trip::ExchangeTripsRequest) -> Result<Vec<Trip>, Status> {
        let mut state = self.state.lock();
        state.exchanges.push(asked.clone());
        if state.exchanges_off {
            return Err(refused(Code::FailedPrecondition, "EXCHANGE_OFF"));
        }
        let id = |leg: &trip::ExchangeLeg| TripId::from_name(&leg.trip).unwrap();
        let fits = asked.legs.iter().all(|leg| {
            let trip = &state.trips[&id(leg)];
            trip.version == leg.version && trip.driver == leg.held_driver
        });
        if std::mem::take(&mut state.stale) || !fits {
            return Err(refused(Code::Aborted, "EXCHANGE_STALE"));
        }
        let now = self.clock.now();
        let mut after = Vec::new();
        for leg in &asked.legs {
            let trip = state.trips.get_mut(&id(leg)).unwrap();
            let former = std::mem::replace(&mut trip.driver, leg.driver.clone());
            trip.excluded_drivers
                .extend(Some(former).filter(|former| !former.is_empty()));
            trip.version += 1;
            trip.epoch += 1;
            trip.update_time = Some(to_timestamp(now));
            trip.exchange_until_time = Some(to_timestamp(now + LONG));
            trip.set_state(State::EnRoute);
            after.push(trip.clone());
        }
        Ok(after)
    }

    pub fn offers_of(&self, id: TripId) -> Vec<trip::OfferTripRequest> {
        self.offers()
            .into_iter()
            .filter(|offer| offer.name == id.name())
            .collect()
    }

    /// The drivers of the stored queues, in their order.
    pub fn queued(&self) -> Vec<String> {
        let state = self.state.lock();
        state
            .queues
            .iter()
            .map(|place| place.driver.clone())
            .collect()
    }

    pub fn listings(&self) -> usize {
        self.state.lock().listings
    }

    pub fn fail_next(&self, faults: impl IntoIterator<Item = Fault>) {
        self.state.lock().faults.extend(faults);
    }

    pub fn block(&self, driver: DriverId) {
        self.state.lock().blocked.insert(driver.name());
    }

    /// Refuses all further offers to this driver as busy.
    pub fn call_busy(&self, driver: DriverId) {
        self.state.lock().busy.insert(driver.name());
    }

    pub fn saved_deficits(&self) -> usize {
        self.state.lock().fair_shares.deficits.len()
    }

    pub fn set_down(&self, down: bool) {
        self.state.lock().down = down;
    }

    /// Stops or resumes the publishing of events.
    pub fn lose_events(&self, silent: bool) {
        self.state.lock().silent = silent;
    }

    fn up(&self) -> Result<(), Status> {
        if self.state.lock().down {
            Err(refused(Code::Unavailable, "AWAY"))
        } else {
            Ok(())
        }
    }

    fn decide(&self, asked: &trip::OfferTripRequest) -> Result<(Trip, bool, bool), Status> {
        let mut state = self.state.lock();
        state.offers.push(asked.clone());
        let fault = state.faults.pop_front();
        if let Some((before, answer)) = state.answers.get(&asked.request_id) {
            return if before == asked {
                Ok((answer.clone(), fault == Some(Fault::AnswerLost), false))
            } else {
                Err(refused(Code::InvalidArgument, "REQUEST_ID_REUSED"))
            };
        }
        if state.blocked.contains(&asked.driver) {
            return Err(refused(Code::FailedPrecondition, "DRIVER_EXCLUDED"));
        }
        let busy = state
            .trips
            .values()
            .any(|trip| driver_of(trip) == asked.driver)
            || state.busy.contains(&asked.driver);
        let id = TripId::from_name(&asked.name).unwrap();
        let trip = state
            .trips
            .get_mut(&id)
            .ok_or_else(|| refused(Code::NotFound, "TRIP_NOT_FOUND"))?;
        if trip.version != asked.version {
            return Err(refused(Code::Aborted, "TRIP_CHANGED"));
        }
        if trip.state() != State::Requested {
            return Err(refused(Code::FailedPrecondition, "OFFER_PENDING"));
        }
        let missed = |it: &trip::Exclusion| it.driver == asked.driver;
        if trip.excluded_drivers.contains(&asked.driver) && !trip.exclusions.iter().any(missed) {
            return Err(refused(Code::FailedPrecondition, "DRIVER_EXCLUDED"));
        }
        if busy {
            return Err(refused(Code::FailedPrecondition, "DRIVER_BUSY"));
        }
        trip.version += 1;
        trip.epoch += 1;
        trip.set_state(State::Offered);
        trip.offer = Some(trip::Offer {
            driver: asked.driver.clone(),
            epoch: trip.epoch,
            decision: asked.decision.clone(),
            ..trip::Offer::default()
        });
        let after = trip.clone();
        state
            .answers
            .insert(asked.request_id.clone(), (asked.clone(), after.clone()));
        Ok((after, fault == Some(Fault::AnswerLost), true))
    }
}

fn driver_of(trip: &Trip) -> String {
    match trip.state() {
        State::Offered => trip.offer.as_ref().unwrap().driver.clone(),
        State::EnRoute | State::Arrived | State::InProgress => trip.driver.clone(),
        State::Unspecified
        | State::Scheduled
        | State::Requested
        | State::Completed
        | State::Cancelled
        | State::Expired => String::new(),
    }
}

fn refused(code: Code, reason: &str) -> Status {
    error(code, reason, "trip.hexcab", "the test requested this error")
}

/// Implements methods that dispatch does not call, in the form that `async_trait` generates.
macro_rules! unused {
    ($api:ident: $($method:ident: $request:ident => $response:ident),* $(,)?) => {
        $(fn $method<'a, 'b>(
            &'a self,
            _: Request<$api::$request>,
        ) -> Pin<Box<dyn Future<Output = Result<Response<$api::$response>, Status>> + Send + 'b>>
        where
            'a: 'b,
            Self: 'b,
        {
            Box::pin(async { Err(Status::unimplemented("dispatch does not call this method")) })
        })*
    };
}

#[tonic::async_trait]
impl TripService for FakeTrip {
    async fn get_trip(
        &self,
        request: Request<trip::GetTripRequest>,
    ) -> Result<Response<trip::GetTripResponse>, Status> {
        self.up()?;
        let id = TripId::from_name(&request.get_ref().name).unwrap();
        let trip = self
            .state
            .lock()
            .trips
            .get(&id)
            .cloned()
            .ok_or_else(|| refused(Code::NotFound, "TRIP_NOT_FOUND"))?;
        Ok(Response::new(trip::GetTripResponse { trip: Some(trip) }))
    }

    /// Returns pages of two trips, whatever page size is requested.
    async fn list_trips(
        &self,
        request: Request<trip::ListTripsRequest>,
    ) -> Result<Response<trip::ListTripsResponse>, Status> {
        self.up()?;
        let asked = request.get_ref();
        let mut state = self.state.lock();
        state.listings += usize::from(asked.page_token.is_empty());
        let skip: usize = asked.page_token.parse().unwrap_or_default();
        let wanted = |trip: &&Trip| asked.states.contains(&trip.state) && trip.city == asked.city;
        let trips: Vec<Trip> = state
            .trips
            .values()
            .rev()
            .filter(wanted)
            .skip(skip)
            .take(2)
            .cloned()
            .collect();
        let next_page_token = if trips.len() == 2 {
            (skip + 2).to_string()
        } else {
            String::new()
        };
        Ok(Response::new(trip::ListTripsResponse {
            trips,
            next_page_token,
        }))
    }

    async fn offer_trip(
        &self,
        request: Request<trip::OfferTripRequest>,
    ) -> Result<Response<trip::OfferTripResponse>, Status> {
        self.up()?;
        let (trip, lost, new) = self.decide(request.get_ref())?;
        if new {
            self.tell(&trip).await;
        }
        if lost {
            return Err(refused(Code::Unavailable, "AWAY"));
        }
        Ok(Response::new(trip::OfferTripResponse { trip: Some(trip) }))
    }

    async fn exchange_trips(
        &self,
        request: Request<trip::ExchangeTripsRequest>,
    ) -> Result<Response<trip::ExchangeTripsResponse>, Status> {
        self.up()?;
        let trips = self.exchange(request.get_ref())?;
        for trip in &trips {
            self.tell(trip).await;
        }
        Ok(Response::new(trip::ExchangeTripsResponse { trips }))
    }

    unused! { trip:
        create_trip: CreateTripRequest => CreateTripResponse,
        list_trip_events: ListTripEventsRequest => ListTripEventsResponse,
        accept_offer: AcceptOfferRequest => AcceptOfferResponse,
        decline_offer: DeclineOfferRequest => DeclineOfferResponse,
        arrive_trip: ArriveTripRequest => ArriveTripResponse,
        start_trip: StartTripRequest => StartTripResponse,
        complete_trip: CompleteTripRequest => CompleteTripResponse,
        cancel_trip: CancelTripRequest => CancelTripResponse,
        release_trip: ReleaseTripRequest => ReleaseTripResponse,
        report_no_show: ReportNoShowRequest => ReportNoShowResponse,
        reassign_trip: ReassignTripRequest => ReassignTripResponse,
        force_end_trip: ForceEndTripRequest => ForceEndTripResponse,
    }
}

#[tonic::async_trait]
impl QueueService for FakeTrip {
    async fn save_queues(
        &self,
        request: Request<trip::SaveQueuesRequest>,
    ) -> Result<Response<trip::SaveQueuesResponse>, Status> {
        self.up()?;
        self.state.lock().queues = request.into_inner().places;
        Ok(Response::new(trip::SaveQueuesResponse {}))
    }

    async fn save_fair_shares(
        &self,
        request: Request<trip::SaveFairSharesRequest>,
    ) -> Result<Response<trip::SaveFairSharesResponse>, Status> {
        let trip::SaveFairSharesRequest {
            save_time,
            deficits,
            ..
        } = request.into_inner();
        self.state.lock().fair_shares = trip::GetFairSharesResponse {
            save_time,
            deficits,
        };
        Ok(Response::new(trip::SaveFairSharesResponse {}))
    }

    async fn get_fair_shares(
        &self,
        _: Request<trip::GetFairSharesRequest>,
    ) -> Result<Response<trip::GetFairSharesResponse>, Status> {
        Ok(Response::new(self.state.lock().fair_shares.clone()))
    }

    async fn get_queues(
        &self,
        _: Request<trip::GetQueuesRequest>,
    ) -> Result<Response<trip::GetQueuesResponse>, Status> {
        self.up()?;
        let places = self.state.lock().queues.clone();
        Ok(Response::new(trip::GetQueuesResponse { places }))
    }
}
