//! Suggests to idle cabs where to wait, with the plan and the registry of the dispatch service.

use std::{
    cmp::Reverse,
    collections::{HashMap, HashSet},
};

use chrono::TimeDelta;
use hexcab_cities::RepositionRules;
use hexcab_market::{
    moves::{self, PlanInput, SuggestionTerms},
    people::SuggestionResponse,
    rides::{Phase, Ride},
    suggestion::Suggestion,
    suggestion_registry::SuggestionRegistry,
    zone_map::ZoneCosts,
};
use hexcab_matching::reposition::Travel;
use hexcab_types::{DriverId, Point};
use rand::RngExt as _;
use uuid::Uuid;

use super::{
    Event, Moves, Sim,
    cabs::Activity,
    drive::Target,
    window::{driver_id, index_of},
};
use crate::scenario::BOARDING_MS;

pub(super) struct Suggestions {
    rules: RepositionRules,
    pub registry: SuggestionRegistry,
    /// The times between zones, with the traffic factor that they include.
    travel: Option<(f64, Travel)>,
}

impl Suggestions {
    pub fn new(rules: RepositionRules) -> Self {
        Self {
            registry: SuggestionRegistry::new(rules.clone()),
            rules,
            travel: None,
        }
    }
}

impl Sim<'_> {
    pub(super) fn suggest_moves(&mut self) {
        let Some(moves) = self.setup.moves else {
            return;
        };
        let next = self.now + moves.every_ms;
        if next < self.scenario.length_ms {
            self.queue.push(Reverse((next, Event::Moves)));
        }
        for suggestion in self.plan_moves(&moves) {
            self.respond(suggestion, &moves);
        }
        // Nobody publishes them.
        self.suggestions.registry.take_events();
    }

    fn plan_moves(&mut self, moves: &Moves<'_>) -> Vec<Suggestion> {
        let now = self.time(self.now);
        let factor = self.scenario.factor(self.now);
        let nodes = self.network.graph.nodes();
        let positions: HashMap<DriverId, Point> = self
            .free_cabs()
            .map(|(cab, from)| (driver_id(cab), nodes[from.starts()[0].node as usize].point))
            .collect();
        let rides = self.running_rides();
        let Suggestions {
            rules,
            registry,
            travel,
        } = &mut self.suggestions;
        registry.update_positions(now, |driver| positions.get(&driver).copied());
        travel.take_if(|(included, _)| included.total_cmp(&factor).is_ne());
        let (_, travel) =
            travel.get_or_insert_with(|| (factor, moves.forecast.travel_with(factor)));
        let input = PlanInput {
            policy: moves.policy,
            zone_map: &moves.forecast.zone_map,
            travel,
            rates: moves.forecast.rates(self.now),
            idle: positions
                .into_iter()
                .map(|(driver, at)| (driver, (at, registry.reposition_status(driver, now))))
                .collect(),
            busy: &HashSet::new(),
            rides: &rides,
            boarding: TimeDelta::milliseconds(BOARDING_MS.into()),
        };
        let plan = moves::plan(&input, now);
        if rules.place_values {
            self.zone_costs = Some(ZoneCosts {
                zone_map: moves.forecast.zone_map.clone(),
                cost_s: plan.place_cost_s,
            });
        }
        let terms = SuggestionTerms::new(moves.policy, rules, registry.assumed_share(), now);
        plan.drafts
            .into_iter()
            .map(|draft| terms.apply(draft, Uuid::from_u128(self.random.random())))
            .collect()
    }

    fn respond(&mut self, suggestion: Suggestion, moves: &Moves<'_>) {
        let Suggestion {
            id,
            driver,
            zone,
            made_at,
            ..
        } = suggestion;
        let stays = self.stays(index_of(driver.uuid()));
        let registry = &mut self.suggestions.registry;
        if !registry.add(suggestion) || stays {
            return;
        }
        let response = SuggestionResponse::draw(self.rules.follow, &mut self.random);
        let is_refused = response.replies
            && registry
                .answer(id, driver, id.uuid().into(), response.follows, made_at)
                .is_err();
        if response.follows && !is_refused {
            let node = moves.forecast.nodes[zone as usize];
            self.redirect(index_of(driver.uuid()), Target::Node(node));
            self.day_result.moves += 1;
        }
    }

    pub(super) fn running_rides(&self) -> Vec<Ride> {
        (0..self.cabs.len())
            .filter_map(|cab| self.ride(cab))
            .collect()
    }

    /// What trip events would tell dispatch about a busy cab.
    fn ride(&self, cab: usize) -> Option<Ride> {
        let state = &self.cabs[cab];
        let (trip, free_at_ms, phase) = match &state.activity {
            Activity::Fetching(trip, drive) => {
                let ride_ms =
                    f64::from(self.trips[*trip].drive_ms) * self.scenario.factor(self.now);
                (*trip, drive.arrive_ms + ride_ms as i64, Phase::Accepted)
            }
            Activity::Riding(trip) if state.next.is_none() => {
                (*trip, state.free_at_ms, Phase::Riding)
            }
            Activity::Riding(_) | Activity::Standing(_) | Activity::Moving(_) | Activity::Off => {
                return None;
            }
        };
        Some(Ride {
            driver: driver_id(cab),
            end: Some(self.trips[trip].dropoff.street_point.at),
            free_at: self.time(free_at_ms),
            phase,
        })
    }
}
