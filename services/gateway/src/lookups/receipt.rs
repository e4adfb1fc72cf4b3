//! Reads the receipt of a trip, and the addresses that it shows.

use hexcab_places::Places;
use hexcab_proto::{
    common::v1::LatLng,
    convert,
    payment::v1::{GetReceiptRequest, Receipt},
    trip::v1::TrackEvidence,
};
use hexcab_types::{Point, RiderId, TripId};

use super::{places::with_places, ways::line_for_page};
use crate::{api::problem::Problem, call, gateway::Gateway, pages::receipt_page::Addresses};

/// Replaces payment's errors about a trip of somebody else with TRIP_NOT_FOUND, so that they reveal
/// nothing.
pub async fn of_own_trip<T>(
    gateway: &Gateway,
    rider: RiderId,
    trip: TripId,
    response: Result<T, Problem>,
) -> Result<T, Problem> {
    if let Err(problem) = &response
        && problem.status.is_client_error()
        && gateway.peers.get_trip(trip).await?.rider != rider.name()
    {
        return Err(Problem::no_such_trip());
    }
    response
}

pub async fn receipt(gateway: &Gateway, request: GetReceiptRequest) -> Result<Receipt, Problem> {
    let response = call!(gateway.peers.receipts, get_receipt(request)).await?;
    response.receipt.ok_or_else(Problem::internal)
}

pub fn newest_receipt(trip: TripId) -> GetReceiptRequest {
    GetReceiptRequest {
        trip: trip.name(),
        ..GetReceiptRequest::default()
    }
}

/// The addresses of the ride. A city without places has none.
pub async fn addresses(gateway: &Gateway, receipt: &Receipt) -> Addresses {
    let (addresses, evidence) = tokio::join!(
        route_addresses(gateway, receipt),
        evidence(gateway, receipt)
    );
    Addresses {
        evidence,
        ..addresses
    }
}

/// A trip that has ended never changes, so the receipt needs no copy. It is useful without it, too.
async fn evidence(gateway: &Gateway, receipt: &Receipt) -> Option<TrackEvidence> {
    let is_credit_note = !receipt.receipt_number.is_empty();
    let id = TripId::from_name(&receipt.trip)
        .ok()
        .filter(|_| !is_credit_note)?;
    gateway.peers.get_trip(id).await.ok()?.evidence
}

async fn route_addresses(gateway: &Gateway, receipt: &Receipt) -> Addresses {
    let Some(route) = &receipt.route else {
        return Addresses::default();
    };
    let point = |at: Option<LatLng>| convert::point(at, "route").ok();
    let ends = [point(route.pickup), point(route.dropoff)];
    let stops: Vec<_> = route.stops.iter().map(|stop| point(stop.point)).collect();
    let find = move |places: &Places| {
        let nearest = |at: Option<Point>| Some(places.nearest(at?)?.name);
        let [pickup, dropoff] = ends.map(nearest);
        Addresses {
            pickup,
            stops: stops.iter().copied().map(nearest).collect(),
            dropoff,
            ..Addresses::default()
        }
    };
    let found = with_places(gateway, &receipt.city, find).await;
    let mut addresses = found.unwrap_or_default();
    // With stops, the fastest way between the ends is not the way of the ride.
    if route.line.len() < 2 && route.stops.is_empty() {
        addresses.fastest_way =
            line_for_page(gateway, &receipt.city, route.pickup, route.dropoff).await;
    }
    addresses
}
