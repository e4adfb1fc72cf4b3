//! Checks the invariants of one trip. It sees only the events and answers, and counts the ticks of
//! each deadline itself, so it does not depend on `decide` or on the trip's row. `protocol` checks
//! the invariants of several trips.

use hexcab_types::DriverId;

use crate::service::domain::{
    Command, Edited, Event, Exchanged, ExclusionReason, OfferRef, Refusal,
};

pub const I1: &str = "I1: a driver has one trip at a time";
pub const I3: &str = "I3: a terminal state never changes, and no change is lost";
pub const I4: &str = "I4: an acceptance matches the open offer and is in time";
/// Of two competing commands one succeeds.
pub const I5: &str =
    "I5: an offer has one result, no deadline is too early, and refusals name the reason";
pub const I8: &str = "I8: a driver who declined or lost the trip gets no further offer";
pub const ATOMIC: &str = "an exchange changes all its trips as its event says";
pub const I9: &str = "I9: deadlines end every trip";

/// The duration of an offer, and of each state of a trip with a driver, in ticks.
const OFFER_TICKS: i8 = 1;
const STATE_TICKS: i8 = 1;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum OfferEnd {
    Declined,
    TimedOut,
    Released,
    PickupTimeout,
    Reassigned,
    Exchanged,
    Edited,
    /// An edit took the trip from the driver who had accepted it.
    Unassigned,
}

/// An offer or an accepted trip of a driver. `ticks_left` is -1 after the deadline.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Engagement {
    driver: DriverId,
    offer_number: i32,
    ticks_left: i8,
}

/// How far the driver has progressed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
enum DriverProgress {
    #[default]
    OnTheWay,
    AtPickup,
    InRide,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, Default)]
pub struct Monitor {
    open: Option<Engagement>,
    engaged: Option<Engagement>,
    progress: DriverProgress,
    /// The driver and the end of each offer and exchange, in the order of their numbers.
    offers: Vec<(DriverId, Option<OfferEnd>)>,
    end: Option<Refusal>,
    version: i64,
    violated: Vec<&'static str>,
}

impl Monitor {
    /// Whether this invariant was never violated.
    pub fn holds(&self, property: &'static str) -> bool {
        !self.violated.contains(&property)
    }

    /// Whether this driver ever had an offer of the trip, or the trip.
    pub fn had_offer(&self, driver: DriverId) -> bool {
        self.offers.iter().any(|(asked, _)| *asked == driver)
    }

    /// Whether this driver declined or lost the trip.
    fn is_barred(&self, driver: DriverId) -> bool {
        self.offers.iter().any(|(asked, ended)| {
            *asked == driver
                && !matches!(
                    ended,
                    Some(OfferEnd::TimedOut | OfferEnd::Edited | OfferEnd::Unassigned)
                )
        })
    }

    pub fn tick(&mut self) {
        for until in [&mut self.open, &mut self.engaged].into_iter().flatten() {
            until.ticks_left = (until.ticks_left - 1).max(-1);
        }
    }

    fn expect(&mut self, property: &'static str, holds: bool) {
        if !holds && self.holds(property) {
            self.violated.push(property);
        }
    }

    /// Checks that a driver who is about to change the trip has it or its open offer, or starts a ride
    /// that nobody else has.
    pub fn check_driver(&mut self, driver: DriverId, command: &Command) {
        let asked = self.open.or(self.engaged);
        let starts_late = matches!(command, Command::Start { .. }) && self.engaged.is_none();
        self.expect(
            I5,
            if starts_late {
                self.was_taken_from(driver)
            } else {
                asked.is_some_and(|asked| asked.driver == driver)
            },
        );
    }

    /// Whether this driver lost the accepted trip without their doing, and has not refused it since.
    fn was_taken_from(&self, driver: DriverId) -> bool {
        let mut ends = self
            .offers
            .iter()
            .rev()
            .filter(|(asked, _)| *asked == driver)
            .filter_map(|(_, end)| *end);
        matches!(
            ends.find(|end| !matches!(end, OfferEnd::TimedOut | OfferEnd::Edited)),
            Some(OfferEnd::PickupTimeout | OfferEnd::Unassigned)
        )
    }

    /// Checks an event, the command that caused it and the new version.
    pub fn step(&mut self, command: &Command, event: &Event, version: i64) {
        self.expect(I3, self.end.is_none());
        self.expect(I3, version == self.version + 1);
        self.version = version;
        match event {
            Event::Requested { .. } => {}
            Event::OfferMade { offer, .. } => {
                self.expect(I8, !self.is_barred(offer.driver));
                self.expect(I5, self.open.is_none() && self.engaged.is_none());
                self.offers.push((offer.driver, None));
                self.open = Some(Engagement {
                    driver: offer.driver,
                    offer_number: offer.offer_number,
                    ticks_left: OFFER_TICKS,
                });
            }
            Event::OfferAccepted {
                driver,
                offer_number,
                ..
            } => {
                let offer = OfferRef {
                    driver: *driver,
                    offer_number: *offer_number,
                };
                let open = self.open.take();
                self.expect(I4, *command == Command::Accept(offer));
                self.expect(
                    I4,
                    open.is_some_and(|open| matches_offer(&open, &offer) && open.ticks_left >= 0),
                );
                self.engaged = Some(Engagement {
                    driver: *driver,
                    offer_number: *offer_number,
                    ticks_left: STATE_TICKS,
                });
            }
            Event::OfferDeclined {
                driver,
                offer_number,
            } => {
                self.end_open_offer(*driver, *offer_number, OfferEnd::Declined);
            }
            Event::OfferExpired {
                driver,
                offer_number,
                withdrawn_by: _,
            } => {
                self.expect(I5, self.open.is_some_and(|open| open.ticks_left < 0));
                self.end_open_offer(*driver, *offer_number, OfferEnd::TimedOut);
            }
            Event::Released {
                driver,
                offer_number,
                by,
                ..
            } => {
                let end = match by.exclusion() {
                    ExclusionReason::PickupTimeout => OfferEnd::PickupTimeout,
                    ExclusionReason::Reassigned => OfferEnd::Reassigned,
                    ExclusionReason::Released
                    | ExclusionReason::Exchanged
                    | ExclusionReason::Declined
                    | ExclusionReason::TimedOut
                    | ExclusionReason::Withdrawn => OfferEnd::Released,
                };
                self.expect(I5, end != OfferEnd::PickupTimeout || self.is_late());
                self.expect(I5, self.progress != DriverProgress::InRide);
                let was_engaged = self.engaged.take();
                self.progress = DriverProgress::OnTheWay;
                self.end_offer(was_engaged, *driver, *offer_number, end);
            }
            Event::Arrived { .. } => {
                self.expect(I5, self.progress == DriverProgress::OnTheWay);
                self.advance(DriverProgress::AtPickup);
            }
            Event::Started { arrival, .. } => {
                self.expect(I5, self.progress != DriverProgress::InRide);
                if self.engaged.is_none() {
                    self.open = None;
                    self.engaged = Some(Engagement {
                        driver: arrival.acceptance.driver,
                        offer_number: arrival.acceptance.offer_number,
                        ticks_left: STATE_TICKS,
                    });
                }
                self.advance(DriverProgress::InRide);
            }
            Event::Completed { unpaid, .. } => {
                let was_driven = if let Command::Settle(settle) = command {
                    settle.driver.is_some()
                        || self.engaged.is_some()
                        || self
                            .offers
                            .iter()
                            .any(|(driver, _)| self.was_taken_from(*driver))
                } else {
                    self.progress == DriverProgress::InRide
                };
                self.expect(I5, was_driven);
                self.expect(
                    I3,
                    unpaid.is_some() == matches!(command, Command::Complete { settlement, .. } if settlement.is_unpaid),
                );
                self.expect(I5, *command != Command::CloseRide || self.is_late());
                self.end_trip(Refusal::TripCompleted);
            }
            Event::Cancelled { .. } => {
                self.expect(I5, self.progress != DriverProgress::InRide);
                self.end_trip(Refusal::TripCancelled);
            }
            Event::Expired => {
                self.expect(I5, self.open.is_none() && self.engaged.is_none());
                self.end_trip(Refusal::TripExpired);
            }
            Event::Exchanged(exchanged) => self.exchange(command, exchanged),
            Event::Edited(edited) => self.edit(command, edited),
            Event::Scheduled { .. }
            | Event::Overdue { .. }
            | Event::Activated { .. }
            | Event::Promised { .. }
            | Event::PromiseConfirmed { .. }
            | Event::PromiseEnded { .. }
            | Event::Reminded { .. }
            | Event::Moved(_)
            | Event::Called { .. }
            | Event::DriverKept { .. }
            | Event::StopReached { .. }
            | Event::StopLeft { .. }
            | Event::Doubted { .. }
            | Event::DestinationChanged(_)
            | Event::PaymentUnconfirmed
            | Event::PaymentMethodChanged { .. }
            | Event::HandedOver { .. } => self.expect(I3, false),
        }
    }

    /// Checks that an edit is of the trip as the operator saw it, and leaves a running ride alone.
    fn edit(&mut self, command: &Command, edited: &Edited) {
        let Command::Edit(edit) = command else {
            return self.expect(I3, false);
        };
        self.expect(I3, edit.version == self.version - 1);
        self.expect(I5, self.progress != DriverProgress::InRide);
        let ended = self.open.or(self.engaged).filter(|_| edit.quote.is_some());
        self.expect(I5, edited.former_driver() == ended.map(|it| it.driver));
        if let Some(it) = ended {
            let end = if self.open.is_some() {
                OfferEnd::Edited
            } else {
                OfferEnd::Unassigned
            };
            self.open = None;
            self.engaged = None;
            self.progress = DriverProgress::OnTheWay;
            self.end_offer(ended, it.driver, it.offer_number, end);
        }
    }

    /// Checks an exchange that gives the trip to another driver.
    fn exchange(&mut self, command: &Command, exchanged: &Exchanged) {
        let now = &exchanged.acceptance;
        let former = exchanged.former;
        let as_seen = if let Command::Exchange(to) = command {
            self.expect(I3, to.version == self.version - 1);
            let current_driver = to
                .current_driver
                .map(|current_driver| current_driver.driver);
            to.driver == now.driver && current_driver == former.map(|former| former.driver)
        } else {
            false
        };
        self.expect(I4, as_seen);
        self.expect(I5, self.open.is_none());
        self.expect(I8, !self.had_offer(now.driver));
        let was_engaged = self.engaged.take();
        self.expect(I5, was_engaged.is_some() == former.is_some());
        if let Some(former) = former {
            // An exchange is possible only in the tick of the acceptance. Later the driver is too
            // close to the pickup.
            let may_lose_it = was_engaged
                .is_some_and(|was_engaged| was_engaged.ticks_left == STATE_TICKS)
                && self.progress == DriverProgress::OnTheWay;
            self.expect(I5, may_lose_it);
            self.end_offer(
                was_engaged,
                former.driver,
                former.offer_number,
                OfferEnd::Exchanged,
            );
        }
        self.offers.push((now.driver, None));
        self.engaged = Some(Engagement {
            driver: now.driver,
            offer_number: now.offer_number,
            ticks_left: STATE_TICKS,
        });
    }

    /// Records whether an exchange changed all its trips.
    pub fn check_atomic(&mut self, is_atomic: bool) {
        self.expect(ATOMIC, is_atomic);
    }

    pub fn check_refusal(&mut self, answer: &OfferRef, refusal: Refusal) {
        let expected = self.expected_refusal(answer);
        self.expect(I5, expected == Some(refusal));
    }

    /// The expected refusal of an answer to an offer, or `None` if it must succeed.
    fn expected_refusal(&self, answer: &OfferRef) -> Option<Refusal> {
        if self.end.is_some() {
            return self.end;
        }
        match (self.open, self.engaged) {
            (Some(open), _) if matches_offer(&open, answer) => {
                (open.ticks_left < 0).then_some(Refusal::OfferExpired)
            }
            (None, Some(engaged)) if matches_offer(&engaged, answer) => Some(Refusal::OfferTaken),
            (Some(_), _) | (None, Some(_)) => Some(Refusal::OfferSuperseded),
            (None, None) => {
                let (driver, end) = *self.offers.get(answer.offer_number as usize - 1)?;
                if driver != answer.driver {
                    return Some(Refusal::NotYourOffer);
                }
                Some(match end? {
                    OfferEnd::Declined => Refusal::OfferDeclined,
                    OfferEnd::TimedOut => Refusal::OfferExpired,
                    OfferEnd::Released => Refusal::TripReleased,
                    OfferEnd::PickupTimeout => Refusal::TripStalled,
                    OfferEnd::Reassigned => Refusal::TripReassigned,
                    OfferEnd::Exchanged => Refusal::TripExchanged,
                    OfferEnd::Edited | OfferEnd::Unassigned => Refusal::NoOpenOffer,
                })
            }
        }
    }

    /// Whether the deadline of the state has passed.
    fn is_late(&self) -> bool {
        self.engaged.is_some_and(|engaged| engaged.ticks_left < 0)
    }

    fn advance(&mut self, to: DriverProgress) {
        self.expect(I5, self.engaged.is_some());
        self.progress = to;
        self.engaged = self.engaged.map(|engaged| Engagement {
            ticks_left: STATE_TICKS,
            ..engaged
        });
    }

    /// Forgets everything that cannot matter after the end of the trip.
    fn end_trip(&mut self, end: Refusal) {
        *self = Self {
            end: Some(end),
            version: self.version,
            violated: std::mem::take(&mut self.violated),
            ..Self::default()
        };
    }

    fn end_open_offer(&mut self, driver: DriverId, offer_number: i32, end: OfferEnd) {
        let was = self.open.take();
        self.end_offer(was, driver, offer_number, end);
    }

    fn end_offer(
        &mut self,
        was: Option<Engagement>,
        driver: DriverId,
        offer_number: i32,
        end: OfferEnd,
    ) {
        let of = OfferRef {
            driver,
            offer_number,
        };
        self.expect(I5, was.is_some_and(|was| matches_offer(&was, &of)));
        match self.offers.get_mut(offer_number as usize - 1) {
            Some((_, ended @ None)) => *ended = Some(end),
            Some((_, Some(_))) | None => self.expect(I5, false),
        }
    }
}

fn matches_offer(until: &Engagement, of: &OfferRef) -> bool {
    (until.driver, until.offer_number) == (of.driver, of.offer_number)
}
