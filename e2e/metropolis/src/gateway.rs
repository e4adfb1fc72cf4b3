//! The time from the event of an offer to its driver's WebSocket, with a fast and a slow identity
//! service. All riders and drivers are connected, and the gateway has no recent profile of them.

use std::{collections::HashMap, path::Path, time::Duration};

use anyhow::{Context as _, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use hexcab_bench::ride::{OFFERED, Ride};
use hexcab_client::{Client, Login, Role, Socket};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use crate::{
    Figure,
    city::{City, WARM_UP, address},
    link::Link,
    percentile,
    rides::{Traffic, rides},
};

const EVENTS_PER_S: f64 = 830.0;
const RIDES: usize = 3_000;
/// The events of a ride are two seconds apart.
const RIDES_BETWEEN_EVENTS: usize = 276;
const SLOW_IDENTITY: Duration = Duration::from_secs(1);
/// A driver's connection waits for identity.
const CONNECTING_AT_ONCE: usize = 200;
/// After this time, the gateway asks again for the profiles that it has read at the connection.
const PROFILES_EXPIRE: Duration = Duration::from_secs(56);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(60);
/// How long after the last event an offer can still arrive.
const DRAIN: Duration = Duration::from_secs(10);

pub(crate) async fn measure(hexcab: &Path) -> anyhow::Result<Figure> {
    let city = City::start(hexcab, &[]).await?;
    let _peers = [
        city.run("trip", &[]).await?,
        city.run("identity", &[]).await?,
        city.run("location", &[]).await?,
    ];
    let fast_ms = offers_p99_ms(&city, Duration::ZERO).await?;
    let slow_ms = offers_p99_ms(&city, SLOW_IDENTITY).await?;
    Ok(Figure {
        load: format!("{EVENTS_PER_S} events a second while identity takes {SLOW_IDENTITY:?}"),
        result: format!(
            "an offer after {slow_ms:.0} ms at p99, and after {fast_ms:.0} ms with a fast identity"
        ),
    })
}

async fn offers_p99_ms(city: &City, identity_delay: Duration) -> anyhow::Result<f64> {
    let identity = Link::new(address(city.url("identity"))?, identity_delay)?;
    let settings = [
        ("PEERS__IDENTITY", &*format!("http://{}", identity.address)),
        ("HTTP__CONNECTIONS_PER_ADDRESS", &(4 * RIDES).to_string()),
    ];
    let _gateway = city.run("gateway", &settings).await?;
    sleep(WARM_UP).await;
    let rides = rides(RIDES);
    let sockets = connect_all(city, &rides).await?;

    let sent_at = Mutex::new(HashMap::new());
    let mut delays_ms = Vec::new();
    let publishing = async {
        sleep(PROFILES_EXPIRE).await;
        let traffic = Traffic {
            rides: &rides,
            rides_between_events: RIDES_BETWEEN_EVENTS,
        };
        let note_offer = |ride: usize, event, due| {
            if event == OFFERED {
                sent_at.lock().insert(rides[ride].trip.to_string(), due);
            }
        };
        traffic
            .publish(&city.producer()?, &city.clock, EVENTS_PER_S, note_offer)
            .await?;
        sleep(DRAIN).await;
        anyhow::Ok(())
    };
    tokio::select! {
        published = publishing => published?,
        received = receive_offers(sockets, &sent_at, &mut delays_ms) => received?,
    }
    ensure!(
        delays_ms.len() == RIDES,
        "{} of {RIDES} offers have arrived",
        delays_ms.len()
    );
    Ok(percentile(&mut delays_ms, 0.99))
}

async fn receive_offers(
    sockets: Vec<Socket>,
    sent_at: &Mutex<HashMap<String, Instant>>,
    delays_ms: &mut Vec<f64>,
) -> anyhow::Result<()> {
    let mut messages = stream::select_all(sockets.into_iter().map(|socket| {
        stream::unfold(socket, async |mut socket| {
            Some((socket.next_json().await?, socket))
        })
        .boxed_local()
    }));
    while let Some(message) = messages.next().await {
        if message["type"] == "offer" {
            let trip = message["trip"].as_str().context("an offer has no trip")?;
            delays_ms.extend(
                sent_at
                    .lock()
                    .get(trip)
                    .map(|at| at.elapsed().as_secs_f64() * 1e3),
            );
        }
    }
    Ok(())
}

async fn connect_all(city: &City, rides: &[Ride]) -> anyhow::Result<Vec<Socket>> {
    let client = Client::new(&city.file.gateway, &city.file.sign_in, CONNECT_TIMEOUT)?;
    let users = rides.iter().flat_map(|ride| {
        [
            (Role::Rider, ride.rider.uuid()),
            (Role::Driver, ride.driver.uuid()),
        ]
    });
    stream::iter(users)
        .map(|(role, id)| connect(&client, role, id))
        .buffer_unordered(CONNECTING_AT_ONCE)
        .try_collect()
        .await
}

async fn connect(client: &Client, role: Role, id: Uuid) -> anyhow::Result<Socket> {
    let token = client.sign_in(role, &Login::Id(id)).await?.access_token;
    Ok(match role {
        Role::Driver => client.open_driver_socket(&token, "sf").await?,
        Role::Rider | Role::Operator => client.open_rider_socket(&token).await?,
    })
}
