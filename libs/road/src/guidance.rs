//! Tells a driver the turns of a route, with the names that OSRM gives to manoeuvres.
//!
//! The street graph describes each junction that the route passes, and these rules do the rest:
//!
//! - `junction`: a junction and its roads, as the driver sees them

pub(crate) mod junction;

use hexcab_types::{Point, text_enum};

use junction::Junction;

/// A route with its turns.
#[derive(Debug, Clone, PartialEq, Default)]
#[non_exhaustive]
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
#[non_exhaustive]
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
    #[non_exhaustive]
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
    #[non_exhaustive]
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

impl Modifier {
    /// Positive angles turn right.
    fn from_angle(angle_deg: f64) -> Self {
        let [slight, normal, sharp] = if angle_deg > 0.0 {
            [Self::SlightRight, Self::Right, Self::SharpRight]
        } else {
            [Self::SlightLeft, Self::Left, Self::SharpLeft]
        };
        match angle_deg.abs() {
            ..=20.0 => Self::Straight,
            ..=40.0 => slight,
            ..=120.0 => normal,
            ..179.0 => sharp,
            _ => Self::UTurn,
        }
    }
}

/// Describes a drive along `line` that begins on `first_street` and passes these junctions.
pub(crate) fn describe(
    line: Vec<Point>,
    first_street: &str,
    junctions: &[Junction<'_>],
) -> Directions {
    let turn = |kind, modifier, street: &str, line_index| Turn {
        kind,
        modifier,
        street: street.to_owned(),
        exit: None,
        distance_m: 0.0,
        line_index,
    };
    let mut turns = vec![turn(TurnKind::Depart, None, first_street, 0)];
    for junction in junctions {
        let onto = &junction.onto;
        if onto.angle_deg.abs() > 30.0 && junction.others.iter().any(|road| road.can_enter) {
            let modifier = Some(Modifier::from_angle(onto.angle_deg));
            turns.push(turn(
                TurnKind::Turn,
                modifier,
                onto.name,
                junction.line_index,
            ));
        }
    }
    let last_street = junctions.last().map_or(first_street, |last| last.onto.name);
    turns.push(turn(TurnKind::Arrive, None, last_street, line.len() - 1));
    for index in 1..turns.len() {
        let stretch = &line[turns[index - 1].line_index..=turns[index].line_index];
        turns[index - 1].distance_m = length_m(stretch);
    }
    Directions { line, turns }
}

fn length_m(line: &[Point]) -> f64 {
    line.array_windows()
        .map(|[from, to]| from.distance_m(*to))
        .sum()
}
