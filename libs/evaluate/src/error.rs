//! Why an evaluation cannot run.

use chrono::{NaiveDate, NaiveDateTime, NaiveTime};
use hexcab_cities::{ForecastError, replay::ReplayError};
use hexcab_matching::PolicyError;
use hexcab_road::GraphError;

/// An evaluation that cannot be run.
#[derive(Debug, thiserror::Error)]
pub enum EvaluateError {
    /// The recording cannot be read.
    #[error(transparent)]
    Replay(#[from] ReplayError),
    /// The street graph cannot be read.
    #[error(transparent)]
    Graph(#[from] GraphError),
    /// The part of the day extends beyond the day.
    #[error(
        "{length_min} minutes from {from} end after the day, which lasts from 04:00 to 04:00; choose a shorter or an earlier part"
    )]
    NotWithin { from: NaiveTime, length_min: i64 },
    /// There is no policy to simulate.
    #[error("the evaluation has no policy; choose one, such as swaps+flow")]
    NoPolicy,
    /// Nobody requested a ride at the time in question.
    #[error("nobody requested a ride at this time on {0}; choose another time or another day")]
    NobodyThen(NaiveDate),
    /// The clocks skip this time.
    #[error(
        "{0} does not exist in this city, because the clocks are moved forward then; choose another time"
    )]
    Skipped(NaiveDateTime),
    #[error(
        "there is no street graph (road-nodes.csv.gz and road-edges.csv.gz) in {0}; add a directory that has one"
    )]
    NoGraph(String),
    /// The forecast cannot be made.
    #[error(transparent)]
    Forecast(#[from] ForecastError),
    /// The policy or one of its options is invalid.
    #[error(transparent)]
    Policy(#[from] PolicyError),
    #[error("there are no recorded rides on {day}; choose a day from {first} to {last}")]
    NoRides {
        day: NaiveDate,
        first: NaiveDate,
        last: NaiveDate,
    },
    /// The rides and the streets belong to different areas.
    #[error(
        "no route by road connects the ends of any of the {rides} rides recorded on {day}; import the rides together with a map that contains them (hexcab city import --osm)"
    )]
    OffTheMap { day: NaiveDate, rides: usize },
    /// A change of the clocks skips 04:00 on this day.
    #[error("{0} has no 04:00 in this city, because the clocks change then; choose another day")]
    NoDay(NaiveDate),
    #[error(
        "the arms of the experiment reposition idle cabs differently, but idle cabs belong to both arms; add +flow to both policies or to neither"
    )]
    ArmsReposition,
}
