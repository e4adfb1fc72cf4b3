//! Reports to the user what an import read, what it left out and why, and what to do next.

use std::fmt;

use hexcab_places::list::PlaceList;
use hexcab_road::graph::MEETING_RADIUS_M;
use hexcab_types::Timestamp;

use crate::{
    ImportRequest,
    hours::{FittedFactors, RIDES_MIN, TooFewRides},
    memory::MemoryNeeds,
    recording::{Recording, SHIFT_GAP_S, SkippedRows},
    shown,
    streets::{Island, Network, StreetStatistics},
};

/// If more of the streets are not connected, the extract is probably too small.
const SHARE_CUT_USUAL: f64 = 0.05;

#[derive(Debug, Clone, PartialEq)]
pub struct Summary {
    pub found: StreetStatistics,
    pub junctions: usize,
    /// The number of directed edges that were written.
    pub edges: usize,
    /// The length of the edges in metres. Both directions are counted.
    pub metres: f64,
    pub places: PlacesFound,
    /// The results for the rides, if a file was given.
    pub rides: Option<RidesFound>,
    /// The results for the shifts, if there are any.
    pub shifts: Option<ShiftsFound>,
    /// The traffic factors, or the reason why all hours have the factor 1.
    pub speeds: Result<FittedFactors, TooFewRides>,
    /// Whether the folder already had a `city.toml`, which was not changed.
    pub kept_rules: bool,
    memory: MemoryNeeds,
    out: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PlacesFound {
    pub streets: usize,
    pub crossings: usize,
    pub house_numbers: usize,
    pub others: usize,
    /// How many were left out because they are too far from the street graph.
    pub unreachable: usize,
    /// False if the folder has a map from elsewhere, which was kept.
    pub is_map_drawn: bool,
}

impl PlacesFound {
    pub(crate) fn new(list: &PlaceList, unreachable: usize, is_map_drawn: bool) -> Self {
        Self {
            streets: list.streets.len(),
            crossings: list.crossing_count(),
            house_numbers: list.address_count(),
            others: list.places.len() + list.areas.len(),
            unreachable,
            is_map_drawn,
        }
    }
}

impl fmt::Display for PlacesFound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "places   {} streets, {} crossings, {} house numbers and {} other places",
            self.streets, self.crossings, self.house_numbers, self.others
        )?;
        let far = format!("that are more than {MEETING_RADIUS_M} m from the connected streets");
        left_out(f, self.unreachable as u64, &far)?;
        if self.is_map_drawn {
            writeln!(
                f,
                "map      drawn from the streets and areas of the extract"
            )
        } else {
            writeln!(
                f,
                "map      the directory has a map from elsewhere, which was not changed; remove it to get one from the extract"
            )
        }
    }
}

#[derive(Debug, Clone, PartialEq)]
pub struct RidesFound {
    pub skipped: SkippedRows,
    pub written: usize,
    /// The rides with both ends on the street graph.
    pub in_graph: usize,
    pub estimated_durations: u64,
    /// The rides that were left out because they have no duration and are not on the street graph.
    pub without_duration: u64,
    /// Whether the rides say which cab they belong to.
    pub has_cabs: bool,
    /// The first and the last pickup.
    pub span: Option<(Timestamp, Timestamp)>,
    /// Notes for the user about how the rides were read.
    pub notes: Vec<String>,
}

#[derive(Debug, Clone, PartialEq)]
pub struct ShiftsFound {
    pub skipped: SkippedRows,
    pub written: usize,
    pub from_rides: bool,
    /// Notes for the user about how the shifts were read.
    pub notes: Vec<String>,
}

impl Summary {
    pub(crate) fn new(
        request: &ImportRequest,
        network: &Network,
        recording: &Recording,
        speeds: Result<FittedFactors, TooFewRides>,
        places: PlacesFound,
        kept_rules: bool,
    ) -> Self {
        Self {
            memory: MemoryNeeds::new(
                network,
                places.streets + places.crossings + places.house_numbers + places.others,
            ),
            places,
            found: network.found.clone(),
            junctions: network.junctions.len(),
            edges: network.edges.len(),
            metres: network.metres(),
            rides: recording.rides.as_ref().map(|rides| RidesFound {
                skipped: recording.skipped_rides.clone(),
                written: rides.len(),
                in_graph: rides.iter().filter(|ride| ride.in_graph).count(),
                estimated_durations: recording.estimated_durations,
                without_duration: recording.without_duration,
                has_cabs: recording.has_cabs,
                span: rides
                    .first()
                    .zip(rides.last())
                    .map(|(first, last)| (first.ride.at, last.ride.at)),
                notes: recording.rides_notes.clone(),
            }),
            shifts: recording.shifts.as_ref().map(|shifts| ShiftsFound {
                skipped: recording.skipped_shifts.clone(),
                written: shifts.len(),
                from_rides: recording.shifts_from_rides,
                notes: recording.shifts_notes.clone(),
            }),
            speeds,
            kept_rules,
            out: shown(&request.out),
        }
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.streets(f)?;
        self.places.fmt(f)?;
        if let Some(rides) = &self.rides {
            rides.fmt(f)?;
        }
        if let Some(shifts) = &self.shifts {
            shifts.fmt(f)?;
        }
        match &self.speeds {
            Ok(fitted) => speeds(f, fitted)?,
            Err(TooFewRides { rides, short, odd }) => writeln!(
                f,
                "speeds   the same at all hours, because at least {RIDES_MIN} usable rides are needed; of {rides} rides with a duration on the \
                 street graph, {short} have a driving time of less than two minutes, and {odd} took much shorter or longer than expected"
            )?,
        }
        self.memory.fmt(f)?;
        if self.kept_rules {
            writeln!(
                f,
                "rules    {}/city.toml already exists and was not changed",
                self.out
            )?;
        }
        self.next(f)
    }
}

impl Summary {
    fn streets(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let found = &self.found;
        writeln!(
            f,
            "streets  {} of {} highways are streets for cars, with {} nodes",
            found.streets, found.highways, found.nodes
        )?;
        for (refusal, count) in &found.skipped {
            left_out(f, *count, refusal.description())?;
        }
        left_out(f, found.outside, "streets that are outside --bbox")?;
        left_out(
            f,
            found.doubles,
            "parts of streets that are mapped twice (the faster one was kept)",
        )?;
        noted(
            f,
            found.private_ways,
            "private roads, driveways and farm tracks count only where a ride begins or ends",
        )?;
        noted(f, found.turn_restrictions, "turn restrictions are obeyed")?;
        noted(
            f,
            found.closed,
            "streets are closed by bollards or locked gates",
        )?;
        noted(
            f,
            found.limits_unread,
            "speed limits cannot be read, so the default of the street class was used",
        )?;
        noted(
            f,
            found.nodes_missing,
            "nodes of streets are not in the extract, so the streets end before them",
        )?;
        noted(
            f,
            found.dated_closures.len() as u64,
            "streets are closed between two dates; enter those that matter in the console, under City, Closed streets:",
        )?;
        for closure in &found.dated_closures {
            let name = closure.name.as_deref().unwrap_or("a street without a name");
            // The texts come from the map, so control characters must not reach the terminal.
            writeln!(
                f,
                "           {name:?} (way {}): {:?}",
                closure.way, closure.rule
            )?;
        }
        writeln!(
            f,
            "graph    {} junctions, {} edges, {:.1} km; left out {} parts with {:.1} km ({:.1} %), because they are not \
             connected to the rest in both directions",
            self.junctions,
            self.edges,
            self.metres / 1e3,
            found.parts_cut,
            found.metres_cut / 1e3,
            100.0 * found.share_cut()
        )?;
        for Island { metres, street, at } in &found.islands {
            let street = street.as_deref().unwrap_or("streets without a name");
            let km = metres / 1e3;
            let lat = at.lat();
            let lon = at.lon();
            writeln!(
                f,
                "         left out {km:.1} km around {street} ({lat:.4}, {lon:.4}), which may be an island, a closed area, or cut off by the border of the extract"
            )?;
        }
        if found.share_cut() > SHARE_CUT_USUAL {
            writeln!(
                f,
                "         riders in these parts must walk to a meeting point; import an extract or a --bbox that reaches 2 km beyond \
                 the town on every side"
            )?;
        }
        noted(
            f,
            found.ferries,
            "ferries and car trains are used, with their crossing time and a wait",
        )
    }

    fn next(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let out = &self.out;
        writeln!(
            f,
            "next     edit {out}/city.toml: its fares and rules are only examples"
        )?;
        let out = shlex::try_quote(out).map_err(|_| fmt::Error)?;
        match (&self.rides, &self.shifts) {
            (Some(_), Some(_)) => writeln!(
                f,
                "         hexcab city build --city {out} --data {out} --out {out}/profile\n         \
                 hexcab city --city {out} --data {out}"
            ),
            (Some(_), None) => writeln!(
                f,
                "         hexcab up --city {out} --data {out}\n         \
                 to simulate the city and plan cars, add shifts (--shifts), or a column for the cab to the rides; without them \
                 the number of drivers is unknown"
            ),
            (None, _) => writeln!(
                f,
                "         hexcab up --city {out} --data {out}\n         \
                 to simulate the city and plan cars, add rides (--trips) and shifts (--shifts)"
            ),
        }
    }
}

impl fmt::Display for RidesFound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "rides    {} of {} rows; {} ({:.1} %) have both ends on the street graph",
            self.written,
            self.skipped.read,
            self.in_graph,
            100.0 * self.in_graph as f64 / self.written.max(1) as f64
        )?;
        if let Some((first, last)) = self.span {
            let first = first.format("%Y-%m-%d");
            let last = last.format("%Y-%m-%d");
            writeln!(f, "         from {first} to {last}")?;
        }
        self.skipped.fmt(f)?;
        notes(f, &self.notes)?;
        left_out(
            f,
            self.without_duration,
            "rides that have no duration and are not on the street graph",
        )?;
        noted(
            f,
            self.estimated_durations,
            "rides have no duration; it was estimated from the street graph, with one minute for boarding and payment",
        )?;
        if !self.has_cabs {
            writeln!(f, "         the rides have no column for the cab")?;
        }
        Ok(())
    }
}

impl fmt::Display for ShiftsFound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.from_rides {
            return writeln!(
                f,
                "shifts   {} estimated from the rides: a shift lasts from a pickup to the last drop-off before a gap \
                 of {} minutes",
                self.written,
                SHIFT_GAP_S / 60
            );
        }
        writeln!(f, "shifts   {} of {} rows", self.written, self.skipped.read)?;
        self.skipped.fmt(f)?;
        notes(f, &self.notes)
    }
}

impl fmt::Display for SkippedRows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (field, count) in &self.by_field {
            left_out(f, *count, &format!("rows because of {field}"))?;
        }
        for first in &self.first {
            writeln!(f, "           {first}")?;
        }
        Ok(())
    }
}

fn left_out(f: &mut fmt::Formatter<'_>, count: u64, what: &str) -> fmt::Result {
    if count == 0 {
        return Ok(());
    }
    writeln!(f, "         left out {count} {what}")
}

fn noted(f: &mut fmt::Formatter<'_>, count: u64, what: &str) -> fmt::Result {
    if count == 0 {
        return Ok(());
    }
    writeln!(f, "         {count} {what}")
}

fn notes(f: &mut fmt::Formatter<'_>, notes: &[String]) -> fmt::Result {
    notes
        .iter()
        .try_for_each(|note| writeln!(f, "         {note}"))
}

fn speeds(f: &mut fmt::Formatter<'_>, fitted: &FittedFactors) -> fmt::Result {
    let mean = fitted.factors.iter().sum::<f64>() / fitted.factors.len() as f64;
    let by_factor = |a: &(usize, &f64), b: &(usize, &f64)| a.1.total_cmp(b.1);
    let hours = || fitted.factors.iter().enumerate();
    let named = |hour: Option<(usize, &f64)>| {
        let (hour, factor) = hour.unwrap_or((0, &1.0));
        let hour = hexcab_road::HourOfWeek::of_day(0, hour as u32);
        format!("{factor:.2} ({hour})")
    };
    writeln!(
        f,
        "speeds   computed from {} rides: driving times are {:.2} times those at the speed limits, from {} to {}; median error {:.1} %",
        fitted.rides,
        mean,
        named(hours().min_by(by_factor)),
        named(hours().max_by(by_factor)),
        100.0 * fitted.median_error
    )
}
