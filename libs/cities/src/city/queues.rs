//! Queues of drivers at ranks and airports: the driver who came first gets the next ride.

use hexcab_types::Point;
use serde::{Deserialize, Serialize};

use super::check::{CheckResult, require, within};

const QUEUES_MAX: usize = 50;
const ID_MAX: usize = 32;
/// The maximum for all times: one day.
const DAY_S: u32 = 86_400;

/// A place where drivers queue for rides.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct QueueRules {
    /// The id: lower-case letters, digits and underscores.
    pub id: String,
    /// The display name.
    pub name: String,
    /// A driver who leaves the zone, or whose phone has no connection, keeps the place for this
    /// long, in seconds.
    #[serde(default = "ten_minutes")]
    pub away_s: u32,
    /// A driver who is back within this time after leaving for a ride gets the place back, in
    /// seconds. 0: never.
    #[serde(default = "half_an_hour")]
    pub short_ride_s: u32,
    /// Where drivers wait.
    pub waiting: Circle,
    /// Rides that begin here are for the queue. By default, this is where drivers wait.
    #[serde(default)]
    pub pickups: Option<Circle>,
}

/// An area around a point.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Circle {
    /// The latitude of the centre, in degrees.
    pub lat: f64,
    /// The longitude of the centre, in degrees.
    pub lon: f64,
    /// The radius, in metres.
    pub radius_m: u32,
}

impl Circle {
    /// The centre. The rules of a city have no invalid ones.
    pub fn centre(&self) -> Option<Point> {
        Point::from_degrees(self.lat, self.lon).ok()
    }

    /// Whether a point is inside, or at most `margin_m` metres outside.
    pub fn contains(&self, point: Point, margin_m: f64) -> bool {
        let reach_m = f64::from(self.radius_m) + margin_m;
        self.centre()
            .is_some_and(|centre| centre.distance_m(point) <= reach_m)
    }
}

impl QueueRules {
    /// Whether a ride that begins here is for this queue.
    pub fn serves(&self, pickup: Point) -> bool {
        self.pickups.unwrap_or(self.waiting).contains(pickup, 0.0)
    }
}

const fn ten_minutes() -> u32 {
    600
}

const fn half_an_hour() -> u32 {
    1_800
}

pub(super) fn check(queues: &[QueueRules]) -> CheckResult {
    let rule = format!("must have at most {QUEUES_MAX} entries");
    require("queues", queues.len() <= QUEUES_MAX, &rule, &queues.len())?;
    for (at, queue) in queues.iter().enumerate() {
        let QueueRules {
            id,
            name,
            away_s,
            short_ride_s,
            waiting,
            pickups,
        } = queue;
        let fits = (1..=ID_MAX).contains(&id.len())
            && id
                .bytes()
                .all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_');
        let rule = format!("must be 1 to {ID_MAX} of a-z, 0-9 and _");
        require("queues.id", fits, &rule, &format_args!("{id:?}"))?;
        let once = queues.iter().take(at).all(|before| before.id != *id);
        require("queues.id", once, "must be unique", id)?;
        let field = |name: &str| format!("queues.{id}.{name}");
        let rule = "must not be empty";
        require(&field("name"), !name.trim().is_empty(), rule, name)?;
        within(&field("away_s"), *away_s, 30, DAY_S)?;
        within(&field("short_ride_s"), *short_ride_s, 0, DAY_S)?;
        circle(&field("waiting"), waiting)?;
        if let Some(pickups) = pickups {
            circle(&field("pickups"), pickups)?;
        }
    }
    Ok(())
}

pub(super) fn circle(field: &str, circle: &Circle) -> CheckResult {
    let rule = "must be a latitude and a longitude in degrees";
    let given = format_args!("{}, {}", circle.lat, circle.lon);
    require(field, circle.centre().is_some(), rule, &given)?;
    within(&format!("{field}.radius_m"), circle.radius_m, 20, 10_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rank(id: &str) -> QueueRules {
        let text = format!(
            "id = {id:?}\nname = 'Station'\nwaiting = {{lat = 37.776, lon = -122.394, radius_m = 100}}"
        );
        toml::from_str(&text).unwrap()
    }

    #[test]
    fn a_queue_serves_the_rides_that_begin_in_its_zone() {
        let mut rank = rank("station");
        let near = Point::from_degrees(37.7765, -122.394).unwrap();
        let far = Point::from_degrees(37.779, -122.394).unwrap();
        assert!(rank.serves(near) && !rank.serves(far));
        assert!(!rank.waiting.contains(far, 200.0) && rank.waiting.contains(far, 300.0));
        rank.pickups = Some(Circle {
            lat: 37.779,
            ..rank.waiting
        });
        assert!(rank.serves(far) && !rank.serves(near));
    }

    #[test]
    fn an_invalid_queue_is_named() {
        let problem = |change: fn(&mut Vec<QueueRules>)| {
            let mut queues = vec![rank("station")];
            change(&mut queues);
            check(&queues).map_or_else(|invalid| invalid.field, |()| "none".to_owned())
        };
        assert_eq!(problem(|_| ()), "none");
        assert_eq!(problem(|all| all.push(all[0].clone())), "queues.id");
        assert_eq!(
            problem(|all| all[0].id = "The rank".to_owned()),
            "queues.id"
        );
        assert_eq!(
            problem(|all| all[0].waiting.lat = 137.0),
            "queues.station.waiting"
        );
        assert_eq!(
            problem(|all| all[0].waiting.radius_m = 0),
            "queues.station.waiting.radius_m"
        );
    }
}
