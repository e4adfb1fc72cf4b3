//! The rules of a city, as its `city.toml` has them, and the routes that change them.

use axum::{Json, extract::State};
use hexcab_types::Timestamp;
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Label},
    callers::access::{Access, Scope},
    lookups::city::shown_city,
    rest::{
        Shared,
        input::{Operator, Query},
        route::{Route, get, post},
    },
};

mod changes;
mod preview;
mod tariffs;

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::StatusRead);
    vec![
        get(
            "/v1/operator/rules",
            READ,
            rules,
            "List the rules of a city",
        )
        .details("Tariffs, surge, dispatch and bookings, as in the city's `city.toml`, which is read again every few seconds.")
        .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
        get(
            "/v1/operator/tariffs",
            READ,
            tariffs::tariffs,
            "List the tariffs of a city",
        )
        .details("With a calendar of seven days that shows which of them apply when.")
        .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
        get(
            "/v1/operator/rules/file",
            READ,
            changes::rules_file,
            "Get the saved rules of a city",
        )
        .details("With the version that a change must name, and the changes of fares that are planned.")
        .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
        post(
            "/v1/operator/rules/preview",
            Access::OperatorInPerson,
            preview::preview_rules,
            "Preview a change of the rules",
        )
        .details("Prices example rides and recent rides by the present and the changed rules. Nothing is saved.")
        .fails(&[
            (StatusCode::BAD_REQUEST, "CITY_UNKNOWN"),
            (StatusCode::BAD_REQUEST, "RULES_INVALID"),
            (StatusCode::BAD_REQUEST, "TARIFF_NAME_TAKEN"),
            (StatusCode::BAD_REQUEST, "TARIFF_NEVER_APPLIES"),
            (StatusCode::CONFLICT, "RULES_FILE_REFUSED"),
            (StatusCode::CONFLICT, "RULES_NEED_RESTART"),
            (StatusCode::CONFLICT, "RULES_OUTDATED"),
            (StatusCode::CONFLICT, "RULES_READ_ONLY"),
        ]),
        post(
            "/v1/operator/rules/changes",
            Access::OperatorInPerson,
            changes::change_rules,
            "Change the rules of a city",
        )
        .moves_money()
        .details("Replaces `city.toml` if it still has this version. Services use it within seconds. Booked rides keep their price.")
        .fails(&[
            (StatusCode::BAD_REQUEST, "CITY_UNKNOWN"),
            (StatusCode::BAD_REQUEST, "REQUEST_ID_REUSED"),
            (StatusCode::BAD_REQUEST, "RULES_INVALID"),
            (StatusCode::BAD_REQUEST, "RULES_UNCHANGED"),
            (StatusCode::BAD_REQUEST, "TARIFF_NAME_TAKEN"),
            (StatusCode::BAD_REQUEST, "TARIFF_NEVER_APPLIES"),
            (StatusCode::CONFLICT, "RULES_BUSY"),
            (StatusCode::CONFLICT, "RULES_FILE_REFUSED"),
            (StatusCode::CONFLICT, "RULES_NEED_RESTART"),
            (StatusCode::CONFLICT, "RULES_OUTDATED"),
            (StatusCode::CONFLICT, "RULES_READ_ONLY"),
        ]),
        get(
            "/v1/operator/rules/changes",
            READ,
            changes::rule_changes,
            "List the changes of a city's rules",
        )
        .details("The history begins with the first change through this API. From then on it also has edits by hand.")
        .fails(&[
            (StatusCode::BAD_REQUEST, "CITY_UNKNOWN"),
            (StatusCode::CONFLICT, "RULES_READ_ONLY"),
        ]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RulesQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
}

/// The rules of a city.
#[derive(Serialize, JsonSchema)]
pub struct RulesView {
    /// The currency of all amounts.
    #[schemars(example = &"USD")]
    currency: String,
    /// Since when these rules are in effect.
    since: Timestamp,
    /// What is wrong with the present `city.toml`. The rules before it stay in effect. It is null
    /// if the file is used.
    #[schemars(example = &"city.toml: line 57: surge.cap must be 10000 to 1000000, but it is 9000")]
    refused: Option<String>,
    /// The services that reject the file. Their logs have the reason.
    #[schemars(example = ["pricing"])]
    refused_by: Vec<&'static str>,
    /// Whether changed rules can be tried on recorded days.
    can_try: bool,
    /// The rules.
    rules: Vec<RuleView>,
}

/// A rule of a city.
#[derive(Serialize, JsonSchema)]
struct RuleView {
    /// Its place in `city.toml`. For a product it contains the id of the product.
    #[schemars(example = &"products.standard.fare.base_minor")]
    key: String,
    /// The value. The unit is the last part of the key.
    #[schemars(example = &"220")]
    value: String,
    /// What it means.
    #[schemars(example = &"charged for every ride")]
    description: String,
}

/// `GET /v1/operator/rules`
pub async fn rules(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<RulesQuery>,
) -> Result<Json<RulesView>, Problem> {
    let shown = shown_city(&gateway, query.city.as_str())?;
    let refused = shown.current_rules().refused();
    let city = shown.rules();
    let since = shown.current_rules().get().since;
    let rules = city.rules().map_err(|error| {
        tracing::error!(%error, "cannot list the rules of a city");
        Problem::internal()
    })?;
    let view = rules.into_iter().map(|rule| RuleView {
        key: rule.key,
        value: rule.value,
        description: rule.description,
    });
    Ok(Json(RulesView {
        currency: city.currency.to_string(),
        since,
        refused: refused.map(|reason| reason.to_string()),
        refused_by: gateway.peers.refusing_rules().await,
        can_try: gateway.dry_runs.is_possible(),
        rules: view.collect(),
    }))
}
