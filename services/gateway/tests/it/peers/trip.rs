//! The fake of the trip service. It keeps trips, and changes them as the commands of drivers,
//! riders and operators say.

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_proto::trip::v1::{self as trip, trip_service_server::TripService};
use tonic::{Code, Request, Response, Status};

use super::{FakeServer, GrpcResult, Peers, refuse};

impl Peers {
    fn trip(&self, name: &str) -> Result<trip::Trip, Status> {
        self.trips
            .lock()
            .get(name)
            .cloned()
            .ok_or_else(|| refuse(Code::NotFound, "TRIP_NOT_FOUND"))
    }

    /// The trip, for its rider, its driver or an operator.
    pub fn trip_of(&self, name: &str, user: &str) -> Result<trip::Trip, Status> {
        let trip = self.trip(name)?;
        let takes_part = trip.rider == user || trip.driver == user;
        if takes_part || user.starts_with("operators/") {
            return Ok(trip);
        }
        Err(refuse(Code::NotFound, "TRIP_NOT_FOUND"))
    }

    /// Applies a driver's command to a trip. Other drivers are refused.
    fn step(
        &self,
        name: &str,
        driver: &str,
        state: trip::State,
    ) -> Result<Option<trip::Trip>, Status> {
        let mut trip = self.trip(name)?;
        let offered = trip
            .offer
            .as_ref()
            .map_or(trip.driver.clone(), |offer| offer.driver.clone());
        if offered != driver {
            return Err(refuse(Code::PermissionDenied, "NOT_YOUR_TRIP"));
        }
        trip.version += 1;
        trip.offer = None;
        trip.driver = driver.to_owned();
        trip.set_state(state);
        self.put(&trip);
        Ok(Some(trip))
    }
}

macro_rules! driver_step {
    ($self:ident, $request:ident, $method:literal, $state:ident, $answer:ident) => {{
        let request = $self.0.record($method, $request)?;
        let trip = $self
            .0
            .step(&request.name, &request.driver, trip::State::$state)?;
        Ok(Response::new(trip::$answer { trip }))
    }};
}

#[tonic::async_trait]
impl TripService for FakeServer {
    async fn create_trip(
        &self,
        request: Request<trip::CreateTripRequest>,
    ) -> GrpcResult<trip::CreateTripResponse> {
        let traceparent = request
            .metadata()
            .get("traceparent")
            .and_then(|value| value.to_str().ok())
            .map(str::to_owned);
        let request = self.0.record("create_trip", request)?;
        let mut trip = crate::harness::trip(trip::State::Requested, 1);
        trip.rider = request.rider;
        trip.card = request.card;
        trip.payment_method = request.payment_method;
        if request.billing.is_some() {
            let payload = request.quote_token.split('.').nth(1).unwrap();
            let json = URL_SAFE_NO_PAD.decode(payload).unwrap();
            let claims: serde_json::Value = serde_json::from_slice(&json).unwrap();
            trip.quote = format!("quotes/{}", claims["quote"].as_str().unwrap());
        }
        trip.billing = request.billing;
        trip.booked_by = request.booked_by;
        trip.passenger = request.passenger;
        trip.pickup_place = request.pickup_place;
        trip.dropoff_place = request.dropoff_place;
        trip.waits_for_call = request.waits_for_call;
        let stop = |place| trip::Stop {
            place: Some(place),
            ..trip::Stop::default()
        };
        trip.stops = request.stop_places.into_iter().map(stop).collect();
        trip.traceparent = traceparent.unwrap_or_default();
        self.0.put(&trip);
        Ok(Response::new(trip::CreateTripResponse { trip: Some(trip) }))
    }

    async fn start_street_ride(
        &self,
        request: Request<trip::StartStreetRideRequest>,
    ) -> GrpcResult<trip::StartStreetRideResponse> {
        let request = self.0.record("start_street_ride", request)?;
        let trip = Some(trip::Trip {
            driver: request.driver,
            is_street_ride: true,
            ..crate::harness::trip(trip::State::InProgress, 4)
        });
        Ok(Response::new(trip::StartStreetRideResponse { trip }))
    }

    async fn force_start_trip(
        &self,
        request: Request<trip::ForceStartTripRequest>,
    ) -> GrpcResult<trip::ForceStartTripResponse> {
        let request = self.0.record("force_start_trip", request)?;
        let mut trip = self.0.trip(&request.name)?;
        trip.set_state(trip::State::InProgress);
        Ok(Response::new(trip::ForceStartTripResponse {
            trip: Some(trip),
        }))
    }

    async fn change_destination(
        &self,
        request: Request<trip::ChangeDestinationRequest>,
    ) -> GrpcResult<trip::ChangeDestinationResponse> {
        let request = self.0.record("change_destination", request)?;
        let trip = Some(trip::Trip {
            dropoff_place: request.dropoff_place,
            has_no_destination: false,
            ..self.0.trip_of(&request.name, &request.by)?
        });
        Ok(Response::new(trip::ChangeDestinationResponse { trip }))
    }

    async fn keep_driver(
        &self,
        request: Request<trip::KeepDriverRequest>,
    ) -> GrpcResult<trip::KeepDriverResponse> {
        let request = self.0.record("keep_driver", request)?;
        let trip = self.0.trip(&request.name)?;
        if trip.driver != request.driver {
            return Err(refuse(Code::Aborted, "TRIP_CHANGED"));
        }
        Ok(Response::new(trip::KeepDriverResponse { trip: Some(trip) }))
    }

    async fn get_trip(
        &self,
        request: Request<trip::GetTripRequest>,
    ) -> GrpcResult<trip::GetTripResponse> {
        let request = self.0.record("get_trip", request)?;
        Ok(Response::new(trip::GetTripResponse {
            trip: Some(self.0.trip(&request.name)?),
        }))
    }

    async fn list_trips(
        &self,
        request: Request<trip::ListTripsRequest>,
    ) -> GrpcResult<trip::ListTripsResponse> {
        // The gateway reads these by itself, at any time after its start.
        let is_reload = request.get_ref().states == [i32::from(trip::State::InProgress)]
            && request.get_ref().page_size == 1_000;
        let request = self.0.record(
            if is_reload {
                "list_rides"
            } else {
                "list_trips"
            },
            request,
        )?;
        let trips = self.0.trips.lock();
        let of_driver = |trip: &trip::Trip| {
            trip.driver == request.driver
                || trip
                    .offer
                    .as_ref()
                    .is_some_and(|offer| offer.driver == request.driver)
        };
        let handed = self.0.handed.lock();
        let is_seen = |trip: &trip::Trip| {
            trip.fleet == request.fleet
                || handed.contains(&(trip.name.clone(), request.fleet.clone()))
        };
        let fits = |trip: &&trip::Trip| {
            (request.fleet.is_empty() || is_seen(trip))
                && (request.trip.is_empty() || trip.name == request.trip)
                && (request.rider.is_empty() || trip.rider == request.rider)
                && (request.driver.is_empty() || of_driver(trip))
                && (request.states.is_empty() || request.states.contains(&trip.state))
        };
        let mut trips: Vec<trip::Trip> = trips.values().filter(fits).cloned().collect();
        // The newest first.
        trips.sort_by_key(|trip| std::cmp::Reverse(trip.create_time.map(|at| at.seconds)));
        if let Ok(size @ 1..) = usize::try_from(request.page_size) {
            trips.truncate(size);
        }
        Ok(Response::new(trip::ListTripsResponse {
            trips,
            next_page_token: String::new(),
        }))
    }

    async fn list_trip_events(
        &self,
        request: Request<trip::ListTripEventsRequest>,
    ) -> GrpcResult<trip::ListTripEventsResponse> {
        let request = self.0.record("list_trip_events", request)?;
        let after = self.0.trip(&request.name)?;
        let driver = after.driver.clone();
        let event = trip::trip_event::Event::OfferAccepted(trip::OfferAccepted {
            driver,
            epoch: after.epoch,
        });
        let mut events = self.0.history.lock().clone();
        events.push(crate::harness::event(&after, event));
        Ok(Response::new(trip::ListTripEventsResponse { events }))
    }

    async fn offer_trip(
        &self,
        request: Request<trip::OfferTripRequest>,
    ) -> GrpcResult<trip::OfferTripResponse> {
        self.0.record("offer_trip", request)?;
        Err(Status::unimplemented("apps do not offer trips"))
    }

    async fn exchange_trips(
        &self,
        request: Request<trip::ExchangeTripsRequest>,
    ) -> GrpcResult<trip::ExchangeTripsResponse> {
        self.0.record("exchange_trips", request)?;
        Err(Status::unimplemented("apps do not exchange trips"))
    }

    async fn accept_offer(
        &self,
        request: Request<trip::AcceptOfferRequest>,
    ) -> GrpcResult<trip::AcceptOfferResponse> {
        driver_step!(self, request, "accept_offer", EnRoute, AcceptOfferResponse)
    }

    async fn decline_offer(
        &self,
        request: Request<trip::DeclineOfferRequest>,
    ) -> GrpcResult<trip::DeclineOfferResponse> {
        driver_step!(
            self,
            request,
            "decline_offer",
            Requested,
            DeclineOfferResponse
        )
    }

    async fn arrive_trip(
        &self,
        request: Request<trip::ArriveTripRequest>,
    ) -> GrpcResult<trip::ArriveTripResponse> {
        driver_step!(self, request, "arrive_trip", Arrived, ArriveTripResponse)
    }

    async fn start_trip(
        &self,
        request: Request<trip::StartTripRequest>,
    ) -> GrpcResult<trip::StartTripResponse> {
        driver_step!(self, request, "start_trip", InProgress, StartTripResponse)
    }

    async fn complete_trip(
        &self,
        request: Request<trip::CompleteTripRequest>,
    ) -> GrpcResult<trip::CompleteTripResponse> {
        driver_step!(
            self,
            request,
            "complete_trip",
            Completed,
            CompleteTripResponse
        )
    }

    async fn release_trip(
        &self,
        request: Request<trip::ReleaseTripRequest>,
    ) -> GrpcResult<trip::ReleaseTripResponse> {
        driver_step!(
            self,
            request,
            "release_trip",
            Requested,
            ReleaseTripResponse
        )
    }

    async fn cancel_trip(
        &self,
        request: Request<trip::CancelTripRequest>,
    ) -> GrpcResult<trip::CancelTripResponse> {
        let request = self.0.record("cancel_trip", request)?;
        let mut trip = self.0.trip(&request.name)?;
        if request.by != Some(trip::cancel_trip_request::By::Rider(trip.rider.clone())) {
            return Err(refuse(Code::PermissionDenied, "NOT_YOUR_TRIP"));
        }
        trip.set_state(trip::State::Cancelled);
        let mut cancellation = trip::Cancellation {
            by: 1,
            ..trip::Cancellation::default()
        };
        cancellation.reason = request.reason;
        trip.cancellation = Some(cancellation);
        Ok(Response::new(trip::CancelTripResponse { trip: Some(trip) }))
    }

    async fn report_no_show(
        &self,
        request: Request<trip::ReportNoShowRequest>,
    ) -> GrpcResult<trip::ReportNoShowResponse> {
        driver_step!(
            self,
            request,
            "report_no_show",
            Cancelled,
            ReportNoShowResponse
        )
    }

    async fn reassign_trip(
        &self,
        request: Request<trip::ReassignTripRequest>,
    ) -> GrpcResult<trip::ReassignTripResponse> {
        let request = self.0.record("reassign_trip", request)?;
        let mut trip = self.0.trip(&request.name)?;
        trip.set_state(trip::State::Requested);
        Ok(Response::new(trip::ReassignTripResponse {
            trip: Some(trip),
        }))
    }

    async fn assign_trip(
        &self,
        request: Request<trip::AssignTripRequest>,
    ) -> GrpcResult<trip::AssignTripResponse> {
        let request = self.0.record("assign_trip", request)?;
        let mut trip = self.0.trip(&request.name)?;
        trip.set_state(trip::State::Offered);
        trip.driver = String::new();
        trip.offer = Some(trip::Offer {
            driver: request.driver,
            epoch: trip.epoch + 1,
            pickup_eta_s: request.pickup_eta_s,
            pickup_distance_m: request.pickup_distance_m,
            ..trip::Offer::default()
        });
        Ok(Response::new(trip::AssignTripResponse { trip: Some(trip) }))
    }

    async fn force_complete_trip(
        &self,
        request: Request<trip::ForceCompleteTripRequest>,
    ) -> GrpcResult<trip::ForceCompleteTripResponse> {
        let request = self.0.record("force_complete_trip", request)?;
        let mut trip = self.0.trip(&request.name)?;
        trip.set_state(trip::State::Completed);
        trip.completion = Some(trip::Completion {
            operator: request.operator,
            note: request.note,
        });
        Ok(Response::new(trip::ForceCompleteTripResponse {
            trip: Some(trip),
        }))
    }

    async fn force_end_trip(
        &self,
        request: Request<trip::ForceEndTripRequest>,
    ) -> GrpcResult<trip::ForceEndTripResponse> {
        let request = self.0.record("force_end_trip", request)?;
        Ok(Response::new(trip::ForceEndTripResponse {
            trip: Some(self.0.trip(&request.name)?),
        }))
    }
}
