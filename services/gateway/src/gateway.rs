//! The parts of the gateway, together. Only the handlers of routes, RPCs and events get all of
//! them.

use std::sync::Arc;

use hexcab_chassis::{Clock, Readiness, Tasks, load::LoadLimit};
use hexcab_types::OperatorId;

use crate::{
    callers::{
        api_keys::ApiKeys, audit::AuditLog, browser::BrowserSessions, limits::RateLimits,
        position_keys::PositionKeys, quote_token::QuoteVerifier, user_keys::UserKeys,
        withdrawals::Withdrawals,
    },
    cells::Cells,
    cities::ShownCities,
    config::Config,
    console::{
        alerts::Alerts, dry_run::DryRuns, learning::Learning, live::LiveMaps, recording::Recorder,
        traces::Traces,
    },
    pages::{street_map::StreetMap, web::WebApps},
    peers::Peers,
    sessions::{
        driver::DriverContext,
        driver_trips::DriverTrips,
        message_feed::MessageFeed,
        pings::PingQueues,
        positions::{PositionFeed, Positions},
        profiles::Profiles,
        push::Push,
        registry::{DriverSessions, RiderSessions, Sessions},
        rider::RiderContext,
        shifts::Shifts,
        snapshot::Snapshots,
        trip_cache::TripCache,
        watches::TripWatches,
    },
    views::console::live::SharedLiveMessage,
};

/// It has no methods: each part has its own, and holds the other parts that it needs.
pub struct Gateway {
    pub config: Config,
    /// The city's clock.
    pub clock: Clock,
    pub peers: Arc<Peers>,
    pub shown_cities: ShownCities,
    pub cells: Cells,
    /// The limit of requests and commands in progress.
    pub load: Arc<LoadLimit>,
    pub readiness: Readiness,
    pub tasks: Tasks,

    // Callers
    pub user_keys: Arc<UserKeys>,
    pub api_keys: ApiKeys,
    pub browsers: BrowserSessions,
    pub position_keys: PositionKeys,
    pub withdrawals: Arc<Withdrawals>,
    pub quote_verifier: Arc<QuoteVerifier>,
    pub limits: Arc<RateLimits>,
    pub audit: Arc<AuditLog>,

    // Sessions
    pub riders: Arc<RiderSessions>,
    pub drivers: Arc<DriverSessions>,
    pub rider_context: Arc<RiderContext>,
    pub driver_context: Arc<DriverContext>,
    pub push: Arc<Push>,
    pub snapshots: Arc<Snapshots>,
    pub messages: Arc<MessageFeed>,
    pub trip_cache: Arc<TripCache>,
    pub positions: Arc<Positions>,
    pub position_feed: Arc<PositionFeed>,
    pub driver_trips: DriverTrips,
    pub profiles: Arc<Profiles>,
    pub shifts: Arc<Shifts>,
    pub pings: Arc<PingQueues>,
    pub(crate) watches: Arc<TripWatches>,

    // Console
    /// Operators who watch a live map.
    pub operators: Arc<Sessions<OperatorId, SharedLiveMessage>>,
    pub live: Arc<LiveMaps>,
    pub recorder: Arc<Recorder>,
    pub dry_runs: DryRuns,
    pub learning: Arc<Learning>,
    pub traces: Traces,
    pub alerts: Arc<Alerts>,

    // Pages
    pub web: WebApps,
    pub street_map: Arc<StreetMap>,
}
