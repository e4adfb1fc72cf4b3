//! The commands to an existing trip, and their data.

use hexcab_types::{
    BasisPoints, Billing, CardId, DecisionId, DriverId, ExchangeId, Money, OperatorId, Point,
    QuoteClaims, RiderId, Timestamp, TripId,
    id::{FleetId, HandoverId},
};

use super::{Actor, Intervention, Passenger, PaymentMethod, Place, PromiseEnd, StartCode};

/// A command to one trip. It includes who sends it, because the decision depends on that.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Command {
    /// Dispatch offers the trip to a driver.
    Offer(NewOffer),
    Accept(OfferRef),
    Decline(OfferRef),
    /// The deadline of this offer has passed.
    ExpireOffer {
        offer_number: i32,
    },
    /// No driver accepted before the search ended.
    ExpireRequest,
    /// The search for the driver of a booked trip begins.
    Activate,
    /// The rider and the driver of a booked trip are reminded of the pickup.
    Remind,
    /// A driver promises to drive a booked trip, or an operator gives it to them.
    Promise(NewPromise),
    /// The driver confirms their promise after the reminder.
    ConfirmPromise {
        driver: DriverId,
    },
    /// The driver will not drive the booked trip.
    EndPromise {
        /// The driver who promised the trip.
        driver: DriverId,
        by: PromiseEnd,
    },
    /// The rider or an operator moves a booked trip to another pickup time.
    Move(Box<NewTime>),
    /// The passenger of a booked trip is ready.
    Call(Actor),
    /// The call that the trip waits for has not come.
    GiveUpCall,
    /// An operator has told a caller the car of this driver.
    KeepDriver {
        driver: DriverId,
        operator: OperatorId,
    },
    /// The rider, the driver or an operator sets another destination.
    ChangeDestination(Box<NewDestination>),
    /// The driver who accepted this offer did not reach the pickup in time, or neither started nor
    /// ended the trip there.
    PickupTimeout {
        offer_number: i32,
    },
    /// The driver reports that they are at the pickup.
    Arrive {
        driver: DriverId,
        position: Point,
        /// The accuracy of the position as the phone states it, in metres; 0 if it is not known.
        accuracy_m: u32,
    },
    /// The driver starts the ride.
    Start {
        driver: DriverId,
        /// The code that the rider told the driver, if they did.
        code: Option<StartCode>,
    },
    /// An operator starts the ride without the code.
    ForceStart(Intervention),
    /// The driver reports that the ride has reached its destination.
    Complete {
        driver: DriverId,
        settlement: Settlement,
    },
    /// An operator completes a ride that its driver cannot complete.
    ForceComplete {
        operator: OperatorId,
        note: String,
        settlement: Settlement,
    },
    /// The rider needs another trip although this ride, which must be over, was not completed.
    OrderAgain,
    /// The deadline of the ride has passed.
    CloseRide,
    /// The driver reports that the rider did not come to the pickup.
    NoShow {
        driver: DriverId,
    },
    /// The trip is cancelled before the ride starts.
    Cancel(Canceller),
    /// Dispatch moves the trip to another driver. The driver is notified; no confirmation is
    /// required.
    Exchange(Takeover),
    /// The driver gives the trip back before the ride starts.
    Release {
        driver: DriverId,
    },
    /// An operator takes the trip from its driver, and the search begins again.
    Reassign {
        operator: OperatorId,
        note: String,
    },
    /// An operator withdraws the open offer, to give the trip to another driver.
    Withdraw {
        operator: OperatorId,
    },
    /// An operator offers the trip to a driver of their choice.
    Assign(Assignment),
    /// Another fleet accepts the trip for its cars.
    HandOver(Acceptor),
    /// An operator cancels the trip, in any state.
    ForceEnd {
        operator: OperatorId,
        note: String,
    },
    /// The rider has not confirmed the hold for their bank in time.
    NoteUnconfirmedHold,
    /// An operator has the ride paid in the car, because its hold was not confirmed.
    PayInCar {
        operator: OperatorId,
        method: PaymentMethod,
    },
    /// An operator corrects the order before the ride starts.
    Edit(Box<Edit>),
    /// An operator has booked another trip instead, before the ride starts.
    Replace {
        operator: OperatorId,
        replacement: TripId,
    },
    /// The pickup time of a booked trip has passed while no deadline was executed.
    NoteOverdue,
    /// The trip was open in a backup that has been restored.
    NoteRestore,
    /// The driver who accepted this offer has not set out, and does not answer.
    ReleaseAbsent {
        offer_number: i32,
    },
    /// An operator records that the trip was driven, in any open state.
    Settle(Box<Settle>),
    /// The driver's positions show the car at this stop, counted from 0.
    ReachStop {
        driver: DriverId,
        index: usize,
    },
    /// They show it elsewhere again.
    LeaveStop {
        driver: DriverId,
        index: usize,
        last_seen: Timestamp,
    },
}

impl Command {
    /// The rider who sends the command, if one does.
    pub fn rider(&self) -> Option<RiderId> {
        if let Self::Cancel(Canceller::Rider { rider, .. }) | Self::Call(Actor::Rider(rider)) = self
        {
            Some(*rider)
        } else if let Self::ChangeDestination(new) = self
            && let Actor::Rider(rider) = new.by
        {
            Some(rider)
        } else if let Self::Edit(edit) = self
            && let Actor::Rider(rider) = edit.by
        {
            Some(rider)
        } else {
            None
        }
    }

    pub const fn name(&self) -> &'static str {
        match self {
            Self::Offer(_) => "offer",
            Self::Accept(_) => "accept",
            Self::Decline(_) => "decline",
            Self::ExpireOffer { .. } => "expire offer",
            Self::ExpireRequest => "expire request",
            Self::Activate => "activate",
            Self::Remind => "remind",
            Self::Promise(_) => "promise",
            Self::ConfirmPromise { .. } => "confirm promise",
            Self::EndPromise { .. } => "end promise",
            Self::Move(_) => "move",
            Self::Call(_) => "call",
            Self::GiveUpCall => "give up call",
            Self::KeepDriver { .. } => "keep driver",
            Self::ChangeDestination(_) => "change destination",
            Self::PickupTimeout { .. } => "pickup timeout",
            Self::Arrive { .. } => "arrive",
            Self::Start { .. } => "start",
            Self::ForceStart(_) => "force start",
            Self::Complete { settlement, .. } if settlement.is_unpaid => "complete unpaid",
            Self::Complete { .. } => "complete",
            Self::ForceComplete { .. } => "force complete",
            Self::OrderAgain => "order again",
            Self::CloseRide => "close ride",
            Self::NoShow { .. } => "report no-show",
            Self::Cancel(_) => "cancel",
            Self::Exchange(_) => "exchange",
            Self::Release { .. } => "release",
            Self::Reassign { .. } => "reassign",
            Self::Withdraw { .. } => "withdraw",
            Self::Assign(_) => "assign",
            Self::HandOver(_) => "hand over",
            Self::ForceEnd { .. } => "force end",
            Self::NoteUnconfirmedHold => "note unconfirmed hold",
            Self::PayInCar { .. } => "pay in car",
            Self::Edit(_) => "edit",
            Self::Replace { .. } => "replace",
            Self::ReleaseAbsent { .. } => "release absent",
            Self::NoteOverdue => "note overdue",
            Self::NoteRestore => "note restore",
            Self::Settle(_) => "settle",
            Self::ReachStop { .. } => "reach stop",
            Self::LeaveStop { .. } => "leave stop",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewOffer {
    pub driver: DriverId,
    /// The version of the trip that dispatch decided on. `None` offers the trip at any version.
    pub version: Option<i64>,
    /// The decision of dispatch that led to this offer.
    pub decision: Option<DecisionId>,
    /// The driver's road ETA to the pickup, in seconds.
    pub pickup_eta_s: i32,
    /// The driver's great-circle distance to the pickup, in metres.
    pub pickup_distance_m: i32,
}

/// One trip's part of an exchange.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Takeover {
    pub exchange: ExchangeId,
    /// All trips of the exchange, each with its version and driver after the exchange.
    pub trips: Vec<(TripId, i64, DriverId)>,
    /// The version of this trip that dispatch decided on.
    pub version: i64,
    /// The driver who has the trip, as dispatch saw it. `None` if the trip waits for a driver.
    pub current_driver: Option<CurrentDriver>,
    pub driver: DriverId,
    /// The decision of dispatch that led to this exchange.
    pub decision: Option<DecisionId>,
    /// The new driver's road ETA to the pickup, in seconds.
    pub pickup_eta_s: i32,
    /// The new driver's great-circle distance to the pickup, in metres.
    pub pickup_distance_m: i32,
}

/// The driver who loses a trip in an exchange.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CurrentDriver {
    pub driver: DriverId,
    /// The driver's road ETA to the pickup, in seconds.
    pub eta_s: i32,
    /// Whether the same exchange gives the driver another trip.
    pub gets_another_trip: bool,
}

/// Identifies an offer in a driver's answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OfferRef {
    pub driver: DriverId,
    pub offer_number: i32,
}

/// Who cancels a trip, and why.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Canceller {
    Rider {
        rider: RiderId,
        reason: RiderReason,
    },
    /// Payment cancels, because the processor declined the hold.
    PaymentDeclined,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RiderReason {
    /// The rider does not want the ride any more.
    ChangedMind,
    WaitedTooLong,
}

/// A promise that a driver wants to make, or that an operator makes for them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewPromise {
    pub driver: DriverId,
    /// The operator who gives the trip to the driver, if one does.
    pub given_by: Option<Intervention>,
}

/// The driver whom an operator chose.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Assignment {
    /// The operator, and their reason.
    pub by: Intervention,
    pub offer: NewOffer,
}

/// A new pickup time for a booked trip.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewTime {
    /// The quote for the same ride at the new time. The caller has verified its signature.
    pub quote: QuoteClaims,
    /// The operator who moves the trip; `None` if the rider does.
    pub operator: Option<OperatorId>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewDestination {
    pub by: Actor,
    /// The caller has verified its signature.
    pub quote: QuoteClaims,
    pub place: Option<Place>,
}

/// Changes to an order. `None` keeps a part, and `Some(None)` removes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Edit {
    /// An operator, or the rider who corrects their pickup.
    pub by: Actor,
    /// The version of the trip that they have seen.
    pub version: i64,
    /// The quote for the whole corrected ride. The caller has verified its signature.
    pub quote: Option<QuoteClaims>,
    /// Whether a quote without a pickup time gives up the booked one.
    pub is_for_now: bool,
    pub waits_for_call: Option<bool>,
    pub note: Option<Option<String>>,
    pub passenger: Option<Option<Passenger>>,
    pub pickup_place: Option<Option<Place>>,
    pub dropoff_place: Option<Option<Place>>,
    pub stop_places: Option<Vec<Option<Place>>>,
    /// `card` and `billing` count only with it.
    pub payment_method: Option<PaymentMethod>,
    pub card: Option<CardId>,
    pub billing: Option<Billing>,
    /// The store sets it if the corrected ride overlaps another one of the promised driver.
    pub ends_promise: bool,
    /// The store sets it from the rider's second trip on, so that they get one message for a series.
    pub is_further_trip: bool,
}

impl Edit {
    /// An edit that changes nothing.
    pub const fn new(by: Actor, version: i64) -> Self {
        Self {
            by,
            version,
            quote: None,
            is_for_now: false,
            waits_for_call: None,
            note: None,
            passenger: None,
            pickup_place: None,
            dropoff_place: None,
            stop_places: None,
            payment_method: None,
            card: None,
            billing: None,
            ends_promise: false,
            is_further_trip: false,
        }
    }
}

/// What an operator knows of a ride. What is `None` is as the trip has it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settle {
    pub by: Intervention,
    pub driver: Option<DriverId>,
    /// With tax and waiting, and without extras.
    pub fare: Option<Money>,
    pub extras: Vec<EnteredExtra>,
    /// What the passenger paid in the car.
    pub collected: Option<Money>,
    pub paid_with: Option<PaymentMethod>,
}

impl Settle {
    /// The ride took place as it was ordered.
    pub const fn new(by: Intervention) -> Self {
        Self {
            by,
            driver: None,
            fare: None,
            extras: Vec::new(),
            collected: None,
            paid_with: None,
        }
    }
}

/// What a driver or an operator enters at the end of a ride.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Settlement {
    /// What the taximeter shows. Without it the rider owes the quoted fare, also if that is an
    /// estimate.
    pub metered: Option<Money>,
    /// The tax rate in `metered`, which can depend on the driven distance. `None` for the rate of
    /// the quote.
    pub metered_tax: Option<BasisPoints>,
    /// Each kind once, with an amount above zero.
    pub extras: Vec<EnteredExtra>,
    /// How the passenger has paid in the car.
    pub paid_with: Option<PaymentMethod>,
    /// Whether the passenger has left without paying in the car.
    pub is_unpaid: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EnteredExtra {
    pub kind: String,
    pub amount: Money,
}

/// A hand-over that a fleet accepts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Acceptor {
    pub handover: HandoverId,
    /// The fleet whose cars get the trip; `None` for all cars.
    pub fleet: Option<FleetId>,
    /// The part of the charge that it owes.
    pub commission: BasisPoints,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Deadline {
    /// The last instant of the state. The command is due after it.
    pub due_at: Timestamp,
    pub command: Command,
}
