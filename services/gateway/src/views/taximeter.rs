//! The taximeter amounts that need no confirmation: from half of the estimate to twice of it.

use std::ops::RangeInclusive;

use hexcab_proto::trip::v1::Trip;

use super::MoneyView;

/// The estimate of an order without a destination is the shortest ride, so any higher amount fits.
pub(crate) fn plausible_minor(trip: &Trip) -> RangeInclusive<i64> {
    let estimate = trip.fare.as_ref().map_or(0, |fare| fare.amount_minor);
    let most = if trip.has_no_destination {
        i64::MAX
    } else {
        estimate.saturating_mul(2)
    };
    estimate / 2..=most
}

/// One end of [`plausible_minor`], if the trip has a taximeter and that end is not open.
pub(super) fn metered_bound(trip: &Trip, amount_minor: i64) -> Option<MoneyView> {
    trip.meter
        .as_ref()
        .filter(|meter| !meter.is_by_way && amount_minor < i64::MAX)?;
    let mut bound = trip.fare.clone()?;
    bound.amount_minor = amount_minor;
    Some(bound.into())
}
