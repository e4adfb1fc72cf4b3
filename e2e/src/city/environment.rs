//! The environment variables that name an existing city for the scenarios.
//!
//! | variable | meaning |
//! |---|---|
//! | `HEXCAB_GATEWAY`, `HEXCAB_SIGN_IN` | the addresses for apps; with these alone, scenarios that need more are skipped |
//! | `HEXCAB_CLOCK` | the city's clock; the default is the machine's clock |
//! | `HEXCAB_CITY_DIR` | a folder with the `city.json` of the city, as `hexcab up` writes it |
//! | `HEXCAB_JAEGER`, `HEXCAB_PROMETHEUS` | the addresses of its traces and metrics |
//! | `HEXCAB_COMPOSE_PROJECT` | the name of its Compose project, with which its containers are controlled |
//! | `HEXCAB_REPLICAS` | set if it has two replicas of each service |
//! | `HEXCAB_OLD_RELEASE` | the folder `target/debug` of a checkout of the last release, for the scenario of an upgrade |
//! | `HEXCAB_MONTH` | a folder for the files of the scenario that plays a month of customers |
//! | `HEXCAB_STACK` | the stores of a city that the tests start: `local` or `embedded` |

pub(super) const GATEWAY: &str = "HEXCAB_GATEWAY";
pub(super) const SIGN_IN: &str = "HEXCAB_SIGN_IN";
pub(super) const CLOCK: &str = "HEXCAB_CLOCK";
pub(super) const CITY_DIR: &str = "HEXCAB_CITY_DIR";
pub(super) const JAEGER: &str = "HEXCAB_JAEGER";
pub(super) const PROMETHEUS: &str = "HEXCAB_PROMETHEUS";
pub(super) const COMPOSE_PROJECT: &str = "HEXCAB_COMPOSE_PROJECT";
pub(super) const REPLICAS: &str = "HEXCAB_REPLICAS";
pub(super) const OLD_RELEASE: &str = "HEXCAB_OLD_RELEASE";
pub(super) const MONTH: &str = "HEXCAB_MONTH";
pub(super) const STACK: &str = "HEXCAB_STACK";

/// The value of a variable, if it is set.
pub(super) fn variable(name: &str) -> Option<String> {
    #[expect(clippy::disallowed_methods, reason = "tests find their city here")]
    std::env::var(name).ok()
}
