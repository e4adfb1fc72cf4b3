//! The steps of a random history, and the requests that follow from them.

use chrono::TimeDelta;
use hexcab_trip::domain::{
    Command, Exchange, ExchangeLeg, Passenger, PaymentMethod, Refusal, StartCode, State, Trip,
    deadline,
};
use hexcab_types::{DriverId, QuoteId, Timestamp, TripId};
use proptest::{prelude::*, sample::Index};
use uuid::Uuid;

use crate::{
    commands::{COMMANDS, CommandData},
    fixture::*,
    in_memory::{InMemoryStore, Request, engaged_driver},
};

/// A step of a history, and the time since the previous one, which can be negative.
#[derive(Debug, Clone)]
pub struct Step {
    what: StepKind,
    after_s: i64,
}

#[derive(Debug, Clone)]
enum StepKind {
    /// A rider requests a trip. It can be booked ahead, or have a used quote.
    Create {
        rider: u128,
        ahead_s: Option<i64>,
        used: bool,
    },
    /// The command that usually comes next in the trip's state.
    Usual {
        trip: Index,
        driver: u128,
    },
    Any {
        trip: Index,
        row: Index,
        driver: u128,
        offer_number: i32,
        right: bool,
    },
    /// Two drivers swap trips, or a driver without a trip takes one over. The exchange can be
    /// invalid.
    Exchange {
        one: Index,
        other: Index,
        shape: u8,
        driver: u128,
        eta_s: i32,
    },
    /// An earlier request is repeated.
    Again(Index),
    Sweep,
}

fn what() -> impl Strategy<Value = StepKind> {
    let ahead = prop_oneof![3 => Just(None), 2 => (-10_i64..4_000).prop_map(Some)];
    prop_oneof![
        2 => (0_u128..3, ahead, prop::bool::weighted(0.1))
            .prop_map(|(rider, ahead_s, used)| StepKind::Create { rider, ahead_s, used }),
        8 => (any::<Index>(), 0_u128..4).prop_map(|(trip, driver)| StepKind::Usual { trip, driver }),
        5 => (any::<Index>(), any::<Index>(), 0_u128..4, 1_i32..5, any::<bool>()).prop_map(
            |(trip, row, driver, offer_number, right)| StepKind::Any { trip, row, driver, offer_number, right }
        ),
        3 => (any::<Index>(), any::<Index>(), 0_u8..4, 0_u128..4, 20_i32..400).prop_map(
            |(one, other, shape, driver, eta_s)| StepKind::Exchange { one, other, shape, driver, eta_s }
        ),
        1 => any::<Index>().prop_map(StepKind::Again),
        2 => Just(StepKind::Sweep),
    ]
}

fn step() -> impl Strategy<Value = Step> {
    let after = prop_oneof![
        20 => 0_i64..3, 6 => 3_i64..20, 2 => 20_i64..400, 1 => 400_i64..2_000, 1 => -300_i64..0
    ];
    (what(), after).prop_map(|(what, after_s)| Step { what, after_s })
}

pub fn steps() -> impl Strategy<Value = Vec<Step>> {
    prop::collection::vec(step(), 1..70)
}

/// A random history in progress. `salt` makes its ids different from those of other histories.
pub struct RandomRun {
    pub salt: u128,
    pub store: InMemoryStore,
    pub requests: Vec<Request>,
    order: Vec<TripId>,
    pub now: Timestamp,
}

pub enum Action {
    Request(usize),
    Sweep,
    Nothing,
}

impl RandomRun {
    pub fn new(salt: u128) -> Self {
        Self {
            salt,
            store: InMemoryStore::default(),
            requests: Vec::new(),
            order: Vec::new(),
            now: start(),
        }
    }

    fn driver(&self, n: u128) -> DriverId {
        Uuid::from_u128((self.salt << 64) + 0xd0 + n).into()
    }

    pub fn next_action(&mut self, step: &Step) -> Action {
        self.now += TimeDelta::seconds(step.after_s);
        let request = match &step.what {
            StepKind::Sweep => return Action::Sweep,
            StepKind::Again(_) if self.requests.is_empty() => return Action::Nothing,
            StepKind::Again(which) => return Action::Request(which.index(self.requests.len())),
            StepKind::Create {
                rider,
                ahead_s,
                used,
            } => self.create(*rider, *ahead_s, *used),
            StepKind::Usual { .. } | StepKind::Any { .. } | StepKind::Exchange { .. }
                if self.order.is_empty() =>
            {
                return Action::Nothing;
            }
            StepKind::Exchange {
                one,
                other,
                shape,
                driver,
                eta_s,
            } => self.exchange((one, other), *shape, self.driver(*driver), *eta_s),
            StepKind::Usual { trip, driver } => {
                let trip = &self.store.trips[trip.get(&self.order)];
                Request::Execute(
                    trip.id,
                    usual_command(trip, self.driver(*driver), *driver == 0),
                )
            }
            StepKind::Any {
                trip,
                row,
                driver,
                offer_number,
                right,
            } => {
                let trip = &self.store.trips[trip.get(&self.order)];
                let command = any_command(trip, *row, self.driver(*driver), *offer_number, *right);
                Request::Execute(trip.id, command)
            }
        };
        self.requests.push(request);
        Action::Request(self.requests.len() - 1)
    }

    /// The shapes of exchanges: 0 is a swap, 1 a takeover, 2 a takeover whose former driver gets
    /// the second trip, and 3 a takeover with a wrong version.
    fn exchange(&self, which: (&Index, &Index), shape: u8, idle: DriverId, eta_s: i32) -> Request {
        let [one, other] = [which.0, which.1].map(|it| &self.store.trips[it.get(&self.order)]);
        let part = |trip: &Trip, driver| ExchangeLeg {
            current_driver: trip.driver().map(|driver| (driver, eta_s)),
            ..leg(trip, driver)
        };
        let trip_driver = |trip: &Trip| trip.driver().unwrap_or(idle);
        let mut legs = match shape {
            0 => vec![part(one, trip_driver(other)), part(other, trip_driver(one))],
            1 | 3 => vec![part(one, idle)],
            _ => vec![part(one, idle), part(other, trip_driver(one))],
        };
        if shape == 3 {
            legs[0].version += 1;
        }
        let n = self.requests.len() as u128;
        let id = Uuid::from_u128((self.salt << 64) + 0x20_0000 + n).into();
        Request::Exchange(Exchange { id, legs })
    }

    fn create(&self, rider: u128, ahead_s: Option<i64>, used: bool) -> Request {
        let n = self.requests.len() as u128;
        let rider = Uuid::from_u128((self.salt << 64) + 0xa0 + rider).into();
        let mut new = new_trip(rider);
        new.id = Uuid::from_u128((self.salt << 64) + 0x1000 + n).into();
        let quote = if used { 0 } else { n };
        new.quote.quote = QuoteId::from(Uuid::from_u128((self.salt << 64) + 0x1_0000 + quote));
        new.quote.expires_at = self.now;
        // Two bookings never have the same time, so that Postgres and the model activate them in
        // the same order.
        new.pickup_time = ahead_s.map(|seconds| {
            self.now + TimeDelta::seconds(seconds) + TimeDelta::microseconds(n as i64)
        });
        new.waits_for_call = ahead_s.is_some() && n.is_multiple_of(3);
        new.passenger = (n % 5 == 4).then(Passenger::default);
        new.payment_method = if n.is_multiple_of(2) {
            PaymentMethod::Card
        } else {
            PaymentMethod::Cash
        };
        Request::Create(Box::new(new))
    }

    /// Executes the request on the model. Later steps can use the trip if it was created.
    pub fn run_request(&mut self, id: usize) -> Result<Trip, Refusal> {
        let answer = self.store.handle(id, &self.requests[id], self.now);
        if let (Request::Create(new), Ok(_)) = (&self.requests[id], &answer)
            && !self.order.contains(&new.id)
        {
            self.order.push(new.id);
        }
        answer
    }

    /// I9: when only the clock and the sweeper continue, every trip ends.
    pub fn end_all_trips(&mut self) {
        // After the longer pauses, a booking is overdue.
        for pause in [[TimeDelta::minutes(5); 8], [TimeDelta::days(8); 8]].concat() {
            self.now += pause;
            self.store.sweep(self.now);
        }
        for trip in self.store.trips.values() {
            assert_eq!(deadline(trip), None, "{trip:?} has no end");
            assert!(trip.state.ended_at().is_some(), "{trip:?} has no end");
        }
    }
}

/// The command that usually comes next. Some riders do not come to the pickup.
fn usual_command(trip: &Trip, new_driver: DriverId, nobody_comes: bool) -> Command {
    match &trip.state {
        State::Scheduled(booked) if !booked.is_reminded => Command::Remind,
        State::Scheduled(_) => Command::Activate,
        State::Requested => offer_to(new_driver),
        State::Offered(open) => accept(open.driver, open.offer_number),
        State::EnRoute(by) => arrive(by.driver),
        State::Arrived(there) if nobody_comes => no_show(there.acceptance.driver),
        State::Arrived(there) => start_ride(there.acceptance.driver),
        State::InProgress(ride) => complete_ride(ride.arrival.acceptance.driver),
        State::Completed { .. } | State::Cancelled { .. } | State::Expired { .. } => force_end(),
    }
}

/// The command in this row of the table. If `right`, the rider or driver of the trip sends it,
/// about the open offer. Otherwise another rider or this driver sends it, about another offer.
pub fn any_command(
    trip: &Trip,
    row: Index,
    driver: DriverId,
    offer_number: i32,
    right: bool,
) -> Command {
    let own = CommandData::new(trip);
    let data = if right {
        CommandData {
            driver: engaged_driver(trip).unwrap_or(driver),
            ..own
        }
    } else {
        CommandData {
            driver,
            offer_number,
            version: i64::from(offer_number),
            rider: rider(999),
            code: StartCode::from_number(1),
            eta_s: offer_number * 100,
            ..own
        }
    };
    let command = (row.get(COMMANDS).command)(data);
    // Dispatch sends exchanges in a request of their own.
    if let Command::Exchange(_) = command {
        return offer_to(driver);
    }
    command
}
