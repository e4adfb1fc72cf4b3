//! Accepts rides that one fleet offers to others.

use hexcab_chassis::crash;
use hexcab_proto::{
    identity::v1::Fleet,
    trip::v1::{AcceptHandoverRequest, Handover, HandoverState, ListHandoversRequest},
};
use hexcab_types::TripId;
use uuid::Uuid;

use crate::{api::problem::Problem, call, gateway::Gateway, lookups::fleets::all_fleets};

/// The resource name that stands for all fleets in calls to other services.
pub const ALL_FLEETS: &str = "fleets/-";
const OPEN_OFFERS_MAX: i32 = 1_000;

/// Accepts an offer for the first fleet that wants every ride. If that fails, the offer stays open.
pub async fn accept_automatically(
    gateway: &Gateway,
    trip: TripId,
    offered: &Handover,
    fleets: &[Fleet],
) -> Option<Handover> {
    if offered.state() != HandoverState::Open {
        return None;
    }
    let accepts = |fleet: &&Fleet| {
        fleet.accepts_rides
            && offered.commission_bp <= fleet.max_commission_bp
            && fleet.name != offered.from_fleet
            && (offered.to_fleet == ALL_FLEETS || offered.to_fleet == fleet.name)
    };
    let willing: Vec<&Fleet> = fleets.iter().filter(accepts).collect();
    // The ids of trips are random, so every fleet gets the same part of the rides.
    let chosen = trip.uuid().as_u128().checked_rem(willing.len() as u128)?;
    let fleet = willing.get(usize::try_from(chosen).ok()?)?;
    crash::point("gateway.handover.offered");
    let request = AcceptHandoverRequest {
        request_id: Uuid::now_v7().to_string(),
        name: offered.name.clone(),
        fleet: fleet.name.clone(),
        operator: String::new(),
    };
    match send_acceptance(gateway, request).await {
        Ok(accepted) => Some(accepted),
        Err(problem) => {
            tracing::info!(%problem, fleet = fleet.name, "a fleet could not accept a ride automatically");
            None
        }
    }
}

pub async fn send_acceptance(
    gateway: &Gateway,
    request: AcceptHandoverRequest,
) -> Result<Handover, Problem> {
    let handovers = &gateway.peers.handovers;
    call!(handovers, accept_handover(request))
        .await?
        .handover
        .ok_or_else(Problem::internal)
}

/// Accepts the open offers that a fleet takes automatically.
///
/// # Errors
/// The error of a service.
pub async fn accept_open(gateway: &Gateway) -> Result<(), Problem> {
    let request = ListHandoversRequest {
        fleet: ALL_FLEETS.to_owned(),
        states: vec![HandoverState::Open.into()],
        page_size: OPEN_OFFERS_MAX,
        ..ListHandoversRequest::default()
    };
    let open = call!(gateway.peers.handovers, list_handovers(request))
        .await?
        .handovers;
    if open.is_empty() || gateway.peers.identity().is_err() {
        return Ok(());
    }
    let fleets = all_fleets(gateway).await?;
    for offered in &open {
        if let Some(Ok(trip)) = offered.trip.as_ref().map(|it| TripId::from_name(&it.name)) {
            accept_automatically(gateway, trip, offered, &fleets).await;
        }
    }
    Ok(())
}
