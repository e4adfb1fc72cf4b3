//! Converts the fields of requests to domain types. An error names the invalid field.

pub(super) mod booking_change;
mod details;
mod edit;

use chrono::SubsecRound as _;
use hexcab_chassis::token::Verifier;
use hexcab_proto::{
    billing::billing,
    convert::{self, FieldError, enum_text, name, optional_name, parsed, request_key, timestamp},
    trip::v1 as proto,
};
use hexcab_types::{CityId, QUOTE_TOKEN_TYPE, QuoteClaims, RequestKey, TripId};
use tonic::Status;
use uuid::Uuid;

pub use self::details::{driver_settlement, settlement};
pub(crate) use self::details::{settle, stop_report};
pub use self::edit::edits;
use crate::{
    domain::{
        Actor, Assignment, Canceller, Exchange, ExchangeLeg, Intervention, NewDestination,
        NewOffer, NewTrip, OfferRef, PaymentMethod, Places, Refusal, RiderReason, StartCode,
        order::street::StreetRide,
    },
    store::{ExecuteError, TripFilter},
};

/// The maximum length of an operator's note, in characters.
const NOTE_MAX: usize = 1000;
/// The maximum length of a note for the driver, in characters. Drivers read it on the road.
const DRIVER_NOTE_MAX: usize = 200;

pub fn trip(text: &str) -> Result<TripId, FieldError> {
    name(text, "name")
}

pub fn quote(token: &str, quotes: &Verifier) -> Result<QuoteClaims, Status> {
    if token.is_empty() {
        return Err(FieldError::new("quote_token", "is required").into());
    }
    quotes.verify(QUOTE_TOKEN_TYPE, token).map_err(|error| {
        tracing::info!(%error, "refused a quote token");
        ExecuteError::Refused(Refusal::QuoteForged).into()
    })
}

/// Parses the request and verifies the quote's signature. The domain checks its rider and its age.
pub fn create_trip(
    request: proto::CreateTripRequest,
    quotes: &Verifier,
) -> Result<(RequestKey, NewTrip), Status> {
    let key = request_key("CreateTrip", &request.request_id, &request)?;
    let rider = name(&request.rider, "rider")?;
    let quote = quote(&request.quote_token, quotes)?;
    let pickup_time = request
        .pickup_time
        .map(|wanted| timestamp(Some(wanted), "pickup_time"))
        .transpose()?
        .map(|wanted| wanted.trunc_subsecs(6)); // as Postgres keeps it
    if request.waits_for_call && pickup_time.or(quote.pickup_at).is_none() {
        let problem = "needs a pickup time, which is an estimate";
        return Err(FieldError::new("waits_for_call", problem).into());
    }
    let payment_method = payment_method(request.payment_method)?;
    let card = optional_name(&request.card, "card")?;
    if card.is_some() && payment_method != PaymentMethod::Card {
        let problem = "cannot pay for a trip that is paid in the car or by invoice";
        return Err(FieldError::new("card", problem).into());
    }
    if request.billing.is_some() != (payment_method == PaymentMethod::Account) {
        let problem = "must be set with the payment method ACCOUNT, and only with it";
        return Err(FieldError::new("billing", problem).into());
    }
    let new = NewTrip {
        rider,
        pickup_time,
        waits_for_call: request.waits_for_call,
        passenger: details::passenger(request.passenger.as_ref())?,
        places: details::places(&request, &quote.journey.stops)?,
        payment_method,
        card,
        billing: request.billing.as_ref().map(billing).transpose()?,
        note: driver_note(&request.note)?,
        booked_by: optional_name(&request.booked_by, "booked_by")?,
        series: optional_name(&request.series, "series")?,
        ..plain_trip(quote)
    };
    Ok((key, new))
}

pub fn street_ride(
    request: &proto::StartStreetRideRequest,
    quotes: &Verifier,
) -> Result<(RequestKey, StreetRide), Status> {
    let key = request_key("StartStreetRide", &request.request_id, request)?;
    let places = Places {
        pickup: details::place(request.pickup_place.as_ref(), "pickup_place")?,
        dropoff: details::place(request.dropoff_place.as_ref(), "dropoff_place")?,
        stops: Vec::new(),
    };
    let new = StreetRide {
        driver: name(&request.driver, "driver")?,
        payment_method: details::paid_in_car(request.payment_method, "payment_method")?,
        trip: NewTrip {
            places,
            ..plain_trip(quote(&request.quote_token, quotes)?)
        },
    };
    Ok((key, new))
}

/// An immediate trip of the quote's rider, with a new id and start code.
fn plain_trip(quote: QuoteClaims) -> NewTrip {
    NewTrip {
        // Trip ids are random and not ordered by time. SERIALIZABLE detects conflicts by index
        // page, so trips that are created at the same time should be on different pages.
        id: TripId::from(Uuid::new_v4()),
        rider: quote.rider,
        quote,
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
        start_code: StartCode::from_number(rand::random_range(0..10_000)),
        traceparent: hexcab_telemetry::current_traceparent(),
    }
}

pub fn new_offer(request: &proto::OfferTripRequest) -> Result<NewOffer, FieldError> {
    Ok(NewOffer {
        driver: name(&request.driver, "driver")?,
        version: match request.version {
            0 => None,
            1.. => Some(request.version),
            _ => return Err(FieldError::new("version", "must not be negative")),
        },
        decision: optional_name(&request.decision, "decision")?,
        pickup_eta_s: not_negative(request.pickup_eta_s, "pickup_eta_s")?,
        pickup_distance_m: not_negative(request.pickup_distance_m, "pickup_distance_m")?,
    })
}

pub fn exchange_trips(
    request: proto::ExchangeTripsRequest,
) -> Result<(RequestKey, Exchange), FieldError> {
    let key = request_key("ExchangeTrips", &request.request_id, &request)?;
    let id = name(&request.exchange, "exchange")?;
    let legs = request.legs.iter().map(leg).collect::<Result<_, _>>()?;
    Ok((key, Exchange { id, legs }))
}

fn leg(leg: &proto::ExchangeLeg) -> Result<ExchangeLeg, FieldError> {
    if leg.version < 1 {
        return Err(FieldError::new("legs.version", "must be 1 or more"));
    }
    let held_eta_s = not_negative(leg.held_eta_s, "legs.held_eta_s")?;
    Ok(ExchangeLeg {
        trip: name(&leg.trip, "legs.trip")?,
        version: leg.version,
        current_driver: optional_name(&leg.held_driver, "legs.held_driver")?
            .map(|driver| (driver, held_eta_s)),
        driver: name(&leg.driver, "legs.driver")?,
        decision: optional_name(&leg.decision, "legs.decision")?,
        pickup_eta_s: not_negative(leg.pickup_eta_s, "legs.pickup_eta_s")?,
        pickup_distance_m: not_negative(leg.pickup_distance_m, "legs.pickup_distance_m")?,
    })
}

/// Parses a driver's reference to an offer. `epoch` is the name of the offer number in requests.
pub fn offer_ref(driver: &str, epoch: i32) -> Result<OfferRef, FieldError> {
    let driver = name(driver, "driver")?;
    if epoch < 1 {
        return Err(FieldError::new("epoch", "must be 1 or more"));
    }
    Ok(OfferRef {
        driver,
        offer_number: epoch,
    })
}

/// Parses a start code, which may be empty.
pub fn start_code(text: &str) -> Result<Option<StartCode>, FieldError> {
    match StartCode::parse(text) {
        None if !text.is_empty() => Err(FieldError::new("start_code", "must be four digits")),
        code => Ok(code),
    }
}

pub fn canceller(request: &proto::CancelTripRequest) -> Result<Canceller, FieldError> {
    use proto::{CancelReason, cancel_trip_request::By};
    let reason = CancelReason::try_from(request.reason).map_err(|_| {
        FieldError::new(
            "reason",
            format!("{} is not a valid reason", request.reason),
        )
    })?;
    Ok(match (&request.by, reason) {
        (None, _) => return Err(FieldError::new("by", "is required")),
        (_, CancelReason::Unspecified) => return Err(FieldError::new("reason", "is required")),
        (Some(By::Rider(rider)), CancelReason::ChangedMind) => Canceller::Rider {
            rider: name(rider, "rider")?,
            reason: RiderReason::ChangedMind,
        },
        (Some(By::Rider(rider)), CancelReason::WaitedTooLong) => Canceller::Rider {
            rider: name(rider, "rider")?,
            reason: RiderReason::WaitedTooLong,
        },
        (Some(By::System(_)), CancelReason::PaymentDeclined) => Canceller::PaymentDeclined,
        (
            Some(By::Rider(_)),
            CancelReason::PaymentDeclined
            | CancelReason::Operator
            | CancelReason::NoShow
            | CancelReason::NotCalled
            | CancelReason::Unconfirmed
            | CancelReason::RiderBusy,
        ) => {
            return Err(FieldError::new("reason", "is not allowed for a rider"));
        }
        (
            Some(By::System(_)),
            CancelReason::ChangedMind
            | CancelReason::WaitedTooLong
            | CancelReason::Operator
            | CancelReason::NoShow
            | CancelReason::NotCalled
            | CancelReason::Unconfirmed
            | CancelReason::RiderBusy,
        ) => {
            return Err(FieldError::new("reason", "is not allowed for a service"));
        }
    })
}

pub fn list_trips(request: proto::ListTripsRequest) -> Result<TripFilter, FieldError> {
    let city = match request.city.as_str() {
        "" => None,
        city => Some(parsed::<CityId>(city, "city")?),
    };
    Ok(TripFilter {
        city,
        rider: optional_name(&request.rider, "rider")?,
        driver: optional_name(&request.driver, "driver")?,
        fleet: optional_name(&request.fleet, "fleet")?,
        booked_by: optional_name(&request.booked_by, "booked_by")?,
        trip: optional_name(&request.trip, "trip")?,
        states: request
            .states
            .iter()
            .map(|state| enum_text::<proto::State>(*state, "states"))
            .collect::<Result<_, _>>()?,
        page: convert::page(request.page_size, &request.page_token)?,
    })
}

/// Parses a note for the driver, which may be empty.
fn driver_note(text: &str) -> Result<Option<String>, FieldError> {
    let note = text.trim();
    if note.chars().count() > DRIVER_NOTE_MAX || note.contains('\0') {
        let problem = format!("must be at most {DRIVER_NOTE_MAX} characters");
        return Err(FieldError::new("note", problem));
    }
    Ok(Some(note.to_owned()).filter(|note| !note.is_empty()))
}

/// Parses the driver whom an operator chose, and the operator's reason.
pub fn assignment(request: &proto::AssignTripRequest) -> Result<Assignment, FieldError> {
    Ok(Assignment {
        by: Intervention {
            operator: name(&request.operator, "operator")?,
            note: note(&request.note)?,
        },
        offer: NewOffer {
            driver: name(&request.driver, "driver")?,
            version: None,
            decision: None,
            pickup_eta_s: not_negative(request.pickup_eta_s, "pickup_eta_s")?,
            pickup_distance_m: not_negative(request.pickup_distance_m, "pickup_distance_m")?,
        },
    })
}

/// Parses the field `by`: a rider, a driver or an operator.
pub fn actor(by: &str) -> Result<Actor, FieldError> {
    match by.split_once('/') {
        Some(("drivers", _)) => name(by, "by").map(Actor::Driver),
        Some(("operators", _)) => name(by, "by").map(Actor::Operator),
        Some(_) | None => name(by, "by").map(Actor::Rider),
    }
}

pub fn new_destination(
    request: &proto::ChangeDestinationRequest,
    quotes: &Verifier,
) -> Result<NewDestination, Status> {
    Ok(NewDestination {
        by: actor(&request.by)?,
        place: details::place(request.dropoff_place.as_ref(), "dropoff_place")?,
        quote: quote(&request.quote_token, quotes)?,
    })
}

pub fn note(text: &str) -> Result<String, FieldError> {
    let note = text.trim();
    if note.is_empty() || note.chars().count() > NOTE_MAX || note.contains('\0') {
        return Err(FieldError::new(
            "note",
            format!("must be 1 to {NOTE_MAX} characters"),
        ));
    }
    Ok(note.to_owned())
}

/// Parses the payment method. The default is a card.
fn payment_method(method: i32) -> Result<PaymentMethod, FieldError> {
    match proto::PaymentMethod::try_from(method) {
        Ok(proto::PaymentMethod::Unspecified | proto::PaymentMethod::Card) => {
            Ok(PaymentMethod::Card)
        }
        Ok(proto::PaymentMethod::Cash) => Ok(PaymentMethod::Cash),
        Ok(proto::PaymentMethod::Terminal) => Ok(PaymentMethod::Terminal),
        Ok(proto::PaymentMethod::Account) => Ok(PaymentMethod::Account),
        Err(_) => Err(FieldError::new(
            "payment_method",
            format!("{method} is not a valid payment method"),
        )),
    }
}

fn not_negative(value: i32, field: &str) -> Result<i32, FieldError> {
    if value >= 0 {
        Ok(value)
    } else {
        Err(FieldError::new(field, "must not be negative"))
    }
}
