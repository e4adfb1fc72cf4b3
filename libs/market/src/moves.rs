//! Plans which idle drivers should wait in another zone, and what each zone is worth. The input is
//! the idle drivers, the busy drivers who become free soon, and the expected requests.
//!
//! Invariants: only free drivers who can be moved get a suggestion. The same input gives the same
//! plan.

use std::collections::{HashMap, HashSet};

use chrono::TimeDelta;
use hexcab_cities::RepositionRules;
use hexcab_matching::reposition::{
    FinishingDriver, IdleDriver, Move, Reposition, RepositionInput, RepositionPlan, Travel,
};
use hexcab_types::{DriverId, Point, Timestamp};
use uuid::Uuid;

use super::{
    options,
    rides::{Phase, Ride},
    suggestion::{Suggestion, ZoneEstimate},
    suggestion_registry::RepositionStatus,
    zone_map::ZoneMap,
};

/// A ride that takes longer than expected is assumed to end after this time, seconds.
const OVERDUE_S: f32 = 30.0;
/// Number of alternative zones that a suggestion records.
const OTHERS: usize = 4;

pub struct PlanInput<'a> {
    pub policy: &'a dyn Reposition,
    pub zone_map: &'a ZoneMap,
    /// Current driving times between the zones.
    pub travel: &'a Travel,
    /// Requests per second that are expected in each zone now.
    pub rates: &'a [f32],
    /// Drivers whose apps report that they are free, with their positions.
    pub idle: HashMap<DriverId, (Point, RepositionStatus)>,
    /// Drivers who have a trip or an offer.
    pub busy: &'a HashSet<DriverId>,
    pub rides: &'a [Ride],
    pub boarding: TimeDelta,
}

/// A suggestion without an id.
#[derive(Debug, Clone, PartialEq)]
pub struct SuggestionDraft {
    pub driver: DriverId,
    pub from: Point,
    /// The index of the destination zone.
    pub zone: u32,
    /// The zone where the driver is or is going.
    pub here: ZoneEstimate,
    pub there: ZoneEstimate,
    pub others: Vec<ZoneEstimate>,
}

/// What all suggestions of a plan have in common.
pub struct SuggestionTerms<'a> {
    policy: &'a dyn Reposition,
    rules: &'a RepositionRules,
    follow_share: f64,
    now: Timestamp,
}

impl<'a> SuggestionTerms<'a> {
    pub fn new(
        policy: &'a dyn Reposition,
        rules: &'a RepositionRules,
        follow_share: f64,
        now: Timestamp,
    ) -> Self {
        Self {
            policy,
            rules,
            follow_share,
            now,
        }
    }

    /// The last 32 bits of `id` must be random. They decide whether later plans assume that the
    /// driver follows.
    pub fn apply(&self, draft: SuggestionDraft, id: Uuid) -> Suggestion {
        Suggestion {
            id: id.into(),
            driver: draft.driver,
            made_at: self.now,
            expires_at: self.now + TimeDelta::seconds(self.rules.answer_s.into()),
            from: draft.from,
            zone: draft.zone,
            horizon_s: options::repositioning(self.rules).horizon_s,
            here: draft.here,
            there: draft.there,
            others: draft.others,
            policy: self.policy.name(),
            policy_version: self.policy.version(),
            assumed: f64::from(id.as_u128() as u32) < self.follow_share * f64::from(u32::MAX),
        }
    }
}

pub struct SuggestionPlan {
    /// The suggestions, ordered by driver.
    pub drafts: Vec<SuggestionDraft>,
    /// The cost per zone: see [`RepositionPlan::place_cost_s`].
    pub place_cost_s: Vec<f32>,
}

/// Creates a plan. This is CPU-bound, so do not call it on an async thread.
pub fn plan(input: &PlanInput<'_>, now: Timestamp) -> SuggestionPlan {
    let (idle, at) = idle(input);
    let coming = coming(input, now);
    let advice = input.policy.plan(&RepositionInput {
        travel: input.travel,
        // The driving times already include the traffic of this hour.
        factor: 1.0,
        rates: input.rates,
        idle: &idle,
        coming: &coming,
    });
    let drafts = advice
        .moves
        .iter()
        .map(|suggested| draft(input, &advice, suggested, &idle[suggested.idle], &at));
    SuggestionPlan {
        drafts: drafts.collect(),
        place_cost_s: advice.place_cost_s,
    }
}

fn idle(input: &PlanInput<'_>) -> (Vec<IdleDriver>, HashMap<DriverId, Point>) {
    let free = input
        .idle
        .iter()
        .filter(|(driver, _)| !input.busy.contains(driver));
    let one = |(driver, (at, reposition_status)): (&DriverId, &(Point, RepositionStatus))| {
        let (bound_for, stays) = match reposition_status {
            RepositionStatus::Open => (None, false),
            RepositionStatus::Bound(zone) => (Some(*zone), false),
            RepositionStatus::AssumedBound(zone) => (Some(*zone), true),
            RepositionStatus::Stays => (None, true),
        };
        IdleDriver {
            driver: *driver,
            zone: input.zone_map.zone_of(*at),
            bound_for,
            stays,
        }
    };
    let mut idle: Vec<IdleDriver> = free.clone().map(one).collect();
    idle.sort_unstable_by_key(|idle| idle.driver);
    let at = free.map(|(driver, (at, _))| (*driver, *at)).collect();
    (idle, at)
}

fn coming(input: &PlanInput<'_>, now: Timestamp) -> Vec<FinishingDriver> {
    let mut rides: Vec<&Ride> = input.rides.iter().collect();
    rides.sort_unstable_by_key(|ride| ride.driver);
    let one = |ride: &&Ride| {
        let boarding = match ride.phase {
            Phase::Offered | Phase::Accepted | Phase::Waiting => input.boarding,
            Phase::Riding => TimeDelta::zero(),
        };
        let in_s = (ride.free_at + boarding - now).as_seconds_f64() as f32;
        Some(FinishingDriver {
            zone: input.zone_map.zone_of(ride.end?),
            in_s: in_s.max(OVERDUE_S),
        })
    };
    rides.iter().filter_map(one).collect()
}

fn draft(
    input: &PlanInput<'_>,
    advice: &RepositionPlan,
    suggested: &Move,
    idle: &IdleDriver,
    at: &HashMap<DriverId, Point>,
) -> SuggestionDraft {
    let place = |zone: u32| {
        let view = advice.zones[zone as usize];
        let drive_s = input.travel.seconds(idle.zone, zone);
        ZoneEstimate {
            cell: input.zone_map.zones()[zone as usize].cell,
            at: input.zone_map.zones()[zone as usize].at,
            expected: view.expected,
            cabs: view.drivers,
            chance: view.chance,
            drive_s,
            worth: view.chance - drive_s * advice.second_costs,
        }
    };
    // The values of the zone without this driver.
    let mut there = place(suggested.zone);
    there.cabs = there.cabs.saturating_sub(1);
    there.worth = suggested.chance;
    there.chance = suggested.chance + there.drive_s * advice.second_costs;
    let mut others: Vec<ZoneEstimate> = (0..input.zone_map.zones().len() as u32)
        .filter(|zone| *zone != suggested.zone)
        .map(place)
        .filter(|place| place.worth.is_finite())
        .collect();
    others.sort_by(|a, b| b.worth.total_cmp(&a.worth));
    others.truncate(OTHERS);
    // Thousands of ended suggestions are kept, and this has had room for every zone.
    others.shrink_to_fit();
    SuggestionDraft {
        driver: idle.driver,
        from: at.get(&idle.driver).copied().unwrap_or(there.at),
        zone: suggested.zone,
        here: place(idle.bound_for.unwrap_or(idle.zone)),
        there,
        others,
    }
}

#[cfg(test)]
mod tests;
