//! The rules of the cities whose receipts and invoices this process issues. In a cell with a name,
//! that name is added to the prefix of their numbers, because each cell counts by itself.

use std::{collections::BTreeMap, sync::Arc};

use anyhow::bail;
use hexcab_bus::Prefix;
use hexcab_chassis::{Readiness, Tasks, config::state_directory};
use hexcab_cities::{AddCity, City, CurrentRules, PerCity};
use hexcab_types::CityId;
use parking_lot::Mutex;

pub type Cities = PerCity<CurrentRules<City>>;

/// Reads these cities once.
///
/// # Errors
/// If a city cannot be read, or if two companies have the same prefix. Their numbers would have
/// gaps.
pub fn load(folders_or_ids: &[String], cell: &Prefix) -> anyhow::Result<Cities> {
    let reader = RulesReader::new(cell);
    let read = |name: &String| {
        let rules = reader.read(name)?;
        Ok((rules.get().id.clone(), rules))
    };
    folders_or_ids.iter().map(read).collect()
}

/// Adds cities, and follows their files.
pub struct CityAdder {
    pub cities: Cities,
    pub reader: RulesReader,
    pub tasks: Tasks,
    pub rules_in_use: Readiness,
}

impl AddCity for CityAdder {
    type Loaded = CurrentRules<City>;

    fn load(&self, folder_or_id: &str) -> anyhow::Result<Self::Loaded> {
        self.reader.read(folder_or_id)
    }

    async fn start(&self, rules: Self::Loaded) -> anyhow::Result<()> {
        rules.follow_in(&self.tasks, &self.rules_in_use);
        self.cities.add(rules.get().id.clone(), rules);
        Ok(())
    }
}

/// Reads the rules of cities, and refuses two companies with the same prefix.
pub struct RulesReader {
    companies: Arc<Companies>,
    /// The name of the cell, as it stands in numbers.
    cell: String,
}

impl RulesReader {
    pub fn new(cell: &Prefix) -> Self {
        Self {
            companies: Arc::default(),
            cell: cell.as_str().to_uppercase(),
        }
    }

    fn read(&self, name: &str) -> anyhow::Result<CurrentRules<City>> {
        let companies = self.companies.clone();
        let folder_or_id = name.to_owned();
        let cell = self.cell.clone();
        CurrentRules::load(name, state_directory(), move |mut city| {
            companies.check(&city, &folder_or_id)?;
            if !cell.is_empty() {
                // At the end, or a bank transfer that names this cell's invoice would also contain
                // the number of one in the cell without a name.
                city.company.receipt_prefix = format!("{}-{cell}", city.company().receipt_prefix);
            }
            Ok(city)
        })
    }
}

/// The companies of the cities, each with the folder or id of its city.
#[derive(Default)]
struct Companies(Mutex<BTreeMap<CityId, (hexcab_cities::Company, String)>>);

impl Companies {
    /// Adds or replaces the company of a city, unless it shares its prefix with another company.
    fn check(&self, city: &City, folder_or_id: &str) -> anyhow::Result<()> {
        let company = city.company();
        let mut all = self.0.lock();
        let is_other = |known: &hexcab_cities::Company| {
            company.receipt_prefix == known.receipt_prefix
                && (&company.name, &company.tax_id) != (&known.name, &known.tax_id)
        };
        for (id, (known, folder_or_id)) in all.iter().filter(|(id, _)| **id != city.id) {
            // When a company is renamed, the files of all its cities change, but they are read one
            // after the other.
            let has_changed =
                || City::load(folder_or_id).is_ok_and(|newest| !is_other(&newest.company()));
            if is_other(known) && !has_changed() {
                bail!(
                    "the cities {id} and {} have different companies, but the same company.receipt_prefix {:?}; change one of \
                     them in city.toml",
                    city.id,
                    company.receipt_prefix
                );
            }
        }
        all.insert(city.id.clone(), (company, folder_or_id.to_owned()));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures::future::join_all;
    use tokio_util::sync::CancellationToken;

    use super::*;

    fn city_folder(id: &str, company: &str) -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        let sf = include_str!("../../../../infra/cities/sf/city.toml");
        let text = sf.replacen("id = \"sf\"", &format!("id = \"{id}\""), 1);
        std::fs::write(dir.path().join("city.toml"), format!("{text}\n{company}")).unwrap();
        dir
    }

    #[test]
    fn cities_with_one_prefix_must_have_one_company() {
        let company = "[company]\nname = \"Cabs\"\nreceipt_prefix = \"CABS\"\n";
        let one = city_folder("one", company);
        let two = city_folder("two", company);
        let other = city_folder("other", &company.replace("\"Cabs\"", "\"Taxis\""));
        let read = |folders: &[&tempfile::TempDir]| {
            let folders = folders.iter().map(|dir| dir.path().display().to_string());
            load(&folders.collect::<Vec<_>>(), &Prefix::default())
        };
        assert_eq!(read(&[&one, &two]).unwrap().ids().count(), 2);
        let error = read(&[&one, &other]).unwrap_err().to_string();
        assert!(
            error.contains("one and other") && error.contains("\"CABS\""),
            "{error}"
        );
    }

    #[test]
    fn a_company_has_a_series_in_each_cell() {
        let folder = city_folder("one", "[company]\nreceipt_prefix = \"CABS\"\n");
        let names = [folder.path().display().to_string()];
        for (cell, expected) in [("", "CABS"), ("north-2", "CABS-NORTH-2")] {
            let cities = load(&names, &cell.parse().unwrap()).unwrap();
            let city = cities.values().next().unwrap().get();
            assert_eq!(city.company().receipt_prefix, expected);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_company_with_several_cities_can_be_renamed_while_they_run() {
        let company = "[company]\nname = \"Cabs\"\nreceipt_prefix = \"CABS\"\n";
        let folders = ["one", "two"].map(|id| city_folder(id, company));
        let names = folders
            .each_ref()
            .map(|dir| dir.path().display().to_string());
        let cities = load(&names, &Prefix::default()).unwrap();
        for folder in &folders {
            let file = folder.path().join("city.toml");
            let text = std::fs::read_to_string(&file).unwrap();
            std::fs::write(&file, text.replace("\"Cabs\"", "\"Better Cabs\"")).unwrap();
        }
        let follow = |rules: &CurrentRules<City>| {
            let rules = rules.clone();
            rules.follow(|_is_used| (), CancellationToken::new())
        };
        let following = join_all(cities.values().map(follow));
        let ended = tokio::time::timeout(Duration::from_secs(60), following).await;
        assert!(ended.is_err(), "the files are followed until shutdown");
        for rules in cities.values() {
            assert_eq!(rules.refused(), None);
            assert_eq!(rules.get().company().name, "Better Cabs");
        }
    }
}
