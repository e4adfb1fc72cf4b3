//! The commands that read and check a city's money.

pub mod ledger;
pub mod reconcile;

/// Turns an error status of payment into a readable error.
fn refused(status: tonic::Status) -> anyhow::Error {
    anyhow::anyhow!("payment: {} ({})", status.message(), status.code())
}
