//! Measures how good dispatch is. It simulates recorded days with the same policy code that runs
//! live, and compares policies with each other and with the best possible result.
//!
//! - `recording`: the rides and shifts of the data folders, grouped by day
//! - [`scenario`]: the requests and cabs of a day on the street graph
//! - `forecast`: the requests expected on a day, computed only from earlier days
//! - [`sim`]: the simulation of a day
//! - `measure`: the statistics of a day; [`compare`]: two policies compared; `bound`: the best
//!   possible result with perfect knowledge
//! - [`experiment`]: two policies compared in a running city, from its log
//! - [`cars`]: how many cars a time of the week needs; [`income`]: what recorded rides would have
//!   earned
//! - [`night`]: what a city learns from its own trips; [`new_town`]: a town that does so from its
//!   first day
//! - [`surge`]: what a city's surge gains and costs
//! - `run`: an evaluation of several days, fleet sizes, seeds and policies
//! - `settings`: tuning values that can be changed for one evaluation
//! - [`page`]: the results as a Markdown page with plots
//!
//! The same evaluation always gives the same results, except for measured run times. A policy never
//! gets information that it would not have live.

mod bound;
pub mod cars;
pub mod compare;
pub mod earnings;
mod error;
pub mod experiment;
mod forecast;
pub mod income;
mod measure;
pub mod new_town;
pub mod night;
pub mod page;
mod part;
mod recording;
mod run;
pub mod scenario;
mod settings;
pub mod sim;
pub mod surge;

pub use crate::error::EvaluateError;
pub use hexcab_market::people::Assumptions;
pub use hexcab_matching::{Arm, PolicyChoice, Switchback};
pub use measure::Figures;
pub use part::Part;
pub use run::{Evaluation, Evaluator, PerfectKnowledge, Report, ReportLine, Setting};
pub use settings::SettingError;
