//! Suggests to idle cabs where to wait.

use std::cmp::Reverse;

use hexcab_matching::reposition::{FinishingDriver, IdleDriver, RepositionInput};
use rand::RngExt as _;

use super::{Event, Moves, Sim, cabs::Activity, drive::Target, window::driver_id};
use crate::scenario::BOARDING_MS;

/// If a ride takes longer than expected, its end is expected after this number of seconds.
const OVERDUE_S: f32 = 30.0;

/// The cabs in the form that the repositioning policy needs.
#[derive(Default)]
struct Fleet {
    idle: Vec<IdleDriver>,
    /// The cab of each idle driver.
    cabs: Vec<usize>,
    coming: Vec<FinishingDriver>,
}

impl Sim<'_> {
    pub(super) fn suggest_moves(&mut self) {
        let Some(moves) = self.setup.moves else {
            return;
        };
        let next = self.now + moves.every_ms;
        if next < self.scenario.length_ms {
            self.queue.push(Reverse((next, Event::Moves)));
        }
        let fleet = self.fleet(&moves);
        let outlook = RepositionInput {
            travel: &moves.forecast.travel,
            factor: self.scenario.factor(self.now) as f32,
            rates: moves.forecast.rates(self.now),
            idle: &fleet.idle,
            coming: &fleet.coming,
        };
        let advice = moves.policy.plan(&outlook);
        self.place_cost_s = advice.place_cost_s;
        for suggested in advice.moves {
            if self.rules.follow < 1.0 && !self.random.random_bool(self.rules.follow) {
                continue;
            }
            let cab = fleet.cabs[suggested.idle];
            let (from, street_point) = self.end_drive(cab);
            self.cabs[cab].bound_for = Some(suggested.zone);
            let node = moves.forecast.nodes[suggested.zone as usize];
            self.send_to(cab, &from, street_point.as_ref(), Target::Node(node));
            self.day_result.moves += 1;
        }
    }

    fn fleet(&mut self, moves: &Moves<'_>) -> Fleet {
        let now = self.now;
        let trips = self.trips;
        let factor = self.scenario.factor(now);
        let zone_of = |node: u32| moves.forecast.zone_of_node[node as usize];
        let mut fleet = Fleet::default();
        for (at, cab) in self.cabs.iter_mut().enumerate() {
            let from = match &mut cab.activity {
                Activity::Standing(target) => target.position(self.network),
                Activity::Moving(drive) => drive.position(self.network, now, factor),
                Activity::Fetching(trip, drive) => {
                    let ride = &trips[*trip];
                    let ride_ms = f64::from(ride.drive_ms) * factor + f64::from(BOARDING_MS);
                    let left_ms = (drive.arrive_ms - now).max(0) as f64 + ride_ms;
                    fleet.coming.push(FinishingDriver {
                        zone: zone_of(ride.end_node()),
                        in_s: left_ms as f32 / 1_000.0,
                    });
                    continue;
                }
                Activity::Riding(trip) if cab.next.is_none() => {
                    let left_s = (cab.free_at_ms - now) as f32 / 1_000.0;
                    fleet.coming.push(FinishingDriver {
                        zone: zone_of(trips[*trip].end_node()),
                        in_s: left_s.max(OVERDUE_S),
                    });
                    continue;
                }
                Activity::Riding(_) | Activity::Off => continue,
            };
            fleet.idle.push(IdleDriver {
                driver: driver_id(at),
                zone: zone_of(from.starts()[0].node),
                bound_for: cab.bound_for,
                stays: false,
            });
            fleet.cabs.push(at);
        }
        fleet
    }
}
