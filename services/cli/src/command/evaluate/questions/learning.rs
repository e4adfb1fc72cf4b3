//! `hexcab evaluate learning`: how well does a town do that starts from a map alone?

use std::fs;

use anyhow::{Context as _, ensure};
use hexcab_evaluate::{
    new_town::{self, TOWNS, TownDay, TownSize},
    night::Service,
};
use hexcab_import::streets::Times;
use hexcab_stack::terminal;
use serde::Serialize;

use crate::{cli::LearningArguments, table::aligned};

/// The answer is about these last days.
const JUDGED_DAYS: usize = 7;

#[derive(Serialize)]
struct Answer {
    size: TownSize,
    days: Vec<TownDay>,
}

pub(super) fn answer(arguments: &LearningArguments) -> anyhow::Result<()> {
    ensure!(
        arguments.fleets.len() == arguments.demands.len(),
        "--fleet has {} values and --demand has {}; give one demand for each fleet",
        arguments.fleets.len(),
        arguments.demands.len()
    );
    let recording = &arguments.recording;
    let evaluator =
        super::read(recording, super::city(recording)?)?.with_assumptions(arguments.assumptions);
    let mut days: Vec<_> = recording.days.iter().flat_map(|span| span.days()).collect();
    days.sort_unstable();
    days.dedup();
    if days.is_empty() {
        days = evaluator.days();
    }
    let sizes: Vec<TownSize> = std::iter::zip(&arguments.fleets, &arguments.demands)
        .map(|(&fleet, &demand)| TownSize { fleet, demand })
        .collect();
    let threads = recording.threads.map_or(sizes.len(), usize::from);
    let towns = evaluator.new_towns(
        &sizes,
        &days,
        |street| Times::default().usual_seconds(street),
        threads,
        &report,
    )?;
    let answers: Vec<Answer> = std::iter::zip(sizes, towns)
        .map(|(size, days)| Answer { size, days })
        .collect();
    if recording.json {
        println!("{}", serde_json::to_string_pretty(&answers)?);
    } else {
        answers.iter().for_each(print);
    }
    if let Some(folder) = &arguments.plots {
        for Answer { size, days } in &answers {
            let file = folder.join(format!("learning-{:.0}.svg", size.fleet * 100.0));
            fs::create_dir_all(folder)
                .and_then(|()| fs::write(&file, new_town::plot(*size, days)))
                .with_context(|| format!("cannot write {}", file.display()))?;
        }
    }
    Ok(())
}

fn report(size: TownSize, day: &TownDay) {
    let served =
        TOWNS.map(|(name, town)| format!("{name} {:.1} %", town(day).served_share * 100.0));
    terminal::step(format_args!(
        "{}, {:.0} % of the cabs: {}",
        day.day,
        size.fleet * 100.0,
        served.join(", ")
    ));
}

fn print(Answer { size, days }: &Answer) {
    let judged = &days[days.len().saturating_sub(JUDGED_DAYS)..];
    let suggestions = days.iter().position(|day| day.has_suggestions).map_or_else(
        || "never switched suggestions on".to_owned(),
        |position| format!("switched suggestions on for day {}", position + 1),
    );
    println!(
        "With {:.0} % of the cabs and {:.0} % of the requests, the learning town {suggestions}. The last {} of {} days:",
        size.fleet * 100.0,
        size.demand * 100.0,
        judged.len(),
        days.len()
    );
    let rows = TOWNS.map(|(name, town)| {
        let mean = |figure: fn(Service) -> f64| {
            judged.iter().map(|day| figure(town(day))).sum::<f64>() / judged.len() as f64
        };
        [
            name.to_owned(),
            format!("{:.1}", mean(|it| it.served_share) * 100.0),
            format!("{:.0}", mean(|it| it.wait_mean_s)),
            format!("{:.2}", mean(|it| it.empty_m_a_ride) / 1_000.0),
        ]
    });
    let columns = ["town", "served %", "wait s", "empty km per ride"];
    println!("{}", aligned(columns, rows.into_iter(), 1));
}
