//! Plans the requests: random ones from the city's profile, or recorded rides. The same seed, city,
//! window and scale always give the same requests.

use std::ops::Range;

use chrono::TimeDelta;
use hexcab_cities::{City, Profile, replay::Ride};
use hexcab_types::{Point, Timestamp};
use rand::{Rng, RngExt};

use crate::random::{SeededRandom, Stream};

/// Maximum change of the time of a copied ride, in seconds.
const COPY_JITTER_S: f64 = 120.0;
/// Maximum change of its pickup and dropoff, in degrees (about 200 m).
const COPY_JITTER_DEGREES: f64 = 0.002;
const HOUR_S: i64 = 3_600;

/// A ride that a rider will request.
#[derive(Debug, Clone, PartialEq)]
pub struct Request {
    /// The number of the request and of its rider, from 0 in the order of time.
    pub number: u64,
    /// The time of the request, in the recorded time of the window.
    pub at: Timestamp,
    pub pickup: Point,
    pub dropoff: Point,
    /// The duration of the recorded ride in seconds; `None` for a random ride.
    pub ride_s: Option<u32>,
}

/// Random requests: Poisson arrivals with the profile's rate for each hour, multiplied by `scale`.
pub fn random_requests(
    profile: &Profile,
    city: &City,
    window: &Range<Timestamp>,
    scale: f64,
    random: SeededRandom,
) -> Vec<Request> {
    let mut rng = random.stream(Stream::Demand, 0, 0);
    let mut requests = Vec::new();
    let mut begin = window.start;
    while begin < window.end {
        let hour = city.hour_of_week(begin);
        let end = next_hour(begin).min(window.end);
        let per_second = profile.rides_per_hour(hour) * scale / HOUR_S as f64;
        for at in arrivals(begin..end, per_second, &mut rng) {
            if let Some((pickup, dropoff)) = profile.draw_ride(hour, &mut rng)
                && city.area.contains(pickup)
                && city.area.contains(dropoff)
            {
                requests.push(Request {
                    number: 0,
                    at,
                    pickup,
                    dropoff,
                    ride_s: None,
                });
            }
        }
        begin = end;
    }
    numbered(requests)
}

/// Random requests whose demand changes: each step is a part of the window with its own multiple of
/// `scale`.
pub fn random_requests_in_steps(
    profile: &Profile,
    city: &City,
    window: &Range<Timestamp>,
    scale: f64,
    steps: &[f64],
    random: SeededRandom,
) -> Vec<Request> {
    let requests = equal_parts(window, steps.len())
        .zip(steps)
        .flat_map(|(part, step)| random_requests(profile, city, &part, scale * step, random))
        .collect();
    numbered(requests)
}

/// The number of requests in each of the window's equal parts.
pub fn count_by_step(requests: &[Request], window: &Range<Timestamp>, steps: usize) -> Vec<usize> {
    equal_parts(window, steps)
        .map(|part| requests.iter().filter(|r| part.contains(&r.at)).count())
        .collect()
}

fn equal_parts(window: &Range<Timestamp>, count: usize) -> impl Iterator<Item = Range<Timestamp>> {
    let count = i32::try_from(count).unwrap_or(i32::MAX);
    let start = window.start;
    let length = (window.end - start) / count.max(1);
    (0..count).map(move |part| start + length * part..start + length * (part + 1))
}

/// Requests for recorded rides that begin and end on the street graph and within the area. A scale
/// below 1 leaves rides out; above 1 it adds copies with slightly different times and places.
pub fn recorded_requests(
    rides: impl Iterator<Item = Ride>,
    city: &City,
    window: &Range<Timestamp>,
    scale: f64,
    random: SeededRandom,
) -> Vec<Request> {
    let is_served = |p: Point| city.area.contains(p);
    let mut requests = Vec::new();
    for ride in
        rides.filter(|ride| ride.in_graph && is_served(ride.pickup) && is_served(ride.dropoff))
    {
        let mut rng = random.stream(Stream::Demand, ride.trip, 1);
        for copy in 0..copies(scale, &mut rng) {
            let recorded = Request {
                number: 0,
                at: ride.pickup_at,
                pickup: ride.pickup,
                dropoff: ride.dropoff,
                ride_s: Some(ride.duration_s),
            };
            requests.push(if copy == 0 {
                recorded
            } else {
                Request {
                    at: nearby_time(recorded.at, window, &mut rng),
                    pickup: nearby_point(recorded.pickup, city, &mut rng),
                    dropoff: nearby_point(recorded.dropoff, city, &mut rng),
                    ..recorded
                }
            });
        }
    }
    numbered(requests)
}

/// The number of copies for this scale: the whole part, plus one with the fraction as its
/// probability.
pub fn copies(scale: f64, rng: &mut impl Rng) -> u32 {
    let whole = scale.max(0.0).floor();
    whole as u32 + u32::from(rng.random_range(0.0..1.0) < scale - whole)
}

/// A random point nearby and within the area, or the same point if the random one is outside.
pub fn nearby_point(point: Point, city: &City, rng: &mut impl Rng) -> Point {
    let mut shift = || rng.random_range(-COPY_JITTER_DEGREES..COPY_JITTER_DEGREES);
    let lat = point.lat() + shift();
    let lon = point.lon() + shift();
    let moved = Point::from_degrees(lat, lon).ok();
    moved
        .filter(|moved| city.area.contains(*moved))
        .unwrap_or(point)
}

fn nearby_time(at: Timestamp, window: &Range<Timestamp>, rng: &mut impl Rng) -> Timestamp {
    let moved = at + seconds(rng.random_range(-COPY_JITTER_S..COPY_JITTER_S));
    if window.contains(&moved) { moved } else { at }
}

/// The times of a Poisson process, whose gaps are exponentially distributed.
pub(crate) fn arrivals(
    window: Range<Timestamp>,
    per_second: f64,
    rng: &mut impl Rng,
) -> Vec<Timestamp> {
    let mut arrivals = Vec::new();
    if per_second <= 0.0 {
        return arrivals;
    }
    let mut at = window.start;
    loop {
        // 1 - u is in (0, 1], so the logarithm is finite.
        let gap = -(1.0 - rng.random_range(0.0..1.0_f64)).ln() / per_second;
        at += seconds(gap);
        if at >= window.end {
            break;
        }
        arrivals.push(at);
    }
    arrivals
}

fn seconds(s: f64) -> TimeDelta {
    TimeDelta::microseconds((s * 1e6) as i64)
}

fn next_hour(at: Timestamp) -> Timestamp {
    at + TimeDelta::seconds(HOUR_S - at.timestamp().rem_euclid(HOUR_S))
}

fn numbered(mut requests: Vec<Request>) -> Vec<Request> {
    requests.sort_by_key(|request| request.at);
    for (number, request) in (0..).zip(&mut requests) {
        request.number = number;
    }
    requests
}

#[cfg(test)]
mod tests {
    use super::*;

    fn friday() -> Range<Timestamp> {
        // Friday 30 May 2008, 17:00 to 19:00 in San Francisco.
        let from: Timestamp = "2008-05-31T00:00:00Z".parse().unwrap();
        from..from + TimeDelta::hours(2)
    }

    fn ride(trip: u64) -> Ride {
        let point = |lat, lon| Point::from_degrees(lat, lon).unwrap();
        Ride {
            trip,
            driver: 1,
            pickup_at: friday().start + TimeDelta::seconds(trip as i64),
            pickup: point(37.78, -122.41),
            dropoff: point(37.76, -122.43),
            duration_s: 600,
            in_graph: true,
        }
    }

    #[test]
    fn the_same_seed_gives_the_same_requests() {
        let city = City::load("sf").unwrap();
        let profile = Profile::load("sf").unwrap();
        let draw = |seed| random_requests(&profile, &city, &friday(), 1.0, SeededRandom::new(seed));
        let one = draw(7);
        let two = draw(7);
        let other = draw(8);
        assert_eq!(one, two);
        assert_ne!(one, other);
        assert!(
            one.windows(2)
                .all(|w| w[0].at <= w[1].at && w[0].number + 1 == w[1].number)
        );
        assert!(
            one.iter()
                .all(|r| friday().contains(&r.at) && city.area.contains(r.pickup))
        );
    }

    #[test]
    fn the_rate_is_the_profile_times_the_scale() {
        let city = City::load("sf").unwrap();
        let profile = Profile::load("sf").unwrap();
        let window = friday();
        let hours =
            [window.start, window.start + TimeDelta::hours(1)].map(|t| city.hour_of_week(t));
        let expected: f64 = hours.iter().map(|hour| profile.rides_per_hour(*hour)).sum();
        for scale in [1.0, 4.0] {
            let count =
                random_requests(&profile, &city, &window, scale, SeededRandom::new(7)).len() as f64;
            let five_sigma = 5.0 * (expected * scale).sqrt();
            let least = expected * scale * 0.97 - five_sigma;
            assert!(
                (least..expected * scale + five_sigma).contains(&count),
                "{count} at {scale}"
            );
        }
    }

    #[test]
    fn only_recorded_rides_within_the_area_become_requests() {
        let city = City::load("sf").unwrap();
        let airport = Point::from_degrees(37.6165, -122.386).unwrap();
        let rides = [
            ride(1),
            ride(2),
            Ride {
                dropoff: airport,
                ..ride(3)
            },
            Ride {
                in_graph: false,
                ..ride(4)
            },
        ];
        let requests = recorded_requests(
            rides.into_iter(),
            &city,
            &friday(),
            1.0,
            SeededRandom::new(7),
        );
        assert_eq!(
            requests.iter().map(|r| r.at).collect::<Vec<_>>(),
            [ride(1).pickup_at, ride(2).pickup_at]
        );
        assert_eq!(requests[1].ride_s, Some(600));
    }

    #[test]
    fn each_step_has_its_own_demand() {
        let city = City::load("sf").unwrap();
        let profile = Profile::load("sf").unwrap();
        let steps = [1.0, 4.0, 1.0];
        let random = SeededRandom::new(7);
        let requests = random_requests_in_steps(&profile, &city, &friday(), 1.0, &steps, random);
        let counts = count_by_step(&requests, &friday(), steps.len());
        assert_eq!(counts.iter().sum::<usize>(), requests.len());
        assert!(counts[1] > 2 * counts[0].max(counts[2]), "{counts:?}");
        assert!(count_by_step(&requests, &friday(), 0).is_empty());
    }

    #[test]
    fn the_scale_leaves_rides_out_or_copies_them() {
        let city = City::load("sf").unwrap();
        let replay = |scale, seed| {
            recorded_requests(
                (0..2_000).map(ride),
                &city,
                &friday(),
                scale,
                SeededRandom::new(seed),
            )
        };
        assert!((900..1_100).contains(&replay(0.5, 1).len()));
        assert_eq!(replay(4.0, 1).len(), 8_000);
        assert_eq!(replay(1.5, 1), replay(1.5, 1));
        assert_ne!(replay(1.5, 1), replay(1.5, 2));
        assert!(replay(4.0, 1).iter().all(|r| friday().contains(&r.at)));
    }
}
