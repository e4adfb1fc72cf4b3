//! Lists that are read page by page, and their filter by state.

use hexcab_proto::{
    convert::EnumText as _,
    trip::v1::{ListBookingsResponse, State as TripState, Trip as TripProto},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::api::{problem::Problem, text::non_empty};

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "PageOf{T}")]
pub struct Page<T> {
    /// The trips, newest first.
    pub trips: Vec<T>,
    /// The token of the next page, or null on the last page.
    #[schemars(example = &"01980a526f3e7f438e3a1a2b3c4d5e6f")]
    pub next_page_token: Option<String>,
}

/// Parses a comma-separated list of states. An empty list means all states.
///
/// # Errors
/// 400 FIELD_INVALID when a state is unknown.
pub fn states(text: Option<&str>) -> Result<Vec<i32>, Problem> {
    let names = text
        .unwrap_or_default()
        .split(',')
        .map(str::trim)
        .filter(|name| !name.is_empty());
    names
        .map(|name| {
            let state = TripState::from_text(&name.to_uppercase());
            state
                .map(i32::from)
                .ok_or_else(|| Problem::field("state", format!("{name:?} is not a trip state")))
        })
        .collect()
}

pub fn page_of<T>(page: ListBookingsResponse, view: impl Fn(&TripProto) -> T) -> Page<T> {
    Page {
        trips: page.trips.iter().map(view).collect(),
        next_page_token: non_empty(page.next_page_token),
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PageQuery {
    /// `next_page_token` of the previous page.
    #[serde(default)]
    pub page_token: String,
}
