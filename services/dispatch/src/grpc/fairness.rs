//! The part of the gRPC service that answers drivers: which rides others got, and the queues at
//! ranks and airports.

use std::sync::Arc;

use chrono::TimeDelta;
use hexcab_proto::{
    convert::{FieldError, name},
    dispatch::v1 as pb,
};

use super::Dispatch;
use crate::{city_state::CityState, status::Refusal, wire::queue as wire};

/// How far back missed rides are listed, city clock.
const MISSED_WITHIN: TimeDelta = TimeDelta::hours(1);
/// Maximum number of missed rides in a response.
const MISSED_MAX: usize = 100;

impl Dispatch {
    pub(super) fn missed_rides(
        &self,
        request: &pb::ListMissedRidesRequest,
    ) -> Result<pb::ListMissedRidesResponse, Refusal> {
        let driver = name(&request.driver, "driver")?;
        let state = self.owned(&request.city)?;
        let since = self.clock.now() - MISSED_WITHIN;
        let missed = state.missed_rides(driver, since, MISSED_MAX);
        Ok(pb::ListMissedRidesResponse {
            rides: missed.iter().map(wire::missed_ride).collect(),
        })
    }

    pub(super) fn queues(
        &self,
        request: &pb::ListQueuesRequest,
    ) -> Result<pb::ListQueuesResponse, Refusal> {
        let state = self.owned(&request.city)?;
        let rules = state.rules();
        let now = self.clock.now();
        let rules = &rules.city.queues;
        let queues = state.with_queues(rules, |queues| wire::queues(queues.places(), rules, now));
        Ok(pb::ListQueuesResponse {
            queues: queues.unwrap_or_else(|| wire::queues(&[], rules, now)),
        })
    }

    pub(super) fn owned(&self, city: &str) -> Result<&Arc<CityState>, Refusal> {
        if city.is_empty() {
            return Err(FieldError::new("city", "is required").into());
        }
        let state = self
            .cities
            .get(city)
            .ok_or_else(|| Refusal::CityUnknown(city.to_owned()))?;
        if !state.is_owned() {
            return Err(Refusal::CityNotOwned(city.to_owned()));
        }
        Ok(state)
    }
}
