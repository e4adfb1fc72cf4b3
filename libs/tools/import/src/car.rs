//! Decides where a taxi with a passenger can drive, from the tags of OpenStreetMap ways and nodes.
//!
//! The rules follow these pages on wiki.openstreetmap.org: Key:highway, Key:service, Key:access,
//! "OSM tags for routing/Access restrictions", Key:psv (buses and taxis), Key:oneway,
//! Key:oneway:taxi, Key:oneway:psv, Key:junction and Key:barrier. Where they leave a choice, the
//! rule of OSRM's profile car.lua is used. [`speed`] computes speed limits.
//!
//! - [`access`]: who may drive, by direction, purpose and hour
//! - [`fitness`]: whether a car can drive, by its size and the surface
//! - [`ferry`]: ferries and trains that carry cars

mod access;
pub(crate) mod ferry;
mod fitness;
pub mod speed;

use hexcab_road::graph::StreetRestriction;

use self::access::{Access, DIRECTIONS, MODES};
pub(crate) use self::access::{MODES as VEHICLE_KINDS, recurring_values};
use crate::extract::Tags;

/// A street class for cars, which is the value of `highway`, and how other tags limit its use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Class {
    index: u8,
    pub(crate) restriction: Option<StreetRestriction>,
    pub(crate) forbids_boarding: bool,
    pub(crate) is_roundabout: bool,
}

/// The street classes, with the speed limit in km/h that is assumed if none is tagged. The limits
/// are typical for a city. Together with [`speed::DRIVEN_OF_LIMIT`] and the wait at junctions, they
/// give speeds close to those of recorded rides in San Francisco: 48 instead of 47 km/h for
/// primary, 40 instead of 39 for secondary, 32 instead of 33 for residential and 16 instead of 18
/// for service streets.
const CLASSES: [(&str, f64); 17] = [
    ("motorway", 110.0),
    ("motorway_link", 60.0),
    ("trunk", 90.0),
    ("trunk_link", 50.0),
    ("primary", 60.0),
    ("primary_link", 45.0),
    ("secondary", 50.0),
    ("secondary_link", 40.0),
    ("tertiary", 45.0),
    ("tertiary_link", 35.0),
    ("unclassified", 40.0),
    ("residential", 40.0),
    ("living_street", 12.0),
    ("service", 20.0),
    ("road", 35.0),
    ("track", 15.0),
    ("ferry", 12.0),
];

/// The values of `service` that lead to private ground or are not streets. No route leads
/// through them.
const SERVICES_OUT: [&str; 5] = [
    "driveway",
    "parking_aisle",
    "drive-through",
    "emergency_access",
    "slipway",
];

/// The barriers that a car can pass. The list is that of car.lua, with kerbs and more types of
/// gates. All other barriers close the way unless an access tag allows cars.
const PASSABLE: [&str; 16] = [
    "gate",
    "lift_gate",
    "swing_gate",
    "sliding_gate",
    "no",
    "entrance",
    "border_control",
    "toll_booth",
    "sally_port",
    "cattle_grid",
    "height_restrictor",
    "arch",
    "kerb",
    "bump_gate",
    "sliding_beam",
    "hampshire_gate",
];

/// Whether a street is on the ground, on a bridge or in a tunnel.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Level {
    Ground,
    Bridge,
    Tunnel,
}

/// How a car can use a way.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Drive {
    pub class: Class,
    /// The speed limit in the direction of the way's nodes in km/h, or `None` if cars cannot drive
    /// in this direction.
    pub forward_kmh: Option<f64>,
    /// The speed limit in the opposite direction.
    pub backward_kmh: Option<f64>,
    /// Whether traffic on the way has priority at junctions, as in a roundabout.
    pub priority: bool,
    /// Whether the way is on the ground, on a bridge or in a tunnel.
    pub level: Level,
}

/// The reason why cars cannot use a way.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum WayExclusion {
    /// The way is not a road for cars, such as a river, a house or a footpath.
    NotForCars,
    /// The way is on private ground, such as a driveway or the aisle of a car park.
    OwnGround,
    /// The way is private or closed to cars.
    NoAccess,
    /// The way is a square, or its direction changes during the day.
    NoDirection,
}

impl WayExclusion {
    pub(crate) const fn description(self) -> &'static str {
        match self {
            Self::NotForCars => {
                "that are footways, cycleways or rough tracks, or under construction"
            }
            Self::OwnGround => "that are closed driveways, slipways and similar ways",
            Self::NoAccess => "that are closed to cars",
            Self::NoDirection => "that are squares, or whose direction changes during the day",
        }
    }
}

impl Class {
    /// The value of the `highway` tag.
    pub fn name(self) -> &'static str {
        CLASSES[usize::from(self.index)].0
    }

    /// Whether traffic crosses on the same level. False for motorways, trunk roads and their ramps.
    pub(crate) fn meets_traffic(self) -> bool {
        // These are the first four of `CLASSES`.
        self.index > 3
    }

    pub(crate) fn is_ferry(self) -> bool {
        self.name() == "ferry"
    }

    /// Whether it connects towns: a secondary road or better, or a ferry.
    pub(crate) fn is_main_road(self) -> bool {
        self.index < 8 || self.is_ferry()
    }

    pub(crate) fn is_motorway(self) -> bool {
        self.name().starts_with("motorway")
    }

    /// The class with this value of `highway`, or that of a road of unknown class.
    pub(crate) fn find_or_unknown(highway: &str) -> Self {
        Self::find(highway)
            .or_else(|| Self::find("road"))
            .expect("`CLASSES` has `road`")
    }

    fn find(highway: &str) -> Option<Self> {
        let index = CLASSES.iter().position(|(name, _)| *name == highway)?;
        Some(Self {
            index: index as u8,
            restriction: None,
            forbids_boarding: false,
            is_roundabout: false,
        })
    }

    pub(crate) fn limit_kmh(self) -> f64 {
        CLASSES[usize::from(self.index)].1
    }
}

/// Decides how a car can use a way.
///
/// # Errors
/// Fails with the reason if cars cannot use the way.
pub fn way(tags: Tags<'_>) -> Result<Drive, WayExclusion> {
    let highway = tags.get("highway").unwrap_or_default();
    let class = Class::find(highway)
        .filter(|_| highway != "track")
        .or_else(|| class_for_taxis(highway, tags))
        .filter(|_| fitness::is_passable(tags))
        .ok_or(WayExclusion::NotForCars)?;
    if tags
        .get("service")
        .is_some_and(|kind| SERVICES_OUT.contains(&kind))
    {
        return Err(WayExclusion::OwnGround);
    }
    let is_open = DIRECTIONS.map(|direction| {
        access::find(tags, direction)
            .unwrap_or(implied_access(highway))
            .is_public()
    });
    if is_open == [false; 2] {
        return Err(WayExclusion::NoAccess);
    }
    if tags.get("area") == Some("yes") {
        return Err(WayExclusion::NoDirection);
    }
    let priority = matches!(tags.get("junction"), Some("roundabout" | "circular"));
    let (forward, backward) = directions(tags, priority || highway == "motorway")?;
    let limit = |direction| {
        speed::limit_kmh(tags, direction)
            .unwrap_or(class.limit_kmh())
            .min(fitness::speed_max_kmh(tags))
    };
    Ok(Drive {
        class: Class {
            forbids_boarding: forbids_boarding(tags),
            is_roundabout: priority,
            ..class
        },
        forward_kmh: (forward && is_open[0]).then(|| limit("forward")),
        backward_kmh: (backward && is_open[1]).then(|| limit("backward")),
        priority,
        level: level(tags),
    })
}

/// Decides whether a car can use a way that [`way`] refuses, to fetch or bring somebody who lives
/// or works there.
pub(crate) fn private_way(tags: Tags<'_>) -> Option<Drive> {
    /// Nobody drives faster on private ground.
    const LIMIT_MAX_KMH: f64 = 30.0;
    let highway = match tags.get("highway")? {
        // They exist only in frost, so no route may rely on them.
        "winter_road" | "ice_road" => "track",
        other => other,
    };
    let class = Class::find(highway).filter(|class| class.meets_traffic())?;
    let is_forbidden = DIRECTIONS.iter().any(|direction| access::find(tags, direction) == Some(Access::Closed))
        || !fitness::is_passable(tags)
        || matches!(tags.get("service"), Some("emergency_access" | "slipway"))
        // The two worst grades are grass and bare ground.
        || matches!(tags.get("tracktype"), Some("grade4" | "grade5"))
        || tags.get("area") == Some("yes");
    let limit = Some(class.limit_kmh().min(LIMIT_MAX_KMH));
    (!is_forbidden).then(|| Drive {
        class,
        forward_kmh: limit,
        backward_kmh: limit,
        priority: false,
        level: level(tags),
    })
}

/// The class of a street that is open only to some vehicles, if taxis are among them.
fn class_for_taxis(highway: &str, tags: Tags<'_>) -> Option<Class> {
    let alike = match highway {
        "busway" => "unclassified",
        "pedestrian" | "footway" | "cycleway" | "path" | "bridleway" => "living_street",
        _ => return None,
    };
    Class::find(alike).filter(|_| access::admits_cars_by_name(tags))
}

fn implied_access(highway: &str) -> Access {
    Class::find(highway).map_or(Access::Closed, |_| Access::Open)
}

/// Stopping is forbidden on a motorroad, and nobody can walk onto a viaduct.
fn forbids_boarding(tags: Tags<'_>) -> bool {
    let is_high = tags.get("layer").and_then(|layer| layer.parse::<i8>().ok()) > Some(1);
    tags.get("motorroad") == Some("yes")
        || tags.get("bridge") == Some("viaduct")
        || level(tags) == Level::Bridge && (is_high || tags.get("foot") == Some("no"))
        // The departures of an airport are often on such a bridge.
        && tags.get("highway").and_then(Class::find).is_some_and(Class::is_main_road)
}

/// Why a route should avoid a way or a node that taxis may use: forward and backward.
pub(crate) fn restrictions(tags: Tags<'_>) -> [Option<StreetRestriction>; 2] {
    DIRECTIONS.map(|direction| {
        let closing = if direction == "forward" { "-1" } else { "yes" };
        let is_reversed = tags.first_of(&["oneway:taxi", "oneway:psv"]).is_none()
            && tags
                .get("oneway:conditional")
                .into_iter()
                .flat_map(recurring_values)
                .any(|value| value == closing);
        let access = access::find(tags, direction);
        if is_reversed || is_shut_at_times(tags) || access == Some(Access::SomeHours) {
            Some(StreetRestriction::Hours)
        } else {
            (access == Some(Access::Destination) || tags.get("4wd_only") == Some("yes"))
                .then_some(StreetRestriction::Destination)
        }
    })
}

fn is_shut_at_times(tags: Tags<'_>) -> bool {
    // A border post has opening hours for its customs office.
    let is_gate = tags
        .get("barrier")
        .is_some_and(|barrier| barrier.ends_with("gate"));
    is_gate
        && tags
            .get("opening_hours")
            .is_some_and(|hours| hours != "24/7")
        || tags
            .get("locked:conditional")
            .is_some_and(|rules| recurring_values(rules).contains(&"yes"))
}

/// The rule that closes a way between two dates, such as `no @ (2027 Mar 01-2027 Aug 31)`. Rules for
/// hours or weekdays name no year.
pub(crate) fn dated_closure(tags: Tags<'_>) -> Option<&str> {
    let is_dated = |rule: &&str| {
        rule.split_once('@').is_some_and(|(access, when)| {
            !Access::parse(access).is_public() && access::names_year(when)
        })
    };
    tags.0
        .iter()
        .filter(|(key, _)| {
            key.strip_suffix(":conditional")
                .is_some_and(|key| MODES.contains(&key))
        })
        .flat_map(|(_, rules)| rules.split(';'))
        .find(is_dated)
        .map(str::trim)
}

/// Whether a way is a ferry or a train that may carry cars.
pub(crate) fn is_ferry(tags: Tags<'_>) -> bool {
    matches!(tags.get("route"), Some("ferry" | "shuttle_train"))
        && !matches!(
            tags.get("ferry"),
            Some("footway" | "cycleway" | "path" | "pedestrian")
        )
        && access::find(tags, "forward").is_none_or(Access::is_public)
}

/// Whether a node closes its way to cars, such as a bollard or a locked gate.
pub(crate) fn closes(tags: Tags<'_>) -> bool {
    !node_access(tags).is_public()
}

/// Whether a node that [`closes`] its way is also closed to residents, unlike a private gate.
pub(crate) fn blocks(tags: Tags<'_>) -> bool {
    node_access(tags) == Access::Closed
}

fn node_access(tags: Tags<'_>) -> Access {
    let barrier = match tags.get("barrier") {
        Some(_) if !fitness::is_passable(tags) => return Access::Closed,
        // At a crossing, the tag describes the ends of the footway.
        Some("kerb") if tags.get("highway").is_none() => match tags.get("kerb") {
            Some("flush" | "lowered" | "rolled" | "no") => Access::Open,
            Some("raised") => Access::Closed,
            // Most kerbs of unknown height are at the entrance to a property.
            Some(_) | None => Access::Private,
        },
        // Such a fence stops livestock with a sound.
        Some("fence") if matches!(tags.get("sensory"), Some("audible" | "audio")) => Access::Open,
        Some("bollard") if tags.get("bollard") == Some("rising") => Access::Open,
        Some("chain") => Access::Private,
        Some(barrier) if !PASSABLE.contains(&barrier) => Access::Closed,
        Some(_) | None => Access::Open,
    };
    let access = match access::find(tags, "forward") {
        Some(tagged) if tagged.is_public() => tagged,
        tagged => barrier.max(tagged.unwrap_or(Access::Open)),
    };
    // Residents have a key, whatever the law allows others.
    if tags.get("locked") == Some("yes") {
        access.max(Access::Private)
    } else {
        access
    }
}

/// Whether cars can drive in the direction of the way's nodes, and in the opposite direction.
fn directions(tags: Tags<'_>, oneway_implied: bool) -> Result<(bool, bool), WayExclusion> {
    const KEYS: [&str; 6] = [
        "oneway:taxi",
        "oneway:psv",
        "oneway:motorcar",
        "oneway:motor_vehicle",
        "oneway:vehicle",
        "oneway",
    ];
    match tags.first_of(&KEYS) {
        Some("yes" | "true" | "1") => Ok((true, has_lane_against(tags))),
        Some("-1" | "reverse") => Ok((false, true)),
        Some("no" | "false" | "0" | "alternating") => Ok((true, true)),
        Some("reversible") => Err(WayExclusion::NoDirection),
        Some(_) | None => Ok((true, !oneway_implied)),
    }
}

/// Whether a one-way street has a lane for buses and taxis in the opposite direction.
fn has_lane_against(tags: Tags<'_>) -> bool {
    let lanes = tags.first_of(&["lanes:taxi:backward", "lanes:psv:backward"]);
    lanes.is_some_and(|count| count != "0")
}

fn level(tags: Tags<'_>) -> Level {
    let is = |key| tags.get(key).is_some_and(|value| value != "no");
    if is("tunnel") {
        Level::Tunnel
    } else if is("bridge") {
        Level::Bridge
    } else {
        Level::Ground
    }
}

#[cfg(test)]
mod tests;
