//! Searches drivers near the pickups of a window.
//!
//! The first search for a request is a call of its own in the trace of its ride, so that every
//! trace shows where the drivers came from. Requests from earlier windows are searched in batches
//! of [`BATCH_MAX`]. The span of a batch is in the trace of its first request and links to the
//! others, whose offers link back to it.

use std::{collections::HashMap, sync::Arc};

use futures::{FutureExt as _, StreamExt as _, future, stream};
use hexcab_market::window::{
    Request, exchanges, missed_offers,
    plan::{PickupCandidate, PositionTrust, RequestCandidates},
    reach,
    shortlist::{self, ASSIGNED_EXTRA},
};
use hexcab_proto::location::v1::{DriverStatus, FindNearbyRequest};
use hexcab_types::DriverId;
use tonic::{Code, Status};
use tracing::{Instrument as _, Span};

use super::Window;
use crate::{
    domain::{AssignedTrip, WindowInput, WindowRequest, promised_rides},
    peers::CallResults,
};

/// Maximum number of first searches per window. Further new requests are searched in batches, and
/// their trace has a link instead.
const FIRST_SEARCHES_MAX: usize = 256;
const CALLS_AT_ONCE: usize = 32;
/// Maximum number of queries per batch. With all their exclusions, they stay below gRPC's limit of
/// 4 MiB.
pub(super) const BATCH_MAX: usize = 200;
/// Maximum number of links of a span. OpenTelemetry drops further ones.
const LINKS_MAX: usize = 128;
/// Maximum number of drivers that location excludes from a query. The others are removed from its
/// response.
const EXCLUDED_MAX: usize = 200;
/// Maximum number of drivers in a response of location, and in `dispatch.max_candidates`.
const LIMIT_MAX: usize = 1_000;

/// The result of the search. It does not include requests whose search failed.
pub(super) struct SearchResult {
    pub found: Vec<RequestCandidates>,
    pub results: CallResults,
}

impl Window<'_> {
    /// Searches drivers for all requests of the window concurrently.
    pub(super) async fn search(&self, input: &WindowInput) -> SearchResult {
        let mut first = Vec::new();
        let mut together = Vec::new();
        for waiting in &input.requests {
            let apart = !waiting.searched && first.len() < FIRST_SEARCHES_MAX;
            if apart {
                first.push(waiting)
            } else {
                together.push(waiting)
            }
        }
        let apart: Vec<_> = first
            .into_iter()
            .map(|waiting| self.search_one(input, waiting).boxed())
            .collect();
        let batches = together
            .chunks(BATCH_MAX)
            .map(|chunk| self.search_batch(input, chunk).boxed());
        let exchangeable = input
            .exchangeable
            .chunks(BATCH_MAX)
            .map(|chunk| self.search_assigned(input, chunk).boxed());
        let calls: Vec<_> = batches.chain(apart).chain(exchangeable).collect();
        let mut answers: Vec<_> = stream::iter(calls)
            .buffer_unordered(CALLS_AT_ONCE)
            .collect()
            .await;
        let mut crowded: Vec<_> = answers
            .iter_mut()
            .flatten()
            .flatten()
            .filter(|found| self.is_crowded(input, found))
            .collect();
        for chunk in crowded.chunks_mut(BATCH_MAX) {
            self.add_free_drivers(input, chunk).await;
        }
        self.gather(input, answers.into_iter())
    }

    /// Whether drivers on their way have taken the places of free ones in a full response. In the
    /// centre of a large city, the nearest fifty can all have a trip.
    fn is_crowded(&self, input: &WindowInput, found: &RequestCandidates) -> bool {
        let with_trip = found.nearby.iter().filter(|near| near.has_trip).count();
        found.held.is_none()
            && with_trip > input.exchangeable.len().min(ASSIGNED_EXTRA)
            && found.nearby.len() >= self.limit(input, &found.request)
    }

    /// Searches again for free drivers only. If that fails, the first results remain.
    async fn add_free_drivers(&self, input: &WindowInput, crowded: &mut [&mut RequestCandidates]) {
        let queries = crowded
            .iter()
            .map(|found| FindNearbyRequest {
                statuses: vec![DriverStatus::Available.into()],
                ..self.query(input, &found.request)
            })
            .collect();
        let needs = &self.rules.city.needs;
        let answers = match self.run.location.find_nearby_batch(queries, needs).await {
            Ok(answers) => answers,
            Err(status) => {
                tracing::warn!(city = %self.state.id, code = ?status.code(), error = status.message(), "cannot search for free drivers");
                return;
            }
        };
        for (found, free) in crowded.iter_mut().zip(answers) {
            // A driver can have become free between the two searches.
            found.nearby.retain(|near| {
                near.has_trip
                    && !input.busy.contains(&near.driver)
                    && free.iter().all(|it| it.driver != near.driver)
            });
            found.nearby.truncate(ASSIGNED_EXTRA);
            found.nearby.extend(free);
        }
    }

    fn gather(
        &self,
        input: &WindowInput,
        answers: impl Iterator<Item = Result<Vec<RequestCandidates>, Status>>,
    ) -> SearchResult {
        let most = usize::try_from(self.rules.city.dispatch.max_candidates).unwrap_or(usize::MAX);
        let mut searched = SearchResult {
            found: Vec::new(),
            results: CallResults::default(),
        };
        for answer in answers {
            match answer {
                Ok(found) => {
                    searched.found.extend(found);
                    searched.results.answered += 1;
                }
                // Location is available, so the loop need not pause.
                Err(status) if is_refusal(&status) => searched.results.answered += 1,
                Err(status) => {
                    tracing::warn!(city = %self.state.id, code = ?status.code(), error = status.message(), "cannot search for drivers");
                    searched.results.failure = Some(status);
                }
            }
        }
        for found in &mut searched.found {
            promised_rides::keep_promises(found, &input.promised, self.now);
            let limit = shortlist::limit(found.held, most, !input.exchangeable.is_empty());
            shortlist::keep_nearest(found, &input.busy, limit);
            self.state
                .with_trips(|trips| trips.mark_searched(found.request.trip, found.request.version));
        }
        missed_offers::restrict(&mut searched.found);
        let swaps = self.state.swap_offers.lock();
        exchanges::leave_out(&mut searched.found, |driver| swaps.is_resting(driver));
        searched.found.iter_mut().for_each(reach::drop_distant);
        // The answers arrive in any order, and the plan must not depend on it.
        searched.found.sort_by_key(|found| found.request.trip);
        searched
    }

    async fn search_one(
        &self,
        input: &WindowInput,
        waiting: &WindowRequest,
    ) -> Result<Vec<RequestCandidates>, Status> {
        let request = &waiting.request;
        let span = self.search_span(request);
        let query = self.query(input, request);
        let needs = &self.rules.city.needs;
        let answer = self
            .run
            .location
            .find_nearby(query, needs)
            .instrument(span)
            .await;
        match answer {
            Ok(nearby) => Ok(vec![found(waiting, nearby, None)]),
            Err(status) => {
                if is_refusal(&status) {
                    // The request is searched again later, because the rider is waiting.
                    tracing::error!(trip = %request.trip, error = status.message(), "location refused a search for drivers");
                    self.state.with_trips(|trips| {
                        trips.exclude_request(request.trip, request.version, self.now)
                    });
                }
                Err(status)
            }
        }
    }

    async fn search_batch(
        &self,
        input: &WindowInput,
        chunk: &[&WindowRequest],
    ) -> Result<Vec<RequestCandidates>, Status> {
        let span = self.window_span(chunk);
        let own = hexcab_telemetry::traceparent_of(&span);
        let queries = chunk
            .iter()
            .map(|waiting| self.query(input, &waiting.request))
            .collect();
        let answers = self
            .run
            .location
            .find_nearby_batch(queries, &self.rules.city.needs)
            .instrument(span)
            .await;
        if let Err(status) = &answers
            && is_refusal(status)
        {
            tracing::error!(city = %self.state.id, error = status.message(), "location refused a batch of searches");
        }
        let answers = answers?;
        Ok(chunk
            .iter()
            .zip(answers)
            .map(|(waiting, nearby)| found(waiting, nearby, own.clone()))
            .collect())
    }

    /// Searches drivers who could take over these trips, and adds the trips' own drivers.
    async fn search_assigned(
        &self,
        input: &WindowInput,
        chunk: &[Arc<AssignedTrip>],
    ) -> Result<Vec<RequestCandidates>, Status> {
        let queries = chunk
            .iter()
            .map(|assigned| self.query(input, &assigned.request))
            .collect();
        let needs = &self.rules.city.needs;
        let answers = self.run.location.find_nearby_batch(queries, needs).await?;
        let known: HashMap<DriverId, PickupCandidate> = answers
            .iter()
            .flatten()
            .map(|near| (near.driver, *near))
            .collect();
        let mut found = Vec::with_capacity(chunk.len());
        for (assigned, nearby) in chunk.iter().zip(answers) {
            found.push(self.with_current_driver(assigned, nearby, &known));
        }
        Ok(future::join_all(found).await)
    }

    /// Adds the trip's own driver to the drivers that were found.
    async fn with_current_driver(
        &self,
        assigned: &Arc<AssignedTrip>,
        mut nearby: Vec<PickupCandidate>,
        known: &HashMap<DriverId, PickupCandidate>,
    ) -> RequestCandidates {
        let pickup = assigned.request.pickup;
        if !nearby.iter().any(|near| near.driver == assigned.driver) {
            let own = match known.get(&assigned.driver) {
                // The driver was found near another pickup, so the distance is to that one.
                Some(own) => Some(PickupCandidate {
                    distance_m: own.position.distance_m(pickup),
                    ..*own
                }),
                None => self.position(assigned).await,
            };
            nearby.extend(own);
        }
        // Without a position, the driver keeps the trip.
        nearby
            .retain(|near| near.driver != assigned.driver || near.trust != PositionTrust::Doubtful);
        RequestCandidates {
            request: assigned.request.clone(),
            nearby,
            held: Some(assigned.driver),
            searched_in: None,
        }
    }

    /// The position of a driver who was not among the search results. Without a position, the
    /// driver keeps the trip.
    async fn position(&self, assigned: &AssignedTrip) -> Option<PickupCandidate> {
        let max_age_ms = self.rules.max_position_age_ms();
        let asked = self.run.location.position(
            assigned.driver,
            assigned.request.pickup,
            max_age_ms,
            &self.rules.city.needs,
        );
        asked.await.ok().flatten()
    }

    /// How many drivers a search for this request returns at most.
    fn limit(&self, input: &WindowInput, request: &Request) -> usize {
        let candidates = self.rules.city.dispatch.max_candidates;
        let room = EXCLUDED_MAX.saturating_sub(request.excluded.len());
        // Location excludes a limited number of drivers. Each further one can take a place in the
        // response.
        let beyond = input.recently_busy.len().saturating_sub(room);
        // Drivers on the way to a pickup are among the results, so the limit must be higher.
        let beside = input.exchangeable.len().min(ASSIGNED_EXTRA);
        (usize::try_from(candidates).unwrap_or(LIMIT_MAX) + beyond + beside).clamp(1, LIMIT_MAX)
    }

    pub(super) fn query(&self, input: &WindowInput, request: &Request) -> FindNearbyRequest {
        let rules = &self.rules.city.dispatch;
        let mut statuses = vec![DriverStatus::Available.into()];
        if !input.exchangeable.is_empty() {
            statuses.push(DriverStatus::EnRoute.into());
        }
        let excluded = request
            .excluded
            .iter()
            .chain(input.recently_busy.iter())
            .take(EXCLUDED_MAX);
        FindNearbyRequest {
            city: self.state.id.to_string(),
            point: Some(request.pickup.into()),
            radius_m: i32::try_from(rules.radius_m).unwrap_or(i32::MAX),
            limit: i32::try_from(self.limit(input, request)).unwrap_or(i32::MAX),
            max_age_ms: self.rules.max_position_age_ms(),
            statuses,
            product: request.product.to_string(),
            excluded_drivers: excluded.copied().map(DriverId::name).collect(),
            needs: request.needs.names(),
        }
    }

    /// The span of a search, in the ride's trace; none when the ride has no trace.
    fn search_span(&self, request: &Request) -> Span {
        let Some(context) = &request.context else {
            return Span::none();
        };
        let span = tracing::info_span!(
            parent: None,
            "dispatch.search",
            hexcab.city = %self.state.id,
            hexcab.trip.id = %request.trip,
            hexcab.dispatch.window = self.number,
            hexcab.dispatch.window_requests = self.requests,
        );
        hexcab_telemetry::set_parent(&span, context);
        span
    }

    /// The span of a batch, in the trace of the first ride that has one, with links to the others.
    fn window_span(&self, chunk: &[&WindowRequest]) -> Span {
        let mut contexts = chunk
            .iter()
            .filter_map(|waiting| waiting.request.context.as_deref());
        let Some(first) = contexts.next() else {
            return Span::none();
        };
        let span = tracing::info_span!(
            parent: None,
            "dispatch.window",
            hexcab.city = %self.state.id,
            hexcab.dispatch.window = self.number,
            hexcab.dispatch.window_requests = self.requests,
            hexcab.dispatch.searched_together = chunk.len(),
        );
        hexcab_telemetry::set_parent(&span, first);
        for context in contexts.take(LINKS_MAX) {
            hexcab_telemetry::add_link(&span, context);
        }
        span
    }
}

fn found(
    waiting: &WindowRequest,
    nearby: Vec<PickupCandidate>,
    searched_in: Option<String>,
) -> RequestCandidates {
    RequestCandidates {
        request: waiting.request.clone(),
        nearby,
        held: None,
        searched_in,
    }
}

/// Whether location refused the request, so that a retry would fail again.
fn is_refusal(status: &Status) -> bool {
    match status.code() {
        Code::InvalidArgument
        | Code::NotFound
        | Code::FailedPrecondition
        | Code::OutOfRange
        | Code::AlreadyExists => true,
        Code::Ok
        | Code::Cancelled
        | Code::Unknown
        | Code::DeadlineExceeded
        | Code::PermissionDenied
        | Code::ResourceExhausted
        | Code::Aborted
        | Code::Unimplemented
        | Code::Internal
        | Code::Unavailable
        | Code::DataLoss
        | Code::Unauthenticated => false,
    }
}
