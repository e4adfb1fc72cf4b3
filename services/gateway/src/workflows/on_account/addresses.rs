//! Gives the places of a ride on account their nearest addresses. An order can have only points,
//! and payment, which writes the invoice, has no map.

use hexcab_places::Places;
use hexcab_proto::{
    common::v1::LatLng,
    convert,
    trip::v1::{CreateTripRequest, Place, Trip, TripEdit},
};
use hexcab_types::QuoteClaims;

use crate::{gateway::Gateway, lookups::places::with_places, views::place::place_label};

/// The chosen place, with the nearest address if it has neither a name nor an address.
pub(crate) async fn named(
    gateway: &Gateway,
    city: &str,
    at: impl Into<LatLng>,
    chosen: Option<Place>,
) -> Option<Place> {
    if place_label(chosen.as_ref()).is_none()
        && let Ok(at) = convert::point(Some(at.into()), "")
        && let Ok(Some(address)) = with_places(gateway, city, move |places: &Places| {
            Some(places.nearest(at)?.name)
        })
        .await
    {
        return Some(Place {
            address,
            ..chosen.unwrap_or_default()
        });
    }
    chosen
}

pub(crate) async fn add_to_order(
    gateway: &Gateway,
    order: &mut CreateTripRequest,
    quote: &QuoteClaims,
) {
    let city = quote.city.as_str();
    order.pickup_place = named(gateway, city, quote.pickup, order.pickup_place.take()).await;
    if !quote.journey.has_no_destination {
        order.dropoff_place = named(gateway, city, quote.dropoff, order.dropoff_place.take()).await;
    }
    if order.stop_places.is_empty() {
        order.stop_places = vec![Place::default(); quote.journey.stops.len()];
    }
    for (place, stop) in order.stop_places.iter_mut().zip(&quote.journey.stops) {
        *place = named(gateway, city, stop.point, Some(place.clone()))
            .await
            .unwrap_or_default();
    }
}

/// Places that stay are repeated, so that a retry after the edit is the same request.
pub(crate) async fn add_to_edit(
    gateway: &Gateway,
    edit: &mut TripEdit,
    trip: &Trip,
    quote: Option<&QuoteClaims>,
) {
    let mut ends = vec![(
        &mut edit.pickup_place,
        &trip.pickup_place,
        trip.pickup,
        quote.map(|it| it.pickup),
    )];
    if !quote.map_or(trip.has_no_destination, |it| it.journey.has_no_destination) {
        ends.push((
            &mut edit.dropoff_place,
            &trip.dropoff_place,
            trip.dropoff,
            quote.map(|it| it.dropoff),
        ));
    }
    for (place, former_place, former_point, quoted) in ends {
        let point = quoted.map(LatLng::from).or(former_point);
        let kept = former_place.clone().filter(|_| point == former_point);
        *place = named(
            gateway,
            &trip.city,
            point.unwrap_or_default(),
            place.take().or(kept),
        )
        .await;
    }
}

pub(crate) async fn add_to_trip(gateway: &Gateway, trip: &mut Trip) {
    let mut places = vec![
        (trip.pickup, &mut trip.pickup_place),
        (trip.dropoff, &mut trip.dropoff_place),
    ];
    for stop in &mut trip.stops {
        places.push((stop.point, &mut stop.place));
    }
    for (point, place) in places {
        *place = named(gateway, &trip.city, point.unwrap_or_default(), place.take()).await;
    }
}
