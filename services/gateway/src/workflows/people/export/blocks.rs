//! The blocks that a rider or driver has asked for. Those of the other side and of operators are
//! left out, because nobody is told that they are blocked.

use std::sync::Arc;

use hexcab_proto::trip::v1::{BlockedBy, ListBlocksRequest};
use serde_json::json;

use super::pages::{Pages, once};
use crate::{
    call,
    callers::auth::User,
    peers::Peers,
    views::{instant, optional_resource_id},
};

pub(super) fn blocks(peers: Arc<Peers>, person: User) -> Pages {
    once(async move {
        let mut request = ListBlocksRequest::default();
        let own = match person {
            User::Rider(rider) => {
                request.riders = vec![rider.name()];
                BlockedBy::Rider
            }
            User::Driver(driver) => {
                request.driver = driver.name();
                BlockedBy::Driver
            }
            User::Operator(_) => return Ok(Vec::new()),
        };
        let listed = call!(peers.blocks, list_blocks(request)).await?;
        Ok(listed
            .blocks
            .iter()
            .filter(|block| block.by() == own)
            .map(|block| {
                json!({"trip": optional_resource_id(&block.trip), "created_at": instant(block.create_time)})
            })
            .collect())
    })
}
