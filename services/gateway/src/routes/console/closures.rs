//! The routes with which an operator closes streets.

use axum::{Json, extract::State, response::NoContent};
use hexcab_cities::closures::Closure;
use hexcab_road::{
    RoadGraph,
    graph::{SECTION_RADIUS_M, StreetSection},
};
use hexcab_types::{Point, Timestamp};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::{
        problem::Problem,
        text::{Label, Line},
    },
    callers::{
        access::{Access, Scope},
        audit::ActionDetails,
    },
    console::{
        city_folder::{read_only, with_folder},
        closures::{CLOSURES_MAX, ClosureFile},
    },
    lookups::city::{shown_city, streets},
    rest::{
        Shared,
        input::{Body, ClosureInPath, Operator, Query, RequiredKey},
        output::Created,
        route::{Route, delete, get, post},
    },
    views::PointView,
};

const SECTIONS_MAX: usize = 200;

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::TripsRead);
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    vec![
        get("/v1/operator/closures", READ, list, "List the closed streets")
            .details("The closures that apply now or later, by their start.")
            .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
        get("/v1/operator/street-section", READ, section, "Find the street at a point")
            .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN"), (StatusCode::CONFLICT, "NO_STREET_GRAPH")]),
        post("/v1/operator/closures", WRITE, close, "Close a street")
            .details("Prices, routes, arrival times and dispatch avoid it within seconds. Open quotes and booked rides keep their price.")
            .fails(&[
                (StatusCode::BAD_REQUEST, "CITY_UNKNOWN"),
                (StatusCode::BAD_REQUEST, "REQUEST_ID_REUSED"),
                (StatusCode::CONFLICT, "CITY_FOLDER_READ_ONLY"),
                (StatusCode::CONFLICT, "NO_STREET_GRAPH"),
                (StatusCode::CONFLICT, "TOO_MANY_CLOSURES"),
            ]),
        delete("/v1/operator/closures/{id}", WRITE, open, "Open a closed street")
            .fails(&[
                (StatusCode::BAD_REQUEST, "CITY_UNKNOWN"),
                (StatusCode::NOT_FOUND, "CLOSURE_NOT_FOUND"),
                (StatusCode::CONFLICT, "CITY_FOLDER_READ_ONLY"),
                (StatusCode::CONFLICT, "NO_STREET_GRAPH"),
            ]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ClosuresQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SectionQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// Latitude in degrees.
    #[schemars(example = 37.7793)]
    lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4193)]
    lon: f64,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewClosure {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// Why the street is closed.
    #[schemars(example = &"road works")]
    reason: Line<200>,
    /// When the closure begins. By default now.
    #[serde(default)]
    from: Option<Timestamp>,
    /// When it ends. Without it, the street is closed until an operator opens it.
    #[serde(default)]
    until: Option<Timestamp>,
    /// 1 to 200 points. Each closes the nearest street between two junctions, in both directions.
    sections: Vec<PointView>,
}

/// The closed streets of a city.
#[derive(Serialize, JsonSchema)]
pub struct ClosuresView {
    /// Whether the city has a street graph. Without one, no street can be closed.
    has_streets: bool,
    /// Whether this gateway can write the city's directory.
    is_writable: bool,
    /// The closures that have not ended.
    closures: Vec<ClosureView>,
}

/// Streets that are closed for some time.
#[derive(Serialize, JsonSchema)]
pub struct ClosureView {
    /// The id of the closure.
    id: Uuid,
    /// Why they are closed.
    #[schemars(example = &"road works")]
    reason: String,
    /// When the closure begins.
    from: Timestamp,
    /// When it ends; null until an operator opens the streets.
    until: Option<Timestamp>,
    /// The closed sections. One that the present map does not have is left out.
    sections: Vec<SectionView>,
}

/// A street between two junctions.
#[derive(Serialize, JsonSchema)]
pub struct SectionView {
    /// The point that names it.
    middle: PointView,
    /// Its points from one junction to the other.
    line: Vec<PointView>,
}

/// `GET /v1/operator/closures`
pub async fn list(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<ClosuresQuery>,
) -> Result<Json<ClosuresView>, Problem> {
    let streets = shown_city(&gateway, query.city.as_str())?.streets();
    let has_streets = streets.is_some();
    let source = streets.and_then(|it| Some((ClosureFile::new(it)?, it.graph())));
    let now = gateway.clock.now();
    let read = move || {
        let mut view = ClosuresView {
            has_streets,
            is_writable: false,
            closures: Vec::new(),
        };
        if let Some((file, graph)) = source {
            view.is_writable = file.is_writable();
            let closures = file.list(now)?.into_iter();
            view.closures = closures.map(|it| ClosureView::new(it, &graph)).collect();
        }
        Ok(view)
    };
    with_folder(read).await.map(Json)
}

/// `GET /v1/operator/street-section`
pub async fn section(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(SectionQuery { city, lat, lon }): Query<SectionQuery>,
) -> Result<Json<SectionView>, Problem> {
    let graph = streets(shown_city(&gateway, city.as_str())?)?.graph();
    Ok(Json(
        find_section(&graph, PointView { lat, lon }, "")?.into(),
    ))
}

/// `POST /v1/operator/closures`
pub async fn close(
    State(gateway): Shared,
    Operator(_): Operator,
    key: RequiredKey,
    action: ActionDetails,
    Body(new): Body<NewClosure>,
) -> Result<Created<ClosureView>, Problem> {
    let id = key.id()?.uuid();
    let streets = streets(shown_city(&gateway, new.city.as_str())?)?;
    let file = ClosureFile::new(streets).ok_or_else(read_only)?;
    let graph = streets.graph();
    let now = gateway.clock.now();
    let closure = Closure {
        id,
        reason: new.reason.into(),
        from: new.from.unwrap_or(now),
        until: new.until,
        sections: middles(&graph, &new.sections)?,
    };
    if closure.has_ended(closure.from.max(now)) {
        return Err(Problem::field(
            "until",
            "must be after `from`, and in the future",
        ));
    }
    let sections = closure.sections.clone();
    let saved = with_folder(move || file.add(closure, now))
        .await?
        .ok_or_else(|| {
            let detail = format!("a city can have {CLOSURES_MAX} closures; open a street first");
            Problem::new(StatusCode::CONFLICT, "TOO_MANY_CLOSURES", detail)
        })?;
    if saved.sections != sections {
        let detail = "this Idempotency-Key was used for another closure; send a new one";
        return Err(Problem::new(
            StatusCode::BAD_REQUEST,
            "REQUEST_ID_REUSED",
            detail,
        ));
    }
    action.set_object(format!("cities/{}/closures/{id}", new.city.as_str()));
    Ok(Created(ClosureView::new(saved, &graph)))
}

/// `DELETE /v1/operator/closures/{id}`
pub async fn open(
    State(gateway): Shared,
    Operator(_): Operator,
    ClosureInPath(id): ClosureInPath,
    Query(query): Query<ClosuresQuery>,
) -> Result<NoContent, Problem> {
    let streets = streets(shown_city(&gateway, query.city.as_str())?)?;
    let file = ClosureFile::new(streets).ok_or_else(read_only)?;
    let now = gateway.clock.now();
    if with_folder(move || file.end(id, now)).await? {
        return Ok(NoContent);
    }
    let detail = "the city has no such closure; GET /v1/operator/closures lists them";
    Err(Problem::new(
        StatusCode::NOT_FOUND,
        "CLOSURE_NOT_FOUND",
        detail,
    ))
}

fn middles(graph: &RoadGraph, points: &[PointView]) -> Result<Vec<Point>, Problem> {
    if !(1..=SECTIONS_MAX).contains(&points.len()) {
        let problem = format!("must have 1 to {SECTIONS_MAX} points");
        return Err(Problem::field("sections", problem));
    }
    let middle = |(index, at): (usize, &PointView)| {
        Ok(find_section(graph, *at, &format!("sections[{index}]"))?.middle)
    };
    points.iter().enumerate().map(middle).collect()
}

fn find_section(graph: &RoadGraph, at: PointView, field: &str) -> Result<StreetSection, Problem> {
    graph.section_at(at.point(field)?).ok_or_else(|| {
        let field = if field.is_empty() { "lat" } else { field };
        Problem::field(
            field,
            format!("must be within {SECTION_RADIUS_M} m of a street"),
        )
    })
}

impl ClosureView {
    fn new(closure: Closure, graph: &RoadGraph) -> Self {
        let sections = closure
            .sections
            .iter()
            .filter_map(|at| graph.section_at(*at));
        Self {
            id: closure.id,
            from: closure.from,
            until: closure.until,
            sections: sections.map(Into::into).collect(),
            reason: closure.reason,
        }
    }
}

impl From<StreetSection> for SectionView {
    fn from(section: StreetSection) -> Self {
        Self {
            middle: section.middle.into(),
            line: section.line.into_iter().map(Into::into).collect(),
        }
    }
}
