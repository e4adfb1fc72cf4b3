//! Reads lists and figures of trips, outside of transactions.

pub(crate) mod list;
pub(crate) mod report;
pub(crate) mod trip_records;
pub(crate) mod trip_search;
