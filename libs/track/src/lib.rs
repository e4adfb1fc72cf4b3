//! Decides what a car drove, from the positions that its phone sent. Metered distances, detour
//! alerts, drawn routes and the evidence for fees all come from [`Track::new`].
//!
//! - `fix`: a position as the phone reported it
//! - `freezes`: drops the repetitions of a position while the car drove on
//! - `jumps`: drops positions that no car can have reached
//! - `noise`: measures how much the other positions scatter; `smoother` removes that scatter
//! - `track`: the steps in order, and the result
//! - `distance`: the length of a smoothed track; `gaps`: its parts without positions
//! - `presence`: how long the car was at a place
//! - `line`: simplifies a track for drawing
//!
//! Pure: no I/O, clock or randomness. The result does not depend on the order of the positions.

mod distance;
mod fix;
mod freezes;
mod gaps;
mod jumps;
mod line;
mod noise;
mod plane;
mod presence;
mod smoother;
mod track;

pub use fix::{Fix, Quality};
pub use gaps::Gap;
pub use jumps::can_drive;
pub use line::{LINE_MAX, Line};
pub use presence::Presence;
pub use track::{Track, TrackPoint};
