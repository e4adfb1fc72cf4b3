//! Builds the service from its parts: the index, the gRPC server and the background tasks.

use std::{sync::Arc, time::Duration};

use anyhow::Context as _;
use futures::future::BoxFuture;
use hexcab_bus::Producer;
use hexcab_chassis::{
    App, Clock, GrpcServer, Readiness, Schedule, Service, Tasks, config::state_directory,
};
use hexcab_cities::{AddCity, City, CityList, CurrentRules, RULES_HEALTH};
use hexcab_proto::{
    FILE_DESCRIPTOR_SET, location::v1::track_erasure_service_server::TrackErasureServiceServer,
};

use crate::{
    Config,
    domain::{FleetIndex, features::UsedNumbers, index::SHARDS},
    events::SupplyReporter,
    grpc::{
        Locations, erasure::TrackErasure, server::location_service_server::LocationServiceServer,
    },
    store::{self, CityCells, Store},
    tracks::{Archive, Tracks},
};

/// Time between two removals of silent drivers, by the city's clock. Queries ignore silent drivers
/// even before that.
const SWEEP_INTERVAL: Duration = Duration::from_secs(30);

/// Methods that are called so often that they get a span only when the caller sends a trace.
/// `GrpcServer::quiet` expects method names without the service name.
const QUIET_METHODS: [&str; 4] = [
    "ReportPings",
    "StreamPings",
    "FindNearby",
    "FindNearbyBatch",
];

/// The process of this service: `hexcab service location` or `hexcab-location`.
pub const SERVICE: Service<Config> = Service {
    name: "location",
    about: "tracks the position of every driver and finds drivers near a point",
    common: |config| (config.telemetry(), config.clock.clock()),
    check_credentials: |config| config.server.require_callers(),
    build,
    migrate: Some(|config| {
        Box::pin(async move {
            let migrated = store::migrate(&config.store).await;
            migrated.context("cannot create the tables in the store")
        })
    }),
};

/// Reads the cities and binds the port. The service accepts requests only after [`App::run`].
///
/// The service is ready even when the store is unavailable, because it works from memory. The
/// health service reports the store separately, under the name [`store::HEALTH`].
///
/// # Errors
/// When a city cannot be read or the port is in use.
pub fn build(config: Config, clock: Clock) -> BoxFuture<'static, anyhow::Result<App>> {
    Box::pin(assemble(config, clock))
}

async fn assemble(config: Config, clock: Clock) -> anyhow::Result<App> {
    let index = Arc::new(FleetIndex::new([]));
    let tasks = Tasks::new();
    let has_store = !config.store.nodes.is_empty();
    let city_cells = has_store.then(CityCells::default);
    let rules_in_use = Readiness::new();
    let adder = CityAdder {
        index: index.clone(),
        city_cells: city_cells.clone(),
    };
    // Before the store starts, which skips the positions in unknown cities.
    CityList::new(&config.cities, config.city_list.as_deref())
        .serve(adder, &tasks, &rules_in_use)
        .await?;
    let mut server = GrpcServer::new(
        "location",
        &config.server,
        Readiness::new(),
        FILE_DESCRIPTOR_SET,
    )
    .extra_health(RULES_HEALTH, rules_in_use);
    let mut shared_store = None;
    if let Some(cities) = city_cells {
        let health = Readiness::new();
        let index = index.clone();
        let clock = clock.clone();
        let store = Store::start(&config.store, index, clock, cities, &tasks, &health)?;
        shared_store = Some(Arc::new(store));
        server = server.extra_health(store::HEALTH, health);
    }
    for method in QUIET_METHODS {
        server = server.quiet(method);
    }
    let archive = match &shared_store {
        Some(store) => Some(Archive::in_store(store)),
        None => state_directory().map(|directory| Archive::in_files(&directory, &tasks)),
    };
    let tracks = match archive {
        Some(archive) => Tracks::start(index.clone(), clock.clone(), archive, &tasks),
        None => Tracks::in_memory(index.clone(), clock.clone()),
    };
    let service = Locations::new(
        index.clone(),
        clock.clone(),
        tasks.shutdown(),
        shared_store.clone(),
        tracks.clone(),
    );
    let server = server
        .add(TrackErasureServiceServer::new(TrackErasure(tracks)))
        .add(LocationServiceServer::new(service))
        .bind()
        .await?;
    if config.supply_interval_ms > 0 {
        let reporter = SupplyReporter {
            index: index.clone(),
            store: shared_store,
            clock: clock.clone(),
            producer: Producer::connect(&config.kafka)
                .context("cannot create the Kafka producer for supply counts")?,
            interval: Duration::from_millis(config.supply_interval_ms),
            max_age_ms: config.supply_max_age_ms,
        };
        reporter.start(&tasks);
    }
    let schedule = Schedule::every(SWEEP_INTERVAL).on(&clock).delayed();
    tasks.every("sweep", schedule, move || {
        sweep(index.clone(), clock.clone())
    });
    Ok(App::new(server, tasks))
}

struct CityAdder {
    index: Arc<FleetIndex>,
    /// Only a store needs them.
    city_cells: Option<CityCells>,
}

impl AddCity for CityAdder {
    type Loaded = Arc<City>;

    fn load(&self, folder_or_id: &str) -> anyhow::Result<Arc<City>> {
        Ok(CurrentRules::load(folder_or_id, state_directory(), Ok)?.get())
    }

    async fn start(&self, city: Arc<City>) -> anyhow::Result<()> {
        let products = city.products.iter().map(|product| product.id.clone());
        let number = self.index.add_city(city.id.to_string(), products.collect());
        if let Some(city_cells) = &self.city_cells {
            city_cells.add(number, &city);
        }
        Ok(())
    }
}

async fn sweep(index: Arc<FleetIndex>, clock: Clock) {
    let mut evicted = 0;
    let mut used = UsedNumbers::default();
    for shard in 0..SHARDS {
        evicted += index.evict_silent(shard, clock.now());
        index.add_used_features(shard, &mut used);
        tokio::task::yield_now().await;
    }
    index.drop_empty_blocks();
    let without_number = index.features().retire(&used);
    if without_number > 0 {
        tracing::warn!(
            without_number,
            "drivers have too many different sets of features; some count as drivers without features and get no ride that needs them"
        );
    }
    if evicted > 0 {
        tracing::debug!(evicted, left = index.len(), "removed silent drivers");
    }
}

#[cfg(test)]
mod tests {
    use prost::Message as _;
    use prost_types::FileDescriptorSet;

    use super::*;

    #[test]
    fn the_quiet_methods_are_methods_of_the_service() {
        let files = FileDescriptorSet::decode(FILE_DESCRIPTOR_SET).unwrap().file;
        let methods: Vec<&str> = files
            .iter()
            .filter(|file| file.package() == "hexcab.location.v1")
            .flat_map(|file| &file.service)
            .flat_map(|service| &service.method)
            .map(prost_types::MethodDescriptorProto::name)
            .collect();
        for quiet in QUIET_METHODS {
            assert!(methods.contains(&quiet), "{quiet} is not in {methods:?}");
        }
    }
}
