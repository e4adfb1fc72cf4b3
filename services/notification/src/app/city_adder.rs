//! Adds the rules and the texts of a city.

use std::sync::Arc;

use anyhow::Context as _;
use hexcab_chassis::{Readiness, Tasks, config::state_directory};
use hexcab_cities::{AddCity, City, CurrentRules, PerCity};

use crate::{
    alerts::Reach,
    texts::{CityTexts, Texts},
};

pub struct CityAdder {
    pub rules: PerCity<CurrentRules<City>>,
    pub texts: Arc<Texts>,
    pub reach: Reach,
    pub tasks: Tasks,
    pub rules_in_use: Readiness,
}

impl AddCity for CityAdder {
    type Loaded = (CurrentRules<City>, CityTexts);

    fn load(&self, folder_or_id: &str) -> anyhow::Result<Self::Loaded> {
        let reach = self.reach;
        let rules = CurrentRules::load(folder_or_id, state_directory(), move |city| {
            reach.check(&city.safety);
            Ok(city)
        })?;
        let texts = self.texts.read_city(folder_or_id, &rules.get());
        Ok((rules, texts.context("texts")?))
    }

    async fn start(&self, (rules, texts): Self::Loaded) -> anyhow::Result<()> {
        let city = rules.get();
        rules.follow_in(&self.tasks, &self.rules_in_use);
        self.texts.add_city(&city.id, texts);
        self.rules.add(&city.id, rules);
        Ok(())
    }
}
