//! Reads the requests for quotes and trips.

use hexcab_proto::{
    common::v1::Money,
    convert,
    gateway::v1 as proto,
    trip::v1::{Passenger, Place},
};
use hexcab_types::{Timestamp, id::Named};

use super::{choice, each, optional_text, point, required_text, text};
use crate::{
    api::{
        billing::{BillingBody, BillingFieldBody},
        order::{PassengerBody, PlaceBody},
        problem::Problem,
        text::non_empty,
    },
    routes::{
        booking::phone_bookings::{PhoneOrder, PhoneQuote},
        ride::rider::TripRequest,
    },
    views::money::AmountParam,
    views::quote::QuotedStop,
    workflows::quote_request::QuoteRequest,
};

pub(crate) fn quote(sent: proto::CreateQuoteRequest) -> Result<QuoteRequest, Problem> {
    Ok(QuoteRequest {
        city: required_text(sent.city, "city")?,
        product: optional_text(sent.product, "product")?,
        pickup: point(sent.pickup, "pickup")?,
        dropoff: sent
            .dropoff
            .map(|at| point(Some(at), "dropoff"))
            .transpose()?,
        stops: each(sent.stops, "stops", stop)?,
        passengers: count(sent.passenger_count, "passenger_count")?,
        luggage: count(sent.luggage_count, "luggage_count")?,
        needs: each(sent.needs, "needs", text)?,
        pickup_at: pickup_time(sent.pickup_time)?,
        billing: sent.billing.map(billing).transpose()?,
    })
}

pub(crate) fn caller_quote(sent: proto::CreateCallerQuoteRequest) -> Result<PhoneQuote, Problem> {
    Ok(PhoneQuote {
        agreed_price: sent
            .agreed_price
            .map(|price| amount(price, "agreed_price"))
            .transpose()?,
        phone: required_text(sent.phone, "phone")?,
        city: required_text(sent.city, "city")?,
        product: optional_text(sent.product, "product")?,
        pickup: point(sent.pickup, "pickup")?,
        dropoff: sent
            .dropoff
            .map(|at| point(Some(at), "dropoff"))
            .transpose()?,
        stops: each(sent.stops, "stops", stop)?,
        passengers: count(sent.passenger_count, "passenger_count")?,
        luggage: count(sent.luggage_count, "luggage_count")?,
        needs: each(sent.needs, "needs", text)?,
        pickup_at: pickup_time(sent.pickup_time)?,
        billing: sent.billing.map(billing).transpose()?,
    })
}

pub(crate) fn amount(sent: Money, field: &str) -> Result<AmountParam, Problem> {
    Ok(AmountParam {
        amount_minor: sent.amount_minor,
        currency: required_text(sent.currency_code, &format!("{field}.currency_code"))?,
    })
}

pub(crate) fn trip(sent: proto::CreateTripRequest) -> Result<TripRequest, Problem> {
    Ok(TripRequest {
        quote_token: sent.quote_token,
        pickup_at: pickup_time(sent.pickup_time)?,
        payment_method: choice(sent.payment_method, "payment_method")?,
        billing: sent.billing.map(billing).transpose()?,
        card: optional_name(&sent.card, "card")?,
        note: sent.note.into(),
        passenger: sent.passenger.map(passenger).transpose()?,
        pickup_place: place(sent.pickup_place.unwrap_or_default(), "pickup_place")?,
        dropoff_place: place(sent.dropoff_place.unwrap_or_default(), "dropoff_place")?,
        stop_places: each(sent.stop_places, "stop_places", place)?,
        waits_for_call: sent.waits_for_call,
    })
}

pub(crate) fn caller_trip(sent: proto::CreateCallerTripRequest) -> Result<PhoneOrder, Problem> {
    Ok(PhoneOrder {
        phone: required_text(sent.phone, "phone")?,
        name: sent.caller_name.into(),
        replaces: optional_name(&sent.replaces, "replaces")?,
        quote_token: sent.quote_token,
        pickup_at: pickup_time(sent.pickup_time)?,
        payment_method: choice(sent.payment_method, "payment_method")?,
        billing: sent.billing.map(billing).transpose()?,
        card: optional_name(&sent.card, "card")?,
        note: non_empty(sent.note).map(Into::into),
        passenger: sent.passenger.map(passenger_or_caller).transpose()?,
        pickup_place: named_place(sent.pickup_place, "pickup_place")?,
        dropoff_place: named_place(sent.dropoff_place, "dropoff_place")?,
        stop_places: each(sent.stop_places, "stop_places", place)?,
        waits_for_call: sent.waits_for_call.then_some(true),
    })
}

pub(super) fn stop(sent: proto::QuotedStop, field: &str) -> Result<QuotedStop, Problem> {
    let at = point(sent.point, &format!("{field}.point"))?;
    Ok(QuotedStop {
        lat: at.lat,
        lon: at.lon,
        wait_s: sent.wait_s,
    })
}

pub(super) fn place(sent: Place, field: &str) -> Result<Option<PlaceBody>, Problem> {
    let line = |sent, name: &str| optional_text(sent, &format!("{field}.{name}"));
    let place = PlaceBody {
        name: line(sent.name, "name")?,
        address: line(sent.address, "address")?,
        entrance: line(sent.entrance, "entrance")?,
        note: line(sent.note, "note")?,
    };
    Ok((place != PlaceBody::default()).then_some(place))
}

/// A place of a change: an unset one stays, and an empty one is removed.
pub(super) fn named_place(sent: Option<Place>, field: &str) -> Result<Option<PlaceBody>, Problem> {
    sent.map(|sent| Ok(place(sent, field)?.unwrap_or_default()))
        .transpose()
}

/// An empty passenger means that the caller rides.
pub(super) fn passenger_or_caller(sent: Passenger) -> Result<Option<PassengerBody>, Problem> {
    (sent != Passenger::default())
        .then(|| passenger(sent))
        .transpose()
}

fn passenger(sent: Passenger) -> Result<PassengerBody, Problem> {
    Ok(PassengerBody {
        name: text(sent.name, "passenger.name")?,
        phone: optional_text(sent.phone, "passenger.phone")?,
    })
}

pub(super) fn billing(sent: proto::Payer) -> Result<BillingBody, Problem> {
    Ok(BillingBody {
        customer: optional_name(&sent.customer, "billing.customer")?,
        voucher: optional_text(sent.voucher, "billing.voucher")?,
        cost_centre: optional_text(sent.cost_centre, "billing.cost_centre")?,
        fields: each(sent.fields, "billing.fields", |sent, field| {
            Ok(BillingFieldBody {
                label: text(sent.label, &format!("{field}.label"))?,
                value: text(sent.value, &format!("{field}.value"))?,
            })
        })?,
    })
}

pub(super) fn count(sent: u32, field: &str) -> Result<Option<u8>, Problem> {
    let count = u8::try_from(sent).map_err(|_| Problem::field(field, "is too large"))?;
    Ok((count > 0).then_some(count))
}

pub(super) fn pickup_time(
    sent: Option<prost_types::Timestamp>,
) -> Result<Option<Timestamp>, Problem> {
    Ok(sent
        .map(|at| convert::timestamp(Some(at), "pickup_time"))
        .transpose()?)
}

pub(super) fn optional_name<T: Named>(sent: &str, field: &str) -> Result<Option<T>, Problem> {
    Ok((!sent.is_empty())
        .then(|| convert::name(sent, field))
        .transpose()?)
}
