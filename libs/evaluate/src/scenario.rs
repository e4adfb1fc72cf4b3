//! The requests and cabs of a day on the street graph. Times are in milliseconds from the beginning
//! of the simulation. Trips are sorted by request time and cabs by the start of their shift. All
//! places are on streets.

use std::ops::Range;

use hexcab_cities::{
    City,
    replay::{LastPositions, Ride, Shift},
};
use hexcab_road::{
    HourOfWeek, HubLabels, OneToMany, RoadGraph, graph::StreetPoint, labels::NO_ROUTE,
};
use hexcab_types::{Point, Timestamp};
use rand::{RngExt as _, SeedableRng as _, seq::SliceRandom as _};
use rand_chacha::ChaCha8Rng;

/// The part of a recorded ride in which the rider boards and pays, in milliseconds.
pub const BOARDING_MS: u32 = 60_000;

/// The differences between time zones and UTC are multiples of this, for example in Kolkata. So
/// every local hour begins with a new quarter.
const QUARTER_MS: i64 = 900_000;

/// Cabs that are on shift all the time accept riders until this time after the last request.
const AFTER_MS: i64 = 3_600_000;

/// With a demand above 1, copies of a request are moved by up to this time, earlier or later.
const COPY_SHIFT_S: i64 = 900;

/// A street graph with the indexes that the simulation needs.
pub struct RoadNetwork {
    pub graph: RoadGraph,
    /// The driving times between junctions.
    pub labels: HubLabels,
    /// The junctions as points on a plane, in metres.
    pub nodes: Vec<PlanePoint>,
    /// The highest speed of any street, in metres per millisecond.
    pub fastest_m_ms: f32,
    origin: Point,
}

/// Metres east and north of the network's origin.
pub type PlanePoint = [f32; 2];

impl RoadNetwork {
    /// Computes the indexes of a street graph.
    pub fn new(graph: RoadGraph) -> Self {
        let labels = HubLabels::new(&graph);
        let origin = graph.nodes()[0].point;
        let nodes = graph
            .nodes()
            .iter()
            .map(|node| plane_point(origin, node.point))
            .collect();
        let fastest_m_ms = (graph.fastest_m_s() / 1_000.0) as f32;
        Self {
            graph,
            labels,
            nodes,
            fastest_m_ms,
            origin,
        }
    }

    pub fn plane_point(&self, point: Point) -> PlanePoint {
        plane_point(self.origin, point)
    }

    /// The nearest place on a street.
    pub(crate) fn location(&self, point: Point) -> Option<Location> {
        let street_point = self.graph.street_point(point)?;
        Some(Location {
            street_point,
            plane_point: self.plane_point(street_point.at),
        })
    }

    /// The drive between two places in milliseconds and metres, without the traffic factor.
    pub fn drive(&self, from: &StreetPoint, to: &StreetPoint) -> Option<(u32, f32)> {
        let mut best = from.along_street(to);
        for start in from.leave.iter().flatten() {
            for end in to.enter.iter().flatten() {
                let ms = self.labels.ms(start.node, end.node);
                if ms == NO_ROUTE {
                    continue;
                }
                let ms = ms + start.ms + end.ms;
                if best.is_none_or(|(least, _)| ms < least) {
                    let (_, metres) = self.labels.leg(start.node, end.node)?;
                    best = Some((ms, metres + start.metres + end.metres));
                }
            }
        }
        best
    }

    /// The time of [`Self::drive`], which is faster to find without the distance.
    pub(crate) fn drive_ms(&self, from: &StreetPoint, to: &StreetPoint) -> Option<u32> {
        let through_junctions = from.leave.iter().flatten().flat_map(|start| {
            to.enter.iter().flatten().filter_map(move |end| {
                let ms = self.labels.ms(start.node, end.node);
                (ms != NO_ROUTE).then(|| ms + start.ms + end.ms)
            })
        });
        through_junctions
            .chain(from.along_street(to).map(|(ms, _)| ms))
            .min()
    }

    /// A table for driving times between one place and many junctions.
    pub fn one_to_many(&self) -> OneToMany<'_> {
        OneToMany::new(&self.labels)
    }
}

fn plane_point(origin: Point, point: Point) -> PlanePoint {
    const METRES_A_DEGREE: f64 = 111_195.0;
    let east = (point.lon() - origin.lon()) * origin.lat().to_radians().cos();
    [
        (east * METRES_A_DEGREE) as f32,
        ((point.lat() - origin.lat()) * METRES_A_DEGREE) as f32,
    ]
}

/// The distance between two points on the plane, in metres.
pub fn plane_distance_m(a: PlanePoint, b: PlanePoint) -> f32 {
    let east = a[0] - b[0];
    let north = a[1] - b[1];
    (east * east + north * north).sqrt()
}

/// A place on a street, also as a point on the plane.
#[derive(Debug, Clone, Copy)]
pub struct Location {
    pub street_point: StreetPoint,
    pub plane_point: PlanePoint,
}

/// A request, with the ride that follows if it is served.
#[derive(Debug, Clone, Copy)]
pub struct Trip {
    pub request_ms: i64,
    pub pickup: Location,
    pub dropoff: Location,
    /// The recorded duration of the ride, including boarding and payment.
    pub ride_ms: i64,
    /// The driving time on the street graph, without the traffic factor.
    pub drive_ms: u32,
    /// The driving distance on the street graph.
    pub metres: f32,
}

impl Trip {}

/// A cab's shift.
#[derive(Debug, Clone, Copy)]
pub struct Cab {
    /// The time when the shift begins.
    pub start_ms: i64,
    /// The time after which the cab accepts no more riders.
    pub end_ms: i64,
    /// The place where the shift begins.
    pub start: Location,
}

/// The requests and cabs of a day.
pub struct Scenario {
    /// The time at which the simulation begins.
    pub starts_at: Timestamp,
    pub trips: Vec<Trip>,
    pub cabs: Vec<Cab>,
    pub length_ms: i64,
    /// The traffic factors, one for each quarter of an hour. The first quarter is the one in which
    /// the simulation begins.
    factors: Vec<f64>,
    /// The time that has passed in the first quarter when the simulation begins.
    into_quarter_ms: i64,
}

impl Scenario {
    /// Creates a day from the rides that are on the street graph and from all shifts. Cabs whose
    /// shift has already begun start at their last recorded position.
    pub fn new(
        network: &RoadNetwork,
        city: &City,
        time: &Range<Timestamp>,
        rides: &[Ride],
        shifts: &[Shift],
        seen: &LastPositions,
    ) -> Self {
        let ms = |at: Timestamp| (at - time.start).num_milliseconds();
        let trip = |ride: &Ride| {
            let pickup = network.location(ride.pickup)?;
            let dropoff = network.location(ride.dropoff)?;
            let (drive_ms, metres) = network.drive(&pickup.street_point, &dropoff.street_point)?;
            Some(Trip {
                request_ms: ms(ride.pickup_at),
                pickup,
                dropoff,
                ride_ms: i64::from(ride.duration_s) * 1_000,
                drive_ms,
                metres,
            })
        };
        let cab = |shift: &Shift| {
            Some(Cab {
                start_ms: ms(shift.start_at).max(0),
                end_ms: ms(shift.end_at),
                start: network.location(seen.start(shift, time.start, &city.area))?,
            })
        };
        let length_ms = ms(time.end);
        let on_streets = rides.iter().filter(|ride| ride.in_graph);
        let in_time = shifts
            .iter()
            .filter(|shift| shift.end_at > time.start && shift.start_at < time.end);
        let into_quarter_ms = time.start.timestamp_millis().rem_euclid(QUARTER_MS);
        // Cabs still drive after the last request, so some more quarters are needed.
        let quarters = length_ms / QUARTER_MS + 12;
        let factor = |quarter| {
            let after_ms = quarter * QUARTER_MS - into_quarter_ms;
            let hour: HourOfWeek =
                city.hour_of_week(time.start + chrono::Duration::milliseconds(after_ms));
            network.graph.factors().at(hour)
        };
        Self {
            starts_at: time.start,
            trips: on_streets.filter_map(trip).collect(),
            cabs: in_time.filter_map(cab).collect(),
            length_ms,
            factors: (0..quarters).map(factor).collect(),
            into_quarter_ms,
        }
    }

    pub fn factor(&self, now_ms: i64) -> f64 {
        let quarter = usize::try_from((now_ms + self.into_quarter_ms) / QUARTER_MS).unwrap_or(0);
        self.factors[quarter.min(self.factors.len() - 1)]
    }

    /// The duration of a ride as its quote has it.
    pub(crate) fn expected_ms(&self, trip: &Trip) -> i64 {
        (f64::from(trip.drive_ms) * self.factor(trip.request_ms)) as i64 + i64::from(BOARDING_MS)
    }

    /// A random sample of the cabs. The seed decides which ones.
    pub fn cabs_of(&self, share: f64, seed: u64) -> Vec<Cab> {
        let mut order: Vec<usize> = (0..self.cabs.len()).collect();
        order.shuffle(&mut ChaCha8Rng::seed_from_u64(seed));
        let count = (self.cabs.len() as f64 * share).round() as usize;
        let mut kept = order.split_off(self.cabs.len().saturating_sub(count));
        kept.sort_unstable();
        kept.into_iter().map(|cab| self.cabs[cab]).collect()
    }

    /// The number of cabs that are on shift when the simulation begins.
    pub fn cabs_at_begin(&self) -> usize {
        self.cabs.iter().filter(|cab| cab.start_ms == 0).count()
    }

    /// This number of cabs, which are on shift all the time. They start where cabs were when the
    /// simulation begins; if there were none, where riders are picked up. The seed decides where.
    /// The cabs of a smaller number are also among those of a larger one.
    pub fn cabs_all_the_time(&self, count: usize, seed: u64) -> Vec<Cab> {
        let mut places: Vec<Location> = self
            .cabs
            .iter()
            .filter(|cab| cab.start_ms == 0)
            .map(|cab| cab.start)
            .collect();
        if places.is_empty() {
            places = self.trips.iter().map(|trip| trip.pickup).collect();
        }
        places.shuffle(&mut ChaCha8Rng::seed_from_u64(seed));
        let cab = |start| Cab {
            start_ms: 0,
            end_ms: self.length_ms + AFTER_MS,
            start,
        };
        places.into_iter().cycle().take(count).map(cab).collect()
    }

    /// The requests multiplied by `demand`: whole copies, and a random sample for the fraction. The
    /// copies are requested at slightly different times.
    pub fn trips_of(&self, demand: f64, seed: u64) -> Vec<Trip> {
        let mut random = ChaCha8Rng::seed_from_u64(seed ^ 0xd3_4a);
        let mut trips = Vec::new();
        for trip in &self.trips {
            let mut left = demand;
            let mut copy = *trip;
            while left > 0.0 && (left >= 1.0 || random.random_bool(left)) {
                trips.push(copy);
                let shift_ms = random.random_range(-COPY_SHIFT_S..=COPY_SHIFT_S) * 1_000;
                copy.request_ms = (trip.request_ms + shift_ms).clamp(0, self.length_ms - 1);
                left -= 1.0;
            }
        }
        trips.sort_by_key(|trip| trip.request_ms);
        trips
    }
}
