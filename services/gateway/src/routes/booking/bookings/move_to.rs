//! Moves booked trips to another time, with the price of that time. The price can be asked for
//! before, and the move then names it.
//!
//! One command of the trip service moves them all, and asks their drivers again. A
//! repeated request moves nothing twice.

use std::collections::HashMap;

use axum::{Json, extract::State};
use chrono::{NaiveDate, NaiveTime, TimeDelta};
use hexcab_cities::City;
use hexcab_proto::trip::v1::Trip as TripProto;
use hexcab_types::{RequestId, RiderId, Timestamp, TripId};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::change::{ChangedBookings, change_all, for_each_trip, movable};
use crate::{
    api::{problem::Problem, text::Label},
    callers::request_ids,
    gateway::Gateway,
    lookups::city::shown_city,
    rest::{
        Shared,
        input::{Body, IdempotencyKey, OfFleet, Operator, RequiredKey, Rider},
    },
    views::{
        MoneyView, instant,
        quote::QuoteView,
        resource_id,
        trip::{OperatorTripView, TripView},
    },
    workflows::{
        order::{
            change::{Change, ChangedBy, check_move, preview},
            change_quote::quote_change,
            edit_request::RideChanges,
        },
        series::plan::local_time,
    },
};

/// A time of day that has passed means the next date only if that puts the ride off by at most this
/// much. Otherwise it is more likely a typing mistake.
const PAST_MIDNIGHT_MAX: TimeDelta = TimeDelta::hours(6);

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MoveBody {
    /// The ids of the trips, at most 200.
    #[schemars(with = "Vec<Uuid>")]
    trips: Vec<TripId>,
    /// The new pickup time, by the clocks of the city.
    #[schemars(example = &"08:15")]
    time: Label,
    /// The new date. Without it, each trip stays on its date, unless it is put off by at most 6
    /// hours to a time after the coming midnight.
    #[serde(default)]
    #[schemars(example = &"2030-01-08")]
    date: Option<NaiveDate>,
    /// The `quote_token` of each trip from `…/move/prices`, in the order of `trips`. Without them,
    /// each trip gets the price of the moment.
    #[serde(default)]
    quote_tokens: Vec<String>,
}

/// The price of a trip at another time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MovePrice {
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    trip: String,
    /// The new pickup time.
    pickup_at: Timestamp,
    /// The price at the present time.
    fare_before: Option<MoneyView>,
    /// The price at the new time.
    fare: Option<MoneyView>,
    /// The token with which the trip can be moved for this price, for two minutes.
    #[schemars(example = &"eyJ0eXAiOiJxdW90ZStqd3QiLCJhbGciOiJFZERTQSJ9.…")]
    quote_token: String,
}

/// `POST /v1/bookings/move/prices`
pub async fn price_own(
    State(gateway): Shared,
    Rider(rider): Rider,
    key: IdempotencyKey,
    Body(body): Body<MoveBody>,
) -> Result<Json<ChangedBookings<MovePrice>>, Problem> {
    Ok(Json(
        price_all(&gateway, key.or_generate(), Some(rider), body).await?,
    ))
}

/// `POST /v1/operator/bookings/move/prices`
pub async fn price(
    State(gateway): Shared,
    Operator(_): Operator,
    key: IdempotencyKey,
    Body(body): Body<MoveBody>,
) -> Result<Json<ChangedBookings<MovePrice>>, Problem> {
    Ok(Json(
        price_all(&gateway, key.or_generate(), None, body).await?,
    ))
}

async fn price_all(
    gateway: &Gateway,
    key: RequestId,
    owner: Option<RiderId>,
    body: MoveBody,
) -> Result<ChangedBookings<MovePrice>, Problem> {
    let time = body.time()?;
    for_each_trip(body.trips, |id| async move {
        let trip = movable(gateway, id, owner).await?;
        let pickup_at = new_time(gateway, &trip, body.date, time)?;
        let quote = quote(gateway, &trip, request_ids::part(key, id), pickup_at).await?;
        if let Some(rider) = owner {
            let change = time_change(gateway, quote.token.clone()).await?;
            preview(gateway, &trip, rider, &change).await?;
        }
        Ok(MovePrice {
            trip: resource_id(&trip.name),
            pickup_at,
            fare_before: trip.fare.map(Into::into),
            fare: quote.price,
            quote_token: quote.token,
        })
    })
    .await
}

/// `POST /v1/bookings/move`
pub async fn move_own(
    State(gateway): Shared,
    Rider(rider): Rider,
    key: RequiredKey,
    Body(body): Body<MoveBody>,
) -> Result<Json<ChangedBookings<TripView>>, Problem> {
    let moved = move_all(
        &gateway,
        key.id()?,
        Some(rider),
        ChangedBy::Rider(rider),
        body,
    )
    .await?;
    Ok(Json(moved.with(TripView::for_rider)))
}

/// `POST /v1/operator/bookings/move`
pub async fn move_to(
    State(gateway): Shared,
    Operator(operator): Operator,
    OfFleet(fleet): OfFleet,
    key: RequiredKey,
    Body(body): Body<MoveBody>,
) -> Result<Json<ChangedBookings<OperatorTripView>>, Problem> {
    let by = ChangedBy::operator(operator, fleet.as_ref());
    let moved = move_all(&gateway, key.id()?, None, by, body).await?;
    Ok(Json(moved.with(|trip| OperatorTripView::from(trip))))
}

async fn move_all(
    gateway: &Gateway,
    key: RequestId,
    owner: Option<RiderId>,
    by: ChangedBy,
    body: MoveBody,
) -> Result<ChangedBookings<TripProto>, Problem> {
    let time = body.time()?;
    if !body.quote_tokens.is_empty() && body.quote_tokens.len() != body.trips.len() {
        let problem = "must have one entry for each trip, in the same order, or none";
        return Err(Problem::field("quote_tokens", problem));
    }
    let tokens: HashMap<TripId, String> =
        body.trips.iter().copied().zip(body.quote_tokens).collect();
    let tokens = &tokens;
    let changed = change_all(gateway, body.trips, |id| async move {
        let trip = movable(gateway, id, owner).await?;
        let key = request_ids::part(key, id);
        let quote_token = match tokens.get(&id) {
            Some(known) => known.clone(),
            None => {
                let pickup_at = new_time(gateway, &trip, body.date, time)?;
                quote(gateway, &trip, request_ids::part(key, "quote"), pickup_at)
                    .await?
                    .token
            }
        };
        let quote = gateway.quote_verifier.verify(&quote_token).await?;
        check_move(gateway, trip, by, key, quote).await
    });
    changed.await
}

async fn time_change(gateway: &Gateway, quote_token: String) -> Result<Change, Problem> {
    let quote = gateway.quote_verifier.verify(&quote_token).await?;
    Ok(Change::Time(quote))
}

impl MoveBody {
    fn time(&self) -> Result<NaiveTime, Problem> {
        if self.date.is_some() && self.trips.len() > 1 {
            return Err(Problem::field("date", "is possible for one trip only"));
        }
        NaiveTime::parse_from_str(self.time.as_str(), "%H:%M")
            .map_err(|_| Problem::field("time", "is not a time of day, such as 08:15"))
    }
}

/// The new pickup time, on this date or else on the date of the trip.
fn new_time(
    gateway: &Gateway,
    trip: &TripProto,
    date: Option<NaiveDate>,
    time: NaiveTime,
) -> Result<Timestamp, Problem> {
    let city = shown_city(gateway, &trip.city)?.rules();
    let now = gateway.clock.now();
    let pickup_at = instant(trip.pickup_time).unwrap_or(now);
    let at = match date {
        Some(date) => local_time(&city, date, time),
        None => on_same_day(&city, pickup_at, time, now),
    };
    at.ok_or_else(|| Problem::field("date", "is not a date that the calendar reaches"))
}

/// This time on the date of a pickup. A ride that is put off from 23:30 to 00:45 is on the next
/// date.
fn on_same_day(
    city: &City,
    pickup_at: Timestamp,
    time: NaiveTime,
    now: Timestamp,
) -> Option<Timestamp> {
    let date = pickup_at.with_timezone(&city.time_zone).date_naive();
    let same = local_time(city, date, time)?;
    let next = local_time(city, date.succ_opt()?, time)?;
    let is_past_midnight = same < now && next - pickup_at <= PAST_MIDNIGHT_MAX;
    Some(if is_past_midnight { next } else { same })
}

/// The price of the same ride at another time.
async fn quote(
    gateway: &Gateway,
    trip: &TripProto,
    request_id: RequestId,
    pickup_at: Timestamp,
) -> Result<QuoteView, Problem> {
    let changes = RideChanges {
        pickup_at: Some(Some(pickup_at)),
        ..RideChanges::default()
    };
    quote_change(gateway, trip, request_id, changes).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ride_that_is_put_off_past_midnight_is_on_the_next_date() {
        let city = City::load("sf").unwrap();
        let at = |text: &str| {
            format!("2030-01-{text}:00-08:00")
                .parse::<Timestamp>()
                .unwrap()
        };
        for (pickup, time, expected) in [
            ("07T23:30", "23:50:00", "07T23:50"),
            ("07T23:30", "00:45:00", "08T00:45"),
            ("07T23:30", "22:00:00", "07T22:00"),
            ("09T23:30", "00:45:00", "09T00:45"),
        ] {
            let moved = on_same_day(&city, at(pickup), time.parse().unwrap(), at("07T23:20"));
            assert_eq!(moved, Some(at(expected)), "{pickup} to {time}");
        }
    }
}
