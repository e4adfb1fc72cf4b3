//! Sends a driver's commands to the trip service. REST, WebSocket and gRPC share this code.

use hexcab_proto::{
    common::v1::Money,
    convert,
    notification::v1::AlertKind,
    trip::v1::{
        AcceptOfferRequest, ArriveTripRequest, CompleteTripRequest, DeclineOfferRequest, Extra,
        ListTripEventsRequest, PaymentMethod, ReleaseTripRequest, ReportNoShowRequest,
        StartTripRequest, State, Trip,
    },
};
use hexcab_types::{DriverId, Point, RequestId, Timestamp, TripId};
use http::StatusCode;

use super::{DriverContext, driven, plausible, swap};
use crate::{
    api::problem::Problem,
    call,
    peers::{Peers, required_trip},
    sessions::tracks::{
        pickup::{self, Occasion},
        review, ride,
    },
    sessions::trip_cache::{TripCache, current_driver},
    views::console::operator::named_driver,
};

#[derive(Debug, Clone, PartialEq)]
pub struct Command {
    /// The request id. The trip service executes a command at most once per id.
    pub request: RequestId,
    pub trip: TripId,
    pub step: Step,
    /// The time of the tap by the phone's clock. Without one, the step counts from now.
    pub recorded_ms: Option<i64>,
}

impl Command {
    pub fn request_text(&self) -> String {
        self.request.to_string()
    }
}

#[derive(Debug, Clone, PartialEq)]
pub enum Step {
    Accept {
        /// The offer number.
        epoch: i32,
    },
    Decline {
        /// The offer number.
        epoch: i32,
    },
    Arrive {
        position: Point,
        /// The accuracy of the position, metres; 0 when unknown.
        accuracy_m: u32,
    },
    /// The ride starts with the rider in the car.
    Start {
        /// The start code that the rider told the driver; empty if the trip needs none.
        code: String,
    },
    /// The ride ends at the destination.
    Complete(Completion),
    /// The driver gives the trip back before the ride starts.
    Release,
    /// The driver waited at the pickup and the rider did not come.
    NoShow,
}

/// What a driver says at the end of a ride.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Completion {
    pub position: Option<Point>,
    /// What the taximeter shows, if it decides the price.
    pub metered: Option<Money>,
    /// Tolls and other costs.
    pub extras: Vec<Extra>,
    /// How the passenger has paid in the car; unspecified if the driver does not say.
    pub paid_with: PaymentMethod,
    /// The passenger has left without paying.
    pub is_unpaid: bool,
    /// `None` from an app that cannot ask for a confirmation.
    pub is_amount_confirmed: Option<bool>,
}

impl Step {
    /// Whether the car's positions can decide its time or its price.
    pub(super) const fn uses_track(&self) -> bool {
        match self {
            Self::Arrive { .. } | Self::Start { .. } | Self::Complete(_) | Self::NoShow => true,
            Self::Accept { .. } | Self::Decline { .. } | Self::Release => false,
        }
    }

    pub fn span_name(&self) -> &'static str {
        match self {
            Self::Accept { .. } => "gateway.accept",
            Self::Decline { .. } => "gateway.decline",
            Self::Arrive { .. } => "gateway.arrive",
            Self::Start { .. } => "gateway.start",
            Self::Complete(_) => "gateway.complete",
            Self::Release => "gateway.release",
            Self::NoShow => "gateway.no_show",
        }
    }
}

/// Executes a driver's command.
///
/// # Errors
/// The error of the trip service, such as OFFER_EXPIRED; TRIP_NOT_FOUND for a trip that was never
/// offered to this driver.
pub(crate) async fn execute(
    context: &DriverContext,
    driver: DriverId,
    command: Command,
    tapped_at: Option<Timestamp>,
) -> Result<Trip, Problem> {
    if matches!(command.step, Step::Accept { .. }) {
        context.profiles.check_may_accept(driver)?;
    }
    context.profiles.attention.note_command(driver);
    if let Some(offered) = context.swaps.answered_by(driver, &command) {
        return swap::answer(context, driver, command, offered).await;
    }
    let trip = command.trip;
    let response = send(context, driver, command, tapped_at).await;
    // These errors would tell a stranger that the trip exists, and what state it has.
    if let Err(problem) = &response
        && matches!(problem.status, StatusCode::FORBIDDEN | StatusCode::CONFLICT)
        && !was_offered(&context.peers, &context.trip_cache, driver, trip).await?
    {
        return Err(Problem::no_such_trip());
    }
    response
}

/// Whether the driver ever had the trip or an offer for it.
async fn was_offered(
    peers: &Peers,
    trip_cache: &TripCache,
    driver: DriverId,
    trip: TripId,
) -> Result<bool, Problem> {
    let known = trip_cache.get(trip);
    if known.is_some_and(|ride| ride.driver == Some(driver)) {
        return Ok(true);
    }
    // The trip names only its current driver. One who has lost the offer is in its events.
    let request = ListTripEventsRequest { name: trip.name() };
    let events = call!(peers.trip, list_trip_events(request)).await?;
    let name = driver.name();
    Ok(events.events.iter().any(|event| {
        named_driver(event) == Some(name.as_str())
            || event.after.as_ref().and_then(current_driver) == Some(driver)
    }))
}

async fn send(
    context: &DriverContext,
    driver: DriverId,
    command: Command,
    tapped_at: Option<Timestamp>,
) -> Result<Trip, Problem> {
    let tap_time = tapped_at.map(convert::to_timestamp);
    let at = tapped_at.unwrap_or_else(|| context.clock.now());
    let name = command.trip.name();
    let request_id = command.request.to_string();
    let driver = driver.name();
    let trips = &context.peers.trip;
    let trip = match command.step {
        Step::Accept { epoch } => {
            let request = AcceptOfferRequest {
                name,
                request_id,
                driver,
                epoch,
            };
            call!(trips, accept_offer(request)).await?.trip
        }
        Step::Decline { epoch } => {
            let request = DeclineOfferRequest {
                name,
                request_id,
                driver,
                epoch,
            };
            call!(trips, decline_offer(request)).await?.trip
        }
        Step::Arrive {
            position,
            accuracy_m,
        } => {
            let request = ArriveTripRequest {
                name,
                request_id,
                driver,
                position: Some(position.into()),
                accuracy_m,
                tap_time,
            };
            call!(trips, arrive_trip(request)).await?.trip
        }
        Step::Start { code } => {
            let request = StartTripRequest {
                name,
                request_id,
                driver,
                start_code: code,
                evidence: pickup::check_waiting(context, command.trip, at).await,
                tap_time,
            };
            call!(trips, start_trip(request)).await?.trip
        }
        Step::Complete(completion) => {
            let request = CompleteTripRequest {
                name,
                request_id,
                driver,
                position: completion.position.map(Into::into),
                metered: completion.metered,
                metered_tax_bp: None,
                extras: completion.extras,
                paid_with: completion.paid_with.into(),
                evidence: None,
                tap_time,
                is_unpaid: completion.is_unpaid,
            };
            let trip = context.peers.get_trip(command.trip).await?;
            let is_doubtful = check_amount(&trip, &request, completion.is_amount_confirmed)?;
            let completed =
                complete(context, command.trip, &trip, command.request, request, at).await?;
            if is_doubtful {
                review::request(
                    &context.peers,
                    AlertKind::FareImplausible,
                    &trip,
                    trip.driver.clone(),
                )
                .await;
            }
            completed
        }
        Step::Release => {
            let request = ReleaseTripRequest {
                name,
                request_id,
                driver,
            };
            call!(trips, release_trip(request)).await?.trip
        }
        Step::NoShow => {
            let request = ReportNoShowRequest {
                name,
                request_id,
                driver,
                evidence: pickup::check(context, command.trip, Occasion::NoShow).await,
            };
            call!(trips, report_no_show(request)).await?.trip
        }
    };
    required_trip(trip)
}

/// Refuses an implausible taximeter amount if the app can ask for a confirmation. Otherwise returns
/// that the office has to check it.
fn check_amount(
    trip: &Trip,
    request: &CompleteTripRequest,
    is_amount_confirmed: Option<bool>,
) -> Result<bool, Problem> {
    let has_taximeter = trip.meter.as_ref().is_some_and(|meter| !meter.is_by_way);
    let is_riding = trip.state() == State::InProgress && trip.driver == request.driver;
    let is_implausible = has_taximeter
        && is_riding
        && request
            .metered
            .as_ref()
            .is_some_and(|amount| plausible::is_implausible(trip, amount));
    match is_amount_confirmed {
        Some(false) if is_implausible => Err(plausible::needs_confirmation()),
        Some(_) => Ok(false),
        None => Ok(is_implausible),
    }
}

/// Completes a ride. If the driven way decides its price, an amount that does not fit the way is
/// replaced and not refused: apps that do not know `is_by_way` ask their driver for one.
async fn complete(
    context: &DriverContext,
    id: TripId,
    trip: &Trip,
    key: RequestId,
    mut request: CompleteTripRequest,
    at: Timestamp,
) -> Result<Option<Trip>, Problem> {
    let peers = &*context.peers;

    let is_by_way = driven::is_by_way(trip);
    let mut by_way = driven::charged(trip).filter(|_| is_by_way);
    let is_riding = trip.state() == State::InProgress && trip.driver == request.driver;
    if is_riding {
        let position = convert::point(request.position, "position").ok();
        request.evidence = Some(ride::measure(peers, trip, position, at).await);
    }
    if let Some(evidence) = request
        .evidence
        .as_ref()
        .filter(|_| ride::is_metered_by_track(trip))
    {
        let driven = driven::price_for(peers, trip, evidence, at).await;
        // The tax can depend on the distance. A ride with a taximeter ends also without pricing.
        request.metered_tax_bp = driven.as_ref().ok().map(|driven| driven.tax_bp);
        if is_by_way {
            let shown = request.metered.clone();
            by_way = Some(driven::shown_or_driven(peers, trip, shown, driven?).await?);
        }
    }
    let Some(amount) = by_way else {
        return Ok(call!(peers.trip, complete_trip(request)).await?.trip);
    };
    let with_amount = |amount: Money| CompleteTripRequest {
        request_id: driven::request_id(key, &amount).to_string(),
        metered: Some(amount),
        ..request.clone()
    };
    let first = with_amount(amount.clone());
    let problem = match call!(peers.trip, complete_trip(first)).await {
        Ok(response) => return Ok(response.trip),
        Err(problem) if problem.status == StatusCode::CONFLICT => problem,
        Err(problem) => return Err(problem),
    };
    // The same request may have completed the ride a moment ago, with the amount of that moment.
    let charged = driven::charged(&peers.get_trip(id).await?);
    let again = with_amount(
        charged
            .filter(|charged| *charged != amount)
            .ok_or(problem)?,
    );
    Ok(call!(peers.trip, complete_trip(again)).await?.trip)
}
