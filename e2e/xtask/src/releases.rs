//! The numbers and commits of the releases, from the workspace's manifest.

use anyhow::Context as _;

const MANIFEST: &str = include_str!("../../../Cargo.toml");

/// Each number with its commit, oldest first.
fn all() -> impl Iterator<Item = (&'static str, &'static str)> {
    MANIFEST
        .lines()
        .skip_while(|line| *line != "[workspace.metadata.releases]")
        .skip(1)
        .map_while(|line| line.split_once(" = "))
        .map(|(number, commit)| (number.trim_matches('"'), commit.trim_matches('"')))
}

/// The commit of a release's number, or of `last`. Any other name is a revision of git.
pub(crate) fn commit(name: &str) -> anyhow::Result<&str> {
    let release = match name {
        "last" => all().last(),
        _ if name.starts_with("0.") => all().find(|(number, _)| *number == name),
        _ => return Ok(name),
    };
    release.map(|(_, commit)| commit).with_context(|| {
        let numbers: Vec<&str> = all().map(|(number, _)| number).collect();
        format!(
            "there is no release {name}; use one of {}",
            numbers.join(", ")
        )
    })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    const VERSION: &str = env!("CARGO_PKG_VERSION");

    #[test]
    fn a_release_is_named_by_its_number_or_its_commit() {
        let (number, hash) = all().last().unwrap();
        assert_eq!(
            [commit(number).unwrap(), commit("last").unwrap()],
            [hash; 2]
        );
        assert_eq!(commit("HEAD~2").unwrap(), "HEAD~2");
        assert!(commit("0.9.9").unwrap_err().to_string().contains(number));
    }

    #[test]
    fn every_release_has_a_sample_of_its_data() {
        let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../samples");
        for (number, _) in all() {
            let sample = samples.join(format!("{number}.tar.gz"));
            assert!(sample.exists(), "run ./dev sample {number}");
        }
    }

    #[test]
    fn the_numbers_count_up_to_this_version() {
        for (patch, number) in (1..).zip(all().map(|(number, _)| number).chain([VERSION])) {
            assert_eq!(number, format!("0.1.{patch}"));
        }
    }

    #[test]
    fn the_release_notes_begin_with_the_table_of_releases() {
        let rows: String = all()
            .map(|(number, commit)| format!("| {number} | `{commit}` |\n"))
            .collect();
        let table = format!("|---|---|\n{rows}| {VERSION} | in development |\n");
        let notes = include_str!("../../../docs/operate/release-notes.md");
        assert!(notes.contains(&table), "the release notes need:\n{table}");
    }

    #[test]
    fn compose_and_the_chart_name_the_images_of_this_version() {
        let settings = include_str!("../../../infra/.env");
        assert!(settings.contains(&format!("\nHEXCAB_VERSION={VERSION}\n")));
        let chart = include_str!("../../../infra/helm/Chart.yaml");
        assert!(chart.contains(&format!("\nversion: {VERSION}\nappVersion: {VERSION}\n")));
    }
}
