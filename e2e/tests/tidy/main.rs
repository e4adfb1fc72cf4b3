//! Checks the repository's conventions by reading its files.

#![allow(clippy::unwrap_used, reason = "a failed test panics")]

mod architecture;
mod build_hook;
mod calls;
mod event_kinds;
mod idiom;

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use hexcab_e2e::{guards, reference, telemetry};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// Reads all files with this extension in these folders.
fn files(folders: &[&str], ending: &str) -> Vec<(PathBuf, String)> {
    let mut found = Vec::new();
    let mut open: Vec<PathBuf> = folders.iter().map(|folder| root().join(folder)).collect();
    while let Some(path) = open.pop() {
        // The packages of the web apps are not ours.
        if path.ends_with("node_modules") {
            continue;
        }
        if path.is_dir() {
            open.extend(
                std::fs::read_dir(&path)
                    .unwrap()
                    .map(|entry| entry.unwrap().path()),
            );
        } else if path.extension().is_some_and(|own| own == ending) {
            let text = std::fs::read_to_string(&path).unwrap();
            found.push((path, text));
        }
    }
    assert!(!found.is_empty());
    found
}

fn name(path: &Path) -> String {
    path.strip_prefix(root()).unwrap().display().to_string()
}

#[track_caller]
fn assert_no_violations(violations: Vec<String>) {
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

#[test]
fn every_source_file_begins_with_a_description() {
    let sources = files(&["libs", "services", "e2e"], "rs");
    assert_no_violations(
        sources
            .iter()
            .filter(|(_, text)| !text.starts_with("//!"))
            .map(|(path, _)| name(path))
            .collect(),
    );
}

/// They would compile for clippy and never run.
#[test]
fn a_library_without_a_test_binary_has_no_unit_tests() {
    let folders = ["libs", "services", "e2e"];
    let is_untested = |manifest: &str| {
        let mut tables = manifest.split("\n[");
        tables.any(|table| table.starts_with("lib]") && table.contains("\ntest = false"))
    };
    let untested: Vec<PathBuf> = files(&folders, "toml")
        .into_iter()
        .filter(|(_, manifest)| is_untested(manifest))
        .map(|(path, _)| path.with_file_name("src"))
        .collect();
    assert!(!untested.is_empty());
    let violations = files(&folders, "rs").into_iter().filter(|(path, text)| {
        text.contains("#[cfg(test)]") && untested.iter().any(|source| path.starts_with(source))
    });
    assert_no_violations(violations.map(|(path, _)| name(&path)).collect());
}

/// `./dev test` runs no examples in comments. For 45 crates, rustdoc would need more time than most
/// tests.
#[test]
fn examples_in_comments_are_marked_as_text() {
    let is_fence = |line: &&str| line.starts_with("//! ```") || line.starts_with("/// ```");
    let violations = files(&["libs", "services", "e2e"], "rs")
        .into_iter()
        .filter(|(_, text)| {
            // Every second fence ends an example.
            let mut begins = text.lines().map(str::trim).filter(is_fence).step_by(2);
            begins.any(|line| line.ends_with("```") || line.ends_with("```rust"))
        });
    assert_no_violations(violations.map(|(path, _)| name(&path)).collect());
}

/// Otherwise `./dev test NAME` compiles dependencies a second time.
#[test]
fn the_package_of_features_has_those_of_a_whole_build() {
    let features = |selection: &str| -> BTreeSet<String> {
        let tree = std::process::Command::new(env!("CARGO"))
            .args(["tree", "--locked", "--offline", selection])
            .args(["--prefix", "none", "--format", "{p} {f}"])
            .output()
            .unwrap();
        assert!(tree.status.success(), "{tree:?}");
        let tree = String::from_utf8(tree.stdout).unwrap();
        tree.lines()
            .map(|line| line.trim_end_matches("(*)").trim().to_owned())
            // A package without a library cannot be a dependency.
            .filter(|line| {
                ![
                    "xtask",
                    "hexcab-api-check",
                    "hexcab-metropolis",
                    "hexcab-positions",
                ]
                .iter()
                .any(|name| line.starts_with(name))
            })
            .collect()
    };
    let listed = features("--package=hexcab-features");
    let missing = features("--workspace")
        .into_iter()
        .filter(|line| !line.is_empty() && !listed.contains(line))
        .map(|line| format!("e2e/features/Cargo.toml lacks {line}"));
    assert_no_violations(missing.collect());
}

#[test]
fn every_proto_is_in_the_folder_of_its_package() {
    let protos = files(&["proto/hexcab"], "proto");
    let misplaced = protos.iter().filter(|(path, text)| {
        let package = text
            .lines()
            .find_map(|line| line.strip_prefix("package ")?.strip_suffix(';'));
        let folder = name(path.parent().unwrap())
            .replace("proto/", "")
            .replace('/', ".");
        package != Some(folder.as_str())
    });
    assert_no_violations(misplaced.map(|(path, _)| name(path)).collect());
}

/// Every RPC as (file, name, request, response).
fn rpcs() -> Vec<(String, String, String, String)> {
    let mut all = Vec::new();
    for (path, text) in files(&["proto/hexcab"], "proto") {
        for line in text
            .lines()
            .filter_map(|line| line.trim().strip_prefix("rpc "))
        {
            let parts: Vec<&str> = line.split(['(', ')']).collect();
            let message = |text: &str| text.trim_start_matches("stream ").to_owned();
            all.push((
                name(&path),
                parts[0].to_owned(),
                message(parts[1]),
                message(parts[3]),
            ));
        }
    }
    assert!(all.len() > 20, "{all:?}");
    all
}

#[test]
fn every_rpc_has_messages_of_its_own() {
    let violations = rpcs().into_iter().filter(|(_, rpc, request, response)| {
        *request != format!("{rpc}Request") || *response != format!("{rpc}Response")
    });
    assert_no_violations(
        violations
            .map(|(file, rpc, ..)| format!("{file}: {rpc}"))
            .collect(),
    );
}

#[test]
fn every_mutation_has_a_request_id() {
    let reads = [
        "Get", "List", "Find", "Search", "Check", "Count", "Sum", "Explain", "Watch", "Sample",
    ];
    // Only the newest ping counts, so that repeating one is harmless. The messages of a session
    // have their own IDs. A refresh token identifies its request, and a session can end only once.
    // A sign-in that begins twice leaves a challenge that nobody answers and that expires. A rating
    // replaces the earlier one, and newer queues the older ones. Work that is recorded twice counts
    // once. A fleet replaces its earlier data, a driver who is moved twice is in the same fleet,
    // and an offer between fleets ends only once, like the claim of an objection. Trips that are
    // booked or changed together have a request id each. A block exists or not, and a report about a vehicle
    // replaces the last one. Authorizing an order and exporting the books only read. A position is
    // saved once.
    let others = [
        "StreamPings",
        "ReportPings",
        "OpenSession",
        "RefreshSession",
        "EndSessions",
        "SignOut",
        "PreparePasskey",
        "PreparePasskeySignIn",
        "StartSingleSignOn",
        "RateTrip",
        "SaveQueues",
        "SaveFairShares",
        "EraseTracks",
        "RecordWork",
        "RefreshOnlineDrivers",
        "SaveFleet",
        "MoveDriver",
        "EndHandover",
        "ReleaseObjection",
        "BookTrips",
        "ChangeBookings",
        "CreateBlock",
        "DeleteBlock",
        "ReportVehicleUse",
        "AuthorizeOrder",
        "ExportBooks",
        "StreamBooks",
    ];
    let protos = files(&["proto/hexcab"], "proto");
    let violations = rpcs().into_iter().filter(|(_, rpc, request, _)| {
        let reads =
            reads.iter().any(|verb| rpc.starts_with(verb)) || others.contains(&rpc.as_str());
        let message = protos.iter().find_map(|(_, text)| {
            let (_, after) = text.split_once(&format!("message {request} {{"))?;
            after.split_once("\n}").map(|(fields, _)| fields)
        });
        !reads && !message.unwrap_or_default().contains("string request_id")
    });
    assert_no_violations(
        violations
            .map(|(file, rpc, ..)| format!("{file}: {rpc}"))
            .collect(),
    );
}

#[test]
fn every_enum_begins_with_unspecified() {
    let mut violations = Vec::new();
    for (path, text) in files(&["proto/hexcab"], "proto") {
        for body in text.split("\nenum ").skip(1) {
            let first = body.lines().nth(1).unwrap_or_default();
            if !first.contains("_UNSPECIFIED = 0;") {
                violations.push(format!("{}: {first}", name(&path)));
            }
        }
    }
    assert_no_violations(violations);
}

#[test]
fn dependency_versions_are_only_in_the_workspace_manifest() {
    let mut violations = Vec::new();
    for (path, text) in files(&["services", "libs", "e2e"], "toml") {
        let dependencies = text
            .split_once("dependencies]")
            .map(|(_, after)| after)
            .unwrap_or_default();
        violations.extend(
            dependencies
                .lines()
                .filter(|line| line.contains("version ="))
                .map(|line| format!("{}: {line}", name(&path))),
        );
    }
    assert_no_violations(violations);
}

#[test]
fn everything_named_in_guards_md_exists() {
    let mut violations = Vec::new();
    for rule in guards::rules(&root()).unwrap() {
        let folder = root().join(&rule.folder);
        let migrations = guards::sources(&folder.join("migrations"), "sql").unwrap();
        let sources = guards::sources(&folder, "rs").unwrap();
        let is_function = |name: &String| {
            let files = guards::defined_in(&root(), &rule.folder, name).unwrap();
            !files.is_empty()
        };
        let is_in_database = |name: &String| {
            migrations
                .iter()
                .any(|(_, text)| guards::has_word(text, name))
        };
        let is_test = |name: &String| {
            let head = format!("fn {name}(");
            sources.iter().any(|(_, text)| text.contains(&head))
        };
        assert!(!rule.tests.is_empty(), "{} has no test", rule.id);
        let missing = (rule.functions.iter().filter(|name| !is_function(name)))
            .chain(rule.constraints.iter().filter(|name| !is_in_database(name)))
            .chain(rule.tests.iter().filter(|name| !is_test(name)));
        violations.extend(missing.map(|name| format!("{}: no {name} in {}", rule.id, rule.folder)));
    }
    assert_no_violations(violations);
}

#[test]
fn guards_md_has_the_nine_trip_invariants() {
    let rules = guards::rules(&root()).unwrap();
    let is_listed = |id: &String| rules.iter().any(|rule| rule.id == *id);
    let invariants = (1..=9).map(|number| format!("I{number}"));
    assert_no_violations(invariants.filter(|id| !is_listed(id)).collect());
}

#[test]
fn telemetry_md_lists_every_instrument() {
    let page = std::fs::read_to_string(root().join("docs/reference/metrics.md")).unwrap();
    let instruments = hexcab_e2e::telemetry::instruments(&root()).unwrap();
    assert!(
        hexcab_e2e::telemetry::page(&page, &instruments).unwrap() == page,
        "docs/reference/metrics.md is out of date; run `cargo run -p hexcab-e2e --bin telemetry`"
    );
}

#[test]
fn the_api_pages_match_the_protos() {
    let folder = root().join(reference::FOLDER);
    let read = |name: &str| std::fs::read_to_string(folder.join(name)).unwrap();
    let pages = reference::pages(&read(reference::INDEX)).unwrap();
    let written: BTreeSet<String> = reference::written(&root()).unwrap().into_iter().collect();
    let again = "run `cargo run -p hexcab-e2e --bin api`";
    assert_eq!(written, pages.keys().cloned().collect(), "{again}");
    let events = std::fs::read_to_string(root().join(reference::events::PAGE)).unwrap();
    assert!(
        reference::events::page(&events).unwrap() == events,
        "the topics are out of date; {again}"
    );
    for (name, page) in pages {
        assert!(
            read(&name) == page,
            "docs/api/{name} is out of date; {again}"
        );
    }
}

#[test]
fn every_rpc_has_an_example_and_existing_error_reasons() {
    let sources = files(&["libs", "services"], "rs");
    let quoted: BTreeSet<&str> = sources
        .iter()
        .flat_map(|(_, text)| text.split('"'))
        .collect();
    let mut violations = Vec::new();
    for rpc in reference::rpcs().unwrap() {
        if rpc.example.is_none() {
            violations.push(format!("{} has no example", rpc.path));
        }
        for (code, reasons) in &rpc.errors {
            let unknown = reasons
                .iter()
                .filter(|reason| !quoted.contains(reason.as_str()));
            violations.extend(unknown.map(|reason| format!("{}: {code} {reason}", rpc.path)));
        }
    }
    assert_no_violations(violations);
}

#[test]
fn every_alert_has_a_runbook_and_a_test() {
    let read = |path: &str| std::fs::read_to_string(root().join(path)).unwrap();
    let rules = read("infra/prometheus/alerts.yml");
    let tests = read("infra/prometheus/alerts.test.yml");
    let names: Vec<&str> = rules
        .lines()
        .filter_map(|line| line.trim().strip_prefix("- alert: "))
        .collect();
    assert!(names.len() > 5);
    for name in names {
        let page = format!("docs/runbooks/{name}.md");
        assert!(root().join(&page).exists(), "{page} is missing");
        assert!(rules.contains(&format!("runbook: {page}")), "{name}");
        let fires = format!("alertname: {name}\n        exp_alerts:\n");
        assert!(tests.contains(&fires), "{name} does not fire in any test");
    }
}

/// A board or an alert that queries a metric that does not exist would always be empty.
#[test]
fn every_metric_in_a_board_or_an_alert_is_documented() {
    let page = std::fs::read_to_string(root().join("docs/reference/metrics.md")).unwrap();
    let instruments = telemetry::instruments(&root()).unwrap();
    let mut known: BTreeSet<String> = instruments
        .iter()
        .flat_map(|(name, of)| telemetry::prometheus(name, of))
        .collect();
    // Metrics of the OpenTelemetry SDK, the collector and Prometheus itself.
    let named = page.split('`').skip(1).step_by(2);
    known.extend(named.map(|name| {
        if name.starts_with("otel.sdk.") {
            format!("{}_total", name.replace('.', "_"))
        } else {
            name.to_owned()
        }
    }));
    let mut queries: Vec<(String, String)> = Vec::new();
    for (path, text) in files(&["infra/grafana/boards"], "json") {
        let board: serde_json::Value = serde_json::from_str(&text).unwrap();
        let targets = board["panels"]
            .as_array()
            .unwrap()
            .iter()
            .flat_map(|panel| panel["targets"].as_array().into_iter().flatten());
        queries.extend(targets.map(|target| {
            let query = target["expr"].as_str().unwrap().to_owned();
            (name(&path), query)
        }));
    }
    let alerts = "infra/prometheus/alerts.yml";
    let rules = std::fs::read_to_string(root().join(alerts)).unwrap();
    for rule in rules.split("expr: ").skip(1) {
        let query = rule.split("labels:").next().unwrap().split("for:").next();
        queries.push((alerts.to_owned(), query.unwrap().to_owned()));
    }
    assert!(queries.len() > 60, "{}", queries.len());
    let unknown = queries.iter().flat_map(|(place, query)| {
        telemetry::metrics_in_query(query)
            .into_iter()
            .filter(|metric| !known.contains(metric))
            .map(move |metric| format!("{place}: {metric}"))
    });
    assert_no_violations(unknown.collect());
}

#[test]
fn cluster_images_are_pinned_in_infra_env() {
    let env = std::fs::read_to_string(root().join("infra/.env")).unwrap();
    let pinned: Vec<(&str, &str)> = env
        .lines()
        .filter_map(|line| line.split_once("_IMAGE="))
        .collect();
    for (name, image) in &pinned {
        let is_ours = *name == "HEXCAB";
        assert!(
            is_ours || image.contains(':') && !image.ends_with(":latest"),
            "{image}"
        );
    }
    for (path, text) in files(&["infra"], "yaml") {
        let loose: Vec<&str> = text
            .lines()
            .filter_map(|line| line.trim().strip_prefix("image: "))
            .filter(|image| !image.starts_with("${") && !image.starts_with("{{"))
            .collect();
        assert!(loose.is_empty(), "{}: {loose:?}", name(&path));
    }
    let dockerfile = std::fs::read_to_string(root().join("infra/Dockerfile")).unwrap();
    for argument in ["RUST", "BASE"] {
        let (_, image) = pinned.iter().find(|(name, _)| *name == argument).unwrap();
        assert!(
            dockerfile.contains(&format!("ARG {argument}_IMAGE={image}\n")),
            "{argument}"
        );
    }
}

/// The rows of the table of outages in e2e/README.md, each with the scenarios it names.
fn degraded_rows() -> Vec<(String, Vec<String>)> {
    let page = std::fs::read_to_string(root().join("e2e/README.md")).unwrap();
    let (_, outages) = page.split_once("\n## Outages").unwrap();
    let rows = outages.lines().filter(|line| {
        line.starts_with("| ") && !line.starts_with("| down |") && !line.starts_with("|---")
    });
    rows.map(|row| {
        let shown = row.trim_end_matches('|').rsplit('|').next().unwrap();
        let named = shown.split('`').skip(1).step_by(2).map(str::to_owned);
        (row.to_owned(), named.collect())
    })
    .collect()
}

#[test]
fn every_listed_outage_names_an_existing_scenario() {
    let main = std::fs::read_to_string(root().join("e2e/tests/scenarios/main.rs")).unwrap();
    let is_run = |name: &str| {
        main.lines()
            .any(|line| line.trim().ends_with(&format!(" {name},")))
    };
    let rows = degraded_rows();
    assert!(rows.len() > 15, "{rows:?}");
    let bare = rows.iter().filter(|(_, named)| named.is_empty());
    assert_no_violations(
        bare.map(|(row, _)| format!("no scenario is named in: {row}"))
            .collect(),
    );
    let named = rows.iter().flat_map(|(_, named)| named);
    assert_no_violations(named.filter(|name| !is_run(name)).cloned().collect());
}

#[test]
fn every_degraded_scenario_is_a_listed_outage() {
    let main = std::fs::read_to_string(root().join("e2e/tests/scenarios/main.rs")).unwrap();
    let named: Vec<String> = degraded_rows()
        .into_iter()
        .flat_map(|(_, named)| named)
        .collect();
    let scenarios: Vec<String> = main
        .lines()
        .filter_map(|line| {
            let name = line.trim().strip_suffix(',')?.rsplit(' ').next()?;
            name.starts_with("degraded::").then(|| name.to_owned())
        })
        .collect();
    assert!(scenarios.len() > 10, "{scenarios:?}");
    assert_no_violations(
        scenarios
            .into_iter()
            .filter(|name| !named.contains(name))
            .collect(),
    );
}

#[test]
fn the_manual_says_why_each_table_grows() {
    let read = |path: &str| std::fs::read_to_string(root().join(path)).unwrap();
    let page = read("docs/reference/tables.md");
    let mut violations = Vec::new();
    for service in ["trip", "pricing", "payment", "identity", "notification"] {
        let section = page
            .split("## ")
            .find(|it| it.starts_with(service))
            .unwrap();
        let schema = read(&format!("services/{service}/schema.sql")).replace("UNLOGGED ", "");
        let missing = schema
            .lines()
            .filter_map(|line| line.strip_prefix("CREATE TABLE ")?.split(['.', ' ']).nth(1))
            .filter(|table| !table.starts_with('_') && !section.contains(&format!("`{table}`")));
        violations.extend(
            missing.map(|table| format!("docs/reference/tables.md lacks {table} of {service}")),
        );
    }
    assert_no_violations(violations);
}
