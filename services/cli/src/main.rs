//! The `hexcab` binary: parses the command line, runs one command, and prints the error if it
//! fails.

use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _};
use hexcab_cli::{cli::Cli, command, image, version};
use hexcab_stack::terminal;

/// Services allocate many small objects on several threads. glibc's allocator took an eighth of
/// their CPU time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[tokio::main]
async fn main() -> ExitCode {
    if let Some(of_package) = option_env!("HEXCAB_BUILD_VERSION") {
        version::set(of_package);
    }
    let matches = Cli::command()
        .version(version::get())
        .get_matches_from(image::arguments());
    let cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    match command::run(cli).await {
        Ok(code) => code,
        Err(error) => {
            terminal::warn(format_args!("{error:#}"));
            ExitCode::FAILURE
        }
    }
}
