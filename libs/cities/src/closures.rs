//! The streets that operators have closed, in `closures.json` beside `city.toml`.

use std::{fs, io, path::Path};

use hexcab_types::{Point, Timestamp};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

pub const CLOSURES_FILE: &str = "closures.json";

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Closures {
    pub closures: Vec<Closure>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Closure {
    pub id: Uuid,
    pub reason: String,
    pub from: Timestamp,
    /// `None` until an operator opens the street.
    pub until: Option<Timestamp>,
    /// A point on each section. Points stay valid when a newer map is imported.
    pub sections: Vec<Point>,
}

impl Closure {
    pub fn has_ended(&self, now: Timestamp) -> bool {
        self.until.is_some_and(|until| until <= now)
    }
}

impl Closures {
    /// A missing file has no closures.
    ///
    /// # Errors
    /// Fails if the file cannot be read or is invalid.
    pub fn read(file: &Path) -> io::Result<Self> {
        match fs::read(file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            bytes => serde_json::from_slice(&bytes?).map_err(|error| {
                let file = file.display();
                io::Error::other(format!("{file}: {error}; correct the file, or delete it"))
            }),
        }
    }

    /// The sections that are closed at this time.
    pub(crate) fn points_at(&self, time: Timestamp) -> impl Iterator<Item = Point> {
        self.closures
            .iter()
            .filter(move |closure| closure.from <= time && !closure.has_ended(time))
            .flat_map(|closure| closure.sections.iter().copied())
    }
}
