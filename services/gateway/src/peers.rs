//! Clients for the other services.
//!
//! Calls go through [`Peer::call`]. A retry sends the same request with the same request id. Calls
//! for positions, suggestions and the profiles of drivers are not retried, because the next one
//! follows soon. Neither is [`Peers::send_code`].
//!
//! - [`clients`]: the types of the clients; [`peer`]: a service with its retries; [`calls`]: calls
//!   that several parts make; `pings`: the queues and streams of pings

mod calls;
pub(crate) mod cars;
mod clients;
mod peer;
pub(crate) mod pings;

pub(crate) use calls::work_span;

use std::{sync::Arc, time::Duration};

use hexcab_chassis::client::{Channel, ClientConfig, channel, pooled_channel};
use http::StatusCode;

pub use calls::{DRIVER_STATES, RIDER_STATES, required_trip};
pub use clients::*;
pub use peer::Peer;
pub(crate) use peer::call;
use pings::PingQueues;

use crate::{
    api::problem::Problem,
    config::{Config, HttpConfig},
};

/// Maximum size of an answer of a watch. The first one has all drivers of a city, about 74 bytes
/// each, and the default of 4 MiB would end at 56,000 drivers.
const WATCH_ANSWER_MAX_BYTES: usize = 64 << 20;
/// The time for the books of a period, and for a bank statement. A quarter of 500 cars takes half a
/// minute, and the console gives up after 90 s.
pub const REPORT_DEADLINE: Duration = Duration::from_secs(80);

#[derive(Clone)]
pub struct Peers {
    pub trip: Peer<Trips>,
    pub pricing: Peer<Pricing>,
    pub location: Peer<Location>,
    pub dispatch: Peer<Dispatch>,
    pub payment: Peer<Payment>,
    /// Riders' cards in the payment service.
    pub cards: Peer<Cards>,
    /// Riders' debts in the payment service.
    pub debts: Peer<Debts>,
    /// What customers owe and have ordered, in the payment service.
    pub credit: Peer<Credit>,
    pub links: Peer<Links>,
    /// Ratings in the trip service.
    pub ratings: Peer<Ratings>,
    pub reports: Peer<Reports>,
    pub trip_search: Peer<TripSearch>,
    /// Rides that fleets hand to each other.
    pub handovers: Peer<Handovers>,
    /// Trips that are booked ahead.
    pub bookings: Peer<Bookings>,
    /// Riders and drivers who do not want to meet again.
    pub blocks: Peer<Blocks>,
    pub objections: Peer<Objections>,
    pub compensations: Peer<Compensations>,
    /// What fleets owe each other.
    pub commissions: Peer<Commissions>,
    /// Receipts in the payment service.
    pub receipts: Peer<Receipts>,
    /// Invoices to customers. A long one takes longer than other calls.
    pub invoices: Peer<Invoices>,
    /// Reports for the bookkeeper. They take longer than other calls.
    pub books: Peer<Books>,
    pub(crate) track_erasure: Peer<TrackErasure>,
    /// The pings on their way to location.
    pub(crate) pings: Arc<PingQueues>,
    identity: Option<IdentityPeers>,
    notification: Option<NotificationPeers>,
    watches: Location,
    ping_streams: PingStreams,
    channels: Vec<(&'static str, Channel)>,
    /// `http.deadline_ms` as a multiple of its default.
    deadline_factor: f64,
}

/// Creates the clients for streams of pings.
#[derive(Clone)]
pub struct PingStreams {
    endpoint: String,
    config: ClientConfig,
}

impl PingStreams {
    /// A client without a timeout and with a new connection, which can reach any replica.
    ///
    /// # Errors
    /// Fails when the endpoint is not a valid URL.
    pub fn connect(&self) -> anyhow::Result<Location> {
        Ok(Location::new(channel(&self.endpoint, &self.config)?))
    }
}

impl Peers {
    /// Creates the clients. They connect when the first call is made.
    ///
    /// # Errors
    /// Fails when an endpoint is not a valid URL.
    pub fn new(config: &Config) -> anyhow::Result<Self> {
        let peers = &config.peers;
        let client = config.client();
        // Payment asks the processor about riders' cards and debts, identity waits until the
        // provider has taken the message with the code, and trip books up to 200 rides in one
        // transaction. Each can need seconds.
        let deadline = Duration::from_millis(config.http.deadline_ms);
        let patient = client.with_timeout(deadline);
        let for_reports = client.with_timeout(deadline.max(REPORT_DEADLINE));
        let endless = client.with_timeout(Duration::ZERO);
        let pool = |endpoint: &str, client: &ClientConfig| {
            pooled_channel(endpoint, client, config.peers_connections)
        };
        let mut channels = Vec::new();
        let mut open = |name, endpoint: &str| {
            let opened = pool(endpoint, &client)?;
            channels.push((name, opened.clone()));
            anyhow::Ok(opened)
        };
        let trip = open("trip", &peers.trip)?;
        let pricing = open("pricing", &peers.pricing)?;
        let location = open("location", &peers.location)?;
        let dispatch = open("dispatch", &peers.dispatch)?;
        let payment = open("payment", &peers.payment)?;
        let processor = channel(&peers.payment, &patient)?;
        let back_office = channel(&peers.payment, &for_reports)?;
        let identity = match peers.identity.as_str() {
            "" => None,
            endpoint => {
                let opened = open("identity", endpoint)?;
                Some(IdentityPeers::new(
                    &opened,
                    &pool(endpoint, &patient)?,
                    channel(endpoint, &endless)?,
                ))
            }
        };
        let notification = match peers.notification.as_str() {
            "" => None,
            endpoint => {
                let opened = open("notification", endpoint)?;
                Some(NotificationPeers {
                    messages: Peer::new(&opened),
                    alerts: Peer::new(&opened),
                    conversations: Peer::new(&channel(endpoint, &patient)?),
                    devices: Peer::new(&opened),
                    webhooks: Peer::new(&opened),
                    preferences: Peer::new(&channel(endpoint, &patient)?),
                    stream: Client::through(channel(endpoint, &endless)?),
                })
            }
        };
        Ok(Self {
            trip: Peer::new(&trip),
            links: Peer::new(&trip),
            ratings: Peer::new(&trip),
            reports: Peer::new(&trip),
            trip_search: Peer::new(&trip),
            handovers: Peer::new(&trip),
            blocks: Peer::new(&trip),
            objections: Peer::new(&trip),
            bookings: Peer::new(&channel(&peers.trip, &patient)?),
            pricing: Peer::new(&pricing),
            location: Peer::new(&location),
            track_erasure: Peer::new(&location),
            pings: Arc::default(),
            dispatch: Peer::new(&dispatch),
            payment: Peer::new(&payment),
            compensations: Peer::new(&payment),
            commissions: Peer::new(&payment),
            receipts: Peer::new(&payment),
            credit: Peer::new(&payment),
            cards: Peer::new(&processor),
            debts: Peer::new(&processor),
            invoices: Peer::new(&back_office),
            books: Peer::new(&back_office),
            identity,
            notification,
            watches: Location::new(channel(&peers.location, &endless)?)
                .max_decoding_message_size(WATCH_ANSWER_MAX_BYTES),
            ping_streams: PingStreams {
                endpoint: peers.location.clone(),
                config: endless,
            },
            channels,
            deadline_factor: config.http.deadline_ms as f64
                / HttpConfig::default().deadline_ms as f64,
        })
    }

    /// How long to wait for a call without which the work can go on. `usual` fits the default
    /// deadline of a request, and grows with a longer one.
    pub(crate) fn patience(&self, usual: Duration) -> Duration {
        usual.mul_f64(self.deadline_factor.max(1.0))
    }

    /// The identity service.
    ///
    /// # Errors
    /// 404 SIGN_IN_NOT_CONFIGURED when the gateway has none.
    pub fn identity(&self) -> Result<&IdentityPeers, Problem> {
        self.identity.as_ref().ok_or_else(|| {
            let detail = "nobody can sign in by phone here, because the gateway has no identity service: set peers.identity \
                          (HEXCAB_PEERS__IDENTITY)";
            Problem::new(StatusCode::NOT_FOUND, "SIGN_IN_NOT_CONFIGURED", detail)
        })
    }

    /// The notification service.
    ///
    /// # Errors
    /// 404 MESSAGES_NOT_CONFIGURED when the gateway has none.
    pub fn notification(&self) -> Result<&NotificationPeers, Problem> {
        self.notification.as_ref().ok_or_else(|| {
            let detail = "there are no messages here, because the gateway has no notification service: set \
                          peers.notification (HEXCAB_PEERS__NOTIFICATION)";
            Problem::new(StatusCode::NOT_FOUND, "MESSAGES_NOT_CONFIGURED", detail)
        })
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use tonic::{Response, Status};

    use super::*;
    use hexcab_chassis::retry::TRIES;

    async fn away() -> Result<Response<()>, Status> {
        Err(Status::unavailable("away"))
    }

    #[tokio::test(start_paused = true)]
    async fn an_outage_of_one_service_leaves_the_others_their_retries() {
        let peers = Peers::new(&Config::default()).unwrap();
        let outage = (0..200).map(|_| peers.location.call((), |_, ()| Box::pin(away())));
        futures::future::join_all(outage).await;
        let calls = Arc::new(AtomicU32::new(0));
        let failed = peers.trip.call(calls.clone(), |_, calls| {
            calls.fetch_add(1, Ordering::Relaxed);
            Box::pin(away())
        });
        failed.await.unwrap_err();
        assert_eq!(calls.load(Ordering::Relaxed), TRIES);
    }
}
