//! The environment of a service's process. That of `hexcab up` is not passed on, so variables of
//! the user's shell do not change the configuration by accident.

use std::num::NonZero;

const WORKER_THREADS: &str = "TOKIO_WORKER_THREADS";

/// A new environment with only the basic variables and `HEXCAB_*`.
pub struct Environment(Vec<(String, String)>);

impl From<Environment> for Vec<(String, String)> {
    fn from(environment: Environment) -> Self {
        environment.0
    }
}

impl From<Vec<(String, String)>> for Environment {
    fn from(variables: Vec<(String, String)>) -> Self {
        Self(variables)
    }
}

impl Environment {
    /// Copies only the basic variables from the environment of this process.
    pub fn inherited() -> Self {
        let names = [
            "PATH",
            "HOME",
            "LANG",
            "TMPDIR",
            "TZ",
            "RUST_BACKTRACE",
            "RUST_LIB_BACKTRACE",
            WORKER_THREADS,
        ];
        let kept = names.iter().filter_map(|name| {
            let value = std::env::var_os(name)?.into_string().ok()?;
            Some(((*name).to_owned(), value))
        });
        Self(kept.collect())
    }

    /// Gives a service a worker thread for every second core, unless the user has set a number.
    /// None needs more while it shares the machine with the others, and each further thread is
    /// woken for work that the first would have done. On two cores, one thread instead of two
    /// saves about 6 % of a city's CPU time, so long computations must run outside the workers.
    pub(crate) fn share_cores(&mut self, cores: NonZero<usize>) {
        if self.0.iter().all(|(name, _)| name != WORKER_THREADS) {
            let threads = cores.get().div_ceil(2);
            self.0.push((WORKER_THREADS.into(), threads.to_string()));
        }
    }

    /// Names the directory in which the service keeps files for its next start.
    pub fn set_state_directory(&mut self, directory: &std::path::Path) {
        let directory = directory.display().to_string();
        self.0.push(("STATE_DIRECTORY".to_owned(), directory));
    }

    /// Names the directory with the changed rules of a built-in city.
    pub fn set_rules_directory(&mut self, directory: &std::path::Path) {
        let name = hexcab_cities::current::RULES_DIRECTORY.to_owned();
        self.0.push((name, directory.display().to_string()));
    }

    /// Lets the OpenTelemetry exporters send this token. They percent-decode the value.
    pub fn set_otlp_token(&mut self, token: &str) {
        let name = "OTEL_EXPORTER_OTLP_HEADERS".to_owned();
        self.0
            .push((name, format!("authorization=Bearer%20{token}")));
    }

    /// Sets `HEXCAB_<key>`. The value replaces an earlier one, and an earlier file with this secret.
    pub fn set(&mut self, key: &str, value: impl std::fmt::Display) {
        let name = format!("HEXCAB_{key}");
        let of_file = format!("{name}_FILE");
        self.0
            .retain(|(known, _)| *known != name && *known != of_file);
        self.0.push((name, value.to_string()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_service_gets_half_of_the_cores_unless_the_user_says_otherwise() {
        let variable = |threads: &str| (WORKER_THREADS.to_owned(), threads.to_owned());
        for (cores, of_user, threads) in [
            (1, None, "1"),
            (2, None, "1"),
            (3, None, "2"),
            (16, None, "8"),
            (2, Some("4"), "4"),
        ] {
            let mut environment = Environment(of_user.map(variable).into_iter().collect());
            environment.share_cores(NonZero::new(cores).unwrap());
            assert_eq!(environment.0, [variable(threads)]);
        }
    }
}
