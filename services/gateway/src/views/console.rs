//! The views that only operators get.

pub mod dry_run;
pub mod live;
pub mod operator;
pub mod today;
