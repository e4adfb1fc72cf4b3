//! Names what a driver does at one junction outside of roundabouts. The first rule that applies
//! decides.

use super::{
    Modifier, TurnKind,
    junction::{Junction, Road},
    names::is_renamed,
    obvious::{BEND_MAX_DEG, is_obvious},
};

/// A road within this angle lies ahead.
pub(super) const AHEAD_MAX_DEG: f64 = 60.0;
/// A road beyond this angle leads back.
const BACK_MIN_DEG: f64 = 120.0;
/// "Straight" does not tell two roads apart that are closer than this.
const AMBIGUOUS_SPREAD_DEG: f64 = 30.0;
/// The two directions of a street can meet at a very sharp angle.
const HAIRPIN_MIN_DEG: f64 = 165.0;
/// A slip road that curves more than this is a turn.
const CURVE_MIN_DEG: f64 = 25.0;
/// The curve must go on at the junction. Otherwise it is the previous turn, which was announced.
const CURVE_END_MIN_DEG: f64 = 3.0;

type Manoeuvre = (TurnKind, Modifier);

/// `None` if the driver needs no instruction.
pub(super) fn at(junction: &Junction<'_>) -> Option<Manoeuvre> {
    let special = ferry(junction)
        .or_else(|| reversal(junction))
        .or_else(|| off_ramp(junction))
        .or_else(|| merge(junction))
        .or_else(|| on_ramp(junction));
    special.or_else(|| {
        if is_obvious(junction) {
            name_change(junction)
        } else {
            fork(junction).or_else(|| turn(junction))
        }
    })
}

fn ferry(Junction { from, onto, .. }: &Junction<'_>) -> Option<Manoeuvre> {
    (from.class.is_ferry != onto.class.is_ferry)
        .then(|| (TurnKind::Notification, Modifier::from_angle(onto.angle_deg)))
}

fn reversal(junction: &Junction<'_>) -> Option<Manoeuvre> {
    let Junction { from, onto, .. } = junction;
    let is_hairpin = from.is_same_street(onto)
        && onto.deviation_deg() > HAIRPIN_MIN_DEG
        && !junction.others.is_empty();
    (junction.is_reversal || is_hairpin).then_some((TurnKind::Continue, Modifier::UTurn))
}

fn off_ramp(junction: &Junction<'_>) -> Option<Manoeuvre> {
    let Junction { from, onto, .. } = junction;
    if !from.class.is_highway() || !onto.class.is_ramp() {
        return None;
    }
    let highways = junction.alternatives().filter(|it| it.class.is_highway());
    let side = side_among(onto, highways)?;
    if onto.deviation_deg() > BEND_MAX_DEG {
        return Some((TurnKind::OffRamp, Modifier::from_angle(onto.angle_deg)));
    }
    Some((TurnKind::OffRamp, side))
}

/// The side is the one to which the car changes lanes.
fn merge(junction: &Junction<'_>) -> Option<Manoeuvre> {
    let Junction { from, onto, .. } = junction;
    if from.class.is_highway()
        || !onto.class.is_highway()
        || from.name == onto.name
        || onto.deviation_deg() >= AHEAD_MAX_DEG
        || junction
            .alternatives()
            .any(|road| road.deviation_deg() < BACK_MIN_DEG)
    {
        return None;
    }
    let upstream = junction.others.iter().find(|it| it.class.is_highway())?;
    Some((TurnKind::Merge, Modifier::slight(upstream.angle_deg)))
}

fn on_ramp(junction: &Junction<'_>) -> Option<Manoeuvre> {
    let Junction { from, onto, .. } = junction;
    let is_entry = onto.class.is_ramp() && !from.class.is_ramp() && !from.class.is_highway();
    (is_entry && !junction.others.is_empty()).then(|| (TurnKind::OnRamp, clear_direction(junction)))
}

/// The driver has no real choice. Joining a street that passes through still feels like a turn.
fn name_change(junction: &Junction<'_>) -> Option<Manoeuvre> {
    let Junction { from, onto, .. } = junction;
    if onto.name.is_empty() || from.is_same_street(onto) {
        return None;
    }
    if from.name.is_empty()
        && !junction.others.is_empty()
        && junction.curve_deg.abs() > CURVE_MIN_DEG
        && onto.angle_deg * junction.curve_deg.signum() > CURVE_END_MIN_DEG
    {
        return Some((TurnKind::Turn, Modifier::from_angle(junction.curve_deg)));
    }
    let direction = Modifier::from_angle(onto.angle_deg);
    let passes_through = junction
        .others
        .iter()
        .any(|road| (road.name == onto.name || road.name.is_empty()) && road.is_opposite(onto));
    if passes_through {
        return Some((TurnKind::Turn, direction));
    }
    is_renamed(from.name, onto.name).then_some((TurnKind::NewName, direction))
}

/// Roads of the same class part ahead.
fn fork(junction: &Junction<'_>) -> Option<Manoeuvre> {
    let onto = &junction.onto;
    let prongs = junction.alternatives().filter(|road| {
        road.deviation_deg() <= AHEAD_MAX_DEG && road.spread_deg(onto) < AHEAD_MAX_DEG
    });
    let is_fork = onto.deviation_deg() <= AHEAD_MAX_DEG
        && prongs
            .clone()
            .chain([onto])
            .any(|road| road.deviation_deg() <= BEND_MAX_DEG)
        && prongs
            .clone()
            .all(|road| road.class == onto.class || road.class.is_link && onto.class.is_link);
    Some((
        TurnKind::Fork,
        side_among(onto, prongs).filter(|_| is_fork)?,
    ))
}

fn turn(junction: &Junction<'_>) -> Option<Manoeuvre> {
    let Junction { from, onto, .. } = junction;
    let direction = Modifier::from_angle(onto.angle_deg);
    if from.is_same_street(onto) {
        return (direction != Modifier::Straight).then_some((TurnKind::Continue, direction));
    }
    if is_t_junction(junction) {
        return Some((TurnKind::EndOfRoad, direction));
    }
    Some((TurnKind::Turn, clear_direction(junction)))
}

fn is_t_junction(Junction { onto, others, .. }: &Junction<'_>) -> bool {
    let is_across = |road: &Road<'_>| (road.deviation_deg() - 90.0).abs() < BEND_MAX_DEG;
    matches!(&others[..], [other]
        if is_across(onto) && is_across(other) && onto.angle_deg * other.angle_deg < 0.0)
}

/// The direction of the route, or its side if another road is straight ahead, too.
fn clear_direction(junction: &Junction<'_>) -> Modifier {
    let onto = &junction.onto;
    let direction = Modifier::from_angle(onto.angle_deg);
    let beside = junction
        .alternatives()
        .filter(|road| road.spread_deg(onto) < AMBIGUOUS_SPREAD_DEG);
    side_among(onto, beside)
        .filter(|_| direction == Modifier::Straight)
        .unwrap_or(direction)
}

/// Whether a road is to the left of the others, to their right, or between them. `None` without
/// others.
fn side_among<'a>(road: &Road<'_>, others: impl Iterator<Item = &'a Road<'a>>) -> Option<Modifier> {
    others
        .map(|other| Modifier::slight(road.angle_deg - other.angle_deg))
        .reduce(|one, other| {
            if one == other {
                one
            } else {
                Modifier::Straight
            }
        })
}
