//! Orders that a customer pays by invoice, for every way to order.
//!
//! Identity says who pays, at which prices, and whether the order keeps to the customer's rules.
//! Payment then reserves the price against the credit limit ([`credit`]), and only then the trip is
//! created.
//!
//! Invariant: an order without an answer of both is refused. Nothing is checked later, so nobody is
//! refused at the door.

pub mod credit;

use hexcab_proto::{
    common::v1::BillingField,
    identity::v1::{
        AuthorizeOrderRequest, AuthorizeOrderResponse, FindPayerRequest, Orderer, Payer,
    },
    pricing::v1::{GetQuoteRequest, Quote},
    trip::v1::{PaymentMethod, Trip},
};
use hexcab_types::{
    CardId, RiderId, Timestamp,
    id::{CustomerId, FleetId},
};
use http::StatusCode;

use super::city_rules::shown_city;
use crate::{
    api::{
        billing::{BillingBody, BillingFieldBody},
        problem::Problem,
        quote_token::QuoteToken,
        text::Line,
    },
    call,
    gateway::Gateway,
    peers::Peers,
    people::memberships::confirmed_email,
    views::instant,
};

/// The reason also for a rider who is no member.
const CUSTOMER_NOT_FOUND: &str = "CUSTOMER_NOT_FOUND";
pub const IN_OTHER_CITY: (StatusCode, &str) = (StatusCode::CONFLICT, "CUSTOMER_IN_OTHER_CITY");
pub const DESTINATION_REQUIRED: (StatusCode, &str) = (StatusCode::CONFLICT, "DESTINATION_REQUIRED");

/// Who sends a request with `billing`.
#[derive(Debug, Clone, Copy)]
pub enum OrderedBy<'a> {
    Rider(RiderId),
    /// An operator or an API key, of the house or of this partner fleet.
    Operator(Option<&'a FleetId>),
}

/// Who orders on which account, and what they have entered for the invoice.
#[derive(Debug, Clone)]
pub struct AccountOrder {
    orderer: Orderer,
    cost_centre: String,
    fields: Vec<BillingField>,
}

/// A ride whose order is checked.
#[derive(Debug, Clone, Copy)]
pub struct OrderedRide<'a> {
    /// `riders/{rider}`
    pub rider: &'a str,
    pub quote: &'a QuoteToken,
    /// The pickup time, if the order names one.
    pub pickup_at: Option<Timestamp>,
    pub is_for_other_passenger: bool,
}

/// A ride that keeps to the rules of its customer.
#[derive(Debug)]
pub struct AuthorizedRide {
    quote: Quote,
    limits: AuthorizeOrderResponse,
}

/// How an order is paid. The default is by card.
///
/// # Errors
/// 400 FIELD_INVALID if the fields of the order contradict each other.
pub fn payment_method(
    chosen: Option<PaymentMethod>,
    card: Option<CardId>,
    billing: Option<&BillingBody>,
) -> Result<PaymentMethod, Problem> {
    let default = billing.map_or(PaymentMethod::Card, |_| PaymentMethod::Account);
    let method = chosen.unwrap_or(default);
    match (method == PaymentMethod::Account, billing) {
        (true, None) => Err(Problem::field(
            "billing",
            "is required for a ride on account",
        )),
        (false, Some(_)) => Err(Problem::field(
            "payment_method",
            "must be account, or left out, in an order with `billing`",
        )),
        (true, Some(_)) if card.is_some() => Err(Problem::field(
            "card",
            "must be left out in an order with `billing`",
        )),
        (true, Some(_)) | (false, None) => Ok(method),
    }
}

/// The customer who pays for the quotes of a request; none without `billing`.
///
/// # Errors
/// Those of [`AccountOrder::read`] and [`find_payer`].
pub async fn payer_of_quotes(
    peers: &Peers,
    by: OrderedBy<'_>,
    billing: Option<BillingBody>,
) -> Result<Option<Payer>, Problem> {
    match AccountOrder::read(peers, by, billing).await? {
        Some(order) => find_payer(peers, order.orderer).await.map(Some),
        None => Ok(None),
    }
}

/// The customer who pays for the rides of an orderer.
///
/// # Errors
/// The error of the identity service, such as VOUCHER_NOT_FOUND.
pub async fn find_payer(peers: &Peers, orderer: Orderer) -> Result<Payer, Problem> {
    let request = FindPayerRequest {
        orderer: Some(orderer),
    };
    let found = call!(peers.identity()?.customers, find_payer(request)).await?;
    found.payer.ok_or_else(Problem::internal)
}

/// A rider who orders as a member. Notification is asked for their address only if their phone
/// number is no member, so that its outage stops few orders.
async fn member(peers: &Peers, rider: RiderId, customer: String) -> Result<Orderer, Problem> {
    let mut orderer = Orderer {
        customer,
        rider: rider.name(),
        ..Orderer::default()
    };
    let by_phone = find_payer(peers, orderer.clone()).await;
    if by_phone.is_err_and(|problem| problem.reason == CUSTOMER_NOT_FOUND) {
        orderer.confirmed_email = confirmed_email(peers, rider).await?;
    }
    Ok(orderer)
}

impl AccountOrder {
    pub fn new(
        orderer: Orderer,
        cost_centre: Option<Line<40>>,
        fields: Vec<BillingFieldBody>,
    ) -> Self {
        Self {
            orderer,
            cost_centre: cost_centre.unwrap_or_default().into(),
            fields: fields.into_iter().map(Into::into).collect(),
        }
    }

    /// Reads the `billing` of a request; none for a ride that the rider pays.
    ///
    /// # Errors
    /// 400 FIELD_INVALID without a customer and a voucher, or 403 WRONG_ROLE for a partner fleet.
    pub async fn read(
        peers: &Peers,
        by: OrderedBy<'_>,
        billing: Option<BillingBody>,
    ) -> Result<Option<Self>, Problem> {
        let Some(billing) = billing else {
            return Ok(None);
        };
        let customer = billing.customer.map(CustomerId::name).unwrap_or_default();
        let voucher_code = String::from(billing.voucher.unwrap_or_default());
        if customer.is_empty() && voucher_code.is_empty() {
            return Err(Problem::field(
                "billing",
                "needs a `customer` or a `voucher`",
            ));
        }
        let named = Orderer {
            customer,
            voucher_code,
            ..Orderer::default()
        };
        let orderer = match by {
            OrderedBy::Rider(rider) if named.voucher_code.is_empty() => {
                member(peers, rider, named.customer).await?
            }
            OrderedBy::Rider(rider) => Orderer {
                rider: rider.name(),
                ..named
            },
            OrderedBy::Operator(None) => Orderer {
                is_operator: true,
                ..named
            },
            OrderedBy::Operator(Some(_)) => {
                let detail = "customers belong to the house, so a partner fleet cannot order on their account; leave out `billing`";
                return Err(Problem::new(StatusCode::FORBIDDEN, "WRONG_ROLE", detail));
            }
        };
        Ok(Some(Self::new(
            orderer,
            billing.cost_centre,
            billing.fields,
        )))
    }

    /// Checks a ride against the rules of the customer.
    ///
    /// # Errors
    /// The rule that it breaks, or the error of a service.
    pub async fn authorize(
        &self,
        gateway: &Gateway,
        ride: OrderedRide<'_>,
    ) -> Result<AuthorizedRide, Problem> {
        let quote = stored_quote(&gateway.peers, ride).await?;
        let zone = shown_city(gateway, &quote.city)?.rules().time_zone;
        let pickup_at = ride.pickup_at.or(instant(quote.pickup_time));
        let local = pickup_at
            .unwrap_or_else(|| gateway.clock.now())
            .with_timezone(&zone);
        let request = AuthorizeOrderRequest {
            orderer: Some(self.orderer.clone()),
            city: quote.city.clone(),
            local_pickup_time: local.format("%Y-%m-%dT%H:%M").to_string(),
            pickup: quote.pickup,
            dropoff: quote.dropoff.filter(|_| !quote.has_no_destination),
            amount_minor: quote.price.as_ref().map_or(0, |price| price.amount_minor),
            is_for_other_passenger: ride.is_for_other_passenger,
            cost_centre: self.cost_centre.clone(),
            fields: self.fields.clone(),
        };
        let limits = call!(
            gateway.peers.identity()?.customers,
            authorize_order(request)
        )
        .await?;
        let authorized = AuthorizedRide { quote, limits };
        authorized.check_quote()?;
        Ok(authorized)
    }
}

impl AuthorizedRide {
    fn check_quote(&self) -> Result<(), Problem> {
        let payer = self.limits.payer.as_ref().ok_or_else(Problem::internal)?;
        if self.quote.customer != payer.customer {
            let detail = "the quote is for another payer; send the same `billing` with the quote and with the order";
            return Err(Problem {
                field: Some("quote_token".to_owned()),
                ..Problem::new(StatusCode::BAD_REQUEST, "QUOTE_FOR_ANOTHER_PAYER", detail)
            });
        }
        // The quote of an open order has the lowest price of any ride, which fits every limit.
        let has_limit = payer.max_ride_minor > 0 || self.limits.voucher_budget_minor > 0;
        if self.quote.has_no_destination && has_limit {
            let (status, reason) = DESTINATION_REQUIRED;
            let detail = "this account pays rides only up to a limit, so the price must be known; name a destination";
            return Err(Problem::new(status, reason, detail));
        }
        Ok(())
    }
}

/// The quote as pricing has it. The gateway does not verify tokens, and a changed price must not
/// reach the limits.
async fn stored_quote(peers: &Peers, ride: OrderedRide<'_>) -> Result<Quote, Problem> {
    let no_quote = || Problem::field("quote_token", "is no quote; send the `token` of one");
    let request = GetQuoteRequest {
        name: ride.quote.claims.quote.ok_or_else(no_quote)?.name(),
    };
    let quote = match call!(peers.pricing, get_quote(request)).await {
        Ok(found) => found.quote.ok_or_else(Problem::internal)?,
        Err(problem) if problem.reason == "QUOTE_UNKNOWN" => return Err(no_quote()),
        Err(problem) => return Err(problem),
    };
    if quote.rider != ride.rider {
        let detail = "the quote was made for somebody else; get the price again";
        return Err(Problem::new(
            StatusCode::FORBIDDEN,
            "NOT_YOUR_QUOTE",
            detail,
        ));
    }
    Ok(quote)
}

/// Checks that a rider may move their booked trip to the time of this quote. Otherwise they could
/// book within the customer's hours and limits, and then move the trip out of them.
///
/// # Errors
/// The rule that the moved trip would break, or 409 MOVE_NEEDS_OPERATOR if the rider is no member.
pub async fn check_move(
    gateway: &Gateway,
    rider: RiderId,
    trip: &Trip,
    quote: &QuoteToken,
) -> Result<(), Problem> {
    let Some(billing) = trip.billing.clone() else {
        return Ok(());
    };
    let needs_operator = || {
        let detail = "only the office can move this ride on account; call it, or cancel the ride and order another one";
        Problem::new(StatusCode::CONFLICT, "MOVE_NEEDS_OPERATOR", detail)
    };
    // The trip does not have the voucher's code, without which identity checks no voucher.
    if !billing.voucher.is_empty() {
        return Err(needs_operator());
    }
    let order = AccountOrder {
        orderer: member(&gateway.peers, rider, billing.customer).await?,
        cost_centre: billing.cost_centre,
        fields: billing.fields,
    };
    let ride = OrderedRide {
        rider: &trip.rider,
        quote,
        pickup_at: None,
        is_for_other_passenger: trip.passenger.is_some(),
    };
    match order.authorize(gateway, ride).await {
        Ok(_) => Ok(()),
        Err(problem) if problem.reason == CUSTOMER_NOT_FOUND => Err(needs_operator()),
        Err(problem) => Err(problem),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use uuid::Uuid;

    use super::*;

    #[test]
    fn an_order_is_on_account_exactly_if_it_has_billing() {
        use PaymentMethod::{Account, Card, Cash};
        let billing: BillingBody = serde_json::from_value(json!({"voucher": "GALA"})).unwrap();
        let card = Some(CardId::from(Uuid::nil()));
        for (chosen, card, billing, expected) in [
            (None, card, None, Ok(Card)),
            (Some(Cash), None, None, Ok(Cash)),
            (None, None, Some(&billing), Ok(Account)),
            (Some(Account), None, Some(&billing), Ok(Account)),
            (Some(Account), None, None, Err("billing")),
            (Some(Cash), None, Some(&billing), Err("payment_method")),
            (None, card, Some(&billing), Err("card")),
        ] {
            let method =
                payment_method(chosen, card, billing).map_err(|problem| problem.field.unwrap());
            assert_eq!(method, expected.map_err(str::to_owned));
        }
    }
}
