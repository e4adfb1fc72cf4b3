//! Begins to dispatch a city: loads its rules, streets and forecast, and starts its loops. They are
//! idle while another process owns the city.

use std::sync::{Arc, OnceLock};

use anyhow::Context as _;
use hexcab_bus::Outgoing;
use hexcab_chassis::{Clock, Readiness, Tasks, client::Channel, config::state_directory};
use hexcab_cities::{
    AddCity, City, CityRoads, CurrentRules, Forecast, RepositionRules,
    current::{Followed, RulesFile},
    forecast::FORECAST_FILE,
};
use hexcab_proto::location::v1::location_service_client::LocationServiceClient;
use tokio::sync::mpsc;

use crate::{
    city_state::{CityRules, CityState},
    config::Config,
    dispatcher::Dispatcher,
    domain::DecisionLog,
    events::TripEvents,
    fairness::FairnessLoop,
    patience_loop::PatienceLoop,
    peers::{Location, Trips},
    policies::{named_policy, policies},
    queue_loop::QueueLoop,
    reposition::{Repositioning, reposition_loop::RepositionLoop},
    resync::Resync,
    window::WindowRunner,
};

pub struct CityAdder {
    pub config: Config,
    pub clock: Clock,
    pub trips: Trips,
    pub location: Location,
    pub location_streams: LocationServiceClient<Channel>,
    pub events: Arc<TripEvents>,
    pub windows: WindowRunner,
    pub resync: Resync,
    pub decisions: mpsc::Sender<Outgoing>,
    pub tasks: Tasks,
    pub rules_in_use: Readiness,
}

/// What dispatch reads from the folder of a city.
pub struct CityFiles {
    rules: CurrentRules<CityRules>,
    roads: CityRoads,
    forecast: Followed<Option<Forecast>>,
}

impl CityFiles {
    /// # Errors
    /// Fails if the rules, the forecast or the driving times cannot be read.
    pub fn read(config: &Config, folder_or_id: &str) -> anyhow::Result<Self> {
        let rules = rules(config, folder_or_id)?;
        let forecast = forecast(config, folder_or_id, rules.get().city.clone())?;
        let roads = CityRoads::load(folder_or_id, config.data.as_deref())
            .context("cannot load the driving times (settings `cities` and `data`)")?;
        Ok(Self {
            rules,
            roads,
            forecast,
        })
    }
}

impl AddCity for CityAdder {
    type Loaded = CityFiles;

    fn load(&self, folder_or_id: &str) -> anyhow::Result<CityFiles> {
        CityFiles::read(&self.config, folder_or_id)
    }

    async fn start(&self, files: CityFiles) -> anyhow::Result<()> {
        let config = &self.config;
        let road = files.roads.times();
        let forecast = Option::clone(&files.forecast.get());
        let state = Arc::new(CityState::new(
            files.rules.clone(),
            road,
            Repositioning::new(&files.rules.get().city, forecast),
            DecisionLog::new(config.decisions_kept, config.decisions_kept_bytes),
        ));
        files.roads.follow_in(&self.tasks, &self.clock);
        self.events.add_city(state.clone()).await?;

        let tasks = &self.tasks;
        let clock = &self.clock;
        let dispatcher = Dispatcher::new(state.clone(), clock.clone(), self.windows.clone());
        let reposition_loop = RepositionLoop::new(
            state.clone(),
            clock.clone(),
            self.location_streams.clone(),
            self.decisions.clone(),
            files.forecast,
        );
        let queue_loop = QueueLoop::new(
            state.clone(),
            clock.clone(),
            self.trips.clone(),
            self.location.clone(),
        );
        files.rules.follow_in(tasks, &self.rules_in_use);
        queue_loop.start(tasks);
        FairnessLoop {
            state: state.clone(),
            clock: clock.clone(),
            trips: self.trips.clone(),
            location: self.location_streams.clone(),
        }
        .start(tasks);
        PatienceLoop::start(state.clone(), clock.clone(), self.trips.clone(), tasks);
        tasks.spawn("mover", reposition_loop.run(tasks.shutdown()));
        tasks.spawn("dispatcher", dispatcher.run(tasks.shutdown()));
        tasks.spawn("resync", self.resync.clone().run(state, tasks.shutdown()));
        Ok(())
    }
}

fn rules(config: &Config, folder_or_id: &str) -> anyhow::Result<CurrentRules<CityRules>> {
    let named = named_policy(config)?;
    let reposition = OnceLock::new();
    let derive = move |mut city: City| {
        if named.as_ref().is_some_and(|it| it.reposition.is_none()) {
            city.reposition = None;
        }
        // Open suggestions depend on these rules. Only the two switches apply at once.
        if let Some(rules) = &city.reposition {
            let tuning = RepositionRules {
                suggestions: true,
                place_values: true,
                ..rules.clone()
            };
            if *reposition.get_or_init(|| tuning.clone()) != tuning {
                tracing::warn!(city = %city.id, "the changed rules in [reposition] take effect when dispatch starts again");
            }
        }
        let policies = policies(named.as_ref(), &city)
            .with_context(|| format!("cannot create the dispatch policy of city {}", city.id))?;
        Ok(CityRules { city, policies })
    };
    CurrentRules::load(folder_or_id, state_directory(), derive)
}

/// The forecast in the settings, or else the one in the city's folder.
fn forecast(config: &Config, name: &str, city: City) -> anyhow::Result<Followed<Option<Forecast>>> {
    if let Some(file) = config.forecast.clone() {
        return Followed::load(vec![file.clone()], move || {
            let forecast = Forecast::read(&file, &city);
            Ok(Some(forecast.context(
                "cannot read the forecast (setting `forecast`)",
            )?))
        });
    }
    let file = RulesFile::find(name)
        .folder()
        .map(|folder| folder.join(FORECAST_FILE));
    let name = name.to_owned();
    Followed::load(Vec::from_iter(file), move || {
        Ok(Forecast::load_current(&name, &city)?)
    })
}
