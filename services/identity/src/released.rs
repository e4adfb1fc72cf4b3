//! The paths that released versions have for what is now in the folder of a capability. Nothing in
//! this crate uses them.

mod forwarded;

pub use crate::config::Config;
