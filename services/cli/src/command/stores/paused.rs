//! `hexcab paused`: lists and resumes the access that a restore has paused.

use std::{path::Path, process::ExitCode};

use hexcab_stack::{folder::CityFile, stop::Stop, terminal};

use crate::{
    backup::{
        access::{self, former, paused},
        server::Server,
        stopped,
    },
    cli::{PausedArguments, PausedCommand},
};

/// Runs the subcommand.
///
/// # Errors
/// Fails when the databases cannot be opened, or an argument names nothing that is paused.
pub async fn run(arguments: PausedArguments, stop: Stop) -> anyhow::Result<ExitCode> {
    let dir = arguments.city.dir.as_deref();
    let is_carry_over = matches!(arguments.command, Some(PausedCommand::CarryOver { .. }));
    let mut started = None;
    let url = match (&arguments.postgres, dir) {
        (Some(url), _) => url.clone(),
        // Identity reads the withdrawals only at its start, so that city must not run.
        (None, Some(dir)) if is_carry_over || stopped::is_stopped(dir) => started
            .insert(stopped::start_postgres(dir).await?)
            .url("postgres"),
        (None, _) => {
            anyhow::ensure!(
                !is_carry_over,
                "name the restored city with --dir or --postgres"
            );
            CityFile::find(dir)?.1.postgres
        }
    };
    let work = async {
        let server = Server::open(&url).await?;
        match &arguments.command {
            None => list(&server).await,
            Some(PausedCommand::Resume { words }) => resume(&server, words).await,
            Some(PausedCommand::CarryOver { former }) => carry_over(former, &server, dir).await,
        }
    };
    let done = stop.or("the command was complete", work).await;
    if let Some(postgres) = started {
        postgres.stop().await;
    }
    done.map(|()| ExitCode::SUCCESS)
}

async fn list(server: &Server) -> anyhow::Result<()> {
    let paused = paused::list(server).await?;
    if paused.is_empty() {
        terminal::result("nothing is paused");
    } else {
        let listed = paused::describe(&paused, usize::MAX);
        terminal::result(format_args!("paused:\n{}", listed.trim_end()));
        terminal::title(paused::HOW_TO_RESUME);
    }
    Ok(())
}

async fn resume(server: &Server, words: &[String]) -> anyhow::Result<()> {
    let resumed = paused::resume(server, words).await?;
    terminal::result(format_args!(
        "resumed: {}\n{}still paused: {}",
        resumed.len(),
        paused::describe(&resumed, usize::MAX),
        paused::list(server).await?.len()
    ));
    Ok(())
}

async fn carry_over(source: &str, restored: &Server, dir: Option<&Path>) -> anyhow::Result<()> {
    let started = if source.contains("://") {
        None
    } else {
        Some(stopped::start_postgres(Path::new(source)).await?)
    };
    let url = started
        .as_ref()
        .map_or_else(|| source.to_owned(), |postgres| postgres.url("postgres"));
    let carried = async {
        let report = former::carry_over(&Server::open(&url).await?, restored).await;
        anyhow::Ok(report + &access::checklist(restored).await?)
    };
    let report = carried.await;
    if let Some(postgres) = started {
        postgres.stop().await;
    }
    let report = report?;
    terminal::result(&report);
    dir.map_or(Ok(()), |dir| access::write_checklist(dir, &report))
}
