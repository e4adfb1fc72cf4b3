//! Tells a driver the turns of a route, with the names that OSRM gives to manoeuvres.
//!
//! The street graph describes each junction that the route passes, and these rules do the rest:
//!
//! - `junction`: a junction and its roads, as the driver sees them; `names`: their names
//! - `obvious`: whether the driver needs an instruction there
//! - `manoeuvre`, `roundabout`: which instruction
//! - `combine`: one instruction for junctions that are close together
//!
//! `./dev bench roads` compares the result with OSRM's. Run it on several maps after changing a
//! limit.

mod combine;
pub(crate) mod junction;
mod manoeuvre;
mod names;
mod obvious;
mod roundabout;

use hexcab_types::{Point, text_enum};

use crate::route::length_m;
use junction::Junction;

/// A route with its turns.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Directions {
    pub line: Vec<Point>,
    /// From [`TurnKind::Depart`] to [`TurnKind::Arrive`]. There are none if the line leaves the
    /// street graph.
    pub turns: Vec<Turn>,
}

impl Directions {
    pub const fn without_turns(line: Vec<Point>) -> Self {
        Self {
            line,
            turns: Vec::new(),
        }
    }
}

/// A manoeuvre on a route.
#[derive(Debug, Clone, PartialEq)]
pub struct Turn {
    pub kind: TurnKind,
    /// `None` for the departure and the arrival.
    pub modifier: Option<Modifier>,
    /// The street after the manoeuvre, or after the roundabout. It is empty if it has no name.
    pub street: String,
    /// The exit of a roundabout, from 1. `None` if the route ends in the roundabout.
    pub exit: Option<u32>,
    /// The distance to the next manoeuvre.
    pub distance_m: f64,
    /// The point of the line at which the manoeuvre happens.
    pub line_index: usize,
}

text_enum! {
    pub enum TurnKind {
        Depart = "depart",
        Arrive = "arrive",
        Turn = "turn",
        /// The driver follows the road, and its name changes.
        NewName = "new name",
        /// The driver has to turn to stay on the same street.
        Continue = "continue",
        /// A turn where the street ends at another one.
        EndOfRoad = "end of road",
        Fork = "fork",
        Merge = "merge",
        OnRamp = "on ramp",
        OffRamp = "off ramp",
        Roundabout = "roundabout",
        /// A large roundabout with a name of its own.
        Rotary = "rotary",
        /// A roundabout so small that it looks like a crossing. The modifier is the direction of
        /// its exit.
        RoundaboutTurn = "roundabout turn",
        ExitRoundabout = "exit roundabout",
        ExitRotary = "exit rotary",
        /// The car boards or leaves a ferry.
        Notification = "notification",
    }
}

text_enum! {
    /// The direction of a manoeuvre.
    pub enum Modifier {
        UTurn = "uturn",
        SharpRight = "sharp right",
        Right = "right",
        SlightRight = "slight right",
        Straight = "straight",
        SlightLeft = "slight left",
        Left = "left",
        SharpLeft = "sharp left",
    }
}

impl TurnKind {
    const fn is_roundabout(self) -> bool {
        matches!(
            self,
            Self::Roundabout
                | Self::Rotary
                | Self::RoundaboutTurn
                | Self::ExitRoundabout
                | Self::ExitRotary
        )
    }
}

impl Modifier {
    /// Positive angles turn right.
    fn from_angle(angle_deg: f64) -> Self {
        let [normal, sharp] = if angle_deg > 0.0 {
            [Self::Right, Self::SharpRight]
        } else {
            [Self::Left, Self::SharpLeft]
        };
        match angle_deg.abs() {
            ..=20.0 => Self::Straight,
            ..=40.0 => Self::slight(angle_deg),
            ..=120.0 => normal,
            ..179.0 => sharp,
            _ => Self::UTurn,
        }
    }

    fn slight(angle_deg: f64) -> Self {
        if angle_deg > 0.0 {
            Self::SlightRight
        } else {
            Self::SlightLeft
        }
    }
}

/// A turn between the departure and the arrival, while its junction is still known.
#[derive(Clone, Copy)]
struct Step<'a> {
    kind: TurnKind,
    modifier: Modifier,
    street: &'a str,
    exit: Option<u32>,
    at: &'a Junction<'a>,
    /// The last junction with other roads since the previous step.
    passed: Option<&'a Junction<'a>>,
}

impl<'a> Step<'a> {
    const fn new(kind: TurnKind, modifier: Modifier, at: &'a Junction<'a>) -> Self {
        Self {
            kind,
            modifier,
            street: at.onto.name,
            exit: None,
            at,
            passed: None,
        }
    }
}

/// Describes a drive along `line` that begins on `first_street` and passes these junctions.
pub(crate) fn describe(
    line: Vec<Point>,
    first_street: &str,
    junctions: &[Junction<'_>],
) -> Directions {
    let end = |kind, street: &str, line_index| Turn {
        kind,
        modifier: None,
        street: street.to_owned(),
        exit: None,
        distance_m: 0.0,
        line_index,
    };
    let mut turns = vec![end(TurnKind::Depart, first_street, 0)];
    for step in combine::steps(first_street, steps(junctions)) {
        turns.push(Turn {
            modifier: Some(step.modifier),
            exit: step.exit,
            ..end(step.kind, step.street, step.at.line_index)
        });
    }
    let last_street = junctions.last().map_or(first_street, |last| last.onto.name);
    turns.push(end(TurnKind::Arrive, last_street, line.len() - 1));
    for next in 1..turns.len() {
        let stretch = &line[turns[next - 1].line_index..=turns[next].line_index];
        turns[next - 1].distance_m = length_m(stretch);
    }
    Directions { line, turns }
}

fn steps<'a>(junctions: &'a [Junction<'a>]) -> Vec<Step<'a>> {
    let mut steps = Vec::new();
    let mut passed = None;
    for passage in junctions.split_inclusive(|junction| !junction.onto.is_roundabout) {
        let junction = &passage[0];
        if junction.from.is_roundabout || junction.onto.is_roundabout {
            steps.extend(roundabout::steps(passage));
            passed = None;
        } else if let Some((kind, modifier)) = manoeuvre::at(junction) {
            // "At the end of the road" says nothing if that is the first junction anyway.
            let is_first = kind == TurnKind::EndOfRoad && passed.is_none();
            let kind = if is_first { TurnKind::Turn } else { kind };
            steps.push(Step {
                passed: passed.take(),
                ..Step::new(kind, modifier, junction)
            });
        } else if !junction.others.is_empty() {
            passed = Some(junction);
        }
    }
    steps
}

#[cfg(test)]
mod tests;
