//! A service follows a list that each test writes. Time passes only while nothing else happens, so
//! no test waits.

use super::*;
use crate::{PerCity, city::CITY_FILE};

const SF: &str = include_str!("../../../../infra/cities/sf/city.toml");

struct Service(PerCity<()>);

impl AddCity for Service {
    type Loaded = City;

    fn load(&self, folder_or_id: &str) -> anyhow::Result<City> {
        Ok(City::load(folder_or_id)?)
    }

    async fn start(&self, city: City) -> anyhow::Result<()> {
        self.0.add(city.id, ());
        Ok(())
    }
}

struct Fixture {
    dir: tempfile::TempDir,
    cities: PerCity<()>,
    health: Readiness,
}

impl Fixture {
    fn new() -> Self {
        Self {
            dir: tempfile::tempdir().unwrap(),
            cities: PerCity::default(),
            health: Readiness::new(),
        }
    }

    fn write_city(&self, folder: &str, id: &str) {
        let folder = self.dir.path().join(folder);
        std::fs::create_dir_all(&folder).unwrap();
        let text = SF.replacen("id = \"sf\"", &format!("id = \"{id}\""), 1);
        std::fs::write(folder.join(CITY_FILE), text).unwrap();
    }

    fn file(&self) -> PathBuf {
        self.dir.path().join("cities.json")
    }

    fn write_list(&self, folders: &[&str]) {
        let paths: Vec<_> = folders.iter().map(|it| self.dir.path().join(it)).collect();
        std::fs::write(self.file(), serde_json::to_string(&paths).unwrap()).unwrap();
    }

    /// Starts a service whose setting `cities` has San Francisco.
    async fn start(&self) -> anyhow::Result<()> {
        let service = Service(self.cities.clone());
        CityList::new(&["sf".to_owned()], Some(&self.file()))
            .serve(service, &Tasks::new(), &self.health)
            .await
    }

    /// The ids of the served cities, and whether the service reports that it has all.
    fn state(&self) -> (Vec<&str>, bool) {
        (self.cities.ids().collect(), self.health.is_ready())
    }
}

#[tokio::test(start_paused = true)]
async fn a_listed_city_is_served_from_the_start_and_a_new_one_soon() {
    let fixture = Fixture::new();
    fixture.write_city("one", "one");
    fixture.write_city("two", "two");
    fixture.write_list(&["one"]);
    fixture.start().await.unwrap();
    assert_eq!(fixture.state(), (vec!["sf", "one"], true));

    fixture.write_list(&["two", "two"]);
    tokio::time::sleep(2 * READ_EVERY).await;
    assert_eq!(fixture.state(), (vec!["sf", "one", "two"], true));
}

#[tokio::test(start_paused = true)]
async fn a_refused_city_stops_no_other_and_is_served_when_it_is_corrected() {
    let fixture = Fixture::new();
    fixture.write_list(&[]);
    fixture.start().await.unwrap();
    fixture.write_city("copy", "sf");
    fixture.write_city("good", "good");
    fixture.write_list(&["missing", "copy", "good"]);
    tokio::time::sleep(2 * READ_EVERY).await;
    assert_eq!(fixture.state(), (vec!["sf", "good"], false));

    fixture.write_city("missing", "late");
    fixture.write_city("copy", "copy");
    tokio::time::sleep(2 * RETRY_INTERVAL).await;
    assert_eq!(fixture.state(), (vec!["sf", "good", "late", "copy"], true));
}

#[tokio::test(start_paused = true)]
async fn a_damaged_list_changes_nothing_and_is_reported() {
    let fixture = Fixture::new();
    fixture.write_list(&[]);
    fixture.start().await.unwrap();
    for (text, is_accepted) in [("[\"s", false), ("\u{feff}[\"sf\"]\r\n", true)] {
        std::fs::write(fixture.file(), text).unwrap();
        tokio::time::sleep(2 * READ_EVERY).await;
        assert_eq!(fixture.state(), (vec!["sf"], is_accepted), "{text}");
    }
}

#[tokio::test]
async fn a_service_does_not_start_without_all_of_its_cities() {
    for (folder, expected) in [
        (None, "cities.json (setting `city_list`)"),
        (Some("missing"), "setting `city_list`: cannot load city"),
        (Some("copy"), "sf has the id sf, too"),
    ] {
        let fixture = Fixture::new();
        fixture.write_city("copy", "sf");
        if let Some(folder) = folder {
            fixture.write_list(&[folder]);
        }
        let error = format!("{:#}", fixture.start().await.unwrap_err());
        assert!(error.contains(expected), "{error}");
    }
}
