//! Fills the town's folder of a server from a built-in city, a city's folder, or a map extract.
//!
//! A [`Town`] is complete and checked before anything on the server changes.

use std::{
    fs,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, bail};
use hexcab_basemap::MapFile;
use hexcab_cities::{
    Area, City, Company, Tz,
    city::CITY_FILE,
    current::RulesFile,
    folder::{OWN_PLACES_FILE, built_in_files, built_in_street_files},
    map,
};
use hexcab_import::{ImportProgress, ImportRequest, recording::Reading, streets::Times};
use hexcab_stack::terminal;
use hexcab_types::{CityId, Currency};
use tempfile::TempDir;
use toml_edit::{Array, DocumentMut, Item};

use super::files::{self, READABLE};

/// A city's folder often also has the extract, or the data of a trial. Only files of these kinds and
/// these folders belong to the town.
const EXTENSIONS: [&str; 5] = ["csv", "gz", "json", "pmtiles", "toml"];
const FOLDERS: [&str; 3] = ["history", "messages", "profile"];
/// What the owner and the console change on the server. A new map does not replace it.
const EDITED: [&str; 4] = [CITY_FILE, OWN_PLACES_FILE, "history", "messages"];
const ID_MAX: usize = 32;

/// The files of a town, with its checked rules.
#[derive(Debug)]
pub struct Town {
    pub city: City,
    folder: PathBuf,
    _temporary: Option<TempDir>,
}

/// What the import of an extract needs to know.
#[derive(Debug)]
pub struct Extract {
    pub file: PathBuf,
    pub id: CityId,
    pub name: String,
    pub time_zone: Tz,
    pub currency: Currency,
    pub area: Option<Area>,
}

impl Town {
    /// The town in a folder with a `city.toml`.
    ///
    /// # Errors
    /// Fails when the folder has no valid rules.
    pub fn read(folder: &Path) -> anyhow::Result<Self> {
        if !folder.join(CITY_FILE).is_file() {
            bail!(
                "the directory {} has no {CITY_FILE}; name the directory that `hexcab city import` has made, or an extract",
                folder.display()
            );
        }
        Ok(Self {
            city: City::read(folder)?,
            folder: folder.to_owned(),
            _temporary: None,
        })
    }

    /// A built-in city, with the prices that the console has saved in `changed_rules`.
    ///
    /// # Errors
    /// Fails when there is no such city, or its files cannot be written.
    pub fn built_in(id: &str, changed_rules: Option<&Path>) -> anyhow::Result<Self> {
        let texts = built_in_files(id).with_context(|| format!("{id} is no built-in city"))?;
        Self::temporary(|folder| {
            for (name, text) in texts {
                files::write_file(&folder.join(name), text, READABLE)?;
            }
            for (name, bytes) in built_in_street_files(id).unwrap_or_default() {
                fs::write(folder.join(name), bytes)?;
            }
            let rules = RulesFile::new(id, changed_rules).text()?;
            fs::write(folder.join(CITY_FILE), rules)?;
            if let Some(MapFile::BuiltIn(bytes)) = map::find(id) {
                fs::write(folder.join(map::MAP_FILE), bytes)?;
            }
            Ok(())
        })
    }

    /// Imports an extract as `hexcab city import` does.
    ///
    /// # Errors
    /// Fails when the extract cannot be read, or has no streets.
    pub fn import(extract: Extract) -> anyhow::Result<Self> {
        Self::temporary(|folder| {
            let request = ImportRequest {
                osm: extract.file,
                trips: None,
                shifts: None,
                reading: Reading::default(),
                area: extract.area,
                region_km: 0,
                id: extract.id,
                name: extract.name,
                time_zone: extract.time_zone,
                currency: extract.currency,
                times: Times::default(),
                out: folder.to_owned(),
            };
            let summary = hexcab_import::import(&request, &mut |progress| {
                if let ImportProgress::Step(step) = progress {
                    terminal::step(step);
                }
            })?;
            terminal::step(format_args!(
                "{} has {} junctions and {} house numbers",
                request.name, summary.junctions, summary.places.house_numbers
            ));
            Ok(())
        })
    }

    fn temporary(fill: impl FnOnce(&Path) -> anyhow::Result<()>) -> anyhow::Result<Self> {
        let temporary = tempfile::tempdir().context("cannot create a temporary directory")?;
        fill(temporary.path())?;
        Ok(Self {
            city: City::read(temporary.path())?,
            folder: temporary.path().to_owned(),
            _temporary: Some(temporary),
        })
    }

    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Whether prices can come from a street graph, for which `hexcab up` needs `--data`.
    pub fn has_streets(&self) -> bool {
        self.folder.join("road-edges.csv.gz").is_file()
    }

    /// Copies the files that differ into a folder, without replacing what was edited there. Returns
    /// whether it has copied one.
    ///
    /// # Errors
    /// Fails when a file cannot be copied.
    pub fn copy_to(&self, target: &Path) -> anyhow::Result<bool> {
        let mut has_copied = false;
        for name in self.file_names()? {
            let from = self.folder.join(&name);
            let to = target.join(&name);
            let is_edited = to.exists() && EDITED.iter().any(|edited| name.starts_with(edited));
            if !is_edited && !files::are_equal(&from, &to) {
                files::copy_file(&from, &to, READABLE)?;
                has_copied = true;
            }
        }
        Ok(has_copied)
    }

    /// The rules are the last name, so that an interrupted copy does not look like a town.
    fn file_names(&self) -> anyhow::Result<Vec<PathBuf>> {
        let mut names = files_in(&self.folder)?;
        names.retain(|name| {
            name.extension()
                .is_some_and(|extension| EXTENSIONS.iter().any(|known| extension == *known))
        });
        for folder in FOLDERS {
            let path = self.folder.join(folder);
            if path.is_dir() {
                let inside = files_in(&path)?;
                names.extend(inside.iter().map(|name| Path::new(folder).join(name)));
            }
        }
        names.sort_by_key(|name| name.as_os_str() == CITY_FILE);
        Ok(names)
    }
}

fn files_in(folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder)
        .and_then(Iterator::collect::<std::io::Result<Vec<_>>>)
        .with_context(|| format!("cannot read {}", folder.display()))?;
    Ok(entries
        .iter()
        .filter(|entry| entry.path().is_file())
        .map(|entry| entry.file_name().into())
        .collect())
}

/// The id of a town with this name, such as `koeln` for Köln. Receipt numbers begin with it.
pub fn id_for_name(name: &str) -> CityId {
    let spelled: String = name.to_lowercase().chars().map(in_ascii).collect();
    let words: Vec<&str> = spelled.split_whitespace().collect();
    let mut id = words.join("_");
    id.truncate(ID_MAX);
    CityId::new(id)
        .or_else(|_| CityId::new("town"))
        .expect("`town` is a valid id")
}

fn in_ascii(letter: char) -> String {
    let spelled = match letter {
        'a'..='z' | '0'..='9' => return letter.to_string(),
        'ä' | 'æ' => "ae",
        'ö' | 'ø' => "oe",
        'ü' => "ue",
        'ß' => "ss",
        'à'..='å' => "a",
        'ç' => "c",
        'è'..='ë' => "e",
        'ì'..='ï' => "i",
        'ñ' => "n",
        'ò'..='õ' => "o",
        'ù'..='û' => "u",
        _ if letter.is_alphabetic() => "",
        _ => " ",
    };
    spelled.to_owned()
}

/// Returns the `city.toml` of a folder with another name, address, tax id and contact of the
/// company. Comments and all other rules stay.
///
/// # Errors
/// Fails when the file cannot be read, or a text does not fit on a receipt.
pub fn rules_with_company(folder: &Path, company: &Company) -> anyhow::Result<String> {
    let path = folder.join(CITY_FILE);
    let text =
        fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
    let old = City::read(folder)?.company;
    if old == *company {
        return Ok(text);
    }
    let mut rules: DocumentMut = text.parse()?;
    let table = rules.entry("company").or_insert(toml_edit::table());
    let lines = |company: &Company| company.address.iter().collect::<Array>();
    let fields: [(&str, bool, Item); 4] = [
        (
            "name",
            old.name != company.name,
            toml_edit::value(&company.name),
        ),
        (
            "address",
            old.address != company.address,
            toml_edit::value(lines(company)),
        ),
        (
            "tax_id",
            old.tax_id != company.tax_id,
            toml_edit::value(&company.tax_id),
        ),
        (
            "contact",
            old.contact != company.contact,
            toml_edit::value(&company.contact),
        ),
    ];
    for (key, has_changed, value) in fields {
        if has_changed {
            table[key] = value;
        }
    }
    let text = rules.to_string();
    City::parse(CITY_FILE, &text)?;
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_of_a_town_is_its_name_in_plain_letters() {
        for (name, id) in [
            ("Köln", "koeln"),
            ("St. Pölten", "st_poelten"),
            ("São Paulo", "sao_paulo"),
            ("東京", "town"),
        ] {
            assert_eq!(id_for_name(name).as_str(), id);
        }
    }

    #[test]
    fn a_copy_leaves_out_other_files_and_keeps_edited_rules() {
        let town = Town::built_in("sf", None).unwrap();
        fs::write(town.folder().join("california.osm.pbf"), "").unwrap();
        files::write_file(&town.folder().join("run/city.json"), "", READABLE).unwrap();
        let target = tempfile::tempdir().unwrap();
        let path = |name: &str| target.path().join(name);
        assert!(town.copy_to(target.path()).unwrap());
        assert!(path(map::MAP_FILE).is_file() && path("profile/source.txt").is_file());
        assert!(!path("california.osm.pbf").exists() && !path("run").exists());

        for name in [CITY_FILE, "messages/de.toml"] {
            fs::write(path(name), "edited").unwrap();
        }
        assert!(!town.copy_to(target.path()).unwrap());
        fs::write(town.folder().join("places.csv"), "new").unwrap();
        assert!(town.copy_to(target.path()).unwrap());
        assert_eq!(fs::read_to_string(path("places.csv")).unwrap(), "new");
        assert_eq!(fs::read_to_string(path(CITY_FILE)).unwrap(), "edited");
    }
}
