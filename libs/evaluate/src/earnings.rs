//! Who gets the money of simulated days, and how evenly the drivers' part is spread.

use serde::{Deserialize, Serialize};

use crate::{income::PriceList, measure::quantile, run::CityDay, sim::DayResult};

/// In a shorter shift, one ride more or less decides the earnings.
const SHIFT_MIN_MS: i64 = 4 * 3_600_000;

/// Amounts are means per day, in minor units.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Earnings {
    /// With surge and tax.
    pub riders_pay_minor: i64,
    /// With compensations for swaps.
    pub drivers_get_minor: i64,
    /// After the drivers' part and tax.
    pub fleet_keeps_minor: i64,
    /// The 10th and 90th percentile of a shift's earnings, as a multiple of an equal share of all
    /// pay during that shift. `None` without shifts of four hours.
    pub spread: Option<[f64; 2]>,
}

#[derive(Debug, Clone, Default)]
pub(crate) struct DayEarnings {
    riders_pay_minor: i64,
    drivers_get_minor: i64,
    tax_minor: i64,
    shift_ratios: Vec<f64>,
}

impl DayEarnings {
    pub(crate) fn new(prices: &PriceList<'_>, day: &CityDay<'_>, result: &DayResult) -> Self {
        let mut sums = Self::default();
        let mut earned: Vec<i64> = (0..day.cabs.len())
            .map(|cab| result.compensations_minor.get(&cab).copied().unwrap_or(0))
            .collect();
        let mut equal_shares = vec![0.0; day.cabs.len()];
        for (trip, request) in day.trips.iter().enumerate() {
            let Some(fare) = prices.paid(day.scenario.starts_at, day.trips, result, trip) else {
                continue;
            };
            sums.riders_pay_minor += fare.price.minor;
            sums.tax_minor += fare.tax.minor;
            earned[result.cabs[&trip]] += fare.driver_pay.minor;
            let on_shift: Vec<usize> = (0..day.cabs.len())
                .filter(|&cab| {
                    (day.cabs[cab].start_ms..day.cabs[cab].end_ms).contains(&request.request_ms)
                })
                .collect();
            for &cab in &on_shift {
                equal_shares[cab] += fare.driver_pay.minor as f64 / on_shift.len() as f64;
            }
        }
        sums.drivers_get_minor = earned.iter().sum();
        for (cab, shift) in day.cabs.iter().enumerate() {
            let length_ms = shift.end_ms.min(day.scenario.length_ms) - shift.start_ms.max(0);
            if length_ms >= SHIFT_MIN_MS && equal_shares[cab] > 0.0 {
                sums.shift_ratios
                    .push(earned[cab] as f64 / equal_shares[cab]);
            }
        }
        sums
    }
}

impl Earnings {
    pub(crate) fn new(days: &[DayEarnings]) -> Self {
        let mean = |amount: fn(&DayEarnings) -> i64| {
            days.iter().map(amount).sum::<i64>() / days.len().max(1) as i64
        };
        let mut ratios: Vec<f64> = days
            .iter()
            .flat_map(|day| &day.shift_ratios)
            .copied()
            .collect();
        ratios.sort_by(f64::total_cmp);
        Self {
            riders_pay_minor: mean(|day| day.riders_pay_minor),
            drivers_get_minor: mean(|day| day.drivers_get_minor),
            fleet_keeps_minor: mean(|day| {
                day.riders_pay_minor - day.drivers_get_minor - day.tax_minor
            }),
            spread: quantile(&ratios, 0.1)
                .zip(quantile(&ratios, 0.9))
                .map(Into::into),
        }
    }
}
