//! Executes commands and exchanges on the trips like the service, or with one of the possible
//! mistakes. A mistake changes the arguments of `decide`, but never `decide` itself.

use std::sync::Arc;

use chrono::TimeDelta;
use hexcab_types::{
    BasisPoints, CityId, Currency, DriverId, FeatureSet, Journey, Money, Point, ProductId,
    QuoteClaims, QuoteId, RiderId, Timestamp, TripId,
};
use uuid::Uuid;

use crate::service::domain::{
    ACCEPTANCE_GRACE, Acceptance, Arrival, Command, Edit, Event, Exchange, ExchangeRules,
    Exclusion, ExclusionReason, NewTrip, OfferRef, PaymentMethod, Places, Refusal, Ride, Rules,
    StartCode, StartCodeRule, State, Takeover, Trip, TripLimit, TripLimits, decide,
    reassignment::exchange, request,
};

/// A mistake that the service could make.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mistake {
    /// The service works correctly.
    None,
    /// An acceptance counts for the open offer, although its driver or number differ.
    AcceptsAnyOffer,
    /// An acceptance counts for the driver's open offer, although its number differs.
    AcceptsWithoutOfferNumber,
    /// Drivers who declined or lost the trip get further offers.
    IgnoresExclusions,
    /// The expiry of an offer ends the open offer, although its number differs.
    ExpiresAnyOffer,
    /// A pickup timeout applies to the current driver, although it was meant for an earlier one.
    TimesOutAnyDriver,
    /// The sweeper writes its change without comparing the version.
    SweepsWithoutVersion,
    /// The sweeper never runs.
    NeverSweeps,
    /// The unique index of drivers is missing.
    NoDriverIndex,
    /// An exchange ignores the versions of its trips.
    ExchangesWithoutVersions,
    /// An exchange does not increase the offer number.
    ExchangesWithoutNewOfferNumber,
    /// An exchange also takes trips from drivers near the pickup.
    ExchangesNearThePickup,
    /// A driver who lost the trip in an exchange can get it again.
    IgnoresExchangeExclusions,
    /// If one trip refuses an exchange, the changes of the trips before it are saved.
    SavesPartialExchange,
    /// An arrival counts for the current driver, although another driver sent it.
    AcceptsArrivalOfAnyDriver,
    /// An edit ignores the version that the operator has seen.
    EditsWithoutVersion,
}

/// The durations in the model. An offer lasts one tick and a search two. The way to the pickup, the
/// wait there and the ride last one tick each. An exchange is possible only in the tick of the
/// acceptance.
pub fn rules() -> Rules {
    Rules {
        offer_ttl: tick(1) - ACCEPTANCE_GRACE,
        request_ttl: tick(2),
        pickup_timeout_min: tick(1),
        pickup_geofence_m: 150.0,
        free_cancellation: TimeDelta::zero(),
        schedule_lead: TimeDelta::zero(),
        schedule_ahead: TimeDelta::zero(),
        no_show_after: TimeDelta::zero(),
        idle_at_pickup: tick(1),
        late_after: TimeDelta::zero(),
        ride_overdue: tick(1),
        waiting_free: TimeDelta::zero(),
        waiting_per_minute_minor: 0,
        driver_share: BasisPoints(0),
        cash: true,
        terminal: false,
        cash_step_minor: 1,
        extras: Vec::new(),
        start_code: StartCodeRule::Always,
        street_rides: false,
        limits: TripLimits {
            rider: TripLimit {
                open: 20,
                booked: 500,
            },
            office: TripLimit {
                open: 200,
                booked: 20_000,
            },
        },
        exchange: ExchangeRules {
            enabled: true,
            allows_takeover: true,
            min_pickup_eta: TimeDelta::zero(),
            compensation_lost_minor: 0,
            compensation_swap_minor: 0,
            // The protocol must be right without the limit, too.
            max_per_trip: None,
        },
    }
}

/// The length of a tick, in seconds.
const TICK_S: i64 = 10;

fn tick(n: i64) -> TimeDelta {
    TimeDelta::seconds(TICK_S * n)
}

pub fn at(now: u8) -> Timestamp {
    Timestamp::UNIX_EPOCH + tick(now.into())
}

/// Decides like the service, or with a mistake.
pub fn decide_with(
    mistake: Mistake,
    row: &Trip,
    command: &Command,
    now: u8,
) -> Result<Event, Refusal> {
    let without_mistake = || decide(row, command, &rules(), at(now));
    let overdue = row.updated_at + tick(100);
    match (&row.state, command) {
        (_, Command::Edit(edit)) if mistake == Mistake::EditsWithoutVersion => {
            let changed = Edit {
                version: row.version,
                ..*edit.clone()
            };
            decide(row, &Command::Edit(Box::new(changed)), &rules(), at(now))
        }
        (State::Offered(open), Command::Accept(_)) if mistake == Mistake::AcceptsAnyOffer => {
            decide(
                row,
                &accept(open.driver, open.offer_number),
                &rules(),
                at(now),
            )
        }
        (State::Offered(open), Command::Accept(answer))
            if mistake == Mistake::AcceptsWithoutOfferNumber =>
        {
            decide(
                row,
                &accept(answer.driver, open.offer_number),
                &rules(),
                at(now),
            )
        }
        (State::Requested, Command::Offer(_)) if mistake == Mistake::IgnoresExclusions => {
            let without_exclusions = Trip {
                excluded: Vec::new(),
                ..row.clone()
            };
            decide(&without_exclusions, command, &rules(), at(now))
        }
        (State::Offered(open), Command::ExpireOffer { .. })
            if mistake == Mistake::ExpiresAnyOffer =>
        {
            let changed = Command::ExpireOffer {
                offer_number: open.offer_number,
            };
            decide(row, &changed, &rules(), overdue)
        }
        (State::EnRoute(by), Command::PickupTimeout { .. })
            if mistake == Mistake::TimesOutAnyDriver =>
        {
            let changed = Command::PickupTimeout {
                offer_number: by.offer_number,
            };
            decide(row, &changed, &rules(), overdue)
        }
        (State::EnRoute(by), Command::Arrive { position, .. })
            if mistake == Mistake::AcceptsArrivalOfAnyDriver =>
        {
            let changed = Command::Arrive {
                driver: by.driver,
                position: *position,
                accuracy_m: 0,
            };
            decide(row, &changed, &rules(), at(now))
        }
        (State::Requested, Command::Offer(_))
        | (State::Requested | State::EnRoute(_), Command::Exchange(_))
            if mistake == Mistake::IgnoresExchangeExclusions =>
        {
            let mut without_exclusions = row.clone();
            let excluded = &mut without_exclusions.excluded;
            excluded.retain(|it| it.reason != ExclusionReason::Exchanged);
            decide(&without_exclusions, command, &rules(), at(now))
        }
        (State::Requested | State::EnRoute(_), Command::Exchange(to))
            if mistake == Mistake::ExchangesWithoutVersions =>
        {
            let changed = Command::Exchange(Takeover {
                version: row.version,
                ..to.clone()
            });
            decide(row, &changed, &rules(), at(now))
        }
        (State::EnRoute(_), Command::Exchange(_))
            if mistake == Mistake::ExchangesWithoutNewOfferNumber =>
        {
            let before = Trip {
                offer_number: row.offer_number - 1,
                ..row.clone()
            };
            decide(&before, command, &rules(), at(now))
        }
        (State::EnRoute(by), Command::Exchange(_))
            if mistake == Mistake::ExchangesNearThePickup =>
        {
            let acceptance = Acceptance {
                exchange_until: at(now),
                ..by.clone()
            };
            let far_from_pickup = Trip {
                state: State::EnRoute(acceptance),
                ..row.clone()
            };
            decide(&far_from_pickup, command, &rules(), at(now))
        }
        _ => without_mistake(),
    }
}

pub struct Change {
    pub trip: usize,
    pub command: Command,
    pub event: Event,
    pub after: Row,
}

/// Decides on an exchange like the service, or with a mistake.
pub fn exchange_with(
    mistake: Mistake,
    rows: &[Row],
    exchange: &Exchange,
    now: u8,
) -> Result<Vec<Change>, Refusal> {
    let commands = exchange::commands(exchange)?;
    let at_row = |id: TripId| rows.iter().position(|row| row.0.id == id).unwrap();
    let trips: Vec<Trip> = commands
        .iter()
        .map(|(id, _)| &rows[at_row(*id)].0)
        .map(|trip| Trip::clone(trip))
        .collect();
    exchange::check_city_rules(exchange, &trips, &rules())?;
    let mut changes = Vec::new();
    for (id, command) in commands {
        let trip = at_row(id);
        match decide_with(mistake, &rows[trip].0, &command, now) {
            Ok(event) => changes.push(Change {
                trip,
                after: rows[trip].after(&event, now),
                command,
                event,
            }),
            Err(_) if mistake == Mistake::SavesPartialExchange && !changes.is_empty() => break,
            Err(refusal) => return Err(refusal),
        }
    }
    Ok(changes)
}

const fn accept(driver: DriverId, offer_number: i32) -> Command {
    Command::Accept(OfferRef {
        driver,
        offer_number,
    })
}

#[derive(Debug, Clone)]
pub struct Row(pub Arc<Trip>);

/// The data of a trip that `decide` uses. Times are stored as the number of ticks until then, so
/// that states at different times can be equal. Past times are all equal.
#[derive(Debug, PartialEq, Eq, Hash)]
pub struct Digest {
    trip: TripId,
    version: i64,
    state: &'static str,
    offer_number: i32,
    excluded: Vec<(DriverId, i32, u8)>,
    unassigned: Option<DriverId>,
    search: Ticks,
    offer: Option<(DriverId, i32, Ticks)>,
    driver: Option<(DriverId, i32, DriverTicks)>,
}

/// The number of ticks until a time.
type Ticks = i64;

const PASSED: Ticks = -1;

/// The ticks until the deadline of the state, and until the last possible exchange.
type DriverTicks = (Ticks, Ticks);

impl Row {
    pub fn requested(trip: usize) -> (Self, Event) {
        let (trip, event) = request(new_trip(trip as u128), &rules(), at(0)).unwrap();
        (Self(Arc::new(trip)), event)
    }

    pub fn after(&self, event: &Event, now: u8) -> Self {
        Self(Arc::new(Trip::clone(&self.0).apply(event, at(now))))
    }

    pub fn is_over(&self) -> bool {
        self.0.state.ended_at().is_some()
    }

    /// The driver with an open offer or the trip, like the column `trips.engaged_driver`.
    pub fn engaged(&self) -> Option<DriverId> {
        match &self.0.state {
            State::Offered(open) => Some(open.driver),
            State::EnRoute(_) | State::Arrived(_) | State::InProgress(_) => self.0.driver(),
            State::Scheduled(_)
            | State::Requested
            | State::Completed { .. }
            | State::Cancelled { .. }
            | State::Expired { .. } => None,
        }
    }

    pub fn digest(&self, now: u8) -> Digest {
        let trip = &self.0;
        let digest = Digest {
            trip: trip.id,
            version: trip.version,
            state: trip.state.name(),
            offer_number: 0,
            excluded: Vec::new(),
            unassigned: None,
            search: PASSED,
            offer: None,
            driver: None,
        };
        if self.is_over() {
            return digest;
        }
        let excluded = |it: &Exclusion| (it.driver, it.offer_number, it.reason as u8);
        let ticks_until = |last: Timestamp| {
            let seconds = (last - at(now)).num_seconds();
            seconds.div_euclid(TICK_S).max(PASSED)
        };
        let mut offer = None;
        let mut driver_ticks = (PASSED, PASSED);
        if let State::Offered(open) = &trip.state {
            offer = Some((open.driver, open.offer_number, ticks_until(open.expires_at)));
        }
        if let State::EnRoute(by) = &trip.state {
            driver_ticks = (
                ticks_until(by.state_deadline),
                ticks_until(by.exchange_until),
            );
        }
        if let State::Arrived(Arrival { acceptance: by, .. })
        | State::InProgress(Ride {
            arrival: Arrival { acceptance: by, .. },
            ..
        }) = &trip.state
        {
            driver_ticks = (ticks_until(by.state_deadline), PASSED);
        }
        let progress = trip.state.progress();
        Digest {
            offer_number: trip.offer_number,
            excluded: trip.excluded.iter().map(excluded).collect(),
            unassigned: trip.unassigned_driver,
            search: ticks_until(trip.request_expires_at),
            offer,
            driver: progress
                .acceptance()
                .map(|by| (by.driver, by.offer_number, driver_ticks)),
            ..digest
        }
    }
}

/// A quote whose pickup is so far away that a driver loses the trip.
pub fn quote_for_another_pickup(trip: &Trip) -> QuoteClaims {
    QuoteClaims {
        quote: QuoteId::from(Uuid::from_u128(0x9900)),
        rider: trip.order.rider,
        pickup: Point::from_degrees(37.7, -122.42).unwrap(),
        expires_at: at(u8::MAX),
        ..new_trip(0).quote
    }
}

fn new_trip(number: u128) -> NewTrip {
    let rider = RiderId::from(Uuid::from_u128(0xa000 + number));
    let nothing = Money::zero(Currency::Usd);
    let here = Point::from_degrees(37.77, -122.42).unwrap();
    NewTrip {
        id: TripId::from(Uuid::from_u128(0x7000 + number)),
        rider,
        quote: QuoteClaims {
            quote: QuoteId::from(Uuid::from_u128(0x9000 + number)),
            rider,
            city: CityId::new("sf").unwrap(),
            product: ProductId::new("standard").unwrap(),
            pickup: here,
            dropoff: here,
            price: Money::new(1_000, Currency::Usd),
            driver_pay: nothing,
            tax: nothing,
            cancellation_fee: nothing,
            duration_s: 0,
            distance_m: 0,
            expires_at: at(0),
            traceparent: None,
            debts_first: false,
            needs: FeatureSet::EMPTY,
            pickup_at: None,
            waiting_free_s: None,
            waiting: None,
            meter: None,
            journey: Journey::default(),
            replaces: None,
            customer: None,
            tax_rate: None,
            taxed_fees: None,
            is_price_agreed: false,
            approach_s: None,
            former: None,
            changes_agreed_price: false,
        },
        pickup_time: None,
        waits_for_call: false,
        passenger: None,
        places: Places::default(),
        payment_method: PaymentMethod::Cash,
        card: None,
        billing: None,
        note: None,
        booked_by: None,
        series: None,
        start_code: StartCode::from_number(0),
        traceparent: None,
    }
}
