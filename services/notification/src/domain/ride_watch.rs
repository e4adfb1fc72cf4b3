//! Decides whether a ride is reported to the operators: because its car stands still for long, or
//! because it becomes much longer than the way to its destination.
//!
//! docs/fleet/safety.md has the rate of alerts on recorded rides, which `tests/it/recorded_rides.rs`
//! measures with this code.

use chrono::TimeDelta;
use hexcab_cities::SafetyRules;
use hexcab_track::{Fix, Track};
use hexcab_types::{BasisPoints, Point, Timestamp};

use super::alert::Measured;

/// A car that stays within this distance of a point stands still, metres. Phones in narrow streets
/// are off by tens of metres. So in a traffic jam, these errors are not added to the driven
/// distance.
const STANDING_M: f64 = 80.0;
/// A car that stands this close to the pickup, a planned stop or the destination waits there,
/// metres. At the ends, its driver has only forgotten to complete the ride, or started it before
/// the rider was ready.
const AT_END_M: f64 = 300.0;
/// How much longer a way through streets is than the straight line.
const WINDING: f64 = 1.25;
/// With fewer cars around, a traffic jam cannot be recognised.
const JAM_CARS_MIN: usize = 3;

#[derive(Debug, Clone, PartialEq)]
pub struct WatchedRide {
    /// Where the car may wait besides the destination: the pickup, the planned stops, and former
    /// destinations.
    pub waiting_places: Vec<Point>,
    /// Where it should end. An open order has no such place, so its car can drive and wait
    /// anywhere.
    pub dropoff: Option<Point>,
    /// Its distance in the quote, through all stops, metres.
    pub expected_m: f64,
}

impl WatchedRide {
    /// Continues with another destination. The way until here was what the rider wanted, although
    /// the new quote has only the direct one, and so was the time that the car has stood.
    pub fn redirect(&mut self, new: Self, track: Option<&mut CarTrack>) {
        self.waiting_places.extend(self.dropoff);
        self.dropoff = new.dropoff;
        self.expected_m = new.expected_m;
        if let Some(track) = track {
            self.expected_m = new.expected_m.max(track.driven_m + track.remaining_m(self));
            track.standing_since = track.last_at;
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct CarTrack {
    /// The car has been near this point since `standing_since`. The driven distance is the one
    /// until there.
    stand: Point,
    standing_since: Timestamp,
    driven_m: f64,
    last: Point,
    last_at: Timestamp,
    /// The last position, if the car cannot have driven there.
    jump: Option<(Timestamp, Point)>,
}

impl CarTrack {
    /// Begins with a position. `driven_m` is the distance of the ride until there.
    pub const fn new(at: Timestamp, position: Point, driven_m: f64) -> Self {
        Self {
            stand: position,
            standing_since: at,
            driven_m,
            last: position,
            last_at: at,
            jump: None,
        }
    }

    /// Takes the distance and the place from the filtered track of the whole ride. Single positions
    /// are cheap to read, but can only raise a suspicion.
    pub fn correct(&mut self, track: &Track) {
        let Some(end) = track.points.last() else {
            return;
        };
        let moved = track
            .points
            .iter()
            .rfind(|it| !it.is_near(end.point, 2.0 * STANDING_M));
        let moved_at = moved.and_then(|it| Timestamp::from_timestamp_millis(it.recorded_ms));
        self.standing_since = self.standing_since.max(moved_at.unwrap_or_default());
        self.last_at = Timestamp::from_timestamp_millis(end.recorded_ms).unwrap_or(self.last_at);
        self.driven_m = track.distance_m;
        self.stand = end.point;
        self.last = end.point;
    }

    /// Adds a position. One that is not newer changes nothing.
    pub fn see(&mut self, at: Timestamp, position: Point) {
        if at <= self.last_at {
            return;
        }
        if !can_drive((self.last_at, self.last), (at, position)) {
            let before = self.jump.replace((at, position));
            // If the next position is there, too, the earlier ones were wrong. Nobody has driven
            // the way between them.
            if before.is_some_and(|before| can_drive(before, (at, position))) {
                *self = Self::new(at, position, self.driven_m);
            }
            return;
        }
        (self.last, self.last_at, self.jump) = (position, at, None);
        let moved_m = self.stand.distance_m(position);
        if moved_m > STANDING_M {
            self.driven_m += moved_m;
            (self.stand, self.standing_since) = (position, at);
        }
    }

    pub const fn position(&self) -> Point {
        self.last
    }

    /// Whether the car has stood for too long. Call [`is_jam`] before you report it.
    ///
    /// The time between two positions counts, so a phone that sends none does not look like a car
    /// that stands still.
    pub fn long_stop(&self, ride: &WatchedRide, rules: &SafetyRules) -> Option<Measured> {
        let stopped = self.last_at - self.standing_since;
        let is_long = rules.stop_s > 0 && stopped >= TimeDelta::seconds(rules.stop_s.into());
        let is_near = |place: &Point| place.distance_m(self.last) < AT_END_M;
        let may_wait =
            ride.dropoff.as_ref().is_none_or(is_near) || ride.waiting_places.iter().any(is_near);
        (is_long && !may_wait).then(|| Measured {
            stopped_s: i32::try_from(stopped.num_seconds()).unwrap_or(i32::MAX),
            ..self.measured(ride)
        })
    }

    /// Whether the ride becomes too long. It counts with what is left of it, so a detour is
    /// reported while the rider is in the car.
    pub fn detour(&self, ride: &WatchedRide, rules: &SafetyRules) -> Option<Measured> {
        let total = self.driven_m + self.remaining_m(ride);
        let factor = f64::from(rules.detour.0) / f64::from(BasisPoints::ONE.0);
        // Without a distance in the quote, every ride would look like a detour.
        let is_large = rules.detour > BasisPoints::ONE
            && ride.dropoff.is_some()
            && ride.expected_m > 0.0
            && total > ride.expected_m * factor
            && total - ride.expected_m >= f64::from(rules.detour_min_m);
        is_large.then(|| self.measured(ride))
    }

    /// The direct way to the destination. It leaves out the stops, because it is unknown which of
    /// them the car has passed, and a way that is too long would cause false alerts.
    fn remaining_m(&self, ride: &WatchedRide) -> f64 {
        ride.dropoff
            .map_or(0.0, |dropoff| self.last.distance_m(dropoff) * WINDING)
    }

    fn measured(&self, ride: &WatchedRide) -> Measured {
        Measured {
            stopped_s: 0,
            driven_m: self.driven_m as i32,
            remaining_m: self.remaining_m(ride) as i32,
            expected_m: ride.expected_m as i32,
        }
    }
}

/// Whether a car can drive from one position to another in the time between them.
fn can_drive(from: (Timestamp, Point), to: (Timestamp, Point)) -> bool {
    let [from, to] = [from, to].map(|(at, point)| Fix::new(point, at.timestamp_millis()));
    hexcab_track::can_drive(&from, &to)
}

/// Whether traffic holds a car up: of the other cars around it with a trip, most stand, too.
/// `moving` says it for each of them.
pub fn is_jam(moving: &[bool]) -> bool {
    let drive = moving.iter().filter(|moves| **moves).count();
    moving.len() >= JAM_CARS_MIN && drive * 3 < moving.len()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::alert::AlertKind;

    fn point(east_m: f64) -> Point {
        let lon = -122.45 + east_m / (111_195.0 * 37.77_f64.to_radians().cos());
        Point::from_degrees(37.77, lon).unwrap()
    }

    fn time(seconds: i64) -> Timestamp {
        Timestamp::from_timestamp(1_780_000_000 + seconds, 0).unwrap()
    }

    /// A ride of 5 km to the east.
    fn ride() -> WatchedRide {
        WatchedRide {
            waiting_places: vec![point(0.0)],
            dropoff: Some(point(5_000.0)),
            expected_m: 6_000.0,
        }
    }

    fn check(track: &CarTrack, rules: &SafetyRules) -> Option<(AlertKind, Measured)> {
        let stop = track
            .long_stop(&ride(), rules)
            .map(|measured| (AlertKind::LongStop, measured));
        stop.or_else(|| Some((AlertKind::Detour, track.detour(&ride(), rules)?)))
    }

    /// The alert after these positions, in seconds and metres to the east.
    fn alert(positions: &[(i64, f64)]) -> Option<(AlertKind, Measured)> {
        let mut track = CarTrack::new(time(0), point(0.0), 0.0);
        for (seconds, east_m) in positions {
            track.see(time(*seconds), point(*east_m));
        }
        check(&track, &SafetyRules::default())
    }

    #[test]
    fn a_car_that_stands_for_ten_minutes_on_the_way_is_reported() {
        assert_eq!(alert(&[(200, 2_000.0), (799, 2_020.0)]), None);
        let (kind, measured) = alert(&[(200, 2_000.0), (500, 1_960.0), (800, 2_030.0)]).unwrap();
        assert_eq!((kind, measured.stopped_s), (AlertKind::LongStop, 600));
        let went_on = alert(&[(200, 2_000.0), (700, 2_100.0), (1_200, 2_110.0)]);
        assert_eq!(went_on, None);
    }

    #[test]
    fn a_car_at_the_pickup_or_the_destination_is_not_reported() {
        assert_eq!(alert(&[(2_000, 10.0)]), None);
        assert_eq!(alert(&[(400, 4_800.0), (2_000, 4_810.0)]), None);
    }

    #[test]
    fn a_phone_that_is_silent_is_no_car_that_stands() {
        assert_eq!(alert(&[(200, 2_000.0)]), None);
        let repeated = [(200, 2_000.0), (200, 2_000.0), (100, 2_000.0)];
        assert_eq!(alert(&repeated), None);
    }

    #[test]
    fn a_ride_is_reported_as_soon_as_it_will_be_twice_as_long() {
        // 5 km in the wrong direction, and 12.5 km back.
        let (kind, measured) = alert(&[(300, -2_500.0), (600, -5_000.0)]).unwrap();
        assert_eq!(kind, AlertKind::Detour);
        assert_eq!(measured.expected_m, 6_000);
        assert!((4_950..5_050).contains(&measured.driven_m), "{measured:?}");
        assert_eq!(alert(&[(300, -1_500.0)]), None, "a way around a hill");
        assert_eq!(alert(&[(300, 2_500.0), (600, 5_000.0)]), None);
    }

    #[test]
    fn position_errors_of_a_standing_car_do_not_count_as_driving() {
        let mut track = CarTrack::new(time(0), point(2_000.0), 0.0);
        for second in 1..600 {
            let error_m = f64::from(second % 3) * 35.0;
            track.see(time(second.into()), point(2_000.0 + error_m));
        }
        assert!(track.driven_m < 1.0, "{track:?}");
    }

    #[test]
    fn a_phone_that_jumps_has_not_driven_there() {
        let jumps = |second: i64| if second % 60 == 0 { 6_000.0 } else { 0.0 };
        let mut track = CarTrack::new(time(0), point(1_000.0), 0.0);
        for second in (15..600).step_by(15) {
            let east_m = 1_000.0 + 5.0 * second as f64 + jumps(second);
            track.see(time(second), point(east_m));
        }
        assert!((2_700.0..3_000.0).contains(&track.driven_m), "{track:?}");
        assert_eq!(check(&track, &SafetyRules::default()), None);
        // The first position was wrong.
        let mut track = CarTrack::new(time(0), point(-9_000.0), 0.0);
        for second in [15, 30, 45] {
            track.see(time(second), point(10.0 * second as f64));
        }
        assert!(track.driven_m < 200.0, "{track:?}");
        assert_eq!(track.position(), point(450.0));
    }

    #[test]
    fn a_detour_that_the_filtered_track_does_not_have_is_not_reported() {
        let east_m =
            |second: i64| second as f64 * 5.0 + if second % 60 == 30 { 700.0 } else { 0.0 };
        let mut track = CarTrack::new(time(0), point(0.0), 0.0);
        for second in (15..=900).step_by(15) {
            track.see(time(second), point(east_m(second)));
        }
        assert_eq!(alerts(&track, &ride()), [false, true]);
        let fix = |second| Fix::new(point(east_m(second)), time(second).timestamp_millis());
        track.correct(&Track::new((0..=900).step_by(5).map(fix)));
        assert_eq!(alerts(&track, &ride()), [false, false]);
    }

    #[test]
    fn both_alerts_can_be_switched_off() {
        let mut track = CarTrack::new(time(0), point(2_000.0), 50_000.0);
        track.see(time(9_000), point(2_000.0));
        let rules = SafetyRules {
            stop_s: 0,
            detour: BasisPoints::ONE,
            ..SafetyRules::default()
        };
        assert_eq!(check(&track, &rules), None);
    }

    #[test]
    fn a_ride_without_an_expected_distance_has_no_detour() {
        let track = CarTrack::new(time(0), point(2_000.0), 50_000.0);
        let ride = |expected_m| WatchedRide {
            expected_m,
            ..ride()
        };
        let detour = |expected_m| track.detour(&ride(expected_m), &SafetyRules::default());
        assert!(detour(6_000.0).is_some());
        assert_eq!(detour(0.0), None);
    }

    /// A car that has driven 10 km to the west, and has stood there for half an hour.
    fn far_in_the_west() -> CarTrack {
        let mut track = CarTrack::new(time(0), point(0.0), 0.0);
        track.see(time(900), point(-10_000.0));
        track.see(time(2_700), point(-10_000.0));
        track
    }

    /// Whether there is a long stop, and whether there is a detour.
    fn alerts(track: &CarTrack, ride: &WatchedRide) -> [bool; 2] {
        let rules = SafetyRules::default();
        [track.long_stop(ride, &rules), track.detour(ride, &rules)].map(|found| found.is_some())
    }

    #[test]
    fn a_planned_stop_and_an_open_order_are_not_reported() {
        let track = far_in_the_west();
        assert_eq!(alerts(&track, &ride()), [true, true]);
        let with_stop = WatchedRide {
            waiting_places: vec![point(0.0), point(-10_000.0)],
            expected_m: 30_000.0,
            ..ride()
        };
        assert_eq!(alerts(&track, &with_stop), [false, false]);
        let open = WatchedRide {
            dropoff: None,
            ..ride()
        };
        assert_eq!(alerts(&track, &open), [false, false]);
    }

    #[test]
    fn after_a_change_of_destination_only_what_follows_is_reported() {
        let mut track = far_in_the_west();
        let mut watched = WatchedRide {
            dropoff: None,
            ..ride()
        };
        watched.redirect(ride(), Some(&mut track));
        assert_eq!(alerts(&track, &watched), [false, false]);
        track.see(time(4_000), point(-30_000.0));
        track.see(time(4_600), point(-30_000.0));
        assert_eq!(alerts(&track, &watched), [true, true]);
    }

    #[test]
    fn in_a_jam_most_cars_stand() {
        assert!(is_jam(&[false, false, false, true]));
        assert!(!is_jam(&[false, false, true]));
        assert!(!is_jam(&[false, false]), "too few to know");
        assert!(!is_jam(&[]));
    }
}
