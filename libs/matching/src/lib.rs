//! Matches drivers with riders. The input is a window of open requests with their candidate
//! drivers, the output is a plan.
//!
//! - `window`: the input and output of a policy
//! - `policy`: the [`Policy`] trait, its options, and the policies: [`Nearest`], [`Batched`],
//!   [`Swaps`], [`Chained`]
//! - [`PolicyChoice`]: parses policy names such as `swaps+flow`
//! - [`mod@reposition`]: suggests where idle drivers should wait
//! - [`switchback`]: assigns each request to one of the two arms of an experiment; [`TwoArms`]
//!   plans a window that has requests of both
//! - [`assignment`]: an exact minimum-cost assignment on a sparse graph, independent of trips and
//!   drivers
//!
//! Every policy guarantees, for every input:
//! - A driver is in at most one pair, and so is a trip.
//! - Each trip of the window is either paired or unassigned.
//! - A driver is never paired with a trip that excludes them.
//! - The same window gives the same plan, in whatever order its requests and candidates are listed.
//!
//! This crate does not find drivers, compute routes, read a clock or send offers. ETAs, ages and
//! waiting times are inputs, so that dispatch and the offline evaluation run the same code. The
//! trip service decides whether a driver is really free.

pub mod assignment;
mod choice;
mod policy;
pub mod reposition;
mod row;
pub mod switchback;
mod window;

pub use choice::PolicyChoice;
pub use policy::{
    Batched, Chained, Nearest, Options, POLICIES, Policy, PolicyError, Swaps, TwoArms, policy,
};
pub use switchback::{Arm, Slot, Switchback, SwitchbackError};
pub use window::{Candidate, OpenRequest, Pair, Plan, Window};
