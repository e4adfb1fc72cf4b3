//! Lets a request whose free cars are all far away wait for a ride that ends near it.

use std::collections::HashSet;

use hexcab_market::window::{plan::RequestCandidates, reach};
use hexcab_matching::Nearest;
use hexcab_proto::location::v1::{DriverStatus, FindNearbyRequest};

use super::{Window, search::BATCH_MAX};
use crate::domain::WindowInput;

impl Window<'_> {
    /// If location does not respond, the distant cars get the offers.
    pub(super) async fn wait_for_rides(
        &self,
        input: &WindowInput,
        found: &mut [RequestCandidates],
    ) {
        if !found.iter().any(reach::is_remote) {
            return;
        }
        let rides = self
            .state
            .with_trips(|trips| trips.rides())
            .unwrap_or_default();
        let remote: Vec<_> = found
            .iter()
            .filter(|it| reach::could_wait(it, &rides, self.now))
            .map(|it| &it.request)
            .filter(|request| self.rules.policies.for_request(request).name() != Nearest::NAME)
            .take(BATCH_MAX)
            .collect();
        if remote.is_empty() {
            return;
        }
        // Only location knows the vehicles.
        let queries = remote
            .iter()
            .map(|request| FindNearbyRequest {
                statuses: vec![DriverStatus::OnTrip.into()],
                excluded_drivers: Vec::new(),
                ..self.query(input, request)
            })
            .collect();
        let needs = &self.rules.city.needs;
        let Ok(riding) = self.run.location.find_nearby_batch(queries, needs).await else {
            return;
        };
        let suitable: HashSet<_> = remote
            .iter()
            .zip(riding)
            .flat_map(|(request, cars)| cars.into_iter().map(|car| (request.trip, car.driver)))
            .filter(|(_, driver)| !input.promised.contains_key(driver))
            .collect();
        reach::wait_for_rides(found, &rides, self.now, |request, driver| {
            suitable.contains(&(request.trip, driver))
        });
    }
}
