//! The messages to the trip service: who sends them, and in which state of the trip.

use hexcab_types::{DecisionId, DriverId, OperatorId};
use uuid::Uuid;

use crate::{
    plan::ExchangePlan,
    row::{Row, quote_for_another_pickup},
    service::domain::{
        Actor, Canceller, Command, Edit, Intervention, NewOffer, OfferRef, RiderReason, Settle,
        Settlement, State, Trip, deadline,
    },
};

/// A sender that can crash. Postgres and the operator do not crash in this model.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Sender {
    Rider(usize),
    Driver(u8),
    Dispatch,
    Sweeper,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Message {
    /// Dispatch offers the trip, if it still has this version.
    Offer {
        trip: usize,
        driver: u8,
        version: i64,
    },
    /// Dispatch requests an exchange, if the trips still have these versions.
    Exchange(ExchangePlan),
    Accept {
        trip: usize,
        driver: u8,
        offer_number: i32,
    },
    Decline {
        trip: usize,
        driver: u8,
        offer_number: i32,
    },
    Arrive {
        trip: usize,
        driver: u8,
    },
    Start {
        trip: usize,
        driver: u8,
    },
    /// The driver reports a no-show.
    NoShow {
        trip: usize,
        driver: u8,
    },
    Release {
        trip: usize,
        driver: u8,
    },
    Complete {
        trip: usize,
        driver: u8,
        is_paid: bool,
    },
    Cancel {
        trip: usize,
    },
    Reassign {
        trip: usize,
    },
    /// The operator corrects the order, if the trip still has this version.
    Edit {
        trip: usize,
        version: i64,
        moves_pickup: bool,
    },
    /// The operator records that the trip was driven, by this driver or by the one that it has or had.
    Settle {
        trip: usize,
        driver: Option<u8>,
    },
    /// The sweeper has read that this deadline has passed.
    Deadline {
        trip: usize,
        command: DeadlineCommand,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum DeadlineCommand {
    ExpireRequest,
    ExpireOffer { offer_number: i32 },
    PickupTimeout { offer_number: i32 },
    CloseRide,
}

/// The messages on their way, each once and in order. The checker copies and hashes them for every
/// state, which takes much longer with a `BTreeSet`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct MessageSet(Vec<Message>);

impl MessageSet {
    pub fn insert(&mut self, message: Message) {
        if let Err(place) = self.0.binary_search(&message) {
            self.0.insert(place, message);
        }
    }

    pub fn contains(&self, message: &Message) -> bool {
        self.0.binary_search(message).is_ok()
    }

    pub fn retain(&mut self, keep: impl FnMut(&Message) -> bool) {
        self.0.retain(keep);
    }

    pub fn iter(&self) -> std::slice::Iter<'_, Message> {
        self.0.iter()
    }
}

impl DeadlineCommand {
    const fn command(self) -> Command {
        match self {
            Self::ExpireRequest => Command::ExpireRequest,
            Self::ExpireOffer { offer_number } => Command::ExpireOffer { offer_number },
            Self::PickupTimeout { offer_number } => Command::PickupTimeout { offer_number },
            Self::CloseRide => Command::CloseRide,
        }
    }
}

impl Message {
    /// The trip of the message, or the first trip of an exchange.
    pub fn trip(self) -> usize {
        match self {
            Self::Exchange(plan) => plan.first(),
            Self::Offer { trip, .. }
            | Self::Accept { trip, .. }
            | Self::Decline { trip, .. }
            | Self::Arrive { trip, .. }
            | Self::Start { trip, .. }
            | Self::NoShow { trip, .. }
            | Self::Release { trip, .. }
            | Self::Complete { trip, .. }
            | Self::Cancel { trip }
            | Self::Reassign { trip }
            | Self::Edit { trip, .. }
            | Self::Settle { trip, .. }
            | Self::Deadline { trip, .. } => trip,
        }
    }

    pub fn is_about(self, trip: usize) -> bool {
        if let Self::Exchange(plan) = self {
            return plan.is_about(trip);
        }
        self.trip() == trip
    }

    /// The sender of the message, or `None` for the operator.
    pub const fn sender(self) -> Option<Sender> {
        match self {
            Self::Offer { .. } | Self::Exchange(_) => Some(Sender::Dispatch),
            Self::Accept { driver, .. }
            | Self::Decline { driver, .. }
            | Self::Arrive { driver, .. }
            | Self::Start { driver, .. }
            | Self::NoShow { driver, .. }
            | Self::Release { driver, .. }
            | Self::Complete { driver, .. } => Some(Sender::Driver(driver)),
            Self::Cancel { trip } => Some(Sender::Rider(trip)),
            Self::Deadline { .. } => Some(Sender::Sweeper),
            Self::Reassign { .. } | Self::Edit { .. } | Self::Settle { .. } => None,
        }
    }

    /// Whether the message can be sent in any state.
    pub const fn is_spontaneous(self) -> bool {
        matches!(
            self,
            Self::Cancel { .. } | Self::Reassign { .. } | Self::Settle { .. }
        )
    }

    /// The command to the trip, with the correct start code and position.
    pub fn command(self, trip: &Trip) -> Command {
        match self {
            Self::Exchange(_) => unreachable!("an exchange has one command for each trip"),
            Self::Offer {
                driver, version, ..
            } => Command::Offer(NewOffer {
                driver: id_of(driver),
                version: Some(version),
                decision: Some(DecisionId::from(Uuid::nil())),
                pickup_eta_s: 0,
                pickup_distance_m: 0,
            }),
            Self::Accept {
                driver,
                offer_number,
                ..
            } => Command::Accept(OfferRef {
                driver: id_of(driver),
                offer_number,
            }),
            Self::Decline {
                driver,
                offer_number,
                ..
            } => Command::Decline(OfferRef {
                driver: id_of(driver),
                offer_number,
            }),
            Self::Arrive { driver, .. } => Command::Arrive {
                driver: id_of(driver),
                position: trip.order.pickup,
                accuracy_m: 0,
            },
            Self::Start { driver, .. } => Command::Start {
                driver: id_of(driver),
                code: Some(trip.order.start_code.clone()),
            },
            Self::NoShow { driver, .. } => Command::NoShow {
                driver: id_of(driver),
            },
            Self::Release { driver, .. } => Command::Release {
                driver: id_of(driver),
            },
            Self::Complete {
                driver, is_paid, ..
            } => Command::Complete {
                driver: id_of(driver),
                settlement: Settlement {
                    is_unpaid: !is_paid,
                    ..Settlement::default()
                },
            },
            Self::Cancel { .. } => Command::Cancel(Canceller::Rider {
                rider: trip.order.rider,
                reason: RiderReason::ChangedMind,
            }),
            Self::Reassign { .. } => Command::Reassign {
                operator: OperatorId::from(Uuid::from_u128(0xf000)),
                note: String::from("why"),
            },
            Self::Edit {
                version,
                moves_pickup,
                ..
            } => Command::Edit(Box::new(Edit {
                quote: moves_pickup.then(|| quote_for_another_pickup(trip)),
                note: Some(Some(String::from("ring twice"))),
                ..Edit::new(
                    Actor::Operator(OperatorId::from(Uuid::from_u128(0xf000))),
                    version,
                )
            })),
            Self::Settle { driver, .. } => {
                let by = Intervention {
                    operator: OperatorId::from(Uuid::from_u128(0xf000)),
                    note: String::from("why"),
                };
                Command::Settle(Box::new(Settle {
                    driver: driver.map(id_of),
                    ..Settle::new(by)
                }))
            }
            Self::Deadline { command, .. } => command.command(),
        }
    }
}

/// The messages that dispatch and the driver can send in this state. The rider and the operator can
/// send theirs in any state, and the sweeper reads the deadlines.
pub fn possible_messages(trip: usize, row: &Trip, drivers: u8) -> Vec<Message> {
    match &row.state {
        State::Requested => (0..drivers)
            .map(|driver| Message::Offer {
                trip,
                driver,
                version: row.version,
            })
            .collect(),
        State::Offered(open) => {
            let driver = number_of(open.driver);
            let offer_number = open.offer_number;
            vec![
                Message::Accept {
                    trip,
                    driver,
                    offer_number,
                },
                Message::Decline {
                    trip,
                    driver,
                    offer_number,
                },
            ]
        }
        State::EnRoute(by) => {
            let driver = number_of(by.driver);
            vec![
                Message::Arrive { trip, driver },
                Message::Start { trip, driver },
                Message::Release { trip, driver },
            ]
        }
        State::Arrived(there) => {
            let driver = number_of(there.acceptance.driver);
            vec![
                Message::Start { trip, driver },
                Message::NoShow { trip, driver },
                Message::Release { trip, driver },
            ]
        }
        State::InProgress(ride) => {
            let driver = number_of(ride.arrival.acceptance.driver);
            [true, false]
                .map(|is_paid| Message::Complete {
                    trip,
                    driver,
                    is_paid,
                })
                .into()
        }
        State::Scheduled(_)
        | State::Completed { .. }
        | State::Cancelled { .. }
        | State::Expired { .. } => Vec::new(),
    }
}

pub fn deadline_message(trip: usize, row: &Row) -> Option<Message> {
    let due = deadline(&row.0)?.command;
    let offer_number = row.0.offer_number;
    let command = [
        DeadlineCommand::ExpireRequest,
        DeadlineCommand::ExpireOffer { offer_number },
        DeadlineCommand::PickupTimeout { offer_number },
        DeadlineCommand::CloseRide,
    ]
    .into_iter()
    .find(|command| command.command() == due)
    .expect("the model has the commands of all deadlines");
    Some(Message::Deadline { trip, command })
}

pub fn id_of(driver: u8) -> DriverId {
    Uuid::from_u128(0xd000 + u128::from(driver)).into()
}

pub fn number_of(driver: DriverId) -> u8 {
    (driver.uuid().as_u128() - 0xd000) as u8
}
