//! Converts who rides, the places, and what is entered at the end of a ride.

use hexcab_proto::{
    common::v1::Money,
    convert::{self, FieldError},
    trip::v1 as proto,
};
use hexcab_types::{BasisPoints, Stop};

use crate::domain::{Command, Intervention, Settle};
use crate::domain::{EnteredExtra, Passenger, PaymentMethod, Place, Places, Settlement};

/// The maximum length of a passenger's name, in characters.
const NAME_MAX: usize = 100;
/// The maximum length of each field of a place, in characters.
const PLACE_MAX: usize = 200;
/// The maximum number of extras in a request. A city has no more kinds.
const EXTRAS_MAX: usize = 16;

/// Parses a passenger. One without a name and a phone number counts as none.
pub fn passenger(passenger: Option<&proto::Passenger>) -> Result<Option<Passenger>, FieldError> {
    let Some(proto::Passenger { name, phone }) = passenger else {
        return Ok(None);
    };
    if !phone.is_empty() && !is_e164(phone) {
        let problem = "must be a number with its country code, such as +14155550123";
        return Err(FieldError::new("passenger.phone", problem));
    }
    let passenger = Passenger {
        name: line(name, NAME_MAX, "passenger.name")?,
        phone: phone.clone(),
    };
    Ok(Some(passenger).filter(|passenger| *passenger != Passenger::default()))
}

fn is_e164(phone: &str) -> bool {
    phone.strip_prefix('+').is_some_and(|digits| {
        (2..=15).contains(&digits.len()) && digits.bytes().all(|digit| digit.is_ascii_digit())
    })
}

/// Parses the places of a request. `stops` are those of its quote.
pub fn places(request: &proto::CreateTripRequest, stops: &[Stop]) -> Result<Places, FieldError> {
    if request.stop_places.len() > stops.len() {
        let problem = "has more entries than the quote has stops";
        return Err(FieldError::new("stop_places", problem));
    }
    Ok(Places {
        pickup: place(request.pickup_place.as_ref(), "pickup_place")?,
        dropoff: place(request.dropoff_place.as_ref(), "dropoff_place")?,
        stops: request
            .stop_places
            .iter()
            .map(|stop| place(Some(stop), "stop_places"))
            .collect::<Result<_, _>>()?,
    })
}

/// Parses a place. One whose fields are all empty counts as none.
pub fn place(place: Option<&proto::Place>, field: &str) -> Result<Option<Place>, FieldError> {
    let Some(place) = place else {
        return Ok(None);
    };
    let part = |text: &str, part: &str| line(text, PLACE_MAX, &format!("{field}.{part}"));
    let place = Place {
        name: part(&place.name, "name")?,
        address: part(&place.address, "address")?,
        entrance: part(&place.entrance, "entrance")?,
        note: part(&place.note, "note")?,
    };
    Ok(Some(place).filter(|place| *place != Place::default()))
}

fn line(text: &str, max: usize, field: &str) -> Result<String, FieldError> {
    let text = text.trim();
    if text.chars().count() > max || text.contains(char::is_control) {
        let problem = format!("must be one line of at most {max} characters");
        return Err(FieldError::new(field, problem));
    }
    Ok(text.to_owned())
}

/// Parses what an operator enters at the end of a ride.
pub fn settlement(
    metered: Option<Money>,
    extras: &[proto::Extra],
) -> Result<Settlement, FieldError> {
    Ok(Settlement {
        metered: metered
            .map(|amount| convert::money(Some(amount), "metered"))
            .transpose()?,
        extras: entered_extras(extras)?,
        ..Settlement::default()
    })
}

/// Parses what a driver enters at the end of a ride.
pub(crate) fn settle(request: &proto::SettleTripRequest) -> Result<Command, FieldError> {
    let amount = |given: &Option<Money>, field| match given {
        Some(amount) if amount.amount_minor < 0 => {
            Err(FieldError::new(field, "must not be negative"))
        }
        Some(_) => convert::money(given.clone(), field).map(Some),
        None => Ok(None),
    };
    Ok(Command::Settle(Box::new(Settle {
        by: Intervention {
            operator: convert::name(&request.operator, "operator")?,
            note: super::note(&request.note)?,
        },
        driver: convert::optional_name(&request.driver, "driver")?,
        fare: amount(&request.fare, "fare")?,
        extras: entered_extras(&request.extras)?,
        collected: amount(&request.collected, "collected")?,
        paid_with: paid_in_car(request.paid_with, "paid_with")?,
    })))
}

pub(crate) fn stop_report(request: &proto::ReportStopRequest) -> Result<Command, FieldError> {
    let driver = convert::name(&request.driver, "driver")?;
    let index = usize::try_from(request.index)
        .map_err(|_| FieldError::new("index", "must not be negative"))?;
    Ok(match request.leave_time {
        None => Command::ReachStop { driver, index },
        Some(_) => Command::LeaveStop {
            driver,
            index,
            last_seen: convert::timestamp(request.leave_time, "leave_time")?,
        },
    })
}

pub fn driver_settlement(request: &proto::CompleteTripRequest) -> Result<Settlement, FieldError> {
    Ok(Settlement {
        metered_tax: request.metered_tax_bp.map(tax_rate).transpose()?,
        paid_with: paid_in_car(request.paid_with, "paid_with")?,
        is_unpaid: request.is_unpaid,
        ..settlement(request.metered.clone(), &request.extras)?
    })
}

fn tax_rate(rate_bp: i32) -> Result<BasisPoints, FieldError> {
    u32::try_from(rate_bp)
        .ok()
        .filter(|rate_bp| *rate_bp <= BasisPoints::ONE.0)
        .map(BasisPoints)
        .ok_or_else(|| FieldError::new("metered_tax_bp", "must be 0 to 10000"))
}

/// Parses extras, and leaves out those without an amount above zero.
fn entered_extras(extras: &[proto::Extra]) -> Result<Vec<EnteredExtra>, FieldError> {
    if extras.len() > EXTRAS_MAX {
        let problem = format!("has more than {EXTRAS_MAX} entries");
        return Err(FieldError::new("extras", problem));
    }
    let mut entered = Vec::<EnteredExtra>::new();
    for extra in extras {
        let amount = convert::money(extra.amount.clone(), "extras.amount")?;
        if amount.minor < 0 {
            return Err(FieldError::new("extras.amount", "must not be negative"));
        }
        if entered.iter().any(|other| other.kind == extra.kind) {
            let problem = "is there twice; add up the amounts";
            return Err(FieldError::new("extras.kind", problem));
        }
        let kind = extra.kind.clone();
        entered.push(EnteredExtra { kind, amount });
    }
    entered.retain(|extra| extra.amount.minor > 0);
    Ok(entered)
}

/// Parses a way to pay in the car, or `None` if it is unspecified.
pub fn paid_in_car(method: i32, field: &str) -> Result<Option<PaymentMethod>, FieldError> {
    match proto::PaymentMethod::try_from(method) {
        Ok(proto::PaymentMethod::Unspecified) => Ok(None),
        Ok(proto::PaymentMethod::Cash) => Ok(Some(PaymentMethod::Cash)),
        Ok(proto::PaymentMethod::Terminal) => Ok(Some(PaymentMethod::Terminal)),
        Ok(proto::PaymentMethod::Card | proto::PaymentMethod::Account) | Err(_) => {
            Err(FieldError::new(field, "must be CASH or TERMINAL"))
        }
    }
}
