//! The names in the documentation exist: links, files, settings, metrics, columns, functions and so
//! on.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
};

use hexcab_stack::services::Service;
use hexcab_testkit::documentation::{Page, pages, repository};
use serde_json::Value;

use super::assert_none;

/// Folders with files that are not ours, or that are built.
const LEFT_OUT: [&str; 4] = ["node_modules", "target", "dist", ".git"];
/// Names that no source contains: other systems define them, the reader chooses them, they are
/// derived, or the release notes retire them.
const NOT_IN_A_SOURCE: &[&str] = &[
    "AUTH_TOKEN",
    "COMPOSE_FILE",
    "COMPOSE_PROFILES",
    "FILE_ERASED",
    "KIND_expires",
    "KIND_number",
    "LOCATION_GRPC",
    "TRIP_GRPC",
    "berlin.csv.gz",
    "bus_tables.kept_from",
    "compose.override.yaml",
    "entries_2027_03",
    "features.sh",
    "hexcab_archive",
    "hexcab_kafka",
    "hexcab_location_NAME",
    "hexcab_scylla",
    "hexcab_trip_state",
    "max_locks_per_transaction",
    "messages_2027_03",
    "messages_first",
    "navigator.credentials",
    "otel.sdk.log.created",
    "payment.hold",
    "payment_declined",
    "pg_drop_replication_slot",
    "pg_monitor",
    "pg_wal",
    "planned.csv",
    "rider_changed_mind",
    "rider_waited_too_long",
    "stripe.env",
    "tokens.refreshToken",
    "trip.startCode",
    "trips_2027_03",
];

/// All files of the repository, relative to its root.
fn files() -> Vec<PathBuf> {
    let root = repository();
    let mut open = vec![root.clone()];
    let mut files = Vec::new();
    while let Some(path) = open.pop() {
        if LEFT_OUT.iter().any(|name| path.ends_with(name)) {
            continue;
        }
        if path.is_dir() {
            open.extend(
                fs::read_dir(&path)
                    .unwrap()
                    .map(|entry| entry.unwrap().path()),
            );
        } else {
            files.push(path.strip_prefix(&root).unwrap().to_owned());
        }
    }
    files
}

/// The id that GitHub gives a heading.
fn anchor(heading: &str) -> String {
    let heading = heading
        .trim_start_matches('#')
        .trim()
        .to_lowercase()
        .replace(' ', "-");
    heading.replace(
        |letter: char| !letter.is_alphanumeric() && !"-_".contains(letter),
        "",
    )
}

#[test]
fn links_lead_to_existing_pages_and_headings() {
    let pages = pages();
    let mut count = 0;
    let mut wrong = Vec::new();
    for page in &pages {
        let folder = Path::new(&page.name).parent().unwrap();
        let links = page
            .text
            .split("](")
            .skip(1)
            .filter_map(|rest| rest.split(')').next());
        for link in links.filter(|link| !link.contains("://")) {
            count += 1;
            let (file, heading) = link.split_once('#').unwrap_or((link, ""));
            let target = match file {
                "" => repository().join(&page.name),
                _ => repository().join(folder).join(file),
            };
            let has_heading = || {
                let text = fs::read_to_string(&target).unwrap_or_default();
                text.lines()
                    .any(|line| line.starts_with('#') && anchor(line) == heading)
            };
            if !target.exists() || !heading.is_empty() && !has_heading() {
                wrong.push(format!("{}: {link}", page.name));
            }
        }
    }
    assert!(count > 300, "only {count} links were found");
    assert_none(wrong);
}

/// The settings of all services, such as `recording.dir`. Those that are a table or have no value
/// can have further parts.
fn settings() -> BTreeMap<String, bool> {
    fn add(value: &Value, path: &str, settings: &mut BTreeMap<String, bool>) {
        let fields = value.as_object();
        for (name, field) in fields.into_iter().flatten() {
            add(field, &format!("{path}.{name}"), settings);
        }
        let is_open = value.is_null() || fields.is_some_and(serde_json::Map::is_empty);
        settings.insert(path.trim_start_matches('.').to_owned(), is_open);
    }
    let mut settings = BTreeMap::new();
    for service in Service::ALL {
        add(&super::settings::defaults(service), "", &mut settings);
    }
    settings
}

fn is_setting(settings: &BTreeMap<String, bool>, name: &str) -> bool {
    let is_known = |name: &str| {
        let parents = name.match_indices('.').map(|(at, _)| &name[..at]);
        settings.contains_key(name)
            || parents
                .into_iter()
                .any(|parent| settings.get(parent) == Some(&true))
    };
    // The path of a file with the value.
    is_known(name) || name.strip_suffix("_file").is_some_and(is_known)
}

/// The words in a text that look like a name, such as `recording.dir`. It splits bytes, because the
/// sources have ten million.
fn names(text: &str) -> impl Iterator<Item = &str> {
    let is_part = |byte: &u8| matches!(byte, b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'_' | b'.');
    text.as_bytes()
        .split(move |byte| !is_part(byte))
        .filter(|word| word.contains(&b'_') || word.contains(&b'.'))
        .filter_map(|name| Some(str::from_utf8(name).ok()?.trim_matches('.')))
        .filter(|name| name.contains(['_', '.']))
}

/// Whether a word is a pattern such as `hexcab_VERSION_ARCH.deb`.
fn is_package_file(word: &str) -> bool {
    word.starts_with("hexcab") && word.contains("_VERSION")
}

/// The names that a page writes as code. Of the code blocks it is only settings. `Ping.driver_id`
/// is a field of a proto, and not a name here.
fn names_in(page: &Page) -> BTreeSet<String> {
    let spans = page.spans().flat_map(|code| {
        // Paths have a test of their own, and addresses belong to the reader.
        code.split(' ')
            .filter(|word| !word.contains(['/', '@', '…', '*']))
            .filter(|word| !is_package_file(word))
            .flat_map(names)
            .map(str::to_owned)
            .collect::<Vec<_>>()
    });
    let settings = page
        .blocks()
        .flat_map(|(_, code)| names(code))
        .filter(|name| name.starts_with("HEXCAB_"));
    let is_whole = |name: &String| {
        let first: fn(char) -> bool = if name.contains('.') {
            char::is_lowercase
        } else {
            char::is_alphabetic
        };
        name.starts_with(first) && !name.ends_with('_')
    };
    spans
        .chain(settings.map(str::to_owned))
        .filter(is_whole)
        .collect()
}

#[test]
fn names_in_the_documentation_are_defined() {
    let files = files();
    let settings = settings();
    let mut unknown: BTreeMap<String, String> = BTreeMap::new();
    for page in pages() {
        unknown.extend(
            names_in(&page)
                .into_iter()
                .map(|name| (name, page.name.clone())),
        );
    }
    assert!(
        unknown.len() > 1000,
        "only {} names were found",
        unknown.len()
    );
    let city_rules = fs::read_to_string(repository().join("docs/reference/city-toml.md")).unwrap();
    let helm = fs::read_to_string(repository().join("infra/helm/values.yaml")).unwrap();
    let file_names: BTreeSet<_> = files
        .iter()
        .filter_map(|file| file.file_name()?.to_str())
        .collect();
    unknown.retain(|name, _| {
        let setting = name
            .strip_prefix("HEXCAB_")
            .map(|name| name.replace("__", ".").to_lowercase());
        let is_in_helm = || {
            name.split('.')
                .all(|part| helm.contains(&format!("{part}:")))
        };
        !(is_setting(&settings, setting.as_deref().unwrap_or(name))
            || file_names.contains(name.as_str())
            || city_rules.contains(&format!("`{name}`"))
            || name.contains('.') && is_in_helm())
    });
    let endings = ["rs", "ts", "tsx", "toml", "proto", "sql", "yaml", "yml"];
    let is_source = |file: &&PathBuf| match file.extension() {
        // This file has the exceptions.
        Some(ending) => {
            (endings.iter().any(|known| ending == *known)
                || file.starts_with("infra/grafana")
                || file.starts_with("infra/dev"))
                && !file.ends_with("documentation/names.rs")
        }
        None => file.ends_with("dev"),
    };
    for file in files.iter().filter(is_source) {
        let text = fs::read_to_string(repository().join(file)).unwrap();
        for name in names(&text) {
            unknown.remove(name);
            name.split('.').for_each(|part| drop(unknown.remove(part)));
        }
    }
    let mut wrong = Vec::new();
    for name in NOT_IN_A_SOURCE {
        if unknown.remove(*name).is_none() {
            wrong.push(format!("NOT_IN_A_SOURCE does not need {name}"));
        }
    }
    wrong.extend(unknown.iter().map(|(name, page)| format!("{page}: {name}")));
    assert_none(wrong);
}

#[test]
fn files_of_the_repository_in_the_documentation_exist() {
    let files = files();
    let known: BTreeSet<&Path> = files.iter().flat_map(|file| file.ancestors()).collect();
    // A name without its first folders is enough, such as `domain/decide.rs`.
    let exists =
        |name: &str| known.iter().any(|path| path.ends_with(name)) || name.contains("/dist");
    let ours = ["docs/", "e2e/", "infra/", "libs/", "proto/", "services/"];
    let mut count = 0;
    let mut unknown = Vec::new();
    for page in pages() {
        for code in page.spans() {
            let is_source = code.contains('/')
                && [".rs", ".ts", ".sql", ".proto"]
                    .iter()
                    .any(|end| code.ends_with(end));
            if !is_source && !ours.iter().any(|folder| code.starts_with(folder))
                || code.contains(' ')
            {
                continue;
            }
            count += 1;
            if !exists(code.trim_end_matches('/')) {
                unknown.push(format!("{}: {code}", page.name));
            }
        }
    }
    assert!(count > 80, "only {count} files were found");
    assert_none(unknown);
}
