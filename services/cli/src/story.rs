//! Stories: short files that say what riders, drivers and the office do, what fails, and what must
//! follow. docs/integrate/stories.md describes them. Start reading at [`play`].
//!
//! - [`mod@file`] reads a story; [`phrases`] lists the sentences, which [`sentence`] turns into a [`step`]
//! - [`target`]: the city that it plays in, which [`compose`] can find; [`town`]: its rules
//! - [`check`]: what is wrong with a story, before it starts
//! - [`cast`]: its people; [`actions`]: what they do; [`faults`]: what fails
//! - [`facts`]: what can be expected; [`tempo`]: the speed of the clock
//! - [`evidence`], [`junit`]: the reports
//!
//! Invariants: people use only the public API, through [`hexcab_client`]. However a story ends, its
//! faults are undone, its open trips are cancelled, and its drivers go offline.

mod actions;
mod app;
mod cast;
mod check;
mod compose;
mod evidence;
mod facts;
mod faults;
pub mod file;
pub mod junit;
mod phrases;
pub mod play;
mod sentence;
mod step;
pub mod target;
mod tempo;
mod town;
