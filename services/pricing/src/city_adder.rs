//! Begins to price a city: loads its roads, stores its fares, reads the surge that another process
//! has stored, and starts to compute surge.

use std::path::PathBuf;

use anyhow::Context as _;
use hexcab_chassis::{Clock, Readiness, Tasks, config::state_directory};
use hexcab_cities::{AddCity, CityRoads, CurrentRules};

use crate::{
    city_state::{Cities, CityRules, CityState},
    store::Store,
    surge_task::SurgeTask,
};

pub struct CityAdder {
    pub cities: Cities,
    /// The folder in the setting `data`.
    pub data: Option<PathBuf>,
    pub store: Store,
    pub clock: Clock,
    pub tasks: Tasks,
    pub rules_in_use: Readiness,
}

impl AddCity for CityAdder {
    type Loaded = (CurrentRules<CityRules>, CityRoads, CityState);

    fn load(&self, folder_or_id: &str) -> anyhow::Result<Self::Loaded> {
        let derive = |city| Ok(CityRules::new(city));
        let rules = CurrentRules::load(folder_or_id, state_directory(), derive)?;
        let roads = CityRoads::load(folder_or_id, self.data.as_deref())
            .context("cannot load the driving times (settings `cities` and `data`)")?;
        let state = CityState::new(rules.clone(), roads.times(), folder_or_id);
        Ok((rules, roads, state))
    }

    async fn start(&self, (rules, roads, state): Self::Loaded) -> anyhow::Result<()> {
        state
            .rules()
            .fare_version(&self.store, self.clock.now())
            .await
            .context("cannot store the fares")?;
        let stored = self.store.newest_snapshot(&state.id).await;
        if let Some(snapshot) = stored.context("cannot read the stored surge")? {
            state.update_surge(snapshot);
        }
        let surge = SurgeTask {
            cities: self.cities.clone(),
            city: state.id.clone(),
            store: self.store.clone(),
            clock: self.clock.clone(),
        };
        roads.follow_in(&self.tasks, &self.clock);
        self.cities.add(&surge.city, state);
        rules.follow_in(&self.tasks, &self.rules_in_use);
        self.tasks.spawn("surge", surge.run(self.tasks.shutdown()));
        Ok(())
    }
}
