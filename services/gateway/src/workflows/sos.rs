//! Raises the SOS of a rider or driver.

use std::time::Duration;

use hexcab_proto::{
    notification::v1::RaiseSosRequest,
    trip::v1::{ListTripsRequest, Trip as TripProto},
};
use hexcab_types::{RequestId, TripId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::text::Label,
    callers::auth::User,
    gateway::Gateway,
    peers::DRIVER_STATES,
    sessions::{driver::message::round_to_u32, trip_state::sort_own_last},
    views::PointView,
};

/// Time limit for finding out which trip an SOS is about. Without an answer, the SOS is raised all
/// the same.
const TRIP_WITHIN: Duration = Duration::from_secs(1);

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SosBody {
    /// The id of the city, if the app knows it.
    #[serde(default)]
    #[schemars(example = &"sf")]
    pub city: Option<Label>,
    /// The current trip, if the app knows it.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    pub trip: Option<TripId>,
    /// Where the person is, if the app knows it.
    #[serde(default)]
    pub position: Option<PointView>,
    /// The accuracy that the phone reports, metres.
    #[serde(default)]
    #[schemars(example = 12.5)]
    pub accuracy_m: Option<f64>,
}

/// An SOS that operators see.
#[derive(Serialize, JsonSchema)]
pub struct SosView {
    /// The id of the alert.
    #[schemars(with = "Uuid")]
    id: String,
    /// Whether it is stored. If not, retry after some seconds.
    pub stored: bool,
}

/// Raises an SOS. An unknown or invalid position is no reason to refuse a call for help.
pub async fn call_operators(
    gateway: &Gateway,
    user: User,
    request_id: RequestId,
    body: SosBody,
) -> SosView {
    let trip = tokio::time::timeout(TRIP_WITHIN, trip_of(gateway, user, body.trip))
        .await
        .ok()
        .flatten()
        .unwrap_or_default();
    let position = body.position.and_then(|at| at.point("position").ok());
    let city = match trip.city.as_str() {
        "" => body.city.map(String::from).unwrap_or_default(),
        city => city.to_owned(),
    };
    let request = RaiseSosRequest {
        request_id: request_id.to_string(),
        user: user.to_string(),
        city,
        trip: trip.name,
        driver: trip.driver,
        rider: trip.rider,
        position: position.map(Into::into),
        accuracy_m: round_to_u32(body.accuracy_m),
    };
    let (id, stored) = gateway
        .alerts
        .raise_sos(&gateway.peers, request, gateway.clock.now())
        .await;
    SosView { id, stored }
}

/// The user's trip with this id, or else the one in which they most likely are.
async fn trip_of(gateway: &Gateway, user: User, id: Option<TripId>) -> Option<TripProto> {
    let name = user.to_string();
    if let Some(id) = id
        && let Ok(trip) = gateway.peers.get_trip(id).await
        && (trip.rider == name || trip.driver == name)
    {
        return Some(trip);
    }
    let mut trips = match user {
        User::Rider(rider) => gateway.peers.running_trips(rider).await.ok()?,
        User::Driver(_) => {
            let request = ListTripsRequest {
                driver: name,
                states: DRIVER_STATES.map(i32::from).into(),
                page_size: 1,
                ..ListTripsRequest::default()
            };
            gateway.peers.list_trips(request).await.ok()?.trips
        }
        User::Operator(_) => return None,
    };
    sort_own_last(&mut trips);
    trips.pop()
}
