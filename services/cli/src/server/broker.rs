//! The broker of a fleet's server: Apache Kafka from its package, or the built-in one.

use anyhow::Context as _;
use hexcab_stack::{Stores, kafka::local::Installed, options_file::OptionsFile};

use super::Layout;

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub enum Broker {
    /// Apache Kafka, from the package hexcab-kafka
    Kafka,
    /// For trials: it keeps events in memory, and every local user can read and publish them
    BuiltIn,
}

impl Broker {
    pub fn chosen(options: &OptionsFile) -> Self {
        match options.stack.unwrap_or_default() {
            Stores::Embedded => Self::BuiltIn,
            Stores::Kafka | Stores::Local => Self::Kafka,
        }
    }

    /// The value for `options.toml`. Earlier releases do not know that for Kafka.
    pub const fn stack(self) -> Option<Stores> {
        match self {
            Self::Kafka => Some(Stores::Kafka),
            Self::BuiltIn => None,
        }
    }
}

/// Finds the Kafka that the server's user can run.
///
/// # Errors
/// Fails when its package or Java is missing or damaged. The error has the remedy.
pub fn find_kafka(layout: &Layout) -> anyhow::Result<Installed> {
    Installed::packaged(&layout.path(""))
}

/// Checks that the server can start the broker of these options.
///
/// # Errors
/// Fails like [`find_kafka`].
pub fn ensure_installed(layout: &Layout, options: &OptionsFile) -> anyhow::Result<()> {
    if options.stack == Some(Stores::Kafka) {
        find_kafka(layout).context(
            "the server cannot run Apache Kafka (`sudo hexcab setup --broker built-in` runs it without)",
        )?;
    }
    Ok(())
}
