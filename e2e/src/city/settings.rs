//! The settings of a city that the tests start. Its limits are generous, so that no scenario
//! depends on the machine's speed.

use super::City;

/// The stack of cities that a scenario starts for itself. Such a scenario tests rules, not stores.
pub(super) const EMBEDDED: &str = "embedded";

/// Time limits of calls.
const CALL_SETTINGS: [&str; 5] = [
    "gateway.http.deadline_ms=60000",
    "gateway.peers_timeout_ms=60000",
    "dispatch.trip_timeout_ms=60000",
    "dispatch.location_timeout_ms=60000",
    "notification.peers_timeout_ms=60000",
];
/// All users of the scenarios sign in from one address.
const SIGN_IN_SETTING: &str = "identity.codes.per_address_per_hour=10000";
/// After this time a stopping gateway closes idle connections, and loses a request that is sent at
/// that moment. Each stop takes as long, so only the shared city has this setting.
pub(super) const LEAVE_SETTING: &str = "gateway.http.leave_ms=10000";
/// Time limits of each service with a database.
const DATABASE_SETTINGS: [&str; 4] = [
    "postgres.statement_timeout_ms=30000",
    "postgres.lock_timeout_ms=20000",
    "postgres.idle_in_transaction_timeout_ms=60000",
    "postgres.acquire_timeout_ms=5000",
];
const WITH_DATABASE: [&str; 6] = [
    "trip",
    "pricing",
    "payment",
    "identity",
    "notification",
    "sandbox",
];
/// Services look for new events ten times a second. An idle city does little else, and the
/// processors are busy with tests.
const RELAY_SETTING: &str = "kafka.relay_idle_ms=100";
const WITH_RELAY: [&str; 4] = ["trip", "pricing", "payment", "identity"];
/// The embedded broker answers after this time if there are no events. Kafka answers at the first
/// event.
const EMBEDDED_CONSUMER_SETTING: &str = "kafka.fetch_wait_ms=100";
/// A service ends if its consumer cannot join its group within this time. On a busy machine, a
/// restarted Kafka accepts connections long before it has loaded its groups, and the embedded
/// broker lets members join again and again.
const JOIN_SETTING: &str = "kafka.stands_still_ms=240000";
/// A consumer continues soon after an outage has ended.
const BACKOFF_SETTING: &str = "kafka.backoff_max_ms=2000";
const CONSUMERS: [&str; 7] = [
    "trip",
    "pricing",
    "payment",
    "dispatch",
    "identity",
    "notification",
    "gateway",
];

/// Nothing is refused or asked to slow down because the machine is busy with other tests.
const LOAD_SETTING: &str = "server.expected_ms=600000";
const REQUESTS_SETTING: &str = "http.expected_ms=600000";
const SERVERS: [&str; 8] = [
    "trip",
    "pricing",
    "payment",
    "dispatch",
    "identity",
    "notification",
    "location",
    "gateway",
];

/// The settings of a city with this stack, in the format of `--set`.
pub(super) fn settings(stack: &str) -> Vec<String> {
    let each = |services: &[&str], settings: &[&str]| -> Vec<String> {
        let for_service = |service| settings.iter().map(move |it| format!("{service}.{it}"));
        services.iter().flat_map(for_service).collect()
    };
    let fetch_setting = (stack == EMBEDDED).then_some(EMBEDDED_CONSUMER_SETTING);
    // Users notice a part that hangs by the usual limits.
    let limits = if City::outages_hang() {
        Vec::new()
    } else {
        [
            CALL_SETTINGS.map(str::to_owned).to_vec(),
            each(&WITH_DATABASE, &DATABASE_SETTINGS),
        ]
        .concat()
    };
    [
        limits,
        vec![SIGN_IN_SETTING.to_owned()],
        each(&WITH_RELAY, &[RELAY_SETTING]),
        each(&SERVERS, &[LOAD_SETTING]),
        each(&["gateway"], &[REQUESTS_SETTING]),
        each(&CONSUMERS, &[JOIN_SETTING, BACKOFF_SETTING]),
        each(&CONSUMERS, fetch_setting.as_slice()),
    ]
    .concat()
}

/// The settings of a city that a scenario starts with [`City::start_in`], in the format of `--set`.
pub fn embedded_settings() -> Vec<String> {
    settings(EMBEDDED)
}
