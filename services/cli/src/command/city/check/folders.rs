//! `hexcab city check --all-files`: reads the folders of a cell's cities with the code of the
//! services. A service does not start without all of its cities, so one wrong folder in its list
//! would stop the other cities at its next restart.

use std::path::Path;

use anyhow::{Context as _, ensure};
use hexcab_bus::Prefix;
use hexcab_cities::{City, folder::OWN_PLACES_FILE};
use hexcab_dispatch::{CityFiles, config::Config};
use hexcab_notification::texts::Texts;
use hexcab_places::{Places, list::PlaceList};

use crate::cli::CheckArguments;

/// Fails if a service would refuse one of these folders, each of which comes with its rules.
pub fn check(cities: &[(&str, City)], arguments: &CheckArguments) -> anyhow::Result<()> {
    let texts = Texts::new(arguments.language.as_deref().unwrap_or_default())?;
    for (folder, city) in cities {
        let path = Path::new(folder);
        ensure!(
            !path.is_file(),
            "{folder} is a file; with --all-files, name the directory of the city"
        );
        ensure!(
            !arguments.named_by_id || path.ends_with(city.id.as_str()),
            "the city in {folder} has the id {}; set `id` in its city.toml to the name of the directory",
            city.id
        );
        // Pricing reads the same driving times. Trip and location need only the rules.
        CityFiles::read(&Config::default(), folder)
            .with_context(|| format!("dispatch would refuse {folder}"))?;
        texts
            .read_city(folder, city)
            .with_context(|| format!("notification would refuse {folder}"))?;
        check_places(folder)?;
    }
    hexcab_payment::config::cities::load(&arguments.files, &Prefix::default())
        .context("payment would refuse these cities")?;
    Ok(())
}

fn check_places(folder: &str) -> anyhow::Result<()> {
    let (_, problems) = Places::load(folder)
        .with_context(|| format!("the gateway would refuse the places of {folder}"))?;
    let lines: Vec<String> = problems.iter().map(ToString::to_string).collect();
    ensure!(
        lines.is_empty(),
        "the address search would leave out these places:\n{}",
        lines.join("\n")
    );
    let Some(mut rows) = hexcab_cities::folder::own_places(folder)? else {
        return Ok(());
    };
    if let Some(note) = hexcab_table::unused_note(&PlaceList::unused_columns(&rows)?) {
        println!("{folder}/{OWN_PLACES_FILE}: {note}");
    }
    while rows.next_row()?.is_some() {}
    if let Some(line) = rows.not_utf8() {
        println!(
            "{folder}/{OWN_PLACES_FILE}:{line}: the line is not UTF-8, so its encoding is guessed, which can garble letters such as Ł; save the file as \"CSV UTF-8\""
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::{fs, process::ExitCode};

    use hexcab_cities::city::CITY_FILE;
    use tempfile::TempDir;

    use super::{super::run, *};

    const RULES: &str = include_str!("../../../../../../infra/cities/sf/city.toml");
    const FORECAST: &str = include_str!("../../../../../../infra/cities/sf/forecast.json");

    fn rules(id: &str) -> String {
        RULES.replacen("id = \"sf\"", &format!("id = \"{id}\""), 1)
    }

    /// The chart's check of San Francisco and of the city `bay`, which has this file.
    fn with_file(name: &str, text: &str) -> (TempDir, CheckArguments) {
        let cities = tempfile::tempdir().unwrap();
        let bay = cities.path().join("bay");
        fs::create_dir_all(bay.join(name).parent().unwrap()).unwrap();
        fs::write(bay.join(CITY_FILE), rules("bay")).unwrap();
        fs::write(bay.join(name), text).unwrap();
        let arguments = CheckArguments {
            files: vec!["sf".to_owned(), bay.display().to_string()],
            all_files: true,
            language: Some(String::new()),
            named_by_id: true,
            real: false,
        };
        (cities, arguments)
    }

    fn assert_refused(arguments: &CheckArguments, expected: &str) {
        let error = format!("{:#}", run(arguments).expect_err(expected));
        assert!(error.contains(expected), "{error}");
    }

    #[test]
    fn valid_rules_do_not_hide_a_folder_that_a_service_would_refuse() {
        let other_company =
            rules("bay") + "[company]\nname = \"Bay Cabs\"\nreceipt_prefix = \"SF\"";
        for (file, text, expected) in [
            ("forecast.json", FORECAST, "belongs to the city sf"),
            ("profile/source.txt", "copied", "cannot load the profile"),
            ("messages/en.toml", "[sms", "en.toml: line 1"),
            (
                OWN_PLACES_FILE,
                "lat,lon,name\n,,Bakery",
                "own-places.csv:2",
            ),
            (CITY_FILE, &other_company, "the same company.receipt_prefix"),
            (CITY_FILE, &rules("rome"), "has the id rome"),
        ] {
            let (_cities, arguments) = with_file(file, text);
            assert_refused(&arguments, expected);
            let only_rules = CheckArguments {
                files: arguments.files,
                ..CheckArguments::default()
            };
            assert_eq!(run(&only_rules).unwrap(), ExitCode::SUCCESS);
        }
    }

    #[test]
    fn every_city_needs_texts_in_the_language_of_notification() {
        let (_cities, mut arguments) = with_file(CITY_FILE, &rules("bay"));
        assert_eq!(run(&arguments).unwrap(), ExitCode::SUCCESS);
        arguments.language = Some("fr".to_owned());
        assert_refused(&arguments, "has no file messages/fr.toml");
    }

    #[test]
    fn a_file_is_not_taken_for_a_folder() {
        let (_cities, mut arguments) = with_file(CITY_FILE, &rules("bay"));
        arguments.files[1].push_str("/city.toml");
        assert_refused(&arguments, "name the directory of the city");
    }
}
