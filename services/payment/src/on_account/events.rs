//! Converts the event of a trip on account to an [`AccountRide`].

use hexcab_proto::{
    common::v1::LatLng,
    convert::{self, FieldError},
    trip::v1::{PaymentMethod, Place, Trip, TripEvent},
};
use hexcab_types::{BasisPoints, Money, id::CustomerId};

use super::domain::account_ride::{AccountRide, RideField, place_text};
use crate::wire::fields::or_zero;

pub fn customer(trip: &Trip) -> Result<Option<CustomerId>, FieldError> {
    let billing = trip.billing.as_ref();
    billing
        .map(|billing| convert::name(&billing.customer, "after.billing.customer"))
        .transpose()
}

/// Returns `None` if the trip is not on account.
pub fn read(event: &TripEvent) -> Result<Option<Box<AccountRide>>, FieldError> {
    let is_on_account = |trip: &&Trip| trip.payment_method() == PaymentMethod::Account;
    let Some(trip) = event.after.as_ref().filter(is_on_account) else {
        return Ok(None);
    };
    let billing = convert::required(trip.billing.clone(), "after.billing")?;
    let fields = billing.fields.into_iter().map(|field| RideField {
        label: field.label,
        value: field.value,
    });
    let stops = trip
        .stops
        .iter()
        .map(|stop| place(stop.place.as_ref(), stop.point, "after.stops.point"));
    let dropoff = if trip.has_no_destination {
        String::new()
    } else {
        place(trip.dropoff_place.as_ref(), trip.dropoff, "after.dropoff")?
    };
    let pickup_time = trip.start_time.or(trip.pickup_time).or(trip.create_time);
    let tax_bp =
        u32::try_from(trip.tax_bp).map_err(|_| FieldError::new("after.tax_bp", "is below zero"))?;
    Ok(Some(Box::new(AccountRide {
        trip: convert::name(&trip.name, "after.name")?,
        version: event.version,
        quote: convert::name(&trip.quote, "after.quote")?,
        customer: convert::name(&billing.customer, "after.billing.customer")?,
        voucher: convert::optional_name(&billing.voucher, "after.billing.voucher")?,
        rider: convert::name(&trip.rider, "after.rider")?,
        city: convert::parsed(&trip.city, "after.city")?,
        product: convert::parsed(&trip.product, "after.product")?,
        estimate: estimate(trip)?,
        cost_centre: billing.cost_centre,
        fields: fields.collect(),
        passenger_name: trip.passenger.clone().unwrap_or_default().name,
        pickup: place(trip.pickup_place.as_ref(), trip.pickup, "after.pickup")?,
        stops: stops.collect::<Result<_, _>>()?,
        dropoff,
        pickup_at: convert::timestamp(pickup_time, "after.create_time")?,
        distance_m: trip.trip_distance_m,
        tax_rate: BasisPoints(tax_bp),
    })))
}

fn estimate(trip: &Trip) -> Result<Money, FieldError> {
    const FIELD: &str = "after.waiting_fee";
    let fare = convert::money(trip.fare.clone(), "after.fare")?;
    fare.plus(or_zero(trip.waiting_fee.clone(), fare, FIELD)?)
        .map_err(|_| FieldError::new(FIELD, "has another currency or is out of range"))
}

fn place(chosen: Option<&Place>, point: Option<LatLng>, field: &str) -> Result<String, FieldError> {
    let point = convert::point(point, field)?;
    let (name, address) = chosen.map_or(("", ""), |place| (&place.name, &place.address));
    Ok(place_text(name, address, point))
}
