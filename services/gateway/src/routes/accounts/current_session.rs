//! The routes with which an app learns who has signed in, and signs out; and the public keys of
//! access tokens.

use axum::{Json, extract::State};
use hexcab_proto::identity::v1::{GetSessionRequest, GetSessionResponse};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    api::problem::Problem,
    call,
    callers::{
        access::{Access, Objects},
        fleet_access::FleetRule,
    },
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{BrowserCookie, LoggedIn},
        route::{Route, delete, get},
        signed_in::SignedOut,
    },
    views::accounts::session::{CurrentSessionView, KeyView},
    workflows::sign_out::end_sessions,
};

pub fn routes() -> Vec<Route> {
    vec![
        get("/v1/sessions/current", Access::Users(Objects::Own), current, "Get who has signed in, and on which device")
            .for_fleets(FleetRule::Own)
            .details("A token that is not from `POST /v1/sign-in` has no session.")
            .calls(&["SessionService/GetSession"])
            .fails(NOT_CONFIGURED),
        delete("/v1/sessions/current", Access::Users(Objects::Own), sign_out, "Sign out")
            .for_fleets(FleetRule::Own)
            .details("This ends the session of the cookie or token, and deletes the cookie.")
            .calls(&["IdentityService/EndSessions"])
            .fails(NOT_CONFIGURED),
        get("/.well-known/jwks.json", Access::Everybody, keys, "Get the public keys of access tokens")
            .details(
                "A JSON Web Key Set (RFC 7517), with which other systems can verify access tokens. Read it again after 5 minutes, \
                 or when a token names an unknown key.",
            ),
    ]
}

/// `GET /v1/sessions/current`
pub async fn current(
    State(gateway): Shared,
    LoggedIn(login): LoggedIn,
) -> Result<Json<CurrentSessionView>, Problem> {
    let found = match login.session {
        Some(session) => {
            let name = session.id.name();
            let sessions = &gateway.peers.identity()?.sessions;
            call!(sessions, get_session(GetSessionRequest { name })).await?
        }
        None => GetSessionResponse::default(),
    };
    Ok(Json(CurrentSessionView::new(&login, found)))
}

/// `DELETE /v1/sessions/current`
pub async fn sign_out(
    State(gateway): Shared,
    LoggedIn(login): LoggedIn,
    BrowserCookie(cookie): BrowserCookie,
) -> Result<SignedOut, Problem> {
    let Some(session) = login.session else {
        return Ok(SignedOut(None));
    };
    end_sessions(&gateway, login.user, Some(session.id)).await?;
    Ok(SignedOut(cookie.delete().filter(|_| session.is_browser)))
}

#[derive(Serialize, JsonSchema)]
pub struct Keys {
    /// The keys, the newest first.
    keys: Vec<KeyView>,
}

/// `GET /.well-known/jwks.json`
pub async fn keys(State(gateway): Shared) -> Json<Keys> {
    let keys = gateway.user_keys.all();
    Json(Keys {
        keys: keys.iter().map(Into::into).collect(),
    })
}
