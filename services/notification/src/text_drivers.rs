//! The drivers without the app, who get their offers as text messages. The trip service knows them,
//! because it also gives them more time to answer.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use hexcab_chassis::{Schedule, Tasks};
use hexcab_proto::trip::v1::ListTextOfferDriversRequest;
use hexcab_types::DriverId;
use parking_lot::RwLock;

use crate::{
    domain::{channel::Channel, message::Kind, user::User},
    peers::Links,
};

/// How often the trip service is asked, by the machine's clock.
const ASK_EVERY: Duration = Duration::from_secs(3);

/// The drivers without the app. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct TextDrivers(Arc<RwLock<BTreeSet<DriverId>>>);

impl TextDrivers {
    /// The channel for a message to a driver without the app. Others get none.
    pub fn channel(&self, kind: Kind, user: User) -> Option<Channel> {
        let User::Driver(driver) = user else {
            return None;
        };
        let channel = Channel::of_text_driver(kind)?;
        self.0.read().contains(&driver).then_some(channel)
    }

    pub fn set(&self, drivers: impl IntoIterator<Item = DriverId>) {
        *self.0.write() = drivers.into_iter().collect();
    }

    /// Reads them from the trip service at intervals. While that service is down, there are no
    /// offers.
    pub fn start(self, links: Links, tasks: &Tasks) {
        tasks.every("text drivers", Schedule::every(ASK_EVERY), move || {
            self.clone().read(links.clone())
        });
    }

    async fn read(self, mut links: Links) {
        let request = ListTextOfferDriversRequest {};
        match links.list_text_offer_drivers(request).await {
            Ok(found) => {
                let drivers = found.into_inner().drivers;
                let ids = drivers.iter().map(|name| DriverId::from_name(name));
                self.set(ids.flatten());
            }
            Err(error) => {
                tracing::debug!(%error, "cannot read which drivers get offers by SMS; retrying");
            }
        }
    }
}
