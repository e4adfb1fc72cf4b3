//! `hexcab scenario`: reads all stories, and then plays them one after another.

use std::{fs::File, io::Write as _, process::ExitCode, time::Instant};

use anyhow::{Context as _, ensure};
use hexcab_stack::{stop::Stop, terminal};

use crate::{
    cli::ScenarioArguments,
    story::{
        file::{self, Story},
        junit::{self, TestCase},
        play,
        target::Target,
    },
};

pub async fn run(arguments: ScenarioArguments, stop: Stop) -> anyhow::Result<ExitCode> {
    // Before the stories, so that neither a wrong path nor an old report stays unnoticed.
    let report = arguments
        .junit
        .as_ref()
        .map(|path| {
            File::create(path).with_context(|| format!("--junit: cannot write {}", path.display()))
        })
        .transpose()?;
    let result = run_all(&arguments, &stop).await;
    if let Some(mut report) = report {
        let xml = match &result {
            Ok(cases) => junit::to_xml(cases),
            Err(error) => junit::to_xml(&[TestCase {
                name: "the stories can start".to_owned(),
                failure: Some(format!("{error:#}")),
                ..TestCase::default()
            }]),
        };
        report
            .write_all(xml.as_bytes())
            .context("cannot write the report")?;
    }
    let cases = result?;
    let passed = cases.iter().filter(|case| case.failure.is_none()).count();
    terminal::result(format_args!("{passed} of {} stories passed", cases.len()));
    Ok(super::exit_code(passed == cases.len()))
}

async fn run_all(arguments: &ScenarioArguments, stop: &Stop) -> anyhow::Result<Vec<TestCase>> {
    let stories = file::read_all(&arguments.files)?;
    let mut target = Target::find(arguments).await?;
    terminal::be_quiet();
    let mut cases = Vec::new();
    for story in stories {
        terminal::result(format_args!("{} ({})", story.title, story.path.display()));
        let started = Instant::now();
        let failure = run_story(&story, &mut target, arguments, stop)
            .await
            .err()
            .map(|error| format!("{error:#}"));
        let took = started.elapsed();
        match &failure {
            None => terminal::result(format_args!("passed in {} s\n", took.as_secs())),
            Some(failure) => terminal::result(format_args!("FAILED: {failure}\n")),
        }
        cases.push(TestCase {
            name: story.title,
            file: story.path,
            took,
            failure,
        });
    }
    if let Some(target) = target {
        target.stop().await;
    }
    Ok(cases)
}

async fn run_story(
    story: &Story,
    target: &mut Option<Target>,
    arguments: &ScenarioArguments,
    stop: &Stop,
) -> anyhow::Result<()> {
    ensure!(!stop.is_cancelled(), "stopped before the story began");
    if let Some(used) = target.take_if(|target| target.is_used_up(story, arguments)) {
        used.stop().await;
    }
    let target = match target {
        Some(target) => target,
        None => target.insert(Box::pin(Target::start(story, arguments, stop)).await?),
    };
    Box::pin(play::play(story, target, arguments, stop)).await
}
