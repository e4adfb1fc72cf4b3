//! What the checks of a trip before its pickup have in common.

use hexcab_cities::{City, punctuality::AnnouncedPickup};
use hexcab_proto::{
    convert::{name, timestamp},
    location::v1::{FindNearbyRequest, NearbyDriver},
    trip::v1::Trip,
};
use hexcab_types::{Timestamp, TripId};
use uuid::Uuid;

use super::watcher::RideWatcher;
use crate::{
    domain::{
        alert::{AlertKind, NewAlert},
        message::NewMessage,
    },
    events::{TripNews, tells_passenger},
    store::record::EventNews,
};

const CARS_MAX: i32 = 5;
/// Location excludes no more drivers from a search.
const EXCLUDED_MAX: usize = 200;

/// `None` for a trip without a driver.
pub(super) fn announced(trip: &Trip) -> Option<AnnouncedPickup> {
    Some(AnnouncedPickup {
        accepted_at: timestamp(trip.accept_time, "").ok()?,
        exchange_limit: timestamp(trip.exchange_limit_time, "").ok()?,
        booked_for: timestamp(trip.pickup_time, "").ok(),
    })
}

/// The nearest free cars that could get the trip. `None` if the search fails.
pub(crate) async fn free_cars(
    watcher: &RideWatcher,
    city: &City,
    trip: &Trip,
    radius_m: i32,
) -> Option<Vec<NearbyDriver>> {
    let request = FindNearbyRequest {
        city: trip.city.clone(),
        point: trip.pickup,
        radius_m,
        limit: CARS_MAX,
        max_age_ms: (city.dispatch.max_position_age_s * 1_000)
            .try_into()
            .unwrap_or_default(),
        product: trip.product.clone(),
        needs: trip.needs.clone(),
        excluded_drivers: trip
            .excluded_drivers
            .iter()
            .take(EXCLUDED_MAX)
            .cloned()
            .collect(),
        ..FindNearbyRequest::default()
    };
    let found = watcher.peers.location.clone().find_nearby(request).await;
    found
        .inspect_err(|error| tracing::warn!(trip.id = trip.name, %error, "cannot search for free cars; retrying"))
        .ok()
        .map(|found| found.into_inner().drivers)
}

/// An event id that all replicas derive alike, so that the inbox lets one message through.
pub(super) fn occasion_id(trip: TripId, number: i32) -> Uuid {
    let bits = trip.uuid().as_u128() ^ u128::from(number.cast_unsigned());
    // The inbox would take a UUID of version 7 for an event from the time of the booking.
    uuid::Builder::from_custom_bytes(bits.to_be_bytes()).into_uuid()
}

pub(super) fn news<'a>(
    event_id: Uuid,
    kind: &'a str,
    trip: &'a Trip,
    message: NewMessage,
    now: Timestamp,
) -> Option<EventNews<'a>> {
    Some(EventNews {
        event_id,
        kind,
        subject: &trip.name,
        news: TripNews {
            trip: name(&trip.name, "").ok()?,
            at: now,
            messages: vec![message],
            ends_offer: false,
            webhook_event: None,
            body: serde_json::Value::Null,
            city: trip.city.clone(),
            about: trip.driver.clone(),
            tells_passenger: tells_passenger(trip),
            pickup_eta_s: 0,
        },
    })
}

pub(super) fn pickup_alert(kind: AlertKind, trip: &Trip, now: Timestamp) -> NewAlert {
    NewAlert {
        trip: name(&trip.name, "").ok(),
        driver: name(&trip.driver, "").ok(),
        rider: name(&trip.rider, "").ok(),
        ..NewAlert::new(Uuid::now_v7().into(), kind, trip.city.clone(), now)
    }
}
