//! Decides whether a driver without an instruction would take the route's road at a junction. They
//! do unless another road is a rival: about as straight, and about as important.

use super::junction::{Junction, Road};

/// Nobody follows a street round a sharper corner without being told.
const SAME_STREET_MAX_DEG: f64 = 90.0;
const OTHER_STREET_MAX_DEG: f64 = 60.0;
/// A rival deviates less than this many times as much as the route, or hardly more.
const RIVAL_RATIO: f64 = 2.0;
const HARDLY_DEG: f64 = 12.0;
/// Up to this angle, a road only bends.
pub(super) const BEND_MAX_DEG: f64 = 40.0;
/// From this angle, joining a road that passes through is a turn.
const JOINING_MIN_DEG: f64 = 45.0;
/// Up to this angle, drivers follow a main road past a smaller one.
const MAIN_ROAD_MAX_DEG: f64 = 50.0;
/// A road that is this many ranks smaller than the driver's is a side street.
const SIDE_STREET_RANKS: i8 = 2;
/// Up to this angle, the driver's road draws them away from a side street.
const ONWARD_MAX_DEG: f64 = 100.0;

pub(super) fn is_obvious(junction: &Junction<'_>) -> bool {
    let limit_deg = if junction.from.is_same_street(&junction.onto) {
        SAME_STREET_MAX_DEG
    } else {
        OTHER_STREET_MAX_DEG
    };
    junction.others.is_empty()
        || junction.onto.deviation_deg() <= limit_deg
            && !junction.others.iter().any(|road| is_rival(junction, road))
}

fn is_rival(junction: &Junction<'_>, other: &Road<'_>) -> bool {
    let Junction { from, onto, .. } = junction;
    let route_deg = onto.deviation_deg();
    let other_deg = other.deviation_deg();
    if other.class.is_minor() && !onto.class.is_minor() && !from.class.is_minor() {
        return false;
    }
    if route_deg > JOINING_MIN_DEG && other.is_opposite(onto) && !other.class.is_minor() {
        return true;
    }
    if !other.can_enter {
        // The driver sees the road ahead before they see its sign.
        return route_deg > BEND_MAX_DEG && other_deg < route_deg;
    }
    if onto.class.rank - from.class.rank >= SIDE_STREET_RANKS
        && other.class.rank <= from.class.rank
        && other_deg < ONWARD_MAX_DEG
    {
        return true;
    }
    if passes_link(junction, other) || passes_smaller_road(junction, other) {
        return false;
    }
    // Ramps part at small angles, and none of them is the main one.
    onto.class.is_link && other_deg < BEND_MAX_DEG
        || other_deg < (route_deg * RIVAL_RATIO).max(route_deg + HARDLY_DEG)
}

fn passes_link(Junction { from, onto, .. }: &Junction<'_>, other: &Road<'_>) -> bool {
    other.class.is_link
        && !from.class.is_link
        && !onto.class.is_link
        && onto.deviation_deg() <= BEND_MAX_DEG
}

fn passes_smaller_road(Junction { from, onto, .. }: &Junction<'_>, other: &Road<'_>) -> bool {
    onto.class.rank <= from.class.rank
        && from.class.rank < other.class.rank
        && !from.is_same_street(other)
        && onto.deviation_deg() <= MAIN_ROAD_MAX_DEG.min(other.deviation_deg() + HARDLY_DEG)
}
