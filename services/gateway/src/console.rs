//! Collects what the operators' console shows beyond the data of a single service.
//!
//! - [`live`]: the live map; [`recording`]: what it showed, for replays
//! - [`alerts`]: calls for help, and alerts about rides
//! - [`traces`]: the spans of a trip; [`rider_names`]: the names in lists of trips
//! - [`learning`]: learns from a city's own trips; `closures`: its closed streets
//! - [`dry_run`]: tries changed rules on a recorded day
//! - [`rule_changes`]: saves changed rules in a city's `city.toml`, with their history

pub mod alerts;
pub(crate) mod city_folder;
pub(crate) mod closures;
pub mod dry_run;
pub mod learning;
pub mod live;
pub mod recording;
pub mod rider_names;
pub mod rule_changes;
pub mod traces;
pub(crate) mod trip_records;
