//! Queues of drivers at ranks and airports. The driver who came first gets the next ride that
//! begins there.
//!
//! A driver joins by waiting in the zone. The [`place`] survives what happens at every rank: a
//! phone that jumps out of the zone, a lost connection, and a short ride. Only a driver who is in
//! the zone and free gets rides.
//!
//! Invariants: a driver has at most one place. Nobody gets a ride before a suitable driver with an
//! earlier place, unless that driver has refused it. Nobody loses a place because a service was
//! down.

pub mod place;

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    sync::Arc,
};

use hexcab_cities::QueueRules;
use hexcab_market::window::{
    Request,
    plan::{PickupCandidate, RequestCandidates},
};
use hexcab_types::{DriverId, Point, Timestamp, TripId};

pub use self::place::{Place, Presence, WaitingDriver};
use super::{active_trips::WindowInput, promised_rides::is_free_in_time};

/// How far outside of the zone a driver still counts as inside, metres. Between high buildings,
/// phones are off by this much.
pub const MARGIN_M: f64 = 150.0;

/// A ride for the first driver of a queue.
#[derive(Debug, Clone, PartialEq)]
pub struct Turn {
    /// The number of the queue in the city's rules.
    pub queue: usize,
    /// The other drivers near the pickup, with their distance in metres, without those who have an
    /// earlier place.
    pub passed: Vec<(DriverId, f64)>,
}

/// Whether a driver can get to the pickup of a request in time.
pub type ArrivesInTime<'a> = dyn Fn(&Arc<Request>, PickupCandidate) -> bool + 'a;

#[derive(Debug, Default)]
pub struct Queues {
    /// Sorted by queue and by the time of joining.
    places: Vec<Place>,
    /// When the places were last updated.
    updated_at: Option<Timestamp>,
    /// When the places were stored with which this process continues.
    stored_at: Option<Timestamp>,
}

struct Turns<'a> {
    rules: &'a [QueueRules],
    /// When drivers must be free for a ride that they have promised.
    promised: &'a HashMap<DriverId, Timestamp>,
    /// Drivers with a trip or an offer. They can still have a place for some seconds.
    engaged: HashSet<DriverId>,
    /// Drivers who have got a ride in this window.
    taken: HashSet<DriverId>,
    arrives_in_time: &'a ArrivesInTime<'a>,
    now: Timestamp,
}

impl Queues {
    /// Continues with places that were stored.
    pub fn new(places: Vec<Place>) -> Self {
        let stored_at = places.iter().map(|place| place.seen_at).max();
        let mut queues = Self {
            places,
            updated_at: stored_at,
            stored_at,
        };
        queues.sort();
        queues
    }

    /// Gives the queues other numbers. Drivers in a queue without a new number lose their place.
    pub fn renumber(&mut self, new: impl Fn(usize) -> Option<usize>) {
        self.places.retain_mut(|place| {
            place.elsewhere = None;
            let queue = new(place.queue);
            place.queue = queue.unwrap_or(place.queue);
            queue.is_some()
        });
        self.sort();
    }

    /// All places, by queue and in their order.
    pub fn places(&self) -> &[Place] {
        &self.places
    }

    /// Updates the places. `found` has the free drivers near the zone of each queue, and `busy`
    /// those who have a trip or an offer.
    pub fn update(
        &mut self,
        rules: &[QueueRules],
        found: Vec<Vec<WaitingDriver>>,
        busy: &HashSet<DriverId>,
        now: Timestamp,
    ) {
        let pause = now - self.updated_at.replace(now).unwrap_or(now);
        if pause > place::PRESENT {
            for place in &mut self.places {
                place.unwatched += pause - place::PRESENT;
            }
        }
        for (queue, (rules_of, drivers)) in rules.iter().zip(found).enumerate() {
            for waiting in drivers {
                if !busy.contains(&waiting.candidate.driver) {
                    self.see(queue, rules, rules_of, waiting, now);
                }
            }
        }
        for place in &mut self.places {
            if busy.contains(&place.driver) {
                place.ride_at.get_or_insert(now);
            }
        }
        let is_kept = |place: &Place| {
            let rules = rules.get(place.queue);
            rules.is_some_and(|rules| place.is_kept(rules, now))
        };
        self.places.retain(is_kept);
        self.sort();
    }

    /// Handles a free driver near the zone of a queue.
    fn see(
        &mut self,
        queue: usize,
        all: &[QueueRules],
        rules: &QueueRules,
        waiting: WaitingDriver,
        now: Timestamp,
    ) {
        let driver = waiting.candidate.driver;
        let at = waiting.candidate.position;
        let is_inside = rules.waiting.contains(at, 0.0);
        let known = self.places.iter().position(|place| place.driver == driver);
        if let Some(known) = known {
            let place = &mut self.places[known];
            if place.queue == queue {
                if rules.waiting.contains(at, MARGIN_M) {
                    place.come_back(rules, waiting, now);
                }
                return;
            }
            // The zones of two queues can overlap.
            let own = all.get(place.queue);
            if !is_inside || own.is_some_and(|own| own.waiting.contains(at, 0.0)) {
                return;
            }
            if let Some(since) = place.be_elsewhere(queue, now) {
                *place = Place {
                    seen_at: now,
                    last: Some(waiting),
                    ..Place::new(queue, driver, since)
                };
            }
        } else if is_inside {
            self.places.push(Place {
                last: Some(waiting),
                ..Place::new(queue, driver, now)
            });
        }
    }

    /// Moves the drivers who refused a ride of their queue to its end, once for each ride. Who
    /// waits elsewhere and got the ride because nobody was there keeps the place.
    fn refuse(&mut self, queue: usize, request: &Request, now: Timestamp) {
        let mut changed = false;
        // Before a restart, a driver who joined after this request may have been moved for it. This
        // is not done twice.
        let is_older = self.stored_at.is_some_and(|at| request.created_at <= at);
        for place in self.places.iter_mut().filter(|place| place.queue == queue) {
            if request.refused.contains(&place.driver) && place.refused.insert(request.trip) {
                let was_moved = is_older && place.joined_at > request.created_at;
                if !was_moved {
                    place.joined_at = now;
                    changed = true;
                }
            }
        }
        if changed {
            self.sort();
        }
    }

    /// The drivers who can get a ride from a queue, in their order.
    fn waiting<'a>(
        &'a self,
        queue: usize,
        rules: &'a QueueRules,
        now: Timestamp,
    ) -> impl Iterator<Item = (DriverId, &'a WaitingDriver)> {
        self.places
            .iter()
            .filter(move |place| place.queue == queue)
            .filter_map(move |place| {
                let is_there = place.presence(rules, now) == Presence::Waiting;
                Some((place.driver, place.last.as_ref().filter(|_| is_there)?))
            })
    }

    /// Gives the requests that begin at a queue to its first suitable drivers, the longest waiting
    /// rider first: they become the only candidates. Other requests can only get drivers from the
    /// front of a queue.
    pub fn assign(
        &mut self,
        rules: &[QueueRules],
        found: &mut [RequestCandidates],
        input: &WindowInput,
        now: Timestamp,
        arrives_in_time: &ArrivesInTime<'_>,
    ) -> HashMap<TripId, Turn> {
        let mut order: Vec<usize> = (0..found.len())
            .filter(|at| found[*at].held.is_none())
            .collect();
        order.sort_by_key(|at| (found[*at].request.created_at, found[*at].request.trip));
        let on_their_way = found.iter().filter_map(|found| found.held);
        let mut turns = Turns {
            rules,
            promised: &input.promised,
            engaged: on_their_way.chain(input.busy.iter().copied()).collect(),
            taken: HashSet::new(),
            arrives_in_time,
            now,
        };
        let mut assigned = HashMap::new();
        for at in &order {
            let request = found[*at].request.clone();
            let Some(queue) = queue_at(rules, request.pickup) else {
                continue;
            };
            self.refuse(queue, &request, now);
            let first = self.suitable(queue, &request, &turns).next();
            if let Some(first) = first {
                let others = std::mem::replace(&mut found[*at].nearby, vec![first]);
                let waiting = self.waiting(queue, &rules[queue], now);
                let earlier: HashSet<DriverId> = waiting
                    .map(|(driver, _)| driver)
                    .take_while(|it| *it != first.driver)
                    .collect();
                let passed = others
                    .iter()
                    .filter(|other| {
                        other.driver != first.driver && !earlier.contains(&other.driver)
                    })
                    .map(|other| (other.driver, other.distance_m))
                    .collect();
                turns.taken.insert(first.driver);
                assigned.insert(request.trip, Turn { queue, passed });
            }
        }
        let others = order.len() - assigned.len();
        let queue_of = self.queue_of(&turns);
        for found in found.iter_mut() {
            if !assigned.contains_key(&found.request.trip) {
                self.keep_order(found, others.max(1), &queue_of, &turns);
            }
        }
        assigned
    }

    /// Replaces the candidates who wait in a queue by its first `count` drivers who are suitable
    /// for the request.
    fn keep_order(
        &self,
        found: &mut RequestCandidates,
        count: usize,
        queue_of: &HashMap<DriverId, usize>,
        turns: &Turns<'_>,
    ) {
        let near = &mut found.nearby;
        near.retain(|near| !turns.taken.contains(&near.driver));
        let queues: BTreeSet<usize> = near
            .iter()
            .filter_map(|near| queue_of.get(&near.driver))
            .copied()
            .collect();
        for queue in queues {
            let suitable = self.suitable(queue, &found.request, turns);
            let front: Vec<PickupCandidate> = suitable.take(count).collect();
            // If all have missed the offer, they can get it again.
            if !front.is_empty() {
                near.retain(|near| queue_of.get(&near.driver) != Some(&queue));
                near.extend(front);
            }
        }
        near.sort_by(|a, b| a.distance_m.total_cmp(&b.distance_m));
    }

    /// The queue of each driver who waits for a ride.
    fn queue_of(&self, turns: &Turns<'_>) -> HashMap<DriverId, usize> {
        let of_queue = |(queue, rules)| {
            let waiting = self.waiting(queue, rules, turns.now);
            waiting.map(move |(driver, _)| (driver, queue))
        };
        turns
            .rules
            .iter()
            .enumerate()
            .flat_map(of_queue)
            .filter(|(driver, _)| !turns.engaged.contains(driver))
            .collect()
    }

    /// The free drivers of a queue who can serve a request, in their order.
    fn suitable<'a>(
        &'a self,
        queue: usize,
        request: &'a Arc<Request>,
        turns: &'a Turns<'_>,
    ) -> impl Iterator<Item = PickupCandidate> + 'a {
        let waiting = self.waiting(queue, &turns.rules[queue], turns.now);
        waiting.filter_map(move |(driver, waiting)| {
            let near = PickupCandidate {
                distance_m: waiting.candidate.position.distance_m(request.pickup),
                ..waiting.candidate
            };
            let is_suitable = !turns.engaged.contains(&driver)
                && !turns.taken.contains(&driver)
                && waiting.product == request.product
                && request.needs.is_subset_of(&waiting.features)
                && !request.excluded.contains(&driver)
                && !request.missed.contains(&driver)
                && is_free_in_time(&near, request, turns.promised, turns.now)
                && (turns.arrives_in_time)(request, near);
            is_suitable.then_some(near)
        })
    }

    fn sort(&mut self) {
        self.places
            .sort_by_key(|place| (place.queue, place.joined_at, place.driver));
    }
}

/// The queue for the rides that begin here. Where the zones of two airports or ranks overlap, it is
/// the one whose centre is nearer.
fn queue_at(rules: &[QueueRules], pickup: Point) -> Option<usize> {
    let distance_m = |rules: &QueueRules| {
        let centre = rules.pickups.unwrap_or(rules.waiting).centre();
        centre.map_or(f64::INFINITY, |centre| centre.distance_m(pickup))
    };
    let nearest = rules
        .iter()
        .enumerate()
        .filter(|(_, it)| it.serves(pickup))
        .min_by(|(_, a), (_, b)| distance_m(a).total_cmp(&distance_m(b)));
    nearest.map(|(queue, _)| queue)
}

#[cfg(test)]
mod tests;
