//! How a driver departs from normal behaviour: by the assumptions of a simulation, or because a story
//! says so.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use hexcab_market::people::Assumptions;
use parking_lot::Mutex;

use crate::random::OfferAnswer;

#[derive(Debug, Clone, Copy, Default)]
pub struct Conduct {
    /// The answer to every offer, instead of a random one.
    pub answer: Option<OfferAnswer>,
    pub stands_still: bool,
    /// The driver goes on with their trip, and the phone stores positions and steps.
    pub has_no_network: bool,
    /// This takes effect when the driver has no trip.
    pub is_offline: bool,
}

/// Changes the conduct of a running driver, who notices that by their next ping.
#[derive(Debug, Clone, Default)]
pub struct Controls {
    conduct: Arc<Mutex<Conduct>>,
    is_connected: Arc<AtomicBool>,
}

impl Controls {
    pub(crate) fn assumed(assumptions: &Assumptions, driver: u64) -> Self {
        let controls = Self::default();
        controls.change(|conduct| {
            conduct.answer = assumptions.is_away(driver).then_some(OfferAnswer::Ignore);
            conduct.stands_still = assumptions.stays(driver);
        });
        controls
    }

    pub fn change(&self, change: impl FnOnce(&mut Conduct)) {
        change(&mut self.conduct.lock());
    }

    pub fn conduct(&self) -> Conduct {
        *self.conduct.lock()
    }

    /// Whether the driver has a session, and has sent all that the phone had stored.
    pub fn is_connected(&self) -> bool {
        self.is_connected.load(Ordering::Relaxed)
    }

    pub(super) fn set_connected(&self, is_connected: bool) {
        self.is_connected.store(is_connected, Ordering::Relaxed);
    }
}
