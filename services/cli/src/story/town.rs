//! Applies a story's changes to the rules of its town.

use std::path::Path;

use anyhow::{Context as _, anyhow};
use hexcab_cities::{BUILT_IN, City, CityError, current::RulesFile};
use hexcab_stack::{DEFAULT_CITY, folder::CHANGED_RULES};
use toml::{Table, Value};

use super::{file::Story, sentence::suggest};

const RULES_FILE: &str = "city.toml";

#[derive(PartialEq)]
pub struct Town {
    /// The id of a built-in city, or an absolute path.
    pub source: String,
    rules: Table,
}

impl Town {
    /// `dir` is the directory of a running city, which has the changed rules of a built-in one.
    pub fn read(source: &str, dir: Option<&Path>) -> anyhow::Result<Self> {
        let changed = dir.map(|dir| dir.join(CHANGED_RULES));
        let rules = RulesFile::new(source, changed.as_deref()).text()?.parse()?;
        let source = if BUILT_IN.contains(&source) {
            source.to_owned()
        } else {
            Path::new(source).canonicalize()?.display().to_string()
        };
        Ok(Self { source, rules })
    }

    /// The town that a story names, with its own rules.
    pub fn named_in(story: &Story, default: Option<&str>) -> anyhow::Result<Self> {
        let source = match story.town.as_deref() {
            Some(id) if BUILT_IN.contains(&id) => id.to_owned(),
            Some(folder) => story
                .path
                .with_file_name("")
                .join(folder)
                .display()
                .to_string(),
            None => default.unwrap_or(DEFAULT_CITY).to_owned(),
        };
        Self::read(&source, None).map_err(|error| story.mistake_at_key("town", format!("{error:#}; a town is \"{DEFAULT_CITY}\", or a directory from `hexcab city import`")))
    }

    pub fn changed_by(&self, story: &Story) -> anyhow::Result<Self> {
        let mut rules = self.rules.clone();
        merge(&mut rules, &story.rules).map_err(|error| story.mistake_at_key("rules", error))?;
        let town = Self {
            source: self.source.clone(),
            rules,
        };
        if let Err(error) = town.city() {
            let problem = format!("{error:#}");
            let key = find_key(&story.rules, &problem).unwrap_or("rules");
            return Err(story.mistake_at_key(key, problem));
        }
        Ok(town)
    }

    pub fn city(&self) -> anyhow::Result<City> {
        City::parse("rules", &self.rules.to_string()).map_err(|error| match error {
            // Its line is that of a text which nobody sees.
            CityError::Invalid { problem, .. } => anyhow!(problem),
            CityError::Read(_) | CityError::NotBuiltIn(_) => error.into(),
        })
    }

    /// Prepares the directory of a new city, and returns its `--city`. The town's own files stay as
    /// they are.
    pub fn install(&self, dir: &Path) -> anyhow::Result<String> {
        let is_built_in = BUILT_IN.contains(&self.source.as_str());
        let folder = if is_built_in {
            dir.join(CHANGED_RULES).join(&self.source)
        } else {
            dir.join("town")
        };
        std::fs::create_dir_all(&folder)?;
        std::fs::write(folder.join(RULES_FILE), self.rules.to_string())?;
        if is_built_in {
            return Ok(self.source.clone());
        }
        // The services replace files and never change them, but they do write into `learning`.
        for entry in std::fs::read_dir(&self.source)?.flatten() {
            if entry.file_name() != RULES_FILE && entry.file_name() != "learning" {
                std::os::unix::fs::symlink(entry.path(), folder.join(entry.file_name()))?;
            }
        }
        Ok(folder.display().to_string())
    }
}

/// The entries of a list, such as `products`, are chosen by their `id`.
fn merge(rules: &mut Table, changes: &Table) -> anyhow::Result<()> {
    for (key, change) in changes {
        match (rules.get_mut(key), change) {
            (Some(Value::Table(table)), Value::Table(changes)) => merge(table, changes)?,
            (Some(Value::Array(list)), Value::Table(by_id)) => {
                for (id, changes) in by_id {
                    let hint = suggest(
                        id,
                        list.iter().filter_map(|entry| entry.get("id")?.as_str()),
                    );
                    let (entry, changes) = list
                        .iter_mut()
                        .filter_map(Value::as_table_mut)
                        .find(|entry| entry.get("id").and_then(Value::as_str) == Some(id))
                        .zip(changes.as_table())
                        .with_context(|| format!("{key} has no entry {id:?}; {hint}"))?;
                    merge(entry, changes)?;
                }
            }
            _ => rules.extend([(key.clone(), change.clone())]),
        }
    }
    Ok(())
}

/// The innermost key that a message names.
fn find_key<'a>(changes: &'a Table, message: &str) -> Option<&'a str> {
    let inner = changes
        .values()
        .find_map(|value| find_key(value.as_table()?, message));
    inner.or_else(|| {
        changes
            .keys()
            .map(String::as_str)
            .find(|key| message.contains(key))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn changed(rules: &str) -> anyhow::Result<City> {
        let story = Story::parse("a.toml".into(), format!("steps = ['wait 1 s']\n{rules}"))?;
        Town::named_in(&story, None)?.changed_by(&story)?.city()
    }

    #[test]
    fn a_story_changes_only_the_rules_that_it_names() {
        let city =
            changed("rules.products.xl.fare.base_minor = 500\nrules.dispatch.radius_m = 900")
                .unwrap();
        let bases: Vec<i64> = city.products.iter().map(|it| it.fare.base_minor).collect();
        assert_eq!(bases, [220, 500, 220]);
        assert_eq!(
            (city.dispatch.radius_m, city.dispatch.offer_ttl_s),
            (900, 15)
        );
    }

    #[test]
    fn a_mistyped_rule_has_its_line_in_the_story() {
        let error = changed("[rules.dispatch]\nradius = 900")
            .unwrap_err()
            .to_string();
        assert!(
            error.starts_with("a.toml:3: ") && error.contains("radius_m"),
            "{error}"
        );
    }
}
