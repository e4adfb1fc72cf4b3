//! Reads ferries and car trains, by "Tag:route=ferry" and "Key:duration" on wiki.openstreetmap.org.

use super::{Class, Drive, Level, access, directions, is_ferry};
use crate::extract::Tags;

/// The wait at the pier if the map has no `interval`.
const USUAL_WAIT_S: f64 = 300.0;
/// Riders time their ride for a rare departure.
const WAIT_MAX_S: f64 = 1_800.0;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Ferry {
    pub drive: Drive,
    /// Many ferries for pedestrians have no access tags.
    pub is_tagged_for_cars: bool,
    duration_s: Option<f64>,
    wait_s: f64,
}

impl Ferry {
    pub fn new(tags: Tags<'_>) -> Option<Self> {
        let class = is_ferry(tags).then(|| Class::find_or_unknown("ferry"))?;
        let (forward, backward) = directions(tags, false).ok()?;
        Some(Self {
            drive: Drive {
                class,
                forward_kmh: forward.then(|| class.limit_kmh()),
                backward_kmh: backward.then(|| class.limit_kmh()),
                priority: true,
                level: Level::Ground,
            },
            is_tagged_for_cars: access::admits_cars_by_name(tags),
            duration_s: tags.get("duration").and_then(seconds),
            wait_s: tags
                .get("interval")
                .and_then(seconds)
                .map_or(USUAL_WAIT_S, |interval_s| WAIT_MAX_S.min(interval_s / 2.0)),
        })
    }

    /// The average speed of a crossing of this length, including the wait.
    pub fn speed_kmh(&self, metres: f64) -> f64 {
        let crossing_s = self
            .duration_s
            .unwrap_or(metres * 3.6 / self.drive.class.limit_kmh());
        metres * 3.6 / (crossing_s + self.wait_s)
    }
}

/// Reads minutes, `HH:MM`, `HH:MM:SS`, or ISO 8601 such as `PT1H30M`.
fn seconds(text: &str) -> Option<f64> {
    let number = |text: &str| text.trim().parse::<u16>().ok().map(f64::from);
    let units = [('H', 3_600.0), ('M', 60.0), ('S', 1.0)];
    let total: Option<f64> = if let Some(iso) = text.strip_prefix("PT") {
        iso.split_inclusive(char::is_alphabetic)
            .map(|part| {
                units.iter().find_map(|&(letter, unit_s)| {
                    Some(number(part.strip_suffix(letter)?)? * unit_s)
                })
            })
            .sum()
    } else if text.contains(':') {
        text.split(':')
            .zip(units)
            .map(|(part, (_, unit_s))| Some(number(part)? * unit_s))
            .sum()
    } else {
        number(text).map(|minutes| minutes * 60.0)
    };
    total.filter(|seconds| *seconds > 0.0)
}
