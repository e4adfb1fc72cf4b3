//! The rules of a city in a running service. They follow `city.toml`: the file is read every few
//! seconds, and a changed one replaces the rules.
//!
//! The content is compared, because notifications about changed files do not arrive through the
//! volumes of Docker and Kubernetes.
//!
//! Invariants:
//! - A service has all rules of a file, or none of them. A refused file changes nothing, also if
//!   the service restarts.
//! - A lack of file descriptors says nothing about the file. It is read again later.
//! - What services agree on when they start, such as the currency, does not change while they run.

use std::{collections::BTreeSet, fmt, path::PathBuf, sync::Arc, time::Duration};

use anyhow::{Context as _, anyhow, bail};
use arc_swap::{ArcSwap, ArcSwapOption};
use hexcab_chassis::{Readiness, Tasks, open_files};
use hexcab_telemetry::metrics::{Gauge, KeyValue};
use hexcab_types::ProductId;
use tokio_util::sync::CancellationToken;

use self::accepted_copy::AcceptedCopy;
use crate::City;

mod accepted_copy;
mod followed;
mod roads;
mod rules_file;

pub use followed::Followed;
pub use roads::{CityRoads, CurrentRoads, StreetFolders};
pub use rules_file::{RULES_DIRECTORY, RulesFile};

/// The name under which the health service of a server says whether it uses the present files of
/// its cities.
pub const RULES_HEALTH: &str = "hexcab.rules";
/// The pause between two reads of the file.
pub(crate) const READ_EVERY: Duration = Duration::from_secs(2);
/// What to do after a change that services cannot make while they run. In this order no service
/// gets a ride of a vehicle class that it does not know.
const RESTART: &str = "write the old value, or restart location, dispatch, trip, payment, notification, pricing and the gateway, \
                       one after the other";

static REFUSED: Gauge = Gauge::new(
    "hexcab.rules.refused",
    "{file}",
    "1 while a service rejects the changed city.toml and keeps the previous rules, by city; under the name city_list while it rejects a new city",
);

pub(crate) fn report_refused(city: &str, is_refused: bool) {
    let city = KeyValue::new("hexcab.city", city.to_owned());
    REFUSED.set(if is_refused { 1.0 } else { 0.0 }, &[city]);
}

/// What a service needs of a city's rules, from the newest valid `city.toml`. Clones share it.
pub struct CurrentRules<T>(Arc<Shared<T>>);

struct Shared<T> {
    current: ArcSwap<T>,
    refused: ArcSwapOption<String>,
    /// `None` if the rules never change.
    source: Option<Source<T>>,
}

struct Source<T> {
    file: RulesFile,
    derive: Box<dyn Fn(City) -> anyhow::Result<T> + Send + Sync>,
    /// The rules with which the service started, and their file.
    start: City,
    start_text: String,
    copy: Option<AcceptedCopy>,
}

impl<T> CurrentRules<T> {
    /// Reads the built-in city with this id, or else the city in this folder. `derive` returns what
    /// the service needs of the rules, now and after each change. Its error refuses the file.
    ///
    /// The service keeps a copy of the last accepted file in `state_directory`, and starts with
    /// that one if the present file is refused.
    ///
    /// # Errors
    /// Fails if `city.toml` cannot be read or is refused, and there is no usable copy.
    pub fn load(
        folder_or_id: &str,
        state_directory: Option<PathBuf>,
        derive: impl Fn(City) -> anyhow::Result<T> + Send + Sync + 'static,
    ) -> anyhow::Result<Self> {
        let rules_file = RulesFile::find(folder_or_id);
        let copy = state_directory
            .filter(|_| rules_file.path().is_some())
            .map(|directory| AcceptedCopy::new(&directory, folder_or_id));
        let file = rules_file.name();
        let accept = |text: String| -> anyhow::Result<(T, City, String)> {
            let city = City::parse(&file, &text)?;
            Ok((derive(city.clone())?, city, text))
        };
        let accept_again = |text: String| -> anyhow::Result<(T, City, String)> {
            let city = City::parse_accepted(&file, &text)?;
            Ok((derive(city.clone())?, city, text))
        };
        let present = rules_file.text().map_err(anyhow::Error::from);
        let ((current, start, start_text), refused) = match present.and_then(accept) {
            Ok(accepted) => (accepted, None),
            Err(error) => {
                let earlier = copy.as_ref().and_then(AcceptedCopy::read);
                let Some(Ok(accepted)) = earlier.map(accept_again) else {
                    return Err(error);
                };
                let error = format!("{error:#}");
                tracing::error!(
                    error,
                    "city.toml is refused; starting with the rules before it"
                );
                (accepted, Some(Arc::new(error)))
            }
        };
        if let Some(copy) = &copy {
            copy.write(&start_text);
        }
        let source = Source {
            file: rules_file,
            derive: Box::new(derive),
            start,
            start_text,
            copy,
        };
        let rules = Self::new(current, Some(source));
        rules.0.refused.store(refused);
        Ok(rules)
    }

    fn new(current: T, source: Option<Source<T>>) -> Self {
        Self(Arc::new(Shared {
            current: ArcSwap::from_pointee(current),
            refused: ArcSwapOption::empty(),
            source,
        }))
    }

    /// The rules at this moment. Work that must not mix two versions calls this once.
    pub fn get(&self) -> Arc<T> {
        self.0.current.load_full()
    }

    /// Why the present file is refused, if it is.
    pub fn refused(&self) -> Option<Arc<String>> {
        self.0.refused.load_full()
    }
}

impl<T: Send + Sync + 'static> CurrentRules<T> {
    /// Follows the file in a task. `rules_in_use` is not ready while the present file is refused.
    pub fn follow_in(&self, tasks: &Tasks, rules_in_use: &Readiness) {
        let Some(source) = &self.0.source else {
            return;
        };
        let in_use = rules_in_use.component(source.start.id.as_str());
        let report = move |is_used| in_use.set(is_used);
        tasks.spawn("rules", self.clone().follow(report, tasks.shutdown()));
    }

    /// Follows the file until shutdown. `report` learns whether the service uses the present file,
    /// at the start and after each change.
    pub async fn follow(
        self,
        report: impl Fn(bool) + Send + 'static,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let Some(source) = &self.0.source else {
            return Ok(());
        };
        let report = move |is_used: bool| {
            report_refused(source.start.id.as_str(), !is_used);
            report(is_used);
        };
        report(self.refused().is_none());
        if source.file.path().is_none() {
            return Ok(());
        }
        let mut used = source.start_text.clone();
        let mut last = Ok(used.clone());
        let mut handled = Ok(used.clone());
        while shutdown
            .run_until_cancelled(tokio::time::sleep(READ_EVERY))
            .await
            .is_some()
        {
            let reading = match source.read().await {
                Err(error) if open_files::report_if_exhausted(&error) => continue,
                text => text.map_err(|error| format!("{error:#}")),
            };
            // While somebody writes the file, a part of it can look like a complete one. So it
            // counts when it stays the same.
            let is_complete = reading == last;
            last.clone_from(&reading);
            let is_handled = reading == handled;
            let refused_before = self.refused();
            // A refused file is tried again, because the cause can be elsewhere, such as in the
            // file of another city.
            if !is_complete || (is_handled && refused_before.is_none()) {
                continue;
            }
            let result = match reading.clone() {
                // The rules in use can have a share that looks like percent. The question about it
                // stays until somebody answers it.
                Ok(text) if text == used => {
                    City::check_shares(&source.file.name(), &text).map_err(Into::into)
                }
                Ok(text) => self.replace(text.clone()).await.map(|()| used = text),
                Err(problem) => Err(anyhow!(problem)),
            };
            if result.as_ref().is_err_and(open_files::report_if_exhausted) {
                continue;
            }
            handled = reading;
            let refused = result
                .as_ref()
                .err()
                .map(|error| Arc::new(format!("{error:#}")));
            if is_handled && refused == refused_before {
                continue;
            }
            source.log(&result, handled.is_ok());
            report(result.is_ok());
            self.0.refused.store(refused);
        }
        Ok(())
    }

    /// Replaces the rules by those in this text. A large file needs some time, so this does not run
    /// on an async thread.
    async fn replace(&self, text: String) -> anyhow::Result<()> {
        let shared = self.0.clone();
        let replaced = tokio::task::spawn_blocking(move || -> anyhow::Result<()> {
            let source = shared.source.as_ref().context("the rules never change")?;
            let file = source.file.name();
            let city = City::parse(&file, &text)?;
            check_fixed(&source.start, &city).context(file)?;
            shared.current.store(Arc::new((source.derive)(city)?));
            if let Some(copy) = &source.copy {
                copy.write(&text);
            }
            Ok(())
        });
        replaced.await.unwrap_or_else(|panic| Err(panic.into()))
    }
}

impl<T> Source<T> {
    async fn read(&self) -> anyhow::Result<String> {
        let file = self.file.clone();
        Ok(tokio::task::spawn_blocking(move || file.text()).await??)
    }

    fn log(&self, result: &anyhow::Result<()>, was_read: bool) {
        let city = &self.start.id;
        let file = self.file.name();
        match result {
            Ok(()) => tracing::info!(%city, file, "the rules of the changed file are in effect"),
            Err(error) => {
                let error = format!("{error:#}");
                if was_read {
                    tracing::error!(%city, error, "a changed city.toml is refused, and the rules before it stay in effect");
                } else {
                    tracing::error!(%city, error, "cannot read city.toml; retrying, and the present rules stay in effect");
                }
            }
        }
    }
}

/// Refuses changes of what other services, stored data and open connections depend on.
///
/// # Errors
/// Names the first field that differs, and says what to do.
pub fn check_fixed(start: &City, changed: &City) -> anyhow::Result<()> {
    fn products(city: &City) -> BTreeSet<&ProductId> {
        city.products.iter().map(|product| &product.id).collect()
    }
    let same = [
        ("id", start.id == changed.id),
        ("time_zone", start.time_zone == changed.time_zone),
        ("currency", start.currency == changed.currency),
        ("area", start.area == changed.area),
        ("the list of products", products(start) == products(changed)),
    ];
    match same.iter().find(|(_, is_same)| !is_same) {
        Some((field, _)) => bail!("{field} cannot change while the services run; {RESTART}"),
        None => Ok(()),
    }
}

/// Rules that never change, for tests.
impl<T> From<T> for CurrentRules<T> {
    fn from(constant: T) -> Self {
        Self::new(constant, None)
    }
}

impl<T> Clone for CurrentRules<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T: fmt::Debug> fmt::Debug for CurrentRules<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("CurrentRules").field(&self.get()).finish()
    }
}

#[cfg(test)]
mod tests;
