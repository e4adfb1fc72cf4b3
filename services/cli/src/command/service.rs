//! `hexcab service`: runs one service as this process. `hexcab up` starts each service of a city
//! with this command.

use std::{ffi::OsString, process::ExitCode};

use anyhow::bail;

use crate::cli::ServiceArguments;

/// Runs the service until it ends.
///
/// # Errors
/// Fails when there is no such service, or when the service fails.
pub async fn run(arguments: ServiceArguments) -> anyhow::Result<ExitCode> {
    let name = arguments.words[0].to_string_lossy().into_owned();
    // The service shows this in its help.
    let program = OsString::from(format!("hexcab service {name}"));
    let words = [program]
        .into_iter()
        .chain(arguments.words.into_iter().skip(1));
    // The futures are large; boxing them keeps the stack small.
    match name.as_str() {
        "dispatch" => Box::pin(hexcab_dispatch::app::SERVICE.main(words)).await,
        "gateway" => Box::pin(hexcab_gateway::app::main(words.collect())).await,
        "identity" => Box::pin(hexcab_identity::app::SERVICE.main(words)).await,
        "location" => Box::pin(hexcab_location::app::SERVICE.main(words)).await,
        "notification" => Box::pin(hexcab_notification::app::SERVICE.main(words)).await,
        "payment" => Box::pin(hexcab_payment::app::SERVICE.main(words)).await,
        "payment-sandbox" => Box::pin(hexcab_payment_sandbox::app::SERVICE.main(words)).await,
        "pricing" => Box::pin(hexcab_pricing::app::SERVICE.main(words)).await,
        "trip" => Box::pin(hexcab_trip::app::SERVICE.main(words)).await,
        _ => bail!("there is no service {name:?}; `hexcab service --help` lists them"),
    }?;
    Ok(ExitCode::SUCCESS)
}
