//! The `hexcab` binary: parses the command line, runs one command, and prints the error if it
//! fails.

use std::{panic, process::ExitCode};

use clap::{CommandFactory as _, FromArgMatches as _};
use hexcab_cli::{Cli, image, version};
use hexcab_stack::terminal;

/// Services allocate many small objects on several threads. glibc's allocator took an eighth of
/// their CPU time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[tokio::main]
async fn main() -> ExitCode {
    end_quietly_without_a_reader();
    if let Some(of_package) = option_env!("HEXCAB_BUILD_VERSION") {
        version::set(of_package);
    }
    let matches = Cli::command()
        .version(version::get())
        .get_matches_from(image::arguments());
    let cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    #[cfg(target_os = "linux")]
    choose_page_size(&cli);
    match hexcab_cli::run(cli).await {
        Ok(code) => code,
        Err(error) => {
            terminal::warn(format_args!("{error:#}"));
            ExitCode::FAILURE
        }
    }
}

/// `println!` panics when a reader such as `head` has left. The panic still unwinds, so that a
/// command stops what it has started, which SIGPIPE would not allow.
fn end_quietly_without_a_reader() {
    let report = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        let message = panic.payload_as_str().unwrap_or_default();
        if !message.starts_with("failed printing to stdout: Broken pipe") {
            report(panic);
        }
    }));
}

/// The allocator asks for transparent huge pages, which cost a process about 40 MB. They pay off
/// only with thousands of connections, whose memory is all used within seconds: there they save a
/// quarter of the CPU time.
#[cfg(target_os = "linux")]
fn choose_page_size(cli: &Cli) {
    // Both values are set, because a process inherits the flag. It works with any page size.
    let _ = nix::sys::prctl::set_thp_disable(!cli.has_many_connections());
}
