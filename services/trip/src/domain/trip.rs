//! A trip, and how an event changes it.
//!
//! `version` counts the events. [`Trip::apply`] cannot fail: each event carries the data of the
//! state that follows it. `decide` checks whether an event may happen.

use hexcab_types::{
    BasisPoints, DriverId, Money, Timestamp, TripId,
    id::{FleetId, HandoverId},
};
use serde::{Deserialize, Serialize};

use super::{
    Acceptance, Additions, Arrival, Booking, CardEdit, EditedPart, Event, Evidence, Exclusion,
    ExclusionReason, Order, Ride, State,
    doubt::{self, Doubt},
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trip {
    pub id: TripId,
    /// What the rider ordered. Few events change it ([`Event::changes_order`]).
    pub order: Order,
    /// The partner fleet whose cars alone serve the trip; `None` if all cars do.
    pub fleet: Option<FleetId>,
    /// What fleets owe each other for handing over this trip, oldest first.
    pub commissions: Vec<Commission>,
    pub state: State,
    /// The number of the last event. The first event has number 1.
    pub version: i64,
    /// The number of the last offer, or 0 before the first one.
    pub offer_number: i32,
    /// How many wrong start codes were tried. The store sets it for the command `Start` only; no
    /// event counts them.
    pub wrong_codes: i32,
    /// Offers that ended without a ride, oldest first (I8).
    pub excluded: Vec<Exclusion>,
    /// The driver who had accepted the trip until an edit took it from them.
    pub unassigned_driver: Option<DriverId>,
    /// The last instant of the search for a driver, by the city's clock. For a booked trip it is
    /// the planned one.
    pub request_expires_at: Timestamp,
    /// When payment placed the hold on the card, if the order was changed afterwards.
    pub held_since: Option<Timestamp>,
    /// What the driver's positions showed when a fee or the price was decided.
    pub evidence: Option<Evidence>,
    /// Whether the trip is to be paid by card, but has no hold, because the rider did not confirm it.
    pub is_payment_unconfirmed: bool,
    /// How the ride was to be paid before an edit chose its card.
    pub card_edit: Option<CardEdit>,
    /// Set while a trip from a restored backup is not confirmed.
    pub doubt: Option<Doubt>,
    /// When the trip was requested or booked, by the city's clock.
    pub created_at: Timestamp,
    /// When the last event happened, by the city's clock.
    pub updated_at: Timestamp,
}

impl Trip {
    /// Creates a trip without events, at version 0. Apply [`Event::Requested`] or
    /// [`Event::Scheduled`] before you save it.
    pub fn new(id: TripId, order: Order, at: Timestamp) -> Self {
        Self {
            id,
            order,
            fleet: None,
            commissions: Vec::new(),
            state: State::Requested,
            version: 0,
            offer_number: 0,
            wrong_codes: 0,
            excluded: Vec::new(),
            unassigned_driver: None,
            request_expires_at: at,
            held_since: None,
            evidence: None,
            is_payment_unconfirmed: false,
            card_edit: None,
            doubt: None,
            created_at: at,
            updated_at: at,
        }
    }

    #[must_use]
    pub fn apply(mut self, event: &Event, at: Timestamp) -> Self {
        self.version += 1;
        self.updated_at = at;
        self.wrong_codes = 0;
        self.doubt.take_if(|_| doubt::confirms(event));
        self.state = match event {
            Event::Requested { request_expires_at } | Event::Activated { request_expires_at } => {
                self.request_expires_at = *request_expires_at;
                State::Requested
            }
            Event::Called { request_expires_at } => {
                self.order = self.order.called(at);
                self.request_expires_at = *request_expires_at;
                State::Requested
            }
            Event::DestinationChanged(changed) => {
                self.order = changed.order.clone();
                changed.state.clone()
            }
            Event::DriverKept { acceptance, .. } => State::EnRoute(acceptance.clone()),
            Event::Scheduled {
                request_expires_at,
                booking,
            } => {
                self.request_expires_at = *request_expires_at;
                State::Scheduled(booking.clone())
            }
            Event::Promised { booking, .. }
            | Event::PromiseConfirmed { booking, .. }
            | Event::PromiseEnded { booking, .. }
            | Event::Reminded { booking } => State::Scheduled(booking.clone()),
            Event::Moved(moved) => {
                self.order = moved.order.clone();
                self.held_since = moved.held_since;
                self.request_expires_at = moved.request_expires_at;
                State::Scheduled(moved.booking.clone())
            }
            Event::Edited(edited) => {
                if matches!(edited.former_state, State::EnRoute(_) | State::Arrived(_)) {
                    self.unassigned_driver = edited.former_driver().or(self.unassigned_driver);
                }
                if edited.parts.contains(&EditedPart::Payment) {
                    self.card_edit = CardEdit::after(&self, edited);
                    self.is_payment_unconfirmed = false;
                }
                self.order = edited.order.clone();
                self.held_since = edited.held_since;
                self.request_expires_at = edited.request_expires_at;
                edited.state.clone()
            }
            Event::Overdue {
                call_until,
                held_since,
                ..
            } => {
                self.order.pickup_time.get_or_insert(self.created_at);
                self.order.waits_for_call = true;
                self.order.activates_at = Some(*call_until);
                self.held_since = *held_since;
                State::Scheduled(Booking {
                    is_reminded: true,
                    promise: None,
                })
            }
            Event::Doubted {
                state,
                may_be_driven,
            } => {
                self.doubt = Some(if *may_be_driven {
                    Doubt::MayBeDriven
                } else {
                    Doubt::MayBeCancelled
                });
                State::clone(state)
            }
            Event::HandedOver {
                handover,
                from,
                fleet,
                commission,
                request_expires_at,
            } => {
                self.fleet.clone_from(fleet);
                if commission.0 > 0 {
                    self.commissions.push(Commission {
                        handover: *handover,
                        debtor: fleet.clone(),
                        creditor: from.clone(),
                        rate: *commission,
                    });
                }
                self.request_expires_at = *request_expires_at;
                self.state
            }
            Event::OfferMade { offer, .. } => {
                self.offer_number = offer.offer_number;
                State::Offered(offer.clone())
            }
            Event::OfferAccepted {
                driver,
                offer_number,
                state_deadline,
                exchange_until,
                is_kept,
            } => State::EnRoute(Acceptance {
                driver: *driver,
                offer_number: *offer_number,
                at,
                state_deadline: *state_deadline,
                exchange_until: *exchange_until,
                is_kept: *is_kept,
            }),
            Event::OfferDeclined {
                driver,
                offer_number,
            } => self.resume_search(*driver, *offer_number, ExclusionReason::Declined),
            Event::OfferExpired {
                driver,
                offer_number,
                withdrawn_by,
            } => {
                let reason = match withdrawn_by {
                    Some(_) => ExclusionReason::Withdrawn,
                    None => ExclusionReason::TimedOut,
                };
                self.resume_search(*driver, *offer_number, reason)
            }
            Event::Released {
                driver,
                offer_number,
                by,
                request_expires_at,
            } => {
                self.request_expires_at = *request_expires_at;
                self.resume_search(*driver, *offer_number, by.exclusion())
            }
            Event::Arrived {
                acceptance,
                no_show_from,
            } => State::Arrived(Arrival {
                acceptance: acceptance.clone(),
                at,
                announced_at: at,
                no_show_from: *no_show_from,
            }),
            Event::StopReached { ride, .. } | Event::StopLeft { ride, .. } => {
                State::InProgress(ride.clone())
            }
            Event::Started {
                arrival,
                waiting_fee,
                forced_by,
                evidence,
                former_state: _,
            } => {
                self.evidence = *evidence;
                State::InProgress(Ride {
                    arrival: arrival.clone(),
                    at,
                    waiting_fee: *waiting_fee,
                    started_by: forced_by.as_ref().map(|by| by.operator),
                    stop_visits: Vec::new(),
                })
            }
            Event::Completed {
                ride,
                charge,
                driver_due,
                additions,
                paid_otherwise,
                meter_tax,
                completion,
                evidence,
                unpaid,
                settled,
            } => {
                if let Some(settled) = settled {
                    self.order = settled.order.clone();
                }
                self.evidence = evidence.or(self.evidence);
                self.order.payment_method = paid_otherwise.unwrap_or(self.order.payment_method);
                if let Some(rate) = meter_tax {
                    self.order.set_tax_rate(*rate);
                }
                State::Completed {
                    ride: ride.clone(),
                    charge: *charge,
                    driver_due: *driver_due,
                    additions: additions.clone(),
                    unpaid: *unpaid,
                    completion: completion.clone(),
                    at,
                }
            }
            Event::Cancelled {
                cancellation,
                progress,
                offered_driver: _,
                evidence,
            } => {
                self.evidence = *evidence;
                State::Cancelled {
                    cancellation: cancellation.clone(),
                    progress: progress.clone(),
                    at,
                }
            }
            Event::Exchanged(exchanged) => {
                self.offer_number = exchanged.acceptance.offer_number;
                if let Some(former) = exchanged.former {
                    self.exclude(
                        former.driver,
                        former.offer_number,
                        ExclusionReason::Exchanged,
                    );
                }
                State::EnRoute(exchanged.acceptance.clone())
            }
            Event::Expired => State::Expired { at },
            Event::PaymentUnconfirmed => {
                self.is_payment_unconfirmed = true;
                self.state
            }
            Event::PaymentMethodChanged { method, .. } => {
                self.is_payment_unconfirmed = false;
                self.held_since = self.held_since.or(Some(at));
                self.order.payment_method = *method;
                self.order.card = None;
                self.card_edit = None;
                self.state
            }
        };
        self
    }

    /// The driver who has or had the trip, if any.
    pub fn driver(&self) -> Option<DriverId> {
        self.state
            .progress()
            .acceptance()
            .map(|acceptance| acceptance.driver)
    }

    /// How many times an exchange took the trip from a driver.
    pub fn exchanges(&self) -> usize {
        let exchanged = |it: &&Exclusion| it.reason == ExclusionReason::Exchanged;
        self.excluded.iter().filter(exchanged).count()
    }

    /// Whether an offer or exchange of this trip with this driver ended without a ride. An exchange
    /// cannot give them the trip, because it does not ask the driver, who may be offline.
    pub fn is_excluded(&self, driver: DriverId) -> bool {
        self.excluded
            .iter()
            .any(|exclusion| exclusion.driver == driver)
    }

    /// Whether the trip cannot be offered to this driver again, because they declined or lost it
    /// (I8). An offer that only expired does not count.
    pub fn is_barred(&self, driver: DriverId) -> bool {
        self.excluded
            .iter()
            .any(|exclusion| exclusion.driver == driver && !exclusion.reason.allows_another_offer())
    }

    /// Like [`Self::is_barred`], for an operator's choice. They can give the trip back to a driver
    /// from whom an operator took it, because that may have been a slip.
    pub fn is_barred_from_assignment(&self, driver: DriverId) -> bool {
        self.excluded.iter().any(|exclusion| {
            exclusion.driver == driver
                && exclusion.reason != ExclusionReason::Reassigned
                && !exclusion.reason.allows_another_offer()
        })
    }

    /// What the rider owes, or `None` while the trip is active.
    pub fn charge(&self) -> Option<Money> {
        match &self.state {
            State::Scheduled(_)
            | State::Requested
            | State::Offered(_)
            | State::EnRoute(_)
            | State::Arrived(_)
            | State::InProgress(_) => None,
            State::Completed { charge, .. } => Some(*charge),
            State::Cancelled { cancellation, .. } => Some(cancellation.fee),
            State::Expired { .. } => Some(self.zero_money()),
        }
    }

    /// The driver's part of the charge, or `None` while the trip is active.
    pub fn driver_due(&self) -> Option<Money> {
        match &self.state {
            State::Scheduled(_)
            | State::Requested
            | State::Offered(_)
            | State::EnRoute(_)
            | State::Arrived(_)
            | State::InProgress(_) => None,
            State::Completed { driver_due, .. } => Some(*driver_due),
            State::Cancelled { cancellation, .. } => Some(cancellation.driver_due),
            State::Expired { .. } => Some(self.zero_money()),
        }
    }

    /// What the charge of a completed ride contains besides its price.
    pub const fn additions(&self) -> Option<&Additions> {
        match &self.state {
            State::Completed { additions, .. } => Some(additions),
            State::Scheduled(_)
            | State::Requested
            | State::Offered(_)
            | State::EnRoute(_)
            | State::Arrived(_)
            | State::InProgress(_)
            | State::Cancelled { .. }
            | State::Expired { .. } => None,
        }
    }

    /// What the passenger of a completed ride did not pay in the car.
    pub(crate) const fn unpaid(&self) -> Option<Money> {
        if let State::Completed { unpaid, .. } = self.state {
            unpaid
        } else {
            None
        }
    }

    pub fn zero_money(&self) -> Money {
        Money::zero(self.order.fare.currency)
    }

    fn resume_search(
        &mut self,
        driver: DriverId,
        offer_number: i32,
        reason: ExclusionReason,
    ) -> State {
        self.exclude(driver, offer_number, reason);
        State::Requested
    }

    fn exclude(&mut self, driver: DriverId, offer_number: i32, reason: ExclusionReason) {
        self.excluded.push(Exclusion {
            driver,
            offer_number,
            reason,
        });
    }
}

/// What a fleet that took a trip over owes to the one that had it before. `None` is the house.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Commission {
    pub handover: HandoverId,
    /// The fleet that took the trip over.
    pub debtor: Option<FleetId>,
    /// The fleet that had it before.
    pub creditor: Option<FleetId>,
    /// The part of the trip's charge, above zero.
    pub rate: BasisPoints,
}
