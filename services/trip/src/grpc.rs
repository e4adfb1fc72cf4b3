//! The gRPC service. Each method makes a command of the request, executes it and returns the trip.

pub(crate) mod blocks;
pub(crate) mod bookings;
pub(crate) mod handovers;
pub mod links;
pub(crate) mod objections;
mod parse;
pub(crate) mod queues;
pub(crate) mod ratings;
pub mod report;
mod trip_limit;
pub(crate) mod trip_search;

use hexcab_chassis::token::Verifier;
use hexcab_proto::{
    convert::{name, point, request_key},
    trip::v1::{self as proto, trip_service_server::TripService},
};
use hexcab_types::TripId;
use prost::Message as _;
use tonic::{Request, Response, Status};

use crate::{
    domain::{Assignment, Command, Intervention, NewPromise, PromiseEnd, Refusal, Submission},
    status,
    store::{CommandResult, ExchangeResult, ExecuteError, TripStore},
    wire::{self, evidence::submission},
};

pub(crate) struct TripApi {
    trips: TripStore,
    quotes: Verifier,
}

impl TripApi {
    /// Creates the service. `quotes` verifies the signatures of quotes.
    pub fn new(trips: TripStore, quotes: Verifier) -> Self {
        Self { trips, quotes }
    }
}

impl TripApi {
    /// Returns the trips of an earlier exchange as it left them. `event` is the event of its first
    /// trip.
    async fn replayed_exchange(&self, event: &[u8]) -> Result<Vec<proto::Trip>, ExecuteError> {
        let unreadable = || ExecuteError::Unreadable("the stored result of an exchange".to_owned());
        let mut trips = Vec::new();
        for (trip, version) in wire::exchanged_trips(event).ok_or_else(unreadable)? {
            let event = self.trips.event(trip, version).await?;
            trips.push(wire::trip_after(&event).ok_or_else(unreadable)?);
        }
        Ok(trips)
    }
}

/// Logs each intervention of an operator, also if it is refused.
fn log_operator(trip: TripId, command: &Command) {
    if let Command::ForceEnd { operator, note }
    | Command::ForceComplete { operator, note, .. }
    | Command::Reassign { operator, note }
    | Command::ForceStart(Intervention { operator, note })
    | Command::Assign(Assignment {
        by: Intervention { operator, note },
        ..
    })
    | Command::Promise(NewPromise {
        given_by: Some(Intervention { operator, note }),
        ..
    })
    | Command::EndPromise {
        by: PromiseEnd::Operator(Intervention { operator, note }),
        ..
    } = command
    {
        tracing::info!(trip.id = %trip, %operator, note, command = command.name(), "an operator intervenes");
    }
}

/// The trip after the command, which was executed now or earlier under the same request id.
fn answer(answer: &CommandResult) -> Result<Option<proto::Trip>, ExecuteError> {
    match answer {
        CommandResult::Executed(trip) => Ok(Some(trip.as_ref().into())),
        CommandResult::Replayed(event) => wire::trip_after(event)
            .map(Some)
            .ok_or_else(|| ExecuteError::Unreadable("the stored result of a command".to_owned())),
    }
}

/// The body of a method that executes a command on an existing trip. The command can use the fields
/// of the request.
macro_rules! execute {
    ($self:ident, $request:ident, $rpc:literal, $response:ident, $command:expr) => {{
        let $request = $request.into_inner();
        let key = request_key($rpc, &$request.request_id, &$request)?;
        let submitted: Submission = $command.into();
        let trip = parse::trip(&$request.name)?;
        log_operator(trip, &submitted.command);
        let answered = $self.trips.execute(key, trip, submitted).await?;
        Ok(Response::new(proto::$response {
            trip: answer(&answered)?,
        }))
    }};
}

/// Like `execute!`, for a request with evidence. The car moves on between a request and its retry,
/// so the evidence is no part of what the request id stands for.
macro_rules! execute_with_evidence {
    ($self:ident, $request:ident, $rpc:literal, $response:ident, $command:expr) => {{
        let mut $request = $request;
        let evidence = $request.get_mut().evidence.take();
        execute!(
            $self,
            $request,
            $rpc,
            $response,
            submission($command, evidence, None)?
        )
    }};
}

#[tonic::async_trait]
impl TripService for TripApi {
    async fn create_trip(
        &self,
        request: Request<proto::CreateTripRequest>,
    ) -> Result<Response<proto::CreateTripResponse>, Status> {
        let (key, new) = parse::create_trip(request.into_inner(), &self.quotes)?;
        if let Some(after) = self.trips.retry_after_shortage(&key, &new).await? {
            return Err(status::no_car_in_time(after));
        }
        let limits = self.trips.trip_limits(&new.quote.city, &new.quote.product);
        let created = self.trips.create(key, new).await;
        let answered = created.map_err(|error| trip_limit::order_error(error, limits))?;
        Ok(Response::new(proto::CreateTripResponse {
            trip: answer(&answered)?,
        }))
    }

    async fn start_street_ride(
        &self,
        request: Request<proto::StartStreetRideRequest>,
    ) -> Result<Response<proto::StartStreetRideResponse>, Status> {
        let (key, new) = parse::street_ride(request.get_ref(), &self.quotes)?;
        let answered = self.trips.start_street_ride(key, new).await?;
        Ok(Response::new(proto::StartStreetRideResponse {
            trip: answer(&answered)?,
        }))
    }

    async fn get_trip(
        &self,
        request: Request<proto::GetTripRequest>,
    ) -> Result<Response<proto::GetTripResponse>, Status> {
        let trip = self
            .trips
            .get(parse::trip(&request.into_inner().name)?)
            .await?;
        Ok(Response::new(proto::GetTripResponse {
            trip: Some((&trip).into()),
        }))
    }

    async fn list_trips(
        &self,
        request: Request<proto::ListTripsRequest>,
    ) -> Result<Response<proto::ListTripsResponse>, Status> {
        let filter = parse::list_trips(request.into_inner())?;
        let (trips, next) = self.trips.list(&filter).await?;
        Ok(Response::new(proto::ListTripsResponse {
            trips: trips.iter().map(proto::Trip::from).collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }

    async fn list_trip_events(
        &self,
        request: Request<proto::ListTripEventsRequest>,
    ) -> Result<Response<proto::ListTripEventsResponse>, Status> {
        let payloads = self
            .trips
            .events(parse::trip(&request.into_inner().name)?)
            .await?;
        let events = payloads
            .iter()
            .map(|payload| proto::TripEvent::decode(payload.as_slice()))
            .collect::<Result<Vec<_>, _>>()
            .map_err(|error| {
                Status::from(ExecuteError::Unreadable(format!("a stored event: {error}")))
            })?;
        Ok(Response::new(proto::ListTripEventsResponse { events }))
    }

    async fn offer_trip(
        &self,
        request: Request<proto::OfferTripRequest>,
    ) -> Result<Response<proto::OfferTripResponse>, Status> {
        execute!(
            self,
            request,
            "OfferTrip",
            OfferTripResponse,
            Command::Offer(parse::new_offer(&request)?)
        )
    }

    async fn exchange_trips(
        &self,
        request: Request<proto::ExchangeTripsRequest>,
    ) -> Result<Response<proto::ExchangeTripsResponse>, Status> {
        let (key, exchange) = parse::exchange_trips(request.into_inner())?;
        let trips = match self.trips.exchange(key, exchange).await? {
            ExchangeResult::Executed(trips) => {
                trips.iter().map(|trip| trip.as_ref().into()).collect()
            }
            ExchangeResult::Replayed(event) => self.replayed_exchange(&event).await?,
        };
        Ok(Response::new(proto::ExchangeTripsResponse { trips }))
    }

    async fn accept_offer(
        &self,
        request: Request<proto::AcceptOfferRequest>,
    ) -> Result<Response<proto::AcceptOfferResponse>, Status> {
        execute!(
            self,
            request,
            "AcceptOffer",
            AcceptOfferResponse,
            Command::Accept(parse::offer_ref(&request.driver, request.epoch)?)
        )
    }

    async fn decline_offer(
        &self,
        request: Request<proto::DeclineOfferRequest>,
    ) -> Result<Response<proto::DeclineOfferResponse>, Status> {
        execute!(
            self,
            request,
            "DeclineOffer",
            DeclineOfferResponse,
            Command::Decline(parse::offer_ref(&request.driver, request.epoch)?)
        )
    }

    async fn arrive_trip(
        &self,
        mut request: Request<proto::ArriveTripRequest>,
    ) -> Result<Response<proto::ArriveTripResponse>, Status> {
        // The track bounds the tap, so a retry can have another time, as it can have other evidence.
        let tap_time = request.get_mut().tap_time.take();
        execute!(self, request, "ArriveTrip", ArriveTripResponse, {
            let command = Command::Arrive {
                driver: name(&request.driver, "driver")?,
                position: point(request.position, "position")?,
                accuracy_m: request.accuracy_m,
            };
            submission(command, None, tap_time)?
        })
    }

    async fn start_trip(
        &self,
        mut request: Request<proto::StartTripRequest>,
    ) -> Result<Response<proto::StartTripResponse>, Status> {
        let tap_time = request.get_mut().tap_time.take();
        let evidence = request.get_mut().evidence.take();
        execute!(self, request, "StartTrip", StartTripResponse, {
            let command = Command::Start {
                driver: name(&request.driver, "driver")?,
                code: parse::start_code(&request.start_code)?,
            };
            submission(command, evidence, tap_time)?
        })
    }

    async fn force_start_trip(
        &self,
        request: Request<proto::ForceStartTripRequest>,
    ) -> Result<Response<proto::ForceStartTripResponse>, Status> {
        execute!(
            self,
            request,
            "ForceStartTrip",
            ForceStartTripResponse,
            Command::ForceStart(Intervention {
                operator: name(&request.operator, "operator")?,
                note: parse::note(&request.note)?,
            })
        )
    }

    async fn change_destination(
        &self,
        request: Request<proto::ChangeDestinationRequest>,
    ) -> Result<Response<proto::ChangeDestinationResponse>, Status> {
        execute!(
            self,
            request,
            "ChangeDestination",
            ChangeDestinationResponse,
            Command::ChangeDestination(Box::new(parse::new_destination(&request, &self.quotes)?))
        )
    }

    async fn keep_driver(
        &self,
        request: Request<proto::KeepDriverRequest>,
    ) -> Result<Response<proto::KeepDriverResponse>, Status> {
        let request = request.into_inner();
        let key = request_key("KeepDriver", &request.request_id, &request)?;
        let id = parse::trip(&request.name)?;
        let command = Command::KeepDriver {
            driver: name(&request.driver, "driver")?,
            operator: name(&request.operator, "operator")?,
        };
        let trip = match self.trips.execute(key, id, command).await {
            // The operator has what they asked for, without an event.
            Err(ExecuteError::Refused(Refusal::DriverKeepsTrip)) => {
                Some((&self.trips.get(id).await?).into())
            }
            answered => answer(&answered?)?,
        };
        Ok(Response::new(proto::KeepDriverResponse { trip }))
    }

    async fn complete_trip(
        &self,
        request: Request<proto::CompleteTripRequest>,
    ) -> Result<Response<proto::CompleteTripResponse>, Status> {
        let request = request.into_inner();
        // The rate and the evidence follow from the track at the first request, so a retry has none.
        let without_rate = proto::CompleteTripRequest {
            metered_tax_bp: None,
            tap_time: None,
            evidence: None,
            ..request.clone()
        };
        let key = request_key("CompleteTrip", &request.request_id, &without_rate)?;
        // The position is checked although no rule uses it.
        request
            .position
            .map(|at| point(Some(at), "position"))
            .transpose()?;
        let command = Command::Complete {
            driver: name(&request.driver, "driver")?,
            settlement: parse::driver_settlement(&request)?,
        };
        let submitted = submission(command, request.evidence, request.tap_time)?;
        let trip = parse::trip(&request.name)?;
        let answered = self.trips.execute(key, trip, submitted).await?;
        Ok(Response::new(proto::CompleteTripResponse {
            trip: answer(&answered)?,
        }))
    }

    async fn cancel_trip(
        &self,
        request: Request<proto::CancelTripRequest>,
    ) -> Result<Response<proto::CancelTripResponse>, Status> {
        execute_with_evidence!(
            self,
            request,
            "CancelTrip",
            CancelTripResponse,
            Command::Cancel(parse::canceller(&request)?)
        )
    }

    async fn release_absent_driver(
        &self,
        request: Request<proto::ReleaseAbsentDriverRequest>,
    ) -> Result<Response<proto::ReleaseAbsentDriverResponse>, Status> {
        execute!(
            self,
            request,
            "ReleaseAbsentDriver",
            ReleaseAbsentDriverResponse,
            Command::ReleaseAbsent {
                offer_number: request.epoch
            }
        )
    }

    async fn release_trip(
        &self,
        request: Request<proto::ReleaseTripRequest>,
    ) -> Result<Response<proto::ReleaseTripResponse>, Status> {
        execute!(
            self,
            request,
            "ReleaseTrip",
            ReleaseTripResponse,
            Command::Release {
                driver: name(&request.driver, "driver")?,
            }
        )
    }

    async fn report_no_show(
        &self,
        request: Request<proto::ReportNoShowRequest>,
    ) -> Result<Response<proto::ReportNoShowResponse>, Status> {
        execute_with_evidence!(
            self,
            request,
            "ReportNoShow",
            ReportNoShowResponse,
            Command::NoShow {
                driver: name(&request.driver, "driver")?,
            }
        )
    }

    async fn reassign_trip(
        &self,
        request: Request<proto::ReassignTripRequest>,
    ) -> Result<Response<proto::ReassignTripResponse>, Status> {
        execute!(
            self,
            request,
            "ReassignTrip",
            ReassignTripResponse,
            Command::Reassign {
                operator: name(&request.operator, "operator")?,
                note: parse::note(&request.note)?,
            }
        )
    }

    async fn assign_trip(
        &self,
        request: Request<proto::AssignTripRequest>,
    ) -> Result<Response<proto::AssignTripResponse>, Status> {
        let request = request.into_inner();
        // The driver moves, so a repeated request can have another way to the pickup.
        let without_way = proto::AssignTripRequest {
            pickup_eta_s: 0,
            pickup_distance_m: 0,
            ..request.clone()
        };
        let key = request_key("AssignTrip", &request.request_id, &without_way)?;
        let assignment = parse::assignment(&request)?;
        let trip = parse::trip(&request.name)?;
        log_operator(trip, &Command::Assign(assignment.clone()));
        let answered = self.trips.assign(key, trip, assignment).await?;
        Ok(Response::new(proto::AssignTripResponse {
            trip: answer(&answered)?,
        }))
    }

    async fn settle_trip(
        &self,
        request: Request<proto::SettleTripRequest>,
    ) -> Result<Response<proto::SettleTripResponse>, Status> {
        execute!(
            self,
            request,
            "SettleTrip",
            SettleTripResponse,
            parse::settle(&request)?
        )
    }

    async fn report_stop(
        &self,
        request: Request<proto::ReportStopRequest>,
    ) -> Result<Response<proto::ReportStopResponse>, Status> {
        execute!(
            self,
            request,
            "ReportStop",
            ReportStopResponse,
            parse::stop_report(&request)?
        )
    }

    async fn force_complete_trip(
        &self,
        request: Request<proto::ForceCompleteTripRequest>,
    ) -> Result<Response<proto::ForceCompleteTripResponse>, Status> {
        execute_with_evidence!(
            self,
            request,
            "ForceCompleteTrip",
            ForceCompleteTripResponse,
            Command::ForceComplete {
                operator: name(&request.operator, "operator")?,
                note: parse::note(&request.note)?,
                settlement: parse::settlement(request.metered.clone(), &request.extras)?,
            }
        )
    }

    async fn force_end_trip(
        &self,
        request: Request<proto::ForceEndTripRequest>,
    ) -> Result<Response<proto::ForceEndTripResponse>, Status> {
        execute!(
            self,
            request,
            "ForceEndTrip",
            ForceEndTripResponse,
            Command::ForceEnd {
                operator: name(&request.operator, "operator")?,
                note: parse::note(&request.note)?,
            }
        )
    }
}
