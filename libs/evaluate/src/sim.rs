//! Simulates a day: riders request trips, the policy plans, cabs drive, and riders are picked up or
//! give up.
//!
//! Windows, suggestions and surge run the code of the services, from [`hexcab_market`]. Driving
//! times come from the street graph and the traffic factor, and ride durations from the recording.
//!
//! The same scenario, setup and seed always give the same result. A policy gets nothing that it
//! could not know live, such as the real end of a ride, the end of a shift, or future requests.

mod cabs;
mod drive;
mod etas;
mod inattention;
mod market;
mod moves;
mod riders;
mod search;
mod setup;
mod shares;
mod surge;
mod swaps;
mod window;

use std::{
    cmp::Reverse,
    collections::{BTreeSet, BinaryHeap, HashMap},
    time::Instant,
};

use chrono::TimeDelta;
use hexcab_market::{
    fair_share::FairShares,
    patience::{Patience, Wait},
    people::BusyPlaces,
    window::exchanges::PlannedExchange,
    zone_map::ZoneCosts,
};
use hexcab_types::{BasisPoints, Timestamp};
use rand::SeedableRng as _;
use rand_chacha::ChaCha8Rng;

use self::{
    cabs::CabState, drive::Target, etas::Etas, moves::Suggestions, riders::TripState, surge::Surge,
};
pub(crate) use self::{
    market::{Look, Market},
    window::trip_id,
};
use crate::{
    night::USUAL_REPOSITIONING,
    run::CityDay,
    scenario::{Cab, RoadNetwork, Scenario, Trip},
};

pub use setup::{Moves, Pace, Rules, Setup};

#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct RequestResult {
    /// The time from request to pickup, or `None` if the rider was not served.
    pub wait_ms: Option<i64>,
    /// How often another driver took over the trip.
    pub swaps: u32,
}

#[derive(Debug, Clone, Default)]
pub struct DayResult {
    /// The results of all requests, in the order of the requests.
    pub request_results: Vec<RequestResult>,
    /// The metres driven without a rider, to pickups and to better places.
    pub empty_m: f64,
    /// The metres driven to better places, with or without a suggestion.
    pub moves_m: f64,
    /// The metres driven with a rider.
    pub occupied_m: f64,
    /// The time with a rider.
    pub occupied_ms: i64,
    /// The time on shift.
    pub online_ms: i64,
    /// The real time for planning each window, including lookups, in microseconds.
    pub window_us: Vec<u32>,
    /// The number of suggestions that drivers followed.
    pub moves: usize,
    /// How often an exchange left a driver without a trip.
    pub trips_lost: usize,
    /// How often an exchange gave a driver another trip instead.
    pub trips_turned: usize,
    /// The cab of each request that was served, both by their index.
    pub cabs: HashMap<usize, usize>,
    /// The multiplier of each request that had surge, by its index.
    pub surges: HashMap<usize, BasisPoints>,
    /// What each cab got for the trips that it lost in exchanges, in minor units.
    pub compensations_minor: HashMap<usize, i64>,
}

pub(crate) struct SimulatedDay {
    pub result: DayResult,
    /// In the order of the requests.
    pub looks: Vec<Look>,
}

/// The times by which cabs really drive. The junctions have the same numbers as those of dispatch.
#[derive(Clone, Copy)]
pub(crate) struct RealTraffic<'a> {
    pub network: &'a RoadNetwork,
    pub scenario: &'a Scenario,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    /// A cab arrives at its destination.
    Arrive {
        cab: usize,
        plan_number: u32,
    },
    /// A ride ends.
    Drop {
        cab: usize,
    },
    Start {
        cab: usize,
    },
    End {
        cab: usize,
    },
    Request {
        trip: usize,
    },
    /// The rider gives up if no driver is on the way.
    GiveUp {
        trip: usize,
    },
    Leave {
        trip: usize,
    },
    /// A driver declines an offer.
    Refused {
        cab: usize,
        trip: usize,
    },
    /// A driver accepts an offer.
    Accepted {
        cab: usize,
        trip: usize,
    },
    /// The search ends if no driver is on the way.
    Expire {
        trip: usize,
    },
    /// All drivers of an exchange have answered. `swap` is the index of its first trip.
    SwapAnswered {
        swap: usize,
        is_accepted: bool,
    },
    /// A driver who has not set out may lose the trip.
    Stall {
        cab: usize,
        plan_number: u32,
    },
    /// A driver has stood idle for long.
    Return {
        cab: usize,
        plan_number: u32,
    },
    Window,
    Moves,
    Surge,
    LearnPatience,
    DivideEarnings,
}

struct Sim<'a> {
    network: &'a RoadNetwork,
    scenario: &'a Scenario,
    traffic: Option<RealTraffic<'a>>,
    trips: &'a [Trip],
    shifts: &'a [Cab],
    rules: Rules,
    setup: &'a Setup<'a>,
    market: Option<Market<'a>>,
    random: ChaCha8Rng,
    /// Separate from `random`, so that all policies meet the same riders.
    rider_random: ChaCha8Rng,
    busy_places: BusyPlaces,
    suggestions: Suggestions,
    surge: Option<Surge<'a>>,
    patience: Patience,
    shares: FairShares,
    offered_swaps: HashMap<usize, PlannedExchange>,
    /// The riders who have ordered, and whose cab has not arrived.
    waiting: BTreeSet<usize>,
    waits: Vec<Wait>,
    looks: Vec<Look>,
    etas: Etas<'a>,
    now: i64,
    queue: BinaryHeap<Reverse<(i64, Event)>>,
    cabs: Vec<CabState>,
    trip_states: Vec<TripState>,
    /// Requests without a cab, sorted by request time.
    open: Vec<usize>,
    /// Whether a cab became free since the last window.
    has_freed_cab: bool,
    window_at: Option<i64>,
    last_window: i64,
    zone_costs: Option<ZoneCosts>,
    day_result: DayResult,
}

pub fn run(
    network: &RoadNetwork,
    scenario: &Scenario,
    trips: &[Trip],
    shifts: &[Cab],
    rules: Rules,
    setup: &Setup<'_>,
    seed: u64,
) -> DayResult {
    let day = CityDay {
        network,
        scenario,
        trips,
        cabs: shifts,
        forecast: None,
        traffic: None,
        seed,
    };
    run_day(day, rules, setup, None).result
}

pub(crate) fn run_day(
    day: CityDay<'_>,
    rules: Rules,
    setup: &Setup<'_>,
    market: Option<Market<'_>>,
) -> SimulatedDay {
    let CityDay {
        network,
        scenario,
        trips,
        cabs: shifts,
        traffic,
        seed,
        ..
    } = day;
    let repositioning = market.and_then(|market| market.city.reposition.clone());
    let mut sim = Sim {
        network,
        scenario,
        traffic,
        trips,
        shifts,
        rules,
        setup,
        market,
        random: ChaCha8Rng::seed_from_u64(seed),
        rider_random: ChaCha8Rng::seed_from_u64(!seed),
        busy_places: trips
            .iter()
            .map(|trip| trip.pickup.street_point.at)
            .collect(),
        suggestions: Suggestions::new(repositioning.unwrap_or(USUAL_REPOSITIONING)),
        // Where everybody orders, the requests are real orders, or only dispatch is compared.
        surge: market
            .filter(|market| market.assumptions.price_elasticity > 0.0)
            .and_then(|market| Surge::new(&market.city.surge, network, trips)),
        patience: Patience::default(),
        shares: FairShares::default(),
        offered_swaps: HashMap::new(),
        waiting: BTreeSet::new(),
        waits: Vec::new(),
        looks: vec![Look::default(); trips.len()],
        etas: Etas::new(network, trips),
        now: 0,
        queue: BinaryHeap::new(),
        cabs: shifts.iter().map(|_| CabState::off()).collect(),
        trip_states: vec![TripState::default(); trips.len()],
        open: Vec::new(),
        has_freed_cab: false,
        window_at: None,
        last_window: i64::MIN / 2,
        zone_costs: None,
        day_result: DayResult {
            request_results: vec![RequestResult::default(); trips.len()],
            ..DayResult::default()
        },
    };
    sim.begin();
    while let Some(Reverse((at, event))) = sim.queue.pop() {
        sim.now = at;
        sim.handle(event);
    }
    SimulatedDay {
        result: sim.day_result,
        looks: sim.looks,
    }
}

impl Sim<'_> {
    fn begin(&mut self) {
        for (cab, shift) in self.shifts.iter().enumerate() {
            self.queue
                .push(Reverse((shift.start_ms, Event::Start { cab })));
            self.queue.push(Reverse((shift.end_ms, Event::End { cab })));
            let until = shift.end_ms.min(self.scenario.length_ms);
            self.day_result.online_ms += (until - shift.start_ms).max(0);
        }
        for (trip, request) in self.trips.iter().enumerate() {
            self.queue
                .push(Reverse((request.request_ms, Event::Request { trip })));
        }
        if self.setup.moves.is_some() {
            self.queue.push(Reverse((0, Event::Moves)));
        }
        self.compute_surge();
        self.learn_patience();
        self.divide_earnings();
    }

    fn time(&self, ms: i64) -> Timestamp {
        self.scenario.starts_at + TimeDelta::milliseconds(ms)
    }

    fn handle(&mut self, event: Event) {
        match event {
            Event::Arrive { cab, plan_number } => self.arrive(cab, plan_number),
            Event::Drop { cab } => self.drop_off(cab),
            Event::Start { cab } => {
                let start = self.shifts[cab].start;
                self.set_idle(cab, Target::Location(start));
            }
            Event::End { cab } => self.end(cab),
            Event::Request { trip } => self.request(trip),
            Event::GiveUp { trip } | Event::Expire { trip }
                if self.trip_states[trip].cab.is_some() => {}
            Event::GiveUp { trip } | Event::Leave { trip } => self.leave(trip, Wait::GaveUp),
            Event::Expire { trip } => self.leave(trip, Wait::Stayed),
            Event::Return { cab, plan_number } => self.return_to_busy_place(cab, plan_number),
            Event::Stall { cab, plan_number } => self.stall(cab, plan_number),
            Event::Surge => self.compute_surge(),
            Event::LearnPatience => self.learn_patience(),
            Event::DivideEarnings => self.divide_earnings(),
            Event::SwapAnswered { swap, is_accepted } => self.end_swap(swap, is_accepted),
            Event::Refused { cab, trip } => self.refused(cab, trip),
            Event::Accepted { cab, trip } => self.accepted(cab, trip),
            Event::Window => self.window(),
            Event::Moves => self.suggest_moves(),
        }
    }

    fn schedule_window(&mut self) {
        if self.window_at.is_some() {
            return;
        }
        let at = match self.setup.pace {
            Pace::AtOnce(gap_ms) => self.now.max(self.last_window + gap_ms),
            Pace::Every(period_ms) => {
                (self.now.max(self.last_window + 1) + period_ms - 1) / period_ms * period_ms
            }
        };
        self.window_at = Some(at);
        self.queue.push(Reverse((at, Event::Window)));
    }

    fn window(&mut self) {
        self.window_at = None;
        self.last_window = self.now;
        let may_swap = self.setup.swaps && std::mem::take(&mut self.has_freed_cab);
        if self.open.is_empty() && !may_swap {
            return;
        }
        let start = Instant::now();
        self.plan_window();
        let took = u32::try_from(start.elapsed().as_micros()).unwrap_or(u32::MAX);
        self.day_result.window_us.push(took);
        // Cabs move, so an unmatched request is tried again. Without a gap, time would stand still.
        if !self.open.is_empty() && self.setup.pace != Pace::AtOnce(0) {
            self.schedule_window();
        }
    }
}
