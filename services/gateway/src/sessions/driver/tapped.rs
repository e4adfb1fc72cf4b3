//! Executes a step that states the time of its tap, and tells the office if the driver has acted on
//! an outdated trip. The driver learns that from the result.

use hexcab_proto::{
    notification::v1::{AlertKind, ReportRefusedCompletionRequest},
    trip::v1::{ListTripEventsRequest, PaymentMethod, State, Trip, trip_event::Event},
};
use hexcab_types::{DriverId, Timestamp};
use http::StatusCode;
use uuid::Uuid;

use super::{
    DriverContext,
    command::{self, Command, Step},
    plausible::AMOUNT_IMPLAUSIBLE,
};
use crate::{
    api::problem::Problem,
    call,
    peers::Peers,
    sessions::tracks::{review, tap},
    views::instant,
};

/// The trip is already past such a step, so nothing is lost.
const OVERTAKEN: [&str; 2] = ["ALREADY_ARRIVED", "TRIP_STARTED"];

pub(crate) async fn execute(
    context: &DriverContext,
    driver: DriverId,
    command: Command,
) -> Result<Trip, Problem> {
    let Some(recorded_ms) = command.recorded_ms.filter(|ms| *ms > 0) else {
        return command::execute(context, driver, command, None).await;
    };
    let peers = &*context.peers;
    let before = peers.get_trip(command.trip).await?;
    let now = context.clock.now();
    let tap = tap::date(
        peers,
        &before,
        &driver.name(),
        &command.step,
        recorded_ms,
        now,
    )
    .await;
    let is_completion = matches!(command.step, Step::Complete(_));
    // The driver may have collected the fare of a change that they never saw.
    let unseen_since = instant(before.accept_time).filter(|_| is_completion);
    let result = command::execute(context, driver, command, tap.map(|tap| tap.at)).await;
    let Some(tap) = tap.filter(|tap| tap.is_delayed) else {
        return result;
    };
    let is_conflict = match &result {
        // A retry gets the first result.
        Ok(trip) if trip.version <= before.version => false,
        Ok(trip) => {
            tap.is_doubtful
                || has_waiting_to_collect(trip)
                || was_changed(peers, trip, unseen_since.unwrap_or(tap.at)).await
        }
        // An edit excludes nobody, so the driver from whom it took the trip is answered like a stranger.
        Err(problem) if problem.status == StatusCode::NOT_FOUND => {
            has_accepted(peers, &before, &driver.name())
                .await
                .unwrap_or(false)
        }
        Err(problem) => is_lost(problem, before.driver == driver.name()),
    };
    if is_conflict {
        review::request(peers, AlertKind::StepConflict, &before, driver.name()).await;
    }
    if is_completion
        && result.is_err()
        && let Err(problem) = report_unpaid_ride(peers, &before, &driver.name()).await
    {
        tracing::warn!(trip.id = before.name, %problem, "cannot record a ride whose end was refused");
    }
    result
}

/// Does nothing for a stranger, or for a driver who can still complete the trip.
async fn report_unpaid_ride(peers: &Peers, trip: &Trip, driver: &str) -> Result<(), Problem> {
    if trip.driver == driver && trip.state() != State::Cancelled {
        return Ok(());
    }
    if has_accepted(peers, trip, driver).await? {
        let request = ReportRefusedCompletionRequest {
            request_id: Uuid::now_v7().to_string(),
            trip: trip.name.clone(),
            city: trip.city.clone(),
        };
        let alerts = &peers.notification()?.alerts;
        call!(alerts, report_refused_completion(request)).await?;
    }
    Ok(())
}

async fn has_accepted(peers: &Peers, trip: &Trip, driver: &str) -> Result<bool, Problem> {
    let request = ListTripEventsRequest {
        name: trip.name.clone(),
    };
    let history = call!(peers.trip, list_trip_events(request)).await?.events;
    Ok(history
        .iter()
        .flat_map(|event| &event.after)
        .any(|earlier| earlier.driver == driver))
}

/// Whether a retry cannot deliver the step. Strangers get other statuses, and so raise no alert.
fn is_lost(problem: &Problem, has_trip: bool) -> bool {
    let is_refusal = matches!(problem.status, StatusCode::FORBIDDEN | StatusCode::CONFLICT)
        || (has_trip && problem.status == StatusCode::BAD_REQUEST);
    is_refusal
        && !OVERTAKEN.contains(&problem.reason.as_str())
        && problem.reason != AMOUNT_IMPLAUSIBLE.1
}

/// An app without a network may have shown the fare without this fee.
fn has_waiting_to_collect(trip: &Trip) -> bool {
    trip.state() == State::Completed
        && matches!(
            trip.payment_method(),
            PaymentMethod::Cash | PaymentMethod::Terminal
        )
        && trip
            .waiting_fee
            .as_ref()
            .is_some_and(|fee| fee.amount_minor > 0)
}

async fn was_changed(peers: &Peers, trip: &Trip, since: Timestamp) -> bool {
    let request = ListTripEventsRequest {
        name: trip.name.clone(),
    };
    let Ok(listed) = call!(peers.trip, list_trip_events(request)).await else {
        return true;
    };
    listed.events.iter().any(|event| {
        instant(event.occur_time) > Some(since)
            && matches!(
                event.event,
                Some(
                    Event::Edited(_)
                        | Event::DestinationChanged(_)
                        | Event::PaymentMethodChanged(_)
                )
            )
    })
}
