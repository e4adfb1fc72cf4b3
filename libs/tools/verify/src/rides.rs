//! Checks whether every ride is one connected trace, by comparing the trips in the database with
//! the received spans.
//!
//! A ride is connected when its trace has one root, contains the parent of every span, belongs to
//! no other ride, and has spans of every service that took part.

use std::{collections::BTreeSet, time::Duration};

use anyhow::Context as _;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sqlx::PgConnection;
use tokio::time::Instant;
use uuid::Uuid;

use crate::trace_index::TraceIndex;

/// Services that take part in every ride with a fare.
const ALWAYS: [&str; 4] = ["gateway", "pricing", "trip", "payment"];
/// Services that take part when a driver gets an offer, unless the ride is from the street.
const OFFERED: [&str; 2] = ["dispatch", "location"];
/// The largest number of rides that a report lists.
const MAX_BROKEN_SHOWN: usize = 20;
/// The delay between two checks. Services export their spans in batches.
const POLL: Duration = Duration::from_millis(250);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Traces {
    pub rides: usize,
    pub connected: usize,
    /// Some of the other rides, as `trip: problem`.
    pub broken: Vec<String>,
}

struct Ride {
    trip: Uuid,
    traceparent: Option<String>,
    offered: bool,
}

/// Repeats the check until every ride is connected or `timeout` has passed.
pub async fn check_traces(
    trip: &mut PgConnection,
    trace_index: &Mutex<TraceIndex>,
    timeout: Duration,
) -> anyhow::Result<Traces> {
    let rows: Vec<(Uuid, Option<String>, bool)> = sqlx::query_as(
        "SELECT id, traceparent,
                NOT is_street_ride AND EXISTS (SELECT FROM trip_events e WHERE e.trip = t.id AND kind = 'OfferMade')
         FROM trips t ORDER BY created_at",
    )
    .fetch_all(trip)
    .await
    .context("cannot read the traces of trips")?;
    let rides: Vec<Ride> = rows
        .into_iter()
        .map(|(trip, traceparent, offered)| Ride {
            trip,
            traceparent,
            offered,
        })
        .collect();
    let deadline = Instant::now() + timeout;
    loop {
        let traces = compare(&rides, &trace_index.lock());
        if traces.connected == traces.rides || Instant::now() >= deadline {
            return Ok(traces);
        }
        tokio::time::sleep(POLL).await;
    }
}

fn compare(rides: &[Ride], trace_index: &TraceIndex) -> Traces {
    let broken: Vec<String> = rides
        .iter()
        .filter_map(|ride| {
            problem(ride, trace_index).map(|problem| format!("{}: {problem}", ride.trip))
        })
        .collect();
    Traces {
        rides: rides.len(),
        connected: rides.len() - broken.len(),
        broken: broken.into_iter().take(MAX_BROKEN_SHOWN).collect(),
    }
}

fn problem(ride: &Ride, trace_index: &TraceIndex) -> Option<String> {
    let Some(id) = ride
        .traceparent
        .as_deref()
        .and_then(hexcab_telemetry::trace_id)
    else {
        return Some("has no trace".to_owned());
    };
    let Some(trace) = trace_index.trace(id) else {
        return Some(format!("no span of trace {id} was received"));
    };
    let others: Vec<&String> = trace
        .trips
        .iter()
        .filter(|trip| !trip.ends_with(&ride.trip.to_string()))
        .collect();
    if !others.is_empty() {
        return Some(format!("shares the trace {id} with {others:?}"));
    }
    if !trace.connected {
        let missing = trace.missing_parents.len();
        return Some(format!(
            "the trace {id} has {} roots and {missing} missing parents in {} spans",
            trace.roots, trace.spans
        ));
    }
    let seen: BTreeSet<&str> = trace.services.iter().map(String::as_str).collect();
    let missing: Vec<&str> = ALWAYS
        .iter()
        .chain(OFFERED.iter().filter(|_| ride.offered))
        .copied()
        .filter(|service| !seen.contains(service))
        .collect();
    (!missing.is_empty()).then(|| format!("the trace {id} has no spans of {}", missing.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trace_index::SpanRecord;

    fn ride() -> Ride {
        let traceparent = Some(format!("00-{:032x}-{:016x}-01", 7, 1));
        Ride {
            trip: Uuid::from_u128(9),
            traceparent,
            offered: false,
        }
    }

    fn trace_index(services: &[&str], trip: &str) -> TraceIndex {
        let mut trace_index = TraceIndex::default();
        for (at, service) in (1..).zip(services) {
            let parent = (at > 1).then(|| at - 1);
            trace_index.record(&SpanRecord {
                trace: 7,
                span: at,
                parent,
                service,
                trip: Some(trip),
                quote: false,
            });
        }
        trace_index
    }

    #[test]
    fn a_ride_is_connected_when_its_trace_contains_every_service() {
        let trip = Uuid::from_u128(9).to_string();
        let all = [
            "gateway", "pricing", "trip", "payment", "dispatch", "location",
        ];
        assert_eq!(problem(&ride(), &trace_index(&all, &trip)), None);
        assert_eq!(
            problem(&ride(), &trace_index(&all[..4], &trip)),
            None,
            "no driver got an offer"
        );
        let missing_service = problem(
            &Ride {
                offered: true,
                ..ride()
            },
            &trace_index(&all[..5], &trip),
        )
        .unwrap();
        assert!(
            missing_service.contains("no spans of location"),
            "{missing_service}"
        );
    }

    #[test]
    fn the_problem_of_a_trace_is_named() {
        let trip = Uuid::from_u128(9).to_string();
        let other = Uuid::from_u128(8).to_string();
        let all = ["gateway", "pricing", "trip", "payment"];
        let none = problem(
            &Ride {
                traceparent: None,
                ..ride()
            },
            &trace_index(&all, &trip),
        )
        .unwrap();
        assert!(none.contains("no trace"), "{none}");
        let unknown = problem(&ride(), &TraceIndex::default()).unwrap();
        assert!(unknown.contains("no span"), "{unknown}");
        let shared = problem(&ride(), &trace_index(&all, &other)).unwrap();
        assert!(shared.contains("shares"), "{shared}");
        let mut disconnected = trace_index(&all, &trip);
        disconnected.record(&SpanRecord {
            trace: 7,
            span: 99,
            parent: None,
            service: "trip",
            trip: None,
            quote: false,
        });
        assert!(problem(&ride(), &disconnected).unwrap().contains("2 roots"));
        let counted = compare(&[ride(), ride()], &disconnected);
        assert_eq!(
            (counted.rides, counted.connected, counted.broken.len()),
            (2, 0, 2)
        );
    }
}
