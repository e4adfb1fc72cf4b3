//! Reads the rules with which a city starts.
//!
//! Services keep a copy of the last `city.toml` that they have accepted, and start with it while the
//! file has a mistake. The launcher does the same, so that a typing mistake does not keep a fleet
//! down after a power cut.

use std::path::Path;

use hexcab_cities::{
    BUILT_IN, City,
    city::CITY_FILE,
    current::{CurrentRules, RulesFile},
};

use crate::{
    folder::{CHANGED_RULES, state_of},
    services::Service,
};

pub struct StartRules {
    pub city: City,
    /// What is wrong with the present file, if these are the rules before it.
    pub problem: Option<String>,
}

/// Reads a built-in city, or the city in a folder. `dir` is the folder with its data.
///
/// # Errors
/// Fails when `city.toml` is refused, and no service has accepted an earlier one.
pub fn load(city: &str, dir: Option<&Path>) -> anyhow::Result<StartRules> {
    let error = match City::load(city) {
        Ok(city) => {
            return Ok(StartRules {
                city,
                problem: None,
            });
        }
        Err(error) => anyhow::Error::from(error),
    };
    match dir.and_then(|dir| accepted_copy(city, dir)) {
        Some(city) => Ok(StartRules {
            city,
            problem: Some(format!("{error:#}")),
        }),
        None => Err(error),
    }
}

/// Like [`load`], with the changes that the console has made to a built-in city.
///
/// # Errors
/// Fails when the rules cannot be read.
pub fn present(city: &str, dir: &Path) -> anyhow::Result<City> {
    let file = RulesFile::new(city, Some(&dir.join(CHANGED_RULES)));
    match file
        .folder()
        .filter(|folder| folder.join(CITY_FILE).is_file())
    {
        Some(folder) if BUILT_IN.contains(&city) => Ok(City::read(folder)?),
        Some(_) | None => Ok(load(city, Some(dir))?.city),
    }
}

fn accepted_copy(city: &str, dir: &Path) -> Option<City> {
    // The copy is named after the full path.
    let folder = Path::new(city).canonicalize().ok()?;
    let state = state_of(dir, Service::Trip.name());
    let rules = CurrentRules::load(folder.to_str()?, Some(state), Ok).ok()?;
    Some(City::clone(&rules.get()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistake_in_the_rules_does_not_stop_a_city_that_has_run() {
        let scratch = tempfile::tempdir().unwrap();
        let dir = scratch.path().canonicalize().unwrap();
        let city = dir.to_str().unwrap();
        let text = include_str!("../../../../infra/cities/sf/city.toml");
        std::fs::write(dir.join("city.toml"), text).unwrap();
        CurrentRules::load(city, Some(state_of(&dir, "trip")), Ok).unwrap();
        std::fs::write(dir.join("city.toml"), "id = ").unwrap();
        assert!(load(city, None).is_err());
        assert!(load(city, Some(&dir)).unwrap().problem.is_some());
    }
}
