//! The response stream of a watch. The area is scanned every interval of the city's clock, and a
//! response is sent when something has changed. The next scan begins only after the client has
//! taken the previous response. So a slow client gets fewer updates, but never outdated ones.

use std::{pin::Pin, time::Duration};

use futures::{Stream, StreamExt as _, stream};
use hexcab_proto::location::v1::{WatchAreaResponse, WatchedDriver};
use hexcab_types::{Cell, DriverId};
use tonic::Status;

use super::{Locations, parse};
use crate::{
    domain::{Position, Watch},
    store::Store,
};

struct Viewer {
    locations: Locations,
    /// The store's cells that cover the watched area.
    covering_cells: Vec<Cell>,
}

pub type WatchStream = Pin<Box<dyn Stream<Item = Result<WatchAreaResponse, Status>> + Send>>;

/// Sends the changes in the area until the process shuts down.
pub fn stream(locations: Locations, watch: Watch, interval: Duration) -> WatchStream {
    let shutdown = locations.shutdown.clone().cancelled_owned();
    let covering_cells = locations
        .store
        .as_ref()
        .map(|_| Store::covering_cells(watch.cells()))
        .unwrap_or_default();
    let viewer = Viewer {
        locations,
        covering_cells,
    };
    let updates = stream::unfold(
        (viewer, watch, true),
        move |(viewer, mut watch, mut first)| async move {
            let Locations {
                index,
                clock,
                store,
                ..
            } = &viewer.locations;
            loop {
                if !std::mem::take(&mut first) {
                    clock.sleep(interval).await;
                }
                if let Some(store) = store {
                    store
                        .refresh_cells(watch.city(), &viewer.covering_cells)
                        .await;
                }
                let mut scan = watch.scan(index, clock.now());
                while scan.step() {
                    tokio::task::yield_now().await;
                }
                let changes = scan.changes();
                if !changes.is_empty() {
                    let answer = WatchAreaResponse {
                        drivers: changes.drivers.iter().map(watched).collect(),
                        left_drivers: changes.left.into_iter().map(DriverId::name).collect(),
                    };
                    return Some((Ok(answer), (viewer, watch, false)));
                }
            }
        },
    );
    let stopped = stream::once(async {
        Err(Status::unavailable(
            "location is shutting down: watch again",
        ))
    });
    Box::pin(updates.take_until(shutdown).chain(stopped))
}

fn watched(position: &Position) -> WatchedDriver {
    WatchedDriver {
        driver: position.driver.name(),
        position: Some(position.point.into()),
        status: parse::to_status(position.status).into(),
        heading_deg: position.shown_heading_deg(),
        record_time_ms: position.recorded_ms,
        moving: position.moving,
    }
}
