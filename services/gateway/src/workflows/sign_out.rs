//! Ends a user's sessions.

use axum::response::NoContent;
use hexcab_proto::identity::v1::EndSessionsRequest;
use hexcab_types::SessionId;

use crate::{api::problem::Problem, call, callers::auth::User, gateway::Gateway};

/// Ends one session of the user, or all of them.
pub async fn end_sessions(
    gateway: &Gateway,
    user: User,
    session: Option<SessionId>,
) -> Result<NoContent, Problem> {
    let request = EndSessionsRequest {
        account: user.to_string(),
        session: session.map_or_else(String::new, SessionId::name),
    };
    call!(gateway.peers.identity()?.accounts, end_sessions(request)).await?;
    gateway.browsers.forget(user, session);
    Ok(NoContent)
}
