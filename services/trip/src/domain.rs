//! The rules of a trip as pure functions, without I/O, clock or randomness. The caller passes the
//! time and new ids.
//!
//! - `trip` is the trip, and how an event changes it ([`Trip::apply`]); `state` has its states and
//!   their data. [`order`] has what the rider ordered, and begins a trip.
//! - [`decide`] is the table of states and commands: it returns an event or a refusal. `command`,
//!   `event` and `refusal` list them, and import none of the rules below. `submission` adds the
//!   evidence and the time of the driver's tap to a command.
//! - [`deadline`] says until when a trip may stay in its state, and which command follows.
//! - `offer`, `ride`, `waiting`, `destination`, `unfinished` and `cancellation` have one rule each.
//!   `settlement`, `meter` and `tax` compute what a ride costs, and `evidence` what the
//!   driver's positions change about it.
//! - `edit` applies an operator's correction of the order, and `unrecorded` records a ride whose
//!   steps did not arrive in time. `stops` follows the car from stop to stop. `doubt` restrains
//!   these rules for a trip that comes from a backup.
//! - [`booked`] has the rules of trips that are booked ahead.
//! - [`reassignment`] gives a trip to another driver or fleet.
//! - [`records`] has the rules for links, objections, the search and erasure.

pub mod booked;
mod cancellation;
mod command;
mod deadline;
mod decide;
mod destination;
mod doubt;
mod edit;
mod event;
mod evidence;
pub(crate) mod meter;
mod offer;
pub mod order;
pub mod reassignment;
pub mod records;
mod refusal;
mod ride;
mod settlement;
mod state;
mod stops;
mod submission;
pub(crate) mod tax;
mod trip;
mod unfinished;
mod unrecorded;
mod waiting;

use std::collections::BTreeMap;

use chrono::TimeDelta;
use hexcab_types::{BasisPoints, CityId, Money, ProductId, Timestamp};

pub use command::{
    Acceptor, Assignment, Canceller, Command, CurrentDriver, Deadline, Edit, EnteredExtra,
    NewDestination, NewOffer, NewPromise, NewTime, OfferRef, RiderReason, Settle, Settlement,
    Takeover,
};
pub use deadline::{deadline, due_command};
pub use decide::decide;
pub(crate) use doubt::Doubt;
pub(crate) use edit::card::CardEdit;
pub use event::{
    Actor, Edited, EditedPart, Event, Exchanged, FormerDriver, Intervention, Moved, PromiseEnd,
    Redirected, ReleasedBy, Settled,
};
pub use evidence::{Evidence, Finding};
pub use order::directions::{Passenger, Place, Places};
pub use order::search::{NewTrip, request};
pub use order::trip_limit::{TripLimit, TripLimits};
pub use order::{Order, PaymentMethod, StartCode};
pub use reassignment::exchange::{Exchange, ExchangeLeg};
pub use refusal::{Refusal, RefusalKind};
pub use settlement::ExtraRule;
pub use state::{
    Acceptance, Additions, Arrival, Booking, Cancellation, CancelledBy, Completion, Exclusion,
    ExclusionReason, Extra, Offer, Progress, Promise, Ride, State, StopVisit,
};
pub use submission::Submission;
pub use tax::tax_in_fee;
pub use trip::{Commission, Trip};

/// An acceptance still counts for this long after the offer's deadline, so that a driver who
/// answered in time does not lose the trip to network latency. The database has the same limit
/// (`trips_acceptance_in_time`).
pub const ACCEPTANCE_GRACE: TimeDelta = TimeDelta::seconds(1);

#[derive(Debug, Clone, PartialEq)]
pub struct Rules {
    /// How long an offer is open.
    pub offer_ttl: TimeDelta,
    /// How long the search for a driver lasts before the trip expires.
    pub request_ttl: TimeDelta,
    /// How close to the pickup a driver must be to report their arrival, in metres.
    pub pickup_geofence_m: f64,
    /// How long after the acceptance a rider can cancel for free.
    pub free_cancellation: TimeDelta,
    /// How long before the pickup time the search for a driver begins, for a trip that was booked
    /// ahead.
    pub schedule_lead: TimeDelta,
    /// How far ahead a trip can be booked.
    pub schedule_ahead: TimeDelta,
    /// The minimum time that a driver has to reach the pickup.
    pub pickup_timeout_min: TimeDelta,
    /// How long a driver must wait at the pickup before they can report a no-show.
    pub no_show_after: TimeDelta,
    /// How long after that moment a driver who neither starts nor ends the trip keeps it.
    pub idle_at_pickup: TimeDelta,
    /// By how much a driver can exceed their ETA before the rider can cancel for free.
    pub late_after: TimeDelta,
    /// How long after its expected end a ride is completed automatically.
    pub ride_overdue: TimeDelta,
    /// How long a driver waits at the pickup for free.
    pub waiting_free: TimeDelta,
    /// The price of each further minute of waiting, in minor units of the city's currency.
    pub waiting_per_minute_minor: i64,
    /// The driver's share of the fees for waiting, late cancellation and no-show.
    pub driver_share: BasisPoints,
    /// Whether riders can pay in cash.
    pub cash: bool,
    /// Whether riders can pay by card in the car.
    pub terminal: bool,
    /// A charge in cash is a multiple of this amount, in minor units of the city's currency.
    pub cash_step_minor: u32,
    /// The costs that a driver can add to a ride.
    pub extras: Vec<ExtraRule>,
    pub start_code: StartCodeRule,
    /// Whether drivers can begin rides with somebody from the street or a rank.
    pub street_rides: bool,
    pub limits: TripLimits,
    /// The rules for exchanges of trips between drivers.
    pub exchange: ExchangeRules,
}

/// Which rides begin with the rider's code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StartCodeRule {
    Always,
    /// Only those that riders order in the app for themselves.
    App,
    Never,
}

/// The rules for exchanges of trips between drivers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ExchangeRules {
    pub enabled: bool,
    /// Whether a driver without a trip can take over another driver's trip.
    pub allows_takeover: bool,
    /// A driver who is this close to the pickup, in driving time, keeps the trip.
    pub min_pickup_eta: TimeDelta,
    /// The compensation of a driver who loses a trip and gets no other, in minor units of the
    /// city's currency.
    pub compensation_lost_minor: i64,
    /// The compensation of a driver who gets another trip instead, in minor units of the city's
    /// currency.
    pub compensation_swap_minor: i64,
    /// How many times a trip can be taken from a driver; `None` for no limit.
    pub max_per_trip: Option<u32>,
}

impl Rules {
    fn check_payment_method(&self, method: PaymentMethod) -> Result<(), Refusal> {
        match method {
            PaymentMethod::Cash if !self.cash => Err(Refusal::CashNotTaken),
            PaymentMethod::Terminal if !self.terminal => Err(Refusal::TerminalNotTaken),
            PaymentMethod::Card
            | PaymentMethod::Cash
            | PaymentMethod::Terminal
            | PaymentMethod::Account => Ok(()),
        }
    }

    /// The driver's share of a fee, rounded half to even.
    fn driver_share_of(&self, fee: Money) -> Result<Money, Refusal> {
        fee.times(self.driver_share)
            .map_err(|_| Refusal::AmountOutOfRange)
    }
}

/// The rules by city and product, in the order of time. Prices can change on a date.
#[derive(Debug, Clone, Default)]
pub struct ProductRules(BTreeMap<(CityId, ProductId), Vec<(Timestamp, Rules)>>);

impl ProductRules {
    /// Returns the rules of a product at this time, or `None` if this service does not serve it.
    pub fn get(&self, city: &CityId, product: &ProductId, now: Timestamp) -> Option<&Rules> {
        let rules = self.0.get(&(city.clone(), product.clone()))?;
        let valid = rules.iter().rev().find(|(from, _)| *from <= now);
        valid.or(rules.first()).map(|(_, rules)| rules)
    }

    /// Adds rules that are valid from this time. Later rules are added after earlier ones.
    pub fn add(&mut self, city: CityId, product: ProductId, from: Timestamp, rules: Rules) {
        let of_product = self.0.entry((city, product)).or_default();
        of_product.push((from, rules));
    }
}

impl FromIterator<(CityId, ProductId, Rules)> for ProductRules {
    fn from_iter<I: IntoIterator<Item = (CityId, ProductId, Rules)>>(rules: I) -> Self {
        let mut all = Self::default();
        for (city, product, rules) in rules {
            all.add(city, product, Timestamp::MIN_UTC, rules);
        }
        all
    }
}
