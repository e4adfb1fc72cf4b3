//! Reserves the prices of rides on account before their trips are created, and releases them if the
//! trip service refuses the order.

use std::collections::BTreeSet;

use futures::{FutureExt as _, StreamExt as _, TryStreamExt as _, stream};
use hexcab_proto::{
    common::v1::{Billing, Money},
    payment::v1::{QuotedRide, ReleaseCreditRequest, ReserveCreditRequest},
    trip::v1::{CreateTripRequest, ListTripsRequest, Trip},
};
use hexcab_types::QuoteId;

use super::{AccountOrder, AuthorizedRide, OrderedRide};
use crate::{
    api::{problem::Problem, quote_token::QuoteToken},
    call,
    gateway::Gateway,
    peers::Peers,
    views::instant,
};

/// How many rides of a series are checked at the same time.
const AT_ONCE: usize = 8;
/// How many of the rider's newest trips are searched for an order that is repeated. A series has up
/// to 200.
const TRIPS_SEARCHED: i32 = 300;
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
        let request = ReleaseCreditRequest {
            request_id: self.request_id,
            quotes: self.quotes.into_iter().collect(),
        };
        if let Err(problem) = call!(peers.credit, release_credit(request)).await {
            tracing::warn!(%problem, "cannot release the credit of a refused order; it counts until it expires");
        }
    }
}

/// An order after the checks of identity and payment.
#[derive(Debug)]
pub struct CheckedOrder {
    /// For each ride, to whom it is billed or why it is refused.
    pub rides: Vec<Result<Billing, Problem>>,
    pub reservation: Reservation,
}

/// Checks each ride of one rider against the customer's rules. The prices of those that pass are
/// reserved together, so a limit refuses all of them or none.
///
/// # Errors
/// If a service is not available. Then the order can be repeated.
pub async fn reserve(
    gateway: &Gateway,
    order: &AccountOrder,
    rides: &[CreateTripRequest],
) -> Result<CheckedOrder, Problem> {
    let first = rides.first().ok_or_else(Problem::internal)?;
    let quotes: Vec<QuoteToken> = rides
        .iter()
        .map(|ride| ride.quote_token.clone().into())
        .collect();
    let checks = rides.iter().zip(&quotes).map(|(ride, quote)| {
        let ride = OrderedRide {
            rider: &ride.rider,
            quote,
            pickup_at: instant(ride.pickup_time),
            is_for_other_passenger: ride.passenger.is_some(),
        };
        order.authorize(gateway, ride).map(decided)
    });
    let authorized: Vec<Result<AuthorizedRide, Problem>> = stream::iter(checks.collect::<Vec<_>>())
        .buffered(AT_ONCE)
        .try_collect()
        .await?;
    let allowed: Vec<&AuthorizedRide> = authorized.iter().flatten().collect();
    let reserved = decided(reserve_prices(&gateway.peers, &first.request_id, &allowed).await)?;
    let billed = authorized.into_iter().map(|ride| {
        let billing = ride?.limits.billing.ok_or_else(Problem::internal)?;
        reserved.as_ref().map(|_| billing).map_err(Problem::clone)
    });
    let mut results: Vec<_> = billed.collect();
    if results.iter().any(Result::is_err) {
        let trips = newest_trips(&gateway.peers, first.rider.clone()).await?;
        for (result, quote) in results.iter_mut().zip(&quotes) {
            if let Some(billing) = earlier_order(&trips, quote).filter(|_| result.is_err()) {
                *result = Ok(billing);
            }
        }
    }
    Ok(CheckedOrder {
        rides: results,
        reservation: reserved.unwrap_or_default(),
    })
}

/// Whether it is certain that an order has no trip after this error of the trip service.
pub fn has_no_trip(problem: &Problem) -> bool {
    is_refusal(problem) && problem.reason != REQUEST_ID_REUSED
}

/// Whether a service has decided against the request, and did not just fail to handle it.
fn is_refusal(problem: &Problem) -> bool {
    !problem.comes_back() && !["CONTENDED", "OVERLOADED"].contains(&problem.reason.as_str())
}

/// The decision of a service. The outer error is its failure to decide.
fn decided<T>(answer: Result<T, Problem>) -> Result<Result<T, Problem>, Problem> {
    match answer {
        Err(problem) if !is_refusal(&problem) => Err(problem),
        decision => Ok(decision),
    }
}

async fn reserve_prices(
    peers: &Peers,
    request_id: &str,
    rides: &[&AuthorizedRide],
) -> Result<Reservation, Problem> {
    let Some(AuthorizedRide { quote, limits }) = rides.first().copied() else {
        return Ok(Reservation::default());
    };
    let billing = limits.billing.as_ref().ok_or_else(Problem::internal)?;
    let price = quote.price.as_ref().ok_or_else(Problem::internal)?;
    let money = |amount_minor| Money {
        amount_minor,
        currency_code: price.currency_code.clone(),
    };
    // A series can name a quote twice. The trip service refuses the second ride.
    let mut quotes = BTreeSet::new();
    let quoted = rides
        .iter()
        .filter(|ride| quotes.insert(ride.quote.name.clone()))
        .map(|ride| QuotedRide {
            quote: ride.quote.name.clone(),
            amount: ride.quote.price.clone(),
        });
    let budget_minor = Some(limits.voucher_budget_minor).filter(|minor| *minor > 0);
    let request = ReserveCreditRequest {
        request_id: request_id.to_owned(),
        customer: billing.customer.clone(),
        rides: quoted.collect(),
        credit_limit: limits.credit_limit_minor.map(money),
        voucher: billing.voucher.clone(),
        voucher_max_uses: limits.voucher_max_uses,
        voucher_budget: budget_minor.map(money),
    };
    call!(peers.credit, reserve_credit(request)).await?;
    Ok(Reservation {
        request_id: request_id.to_owned(),
        quotes,
    })
}

async fn newest_trips(peers: &Peers, rider: String) -> Result<Vec<Trip>, Problem> {
    let request = ListTripsRequest {
        rider,
        page_size: TRIPS_SEARCHED,
        ..ListTripsRequest::default()
    };
    Ok(peers.list_trips(request).await?.trips)
}

/// What the trip of this quote was ordered with. A repeated order must get its trip, also if the
/// voucher or the customer's hours have ended since. A quote begins no second trip.
fn earlier_order(trips: &[Trip], quote: &QuoteToken) -> Option<Billing> {
    let name = quote.claims.quote.map(QuoteId::name)?;
    let trip = trips.iter().find(|trip| trip.quote == name)?;
    trip.billing.clone()
}
