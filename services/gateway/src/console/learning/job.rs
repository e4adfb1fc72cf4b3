//! What a worker gets and returns. It reads the street graph itself, and writes nothing.

use chrono::NaiveDate;
use hexcab_cities::{City, Forecast, current::StreetFolders, forecast::FORECAST_FILE};
use hexcab_evaluate::night::{ChoiceEffect, Night, NightReport, PastTrip};
use hexcab_road::{LearnedTimes, learned::LEARNED_FILE};
use serde::{Deserialize, Serialize};

/// As for the command `nice`.
const LOWEST_PRIORITY: i32 = 19;

#[derive(Serialize, Deserialize)]
pub(super) struct Job {
    pub city: City,
    pub folders: StreetFolders,
    pub forecast: Option<Forecast>,
    pub trips: Vec<PastTrip>,
    pub today: NaiveDate,
}

/// The contents of the files that are better than the present ones.
#[derive(Serialize, Deserialize)]
pub(super) struct Model {
    times: Option<String>,
    forecast: Option<String>,
    pub report: NightReport,
    #[serde(default)]
    pub choices: Vec<ChoiceEffect>,
}

impl Job {
    /// The calling thread keeps the lowest priority afterwards.
    pub fn run(self) -> anyhow::Result<Model> {
        let _unchanged = rustix::process::nice(LOWEST_PRIORITY);
        let times = self.folders.learned_times()?;
        let night = Night {
            city: &self.city,
            map: self.folders.read_graph(None)?,
            times: times.as_ref(),
            forecast: self.forecast.as_ref(),
            today: self.today,
        };
        let learned = night.learn(self.trips);
        let choices = learned.estimate_choices(&self.city);
        Ok(Model {
            times: learned.times.as_ref().map(to_csv).transpose()?,
            forecast: learned
                .forecast
                .as_ref()
                .map(serde_json::to_string)
                .transpose()?,
            report: learned.report,
            choices,
        })
    }
}

impl Model {
    /// Names and contents.
    pub fn files(&self) -> impl Iterator<Item = (&'static str, &str)> {
        [(LEARNED_FILE, &self.times), (FORECAST_FILE, &self.forecast)]
            .into_iter()
            .filter_map(|(name, text)| Some((name, text.as_deref()?)))
    }
}

fn to_csv(times: &LearnedTimes) -> anyhow::Result<String> {
    let mut bytes = Vec::new();
    times.write_rows(&mut bytes)?;
    Ok(String::from_utf8(bytes)?)
}
