//! Reads the requests for quotes and routes, and checks the limits that do not depend on a city.

use chrono::SubsecRound as _;
use hexcab_proto::{
    billing,
    convert::{FieldError, money, name, optional_name, parsed, point, timestamp},
    pricing::v1 as pb,
};
use hexcab_road::Origin;
use hexcab_types::{FeatureSet, Journey, Money, PriceTerms, ProductId, STOPS_MAX, Stop};

use crate::domain::quote::{NewDestination, QuoteRequest};

/// The product when the request names none.
const DEFAULT_PRODUCT: &str = "standard";
const WAIT_MAX_S: i32 = 3_600;
const LUGGAGE_MAX: i32 = 20;

pub fn origin(request: &pb::GetRouteRequest) -> Result<Origin, FieldError> {
    let at = point(request.start, "start")?;
    match request.heading_deg {
        Some(361..) => Err(FieldError::new("heading_deg", "must be from 0 to 360")),
        Some(_) if !request.with_turns => {
            Err(FieldError::new("heading_deg", "is allowed only with turns"))
        }
        heading_deg => Ok(Origin::car(at, heading_deg, 0)),
    }
}

pub fn quote_request(request: pb::CreateQuoteRequest) -> Result<QuoteRequest, FieldError> {
    let id = parsed(&request.request_id, "request_id")?;
    let rider = name(&request.rider, "rider")?;
    let city = parsed(&request.city, "city")?;
    let product = product(&request.product)?;
    let pickup = point(request.pickup, "pickup")?;
    let journey = journey(&request)?;
    let price_terms = price_terms(&request, &product)?;
    let agreed_price = agreed_price(&request)?;
    if request.via.is_some() {
        return Err(FieldError::new("via", "is allowed only with `replaces`"));
    }
    Ok(QuoteRequest {
        id,
        rider,
        city,
        product,
        pickup,
        dropoff: if journey.has_no_destination {
            pickup
        } else {
            point(request.dropoff, "dropoff")?
        },
        needs: FeatureSet::parse(request.needs)
            .map_err(|error| FieldError::new("needs", error.to_string()))?,
        pickup_at: match request.pickup_time {
            // Postgres stores microseconds.
            Some(_) => Some(timestamp(request.pickup_time, "pickup_time")?.trunc_subsecs(6)),
            None => None,
        },
        journey,
        replaces: None,
        customer: optional_name(&request.customer, "customer")?,
        price_terms: PriceTerms {
            is_street_hail: request.is_street_hail,
            agreed_price,
            ..price_terms
        },
    })
}

pub fn new_destination(request: &pb::CreateQuoteRequest) -> Result<NewDestination, FieldError> {
    Ok(NewDestination {
        id: parsed(&request.request_id, "request_id")?,
        rider: name(&request.rider, "rider")?,
        city: parsed(&request.city, "city")?,
        replaces: name(&request.replaces, "replaces")?,
        dropoff: point(request.dropoff, "dropoff")?,
        via: request.via.map(|via| point(Some(via), "via")).transpose()?,
    })
}

pub fn agreed_price(request: &pb::CreateQuoteRequest) -> Result<Option<Money>, FieldError> {
    /// It keeps all sums within 64 bits.
    const MAX_MINOR: i64 = 10_000_000_000;
    if request.agreed_price.is_none() {
        return Ok(None);
    }
    if request.has_no_destination {
        return Err(FieldError::new("agreed_price", "needs a destination"));
    }
    let price = money(request.agreed_price.clone(), "agreed_price")?;
    if !(1..=MAX_MINOR).contains(&price.minor) {
        return Err(FieldError::new(
            "agreed_price",
            format!("must be 1 to {MAX_MINOR} minor units"),
        ));
    }
    Ok(Some(price))
}

/// The terms without the rates of other products, which a quote need not store.
fn price_terms(
    request: &pb::CreateQuoteRequest,
    product: &ProductId,
) -> Result<PriceTerms, FieldError> {
    let Some(given) = &request.price_terms else {
        return Ok(PriceTerms::default());
    };
    if request.customer.is_empty() {
        return Err(FieldError::new("price_terms", "need a `customer`"));
    }
    let mut terms = billing::price_terms(given)?;
    terms.rates.retain(|rate| rate.product == *product);
    Ok(terms)
}

fn journey(request: &pb::CreateQuoteRequest) -> Result<Journey, FieldError> {
    if request.has_no_destination && request.dropoff.is_some() {
        let problem = "must be unset in an order without a destination";
        return Err(FieldError::new("dropoff", problem));
    }
    if request.has_no_destination && !request.stops.is_empty() {
        let problem = "need a destination; name the last stop as the dropoff";
        return Err(FieldError::new("stops", problem));
    }
    // A number that does not fit is above the seats of every product, so it is refused later.
    let count = |count: i32| u8::try_from(count).unwrap_or(u8::MAX);
    Ok(Journey {
        has_no_destination: request.has_no_destination,
        stops: stops(request)?,
        passenger_count: count(not_negative(request.passenger_count, "passenger_count")?),
        luggage_count: count(up_to(request.luggage_count, LUGGAGE_MAX, "luggage_count")?),
    })
}

pub fn stops(request: &pb::CreateQuoteRequest) -> Result<Vec<Stop>, FieldError> {
    if request.stops.len() > STOPS_MAX {
        return Err(FieldError::new(
            "stops",
            format!("must be at most {STOPS_MAX}"),
        ));
    }
    request.stops.iter().map(stop).collect()
}

fn stop(stop: &pb::Stop) -> Result<Stop, FieldError> {
    Ok(Stop {
        point: point(stop.point, "stops.point")?,
        wait_s: up_to(stop.wait_s, WAIT_MAX_S, "stops.wait_s")?,
    })
}

pub fn not_negative(number: i32, field: &str) -> Result<i32, FieldError> {
    if number < 0 {
        return Err(FieldError::new(field, "must not be negative"));
    }
    Ok(number)
}

fn up_to(number: i32, most: i32, field: &str) -> Result<i32, FieldError> {
    if !(0..=most).contains(&number) {
        return Err(FieldError::new(field, format!("must be 0 to {most}")));
    }
    Ok(number)
}

fn product(given: &str) -> Result<ProductId, FieldError> {
    let id = if given.is_empty() {
        DEFAULT_PRODUCT
    } else {
        given
    };
    parsed(id, "product")
}
