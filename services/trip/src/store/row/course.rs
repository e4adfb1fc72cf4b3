//! The JSON of the column `trips.course`, which has the rare parts of a trip. Triggers read its
//! keys `card_edit` and `unassigned_driver`.

use hexcab_types::{DriverId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::domain::{Arrival, CardEdit, Doubt, StopVisit, Trip};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CourseColumn {
    /// `None` stands for the time of the arrival.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub announced_at: Option<Timestamp>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stop_visits: Vec<StopVisit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unassigned_driver: Option<DriverId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub card_edit: Option<CardEdit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unpaid_minor: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub doubt: Option<Doubt>,
}

impl CourseColumn {
    pub fn new(trip: &Trip, arrival: Option<&Arrival>) -> Self {
        Self {
            announced_at: arrival
                .filter(|arrival| arrival.announced_at != arrival.at)
                .map(|arrival| arrival.announced_at),
            stop_visits: trip.stop_visits(),
            unassigned_driver: trip.unassigned_driver,
            card_edit: trip.card_edit,
            unpaid_minor: trip.unpaid().map(|unpaid| unpaid.minor),
            doubt: trip.doubt,
        }
    }
}
