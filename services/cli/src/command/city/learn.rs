//! `hexcab city learn`: learns driving times from the recorded rides of a data folder.

use std::{collections::VecDeque, path::Path, process::ExitCode};

use anyhow::{Context as _, ensure};
use hexcab_cities::{City, replay};
use hexcab_road::{
    LearnedTimes, RoadGraph,
    learned::LEARNED_FILE,
    learning::{FinishedRide, Learner, LearningStep, TooFewRides},
};
use hexcab_stack::terminal;
use hexcab_types::Timestamp;

use crate::{cli::LearnArguments, command::city::city_for_data};

/// Only the newest rides are used, which limits time and memory.
const RIDES_MAX: usize = 250_000;

/// Writes new times into the folder if they are better than its present ones.
///
/// # Errors
/// Fails when the data cannot be read, has too few rides, or the result cannot be written.
pub fn run(arguments: &LearnArguments) -> anyhow::Result<ExitCode> {
    let data = &arguments.data;
    let city = city_with_streets(arguments)?;
    let present = LearnedTimes::read(data)?;
    let rides = newest_rides(data, &city)?;
    terminal::step(format_args!(
        "read {} rides; their hours are those of {}",
        rides.len(),
        city.time_zone
    ));
    let learner = Learner {
        map: &RoadGraph::read_with(data, None)?,
        present: present.as_ref(),
        boarding_s: f64::from(city.trip.boarding_s),
    };
    let file = data.join(LEARNED_FILE);
    let result = match learner.learn(rides, report) {
        Ok(result) => result,
        Err(too_few @ TooFewRides::New(_)) => {
            println!(
                "Nothing has changed: {too_few}. To start again from the map, delete {}.",
                file.display()
            );
            return Ok(ExitCode::SUCCESS);
        }
        Err(too_few @ TooFewRides::OnMap(_)) => {
            anyhow::bail!("{too_few}; add more rides to {}", data.display())
        }
    };
    println!(
        "Mean error on the newest rides: {:.0} s with the present times, {:.0} s with the new ones.",
        result.present_error_s, result.new_error_s
    );
    if let Some(better) = result.better {
        better
            .write(data)
            .with_context(|| format!("cannot write {}", file.display()))?;
        println!(
            "Wrote {}. A running city uses it within a minute.",
            file.display()
        );
    } else {
        println!("Nothing has changed, because the new times are not better.");
    }
    Ok(ExitCode::SUCCESS)
}

/// The city of a data folder, which must have a street graph.
pub(super) fn city_with_streets(arguments: &LearnArguments) -> anyhow::Result<City> {
    let data = &arguments.data;
    let city = city_for_data(arguments.city.as_deref(), std::slice::from_ref(data))?;
    ensure!(
        RoadGraph::is_in(data),
        "--data {}: this directory has no street graph; `hexcab city import` creates one from a map",
        data.display()
    );
    Ok(city)
}

fn newest_rides(data: &Path, city: &City) -> anyhow::Result<Vec<FinishedRide>> {
    let mut newest = VecDeque::new();
    for ride in replay::rides(data, Timestamp::MIN_UTC..Timestamp::MAX_UTC)? {
        let ride = ride?;
        if !ride.in_graph {
            continue;
        }
        if newest.len() == RIDES_MAX {
            newest.pop_front();
        }
        newest.push_back(FinishedRide {
            started_at: ride.pickup_at,
            hour: city.hour_of_week(ride.pickup_at),
            from: ride.pickup,
            to: ride.dropoff,
            duration_s: f64::from(ride.duration_s),
        });
    }
    Ok(newest.into())
}

fn report(step: LearningStep) {
    terminal::step(match step {
        LearningStep::FitOlder { rides } => format!("learning from the older {rides} rides"),
        LearningStep::TestOnNewest { rides } => format!("testing on the newest {rides} rides"),
        LearningStep::FitAll { rides } => format!("learning from all {rides} rides"),
    });
}
