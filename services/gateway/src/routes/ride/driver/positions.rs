//! Takes a batch of a driver's positions, and rejects the invalid ones one by one.

use std::sync::Arc;

use axum::{Json, extract::State};
use hexcab_proto::location::v1::{Ping, ReportPingsRequest};
use hexcab_types::DriverId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Label},
    call,
    gateway::Gateway,
    rest::{
        Shared,
        input::{Body, Driver, field_of},
    },
    sessions::{driver::message::PingMessage, pings::number_features},
};

/// Maximum number of pings per request. Location has the same limit.
const PINGS_MAX: usize = 1_000;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PingsRequest {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The positions, in any order.
    // They are parsed one by one, so that an invalid ping does not affect the others.
    #[schemars(with = "Vec<PingMessage>")]
    pings: Vec<serde_json::Value>,
}

#[derive(Serialize, JsonSchema)]
pub struct PingsResponse {
    /// The number of accepted positions.
    #[schemars(example = 998)]
    pub(crate) accepted: i32,
    /// The number of positions that are older than a known one.
    #[schemars(example = 1)]
    pub(crate) stale: i32,
    /// The rejected positions.
    pub(crate) rejected: Vec<RejectedPing>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct RejectedPing {
    /// The place of the position in the request, from 0.
    #[schemars(example = 17)]
    pub(crate) index: usize,
    /// The reason code.
    #[schemars(example = &"POSITION_MISSING")]
    pub(crate) reason: String,
    /// What is wrong, for people.
    #[schemars(example = &"accuracy_m: is negative, which means that the phone has no position")]
    pub(crate) detail: String,
}

fn parse_ping(sent: serde_json::Value) -> Result<PingMessage, Problem> {
    serde_path_to_error::deserialize(sent).map_err(|error| {
        let text = error.inner().to_string();
        Problem::field(field_of(&error.path().to_string(), &text, "position"), text)
    })
}

/// Checks that the driver may send a ping. Also returns what the driver offers.
fn read_ping(
    sent: Result<PingMessage, Problem>,
    driver: DriverId,
    city: &str,
    gateway: &Gateway,
) -> Result<(Ping, Arc<[String]>), RejectedPing> {
    let refused = |reason: &str, detail: String| RejectedPing {
        index: 0,
        reason: reason.to_owned(),
        detail,
    };
    let mut ping = sent
        .map_err(|problem| refused(&problem.reason, problem.detail))?
        .ping(driver)
        .map_err(|problem| match problem.reason.as_str() {
            "FIELD_INVALID" => refused("POSITION_OFF_EARTH", problem.detail),
            reason => refused(reason, problem.detail),
        })?;
    let admitted = gateway.profiles.admit_ping(driver, city, &mut ping);
    let features = admitted.map_err(|problem| refused(&problem.reason, problem.detail))?;
    Ok((ping, features))
}

/// `POST /v1/driver/pings`. Invalid pings are rejected one by one, and the others are accepted.
pub async fn pings(
    State(gateway): Shared,
    Driver(driver): Driver,
    Body(body): Body<PingsRequest>,
) -> Result<Json<PingsResponse>, Problem> {
    let sent = body.pings.into_iter().map(parse_ping);
    report_pings(&gateway, driver, body.city.into(), sent).await
}

pub(crate) async fn report_pings(
    gateway: &Gateway,
    driver: DriverId,
    city: String,
    sent: impl ExactSizeIterator<Item = Result<PingMessage, Problem>>,
) -> Result<Json<PingsResponse>, Problem> {
    if sent.len() > PINGS_MAX {
        return Err(Problem::field(
            "pings",
            format!("has more than {PINGS_MAX} entries; send them in several requests"),
        ));
    }
    gateway.limits.count_pings(driver, sent.len())?;
    gateway.profiles.get(driver).await;
    let mut kept = Vec::new();
    let mut rejected = Vec::new();
    let mut pings = Vec::new();
    for (index, ping) in sent.enumerate() {
        match read_ping(ping, driver, &city, gateway) {
            Ok(ping) => {
                kept.push(index);
                pings.push(ping);
            }
            Err(refused) => rejected.push(RejectedPing { index, ..refused }),
        }
    }
    for (ping, _) in &pings {
        if let Some(report) = gateway.driver_context.report(driver, &city, ping) {
            report.await;
        }
    }
    let feature_sets = number_features(pings.iter_mut().map(|(ping, features)| (ping, &*features)));
    let request = ReportPingsRequest {
        city,
        pings: pings.into_iter().map(|(ping, _)| ping).collect(),
        feature_sets,
    };
    let response = call!(gateway.peers.location, report_pings(request)).await?;
    for refused in response.rejected {
        let index = usize::try_from(refused.index)
            .ok()
            .and_then(|index| kept.get(index).copied());
        rejected.push(RejectedPing {
            index: index.unwrap_or_default(),
            reason: refused.reason,
            detail: refused.detail,
        });
    }
    rejected.sort_by_key(|refused| refused.index);
    Ok(Json(PingsResponse {
        accepted: response.accepted,
        stale: response.stale,
        rejected,
    }))
}
