//! `hexcab city import`: creates a data folder and a city.toml from an OpenStreetMap extract and
//! CSV files.

use std::{
    io::{IsTerminal as _, Write as _, stderr},
    process::ExitCode,
    time::Instant,
};

use anyhow::Context as _;
use hexcab_import::{
    ImportProgress, ImportRequest, first_rules, import, recording::Reading, streets::Times,
};
use hexcab_stack::terminal;

use crate::cli::ImportArguments;

/// Imports the files, prints each step, and prints what was read, what was skipped and why.
///
/// # Errors
/// Fails when a file cannot be read or written, or contains nothing usable.
pub fn run(arguments: ImportArguments) -> anyhow::Result<ExitCode> {
    let id = arguments
        .id
        .or_else(|| first_rules::city_id(&arguments.osm))
        .with_context(|| {
            let file = arguments.osm.display();
            format!("the file name {file} is not a valid city id (a-z, 0-9 and _); set --id, and --name for the display name")
        })?;
    let request = ImportRequest {
        name: arguments
            .name
            .unwrap_or_else(|| first_rules::city_name(&id)),
        id,
        osm: arguments.osm,
        trips: arguments.trips,
        shifts: arguments.shifts,
        reading: Reading {
            columns: arguments.columns,
            dates: arguments.dates,
        },
        area: arguments.bbox,
        region_km: arguments.region_km,
        time_zone: arguments.time_zone,
        currency: arguments.currency,
        times: Times::default(),
        out: arguments.out,
    };
    let mut progress = Progress::new();
    let summary = import(&request, &mut |told| progress.tell(told))?;
    print!("{summary}");
    Ok(ExitCode::SUCCESS)
}

/// Prints progress: each completed step on its own line, and the percentage of a file in one line
/// that is overwritten. The percentage is printed only to a terminal.
struct Progress {
    start: Instant,
    terminal: bool,
    percent: u64,
}

impl Progress {
    fn new() -> Self {
        Self {
            start: Instant::now(),
            terminal: stderr().is_terminal(),
            percent: 0,
        }
    }

    fn tell(&mut self, told: ImportProgress<'_>) {
        match told {
            ImportProgress::Step(what) => {
                if self.terminal {
                    eprint!("\r\x1b[2K");
                }
                let seconds = self.start.elapsed().as_secs_f64();
                terminal::step(format_args!("{seconds:6.2} s  {what}"));
            }
            ImportProgress::Read { what, done, of } => {
                let percent = done * 100 / of.max(1);
                if self.terminal && percent != self.percent {
                    self.percent = percent;
                    eprint!("\r  reading {what}: {percent} %");
                    // Progress is optional, so a failed write does not stop the import.
                    let _ = stderr().flush();
                }
            }
        }
    }
}
