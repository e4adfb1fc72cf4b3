//! Clients for the services that know what text messages and e-mails need.

use std::time::Duration;

use anyhow::ensure;
use hexcab_chassis::client::{Channel, ClientConfig, channel};
use hexcab_proto::{
    identity::v1::{
        contact_service_client::ContactServiceClient, driver_service_client::DriverServiceClient,
    },
    location::v1::location_service_client::LocationServiceClient,
    payment::v1::{
        invoice_service_client::InvoiceServiceClient, receipt_service_client::ReceiptServiceClient,
    },
    trip::v1::{link_service_client::LinkServiceClient, trip_service_client::TripServiceClient},
};

use crate::config::Config;

/// The shortest time limit for a file of an invoice. Payment makes it when it is asked for it.
const INVOICE_TIMEOUT_MIN: Duration = Duration::from_secs(30);
/// The largest file of an invoice. Few servers for e-mail accept more.
const INVOICE_FILE_MAX_BYTES: usize = 25 << 20;

pub type Invoices = InvoiceServiceClient<Channel>;
pub type Trips = TripServiceClient<Channel>;
pub type Links = LinkServiceClient<Channel>;

/// Clients for what is known about rides.
#[derive(Clone)]
pub struct RidePeers {
    pub trips: Trips,
    pub location: LocationServiceClient<Channel>,
}

pub type Receipts = ReceiptServiceClient<Channel>;

#[derive(Clone)]
pub struct IdentityPeers {
    pub contacts: ContactServiceClient<Channel>,
    pub drivers: DriverServiceClient<Channel>,
}

/// Creates the clients for identity. They connect with the first call.
///
/// # Errors
/// If the address is missing or invalid.
pub fn identity(config: &Config) -> anyhow::Result<IdentityPeers> {
    let endpoint = &config.peers.identity;
    ensure!(
        !endpoint.is_empty(),
        "text messages (sms.kind) need peers.identity, which knows the phone numbers"
    );
    let channel = channel(endpoint, &client(config))?;
    Ok(IdentityPeers {
        contacts: ContactServiceClient::new(channel.clone()),
        drivers: DriverServiceClient::new(channel),
    })
}

/// Creates the client for payment. It connects with the first call.
///
/// # Errors
/// If the address is missing or invalid.
pub fn receipts(config: &Config) -> anyhow::Result<Receipts> {
    let endpoint = &config.peers.payment;
    ensure!(
        !endpoint.is_empty(),
        "e-mail (mail.url) needs peers.payment, which has the receipts"
    );
    let channel = channel(endpoint, &client(config))?;
    Ok(ReceiptServiceClient::new(channel))
}

/// Creates the client for invoices. It connects with the first call.
///
/// # Errors
/// If the address is invalid.
pub fn invoices(config: &Config) -> anyhow::Result<Invoices> {
    let patient = client(config).with_timeout(invoice_timeout(config));
    let channel = channel(&config.peers.payment, &patient)?;
    Ok(InvoiceServiceClient::new(channel).max_decoding_message_size(INVOICE_FILE_MAX_BYTES))
}

/// The time limit of a call of [`invoices`].
pub fn invoice_timeout(config: &Config) -> Duration {
    Duration::from_millis(config.peers_timeout_ms).max(INVOICE_TIMEOUT_MIN)
}

/// Creates the client for links, if the trip service is configured. It connects with the first
/// call.
///
/// # Errors
/// If the address is invalid.
pub fn links(config: &Config) -> anyhow::Result<Option<Links>> {
    if config.peers.trip.is_empty() {
        return Ok(None);
    }
    let channel = channel(&config.peers.trip, &client(config))?;
    Ok(Some(LinkServiceClient::new(channel)))
}

/// Creates the client for trips, if the trip service is configured. It connects with the first
/// call.
///
/// # Errors
/// If the address is invalid.
pub fn trips(config: &Config) -> anyhow::Result<Option<Trips>> {
    if config.peers.trip.is_empty() {
        return Ok(None);
    }
    let channel = channel(&config.peers.trip, &client(config))?;
    Ok(Some(TripServiceClient::new(channel)))
}

/// Creates the clients for watching rides, if both services are configured. They connect with the
/// first call.
///
/// # Errors
/// If an address is invalid.
pub fn rides(config: &Config) -> anyhow::Result<Option<RidePeers>> {
    let peers = &config.peers;
    if peers.trip.is_empty() || peers.location.is_empty() {
        return Ok(None);
    }
    Ok(Some(RidePeers {
        trips: TripServiceClient::new(channel(&peers.trip, &client(config))?),
        location: LocationServiceClient::new(channel(&peers.location, &client(config))?),
    }))
}

fn client(config: &Config) -> ClientConfig {
    ClientConfig {
        timeout_ms: config.peers_timeout_ms,
        service_token: config.peers_token.clone(),
    }
}
