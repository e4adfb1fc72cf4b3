//! The queues through which sessions send drivers' pings to the location service.

use std::sync::Arc;

pub use crate::peers::pings::{PingQueue, PingQueues, number_features};
use crate::{api::problem::Problem, cities::ShownCities};

impl PingQueues {
    /// The queue of a city.
    ///
    /// # Errors
    /// 400 CITY_UNKNOWN.
    pub fn queue(&self, cities: &ShownCities, city: &str) -> Result<Arc<PingQueue>, Problem> {
        self.get(city).ok_or_else(|| cities.unknown(city))
    }
}
