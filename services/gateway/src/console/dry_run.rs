//! Tries changed rules of a city on recorded days, before somebody applies them:
//! `hexcab evaluate --changed` in a process of its own, with the lowest priority and one thread, so
//! that the city is not slower.
//!
//! **Invariant:** one dry run at a time in each gateway. It ends with the connection that started
//! it, and after [`DryRunConfig::max_s`].

use std::{io, process::Stdio, sync::Arc, time::Duration};

use hexcab_cities::City;
use hexcab_types::OperatorId;
use http::StatusCode;
use serde::Deserialize;
use tempfile::TempDir;
use tokio::{
    io::{AsyncBufReadExt as _, BufReader},
    process::Command,
    sync::{Semaphore, SemaphorePermit},
    time::timeout,
};

use crate::{
    api::problem::Problem,
    config::{DryRunConfig, SessionConfig},
    sessions::registry::Sessions,
    views::console::dry_run::{DryRunMessage, FiguresView},
};

const ERROR_LINES: usize = 6;

#[derive(Debug)]
pub struct DryRuns {
    config: DryRunConfig,
    /// The connections that started them.
    pub sessions: Arc<Sessions<OperatorId, DryRunMessage>>,
    free: Semaphore,
}

#[derive(Debug, Clone)]
pub struct DryRun {
    pub city: City,
    pub changed: City,
    /// The recorded day, from 04:00 to 04:00.
    pub day: chrono::NaiveDate,
    /// Only the time from this hour on, for so many hours.
    pub hours: Option<(u32, u32)>,
    pub drivers_percent: u32,
}

/// What the gateway needs of the program's result.
#[derive(Deserialize)]
struct Comparison {
    before: Report,
    after: Report,
}

#[derive(Deserialize)]
struct Report {
    lines: Vec<ReportLine>,
}

#[derive(Deserialize)]
struct ReportLine {
    figures: Figures,
}

#[derive(Deserialize)]
struct Figures {
    #[serde(flatten)]
    view: FiguresView,
    #[serde(default)]
    compensations_minor: f64,
}

impl Figures {
    fn into_view(mut self) -> FiguresView {
        self.view.driver_pay_minor += self.compensations_minor;
        self.view
    }
}

impl DryRuns {
    pub fn new(config: &DryRunConfig, session: &SessionConfig) -> Self {
        Self {
            config: config.clone(),
            sessions: Arc::new(Sessions::new(session)),
            free: Semaphore::new(1),
        }
    }

    /// Whether there are recorded days.
    pub const fn is_possible(&self) -> bool {
        !self.config.data.is_empty()
    }

    fn begin(&self) -> Result<SemaphorePermit<'_>, Problem> {
        if !self.is_possible() {
            let detail = "this gateway has no recorded days: set dry_run.data";
            return Err(Problem::new(StatusCode::CONFLICT, "DRY_RUN_OFF", detail));
        }
        self.free.try_acquire().map_err(|_| {
            let detail = "another dry run is in progress; try again when it has ended";
            Problem::new(StatusCode::CONFLICT, "DRY_RUN_BUSY", detail)
        })
    }

    /// Simulates a day with both sets of rules. When the future is dropped, the process ends.
    ///
    /// # Errors
    /// 409 DRY_RUN_OFF or DRY_RUN_BUSY, or 400 DRY_RUN_FAILED with what the program says.
    pub async fn run(
        &self,
        run: &DryRun,
        progress: impl Fn(String),
    ) -> Result<DryRunMessage, Problem> {
        let _turn = self.begin()?;
        let failed =
            |detail: String| Problem::new(StatusCode::BAD_REQUEST, "DRY_RUN_FAILED", detail);
        let broken = |error: io::Error| {
            tracing::error!(%error, program = %self.config.program.display(), "cannot start a dry run");
            failed(format!("the simulation cannot be started: {error}"))
        };
        let folder = files(run).map_err(broken)?;
        let mut process = self.command(run, &folder).spawn().map_err(broken)?;
        let mut printed = Vec::new();
        let finished = async {
            let lines = process
                .stderr
                .take()
                .map(|text| BufReader::new(text).lines());
            if let Some(mut lines) = lines {
                while let Some(line) = lines.next_line().await? {
                    progress(line.trim().to_owned());
                    printed.push(line);
                }
            }
            process.wait().await
        };
        let limit = Duration::from_secs(self.config.max_s);
        let status = timeout(limit, finished).await.map_err(|_| {
            failed(format!(
                "the simulation took longer than {} seconds; choose a shorter time",
                self.config.max_s
            ))
        })?;
        if !status.map_err(broken)?.success() {
            let last = printed.len().saturating_sub(ERROR_LINES);
            return Err(failed(printed[last..].join("\n")));
        }
        let result = std::fs::read_to_string(folder.path().join(RESULT)).map_err(broken)?;
        let result: Comparison =
            serde_json::from_str(&result).map_err(|error| broken(error.into()))?;
        let figures = |report: Report| {
            report
                .lines
                .into_iter()
                .next()
                .map(|line| line.figures.into_view())
        };
        let missing = || failed("the simulation has no result".to_owned());
        Ok(DryRunMessage::Result {
            before: figures(result.before).ok_or_else(missing)?,
            after: figures(result.after).ok_or_else(missing)?,
        })
    }

    fn command(&self, run: &DryRun, folder: &TempDir) -> Command {
        let mut command = Command::new(&self.config.program);
        command.arg("evaluate").arg("--background");
        command.args(["--threads", "1", "--seeds", "1", "--answer", "1..6"]);
        command.arg("--city").arg(folder.path());
        command.arg("--changed").arg(folder.path().join(CHANGED));
        command.arg("--json").arg(folder.path().join(RESULT));
        command.args(["--day", &run.day.to_string()]);
        for data in &self.config.data {
            command.arg("--data").arg(data);
        }
        if let Some((from, hours)) = run.hours {
            command.args([
                "--from",
                &format!("{from:02}:00"),
                "--for",
                &format!("{hours}h"),
            ]);
        }
        let share = f64::from(run.drivers_percent) / 100.0;
        command.args(["--fleet", &share.to_string()]);
        // The settings of the gateway contain secrets. The program is searched in the new `PATH`.
        command.env_clear();
        command.envs(std::env::var_os("PATH").map(|path| ("PATH", path)));
        command
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::piped());
        command.kill_on_drop(true);
        command
    }
}

const CHANGED: &str = "changed.toml";
const RESULT: &str = "result.json";

/// A folder with both sets of rules.
fn files(run: &DryRun) -> io::Result<TempDir> {
    let folder = tempfile::tempdir()?;
    for (name, city) in [("city.toml", &run.city), (CHANGED, &run.changed)] {
        let text = city.to_toml().map_err(io::Error::other)?;
        std::fs::write(folder.path().join(name), text)?;
    }
    Ok(folder)
}
