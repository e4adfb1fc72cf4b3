//! What drivers earn, where they are paid to, how they are rated, when they worked, and where they
//! are.

use std::sync::Arc;

use futures::stream::{self, StreamExt as _};
use hexcab_proto::{
    convert::to_timestamp,
    location::v1::ListTrackPositionsRequest,
    payment::v1::{GetDriverStatementRequest, GetPayoutAccountRequest},
    track::fixes,
};
use hexcab_track::Fix;
use hexcab_types::{DriverId, Timestamp};
use http::StatusCode;
use serde_json::json;
use tonic::{Code, Status};

use super::pages::{Pages, once, values};
use crate::{
    call,
    peers::Peers,
    views::{
        PointView, money::StatementLineView, payments::payout::PayoutAccountView,
        rating::DriverRatingView, trip::DriverPositionView,
    },
};

pub(super) fn rating(peers: Arc<Peers>, driver: DriverId) -> Pages {
    once(async move {
        Ok(vec![json!(DriverRatingView::from(
            peers.driver_rating(driver).await?
        ))])
    })
}

pub(super) fn payout_account(peers: Arc<Peers>, driver: DriverId) -> Pages {
    once(async move {
        let request = GetPayoutAccountRequest {
            driver: driver.name(),
        };
        let payment = &peers.payment;
        let found = call!(payment, get_payout_account(request));
        match found.await {
            Ok(found) => Ok(values::<_, PayoutAccountView>(
                found.account.into_iter().collect(),
            )),
            Err(problem) if problem.status == StatusCode::NOT_FOUND => Ok(Vec::new()),
            Err(problem) => Err(problem),
        }
    })
}

pub(super) fn position(peers: Arc<Peers>, driver: DriverId) -> Pages {
    once(async move {
        let position = match peers.driver_position(driver).await {
            Ok(found) => DriverPositionView::from_response(&found),
            // Location knows only drivers who were online in the last minutes.
            Err(status) if status.code() == Code::NotFound => None,
            Err(status) => return Err(status.into()),
        };
        Ok(position.iter().map(|position| json!(position)).collect())
    })
}

pub(super) fn tracks(peers: Arc<Peers>, driver: DriverId) -> Pages {
    once(async move {
        let request = ListTrackPositionsRequest {
            driver: driver.name(),
            start_time_ms: 0,
            includes_earlier_trips: true,
        };
        let listed = call!(peers.location, list_track_positions(request)).await?;
        if listed.is_partial {
            return Err(Status::unavailable("the store of tracks is unavailable").into());
        }
        let view = |fix: Fix| {
            json!({
                "position": PointView::from(fix.point),
                "recorded_at": Timestamp::from_timestamp_millis(fix.recorded_ms),
                "accuracy_m": fix.quality.accuracy_m,
                "speed_cm_s": fix.quality.speed_cm_s,
                "is_faked": fix.quality.is_faked,
            })
        };
        Ok(fixes(listed.positions).into_iter().map(view).collect())
    })
}

/// When a driver was online and drove. This request reports no new work.
pub(super) fn work(peers: Arc<Peers>, driver: DriverId) -> Pages {
    once(async move {
        let spans = peers
            .record_work(driver, &[], Timestamp::UNIX_EPOCH)
            .await?;
        Ok(spans
            .iter()
            .map(|span| json!({"from": span.start, "until": span.end, "driving": span.driving}))
            .collect())
    })
}

/// A driver's entries in the ledger. Payment refuses a period with too many entries, and then each
/// half is read by itself.
pub(super) fn earnings(peers: Arc<Peers>, driver: DriverId, now: Timestamp) -> Pages {
    let periods = vec![(Timestamp::UNIX_EPOCH, now)];
    let pages = stream::try_unfold(periods, move |mut periods| {
        let peers = peers.clone();
        async move {
            let Some((from, to)) = periods.pop() else {
                return Ok(None);
            };
            let request = GetDriverStatementRequest {
                driver: driver.name(),
                from_time: Some(to_timestamp(from)),
                to_time: Some(to_timestamp(to)),
            };
            let payment = &peers.payment;
            let statement = call!(payment, get_driver_statement(request));
            let entries = match statement.await {
                Ok(statement) => {
                    let lines = statement
                        .statements
                        .into_iter()
                        .flat_map(|statement| statement.lines);
                    values::<_, StatementLineView>(lines.collect())
                }
                Err(problem) if problem.reason == "STATEMENT_TOO_LONG" => {
                    let middle = from + (to - from) / 2;
                    periods.extend([(middle, to), (from, middle)]);
                    Vec::new()
                }
                Err(problem) => return Err(problem),
            };
            Ok(Some((entries, periods)))
        }
    });
    pages.boxed()
}
