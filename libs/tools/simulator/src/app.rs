//! Runs a simulation: it maps the window to the city's clock, starts the drivers and
//! riders at their times, and returns a report when the last ride has ended.

mod plan;

use std::{future::Future, ops::Range, sync::Arc, time::Duration};

use anyhow::{Context as _, ensure};
use chrono::TimeDelta;
use hexcab_chassis::{ClockConfig, PaceSetter};
use hexcab_cities::City;
use hexcab_client::{Client, Role};
use hexcab_market::people::Assumptions;
use hexcab_types::Timestamp;
use tokio::{process::Child, task::JoinSet};
use tokio_util::sync::CancellationToken;

use self::plan::Plan;
use crate::{
    accounts,
    config::Flags,
    demand::{self, Request},
    driver::{
        self, Circumstances,
        conduct::Controls,
        dead_spot::DeadSpots,
        processes::{self, Parent, Share},
    },
    limits,
    market::Market,
    pace, progress,
    random::SeededRandom,
    report::Report,
    rider::{self, Bookings},
    simulation::{CALL_TIMEOUT, Simulation},
    supply::{self, DriverPlan},
};

/// Time for the drivers to sign in and connect before the first request: a base, and a part for
/// each driver. Real time.
const WARM_UP: Duration = Duration::from_millis(500);
const WARM_UP_PER_DRIVER: Duration = Duration::from_millis(3);
/// The additional time for a driver who signs in by phone. Real time.
const PHONE_SIGN_IN: Duration = Duration::from_millis(10);
/// If the window starts within this time by the city's clock, the simulation waits for it.
/// Otherwise the window starts right after the warm-up. City time.
const WAIT_FOR_WINDOW: TimeDelta = TimeDelta::minutes(15);
/// How long drivers may take to go offline at the end, in real time.
const DISCONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a rider is connected on average, to estimate the number of connections. City seconds.
const RIDER_CONNECTED_S: f64 = 900.0;

/// A simulation that is ready to run.
pub struct App {
    simulation: Arc<Simulation>,
    market: Option<Arc<Market>>,
    requests: Vec<Request>,
    drivers: Vec<DriverPlan>,
    window: Range<Timestamp>,
    drain: TimeDelta,
    dead_spots: DeadSpots,
    bookings: Bookings,
    /// How the city's clock runs.
    clock: ClockConfig,
    /// The part of the report that describes the simulation itself.
    header: Report,
    /// Further processes that share the drivers.
    children: Vec<Child>,
}

impl App {
    /// Loads the city and plans all requests and drivers.
    ///
    /// # Errors
    /// When the city or its data cannot be read, or the flags do not fit the city.
    pub fn build(flags: &Flags) -> anyhow::Result<Self> {
        let city = City::load(&flags.city).with_context(|| format!("--city {}", flags.city))?;
        let from = if flags.on_call {
            flags.clock.clock().now()
        } else {
            flags.from_in(city.time_zone).map_err(anyhow::Error::msg)?
        };
        let window = from..from + flags.window.0;
        let random = SeededRandom::new(flags.seed);
        let Plan {
            roads,
            requests,
            drivers,
        } = Plan::new(flags, &city, &window, random)?;
        ensure!(
            !flags.accounts || drivers.len() <= accounts::DRIVER_ACCOUNTS_MAX,
            "--accounts: at most {} drivers can have accounts, and there are {}",
            accounts::DRIVER_ACCOUNTS_MAX,
            drivers.len()
        );
        let header = Report {
            city: city.id.to_string(),
            seed: flags.seed,
            from: flags.from.to_string(),
            window_s: flags.window.0.num_seconds().unsigned_abs(),
            wanted_by_step: demand::count_by_step(&requests, &window, flags.demand_steps.len()),
            ..Report::default()
        };
        let api = Client::new(&flags.gateway, &flags.sign_in, CALL_TIMEOUT)?;
        let simulation = Simulation {
            accounts: flags.accounts,
            on_call: flags.on_call,
            random,
            answers: flags.answers(),
            follow: flags.follow,
            riders: flags.riders(),
            patience: flags.patience.map(|patience| patience.0),
            ..Simulation::new(city, roads, flags.clock.clock(), api)
        };
        let market = flags
            .assumptions
            .or(flags.market.then(Assumptions::default))
            .map(|assumptions| Market {
                assumptions,
                places: requests.iter().map(|request| request.pickup).collect(),
                random,
            });
        Ok(Self {
            simulation: Arc::new(simulation),
            market: market.map(Arc::new),
            requests,
            drivers,
            window,
            drain: flags.drain.0,
            dead_spots: DeadSpots {
                rate: flags.dead_spot_rate,
                length: flags.dead_spot_length.0,
            },
            bookings: Bookings {
                rate: flags.booking_rate,
                lead: flags.booking_lead.0,
            },
            clock: flags.clock.clone(),
            header,
            children: Vec::new(),
        })
    }

    pub(crate) fn requests(&self) -> &[Request] {
        &self.requests
    }

    pub(crate) fn drivers(&self) -> &[DriverPlan] {
        &self.drivers
    }

    /// Imports the drivers, if they have accounts. Call it before [`App::run`].
    ///
    /// # Errors
    /// When the platform refuses a driver or is unavailable for too long.
    pub async fn import_drivers(&self) -> anyhow::Result<()> {
        if !self.simulation.accounts && !self.simulation.on_call {
            return Ok(());
        }
        let drivers = self.drivers.iter().map(|plan| {
            let phone = self
                .simulation
                .phone(&accounts::driver_areas(plan.number), plan.number);
            (plan.number, phone)
        });
        let mut operator = self.simulation.user(Role::Operator, 0);
        let ids = accounts::import_drivers(&mut operator, &drivers.collect::<Vec<_>>()).await?;
        if self.simulation.on_call {
            *self.simulation.driver_ids.lock() = ids;
        }
        Ok(())
    }

    /// Starts further processes for drivers: up to this total, or as many as the open files require.
    pub(crate) fn spawn_children(&mut self, processes: Option<u8>) -> anyhow::Result<()> {
        let needed = || limits::processes_needed(self.drivers.len(), self.riders_at_once());
        for _ in 1..processes.unwrap_or_else(needed) {
            self.children.push(processes::spawn_child()?);
        }
        Ok(())
    }

    /// Simulates a share of the drivers for the process that has started this one.
    pub(crate) async fn run_for_parent(mut self) -> anyhow::Result<()> {
        let Some((parent, share)) = Parent::connect().await else {
            return Ok(());
        };
        limits::raise_open_files(self.drivers.len().div_ceil(share.processes), 0);
        let simulation = Arc::clone(&self.simulation);
        Parent::send_counts(&simulation, async {
            let shutdown = CancellationToken::new();
            let drivers = self.spawn_drivers(share, &shutdown);
            parent.follow_pickups(&simulation).await;
            shutdown.cancel();
            wait_until_offline(drivers).await;
        })
        .await
    }

    fn spawn_drivers(&mut self, share: Share, shutdown: &CancellationToken) -> JoinSet<()> {
        supply::begin_before(&mut self.drivers, self.window.start, share.warm_up);
        let assumptions = self
            .market
            .as_ref()
            .map(|market| market.assumptions)
            .unwrap_or_default();
        share
            .select(std::mem::take(&mut self.drivers))
            // With a token for each, thousands of drivers do not share one lock.
            .map(|plan| {
                let circumstances = Circumstances {
                    market: self.market.clone(),
                    controls: Controls::assumed(&assumptions, plan.number),
                    dead_spots: self.dead_spots,
                };
                driver::run(
                    Arc::clone(&self.simulation),
                    circumstances,
                    plan,
                    share.offset,
                    shutdown.child_token(),
                )
            })
            .collect()
    }

    /// Runs the simulation until it ends or `stop` resolves, and returns the report.
    pub async fn run(mut self, stop: impl Future<Output = ()>) -> Report {
        let processes = self.children.len() + 1;
        limits::raise_open_files(
            self.drivers.len().div_ceil(processes),
            self.riders_at_once(),
        );
        let warm_up = self.warm_up();
        let begins = window_start(self.simulation.clock.now(), self.window.start, warm_up);
        let offset = begins - self.window.start;
        let shutdown = CancellationToken::new();
        let share = |number| Share {
            number,
            processes,
            warm_up,
            offset,
        };
        let mut driver_tasks = self.spawn_drivers(share(0), &shutdown);
        for (child, number) in self.children.into_iter().zip(1..) {
            let simulation = Arc::clone(&self.simulation);
            driver_tasks.spawn(processes::run_child(
                child,
                share(number),
                simulation,
                shutdown.clone(),
            ));
        }
        let ends = self.window.end + offset;
        let ended_early = {
            let rides = run_riders(
                &self.simulation,
                self.market,
                self.bookings,
                self.requests,
                offset,
                ends,
                ends + self.drain,
            );
            tokio::select! {
                () = rides => false,
                () = stop => true,
                () = progress::print(&self.simulation, self.clock.speed(), offset) => false,
                () = keep_pace(&self.clock, &self.simulation) => false,
            }
        };
        shutdown.cancel();
        pace::restore(&self.clock).await;
        let report = Report {
            ended_early,
            ..with_header(self.simulation.statistics.report(), self.header)
        };
        progress::end();
        wait_until_offline(driver_tasks).await;
        report
    }

    fn warm_up(&self) -> TimeDelta {
        let first = self.drivers.iter().filter(|plan| {
            plan.periods
                .first()
                .is_some_and(|period| period.from <= self.window.start)
        });
        let per_driver = if self.simulation.accounts {
            WARM_UP_PER_DRIVER + PHONE_SIGN_IN
        } else {
            WARM_UP_PER_DRIVER
        };
        let real = WARM_UP + per_driver * u32::try_from(first.count()).unwrap_or(u32::MAX);
        TimeDelta::from_std(self.simulation.clock.to_city(real)).unwrap_or(TimeDelta::zero())
    }

    fn riders_at_once(&self) -> usize {
        let window_s = (self.window.end - self.window.start)
            .as_seconds_f64()
            .max(1.0);
        let share = (RIDER_CONNECTED_S / window_s).min(1.0);
        (self.requests.len() as f64 * share).ceil() as usize
    }
}

/// Drivers who take longer are disconnected.
async fn wait_until_offline(mut drivers: JoinSet<()>) {
    let all = async { while drivers.join_next().await.is_some() {} };
    let _ = tokio::time::timeout(DISCONNECT_TIMEOUT, all).await;
}

/// The time by the city's clock at which the window starts: its recorded time if that is soon,
/// otherwise after the warm-up.
fn window_start(now: Timestamp, from: Timestamp, warm_up: TimeDelta) -> Timestamp {
    let ahead = from - now;
    if (warm_up..=WAIT_FOR_WINDOW.max(warm_up)).contains(&ahead) {
        from
    } else {
        now + warm_up
    }
}

/// Lets the city's clock run as fast as the machine can follow, if its speed can change.
async fn keep_pace(clock: &ClockConfig, simulation: &Simulation) {
    match PaceSetter::new(clock) {
        Some(setter) => {
            let times = &simulation.response_times;
            pace::keep_pace(setter, &simulation.clock, clock.speed(), times).await;
        }
        None => std::future::pending().await,
    }
}

/// Starts each rider at the time of the request. Returns when the window is over and no ride is
/// open, at `latest` at that time.
async fn run_riders(
    simulation: &Arc<Simulation>,
    market: Option<Arc<Market>>,
    bookings: Bookings,
    requests: Vec<Request>,
    offset: TimeDelta,
    ends: Timestamp,
    latest: Timestamp,
) {
    let mut riders = JoinSet::new();
    for request in requests {
        simulation.clock.sleep_until(request.at + offset).await;
        riders.spawn(rider::ride(
            Arc::clone(simulation),
            market.clone(),
            bookings,
            request,
        ));
        while let Some(ended) = riders.try_join_next() {
            record_panic(simulation, ended);
        }
    }
    simulation.clock.sleep_until(ends).await;
    let all_rides = async {
        while let Some(ended) = riders.join_next().await {
            record_panic(simulation, ended);
        }
    };
    tokio::select! {
        () = all_rides => {}
        () = simulation.clock.sleep_until(latest) => {}
    }
}

fn record_panic(simulation: &Simulation, ended: Result<(), tokio::task::JoinError>) {
    if let Err(error) = ended {
        tracing::error!(%error, "the task of a rider panicked");
        simulation.statistics.error("simulator", "PANIC");
    }
}

fn with_header(counts: Report, header: Report) -> Report {
    Report {
        city: header.city,
        seed: header.seed,
        from: header.from,
        window_s: header.window_s,
        wanted_by_step: header.wanted_by_step,
        ..counts
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_starts_at_its_own_time_if_that_is_soon_and_otherwise_after_the_warm_up() {
        let from: Timestamp = "2008-05-31T00:00:00Z".parse().unwrap();
        let warm_up = TimeDelta::seconds(60);
        for (now, expected) in [
            (from - TimeDelta::minutes(5), from),
            (from - warm_up, from),
            (from - TimeDelta::seconds(59), from + TimeDelta::seconds(1)),
            (from + TimeDelta::minutes(8), from + TimeDelta::minutes(9)),
            (
                from + TimeDelta::days(6_000),
                from + TimeDelta::days(6_000) + warm_up,
            ),
            (
                from - TimeDelta::hours(5),
                from - TimeDelta::hours(5) + warm_up,
            ),
        ] {
            assert_eq!(window_start(now, from, warm_up), expected, "at {now}");
        }
    }
}
