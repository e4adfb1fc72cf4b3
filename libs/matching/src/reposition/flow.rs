//! `flow`: idle drivers go to zones where they are more likely to get a rider than where they are.
//!
//! Each zone has a demand for drivers ([`demand`]). The first driver counts with the probability of
//! at least one request in the neighbourhood within the horizon, the second with the probability of
//! at least two, and so on. Most of this weight is for riders nearby who would otherwise wait
//! longer. The rest is for riders in a wider area whom otherwise no driver would reach in time. So
//! a remote zone with few requests still gets a driver, and a zone between busy ones does not need
//! its own.
//!
//! Drivers are assigned greedily, best pair first. The value of a pair is this probability minus
//! the cost of the empty drive, which is its time as a share of `value_s`. Drivers whose rides end
//! soon count as supply but get no suggestion. So a zone with too many drivers loses only the
//! surplus, and a zone with too few gets only what it lacks. The drivers come from nearby if
//! possible, and otherwise from up to half an hour away.
//!
//! The guarantees are those of [`reposition`](super). In addition, no driver moves for a gain below
//! `least_gain`. The accuracy of the forecast is not taken into account.
//!
//! The defaults were chosen on San Francisco's days from 20 to 24 May 2008, and do not adapt to the
//! day. A shorter `horizon_s` saves driving, but lengthens the waits when the forecast is too low.
//! Without `around_weight`, riders at the edges are lost although cabs are free. With a lower
//! `value_s` or `reach_s`, scarce cabs wait for hours where nobody requests a ride.

mod demand;
mod poisson_tail;

use std::{cmp::Ordering, collections::BinaryHeap};

use serde::{Deserialize, Serialize};

use self::demand::Demand;
use super::{FinishingDriver, IdleDriver, Move, Reposition, RepositionInput, RepositionPlan};
use crate::policy::PolicyError;

/// The range of drivers per expected request in which the price of driving changes. Below 1 the
/// price stays constant: a drive to a zone without drivers saves a rider, and with a higher price
/// cabs would stay for hours where nobody requests a trip.
const PRICED_DRIVERS_PER_REQUEST: (f32, f32) = (1.0, 2.0);

/// The options that a city can tune.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct FlowOptions {
    /// The period for which expected requests are counted, in seconds.
    pub horizon_s: f32,
    /// The distance over which a driver also serves riders in other zones, in seconds of driving.
    /// The share falls linearly: it is half at half this distance and zero beyond it. With 0, a
    /// driver serves only their own zone.
    pub near_s: f32,
    /// The distance over which a driver still reaches riders in time, in seconds of driving. It
    /// should be about the longest time that riders wait.
    pub around_s: f32,
    /// The weight of riders whom otherwise no driver would reach in time, at most 1. The remaining
    /// weight is for riders who would otherwise wait for a driver from farther away.
    pub around_weight: f32,
    /// The value of a certain rider, in seconds of empty driving. It applies when there is at most
    /// one driver per expected request, and doubles when there are two or more. At 5,000, a minute
    /// of driving costs 1.2 % of a rider, and a kilometre at 25 km/h 2.9 %.
    pub value_s: f32,
    /// The least gain in the probability of a rider that justifies a move, after the cost of the
    /// drive.
    pub least_gain: f32,
    /// The longest drive that is suggested, in seconds.
    pub reach_s: f32,
    /// Drivers whose rides end within this time count as supply, in seconds.
    pub coming_s: f32,
    /// The weight of each second until a ride ends. A weight of 1 counts it like a second of
    /// driving.
    pub coming_weight: f32,
}

impl Default for FlowOptions {
    fn default() -> Self {
        Self {
            horizon_s: 1_200.0,
            near_s: 120.0,
            around_s: 480.0,
            around_weight: 0.3,
            value_s: 5_000.0,
            least_gain: 0.12,
            reach_s: 1_800.0,
            coming_s: 600.0,
            coming_weight: 0.5,
        }
    }
}

impl FlowOptions {
    fn validate(&self) -> Result<(), PolicyError> {
        let options = [
            ("horizon_s", self.horizon_s),
            ("near_s", self.near_s),
            ("around_s", self.around_s),
            ("around_weight", self.around_weight),
            ("value_s", self.value_s),
            ("least_gain", self.least_gain),
            ("reach_s", self.reach_s),
            ("coming_s", self.coming_s),
            ("coming_weight", self.coming_weight),
        ];
        match options.into_iter().find(|(name, value)| {
            !value.is_finite()
                || *value < 0.0
                || (*name == "value_s" && *value <= 0.0)
                || (*name == "around_weight" && *value > 1.0)
        }) {
            Some((option, value)) => Err(PolicyError::BadOption {
                option,
                value: f64::from(value),
            }),
            None => Ok(()),
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub struct Flow {
    options: FlowOptions,
}

impl Flow {
    /// The name of the policy in configuration and in recorded decisions.
    pub const NAME: &'static str = "flow";

    /// Creates the policy with these options.
    ///
    /// # Errors
    /// Fails if an option is negative or not a finite number, if `value_s` is 0, or if
    /// `around_weight` is more than 1.
    pub fn new(options: FlowOptions) -> Result<Self, PolicyError> {
        options.validate()?;
        Ok(Self { options })
    }
}

impl Reposition for Flow {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn version(&self) -> u32 {
        4
    }

    fn plan(&self, input: &RepositionInput<'_>) -> RepositionPlan {
        let drivers = self.drivers(input);
        let options = self.with_current_price(&drivers, input);
        let mut demand = Demand::new(input, &options);
        let mut queue: BinaryHeap<BestZone> = (0..drivers.len())
            .map(|driver| demand.best(&drivers[driver], driver))
            .collect();
        let mut moves = Vec::new();
        while let Some(best) = queue.pop() {
            let driver = &drivers[best.driver];
            // Other drivers may have filled the zone in the meantime. Then the driver's best zone
            // is computed again.
            let now = demand.best(driver, best.driver);
            if now.zone != best.zone || queue.peek().is_some_and(|next| *next > now) {
                queue.push(now);
                continue;
            }
            if let Some(idle) = driver.idle
                && now.zone != driver.goal
            {
                moves.push(Move {
                    idle,
                    zone: now.zone,
                    chance: now.net + self.options.least_gain,
                    chance_here: demand.net(driver, driver.goal),
                });
            }
            demand.fill(now.zone);
        }
        moves.sort_unstable_by_key(|suggested| suggested.idle);
        RepositionPlan {
            moves,
            zones: demand.views(),
            place_cost_s: demand.place_cost_s(self.options.value_s),
            second_costs: 1.0 / options.value_s,
        }
    }
}

impl Flow {
    /// The options with the present price of driving. It falls as the number of drivers per request
    /// grows.
    fn with_current_price(
        &self,
        drivers: &[AvailableDriver],
        input: &RepositionInput<'_>,
    ) -> FlowOptions {
        let expected = input.rates.iter().sum::<f32>() * self.options.horizon_s;
        let drivers_a_request = drivers.len() as f32 / expected.max(1.0);
        let (least, most) = PRICED_DRIVERS_PER_REQUEST;
        FlowOptions {
            value_s: self.options.value_s * drivers_a_request.clamp(least, most),
            ..self.options
        }
    }

    fn drivers(&self, input: &RepositionInput<'_>) -> Vec<AvailableDriver> {
        let FlowOptions {
            coming_s,
            coming_weight,
            ..
        } = self.options;
        let idle = |(at, idle): (usize, &IdleDriver)| AvailableDriver {
            zone: idle.zone,
            goal: idle.bound_for.unwrap_or(idle.zone),
            delay_s: 0.0,
            stays: idle.stays,
            idle: Some(at),
        };
        let coming = |coming: &FinishingDriver| AvailableDriver {
            zone: coming.zone,
            goal: coming.zone,
            delay_s: coming.in_s.max(0.0) * coming_weight,
            stays: false,
            idle: None,
        };
        let soon = input.coming.iter().filter(|coming| coming.in_s <= coming_s);
        input
            .idle
            .iter()
            .enumerate()
            .map(idle)
            .chain(soon.map(coming))
            .collect()
    }
}

/// An idle driver, or one whose ride ends soon.
struct AvailableDriver {
    zone: u32,
    /// The zone where the driver is or is going. Going there needs no new suggestion.
    goal: u32,
    delay_s: f32,
    /// The driver can only be assigned to `goal`.
    stays: bool,
    idle: Option<usize>,
}

/// The best zone for a driver, with its value: the probability of a rider minus the cost of being
/// there.
struct BestZone {
    net: f32,
    driver: usize,
    zone: u32,
}

/// Orders by value. If two are equal, the driver listed first is first.
impl Ord for BestZone {
    fn cmp(&self, other: &Self) -> Ordering {
        self.net
            .total_cmp(&other.net)
            .then(other.driver.cmp(&self.driver))
    }
}

impl PartialOrd for BestZone {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for BestZone {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other) == Ordering::Equal
    }
}

impl Eq for BestZone {}

#[cfg(test)]
mod tests;
