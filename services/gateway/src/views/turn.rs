//! The turns of a route.

use hexcab_proto::common::v1::Turn;
use schemars::JsonSchema;
use serde::Serialize;

/// A manoeuvre on a route. Its kinds and modifiers have OSRM's names.
#[derive(Serialize, JsonSchema)]
pub(crate) struct TurnView {
    /// One of `depart`, `arrive`, `turn`, `new name`, `continue`, `end of road`, `fork`, `merge`,
    /// `on ramp`, `off ramp`, `roundabout`, `rotary`, `roundabout turn`, `exit roundabout`,
    /// `exit rotary` and `notification`. Treat any other kind as `turn`.
    #[schemars(example = &"end of road")]
    pub kind: String,
    /// One of `uturn`, `sharp right`, `right`, `slight right`, `straight`, `slight left`, `left`
    /// and `sharp left`. It is absent for `depart` and `arrive`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(example = &"left")]
    pub modifier: Option<String>,
    /// The street after the manoeuvre, or after the roundabout; empty if it has no name.
    #[schemars(example = &"Valencia Street")]
    pub street: String,
    /// The exit of a roundabout, from 1. It is absent elsewhere, and if the route ends in the
    /// roundabout.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(example = 2)]
    pub exit: Option<u32>,
    /// The distance to the next manoeuvre, metres.
    #[schemars(example = 820)]
    pub distance_m: u32,
    /// The point of the route's `line` at which the manoeuvre happens, from 0.
    #[schemars(example = 7)]
    pub line_index: u32,
}

impl From<Turn> for TurnView {
    fn from(turn: Turn) -> Self {
        Self {
            kind: turn.kind,
            modifier: Some(turn.modifier).filter(|modifier| !modifier.is_empty()),
            street: turn.street,
            exit: Some(turn.exit).filter(|exit| *exit > 0),
            distance_m: turn.distance_m,
            line_index: turn.line_index,
        }
    }
}
