//! Converts the positions of a track between their message and [`hexcab_track::Fix`].

use hexcab_track::{Fix, Quality};

use crate::{
    common::v1::TrackPosition,
    convert::{FieldError, point},
};

impl From<Fix> for TrackPosition {
    fn from(fix: Fix) -> Self {
        Self {
            point: Some(fix.point.into()),
            record_time_ms: fix.recorded_ms,
            accuracy_m: fix.quality.accuracy_m.into(),
            speed_cm_s: fix.quality.speed_cm_s.map(u32::from),
            is_mock: fix.quality.is_faked,
        }
    }
}

impl TryFrom<TrackPosition> for Fix {
    type Error = FieldError;

    fn try_from(position: TrackPosition) -> Result<Self, FieldError> {
        let speed_cm_s = position.speed_cm_s.unwrap_or(u32::MAX);
        Ok(Self {
            point: point(position.point, "positions.point")?,
            recorded_ms: position.record_time_ms,
            quality: Quality::new(position.accuracy_m, speed_cm_s, position.is_mock),
        })
    }
}

/// The valid positions of a response.
pub fn fixes(positions: Vec<TrackPosition>) -> Vec<Fix> {
    positions
        .into_iter()
        .filter_map(|position| position.try_into().ok())
        .collect()
}
