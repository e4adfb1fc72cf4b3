//! Measures how much positions scatter. Phones state no accuracy, or one that is too good or too
//! bad, so it serves only to compare neighbouring positions and as a lower limit.

use crate::{Fix, plane::Vector};

/// The accuracy of a position that states none, in metres.
const USUAL_ACCURACY_M: f64 = 10.0;
/// The radius of 68 %, and the median distance, in standard deviations of one axis.
const ACCURACY_DEVIATIONS: f64 = 1.51;
const MEDIAN_DEVIATIONS: f64 = 1.18;
/// The scatter is measured for about this many positions together. It changes along a ride.
const GROUP: usize = 60;
/// With fewer samples, the stated accuracy counts.
const SAMPLES_MIN: usize = 5;
/// Over a longer time, four positions show how the car turns and not how the phone scatters.
const SAMPLE_MAX_S: f64 = 33.0;
/// The scatter is at least this share of the stated one.
const STATED_SHARE_MIN: f64 = 0.1;

/// The standard deviation of each position along one axis, in metres.
pub fn deviations_m(fixes: &[Fix], places: &[Vector]) -> Vec<f64> {
    let size = fixes.len().div_ceil(fixes.len().div_ceil(GROUP).max(1));
    let mut deviations_m = Vec::with_capacity(fixes.len());
    for (fixes, places) in fixes.chunks(size).zip(places.chunks(size)) {
        let share = measured_share(fixes, places).max(STATED_SHARE_MIN);
        deviations_m.extend(fixes.iter().map(|fix| share * stated_m(fix)));
    }
    deviations_m
}

fn stated_m(fix: &Fix) -> f64 {
    match fix.quality.accuracy_m {
        0 => USUAL_ACCURACY_M / ACCURACY_DEVIATIONS,
        accuracy_m => f64::from(accuracy_m) / ACCURACY_DEVIATIONS,
    }
}

/// The real scatter divided by the stated one. The median ignores turns and jumps.
fn measured_share(fixes: &[Fix], places: &[Vector]) -> f64 {
    let mut samples: Vec<f64> = fixes
        .windows(4)
        .zip(places.windows(4))
        .filter(|(fixes, _)| fixes[3].seconds_since(&fixes[0]) <= SAMPLE_MAX_S)
        .map(|(fixes, places)| scatter(fixes, places))
        .collect();
    if samples.len() < SAMPLES_MIN {
        return 1.0;
    }
    let middle = samples.len() / 2;
    *samples.select_nth_unstable_by(middle, f64::total_cmp).1 / MEDIAN_DEVIATIONS
}

/// The third divided difference of four positions, in its stated standard deviations. It is zero
/// for a car with a constant acceleration.
fn scatter(fixes: &[Fix], places: &[Vector]) -> f64 {
    let mut difference = Vector::default();
    let mut variance = 0.0;
    for (fix, place) in fixes.iter().zip(places) {
        let divisor: f64 = fixes
            .iter()
            .filter(|other| other.recorded_ms != fix.recorded_ms)
            .map(|other| fix.seconds_since(other))
            .product();
        difference = difference + *place * divisor.recip();
        variance += (stated_m(fix) / divisor).powi(2);
    }
    difference.length() / variance.sqrt()
}
