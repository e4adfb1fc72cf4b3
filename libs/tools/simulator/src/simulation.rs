//! The objects that all riders and drivers of a simulation share.

use std::{collections::HashMap, ops::Range, sync::Arc};

use hexcab_chassis::Clock;
use hexcab_cities::City;
use hexcab_road::RoadTimes;
use parking_lot::Mutex;
use rand::RngExt as _;
use uuid::Uuid;

use crate::{
    accounts::{self, RIDER_AREAS},
    api::{Api, Role, UserClient, sign_in::Login},
    pickup::WaitingRiders,
    random::{OfferAnswerRates, RiderRates, SeededRandom, Stream},
    statistics::Statistics,
};

/// The objects that all riders and drivers share.
pub struct Simulation {
    pub city: City,
    pub roads: Arc<dyn RoadTimes>,
    pub clock: Clock,
    pub api: Arc<Api>,
    /// Whether riders and drivers have accounts, and sign in by phone.
    pub accounts: bool,
    /// Whether the drivers take the rides that people order ([`crate::on_call`]).
    pub on_call: bool,
    /// The accounts of drivers on call, by number. They sign in without a code, because codes count
    /// towards the limits of the person at the same computer.
    pub driver_ids: Mutex<HashMap<u64, Uuid>>,
    /// Random decisions of riders and drivers.
    pub random: SeededRandom,
    /// Random idempotency keys. They do not come from the seed, because a second simulation with
    /// the same seed must not reuse them.
    pub keys: SeededRandom,
    pub answers: OfferAnswerRates,
    /// The share of suggestions that drivers follow.
    pub follow: f64,
    pub riders: RiderRates,
    /// Riders cancel when no driver has arrived after this city time; `None` means never.
    pub patience: Option<chrono::TimeDelta>,
    pub waiting_riders: WaitingRiders,
    pub statistics: Arc<Statistics>,
}

impl Simulation {
    /// The app of the person with this number, who has not signed in yet. Operators have no
    /// account.
    pub fn client(&self, role: Role, number: u64) -> UserClient {
        let login = match role {
            Role::Rider if self.accounts => Login::Phone(self.phone(&RIDER_AREAS, number)),
            Role::Driver if self.accounts => {
                Login::Phone(self.phone(&accounts::driver_areas(number), number))
            }
            Role::Rider => Login::Id(self.random.id(Stream::RiderId, number, 0)),
            Role::Driver => Login::Id(self.driver_id(number)),
            Role::Operator => Login::Id(self.keys.id(Stream::Key, number, 0)),
        };
        self.client_with(role, login, number)
    }

    fn driver_id(&self, number: u64) -> Uuid {
        let imported = self.driver_ids.lock().get(&number).copied();
        imported.unwrap_or_else(|| self.random.id(Stream::DriverId, number, 0))
    }

    pub fn client_with(&self, role: Role, login: Login, number: u64) -> UserClient {
        UserClient::new(
            Arc::clone(&self.api),
            role,
            login,
            number,
            self.random,
            Arc::clone(&self.statistics),
        )
    }

    /// The phone number of the person with this number, in these areas.
    pub fn phone(&self, areas: &Range<u64>, number: u64) -> String {
        let first = self.random.stream(Stream::Phone, 0, 0).random();
        accounts::phone(areas, first, number)
    }

    /// The idempotency key of a person's nth command.
    pub fn key(&self, kind: Stream, who: u64, nth: u64) -> Uuid {
        // Riders and drivers have the same numbers, but must not have the same keys.
        let who = who * 2 + u64::from(kind == Stream::DriverId);
        self.keys.id(Stream::Key, who, nth)
    }
}
