//! Removes the scatter from positions, and the jumps that are short enough to be driven.
//!
//! This is a Kalman filter for a car with a random acceleration, followed by the backward pass of
//! Rauch, Tung and Striebel. Both axes have the same errors, so they share one covariance.

use crate::{
    Fix, TrackPoint,
    jumps::speed_around_m_s,
    noise,
    plane::{Plane, Vector},
};

/// How fast the velocity of a car in a town changes: its variance grows by this in a second, m²/s³.
const ACCELERATION: f64 = 3.0;
/// The variance of the velocity at the first position, m²/s².
const FIRST_VELOCITY: f64 = 400.0;
/// A position is a jump if it is this many standard deviations from where the others put the car,
/// and at least this far. A car that turns sharply is closer.
const JUMP_DEVIATIONS: f64 = 4.5;
const JUMP_MIN_M: f64 = 60.0;
/// A car can turn back between positions that are this far apart in time. The one at the turn is
/// then up to this many of its usual steps from where the others put it.
const TURN_S: f64 = 9.0;
const TURN_STEPS: f64 = 1.5;
/// A pass drops only the worst of neighbouring jumps, because a jump also distorts its neighbours.
const PASSES_MAX: usize = 12;

/// Smooths one stretch. `fixes` are sorted by time, and no two have the same.
pub fn smooth(mut fixes: Vec<Fix>) -> Vec<TrackPoint> {
    let plane = Plane::new(fixes[fixes.len() / 2].point);
    let mut pass = 1;
    loop {
        let places: Vec<Vector> = fixes.iter().map(|fix| plane.project(fix.point)).collect();
        let deviations_m = noise::deviations_m(&fixes, &places);
        let estimates = estimate(&fixes, &places, &deviations_m);
        let surprises: Vec<f64> = (0..fixes.len())
            .map(|at| {
                let surprise = |min_m| estimates[at].surprise(places[at], deviations_m[at], min_m);
                match surprise(JUMP_MIN_M) {
                    high if high > JUMP_DEVIATIONS => surprise(turn_m(&fixes, at)),
                    low => low,
                }
            })
            .collect();
        if pass == PASSES_MAX || surprises.iter().all(|it| *it <= JUMP_DEVIATIONS) {
            let smoothed = |(fix, estimate): (&Fix, &Estimate)| TrackPoint {
                point: plane.unproject(estimate.place).unwrap_or(fix.point),
                recorded_ms: fix.recorded_ms,
                deviation_m: estimate.place_variance.max(0.0).sqrt(),
                quality: fix.quality,
            };
            return fixes.iter().zip(&estimates).map(smoothed).collect();
        }
        fixes = (0..fixes.len())
            .filter(|at| !is_worst_jump(&surprises, *at))
            .map(|at| fixes[at])
            .collect();
        pass += 1;
    }
}

fn turn_m(fixes: &[Fix], at: usize) -> f64 {
    let steps = fixes[at.saturating_sub(1)..].windows(2).take(at.min(1) + 1);
    let steps_s = steps.map(|step| step[1].seconds_since(&step[0]));
    let step_s = steps_s.reduce(f64::min).unwrap_or_default();
    TURN_STEPS * (step_s / TURN_S).min(1.0) * step_s * speed_around_m_s(fixes, at)
}

fn is_worst_jump(surprises: &[f64], at: usize) -> bool {
    let own = surprises[at];
    own > JUMP_DEVIATIONS
        && surprises[at.saturating_sub(3)..at]
            .iter()
            .all(|it| *it <= own)
        && surprises[at + 1..].iter().take(3).all(|it| *it < own)
}

fn estimate(fixes: &[Fix], places: &[Vector], deviations_m: &[f64]) -> Vec<Estimate> {
    let mut estimates = Vec::with_capacity(fixes.len());
    estimates.push(Estimate {
        place: places[0],
        velocity: Vector::default(),
        place_variance: deviations_m[0].powi(2),
        covariance: 0.0,
        velocity_variance: FIRST_VELOCITY,
    });
    for at in 1..fixes.len() {
        let predicted = estimates[at - 1].predict(fixes[at].seconds_since(&fixes[at - 1]));
        estimates.push(predicted.correct(places[at], deviations_m[at]));
    }
    for at in (1..fixes.len()).rev() {
        let step_s = fixes[at].seconds_since(&fixes[at - 1]);
        estimates[at - 1] = estimates[at - 1].revise(&estimates[at], step_s);
    }
    estimates
}

/// Where the car is and how it moves.
#[derive(Clone, Copy)]
struct Estimate {
    place: Vector,
    velocity: Vector,
    place_variance: f64,
    covariance: f64,
    velocity_variance: f64,
}

impl Estimate {
    fn predict(&self, step_s: f64) -> Self {
        let growth = ACCELERATION * step_s;
        let covariance = self.covariance + step_s * self.velocity_variance;
        Self {
            place: self.place + self.velocity * step_s,
            velocity: self.velocity,
            place_variance: self.place_variance
                + step_s * (self.covariance + covariance + growth * step_s / 3.0),
            covariance: covariance + growth * step_s / 2.0,
            velocity_variance: self.velocity_variance + growth,
        }
    }

    fn correct(&self, measured: Vector, deviation_m: f64) -> Self {
        let variance = self.place_variance + deviation_m.powi(2);
        let error = measured - self.place;
        let kept = deviation_m.powi(2) / variance;
        Self {
            place: self.place + error * (self.place_variance / variance),
            velocity: self.velocity + error * (self.covariance / variance),
            place_variance: self.place_variance * kept,
            covariance: self.covariance * kept,
            velocity_variance: self.velocity_variance - self.covariance.powi(2) / variance,
        }
    }

    /// Adds what the later positions say. `next` is the revised estimate `step_s` later.
    fn revise(&self, next: &Self, step_s: f64) -> Self {
        let predicted = self.predict(step_s);
        let place_gain = predicted.divide([
            self.place_variance + step_s * self.covariance,
            self.covariance,
        ]);
        let velocity_gain = predicted.divide([
            self.covariance + step_s * self.velocity_variance,
            self.velocity_variance,
        ]);
        let shift = |gain: [f64; 2]| {
            (next.place - predicted.place) * gain[0]
                + (next.velocity - predicted.velocity) * gain[1]
        };
        let change = |left, right| next.product(left, right) - predicted.product(left, right);
        Self {
            place: self.place + shift(place_gain),
            velocity: self.velocity + shift(velocity_gain),
            place_variance: self.place_variance + change(place_gain, place_gain),
            covariance: self.covariance + change(place_gain, velocity_gain),
            velocity_variance: self.velocity_variance + change(velocity_gain, velocity_gain),
        }
    }

    /// `row · P⁻¹`, where P is the covariance matrix.
    fn divide(&self, row: [f64; 2]) -> [f64; 2] {
        let determinant = self.place_variance * self.velocity_variance - self.covariance.powi(2);
        [
            (row[0] * self.velocity_variance - row[1] * self.covariance) / determinant,
            (row[1] * self.place_variance - row[0] * self.covariance) / determinant,
        ]
    }

    /// `left · P · rightᵀ`
    fn product(&self, left: [f64; 2], right: [f64; 2]) -> f64 {
        left[0] * (self.place_variance * right[0] + self.covariance * right[1])
            + left[1] * (self.covariance * right[0] + self.velocity_variance * right[1])
    }

    /// How many standard deviations a position is from the estimate without it; 0 if it is closer
    /// than `min_m`. This follows from the estimate with it, so no second pass is needed.
    fn surprise(&self, measured: Vector, deviation_m: f64, min_m: f64) -> f64 {
        let others_share = 1.0 - self.place_variance / deviation_m.powi(2);
        let error_m = (measured - self.place).length();
        // After a long silence, the share is below the precision of the arithmetic.
        if others_share < 1e-6 || error_m < min_m * others_share {
            return 0.0;
        }
        error_m / (deviation_m * others_share.sqrt())
    }
}
