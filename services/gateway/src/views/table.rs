//! What the routes that read a table have in common.

use hexcab_table::{LineProblem, times::DateOrder};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What errors call an uploaded file.
pub const FILE_NAME: &str = "the file";
/// How many problems of a file a response names.
pub const PROBLEMS_MAX: usize = 100;
/// A problem repeats its field, which can be as long as the file.
const PROBLEM_CHARS_MAX: usize = 500;

/// The order of day, month and year in a date such as 05/06/27.
#[derive(Clone, Copy, Serialize, Deserialize, JsonSchema)]
pub enum DateOrderParam {
    #[serde(rename = "day-first")]
    Day,
    #[serde(rename = "month-first")]
    Month,
    #[serde(rename = "year-first")]
    Year,
}

impl From<DateOrderParam> for DateOrder {
    fn from(order: DateOrderParam) -> Self {
        match order {
            DateOrderParam::Day => Self::DayFirst,
            DateOrderParam::Month => Self::MonthFirst,
            DateOrderParam::Year => Self::YearFirst,
        }
    }
}

impl From<DateOrder> for DateOrderParam {
    fn from(order: DateOrder) -> Self {
        match order {
            DateOrder::DayFirst => Self::Day,
            DateOrder::MonthFirst => Self::Month,
            DateOrder::YearFirst => Self::Year,
        }
    }
}

/// What is wrong with a line of a file.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "LineProblem")]
pub struct LineProblemView {
    /// The line, from 1.
    #[schemars(example = 2)]
    line: u64,
    /// The name of the column; null if the problem is about the whole line.
    #[schemars(example = &"town")]
    column: Option<String>,
    /// What is wrong.
    #[schemars(example = &"is required")]
    problem: String,
}

impl From<LineProblem> for LineProblemView {
    fn from(problem: LineProblem) -> Self {
        Self {
            line: problem.line,
            column: problem.column,
            problem: problem.problem.chars().take(PROBLEM_CHARS_MAX).collect(),
        }
    }
}
