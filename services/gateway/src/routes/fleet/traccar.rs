//! The route for Traccar Client, an app that reports positions also while the phone sleeps.
//!
//! The app stores each position until an answer of 200 to 299. Otherwise it sends the same position
//! again, before all later ones, after pauses that grow from 5 s to 5 min. Nobody needs an old
//! position, and the driver would be missing on the map for these minutes. So the answer is 200
//! with the reason when a position is refused or a service is down. Errors are left for what must
//! not get lost, an SOS, and for what a person must correct, a wrong key.

use std::sync::Arc;

use axum::{
    Json,
    extract::{FromRequest, Request, State},
};
use hexcab_proto::location::v1::ReportPingsRequest;
use hexcab_types::RequestId;
use http::StatusCode;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
    },
    call,
    callers::{
        access::Access,
        auth::User,
        position_keys::{KnownKey, PATH, ReportingKey},
    },
    gateway::Gateway,
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::read_body,
        route::{Route, post},
    },
    sessions::{
        driver::traccar::{self, TraccarPosition, TraccarReport},
        pings::number_features,
    },
    workflows::sos::{SosBody, call_operators},
};

pub fn routes() -> Vec<Route> {
    vec![
        post(PATH, Access::PositionKey, report, "Report a position from Traccar Client")
            .details(
                "The address of this route with a key is the server URL in Traccar Client. All versions of the app are \
                 understood: the JSON below, and the fields of the OsmAnd protocol as a form or a query. With `alarm=sos`, or \
                 `location.extras.alarm` in JSON, it calls the operators like `POST /v1/sos`.",
            )
            .calls(&["LocationService/ReportPings"])
            .fails(NOT_CONFIGURED),
    ]
}

/// What the app has sent, in any of the forms.
pub struct SentPosition {
    /// Whether the driver has pressed the SOS button.
    is_sos: bool,
    position: Result<TraccarPosition, Problem>,
}

impl FromRequest<Arc<Gateway>> for SentPosition {
    type Rejection = Problem;
    async fn from_request(request: Request, gateway: &Arc<Gateway>) -> Result<Self, Problem> {
        let (parts, body) = request.into_parts();
        let body = read_body(body, gateway.config.http.max_body_bytes).await?;
        let query = parts.uri.query().unwrap_or_default();
        Ok(Self {
            is_sos: traccar::is_sos(query, &body),
            position: TraccarPosition::read(query, &body),
        })
    }
}

impl Describe for SentPosition {
    fn describe(operation: &mut Operation<'_>) {
        operation.text_in_path("key", "The position key.", "KEY");
        operation.body::<TraccarReport>();
    }
}

/// What became of the position.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ReportedPosition {
    /// Whether it was accepted. Positions that are older than a known one are accepted, too.
    accepted: bool,
    /// The reason code if it was rejected.
    #[schemars(example = &"POSITION_MISSING")]
    reason: Option<String>,
    /// What is wrong, for people.
    #[schemars(example = &"the phone has no position")]
    detail: Option<String>,
}

/// `POST /v1/traccar/{key}`
pub async fn report(
    State(gateway): Shared,
    ReportingKey(key): ReportingKey,
    sent: SentPosition,
) -> Result<Json<ReportedPosition>, Problem> {
    if sent.is_sos {
        raise_sos(&gateway, &key, sent.position.as_ref().ok()).await?;
    }
    gateway.limits.count_pings(key.driver, 1)?;
    let stored = match sent.position {
        Ok(position) => store(&gateway, &key, position).await,
        Err(problem) => Err(problem),
    };
    let refusal = stored.err();
    Ok(Json(ReportedPosition {
        accepted: refusal.is_none(),
        reason: refusal.as_ref().map(|problem| problem.reason.clone()),
        detail: refusal.map(|problem| problem.detail),
    }))
}

/// Calls the operators. Fails while the SOS is not stored, so that the app sends it again.
async fn raise_sos(
    gateway: &Gateway,
    key: &KnownKey,
    position: Option<&TraccarPosition>,
) -> Result<(), Problem> {
    let body = SosBody {
        city: key.city.clone().try_into().ok(),
        trip: None,
        position: position.and_then(TraccarPosition::point),
        accuracy_m: position.and_then(TraccarPosition::accuracy_m),
    };
    let request_id = RequestId::from(Uuid::now_v7());
    let sos = call_operators(gateway, User::Driver(key.driver), request_id, body).await;
    if sos.stored {
        return Ok(());
    }
    let detail = "operators see the SOS, but it cannot be stored now; send it again";
    Err(Problem::new(
        StatusCode::SERVICE_UNAVAILABLE,
        "UNAVAILABLE",
        detail,
    ))
}

async fn store(
    gateway: &Gateway,
    key: &KnownKey,
    position: TraccarPosition,
) -> Result<(), Problem> {
    let driver = key.driver;
    let now = gateway.clock.now();
    let status = gateway
        .driver_trips
        .status(&gateway.peers, driver, key.available)
        .await;
    let mut ping = position.message(status, now)?.ping(driver)?;
    gateway.profiles.get(driver).await;
    let features = gateway.profiles.admit_ping(driver, &key.city, &mut ping)?;
    gateway.positions.record_ping(driver, &ping, now);
    if let Some(report) = gateway.driver_context.report(driver, &key.city, &ping) {
        report.await;
    }
    let feature_sets = number_features(std::iter::once((&mut ping, &features)));
    let request = ReportPingsRequest {
        city: key.city.clone(),
        pings: vec![ping],
        feature_sets,
    };
    let answer = call!(gateway.peers.location, report_pings(request)).await?;
    match answer.rejected.into_iter().next() {
        Some(rejected) => Err(Problem::new(
            StatusCode::BAD_REQUEST,
            &rejected.reason,
            rejected.detail,
        )),
        None => Ok(()),
    }
}
