//! Tests of the whole pricing service: the real `App`, Postgres and a Kafka broker, with a clock
//! that the test controls.

#![expect(clippy::unwrap_used, reason = "all of this is a test")]

mod changes;
mod demand;
mod guards;
mod invalid_requests;
mod long_rides;
mod migrate;
mod orders;
mod outages;
mod quotes;
mod scarcity;
mod streets;
mod surge;
mod tariffs;
mod test_service;
