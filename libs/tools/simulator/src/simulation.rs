//! The objects that all riders and drivers of a simulation share.

use std::{collections::HashMap, ops::Range, sync::Arc, time::Duration};

use hexcab_chassis::Clock;
use hexcab_cities::City;
use hexcab_client::{Client, Login, Role};
use hexcab_road::RoadTimes;
use parking_lot::Mutex;
use rand::RngExt as _;
use uuid::Uuid;

use crate::{
    accounts::{self, RIDER_AREAS},
    pace::ResponseTimes,
    pickup::WaitingRiders,
    random::{OfferAnswerRates, RiderRates, SeededRandom, Stream},
    statistics::Statistics,
    user::User,
};

/// Timeout of a call. The gateway has the same limit.
pub const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// The objects that all riders and drivers share.
pub struct Simulation {
    pub city: City,
    pub(crate) roads: Arc<dyn RoadTimes>,
    pub clock: Clock,
    pub(crate) api: Client,
    pub response_times: Arc<ResponseTimes>,
    /// Whether riders and drivers have accounts, and sign in by phone.
    pub(crate) accounts: bool,
    /// Whether the drivers take the rides that people order ([`crate::on_call`]).
    pub(crate) on_call: bool,
    /// The accounts of drivers on call, by number. They sign in without a code, because codes count
    /// towards the limits of the person at the same computer.
    pub driver_ids: Mutex<HashMap<u64, Uuid>>,
    /// Random decisions of riders and drivers.
    pub(crate) random: SeededRandom,
    /// Random idempotency keys. They do not come from the seed, because a second simulation with
    /// the same seed must not reuse them.
    pub(crate) keys: SeededRandom,
    pub(crate) answers: OfferAnswerRates,
    /// The share of suggestions that drivers follow.
    pub(crate) follow: f64,
    pub(crate) riders: RiderRates,
    /// Riders cancel when no driver has arrived after this city time; `None` means never.
    pub(crate) patience: Option<chrono::TimeDelta>,
    pub waiting_riders: WaitingRiders,
    pub(crate) statistics: Statistics,
}

impl Simulation {
    /// A simulation whose drivers accept every offer, and follow no suggestion.
    pub fn new(city: City, roads: Arc<dyn RoadTimes>, clock: Clock, api: Client) -> Self {
        Self {
            city,
            roads,
            clock,
            api,
            response_times: Arc::default(),
            accounts: false,
            on_call: false,
            driver_ids: Mutex::default(),
            random: SeededRandom::new(1),
            keys: SeededRandom::new(rand::random()),
            answers: OfferAnswerRates {
                accept: 1.0,
                decline: 0.0,
            },
            follow: 0.0,
            riders: RiderRates::default(),
            patience: None,
            waiting_riders: WaitingRiders::default(),
            statistics: Statistics::default(),
        }
    }

    /// The person with this number, who has not signed in yet. Operators have no
    /// account.
    pub fn user(self: &Arc<Self>, role: Role, number: u64) -> User {
        let login = match role {
            Role::Rider if self.accounts => Login::Phone(self.phone(&RIDER_AREAS, number)),
            Role::Driver if self.accounts => {
                Login::Phone(self.phone(&accounts::driver_areas(number), number))
            }
            Role::Rider => Login::Id(self.random.id(Stream::RiderId, number, 0)),
            Role::Driver => Login::Id(self.driver_id(number)),
            Role::Operator => Login::Id(self.keys.id(Stream::Key, number, 0)),
        };
        User::new(self, role, login, number)
    }

    fn driver_id(&self, number: u64) -> Uuid {
        let imported = self.driver_ids.lock().get(&number).copied();
        imported.unwrap_or_else(|| self.random.id(Stream::DriverId, number, 0))
    }

    /// The phone number of the person with this number, in these areas.
    pub(crate) fn phone(&self, areas: &Range<u64>, number: u64) -> String {
        let first = self.random.stream(Stream::Phone, 0, 0).random();
        accounts::phone(areas, first, number)
    }

    /// The idempotency key of a person's nth command.
    pub(crate) fn key(&self, kind: Stream, who: u64, nth: u64) -> Uuid {
        // Riders and drivers have the same numbers, but must not have the same keys.
        let who = who * 2 + u64::from(kind == Stream::DriverId);
        self.keys.id(Stream::Key, who, nth)
    }
}
