//! The names of riders in lists of trips for operators. One call to identity has the names of a
//! whole page.

use std::{collections::BTreeSet, time::Duration};

use futures::{StreamExt as _, stream};
use hexcab_proto::identity::v1::GetRidersRequest;
use hexcab_types::{RiderId, id::FleetId};
use tokio::time::{sleep, timeout};

use crate::{
    callers::{auth::Login, fleet_access},
    peers::Peers,
    views::{resource_id, trip::OperatorTripView},
};

/// How long a list waits for the names. It is useful without them, too.
const WITHIN: Duration = Duration::from_secs(1);
/// About how many riders of a partner fleet trip is asked at the same time.
const CHECKS_AT_ONCE: usize = 8;

/// Adds the names of the riders to these trips, as far as identity knows them and answers. There
/// must be at most 1000 trips. API keys get none: as for `GET /v1/operator/riders/{id}`, only
/// operators who signed in may see who somebody is.
pub async fn add_rider_names(peers: &Peers, caller: &Login, trips: &mut [OperatorTripView]) {
    if caller.scopes.is_some() {
        return;
    }
    let Ok(identity) = peers.identity() else {
        return;
    };
    let mut riders: BTreeSet<RiderId> = trips
        .iter()
        .filter_map(|trip| trip.rider.parse().ok())
        .collect();
    if let Some(fleet) = &caller.fleet {
        riders = riders_of_fleet(peers, fleet, riders, trips).await;
    }
    let names: Vec<String> = riders.into_iter().map(RiderId::name).collect();
    if names.is_empty() {
        return;
    }
    let request = GetRidersRequest { names };
    let riders = &identity.riders;
    let call = riders.call_once(|mut r| async move { r.get_riders(request).await });
    let found = match timeout(peers.patience(WITHIN), call).await {
        Ok(Ok(found)) => found.riders,
        Ok(Err(problem)) => {
            tracing::warn!(%problem, "identity cannot tell the names of riders; the list has none");
            return;
        }
        Err(_) => {
            tracing::warn!("identity did not tell the names of riders in time; the list has none");
            return;
        }
    };
    for rider in found.iter().filter(|rider| !rider.full_name.is_empty()) {
        let id = resource_id(&rider.name);
        for trip in trips.iter_mut().filter(|trip| trip.rider == id) {
            trip.rider_name = Some(rider.full_name.clone());
        }
    }
}

/// Leaves out the riders for whom the fleet has only booked, and those about whom trip does not
/// answer in time.
async fn riders_of_fleet(
    peers: &Peers,
    fleet: &FleetId,
    riders: BTreeSet<RiderId>,
    trips: &[OperatorTripView],
) -> BTreeSet<RiderId> {
    let mut known: BTreeSet<RiderId> = trips
        .iter()
        .filter(|trip| trip.booked_by.is_none() || trip.trip.state == "COMPLETED")
        .filter_map(|trip| trip.rider.parse().ok())
        .collect();
    let checked = stream::iter(&riders - &known)
        .map(|rider| async move {
            (
                rider,
                fleet_access::is_rider_of_fleet(peers, fleet, rider).await,
            )
        })
        .buffer_unordered(CHECKS_AT_ONCE)
        .take_until(sleep(peers.patience(WITHIN)))
        .collect::<Vec<_>>();
    for (rider, is_known) in checked.await {
        known.extend(is_known.unwrap_or(false).then_some(rider));
    }
    known
}
