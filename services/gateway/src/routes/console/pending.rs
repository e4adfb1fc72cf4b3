//! The route that counts what waits for an operator's decision, for the console's navigation.

use std::collections::BTreeSet;

use axum::{Json, extract::State};
use chrono::{NaiveDate, TimeDelta};
use hexcab_cities::city::MissingSetup;
use hexcab_proto::{
    identity::v1::{GetPendingDriverCountsRequest, GetPendingDriverCountsResponse},
    payment::v1::{ListPayoutBatchesRequest, PayoutState},
    trip::v1::{ListObjectionsRequest, ObjectionState},
};
use hexcab_types::id::FleetId;
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{
    api::{problem::Problem, text::Label},
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::{self, FleetRule},
    },
    lookups::city::shown_city,
    peers::Peers,
    rest::{
        Shared,
        input::{LoggedIn, Query, has_scope},
        route::{Route, get},
    },
    views::console::today::PendingWorkView,
};

/// Papers that expire within this time need attention. The console's list has the same limit.
const EXPIRES_SOON: TimeDelta = TimeDelta::days(30);
/// How many objections and payout batches are read. A badge shows no higher number.
const COUNTED_MAX: i32 = 100;

pub fn routes() -> Vec<Route> {
    vec![
        get("/v1/operator/pending", Access::Operator(Scope::DriversRead), pending, "Count what waits for a decision")
            .for_fleets(FleetRule::Limited)
            .details("Disputes and payouts need the scope `payments:read`, and the rules `status:read`. Partner fleets get only the numbers of their drivers.")
            .calls(&["DriverCountService/GetPendingDriverCounts", "ObjectionService/ListObjections", "PaymentService/ListPayoutBatches"])
            .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PendingQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
}

/// `GET /v1/operator/pending`
pub async fn pending(
    State(gateway): Shared,
    LoggedIn(login): LoggedIn,
    Query(query): Query<PendingQuery>,
) -> Result<Json<PendingWorkView>, Problem> {
    let id = String::from(query.city);
    let city = shown_city(&gateway, &id)?;
    let zone = city.rules().time_zone;
    let today = gateway.clock.now().with_timezone(&zone).date_naive();
    let peers = &gateway.peers;
    let house_may = |scope| login.fleet.is_none() && has_scope(&login, scope);
    let sees_money = house_may(Scope::PaymentsRead);
    let drivers = drivers(peers, today, login.fleet.as_ref()).await.ok();
    let mut view = PendingWorkView {
        applications: drivers.map(|counts| counts.awaiting_approval),
        expiring_papers: drivers.map(|counts| counts.expiring),
        objections: None,
        payouts: None,
        rules_refused: false,
        missing_setup: BTreeSet::new(),
        refuses_orders: false,
        complete: drivers.is_some(),
    };
    if sees_money {
        view.objections = open_objections(peers, id).await.ok();
        view.payouts = open_payouts(peers).await.ok();
        view.complete &= view.objections.is_some() && view.payouts.is_some();
    }
    if house_may(Scope::StatusRead) {
        let rules = city.rules();
        let missing = rules.missing_setup(gateway.clock.now());
        view.refuses_orders = !gateway.config.trial && !missing.is_empty();
        view.missing_setup = missing.iter().map(MissingSetup::name).collect();
        if rules.safety.phones.is_empty() && rules.safety.emails.is_empty() {
            view.missing_setup.insert("SOS_CONTACT");
        }
        let is_refused_here = city.current_rules().refused().is_some();
        view.rules_refused = is_refused_here || !peers.refusing_rules().await.is_empty();
    }
    Ok(Json(view))
}

async fn drivers(
    peers: &Peers,
    today: NaiveDate,
    fleet: Option<&FleetId>,
) -> Result<GetPendingDriverCountsResponse, Problem> {
    // Without an identity service, no driver can apply.
    let Ok(identity) = peers.identity() else {
        return Ok(GetPendingDriverCountsResponse::default());
    };
    let request = GetPendingDriverCountsRequest {
        expire_date: (today + EXPIRES_SOON).to_string(),
        fleet: fleet_access::name(fleet),
    };
    call!(identity.driver_counts, get_pending_driver_counts(request)).await
}

async fn open_objections(peers: &Peers, city: String) -> Result<usize, Problem> {
    let request = ListObjectionsRequest {
        city,
        state: ObjectionState::Open.into(),
        page_size: COUNTED_MAX,
        ..ListObjectionsRequest::default()
    };
    let page = call!(peers.objections, list_objections(request)).await?;
    Ok(page.objections.len())
}

async fn open_payouts(peers: &Peers) -> Result<usize, Problem> {
    let request = ListPayoutBatchesRequest {
        page_size: COUNTED_MAX,
        page_token: String::new(),
    };
    let page = call!(peers.payment, list_payout_batches(request)).await?;
    Ok(page
        .batches
        .iter()
        .filter(|batch| batch.state() == PayoutState::Open)
        .count())
}
