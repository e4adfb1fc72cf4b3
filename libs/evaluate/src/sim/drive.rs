//! The drive of a cab without a rider, and its present position. A cab can change its destination
//! only at the next junction. The junctions of a drive are looked up only when they are needed.

use hexcab_road::graph::StreetPoint;

use crate::scenario::{Location, PlanePoint, RoadNetwork};

/// A junction from which a cab can take a new route, with the time (in milliseconds, without the
/// traffic factor) and distance until there.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct DriveStart {
    pub node: u32,
    pub ms: f32,
    pub metres: f32,
}

/// The junctions from which a cab can take a new route, and how soon.
#[derive(Debug, Clone, Copy)]
pub(super) struct CabPosition {
    starts: [DriveStart; 2],
    count: u8,
    pub plane_point: PlanePoint,
    /// The distance that the cab will have driven on its present drive when it takes a new route.
    pub driven_m: f32,
}

impl CabPosition {
    pub fn starts(&self) -> &[DriveStart] {
        &self.starts[..usize::from(self.count)]
    }

    pub fn standing(location: &Location) -> Self {
        let mut starts = [DriveStart::default(); 2];
        let mut count = 0;
        for end in location.street_point.leave.iter().flatten() {
            starts[usize::from(count)] = DriveStart {
                node: end.node,
                ms: end.ms as f32,
                metres: end.metres,
            };
            count += 1;
        }
        Self {
            starts,
            count,
            plane_point: location.plane_point,
            driven_m: 0.0,
        }
    }

    /// The position of a cab that is at a junction or on the way to it.
    pub fn junction(network: &RoadNetwork, node: u32, ms: f32, driven_m: f32) -> Self {
        let start = DriveStart {
            node,
            ms,
            metres: 0.0,
        };
        Self {
            starts: [start, DriveStart::default()],
            count: 1,
            plane_point: network.nodes[node as usize],
            driven_m,
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Target {
    Location(Location),
    Node(u32),
}

#[derive(Debug, Clone)]
pub(super) struct Drive {
    pub start_ms: i64,
    pub arrive_ms: i64,
    pub metres: f32,
    /// The factor between driving times of the street graph and real ones.
    scale: f64,
    lead: DriveStart,
    /// The junction before the destination, or `None` for a drive along one street.
    last: Option<u32>,
    pub target: Target,
    /// The junctions, with the real milliseconds and metres from the start of the drive.
    steps: Vec<(u32, i64, f32)>,
    /// The next junction with its time and the position there. It is cached because it is needed
    /// often.
    next: Option<(i64, CabPosition)>,
    /// The position of a cab that never sets out.
    stays_at: Option<CabPosition>,
}

impl Drive {
    /// The fastest drive from the position of a cab, or `None` if there is no route. If the cab
    /// stands on a street, `street_point` is its place. `scale` is the factor between driving times
    /// of the street graph and real ones.
    pub fn new(
        network: &RoadNetwork,
        from: &CabPosition,
        street_point: Option<&StreetPoint>,
        target: Target,
        now_ms: i64,
        scale: f64,
    ) -> Option<Self> {
        let mut best: Option<(f32, DriveStart, Option<u32>, f32, f32)> = None;
        let mut consider = |ms: f32, way: (DriveStart, Option<u32>, f32, f32)| {
            if best.is_none_or(|(least, ..)| ms < least) {
                best = Some((ms, way.0, way.1, way.2, way.3));
            }
        };
        if let (Some(street_point), Target::Location(location)) = (street_point, &target)
            && let Some((ms, metres)) = street_point.along_street(&location.street_point)
        {
            consider(ms as f32, (DriveStart::default(), None, metres, 0.0));
        }
        let ends: [Option<(u32, f32, f32)>; 2] = match &target {
            Target::Location(location) => location
                .street_point
                .enter
                .map(|end| end.map(|end| (end.node, end.ms as f32, end.metres))),
            Target::Node(node) => [Some((*node, 0.0, 0.0)), None],
        };
        for start in from.starts() {
            for (node, end_ms, end_m) in ends.into_iter().flatten() {
                let ms = network.labels.ms(start.node, node);
                if ms != hexcab_road::labels::NO_ROUTE {
                    consider(
                        start.ms + ms as f32 + end_ms,
                        (*start, Some(node), end_m, end_ms),
                    );
                }
            }
        }
        let (ms, lead, last, end_m, _) = best?;
        let between = match last {
            Some(last) => network.labels.leg(lead.node, last)?.1,
            None => 0.0,
        };
        Some(Self {
            start_ms: now_ms,
            arrive_ms: now_ms + (f64::from(ms) * scale).round() as i64,
            metres: lead.metres + between + end_m,
            scale,
            lead,
            last,
            target,
            steps: Vec::new(),
            next: None,
            stays_at: None,
        })
    }

    /// How much longer the drive between its first and last junction takes on another network.
    pub fn time_ratio(&self, other: &RoadNetwork, own: &RoadNetwork) -> f64 {
        let ms = |network: &RoadNetwork| {
            let ms = network.labels.ms(self.lead.node, self.last?);
            (ms > 0).then(|| f64::from(ms))
        };
        ms(other)
            .zip(ms(own))
            .map_or(1.0, |(other, own)| other / own)
    }

    pub fn stay_at(&mut self, position: CabPosition) {
        self.stays_at = Some(CabPosition {
            driven_m: 0.0,
            ..position
        });
    }

    /// Multiplies the time of a drive that has not begun.
    pub fn stretch(&mut self, factor: f64) {
        self.scale *= factor;
        let duration_ms = (self.arrive_ms - self.start_ms) as f64 * factor;
        self.arrive_ms = self.start_ms + duration_ms.round() as i64;
    }

    /// The position from which the cab can take a new route. `factor` is the traffic factor, which
    /// converts the remaining time back to the time of the street graph.
    pub fn position(&mut self, network: &RoadNetwork, now_ms: i64, factor: f64) -> CabPosition {
        if let Some(position) = self.stays_at {
            return position;
        }
        if let Some((at_ms, next)) = &mut self.next
            && now_ms <= *at_ms
        {
            next.starts[0].ms = ((*at_ms - now_ms) as f64 / factor) as f32;
            return *next;
        }
        self.look_up(network);
        let next = self
            .steps
            .partition_point(|(_, offset_ms, _)| self.start_ms + offset_ms < now_ms);
        if let Some(&(node, offset_ms, metres)) = self.steps.get(next) {
            let at_ms = self.start_ms + offset_ms;
            let left_ms = (at_ms - now_ms) as f64 / factor;
            let next = CabPosition::junction(network, node, left_ms as f32, metres);
            self.next = Some((at_ms, next));
            return next;
        }
        let left_ms = ((self.arrive_ms - now_ms).max(0) as f64 / factor) as f32;
        let mut there = self.target.position(network);
        for start in &mut there.starts {
            start.ms += left_ms;
        }
        there.driven_m = self.metres;
        there
    }

    /// Whether the cab has passed its last junction, as of the last call of [`Self::position`].
    pub fn is_on_last_street(&self, now_ms: i64) -> bool {
        self.stays_at.is_none() && self.next.is_none_or(|(at_ms, _)| at_ms < now_ms)
    }

    fn look_up(&mut self, network: &RoadNetwork) {
        let Some(last) = self.last.filter(|_| self.steps.is_empty()) else {
            return;
        };
        let path = network
            .labels
            .path(self.lead.node, last)
            .unwrap_or_default();
        let lead = self.lead;
        let scale = self.scale;
        self.steps = path
            .iter()
            .map(|step| {
                let ms = f64::from(lead.ms + step.ms as f32) * scale;
                (step.node, ms.round() as i64, lead.metres + step.metres)
            })
            .collect();
    }
}

impl Target {
    pub fn position(&self, network: &RoadNetwork) -> CabPosition {
        match self {
            Self::Location(location) => CabPosition::standing(location),
            Self::Node(node) => CabPosition::junction(network, *node, 0.0, 0.0),
        }
    }
    /// The place on the street, or `None` for a junction.
    pub fn street_point(&self) -> Option<&StreetPoint> {
        match self {
            Self::Location(location) => Some(&location.street_point),
            Self::Node(_) => None,
        }
    }
}
