//! Computes the surge of a city once per interval (`surge.interval_s`) of the city's clock.
//!
//! Several replicas may run this task. The first one that reaches an interval computes its
//! snapshot, and the others use the same snapshot. When the database is not available, quotes still
//! work: once the newest snapshot is stale, their multiplier is 1.

use std::sync::Arc;

use hexcab_chassis::Clock;
use hexcab_market::surge::pickup_time::{self, RoadsAt};
use hexcab_pg::PgError;
use hexcab_telemetry::metrics::{Gauge, KeyValue};
use hexcab_types::{BasisPoints, CityId, Timestamp};
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::{
    city_state::{Cities, CityState, Supply},
    events,
    store::{PickupTimes, Store, SurgeRun},
};

static SURGE: Gauge = Gauge::new(
    "hexcab.surge.highest",
    "1",
    "the highest multiplier of a cell, by city",
);
static SURGED: Gauge = Gauge::new(
    "hexcab.surge.cells",
    "{cell}",
    "cells with surge or demand, by city",
);

/// The background task that computes the surge of one city.
pub struct SurgeTask {
    pub cities: Cities,
    pub city: CityId,
    pub store: Store,
    /// The clock of the city.
    pub clock: Clock,
}

impl SurgeTask {
    /// Computes surge once per interval until `shutdown`.
    pub async fn run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        let Some(city_state) = self.cities.get(self.city.as_str()) else {
            return Ok(());
        };
        let mut last = self.clock.now();
        loop {
            // If a computation takes longer than its interval, the next one starts at once, for the
            // interval that has begun. A changed length of the interval applies from the next one.
            let interval_s = i64::from(city_state.rules().city.surge.interval_s);
            let next_s = (last.timestamp().div_euclid(interval_s) + 1) * interval_s;
            let begins = Timestamp::from_timestamp(next_s, 0).unwrap_or(Timestamp::MAX_UTC);
            let computation = async {
                self.clock.pause(last, begins).await;
                last = self.clock.now();
                self.compute(city_state, last).await
            };
            match shutdown.run_until_cancelled(computation).await {
                None => return Ok(()),
                Some(Ok(())) => {}
                Some(Err(error)) => {
                    tracing::warn!(city = %self.city, error = %error, "surge could not be computed; it is tried again in the next interval");
                }
            }
        }
    }

    /// Computes the surge of the interval that contains `now`, unless another replica has done so.
    ///
    /// # Errors
    /// Returns an error when the database is not available.
    pub async fn compute(&self, city_state: &CityState, now: Timestamp) -> Result<(), PgError> {
        let rules = city_state.rules();
        let city = &city_state.id;
        // The first supply count arrives some seconds after the start. A computation without it
        // would end the surge of the whole city, so the stored snapshot applies until then, or
        // until it is stale.
        if !city_state.has_supply()
            && let Some(stored) = self.store.newest_snapshot(city).await?
            && stored.is_fresh(&rules.city.surge, now)
            && !stored.cells.is_empty()
        {
            city_state.update_surge(stored);
            return Ok(());
        }
        let pickup_times = match city_state.fresh_supply(now) {
            Some(supply) if rules.city.has_surge() => {
                Some(self.pickup_times(city_state, supply, now).await?)
            }
            Some(_) | None => None,
        };
        let run = SurgeRun {
            city,
            rules: &rules.city.surge,
            now,
            id: Uuid::now_v7().into(),
            pickup_times: pickup_times.as_ref(),
        };
        let computed = self
            .store
            .compute_surge(run, |snapshot, observed| {
                [
                    events::surge_computed(city, snapshot),
                    events::demand_observed(city, snapshot.created_at, observed),
                ]
            })
            .await?;
        let highest_bp = computed
            .snapshot
            .cells
            .iter()
            .map(|surge| surge.shown.0)
            .max();
        let of_city = [KeyValue::new("hexcab.city", city.to_string())];
        SURGE.set(
            f64::from(highest_bp.unwrap_or(BasisPoints::ONE.0)) / f64::from(BasisPoints::ONE.0),
            &of_city,
        );
        SURGED.set(computed.snapshot.cells.len() as f64, &of_city);
        tracing::debug!(%city, snapshot = %computed.snapshot.id, computed.is_new, ?highest_bp, "surge computed");
        city_state.update_surge(computed.snapshot);
        Ok(())
    }

    async fn pickup_times<'a>(
        &self,
        city_state: &'a CityState,
        supply: Arc<Supply>,
        now: Timestamp,
    ) -> Result<PickupTimes<'a>, PgError> {
        let rules = city_state.rules();
        let waiting = self
            .store
            .waiting_riders(&city_state.id, &rules.city.surge, now)
            .await?;
        let hour = rules.city.hour_of_week(now);
        let roads = city_state.roads.clone();
        let drives = city_state.cell_drives.clone();
        // A large city needs thousands of routes, which would delay quotes.
        let targets = spawn_blocking(move || {
            let mut drives = drives.lock();
            let mut roads = drives.cached(RoadsAt::new(roads.as_ref(), hour), now);
            pickup_time::targets(&rules.city.surge, &waiting, &supply.available, &mut roads)
        });
        Ok(PickupTimes {
            targets: targets.await.expect("the surge rule does not panic"),
            roads: RoadsAt::new(city_state.roads.as_ref(), hour),
        })
    }
}
