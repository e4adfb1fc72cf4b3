//! Selects the scenarios of this run, and runs each with its locks and its time limit.

use std::{
    panic::AssertUnwindSafe,
    pin::pin,
    sync::{Arc, OnceLock},
    time::{Duration, Instant},
};

use futures::{FutureExt as _, future::BoxFuture};
use hexcab_e2e::{City, Requirement};
use libtest_mimic::{Arguments, Failed, Trial};
use tokio::{
    runtime::Runtime,
    sync::{Mutex, RwLock},
    time::timeout,
};

const AT_ONCE: usize = 4;
/// After this time a scenario is reported as still running, in the words of Rust's own harness.
const SLOW: Duration = Duration::from_mins(1);
/// The time in which a scenario waits for its locks does not count.
const TIME_LIMIT: Duration = Duration::from_mins(30);
/// For a month of rides, and for a city whose clock the scenarios cannot set forward.
const LONG_TIME_LIMIT: Duration = Duration::from_hours(1);

pub struct Scenario {
    pub name: String,
    pub requirements: &'static [Requirement],
    pub run: Run,
}

#[derive(Clone)]
pub enum Run {
    InSharedCity(Exclusive, Stacks, Steps),
    InOwnCity(fn() -> BoxFuture<'static, ()>),
    /// In its own city, when all other tests have ended. Its load comes in real time, and needs more
    /// than the share of the CPU that a city gets beside the others.
    Alone(fn() -> BoxFuture<'static, ()>),
}

pub type Steps = Arc<dyn Fn(Arc<City>) -> BoxFuture<'static, ()> + Send + Sync>;

/// What a scenario cannot share with the others that run at the same time.
#[derive(Clone, Copy)]
pub enum Exclusive {
    /// Nothing: it has no drivers and disrupts nothing.
    Nothing,
    /// The area around the pickup: its riders and drivers must not be matched with those of another
    /// scenario.
    Pickup,
    /// The whole city: it stops processes or changes the clock.
    City,
}

/// The stacks on which a scenario runs when `./dev test` runs both.
#[derive(Clone, Copy)]
pub enum Stacks {
    /// Both: its result depends on the broker or the stores.
    Both,
    /// Only the local stack, which has the real broker and stores.
    Local,
    /// Only the embedded stack, whose stores need less time. Both stacks have the same Postgres.
    /// The two run at the same time, so they should take about as long.
    Embedded,
    /// A second city on the embedded stack, for the scenarios with a browser. They take turns at
    /// the pickup, and together last as long as all the others.
    Browser,
    /// Each of these three cities.
    All,
}

impl Scenario {
    /// `./dev test` runs one process for each group.
    fn is_in_this_group(&self) -> bool {
        let groups: &[&str] = match self.run {
            Run::InSharedCity(_, Stacks::Both, _) => &["local", "embedded"],
            Run::InSharedCity(_, Stacks::Local, _) => &["local"],
            Run::InSharedCity(_, Stacks::Embedded, _) => &["embedded"],
            Run::InSharedCity(_, Stacks::Browser, _) => &["browser"],
            Run::InSharedCity(_, Stacks::All, _) => &["local", "embedded", "browser"],
            Run::InOwnCity(_) => &["own"],
            Run::Alone(_) => &["alone"],
        };
        std::env::var_os("HEXCAB_SCENARIO_GROUP")
            .is_none_or(|chosen| groups.iter().any(|group| chosen == *group))
    }

    async fn run_within_limit(&self, steps: impl Future<Output = ()>) {
        let name = &self.name;
        let is_long = self.requirements.contains(&Requirement::Month)
            || Requirement::Launcher.missing().is_some();
        let limit = if is_long { LONG_TIME_LIMIT } else { TIME_LIMIT };
        let began = Instant::now();
        let mut steps = pin!(steps);
        if timeout(SLOW, &mut steps).await.is_err() {
            eprintln!("test {name} has been running for over {SLOW:?}");
            let ended = timeout(limit - SLOW, steps).await;
            assert!(ended.is_ok(), "{name} has not ended within {limit:?}");
        }
        eprintln!("{name} took {} s", began.elapsed().as_secs());
    }
}

struct Harness {
    runtime: Runtime,
    /// The first scenario that needs it starts it.
    city: OnceLock<Arc<City>>,
    city_lock: RwLock<()>,
    pickup_lock: Mutex<()>,
}

impl Harness {
    fn run(&self, scenario: &Scenario) {
        match &scenario.run {
            Run::InOwnCity(steps) | Run::Alone(steps) => {
                self.runtime.block_on(scenario.run_within_limit(steps()));
            }
            Run::InSharedCity(exclusive, _, steps) => {
                let city = self
                    .city
                    .get_or_init(|| Arc::new(self.runtime.block_on(City::start())));
                let work =
                    restore_after_failure(city, scenario.run_within_limit(steps(city.clone())));
                self.runtime.block_on(self.with_locks(*exclusive, work));
            }
        }
    }

    async fn with_locks(&self, exclusive: Exclusive, work: impl Future<Output = ()>) {
        match exclusive {
            Exclusive::Nothing => {
                let _shared = self.city_lock.read().await;
                work.await;
            }
            Exclusive::Pickup => {
                let _pickup = self.pickup_lock.lock().await;
                let _shared = self.city_lock.read().await;
                work.await;
            }
            Exclusive::City => {
                let _whole = self.city_lock.write().await;
                work.await;
            }
        }
    }
}

pub fn main(scenarios: Vec<Scenario>) -> ! {
    let mut arguments = Arguments::from_args();
    arguments.test_threads = Some(arguments.test_threads.unwrap_or(AT_ONCE).min(AT_ONCE));
    let harness: &Harness = Box::leak(Box::new(Harness {
        runtime: Runtime::new().expect("a runtime"),
        city: OnceLock::new(),
        city_lock: RwLock::default(),
        pickup_lock: Mutex::default(),
    }));
    let trials = scenarios
        .into_iter()
        .filter(Scenario::is_in_this_group)
        .map(|scenario| {
            let missing = scenario.requirements.iter().find_map(|it| it.missing());
            if let Some(missing) = &missing {
                eprintln!("skipped: {} {missing}", scenario.name);
            }
            let is_ignored =
                missing.is_some() || !scenario.requirements.iter().all(|it| it.is_possible());
            Trial::test(scenario.name.clone(), move || {
                catch_panic(|| harness.run(&scenario))
            })
            .with_ignored_flag(is_ignored)
        });
    let conclusion = libtest_mimic::run(&arguments, trials.collect());
    let stopped = match harness.city.get() {
        Some(city) => catch_panic(|| harness.runtime.block_on(city.stop())),
        None => Ok(()),
    };
    if let Err(failed) = &stopped {
        eprintln!("the city did not stop properly: {:?}", failed.message());
    }
    std::process::exit(i32::from(conclusion.has_failed() || stopped.is_err()));
}

/// If the scenario fails, starts everything that it has stopped, so that the others can run.
async fn restore_after_failure(city: &City, scenario: impl Future<Output = ()>) {
    if let Err(panic) = AssertUnwindSafe(scenario).catch_unwind().await {
        city.print_logs();
        city.remove_faults().await;
        std::panic::resume_unwind(panic);
    }
}

fn catch_panic(work: impl FnOnce()) -> Result<(), Failed> {
    std::panic::catch_unwind(AssertUnwindSafe(work)).map_err(|panic| {
        let text = panic.downcast_ref::<String>().cloned();
        text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()))
            .unwrap_or_default()
            .into()
    })
}
