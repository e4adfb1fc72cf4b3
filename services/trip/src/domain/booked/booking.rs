//! A trip that is booked ahead, until the search for its driver begins: a driver can promise to
//! drive it, and both sides are reminded of the pickup.
//!
//! | before the search would begin | what happens |
//! |---|---|
//! | 40 minutes | the rider is reminded, and the driver who promised the trip is asked to confirm it |
//! | 20 minutes | a promise that is not confirmed ends |
//! | 5 minutes | the search begins with an offer to the driver, who has these minutes to accept |
//! | 0 | a driver who still has another trip loses this one, and the search for others begins |
//!
//! So a trip whose driver does not come is searched for as early as one that nobody promised. The
//! database finds the trips that are due with the same times (`trip_booking_due_at`).
//!
//! None of this happens to a trip that waits for a call ([`super::call`]). A driver can promise it,
//! and gets the first offer when the call comes.

use chrono::TimeDelta;
use hexcab_cities::punctuality::reserved_time;
use hexcab_types::{DriverId, Point, Timestamp};

use crate::domain::{
    Acceptance, Arrival, Booking, Command, Deadline, Event, NewOffer, NewPromise, Offer, Order,
    Promise, PromiseEnd, Refusal, Rules, State, Trip,
};

/// How long before the search the reminders are sent.
const REMIND_BEFORE: TimeDelta = TimeDelta::minutes(40);
/// How long before the search a promise must be confirmed.
const CONFIRM_BEFORE: TimeDelta = TimeDelta::minutes(20);
/// How long before the search the driver who promised the trip gets the offer.
const OFFER_BEFORE: TimeDelta = TimeDelta::minutes(5);
/// How long a ride without a destination is expected to occupy its driver at least.
const OPEN_RIDE_USUAL: TimeDelta = TimeDelta::minutes(35);
/// The speed at which a driver certainly gets to the next pickup, in metres of the direct line per
/// second: 18 km/h.
const DIRECT_SPEED_M_S: f64 = 5.0;

impl Booking {
    pub fn new(order: &Order, now: Timestamp) -> Self {
        Self {
            is_reminded: before_search(order, REMIND_BEFORE).is_none_or(|at| now >= at),
            promise: None,
        }
    }

    fn with(&self, promise: Option<Promise>) -> Self {
        Self {
            is_reminded: self.is_reminded,
            promise,
        }
    }

    fn reminded(mut self, order: &Order, now: Timestamp) -> Self {
        self.is_reminded = true;
        self.with_question_in_time(order, now)
    }

    /// The booking after the trip was moved. The driver has promised another time, so they are
    /// asked again.
    pub fn moved(&self, order: &Order, now: Timestamp) -> Self {
        let promise = self.promise.clone().map(|promise| Promise {
            is_confirmed: false,
            ..promise
        });
        let moved = Self::new(order, now).with(promise);
        moved.with_question_in_time(order, now)
    }

    /// If it is too late to confirm the promise, the offer will ask the driver.
    fn with_question_in_time(mut self, order: &Order, now: Timestamp) -> Self {
        let is_too_late = confirm_until(order).is_none_or(|until| now > until);
        if let Some(promise) = self.promise.as_mut().filter(|_| is_too_late) {
            promise.is_confirmed = true;
        }
        self
    }
}

fn before_search(order: &Order, by: TimeDelta) -> Option<Timestamp> {
    order.search_begins_at().map(|at| at - by)
}

/// Until when a promise must be confirmed.
pub fn confirm_until(order: &Order) -> Option<Timestamp> {
    before_search(order, CONFIRM_BEFORE)
}

/// What is due next. Every booked trip has `activates_at`.
pub fn deadline(order: &Order, booking: &Booking) -> Option<Deadline> {
    if order.waits_for_call {
        return Some(Deadline {
            due_at: order.activates_at?,
            command: Command::GiveUpCall,
        });
    }
    let (before, command) = match &booking.promise {
        _ if !booking.is_reminded => (REMIND_BEFORE, Command::Remind),
        None => (TimeDelta::zero(), Command::Activate),
        Some(Promise {
            driver,
            is_confirmed: false,
            ..
        }) => {
            let driver = *driver;
            let by = PromiseEnd::NotConfirmed;
            (CONFIRM_BEFORE, Command::EndPromise { driver, by })
        }
        Some(_) => (OFFER_BEFORE, Command::Activate),
    };
    let due_at = before_search(order, before)?;
    Some(Deadline { due_at, command })
}

pub fn remind(trip: &Trip, booking: &Booking, now: Timestamp) -> Result<Event, Refusal> {
    let is_early = before_search(&trip.order, REMIND_BEFORE).is_some_and(|at| now <= at);
    if booking.is_reminded || is_early {
        return Err(Refusal::ReminderNotDue);
    }
    Ok(Event::Reminded {
        booking: booking.clone().reminded(&trip.order, now),
    })
}

/// Records the promise of a driver. The store has checked with [`check_time`] that they have no
/// other ride then.
pub fn promise(
    trip: &Trip,
    booking: &Booking,
    new: &NewPromise,
    now: Timestamp,
) -> Result<Event, Refusal> {
    if booking.promise.is_some() {
        return Err(Refusal::AlreadyPromised);
    }
    if trip.order.search_begins_at().is_some_and(|at| now >= at) {
        return Err(Refusal::PromiseTooLate);
    }
    // A trip that was moved during its search has had offers. The first offer of the next search
    // would be refused (I8).
    if trip.is_barred(new.driver) {
        return Err(Refusal::DriverExcluded);
    }
    let promise = Promise {
        driver: new.driver,
        at: now,
        // A driver who promises the trip after the reminder does not have to confirm it.
        is_confirmed: booking.is_reminded,
    };
    Ok(Event::Promised {
        driver: new.driver,
        given_by: new.given_by.clone(),
        booking: booking.with(Some(promise)),
    })
}

pub fn confirm(booking: &Booking, driver: DriverId) -> Result<Event, Refusal> {
    match &booking.promise {
        Some(promise) if promise.driver == driver => Ok(Event::PromiseConfirmed {
            driver,
            booking: booking.with(Some(Promise {
                is_confirmed: true,
                ..promise.clone()
            })),
        }),
        Some(_) | None => Err(Refusal::NotPromised),
    }
}

/// Ends the promise of the driver. A deadline can only end it after it has passed.
pub fn end_promise(
    trip: &Trip,
    booking: &Booking,
    driver: DriverId,
    by: &PromiseEnd,
    now: Timestamp,
) -> Result<Event, Refusal> {
    let Some(promise) = booking.promise.as_ref().filter(|it| it.driver == driver) else {
        return Err(Refusal::NotPromised);
    };
    let due = match by {
        PromiseEnd::Withdrawn | PromiseEnd::Busy | PromiseEnd::Moved | PromiseEnd::Operator(_) => {
            None
        }
        PromiseEnd::NotConfirmed if promise.is_confirmed => return Err(Refusal::ReminderNotDue),
        PromiseEnd::NotConfirmed => confirm_until(&trip.order),
    };
    if due.is_some_and(|due| now <= due) {
        return Err(Refusal::ReminderNotDue);
    }
    Ok(Event::PromiseEnded {
        driver,
        by: by.clone(),
        booking: booking.with(None),
    })
}

pub fn promised_driver(trip: &Trip) -> Option<DriverId> {
    Some(trip.state.booking()?.promise.as_ref()?.driver)
}

/// The commands that give the trip to the driver, in order. A trip that another driver promised is
/// taken from them, if an operator says so.
///
/// # Errors
/// Returns [`Refusal::AlreadyPromised`] if the driver has promised the trip.
pub fn promise_commands(trip: &Trip, new: &NewPromise) -> Result<Vec<Command>, Refusal> {
    let former = match (promised_driver(trip), &new.given_by) {
        (Some(driver), _) if driver == new.driver => return Err(Refusal::AlreadyPromised),
        (Some(driver), Some(operator)) => Some(Command::EndPromise {
            driver,
            by: PromiseEnd::Operator(operator.clone()),
        }),
        (_, None) | (None, _) => None,
    };
    let promise = Command::Promise(new.clone());
    Ok(former.into_iter().chain([promise]).collect())
}

/// How the search of a booked trip begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SearchStart {
    /// The driver who promised the trip gets the first offer.
    WithPromisedDriver,
    /// The driver who promised the trip has another one and loses their promise.
    WithoutPromisedDriver,
}

/// The commands that begin the search of a booked trip, in order.
pub fn search_commands(trip: &Trip, start: SearchStart) -> Vec<Command> {
    let State::Scheduled(Booking {
        promise: Some(Promise { driver, .. }),
        ..
    }) = &trip.state
    else {
        return vec![Command::Activate];
    };
    let driver = *driver;
    match start {
        SearchStart::WithPromisedDriver => vec![Command::Activate, first_offer(driver)],
        SearchStart::WithoutPromisedDriver => {
            let by = PromiseEnd::Busy;
            vec![Command::EndPromise { driver, by }, Command::Activate]
        }
    }
}

/// The offer to the driver who promised the trip.
pub const fn first_offer(driver: DriverId) -> Command {
    Command::Offer(NewOffer {
        driver,
        version: None,
        decision: None,
        // The driver has until the pickup time. The way there is not known.
        pickup_eta_s: 0,
        pickup_distance_m: 0,
    })
}

/// The commands that follow when the search cannot begin because the driver who promised the trip
/// has another one. Without commands, the sweeper tries again later.
pub fn commands_if_busy(trip: &Trip, now: Timestamp) -> Vec<Command> {
    let others_at = trip.order.activates_at;
    if others_at.is_some_and(|others_at| now > others_at) {
        search_commands(trip, SearchStart::WithoutPromisedDriver)
    } else {
        Vec::new()
    }
}

/// The last instant to accept an offer that is made now. The driver who promised the trip gets an
/// offer before the search for others would begin, and has until then. So does a driver whom an
/// operator chooses in these minutes.
pub fn offer_deadline(trip: &Trip, offer: &NewOffer, rules: &Rules, now: Timestamp) -> Timestamp {
    let usual = now + rules.offer_ttl;
    match trip.order.activates_at {
        // Every offer of dispatch names its decision.
        Some(others_at) if offer.decision.is_none() => usual.max(others_at),
        Some(_) | None => usual,
    }
}

/// Checks that a driver who has the other trip, or promised it, has enough time for this one, too.
/// Between the two rides they need the time for the way, and must be free when the search for the
/// later one begins.
///
/// # Errors
/// Returns [`Refusal::PromiseOverlaps`].
pub fn check_time(trip: &Trip, other: &Trip, rules: &Rules) -> Result<(), Refusal> {
    let (this, other) = match (Occupied::by(trip), Occupied::by(other)) {
        (Some(this), Some(other)) if trip.id != other.trip => (this, other),
        _ => return Ok(()),
    };
    let (earlier, later) = if this.from <= other.from {
        (this, other)
    } else {
        (other, this)
    };
    let way_s = earlier.to_place.distance_m(later.from_place) / DIRECT_SPEED_M_S;
    let way = TimeDelta::milliseconds((way_s * 1000.0).round() as i64);
    if earlier.until + way.max(rules.schedule_lead) <= later.from
        && later.departs_at.is_none_or(|at| earlier.until <= at)
    {
        Ok(())
    } else {
        Err(Refusal::PromiseOverlaps)
    }
}

/// When and where a trip occupies its driver.
struct Occupied {
    trip: hexcab_types::TripId,
    from: Timestamp,
    until: Timestamp,
    departs_at: Option<Timestamp>,
    from_place: Point,
    to_place: Point,
}

impl Occupied {
    fn by(trip: &Trip) -> Option<Self> {
        let order = &trip.order;
        let from = match &trip.state {
            State::Scheduled(_) => order.pickup_time?,
            State::Offered(Offer { pickup_eta_s, .. }) => {
                let eta = TimeDelta::seconds((*pickup_eta_s).into());
                order.not_before_pickup_time(trip.updated_at + eta)
            }
            State::EnRoute(Acceptance {
                exchange_until, at, ..
            }) => order.not_before_pickup_time((*exchange_until).max(*at)),
            State::Arrived(Arrival { at, .. }) => order.not_before_pickup_time(*at),
            State::InProgress(ride) => ride.at,
            State::Requested
            | State::Completed { .. }
            | State::Cancelled { .. }
            | State::Expired { .. } => return None,
        };
        let waiting_s: i32 = order.journey.stops.iter().map(|stop| stop.wait_s).sum();
        let driving = TimeDelta::seconds((order.duration_s - waiting_s).into());
        let mut duration = reserved_time(driving) + TimeDelta::seconds(waiting_s.into());
        if order.journey.has_no_destination {
            duration = duration.max(OPEN_RIDE_USUAL);
        }
        Some(Self {
            trip: trip.id,
            from,
            until: from + duration,
            departs_at: order.search_begins_at(),
            from_place: order.pickup,
            to_place: order.dropoff,
        })
    }
}
