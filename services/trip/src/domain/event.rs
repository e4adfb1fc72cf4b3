//! The events of a trip. Each event carries the data of the state that follows it, so that
//! [`super::Trip::apply`] cannot fail.

use hexcab_types::{
    BasisPoints, DecisionId, DriverId, ExchangeId, Money, OperatorId, RiderId, Timestamp, TripId,
    id::{FleetId, HandoverId},
};

use super::{
    Acceptance, Additions, Arrival, Booking, Cancellation, Completion, Evidence, ExclusionReason,
    Offer, Order, PaymentMethod, Progress, Ride, State,
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// The rider requested a trip for now. This is always the first event.
    Requested {
        /// The last instant of the search.
        request_expires_at: Timestamp,
    },
    /// The rider booked a trip ahead. This is always the first event.
    Scheduled {
        /// The planned last instant of the search.
        request_expires_at: Timestamp,
        booking: Booking,
    },
    /// A driver promised to drive a booked trip.
    Promised {
        driver: DriverId,
        /// The operator who gave the trip to the driver, if one did.
        given_by: Option<Intervention>,
        booking: Booking,
    },
    PromiseConfirmed {
        driver: DriverId,
        booking: Booking,
    },
    /// The driver will not drive the booked trip.
    PromiseEnded {
        driver: DriverId,
        by: PromiseEnd,
        booking: Booking,
    },
    /// The pickup is near. The rider and the driver who promised the trip are reminded.
    Reminded {
        booking: Booking,
    },
    /// A booked trip has another pickup time.
    Moved(Box<Moved>),
    /// The search for the driver of a booked trip begins.
    Activated {
        /// The last instant of the search.
        request_expires_at: Timestamp,
    },
    /// The passenger of a booked trip is ready. The search begins, and this is the pickup time.
    Called {
        /// The last instant of the search.
        request_expires_at: Timestamp,
    },
    /// Another fleet took over the trip, before it had a driver.
    HandedOver {
        /// The offer that the fleet accepted.
        handover: HandoverId,
        /// The fleet whose cars served the trip before; `None` for all cars.
        from: Option<FleetId>,
        /// The fleet whose cars serve it now.
        fleet: Option<FleetId>,
        /// The part of the charge that it owes to the other one.
        commission: BasisPoints,
        /// The last instant of the search.
        request_expires_at: Timestamp,
    },
    /// The trip was offered to a driver.
    OfferMade {
        offer: Offer,
        /// The operator who chose the driver, if dispatch did not.
        chosen_by: Option<Intervention>,
    },
    OfferAccepted {
        driver: DriverId,
        offer_number: i32,
        /// The last instant to reach the pickup.
        state_deadline: Timestamp,
        /// The last instant at which an exchange can give the trip to another driver.
        exchange_until: Timestamp,
        /// See [`Acceptance::is_kept`].
        is_kept: bool,
    },
    OfferDeclined {
        driver: DriverId,
        offer_number: i32,
    },
    /// The driver did not answer in time.
    OfferExpired {
        driver: DriverId,
        offer_number: i32,
        /// The operator who withdrew the offer before its deadline, if one did.
        withdrawn_by: Option<OperatorId>,
    },
    /// A caller was told which car comes, so no exchange takes the trip from its driver.
    DriverKept {
        acceptance: Acceptance,
        operator: OperatorId,
    },
    DestinationChanged(Box<Redirected>),
    Arrived {
        acceptance: Acceptance,
        /// The first instant at which the driver can report a no-show.
        no_show_from: Timestamp,
    },
    Started {
        arrival: Arrival,
        /// What the rider owes for the driver's waiting.
        waiting_fee: Money,
        /// The operator who started the ride without the code, if one did.
        forced_by: Option<Intervention>,
        evidence: Option<Evidence>,
        /// Set if the driver had lost the trip.
        former_state: Option<Box<State>>,
    },
    /// The ride reached its destination.
    Completed {
        ride: Ride,
        /// What the rider owes.
        charge: Money,
        /// The driver's part of the charge.
        driver_due: Money,
        additions: Additions,
        /// How the passenger paid in the car, if that is not what was ordered.
        paid_otherwise: Option<PaymentMethod>,
        /// The tax rate for the distance driven or the ride's day. It replaces the quote's rate.
        meter_tax: Option<BasisPoints>,
        /// The operator who completed the ride instead of the driver, if one did.
        completion: Option<Completion>,
        evidence: Option<Evidence>,
        /// The part of the charge that the passenger did not pay in the car.
        unpaid: Option<Money>,
        settled: Option<Box<Settled>>,
    },
    Cancelled {
        /// Who cancelled the trip and why, and the fee.
        cancellation: Cancellation,
        /// How far the trip had progressed.
        progress: Progress,
        /// The driver who had an open offer or had promised the trip, if there was one.
        offered_driver: Option<DriverId>,
        evidence: Option<Evidence>,
    },
    /// The driver gave the trip back, or lost it. The search begins again.
    Released {
        driver: DriverId,
        /// The number of the offer that the driver had accepted.
        offer_number: i32,
        /// Why the driver does not have the trip any more.
        by: ReleasedBy,
        /// The last instant of the new search.
        request_expires_at: Timestamp,
    },
    /// An exchange gave the trip to another driver.
    Exchanged(Box<Exchanged>),
    /// No driver was found in time.
    Expired,
    /// The booked ride goes on without a hold.
    PaymentUnconfirmed,
    /// The ride is paid in the car instead.
    PaymentMethodChanged {
        method: PaymentMethod,
        operator: OperatorId,
    },
    /// An operator corrected the order.
    Edited(Box<Edited>),
    /// The trip comes from a backup, and can have ended since.
    Doubted {
        state: Box<State>,
        may_be_driven: bool,
    },
    /// The trip is long overdue or may have been driven, and waits for a call.
    Overdue {
        former_state: Box<State>,
        /// The last instant of the call.
        call_until: Timestamp,
        /// See [`super::Trip::held_since`].
        held_since: Option<Timestamp>,
    },
    StopReached {
        index: usize,
        ride: Ride,
    },
    StopLeft {
        index: usize,
        /// Its waiting fee includes this stop.
        ride: Ride,
    },
}

/// What an operator has changed to complete a trip.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settled {
    pub order: Order,
    pub former_state: State,
}

/// What an operator did, and why.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Intervention {
    pub operator: OperatorId,
    pub note: String,
}

/// How an exchange changed a trip.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Exchanged {
    pub exchange: ExchangeId,
    /// All trips of the exchange, each with its version and driver after the exchange.
    pub trips: Vec<(TripId, i64, DriverId)>,
    /// The driver who lost the trip, or `None` if it was waiting for a driver.
    pub former: Option<FormerDriver>,
    /// The driver who got the trip.
    pub acceptance: Acceptance,
    /// The decision of dispatch that led to this exchange.
    pub decision: Option<DecisionId>,
    /// The new driver's road ETA to the pickup, in seconds.
    pub pickup_eta_s: i32,
    /// The new driver's great-circle distance to the pickup, in metres.
    pub pickup_distance_m: i32,
}

/// A driver who lost a trip in an exchange.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FormerDriver {
    pub driver: DriverId,
    /// The number of the offer or exchange that had given them the trip.
    pub offer_number: i32,
    /// What the platform owes the driver for it. It may be zero.
    pub compensation: Money,
}

/// Why a driver does not have the trip any more.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReleasedBy {
    Driver,
    /// The driver did not reach the pickup in time, or neither started nor ended the trip there.
    PickupTimeout,
    Operator {
        operator: OperatorId,
        note: String,
    },
}

impl ReleasedBy {
    /// The reason that is stored with the driver's exclusion (I8).
    pub const fn exclusion(&self) -> ExclusionReason {
        match self {
            Self::Driver => ExclusionReason::Released,
            Self::PickupTimeout => ExclusionReason::PickupTimeout,
            Self::Operator { .. } => ExclusionReason::Reassigned,
        }
    }
}

impl Event {
    /// Whether [`super::Trip::apply`] changes the order, which the store does not write otherwise.
    pub const fn changes_order(&self) -> bool {
        if let Self::Cancelled { cancellation, .. } = self {
            // A fee can have another tax rate than the quote.
            return cancellation.fee.minor > 0;
        }
        matches!(
            self,
            Self::Moved(_)
                | Self::Edited(_)
                | Self::Overdue { .. }
                | Self::Called { .. }
                | Self::DestinationChanged(_)
                | Self::PaymentMethodChanged { .. }
                | Self::Completed {
                    settled: Some(_),
                    ..
                }
                | Self::Completed {
                    paid_otherwise: Some(_),
                    ..
                }
                | Self::Completed {
                    meter_tax: Some(_),
                    ..
                }
        )
    }

    /// The name of the event in `hexcab.trip.v1.<name>` and in the table `trip_transitions`.
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Requested { .. } => "TripRequested",
            Self::Scheduled { .. } => "TripScheduled",
            Self::Promised { .. } => "TripPromised",
            Self::PromiseConfirmed { .. } => "PromiseConfirmed",
            Self::PromiseEnded { .. } => "PromiseEnded",
            Self::Reminded { .. } => "PickupReminded",
            Self::Moved(_) => "TripMoved",
            Self::Activated { .. } | Self::Called { .. } => "TripActivated",
            Self::HandedOver { .. } => "TripHandedOver",
            Self::OfferMade { .. } => "OfferMade",
            Self::OfferAccepted { .. } => "OfferAccepted",
            Self::OfferDeclined { .. } => "OfferDeclined",
            Self::OfferExpired { .. } => "OfferExpired",
            Self::DriverKept { .. } => "DriverKept",
            Self::DestinationChanged(_) => "DestinationChanged",
            Self::Arrived { .. } => "DriverArrived",
            Self::Started { .. } => "TripStarted",
            Self::Completed { .. } => "TripCompleted",
            Self::Cancelled { .. } => "TripCancelled",
            Self::Released { .. } => "TripReleased",
            Self::Exchanged(_) => "TripExchanged",
            Self::Edited(_) => "TripEdited",
            Self::Overdue { .. } => "TripOverdue",
            Self::Doubted { .. } => "TripDoubted",
            Self::StopReached { .. } => "StopReached",
            Self::StopLeft { .. } => "StopLeft",
            Self::Expired => "TripExpired",
            Self::PaymentUnconfirmed => "PaymentUnconfirmed",
            Self::PaymentMethodChanged { .. } => "PaymentMethodChanged",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PromiseEnd {
    Withdrawn,
    /// The driver did not confirm it in time.
    NotConfirmed,
    /// The driver still had another trip.
    Busy,
    /// The trip is moved to a time at which the driver has another ride.
    Moved,
    /// An operator took the trip from the driver.
    Operator(Intervention),
}

/// How a trip was moved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Moved {
    /// The pickup time until then.
    pub from: Option<Timestamp>,
    /// The operator who moved the trip; `None` if the rider did.
    pub operator: Option<OperatorId>,
    /// The driver whose open offer ends. They can get the trip again.
    pub offered_driver: Option<DriverId>,
    /// See [`Trip::held_since`](super::Trip::held_since).
    pub held_since: Option<Timestamp>,
    pub order: Order,
    /// The planned last instant of the search.
    pub request_expires_at: Timestamp,
    pub booking: Booking,
}

/// How an order was corrected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Edited {
    pub by: Actor,
    pub has_new_phone: bool,
    pub parts: Vec<EditedPart>,
    pub former_state: State,
    pub former_fare: Money,
    pub is_further_trip: bool,
    pub order: Order,
    pub state: State,
    /// See [`super::Trip::held_since`].
    pub held_since: Option<Timestamp>,
    pub request_expires_at: Timestamp,
}

impl Edited {
    /// The driver whose promise, offer or trip ends. They can get the trip again.
    pub fn former_driver(&self) -> Option<DriverId> {
        self.former_state
            .expected_driver()
            .filter(|_| self.state.expected_driver().is_none())
    }
}

/// The proto of this name describes each part.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EditedPart {
    Time,
    Pickup,
    Destination,
    Vehicle,
    Payment,
    Price,
    Passenger,
    Note,
    Invoice,
}

/// How the destination of a trip was changed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Redirected {
    pub by: Actor,
    pub former_fare: Money,
    pub order: Order,
    /// The same state as before. A ride has the deadline of its new duration.
    pub state: State,
}

/// Who sends a command that several kinds of users can send.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Actor {
    Rider(RiderId),
    Driver(DriverId),
    Operator(OperatorId),
}
