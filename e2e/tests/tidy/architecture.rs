//! The invariants of ARCHITECTURE.md that show in manifests and sources.

mod capabilities;

use crate::{assert_no_violations, files, name, root};

/// The crates that a manifest needs outside of its tests.
fn dependencies(manifest: &str) -> Vec<&str> {
    manifest
        .lines()
        .skip_while(|line| *line != "[dependencies]")
        .skip(1)
        .take_while(|line| !line.starts_with('['))
        .filter_map(|line| line.split(['.', ' ', '=']).next())
        .filter(|name| !name.is_empty() && !name.starts_with('#'))
        .collect()
}

fn manifest(folder: &str) -> String {
    std::fs::read_to_string(root().join(folder).join("Cargo.toml")).unwrap()
}

/// The lines with one of these words in the product code of some folders. Comments and tests do
/// not count.
fn lines_with(words: &[&str], folders: &[&str]) -> Vec<String> {
    let mut found = Vec::new();
    for (path, text) in files(folders, "rs") {
        let name = name(&path);
        if name.contains("/tests") {
            continue;
        }
        let lines = text
            .lines()
            .take_while(|line| *line != "mod tests {")
            .map(str::trim)
            .filter(|line| !line.starts_with("//") && words.iter().any(|word| line.contains(word)));
        found.extend(lines.map(|line| format!("{name}: {line}")));
    }
    found
}

/// The lines with one of these words in the `domain` modules of some services.
fn rules_with(words: &[&str], services: &[&str]) -> Vec<String> {
    let is_rule = |line: &String| {
        let file = line.split(':').next().unwrap();
        ["/domain/", "/domain.rs", "/refusal.rs"]
            .iter()
            .any(|part| file.contains(part))
    };
    services
        .iter()
        .flat_map(|service| lines_with(words, &[&format!("services/{service}/src")]))
        .filter(is_rule)
        .collect()
}

const SERVICES: [&str; 8] = [
    "dispatch",
    "gateway",
    "identity",
    "location",
    "notification",
    "payment",
    "pricing",
    "trip",
];

#[test]
fn no_service_depends_on_a_service() {
    let mut violations = Vec::new();
    for (path, text) in files(&["services", "libs", "e2e"], "toml") {
        let name = name(&path);
        // The command line can run every service, each as a process of its own. `./dev api` reads
        // the gateway's routes.
        if ["services/cli/Cargo.toml", "e2e/api/Cargo.toml"].contains(&name.as_str()) {
            continue;
        }
        for service in SERVICES.into_iter().chain(["cli"]) {
            let package = format!("hexcab-{service}");
            // Tests count, too: they are the first place where such a dependency is convenient.
            let depends = text
                .lines()
                .any(|line| line.split(['.', ' ', '=']).next() == Some(&package));
            if depends && !name.starts_with(&format!("services/{service}/")) {
                violations.push(format!("{name} depends on {package}"));
            }
        }
    }
    assert_no_violations(violations);
}

#[test]
fn every_folder_of_services_is_checked_here() {
    let unknown = std::fs::read_dir(root().join("services"))
        .unwrap()
        .map(|entry| entry.unwrap().file_name().display().to_string())
        .filter(|name| !SERVICES.contains(&name.as_str()) && name != "cli" && name != "web");
    assert_no_violations(unknown.collect());
}

#[test]
fn the_product_depends_on_no_code_for_tests() {
    let mut violations = Vec::new();
    for (path, text) in files(&["services", "libs"], "toml") {
        for dependency in dependencies(&text) {
            if ["hexcab-e2e", "hexcab-testkit"].contains(&dependency) {
                violations.push(format!("{} depends on {dependency}", name(&path)));
            }
        }
    }
    assert_no_violations(violations);
}

#[test]
fn crates_have_no_dependency_that_their_invariant_forbids() {
    let effects = ["hexcab-chassis", "hexcab-proto", "tokio", "rand", "sqlx"];
    let rules: [(&str, &[&str], &str); 6] = [
        ("libs/types", &effects, "has no I/O, clock or randomness"),
        ("libs/matching", &effects, "is pure and deterministic"),
        ("libs/places", &["reqwest", "hyper"], "needs no network"),
        (
            "services/dispatch",
            &["hexcab-pg", "sqlx"],
            "has no database",
        ),
        (
            "services/gateway",
            &["hexcab-pg", "sqlx"],
            "has no database",
        ),
        (
            "libs/tools/simulator",
            &["hexcab-bus", "hexcab-pg"],
            "uses the public API only",
        ),
    ];
    for (folder, forbidden, invariant) in rules {
        let manifest = manifest(folder);
        let needed = dependencies(&manifest);
        assert!(needed.contains(&"hexcab-types") || folder == "libs/types");
        for name in forbidden {
            assert!(
                !needed.contains(name),
                "{folder} {invariant}, but needs {name}"
            );
        }
    }
}

#[test]
fn simulated_people_call_only_the_gateway() {
    let public = ["caller", "city", "driver_app", "driver_trip", "rider_app"]
        .map(|service| format!("{service}_service_client"));
    let mut clients = lines_with(
        &["_service_client"],
        &[
            "libs/tools/client/src",
            "libs/tools/simulator/src",
            "services/cli/src/story",
        ],
    );
    clients.retain(|line| !public.iter().any(|client| line.contains(client)));
    assert_no_violations(clients);
}

#[test]
fn rules_have_no_io_clock_or_randomness() {
    let effects = [
        "sqlx",
        "tonic",
        "tokio::",
        ".await",
        "std::fs",
        "Clock",
        "Instant::now",
        "rand::rng",
        "rand::random",
        "now_v7",
        "new_v4",
    ];
    let mut violations = lines_with(
        &effects,
        &["libs/types/src", "libs/matching/src", "libs/market/src"],
    );
    let services = [
        "dispatch",
        "identity",
        "notification",
        "payment",
        "pricing",
        "trip",
    ];
    violations.extend(rules_with(&effects, &services));
    assert_no_violations(violations);
}

#[test]
fn the_rules_of_trips_and_money_know_no_protobuf() {
    assert_no_violations(rules_with(&["hexcab_proto", "prost"], &["trip", "payment"]));
}

#[test]
fn services_get_their_settings_from_the_chassis() {
    let folders = SERVICES.map(|service| format!("services/{service}/src"));
    let mut reads = lines_with(&["env::var"], &folders.each_ref().map(String::as_str));
    // A service that starts another program has to pass this on.
    reads.retain(|line| !line.contains("\"PATH\""));
    assert_no_violations(reads);
}

#[test]
fn kafka_transactions_are_not_used() {
    let words = ["init_transactions", "transactional.id"];
    assert_no_violations(lines_with(&words, &["libs/bus/src"]));
}

#[test]
fn plain_cargo_tests_every_library_and_service() {
    let manifest = manifest(".");
    let listed = |key: &str| -> std::collections::BTreeSet<&str> {
        manifest
            .lines()
            .skip_while(|line| !line.starts_with(key))
            .skip(1)
            .take_while(|line| *line != "]")
            .filter(|line| !line.contains("\"e2e"))
            .collect()
    };
    assert_eq!(listed("default-members"), listed("members"));
}
