//! The store's cells that cover the service area of each city.

use std::{collections::HashMap, sync::Arc};

use hexcab_cities::City;
use hexcab_types::Cell;
use parking_lot::RwLock;

use super::coverage;
use crate::domain::CityNumber;

/// Maximum number of r7 cells of a city whose drivers are counted across replicas: 25,000 km².
const CITY_CELLS_MAX: usize = 5_000;

/// The sorted cells of each city. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct CityCells(Arc<RwLock<HashMap<CityNumber, Arc<[Cell]>>>>);

impl CityCells {
    pub fn add(&self, number: CityNumber, city: &City) {
        let cells = coverage::of_area(&city.area);
        if cells.len() > CITY_CELLS_MAX {
            tracing::warn!(
                city = %city.id,
                cells = cells.len(),
                "the city is too large to count drivers across replicas; counts contain only drivers known to this replica"
            );
        } else {
            self.insert(number, cells);
        }
    }

    pub(super) fn insert(&self, city: CityNumber, cells: Vec<Cell>) {
        self.0.write().insert(city, cells.into());
    }

    pub(super) fn get(&self, city: CityNumber) -> Option<Arc<[Cell]>> {
        self.0.read().get(&city).cloned()
    }

    /// The number of cells of all cities.
    pub(super) fn count(&self) -> usize {
        self.0.read().values().map(|cells| cells.len()).sum()
    }
}
