//! How simulated riders and drivers behave, in `hexcab evaluate` and in the simulator.
//!
//! All of it is assumed: recordings have neither the riders who did not order nor those who gave up.

use std::{
    f64::consts::{GOLDEN_RATIO, TAU},
    time::Duration,
};

use clap::Args;
use hexcab_road::RoadTimes;
use hexcab_types::Point;
use rand::{Rng, RngExt as _, seq::IndexedRandom as _};

/// An announced wait up to this deters nobody.
const ACCEPTED_WAIT_S: f64 = 300.0;
/// "No car is free" deters like this wait, and no wait deters more.
const LONGEST_WAIT_S: f64 = 600.0;
/// A shift that begins farther from every street begins off the map.
const ON_MAP_M: f64 = 300.0;
/// A driver thinks of this many places where riders were picked up, and chooses the nearest.
const PLACES_CONSIDERED: usize = 10;
/// A driver who is this close to it stays.
const NEAR_ENOUGH_M: f64 = 1_000.0;

const DEFAULT: Assumptions = Assumptions {
    median_patience: 8.0,
    patience_spread: 0.4,
    price_elasticity: 0.5,
    wait_aversion: 0.03,
    return_after: 10.0,
    away_share: 0.0,
    stay_share: 0.0,
};

#[derive(Debug, Clone, Copy, PartialEq, Args)]
#[command(next_help_heading = "Assumptions about riders and drivers")]
pub struct Assumptions {
    /// Half of the riders cancel if no car has arrived after this time
    #[arg(long, value_name = "MINUTES", default_value_t = DEFAULT.median_patience, value_parser = minutes)]
    pub median_patience: f64,
    /// Standard deviation of the logarithm of their patience. With 0, all have the same
    #[arg(long, value_name = "X", default_value_t = DEFAULT.patience_spread, value_parser = factor)]
    pub patience_spread: f64,
    /// Percentage of the riders who do not order when surge adds 1 % to their fare
    #[arg(long, value_name = "X", default_value_t = DEFAULT.price_elasticity, value_parser = factor)]
    pub price_elasticity: f64,
    /// Share of the riders who do not order, for each minute of announced wait between five and ten
    #[arg(long, value_name = "SHARE", default_value_t = DEFAULT.wait_aversion, value_parser = share)]
    pub wait_aversion: f64,
    /// A driver who has stood idle for this time drives to a busy place
    #[arg(long, value_name = "MINUTES", default_value_t = DEFAULT.return_after, value_parser = minutes)]
    pub return_after: f64,
    /// Share of the drivers who are online, but away from the phone: they answer no offer, and do
    /// not drive
    #[arg(long, value_name = "SHARE", default_value_t = DEFAULT.away_share, value_parser = share)]
    pub away_share: f64,
    /// Share of the drivers who accept offers, and then stay where they are
    #[arg(long, value_name = "SHARE", default_value_t = DEFAULT.stay_share, value_parser = share)]
    pub stay_share: f64,
}

impl Default for Assumptions {
    fn default() -> Self {
        DEFAULT
    }
}

impl Assumptions {
    /// For requests that are orders already.
    #[must_use]
    pub const fn with_everybody_ordering(self) -> Self {
        Self {
            price_elasticity: 0.0,
            wait_aversion: 0.0,
            ..self
        }
    }

    /// Every rider cancels after exactly this time.
    #[must_use]
    pub const fn with_fixed_patience(self, patience: Duration) -> Self {
        Self {
            median_patience: patience.as_secs_f64() / 60.0,
            patience_spread: 0.0,
            ..self
        }
    }

    pub fn draw_rider(&self, random: &mut impl Rng) -> Rider {
        let [radius, angle, tolerance] = random.random::<[f64; 3]>();
        // The Box-Muller transform.
        let normal = (-2.0 * (1.0 - radius).ln()).sqrt() * (TAU * angle).cos();
        let minutes = self.median_patience * (self.patience_spread * normal).exp();
        Rider {
            patience: Duration::from_secs_f64(minutes.min(MINUTES_MAX) * 60.0),
            tolerance: -(1.0 - tolerance).ln(),
        }
    }

    /// `price_rise` is the share that surge adds to the fare. Without a free car, no wait is
    /// announced.
    pub fn orders(&self, rider: &Rider, price_rise: f64, announced_s: Option<f64>) -> bool {
        let wait_s = announced_s
            .unwrap_or(LONGEST_WAIT_S)
            .clamp(ACCEPTED_WAIT_S, LONGEST_WAIT_S);
        let excess_minutes = (wait_s - ACCEPTED_WAIT_S) / 60.0;
        self.price_elasticity * price_rise + self.wait_aversion * excess_minutes <= rider.tolerance
    }

    /// Whether the driver with this number answers no offer.
    pub fn is_away(&self, driver: u64) -> bool {
        attention(driver) < self.away_share
    }

    /// Whether the driver with this number never sets out, as those who are away do not either.
    pub fn stays(&self, driver: u64) -> bool {
        attention(driver) < self.away_share + self.stay_share
    }

    pub fn idle_limit(&self) -> Duration {
        Duration::from_secs_f64(self.return_after * 60.0)
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Rider {
    /// The rider cancels if no car has arrived after this time.
    pub patience: Duration,
    /// It has an exponential distribution, so the share exp(-x) of all riders accept a deterrent x.
    tolerance: f64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SuggestionResponse {
    pub follows: bool,
    /// Whether the driver tells dispatch.
    pub replies: bool,
}

impl SuggestionResponse {
    /// Of the drivers who do not follow, half dismiss the suggestion and half ignore it.
    pub fn draw(follow_share: f64, random: &mut impl Rng) -> Self {
        let number = random.random_range(0.0..1.0);
        Self {
            follows: number < follow_share,
            replies: number < f64::midpoint(follow_share, 1.0),
        }
    }
}

/// What drivers know of their town: where riders are picked up, but not when.
#[derive(Debug, Clone)]
pub struct BusyPlaces(Vec<Point>);

impl FromIterator<Point> for BusyPlaces {
    fn from_iter<I: IntoIterator<Item = Point>>(pickups: I) -> Self {
        Self(pickups.into_iter().collect())
    }
}

impl BusyPlaces {
    /// A shift that was recorded off the map begins in town, and not at the map's edge.
    pub fn shift_start(
        &self,
        recorded: Point,
        roads: &dyn RoadTimes,
        random: &mut impl Rng,
    ) -> Point {
        if roads.kerb(recorded).distance_m(recorded) <= ON_MAP_M {
            return recorded;
        }
        self.0.choose(random).copied().unwrap_or(recorded)
    }

    /// Where an idle driver goes by themselves, or `None` if they stay.
    pub fn return_from(&self, place: Point, random: &mut impl Rng) -> Option<Point> {
        (0..PLACES_CONSIDERED)
            .filter_map(|_| self.0.choose(random).copied())
            .min_by_key(|busy| busy.distance_m(place) as u64)
            .filter(|busy| busy.distance_m(place) > NEAR_ENOUGH_M)
    }
}

/// A number from 0 to 1. Multiples of the golden ratio are spread evenly, so even a small fleet has
/// the assumed shares.
fn attention(driver: u64) -> f64 {
    ((driver + 1) as f64 * GOLDEN_RATIO).fract()
}

const MINUTES_MAX: f64 = 1_440.0;

fn minutes(text: &str) -> Result<f64, String> {
    text.trim_end_matches('m')
        .parse()
        .ok()
        .filter(|minutes| (1.0..=MINUTES_MAX).contains(minutes))
        .ok_or_else(|| format!("expected a number of minutes from 1 to {MINUTES_MAX}"))
}

fn share(text: &str) -> Result<f64, String> {
    factor(text)
        .ok()
        .filter(|share| *share <= 1.0)
        .ok_or_else(|| "expected a share from 0 to 1, such as 0.03 for 3 %".to_owned())
}

fn factor(text: &str) -> Result<f64, String> {
    text.parse()
        .ok()
        .filter(|factor| (0.0..=10.0).contains(factor))
        .ok_or_else(|| "expected a number from 0 to 10".to_owned())
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng as _;
    use rand_chacha::ChaCha8Rng;

    use super::*;

    fn share_of_riders(holds: impl Fn(&Rider) -> bool) -> f64 {
        let mut random = ChaCha8Rng::seed_from_u64(1);
        (0..20_000)
            .filter(|_| holds(&DEFAULT.draw_rider(&mut random)))
            .count() as f64
            / 20_000.0
    }

    #[test]
    fn fewer_riders_order_at_a_higher_price_and_a_longer_wait() {
        for (price_rise, announced_s, expected) in [
            (0.0, Some(300.0), 1.0),
            (1.0, Some(60.0), 0.607),
            (0.0, Some(420.0), 0.942),
            (0.0, None, 0.861),
            (1.0, None, 0.522),
        ] {
            let share = share_of_riders(|rider| DEFAULT.orders(rider, price_rise, announced_s));
            assert!((share - expected).abs() < 0.01, "{share}, not {expected}");
        }
    }

    #[test]
    fn a_small_fleet_has_the_assumed_shares_of_inattentive_drivers() {
        let assumed = Assumptions {
            away_share: 0.1,
            stay_share: 0.1,
            ..DEFAULT
        };
        assert_eq!((0..30).filter(|n| assumed.is_away(*n)).count(), 3);
        assert!((5..=7).contains(&(0..30).filter(|n| assumed.stays(*n)).count()));
        assert!(!(0..1_000).any(|n| DEFAULT.stays(n)));
    }

    #[test]
    fn patience_varies_around_its_median() {
        for (seconds, expected) in [(287, 0.1), (480, 0.5), (801, 0.9)] {
            let share = share_of_riders(|rider| rider.patience.as_secs() < seconds);
            assert!((share - expected).abs() < 0.01, "{share}, not {expected}");
        }
    }

    #[test]
    fn only_a_driver_far_from_busy_places_returns() {
        let at = |lat| Point::from_degrees(lat, -122.4).unwrap();
        let places: BusyPlaces = [at(37.79)].into_iter().collect();
        let mut random = ChaCha8Rng::seed_from_u64(1);
        assert_eq!(places.return_from(at(37.72), &mut random), Some(at(37.79)));
        assert_eq!(places.return_from(at(37.785), &mut random), None);
    }
}
