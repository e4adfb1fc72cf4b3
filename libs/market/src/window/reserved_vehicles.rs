//! Reserves vehicles with rare features for the riders who need them.
//!
//! A vehicle with a ramp is as good for any other rider, so the nearest one would often drive
//! somebody who needs no ramp, and the next rider with a wheelchair would wait long. So such a pair
//! costs more: as many seconds as the other rider may wait longer for another vehicle. The last
//! vehicle of its kind near a rider costs even more. A rider for whom no other vehicle comes still
//! gets it, and an exchange does not take it away for one that comes later.

use hexcab_cities::Need;

use super::plan::{PickupCandidate, RequestCandidates};

/// Which needs of the city a vehicle satisfies, or a request has. Bit n is the n-th need in the
/// city's rules.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct NeedBits(u32);

impl NeedBits {
    /// The bits of some features. Features that are not needs of the city, such as the fleet, have
    /// none.
    pub fn new<'a>(features: impl Iterator<Item = &'a str>, needs: &[Need]) -> Self {
        let bit = |feature: &str| {
            let at = needs.iter().position(|need| need.id.as_str() == feature)?;
            1_u32.checked_shl(u32::try_from(at).ok()?)
        };
        Self(features.filter_map(bit).fold(0, |all, bit| all | bit))
    }

    /// Whether the n-th need is among them.
    const fn contains(self, need: u8) -> bool {
        self.0 & (1_u32.wrapping_shl(need as u32)) != 0
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reservation {
    /// The number of the need in the city's rules.
    pub need: u8,
    /// How much longer the rider may wait for another vehicle, seconds.
    pub wait_s: u32,
}

/// For each driver near a request, whether their vehicle is reserved for other riders.
pub fn reservations(found: &RequestCandidates, needs: &[Need]) -> Vec<Option<Reservation>> {
    let names = found.request.needs.iter().map(|need| need.as_str());
    let wanted = NeedBits::new(names, needs);
    // The rules have at most 32 needs.
    let rare: Vec<Reservation> = (0_u8..)
        .zip(needs)
        .filter(|(number, need)| need.last_kept_s > 0 && !wanted.contains(*number))
        .map(|(number, need)| {
            let offers = |near: &&PickupCandidate| near.offers.contains(number);
            let is_last = found.nearby.iter().filter(offers).count() == 1;
            let wait_s = if is_last {
                need.last_kept_s
            } else {
                need.kept_s
            };
            Reservation {
                need: number,
                wait_s,
            }
        })
        .collect();
    let longest = |near: &PickupCandidate| {
        // The vehicle is on its way to this rider.
        if found.held == Some(near.driver) {
            return None;
        }
        rare.iter()
            .filter(|reservation| near.offers.contains(reservation.need) && reservation.wait_s > 0)
            .max_by_key(|reservation| reservation.wait_s)
            .copied()
    };
    found.nearby.iter().map(longest).collect()
}

#[cfg(test)]
mod tests;
