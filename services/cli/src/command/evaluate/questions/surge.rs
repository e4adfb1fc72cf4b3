//! `hexcab evaluate surge`: what does surge gain and cost?

use std::fs;

use anyhow::{Context as _, ensure};
use hexcab_evaluate::{
    new_town::TownSize,
    surge::{Funnel, SurgeEffect},
};
use hexcab_stack::terminal;

use crate::{cli::SurgeArguments, command::evaluate::earnings, table::aligned};

const DAYS_MAX: usize = 7;
const COLUMNS: [&str; 6] = [
    "cabs",
    "surge",
    "rides per 100 looks",
    "orders without a car %",
    "wait s",
    "price rise %",
];

pub(super) fn answer(arguments: &SurgeArguments) -> anyhow::Result<()> {
    ensure!(
        arguments.assumptions.price_elasticity > 0.0,
        "surge changes no order with --price-elasticity 0; give a higher value"
    );
    let recording = &arguments.recording;
    let evaluator =
        super::read(recording, super::city(recording)?)?.with_assumptions(arguments.assumptions);
    let needs_forecast = evaluator.city.reposition.is_some();
    let days = super::days(recording, &evaluator, DAYS_MAX, needs_forecast, |_| true);
    ensure!(
        !days.is_empty(),
        "--data has too few days; record at least two complete ones"
    );
    let threads = super::evaluation(recording, &evaluator.city).threads;
    let mut effects = Vec::new();
    for &fleet in &arguments.fleets {
        terminal::step(format_args!(
            "simulating {:.0} % of the cabs",
            fleet * 100.0
        ));
        let size = TownSize {
            fleet,
            demand: arguments.demand,
        };
        effects.push(evaluator.surge_effect(size, &days, threads)?);
    }
    if recording.json {
        println!("{}", serde_json::to_string_pretty(&effects)?);
    } else {
        println!(
            "From {} to {}, if a fare that is 1 % higher deters {} % of the riders:",
            days[0],
            days[days.len() - 1],
            arguments.assumptions.price_elasticity
        );
        let rows = effects.iter().flat_map(|it| {
            [
                row(it.size, "off", &it.without_surge),
                row(it.size, "on", &it.with_surge),
            ]
        });
        println!("{}", aligned(COLUMNS, rows, 2));
        let earned = effects.iter().flat_map(|it| {
            [
                ("off", it.earnings_without_surge),
                ("on", it.earnings_with_surge),
            ]
            .map(|(surge, earned)| {
                (
                    format!("{:.0} %, surge {surge}", it.size.fleet * 100.0),
                    earned,
                )
            })
        });
        println!("{}", earnings::table(earned, evaluator.city.currency));
    }
    if let Some((file, svg)) = arguments
        .plot
        .as_ref()
        .zip(effects.last().and_then(SurgeEffect::plot))
    {
        fs::write(file, svg).with_context(|| format!("cannot write {}", file.display()))?;
    }
    Ok(())
}

fn row(size: TownSize, surge: &str, funnel: &Funnel) -> [String; 6] {
    [
        format!("{:.0} %", size.fleet * 100.0),
        surge.to_owned(),
        format!("{:.1}", funnel.rides_per_100_looks()),
        format!("{:.1}", funnel.unserved_percent()),
        format!("{:.0}", funnel.mean_wait_s()),
        format!("{:.0}", funnel.price_rise_percent()),
    ]
}
