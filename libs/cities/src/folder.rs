//! Finds the files of a city, in a folder on disk or in the binary.

use std::{
    io,
    path::{Path, PathBuf},
};

use hexcab_table::{ReadError, Rows};
use hexcab_types::Point;

/// The ids of the cities that are built into the binary.
pub const BUILT_IN: [&str; 1] = ["sf"];

/// The places of a city for the address search, which `hexcab_places` reads.
pub const PLACES_FILE: &str = "places.csv";
/// Further places in the same format, which a fleet adds and no import replaces.
pub const OWN_PLACES_FILE: &str = "own-places.csv";

macro_rules! files {
    ($folder:literal: $($name:literal),+ $(,)?) => {
        &[$(($name, include_str!(concat!("../../../infra/cities/", $folder, "/", $name)))),+]
    };
}

static SF: &[(&str, &str)] = files!("sf":
    "city.toml",
    "forecast.json",
    "messages/de.toml",
    "messages/en.toml",
    "own-places.csv",
    "places.csv",
    "profile/points.csv",
    "profile/rides.csv",
    "profile/flows.csv",
    "profile/supply.csv",
    "profile/starts.csv",
    "profile/travel-seconds.csv",
    "profile/travel-metres.csv",
    "profile/speed-profile.csv",
    "profile/source.txt",
);

#[derive(Debug, Clone)]
pub(crate) enum Folder {
    BuiltIn {
        id: &'static str,
        files: &'static [(&'static str, &'static str)],
    },
    Disk(PathBuf),
}

impl Folder {
    pub(crate) fn built_in(id: &str) -> Option<Self> {
        (id == "sf").then_some(Self::BuiltIn {
            id: "sf",
            files: SF,
        })
    }

    pub(crate) fn disk(dir: &Path) -> Self {
        Self::Disk(dir.to_owned())
    }

    /// The built-in city with this id, or else the folder with this path.
    pub(crate) fn named(folder_or_id: &str) -> Self {
        Self::built_in(folder_or_id).unwrap_or_else(|| Self::disk(Path::new(folder_or_id)))
    }

    pub(crate) fn file(&self, name: &str) -> String {
        match self {
            Self::BuiltIn { id, .. } => format!("built-in {id}/{name}"),
            Self::Disk(dir) => dir.join(name).display().to_string(),
        }
    }

    pub(crate) fn text(&self, name: &str) -> Result<String, ReadError> {
        let text = match self {
            Self::BuiltIn { files, .. } => built_in_file(files, name).map(str::to_owned),
            Self::Disk(dir) => read_text(&dir.join(name)),
        };
        text.map_err(|source| ReadError::Open {
            file: self.file(name),
            source,
        })
    }

    pub(crate) fn optional(&self, name: &str) -> io::Result<Option<String>> {
        let text = match self {
            Self::BuiltIn { files, .. } => built_in_file(files, name).map(str::to_owned),
            Self::Disk(dir) => read_text(&dir.join(name)),
        };
        match text {
            Ok(text) => Ok(Some(text)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// The names of the files in a folder of this folder, sorted. There are none if it does not
    /// exist.
    pub(crate) fn list(&self, name: &str) -> Result<Vec<String>, ReadError> {
        let mut names: Vec<String> = match self {
            Self::BuiltIn { files, .. } => files
                .iter()
                .filter_map(|(file, _)| file.strip_prefix(name)?.strip_prefix('/'))
                .map(str::to_owned)
                .collect(),
            Self::Disk(dir) => {
                let listing = match std::fs::read_dir(dir.join(name)) {
                    Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
                    entries => entries.and_then(Iterator::collect::<io::Result<Vec<_>>>),
                };
                let entries = listing.map_err(|source| ReadError::Open {
                    file: self.file(name),
                    source,
                })?;
                entries
                    .into_iter()
                    .map(|entry| entry.file_name())
                    .filter_map(|name| name.into_string().ok())
                    .collect()
            }
        };
        names.sort();
        Ok(names)
    }

    /// The centres and radii of the city's outlying areas, in metres. There are none if `city.toml`
    /// has a mistake, which is reported by whoever reads the rules.
    pub(crate) fn outlying_areas(&self) -> Vec<(Point, f64)> {
        crate::City::from_folder(self)
            .into_iter()
            .flat_map(|city| city.outlying_areas)
            .filter_map(|area| Some((area.centre()?, f64::from(area.radius_m))))
            .collect()
    }

    /// The service area without its outlying areas, unless `city.toml` has a mistake.
    pub(crate) fn area(&self) -> Option<crate::Area> {
        crate::City::from_folder(self).ok().map(|city| city.area)
    }

    pub(crate) fn rows(&self, name: &str) -> Result<Rows, ReadError> {
        match self {
            Self::BuiltIn { .. } => Rows::from_text(&self.file(name), &self.text(name)?),
            Self::Disk(dir) => Rows::open(&dir.join(name), &[]),
        }
    }
}

/// Opens the places of a built-in city, or of a city's folder. Returns `None` if it has none.
///
/// # Errors
/// Fails if the file exists but cannot be read.
pub fn places(folder_or_id: &str) -> Result<Option<Rows>, ReadError> {
    optional_rows(folder_or_id, PLACES_FILE)
}

/// Like [`places`], for [`OWN_PLACES_FILE`].
///
/// # Errors
/// Fails if the file exists but cannot be read.
pub fn own_places(folder_or_id: &str) -> Result<Option<Rows>, ReadError> {
    optional_rows(folder_or_id, OWN_PLACES_FILE)
}

/// The names and texts of a built-in city's files, for a copy in a folder. [`crate::map::find`] has
/// its map.
pub fn built_in_files(id: &str) -> Option<&'static [(&'static str, &'static str)]> {
    match Folder::built_in(id)? {
        Folder::BuiltIn { files, .. } => Some(files),
        Folder::Disk(_) => None,
    }
}

/// The names and contents of the files of a built-in city's street graph.
pub fn built_in_street_files(id: &str) -> Option<&'static [(&'static str, &'static [u8])]> {
    BUILT_IN
        .contains(&id)
        .then_some(&crate::built_in_streets::FILES)
}

fn optional_rows(folder_or_id: &str, name: &str) -> Result<Option<Rows>, ReadError> {
    let rows = match Folder::named(folder_or_id) {
        // A person's file can have a title above its header.
        Folder::Disk(dir) => Rows::open(
            &dir.join(name),
            &["kind", "lat", "latitude", "lon", "longitude", "name"],
        ),
        built_in @ Folder::BuiltIn { .. } => built_in.rows(name),
    };
    match rows {
        Ok(rows) => Ok(Some(rows)),
        Err(ReadError::Open { source, .. }) if source.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Reads a file that people edit. Editors on Windows can save it as "ANSI".
fn read_text(path: &Path) -> io::Result<String> {
    String::from_utf8(std::fs::read(path)?).map_err(|error| {
        let valid = &error.as_bytes()[..error.utf8_error().valid_up_to()];
        let line = valid.split(|byte| *byte == b'\n').count();
        let problem = format!("line {line} is not UTF-8; save the file with the encoding UTF-8");
        io::Error::new(io::ErrorKind::InvalidData, problem)
    })
}

fn built_in_file(files: &[(&str, &'static str)], name: &str) -> io::Result<&'static str> {
    let file = files.iter().find(|(file, _)| *file == name);
    file.map(|(_, text)| *text).ok_or_else(|| {
        io::Error::new(
            io::ErrorKind::NotFound,
            "the built-in city has no such file",
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_in_another_encoding_is_refused_with_its_line_and_the_remedy() {
        let dir = tempfile::tempdir().unwrap();
        let ansi = b"id = \"a\"\r\nname = \"D\xfcrnstein\"\r\n";
        std::fs::write(dir.path().join("city.toml"), ansi).unwrap();
        let error = Folder::disk(dir.path()).text("city.toml").unwrap_err();
        assert_eq!(
            std::error::Error::source(&error).unwrap().to_string(),
            "line 2 is not UTF-8; save the file with the encoding UTF-8"
        );
    }
}
