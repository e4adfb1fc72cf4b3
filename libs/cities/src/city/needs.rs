//! What riders of a city can ask of a vehicle, such as a ramp for a wheelchair, and how long such
//! vehicles are kept for them.

use std::collections::BTreeMap;

use hexcab_types::{Feature, FeatureSet, IdError};
use serde::{Deserialize, Serialize};

use super::{
    City,
    check::{CheckResult, require, within},
};

const NEEDS_MAX: usize = 32;
const CHOSEN_MAX: usize = 16;
/// The maximum length of a name, characters.
const NAME_MAX: usize = 60;
/// The maximum for the time that other riders wait so that a vehicle is kept, seconds.
const KEPT_MAX_S: u32 = 3_600;

/// Something that a rider can ask for and that only some vehicles offer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Need {
    /// The id, such as `wheelchair`. Vehicles have it as a feature.
    pub id: Feature,
    /// Another rider waits up to this much longer for another vehicle, in seconds. 0 does not keep
    /// the vehicles.
    #[serde(default)]
    pub kept_s: u32,
    /// How much longer another rider waits, in seconds, if this is the last such vehicle near them.
    /// At least `kept_s`.
    #[serde(default)]
    pub last_kept_s: u32,
    /// The name that the apps show, by language: `en`, `de`.
    pub names: BTreeMap<String, String>,
}

impl Need {
    fn new(id: &str, names: [&str; 2], kept_s: u32, last_kept_s: u32) -> Self {
        let languages = ["en", "de"].into_iter().zip(names);
        Self {
            id: Feature::new(id).expect("the built-in names are valid"),
            kept_s,
            last_kept_s,
            names: languages
                .map(|(language, name)| (language.to_owned(), name.to_owned()))
                .collect(),
        }
    }

    /// The name in a language, or else in English, or else any name.
    pub fn name(&self, language: &str) -> &str {
        let names = [self.names.get(language), self.names.get("en")];
        let known = names.into_iter().flatten().next();
        known
            .or_else(|| self.names.values().next())
            .map_or(self.id.as_str(), String::as_str)
    }
}

/// The needs of a city that lists none.
pub(super) fn usual() -> Vec<Need> {
    vec![
        Need::new(
            "wheelchair",
            ["Wheelchair access", "Rollstuhlgerecht"],
            300,
            900,
        ),
        Need::new("child_seat", ["Child seat", "Kindersitz"], 0, 0),
        Need::new("pets", ["Pets", "Haustiere"], 0, 0),
        Need::new("large_luggage", ["Large luggage", "Großes Gepäck"], 0, 0),
    ]
}

/// Why the needs of a request are refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NeedError {
    /// A name has no valid form.
    #[error(transparent)]
    Name(#[from] IdError),
    /// The city does not know a need.
    #[error("{unknown:?} is not offered in this city; choose from {known}")]
    Unknown { unknown: String, known: String },
    #[error("must have at most {CHOSEN_MAX} needs")]
    TooMany,
}

impl City {
    /// Checks the needs of a request, or the features of a vehicle. Derived ones, such as
    /// `fleet:acme`, are not checked here: people cannot choose them, and only services add them.
    ///
    /// # Errors
    /// If there are too many, or one that this city does not offer. The error names it.
    pub fn parse_needs(&self, names: &[String]) -> Result<FeatureSet, NeedError> {
        if names.len() > CHOSEN_MAX {
            return Err(NeedError::TooMany);
        }
        let needs = FeatureSet::parse(names.iter().map(String::as_str))?;
        let is_known = |need: &&Feature| {
            need.is_derived() || self.needs.iter().any(|known| known.id == **need)
        };
        match needs.iter().find(|need| !is_known(need)) {
            None => Ok(needs),
            Some(unknown) => {
                let known: Vec<&str> = self.needs.iter().map(|need| need.id.as_str()).collect();
                Err(NeedError::Unknown {
                    unknown: unknown.to_string(),
                    known: known.join(", "),
                })
            }
        }
    }
}

pub(super) fn check(needs: &[Need]) -> CheckResult {
    let rule = format!("must have at most {NEEDS_MAX} entries");
    require("needs", needs.len() <= NEEDS_MAX, &rule, &needs.len())?;
    for (at, need) in needs.iter().enumerate() {
        let Need {
            id,
            kept_s,
            last_kept_s,
            names,
        } = need;
        let once = needs.iter().take(at).all(|before| before.id != *id);
        require("needs.id", once, "must be unique", id)?;
        let rule = "must not contain a colon";
        require("needs.id", !id.is_derived(), rule, id)?;
        let field = |name: &str| format!("needs.{id}.{name}");
        within(&field("kept_s"), *kept_s, 0, KEPT_MAX_S)?;
        within(&field("last_kept_s"), *last_kept_s, *kept_s, KEPT_MAX_S)?;
        let rule = "must have a name in at least one language";
        require(&field("names"), !names.is_empty(), rule, &0)?;
        for (language, name) in names {
            let fits = !name.trim().is_empty()
                && name.chars().count() <= NAME_MAX
                && !name.contains(char::is_control);
            let rule = format!("must be one line of at most {NAME_MAX} characters");
            let field = field(&format!("names.{language}"));
            require(&field, fits, &rule, &format_args!("{name:?}"))?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(names: &[&str]) -> Result<Vec<String>, String> {
        let names: Vec<String> = names.iter().map(ToString::to_string).collect();
        let needs = City::built_in("sf").unwrap().parse_needs(&names);
        needs
            .map(|needs| needs.names())
            .map_err(|error| error.to_string())
    }

    #[test]
    fn a_city_refuses_needs_that_it_does_not_offer() {
        assert_eq!(parse(&[]), Ok(vec![]));
        let both = vec!["pets".to_owned(), "wheelchair".to_owned()];
        assert_eq!(parse(&["wheelchair", "pets", "pets"]), Ok(both));
        assert_eq!(parse(&["fleet:acme"]), Ok(vec!["fleet:acme".to_owned()]));
        let unknown = parse(&["pets", "helicopter"]).unwrap_err();
        assert!(
            unknown.contains("helicopter") && unknown.contains("wheelchair, child_seat"),
            "{unknown}"
        );
        assert!(parse(&["Pets!"]).is_err());
        assert!(parse(&["pets"; 17]).is_err());
    }

    #[test]
    fn a_need_has_a_name_in_each_language_or_an_english_one() {
        let needs = usual();
        assert!(check(&needs).is_ok());
        assert_eq!(needs[1].name("de"), "Kindersitz");
        assert_eq!(needs[1].name("fr"), "Child seat");
    }

    #[test]
    fn an_invalid_need_is_named() {
        let problem = |change: fn(&mut Vec<Need>)| {
            let mut needs = usual();
            change(&mut needs);
            check(&needs).map_or_else(|invalid| invalid.field, |()| "none".to_owned())
        };
        assert_eq!(problem(|all| all.push(all[0].clone())), "needs.id");
        assert_eq!(
            problem(|all| all[0].id = Feature::new("fleet:a").unwrap()),
            "needs.id"
        );
        assert_eq!(
            problem(|all| all[0].last_kept_s = 10),
            "needs.wheelchair.last_kept_s"
        );
        assert_eq!(problem(|all| all[2].names.clear()), "needs.pets.names");
    }
}
