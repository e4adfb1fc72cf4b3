//! The routes for the members and desks that may order at a customer's cost.

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::identity::v1::{
    CreateDeskRequest, Desk, GetCustomerRequest, ListDesksRequest, ListMembersRequest, Member,
    RemoveDeskRequest, RemoveMemberRequest, SaveMembersRequest,
};
use hexcab_types::{Timestamp, id::DeskId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{
    PageQuery, READ, WRITE,
    view::{limit, shown_limit},
};
use crate::{
    api::{
        phone,
        problem::Problem,
        text::{Line, non_empty},
    },
    call,
    callers::{
        access::{Access, Scope},
        audit::ActionDetails,
    },
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, CustomerInPath, IdempotencyKey, Query},
        output::Created,
        route::{Route, delete, get, post},
    },
    views::{instant, resource_id},
};

const NOT_SAVED: &[(StatusCode, &str)] = &[
    NOT_CONFIGURED[0],
    (StatusCode::BAD_REQUEST, "PHONE_INVALID"),
];

pub fn routes() -> Vec<Route> {
    const MEMBERS: &str = "/v1/operator/customers/{id}/members";
    const DESKS: &str = "/v1/operator/customers/{id}/desks";
    // The link of a desk books rides, which the API key that would create it need not be allowed to.
    const IN_PERSON: Access = Access::OperatorWith(Scope::PaymentsWrite);
    const CONTACTS: Access = Access::OperatorOrKey {
        role: Scope::PaymentsWrite,
        key: Scope::PaymentsRead,
    };
    vec![
        get(MEMBERS, CONTACTS, list_members, "List the members of a customer")
            .details("The newest first, 100 per page. The role of an operator needs `payments:write`, because it has phone numbers.")
            .calls(&["OrdererService/ListMembers"])
            .fails(NOT_CONFIGURED),
        post(MEMBERS, WRITE, save_members, "Add members to a customer, or change their limits")
            .details("A member need not have an account yet. One with the same contact is replaced.")
            .calls(&["CustomerService/GetCustomer", "OrdererService/SaveMembers"])
            .fails(NOT_SAVED),
        delete(MEMBERS, WRITE, remove_member, "Remove a member of a customer")
            .calls(&["OrdererService/RemoveMember"])
            .fails(NOT_CONFIGURED),
        get(DESKS, READ, list_desks, "List the desks of a customer")
            .calls(&["OrdererService/ListDesks"])
            .fails(NOT_CONFIGURED),
        post(DESKS, IN_PERSON, create_desk, "Create a desk of a customer")
            .details("The response has the link of the desk, which is never shown again. Whoever has it can order.")
            .calls(&["OrdererService/CreateDesk"])
            .fails(NOT_CONFIGURED),
        delete(DESKS, WRITE, remove_desk, "Remove a desk of a customer")
            .details("Its link stops working immediately.")
            .calls(&["OrdererService/RemoveDesk"])
            .fails(NOT_CONFIGURED),
    ]
}

/// A rider who may order at a customer's cost.
#[derive(Serialize, JsonSchema)]
struct MemberView {
    /// The id.
    #[schemars(with = "Uuid")]
    id: String,
    /// Their phone number or e-mail address.
    #[schemars(example = &"+14155550100")]
    contact: String,
    /// The code of the only cost centre that they may use; null for all.
    cost_centre: Option<String>,
    /// The highest price of a ride; null for only the customer's limit.
    max_ride_minor: Option<i64>,
    /// Whether they may name another passenger.
    orders_for_others: bool,
    /// When they were added.
    created_at: Option<Timestamp>,
}

#[derive(Serialize, JsonSchema)]
pub struct MemberPage {
    /// The members, the newest first.
    members: Vec<MemberView>,
    /// The token of the next page; null on the last one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/customers/{id}/members`
pub async fn list_members(
    State(gateway): Shared,
    CustomerInPath(customer): CustomerInPath,
    Query(query): Query<PageQuery>,
) -> Result<Json<MemberPage>, Problem> {
    let request = ListMembersRequest {
        customer: customer.name(),
        page_size: 0,
        page_token: query.page_token.into(),
    };
    let orderers = &gateway.peers.identity()?.orderers;
    let page = call!(orderers, list_members(request)).await?;
    let view = |member: Member| MemberView {
        id: resource_id(&member.name),
        contact: member.contact,
        cost_centre: non_empty(member.cost_centre),
        max_ride_minor: shown_limit(member.max_ride_minor),
        orders_for_others: member.orders_for_others,
        created_at: instant(member.create_time),
    };
    Ok(Json(MemberPage {
        members: page.members.into_iter().map(view).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MembersBody {
    /// The members, at most 1,000.
    members: Vec<MemberBody>,
}

/// A new or changed member.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct MemberBody {
    /// The phone number with which the rider signs in, or the e-mail address that they confirm in
    /// the app. A number needs a country code unless it is of the country of the customer's city.
    #[schemars(example = &"+14155550100")]
    contact: Line<254>,
    /// The code of the only cost centre that they may use.
    #[serde(default)]
    #[schemars(example = &"4100")]
    cost_centre: Option<Line<40>>,
    /// The highest price of a ride, if it is lower than the customer's.
    #[serde(default)]
    #[schemars(example = 5_000)]
    max_ride_minor: Option<i64>,
    /// Whether they may name another passenger.
    #[serde(default)]
    orders_for_others: bool,
}

impl MemberBody {
    fn into_proto(self, index: usize, country: Option<&str>) -> Result<Member, Problem> {
        let field = |name| format!("members[{index}].{name}");
        let contact = String::from(self.contact);
        Ok(Member {
            contact: if contact.contains('@') {
                contact
            } else {
                phone::international(&contact, country, &field("contact"))?
            },
            cost_centre: self.cost_centre.unwrap_or_default().into(),
            max_ride_minor: limit(self.max_ride_minor, &field("max_ride_minor"))?,
            orders_for_others: self.orders_for_others,
            ..Member::default()
        })
    }
}

/// `POST /v1/operator/customers/{id}/members`
pub async fn save_members(
    State(gateway): Shared,
    CustomerInPath(id): CustomerInPath,
    key: IdempotencyKey,
    Body(body): Body<MembersBody>,
) -> Result<NoContent, Problem> {
    let identity = gateway.peers.identity()?;
    let request = GetCustomerRequest { name: id.name() };
    let found = call!(identity.customers, get_customer(request)).await?;
    let city = found.customer.map(|customer| customer.city);
    let country = gateway.shown_cities.country(city.as_deref());
    let members = body
        .members
        .into_iter()
        .enumerate()
        .map(|(index, member)| member.into_proto(index, country.as_deref()));
    let request = SaveMembersRequest {
        request_id: key.or_generate().to_string(),
        customer: id.name(),
        members: members.collect::<Result<_, _>>()?,
    };
    call!(identity.orderers, save_members(request)).await?;
    Ok(NoContent)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberQuery {
    /// The id of the member.
    member: Uuid,
}

/// `DELETE /v1/operator/customers/{id}/members`
pub async fn remove_member(
    State(gateway): Shared,
    CustomerInPath(customer): CustomerInPath,
    key: IdempotencyKey,
    Query(query): Query<MemberQuery>,
) -> Result<NoContent, Problem> {
    let request = RemoveMemberRequest {
        request_id: key.or_generate().to_string(),
        customer: customer.name(),
        member: format!("members/{}", query.member),
    };
    call!(gateway.peers.identity()?.orderers, remove_member(request)).await?;
    Ok(NoContent)
}

/// A reception that orders for guests with a secret link.
#[derive(Serialize, JsonSchema)]
struct CustomerDeskView {
    /// The id.
    #[schemars(with = "Uuid")]
    id: String,
    /// Its name.
    #[schemars(example = &"Reception")]
    title: String,
    /// The code of the only cost centre that it may use; null for all.
    cost_centre: Option<String>,
    /// The highest price of a ride; null for only the customer's limit.
    max_ride_minor: Option<i64>,
    /// When it was created.
    created_at: Option<Timestamp>,
}

impl From<Desk> for CustomerDeskView {
    fn from(desk: Desk) -> Self {
        Self {
            id: resource_id(&desk.name),
            title: desk.title,
            cost_centre: non_empty(desk.cost_centre),
            max_ride_minor: shown_limit(desk.max_ride_minor),
            created_at: instant(desk.create_time),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct CustomerDesks {
    /// The desks, the newest first. There are at most 100.
    desks: Vec<CustomerDeskView>,
}

/// `GET /v1/operator/customers/{id}/desks`
pub async fn list_desks(
    State(gateway): Shared,
    CustomerInPath(customer): CustomerInPath,
) -> Result<Json<CustomerDesks>, Problem> {
    let request = ListDesksRequest {
        customer: customer.name(),
    };
    let listed = call!(gateway.peers.identity()?.orderers, list_desks(request)).await?;
    Ok(Json(CustomerDesks {
        desks: listed.desks.into_iter().map(Into::into).collect(),
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDeskBody {
    /// Its name.
    #[schemars(example = &"Reception")]
    title: Line<100>,
    /// The code of the only cost centre that it may use.
    #[serde(default)]
    #[schemars(example = &"4100")]
    cost_centre: Option<Line<40>>,
    /// The highest price of a ride, if it is lower than the customer's.
    #[serde(default)]
    #[schemars(example = 5_000)]
    max_ride_minor: Option<i64>,
}

#[derive(Serialize, JsonSchema)]
pub struct NewDeskView {
    /// The desk.
    desk: CustomerDeskView,
    /// The path of its page on the gateway.
    #[schemars(example = &"/desk/q3Vx0c1hT8mK2bN7wLr5YdZe9AfGj4Su")]
    page_path: String,
}

/// `POST /v1/operator/customers/{id}/desks`
pub async fn create_desk(
    State(gateway): Shared,
    CustomerInPath(customer): CustomerInPath,
    key: IdempotencyKey,
    details: ActionDetails,
    Body(body): Body<NewDeskBody>,
) -> Result<Created<NewDeskView>, Problem> {
    let desk = Desk {
        title: body.title.into(),
        cost_centre: body.cost_centre.unwrap_or_default().into(),
        max_ride_minor: limit(body.max_ride_minor, "max_ride_minor")?,
        ..Desk::default()
    };
    let request = CreateDeskRequest {
        request_id: key.or_generate().to_string(),
        customer: customer.name(),
        desk: Some(desk),
    };
    let created = call!(gateway.peers.identity()?.orderers, create_desk(request)).await?;
    let desk = created.desk.ok_or_else(Problem::internal)?;
    details.set_note(&desk.name);
    Ok(Created(NewDeskView {
        desk: desk.into(),
        page_path: format!("/desk/{}", created.key),
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DeskQuery {
    /// The id of the desk.
    #[schemars(with = "Uuid")]
    desk: DeskId,
}

/// `DELETE /v1/operator/customers/{id}/desks`
pub async fn remove_desk(
    State(gateway): Shared,
    CustomerInPath(customer): CustomerInPath,
    key: IdempotencyKey,
    details: ActionDetails,
    Query(query): Query<DeskQuery>,
) -> Result<NoContent, Problem> {
    details.set_note(&query.desk.name());
    let request = RemoveDeskRequest {
        request_id: key.or_generate().to_string(),
        customer: customer.name(),
        desk: query.desk.name(),
    };
    call!(gateway.peers.identity()?.orderers, remove_desk(request)).await?;
    Ok(NoContent)
}
