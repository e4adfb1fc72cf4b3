//! Tells a taximeter amount with a wrong digit from that of an unusual ride.

use hexcab_proto::{common::v1::Money, trip::v1::Trip};
use http::StatusCode;

use crate::{api::problem::Problem, views::taximeter::plausible_minor};

pub(crate) const AMOUNT_IMPLAUSIBLE: (StatusCode, &str) =
    (StatusCode::CONFLICT, "AMOUNT_IMPLAUSIBLE");

pub(crate) fn is_implausible(trip: &Trip, amount: &Money) -> bool {
    !plausible_minor(trip).contains(&amount.amount_minor)
}

pub(crate) fn needs_confirmation() -> Problem {
    let (status, reason) = AMOUNT_IMPLAUSIBLE;
    Problem::new(
        status,
        reason,
        "the amount is far from the estimate; check it, and send it again with is_amount_confirmed",
    )
}
