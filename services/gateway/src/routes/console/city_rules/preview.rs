//! Shows what a change of the rules would do, without saving it.

use axum::{Json, extract::State};
use chrono::NaiveDate;
use hexcab_cities::City;
use hexcab_proto::{
    convert,
    trip::v1::{self as pb, ListTripsRequest, Trip},
};
use hexcab_types::{FeatureSet, Journey, Stop};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::changes::{blocking, editor};
use crate::{
    api::{problem::Problem, text::Label},
    console::rule_changes::{
        Change,
        comparison::{self, Length, PriceExample, PriceSums, PricedRide},
        differences::Differences,
        edit::Edit,
    },
    gateway::Gateway,
    rest::{
        Shared,
        input::{Body, Operator},
    },
};

/// How many of the newest completed rides are priced again.
const RECENT_RIDES: i32 = 500;
const DISTANCE_MAX_M: i32 = 1_000_000;
const DURATION_MAX_S: i32 = 86_400;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PreviewRequest {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The version of the file from which the change was made.
    #[schemars(example = &"q3Jx0Yb7kP2mV9dA")]
    version: String,
    /// The first day of new fares or tariffs. Without it, and with today, they count immediately.
    #[serde(default)]
    from: Option<NaiveDate>,
    /// What changes.
    edit: Edit,
    /// The distance of the example rides, metres.
    #[schemars(range(min = 0, max = 1_000_000), example = 10_000)]
    distance_m: i32,
    /// Their duration, seconds.
    #[schemars(range(min = 0, max = 86_400), example = 1_200)]
    duration_s: i32,
}

/// What a change of the rules would do.
#[derive(Serialize, JsonSchema)]
pub struct RulesPreviewView {
    /// What would change.
    differences: Differences,
    /// Rides that the change concerns. There are none if it changes no price.
    example_rides: Vec<PriceExample>,
    /// The newest 500 completed rides, each on its day of the week and at its time, in the week in
    /// which the change begins to count. Rides without a destination are left out. It is null
    /// while trips cannot be read.
    recent_rides: Option<PriceSums>,
    /// The whole changed `city.toml`.
    #[schemars(example = &"id = \"sf\"")]
    text: String,
}

/// `POST /v1/operator/rules/preview`
pub async fn preview_rules(
    State(gateway): Shared,
    Operator(_): Operator,
    Body(request): Body<PreviewRequest>,
) -> Result<Json<RulesPreviewView>, Problem> {
    for (field, value, max) in [
        ("distance_m", request.distance_m, DISTANCE_MAX_M),
        ("duration_s", request.duration_s, DURATION_MAX_S),
    ] {
        if !(0..=max).contains(&value) {
            return Err(Problem::field(field, format!("must be from 0 to {max}")));
        }
    }
    let length = Length {
        distance_m: request.distance_m,
        duration_s: request.duration_s,
    };
    let editor = editor(&gateway, &request.city)?;
    let change = Change {
        version: request.version,
        from: request.from,
        edit: request.edit,
    };
    let rides = recent_rides(&gateway, &editor.in_effect).await;
    let preview = blocking(move || {
        let draft = editor.draft(&change)?;
        let start = change.from.unwrap_or_else(|| editor.today());
        let first = draft.differences.complete_on(start);
        Ok(RulesPreviewView {
            example_rides: comparison::examples(&draft, length, first),
            recent_rides: rides.map(|rides| comparison::sums(&draft, &rides, first)),
            differences: draft.differences,
            text: draft.after.text,
        })
    });
    Ok(Json(preview.await?))
}

/// `None` if trip does not answer. Prices can be changed without it.
async fn recent_rides(gateway: &Gateway, city: &City) -> Option<Vec<PricedRide>> {
    let request = ListTripsRequest {
        city: city.id.to_string(),
        states: vec![pb::State::Completed.into()],
        page_size: RECENT_RIDES,
        ..ListTripsRequest::default()
    };
    let trips = gateway.peers.list_trips(request).await.ok()?.trips;
    let rides = trips.into_iter().filter_map(|trip| ride(trip, city));
    Some(rides.collect())
}

/// `None` for a trip whose distance was not known before the ride.
fn ride(trip: Trip, city: &City) -> Option<PricedRide> {
    if trip.has_no_destination {
        return None;
    }
    let stop = |stop: pb::Stop| {
        Some(Stop {
            point: convert::point(stop.point, "stops").ok()?,
            wait_s: stop.wait_s,
        })
    };
    let stops: Vec<Stop> = trip.stops.into_iter().filter_map(stop).collect();
    let waiting_s: i32 = stops.iter().map(|stop| stop.wait_s).sum();
    let pickup_at = convert::timestamp(trip.pickup_time.or(trip.create_time), "time").ok()?;
    Some(PricedRide {
        product: trip.product.parse().ok()?,
        pickup_at: pickup_at.with_timezone(&city.time_zone).naive_local(),
        pickup: convert::point(trip.pickup, "pickup").ok()?,
        dropoff: convert::point(trip.dropoff, "dropoff").ok()?,
        needs: FeatureSet::parse(trip.needs).ok()?,
        details: Journey {
            has_no_destination: false,
            stops,
            passenger_count: trip.passenger_count.try_into().ok()?,
            luggage_count: trip.luggage_count.try_into().ok()?,
        },
        distance_m: trip.trip_distance_m,
        duration_s: trip.trip_duration_s - waiting_s,
    })
}
