//! `hexcab events`: shows the events on the broker and the dead letters.
//!
//! [`tail`] prints events. The crate `hexcab-events` does everything else.

mod tail;

use std::process::ExitCode;

use anyhow::Context as _;
use hexcab_events::{dead_letters, view::OutputFormat};
use hexcab_stack::{folder::CityFile, outboxes::republish, stop::Stop};
use hexcab_types::Timestamp;

use crate::cli::{EventsArguments, EventsCommand};

/// Runs the subcommand.
///
/// # Errors
/// Fails when no city is running, or when its broker or databases do not answer.
pub async fn run(arguments: EventsArguments, stop: Stop) -> anyhow::Result<ExitCode> {
    let (_, city) = CityFile::find(arguments.city.dir.as_deref())?;
    match arguments.command {
        EventsCommand::Tail {
            topics,
            all,
            brief,
            json,
        } => {
            let format = match (brief, json) {
                (_, true) => OutputFormat::Json,
                (true, false) => OutputFormat::Brief,
                (false, false) => OutputFormat::Lines,
            };
            tail::run(&city.brokers_with_password(), &topics, all, format, &stop).await?;
        }
        EventsCommand::Dlq(command) => {
            let brokers = city.brokers_with_password();
            let work = dead_letters::run(&brokers, command);
            stop.or("the command was completed", work).await?;
        }
        EventsCommand::Republish { since } => {
            let work = republish(&city.postgres, parse_since(since.as_deref())?);
            for sent in stop.or("the command was completed", work).await? {
                println!("{sent}");
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn parse_since(since: Option<&str>) -> anyhow::Result<Timestamp> {
    match since {
        Some(text) => text.parse().with_context(|| {
            format!(
                "--since {text}: write the time in RFC 3339 format, such as 2024-05-30T17:00:00Z"
            )
        }),
        None => Ok(Timestamp::UNIX_EPOCH),
    }
}
