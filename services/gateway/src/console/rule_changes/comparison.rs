//! Prices rides by the rules before and after a change, with the code that makes quotes.
//! Surge is left out, because it does not depend on the change.

use chrono::{Days, NaiveDate, NaiveDateTime, NaiveTime, TimeDelta, TimeZone as _};
use hexcab_cities::{City, Journey, Product, city::tariffs::Tariff, fare::Ride};
use hexcab_types::{BasisPoints, FeatureSet, Journey as Details, Point, ProductId};
use schemars::JsonSchema;
use serde::Serialize;

use super::Draft;

const EXAMPLES_MAX: usize = 12;
/// The number of days in which an example for a tariff is searched. A holiday can be a year away.
const DAYS_SEARCHED: usize = 366;
const NOON_MIN: u16 = 720;

/// A ride with everything that decides its price.
#[derive(Debug, Clone)]
pub struct PricedRide {
    pub product: ProductId,
    /// The time of the pickup on the clocks of the city.
    pub pickup_at: NaiveDateTime,
    pub pickup: Point,
    pub dropoff: Point,
    pub needs: FeatureSet,
    pub details: Details,
    pub distance_m: i32,
    /// Without the waiting at stops.
    pub duration_s: i32,
}

/// The length of the rides that are made up as examples.
#[derive(Debug, Clone, Copy)]
pub struct Length {
    pub distance_m: i32,
    pub duration_s: i32,
}

/// The price of a ride before and after a change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PriceExample {
    /// The id of the product.
    #[schemars(example = &"standard")]
    pub product: String,
    /// The day of the pickup.
    pub date: NaiveDate,
    /// The time of the pickup on the clocks of the city.
    #[schemars(example = &"23:00")]
    pub time: String,
    /// The price by the present rules.
    #[schemars(example = 2_318)]
    pub before_minor: i64,
    /// The price by the changed rules.
    #[schemars(example = 2_628)]
    pub after_minor: i64,
}

/// What rides cost together before and after a change, without surge.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PriceSums {
    /// The number of rides.
    #[schemars(example = 200)]
    pub count: u32,
    /// How many of them cost more.
    #[schemars(example = 41)]
    pub dearer_count: u32,
    /// How many of them cost less.
    pub cheaper_count: u32,
    /// Their prices by the present rules.
    #[schemars(example = 342_010)]
    pub before_minor: i64,
    /// Their prices by the changed rules.
    #[schemars(example = 348_790)]
    pub after_minor: i64,
    /// The drivers' pay by the present rules.
    #[schemars(example = 204_180)]
    pub drivers_before_minor: i64,
    /// The drivers' pay by the changed rules.
    #[schemars(example = 209_105)]
    pub drivers_after_minor: i64,
}

struct Price {
    rider_minor: i64,
    driver_minor: i64,
}

impl PricedRide {
    /// `None` if the clocks skip the time, or the product does not exist.
    fn price(&self, city: &City) -> Option<Price> {
        let ride = Ride {
            distance_m: self.distance_m,
            duration_s: self.duration_s,
            surge: BasisPoints::ONE,
        };
        let product = city.product(&self.product)?;
        let prices = city.prices(product, &self.journey(city)?, &self.details);
        let fare = prices.fare(&ride).ok()?;
        Some(Price {
            rider_minor: fare.price.minor,
            driver_minor: fare.driver_pay.minor,
        })
    }

    fn journey(&self, city: &City) -> Option<Journey<'_>> {
        let local = city.time_zone.from_local_datetime(&self.pickup_at);
        Some(Journey {
            pickup_at: local.earliest()?.to_utc(),
            pickup: self.pickup,
            dropoff: self.dropoff,
            needs: &self.needs,
        })
    }

    /// The same ride on the same day of the week, in the week that begins on a day.
    fn in_week_from(&self, first: NaiveDate) -> Option<Self> {
        let ahead = (self.pickup_at.date() - first).num_days().rem_euclid(7);
        let date = first.checked_add_days(Days::new(ahead.unsigned_abs()))?;
        Some(Self {
            pickup_at: date.and_time(self.pickup_at.time()),
            ..self.clone()
        })
    }
}

/// Prices past rides as if they were made in the week from a day, so that changes with a date show.
pub fn sums(draft: &Draft, rides: &[PricedRide], first: NaiveDate) -> PriceSums {
    let mut sums = PriceSums::default();
    for ride in rides.iter().filter_map(|ride| ride.in_week_from(first)) {
        let Some((before, after)) = prices(draft, &ride) else {
            continue;
        };
        sums.count += 1;
        sums.dearer_count += u32::from(after.rider_minor > before.rider_minor);
        sums.cheaper_count += u32::from(after.rider_minor < before.rider_minor);
        sums.before_minor += before.rider_minor;
        sums.after_minor += after.rider_minor;
        sums.drivers_before_minor += before.driver_minor;
        sums.drivers_after_minor += after.driver_minor;
    }
    sums
}

/// Rides from a day on that the change concerns: one for each product of each changed tariff, and
/// one at noon for each changed fare.
pub fn examples(draft: &Draft, length: Length, first: NaiveDate) -> Vec<PriceExample> {
    let before = &draft.before.city;
    let after = &draft.after.city;
    let mut rides = Vec::new();
    for (city, other) in [(after, before), (before, after)] {
        let changed = city
            .tariffs
            .iter()
            .filter(|tariff| draft.differences.is_reordered || !other.tariffs.contains(tariff));
        for tariff in changed.take(EXAMPLES_MAX) {
            let of_product = |product| ride_with(tariff, city, product, length, first);
            rides.extend(city.products.iter().filter_map(of_product));
        }
    }
    let has_other_fare = |product: &&Product| {
        let old = before.product(&product.id).map(|old| old.fare_on(first));
        old != Some(product.fare_on(first))
    };
    let changed = after.products.iter().filter(has_other_fare);
    rides.extend(changed.filter_map(|product| plain_ride(after, product, length, first)));

    let mut examples = Vec::new();
    for example in rides.iter().filter_map(|ride| example(draft, ride)) {
        if !examples.contains(&example) {
            examples.push(example);
        }
    }
    examples.truncate(EXAMPLES_MAX);
    examples
}

fn prices(draft: &Draft, ride: &PricedRide) -> Option<(Price, Price)> {
    ride.price(&draft.before.city)
        .zip(ride.price(&draft.after.city))
}

fn example(draft: &Draft, ride: &PricedRide) -> Option<PriceExample> {
    let (before, after) = prices(draft, ride)?;
    Some(PriceExample {
        product: ride.product.to_string(),
        date: ride.pickup_at.date(),
        time: ride.pickup_at.format("%H:%M").to_string(),
        before_minor: before.rider_minor,
        after_minor: after.rider_minor,
    })
}

/// A ride at noon in the middle of the city.
fn plain_ride(
    city: &City,
    product: &Product,
    length: Length,
    date: NaiveDate,
) -> Option<PricedRide> {
    let area = city.area;
    let lat = f64::midpoint(area.south, area.north);
    let middle = Point::from_degrees(lat, f64::midpoint(area.west, area.east)).ok()?;
    Some(PricedRide {
        product: product.id.clone(),
        pickup_at: at_minute(date, NOON_MIN)?,
        pickup: middle,
        dropoff: middle,
        needs: FeatureSet::EMPTY,
        details: Details::default(),
        distance_m: length.distance_m,
        duration_s: length.duration_s,
    })
}

/// The first ride from a day on to which a tariff applies.
fn ride_with(
    tariff: &Tariff,
    city: &City,
    product: &Product,
    length: Length,
    first: NaiveDate,
) -> Option<PricedRide> {
    if !tariff.products.is_empty() && !tariff.products.contains(&product.id) {
        return None;
    }
    let plain = plain_ride(city, product, length, first)?;
    let point_in = |zones: &[String]| city.zones.get(zones.first()?)?.some_point();
    let fitting = PricedRide {
        pickup: point_in(&tariff.pickup).unwrap_or(plain.pickup),
        dropoff: point_in(&tariff.dropoff).unwrap_or(plain.dropoff),
        needs: tariff.needs.iter().take(1).cloned().collect(),
        ..plain
    };
    // An hour after the beginning, so that nobody wonders on which side of it the ride is.
    let minute = tariff.hours.first().map_or(NOON_MIN, |hours| {
        let (from, until) = hours.minutes();
        if from + 60 < until { from + 60 } else { from }
    });
    let begin = tariff.from.map_or(first, |from| from.0.max(first));
    let until = tariff.until.map_or(NaiveDate::MAX, |until| until.0);
    begin
        .iter_days()
        .take(DAYS_SEARCHED)
        .take_while(|date| *date <= until)
        .filter_map(|date| at_minute(date, minute))
        .map(|pickup_at| PricedRide {
            pickup_at,
            ..fitting.clone()
        })
        .find(|ride| applies(&tariff.name, city, product, ride))
}

fn applies(name: &str, city: &City, product: &Product, ride: &PricedRide) -> bool {
    ride.journey(city).is_some_and(|journey| {
        let applied = city.tariffs_of(product, &journey, &ride.details);
        applied.fixed_price.is_some_and(|(own, _)| own == name)
            || applied.rates.is_some_and(|(own, _)| own == name)
            || applied.surcharges.iter().any(|(own, _)| *own == name)
    })
}

fn at_minute(date: NaiveDate, minute: u16) -> Option<NaiveDateTime> {
    date.and_time(NaiveTime::MIN)
        .checked_add_signed(TimeDelta::minutes(minute.into()))
}
