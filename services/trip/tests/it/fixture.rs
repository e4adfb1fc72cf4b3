//! Trips, people, rules and a store for tests.

mod database;
mod edits;

use chrono::TimeDelta;
use hexcab_trip::domain::{
    Actor, Assignment, Command, CurrentDriver, Event, Evidence, Exchange, ExchangeLeg,
    ExchangeRules, ExtraRule, Finding, Intervention, NewDestination, NewOffer, NewPromise, NewTime,
    NewTrip, OfferRef, PaymentMethod, Places, Refusal, Rules, Settle, Settlement, StartCode,
    StartCodeRule, Submission, Takeover, Trip, TripLimit, TripLimits, decide, request,
};
use hexcab_types::{
    BasisPoints, Billing, BillingField, CityId, Currency, DriverId, ExchangeId, FeatureSet,
    Journey, Money, OperatorId, Point, ProductId, QuoteClaims, QuoteId, RequestId, RequestKey,
    RiderId, Timestamp, TripId,
};
use uuid::Uuid;

pub use self::{database::*, edits::*};

pub fn start() -> Timestamp {
    "2026-06-05T18:00:00Z".parse().unwrap()
}

pub fn start_plus(seconds: i64) -> Timestamp {
    start() + TimeDelta::seconds(seconds)
}

pub fn rules() -> Rules {
    Rules {
        offer_ttl: TimeDelta::seconds(15),
        request_ttl: TimeDelta::seconds(480),
        pickup_geofence_m: 150.0,
        free_cancellation: TimeDelta::seconds(120),
        schedule_lead: TimeDelta::seconds(900),
        schedule_ahead: TimeDelta::days(7),
        pickup_timeout_min: TimeDelta::seconds(900),
        no_show_after: TimeDelta::seconds(300),
        idle_at_pickup: TimeDelta::seconds(900),
        late_after: TimeDelta::seconds(120),
        ride_overdue: TimeDelta::seconds(7200),
        waiting_free: TimeDelta::seconds(120),
        waiting_per_minute_minor: 45,
        driver_share: BasisPoints(7_500),
        cash: true,
        terminal: true,
        cash_step_minor: 1,
        extras: vec![ExtraRule {
            kind: "toll".to_owned(),
            label: "Toll".to_owned(),
            max_minor: 5_000,
        }],
        start_code: StartCodeRule::Always,
        street_rides: true,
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
            min_pickup_eta: TimeDelta::seconds(30),
            compensation_lost_minor: 250,
            compensation_swap_minor: 100,
            max_per_trip: Some(1),
        },
    }
}

/// The command that moves this trip to another driver. The current driver, if any, is five minutes
/// away.
pub fn exchange_to(trip: &Trip, driver: DriverId) -> Command {
    let exchange = exchange(vec![leg(trip, driver)]);
    Command::Exchange(Takeover {
        exchange: exchange.id,
        trips: vec![(trip.id, trip.version + 1, driver)],
        version: trip.version,
        current_driver: trip.driver().map(|driver| CurrentDriver {
            driver,
            eta_s: 300,
            gets_another_trip: false,
        }),
        driver,
        decision: None,
        pickup_eta_s: 90,
        pickup_distance_m: 400,
    })
}

pub fn exchange(legs: Vec<ExchangeLeg>) -> Exchange {
    let id = ExchangeId::from(Uuid::new_v4());
    Exchange { id, legs }
}

pub fn leg(trip: &Trip, driver: DriverId) -> ExchangeLeg {
    ExchangeLeg {
        trip: trip.id,
        version: trip.version,
        current_driver: trip.driver().map(|driver| (driver, 300)),
        driver,
        decision: None,
        pickup_eta_s: 90,
        pickup_distance_m: 400,
    }
}

pub fn driver(n: u128) -> DriverId {
    Uuid::from_u128(0xd000 + n).into()
}

pub fn rider(n: u128) -> RiderId {
    Uuid::from_u128(0xa000 + n).into()
}

pub fn operator() -> OperatorId {
    Uuid::from_u128(0xf000).into()
}

pub fn pickup() -> Point {
    Point::from_degrees(37.7749, -122.4194).unwrap()
}

pub fn usd(minor: i64) -> Money {
    Money::new(minor, Currency::Usd)
}

pub fn code() -> StartCode {
    StartCode::from_number(4711)
}

/// A quote that is valid for two minutes from [`start`].
pub fn quote(rider: RiderId) -> QuoteClaims {
    QuoteClaims {
        quote: QuoteId::from(Uuid::new_v4()),
        rider,
        city: CityId::new("sf").unwrap(),
        product: ProductId::new("standard").unwrap(),
        pickup: pickup(),
        dropoff: Point::from_degrees(37.7955, -122.3937).unwrap(),
        price: usd(1840),
        driver_pay: usd(1120),
        tax: usd(58),
        cancellation_fee: usd(500),
        duration_s: 720,
        distance_m: 4100,
        expires_at: start() + TimeDelta::seconds(120),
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
    }
}

pub fn new_trip(rider: RiderId) -> NewTrip {
    NewTrip {
        id: TripId::from(Uuid::new_v4()),
        rider,
        quote: quote(rider),
        pickup_time: None,
        waits_for_call: false,
        passenger: None,
        places: Places::default(),
        payment_method: PaymentMethod::Card,
        card: None,
        billing: None,
        note: None,
        booked_by: None,
        series: None,
        start_code: code(),
        traceparent: None,
    }
}

/// A trip of this rider on the account of customer n, with a quote for that customer.
pub fn on_account(rider: RiderId, n: u128) -> NewTrip {
    let mut new = new_trip(rider);
    let customer = Uuid::from_u128(0xc000 + n).into();
    new.quote.customer = Some(customer);
    new.quote.tax_rate = Some(BasisPoints(325));
    new.payment_method = PaymentMethod::Account;
    new.billing = Some(Billing {
        customer,
        cost_centre: "Nephrology".to_owned(),
        fields: vec![BillingField {
            label: "Patient".to_owned(),
            value: "P-OXYZ".to_owned(),
        }],
        voucher: None,
        desk: None,
    });
    new
}

/// A trip with a pickup time this many seconds after [`start`].
pub fn booking(rider: RiderId, seconds: i64) -> NewTrip {
    NewTrip {
        pickup_time: Some(start() + TimeDelta::seconds(seconds)),
        ..new_trip(rider)
    }
}

/// A trip that waits for a call, which is expected this many seconds after [`start`].
pub fn waiting_for_call(rider: RiderId, seconds: i64) -> NewTrip {
    NewTrip {
        waits_for_call: true,
        ..booking(rider, seconds)
    }
}

/// The rider moves their trip by so many seconds.
pub fn move_by(trip: &Trip, rider: RiderId, seconds: i64) -> Command {
    Command::Move(Box::new(new_time(trip, rider, seconds)))
}

pub fn new_time(trip: &Trip, rider: RiderId, seconds: i64) -> NewTime {
    let from = trip.order.pickup_time.unwrap_or(trip.created_at);
    NewTime {
        quote: QuoteClaims {
            pickup_at: Some(from + TimeDelta::seconds(seconds)),
            price: usd(2100),
            ..quote(rider)
        },
        operator: None,
    }
}

pub fn offer_to(driver: DriverId) -> Command {
    Command::Offer(NewOffer {
        driver,
        version: None,
        decision: Some(Uuid::from_u128(0xdec).into()),
        pickup_eta_s: 240,
        pickup_distance_m: 900,
    })
}

pub fn accept(driver: DriverId, offer_number: i32) -> Command {
    Command::Accept(OfferRef {
        driver,
        offer_number,
    })
}

pub fn decline(driver: DriverId, offer_number: i32) -> Command {
    Command::Decline(OfferRef {
        driver,
        offer_number,
    })
}

pub fn expire_offer(offer_number: i32) -> Command {
    Command::ExpireOffer { offer_number }
}

pub fn release(driver: DriverId) -> Command {
    Command::Release { driver }
}

pub fn promise_by(driver: DriverId) -> NewPromise {
    NewPromise {
        driver,
        given_by: None,
    }
}

pub fn arrive(driver: DriverId) -> Command {
    Command::Arrive {
        driver,
        position: pickup(),
        accuracy_m: 0,
    }
}

pub fn start_ride(driver: DriverId) -> Command {
    Command::Start {
        driver,
        code: Some(code()),
    }
}

pub fn complete_ride(driver: DriverId) -> Command {
    Command::Complete {
        driver,
        settlement: Settlement::default(),
    }
}

pub fn force_start() -> Command {
    Command::ForceStart(Intervention {
        operator: operator(),
        note: "they have said their name".to_owned(),
    })
}

/// A destination that is an hour away and costs 64.00.
pub fn new_destination(trip: &Trip, by: Actor) -> NewDestination {
    let quote = QuoteClaims {
        dropoff: Point::from_degrees(37.6213, -122.379).unwrap(),
        price: usd(6400),
        driver_pay: usd(4500),
        duration_s: 3600,
        expires_at: start() + TimeDelta::days(2),
        journey: Journey {
            has_no_destination: false,
            ..trip.order.journey.clone()
        },
        replaces: Some(trip.order.quote),
        ..quote(trip.order.rider)
    };
    NewDestination {
        by,
        quote,
        place: None,
    }
}

pub fn cancel(rider: RiderId) -> Command {
    use hexcab_trip::domain::{Canceller, RiderReason};
    Command::Cancel(Canceller::Rider {
        rider,
        reason: RiderReason::ChangedMind,
    })
}

pub fn no_show(driver: DriverId) -> Command {
    Command::NoShow { driver }
}

pub fn with_evidence(command: Command, evidence: Evidence) -> Submission {
    Submission {
        evidence: Some(evidence),
        ..command.into()
    }
}

/// The driver has tapped the step this many seconds after [`start`].
pub fn tapped(command: Command, seconds: i64) -> Submission {
    Submission {
        tapped_at: Some(start() + TimeDelta::seconds(seconds)),
        ..command.into()
    }
}

pub fn with_finding(command: Command, finding: Finding) -> Submission {
    let evidence = Evidence {
        finding,
        ..Evidence::default()
    };
    with_evidence(command, evidence)
}

pub fn pay_in_car(method: PaymentMethod) -> Command {
    Command::PayInCar {
        operator: operator(),
        method,
    }
}

pub fn pickup_timeout(offer_number: i32) -> Command {
    Command::PickupTimeout { offer_number }
}

pub fn reassign() -> Command {
    Command::Reassign {
        operator: operator(),
        note: "the car broke down".to_owned(),
    }
}

pub fn assignment(driver: DriverId) -> Assignment {
    Assignment {
        by: Intervention {
            operator: operator(),
            note: "knows the rider".to_owned(),
        },
        offer: NewOffer {
            driver,
            version: None,
            decision: None,
            pickup_eta_s: 240,
            pickup_distance_m: 900,
        },
    }
}

pub fn force_complete() -> Command {
    Command::ForceComplete {
        operator: operator(),
        note: "the phone is dead, they have arrived".to_owned(),
        settlement: Settlement::default(),
    }
}

pub fn settlement(driver: Option<DriverId>) -> Settle {
    let mut settle = Settle::new(Intervention {
        operator: operator(),
        note: "driven without a network".to_owned(),
    });
    settle.driver = driver;
    settle
}

/// A trip with one stop, at which one minute of waiting is ordered.
pub fn with_stop(mut new: NewTrip) -> NewTrip {
    new.quote.journey.stops = vec![hexcab_types::Stop {
        point: Point::from_degrees(37.78, -122.41).unwrap(),
        wait_s: 60,
    }];
    new
}

pub fn force_end() -> Command {
    Command::ForceEnd {
        operator: operator(),
        note: "lost property desk".to_owned(),
    }
}

/// A trip of rider 1 with driver 1 in this state, which began at [`start`].
pub fn trip_in(state: &str) -> Trip {
    let (requested, _) = request(new_trip(rider(1)), &rules(), start()).unwrap();
    let (booked, _) = request(booking(rider(1), 3600), &rules(), start()).unwrap();
    let to_ride = to_ride(driver(1));
    let by = |commands: &[Command]| {
        commands.iter().fold(requested.clone(), |trip, command| {
            apply_command(trip, command, start())
        })
    };
    match state {
        "SCHEDULED" => booked,
        "REQUESTED" => requested,
        "OFFERED" => by(&to_ride[..1]),
        "EN_ROUTE" => by(&to_ride[..2]),
        "ARRIVED" => by(&to_ride[..3]),
        "IN_PROGRESS" => by(&to_ride),
        "COMPLETED" => apply_command(by(&to_ride), &complete_ride(driver(1)), start()),
        "CANCELLED" => by(&[cancel(rider(1))]),
        "EXPIRED" => apply_command(
            requested,
            &Command::ExpireRequest,
            start() + TimeDelta::seconds(481),
        ),
        other => panic!("no state {other}"),
    }
}

pub fn apply_command(trip: Trip, command: &Command, now: Timestamp) -> Trip {
    let event = decide(&trip, command, &rules(), now).unwrap();
    trip.apply(&event, now)
}

/// The trip after these commands, all at [`start`].
pub fn trip_after(new: NewTrip, commands: &[Command]) -> Trip {
    let (trip, _) = request(new, &rules(), start()).unwrap();
    commands
        .iter()
        .fold(trip, |trip, command| apply_command(trip, command, start()))
}

/// The commands that give a new trip to this driver and start the ride.
pub fn to_ride(driver: DriverId) -> [Command; 4] {
    [
        offer_to(driver),
        accept(driver, 1),
        arrive(driver),
        start_ride(driver),
    ]
}

pub fn event_or_reason(decided: &Result<Event, Refusal>) -> &'static str {
    match decided {
        Ok(event) => event.kind(),
        Err(refusal) => refusal.reason(),
    }
}

/// The kind of the event, or the reason code of the refusal, under the usual [`rules`].
pub fn outcome<'a>(
    trip: &Trip,
    submission: impl Into<Submission<&'a Command>>,
    now: Timestamp,
) -> &'static str {
    event_or_reason(&decide(trip, submission, &rules(), now))
}

pub fn key() -> RequestKey {
    RequestKey {
        id: RequestId::from(Uuid::new_v4()),
        body_hash: [7; 32],
    }
}
