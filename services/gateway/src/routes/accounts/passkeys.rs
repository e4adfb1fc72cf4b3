//! The routes with which operators manage their passkeys and recovery codes, and sign in with a
//! passkey.

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::identity::v1::{
    AddPasskeyRequest, CountRecoveryCodesRequest, CreateRecoveryCodesRequest, ListPasskeysRequest,
    Passkey, PreparePasskeyRequest, PreparePasskeySignInRequest, RemovePasskeyRequest,
    RenamePasskeyRequest, SignInWithPasskeyRequest,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::{
    api::{
        problem::Problem,
        text::{FreeText, non_empty},
    },
    call,
    callers::{access::Access, audit::ActionDetails, fleet_access::FleetRule, limits::network},
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{
            Body, ClientAddress, IdempotencyKey, Operator, PasskeyInPath, Query, SignInRequestId,
        },
        output::Created,
        paging::PageQuery,
        route::{Route, delete, get, post, put},
        signed_in::{Client, SignedIn, machine_now},
    },
    views::accounts::{
        account::OperatorSessionView,
        passkey::{BrowserOptionsView, PasskeyView, RecoveryCodesView, UnusedCodesView},
    },
};

pub fn routes() -> Vec<Route> {
    const ACCESS: Access = Access::OperatorInAnyRole;
    vec![
        post("/v1/operator/sign-in/passkey/options", Access::Everybody, prepare_sign_in, "Start to sign in with a passkey")
            .details("The response has the options for `navigator.credentials.get`. They work once, within 5 minutes.")
            .calls(&["PasskeyService/PreparePasskeySignIn"])
            .fails(NOT_CONFIGURED),
        post("/v1/operator/sign-in/passkey", Access::Everybody, sign_in, "Sign in with a passkey")
            .details("The passkey tells who signs in, so there is no e-mail address.")
            .calls(&["PasskeyService/SignInWithPasskey"])
            .fails(NOT_CONFIGURED),
        get("/v1/operator/passkeys", ACCESS, list, "List the own passkeys")
            .for_fleets(FleetRule::Own)
            .details("The newest first, 100 per page.")
            .calls(&["PasskeyService/ListPasskeys"])
            .fails(NOT_CONFIGURED),
        post("/v1/operator/passkeys/options", ACCESS, prepare, "Start to add a passkey")
            .for_fleets(FleetRule::Own)
            .details("The response has the options for `navigator.credentials.create`. They work once, within 5 minutes.")
            .calls(&["PasskeyService/PreparePasskey"])
            .fails(NOT_CONFIGURED),
        post("/v1/operator/passkeys", ACCESS, add, "Add a passkey")
            .for_fleets(FleetRule::Own)
            .calls(&["PasskeyService/AddPasskey"])
            .fails(NOT_CONFIGURED),
        put("/v1/operator/passkeys/{id}", ACCESS, rename, "Rename your passkey")
            .for_fleets(FleetRule::Own)
            .calls(&["PasskeyService/RenamePasskey"])
            .fails(NOT_CONFIGURED),
        delete("/v1/operator/passkeys/{id}", ACCESS, remove, "Remove your passkey")
            .for_fleets(FleetRule::Own)
            .calls(&["PasskeyService/RemovePasskey"])
            .fails(NOT_CONFIGURED),
        get("/v1/operator/recovery-codes", ACCESS, count_codes, "Count the own recovery codes that are left")
            .for_fleets(FleetRule::Own)
            .calls(&["RecoveryCodeService/CountRecoveryCodes"])
            .fails(NOT_CONFIGURED),
        post("/v1/operator/recovery-codes", ACCESS, create_codes, "Make recovery codes")
            .for_fleets(FleetRule::Own)
            .details(
                "An operator who has lost their phone signs in with one in place of a code of the authenticator app. The \
                 codes are in this response, and never shown again. They replace all earlier ones.",
            )
            .calls(&["RecoveryCodeService/CreateRecoveryCodes"])
            .fails(NOT_CONFIGURED),
    ]
}

/// `POST /v1/operator/sign-in/passkey/options`
pub async fn prepare_sign_in(State(gateway): Shared) -> Result<Json<BrowserOptionsView>, Problem> {
    let passkeys = &gateway.peers.identity()?.passkeys;
    let request = PreparePasskeySignInRequest {};
    let prepared = call!(passkeys, prepare_passkey_sign_in(request)).await?;
    let options = (prepared.options_json, prepared.expire_time);
    BrowserOptionsView::new(&options.0, options.1, machine_now()).map(Json)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PasskeySignInBody {
    /// The result of `navigator.credentials.get`, as its method `toJSON` returns it.
    credential: Map<String, Value>,
    /// The name of the device, for the list of sessions.
    #[serde(default)]
    #[schemars(example = &"Firefox")]
    device: FreeText,
}

/// `POST /v1/operator/sign-in/passkey`
pub async fn sign_in(
    State(gateway): Shared,
    ClientAddress(address): ClientAddress,
    SignInRequestId(request_id): SignInRequestId,
    client: Client,
    details: ActionDetails,
    Body(body): Body<PasskeySignInBody>,
) -> Result<SignedIn<OperatorSessionView>, Problem> {
    let request = SignInWithPasskeyRequest {
        request_id: request_id.to_string(),
        credential_json: Value::Object(body.credential).to_string(),
        device: body.device.into(),
        address: network(address).to_string(),
    };
    let passkeys = &gateway.peers.identity()?.passkeys;
    let response = call!(passkeys, sign_in_with_passkey(request)).await?;
    details.set_actor(&response.operator);
    client.signed_in(response.tokens, |tokens| {
        OperatorSessionView::new(&response.operator, &response.session, tokens)
    })
}

#[derive(Serialize, JsonSchema)]
pub struct Passkeys {
    /// The passkeys, the newest first.
    passkeys: Vec<PasskeyView>,
    /// The token of the next page; null on the last one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/passkeys`
pub async fn list(
    State(gateway): Shared,
    Operator(operator): Operator,
    Query(query): Query<PageQuery>,
) -> Result<Json<Passkeys>, Problem> {
    let request = ListPasskeysRequest {
        operator: operator.name(),
        page_token: query.page_token,
        ..ListPasskeysRequest::default()
    };
    let passkeys = &gateway.peers.identity()?.passkeys;
    let page = call!(passkeys, list_passkeys(request)).await?;
    Ok(Json(Passkeys {
        passkeys: page.passkeys.into_iter().map(Into::into).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}

/// `POST /v1/operator/passkeys/options`
pub async fn prepare(
    State(gateway): Shared,
    Operator(operator): Operator,
) -> Result<Json<BrowserOptionsView>, Problem> {
    let request = PreparePasskeyRequest {
        operator: operator.name(),
    };
    let passkeys = &gateway.peers.identity()?.passkeys;
    let prepared = call!(passkeys, prepare_passkey(request)).await?;
    let options = (prepared.options_json, prepared.expire_time);
    BrowserOptionsView::new(&options.0, options.1, machine_now()).map(Json)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPasskeyBody {
    /// What to call the passkey, at most 60 characters: the device or the password manager that has
    /// it.
    #[schemars(example = &"laptop")]
    title: FreeText,
    /// The result of `navigator.credentials.create`, as its method `toJSON` returns it.
    credential: Map<String, Value>,
}

/// `POST /v1/operator/passkeys`
pub async fn add(
    State(gateway): Shared,
    Operator(operator): Operator,
    key: IdempotencyKey,
    details: ActionDetails,
    Body(body): Body<NewPasskeyBody>,
) -> Result<Created<PasskeyView>, Problem> {
    let request = AddPasskeyRequest {
        request_id: key.or_generate().to_string(),
        operator: operator.name(),
        title: body.title.into(),
        credential_json: Value::Object(body.credential).to_string(),
    };
    let passkeys = &gateway.peers.identity()?.passkeys;
    let added = call!(passkeys, add_passkey(request)).await?;
    let passkey: Passkey = added.passkey.ok_or_else(Problem::internal)?;
    details.set_object(&passkey.name);
    Ok(Created(passkey.into()))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RenameBody {
    /// What to call the passkey, at most 60 characters.
    #[schemars(example = &"laptop")]
    title: FreeText,
}

/// `PUT /v1/operator/passkeys/{id}`
pub async fn rename(
    State(gateway): Shared,
    Operator(operator): Operator,
    PasskeyInPath(passkey): PasskeyInPath,
    key: IdempotencyKey,
    Body(body): Body<RenameBody>,
) -> Result<Json<PasskeyView>, Problem> {
    let request = RenamePasskeyRequest {
        request_id: key.or_generate().to_string(),
        operator: operator.name(),
        passkey: passkey.name(),
        title: body.title.into(),
    };
    let passkeys = &gateway.peers.identity()?.passkeys;
    let renamed = call!(passkeys, rename_passkey(request)).await?;
    let passkey = renamed.passkey.ok_or_else(Problem::internal)?;
    Ok(Json(passkey.into()))
}

/// `DELETE /v1/operator/passkeys/{id}`
pub async fn remove(
    State(gateway): Shared,
    Operator(operator): Operator,
    PasskeyInPath(passkey): PasskeyInPath,
    key: IdempotencyKey,
) -> Result<NoContent, Problem> {
    let request = RemovePasskeyRequest {
        request_id: key.or_generate().to_string(),
        operator: operator.name(),
        passkey: passkey.name(),
    };
    let passkeys = &gateway.peers.identity()?.passkeys;
    call!(passkeys, remove_passkey(request)).await?;
    Ok(NoContent)
}

/// `GET /v1/operator/recovery-codes`
pub async fn count_codes(
    State(gateway): Shared,
    Operator(operator): Operator,
) -> Result<Json<UnusedCodesView>, Problem> {
    let request = CountRecoveryCodesRequest {
        operator: operator.name(),
    };
    let codes = &gateway.peers.identity()?.recovery_codes;
    let counted = call!(codes, count_recovery_codes(request)).await?;
    Ok(Json(counted.into()))
}

/// `POST /v1/operator/recovery-codes`
pub async fn create_codes(
    State(gateway): Shared,
    Operator(operator): Operator,
    key: IdempotencyKey,
) -> Result<Created<RecoveryCodesView>, Problem> {
    let request = CreateRecoveryCodesRequest {
        request_id: key.or_generate().to_string(),
        operator: operator.name(),
    };
    let codes = &gateway.peers.identity()?.recovery_codes;
    let created = call!(codes, create_recovery_codes(request)).await?;
    let codes = created.codes;
    Ok(Created(RecoveryCodesView { codes }))
}
