//! The exchanges that dispatch can request, based on the trips as it has seen them.

use hexcab_types::ExchangeId;
use uuid::Uuid;

use crate::{
    messages::{id_of, number_of},
    row::Row,
    service::domain::{Exchange, ExchangeLeg, State, reassignment::exchange},
};

const TRIPS_MAX: usize = 2;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ExchangePlan([Option<PlannedLeg>; TRIPS_MAX]);

/// The new driver of a trip, and the version and driver that dispatch has seen.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
struct PlannedLeg {
    driver: u8,
    version: i64,
    current_driver: Option<u8>,
}

impl ExchangePlan {
    /// All valid exchanges of the trips in their current state, useful or not.
    pub fn all(rows: &[Row], drivers: u8) -> Vec<Self> {
        let mut plans = vec![Self([None; TRIPS_MAX])];
        for (trip, row) in rows.iter().enumerate() {
            let new_drivers = match &row.0.state {
                State::Requested | State::EnRoute(_) => 0..drivers,
                State::Scheduled(_)
                | State::Offered(_)
                | State::Arrived(_)
                | State::InProgress(_)
                | State::Completed { .. }
                | State::Cancelled { .. }
                | State::Expired { .. } => 0..0,
            };
            for plan in plans.clone() {
                plans.extend(
                    new_drivers
                        .clone()
                        .map(|driver| plan.with(trip, row, driver)),
                );
            }
        }
        plans.retain(|plan| exchange::commands(&plan.exchange(rows)).is_ok());
        plans
    }

    fn with(mut self, trip: usize, row: &Row, driver: u8) -> Self {
        self.0[trip] = Some(PlannedLeg {
            driver,
            version: row.0.version,
            current_driver: row.0.driver().map(number_of),
        });
        self
    }

    /// Converts the plan to the domain type.
    pub fn exchange(self, rows: &[Row]) -> Exchange {
        let parts = self.0.iter().zip(rows);
        let legs = parts.filter_map(|(part, row)| {
            let part = (*part)?;
            Some(ExchangeLeg {
                trip: row.0.id,
                version: part.version,
                current_driver: part.current_driver.map(|driver| (id_of(driver), 0)),
                driver: id_of(part.driver),
                decision: None,
                pickup_eta_s: 0,
                pickup_distance_m: 0,
            })
        });
        Exchange {
            id: ExchangeId::from(Uuid::from_u128(0xe000)),
            legs: legs.collect(),
        }
    }

    pub fn name(self) -> &'static str {
        let mut parts = self.0.iter().flatten();
        match (
            parts.clone().count(),
            parts.all(|part| part.current_driver.is_some()),
        ) {
            (1, _) => "take over",
            (_, true) => "swap",
            (_, false) => "take over and go on",
        }
    }

    pub fn first(self) -> usize {
        self.0.iter().position(Option::is_some).unwrap()
    }

    /// Whether this trip is part of the exchange.
    pub const fn is_about(self, trip: usize) -> bool {
        self.0[trip].is_some()
    }

    pub fn involves(self, driver: u8) -> bool {
        self.0
            .into_iter()
            .flatten()
            .any(|part| part.driver == driver || part.current_driver == Some(driver))
    }

    pub fn new_drivers(self) -> impl Iterator<Item = u8> {
        self.0.into_iter().flatten().map(|part| part.driver)
    }
}
