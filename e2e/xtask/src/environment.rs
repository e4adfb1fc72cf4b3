//! The environment variables of this program, and those that its children get.

use std::{ffi::OsStr, process::Command};

/// A `hexcab` process stops when the process with this id is not its parent any more.
pub const EXIT_WITH_PARENT: &str = "HEXCAB_EXIT_WITH_PARENT";

/// `None` if the variable is not set or empty.
pub fn variable(name: &str) -> Option<String> {
    #[expect(clippy::disallowed_methods, reason = "xtask does not link the chassis")]
    let value = std::env::var(name);
    value.ok().filter(|value| !value.is_empty())
}

/// A command without the variables by which `cargo run` describes this package. A build script can
/// depend on them, and then cargo would build its crate again whenever it is called without xtask.
pub fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    // Cargo sets it again for its builds. A script that runs as another user may not read the file.
    command.env_remove("BASH_ENV");
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            command.env_remove(&name);
        }
    }
    command
}
