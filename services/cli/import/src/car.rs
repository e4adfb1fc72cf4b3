//! Decides where a taxi with a passenger can drive, from the tags of OpenStreetMap ways and nodes.
//!
//! The rules follow these pages on wiki.openstreetmap.org: Key:highway, Key:service, Key:access,
//! "OSM tags for routing/Access restrictions", Key:psv (buses and taxis), Key:oneway,
//! Key:oneway:taxi, Key:oneway:psv, Key:junction and Key:barrier. Where they leave a choice, the
//! rule of OSRM's profile car.lua is used. [`speed`] computes speed limits.
//!
//! Conditional restrictions (`*:conditional`), lanes, surfaces, weight limits and ferries are
//! ignored; the summary lists closures with dates. Streets that are open only to residents and visitors (`access=destination`) are used
//! like any other street.

pub mod speed;

use crate::extract::Tags;

/// A street class for cars, which is the value of `highway`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Class(u8);

/// The street classes, with the speed limit in km/h that is assumed if none is tagged. The limits
/// are typical for a city. Together with [`speed::DRIVEN_OF_LIMIT`] and the wait at junctions, they
/// give speeds close to those of recorded rides in San Francisco: 48 instead of 47 km/h for
/// primary, 40 instead of 39 for secondary, 32 instead of 33 for residential and 16 instead of 18
/// for service streets.
const CLASSES: [(&str, f64); 16] = [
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

/// The keys that restrict access, the most specific one for taxis first.
const ACCESS: [&str; 6] = [
    "taxi",
    "psv",
    "motorcar",
    "motor_vehicle",
    "vehicle",
    "access",
];

/// The access values that allow a taxi with a passenger.
const OPEN: [&str; 10] = [
    "yes",
    "taxi",
    "psv",
    "permissive",
    "designated",
    "destination",
    "customers",
    "public",
    "official",
    "unknown",
];

/// The barriers that a car can pass. The list is that of car.lua, with kerbs and more types of
/// gates. All other barriers close the way unless an access tag allows cars.
const PASSABLE: [&str; 13] = [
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
    pub const fn description(self) -> &'static str {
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
        CLASSES[usize::from(self.0)].0
    }

    /// Whether traffic crosses on the same level. False for motorways, trunk roads and their ramps.
    pub fn meets_traffic(self) -> bool {
        // These are the first four of `CLASSES`.
        self.0 > 3
    }

    pub fn is_motorway(self) -> bool {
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
        Some(Self(index as u8))
    }

    pub(crate) fn limit_kmh(self) -> f64 {
        CLASSES[usize::from(self.0)].1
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
        .ok_or(WayExclusion::NotForCars)?;
    if tags
        .get("service")
        .is_some_and(|kind| SERVICES_OUT.contains(&kind))
    {
        return Err(WayExclusion::OwnGround);
    }
    if tags.first_of(&ACCESS).is_some_and(|rule| !is_open(rule)) {
        return Err(WayExclusion::NoAccess);
    }
    if tags.get("area") == Some("yes") {
        return Err(WayExclusion::NoDirection);
    }
    let priority = matches!(tags.get("junction"), Some("roundabout" | "circular"));
    let (forward, backward) = directions(tags, priority || highway == "motorway")?;
    let limit = |direction| speed::limit_kmh(tags, direction).unwrap_or(class.limit_kmh());
    Ok(Drive {
        class,
        forward_kmh: forward.then(|| limit("forward")),
        backward_kmh: backward.then(|| limit("backward")),
        priority,
        level: level(tags),
    })
}

/// Decides whether a car can use a way that [`way`] refuses, to fetch or bring somebody who lives
/// or works there.
pub fn private_way(tags: Tags<'_>) -> Option<Drive> {
    /// Nobody drives faster on private ground.
    const LIMIT_MAX_KMH: f64 = 30.0;
    let class = Class::find(tags.get("highway")?).filter(|class| class.meets_traffic())?;
    let is_forbidden = matches!(tags.first_of(&ACCESS), Some("no" | "emergency" | "military"))
        || matches!(tags.get("service"), Some("emergency_access" | "slipway" | "drive-through"))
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
        "pedestrian" => "living_street",
        _ => return None,
    };
    // Only `taxi` and `psv` count: a general `access=yes` does not open a pedestrian street to
    // cars.
    let is_open = tags.first_of(&ACCESS[..2]).is_some_and(is_open);
    is_open.then(|| Class::find(alike)).flatten()
}

/// The rule that closes a way between two dates, such as `no @ (2027 Mar 01-2027 Aug 31)`. Rules for
/// hours or weekdays name no year.
pub fn dated_closure(tags: Tags<'_>) -> Option<&str> {
    let is_year = |word: &str| word.len() == 4 && word.starts_with("20");
    let is_dated = |rule: &&str| {
        rule.split_once('@').is_some_and(|(access, when)| {
            !is_open(access.trim()) && when.split(|it: char| !it.is_ascii_digit()).any(is_year)
        })
    };
    tags.0
        .iter()
        .filter(|(key, _)| {
            key.strip_suffix(":conditional")
                .is_some_and(|key| ACCESS.contains(&key))
        })
        .flat_map(|(_, rules)| rules.split(';'))
        .find(is_dated)
        .map(str::trim)
}

/// Whether a way is a ferry that may carry cars.
pub fn is_ferry(tags: Tags<'_>) -> bool {
    tags.get("route") == Some("ferry") && tags.first_of(&ACCESS).is_none_or(is_open)
}

/// Whether a node closes its way to cars, such as a bollard or a locked gate.
pub fn closes(tags: Tags<'_>) -> bool {
    match (tags.first_of(&ACCESS), tags.get("barrier")) {
        (Some(rule), _) => !is_open(rule),
        (None, Some("bollard")) => tags.get("bollard") != Some("rising"),
        (None, Some(barrier)) => !PASSABLE.contains(&barrier),
        (None, None) => false,
    }
}

/// Whether a node that [`closes`] its way is also closed to residents, unlike a private gate.
pub fn blocks(tags: Tags<'_>) -> bool {
    let is_gate = tags
        .get("barrier")
        .is_none_or(|it| PASSABLE.contains(&it) || it == "chain");
    closes(tags) && (!is_gate || tags.first_of(&ACCESS) == Some("no"))
}

fn is_open(rule: &str) -> bool {
    OPEN.contains(&rule)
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
