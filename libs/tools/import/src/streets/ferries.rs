//! Gives each ferry the speed of its crossing, and closes those that lead nowhere for a car.

use std::collections::{BTreeMap, BTreeSet};

use super::{StreetStatistics, Times, collect::Ways};

#[derive(Default)]
struct Crossing {
    metres: f64,
    /// Its vertices that are on a street.
    landings: BTreeSet<u32>,
}

pub(super) fn set_speeds(ways: &mut Ways, times: &Times, found: &mut StreetStatistics) {
    if ways.ferries.is_empty() {
        return;
    }
    for (street, crossing) in crossings(ways) {
        let ferry = ways.ferries[&street];
        // A car ferry can consist of several ways, which meet on the water.
        let is_used =
            crossing.metres > 0.0 && (ferry.is_tagged_for_cars || crossing.landings.len() >= 2);
        let limit_kmh = is_used.then(|| ferry.speed_kmh(crossing.metres) / times.driven_of_limit);
        let drive = &mut ways.streets[street as usize].drive;
        drive.forward_kmh = drive.forward_kmh.and(limit_kmh);
        drive.backward_kmh = drive.backward_kmh.and(limit_kmh);
        found.ferries += u64::from(is_used);
    }
}

fn crossings(ways: &Ways) -> BTreeMap<u32, Crossing> {
    let mut is_on_street = vec![false; ways.vertices()];
    let mut on_water = Vec::new();
    for arc in ways.stretches() {
        if ways.ferries.contains_key(&arc.street) {
            on_water.push(arc);
        } else {
            is_on_street[arc.from as usize] = true;
            is_on_street[arc.to as usize] = true;
        }
    }
    let mut crossings: BTreeMap<u32, Crossing> = BTreeMap::new();
    for arc in on_water {
        let crossing = crossings.entry(arc.street).or_default();
        crossing.metres += arc.metres(ways);
        crossing.landings.extend(
            [arc.from, arc.to]
                .into_iter()
                .filter(|end| is_on_street[*end as usize]),
        );
    }
    crossings
}
