//! Finds the `city.toml` that a running service follows.
//!
//! The rules of a built-in city can be replaced by a file, so that its prices can be changed. Until
//! that file exists, the city has the rules of the release that runs it.

use std::{
    io,
    path::{Path, PathBuf},
};

use hexcab_table::ReadError;

use crate::{city::CITY_FILE, folder::Folder};

/// The variable that names the directory with the changed rules of built-in cities, such as
/// `sf/city.toml`. It is not a `HEXCAB_` setting, because a release refuses settings that it does
/// not know, and services of two releases run side by side during an upgrade.
pub const RULES_DIRECTORY: &str = "RULES_DIRECTORY";

/// The place of a city's rules.
#[derive(Debug, Clone)]
pub struct RulesFile {
    folder: Folder,
    path: Option<PathBuf>,
}

impl RulesFile {
    /// The rules of the built-in city with this id, or else of the city in this folder.
    pub fn find(folder_or_id: &str) -> Self {
        let directory = std::env::var_os(RULES_DIRECTORY).filter(|name| !name.is_empty());
        Self::new(folder_or_id, directory.as_deref().map(Path::new))
    }

    /// Like [`Self::find`], with this directory for the changed rules of built-in cities.
    pub fn new(folder_or_id: &str, rules_directory: Option<&Path>) -> Self {
        let folder = Folder::named(folder_or_id);
        let path = match &folder {
            Folder::BuiltIn { id, .. } => {
                rules_directory.map(|directory| directory.join(id).join(CITY_FILE))
            }
            Folder::Disk(directory) => Some(directory.join(CITY_FILE)),
        };
        Self { folder, path }
    }

    /// Where changed rules are saved. `None` if the rules never change.
    pub fn path(&self) -> Option<&Path> {
        self.path.as_deref()
    }

    /// The folder for everything else that changes while the city runs.
    pub fn folder(&self) -> Option<&Path> {
        self.path()?.parent()
    }

    /// The name of the file in messages.
    pub fn name(&self) -> String {
        self.path().map_or_else(
            || self.folder.file(CITY_FILE),
            |path| path.display().to_string(),
        )
    }

    /// The present text.
    ///
    /// # Errors
    /// Fails if the file cannot be read.
    pub fn text(&self) -> Result<String, ReadError> {
        let (Folder::BuiltIn { .. }, Some(path)) = (&self.folder, &self.path) else {
            return self.folder.text(CITY_FILE);
        };
        match std::fs::read_to_string(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => self.folder.text(CITY_FILE),
            text => text.map_err(|source| ReadError::Open {
                file: self.name(),
                source,
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_replaces_the_rules_of_a_built_in_city_while_it_exists() {
        let built_in = RulesFile::new("sf", None);
        assert_eq!(built_in.path(), None);
        let directory = tempfile::tempdir().unwrap();
        let file = RulesFile::new("sf", Some(directory.path()));
        assert_eq!(file.text().unwrap(), built_in.text().unwrap());

        let path = file.path().unwrap();
        std::fs::create_dir(path.parent().unwrap()).unwrap();
        std::fs::write(path, "changed").unwrap();
        assert_eq!(file.text().unwrap(), "changed");
    }

    #[test]
    fn a_city_with_a_folder_has_only_its_own_file() {
        let file = RulesFile::new("/cities/berlin", Some(Path::new("/rules")));
        assert_eq!(file.path(), Some(Path::new("/cities/berlin/city.toml")));
    }
}
