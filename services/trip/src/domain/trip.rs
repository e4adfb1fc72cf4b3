//! A trip, its order, and how an event changes it.
//!
//! `version` counts the events. [`Trip::apply`] cannot fail: each event carries the data of the
//! state that follows it. `decide` checks whether an event may happen.

use hexcab_types::{
    BasisPoints, Billing, CardId, CityId, DriverId, FeatureSet, Journey, MeterTerms, Money,
    OperatorId, Point, ProductId, QuoteId, RiderId, SeriesId, Timestamp, TripId, WaitingTerms,
    id::{CustomerId, FleetId},
};

use super::{
    Acceptance, Additions, Arrival, Event, Exclusion, ExclusionReason, Passenger, Places, Refusal,
    Ride, Rules, State, handover::Commission,
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trip {
    pub id: TripId,
    /// What the rider ordered. Only the pickup time, the destination with its price, and at the
    /// end the tax rate and the way of paying can change ([`Event::changes_order`]).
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
    /// The last instant of the search for a driver, by the city's clock. For a booked trip it is
    /// the planned one.
    pub request_expires_at: Timestamp,
    /// When payment placed the hold on the card, if the trip was moved afterwards.
    pub held_since: Option<Timestamp>,
    /// When the trip was requested or booked, by the city's clock.
    pub created_at: Timestamp,
    /// When the last event happened, by the city's clock.
    pub updated_at: Timestamp,
}

/// What the rider ordered. Most of it comes from the quote.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Order {
    pub rider: RiderId,
    pub city: CityId,
    /// The product, for example a standard ride.
    pub product: ProductId,
    pub pickup: Point,
    /// The pickup, if the order has no destination.
    pub dropoff: Point,
    /// The stops, whether the destination is open, and how many people and bags ride.
    pub journey: Journey,
    pub places: Places,
    /// Who rides; `None` if the rider does.
    pub passenger: Option<Passenger>,
    /// The quote. It can be used for one trip only.
    pub quote: QuoteId,
    /// What the rider pays for the ride, tax included.
    pub fare: Money,
    /// The driver's part of the fare.
    pub driver_pay: Money,
    pub tax: Money,
    /// The rate of `tax`, if the trip is on account.
    pub tax_rate: Option<BasisPoints>,
    pub cancellation_fee: Money,
    /// Whether the cancellation fee includes tax; `None` if the quote does not say.
    pub taxed_fees: Option<bool>,
    /// The estimated driving time of the ride, in seconds.
    pub duration_s: i32,
    /// The estimated length of the ride, in metres.
    pub distance_m: i32,
    /// The code that the rider tells the driver at the pickup.
    pub start_code: StartCode,
    /// Whether a driver who has arrived can start the ride without the code.
    pub starts_without_code: bool,
    /// Whether the driver began the ride with somebody from the street or a rank.
    pub is_street_ride: bool,
    /// Whether the search begins only with a call. The pickup time is then an estimate.
    pub waits_for_call: bool,
    /// The requested pickup time, or `None` for an immediate pickup.
    pub pickup_time: Option<Timestamp>,
    /// When the search for a driver begins, if the trip was booked ahead. For a trip that waits for
    /// a call, it is the last instant of the call.
    pub activates_at: Option<Timestamp>,
    /// How the rider pays.
    pub payment_method: PaymentMethod,
    /// The card that the rider chose; `None` for their default card. Payment owns the cards.
    pub card: Option<CardId>,
    /// To whom the trip is billed. It is set exactly for [`PaymentMethod::Account`].
    pub billing: Option<Billing>,
    /// What the driver should know, such as where the rider waits.
    pub note: Option<String>,
    /// The operator who booked the trip for the rider; `None` if the rider did.
    pub booked_by: Option<OperatorId>,
    /// What the vehicle must offer.
    pub needs: FeatureSet,
    /// The series, if the trip was booked together with others.
    pub series: Option<SeriesId>,
    /// How long the driver waits at this pickup for free, in seconds; `None` for the usual time of
    /// the product.
    pub waiting_free_s: Option<i32>,
    /// The price of waiting that the quote has; `None` if it has none.
    pub waiting: Option<WaitingTerms>,
    /// The terms of the taximeter, if it decides the price. `fare`, `driver_pay` and `tax` are then
    /// estimates.
    pub meter: Option<MeterTerms>,
    /// The W3C trace context of the ride.
    pub traceparent: Option<String>,
}

hexcab_types::text_enum! {
    /// How the rider pays.
    pub enum PaymentMethod {
        /// By card. Payment holds the amount at the processor and captures it after the ride.
        Card = "CARD",
        /// In cash, to the driver.
        Cash = "CASH",
        /// By card in the car. The money goes to the house without the processor.
        Terminal = "TERMINAL",
        /// By invoice to a customer. There is no hold, and the driver collects nothing.
        Account = "ACCOUNT",
    }
}

impl PaymentMethod {
    pub const fn is_in_car(self) -> bool {
        match self {
            Self::Cash | Self::Terminal => true,
            Self::Card | Self::Account => false,
        }
    }
}

impl Order {
    /// The customer who pays by invoice. Every quote of the trip must have their prices.
    pub fn customer(&self) -> Option<CustomerId> {
        self.billing.as_ref().map(|billing| billing.customer)
    }

    /// Refuses a change that the caller has checked against another quote of the trip.
    ///
    /// # Errors
    /// `TRIP_CHANGED`.
    pub fn ensure_quote_is(&self, checked: Option<QuoteId>) -> Result<(), Refusal> {
        if checked.is_some_and(|quote| quote != self.quote) {
            return Err(Refusal::TripChanged);
        }
        Ok(())
    }

    /// Whether the rider ordered the trip in the app, for now and for themselves. They can have one
    /// such trip at a time, which stops double taps (I1). The index `trips_one_alive_per_rider` has
    /// the same condition.
    pub const fn is_limited_to_one(&self) -> bool {
        self.pickup_time.is_none()
            && self.passenger.is_none()
            && self.booked_by.is_none()
            && !self.is_street_ride
    }

    /// When the search begins by itself. `None` for a trip that is not booked ahead, or that waits
    /// for a call.
    pub fn search_begins_at(&self) -> Option<Timestamp> {
        self.activates_at.filter(|_| !self.waits_for_call)
    }

    /// Returns the later of this instant and the pickup time. A driver is not late before the
    /// pickup time, and the rider does not pay for waiting before it.
    pub fn not_before_pickup_time(&self, at: Timestamp) -> Timestamp {
        self.pickup_time.map_or(at, |wanted| wanted.max(at))
    }

    /// The price of waiting, which does not change after the booking. Only a trip without one
    /// follows the present rules.
    pub fn waiting_terms(&self, rules: &Rules) -> WaitingTerms {
        self.waiting.unwrap_or_else(|| WaitingTerms {
            free_s: self.waiting_free_s.unwrap_or_else(|| {
                i32::try_from(rules.waiting_free.num_seconds()).unwrap_or(i32::MAX)
            }),
            per_minute: Money::new(rules.waiting_per_minute_minor, self.fare.currency),
        })
    }
}

/// The four digits that prove to the driver that this is the right rider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StartCode(String);

impl StartCode {
    /// Makes a code of the last four digits of a number.
    pub fn from_number(number: u16) -> Self {
        Self(format!("{:04}", number % 10_000))
    }

    /// Parses a code. Returns `None` if the text is not four ASCII digits.
    pub fn parse(text: &str) -> Option<Self> {
        (text.len() == 4 && text.bytes().all(|b| b.is_ascii_digit())).then(|| Self(text.to_owned()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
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
            request_expires_at: at,
            held_since: None,
            created_at: at,
            updated_at: at,
        }
    }

    #[must_use]
    pub fn apply(mut self, event: &Event, at: Timestamp) -> Self {
        self.version += 1;
        self.updated_at = at;
        self.wrong_codes = 0;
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
                no_show_from: *no_show_from,
            }),
            Event::Started {
                arrival,
                waiting_fee,
                forced_by,
            } => State::InProgress(Ride {
                arrival: arrival.clone(),
                at,
                waiting_fee: *waiting_fee,
                started_by: forced_by.as_ref().map(|by| by.operator),
            }),
            Event::Completed {
                ride,
                charge,
                driver_due,
                additions,
                paid_otherwise,
                meter_tax,
                completion,
            } => {
                self.order.payment_method = paid_otherwise.unwrap_or(self.order.payment_method);
                if let (Some(terms), Some(tax)) = (&mut self.order.meter, meter_tax) {
                    terms.tax = *tax;
                }
                State::Completed {
                    ride: ride.clone(),
                    charge: *charge,
                    driver_due: *driver_due,
                    additions: additions.clone(),
                    completion: completion.clone(),
                    at,
                }
            }
            Event::Cancelled {
                cancellation,
                progress,
                offered_driver: _,
            } => State::Cancelled {
                cancellation: cancellation.clone(),
                progress: progress.clone(),
                at,
            },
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
