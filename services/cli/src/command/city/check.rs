//! `hexcab city check`: checks the rules of a city, for example before they replace those of a
//! running one.

mod folders;

use std::{collections::HashMap, path::Path, process::ExitCode};

use anyhow::{Context as _, bail, ensure};
use hexcab_chassis::Clock;
use hexcab_cities::{BUILT_IN, City, city::CITY_FILE};

use crate::cli::CheckArguments;

/// Says that the files are valid, and what they lack for real orders.
///
/// # Errors
/// Fails when one cannot be read, or has a mistake. The error names the line and the right form.
/// Also fails when two files have the same id.
pub fn run(arguments: &CheckArguments) -> anyhow::Result<ExitCode> {
    let mut file_of = HashMap::new();
    let mut cities = Vec::new();
    for file in &arguments.files {
        let city = rules_in(file)?;
        if let Some(other) = file_of.insert(city.id.clone(), file) {
            bail!(
                "{other} and {file} have the same id {}; change `id` in one of them",
                city.id
            );
        }
        cities.push((file.as_str(), city));
    }
    if arguments.all_files {
        folders::check(&cities, arguments)?;
    }
    let mut is_complete = true;
    for (file, city) in cities {
        let products: Vec<&str> = city.products.iter().map(|product| &*product.name).collect();
        println!(
            "{file} is valid: {} with {} and {} tariffs",
            city.name,
            products.join(", "),
            city.tariffs.len()
        );
        for missing in city.missing_setup(Clock::system().now()) {
            println!("  only a trial takes orders, because {missing}");
            is_complete = false;
        }
        for advice in city.advice() {
            println!("  note: {advice}");
        }
    }
    ensure!(
        is_complete || !arguments.real,
        "a real installation would refuse orders; enter or confirm what is listed above"
    );
    Ok(ExitCode::SUCCESS)
}

/// The rules in a file, in a folder with a `city.toml`, or of a built-in city.
pub(crate) fn rules_in(file_folder_or_id: &str) -> anyhow::Result<City> {
    let given = Path::new(file_folder_or_id);
    let in_folder = given.join(CITY_FILE);
    // A folder's file is read here, because `City::load` does not ask about `tax = 10`.
    let file = if given.is_file() {
        given
    } else if in_folder.is_file() && !BUILT_IN.contains(&file_folder_or_id) {
        &in_folder
    } else {
        return Ok(City::load(file_folder_or_id)?);
    };
    let name = file.display().to_string();
    let bytes = std::fs::read(file).with_context(|| format!("cannot read {name}"))?;
    let Ok(text) = String::from_utf8(bytes) else {
        bail!("{name} is not UTF-8; save the file with the encoding UTF-8");
    };
    Ok(City::parse(&name, &text)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_with_any_name_can_be_checked() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("new-rules.toml");
        let rules = City::built_in("sf").unwrap().to_toml().unwrap();
        std::fs::write(&file, rules.replacen("cap = 25000", "cap = 2.5", 1)).unwrap();
        let error = rules_in(file.to_str().unwrap()).unwrap_err().to_string();
        assert!(error.contains("new-rules.toml: line ") && error.ends_with("write cap = 25000"));
        std::fs::write(&file, rules).unwrap();
        assert_eq!(rules_in(file.to_str().unwrap()).unwrap().id.as_str(), "sf");
        assert_eq!(rules_in("sf").unwrap().id.as_str(), "sf");
    }

    #[test]
    fn a_copied_city_needs_another_id() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(CITY_FILE);
        let rules = City::built_in("sf").unwrap().to_toml().unwrap();
        let files = vec!["sf".to_owned(), file.display().to_string()];
        let arguments = CheckArguments {
            files,
            ..CheckArguments::default()
        };
        std::fs::write(&file, &rules).unwrap();
        let error = run(&arguments).unwrap_err().to_string();
        assert!(error.contains("have the same id sf"), "{error}");
        std::fs::write(&file, rules.replacen("id = \"sf\"", "id = \"bay\"", 1)).unwrap();
        assert_eq!(run(&arguments).unwrap(), ExitCode::SUCCESS);
    }

    #[test]
    fn example_fares_fail_only_the_check_for_a_real_installation() {
        for real in [false, true] {
            let arguments = CheckArguments {
                files: vec!["sf".to_owned()],
                real,
                ..CheckArguments::default()
            };
            assert_eq!(run(&arguments).is_err(), real);
        }
    }

    #[test]
    fn a_file_in_another_encoding_is_refused_with_the_remedy() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(CITY_FILE), b"# D\xfcrnstein").unwrap();
        let error = rules_in(folder.path().to_str().unwrap()).unwrap_err();
        assert!(
            error
                .to_string()
                .contains("save the file with the encoding UTF-8")
        );
    }

    #[test]
    fn the_check_of_a_folder_asks_whether_percent_are_meant() {
        let folder = tempfile::tempdir().unwrap();
        let rules = City::built_in("sf").unwrap().to_toml().unwrap();
        let file = folder.path().join(CITY_FILE);
        std::fs::write(file, rules.replace("tax = 325", "tax = 10")).unwrap();
        let error = rules_in(folder.path().to_str().unwrap()).unwrap_err();
        assert!(error.to_string().contains("Do you mean 10 %?"), "{error}");
    }
}
