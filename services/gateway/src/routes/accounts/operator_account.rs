//! The routes with which operators set up their accounts, sign in, and manage each other.

use axum::{Json, extract::State, response::NoContent};
use hexcab_chassis::Secret;
use hexcab_proto::{
    convert::EnumText as _,
    identity::v1::{
        GetOperatorLinkRequest, InviteOperatorRequest, ListOperatorsRequest, OperatorRole,
        RemoveOperatorRequest, SetOperatorRoleRequest, SetUpOperatorRequest, SignInOperatorRequest,
    },
};
use hexcab_types::id::FleetId;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, de::Error as _};

use crate::{
    api::{
        problem::Problem,
        text::{EnumName, FreeText, Label, enum_value, non_empty},
    },
    call,
    callers::{access::Access, audit::ActionDetails, auth::User, fleet_access, limits::network},
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{
            Body, ClientAddress, IdempotencyKey, Operator, OperatorInPath, Query, SignInRequestId,
        },
        output::Created,
        paging::PageQuery,
        route::{Route, delete, get, post, put},
        signed_in::{Client, SignedIn, machine_now},
    },
    views::accounts::account::{LinkView, OpenedLinkView, OperatorSessionView, OperatorView},
};

/// The path of a link. The secret follows after `#`, which browsers do not send.
const LINK: &str = "/v1/operator/link";

pub fn routes() -> Vec<Route> {
    vec![
        post(LINK, Access::Everybody, open_link, "Open a one-time link of an operator")
            .details("The response has the key for an authenticator app. The link can still be used.")
            .calls(&["OperatorService/GetOperatorLink"])
            .fails(NOT_CONFIGURED),
        post("/v1/operator/set-up", Access::Everybody, set_up, "Set up an operator's account with a one-time link")
            .details(
                "This uses the link up, and signs the operator in. For an operator who has an account, it replaces the \
                 password and the authenticator app, and ends all earlier sessions.",
            )
            .calls(&["OperatorService/SetUpOperator"])
            .fails(NOT_CONFIGURED),
        post("/v1/operator/sign-in", Access::Everybody, sign_in, "Sign in as an operator")
            .details("Each code of the authenticator app works once.")
            .calls(&["OperatorService/SignInOperator"])
            .fails(NOT_CONFIGURED),
        get("/v1/operator/operators", Access::OperatorInPerson, list, "List operators")
            .details("The newest first, 100 per page.")
            .calls(&["OperatorService/ListOperators"])
            .fails(NOT_CONFIGURED),
        post("/v1/operator/operators", Access::OperatorInPerson, invite, "Invite an operator")
            .details(
                "The response has a one-time link for them. It also helps an operator who has lost their password or \
                 their phone.",
            )
            .calls(&["OperatorService/InviteOperator"])
            .fails(NOT_CONFIGURED),
        put("/v1/operator/operators/{id}/role", Access::OperatorInPerson, set_role, "Give an operator another role")
            .details("It applies within seconds. An administrator who gets another role loses the API keys and open invitations that they have \
                 created. One administrator always remains.")
            .calls(&["OperatorService/SetOperatorRole"])
            .fails(NOT_CONFIGURED),
        delete("/v1/operator/operators/{id}", Access::OperatorInPerson, remove, "Remove an operator")
            .details("They are signed out within seconds, and the API keys and open invitations that they have created are revoked. They \
                 can be invited again.")
            .calls(&["OperatorService/RemoveOperator"])
            .fails(NOT_CONFIGURED),
    ]
}

/// Reads a secret. The error does not repeat a value of another type, such as a password of digits
/// without quotes.
fn secret<'de, D: Deserializer<'de>>(json: D) -> Result<Secret, D::Error> {
    Secret::deserialize(json).map_err(|_| D::Error::custom("must be a text"))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LinkBody {
    /// The link, or only the part after `#`.
    #[serde(deserialize_with = "secret")]
    #[schemars(with = "String", example = "AZs0…")]
    link: Secret,
}

/// The secret of a link: the part after `#`, or all of the text if there is none.
fn link_secret(link: &Secret) -> String {
    let link = link.expose();
    let secret = link.rsplit_once('#').map_or(link, |(_, secret)| secret);
    secret.to_owned()
}

/// `POST /v1/operator/link`
pub async fn open_link(
    State(gateway): Shared,
    Body(body): Body<LinkBody>,
) -> Result<Json<OpenedLinkView>, Problem> {
    let request = GetOperatorLinkRequest {
        link_secret: link_secret(&body.link),
    };
    let operators = &gateway.peers.identity()?.operators;
    let link = call!(operators, get_operator_link(request)).await?;
    Ok(Json(OpenedLinkView::new(link, machine_now())))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SetUpBody {
    /// The link, or only the part after `#`.
    #[serde(deserialize_with = "secret")]
    #[schemars(with = "String", example = "AZs0…")]
    link: Secret,
    /// The address with which the first operator will sign in. Other links have one.
    #[serde(default, deserialize_with = "secret")]
    #[schemars(with = "String", example = "ana@example.com")]
    email: Secret,
    /// The new password: 10 to 256 characters.
    #[serde(deserialize_with = "secret")]
    #[schemars(with = "String", example = "a long sentence")]
    password: Secret,
    /// The code that the authenticator app shows.
    #[serde(deserialize_with = "secret")]
    #[schemars(with = "String", example = "123456")]
    code: Secret,
    /// The name of the device, for the list of sessions.
    #[serde(default)]
    #[schemars(example = &"Firefox")]
    device: FreeText,
}

/// `POST /v1/operator/set-up`
pub async fn set_up(
    State(gateway): Shared,
    SignInRequestId(request_id): SignInRequestId,
    client: Client,
    details: ActionDetails,
    Body(body): Body<SetUpBody>,
) -> Result<SignedIn<OperatorSessionView>, Problem> {
    let request = SetUpOperatorRequest {
        request_id: request_id.to_string(),
        link_secret: link_secret(&body.link),
        email: body.email.expose().to_owned(),
        password: body.password.expose().to_owned(),
        code: body.code.expose().to_owned(),
        device: body.device.into(),
    };
    let operators = &gateway.peers.identity()?.operators;
    let response = call!(operators, set_up_operator(request)).await?;
    details.set_actor(&response.operator);
    client.signed_in(response.tokens, |tokens| {
        OperatorSessionView::new(&response.operator, &response.session, tokens)
    })
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OperatorSignInBody {
    /// The operator's address.
    #[serde(deserialize_with = "secret")]
    #[schemars(with = "String", example = "ana@example.com")]
    email: Secret,
    /// Their password.
    #[serde(deserialize_with = "secret")]
    #[schemars(with = "String", example = "a long sentence")]
    password: Secret,
    /// The code that their authenticator app shows.
    #[serde(deserialize_with = "secret")]
    #[schemars(with = "String", example = "123456")]
    code: Secret,
    /// The name of the device, for the list of sessions.
    #[serde(default)]
    #[schemars(example = &"Firefox")]
    device: FreeText,
}

/// `POST /v1/operator/sign-in`
pub async fn sign_in(
    State(gateway): Shared,
    ClientAddress(address): ClientAddress,
    SignInRequestId(request_id): SignInRequestId,
    client: Client,
    details: ActionDetails,
    Body(body): Body<OperatorSignInBody>,
) -> Result<SignedIn<OperatorSessionView>, Problem> {
    let request = SignInOperatorRequest {
        request_id: request_id.to_string(),
        email: body.email.expose().to_owned(),
        password: body.password.expose().to_owned(),
        code: body.code.expose().to_owned(),
        device: body.device.into(),
        address: network(address).to_string(),
    };
    let operators = &gateway.peers.identity()?.operators;
    let response = call!(operators, sign_in_operator(request)).await?;
    details.set_actor(&response.operator);
    client.signed_in(response.tokens, |tokens| {
        OperatorSessionView::new(&response.operator, &response.session, tokens)
    })
}

#[derive(Serialize, JsonSchema)]
pub struct Operators {
    /// The operators, the newest first.
    operators: Vec<OperatorView>,
    /// The token of the next page; null on the last one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/operators`
pub async fn list(
    State(gateway): Shared,
    Query(query): Query<PageQuery>,
) -> Result<Json<Operators>, Problem> {
    let request = ListOperatorsRequest {
        page_token: query.page_token,
        ..ListOperatorsRequest::default()
    };
    let operators = &gateway.peers.identity()?.operators;
    let page = call!(operators, list_operators(request)).await?;
    Ok(Json(Operators {
        operators: page.operators.into_iter().map(Into::into).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct InvitationBody {
    /// The operator's address.
    #[schemars(example = &"ana@example.com")]
    email: Label,
    /// The partner fleet to which the operator is limited. Without it, they see everything.
    /// Somebody who is an operator already keeps their fleet.
    #[serde(default)]
    #[schemars(with = "Option<String>", example = &"acme")]
    fleet: Option<FleetId>,
    /// What the operator may do. It is required, unless they are an operator already, and so keep
    /// their role.
    #[serde(default, deserialize_with = "enum_value")]
    #[schemars(with = "Option<EnumName<OperatorRole>>")]
    role: OperatorRole,
}

/// `POST /v1/operator/operators`
pub async fn invite(
    State(gateway): Shared,
    Operator(operator): Operator,
    key: IdempotencyKey,
    details: ActionDetails,
    Body(body): Body<InvitationBody>,
) -> Result<Created<LinkView>, Problem> {
    let email = String::from(body.email);
    if email.trim().is_empty() {
        return Err(Problem::field("email", "is required"));
    }
    let request = InviteOperatorRequest {
        request_id: key.or_generate().to_string(),
        email: email.clone(),
        invited_by: operator.name(),
        fleet: fleet_access::name(body.fleet.as_ref()),
        role: body.role.into(),
    };
    let operators = &gateway.peers.identity()?.operators;
    let invited = call!(operators, invite_operator(request)).await?;
    details.set_object(email);
    Ok(Created(LinkView::new(invited, LINK, machine_now())))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RoleBody {
    /// What the operator may do.
    #[serde(deserialize_with = "enum_value")]
    #[schemars(with = "EnumName<OperatorRole>")]
    role: OperatorRole,
}

/// `PUT /v1/operator/operators/{id}/role`
pub async fn set_role(
    State(gateway): Shared,
    OperatorInPath(operator): OperatorInPath,
    key: IdempotencyKey,
    details: ActionDetails,
    Body(body): Body<RoleBody>,
) -> Result<Json<OperatorView>, Problem> {
    details.set_note(body.role.text());
    let request = SetOperatorRoleRequest {
        request_id: key.or_generate().to_string(),
        operator: operator.name(),
        role: body.role.into(),
    };
    let operators = &gateway.peers.identity()?.operators;
    let changed = call!(operators, set_operator_role(request)).await?;
    gateway.browsers.forget(User::Operator(operator), None);
    let operator = changed.operator.ok_or_else(Problem::internal)?;
    Ok(Json(operator.into()))
}

/// `DELETE /v1/operator/operators/{id}`
pub async fn remove(
    State(gateway): Shared,
    OperatorInPath(operator): OperatorInPath,
    key: IdempotencyKey,
) -> Result<NoContent, Problem> {
    let request = RemoveOperatorRequest {
        request_id: key.or_generate().to_string(),
        operator: operator.name(),
    };
    let operators = &gateway.peers.identity()?.operators;
    call!(operators, remove_operator(request)).await?;
    Ok(NoContent)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_can_be_sent_whole_or_only_its_secret() {
        for link in ["AZs0", "#AZs0", "https://ops.example/v1/operator/link#AZs0"] {
            assert_eq!(link_secret(&Secret::new(link)), "AZs0");
        }
    }
}
