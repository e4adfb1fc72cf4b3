//! Simulates a rider with a phone: one task that gets a quote, requests the trip, follows it to its
//! end, and sometimes cancels it. A rider gets at most one trip, because a request is repeated with
//! the same idempotency key.

mod tracker;

use std::{sync::Arc, time::Duration};

use chrono::TimeDelta;
use futures::future::{FutureExt as _, OptionFuture};
use hexcab_client::{
    CallError, Patience, Role, Socket, ride,
    wire::{Quote, ServerMessage, State, TripView},
};
use hexcab_types::Timestamp;
use rand::RngExt as _;
use serde_json::json;
use tokio::time::Instant;

use crate::{
    demand::Request,
    market::{DETERRED, Market, NearbyCars, PricedQuote},
    pickup::PickupDetails,
    random::{RiderBehavior, Stream},
    simulation::Simulation,
    user::User,
};
use tracker::TripTracker;

/// How long a rider repeats a request while the platform is unavailable, in real time.
const RETRY_FOR: Duration = Duration::from_secs(120);
/// How long a rider tries to order, in city time. On a fast clock [`RETRY_FOR`] is most of an hour,
/// and the riders who were refused in a peak would keep the demand high for that long.
const ORDER_PATIENCE: Duration = Duration::from_secs(10 * 60);
/// The same in real time, in which a service can restart.
const ORDER_PATIENCE_MIN: Duration = Duration::from_secs(30);
/// Maximum number of quotes, when they expire before the trip is requested.
const QUOTES_MAX: u32 = 3;
/// A trip without messages for this time is polled. City time, but at least [`POLL_AFTER_MIN`] of
/// real time.
const POLL_AFTER: TimeDelta = TimeDelta::seconds(60);
/// How often a rider without a WebSocket polls the trip after the expected end of the ride, in city
/// time.
const RIDE_POLL_INTERVAL: TimeDelta = TimeDelta::seconds(20);
const POLL_AFTER_MIN: Duration = Duration::from_secs(1);
/// Time between two attempts to tip, because payment may not know the end of the ride yet. Real
/// time.
const TIP_RETRY_INTERVAL: Duration = Duration::from_secs(1);
const TIP_ATTEMPTS_MAX: u32 = 30;
/// The tip is the price of the ride divided by this.
const TIP_DIVISOR: i64 = 8;

/// How many riders pre-book, and how long before the pickup.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Bookings {
    pub rate: f64,
    pub lead: TimeDelta,
}

struct Rider {
    booked_for: Option<Timestamp>,
    simulation: Arc<Simulation>,
    market: Option<Arc<Market>>,
    patience: Option<TimeDelta>,
    user: User,
    request: Request,
    behavior: RiderBehavior,
    keys: u64,
}

pub(crate) async fn ride(
    simulation: Arc<Simulation>,
    market: Option<Arc<Market>>,
    bookings: Bookings,
    request: Request,
) {
    let number = request.number;
    let user = simulation.user(Role::Rider, number);
    let behavior = simulation.random.rider_behavior(number, simulation.riders);
    let books = simulation
        .random
        .stream(Stream::Rider, number, 1)
        .random_bool(bookings.rate);
    let mut rider = Rider {
        booked_for: books.then(|| simulation.clock.now() + bookings.lead),
        patience: simulation
            .patience
            .or_else(|| market.as_ref()?.patience(number)),
        simulation,
        market,
        user,
        request,
        behavior,
        keys: 0,
    };
    rider.simulation.statistics.wanted();
    match rider.request_trip().await {
        Ok((quote, mut view)) => {
            // Patience and waiting times count from the booked time.
            view.created_at = rider.booked_for.or(view.created_at);
            rider.simulation.statistics.requested(view.id);
            let trip = view.id;
            rider.follow(&quote, view).await;
            rider.simulation.waiting_riders.remove(trip);
        }
        Err(error) => rider.simulation.statistics.refused(error.reason()),
    }
}

impl Rider {
    fn key(&mut self) -> String {
        self.keys += 1;
        self.simulation
            .key(Stream::RiderId, self.request.number, self.keys)
            .to_string()
    }

    async fn request_trip(&mut self) -> Result<(Quote, TripView), CallError> {
        let quote_request = ride::quote(
            self.simulation.city.id.as_str(),
            self.request.pickup.into(),
            self.request.dropoff.into(),
        )
        .field("pickup_at", self.booked_for);
        let patience = ORDER_PATIENCE
            .div_f64(self.simulation.clock.speed().max(1.0))
            .clamp(ORDER_PATIENCE_MIN, RETRY_FOR);
        let gives_up_at = Instant::now() + patience;
        let mut quotes = 1;
        loop {
            let priced: PricedQuote = self
                .user
                .call_with_retries("rider.quote", &quote_request, Patience::until(gives_up_at))
                .await?;
            if !self.orders(&priced, gives_up_at).await? {
                return Err(CallError::Refused(DETERRED.to_owned()));
            }
            let quote = priced.quote;
            let method = if self.behavior.pays_cash {
                "cash"
            } else {
                "card"
            };
            // A new key for each quote, because the body of the request differs.
            let order = ride::order(&quote.token)
                .field("payment_method", method)
                .key(self.key());
            match self
                .user
                .call_with_retries(
                    "rider.request",
                    &order,
                    Patience::lasting(RETRY_FOR).while_refused_until(gives_up_at),
                )
                .await
            {
                Ok(view) => return Ok((quote, view)),
                Err(CallError::Refused(reason))
                    if reason == "QUOTE_EXPIRED" && quotes < QUOTES_MAX =>
                {
                    quotes += 1;
                }
                Err(error) => return Err(error),
            }
        }
    }

    /// Looks at the cars nearby, as the app does, and decides.
    async fn orders(
        &mut self,
        quote: &PricedQuote,
        gives_up_at: Instant,
    ) -> Result<bool, CallError> {
        let (Some(market), None) = (&self.market, self.booked_for) else {
            return Ok(true);
        };
        let nearby = ride::nearby(self.simulation.city.id.as_str(), self.request.pickup.into());
        let cars: NearbyCars = self
            .user
            .call_with_retries("rider.nearby", &nearby, Patience::until(gives_up_at))
            .await?;
        Ok(market.orders(self.request.number, quote, &cars))
    }

    /// Follows the trip to its end, with the messages of a WebSocket and by polling when none
    /// arrive.
    async fn follow(&mut self, quote: &Quote, view: TripView) {
        let mut tracker = TripTracker::new(&view, self.simulation.clock.now());
        let mut socket: Option<Socket> = None;
        let mut connect_at = Some(Instant::now());
        let mut failures = 0;
        self.on_trip(&mut tracker, &view);
        let ride_s = self.request.ride_s.map_or(quote.duration_s, f64::from);
        let mut poll_at = self.next_poll();
        while !tracker.is_over() {
            let rides = tracker.state() == State::InProgress;
            if rides && !self.behavior.follows_ride && (socket.is_some() || connect_at.is_some()) {
                // Close the connection and poll the trip when the ride should be over.
                socket = None;
                connect_at = None;
                poll_at = self.simulation.clock.now()
                    + TimeDelta::milliseconds((ride_s * 1e3) as i64)
                    + RIDE_POLL_INTERVAL;
            }
            let clock = &self.simulation.clock;
            let receiving: OptionFuture<_> = socket.as_mut().map(Socket::next).into();
            let connecting: OptionFuture<_> = connect_at.map(tokio::time::sleep_until).into();
            let cancelling = self
                .cancels_at(&tracker)
                .map(|(at, reason)| clock.sleep_until_unchecked(at).map(move |()| reason));
            let cancelling = OptionFuture::from(cancelling);
            tokio::select! {
                Some(message) = receiving => match message {
                    Some(ServerMessage::Trip { trip, .. }) => {
                        self.on_trip(&mut tracker, &trip);
                        poll_at = self.next_poll();
                    }
                    Some(_) => {}
                    None => {
                        self.simulation.statistics.reconnected();
                        socket = None;
                        connect_at = Some(self.reconnect_at(&mut failures));
                    }
                },
                Some(()) = connecting => {
                    connect_at = None;
                    match self.connect().await {
                        Ok(connected) => {
                            socket = Some(connected);
                            if failures > 0 {
                                // A new connection does not report trips that ended in the
                                // meantime.
                                poll_at = self.simulation.clock.now();
                            }
                            failures = 0;
                        }
                        Err(error) => {
                            self.user.record_error("rider.connect", &error);
                            connect_at = Some(self.reconnect_at(&mut failures));
                        }
                    }
                }
                Some(reason) = cancelling => {
                    tracker.mark_cancelling();
                    self.cancel(&mut tracker, reason).await;
                }
                () = self.simulation.clock.sleep_until_unchecked(poll_at) => {
                    self.poll(&mut tracker).await;
                    let pause = if rides && !self.behavior.follows_ride { RIDE_POLL_INTERVAL } else { POLL_AFTER };
                    poll_at = self.later(pause);
                }
            }
        }
        if let Some(mut socket) = socket {
            socket.close().await;
        }
        self.tip(&tracker).await;
    }

    /// Tips the driver after a completed ride, if the rider is one who tips.
    async fn tip(&mut self, tracker: &TripTracker) {
        let Some(cost) = tracker.cost().filter(|_| self.behavior.tips) else {
            return;
        };
        let amount = json!({
            "amount_minor": (cost.amount_minor / TIP_DIVISOR).max(1),
            "currency": cost.currency,
        });
        let tip = ride::command(tracker.trip(), "tip", json!({ "amount": amount })).key(self.key());
        for _ in 0..TIP_ATTEMPTS_MAX {
            let given = self
                .user
                .call_with_retries::<serde_json::Value>(
                    "rider.tip",
                    &tip,
                    Patience::lasting(RETRY_FOR),
                )
                .await;
            match given {
                Ok(_) => return self.simulation.statistics.tipped(),
                Err(CallError::Refused(reason)) if is_not_yet_tippable(&reason) => {
                    tokio::time::sleep(TIP_RETRY_INTERVAL).await;
                }
                Err(_) => return,
            }
        }
    }

    async fn connect(&mut self) -> Result<Socket, CallError> {
        let token = self.user.token().await?;
        self.simulation.api.open_rider_socket(&token).await
    }

    fn reconnect_at(&self, failures: &mut u32) -> Instant {
        let wait = self
            .simulation
            .random
            .backoff(self.request.number, *failures);
        *failures += 1;
        Instant::now() + wait
    }

    fn next_poll(&self) -> Timestamp {
        self.later(POLL_AFTER)
    }

    /// This much city time from now, but at least [`POLL_AFTER_MIN`] of real time, so that a fast
    /// clock does not cause too many requests.
    fn later(&self, city: TimeDelta) -> Timestamp {
        let least =
            TimeDelta::from_std(self.simulation.clock.to_city(POLL_AFTER_MIN)).unwrap_or(city);
        self.simulation.clock.now() + city.max(least)
    }

    /// When the rider cancels, and the reason; `None` if the ride has started or the rider has
    /// already cancelled.
    fn cancels_at(&self, tracker: &TripTracker) -> Option<(Timestamp, &'static str)> {
        let requested = tracker.requested_at();
        let changed_mind = self
            .behavior
            .cancels_after
            .and_then(|after| TimeDelta::from_std(after).ok())
            .map(|after| (requested + after, "changed_mind"));
        // A rider whose driver has arrived does not cancel because of the wait.
        let waited_too_long = self
            .patience
            .filter(|_| tracker.state() != State::Arrived)
            .map(|after| (requested + after, "waited_too_long"));
        changed_mind
            .into_iter()
            .chain(waited_too_long)
            .min()
            .filter(|_| tracker.may_cancel())
    }

    fn on_trip(&self, tracker: &mut TripTracker, view: &TripView) {
        if view.id != tracker.trip() {
            return;
        }
        if let Some(code) = &view.start_code
            && !view.state.is_final()
            && !self.behavior.no_show
        {
            let early = self
                .booked_for
                .zip(view.arrived_at)
                .map(|(booked, arrived)| booked - arrived);
            let details = PickupDetails {
                code: code.clone(),
                ride_s: self.request.ride_s,
                late: TimeDelta::from_std(self.behavior.late).unwrap_or_default()
                    + early.unwrap_or_default().max(TimeDelta::zero()),
            };
            self.simulation.waiting_riders.add(view.id, details);
        }
        tracker.on_trip(
            view,
            self.simulation.clock.now(),
            &self.simulation.statistics,
        );
    }

    async fn poll(&mut self, tracker: &mut TripTracker) {
        match self.user.call(ride::get_trip(tracker.trip())).await {
            Ok(view) => self.on_trip(tracker, &view),
            Err(error) => self.user.record_error("rider.look", &error),
        }
    }

    async fn cancel(&mut self, tracker: &mut TripTracker, reason: &'static str) {
        let cancel = ride::cancel(tracker.trip(), reason).key(self.key());
        // If the platform refuses because the ride has started, later messages of the trip tell how
        // it continues.
        if let Ok(view) = self
            .user
            .call_with_retries("rider.cancel", &cancel, Patience::lasting(RETRY_FOR))
            .await
        {
            self.on_trip(tracker, &view);
        }
    }
}

/// Whether payment does not know the end of the ride yet.
fn is_not_yet_tippable(reason: &str) -> bool {
    matches!(reason, "NOT_DRIVEN" | "INTENT_NOT_FOUND")
}
