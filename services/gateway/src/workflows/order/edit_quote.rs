//! Prices a booking as it would be after an edit, for its own rider, payer and fleet.

use hexcab_proto::{
    convert::optional_name,
    trip::v1::{Stop, Trip},
};
use hexcab_types::{RequestId, RiderId, Timestamp, id::FleetId};

use super::edit_request::RideChanges;
use crate::{
    api::{problem::Problem, text::Label},
    gateway::Gateway,
    views::{
        PointView, instant,
        quote::{QuoteView, QuotedStop},
    },
    workflows::{
        on_account::AccountOrder,
        quote_request::{PriceBasis, QuoteRequest, create_quote_at},
    },
};

/// # Errors
/// Those of a new quote, or identity's refusal of the payer.
pub async fn quote_edit(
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
    let payer = if is_on_account {
        let order = AccountOrder::edited(peers, trip, billing.flatten()).await?;
        Some(order.payer(peers).await?)
    } else {
        None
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
        pickup_at: changes.pickup_at.unwrap_or(before.pickup_at),
        ..before
    };
    create_quote_at(
        gateway,
        rider,
        request_id,
        ride,
        fleet.as_ref(),
        payer.as_ref(),
        PriceBasis::AsBefore(trip.quote.clone()),
    )
    .await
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
