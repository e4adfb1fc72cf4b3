//! `hexcab scenario` plays the tour in `e2e/stories`, finds broken promises, and fails if an
//! expectation is false.

use std::sync::Arc;

use hexcab_e2e::{City, embedded_settings, run, san_francisco};

const PATIENCE: &str = "--patience=5m";

fn path(in_e2e: &str) -> String {
    format!("{}/{in_e2e}", env!("CARGO_MANIFEST_DIR"))
}

/// With the long deadlines of the tests' cities.
async fn play_in_a_new_city(stories: &str, flag: &str) -> (i32, String) {
    let town = tempfile::tempdir().unwrap();
    san_francisco(
        town.path(),
        &[("max_position_age_s = 15", "max_position_age_s = 60")],
    );
    let stories = path(stories);
    let settings = embedded_settings();
    let mut arguments = vec![
        "scenario",
        &stories,
        PATIENCE,
        flag,
        "--city",
        town.path().to_str().unwrap(),
    ];
    arguments.extend(settings.iter().flat_map(|setting| ["--set", setting]));
    run("hexcab", &arguments).await
}

pub async fn of_the_tour_pass() {
    let (code, output) = play_in_a_new_city("stories", "--share-city").await;
    assert_eq!(code, 0, "{output}");
}

pub async fn find_broken_promises() {
    let (code, output) = play_in_a_new_city(
        "tests/scenarios/stories/broken-promises.toml",
        "--fail-on-broken-promises",
    )
    .await;
    assert_eq!(code, 1, "{output}");
    for text in ["to Eva: CAR_NOT_ASKED", "FAILED: broken promises: "] {
        assert!(output.contains(text), "{output}");
    }
}

pub async fn that_fail_say_why_and_undo_their_faults(city: Arc<City>) {
    let story = path("tests/scenarios/stories/false.toml");
    let report = city.scratch("stories.xml");
    let (code, output) = city
        .hexcab(&[
            "scenario",
            &story,
            PATIENCE,
            "--junit",
            report.to_str().unwrap(),
        ])
        .await;
    assert_eq!(code, 1, "{output}");
    for text in [
        "false.toml:6: ",
        "expected: Ben's price is 1.00",
        "  TripRequested",
        "trace:  ",
    ] {
        assert!(output.contains(text), "{text} in {output}");
    }
    assert!(std::fs::read_to_string(report).unwrap().contains(
        r#"failures="1" errors="0">
  <testcase name="Fares &amp; &lt;fees&gt;""#
    ));
    // It panics if the service is still down.
    city.pid("pricing").await;
    let trip = output
        .split_whitespace()
        .find(|word| word.starts_with("trips/"))
        .unwrap();
    let (operator, _) = city.api.sign_in("operator").await;
    let record = city
        .api
        .get(&operator, &format!("/v1/operator/{trip}"))
        .await
        .ok();
    assert_eq!(record["trip"]["state"], "CANCELLED");
}
