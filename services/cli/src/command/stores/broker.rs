//! `hexcab broker`: runs only the embedded stack's Kafka-compatible broker. `hexcab up` starts this
//! process.

use std::process::ExitCode;

use hexcab_stack::{broker::Broker, stop::Stop, terminal};

use crate::cli::BrokerArguments;

/// Serves until a stop is requested.
///
/// # Errors
/// Fails when the broker cannot be started.
pub async fn run(arguments: BrokerArguments, stop: Stop) -> anyhow::Result<ExitCode> {
    let broker = Broker::start(arguments.port, arguments.generation).await?;
    terminal::step(format_args!(
        "broker on {}, generation {}",
        broker.address(),
        arguments.generation
    ));
    stop.cancelled().await;
    Ok(ExitCode::SUCCESS)
}
