//! What a sentence of a story means. A name stands for one person, or for each of a crowd.

use chrono::TimeDelta;
use hexcab_client::Role;
use hexcab_proto::{
    notification::v1::{AlertKind, BrokenPromiseKind},
    payment::v1::IntentState,
    trip::v1::{CancelReason, State},
};
use hexcab_simulator::Conduct;

#[derive(Debug, Clone)]
pub enum Step {
    Enter {
        role: Role,
        name: String,
        count: usize,
        place: String,
    },
    Rider(String, RiderAction),
    /// The platform must refuse the action, with this reason if there is one.
    Refused(String, RiderAction, Option<String>),
    Driver(DriverName, fn(&mut Conduct)),
    GiveBack(DriverName),
    Fault(Fault),
    Wait(TimeDelta),
    Expect(Fact, Period),
}

/// What a rider does, or the office for them.
#[derive(Debug, Clone)]
pub enum RiderAction {
    PayInCash,
    Order {
        to: String,
        ahead: Option<TimeDelta>,
    },
    RepeatOrder,
    Cancel,
    ComeToCar(bool),
    ChangeDestination(String),
    Tip(f64),
    CallForHelp,
    OfficeOrder {
        to: String,
        price: Option<f64>,
    },
    OfficeCancel,
    OfficeAssign(String),
    OfficeReassign,
    OfficeMovePickup(String),
    OfficeRefund(f64),
}

#[derive(Debug, Clone)]
pub enum DriverName {
    Own(String),
    /// The driver who accepted this rider's trip last.
    OfRider(String),
}

#[derive(Debug, Clone)]
pub enum Fault {
    Down(String),
    Back(String),
    Crash(String),
    DeclineCard(String),
    HangAtCapture(String),
    ProcessorResponds,
}

#[derive(Debug, Clone)]
pub enum Fact {
    Rider(String, RiderFact),
    Served {
        riders: String,
        bound: Bound,
        is_percent: bool,
    },
    Earned(DriverName, Bound),
    Surge(String, Bound),
}

#[derive(Debug, Clone)]
pub enum RiderFact {
    State(State),
    CancelledWith(CancelReason),
    Driver(String),
    Trips(usize),
    Price(Bound),
    /// Without a bound, the price of the order.
    Paid(Option<Bound>),
    Payment(IntentState),
    CaptureReceived,
    /// Without a kind, there is none.
    Alert(Option<AlertKind>),
    BrokenPromise(Option<BrokenPromiseKind>),
}

#[derive(Debug, Clone, Copy)]
pub enum Period {
    Eventually,
    Within(TimeDelta),
    Throughout(TimeDelta),
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Bound {
    Exactly(f64),
    AtLeast(f64),
    AtMost(f64),
    MoreThan(f64),
    LessThan(f64),
}

impl Bound {
    pub fn allows(self, value: f64) -> bool {
        // Far less than the smallest coin, and more than the error of a division.
        const EPSILON: f64 = 1e-6;
        match self {
            Self::Exactly(limit) => (value - limit).abs() < EPSILON,
            Self::AtLeast(limit) => value > limit - EPSILON,
            Self::AtMost(limit) => value < limit + EPSILON,
            Self::MoreThan(limit) => value > limit + EPSILON,
            Self::LessThan(limit) => value < limit - EPSILON,
        }
    }
}

/// Something that a sentence names, and that must exist.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Mention {
    Person(Role, String),
    Place(String),
    Part(String),
}
