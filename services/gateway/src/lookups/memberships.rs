//! The customers on whose account a rider may order. A customer names its members by phone number
//! or e-mail address. Identity knows the rider's number, and notification their confirmed address.

use hexcab_proto::{
    identity::v1::{ListMembershipsRequest, Membership},
    notification::v1::GetPreferencesRequest,
};
use hexcab_types::RiderId;

use crate::{api::problem::Problem, call, cells::CellPeers, peers::Peers};

/// The e-mail address that the rider has confirmed; empty if there is none.
///
/// # Errors
/// The error of the notification service.
pub async fn confirmed_email(peers: &Peers, rider: RiderId) -> Result<String, Problem> {
    let Ok(notification) = peers.notification() else {
        return Ok(String::new());
    };
    let request = GetPreferencesRequest { user: rider.name() };
    let found = call!(notification.preferences, get_preferences(request)).await?;
    let confirmed = found.preferences.filter(|known| known.email_confirmed);
    Ok(confirmed.map(|known| known.email).unwrap_or_default())
}

/// The memberships of the rider's phone number and of this address.
///
/// # Errors
/// The error of the identity service.
pub async fn list(
    peers: &Peers,
    rider: RiderId,
    confirmed_email: String,
) -> Result<Vec<Membership>, Problem> {
    let Ok(identity) = peers.identity() else {
        return Ok(Vec::new());
    };
    let request = ListMembershipsRequest {
        rider: rider.name(),
        confirmed_email,
        phone: String::new(),
    };
    Ok(call!(identity.customers, list_memberships(request))
        .await?
        .memberships)
}

/// The memberships of a number that has no account.
///
/// # Errors
/// The error of the identity service.
pub async fn list_of_phone(peers: &Peers, phone: String) -> Result<Vec<Membership>, Problem> {
    let request = ListMembershipsRequest {
        phone,
        ..ListMembershipsRequest::default()
    };
    Ok(
        call!(peers.identity()?.customers, list_memberships(request))
            .await?
            .memberships,
    )
}

/// The e-mail addresses that the rider has confirmed. Each cell has its own preferences.
///
/// # Errors
/// The error of a cell's notification service.
pub async fn confirmed_emails(cells: &[CellPeers], rider: RiderId) -> Result<Vec<String>, Problem> {
    let mut emails = Vec::new();
    for cell in cells {
        let email = confirmed_email(&cell.peers, rider)
            .await
            .map_err(|problem| cell.named_in(problem))?;
        if !email.is_empty() && !emails.contains(&email) {
            emails.push(email);
        }
    }
    Ok(emails)
}

/// The memberships of the rider's phone number and of all these addresses, each once.
///
/// # Errors
/// The error of the identity service.
pub async fn list_all(
    peers: &Peers,
    rider: RiderId,
    confirmed_emails: &[String],
) -> Result<Vec<Membership>, Problem> {
    let mut all = list(peers, rider, String::new()).await?;
    for email in confirmed_emails {
        for membership in list(peers, rider, email.clone()).await? {
            if !all.contains(&membership) {
                all.push(membership);
            }
        }
    }
    Ok(all)
}
