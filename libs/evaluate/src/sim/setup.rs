//! The parameters of a simulation: how people behave, and how dispatch is configured.

use hexcab_matching::{Policy, reposition::Reposition};

use crate::forecast::Forecast;

/// The behaviour of riders and drivers.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Rules {
    /// The time after which a rider gives up if they are not picked up. It does not apply after
    /// [`Evaluator::with_assumptions`](crate::Evaluator::with_assumptions).
    pub patience_ms: i64,
    /// The time after which a rider gives up if no driver is on the way.
    pub unassigned_ms: Option<i64>,
    /// The share of offers that drivers decline.
    pub refusals: f64,
    /// The shortest and longest time until a driver answers an offer. All times in between have the
    /// same probability.
    pub answer_ms: (i64, i64),
    /// The time until a driver declines, if the other drivers answer immediately.
    pub refusal_ms: i64,
    /// The standard deviation of real driving times, as a share of the street graph's time.
    pub eta_error: f64,
    /// The share of suggestions that drivers follow.
    pub follow: f64,
}

impl Default for Rules {
    fn default() -> Self {
        Self {
            patience_ms: 480_000,
            unassigned_ms: None,
            refusals: 0.0,
            answer_ms: (0, 0),
            refusal_ms: 5_000,
            eta_error: 0.0,
            follow: 1.0,
        }
    }
}

/// When windows are planned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pace {
    /// As soon as there is something to plan, but at least this many milliseconds after the last
    /// window.
    AtOnce(i64),
    /// At regular intervals of this many milliseconds.
    Every(i64),
}

/// The dispatch configuration of a simulation.
pub struct Setup<'a> {
    pub matching: &'a dyn Policy,
    /// Whether the policy may exchange trips. If so, trips whose driver is on the way are part of
    /// the window.
    pub swaps: bool,
    /// Trips are exchanged only if the pickup is at least this far in the future.
    pub swap_until_ms: i64,
    /// If the policy may assign busy cabs: how long before the expected end of their ride.
    pub chain_ms: Option<i64>,
    /// When windows are planned.
    pub pace: Pace,
    /// The maximum number of candidates per request.
    pub candidates: usize,
    /// The repositioning of idle cabs.
    pub moves: Option<Moves<'a>>,
}

/// The repositioning policy with its input.
#[derive(Clone, Copy)]
pub struct Moves<'a> {
    pub policy: &'a dyn Reposition,
    pub forecast: &'a Forecast,
    /// The interval between suggestions, in milliseconds.
    pub every_ms: i64,
}
