//! What riders pay for recorded rides at the prices of a city.
//!
//! Recordings can be old. So the prices of other weeks can be used for them: the days of the week
//! and the times of day stay, and the date decides which tariffs are valid.
//!
//! Prices are those of the city's first product, without surcharges for what riders need, because
//! recordings do not have them. Only simulated rides have surge.

use chrono::{NaiveDate, TimeDelta, TimeZone as _};
use hexcab_cities::{
    City, Journey,
    fare::{Fare, Ride},
};
use hexcab_types::{BasisPoints, FeatureSet, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{error::EvaluateError, run::Evaluator, scenario::Trip, sim::DayResult};

#[derive(Debug, Clone, Copy)]
pub struct PriceList<'a> {
    city: &'a City,
    later: TimeDelta,
}

impl<'a> PriceList<'a> {
    /// The prices that are valid this time after the recorded rides. It must be a number of whole
    /// weeks.
    pub const fn new(city: &'a City, later: TimeDelta) -> Self {
        Self { city, later }
    }

    /// The fare of a recorded ride. `None` if the city has no product, or if the ride is longer
    /// than any that can be paid.
    pub fn fare(&self, pickup_at: Timestamp, trip: &Trip) -> Option<Fare> {
        self.surged_fare(pickup_at, trip, BasisPoints::ONE)
    }

    pub(crate) fn surged_fare(
        &self,
        pickup_at: Timestamp,
        trip: &Trip,
        surge: BasisPoints,
    ) -> Option<Fare> {
        let zone = self.city.time_zone;
        let local = pickup_at.with_timezone(&zone).naive_local() + self.later;
        // When the clocks go forward, a local time can be missing. The one an hour later is used
        // instead.
        let priced_at = zone.from_local_datetime(&local).earliest();
        let journey = Journey {
            pickup_at: priced_at.map_or(pickup_at + self.later, |at| at.to_utc()),
            pickup: trip.pickup.street_point.at,
            dropoff: trip.dropoff.street_point.at,
            needs: &FeatureSet::EMPTY,
        };
        let ride = Ride {
            distance_m: trip.metres as i32,
            duration_s: i32::try_from(trip.ride_ms / 1_000).ok()?,
            surge,
        };
        let product = self.city.products.first()?;
        self.city.fare(product, &journey, &ride).ok()
    }

    /// What the rider of a simulated request has paid. `None` if they were not served.
    pub(crate) fn paid(
        &self,
        start: Timestamp,
        trips: &[Trip],
        day: &DayResult,
        trip: usize,
    ) -> Option<Fare> {
        day.request_results.get(trip)?.wait_ms?;
        let pickup_at = start + TimeDelta::milliseconds(trips[trip].request_ms);
        let surge = day.surges.get(&trip).copied().unwrap_or(BasisPoints::ONE);
        self.surged_fare(pickup_at, &trips[trip], surge)
    }

    /// What the house pays to the drivers who lost a trip in an exchange, in minor units.
    pub fn compensations_minor(&self, day: &DayResult) -> f64 {
        let rules = self.city.dispatch.exchange;
        rules.lost_minor as f64 * day.trips_lost as f64
            + rules.turned_minor as f64 * day.trips_turned as f64
    }

    /// The income from rides that begin after `start`.
    pub fn income<'t>(
        &self,
        start: Timestamp,
        trips: impl IntoIterator<Item = &'t Trip>,
    ) -> Income {
        let mut income = Income::default();
        for trip in trips {
            let pickup_at = start + TimeDelta::milliseconds(trip.request_ms);
            if let Some(fare) = self.fare(pickup_at, trip) {
                income.riders_pay_minor += fare.price.minor;
                income.drivers_get_minor += fare.driver_pay.minor;
                income.tax_minor += fare.tax.minor;
            }
        }
        income
    }
}

/// The time from recorded days, of which `first` is the earliest, to the weeks that begin on `date`
/// or in the six days after it.
pub fn whole_weeks(first: NaiveDate, date: NaiveDate) -> TimeDelta {
    let days = (date - first).num_days();
    TimeDelta::weeks(days.div_euclid(7) + i64::from(days.rem_euclid(7) > 0))
}

/// Sums in minor units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Income {
    pub riders_pay_minor: i64,
    /// The drivers' part of it.
    pub drivers_get_minor: i64,
    pub tax_minor: i64,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DayIncome {
    pub day: NaiveDate,
    /// The number of rides with both ends on the street graph. Others have no price.
    pub rides: usize,
    pub incomes: Vec<Income>,
}

impl Evaluator {
    /// Computes what the recorded rides of these days would have earned with each price list.
    ///
    /// # Errors
    /// Fails if a day has no rides.
    pub fn incomes(
        &self,
        days: &[NaiveDate],
        prices: &[PriceList<'_>],
        progress: &mut dyn FnMut(&str),
    ) -> Result<Vec<DayIncome>, EvaluateError> {
        let mut all = Vec::with_capacity(days.len());
        for &day in days {
            let (scenario, _) = self.scenario(day, None)?;
            let income = |list: &PriceList<'_>| list.income(scenario.starts_at, &scenario.trips);
            all.push(DayIncome {
                day,
                rides: scenario.trips.len(),
                incomes: prices.iter().map(income).collect(),
            });
            progress(&format!("{day}: {} rides", scenario.trips.len()));
        }
        Ok(all)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recorded_days_move_by_whole_weeks_to_the_date_or_just_after_it() {
        let day = |text: &str| text.parse::<NaiveDate>().unwrap();
        for (first, date, weeks) in [
            ("2008-05-17", "2008-05-17", 0),
            ("2008-05-17", "2008-05-18", 1),
            ("2008-05-17", "2008-05-24", 1),
            ("2008-05-17", "2008-05-16", 0),
            ("2008-05-17", "2008-05-10", -1),
        ] {
            assert_eq!(
                whole_weeks(day(first), day(date)),
                TimeDelta::weeks(weeks),
                "{first} {date}"
            );
        }
    }
}
