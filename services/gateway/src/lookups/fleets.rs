//! Lists the partner fleets.

use hexcab_proto::identity::v1::{Fleet as FleetProto, ListFleetsRequest};

use crate::{api::problem::Problem, call, gateway::Gateway};

pub async fn all_fleets(gateway: &Gateway) -> Result<Vec<FleetProto>, Problem> {
    let fleets = &gateway.peers.identity()?.fleets;
    let request = ListFleetsRequest {};
    Ok(call!(fleets, list_fleets(request)).await?.fleets)
}
