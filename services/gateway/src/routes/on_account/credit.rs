//! Reserves the prices of rides on account before their trips are created, and releases them if the
//! trip service refuses the order.

use futures::{StreamExt as _, stream};
use hexcab_proto::{
    common::v1::{Billing, Money},
    payment::v1::{ReleaseCreditRequest, ReserveCreditRequest},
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

/// The price of a ride that counts against the limits of its customer.
#[derive(Debug)]
pub struct Reservation {
    pub billing: Billing,
    /// None if the trip exists already.
    release: Option<ReleaseCreditRequest>,
}

impl Reservation {
    /// Gives the credit back after the trip service has refused the order for this reason.
    pub async fn release(self, peers: &Peers, reason: &str) {
        // The first request with this id has created a trip, which payment may not know yet.
        let Some(request) = self.release.filter(|_| reason != "REQUEST_ID_REUSED") else {
            return;
        };
        if let Err(problem) = call!(peers.credit, release_credit(request)).await {
            tracing::warn!(%problem, "cannot release the credit of a refused order; it counts until it expires");
        }
    }
}

/// Checks the rides of one rider, and reserves their prices. Each ride gets its reservation, or the
/// reason why it is refused.
///
/// # Errors
/// If a service is not available. Then the order can be repeated.
pub async fn reserve(
    gateway: &Gateway,
    order: &AccountOrder,
    rides: &[CreateTripRequest],
) -> Result<Vec<Result<Reservation, Problem>>, Problem> {
    let quotes: Vec<QuoteToken> = rides.iter().map(|ride| ride.quote_token.clone().into()).collect();
    let checks = rides.iter().zip(&quotes).map(|(ride, quote)| {
        let ride = OrderedRide {
            rider: &ride.rider,
            quote,
            pickup_at: instant(ride.pickup_time),
            is_for_other_passenger: ride.passenger.is_some(),
        };
        order.authorize(gateway, ride)
    });
    let mut checked = stream::iter(checks.collect::<Vec<_>>()).buffered(AT_ONCE);
    let mut results = Vec::new();
    // One after the other, so that the first rides of a series get the credit that is left.
    while let Some(authorized) = checked.next().await {
        let result = match authorized {
            Ok(authorized) => {
                let request_id = &rides[results.len()].request_id;
                reserve_price(&gateway.peers, request_id, authorized).await
            }
            Err(problem) => Err(problem),
        };
        match result {
            Err(problem) if !is_refusal(&problem) => return Err(problem),
            result => results.push(result),
        }
    }
    if let Some(first) = rides.first().filter(|_| results.iter().any(Result::is_err)) {
        let trips = newest_trips(&gateway.peers, first.rider.clone()).await?;
        for (result, quote) in results.iter_mut().zip(&quotes) {
            if let Some(earlier) = earlier_order(&trips, quote).filter(|_| result.is_err()) {
                *result = Ok(earlier);
            }
        }
    }
    Ok(results)
}

/// Whether a service has decided against the request, and did not just fail to handle it.
pub fn is_refusal(problem: &Problem) -> bool {
    !problem.comes_back() && !["CONTENDED", "OVERLOADED"].contains(&problem.reason.as_str())
}

async fn reserve_price(
    peers: &Peers,
    request_id: &str,
    ride: AuthorizedRide,
) -> Result<Reservation, Problem> {
    let AuthorizedRide { quote, limits } = ride;
    let billing = limits.billing.ok_or_else(Problem::internal)?;
    let price = quote.price.ok_or_else(Problem::internal)?;
    let money = |amount_minor| Money {
        amount_minor,
        currency_code: price.currency_code.clone(),
    };
    let budget_minor = Some(limits.voucher_budget_minor).filter(|minor| *minor > 0);
    let request = ReserveCreditRequest {
        request_id: request_id.to_owned(),
        quote: quote.name.clone(),
        customer: billing.customer.clone(),
        amount: Some(price.clone()),
        credit_limit: limits.credit_limit_minor.map(money),
        voucher: billing.voucher.clone(),
        voucher_max_uses: limits.voucher_max_uses,
        voucher_budget: budget_minor.map(money),
    };
    call!(peers.credit, reserve_credit(request)).await?;
    let release = Some(ReleaseCreditRequest {
        request_id: request_id.to_owned(),
        quote: quote.name,
    });
    Ok(Reservation { billing, release })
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
fn earlier_order(trips: &[Trip], quote: &QuoteToken) -> Option<Reservation> {
    let name = quote.claims.quote.map(QuoteId::name)?;
    let trip = trips.iter().find(|trip| trip.quote == name)?;
    Some(Reservation {
        billing: trip.billing.clone()?,
        release: None,
    })
}
