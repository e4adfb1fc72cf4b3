//! Checks the price of a ride that is booked ahead with a quote for now.
//!
//! Prices depend on the pickup time, and a quote names the time that it is for. Clients that do not
//! send the time when they ask for the price book rides ahead with a quote for now. That is
//! possible as long as the ride does not cost more at its pickup time, so they cannot book a ride
//! at night for the price of the day. Only tariffs are compared, not the traffic.

use hexcab_proto::{convert::to_timestamp, pricing::v1::GetPriceAtRequest};
use hexcab_types::{Money, Timestamp};
use http::StatusCode;

use crate::{api::problem::Problem, call, callers::quote_token::VerifiedQuote, peers::Peers};

/// Checks that the ride does not cost more at its pickup time than in the quote. If pricing does
/// not answer, the price of the quote counts. Trip decides about quotes and times that are invalid.
///
/// # Errors
/// PICKUP_TIME_NOT_QUOTED.
pub async fn check(
    peers: &Peers,
    quote: &VerifiedQuote,
    pickup_at: Option<Timestamp>,
) -> Result<(), Problem> {
    let claims = quote.claims();
    if claims.pickup_at.is_some() || claims.meter.is_some() {
        return Ok(());
    }
    let Some(pickup_at) = pickup_at else {
        return Ok(());
    };
    let request = GetPriceAtRequest {
        quote: claims.quote.name(),
        pickup_time: Some(to_timestamp(pickup_at)),
    };
    let pricing = &peers.pricing;
    let answer = call!(pricing, get_price_at(request));
    let price = match answer.await {
        Ok(answer) => answer.price.unwrap_or_default(),
        Err(problem) => {
            tracing::warn!(%problem, "cannot compare the price of a quote with that of the pickup time");
            return Ok(());
        }
    };
    if price.amount_minor <= claims.price.minor {
        return Ok(());
    }
    let price = Money::new(price.amount_minor, claims.price.currency);
    let detail = format!(
        "the quote is for a ride now; at this pickup time it costs {price}. Request a quote with `pickup_at`, and book with its token"
    );
    Err(Problem {
        field: Some("pickup_at".to_owned()),
        ..Problem::new(StatusCode::BAD_REQUEST, "PICKUP_TIME_NOT_QUOTED", detail)
    })
}
