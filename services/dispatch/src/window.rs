//! Runs a matching window: looks up trips with an unknown result, searches drivers, plans, records
//! the decisions, and sends offers and exchanges.
//!
//! Invariants: a decision is stored before its offer is sent. After the window, every request is
//! open, has an offer, or is marked for a look-up.

mod exchange;
mod offer;
mod remote;
mod search;
mod swap_offer;
mod trip_response;

use std::{collections::HashMap, sync::Arc, time::Duration};

use hexcab_bus::Outgoing;
use hexcab_chassis::Clock;
use hexcab_market::window::{
    Request, Rival,
    exchanges::{self, PlannedExchange},
    plan::{self, RequestCandidates, RequestPlan},
};
use hexcab_telemetry::metrics::{Counter, Histogram, KeyValue};
use hexcab_types::{DecisionId, ExchangeId, Timestamp, TripId};
use tokio::{sync::mpsc, task::spawn_blocking, time::Instant};
use uuid::Uuid;

use crate::{
    city_state::{CityRules, CityState},
    domain::{self, Decision, DecisionReasons, queues::Turn},
    events,
    peers::{CallResults, Location, Trips},
    resync,
};

static WINDOWS: Histogram = Histogram::new(
    "hexcab.dispatch.window.duration",
    "s",
    "duration of a window, from its close to its last offer, by city",
);
static REQUESTS: Counter = Counter::new(
    "hexcab.dispatch.requests",
    "{request}",
    "requests in windows, by city; an unmatched request counts in every window",
);

/// How long a window may take before the next one has fewer requests, city time. Longer windows
/// delay the offers of new requests.
const WINDOW_MAX_S: u64 = 2;
/// Maximum number of trips that are looked up before a window. The others follow before the next
/// ones.
const LOOK_UPS_MAX: usize = 200;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WindowResult {
    Done,
    /// Another service answered none of the calls, so the loop should pause.
    ServiceUnavailable,
}

#[derive(Clone)]
pub struct WindowRunner {
    clock: Clock,
    trips: Trips,
    location: Location,
    publish: mpsc::Sender<Outgoing>,
}

struct Window<'a> {
    state: &'a Arc<CityState>,
    rules: Arc<CityRules>,
    run: &'a WindowRunner,
    number: u64,
    requests: usize,
    now: Timestamp,
}

/// The result of the planning step.
struct Plan {
    offers: Vec<RequestPlan>,
    exchanges: Vec<PlannedExchange>,
    reasons: PlanReasons,
}

/// What the decisions of a window record about the plan as a whole.
struct PlanReasons {
    /// Per trip, the drivers who were closer than the chosen one.
    rivals: HashMap<TripId, Vec<Rival>>,
    /// The trips that the first driver of a queue gets.
    turns: HashMap<TripId, Turn>,
}

impl WindowRunner {
    /// Creates a runner. Decisions are sent to `publish`, and are dropped when it is full.
    pub fn new(
        clock: Clock,
        trips: Trips,
        location: Location,
        publish: mpsc::Sender<Outgoing>,
    ) -> Self {
        Self {
            clock,
            trips,
            location,
            publish,
        }
    }

    /// Closes and runs a window of a city.
    ///
    /// # Errors
    /// Fails when the planning panics, which is a bug.
    pub async fn close(&self, state: &Arc<CityState>) -> anyhow::Result<WindowResult> {
        let doubts = state
            .with_trips(|trips| trips.unconfirmed())
            .unwrap_or_default()
            .into_iter()
            .take(LOOK_UPS_MAX)
            .collect();
        let known = resync::look_up(state, &self.trips, doubts).await;
        let rules = state.rules();
        let now = self.clock.now();
        let Some((number, input)) = state.close_window(&rules, now) else {
            return Ok(window_result(&[known]));
        };
        let started = Instant::now();
        let window = Window {
            state,
            rules,
            run: self,
            number,
            requests: input.requests.len(),
            now,
        };
        let mut searched = window.search(&input).await;
        window.wait_for_rides(&input, &mut searched.found).await;
        let (found, turns) = window.assign_queues(searched.found, input).await?;
        let plan = window.plan(found, turns).await?;
        for exchange in &plan.exchanges {
            window.offer_swap(exchange, &plan.reasons);
        }
        let told = known.and(window.offer_all(plan.offers, &plan.reasons).await);
        // A simulation runs the clock of the city faster, which leaves a window less real time.
        let may_take = self.clock.to_real(Duration::from_secs(WINDOW_MAX_S));
        state.record_window(window.requests, started.elapsed(), may_take);
        let city = [KeyValue::new("hexcab.city", state.id.to_string())];
        WINDOWS.record(started.elapsed().as_secs_f64(), &city);
        REQUESTS.add(window.requests as u64, &city);
        tracing::debug!(city = %state.id, window = number, requests = window.requests, took = ?started.elapsed(), "window closed");
        Ok(window_result(&[told, searched.results]))
    }
}

fn window_result(peers: &[CallResults]) -> WindowResult {
    if peers.iter().any(CallResults::is_unavailable) {
        WindowResult::ServiceUnavailable
    } else {
        WindowResult::Done
    }
}

impl Window<'_> {
    /// Gives the requests that begin at a rank or an airport to the first drivers there who arrive
    /// in time.
    async fn assign_queues(
        &self,
        mut found: Vec<RequestCandidates>,
        input: domain::WindowInput,
    ) -> anyhow::Result<(Vec<RequestCandidates>, HashMap<TripId, Turn>)> {
        let state = self.state.clone();
        let rules = self.rules.clone();
        let now = self.now;
        // The driving times are CPU-bound.
        let assigned = spawn_blocking(move || {
            let context = plan::PlanContext::new(&rules.city, now);
            let road = state.road.as_ref();
            let arrives_in_time = |request: &Arc<Request>, near| {
                let policy = rules.policies.for_request(request);
                plan::arrives_in_time(request, near, policy, road, context)
            };
            let queues = &rules.city.queues;
            let turns = state.assign_queues(queues, &mut found, &input, now, &arrives_in_time);
            (found, turns)
        });
        Ok(assigned.await?)
    }

    async fn plan(
        &self,
        mut found: Vec<RequestCandidates>,
        turns: HashMap<TripId, Turn>,
    ) -> anyhow::Result<Plan> {
        if found.iter().all(|found| found.nearby.is_empty()) {
            let offers = found
                .into_iter()
                .filter(|found| found.held.is_none())
                .map(without_candidates)
                .collect();
            return Ok(Plan {
                offers,
                exchanges: Vec::new(),
                reasons: PlanReasons {
                    rivals: HashMap::new(),
                    turns,
                },
            });
        }
        let state = self.state.clone();
        let rules = self.rules.clone();
        let now = self.now;
        // Driving times and the assignment are CPU-bound, and would delay the other cities and the
        // consumer.
        let solved = spawn_blocking(move || {
            let city = &rules.city;
            let context = plan::PlanContext::new(city, now);
            let road = state.road.as_ref();
            let costs = state.zone_costs();
            if rules.exchanges() {
                let until_s = f64::from(city.dispatch.exchange.until_s);
                exchanges::keep_close_drivers(&mut found, road, context.hour, until_s);
            }
            let policy = rules.policies.for_window(&found);
            let etas_s = plan::all_etas_s(&found, road, context.hour);
            let mut input = plan::policy_input(
                &found,
                &etas_s,
                context,
                costs.as_deref(),
                &state.patience(),
            );
            state
                .fairness
                .lock()
                .shares
                .weigh(&mut input, policy.as_ref(), city.fairness);
            let planned = plan::choose(found, &input, policy.as_ref(), context.needs);
            let rivals = plan::rivals(&planned);
            let new_id = || ExchangeId::from(Uuid::now_v7());
            let (offers, exchanges) = exchanges::split(planned, new_id);
            Plan {
                offers,
                exchanges,
                reasons: PlanReasons { rivals, turns },
            }
        });
        Ok(solved.await?)
    }

    /// Creates and stores the decision about a request. A request that gets no driver again at the
    /// same version keeps its decision with updated data. The returned flag tells whether the
    /// decision is new and must be published.
    fn decide(&self, planned: &RequestPlan, reasons: &PlanReasons) -> (Arc<Decision>, bool) {
        let (decision, is_new) = self.decision(planned, None, reasons);
        self.state
            .fairness
            .lock()
            .note_decision(&decision, self.rules.city.fairness);
        let decision = Arc::new(decision);
        self.state.record(decision.clone());
        (decision, is_new)
    }

    fn decision(
        &self,
        planned: &RequestPlan,
        exchange: Option<&PlannedExchange>,
        reasons: &PlanReasons,
    ) -> (Decision, bool) {
        let state = self.state;
        let request = &planned.request;
        let policy = self.rules.policies.for_request(request);
        let left_over = |before: &Arc<Decision>| {
            before.driver.is_none() && before.trip_version == request.version
        };
        // A request can be unmatched in many windows. A new decision for each would push other
        // decisions out of the log.
        let again = state
            .last_decision(request.trip)
            .filter(|before| planned.chosen.is_none() && left_over(before));
        let turn = reasons.turns.get(&request.trip);
        let queues = &self.rules.city.queues;
        let decision = Decision {
            id: again
                .as_ref()
                .map_or_else(|| DecisionId::from(Uuid::now_v7()), |before| before.id),
            trip: request.trip,
            trip_version: request.version,
            at: self.now,
            policy: policy.name(),
            policy_version: policy.version(),
            window: self.number,
            window_requests: self.requests,
            driver: planned.chosen.map(|chosen| chosen.driver),
            considered: planned.considered.clone(),
            reasons: DecisionReasons {
                held: planned.held,
                exchange: exchange.map(|exchange| exchange.id),
                saved_ms: exchange.map_or(0, |exchange| exchange.saved_ms),
                rivals: reasons
                    .rivals
                    .get(&request.trip)
                    .cloned()
                    .unwrap_or_default(),
                excluded: request.excluded.iter().copied().collect(),
                refused: request.refused.iter().copied().collect(),
                queue: turn.and_then(|turn| Some(queues.get(turn.queue)?.id.clone())),
                passed: turn.map_or_else(Vec::new, |turn| turn.passed.clone()),
            },
            needs: request.needs.clone(),
            trial: self.rules.policies.trial(request),
        };
        (decision, again.is_none())
    }

    /// Publishes a decision. It is dropped when the queue is full, because decisions are not
    /// durable.
    fn publish(&self, decision: &Decision, traceparent: Option<String>) {
        let event = events::decision_made(&self.rules.city, decision, traceparent);
        if self.run.publish.try_send(event).is_err() {
            tracing::debug!(decision = %decision.id, "the event queue is full, dropping a decision event");
        }
    }
}

fn without_candidates(found: RequestCandidates) -> RequestPlan {
    RequestPlan {
        request: found.request,
        considered: Vec::new(),
        chosen: None,
        held: None,
        searched_in: found.searched_in,
    }
}
