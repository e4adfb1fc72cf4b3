//! What operators see and do to run a city.

pub mod assignment;
pub mod city_rules;
pub mod closures;
pub mod dead_letters;
pub mod directory;
pub mod dry_run;
pub mod learning;
pub mod live;
pub mod operator;
pub mod pending;
pub mod quality;
pub mod replay;
pub mod server_problems;
pub mod settlement;
pub mod today;
pub mod trip_details;
pub mod trip_search;
