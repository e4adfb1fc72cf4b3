//! Shares work between drivers.
//!
//! The pay of each ride is divided equally among the drivers who are online. A driver's *deficit* is
//! the sum of these shares less what they earned, so it compares earnings per hour with those of
//! colleagues in the same hours. Its unit is the pay of a usual ride, whatever the currency.
//!
//! Invariants: a deficit grows only while its driver is online, and never by a refusal. Going
//! offline does not reset it. Its effect on a cost is bounded.

use std::{collections::HashMap, time::Duration};

use hexcab_cities::city::FairnessRules;
use hexcab_matching::{Nearest, Policy, Window};
use hexcab_types::{DriverId, Timestamp};

/// How often new earnings are divided, by the city's clock.
pub const DIVIDE_EVERY: Duration = Duration::from_secs(60);

const CREDIT_PER_RIDE_S: f64 = 80.0;
/// Neither one very long ride nor a day in a remote lay-by decides the next shift.
const DEFICIT_MAX: f64 = 8.0;
const HALF_LIFE_S: f64 = 12.0 * 3_600.0;
/// A driver who is offline is forgotten below this, which takes five days at most.
const DEFICIT_MIN: f64 = 0.01;
/// The usual pay is a moving average over about this many rides.
const AVERAGED_RIDES: f64 = 100.0;

#[derive(Debug, Clone, Default)]
pub struct FairShares {
    deficits: HashMap<DriverId, f64>,
    divided_at: Option<Timestamp>,
    undivided: f64,
    usual_pay_minor: f64,
    rides: f64,
}

impl FairShares {
    pub fn record_pay(&mut self, driver: DriverId, pay_minor: i64) {
        if pay_minor > 0 {
            self.rides = AVERAGED_RIDES.min(self.rides + 1.0);
            self.usual_pay_minor += (pay_minor as f64 - self.usual_pay_minor) / self.rides;
            self.debit(driver, pay_minor as f64 / self.usual_pay_minor);
        }
    }

    /// A driver who declines, misses or gives back a trip has had their turn. That uses up a deficit
    /// as the ride would have, but never puts them behind a colleague who has none.
    pub fn record_refusal(&mut self, driver: DriverId) {
        self.debit(driver, self.deficit(driver).clamp(0.0, 1.0));
    }

    fn debit(&mut self, driver: DriverId, rides: f64) {
        *self.deficits.entry(driver).or_default() -= rides;
        self.undivided += rides;
    }

    pub fn has_undivided(&self) -> bool {
        self.undivided > 0.0
    }

    /// Divides what was earned since the last call.
    pub fn divide(&mut self, online: &[DriverId], now: Timestamp) {
        let kept = self
            .divided_at
            .replace(now)
            .map_or(1.0, |before| remaining_share(before, now));
        self.deficits.retain(|_, deficit| {
            *deficit = deficit.clamp(-DEFICIT_MAX, DEFICIT_MAX) * kept;
            deficit.abs() >= DEFICIT_MIN
        });
        let share = std::mem::take(&mut self.undivided) / online.len().max(1) as f64;
        for driver in online {
            *self.deficits.entry(*driver).or_default() += share;
        }
    }

    pub fn deficits(&self) -> impl Iterator<Item = (DriverId, f64)> {
        self.deficits
            .iter()
            .map(|(driver, deficit)| (*driver, *deficit))
    }

    /// Adds the deficits that an earlier process has saved.
    pub fn restore(
        &mut self,
        saved: impl IntoIterator<Item = (DriverId, f64)>,
        saved_at: Timestamp,
    ) {
        self.divided_at = Some(saved_at);
        for (driver, deficit) in saved {
            *self.deficits.entry(driver).or_default() += deficit;
        }
    }

    fn deficit(&self, driver: DriverId) -> f64 {
        self.deficits.get(&driver).copied().unwrap_or(0.0)
    }

    /// How much nearer a driver counts. It is negative for one who is ahead, but at most half as
    /// large: passing them over also sends colleagues who are not behind on longer drives.
    pub fn credit_s(&self, driver: DriverId, rules: FairnessRules) -> f64 {
        let max_s = f64::from(rules.credit_max_s);
        (self.deficit(driver) * CREDIT_PER_RIDE_S).clamp(-max_s / 2.0, max_s)
    }

    /// Adds the credits to the costs of the open requests. They take no trip from a driver.
    pub fn weigh(&self, window: &mut Window, policy: &dyn Policy, rules: FairnessRules) {
        if policy.name() == Nearest::NAME {
            return;
        }
        let credited: Vec<_> = window
            .requests
            .iter_mut()
            .filter(|(request, _)| request.held.is_none())
            .flat_map(|(_, candidates)| candidates)
            .map(|candidate| (self.credit_s(candidate.driver, rules), candidate))
            .collect();
        // A policy ignores a negative surcharge.
        let highest_s = credited
            .iter()
            .map(|(credit_s, _)| *credit_s)
            .fold(f64::MIN, f64::max);
        for (credit_s, candidate) in credited {
            candidate.reserve_s += highest_s - credit_s;
        }
    }
}

fn remaining_share(since: Timestamp, now: Timestamp) -> f64 {
    (-(now - since).as_seconds_f64().max(0.0) / HALF_LIFE_S).exp2()
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    const NOW: Timestamp = Timestamp::UNIX_EPOCH;

    /// The first of two drivers has had all rides. The third was offline.
    fn after(rides: usize) -> (FairShares, [DriverId; 3]) {
        let drivers = [1, 2, 3].map(|n| Uuid::from_u128(n).into());
        let mut shares = FairShares::default();
        for _ in 0..rides {
            shares.record_pay(drivers[0], 900);
            shares.divide(&drivers[..2], NOW);
        }
        (shares, drivers)
    }

    #[test]
    fn the_credit_grows_with_time_online_up_to_its_bound() {
        for (rides, expected_s) in [(1, [-40.0, 40.0, 0.0]), (50, [-60.0, 120.0, 0.0])] {
            let (shares, drivers) = after(rides);
            let credits = drivers.map(|driver| shares.credit_s(driver, FairnessRules::default()));
            assert_eq!(credits, expected_s);
        }
    }

    #[test]
    fn a_refusal_uses_up_the_turn_and_gains_nothing() {
        let (mut shares, [ahead, behind, _]) = after(1);
        shares.record_refusal(ahead);
        shares.record_refusal(behind);
        assert_eq!([ahead, behind].map(|it| shares.deficit(it)), [-0.5, 0.0]);
    }

    #[test]
    fn going_offline_and_back_gains_nothing() {
        let (mut shares, [ahead, behind, _]) = after(4);
        shares.record_pay(behind, 900);
        shares.divide(&[behind], NOW);
        shares.divide(&[ahead, behind], NOW);
        assert_eq!(shares.deficit(ahead), -2.0);
    }

    #[test]
    fn a_driver_who_has_left_is_forgotten_within_five_days() {
        let (mut shares, _) = after(50);
        shares.divide(&[], NOW + chrono::TimeDelta::days(5));
        assert_eq!(shares.deficits().count(), 0);
    }
}
