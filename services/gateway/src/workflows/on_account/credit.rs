//! Reserves the prices of rides on account before their trips are created or changed, and releases
//! them if the trip service refuses.

use std::collections::BTreeSet;

use hexcab_chassis::crash;
use hexcab_proto::{
    common::v1::Money,
    identity::v1::AuthorizeOrderResponse,
    payment::v1::{QuotedRide, ReleaseCreditRequest, ReserveCreditRequest},
};

use super::ordered_ride::OrderedRide;
use crate::{api::problem::Problem, call, peers::Peers};

/// After this refusal, the first request with the id has a trip, which payment may not know yet.
pub const REQUEST_ID_REUSED: &str = "REQUEST_ID_REUSED";

/// The prices of an order, which count against the limits of its customer.
#[derive(Debug, Default)]
pub struct Reservation {
    request_id: String,
    /// The names of the quotes.
    quotes: BTreeSet<String>,
}

impl Reservation {
    /// Keeps the price of a ride reserved, because its quote has a trip.
    pub fn keep(&mut self, quote: &str) {
        self.quotes.remove(quote);
    }

    /// Gives back the credit that is not kept, after the trip service has refused its rides.
    pub async fn release(self, peers: &Peers) {
        if self.quotes.is_empty() {
            return;
        }
        crash::point("gateway.credit.unused");
        let request = ReleaseCreditRequest {
            request_id: self.request_id,
            quotes: self.quotes.into_iter().collect(),
        };
        if let Err(problem) = call!(peers.credit, release_credit(request)).await {
            tracing::warn!(%problem, "cannot release the credit of a refused order; it counts until it expires");
        }
    }
}

/// Whether it is certain that no trip has the quote after this error of the trip service.
pub fn has_no_trip(problem: &Problem) -> bool {
    // This refusal has a time to try again, like a failure.
    let is_shortage = problem.reason == "NO_CAR_IN_TIME";
    is_shortage || is_refusal(problem) && problem.reason != REQUEST_ID_REUSED
}

/// Whether a service has decided against the request, and did not just fail to handle it.
fn is_refusal(problem: &Problem) -> bool {
    !problem.comes_back() && !["CONTENDED", "OVERLOADED"].contains(&problem.reason.as_str())
}

/// The decision of a service. The outer error is its failure to decide.
pub(super) fn decided<T>(answer: Result<T, Problem>) -> Result<Result<T, Problem>, Problem> {
    match answer {
        Err(problem) if !is_refusal(&problem) => Err(problem),
        decision => Ok(decision),
    }
}

/// Reserves what the rides add to the balance. They are all new, or one changed ride.
pub(super) async fn reserve(
    peers: &Peers,
    request_id: &str,
    limits: &AuthorizeOrderResponse,
    rides: &[&OrderedRide],
) -> Result<Reservation, Problem> {
    let first = rides.first().ok_or_else(Problem::internal)?;
    let billing = limits.billing.as_ref().ok_or_else(Problem::internal)?;
    let money = |amount_minor| Money {
        amount_minor,
        currency_code: first.price.currency_code.clone(),
    };
    let mut quotes = BTreeSet::new();
    let mut quoted = Vec::new();
    for ride in rides {
        // A series can name a quote twice. The trip service refuses the second ride.
        if let Some(added_minor) = ride.added_minor()
            && quotes.insert(ride.quote.clone())
        {
            quoted.push(QuotedRide {
                quote: ride.quote.clone(),
                amount: Some(money(added_minor)),
            });
        }
    }
    if quoted.is_empty() {
        return Ok(Reservation::default());
    }
    let budget_minor = Some(limits.voucher_budget_minor).filter(|minor| *minor > 0);
    let request = ReserveCreditRequest {
        request_id: request_id.to_owned(),
        customer: billing.customer.clone(),
        rides: quoted,
        credit_limit: limits.credit_limit_minor.map(money),
        voucher: billing.voucher.clone(),
        voucher_max_uses: limits.voucher_max_uses,
        voucher_budget: budget_minor.map(money),
        is_change: first.former_price_minor.is_some(),
    };
    call!(peers.credit, reserve_credit(request)).await?;
    crash::point("gateway.credit.reserved");
    Ok(Reservation {
        request_id: request_id.to_owned(),
        quotes,
    })
}
