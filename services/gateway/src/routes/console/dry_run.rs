//! The WebSocket that tries changed rules on a recorded day.

use axum::extract::{State, WebSocketUpgrade, ws::rejection::WebSocketUpgradeRejection};
use chrono::NaiveDate;
use futures::{
    StreamExt as _,
    future::{Either, select},
};
use hexcab_cities::City;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::{
    api::{problem::Problem, text::Label},
    callers::access::{Access, Scope},
    console::dry_run::DryRun,
    gateway::Gateway,
    lookups::city::shown_city,
    rest::{
        Shared,
        input::{LoggedIn, Operator, Query},
        output::Upgraded,
        route::{Route, get},
        websocket::{serve, sized},
    },
    sessions::registry::Session,
    views::console::dry_run::DryRunMessage,
};

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::StatusRead);
    vec![
        get("/v1/operator/dry-run", READ, dry_run, "Try changed rules on a recorded day")
            .details("A WebSocket with the progress, and then the figures with the present and the changed rules. The dry run ends \
                      with the connection. Nothing in the city changes."),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DryRunQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The changed rules: `key=value`, separated by commas.
    #[serde(default)]
    #[schemars(example = &"dispatch.policy=batched,products.standard.fare.base_minor=250")]
    changes: String,
    /// The recorded day. It begins at 04:00.
    day: NaiveDate,
    /// Only the time from this hour on.
    #[serde(default)]
    #[schemars(range(max = 23), example = 17)]
    from_hour: Option<u32>,
    /// The length of the simulated time, in hours. It is 2 by default if there is a `from_hour`.
    #[serde(default)]
    #[schemars(range(min = 1, max = 24), example = 2)]
    hours: Option<u32>,
    /// The share of the recorded drivers, in percent. By default all.
    #[serde(default)]
    #[schemars(range(min = 1, max = 100), example = 60)]
    drivers_percent: Option<u32>,
    /// The middleware reads the token. The field is listed here so that it is not an unknown one.
    #[serde(default, rename = "access_token")]
    #[schemars(skip)]
    _access_token: Option<String>,
}

/// `GET /v1/operator/dry-run`
pub async fn dry_run(
    State(gateway): Shared,
    Operator(operator): Operator,
    LoggedIn(login): LoggedIn,
    Query(query): Query<DryRunQuery>,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Result<Upgraded, Problem> {
    let upgrade = sized(upgrade, &gateway)?;
    let connected = gateway.dry_runs.sessions.connect(operator, login.until);
    let close_signal = connected.guard.close_signal();
    let session = connected.guard.session().clone();
    Ok(serve(
        upgrade,
        gateway.clone(),
        login,
        connected.messages,
        close_signal,
        |mut frames| async move {
            let _guard = connected.guard;
            let simulated = async {
                let result = simulate(&gateway, &query, &session).await;
                let last = result.unwrap_or_else(|problem| DryRunMessage::Error(problem.into()));
                session.send(last);
            };
            // The browser closes the connection after the last message, or to cancel.
            let left = async { while frames.next().await.is_some() {} };
            futures::pin_mut!(simulated, left);
            if let Either::Left(((), left)) = select(simulated, left).await {
                left.await;
            }
        },
    ))
}

async fn simulate(
    gateway: &Gateway,
    query: &DryRunQuery,
    session: &Session<DryRunMessage>,
) -> Result<DryRunMessage, Problem> {
    let run = parse(gateway, query)?;
    let progress = |text| {
        session.send_if_room(|| DryRunMessage::Progress { text });
    };
    gateway.dry_runs.run(&run, progress).await
}

fn parse(gateway: &Gateway, query: &DryRunQuery) -> Result<DryRun, Problem> {
    let city = shown_city(gateway, query.city.as_str())?.rules();
    let hours = query.from_hour.map(|from| (from, query.hours.unwrap_or(2)));
    let drivers_percent = query.drivers_percent.unwrap_or(100);
    if !(1..=100).contains(&drivers_percent) {
        return Err(Problem::field("drivers_percent", "must be from 1 to 100"));
    }
    Ok(DryRun {
        changed: changed(&city, &query.changes)?,
        city: City::clone(&city),
        day: query.day,
        hours,
        drivers_percent,
    })
}

fn changed(city: &City, changes: &str) -> Result<City, Problem> {
    let changes = changes
        .split(',')
        .filter(|change| !change.trim().is_empty())
        .map(|change| {
            let (key, value) = change
                .split_once('=')
                .ok_or_else(|| Problem::field("changes", format!("{change:?} is not key=value")))?;
            Ok((key.trim().to_owned(), value.to_owned()))
        })
        .collect::<Result<Vec<_>, Problem>>()?;
    let changed = city.with_changes(&changes);
    changed.map_err(|error| Problem::field("changes", error.to_string()))
}
