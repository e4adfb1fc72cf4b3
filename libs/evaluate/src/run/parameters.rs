//! The parameters of an evaluation and their defaults.

use chrono::NaiveDate;
use hexcab_cities::{City, DispatchRules, RepositionRules};
use hexcab_market::options;
use hexcab_matching::{Options, PolicyChoice, reposition::FlowOptions};
use serde::{Deserialize, Serialize};

use crate::{
    income::{PriceList, whole_weeks},
    part::Part,
    sim::{Pace, Rules},
};

#[derive(Debug, Clone)]
pub struct Evaluation {
    /// The days to simulate, each from 04:00 to 04:00.
    pub days: Vec<NaiveDate>,
    /// The part of each day to simulate, or `None` for the whole day.
    pub part: Option<Part>,
    /// The fleet sizes, as shares of the recorded cabs.
    pub fleets: Vec<f64>,
    /// The demand as a multiple of the recorded demand.
    pub demand: f64,
    /// The policies. Each is compared with the first one.
    pub policies: Vec<PolicyChoice>,
    /// The number of random samples for each fleet size.
    pub seeds: u64,
    /// The behaviour of riders and drivers.
    pub rules: Rules,
    /// How much simulated time lies between two assignments.
    pub pace: Pace,
    /// The maximum number of candidates per request.
    pub candidates: usize,
    /// The interval between repositioning suggestions, in milliseconds.
    pub moves_every_ms: i64,
    /// A trip is not exchanged when the pickup is less than this time away, in milliseconds.
    pub swap_until_ms: i64,
    /// The options of the matching policies.
    pub options: Options,
    pub flow: FlowOptions,
    /// The options that were changed with [`Evaluation::set`].
    pub set: Vec<Setting>,
    /// The days that forecasts use. With `None`, all days before the simulated one.
    pub forecast_from: Option<Vec<NaiveDate>>,
    /// The fares are those of the weeks from this date on, as in [`income`](crate::income). With
    /// `None`, those of the simulated days.
    pub prices_on: Option<NaiveDate>,
    /// Whether to compute the best possible result with perfect knowledge.
    pub bound: bool,
    /// The number of simulations that run at the same time.
    pub threads: usize,
}

impl Default for Evaluation {
    fn default() -> Self {
        Self {
            days: Vec::new(),
            part: None,
            fleets: vec![1.0],
            demand: 1.0,
            policies: Vec::new(),
            seeds: 3,
            rules: Rules::default(),
            pace: Pace::AtOnce(2_000),
            candidates: 30,
            moves_every_ms: 60_000,
            swap_until_ms: 30_000,
            options: Options {
                max_eta_s: 480.0,
                // A credit for the waiting time increases the mean wait without serving more
                // riders.
                waiting_credit: 0.0,
                ..Options::default()
            },
            flow: FlowOptions::default(),
            set: Vec::new(),
            forecast_from: None,
            prices_on: None,
            bound: false,
            threads: 1,
        }
    }
}

impl Evaluation {
    /// The parameters that follow from the rules of a city, as its dispatch uses them.
    pub fn of_city(city: &City) -> Self {
        let mut evaluation = Self::with_options_of(&city.dispatch, city.reposition.as_ref());
        evaluation.use_policy_of(city);
        evaluation
    }

    /// The options and limits that follow from these rules. Everything else has its default.
    pub fn with_options_of(dispatch: &DispatchRules, reposition: Option<&RepositionRules>) -> Self {
        let mut evaluation = Self {
            options: options::matching(dispatch),
            pace: Pace::AtOnce(dispatch.window_ms.into()),
            candidates: usize::try_from(dispatch.max_candidates).unwrap_or(usize::MAX),
            ..Self::default()
        };
        if dispatch.exchange.on {
            evaluation.swap_until_ms = i64::from(dispatch.exchange.until_s) * 1_000;
        } else {
            // The city can still ask what `swaps` would gain.
            evaluation.options.takeover = true;
        }
        if let Some(rules) = reposition {
            evaluation.flow = options::repositioning(rules);
            evaluation.moves_every_ms = i64::from(rules.every_s) * 1_000;
        }
        evaluation
    }

    /// Chooses the policy of a city, with its limits and intervals.
    pub fn use_policy_of(&mut self, city: &City) {
        let rules = &city.dispatch;
        let moves = city.reposition.as_ref().filter(|moves| moves.suggestions);
        self.policies = vec![PolicyChoice {
            matching: rules.policy.as_str().to_owned(),
            reposition: moves.map(|moves| moves.policy.as_str().to_owned()),
        }];
        self.pace = Pace::AtOnce(rules.window_ms.into());
        self.candidates = usize::try_from(rules.max_candidates).unwrap_or(usize::MAX);
        if let Some(moves) = moves {
            self.moves_every_ms = i64::from(moves.every_s) * 1_000;
        }
    }

    pub(super) fn prices<'a>(&self, city: &'a City) -> PriceList<'a> {
        let first = self.days.iter().min();
        let later = first
            .zip(self.prices_on.as_ref())
            .map(|(&first, &date)| whole_weeks(first, date));
        PriceList::new(city, later.unwrap_or_default())
    }

    /// The number of samples. Without any random influence, all samples would be the same, so one
    /// is enough.
    pub(super) fn samples(&self, fleet: f64, has_random_riders: bool) -> u64 {
        let Rules {
            refusals,
            eta_error,
            follow,
            ..
        } = self.rules;
        let by_chance = has_random_riders
            || fleet < 1.0
            || self.demand.fract() > 0.0
            || self.demand > 1.0
            || refusals > 0.0
            || eta_error > 0.0
            || follow < 1.0;
        if by_chance { self.seeds.max(1) } else { 1 }
    }
}

/// A setting, such as `rider_worth_s=6000`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Setting {
    pub name: String,
    pub value: String,
}
