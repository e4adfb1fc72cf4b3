//! One step of the fit: adjusts the factors of groups that do not overlap.
//!
//! A ride's miss is ln(real / expected duration). A step lowers the Huber loss of the misses plus a
//! ridge penalty on the logarithm of each factor. The penalty keeps a group with few rides near the
//! time that its larger groups give it.

use std::collections::BTreeMap;

use super::PLAUSIBLE;

/// A ride with a larger miss counts like one with this miss.
const HUBER_MISS: f64 = 0.15;
/// A group with fewer rides gets no factor, so that the result reveals no single ride.
const GROUP_RIDES_MIN: u32 = 5;
/// No factor is larger than this, or smaller than its inverse.
pub const FACTOR_MAX: f64 = 8.0;

/// What the rides say about one link, hour or group.
#[derive(Debug, Clone, Copy, Default)]
pub struct Evidence {
    weight: f64,
    weighted_miss: f64,
}

impl Evidence {
    pub fn of_ride(duration_s: f64, expected_s: f64) -> Self {
        let ratio = duration_s / expected_s;
        if !PLAUSIBLE.contains(&ratio) {
            return Self::default();
        }
        let miss = ratio.ln();
        let weight = HUBER_MISS / miss.abs().max(HUBER_MISS);
        Self {
            weight,
            weighted_miss: weight * miss,
        }
    }

    pub fn add(&mut self, other: Self, share: f64) {
        self.weight += other.weight * share;
        self.weighted_miss += other.weighted_miss * share;
    }
}

/// A division of all members, which are links or hours, into groups with one factor each.
pub struct Level<K> {
    /// An index into `groups`, by member.
    group_of: Vec<u32>,
    groups: Vec<FittedGroup<K>>,
    penalty: f64,
}

struct FittedGroup<K> {
    key: K,
    factor: f64,
    rides: u32,
}

impl<K: Ord + Clone> Level<K> {
    /// `keys` names the group of each member.
    pub fn new(keys: impl Iterator<Item = K>, penalty: f64) -> Self {
        let mut indices = BTreeMap::new();
        let mut groups = Vec::new();
        let group_of = keys.map(|key| {
            *indices.entry(key.clone()).or_insert_with(|| {
                groups.push(FittedGroup {
                    key,
                    factor: 1.0,
                    rides: 0,
                });
                groups.len() as u32 - 1
            })
        });
        Self {
            group_of: group_of.collect(),
            groups,
            penalty,
        }
    }

    pub fn factor(&self, member: usize) -> f64 {
        self.groups[self.group_of[member] as usize].factor
    }

    pub fn factors(&self) -> impl Iterator<Item = (K, f64)> {
        self.groups
            .iter()
            .filter(|group| group.rides >= GROUP_RIDES_MIN)
            .map(|group| (group.key.clone(), group.factor))
    }

    /// Each ride is given as its members.
    pub fn count_rides(&mut self, rides: impl Iterator<Item = impl IntoIterator<Item = usize>>) {
        for group in &mut self.groups {
            group.rides = 0;
        }
        let mut last_ride = vec![usize::MAX; self.groups.len()];
        for (ride, members) in rides.enumerate() {
            for member in members {
                let group = self.group_of[member] as usize;
                self.groups[group].rides += u32::from(last_ride[group] != ride);
                last_ride[group] = ride;
            }
        }
    }

    pub fn scale(&mut self, by: f64) {
        for group in &mut self.groups {
            group.factor = (group.factor * by).clamp(1.0 / FACTOR_MAX, FACTOR_MAX);
        }
    }

    pub fn adjust(&mut self, members: &[Evidence]) {
        let mut sums = vec![Evidence::default(); self.groups.len()];
        for (&group, &evidence) in self.group_of.iter().zip(members) {
            sums[group as usize].add(evidence, 1.0);
        }
        for (group, sum) in self.groups.iter_mut().zip(sums) {
            group.factor = if group.rides >= GROUP_RIDES_MIN && sum.weight > 0.0 {
                let pull = sum.weighted_miss - self.penalty * group.factor.ln();
                let step = pull / (sum.weight + self.penalty);
                (group.factor * step.exp()).clamp(1.0 / FACTOR_MAX, FACTOR_MAX)
            } else {
                1.0
            };
        }
    }
}
