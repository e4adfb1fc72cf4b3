//! Asks for the town, and whether the data of another one may be moved aside.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, ensure};
use hexcab_cities::{BUILT_IN, City, Tz, city::CITY_FILE};
use hexcab_import::first_rules;
use hexcab_stack::{fleet::options_file::OptionsFile, folder::CHANGED_RULES};

use super::{Interview, Question};
use crate::{
    cli::bbox,
    server::{
        Layout,
        town::{Extract, Town, id_for_name},
    },
};

const TOWN_HELP: &str = "\
Which town do your cabs serve? Enter one of these:
  - the file of an OpenStreetMap extract (.osm.pbf), for example from extract.bbbike.org
  - a directory that `hexcab city import` has made
  - sf, to try hexcab with San Francisco";
const AREA_HELP: &str = "\
If the extract is much larger than the town, enter the town's box with 2 km more on each side, in degrees.";

/// After a restore, the options can name a built-in city or another folder than the server's.
pub fn present_town(layout: &Layout, options: &OptionsFile) -> anyhow::Result<Option<Town>> {
    let named = options.city.as_deref().unwrap_or_default();
    if BUILT_IN.contains(&named) {
        return Town::built_in(named, Some(&layout.data().join(CHANGED_RULES))).map(Some);
    }
    [PathBuf::from(named), layout.town()]
        .iter()
        .find(|folder| folder.is_absolute() && folder.join(CITY_FILE).is_file())
        .map(|folder| Town::read(folder))
        .transpose()
}

impl Interview<'_, '_> {
    pub(super) fn town(&mut self, present: Option<Town>) -> anyhow::Result<Town> {
        let city = present.as_ref().map(|town| town.city.clone());
        if let Some(given) = &self.arguments.town {
            return self.load_town(given, city.as_ref()).context("--town");
        }
        let mut present = match present {
            Some(town) if !self.asks_all => return Ok(town),
            present => present,
        };
        let question = Question {
            help: TOWN_HELP,
            prompt: "Town",
            flag: "--town",
            default: city.as_ref().map(|city| city.name.clone()),
        };
        loop {
            let answer = self.dialogue.ask(&question, |text| Ok(text.to_owned()))?;
            if let Some(town) = present.take_if(|town| town.city.name == answer) {
                return Ok(town);
            }
            match self.load_town(&typed_path(&answer), city.as_ref()) {
                Ok(town) => return Ok(town),
                Err(error) => self.dialogue.refuse(error)?,
            }
        }
    }

    fn load_town(&mut self, given: &Path, present: Option<&City>) -> anyhow::Result<Town> {
        if given.is_file() && !given.ends_with(CITY_FILE) {
            return Town::import(self.extract(given, present)?);
        }
        let arguments = self.arguments;
        ensure!(
            given.exists() || is_built_in(given),
            "there is no file or directory {given:?}. hexcab needs the map of the town: download an extract, \
             for example from extract.bbbike.org, and enter its path. Or enter sf for a trial"
        );
        ensure!(
            arguments.name.is_none()
                && arguments.time_zone.is_none()
                && arguments.currency.is_none()
                && arguments.bbox.is_none(),
            "--name, --time-zone, --currency and --bbox are only for an extract; this town has them in its {CITY_FILE}"
        );
        if is_built_in(given) {
            Town::built_in(BUILT_IN[0], None)
        } else if given.is_file() {
            Town::read(&given.canonicalize()?.with_file_name(""))
        } else {
            Town::read(&given.canonicalize()?)
        }
    }

    fn extract(&mut self, file: &Path, present: Option<&City>) -> anyhow::Result<Extract> {
        let arguments = self.arguments;
        let question = Question {
            help: "",
            prompt: "Name of the town",
            flag: "--name",
            default: first_rules::city_id(file).map(|id| first_rules::city_name(&id)),
        };
        let name = self.given_or_asked(arguments.name.clone(), &question, required)?;
        let same = present.filter(|city| city.name == name);
        let question = Question {
            help: "",
            prompt: "Time zone, such as Europe/Berlin",
            flag: "--time-zone",
            default: same
                .map(|city| city.time_zone.name().to_owned())
                .or_else(|| self.time_zone_of_machine()),
        };
        let time_zone = self.given_or_asked(arguments.time_zone, &question, time_zone)?;
        let question = Question {
            help: "",
            prompt: "Currency, such as EUR",
            flag: "--currency",
            default: same.map(|city| city.currency.code().to_owned()),
        };
        let currency = self.given_or_asked(arguments.currency, &question, |text| {
            Ok(text.to_uppercase().parse()?)
        })?;
        let question = Question {
            help: AREA_HELP,
            prompt: "WEST,SOUTH,EAST,NORTH",
            flag: "--bbox",
            default: Some(String::new()),
        };
        let area = self.given_or_asked(arguments.bbox.map(Some), &question, |text| {
            let area = (!text.is_empty()).then(|| bbox(text));
            area.transpose().map_err(anyhow::Error::msg)
        })?;
        Ok(Extract {
            file: file.to_owned(),
            id: same.map_or_else(|| id_for_name(&name), |city| city.id.clone()),
            name,
            time_zone,
            currency,
            area,
        })
    }

    /// Rented machines are often in UTC or in another country, so only a user can accept this zone.
    fn time_zone_of_machine(&self) -> Option<String> {
        let file = fs::read_link(self.layout.path("etc/localtime")).ok()?;
        let (_, zone) = file.to_str()?.split_once("zoneinfo/")?;
        (self.dialogue.has_user() && !zone.contains("UTC")).then(|| zone.to_owned())
    }

    pub(super) fn starts_over(
        &mut self,
        present: Option<&City>,
        city: &City,
    ) -> anyhow::Result<bool> {
        let has_data = self.layout.data().join("postgres").exists();
        let Some(present) = present.filter(|present| present.id != city.id) else {
            return Ok(has_data && self.arguments.start_over);
        };
        if !has_data || self.arguments.start_over {
            return Ok(has_data);
        }
        let conflict = format!(
            "This server has the trips and accounts of {}, which {} cannot use.",
            present.name, city.name
        );
        let question = format!("\n{conflict}\nMove them aside and begin without them?");
        ensure!(
            self.dialogue.has_user() && self.dialogue.confirm(&question)?,
            "{conflict} --start-over moves them aside. For a new map of the same town, add --name {:?} to the extract",
            present.name
        );
        Ok(true)
    }
}

/// A folder of the user that is called like the built-in city needs `./` before its name.
fn is_built_in(given: &Path) -> bool {
    let name = given.to_string_lossy().to_lowercase();
    name == BUILT_IN[0] || name == "san francisco"
}

/// No shell has read the answer, so it can have quotes, and `~` for the home of the user of `sudo`.
fn typed_path(answer: &str) -> PathBuf {
    let answer = answer.trim_matches(['"', '\'']);
    let in_home = || {
        let rest = answer.strip_prefix("~/")?;
        let name = std::env::var_os("SUDO_USER").unwrap_or_else(|| "root".into());
        let user = nix::unistd::User::from_name(name.to_str()?).ok()??;
        Some(user.dir.join(rest))
    };
    in_home().unwrap_or_else(|| answer.into())
}

fn required(text: &str) -> anyhow::Result<String> {
    ensure!(!text.is_empty(), "this answer is required");
    Ok(text.to_owned())
}

/// Also accepts the city alone, in any case: `vienna`.
fn time_zone(text: &str) -> anyhow::Result<Tz> {
    let wanted = text.replace(' ', "_").to_lowercase();
    Tz::names()
        .find(|name| {
            let name = name.to_lowercase();
            name == wanted || name.ends_with(&format!("/{wanted}"))
        })
        .map(Tz::named)
        .with_context(|| {
            format!("{text:?} is not a time zone; write it like Europe/Berlin or America/Chicago")
        })
}
