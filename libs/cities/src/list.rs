//! Gives a service its cities: those of the setting `cities` when it starts, and those of the file
//! in the setting `city_list` also while it runs. The file is a JSON array of folders, or of the
//! ids of built-in cities.
//!
//! Invariants:
//! - A service does not start without all of its cities, so a new replica never replaces one that
//!   serves more.
//! - A running service refuses a new city that it cannot load, and keeps serving the others.
//! - A city that is removed from the file is served until the service restarts.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use anyhow::{Context as _, bail};
use hexcab_chassis::{Component, Readiness, Tasks, open_files};
use hexcab_types::CityId;
use tokio::{task::spawn_blocking, time::Instant};
use tokio_util::sync::CancellationToken;

use crate::{
    City,
    current::{READ_EVERY, report_refused},
};

/// The pause before refused cities are tried again, unless the file changes. Each attempt can read
/// a street graph.
const RETRY_INTERVAL: Duration = Duration::from_secs(30);
/// The name of the setting, under which health and metric report a refused city.
const SETTING: &str = "city_list";

/// How a service begins to serve a city. A failure of either step must leave the city unserved.
pub trait AddCity: Send + Sync + 'static {
    type Loaded: Send + 'static;

    /// Reads the files of the city. It may block.
    fn load(&self, folder_or_id: &str) -> anyhow::Result<Self::Loaded>;

    /// Makes the city known to the service, and starts its tasks.
    fn start(&self, city: Self::Loaded) -> impl Future<Output = anyhow::Result<()>> + Send;
}

/// The settings that name the cities of a service.
#[derive(Debug, Clone, Copy)]
pub struct CityList<'a> {
    cities: &'a [String],
    /// The name of the setting with `cities`, for errors.
    setting: &'static str,
    file: Option<&'a Path>,
}

impl<'a> CityList<'a> {
    pub const fn new(cities: &'a [String], file: Option<&'a Path>) -> Self {
        Self {
            cities,
            setting: "cities",
            file,
        }
    }

    /// For a service that has its folders in another setting than `cities`.
    #[must_use]
    pub const fn with_setting_name(self, setting: &'static str) -> Self {
        Self { setting, ..self }
    }

    /// Adds all cities to the service, and starts the task that adds later ones. `rules_in_use` is
    /// not ready while a city is refused.
    ///
    /// # Errors
    /// Fails if the file or a city cannot be read, or if two cities have the same id.
    pub async fn serve(
        self,
        service: impl AddCity,
        tasks: &Tasks,
        rules_in_use: &Readiness,
    ) -> anyhow::Result<()> {
        let mut served = Served {
            service: Arc::new(service),
            ids: BTreeMap::new(),
        };
        for name in self.cities {
            let added = served.add(name).await;
            added.with_context(|| format!("setting `{}`", self.setting))?;
        }
        if let Some(file) = self.file {
            for name in read(file).await? {
                served.add(&name).await.context("setting `city_list`")?;
            }
            let health = rules_in_use.component(SETTING);
            report(&health, true);
            let follow = served.follow(file.to_owned(), health, tasks.shutdown());
            tasks.spawn("city list", follow);
        }
        Ok(())
    }
}

struct Served<S> {
    service: Arc<S>,
    /// The id of each city, by its folder. A city has none here if it runs with the copy of an
    /// earlier `city.toml`.
    ids: BTreeMap<String, Option<CityId>>,
}

impl<S: AddCity> Served<S> {
    /// Returns false if the city is served already.
    async fn add(&mut self, name: &str) -> anyhow::Result<bool> {
        if self.ids.contains_key(name) {
            return Ok(false);
        }
        let started = self.start(name).await;
        let id = started.with_context(|| format!("cannot load city {name}"))?;
        self.ids.insert(name.to_owned(), id);
        Ok(true)
    }

    async fn start(&self, name: &str) -> anyhow::Result<Option<CityId>> {
        let folder_or_id = name.to_owned();
        // If the rules cannot be read, the service says why.
        let id = spawn_blocking(move || Some(City::load(&folder_or_id).ok()?.id)).await?;
        if let Some(id) = &id
            && let Some(other) = self.folder_with(id)
        {
            bail!("{other} has the id {id}, too; change `id` in city.toml, or name the city once");
        }
        let service = self.service.clone();
        let folder_or_id = name.to_owned();
        let loaded = spawn_blocking(move || service.load(&folder_or_id)).await??;
        self.service.start(loaded).await?;
        Ok(id)
    }

    fn folder_with(&self, id: &CityId) -> Option<&str> {
        let found = self.ids.iter().find(|(_, it)| it.as_ref() == Some(id));
        found.map(|(folder, _)| folder.as_str())
    }

    async fn follow(
        mut self,
        file: PathBuf,
        health: Component,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let following = async {
            let mut handled = None;
            let mut retry_at = None;
            loop {
                tokio::time::sleep(READ_EVERY).await;
                let names = match read(&file).await {
                    Err(error) if open_files::report_if_exhausted(&error) => continue,
                    names => names.map_err(|error| format!("{error:#}")),
                };
                let is_retry_due = retry_at.is_some_and(|at| Instant::now() >= at);
                if handled.as_ref() == Some(&names) && !is_retry_due {
                    continue;
                }
                let has_all = match &names {
                    Ok(names) => self.add_new(names).await,
                    Err(error) => {
                        tracing::error!(error, "cannot read the list of cities; retrying");
                        false
                    }
                };
                report(&health, has_all);
                retry_at = (!has_all).then(|| Instant::now() + RETRY_INTERVAL);
                handled = Some(names);
            }
        };
        shutdown.run_until_cancelled(following).await;
        Ok(())
    }

    /// Returns whether all these cities are served.
    async fn add_new(&mut self, names: &[String]) -> bool {
        let mut has_all = true;
        for name in names {
            match self.add(name).await {
                Ok(true) => tracing::info!(city = name, "a new city is served"),
                Ok(false) => {}
                Err(error) if open_files::report_if_exhausted(&error) => has_all = false,
                Err(error) => {
                    let error = format!("{error:#}");
                    tracing::error!(error, "a new city is refused; the others are still served");
                    has_all = false;
                }
            }
        }
        has_all
    }
}

fn report(health: &Component, has_all: bool) {
    health.set(has_all);
    report_refused(SETTING, !has_all);
}

async fn read(file: &Path) -> anyhow::Result<Vec<String>> {
    let name = file.display();
    let path = file.to_owned();
    let text = spawn_blocking(move || std::fs::read_to_string(path))
        .await?
        .with_context(|| format!("cannot read {name} (setting `city_list`)"))?;
    // Editors on Windows begin a file with a byte order mark.
    serde_json::from_str(text.trim_start_matches('\u{feff}')).with_context(|| {
        format!("{name} must be a JSON array of directories, such as [\"/cities/berlin\"]")
    })
}

#[cfg(test)]
mod tests;
