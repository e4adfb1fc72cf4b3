//! What a trip keeps of its places when its rider's account is erased.

use hexcab_types::Point;

/// Places are rounded to a tenth of a degree, about 10 km. The trip stays in its city, and leads to
/// no address.
pub(crate) const STEP_E7: i32 = 1_000_000;

/// The place that is left.
pub fn rounded(place: Point) -> Point {
    let rounded = Point::from_e7(round(place.lat_e7()), round(place.lon_e7()));
    rounded.expect("the limits of coordinates are whole degrees")
}

fn round(e7: i32) -> i32 {
    let above = e7.rem_euclid(STEP_E7);
    if above * 2 < STEP_E7 {
        e7 - above
    } else {
        e7 - above + STEP_E7
    }
}
