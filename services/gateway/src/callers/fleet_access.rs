//! What operators and API keys of a partner fleet may do: see and dispatch their own cars and
//! rides, and nothing else.
//!
//! Every route is closed to them unless it declares a [`FleetRule`]. [`check`] runs before the
//! handler of each route, and compares the object in the path with the fleet. A foreign object
//! gives the same answer as a missing one. Handlers of routes with [`FleetRule::Limited`] take the
//! fleet with [`OfFleet`](crate::rest::input::OfFleet), and pass it on to the services.
//!
//! Which trips a fleet may see is decided by the trip service (`ListTripsRequest.fleet`), and which
//! drivers belong to it by identity.

use hexcab_proto::{
    convert::timestamp,
    identity::v1::GetDriverRequest,
    trip::v1::{ListTripsRequest, State, Trip},
};
use hexcab_types::{DriverId, RiderId, Timestamp, TripId, id::FleetId, text_enum};
use http::{Extensions, StatusCode};

use crate::{
    api::{path_parameter::PathParameter, problem::Problem},
    call,
    peers::Peers,
};

/// How many of a rider's newest trips say what a fleet has had to do with them.
const TRIPS_SEARCHED: i32 = 1_000;

text_enum! {
    /// On which objects a partner fleet may use a route. The texts are for the documentation.
    pub enum FleetRule {
        /// The trip in the path: one that the fleet may see.
        Trip = "rides that it sees",
        /// The trip in the path: one for the cars of the fleet, or with one of its drivers.
        OwnTrip = "rides of its cars",
        /// The driver in the path: one of the fleet.
        Driver = "its drivers",
        /// The rider in the path: one whom the fleet has driven, or who has requested a ride that
        /// it may see.
        Rider = "riders of its rides",
        /// The rider in the path: one with any trip that the fleet may see.
        Caller = "riders of its rides and orders",
        /// The handler limits the request to the fleet.
        Limited = "what belongs to it",
        Own = "the operator's own account",
        /// Everything, because the answer contains nothing about users.
        Shared = "everything",
    }
}

/// The closest that a partner fleet has had to do with a rider.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Relation {
    None,
    /// An operator has booked a ride for them. A fleet can do that for every phone number, and
    /// cancel it, so it learns nothing by it.
    Booked,
    /// They have been in one of the fleet's cars.
    Driven,
    /// They have requested a ride themselves, so the fleet may charge their cards.
    Requested,
}

impl Relation {
    fn from_trip(trip: &Trip) -> Self {
        if trip.booked_by.is_empty() {
            Self::Requested
        } else if matches!(trip.state(), State::InProgress | State::Completed) {
            Self::Driven
        } else {
            Self::Booked
        }
    }
}

impl FleetRule {
    /// The error for an object that is missing or belongs to somebody else.
    pub const fn not_found(self) -> Option<&'static str> {
        match self {
            Self::Trip | Self::OwnTrip => Some("TRIP_NOT_FOUND"),
            Self::Driver => Some("DRIVER_NOT_FOUND"),
            Self::Rider | Self::Caller => Some("RIDER_NOT_FOUND"),
            Self::Limited | Self::Own | Self::Shared => None,
        }
    }
}

/// Checks that a fleet may use a route with this rule for the object in the path of a request with
/// these extensions.
///
/// # Errors
/// 403 WRONG_ROLE for a route without a rule, 400 FIELD_INVALID for an invalid id, or 404 for a
/// foreign or missing object.
pub async fn check(
    peers: &Peers,
    fleet: &FleetId,
    rule: Option<FleetRule>,
    extensions: &Extensions,
) -> Result<(), Problem> {
    let Some(rule) = rule else {
        let detail = "partner fleets may not do this; ask an operator of the host fleet";
        return Err(Problem::new(StatusCode::FORBIDDEN, "WRONG_ROLE", detail));
    };
    let read_id = || PathParameter::get(extensions)?.id();
    let is_allowed = match rule {
        FleetRule::Trip => trip_of_fleet(peers, fleet, read_id()?.into())
            .await?
            .is_some(),
        FleetRule::OwnTrip => is_own_trip(peers, fleet, read_id()?.into()).await?,
        FleetRule::Driver => is_driver_of_fleet(peers, fleet, read_id()?.into()).await?,
        FleetRule::Rider => is_rider_of_fleet(peers, fleet, read_id()?.into()).await?,
        FleetRule::Caller => relation(peers, fleet, read_id()?.into()).await? >= Relation::Booked,
        FleetRule::Limited | FleetRule::Own | FleetRule::Shared => true,
    };
    match rule.not_found().filter(|_| !is_allowed) {
        Some(reason) => Err(not_found(reason)),
        None => Ok(()),
    }
}

/// The error for an object that does not exist or belongs to somebody else.
pub fn not_found(reason: &str) -> Problem {
    let detail = "there is no such object in this fleet; check its id";
    Problem::new(StatusCode::NOT_FOUND, reason, detail)
}

/// What the vehicle of a trip must offer so that only cars of this fleet serve it. The house needs
/// nothing.
pub fn needs(fleet: Option<&FleetId>) -> Vec<String> {
    let need = fleet.map(|fleet| format!("fleet:{fleet}"));
    need.into_iter().collect()
}

/// The resource name of a fleet; empty for the house.
pub fn name(fleet: Option<&FleetId>) -> String {
    fleet.map(FleetId::name).unwrap_or_default()
}

/// The trip, if this fleet may see it.
pub async fn trip_of_fleet(
    peers: &Peers,
    fleet: &FleetId,
    trip: TripId,
) -> Result<Option<Trip>, Problem> {
    let request = ListTripsRequest {
        trip: trip.name(),
        fleet: fleet.name(),
        page_size: 1,
        ..ListTripsRequest::default()
    };
    Ok(peers.list_trips(request).await?.trips.pop())
}

/// Whether a trip is for the cars of this fleet, or has one of its drivers.
async fn is_own_trip(peers: &Peers, fleet: &FleetId, trip: TripId) -> Result<bool, Problem> {
    let Some(trip) = trip_of_fleet(peers, fleet, trip).await? else {
        return Ok(false);
    };
    if trip.fleet == fleet.name() {
        return Ok(true);
    }
    match DriverId::from_name(&trip.driver) {
        Ok(driver) => is_driver_of_fleet(peers, fleet, driver).await,
        Err(_) => Ok(false),
    }
}

pub async fn is_driver_of_fleet(
    peers: &Peers,
    fleet: &FleetId,
    driver: DriverId,
) -> Result<bool, Problem> {
    let request = GetDriverRequest {
        name: driver.name(),
    };
    let drivers = &peers.identity()?.drivers;
    let found = call!(drivers, get_driver(request));
    match found.await {
        Ok(found) => Ok(found
            .driver
            .is_some_and(|driver| driver.fleet == fleet.name())),
        Err(problem) if problem.reason == "DRIVER_NOT_FOUND" => Ok(false),
        Err(problem) => Err(problem),
    }
}

/// The start of the period from `from` in which a fleet may see a driver's earnings: not before
/// their first ride for it. Returns `None` if they have had none.
pub async fn start_of_earnings(
    peers: &Peers,
    fleet: &FleetId,
    driver: DriverId,
    from: Option<Timestamp>,
) -> Result<Option<Timestamp>, Problem> {
    let mut first = None;
    let mut page_token = String::new();
    loop {
        let request = ListTripsRequest {
            driver: driver.name(),
            fleet: fleet.name(),
            page_size: TRIPS_SEARCHED,
            page_token,
            ..ListTripsRequest::default()
        };
        let page = peers.list_trips(request).await?;
        first = page.trips.iter().filter_map(taken_at).chain(first).min();
        if first.is_some() && first <= from {
            return Ok(from);
        }
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return Ok(first);
        }
    }
}

/// When the driver got a trip. A ride from the street begins without an acceptance.
fn taken_at(trip: &Trip) -> Option<Timestamp> {
    timestamp(trip.accept_time.or(trip.start_time), "").ok()
}

/// What the trips that a fleet may see say about a rider.
pub async fn relation(peers: &Peers, fleet: &FleetId, rider: RiderId) -> Result<Relation, Problem> {
    let request = ListTripsRequest {
        rider: rider.name(),
        fleet: fleet.name(),
        page_size: TRIPS_SEARCHED,
        ..ListTripsRequest::default()
    };
    let trips = peers.list_trips(request).await?.trips;
    let closest = trips.iter().map(Relation::from_trip).max();
    Ok(closest.unwrap_or(Relation::None))
}

/// Whether a fleet may read and change the name of a rider, and write to them.
pub async fn is_rider_of_fleet(
    peers: &Peers,
    fleet: &FleetId,
    rider: RiderId,
) -> Result<bool, Problem> {
    Ok(relation(peers, fleet, rider).await? >= Relation::Driven)
}

/// Whether orders of this fleet can be paid with the cards of a rider.
pub async fn can_fleet_charge(
    peers: &Peers,
    fleet: &FleetId,
    rider: RiderId,
) -> Result<bool, Problem> {
    Ok(relation(peers, fleet, rider).await? == Relation::Requested)
}
