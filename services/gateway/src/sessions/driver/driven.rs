//! Asks pricing what a ride without a taximeter and a destination costs. `tracks::ride` measures its
//! distance.

use hexcab_proto::{
    common::v1::Money,
    pricing::v1::GetDrivenPriceRequest,
    trip::v1::{State, TrackEvidence, Trip},
};
use hexcab_types::{Point, RequestId, Timestamp};

use crate::{
    api::problem::Problem, call, callers::request_ids, peers::Peers, sessions::tracks::ride,
    views::instant,
};

/// A price that the passenger was shown holds for this long, in seconds: they pay it at the terminal
/// before the driver completes the ride.
const PAYING_S: i32 = 300;
/// The distance of a price that was shown may differ by this much, in metres.
const PAYING_M: i32 = 200;

/// The price of the way up to now.
#[derive(Debug, Clone, PartialEq)]
pub struct DrivenPrice {
    pub price: Money,
    pub distance_m: i32,
    pub duration_s: i32,
    /// The tax rate of a ride of this distance, in hundredths of a percent.
    pub tax_bp: i32,
}

pub fn is_by_way(trip: &Trip) -> bool {
    trip.meter.as_ref().is_some_and(|meter| meter.is_by_way)
}

/// The amount with which a ride was completed.
pub fn charged(trip: &Trip) -> Option<Money> {
    trip.meter.as_ref()?.shown.clone()
}

/// The amount with which to complete a ride. It is `None` unless the driven way decides the price
/// and the ride has begun. A completed ride keeps its amount.
///
/// # Errors
/// The error of the pricing service.
pub async fn amount(
    peers: &Peers,
    trip: &Trip,
    car: Option<Point>,
    now: Timestamp,
) -> Result<Option<Money>, Problem> {
    if !is_by_way(trip) {
        return Ok(None);
    }
    if trip.state() != State::InProgress {
        return Ok(charged(trip));
    }
    Ok(Some(price(peers, trip, car, now).await?.price))
}

/// The price that the passenger was shown, if the way had it within the last minutes. Otherwise the
/// price of the way.
///
/// # Errors
/// The error of the pricing service.
pub async fn shown_or_driven(
    peers: &Peers,
    trip: &Trip,
    shown: Option<Money>,
    driven: DrivenPrice,
) -> Result<Money, Problem> {
    let Some(shown) = shown else {
        return Ok(driven.price);
    };
    let shorter_m = (driven.distance_m - PAYING_M).max(0);
    let earlier_s = (driven.duration_s - PAYING_S).max(0);
    let longer_m = driven.distance_m.saturating_add(PAYING_M);
    let (lowest, highest) = tokio::try_join!(
        tariff_price(peers, trip, shorter_m, earlier_s),
        tariff_price(peers, trip, longer_m, driven.duration_s),
    )?;
    let holds = shown.currency_code == driven.price.currency_code
        && (lowest.price.amount_minor..=highest.price.amount_minor).contains(&shown.amount_minor);
    Ok(if holds { shown } else { driven.price })
}

/// The id of a request that completes a ride with this amount. The amount grows between a request
/// and its repetition, and the trip service refuses an id that comes again with another content.
pub fn request_id(key: RequestId, amount: &Money) -> RequestId {
    request_ids::part(key, amount.amount_minor)
}

/// The price of a ride in progress. Without `car`, the driver's last known position counts.
///
/// # Errors
/// The error of the pricing service.
pub async fn price(
    peers: &Peers,
    trip: &Trip,
    car: Option<Point>,
    now: Timestamp,
) -> Result<DrivenPrice, Problem> {
    price_for(
        peers,
        trip,
        &ride::measure(peers, trip, car, now).await,
        now,
    )
    .await
}

/// The price of a ride that is measured.
pub(crate) async fn price_for(
    peers: &Peers,
    trip: &Trip,
    measured: &TrackEvidence,
    now: Timestamp,
) -> Result<DrivenPrice, Problem> {
    let started_at = instant(trip.start_time).unwrap_or(now);
    let duration_s = i32::try_from((now - started_at).num_seconds().max(0)).unwrap_or(i32::MAX);
    tariff_price(peers, trip, measured.driven_m, duration_s).await
}

async fn tariff_price(
    peers: &Peers,
    trip: &Trip,
    distance_m: i32,
    duration_s: i32,
) -> Result<DrivenPrice, Problem> {
    let request = GetDrivenPriceRequest {
        quote: trip.quote.clone(),
        distance_m,
        duration_s,
    };
    let response = call!(peers.pricing, get_driven_price(request)).await?;
    Ok(DrivenPrice {
        price: response.price.ok_or_else(Problem::internal)?,
        distance_m,
        duration_s,
        tax_bp: response.tax_bp,
    })
}
