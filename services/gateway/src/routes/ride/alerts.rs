//! The SOS of riders and drivers, and the alerts that operators see, take and close.

use std::time::Duration;

use axum::{Json, extract::State};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use hexcab_chassis::load;
use hexcab_proto::{
    convert::EnumText as _,
    notification::v1::{Alert, AlertKind, CloseAlertRequest, ListAlertsRequest, TakeAlertRequest},
};
use hexcab_types::{DriverId, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::{
        problem::{Problem, overloaded},
        text::{EnumName, non_empty},
    },
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    console::alerts::{self, OpenAlert},
    gateway::Gateway,
    rest::{
        Shared,
        errors::NO_NOTIFICATION,
        input::{AlertInPath, Body, Caller, IdempotencyKey, LoggedIn, OfFleet, Operator, Query},
        output::Created,
        route::{Route, get, post},
    },
    views::{PointView, driver::DriverProfileView, instant, optional_resource_id, resource_id},
    workflows::sos::{SosBody, SosView, call_operators},
};

/// How long a console waits for a change before it asks again. It is shorter than the time limit of
/// a request.
const WAIT: Duration = Duration::from_secs(5);
/// How many alerts are completed at the same time. Identity can need a call for each driver, and
/// there can be hundreds of alerts.
const AT_ONCE: usize = 16;

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::TripsRead);
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    vec![
        post("/v1/sos", Access::RiderOrDriver, sos, "Call the operators for help").details(
            "All consoles show it immediately. Retry with the same `Idempotency-Key` until `stored` is true. \
             Another SOS of the same user adds the new position to the open one.",
        ),
        get("/v1/operator/alerts", READ, open, "List the open alerts")
            .for_fleets(FleetRule::Limited)
            .details(
                "Each SOS, and long stops and detours. With `after`, the response comes as \
                 soon as something has changed, or after 5 s.",
            ),
        get("/v1/operator/closed-alerts", READ, all, "List all alerts")
            .details("The newest first, 100 per page, also those that are closed.")
            .calls(&["AlertService/ListAlerts"])
            .fails(NO_NOTIFICATION),
        post("/v1/operator/alerts/{id}/take", WRITE, take, "Take care of an alert")
            .details("The other operators see it. An operator can take it over from another one.")
            .calls(&["AlertService/TakeAlert"])
            .fails(NO_NOTIFICATION),
        post("/v1/operator/alerts/{id}/close", WRITE, close, "Close an alert with a note")
            .calls(&["AlertService/CloseAlert"])
            .fails(NO_NOTIFICATION),
    ]
}

/// `POST /v1/sos`
pub async fn sos(
    State(gateway): Shared,
    Caller(user): Caller,
    key: IdempotencyKey,
    Body(body): Body<SosBody>,
) -> Result<Created<SosView>, Problem> {
    let called = call_operators(&gateway, user, key.or_generate(), body).await;
    Ok(Created(called))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OpenQuery {
    /// The `version` of the last response.
    #[serde(default)]
    #[schemars(example = &"5c0f1e9a7b3d4a6f")]
    after: Option<String>,
}

/// The open alerts.
#[derive(Serialize, JsonSchema)]
pub struct OpenAlertsView {
    /// Changes with every alert.
    #[schemars(example = &"5c0f1e9a7b3d4a6f")]
    version: String,
    /// Each SOS, the newest first, and then the newest 500 other alerts.
    alerts: Vec<AlertView>,
    /// False while the notification service does not respond. Other gateways can then have more
    /// alerts.
    complete: bool,
}

/// An alert.
#[derive(Debug, Serialize, JsonSchema)]
pub struct AlertView {
    /// The id of the alert.
    #[schemars(with = "Uuid")]
    id: String,
    /// SOS: somebody calls for help. LONG_STOP: the car is stationary with the rider, while others
    /// around it drive. DETOUR: the ride is much longer than the route to its destination.
    /// NOT_REACHED: an SMS has not reached the rider. FAKED_POSITION: a driver's phone has marked a
    /// position as faked. FEE_WAIVED, DISTANCE_ESTIMATED, ENDED_FAR: see the trip's `evidence`.
    /// BOOKING_OVERDUE: the pickup time has passed during an outage, and no car is sent.
    /// STEP_CONFLICT: a driver's step has arrived late, and does not fit the trip or its track.
    /// BOOKING_AT_RISK: a pre-booking has no driver after its departure time, or its car will be late.
    /// DRIVER_STANDING: the car stands on its way to the pickup, and keeps the trip.
    /// TRIP_IN_DOUBT: the trip was open in a restored backup, and may have been driven since.
    /// INVOICE_NOT_SENT: the e-mail with `invoice` was refused, or has failed for seven days.
    /// FARE_UNPAID: the passenger has left without paying.
    /// FARE_IMPLAUSIBLE: a taximeter's amount is far from the estimate, and is not confirmed.
    /// PAYMENT_UNCONFIRMED: the rider of a booked ride has not confirmed its payment for their
    /// bank.
    #[schemars(with = "EnumName<AlertKind>")]
    kind: &'static str,
    /// The id of the city, if it is known.
    #[schemars(example = &"sf")]
    city: Option<String>,
    /// The trip, if there is one.
    #[schemars(with = "Option<Uuid>")]
    trip: Option<String>,
    /// `rider` or `driver`, who calls for help; null for other alerts.
    #[schemars(example = &"rider")]
    from: Option<&'static str>,
    /// Their phone number, if it is known. Operators without `trips:write` do not get it.
    #[schemars(example = &"+14155550100")]
    phone: Option<String>,
    /// The rider of the trip.
    #[schemars(with = "Option<Uuid>")]
    rider: Option<String>,
    /// The driver of the trip.
    #[schemars(with = "Option<Uuid>")]
    driver: Option<String>,
    /// INVOICE_NOT_SENT: the invoice or credit note.
    #[schemars(with = "Option<Uuid>")]
    invoice: Option<String>,
    /// The driver's first name and vehicle, if they are known.
    driver_profile: Option<DriverProfileView>,
    /// The last position of the person, or of the car.
    position: Option<PointView>,
    /// Its accuracy, metres; null if it is unknown.
    #[schemars(example = 12)]
    accuracy_m: Option<u32>,
    /// LONG_STOP: for how long the car had not moved, seconds.
    #[schemars(example = 600)]
    stopped_s: Option<i32>,
    /// DETOUR, ENDED_FAR: the distance of the ride until then, metres. DISTANCE_ESTIMATED: its part
    /// with positions.
    #[schemars(example = 9_000)]
    driven_m: Option<i32>,
    /// DETOUR, ENDED_FAR: the estimated distance to the destination, metres.
    #[schemars(example = 6_000)]
    remaining_m: Option<i32>,
    /// DETOUR, ENDED_FAR: the distance of the whole ride in its quote, metres. DISTANCE_ESTIMATED: the
    /// charged one.
    #[schemars(example = 6_000)]
    expected_m: Option<i32>,
    /// When it was raised, by the city's clock.
    created_at: Option<Timestamp>,
    /// The operator who takes care of it.
    #[schemars(with = "Option<Uuid>")]
    taken_by: Option<String>,
    /// The operator who closed it.
    #[schemars(with = "Option<Uuid>")]
    closed_by: Option<String>,
    /// When they closed it, by the city's clock.
    closed_at: Option<Timestamp>,
    /// What was done.
    #[schemars(example = &"She is well. The police was there.")]
    note: Option<String>,
    /// False for an SOS that only this gateway knows.
    stored: bool,
}

async fn shown(gateway: &Gateway, open: &OpenAlert) -> AlertView {
    let alert = &open.alert;
    let profile = match DriverId::from_name(&alert.driver) {
        Ok(driver) => gateway.profiles.get(driver).await.seen_by_riders().cloned(),
        Err(_) => None,
    };
    let measured = |value: i32| Some(value).filter(|value| *value != 0);
    let from = match alert.user.split_once('/') {
        Some(("riders", _)) => Some("rider"),
        Some(("drivers", _)) => Some("driver"),
        Some(_) | None => None,
    };
    AlertView {
        id: resource_id(&alert.name),
        kind: alert.kind().text(),
        city: non_empty(alert.city.clone()),
        trip: optional_resource_id(&alert.trip),
        from,
        phone: open.phone.clone(),
        rider: optional_resource_id(&alert.rider),
        driver: optional_resource_id(&alert.driver),
        invoice: optional_resource_id(&alert.invoice),
        driver_profile: profile,
        position: alert.position.map(Into::into),
        accuracy_m: Some(alert.accuracy_m).filter(|metres| *metres != 0),
        stopped_s: measured(alert.stopped_s),
        driven_m: measured(alert.driven_m),
        remaining_m: measured(alert.remaining_m),
        expected_m: measured(alert.expected_m),
        created_at: instant(alert.create_time),
        taken_by: optional_resource_id(&alert.taken_by),
        closed_by: optional_resource_id(&alert.closed_by),
        closed_at: instant(alert.close_time),
        note: non_empty(alert.note.clone()),
        stored: open.is_stored,
    }
}

/// `GET /v1/operator/alerts`
pub async fn open(
    State(gateway): Shared,
    Operator(_): Operator,
    LoggedIn(caller): LoggedIn,
    OfFleet(fleet): OfFleet,
    Query(query): Query<OpenQuery>,
) -> Result<Json<OpenAlertsView>, Problem> {
    let after = query
        .after
        .map(|text| u64::from_str_radix(&text, 16))
        .and_then(Result::ok);
    let changed = gateway.alerts.changed_since(after, WAIT);
    let open = load::waiting(changed).await.map_err(overloaded)?;
    let alerts = open.alerts.iter().map(async |alert| {
        let is_visible = match &fleet {
            Some(fleet) => alerts::is_of_fleet(&gateway.peers, fleet, &alert.alert).await?,
            None => true,
        };
        Ok::<_, Problem>(if is_visible {
            let mut view = shown(&gateway, alert).await;
            view.phone = view.phone.filter(|_| caller.may_read_rider_details());
            Some(view)
        } else {
            None
        })
    });
    let alerts: Vec<Option<AlertView>> = stream::iter(alerts.collect::<Vec<_>>())
        .buffered(AT_ONCE)
        .try_collect()
        .await?;
    Ok(Json(OpenAlertsView {
        version: format!("{:016x}", open.version),
        alerts: alerts.into_iter().flatten().collect(),
        complete: open.is_complete,
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AllQuery {
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

/// A page of alerts.
#[derive(Serialize, JsonSchema)]
pub struct AlertsPage {
    /// The alerts, the newest first.
    alerts: Vec<AlertView>,
    /// The token of the next page, or null on the last page.
    #[schemars(example = &"01980a526f3e7f438e3a1a2b3c4d5e6f")]
    next_page_token: Option<String>,
}

/// `GET /v1/operator/closed-alerts`
pub async fn all(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<AllQuery>,
) -> Result<Json<AlertsPage>, Problem> {
    let request = ListAlertsRequest {
        page_token: query.page_token,
        ..ListAlertsRequest::default()
    };
    let peer = &gateway.peers.notification()?.alerts;
    let page = call!(peer, list_alerts(request)).await?;
    let mut alerts = Vec::new();
    for alert in page.alerts {
        alerts.push(shown(&gateway, &stored(alert)).await);
    }
    Ok(Json(AlertsPage {
        alerts,
        next_page_token: non_empty(page.next_page_token),
    }))
}

fn stored(alert: Alert) -> OpenAlert {
    OpenAlert {
        alert,
        is_stored: true,
        phone: None,
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TakeBody {}

/// `POST /v1/operator/alerts/{id}/take`
pub async fn take(
    State(gateway): Shared,
    Operator(operator): Operator,
    AlertInPath(id): AlertInPath,
    key: IdempotencyKey,
    Body(TakeBody {}): Body<TakeBody>,
) -> Result<Json<AlertView>, Problem> {
    let request = TakeAlertRequest {
        request_id: key.or_generate().to_string(),
        name: id.name(),
        operator: operator.name(),
    };
    let peer = &gateway.peers.notification()?.alerts;
    let taken = call!(peer, take_alert(request)).await?;
    gateway.alerts.refresh();
    let alert = taken.alert.ok_or_else(Problem::internal)?;
    Ok(Json(shown(&gateway, &stored(alert)).await))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CloseBody {
    /// What was done, at most 500 characters.
    #[schemars(example = &"She is well. The police was there.")]
    note: String,
}

/// `POST /v1/operator/alerts/{id}/close`
pub async fn close(
    State(gateway): Shared,
    Operator(operator): Operator,
    AlertInPath(id): AlertInPath,
    key: IdempotencyKey,
    Body(body): Body<CloseBody>,
) -> Result<Json<AlertView>, Problem> {
    let request = CloseAlertRequest {
        request_id: key.or_generate().to_string(),
        name: id.name(),
        operator: operator.name(),
        note: body.note,
    };
    let peer = &gateway.peers.notification()?.alerts;
    let closed = call!(peer, close_alert(request)).await?;
    gateway.alerts.refresh();
    let alert = closed.alert.ok_or_else(Problem::internal)?;
    Ok(Json(shown(&gateway, &stored(alert)).await))
}
