//! Combines steps that a driver takes as one. A map draws a large crossing as several junctions.

use super::{
    Modifier, Step, TurnKind,
    junction::{Junction, angle_deg},
    manoeuvre::AHEAD_MAX_DEG,
    obvious::{BEND_MAX_DEG, is_obvious},
};

/// Junctions within this distance belong to one crossing.
const CROSSING_M: f64 = 30.0;
/// The widest middle of a dual carriageway.
const MEDIAN_MAX_M: f64 = 40.0;
const U_TURN_MIN_DEG: f64 = 140.0;
const SLIP_ROAD_MAX_M: f64 = 100.0;

pub(super) fn steps<'a>(first_street: &str, steps: Vec<Step<'a>>) -> Vec<Step<'a>> {
    let mut combined: Vec<Step<'a>> = Vec::new();
    for step in steps {
        // The name returns after a bridge or a square without one.
        let street = combined.last().map_or(first_street, |last| last.street);
        if step.kind == TurnKind::NewName && step.street == street {
            continue;
        }
        let step = rename_at_corner(&step).unwrap_or(step);
        if let Some(last) = combined.last_mut()
            && let Some(both) = pair(last, &step)
        {
            *last = both;
        } else {
            combined.push(step);
        }
    }
    combined
}

/// A map often changes the name some metres after the corner at which the driver enters the street.
fn rename_at_corner<'a>(step: &Step<'a>) -> Option<Step<'a>> {
    let corner = step.passed.filter(|_| step.kind == TurnKind::NewName)?;
    let modifier =
        Modifier::from_angle(angle_deg(corner.from.bearing_deg, step.at.onto.bearing_deg));
    let is_turn = step.at.along_m - corner.along_m <= CROSSING_M
        && Modifier::from_angle(corner.onto.angle_deg) != Modifier::Straight
        && modifier != Modifier::Straight;
    is_turn.then(|| Step {
        street: step.street,
        ..Step::new(TurnKind::Turn, modifier, corner)
    })
}

fn pair<'a>(first: &Step<'a>, second: &Step<'a>) -> Option<Step<'a>> {
    if first.kind.is_roundabout() || second.kind.is_roundabout() {
        return None;
    }
    let gap_m = second.at.along_m - first.at.along_m;
    let total_deg =
        first.at.onto.angle_deg + angle_deg(first.at.onto.bearing_deg, second.at.onto.bearing_deg);
    let both = |kind, modifier| Step {
        street: second.street,
        ..Step::new(kind, modifier, first.at)
    };
    if gap_m <= MEDIAN_MAX_M
        && total_deg.abs() > U_TURN_MIN_DEG
        && are_carriageways(first.at, second.at)
    {
        Some(both(TurnKind::Continue, Modifier::UTurn))
    } else if gap_m <= SLIP_ROAD_MAX_M && is_slip_road(first, second, total_deg) {
        Some(both(TurnKind::Turn, Modifier::from_angle(total_deg)))
    } else if gap_m > CROSSING_M {
        None
    } else if needs_no_action(second) {
        Some(both(first.kind, first.modifier))
    } else if first.kind == TurnKind::NewName {
        Some(*second)
    } else if is_forced_bend(second) {
        Some(both(first.kind, first.modifier))
    } else if is_one_curve(first, second, total_deg) {
        Some(both(TurnKind::Turn, Modifier::from_angle(total_deg)))
    } else {
        None
    }
}

/// Whether the car goes from one direction of a dual carriageway to the other.
fn are_carriageways(first: &Junction<'_>, second: &Junction<'_>) -> bool {
    first.from.is_oneway && second.onto.is_oneway && first.from.is_same_street(&second.onto)
}

/// A slip road cuts a corner, with a slight turn at each end.
fn is_slip_road(first: &Step<'_>, second: &Step<'_>, total_deg: f64) -> bool {
    let link = &first.at.onto;
    matches!(
        first.kind,
        TurnKind::Turn | TurnKind::Fork | TurnKind::Continue
    ) && matches!(second.kind, TurnKind::Turn | TurnKind::NewName)
        && second.passed.is_none()
        && link.is_oneway
        && link.class.is_link
        && !link.class.is_ramp()
        && link.deviation_deg().max(second.at.onto.deviation_deg()) < AHEAD_MAX_DEG
        && total_deg.abs() > BEND_MAX_DEG
        && total_deg * link.angle_deg > 0.0
}

fn needs_no_action(step: &Step<'_>) -> bool {
    step.kind == TurnKind::NewName
        || step.kind == TurnKind::Turn && step.modifier == Modifier::Straight
}

fn is_forced_bend(step: &Step<'_>) -> bool {
    step.kind == TurnKind::Turn
        && step.at.onto.deviation_deg() <= AHEAD_MAX_DEG
        && step.at.alternatives().next().is_none()
}

/// Two turns to one side, of which one is slight and one leaves no doubt.
fn is_one_curve(first: &Step<'_>, second: &Step<'_>, total_deg: f64) -> bool {
    let both = [first, second];
    first.at.onto.angle_deg * second.at.onto.angle_deg > 0.0
        && total_deg.abs() < U_TURN_MIN_DEG
        && both
            .iter()
            .all(|it| matches!(it.kind, TurnKind::Turn | TurnKind::Continue))
        && both
            .iter()
            .any(|it| it.at.onto.deviation_deg() < BEND_MAX_DEG)
        && both
            .iter()
            .any(|it| is_obvious(it.at) || it.at.alternatives().next().is_none())
}
