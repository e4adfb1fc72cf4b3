//! The environment of a service's process. That of `hexcab up` is not passed on, so variables of
//! the user's shell do not change the configuration by accident.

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
            "TOKIO_WORKER_THREADS",
        ];
        let kept = names.iter().filter_map(|name| {
            let value = std::env::var_os(name)?.into_string().ok()?;
            Some(((*name).to_owned(), value))
        });
        Self(kept.collect())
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

    /// Sets `HEXCAB_<key>`. The value replaces an earlier one, and an earlier file with this secret.
    pub fn set(&mut self, key: &str, value: impl std::fmt::Display) {
        let name = format!("HEXCAB_{key}");
        let of_file = format!("{name}_FILE");
        self.0
            .retain(|(known, _)| *known != name && *known != of_file);
        self.0.push((name, value.to_string()));
    }
}
