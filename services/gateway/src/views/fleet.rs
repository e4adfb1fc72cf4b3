//! Partner fleets, and rides that fleets hand to each other.

use hexcab_proto::{
    convert::EnumText as _,
    identity::v1::Fleet,
    trip::v1::{Handover, HandoverState, State, Trip},
};
use hexcab_types::{Timestamp, id::FleetId};
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::{
    MoneyView, PointView, instant,
    place::{OrderView, destination},
    resource_id,
};
use crate::api::text::{EnumName, non_empty};

/// How the API calls the drivers without a partner fleet.
pub const HOUSE: &str = "house";
/// How the API calls all fleets.
pub const ALL: &str = "all";

/// A partner fleet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FleetView {
    /// The id of the fleet.
    #[schemars(example = &"acme")]
    pub id: String,
    /// The name of the company.
    #[schemars(example = &"Acme Taxi")]
    pub name: String,
    /// The e-mail address of its office.
    #[schemars(example = &"office@example.com")]
    pub email: Option<String>,
    /// The phone number of its office.
    #[schemars(example = &"+14155550123")]
    pub phone: Option<String>,
    /// The address for invoices. Only the host fleet and the fleet itself see it.
    pub address: Option<String>,
    /// The tax id for invoices. Only the host fleet and the fleet itself see it.
    pub tax_id: Option<String>,
    /// Whether it accepts every ride that another fleet offers for at most `max_commission_bp`.
    pub accepts_rides: bool,
    /// The highest commission that it accepts without being asked, in hundredths of a percent of
    /// the fare.
    #[schemars(example = 1_000)]
    pub max_commission_bp: i32,
}

impl FleetView {
    /// The view for the house, or for an operator of a fleet.
    pub fn new(fleet: Fleet, viewer: Option<&FleetId>) -> Self {
        let sees_all = viewer.is_none_or(|viewer| viewer.name() == fleet.name);
        Self {
            id: resource_id(&fleet.name),
            name: fleet.title,
            email: non_empty(fleet.email),
            phone: non_empty(fleet.phone),
            address: non_empty(fleet.address).filter(|_| sees_all),
            tax_id: non_empty(fleet.tax_id).filter(|_| sees_all),
            accepts_rides: fleet.accepts_rides,
            max_commission_bp: fleet.max_commission_bp,
        }
    }
}

/// The id of the fleet with a resource name, or `house` or `all`.
pub fn fleet_or_house(name: &str) -> String {
    match name {
        "" => HOUSE.to_owned(),
        "fleets/-" => ALL.to_owned(),
        _ => resource_id(name),
    }
}

/// A ride that a fleet offers to another one, or has handed over.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct HandoverView {
    /// The id of the offer.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The fleet that offers the ride; `house` for the host fleet.
    #[schemars(example = &"acme")]
    pub from: String,
    /// The fleet that got the offer or has accepted it; `house`, or `all` while any fleet can
    /// accept it.
    #[schemars(example = &"all")]
    pub to: String,
    /// What the fleet that accepts owes the other one, in hundredths of a percent of the charge.
    #[schemars(example = 1_000)]
    pub commission_bp: i32,
    /// OPEN, ACCEPTED or ENDED. An offer also ends when the trip gets a driver.
    #[schemars(with = "EnumName<HandoverState>")]
    pub state: &'static str,
    /// When the ride was offered.
    pub created_at: Option<Timestamp>,
    /// When it was accepted.
    pub accepted_at: Option<Timestamp>,
    /// The ride.
    pub ride: HandedRideView,
}

/// What other fleets see of a ride that is offered to them: no person's name, no phone number, and
/// no note.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct HandedRideView {
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    pub trip: String,
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub city: String,
    /// The product.
    #[schemars(example = &"standard")]
    pub product: String,
    /// The state of the trip.
    #[schemars(with = "EnumName<State>")]
    pub state: &'static str,
    /// Where the ride begins.
    pub pickup: Option<PointView>,
    /// Where the ride ends; null for an open order.
    pub dropoff: Option<PointView>,
    /// The places, stops and counts.
    #[serde(flatten)]
    pub order: OrderView,
    /// The pickup time of a pre-booking.
    pub pickup_at: Option<Timestamp>,
    /// What the vehicle must offer, such as wheelchair.
    pub needs: Vec<String>,
    /// The quoted price.
    pub fare: Option<MoneyView>,
    /// The final charge; null while the trip is open.
    pub charge: Option<MoneyView>,
}

impl From<Handover> for HandoverView {
    fn from(handover: Handover) -> Self {
        let state = handover.state().text();
        Self {
            id: resource_id(&handover.name),
            from: fleet_or_house(&handover.from_fleet),
            to: fleet_or_house(&handover.to_fleet),
            commission_bp: handover.commission_bp,
            state,
            created_at: instant(handover.create_time),
            accepted_at: instant(handover.accept_time),
            ride: handover.trip.unwrap_or_default().into(),
        }
    }
}

impl From<Trip> for HandedRideView {
    fn from(trip: Trip) -> Self {
        let state = trip.state().text();
        let is_chosen = |need: &String| !need.contains(':');
        Self {
            trip: resource_id(&trip.name),
            dropoff: destination(&trip),
            order: OrderView::for_offer(&trip),
            city: trip.city,
            product: trip.product,
            state,
            pickup: trip.pickup.map(Into::into),
            pickup_at: instant(trip.pickup_time),
            needs: trip.needs.into_iter().filter(is_chosen).collect(),
            fare: trip.fare.map(Into::into),
            charge: trip.charge.map(Into::into),
        }
    }
}
