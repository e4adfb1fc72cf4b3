//! The other cells of the installation: where they are, and which cities they have. A cell is a
//! group of cities with its own services and databases.
//!
//! - [`directory`]: the file that lists the cells; [`other`]: one of them
//!
//! Invariant: only a request that needs another cell waits for it. Its cities are read in the
//! background, and stay listed while it is down.

pub mod directory;
pub mod other;

use std::{sync::Arc, time::Duration};

use anyhow::Context as _;
use futures::future::join_all;
use hexcab_chassis::{Schedule, open_files};
use http::{HeaderMap, HeaderValue};
use parking_lot::RwLock;
use sha2::{Digest as _, Sha256};
use tokio_util::sync::CancellationToken;

use self::{
    directory::{CellName, Entry},
    other::{KEY_HEADER, OtherCell},
};
use crate::{api::problem::Problem, config::Config, peers::Peers};

/// A path that begins with this and the name of a cell is for that cell.
pub const PREFIX: &str = "/cells/";

pub struct Cells {
    own: CellName,
    /// Proves to other gateways that a request is from a gateway. None without a directory.
    key: Option<HeaderValue>,
    others: RwLock<Vec<Arc<OtherCell>>>,
}

/// The clients for the services of one cell.
#[derive(Clone)]
pub struct CellPeers {
    /// See [`Cells::name`].
    pub name: Option<String>,
    pub peers: Arc<Peers>,
}

impl CellPeers {
    /// Adds the name of the cell to an error about it.
    pub fn named_in(&self, mut problem: Problem) -> Problem {
        if let Some(name) = &self.name {
            problem.detail = format!("in the cell {name}, {}", problem.detail);
        }
        problem
    }
}

impl Cells {
    /// Reads the directory, if there is one.
    ///
    /// # Errors
    /// Fails when the name or the directory is invalid, and for a directory without `peers_token`.
    pub fn load(config: &Config) -> anyhow::Result<Self> {
        let own = match config.cell.name.as_str() {
            "" => CellName::default(),
            name => CellName::try_from(name.to_owned()).context("cell.name")?,
        };
        let mut cells = Self {
            own,
            key: None,
            others: RwLock::default(),
        };
        if let Some(path) = &config.cell.directory {
            cells.key = Some(key(config)?);
            let entries = directory::parse(path, std::fs::read(path))?;
            cells.replace(entries, config);
        }
        Ok(cells)
    }

    /// The name of this gateway's cell for clients. It is `None` while the cell without a name is
    /// the only one. Its apps then use no prefix.
    pub fn name(&self) -> Option<&str> {
        let is_alone = self.own == CellName::default() && self.others.read().is_empty();
        (!is_alone).then(|| self.own.as_str())
    }

    pub fn is_own(&self, name: &str) -> bool {
        self.own.as_str() == name
    }

    /// The path under which every gateway reaches this path of this cell.
    pub fn path(&self, path: &str) -> String {
        match self.name() {
            Some(name) => format!("{PREFIX}{name}{path}"),
            None => path.to_owned(),
        }
    }

    pub fn others(&self) -> Vec<Arc<OtherCell>> {
        self.others.read().clone()
    }

    pub fn other(&self, name: &str) -> Option<Arc<OtherCell>> {
        let others = self.others.read();
        others.iter().find(|cell| cell.name == name).cloned()
    }

    /// The clients for all cells, those of this cell first.
    ///
    /// # Errors
    /// See [`OtherCell::peers`].
    pub fn all_peers(&self, own: &Arc<Peers>, config: &Config) -> Result<Vec<CellPeers>, Problem> {
        let mut all = vec![CellPeers {
            name: self.name().map(str::to_owned),
            peers: own.clone(),
        }];
        for cell in self.others() {
            all.push(CellPeers {
                name: Some(cell.name.clone()),
                peers: cell.peers(config)?,
            });
        }
        Ok(all)
    }

    /// Whether another gateway of this installation has sent a request with these headers.
    pub fn is_from_gateway(&self, headers: &HeaderMap) -> bool {
        let keys = self.key.as_ref().zip(headers.get(KEY_HEADER));
        // Hashes are compared, so that the duration says nothing about the key.
        keys.is_some_and(|(own, sent)| Sha256::digest(own) == Sha256::digest(sent))
    }

    /// When [`Self::refresh`] runs; `None` without a directory.
    pub fn schedule(config: &Config) -> Option<Schedule> {
        let interval = Duration::from_millis(config.cell.interval_ms);
        config
            .cell
            .directory
            .is_some()
            .then(|| Schedule::every(interval))
    }

    /// Calls [`Self::refresh`] by [`Self::schedule`] until shutdown.
    pub async fn follow(&self, config: &Config, shutdown: CancellationToken) -> anyhow::Result<()> {
        if let Some(schedule) = Self::schedule(config) {
            shutdown
                .run_until_cancelled(schedule.forever(|| self.refresh(config)))
                .await;
        }
        Ok(())
    }

    /// Reads the directory and the cities of the other cells.
    pub async fn refresh(&self, config: &Config) {
        let Some(path) = &config.cell.directory else {
            return;
        };
        let timeout = Duration::from_millis(config.http.deadline_ms);
        match directory::parse(path, tokio::fs::read(path).await) {
            Ok(entries) => self.replace(entries, config),
            Err(error) if open_files::report_if_exhausted(&error) => {}
            Err(error) => tracing::warn!(
                error = format!("{error:#}"),
                "the directory of cells is refused; the last valid one stays in use"
            ),
        }
        let others = self.others();
        join_all(others.iter().map(|cell| cell.read_cities(timeout))).await;
    }

    /// A cell whose entry is unchanged keeps its connections and its cities.
    fn replace(&self, entries: Vec<Entry>, config: &Config) {
        let Some(key) = &self.key else { return };
        let before = self.others();
        let cell = |entry: Entry| match before.iter().find(|cell| *cell.entry() == entry) {
            Some(known) => known.clone(),
            None => Arc::new(OtherCell::new(entry, key.clone(), config)),
        };
        let others = entries.into_iter().filter(|entry| entry.name != self.own);
        *self.others.write() = others.map(cell).collect();
    }
}

fn key(config: &Config) -> anyhow::Result<HeaderValue> {
    let token = config.peers_token.as_ref().filter(|it| !it.is_empty());
    let secret = config.cell.key.clone().filter(|key| !key.is_empty()).or_else(|| token.map(hexcab_chassis::credentials::cell_key)).context(
        "cell.directory needs cell.key or peers_token, the same in all cells: gateways recognise \
         each other by it",
    )?;
    let mut key = HeaderValue::from_bytes(secret.expose().as_bytes())?;
    key.set_sensitive(true);
    Ok(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_cell_with_a_name_has_a_prefix_while_it_is_alone() {
        let mut config = Config::default();
        assert_eq!(Cells::load(&config).unwrap().path("/f/key"), "/f/key");
        config.cell.name = "west".to_owned();
        let path = Cells::load(&config).unwrap().path("/f/key");
        assert_eq!(path, "/cells/west/f/key");
    }

    #[test]
    fn the_key_can_have_any_letters() {
        let mut config = Config::default();
        config.cell.key = Some(hexcab_chassis::Secret::new("Schlüssel"));
        assert_eq!(key(&config).unwrap().as_bytes(), "Schlüssel".as_bytes());
    }

    #[test]
    fn a_directory_needs_the_service_token() {
        let mut config = Config::default();
        config.cell.directory = Some("cells.json".into());
        let error = Cells::load(&config).err().unwrap();
        assert!(error.to_string().contains("peers_token"), "{error}");
    }
}
