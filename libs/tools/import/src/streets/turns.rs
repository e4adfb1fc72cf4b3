//! Converts the turn restrictions of an extract to sequences of junctions that a car must not pass.
//!
//! The rules follow "Relation:restriction" on wiki.openstreetmap.org. A restriction that holds only
//! at some hours (`restriction:conditional`) is obeyed at all hours. That is impossible where
//! weekends prescribe another turn than workdays, and the rule of workdays then applies.

use std::collections::BTreeSet;

use super::{Network, StreetStatistics};
use crate::{
    car::{VEHICLE_KINDS, recurring_values},
    extract::{Member, MemberKind, Tags},
};

/// How many edges the ways in the middle of a restriction can have.
const VIA_EDGES_MAX: usize = 32;

/// The ids of the ways on which an edge begins and ends.
#[derive(Debug, Clone, Copy)]
pub(super) struct EdgeWays {
    pub first: i64,
    pub last: i64,
}

#[derive(Debug)]
pub(super) struct Restriction {
    /// Whether it is the only turn that is allowed, and not one that is forbidden.
    is_only: bool,
    is_for_weekends: bool,
    from: Vec<i64>,
    pub via_node: Option<i64>,
    pub via_ways: Vec<i64>,
    to: Vec<i64>,
}

impl Restriction {
    /// Returns `None` for other relations, and if taxis are exempt.
    pub fn new(members: &[Member<'_>], tags: Tags<'_>) -> Option<Self> {
        let kind = tags.get("type")?.strip_prefix("restriction")?;
        let mut exempt = tags.get("except").unwrap_or_default().split(';');
        if kind
            .strip_prefix(':')
            .is_some_and(|vehicle| !VEHICLE_KINDS.contains(&vehicle))
            || exempt.any(|vehicle| VEHICLE_KINDS.contains(&vehicle.trim()))
        {
            return None;
        }
        let keys = VEHICLE_KINDS.map(|vehicle| format!("restriction:{vehicle}"));
        let rule = keys
            .iter()
            .map(String::as_str)
            .chain(["restriction"])
            .find_map(|key| {
                tags.get(key).or_else(|| {
                    recurring_values(tags.get(&format!("{key}:conditional"))?)
                        .into_iter()
                        .find(|rule| *rule != "none")
                })
            })?;
        let ids = |role: &str, kind| {
            members
                .iter()
                .filter(|member| member.role == role && member.kind == kind)
                .map(|member| member.id)
                .collect::<Vec<_>>()
        };
        let is_only = rule.starts_with("only_");
        // `no_right_turn_on_red` forbids no turn.
        let is_no = rule.starts_with("no_") && !rule.ends_with("_on_red");
        (is_only || is_no).then(|| Self {
            is_only,
            is_for_weekends: tags.get("restriction").is_none()
                && tags
                    .get("restriction:conditional")
                    .is_some_and(names_only_weekends),
            from: ids("from", MemberKind::Way),
            via_node: ids("via", MemberKind::Node).first().copied(),
            via_ways: ids("via", MemberKind::Way),
            to: ids("to", MemberKind::Way),
        })
    }
}

fn names_only_weekends(rule: &str) -> bool {
    let names = |days: &[&str]| days.iter().any(|day| rule.contains(day));
    names(&["Sa", "Su"]) && !names(&["Mo", "Tu", "We", "Th", "Fr"])
}

/// Whether a rule for other days leaves no turn if this one is obeyed, too.
fn is_overruled(weekend: &Restriction, all: &[Restriction]) -> bool {
    weekend.is_for_weekends
        && all.iter().any(|other| {
            let contradicts = if weekend.to == other.to {
                weekend.is_only != other.is_only
            } else {
                weekend.is_only && other.is_only
            };
            contradicts
                && !other.is_for_weekends
                && other.from == weekend.from
                && other.via_node == weekend.via_node
        })
}

/// The edges of the network must be sorted by their start, and `ways` has an entry for each.
pub(super) fn forbidden(
    restrictions: &[Restriction],
    network: &Network,
    ways: &[EdgeWays],
    found: &mut StreetStatistics,
) -> Vec<Vec<u32>> {
    let mut by_last_way: Vec<(i64, usize)> = ways.iter().map(|it| it.last).zip(0..).collect();
    by_last_way.sort_unstable();
    let graph = Graph { network, ways };
    let mut turns = BTreeSet::new();
    for restriction in restrictions
        .iter()
        .filter(|it| !is_overruled(it, restrictions))
    {
        let mut is_used = false;
        for from in &restriction.from {
            let first = by_last_way.partition_point(|(way, _)| way < from);
            for &(_, edge) in by_last_way[first..].iter().take_while(|it| it.0 == *from) {
                let paths = graph.forbidden_after(edge, restriction);
                is_used |= !paths.is_empty();
                turns.extend(paths.iter().map(|path| graph.junctions(path)));
            }
        }
        found.turn_restrictions += u64::from(is_used);
    }
    turns.into_iter().collect()
}

struct Graph<'a> {
    network: &'a Network,
    ways: &'a [EdgeWays],
}

impl Graph<'_> {
    /// The edges that can follow one.
    fn after(&self, edge: usize) -> impl Iterator<Item = usize> {
        let edges = &self.network.edges;
        let junction = edges[edge].to;
        edges.partition_point(|it| it.from < junction)
            ..edges.partition_point(|it| it.from <= junction)
    }

    fn junctions(&self, path: &[usize]) -> Vec<u32> {
        let edges = &self.network.edges;
        let ends = path.iter().map(|edge| edges[*edge].to);
        [edges[path[0]].from].into_iter().chain(ends).collect()
    }

    fn forbidden_after(&self, edge: usize, restriction: &Restriction) -> Vec<Vec<usize>> {
        let Some(mut path) = self.through_via(edge, restriction) else {
            return Vec::new();
        };
        let edges = &self.network.edges;
        let last = path[path.len() - 1];
        // From a way to itself is a U-turn, also if the way goes on behind the junction.
        let is_target = |next: &usize| {
            let way = self.ways[*next].first;
            let goes_on = way == self.ways[last].last && edges[*next].to != edges[last].from;
            restriction.to.contains(&way) && (restriction.is_only || !goes_on)
        };
        let targets: Vec<usize> = self.after(last).filter(is_target).collect();
        let with = |path: &[usize], next: usize| [path, &[next]].concat();
        // If the only allowed way is not in the graph, the others must stay open.
        if !restriction.is_only || targets.is_empty() {
            return targets.into_iter().map(|next| with(&path, next)).collect();
        }
        let mut allowed = targets;
        let mut others = Vec::new();
        while let Some(&last) = path.last() {
            let leaving = self.after(last).filter(|next| !allowed.contains(next));
            others.extend(leaving.map(|next| with(&path, next)));
            allowed = path.pop().into_iter().collect();
        }
        others
    }

    /// The path from an edge to the junction where the last turn of a restriction is.
    fn through_via(&self, edge: usize, restriction: &Restriction) -> Option<Vec<usize>> {
        let edges = &self.network.edges;
        if let Some(node) = restriction.via_node {
            let (_, id) = self.network.junctions[edges[edge].to as usize];
            return (id == node).then(|| vec![edge]);
        }
        let mut path = vec![edge];
        while path.len() <= VIA_EDGES_MAX {
            let last = path[path.len() - 1];
            let is_via = |next: &usize| {
                restriction.via_ways.contains(&self.ways[*next].first)
                    && edges[*next].to != edges[last].from
            };
            let Some(next) = self.after(last).find(is_via) else {
                break;
            };
            path.push(next);
        }
        (path.len() > 1).then_some(path)
    }
}
