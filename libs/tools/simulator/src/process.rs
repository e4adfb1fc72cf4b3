//! The process of a simulation: `hexcab simulate`. `--help` describes its flags.

use std::io::{self, Write as _};

use anyhow::Context as _;
use clap::{CommandFactory as _, error::ErrorKind};
use hexcab_telemetry::TelemetryConfig;

use crate::{app::App, config::Flags};

/// Runs a simulation and prints its report.
///
/// # Errors
/// When the simulation cannot begin, or its report cannot be written.
pub async fn run(flags: Flags) -> anyhow::Result<()> {
    let flags = flags.checked().unwrap_or_else(|problem| {
        Flags::command()
            .error(ErrorKind::ValueValidation, problem)
            .exit()
    });
    // No OTLP export: the trace of a ride must begin at the gateway.
    let config = TelemetryConfig {
        log: flags.log.clone(),
        ..TelemetryConfig::default()
    };
    if !flags.drivers_for_parent {
        hexcab_chassis::config::exit_with_parent()?;
    }
    let telemetry = hexcab_telemetry::init("simulator", &config)?;
    let mut app = tokio::task::block_in_place(|| App::build(&flags))?;
    if flags.drivers_for_parent {
        return app.run_for_parent().await;
    }
    if !flags.on_call {
        app.spawn_children(flags.processes)?;
    }
    println!(
        "{} requests, {} drivers",
        app.requests().len(),
        app.drivers().len()
    );
    app.import_drivers().await?;
    let report = app.run(hexcab_chassis::shutdown_signal()).await;
    if let Some(file) = &flags.report {
        report.write(file)?;
    }
    telemetry.shutdown().await;
    // The process that started the simulator may already have closed the pipe.
    let line = serde_json::to_string(&report).context("cannot write the report as JSON")?;
    match writeln!(io::stdout(), "{line}") {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(error).context("cannot write the report to stdout")
        }
        _ => Ok(()),
    }
}
