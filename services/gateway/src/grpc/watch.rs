//! Streams a watched trip as its rider or an operator may see it, for as long as they may.

use std::{future::pending, net::IpAddr, sync::Arc, time::Duration};

use futures::{
    StreamExt as _, TryStreamExt as _,
    stream::{self, BoxStream},
};
use hexcab_proto::{gateway::v1::WatchCallerTripResponse, trip::v1::Trip};
use hexcab_types::TripId;
use http::StatusCode;
use tokio::time::{Instant, sleep};
use tonic::Status;

use super::{call::Call, responses::IntoProto as _};
use crate::{
    api::problem::Problem,
    callers::{
        api_keys,
        auth::{Login, User},
        fleet_access::trip_of_fleet,
        limits::Permit,
    },
    console::rider_names::add_rider_names,
    gateway::Gateway,
    rest::input::{ClientAddress, LoggedIn},
    server::admission::MiddlewareState,
    sessions::{
        registry::{CloseReason, SessionGuard},
        watches::{Update, Watch},
    },
    views::trip::{OperatorTripView, TripView},
};

/// How often the API key of a stream is checked, in case identity's report of a revocation is
/// lost. Most checks read the cache of keys.
const KEY_CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// An API key does not expire, and no trip is booked so far ahead.
const KEY_STREAM_MAX: Duration = Duration::from_secs(2 * 365 * 24 * 60 * 60);

/// A rider's responses have no `office`.
pub(super) async fn open(
    mut call: Call,
    admission: &MiddlewareState,
    after_version: i64,
) -> Result<BoxStream<'static, Result<WatchCallerTripResponse, Status>>, Problem> {
    let LoggedIn(login) = call.argument()?;
    let ClientAddress(address) = call.argument()?;
    let id = call.trip()?.0;
    if after_version < 0 {
        return Err(Problem::field("after_version", "must not be negative"));
    }
    let permit = admission.admit_stream(login.user)?;
    let key = call
        .bearer()
        .filter(|token| api_keys::is_key(token))
        .map(str::to_owned);
    let until = if key.is_some() {
        Instant::now() + KEY_STREAM_MAX
    } else {
        login.until
    };
    let gateway = call.gateway;
    let (watch, guard) = gateway
        .watches
        .open(id, after_version, login.user.rider().ok(), until)
        .await?;
    gateway.tasks.spawn(
        "watch",
        keep_registered(guard, gateway.clone(), login.clone(), key, address),
    );
    let viewer = Box::new(Viewer {
        gateway,
        login,
        id,
        watch,
        _permit: permit,
    });
    let responses = stream::try_unfold(viewer, |mut viewer| async move {
        Ok(viewer.next().await?.map(|response| (response, viewer)))
    });
    Ok(responses.map_err(|problem: Problem| problem.grpc()).boxed())
}

/// A task of its own, because the server does not poll the stream of a client that does not read.
async fn keep_registered(
    guard: SessionGuard<TripId, Update>,
    gateway: Arc<Gateway>,
    login: Login,
    key: Option<String>,
    address: IpAddr,
) -> anyhow::Result<()> {
    let close_signal = guard.close_signal();
    tokio::select! {
        _ = close_signal.closed() => {}
        () = gateway.withdrawals.outdated(&login) => close_signal.close(CloseReason::TokenExpired),
        () = revoked(&gateway, key, address) => close_signal.close(CloseReason::TokenExpired),
    }
    Ok(())
}

async fn revoked(gateway: &Gateway, key: Option<String>, address: IpAddr) {
    let Some(key) = key else {
        return pending().await;
    };
    loop {
        sleep(KEY_CHECK_INTERVAL).await;
        let login = Box::pin(gateway.api_keys.login(
            &gateway.peers,
            &gateway.limits,
            &key,
            address,
        ));
        if login
            .await
            .is_err_and(|problem| problem.status == StatusCode::UNAUTHORIZED)
        {
            return;
        }
    }
}

struct Viewer {
    gateway: Arc<Gateway>,
    login: Login,
    id: TripId,
    watch: Watch,
    /// Held as long as the stream, so that unread streams count for their user's limit.
    _permit: Permit<User>,
}

impl Viewer {
    async fn next(&mut self) -> Result<Option<WatchCallerTripResponse>, Problem> {
        let update = self.watch.next().await.map_err(|problem| {
            if problem.status == StatusCode::UNAUTHORIZED && self.login.scopes.is_some() {
                return Problem::unauthenticated("TOKEN_INVALID", "the API key was revoked");
            }
            problem
        });
        match update? {
            Some(Update::Trip(trip)) => Box::pin(self.show(&trip)).await.map(Some),
            Some(Update::Position(at)) => Ok(Some(WatchCallerTripResponse {
                driver_position: Some(at.into_proto()),
                ..WatchCallerTripResponse::default()
            })),
            None => Ok(None),
        }
    }

    async fn show(&self, trip: &Trip) -> Result<WatchCallerTripResponse, Problem> {
        let Gateway {
            peers, profiles, ..
        } = &*self.gateway;
        // A trip can move to another fleet while it is watched.
        if let Some(fleet) = &self.login.fleet {
            trip_of_fleet(peers, fleet, self.id)
                .await?
                .ok_or_else(Problem::no_such_trip)?;
        }
        let (mut shown, office) = if matches!(self.login.user, User::Operator(_)) {
            let mut view = OperatorTripView::for_caller(trip, &self.login);
            add_rider_names(peers, &self.login, std::slice::from_mut(&mut view)).await;
            let (shown, office) = view.into_proto();
            (shown, Some(office))
        } else {
            (TripView::for_rider(trip).into_proto(), None)
        };
        profiles.load_driver_of(trip).await;
        shown.driver_profile = profiles.seen_driver(trip).into_proto();
        Ok(WatchCallerTripResponse {
            trip: Some(shown),
            office,
            driver_position: None,
        })
    }
}
