//! Lets each city learn from its own trips, every night or when an operator asks for it
//! (docs/adr/0036-a-city-learns-in-a-worker-and-shares-its-model-as-files.md).
//!
//! A `worker` process computes the model, and [`journal`] saves it in the city's folder.
//!
//! Invariant: one replica learns for a city at a time, and a replica learns for one city at a time.

mod job;
pub mod journal;
pub(crate) mod worker;

use std::{path::PathBuf, sync::Arc, time::Duration};

use anyhow::Context as _;
use chrono::{TimeDelta, Timelike as _};
use hexcab_chassis::{Clock, Priority, Schedule, Tasks};
use hexcab_cities::{
    City, Forecast,
    forecast::{DAY_BEGINS_H, day_of},
};
use hexcab_types::Timestamp;
use tokio::sync::Mutex;

use self::{
    job::{Job, Model},
    journal::{Journal, JournalFolder, Trigger},
};
use super::{
    city_folder::{FileLock, with_folder},
    trip_records,
};
use crate::{api::problem::Problem, cities::ShownCity, peers::Peers};

/// By the city's clock.
const CHECK_EVERY: Duration = Duration::from_secs(60);
/// A night that was missed is left out, so that fares do not change in the middle of a day.
const NIGHT_HOURS: std::ops::Range<u32> = DAY_BEGINS_H..DAY_BEGINS_H + 2;
/// The pause after a run that has failed or was cut off.
const RETRY_AFTER: TimeDelta = TimeDelta::minutes(30);

pub struct Learning {
    peers: Arc<Peers>,
    clock: Clock,
    tasks: Tasks,
    turn: Mutex<()>,
    worker_socket: Option<PathBuf>,
}

impl Learning {
    pub fn new(
        peers: Arc<Peers>,
        clock: Clock,
        tasks: Tasks,
        worker_socket: Option<PathBuf>,
    ) -> Self {
        Self {
            peers,
            clock,
            tasks,
            turn: Mutex::default(),
            worker_socket,
        }
    }

    /// Does nothing for a city without a street graph.
    pub fn start_nightly(self: &Arc<Self>, city: &ShownCity) {
        let Some(folder) = city.streets().and_then(JournalFolder::new) else {
            return;
        };
        let learning = self.clone();
        let city = city.clone();
        let schedule = Schedule::every(CHECK_EVERY).on(&self.clock).delayed();
        self.tasks.every("learning", schedule, move || {
            learning.clone().start_if_due(city.clone(), folder.clone())
        });
    }

    async fn start_if_due(self: Arc<Self>, city: ShownCity, folder: JournalFolder) {
        let zone = city.rules().time_zone;
        let is_night = NIGHT_HOURS.contains(&self.clock.now().with_timezone(&zone).hour());
        if is_night && let Err(problem) = self.start(city, folder, Trigger::Night).await {
            tracing::debug!(error = problem.detail, "the city does not learn tonight");
        }
    }

    /// Starts a run in the background, unless one is in progress or the night has had one.
    ///
    /// # Errors
    /// Those of [`with_folder`].
    pub async fn start(
        self: Arc<Self>,
        city: ShownCity,
        folder: JournalFolder,
        trigger: Trigger,
    ) -> Result<(), Problem> {
        let now = self.clock.now();
        let rules = city.rules();
        let begun = folder.clone();
        let is_due =
            move |journal: &Journal| trigger == Trigger::Operator || is_due(journal, &rules, now);
        let Some(lock) = with_folder(move || begun.begin_run(now, is_due)).await? else {
            return Ok(());
        };
        let tasks = self.tasks.clone();
        let shutdown = tasks.shutdown();
        tasks.spawn("learning", async move {
            shutdown
                .run_until_cancelled(self.run(city, folder, trigger, lock))
                .await;
            Ok(())
        });
        Ok(())
    }

    async fn run(&self, city: ShownCity, folder: JournalFolder, trigger: Trigger, lock: FileLock) {
        let _turn = self.turn.lock().await;
        let id = city.id();
        let learned = self
            .learn(&city)
            .await
            .map_err(|error| format!("{error:#}"));
        match &learned {
            Ok(learned) => {
                tracing::info!(city = id, report = ?learned.report, "the city has learned")
            }
            Err(error) => tracing::warn!(city = id, error, "the city cannot learn now"),
        }
        let now = self.clock.now();
        let saved = with_folder(move || folder.finish_run(lock, trigger, now, learned)).await;
        if let Err(problem) = saved {
            tracing::error!(
                city = id,
                error = problem.detail,
                "cannot save what the city has learned"
            );
        }
    }

    async fn learn(&self, city: &ShownCity) -> anyhow::Result<Model> {
        let rules = city.rules();
        let now = self.clock.now();
        let trips = Priority::Information
            .scope(trip_records::history(&self.peers, &rules, now))
            .await
            .map_err(|problem| anyhow::anyhow!("cannot read the trips: {}", problem.detail))?;
        let folders = city
            .streets()
            .context("there is no street graph")?
            .folders()
            .clone();
        let job = Job {
            forecast: Forecast::load_current(city.folder_or_id(), &rules)?,
            today: day_of(&rules, now),
            city: City::clone(&rules),
            folders,
            trips,
        };
        worker::compute(job, self.worker_socket.as_deref()).await
    }
}

fn is_due(journal: &Journal, city: &City, now: Timestamp) -> bool {
    let is_done = journal
        .last_run
        .as_ref()
        .is_some_and(|run| run.result.is_ok() && day_of(city, run.at) == day_of(city, now));
    let has_just_tried = journal
        .begun_at
        .is_some_and(|at| (now - at).abs() < RETRY_AFTER);
    !journal.is_off && !is_done && !has_just_tried
}
