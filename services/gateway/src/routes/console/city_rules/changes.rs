//! The routes that change the rules of a city: its file as forms need it, saving, and the history.

use std::time::Duration;

use axum::{Json, extract::State};
use chrono::NaiveDate;
use hexcab_cities::City;
use hexcab_types::Timestamp;
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{RulesQuery, tariffs::TariffsView};
use crate::{
    api::{problem::Problem, text::Label},
    callers::audit::ActionDetails,
    console::rule_changes::{
        Change, Editor, Refusal,
        differences::{self, Differences, ValueDifference},
        edit::Edit,
        history::Entry,
    },
    gateway::Gateway,
    lookups::city::shown_city,
    rest::{
        Shared,
        input::{Body, Operator, Query, RequiredKey},
        output::Created,
    },
};

const PAGE_SIZE: usize = 20;
/// How often a change tries to get the lock, and the pause in between.
const LOCK_TRIES: u32 = 50;
const LOCK_PAUSE: Duration = Duration::from_millis(100);

/// The `city.toml` of a city as it is saved. The services use it some seconds later.
#[derive(Serialize, JsonSchema)]
pub struct RulesFileView {
    /// Names the present text. A change must repeat it. It is null if the file is rejected.
    #[schemars(example = &"q3Jx0Yb7kP2mV9dA")]
    version: Option<String>,
    /// What is wrong with the file. The other fields then have the rules that are in effect.
    #[schemars(example = &"city.toml: line 57: surge.cap must be 10000 to 1000000, but it is 9000")]
    refused: Option<String>,
    /// Whether this gateway can save changes.
    is_writable: bool,
    /// Whether this gateway already uses the rules of the file.
    is_in_effect: bool,
    /// The date in the city.
    today: NaiveDate,
    /// The ids of the products, in the order of the file.
    #[schemars(example = ["standard"])]
    products: Vec<String>,
    /// The values of today, apart from tariffs.
    values: Vec<RuleValueView>,
    /// The changes of fares on later days, each beside the value of the day before.
    planned: Vec<ValueDifference>,
    /// The tariffs, and when they apply in the week from today.
    tariffs: TariffsView,
    /// The names of the zones that tariffs can name.
    #[schemars(example = ["airport"])]
    zones: Vec<String>,
    /// The names of the holidays.
    #[schemars(example = ["Christmas"])]
    holidays: Vec<String>,
}

/// The value of a rule.
#[derive(Serialize, JsonSchema)]
struct RuleValueView {
    /// Its place in `city.toml`. For a product it contains the id of the product.
    #[schemars(example = &"products.standard.fare.base_minor")]
    key: String,
    /// The value. The unit is the last part of the key.
    #[schemars(example = &"220")]
    value: String,
}

/// `GET /v1/operator/rules/file`
pub async fn rules_file(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<RulesQuery>,
) -> Result<Json<RulesFileView>, Problem> {
    let editor = editor(&gateway, &query.city)?;
    Ok(Json(blocking(move || file_view(&editor)).await?))
}

fn file_view(editor: &Editor) -> Result<RulesFileView, Refusal> {
    let present = editor.present();
    let city: &City = present.as_ref().map_or(&editor.in_effect, |it| &it.city);
    let today = editor.today();
    let values = differences::values_on(city, today)?.into_iter();
    let refused = present.as_ref().err().map(|refusal| {
        if let Refusal::FileRefused(reason) = refusal {
            reason.clone()
        } else {
            refusal.to_string()
        }
    });
    Ok(RulesFileView {
        version: present.as_ref().ok().map(|present| present.version()),
        is_writable: editor.is_writable(),
        is_in_effect: refused.is_none() && *city == editor.in_effect,
        refused,
        today,
        products: city.products.iter().map(|it| it.id.to_string()).collect(),
        values: values
            .map(|(key, value)| RuleValueView { key, value })
            .collect(),
        planned: differences::planned(city, today)?,
        tariffs: TariffsView::new(city, today),
        zones: city.zones.keys().cloned().collect(),
        holidays: city.holidays.keys().cloned().collect(),
    })
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangeRequest {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The version of the file from which the change was made.
    #[schemars(example = &"q3Jx0Yb7kP2mV9dA")]
    version: String,
    /// The first day of new fares or tariffs. Without it, and with today, they count immediately.
    #[serde(default)]
    from: Option<NaiveDate>,
    /// What changes.
    edit: Edit,
}

/// A saved change of the rules.
#[derive(Serialize, JsonSchema)]
pub struct RuleChangeView {
    /// Counts the changes of a city, from 1.
    #[schemars(example = 3)]
    number: u32,
    /// When it was saved. For an edit by hand: when the gateway noticed it.
    at: Timestamp,
    /// The id of the operator. It is null if somebody edited the file by hand.
    operator_id: Option<Uuid>,
    /// The number of the change before whose file this one returned. It is null if it is no undo.
    #[schemars(example = 2)]
    undoes: Option<u32>,
    /// What changed.
    differences: Differences,
}

impl From<Entry> for RuleChangeView {
    fn from(entry: Entry) -> Self {
        let request = entry.request.as_ref();
        let undoes = if let Some(Edit::Undo { number }) = request.map(|request| &request.edit) {
            Some(*number)
        } else {
            None
        };
        Self {
            number: entry.number,
            at: entry.at,
            operator_id: request.map(|request| request.operator.uuid()),
            undoes,
            differences: entry.differences,
        }
    }
}

/// `POST /v1/operator/rules/changes`
pub async fn change_rules(
    State(gateway): Shared,
    Operator(operator): Operator,
    key: RequiredKey,
    action: ActionDetails,
    Body(request): Body<ChangeRequest>,
) -> Result<Created<RuleChangeView>, Problem> {
    let request_id = key.id()?.uuid();
    let change = Change {
        version: request.version,
        from: request.from,
        edit: request.edit,
    };
    let city = request.city.as_str();
    for _ in 0..LOCK_TRIES {
        let editor = editor(&gateway, &request.city)?;
        let change = change.clone();
        let saved = blocking(move || Ok(editor.save(&change, request_id, operator))).await?;
        if matches!(saved, Err(Refusal::Busy)) {
            tokio::time::sleep(LOCK_PAUSE).await;
            continue;
        }
        let entry = saved?;
        let number = entry.number;
        action.set_object(format!("cities/{city}/changes/{number}"));
        tracing::info!(city, number, "an operator changed the rules");
        return Ok(Created(entry.into()));
    }
    Err(Refusal::Busy.into())
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangesQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// Only changes with a smaller number.
    #[serde(default)]
    below: Option<u32>,
}

/// Changes of the rules.
#[derive(Serialize, JsonSchema)]
pub struct RuleChangesView {
    /// At most 20 changes, the newest first.
    changes: Vec<RuleChangeView>,
}

/// `GET /v1/operator/rules/changes`
pub async fn rule_changes(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<ChangesQuery>,
) -> Result<Json<RuleChangesView>, Problem> {
    let editor = editor(&gateway, &query.city)?;
    let entries = blocking(move || editor.changes(query.below, PAGE_SIZE)).await?;
    Ok(Json(RuleChangesView {
        changes: entries.into_iter().map(Into::into).collect(),
    }))
}

pub(super) fn editor(gateway: &Gateway, city: &Label) -> Result<Editor, Problem> {
    let shown = shown_city(gateway, city.as_str())?;
    Ok(Editor {
        file: shown.rules_file(),
        in_effect: City::clone(&shown.rules()),
        now: gateway.clock.now(),
    })
}

/// Runs work that uses the disk and reads whole files.
pub(super) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Refusal> + Send + 'static,
) -> Result<T, Problem> {
    let done = tokio::task::spawn_blocking(work).await.map_err(|error| {
        tracing::error!(%error, "the work on the rules of a city has failed");
        Problem::internal()
    })?;
    Ok(done?)
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        let (status, reason) = match &refusal {
            Refusal::Invalid(_) => (StatusCode::BAD_REQUEST, "RULES_INVALID"),
            Refusal::TariffNeverApplies(_) => (StatusCode::BAD_REQUEST, "TARIFF_NEVER_APPLIES"),
            Refusal::TariffNameTaken(_) => (StatusCode::BAD_REQUEST, "TARIFF_NAME_TAKEN"),
            Refusal::Unchanged => (StatusCode::BAD_REQUEST, "RULES_UNCHANGED"),
            Refusal::RequestReused => (StatusCode::BAD_REQUEST, "REQUEST_ID_REUSED"),
            Refusal::NeedsRestart(_) => (StatusCode::CONFLICT, "RULES_NEED_RESTART"),
            Refusal::Outdated => (StatusCode::CONFLICT, "RULES_OUTDATED"),
            Refusal::FileRefused(_) => (StatusCode::CONFLICT, "RULES_FILE_REFUSED"),
            Refusal::ReadOnly => (StatusCode::CONFLICT, "RULES_READ_ONLY"),
            Refusal::Busy => (StatusCode::CONFLICT, "RULES_BUSY"),
            Refusal::Disk(error) => {
                tracing::error!(%error, "cannot read or write the directory of a city");
                return Self::internal();
            }
        };
        Self::new(status, reason, refusal.to_string())
    }
}
