//! Asks payment about the rider's card and debts before a trip is requested
//! ([`PaymentMethodService.CheckTripPayment`]).
//!
//! Payment owns cards and debts, and trip does not call it, so the gateway asks. An outdated or
//! missing answer does no harm: payment then decides with the hold, as for every trip.
//!
//! - [`pickup_price`]: checks the price of a ride that is booked ahead
//!
//! [`PaymentMethodService.CheckTripPayment`]:
//! hexcab_proto::payment::v1::payment_method_service_client

use std::time::Duration;

use hexcab_chassis::deadline;
use hexcab_proto::{
    convert,
    payment::v1::CheckTripPaymentRequest,
    trip::v1::{ListTripsRequest, PaymentMethod},
};
use hexcab_types::{CardId, Money, QuoteId, RiderId};
use http::StatusCode;

use crate::{
    api::problem::Problem, call, callers::quote_token::VerifiedQuote, gateway::Gateway,
    peers::Peers,
};

pub mod pickup_price;

/// How long payment may take. After that the trip is requested without its answer.
const PATIENCE: Duration = Duration::from_secs(4);
/// How many of the rider's newest trips are searched for a request that is repeated.
const TRIPS_SEARCHED: i32 = 100;

/// The reason why a rider with a debt cannot request a trip.
pub const DEBTS_OPEN: &str = "DEBTS_OPEN";
/// The answer of a fleet without a payment processor to everything that needs a card.
pub const CARDS_NOT_TAKEN: (StatusCode, &str) = (StatusCode::CONFLICT, "CARDS_NOT_TAKEN");

/// Checks that riders can pay by card in the app.
///
/// # Errors
/// CARDS_NOT_TAKEN.
pub fn check_cards_taken(gateway: &Gateway) -> Result<(), Problem> {
    if gateway.config.takes_cards {
        return Ok(());
    }
    let (status, reason) = CARDS_NOT_TAKEN;
    let detail = "this fleet does not take cards in the app; pay in the car";
    Err(Problem::new(status, reason, detail))
}

/// Checks the card that an operator chooses for an existing trip; empty for the default card.
///
/// # Errors
/// CARDS_NOT_TAKEN, CARD_NOT_FOUND, CARD_REMOVED or CARD_EXPIRED.
pub(crate) async fn check_card(gateway: &Gateway, rider: &str, card: &str) -> Result<(), Problem> {
    check_cards_taken(gateway)?;
    let request = CheckTripPaymentRequest {
        rider: rider.to_owned(),
        card: card.to_owned(),
        debts_first: false,
    };
    call!(gateway.peers.cards, check_trip_payment(request)).await?;
    Ok(())
}

/// Checks whether the rider can pay for the trip. Most trips need no check: it is made for a card
/// that the rider chose, and in cities where debts are paid first.
///
/// # Errors
/// CARDS_NOT_TAKEN, CARD_NOT_FOUND, CARD_REMOVED, CARD_EXPIRED or DEBTS_OPEN.
pub async fn check(
    gateway: &Gateway,
    rider: RiderId,
    method: PaymentMethod,
    card: Option<CardId>,
    quote: &VerifiedQuote,
) -> Result<(), Problem> {
    if method == PaymentMethod::Card {
        check_cards_taken(gateway)?;
    }
    let peers = &gateway.peers;
    let debts_first = quote.claims().debts_first;
    if method != PaymentMethod::Card || (card.is_none() && !debts_first) {
        return Ok(());
    }
    let request = CheckTripPaymentRequest {
        rider: rider.name(),
        card: card.map(CardId::name).unwrap_or_default(),
        debts_first,
    };
    let asked = call!(peers.cards, check_trip_payment(request));
    let problem = match deadline::scope(peers.patience(PATIENCE), asked).await {
        Ok(answer) if answer.debts.is_empty() => return Ok(()),
        Ok(answer) => debts_open(answer.debts),
        Err(problem) if problem.status.is_server_error() => {
            tracing::warn!(%problem, "payment cannot check a trip's payment; the hold will");
            return Ok(());
        }
        Err(problem) => Problem {
            field: Some("card".to_owned()),
            ..problem
        },
    };
    // A repeated request gets the answer of the first one, also if the card was removed since.
    if was_requested(peers, rider, quote.claims().quote).await? {
        return Ok(());
    }
    Err(problem)
}

fn debts_open(debts: Vec<hexcab_proto::common::v1::Money>) -> Problem {
    let amounts: Vec<String> = debts
        .iter()
        .filter_map(|debt| {
            let debt: Money = convert::money(Some(debt.clone()), "debts").ok()?;
            Some(debt.to_string())
        })
        .collect();
    let detail = format!(
        "you owe {} for earlier trips; pay it with POST /v1/debts/pay, and request the trip again",
        amounts.join(" and ")
    );
    Problem {
        debts: debts.into_iter().map(Into::into).collect(),
        ..Problem::new(StatusCode::CONFLICT, DEBTS_OPEN, detail)
    }
}

/// Whether the rider has a trip with this quote, which can be used once.
async fn was_requested(peers: &Peers, rider: RiderId, quote: QuoteId) -> Result<bool, Problem> {
    let request = ListTripsRequest {
        rider: rider.name(),
        page_size: TRIPS_SEARCHED,
        ..ListTripsRequest::default()
    };
    let trips = peers.list_trips(request).await?.trips;
    Ok(trips.iter().any(|trip| trip.quote == quote.name()))
}
