//! Maps the names of database constraints to refusals.
//!
//! The domain decides on one trip, and the transaction changes the same version of it. So
//! concurrent commands can only violate the unique indexes, which compare several trips, and the
//! trigger for blocks. Any other violation is a bug: the client gets INTERNAL, and the log has an
//! ERROR.

use hexcab_pg::PgError;

use crate::domain::Refusal;

/// Returns the refusal for a violated constraint, or `None` for any other error.
pub fn refusal(error: &PgError) -> Option<Refusal> {
    match error.constraint()? {
        "trips_quote_once" | "trip_keys_quote_once" => Some(Refusal::QuoteUsed),
        "trips_one_alive_per_rider" => Some(Refusal::RiderBusy),
        "trips_one_engagement_per_driver" => Some(Refusal::DriverBusy),
        "trips_never_with_a_blocked_driver" => Some(Refusal::DriverExcluded),
        _ => None,
    }
}
