//! The broker of a fleet's server: Apache Kafka from its package.

use anyhow::Context as _;
use hexcab_stack::kafka::local::Installed;

use super::Layout;

/// Checks that the server's user can run Kafka.
///
/// # Errors
/// Fails when its package or Java is missing or damaged. The error has the remedy.
pub fn ensure_installed(layout: &Layout) -> anyhow::Result<()> {
    Installed::packaged(&layout.path(""))
        .map(drop)
        .context("a server needs Apache Kafka as its broker")
}
