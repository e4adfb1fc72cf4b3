//! Publishes the number of available drivers per cell every few seconds of the city's clock.
//!
//! A count that cannot be published is dropped, because the next one replaces it. Each replica
//! counts the whole city, including drivers whose pings went to other replicas, as far as the store
//! knows them. So consumers can simply use the newest count. Pings never wait for this task.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use hexcab_bus::{Outgoing, Producer, topic};
use hexcab_chassis::{Clock, Periodic, Schedule, Tasks};
use hexcab_proto::{
    convert::to_timestamp,
    location::v1::{SupplyCell, SupplyCounted},
};
use hexcab_telemetry::metrics::{Gauge, KeyValue};
use hexcab_types::{Cell, Timestamp};
use prost::Message as _;

use crate::{
    domain::{FleetIndex, index::supply_counter::LastAvailable},
    store::Store,
};

static AVAILABLE: Gauge = Gauge::new(
    "hexcab.location.available",
    "{driver}",
    "available drivers with a recent position, by city",
);

/// Counts available drivers and publishes the counts.
pub struct SupplyReporter {
    pub index: Arc<FleetIndex>,
    /// The store with positions from other replicas, when one is configured.
    pub store: Option<Arc<Store>>,
    pub clock: Clock,
    /// Publishes the counts to Kafka.
    pub producer: Producer,
    /// Time between two counts, by the city's clock.
    pub interval: Duration,
    /// Maximum age of a position to be counted, in milliseconds.
    pub max_age_ms: i64,
}

impl SupplyReporter {
    /// Publishes a count every interval. An outage of the broker is logged when it begins and when
    /// it ends.
    pub fn start(self, tasks: &Tasks) {
        let schedule = Schedule::every(self.interval).on(&self.clock).delayed();
        let reports = Reports {
            reporter: self,
            last_available: LastAvailable::default(),
            is_broker_unavailable: false,
        };
        tasks.every("supply", schedule, reports);
    }

    async fn report(&self, last_available: &mut LastAvailable) -> anyhow::Result<()> {
        for (city, id) in self.index.cities() {
            if let Some(store) = &self.store {
                store.refresh_city(city).await;
            }
            let now = self.clock.now();
            let mut counter = self
                .index
                .supply_counter(city, self.max_age_ms, now)
                .remembering(last_available, now);
            while counter.step() {
                tokio::task::yield_now().await;
            }
            let recent = counter.recent_counts();
            let counts = counter.counts();
            let available: u32 = counts.iter().map(|(_, available)| available).sum();
            AVAILABLE.set(
                available.into(),
                &[KeyValue::new("hexcab.city", id.to_owned())],
            );
            self.producer
                .publish(supply_counted(id, &counts, &recent, now))
                .await?;
        }
        Ok(())
    }
}

struct Reports {
    reporter: SupplyReporter,
    last_available: LastAvailable,
    is_broker_unavailable: bool,
}

impl Periodic for Reports {
    async fn run_once(&mut self) {
        let reported = self.reporter.report(&mut self.last_available).await;
        match (reported, self.is_broker_unavailable) {
            (Err(error), false) => {
                tracing::warn!(
                    error = format!("{error:#}"),
                    "cannot publish supply counts to Kafka; pings are still accepted"
                );
                self.is_broker_unavailable = true;
            }
            (Ok(()), true) => {
                tracing::info!("supply counts are published again");
                self.is_broker_unavailable = false;
            }
            (Ok(()), false) | (Err(_), true) => {}
        }
    }
}

fn supply_counted(
    city: &str,
    available: &[(Cell, u32)],
    recent: &[(Cell, u32)],
    now: Timestamp,
) -> Outgoing {
    let mut cells: BTreeMap<Cell, [u32; 2]> = BTreeMap::new();
    for (column, counts) in [available, recent].into_iter().enumerate() {
        for &(cell, count) in counts {
            cells.entry(cell).or_default()[column] = count;
        }
    }
    let cells = cells
        .into_iter()
        .map(|(cell, [available, recent])| SupplyCell {
            cell: cell.to_u64(),
            available: i32::try_from(available).unwrap_or(i32::MAX),
            recently_available: i32::try_from(recent).unwrap_or(i32::MAX),
        });
    let event = SupplyCounted {
        city: city.to_owned(),
        occur_time: Some(to_timestamp(now)),
        cells: cells.collect(),
    };
    Outgoing {
        topic: topic::SUPPLY,
        key: city.to_owned(),
        kind: "hexcab.location.v1.SupplyCounted".into(),
        source: "location",
        subject: format!("cities/{city}"),
        time: now,
        payload: event.encode_to_vec(),
        traceparent: None,
    }
}
