//! Follows a city while operators watch it. Each source is read independently, so an outage of one
//! affects only its part of the map.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::Clock;
use hexcab_proto::{
    location::v1::WatchAreaRequest, pricing::v1::GetSurgeRequest, trip::v1::ListTripsRequest,
};
use hexcab_types::{TripId, id::FleetId};
use tokio::time::{MissedTickBehavior, interval, sleep};

use super::{
    LiveMap, Viewer,
    picture::{Picture, Source},
};
use crate::{
    api::problem::Problem,
    call,
    callers::fleet_access,
    cities::ShownCity,
    peers::{Peers, RIDER_STATES},
    views::console::live::{CityUpdate, LiveMessage},
};

/// Interval between messages.
const SEND_EVERY: Duration = Duration::from_millis(500);
/// Interval between reads of surge, which changes every few seconds at most.
const SURGE_EVERY: Duration = Duration::from_secs(3);
/// Pause before a source that failed is tried again.
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// Maximum number of trips in a page of the trip service.
const PAGE: i32 = 1_000;
/// Interval between positions in a city whose clock runs in real time. Phones send one every few
/// seconds.
const POSITIONS_EVERY: Duration = Duration::from_secs(1);
/// The longest interval that location accepts, on the city's clock.
const INTERVAL_MAX_MS: u128 = 60_000;

/// Fills maps from the other services, and sends their changes.
#[derive(Clone)]
pub struct Follower {
    pub peers: Arc<Peers>,
    pub clock: Clock,
}

impl Follower {
    /// Adds a viewer to a map, and sends them everything that is known.
    pub(super) fn show(&self, map: &LiveMap, viewer: Viewer) {
        // One lock for the first message and the registration, so that the viewer misses no change.
        let mut state = map.state.lock();
        let picture = state.picture.get_or_insert_default();
        let everything = self.timed(picture.full());
        if viewer.send(LiveMessage::City(Box::new(everything)).into()) {
            state.viewers.push(viewer);
        }
        map.watched.notify_one();
    }

    /// The interval between positions. A clock that runs faster shows more movement.
    pub(super) fn positions_every(&self) -> Duration {
        if self.clock.speed() > 1.0 {
            SEND_EVERY
        } else {
            POSITIONS_EVERY
        }
    }

    /// Sends changes until the last viewer has left.
    pub(super) async fn send_changes(&self, map: &LiveMap) {
        let mut ticks = interval(SEND_EVERY);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            let mut state = map.state.lock();
            state.viewers.retain(|viewer| !viewer.is_closed());
            if state.viewers.is_empty() {
                // Nothing updates it without viewers, so the next one would see an old map.
                state.picture = None;
                return;
            }
            let changes = state
                .picture
                .as_mut()
                .and_then(|picture| picture.take_changes());
            if let Some(changes) = changes {
                state.send(self.timed(changes));
            }
        }
    }

    /// Adds the time of the city's clock to a message.
    pub fn timed(&self, update: CityUpdate) -> CityUpdate {
        CityUpdate {
            now: self.clock.now(),
            speed: self.clock.speed(),
            ..update
        }
    }

    /// Reads the positions of all drivers, with this interval in real time.
    pub async fn follow_drivers(&self, map: &LiveMap, city: &ShownCity, every: Duration) {
        self.follow_suitable_drivers(map, city, every, Vec::new())
            .await;
    }

    /// Reads the positions of the drivers who have all of these features.
    pub(super) async fn follow_suitable_drivers(
        &self,
        map: &LiveMap,
        city: &ShownCity,
        every: Duration,
        needs: Vec<String>,
    ) {
        // Location uses the city's clock.
        let interval_ms = self.clock.to_city(every).as_millis().min(INTERVAL_MAX_MS);
        let request = WatchAreaRequest {
            city: city.id(),
            cells: city.watched_cells(),
            interval_ms: i32::try_from(interval_ms).unwrap_or_default(),
            max_age_ms: 0,
            needs,
        };
        loop {
            let mut location = self.peers.watches();
            let opened = location.watch_area(request.clone()).await;
            let ended = match opened {
                Err(status) => status,
                Ok(watch) => {
                    // A city without drivers gets no answer.
                    map.with(|picture| picture.set_available(Source::Location, true));
                    let mut watch = watch.into_inner();
                    let mut is_first = true;
                    loop {
                        match watch.message().await {
                            Ok(Some(seen)) => map.update(Source::Location, |picture| {
                                if std::mem::take(&mut is_first) {
                                    picture.see_all_drivers(&seen)
                                } else {
                                    picture.see_drivers(&seen)
                                }
                            }),
                            Ok(None) => break tonic::Status::unavailable("the stream has ended"),
                            Err(status) => break status,
                        }
                    }
                }
            };
            map.fail(Source::Location, &ended);
            sleep(RETRY_AFTER).await;
        }
    }

    /// Lists the open trips whenever events may have been missed.
    pub async fn follow_trips(&self, map: &LiveMap, city: &ShownCity) {
        loop {
            match self.list_open_trips(map, city, None).await {
                Ok(()) => map.missed.notified().await,
                Err(problem) => {
                    map.fail(Source::Trip, &problem);
                    sleep(RETRY_AFTER).await;
                }
            }
        }
    }

    /// Lists the open trips of a city, or only those that a fleet may see.
    pub(super) async fn list_open_trips(
        &self,
        map: &LiveMap,
        city: &ShownCity,
        fleet: Option<&FleetId>,
    ) -> Result<(), Problem> {
        let mut request = ListTripsRequest {
            city: city.id(),
            states: RIDER_STATES.map(i32::from).into(),
            page_size: PAGE,
            fleet: fleet_access::name(fleet),
            ..ListTripsRequest::default()
        };
        // Events go on while the pages are read. The picture decides by version which one is newer.
        map.with(|picture| picture.begin_list());
        loop {
            let page = self.peers.list_trips(request.clone()).await?;
            map.with(|picture| {
                for trip in &page.trips {
                    if let Ok(id) = TripId::from_name(&trip.name) {
                        picture.see_trip(id, trip);
                    }
                }
            });
            if page.next_page_token.is_empty() {
                map.update(Source::Trip, |picture| picture.end_list());
                return Ok(());
            }
            request.page_token = page.next_page_token;
        }
    }

    pub async fn follow_surge(&self, map: &LiveMap, city: &ShownCity) {
        loop {
            let request = GetSurgeRequest { city: city.id() };
            let surge = call!(self.peers.pricing, get_surge(request));
            match surge.await {
                Ok(surge) => {
                    map.update(Source::Pricing, |picture| picture.see_surge(&surge.cells));
                }
                Err(problem) => map.fail(Source::Pricing, &problem),
            }
            sleep(SURGE_EVERY).await;
        }
    }
}

impl LiveMap {
    /// Begins with an empty picture, for a recording.
    pub fn begin(&self) {
        self.state.lock().picture = Some(Picture::default());
    }

    pub fn take(
        &self,
        message: impl FnOnce(&mut Picture) -> Option<CityUpdate>,
    ) -> Option<CityUpdate> {
        self.state.lock().picture.as_mut().and_then(message)
    }

    pub(super) fn with(&self, change: impl FnOnce(&mut Picture)) {
        if let Some(picture) = &mut self.state.lock().picture {
            change(picture);
        }
    }

    fn update(&self, source: Source, change: impl FnOnce(&mut Picture)) {
        self.with(|picture| {
            picture.set_available(source, true);
            change(picture);
        });
    }

    pub(super) fn is_watched(&self) -> bool {
        !self.state.lock().viewers.is_empty()
    }

    pub(super) fn fail(&self, source: Source, error: &dyn std::fmt::Display) {
        tracing::debug!(?source, %error, "the live map has no current data from a service");
        self.with(|picture| picture.set_available(source, false));
    }
}
