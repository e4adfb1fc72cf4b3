//! Names the passage through a roundabout, and counts its exits.

use super::{
    Modifier, Step, TurnKind,
    junction::{Junction, Ring, Road, angle_deg},
};

/// A shorter ring has a radius of less than 15 m.
const SMALL_LENGTH_M: f64 = 94.0;
/// A small ring looks like a crossing if it has at most four arms, which are this far apart.
const CROSSING_SPREAD_DEG: f64 = 60.0;
const CROSSING_ARMS_MAX: usize = 4;

/// `passage` has the junctions from the entry to the exit. A route that begins or ends in the
/// roundabout lacks one of the two.
pub(super) fn steps<'a>(passage: &'a [Junction<'a>]) -> Vec<Step<'a>> {
    let entry = passage.first().filter(|it| !it.from.is_roundabout);
    let exit = passage.last().filter(|it| !it.onto.is_roundabout);
    let passed = passage
        .iter()
        .filter(|junction| junction.onto.is_roundabout && has_exit(junction));
    let number = passed.count() as u32 + 1;
    let step = |kind, junction: &'a Junction<'a>| Step {
        street: exit.unwrap_or(junction).onto.name,
        exit: exit.map(|_| number),
        ..Step::new(
            kind,
            Modifier::from_angle(junction.onto.angle_deg),
            junction,
        )
    };
    if let Some((entry, exit)) = entry.zip(exit)
        && entry.ring.as_ref().is_some_and(is_like_crossing)
    {
        let turn_deg = angle_deg(entry.from.bearing_deg, exit.onto.bearing_deg);
        return vec![Step {
            modifier: Modifier::from_angle(turn_deg),
            ..step(TurnKind::RoundaboutTurn, entry)
        }];
    }
    let [entering, leaving] = if entry.is_some_and(is_rotary) {
        [TurnKind::Rotary, TurnKind::ExitRotary]
    } else {
        [TurnKind::Roundabout, TurnKind::ExitRoundabout]
    };
    let entry = entry.map(|junction| step(entering, junction));
    let exit = exit.map(|junction| step(leaving, junction));
    entry.into_iter().chain(exit).collect()
}

/// Drivers do not count driveways.
fn has_exit(junction: &Junction<'_>) -> bool {
    junction.alternatives().any(|road| !road.class.is_minor())
}

fn is_like_crossing(Ring { length_m, arms }: &Ring<'_>) -> bool {
    let is_apart = |(index, arm): (usize, &Road<'_>)| {
        arms[..index]
            .iter()
            .all(|other| arm.spread_deg(other) > CROSSING_SPREAD_DEG)
    };
    *length_m < SMALL_LENGTH_M
        && arms.len() <= CROSSING_ARMS_MAX
        && arms.iter().enumerate().all(is_apart)
}

fn is_rotary(entry: &Junction<'_>) -> bool {
    let name = entry.onto.name;
    entry.ring.as_ref().is_some_and(|ring| {
        ring.length_m >= SMALL_LENGTH_M
            && !name.is_empty()
            && ring.arms.iter().all(|arm| arm.name != name)
    })
}
