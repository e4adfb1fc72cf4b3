//! What cabs do: they drive, pick up riders and drop them off.

use std::cmp::Reverse;

use hexcab_cities::absence::{ANSWER_WITHIN, ASK_AFTER};
use hexcab_market::patience::Wait;
use hexcab_road::graph::StreetPoint;
use rand::RngExt as _;

use super::{
    Event, RequestResult, Sim,
    drive::{CabPosition, Drive, Target},
};

#[derive(Debug, Clone)]
pub(super) enum Activity {
    Off,
    Standing(Target),
    /// The cab drives to a better place, or continues to the next junction after it lost its rider.
    /// It is free.
    Moving(Drive),
    Fetching(usize, Drive),
    Riding(usize),
}

pub(super) struct CabState {
    pub activity: Activity,
    /// Increases when the cab's plan changes. Events with an older number are ignored.
    pub plan_number: u32,
    pub free_since_ms: i64,
    /// The expected time when the cab will be free.
    pub free_at_ms: i64,
    /// The next trip after the present ride.
    pub next: Option<usize>,
    /// The driver will decline an offer at this time and gets no other offer until then.
    pub thinking_until_ms: i64,
    pub no_swap_until_ms: i64,
    pub missed_offers: usize,
    pub shift_over: bool,
}

impl CabState {
    pub(super) fn off() -> Self {
        Self {
            activity: Activity::Off,
            plan_number: 0,
            free_since_ms: 0,
            free_at_ms: 0,
            next: None,
            thinking_until_ms: i64::MIN,
            no_swap_until_ms: i64::MIN,
            missed_offers: 0,
            shift_over: false,
        }
    }

    pub(super) fn is_free(&self) -> bool {
        matches!(self.activity, Activity::Standing(_) | Activity::Moving(_))
    }
}

impl Sim<'_> {
    pub(super) fn arrive(&mut self, cab: usize, plan_number: u32) {
        if self.cabs[cab].plan_number != plan_number {
            return;
        }
        match std::mem::replace(&mut self.cabs[cab].activity, Activity::Off) {
            Activity::Moving(drive) => {
                self.day_result.empty_m += f64::from(drive.metres);
                self.day_result.moves_m += f64::from(drive.metres);
                let since = self.cabs[cab].free_since_ms;
                self.cabs[cab].activity = Activity::Standing(drive.target);
                self.cabs[cab].free_since_ms = since;
                self.schedule_return(cab);
            }
            Activity::Fetching(trip, drive) => {
                self.day_result.empty_m += f64::from(drive.metres);
                self.pick_up(cab, trip);
            }
            // A cab in another state is not driving to a destination.
            activity @ (Activity::Off | Activity::Standing(_) | Activity::Riding(_)) => {
                self.cabs[cab].activity = activity;
            }
        }
    }

    fn pick_up(&mut self, cab: usize, trip: usize) {
        let ride = &self.trips[trip];
        self.end_wait(trip, Wait::Stayed);
        self.day_result.request_results[trip] = RequestResult {
            wait_ms: Some(self.now - ride.request_ms),
            swaps: self.trip_states[trip].swaps,
        };
        self.day_result.cabs.insert(trip, cab);
        let drive_ms = f64::from(ride.drive_ms) * self.scenario.factor(self.now);
        let expected_ms = drive_ms as i64 + i64::from(crate::scenario::BOARDING_MS);
        self.day_result.occupied_m += f64::from(ride.metres);
        self.day_result.occupied_ms += ride.ride_ms;
        self.cabs[cab].activity = Activity::Riding(trip);
        self.cabs[cab].free_at_ms = self.now + expected_ms;
        self.queue
            .push(Reverse((self.now + ride.ride_ms, Event::Drop { cab })));
    }

    pub(super) fn drop_off(&mut self, cab: usize) {
        let Activity::Riding(trip) = self.cabs[cab].activity else {
            return;
        };
        self.record_pay(cab, trip);
        let there = self.trips[trip].dropoff;
        if let Some(next) = self.cabs[cab].next.take() {
            let from = CabPosition::standing(&there);
            self.cabs[cab].plan_number += 1;
            if self.send_to_pickup(cab, next, &from, Some(&there.street_point)) {
                return;
            }
            self.trip_states[next].cab = None;
            self.reopen(next);
        }
        if self.cabs[cab].shift_over {
            self.cabs[cab].activity = Activity::Off;
            return;
        }
        self.set_idle(cab, Target::Location(there));
    }

    pub(super) fn set_idle(&mut self, cab: usize, at: Target) {
        let now = &mut self.cabs[cab];
        now.activity = Activity::Standing(at);
        now.plan_number += 1;
        now.free_since_ms = self.now;
        self.schedule_return(cab);
        self.has_freed_cab = true;
        self.schedule_window();
    }

    /// The cabs without a trip, and where they can take a new route.
    pub(super) fn free_cabs(&mut self) -> impl Iterator<Item = (usize, CabPosition)> {
        let Self { network, now, .. } = *self;
        let factor = self.scenario.factor(now);
        self.cabs
            .iter_mut()
            .enumerate()
            .filter_map(move |(cab, state)| match &mut state.activity {
                Activity::Standing(target) => Some((cab, target.position(network))),
                Activity::Moving(drive) => Some((cab, drive.position(network, now, factor))),
                Activity::Fetching(..) | Activity::Riding(_) | Activity::Off => None,
            })
    }

    fn schedule_return(&mut self, cab: usize) {
        let Some(market) = self.market else { return };
        let at = self.now + market.assumptions.idle_limit().as_millis() as i64;
        if at < self.scenario.length_ms && !self.stays(cab) {
            let plan_number = self.cabs[cab].plan_number;
            self.queue
                .push(Reverse((at, Event::Return { cab, plan_number })));
        }
    }

    pub(super) fn return_to_busy_place(&mut self, cab: usize, plan_number: u32) {
        let state = &self.cabs[cab];
        let Activity::Standing(target) = state.activity else {
            return;
        };
        if state.plan_number != plan_number {
            return;
        }
        let node = target.position(self.network).starts()[0].node;
        let place = self.network.graph.nodes()[node as usize].point;
        let busy = self.busy_places.return_from(place, &mut self.random);
        match busy.and_then(|point| self.network.location(point)) {
            Some(location) => self.redirect(cab, Target::Location(location)),
            None => self.schedule_return(cab),
        }
    }

    /// Gives a free cab another destination.
    pub(super) fn redirect(&mut self, cab: usize, to: Target) {
        let (from, street_point) = self.end_drive(cab);
        self.send_to(cab, &from, street_point.as_ref(), to);
    }

    pub(super) fn end(&mut self, cab: usize) {
        self.cabs[cab].shift_over = true;
        if self.cabs[cab].is_free() {
            if let Activity::Moving(mut drive) =
                std::mem::replace(&mut self.cabs[cab].activity, Activity::Off)
            {
                let factor = self.scenario.factor(self.now);
                let driven_m = drive.position(self.network, self.now, factor).driven_m;
                self.day_result.empty_m += f64::from(driven_m);
                self.day_result.moves_m += f64::from(driven_m);
            }
            self.cabs[cab].plan_number += 1;
        }
    }

    /// Ends the cab's present drive. Returns the position from which it can continue, and adds the
    /// distance driven so far.
    pub(super) fn end_drive(&mut self, cab: usize) -> (CabPosition, Option<StreetPoint>) {
        let factor = self.scenario.factor(self.now);
        let mut street_point = None;
        let (from, moving) = match &mut self.cabs[cab].activity {
            Activity::Standing(target) => {
                street_point = target.street_point().copied();
                (target.position(self.network), false)
            }
            Activity::Moving(drive) => (drive.position(self.network, self.now, factor), true),
            Activity::Fetching(_, drive) => (drive.position(self.network, self.now, factor), false),
            Activity::Off | Activity::Riding(_) => {
                unreachable!("only cabs without a rider get a new destination")
            }
        };
        self.day_result.empty_m += f64::from(from.driven_m);
        if moving {
            self.day_result.moves_m += f64::from(from.driven_m);
        }
        self.cabs[cab].plan_number += 1;
        (from, street_point)
    }

    /// Releases a cab that has lost its rider. It continues to the next junction.
    pub(super) fn release(&mut self, cab: usize) {
        let (from, _) = self.end_drive(cab);
        if self.cabs[cab].shift_over {
            self.cabs[cab].activity = Activity::Off;
            return;
        }
        let start = from.starts()[0];
        self.cabs[cab].free_since_ms = self.now;
        self.send_to(cab, &from, None, Target::Node(start.node));
        self.has_freed_cab = true;
        self.schedule_window();
    }

    pub(super) fn send_to(
        &mut self,
        cab: usize,
        from: &CabPosition,
        street_point: Option<&StreetPoint>,
        to: Target,
    ) {
        let Some(drive) = self.begin_drive(from, street_point, to) else {
            return;
        };
        let plan_number = self.cabs[cab].plan_number;
        self.queue.push(Reverse((
            drive.arrive_ms,
            Event::Arrive { cab, plan_number },
        )));
        self.cabs[cab].activity = Activity::Moving(drive);
    }

    /// Sends a cab to a pickup. Returns false if there is no route.
    pub(super) fn send_to_pickup(
        &mut self,
        cab: usize,
        trip: usize,
        from: &CabPosition,
        street_point: Option<&StreetPoint>,
    ) -> bool {
        let target = Target::Location(self.trips[trip].pickup);
        let Some(mut drive) = self.begin_drive(from, street_point, target) else {
            return false;
        };
        if self.stays(cab) {
            drive.stay_at(*from);
            self.schedule_stall(cab, ASK_AFTER + ANSWER_WITHIN);
        } else {
            let plan_number = self.cabs[cab].plan_number;
            self.queue.push(Reverse((
                drive.arrive_ms,
                Event::Arrive { cab, plan_number },
            )));
        }
        self.cabs[cab].activity = Activity::Fetching(trip, drive);
        self.trip_states[trip].cab = Some(cab);
        true
    }

    fn begin_drive(
        &mut self,
        from: &CabPosition,
        street_point: Option<&StreetPoint>,
        to: Target,
    ) -> Option<Drive> {
        let scale = self.real_scale();
        let mut drive = Drive::new(self.network, from, street_point, to, self.now, scale)?;
        if let Some(real) = self.traffic {
            let by_hour = real.scenario.factor(self.now) / self.scenario.factor(self.now);
            drive.stretch(by_hour * drive.time_ratio(real.network, self.network));
        }
        Some(drive)
    }

    /// The factor between driving times of the street graph and real ones. It combines the traffic
    /// factor with a random error.
    fn real_scale(&mut self) -> f64 {
        let factor = self.scenario.factor(self.now);
        if self.rules.eta_error <= 0.0 {
            return factor;
        }
        // The sum of twelve uniform random numbers minus six is approximately normal and has
        // limited extremes.
        let normal: f64 = (0..12).map(|_| self.random.random::<f64>()).sum::<f64>() - 6.0;
        factor * (1.0 + self.rules.eta_error * normal).max(0.2)
    }
}
