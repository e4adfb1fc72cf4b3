//! Begins to serve a city: shows it in the apps and the console, records it, and forwards the pings
//! of its drivers.

use std::sync::Arc;

use hexcab_chassis::Readiness;
use hexcab_cities::{AddCity, BUILT_IN, CityList};
use hexcab_proto::location::v1::RejectedPing;
use hexcab_types::DriverId;

use crate::{
    Config,
    cities::ShownCity,
    gateway::Gateway,
    views::message::{DriverMessage, ErrorView},
};

/// Serves the cities in the settings, and those that are added to `city_list` later.
///
/// # Errors
/// Fails when the folder of a city cannot be read.
pub async fn serve_cities(gateway: &Arc<Gateway>, rules_in_use: &Readiness) -> anyhow::Result<()> {
    let config = &gateway.config;
    for id in &config.cities {
        forward_pings(gateway, id);
    }
    let adder = CityAdder {
        gateway: gateway.clone(),
        rules_in_use: rules_in_use.clone(),
    };
    CityList::new(&shown_in_settings(config), config.city_list.as_deref())
        .with_setting_name("web.cities")
        .serve(adder, &gateway.tasks, rules_in_use)
        .await
}

/// The cities in `web.cities`, or else the built-in ones in `cities`.
fn shown_in_settings(config: &Config) -> Vec<String> {
    if !config.web.cities.is_empty() {
        return config.web.cities.clone();
    }
    let is_built_in = |id: &&String| BUILT_IN.contains(&id.as_str());
    config.cities.iter().filter(is_built_in).cloned().collect()
}

struct CityAdder {
    gateway: Arc<Gateway>,
    rules_in_use: Readiness,
}

impl AddCity for CityAdder {
    type Loaded = ShownCity;

    fn load(&self, folder_or_id: &str) -> anyhow::Result<ShownCity> {
        let data = self.gateway.config.data.as_deref();
        ShownCity::load(folder_or_id, data, &self.gateway.clock)
    }

    async fn start(&self, city: ShownCity) -> anyhow::Result<()> {
        let gateway = &self.gateway;
        let tasks = &gateway.tasks;
        let id = city.id();
        // For a city in `web.cities`, the setting `cities` says whether it is served.
        let web_cities = &gateway.config.web.cities;
        let is_listed = !web_cities.iter().any(|name| name == city.folder_or_id());
        if is_listed && !gateway.shown_cities.is_served(&id) {
            forward_pings(gateway, &id);
            gateway.shown_cities.serve(&id);
        }
        if let Some(streets) = city.streets() {
            streets.follow_in(tasks, &gateway.clock);
        }
        gateway.learning.start_nightly(&city);
        gateway.live.add_city(&id);
        gateway.street_map.add_city(&city);
        // Last, so that everything works for a city that an app has found in the list.
        gateway.shown_cities.show(city.clone());

        city.current_rules().follow_in(tasks, &self.rules_in_use);
        let live = gateway.live.clone();
        tasks.spawn("live-map", live.follow_city(city.clone(), tasks.shutdown()));
        let recorder = gateway.recorder.clone();
        recorder.start(city, tasks);
        Ok(())
    }
}

fn forward_pings(gateway: &Arc<Gateway>, city: &str) {
    let queue = gateway.pings.add_city(city, &gateway.config.pings);
    let location = gateway.peers.ping_streams();
    let refused = refused_pings(gateway.clone());
    let tasks = &gateway.tasks;
    tasks.spawn("pings", queue.forward(location, refused, tasks.shutdown()));
}

/// Sends a ping's rejection by location to all sessions of its driver.
fn refused_pings(gateway: Arc<Gateway>) -> impl Fn(DriverId, RejectedPing) + Send + Sync {
    move |driver, refused| {
        let error = ErrorView {
            reason: refused.reason,
            detail: refused.detail,
        };
        for session in gateway.drivers.get(driver) {
            session.send(DriverMessage::Error(error.clone()));
        }
    }
}
