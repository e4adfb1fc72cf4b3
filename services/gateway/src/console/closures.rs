//! Changes the file with the closed streets of a city. Pricing, dispatch and all gateways follow it.

use std::{io, path::PathBuf};

use hexcab_cities::{
    CurrentRoads,
    closures::{CLOSURES_FILE, Closure, Closures},
};
use hexcab_types::Timestamp;
use uuid::Uuid;

use super::city_folder::{self, FileLock};

/// The maximum number of closures that have not ended.
pub const CLOSURES_MAX: usize = 200;
/// An ended closure stays this long, so that a late retry of its request does not bring it back.
const ENDED_KEEP: chrono::TimeDelta = chrono::TimeDelta::days(1);

/// All methods block, because they use the disk.
#[derive(Debug, Clone)]
pub struct ClosureFile(PathBuf);

impl ClosureFile {
    /// `None` for a built-in city whose rules never change.
    pub fn new(streets: &CurrentRoads) -> Option<Self> {
        Some(Self(streets.folders().city.as_ref()?.join(CLOSURES_FILE)))
    }

    pub fn is_writable(&self) -> bool {
        city_folder::can_create(&self.0)
    }

    /// The closures that have not ended, by their start.
    pub fn list(&self, now: Timestamp) -> io::Result<Vec<Closure>> {
        let mut closures = Closures::read(&self.0)?.closures;
        closures.retain(|closure| !closure.has_ended(now));
        closures.sort_by_key(|closure| closure.from);
        Ok(closures)
    }

    /// Returns the closure with this id, which an earlier request can have added. `None` if the city
    /// has [`CLOSURES_MAX`].
    pub fn add(&self, new: Closure, now: Timestamp) -> io::Result<Option<Closure>> {
        self.change(now, |closures| {
            if let Some(known) = closures.iter().find(|closure| closure.id == new.id) {
                return Some(known.clone());
            }
            let open = closures.iter().filter(|closure| !closure.has_ended(now));
            (open.count() < CLOSURES_MAX).then(|| {
                closures.push(new.clone());
                new
            })
        })
    }

    /// Returns whether there is such a closure.
    pub fn end(&self, id: Uuid, now: Timestamp) -> io::Result<bool> {
        self.change(now, |closures| {
            let Some(closure) = closures.iter_mut().find(|closure| closure.id == id) else {
                return false;
            };
            closure.until = Some(closure.until.map_or(now, |until| until.min(now)));
            true
        })
    }

    fn change<T>(
        &self,
        now: Timestamp,
        edit: impl FnOnce(&mut Vec<Closure>) -> T,
    ) -> io::Result<T> {
        let _lock = FileLock::take(&self.0.with_extension("lock"))?;
        let mut file = Closures::read(&self.0)?;
        file.closures
            .retain(|closure| !closure.has_ended(now - ENDED_KEEP));
        let result = edit(&mut file.closures);
        city_folder::replace(&self.0, &serde_json::to_vec_pretty(&file)?)?;
        Ok(result)
    }
}
