//! The routes for signing in by phone, and for the sessions of all users.

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::identity::v1::{
    ListSessionsRequest, RefreshSessionRequest, Role, SendCodeRequest, SignInRequest,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::{
        phone,
        problem::Problem,
        text::{EnumName, FreeText, Label, enum_value},
    },
    call,
    callers::{
        access::{Access, Objects},
        fleet_access::FleetRule,
        limits::network,
    },
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, Caller, ClientAddress, Session, SignInRequestId},
        route::{Route, delete, get, post},
        signed_in::{Client, SignedIn, machine_now, tokens},
    },
    views::accounts::sign_in::{CodeView, SessionView, SignedInView, TokensView},
    workflows::sign_out::end_sessions,
};

pub fn routes() -> Vec<Route> {
    vec![
        post("/v1/sign-in/code", Access::Everybody, send_code, "Send a code to a phone")
            .details("The code is valid for 5 minutes and 5 tries. A retry with the same key sends no second code.")
            .calls(&["IdentityService/SendCode"])
            .fails(NOT_CONFIGURED),
        post("/v1/sign-in", Access::Everybody, sign_in, "Sign in with the code")
            .details("The first sign-in of a phone number in a role creates its account.")
            .calls(&["IdentityService/SignIn"])
            .fails(NOT_CONFIGURED),
        post("/v1/sessions/refresh", Access::Everybody, refresh, "Get new tokens")
            .details("A client that lost the response sends the request again, and gets the same refresh token.")
            .calls(&["IdentityService/RefreshSession"])
            .fails(NOT_CONFIGURED),
        get("/v1/sessions", Access::Users(Objects::Own), sessions, "List the devices on which the user is signed in")
            .for_fleets(FleetRule::Own)
            .calls(&["IdentityService/ListSessions"])
            .fails(NOT_CONFIGURED),
        delete("/v1/sessions", Access::Users(Objects::Own), end_all, "Sign out everywhere")
            .for_fleets(FleetRule::Own)
            .calls(&["IdentityService/EndSessions"])
            .fails(NOT_CONFIGURED),
        delete("/v1/sessions/{id}", Access::Users(Objects::Own), end, "Sign out of one device")
            .for_fleets(FleetRule::Own)
            .details("A session that has ended, or is not the user's own, is no error.")
            .calls(&["IdentityService/EndSessions"])
            .fails(NOT_CONFIGURED),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CodeBody {
    /// The phone number. It needs a country code unless it is of the country of all cities. Spaces,
    /// dashes and brackets are ignored.
    #[schemars(example = &"+14155550100")]
    pub(crate) phone: Label,
    /// What the account is for.
    #[serde(deserialize_with = "enum_value")]
    #[schemars(with = "EnumName<Role>")]
    pub(crate) role: Role,
    /// A random UUID that the app creates at its first start, and keeps. The code then works only
    /// together with it, and others who request or enter codes for the same number do not keep the
    /// user out.
    #[serde(default)]
    pub(crate) installation: Option<Uuid>,
}

/// `POST /v1/sign-in/code`: sends a code to a phone.
pub async fn send_code(
    State(gateway): Shared,
    ClientAddress(address): ClientAddress,
    SignInRequestId(request_id): SignInRequestId,
    Body(body): Body<CodeBody>,
) -> Result<Json<CodeView>, Problem> {
    let phone = phone::without_city(&body.phone, gateway.shown_cities.country(None))?;
    let request = SendCodeRequest {
        request_id: request_id.to_string(),
        phone: phone.clone(),
        role: body.role.into(),
        address: network(address).to_string(),
        installation: installation_text(body.installation),
    };
    let response = gateway.peers.send_code(request).await?;
    Ok(Json(CodeView::new(response, phone, machine_now())))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SignInBody {
    /// The phone number. It needs a country code unless it is of the country of all cities. Spaces,
    /// dashes and brackets are ignored.
    #[schemars(example = &"+14155550100")]
    pub(crate) phone: Label,
    /// What the account is for.
    #[serde(deserialize_with = "enum_value")]
    #[schemars(with = "EnumName<Role>")]
    pub(crate) role: Role,
    /// The six digits that were sent to the phone.
    #[schemars(example = &"123456")]
    pub(crate) code: Label,
    /// The name of the device, for the list of sessions.
    #[serde(default)]
    #[schemars(example = &"Pixel 9")]
    pub(crate) device: FreeText,
    /// The same as in `POST /v1/sign-in/code`.
    #[serde(default)]
    pub(crate) installation: Option<Uuid>,
}

/// `POST /v1/sign-in`: starts a session with the code.
pub async fn sign_in(
    State(gateway): Shared,
    SignInRequestId(request_id): SignInRequestId,
    client: Client,
    Body(body): Body<SignInBody>,
) -> Result<SignedIn<SignedInView>, Problem> {
    let request = SignInRequest {
        request_id: request_id.to_string(),
        phone: phone::without_city(&body.phone, gateway.shown_cities.country(None))?,
        role: body.role.into(),
        code: body.code.into(),
        device: body.device.into(),
        installation: installation_text(body.installation),
    };
    let mut response = call!(gateway.peers.identity()?.accounts, sign_in(request)).await?;
    client.signed_in(response.tokens.take(), |tokens| {
        SignedInView::new(&response, body.role, tokens)
    })
}

fn installation_text(id: Option<Uuid>) -> String {
    id.map(|id| id.to_string()).unwrap_or_default()
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RefreshBody {
    /// The newest refresh token of the session.
    #[schemars(example = &"a1f0c2…")]
    pub(crate) refresh_token: String,
}

/// `POST /v1/sessions/refresh`: exchanges a refresh token for new tokens.
pub async fn refresh(
    State(gateway): Shared,
    Body(body): Body<RefreshBody>,
) -> Result<Json<TokensView>, Problem> {
    let request = RefreshSessionRequest {
        refresh_token: body.refresh_token,
    };
    let response = call!(gateway.peers.identity()?.accounts, refresh_session(request)).await?;
    tokens(response.tokens).map(Json)
}

#[derive(Serialize, JsonSchema)]
pub struct Sessions {
    /// The sessions, the newest first.
    sessions: Vec<SessionView>,
}

/// `GET /v1/sessions`: the caller's open sessions.
pub async fn sessions(
    State(gateway): Shared,
    Caller(user): Caller,
) -> Result<Json<Sessions>, Problem> {
    let request = ListSessionsRequest {
        account: user.to_string(),
    };
    let response = call!(gateway.peers.identity()?.accounts, list_sessions(request)).await?;
    let sessions = response.sessions.into_iter().map(Into::into).collect();
    Ok(Json(Sessions { sessions }))
}

/// `DELETE /v1/sessions/{id}`: signs out one device of the caller.
pub async fn end(
    State(gateway): Shared,
    Caller(user): Caller,
    Session(id): Session,
) -> Result<NoContent, Problem> {
    end_sessions(&gateway, user, Some(id)).await
}

/// `DELETE /v1/sessions`: signs the caller out everywhere.
pub async fn end_all(State(gateway): Shared, Caller(user): Caller) -> Result<NoContent, Problem> {
    end_sessions(&gateway, user, None).await
}
