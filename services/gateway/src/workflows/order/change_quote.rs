//! Asks for the price of a trip after a change, for its own rider, payer and fleet. Pricing derives
//! it from the trip's former quotes.

use hexcab_proto::{
    common::v1::Billing,
    convert::optional_name,
    identity::v1::{Orderer, Payer},
    pricing::v1::{self as pricing, CreateQuoteRequest},
    trip::v1::{Stop, Trip},
};
use hexcab_types::{Point, RequestId, RiderId, Timestamp, id::FleetId};

use super::edit_request::RideChanges;
use crate::{
    api::{problem::Problem, text::Label},
    call,
    gateway::Gateway,
    peers::Peers,
    sessions::tracks::redirect::RideSoFar,
    views::{
        PointView, instant,
        quote::{QuoteView, QuotedStop},
    },
    workflows::{
        on_account::{AccountOrder, find_payer},
        quote_request::{self, PriceBasis, QuoteRequest, create_quote},
    },
};

/// A ride whose new destination is this close to the car makes no further stop.
const ENDS_HERE_M: f64 = 200.0;

/// # Errors
/// Those of a new quote, or identity's refusal of the payer.
pub async fn quote_change(
    gateway: &Gateway,
    trip: &Trip,
    request_id: RequestId,
    mut changes: RideChanges,
) -> Result<QuoteView, Problem> {
    let peers = &gateway.peers;
    let billing = changes.billing.take();
    let is_on_account = billing
        .as_ref()
        .map_or(trip.billing.is_some(), Option::is_some);
    let payer = match (billing.flatten(), &trip.billing) {
        _ if !is_on_account => None,
        (None, Some(billing)) => Some(present_payer(peers, billing).await?),
        (named, _) => Some(
            AccountOrder::edited(peers, trip, named)
                .await?
                .payer(peers)
                .await?,
        ),
    };
    let keeps_time = changes
        .pickup_at
        .is_none_or(|at| at == instant(trip.pickup_time));
    let basis = PriceBasis::Former {
        quote: trip.quote.clone(),
        keeps_time,
        agreed_price: changes.agreed_price.map(|price| price.map(Into::into)),
    };
    let rider = RiderId::from_name(&trip.rider).map_err(|_| Problem::internal())?;
    let fleet: Option<FleetId> =
        optional_name(&trip.fleet, "fleet").map_err(|_| Problem::internal())?;
    let before = ordered_ride(trip, gateway.clock.now()).ok_or_else(Problem::internal)?;
    let ride = QuoteRequest {
        product: changes.product.or(before.product),
        pickup: changes.pickup.unwrap_or(before.pickup),
        dropoff: changes.dropoff.unwrap_or(before.dropoff),
        stops: changes.stops.unwrap_or(before.stops),
        passengers: changes.passengers.or(before.passengers),
        luggage: changes.luggage.or(before.luggage),
        needs: changes.needs.unwrap_or(before.needs),
        pickup_at: changes
            .pickup_at
            .filter(|_| !keeps_time)
            .unwrap_or(before.pickup_at),
        ..before
    };
    create_quote(
        gateway,
        rider,
        request_id,
        ride,
        fleet.as_ref(),
        payer.as_ref(),
        basis,
    )
    .await
}

/// A trip keeps its customer's prices even if its voucher has ended since.
async fn present_payer(peers: &Peers, billing: &Billing) -> Result<Payer, Problem> {
    let office = Orderer {
        customer: billing.customer.clone(),
        is_operator: true,
        ..Orderer::default()
    };
    find_payer(peers, office).await
}

/// Prices a trip that has a driver with another destination. `stops` replace those that the car has
/// not reached.
///
/// # Errors
/// 400 FIELD_INVALID, or the error of the pricing service.
pub async fn quote_destination(
    gateway: &Gateway,
    trip: &Trip,
    request_id: RequestId,
    dropoff: Point,
    stops: Option<&[QuotedStop]>,
) -> Result<QuoteView, Problem> {
    let ride = RideSoFar::read(&gateway.peers, trip, gateway.clock.now()).await;
    let ends_here = ride
        .as_ref()
        .is_some_and(|ride| ride.car.distance_m(dropoff) <= ENDS_HERE_M);
    let mut request = CreateQuoteRequest {
        request_id: request_id.to_string(),
        rider: trip.rider.clone(),
        city: trip.city.clone(),
        pickup: trip.pickup,
        dropoff: Some(dropoff.into()),
        replaces: trip.quote.clone(),
        via: ride.map(|ride| ride.car.into()),
        ..CreateQuoteRequest::default()
    };
    if let Some(ahead) = stops.or(ends_here.then_some(&[])) {
        let reached = trip
            .stops
            .iter()
            .take_while(|stop| stop.arrive_time.is_some());
        request.stops = reached
            .map(|stop| pricing::Stop {
                point: stop.point,
                wait_s: stop.wait_s,
            })
            .collect();
        request.passed_stop_count = request.stops.len().try_into().ok();
        request.stops.extend(quote_request::stops(ahead)?);
    }
    let response = call!(gateway.peers.pricing, create_quote(request)).await?;
    Ok(response.quote.ok_or_else(Problem::internal)?.into())
}

fn ordered_ride(trip: &Trip, now: Timestamp) -> Option<QuoteRequest> {
    Some(QuoteRequest {
        city: label(&trip.city)?,
        product: label(&trip.product),
        pickup: trip.pickup?.into(),
        dropoff: trip
            .dropoff
            .filter(|_| !trip.has_no_destination)
            .map(Into::into),
        stops: trip.stops.iter().map(stop).collect::<Option<_>>()?,
        passengers: trip.passenger_count.try_into().ok(),
        luggage: trip.luggage_count.try_into().ok(),
        // Needs with a colon are derived from the fleet and the product.
        needs: trip
            .needs
            .iter()
            .filter(|need| !need.contains(':'))
            .filter_map(|need| label(need))
            .collect(),
        // Pricing refuses a time that has passed.
        pickup_at: instant(trip.pickup_time).filter(|at| *at > now),
        billing: None,
    })
}

fn label(text: &str) -> Option<Label> {
    text.to_owned().try_into().ok()
}

fn stop(stop: &Stop) -> Option<QuotedStop> {
    let PointView { lat, lon } = stop.point?.into();
    Some(QuotedStop {
        lat,
        lon,
        wait_s: stop.wait_s,
    })
}
