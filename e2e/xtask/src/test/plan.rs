//! Decides in which order the test binaries start: the longest first, so that none of them runs
//! alone at the end, unless it has to.

use std::{cmp::Reverse, path::Path};

use super::admission::Load;
use crate::{artifacts::TestBinary, compile::SCENARIOS};

/// It is small, and computes for long on one processor.
const TRIP_MODEL: &str = "hexcab_trip_model";
/// The scenarios that start cities of their own.
const OWN_CITIES: &str = "own";
/// The scenarios that need the whole machine.
const ALONE: &str = "alone";

/// One run of a test binary.
#[derive(Debug)]
pub struct Job {
    /// Its place in the order, from 0.
    pub position: usize,
    pub binary: TestBinary,
    /// `None` for everything but the scenarios.
    pub group: Option<String>,
}

impl Job {
    pub fn name(&self, root: &Path) -> String {
        let package = &self.binary.package;
        let folder = package.strip_prefix(root).unwrap_or(package);
        let name = format!("{}: {}", folder.display(), self.file_name());
        match &self.group {
            Some(group) => format!("{name} in the group {group}"),
            None => name,
        }
    }

    pub(super) fn load(&self) -> Load {
        match self.group.as_deref() {
            Some(OWN_CITIES) => Load::OwnCities,
            Some(ALONE) => Load::WholeMachine,
            Some(_) => Load::SharedCity,
            None => Load::Tests,
        }
    }

    pub fn log_name(&self) -> String {
        let group = self.group.as_deref().unwrap_or("out");
        format!("{}.{group}", self.file_name())
    }

    fn file_name(&self) -> impl std::fmt::Display {
        self.binary.file.file_name().unwrap_or_default().display()
    }
}

/// The scenarios in each of the groups, which are separated by spaces, then the model of a trip,
/// then the others by the size of their files, and last the scenarios that run alone.
pub fn jobs(
    mut binaries: Vec<TestBinary>,
    groups: &str,
    size_bytes: impl Fn(&Path) -> u64,
) -> Vec<Job> {
    binaries.sort_by_cached_key(|binary| {
        Reverse((
            binary.target == SCENARIOS,
            binary.target == TRIP_MODEL,
            size_bytes(&binary.file),
        ))
    });
    let mut runs = Vec::new();
    for binary in &binaries {
        let groups = if binary.target == SCENARIOS {
            groups.split_whitespace().map(Some).collect()
        } else {
            vec![None]
        };
        runs.extend(groups.into_iter().map(|group| (binary, group)));
    }
    runs.sort_by_key(|(_, group)| *group == Some(ALONE));
    runs.into_iter()
        .enumerate()
        .map(|(position, (binary, group))| Job {
            position,
            binary: binary.clone(),
            group: group.map(str::to_owned),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_scenarios_start_first_then_the_model_then_the_largest_binary() {
        let binaries = [
            "small",
            TRIP_MODEL,
            "the_largest_of_all_binaries",
            SCENARIOS,
        ]
        .map(|target| TestBinary {
            target: target.to_owned(),
            package: "/hexcab/e2e".into(),
            file: format!("/hexcab/target/{target}-1f").into(),
        });
        let size = |file: &Path| file.as_os_str().len() as u64;
        let names: Vec<String> = jobs(binaries.to_vec(), "local embedded own alone", size)
            .iter()
            .map(|job| job.name(Path::new("/hexcab")))
            .collect();
        assert_eq!(
            names,
            [
                "e2e: scenarios-1f in the group local",
                "e2e: scenarios-1f in the group embedded",
                "e2e: scenarios-1f in the group own",
                "e2e: hexcab_trip_model-1f",
                "e2e: the_largest_of_all_binaries-1f",
                "e2e: small-1f",
                "e2e: scenarios-1f in the group alone",
            ]
        );
    }
}
