//! What a story leaves to read: the events and the trace of a trip, and the checks of `hexcab verify`.

use std::{collections::BTreeSet, time::Duration};

use anyhow::ensure;
use hexcab_proto::convert::EnumText as _;
use hexcab_stack::terminal;
use hexcab_verify::{Databases, promises, run_checks};
use serde_json::Value;

use super::{
    app::{items, text},
    cast::Cast,
    file::Story,
    step::{Fact, RiderFact, Step},
    target::Target,
};
use crate::cli::ScenarioArguments;

const SPANS_MAX: usize = 15;
/// Services export their spans in batches.
const EXPORT_DELAY: Duration = Duration::from_secs(2);

/// Lines that continue the message of a failure.
pub async fn describe_trip(cast: &Cast, trip: &str) -> String {
    let stage = &cast.stage;
    let record = match stage.office.get(&format!("operator/{trip}")).await {
        Ok(record) => record,
        Err(error) => return format!("\n  events:   of {trip} are unknown, because {error}"),
    };
    let mut lines = vec![format!("\n  events:   {trip}")];
    for event in items(&record["events"]) {
        let at = stage.local_time(text(&event["occurred_at"]).parse().unwrap_or_default());
        let driver = event["driver"]
            .as_str()
            .map(|id| format!(" ({})", stage.driver_name(id)));
        lines.push(format!(
            "    {at}  {}{}",
            text(&event["kind"]),
            driver.unwrap_or_default()
        ));
    }
    if let Some(known) = cast
        .riders
        .iter()
        .flat_map(|rider| rider.history.last())
        .find(|it| it.name == trip)
    {
        let broken = stage.broken_promises(known).await.unwrap_or_default();
        lines.extend(
            broken
                .iter()
                .map(|kind| format!("    broken promise: {kind}")),
        );
    }
    lines.push(format!("  trace:    {}", text(&record["trip"]["trace_id"])));
    tokio::time::sleep(EXPORT_DELAY).await;
    match stage.office.get(&format!("operator/{trip}/trace")).await {
        Ok(trace) => lines.extend(describe_spans(&trace["spans"])),
        Err(error) => lines.push(format!("    its spans are unknown, because {error}")),
    }
    lines.join("\n")
}

/// The last commands, handled events and failures, each once.
fn describe_spans(spans: &Value) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let mut lines: Vec<String> = items(spans)
        .filter_map(|span| {
            let name = text(&span["name"]);
            let failed = if span["failed"] == true {
                ", FAILED"
            } else {
                ""
            };
            let is_read = ["/Get", "/List", "/Watch", "GET ", "send "]
                .iter()
                .any(|word| name.contains(word));
            let step = format!("{:<15}  {name}{failed}", text(&span["service"]));
            let start_s = span["start_us"].as_f64()? / 1e6;
            ((!is_read || !failed.is_empty()) && seen.insert(step.clone()))
                .then(|| format!("    {start_s:>6.2} s  {step}"))
        })
        .collect();
    lines.split_off(lines.len().saturating_sub(SPANS_MAX))
}

/// Checks the invariants of the whole city, and the promises to the story's riders.
pub async fn verify(
    story: &Story,
    target: &Target,
    cast: &Cast,
    arguments: &ScenarioArguments,
) -> anyhow::Result<()> {
    let mut databases = Databases::open(&target.file.postgres).await?;
    let results = run_checks(
        &mut databases,
        &cast.stage.simulation.clock,
        arguments.patience,
        |_, _| {},
    )
    .await?;
    let violations: String = results
        .iter()
        .flat_map(|result| {
            result
                .findings
                .iter()
                .map(|it| format!("\n  {}: {}: {}", result.name, it.id, it.detail))
        })
        .collect();
    ensure!(
        violations.is_empty(),
        "the city's invariants are violated{violations}"
    );
    let mut broken = 0;
    for promise in promises::read(&mut databases).await? {
        let trip = format!("trips/{}", promise.trip);
        if let Some(rider) = cast.riders.iter().find(|rider| rider.trips.contains(&trip)) {
            terminal::result(format_args!(
                "  broken promise to {}: {promise}",
                rider.label
            ));
            broken += usize::from(!is_expected(story, &rider.name, &promise.kind));
        }
    }
    ensure!(
        broken == 0 || !arguments.fail_on_broken_promises,
        "broken promises: {broken}"
    );
    terminal::result(format_args!("  {} invariants hold", results.len()));
    Ok(())
}

fn is_expected(story: &Story, rider: &str, kind: &str) -> bool {
    story.lines.iter().any(|line| {
        let Step::Expect(Fact::Rider(name, RiderFact::BrokenPromise(Some(expected))), _) =
            &line.step
        else {
            return false;
        };
        name == rider && expected.text() == kind
    })
}
