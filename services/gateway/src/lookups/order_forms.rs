//! Reads the customers on whose account a rider may order.

use hexcab_types::RiderId;

use super::memberships::{confirmed_email, list};
use crate::{api::problem::Problem, peers::Peers, views::billing::OrderFormView};

/// The customers on whose account a rider may order. While notification is unavailable, these are
/// only those that know the rider's phone number.
///
/// # Errors
/// The error of the identity service.
pub async fn order_forms(peers: &Peers, rider: RiderId) -> Result<Vec<OrderFormView>, Problem> {
    let email = confirmed_email(peers, rider).await.unwrap_or_else(|problem| {
        tracing::warn!(%problem, "cannot read a rider's e-mail address; its memberships are left out");
        String::new()
    });
    Ok(forms(list(peers, rider, email).await?))
}

/// Like [`order_forms`], for a number that has no account.
///
/// # Errors
/// The error of the identity service.
pub async fn order_forms_of_phone(
    peers: &Peers,
    phone: String,
) -> Result<Vec<OrderFormView>, Problem> {
    Ok(forms(
        super::memberships::list_of_phone(peers, phone).await?,
    ))
}

fn forms(memberships: Vec<hexcab_proto::identity::v1::Membership>) -> Vec<OrderFormView> {
    memberships
        .into_iter()
        .filter(|membership| !membership.is_blocked)
        .filter_map(|membership| membership.payer.map(Into::into))
        .collect()
}
