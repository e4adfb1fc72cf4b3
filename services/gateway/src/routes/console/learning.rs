//! The routes that show and control what a city learns from its own trips.

mod choices;

use std::io;

use axum::{Json, extract::State};
use hexcab_cities::City;
use hexcab_evaluate::night::{Comparison, Gain, NightReport, Service, with_suggestions};
use hexcab_types::Timestamp;
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use self::choices::{ChoiceView, changed_values};
use crate::{
    api::{problem::Problem, text::Label},
    callers::access::{Access, Scope},
    cities::ShownCity,
    console::{
        city_folder::{read_only, with_folder},
        learning::journal::{Journal, JournalFolder, Trigger, UndoRefusal},
        rule_changes::edit::NewValue,
    },
    lookups::city::{shown_city, streets},
    rest::{
        Shared,
        input::{Body, Operator, Query},
        route::{Route, get, post, put},
    },
};

const FAILURES: &[(StatusCode, &str)] = &[
    (StatusCode::BAD_REQUEST, "CITY_UNKNOWN"),
    (StatusCode::CONFLICT, "CITY_FOLDER_READ_ONLY"),
    (StatusCode::CONFLICT, "NO_STREET_GRAPH"),
];

pub fn routes() -> Vec<Route> {
    const CHANGE: Access = Access::OperatorInPerson;
    vec![
        get("/v1/operator/learning", Access::Operator(Scope::StatusRead), learning, "Get what a city has learned")
            .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
        put("/v1/operator/learning", CHANGE, switch, "Switch nightly learning on or off")
            .details("What the city has learned stays in use.")
            .fails(FAILURES),
        post("/v1/operator/learning/runs", CHANGE, run, "Learn now")
            .details("Starts the run of a night, unless one is in progress. It can take some minutes; `is_running` says when it has ended.")
            .fails(FAILURES),
        post("/v1/operator/learning/undo", CHANGE, undo, "Undo what a city has learned")
            .details("Returns to the model before a change, and switches nightly learning off.")
            .fails(&[
                (StatusCode::BAD_REQUEST, "CITY_UNKNOWN"),
                (StatusCode::CONFLICT, "CITY_FOLDER_READ_ONLY"),
                (StatusCode::CONFLICT, "LEARNING_IN_PROGRESS"),
                (StatusCode::CONFLICT, "NO_STREET_GRAPH"),
            ]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LearningCity {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LearningSwitch {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// Whether the city learns every night.
    is_on: bool,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LearningUndo {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The number of the change. All later ones are undone, too.
    #[schemars(example = 3)]
    number: u32,
}

/// What a city has learned from its own trips.
#[derive(Serialize, JsonSchema)]
pub struct LearningView {
    /// Whether the city has a street graph. Without one it cannot learn.
    has_streets: bool,
    /// Whether this gateway can write the city's directory. Otherwise it cannot learn.
    is_writable: bool,
    /// Whether the city learns every night.
    is_on: bool,
    /// Whether it is learning now.
    is_running: bool,
    /// The newest run; null before the first one.
    last_run: Option<LearningRunView>,
    /// The runs that have changed the model, the newest first.
    changes: Vec<ModelChangeView>,
    /// Null unless suggestions would have served the riders better.
    offer: Option<PolicyOfferView>,
    /// Surge and swaps, while they are off. Empty until the city has learned from five days.
    choices: Vec<ChoiceView>,
}

/// One attempt to learn.
#[derive(Serialize, JsonSchema)]
struct LearningRunView {
    /// When it ended.
    at: Timestamp,
    /// Why it has failed; null if it has not.
    #[schemars(example = &"cannot read the trips: the service is unavailable")]
    error: Option<String>,
    /// The number of rides and unserved requests that it had.
    #[schemars(example = 5_600)]
    trips: usize,
    /// The mean error of a ride's duration, seconds; null with too few new rides.
    times: Option<ModelErrorsView>,
    /// The typical error in requests per hour and cell; null with too few new days.
    forecast: Option<ModelErrorsView>,
    /// By which share new times have changed the fares of the newest rides; null if they stayed.
    #[schemars(example = 0.057)]
    fare_change: Option<f64>,
}

/// The errors of the model in use and of a new one, on trips that neither was learned from.
#[derive(Serialize, JsonSchema)]
struct ModelErrorsView {
    /// Of the model that was in use.
    #[schemars(example = 166.0)]
    before: f64,
    /// Of the new model.
    #[schemars(example = 112.0)]
    after: f64,
    /// Whether the new model was taken, because it is better.
    is_taken: bool,
}

/// A run that has changed the driving times or the forecast.
#[derive(Serialize, JsonSchema)]
struct ModelChangeView {
    /// Counts the changes of a city, from 1.
    #[schemars(example = 3)]
    number: u32,
    /// Whether an operator has undone it.
    is_undone: bool,
    /// What it found.
    run: LearningRunView,
}

/// A simulation of the city's last days, with its rules and with suggestions.
#[derive(Serialize, JsonSchema)]
struct PolicyOfferView {
    /// The number of simulated days.
    #[schemars(example = 3)]
    days: usize,
    /// The number of their requests.
    #[schemars(example = 5_400)]
    requests: usize,
    /// With the rules of that night.
    before: SimulatedServiceView,
    /// With suggestions.
    after: SimulatedServiceView,
    /// The values for `POST /v1/operator/rules/changes` that switch them on.
    values: Vec<NewValue>,
}

/// How well simulated riders were served.
#[derive(Serialize, JsonSchema)]
struct SimulatedServiceView {
    /// The share that was picked up within eight minutes.
    #[schemars(example = 0.93)]
    served_share: f64,
    /// Their mean wait, seconds.
    #[schemars(example = 190.0)]
    mean_wait_s: f64,
    /// The distance driven without a rider for each ride, metres.
    #[schemars(example = 1_700.0)]
    empty_m: f64,
}

/// `GET /v1/operator/learning`
pub async fn learning(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<LearningCity>,
) -> Result<Json<LearningView>, Problem> {
    view(shown_city(&gateway, query.city.as_str())?).await
}

/// `PUT /v1/operator/learning`
pub async fn switch(
    State(gateway): Shared,
    Operator(_): Operator,
    Body(body): Body<LearningSwitch>,
) -> Result<Json<LearningView>, Problem> {
    let city = shown_city(&gateway, body.city.as_str())?;
    let folder = folder(city)?;
    with_folder(move || folder.switch(body.is_on)).await?;
    view(city).await
}

/// `POST /v1/operator/learning/runs`
pub async fn run(
    State(gateway): Shared,
    Operator(_): Operator,
    Body(body): Body<LearningCity>,
) -> Result<Json<LearningView>, Problem> {
    let city = shown_city(&gateway, body.city.as_str())?;
    let learning = gateway.learning.clone();
    learning
        .start(city.clone(), folder(city)?, Trigger::Operator)
        .await?;
    view(city).await
}

/// `POST /v1/operator/learning/undo`
pub async fn undo(
    State(gateway): Shared,
    Operator(_): Operator,
    Body(body): Body<LearningUndo>,
) -> Result<Json<LearningView>, Problem> {
    let city = shown_city(&gateway, body.city.as_str())?;
    let folder = folder(city)?;
    let undone = with_folder(move || folder.undo(body.number)).await?;
    undone.map_err(|refusal| match refusal {
        UndoRefusal::Running => Problem::new(
            StatusCode::CONFLICT,
            "LEARNING_IN_PROGRESS",
            "the city is learning; try again when `is_running` is false",
        ),
        UndoRefusal::NoSuchChange => Problem::field("number", "must be that of a listed change"),
    })?;
    view(city).await
}

fn folder(city: &ShownCity) -> Result<JournalFolder, Problem> {
    JournalFolder::new(streets(city)?).ok_or_else(read_only)
}

async fn view(city: &ShownCity) -> Result<Json<LearningView>, Problem> {
    let has_streets = city.streets().is_some();
    let folder = city.streets().and_then(JournalFolder::new);
    let rules = city.rules();
    let read = move || -> io::Result<LearningView> {
        // Before the journal, which is then at least as new.
        let is_running = folder.as_ref().is_some_and(JournalFolder::is_running);
        let journal = folder
            .as_ref()
            .map(JournalFolder::read)
            .transpose()?
            .unwrap_or_default();
        let effects = folder.as_ref().map(JournalFolder::choices).transpose()?;
        Ok(LearningView {
            choices: effects
                .iter()
                .flatten()
                .filter_map(|effect| ChoiceView::new(effect, &rules))
                .collect(),
            has_streets,
            is_writable: folder.as_ref().is_some_and(JournalFolder::is_writable),
            is_on: !journal.is_off,
            is_running,
            offer: offer(&journal, &rules),
            last_run: journal
                .last_run
                .map(|run| LearningRunView::new(run.at, run.result)),
            changes: journal
                .changes
                .into_iter()
                .rev()
                .map(|change| ModelChangeView {
                    number: change.number,
                    is_undone: change.is_undone,
                    run: LearningRunView::new(change.at, Ok(change.report)),
                })
                .collect(),
        })
    };
    with_folder(read).await.map(Json)
}

fn offer(journal: &Journal, city: &City) -> Option<PolicyOfferView> {
    let report = journal.last_run.as_ref()?.result.as_ref().ok()?;
    // An undo can have removed the forecast.
    let is_undone = journal
        .changes
        .last()
        .is_some_and(|change| change.is_undone);
    let gain: Gain = report
        .gain
        .filter(|gain| gain.is_worthwhile() && !is_undone)?;
    let values = changed_values(city, &with_suggestions(city))?;
    (!values.is_empty()).then(|| PolicyOfferView {
        days: gain.days,
        requests: gain.requests,
        before: gain.present.into(),
        after: gain.switched_on.into(),
        values,
    })
}

impl LearningRunView {
    fn new(at: Timestamp, result: Result<NightReport, String>) -> Self {
        let report = result.as_ref().ok();
        Self {
            at,
            trips: report.map_or(0, |report| report.trips),
            times: report.and_then(|report| report.times).map(Into::into),
            forecast: report.and_then(|report| report.forecast).map(Into::into),
            fare_change: report.and_then(|report| report.fare_change),
            error: result.err(),
        }
    }
}

impl From<Comparison> for ModelErrorsView {
    fn from(comparison: Comparison) -> Self {
        Self {
            before: comparison.present_error,
            after: comparison.new_error,
            is_taken: comparison.is_better(),
        }
    }
}

impl From<Service> for SimulatedServiceView {
    fn from(service: Service) -> Self {
        Self {
            served_share: service.served_share,
            mean_wait_s: service.wait_mean_s,
            empty_m: service.empty_m_a_ride,
        }
    }
}
