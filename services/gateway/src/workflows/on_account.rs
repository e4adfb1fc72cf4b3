//! Orders that a customer pays by invoice, for every way to order.
//!
//! Identity says who pays, at which prices, and whether the order keeps to the customer's rules.
//! Payment then reserves the price against the credit limit ([`credit`]), and only then the trip is
//! created or changed. [`check::check_order`] does both, for new orders and for their [`change`].
//!
//! Invariant: an order or a change without an answer of both is refused. The ride itself is not
//! checked, so nobody is refused at the door.

pub(crate) mod addresses;
pub mod change;
pub mod check;
pub mod correction;
pub mod credit;
pub mod ordered_ride;

use hexcab_proto::{
    common::v1::BillingField,
    identity::v1::{FindPayerRequest, Orderer, Payer},
    trip::v1::PaymentMethod,
};
use hexcab_types::{
    ApiKeyId, CardId, RiderId,
    id::{CustomerId, FleetId},
};
use http::StatusCode;

use crate::{
    api::{
        billing::{BillingBody, BillingFieldBody},
        problem::Problem,
        text::Line,
    },
    call,
    callers::auth::{Login, User},
    lookups::memberships::confirmed_email,
    peers::Peers,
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
    /// An API key of the house that is limited to its own orders. Identity knows its customers.
    LimitedKey(ApiKeyId),
}

impl<'a> OrderedBy<'a> {
    /// The operator or API key that orders for a caller.
    pub fn office(login: &'a Login) -> Self {
        if let User::Operator(key) = login.user
            && login.has_only_own_orders()
            && login.fleet.is_none()
        {
            Self::LimitedKey(key.uuid().into())
        } else {
            Self::Operator(login.fleet.as_ref())
        }
    }
}

/// Who orders on which account, and what they have entered for the invoice.
#[derive(Debug, Clone)]
pub struct AccountOrder {
    orderer: Orderer,
    cost_centre: String,
    fields: Vec<BillingField>,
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
            OrderedBy::LimitedKey(key) => Orderer {
                key: key.name(),
                ..named
            },
            OrderedBy::Operator(Some(_)) => {
                let detail = "customers belong to the host fleet, so a partner fleet cannot order on their account; leave out `billing`";
                return Err(Problem::new(StatusCode::FORBIDDEN, "WRONG_ROLE", detail));
            }
        };
        Ok(Some(Self::new(
            orderer,
            billing.cost_centre,
            billing.fields,
        )))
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
