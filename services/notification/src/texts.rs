//! The texts of text messages and e-mails, from the files `messages/<language>.toml` in the folders
//! of the cities.
//!
//! A city uses the texts of the built-in city for everything that its own files leave out. A file
//! in another language must have every text, so that no message mixes two languages. All files are
//! checked when the city is loaded.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{anyhow, ensure};
use hexcab_cities::{
    BUILT_IN, City, PerCity, Tz,
    messages::{MessageFile, message_files},
};
use hexcab_sender::template::{check, placeholders};
use hexcab_types::{CityId, Timestamp};
use toml::de::{DeTable, DeValue};

use crate::domain::text::{TextSlot, is_extra, slots};

/// The language of texts that a file can leave out.
const ENGLISH: &str = "en";

/// The texts in one language, by their names in the file, such as `sms.DRIVER_FOUND`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Language(BTreeMap<String, String>);

impl Language {
    /// The text with this name. Every language has all of them.
    pub fn text(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    /// The text with this name, if there is one.
    pub fn find(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }
}

type Languages = BTreeMap<String, Language>;

#[derive(Debug, Clone)]
pub struct CityTexts {
    languages: Languages,
    /// The language of users who have chosen none.
    default: String,
    /// `None` for the built-in texts.
    time_zone: Option<Tz>,
}

#[derive(Debug, Clone)]
pub struct Texts {
    cities: PerCity<CityTexts>,
    /// The default language in the settings.
    configured: Option<String>,
    built_in: CityTexts,
}

impl Texts {
    /// Reads the built-in texts. `default` is the language of users who have chosen none. If it is
    /// empty, the country of each city decides.
    ///
    /// # Errors
    /// If a built-in file has a mistake.
    pub fn new(default: &str) -> anyhow::Result<Self> {
        let configured = Some(default).filter(|language| !language.is_empty());
        let mut languages = Languages::new();
        for file in message_files(BUILT_IN[0])? {
            add(&mut languages, &file)?;
        }
        Ok(Self {
            cities: PerCity::default(),
            configured: configured.map(str::to_owned),
            built_in: CityTexts {
                languages,
                default: configured.unwrap_or(ENGLISH).to_owned(),
                time_zone: None,
            },
        })
    }

    /// Reads the texts in the folder of a city.
    ///
    /// # Errors
    /// If one of its files has a mistake. The error names the file and the line.
    pub fn read_city(&self, folder_or_id: &str, city: &City) -> anyhow::Result<CityTexts> {
        let default = self.configured.as_deref().unwrap_or(city.language());
        let mut languages = self.built_in.languages.clone();
        for file in message_files(folder_or_id)? {
            add(&mut languages, &file)?;
        }
        ensure!(
            languages.contains_key(default),
            "language {default:?}: the city {} has no file messages/{default}.toml",
            city.id
        );
        Ok(CityTexts {
            languages,
            default: default.to_owned(),
            time_zone: Some(city.time_zone),
        })
    }

    pub fn add_city(&self, id: &CityId, texts: CityTexts) {
        self.cities.add(id, texts);
    }

    /// # Errors
    /// If no texts are in the default language.
    pub fn check_default_language(&self) -> anyhow::Result<()> {
        let default = &self.built_in.default;
        ensure!(
            self.languages().contains(default.as_str()),
            "language {default:?}: there are no texts in this language"
        );
        Ok(())
    }

    /// The languages that users can choose.
    pub fn languages(&self) -> BTreeSet<&str> {
        self.cities
            .values()
            .chain([&self.built_in])
            .flat_map(|city| city.languages.keys())
            .map(String::as_str)
            .collect()
    }

    /// A time by a city's clocks, in a form that every language reads alike.
    pub(crate) fn local_time(&self, city: &str, at: Timestamp) -> Option<String> {
        let zone = self.cities.get(city)?.time_zone?;
        Some(at.with_timezone(&zone).format("%Y-%m-%d %H:%M").to_string())
    }

    /// The texts of a city in a language. A city without this language has them in the default one,
    /// and a city that is not configured has the built-in ones.
    pub fn language(&self, city: &str, language: &str) -> &Language {
        let of_city = self.cities.get(city).or_else(|| {
            // Some events do not name their city. Most services have only one.
            let mut known = self.cities.values();
            known.next().filter(|_| known.next().is_none())
        });
        let CityTexts {
            languages, default, ..
        } = of_city.unwrap_or(&self.built_in);
        let found = [language, default.as_str()]
            .into_iter()
            .find_map(|name| languages.get(name))
            .or_else(|| languages.values().next());
        found.expect("the built-in city has texts")
    }
}

fn add(languages: &mut Languages, file: &MessageFile) -> anyhow::Result<()> {
    let slots = slots();
    let error = |line: usize, problem: String| anyhow!("{}: line {line}: {problem}", file.name);
    let line_at = |position: usize| 1 + file.text[..position].matches('\n').count();
    let table = DeTable::parse(&file.text).map_err(|invalid| {
        let line = invalid.span().map_or(1, |span| line_at(span.start));
        error(line, invalid.message().to_owned())
    })?;
    let mut found = Vec::new();
    leaves("", table.get_ref(), &mut found);
    let english = languages.get(ENGLISH).cloned().unwrap_or_default().0;
    let language = languages.entry(file.language.clone()).or_default();
    // The gateway uses these texts, and checks them.
    found.retain(|(name, ..)| {
        !name.starts_with("receipt_page.") || slots.iter().any(|slot| slot.name == *name)
    });
    for (name, position, text) in found {
        let line = line_at(position);
        if is_extra(&name)
            && let Some(text) = &text
        {
            language.0.insert(name, text.clone());
            continue;
        }
        let Some(slot) = slots.iter().find(|slot| slot.name == name) else {
            return Err(error(line, unknown(&name, &slots)));
        };
        let Some(text) = text else {
            return Err(error(line, format!("{name} must be a text")));
        };
        check(&text, slot.known).map_err(|unknown| error(line, format!("{name} {unknown}")))?;
        let used = placeholders(&text);
        if let Some(missing) = slot.required.iter().find(|name| !used.contains(name)) {
            let problem = format!("{name} must contain the placeholder {{{missing}}}");
            return Err(error(line, problem));
        }
        language.0.insert(name, text);
    }
    for slot in slots.iter().filter(|slot| slot.is_optional) {
        if let Some(text) = english.get(&slot.name)
            && !language.0.contains_key(&slot.name)
        {
            language.0.insert(slot.name.clone(), text.clone());
        }
    }
    if let Some(missing) = slots
        .iter()
        .find(|slot| !slot.is_optional && !language.0.contains_key(&slot.name))
    {
        let problem = format!("the text {} is missing", missing.name);
        return Err(error(line_at(file.text.len()), problem));
    }
    Ok(())
}

/// Collects everything in a table that is no table: its name with dots, its position in the file,
/// and its text.
fn leaves(prefix: &str, table: &DeTable<'_>, found: &mut Vec<(String, usize, Option<String>)>) {
    for (key, value) in table.iter() {
        let name = format!("{prefix}{}", key.get_ref());
        match value.get_ref() {
            DeValue::Table(inner) => leaves(&format!("{name}."), inner, found),
            DeValue::String(text) => {
                let text = text.trim().to_owned();
                found.push((name, key.span().start, Some(text)));
            }
            DeValue::Integer(_)
            | DeValue::Float(_)
            | DeValue::Boolean(_)
            | DeValue::Datetime(_)
            | DeValue::Array(_) => found.push((name, key.span().start, None)),
        }
    }
}

fn unknown(name: &str, slots: &[TextSlot]) -> String {
    let section = |name: &str| name.split('.').next().unwrap_or_default().to_owned();
    let known: Vec<&str> = slots
        .iter()
        .filter(|slot| section(&slot.name) == section(name))
        .map(|slot| slot.name.as_str())
        .collect();
    if known.is_empty() {
        format!(
            "there is no text {name}; the sections are sms, driver_sms, sentence, alert, mail, receipt and receipt_page"
        )
    } else {
        format!("there is no text {name}; known are {}", known.join(", "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_folder(folder: &tempfile::TempDir, default: &str) -> anyhow::Result<Texts> {
        let folder = folder.path().display().to_string();
        let city = City::load(&folder)?;
        let texts = Texts::new(default)?;
        texts.add_city(&city.id, texts.read_city(&folder, &city)?);
        Ok(texts)
    }

    /// Writes a city with these texts, and reads them.
    fn read(files: &[(&str, &str)], default: &str) -> anyhow::Result<Texts> {
        let folder = tempfile::tempdir()?;
        let sf = include_str!("../../../infra/cities/sf/city.toml");
        let city = sf.replacen("id = \"sf\"", "id = \"berlin\"", 1);
        std::fs::write(folder.path().join("city.toml"), city)?;
        std::fs::create_dir(folder.path().join("messages"))?;
        for (language, text) in files {
            let file = format!("messages/{language}.toml");
            std::fs::write(folder.path().join(file), text)?;
        }
        read_folder(&folder, default)
    }

    #[test]
    fn a_city_changes_single_texts_and_keeps_the_others() {
        let texts = read(
            &[("de", "[sms]\nDRIVER_ARRIVED = \"Icke bin da. {car}\"")],
            "de",
        )
        .unwrap();
        assert_eq!(Vec::from_iter(texts.languages()), ["de", "en"]);
        for (city, language, name, expected) in [
            ("berlin", "de", "sms.DRIVER_ARRIVED", "Icke bin da. {car}"),
            ("berlin", "", "sms.DRIVER_ARRIVED", "Icke bin da. {car}"),
            ("berlin", "de", "receipt.total", "Summe"),
            ("berlin", "en", "receipt.total", "Total"),
            ("berlin", "de", "receipt.Toll", "Maut"),
            ("berlin", "de", "receipt_page.from", "Von"),
            // Events of payments do not name the city.
            ("", "de", "sms.DRIVER_ARRIVED", "Icke bin da. {car}"),
        ] {
            let text = texts.language(city, language).text(name);
            assert_eq!(text, expected, "{city} {language}");
        }
    }

    #[test]
    fn without_a_choice_the_country_of_the_city_decides_the_language() {
        let sf = include_str!("../../../infra/cities/sf/city.toml");
        for (country, configured, chosen, expected) in [
            ("AT", "", "", "Summe"),
            ("DE", "", "", "Summe"),
            ("US", "", "", "Total"),
            ("AT", "en", "", "Total"),
            ("AT", "", "en", "Total"),
        ] {
            let folder = tempfile::tempdir().unwrap();
            let city = sf.replacen("country = \"US\"", &format!("country = {country:?}"), 1);
            std::fs::write(folder.path().join("city.toml"), city).unwrap();
            let texts = read_folder(&folder, configured).unwrap();
            let text = texts.language("sf", chosen).text("receipt.total");
            assert_eq!(text, expected, "{country} {configured:?} {chosen:?}");
        }
    }

    #[test]
    fn a_mistake_is_reported_with_its_file_and_line() {
        for (language, text, expected) in [
            (
                "de",
                "[sms]\n\nDRIVER_GONE = \"\"",
                "de.toml: line 3: there is no text sms.DRIVER_GONE",
            ),
            (
                "de",
                "[sms]\nDRIVER_FOUND = \"{kar}\"",
                "line 2: sms.DRIVER_FOUND has the unknown placeholder {kar}",
            ),
            (
                "de",
                "[mail.CONFIRM_EMAIL]\ntext = \"\"",
                "line 2: mail.CONFIRM_EMAIL.text must contain the placeholder {code}",
            ),
            (
                "de",
                "[sms]\nDRIVER_FOUND = 7",
                "line 2: sms.DRIVER_FOUND must be a text",
            ),
            ("de", "[sms]\nDRIVER_FOUND = \"", "de.toml: line 2: "),
            (
                "fr",
                "[sms]\nDRIVER_FOUND = \"En route.\"\n",
                "fr.toml: line 3: the text sms.",
            ),
        ] {
            let error = format!("{:#}", read(&[(language, text)], "en").unwrap_err());
            assert!(error.contains(expected), "{expected}: {error}");
        }
        let error = read(&[], "fr").unwrap_err().to_string();
        assert!(error.contains("messages/fr.toml"), "{error}");
    }
}
