//! The one check of rides on account: the customer's rules, and then the credit limit and the
//! limits of a voucher. It takes a ride as it would be after an order or after a change.

use futures::{FutureExt as _, StreamExt as _, TryStreamExt as _, stream};
use hexcab_proto::{
    common::v1::Billing,
    identity::v1::{AuthorizeOrderRequest, AuthorizeOrderResponse},
};
use http::StatusCode;

use super::{
    AccountOrder, DESTINATION_REQUIRED,
    credit::{self, Reservation, decided},
    ordered_ride::OrderedRide,
};
use crate::{
    api::problem::Problem, call, callers::quote_token::VerifiedQuote, gateway::Gateway,
    lookups::city::shown_city,
};

/// How many rides of a series are checked at the same time.
const AT_ONCE: usize = 8;

/// An order after the checks of identity and payment.
#[derive(Debug)]
pub struct CheckedOrder {
    /// For each ride, to whom it is billed or why it is refused.
    pub rides: Vec<Result<Billing, Problem>>,
    pub reservation: Reservation,
}

/// Checks each ride against the customer's rules. What those that pass add to the balance is
/// reserved together, so a limit refuses all of them or none.
///
/// # Errors
/// If a service is not available. Then the request can be retried.
pub async fn check_order(
    gateway: &Gateway,
    order: &AccountOrder,
    request_id: &str,
    rides: &[OrderedRide],
) -> Result<CheckedOrder, Problem> {
    let checks: Vec<_> = rides
        .iter()
        .map(|ride| check_rules(gateway, order, ride).map(decided))
        .collect();
    let authorized: Vec<Result<AuthorizeOrderResponse, Problem>> =
        stream::iter(checks).buffered(AT_ONCE).try_collect().await?;
    let allowed: Vec<&OrderedRide> = rides
        .iter()
        .zip(&authorized)
        .filter_map(|(ride, limits)| limits.is_ok().then_some(ride))
        .collect();
    let reserved = match authorized.iter().find_map(|limits| limits.as_ref().ok()) {
        Some(limits) => {
            decided(credit::reserve(&gateway.peers, request_id, limits, &allowed).await)?
        }
        None => Ok(Reservation::default()),
    };
    let billed = authorized.into_iter().map(|limits| {
        let billing = limits?.billing.ok_or_else(Problem::internal)?;
        reserved.as_ref().map(|_| billing).map_err(Problem::clone)
    });
    Ok(CheckedOrder {
        rides: billed.collect(),
        reservation: reserved.unwrap_or_default(),
    })
}

/// Checks a ride against the rules of the customer, and returns the limits for payment.
pub(super) async fn check_rules(
    gateway: &Gateway,
    order: &AccountOrder,
    ride: &OrderedRide,
) -> Result<AuthorizeOrderResponse, Problem> {
    let limits = authorize(gateway, order, ride).await?;
    check_quote(ride, &limits)?;
    Ok(limits)
}

/// Checks the cost centre and the fields for a ride that has already been driven.
///
/// # Errors
/// The refusal of identity.
pub async fn billing_of_finished(
    gateway: &Gateway,
    order: &AccountOrder,
    trip: &hexcab_proto::trip::v1::Trip,
) -> Result<hexcab_proto::common::v1::Billing, Problem> {
    let started_at = crate::views::instant(trip.start_time).unwrap_or_else(|| gateway.clock.now());
    let ride = OrderedRide {
        former_price_minor: None,
        ..OrderedRide::changed(trip, None, started_at)
    };
    authorize(gateway, order, &ride)
        .await?
        .billing
        .ok_or_else(Problem::internal)
}

async fn authorize(
    gateway: &Gateway,
    order: &AccountOrder,
    ride: &OrderedRide,
) -> Result<AuthorizeOrderResponse, Problem> {
    let zone = shown_city(gateway, &ride.city)?.rules().time_zone;
    let local = ride.pickup_at.with_timezone(&zone);
    let request = AuthorizeOrderRequest {
        orderer: Some(order.orderer.clone()),
        city: ride.city.clone(),
        local_pickup_time: local.format("%Y-%m-%dT%H:%M").to_string(),
        pickup: ride.pickup,
        dropoff: ride.dropoff,
        amount_minor: ride.price.amount_minor,
        is_for_other_passenger: ride.is_for_other_passenger,
        cost_centre: order.cost_centre.clone(),
        fields: order.fields.clone(),
        is_change: ride.former_price_minor.is_some(),
    };
    let customers = &gateway.peers.identity()?.customers;
    call!(customers, authorize_order(request)).await
}

fn check_quote(ride: &OrderedRide, limits: &AuthorizeOrderResponse) -> Result<(), Problem> {
    let payer = limits.payer.as_ref().ok_or_else(Problem::internal)?;
    if ride.customer != payer.customer {
        let detail = "the quote is for another payer; send the same `billing` with the quote and with the order";
        return Err(Problem {
            field: Some("quote_token".to_owned()),
            ..Problem::new(StatusCode::BAD_REQUEST, "QUOTE_FOR_ANOTHER_PAYER", detail)
        });
    }
    // The quote of an open order has the lowest price of any ride, which fits every limit.
    let has_limit = payer.max_ride_minor > 0 || limits.voucher_budget_minor > 0;
    if ride.dropoff.is_none() && has_limit {
        let (status, reason) = DESTINATION_REQUIRED;
        let detail = "this account pays rides only up to a limit, so the price must be known; name a destination";
        return Err(Problem::new(status, reason, detail));
    }
    Ok(())
}

/// Checks that a quote was made for this rider, before its price is reserved.
///
/// # Errors
/// 403 NOT_YOUR_QUOTE.
pub fn check_rider(quote: &VerifiedQuote, rider: &str) -> Result<(), Problem> {
    if quote.claims().rider.name() == rider {
        return Ok(());
    }
    let detail = "the quote was made for somebody else; get the price again";
    Err(Problem::new(
        StatusCode::FORBIDDEN,
        "NOT_YOUR_QUOTE",
        detail,
    ))
}
