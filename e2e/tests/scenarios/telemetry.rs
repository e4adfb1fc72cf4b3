//! The emitted metrics are those listed in docs/reference/metrics.md.

use std::{collections::BTreeSet, path::Path, sync::Arc};

use hexcab_e2e::{City, TEST_TIMEOUT, telemetry, within};

use crate::{accepted_trip, sign_in::Phone};

const SDK_PREFIX: &str = "otel.sdk.";

/// Each service with the metric that counts its calls.
const SERVICES: [(&str, &str); 8] = [
    ("gateway", "http.server.request.duration"),
    ("trip", "rpc.server.call.duration"),
    // Normally no other service calls dispatch.
    ("dispatch", "hexcab.dispatch.offers"),
    ("location", "rpc.server.call.duration"),
    ("pricing", "rpc.server.call.duration"),
    ("payment", "rpc.server.call.duration"),
    ("identity", "rpc.server.call.duration"),
    // Normally no other service calls notification.
    ("notification", "hexcab.notification.messages"),
];

/// Metrics that are emitted only after an error, for rare events or with some settings.
const RARE: [&str; 25] = [
    "hexcab.load.refused",
    "hexcab.backup.age",
    "hexcab.backup.damaged",
    "hexcab.certificate.left",
    "hexcab.dispatch.suggestions",
    "hexcab.dispatch.suggestions.ended",
    "hexcab.dispatch.exchanges",
    "hexcab.consumer.paused",
    "hexcab.pg.contended",
    "hexcab.pg.retries",
    "hexcab.pg.unknown_outcomes",
    "hexcab.dlq.letters",
    "hexcab.notification.alerts",
    "hexcab.notification.deliveries",
    "hexcab.notification.invoice_mails",
    "hexcab.notification.notices",
    "hexcab.notification.pushes",
    "hexcab.location.store.away",
    "hexcab.location.store.failures",
    "hexcab.location.store.skipped_cells",
    "hexcab.outbox.held",
    "hexcab.reconciler.mismatches",
    "hexcab.reconciler.runs",
    "hexcab.processor.failures",
    "hexcab.sender.account_refusals",
];

pub async fn emitted_metrics_are_documented(city: Arc<City>) {
    let ride = accepted_trip(&city).await;
    ride.finish(&city).await;
    ride.driver.go_offline(&city).await;
    Phone::new("rider").sign_in(&city).await;

    let collector = city.spans.own().expect("the tests' own collector");
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let documented = telemetry::instruments(&root).unwrap();
    // Services export their metrics and log lines at intervals, and independently of each other.
    let missing = || -> Vec<String> {
        let emitted = collector.metric_names();
        let names: BTreeSet<&str> = emitted.iter().map(|(_, name)| name.as_str()).collect();
        let mut missing: Vec<String> = documented.keys().cloned().collect();
        missing.retain(|name| !RARE.contains(&name.as_str()) && !names.contains(name.as_str()));
        for (service, call_metric) in SERVICES {
            for name in ["process.memory.usage", call_metric] {
                if !emitted.contains(&(service.to_owned(), name.to_owned())) {
                    missing.push(format!("{name} of {service}"));
                }
            }
        }
        // There are thousands of log lines, so they are read only when everything else is there.
        if missing.is_empty() {
            let lines = collector.log_lines();
            let are_missing = |service: &str| !lines.iter().any(|line| line.service == service);
            let services = SERVICES.iter().filter(|(service, _)| are_missing(service));
            missing.extend(services.map(|(service, _)| format!("log lines of {service}")));
        }
        missing
    };
    let expected = || format!("all telemetry has arrived; missing: {:?}", missing());
    let arrived = || async { missing().is_empty().then_some(()) };
    within(TEST_TIMEOUT, expected, arrived).await;

    let emitted = collector.metric_names();
    let undocumented: Vec<_> = emitted
        .iter()
        .filter(|(_, name)| !documented.contains_key(name) && !name.starts_with(SDK_PREFIX))
        .collect();
    assert!(undocumented.is_empty(), "{undocumented:?}");
}
