//! Stores which spans belong to which trace, and finds rides whose trace is not connected.
//!
//! A trace is *connected* when it has exactly one root and contains the parent of every other span.
//! Only the ids of spans are stored, about 20 bytes each.
//!
//! Invariant: memory is limited by [`MAX_SPANS`]. When the limit is reached, the oldest traces
//! without a ride are deleted first.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};

use serde::Serialize;

/// The largest number of span ids in memory.
const MAX_SPANS: usize = 3_000_000;
const BROKEN_SHOWN: usize = 20;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SpanRecord<'a> {
    /// The trace id.
    pub trace: u128,
    pub span: u64,
    /// The id of the parent span, or `None` for a root.
    pub parent: Option<u64>,
    pub service: &'a str,
    /// The trip from the attribute `hexcab.trip.id`.
    pub trip: Option<&'a str>,
    /// Whether the span is the root of a quote request, `POST /v1/quotes`.
    pub quote: bool,
}

/// The traces that were received so far.
#[derive(Debug, Default)]
pub struct TraceIndex {
    traces: HashMap<u128, Trace>,
    others: VecDeque<u128>,
    rides: VecDeque<u128>,
    spans: usize,
    forgotten: usize,
    max_spans: Option<usize>,
}

#[derive(Debug, Default)]
struct Trace {
    spans: HashSet<u64>,
    /// The parents that were referenced but not received.
    missing: HashSet<u64>,
    roots: u32,
    services: BTreeSet<Box<str>>,
    trips: BTreeSet<Box<str>>,
    quote: bool,
}

/// A trace in the control endpoint's response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct TraceView {
    /// The trace id in hexadecimal digits.
    pub trace: String,
    /// The trips of the spans. The trace of a ride has exactly one.
    pub trips: Vec<String>,
    pub spans: usize,
    /// The number of roots, which is one in a connected trace.
    pub roots: u32,
    /// The ids of parent spans that were not received.
    pub missing_parents: Vec<String>,
    pub services: Vec<String>,
    /// Whether the trace has one root and contains every parent.
    pub connected: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Summary {
    /// Traces that contain a trip.
    pub rides: usize,
    /// The number of connected traces among them.
    pub connected: usize,
    /// Traces of quotes, with or without a ride.
    pub quotes: usize,
    pub traces: usize,
    pub spans: usize,
    /// Traces that were deleted to limit the memory.
    pub forgotten: usize,
    /// For each service, the number of rides in whose trace it appears.
    pub services: BTreeMap<String, usize>,
    /// Some of the rides whose trace is not connected.
    pub broken: Vec<TraceView>,
}

impl TraceIndex {
    /// An index with a lower limit than [`MAX_SPANS`].
    pub fn with_limit(max_spans: usize) -> Self {
        Self {
            max_spans: Some(max_spans),
            ..Self::default()
        }
    }

    /// Stores a span. The same span counts only once.
    pub fn record(&mut self, span: &SpanRecord<'_>) {
        if !self.traces.contains_key(&span.trace) {
            self.others.push_back(span.trace);
        }
        let trace = self.traces.entry(span.trace).or_default();
        if trace.spans.insert(span.span) {
            self.spans += 1;
            trace.missing.remove(&span.span);
            match span.parent {
                None => trace.roots += 1,
                Some(parent) if !trace.spans.contains(&parent) => {
                    trace.missing.insert(parent);
                }
                Some(_) => {}
            }
        }
        add(&mut trace.services, span.service);
        if let Some(trip) = span.trip {
            add(&mut trace.trips, trip);
        }
        trace.quote |= span.quote;
        self.enforce_limit();
    }

    /// Returns a trace by its id in hexadecimal digits.
    pub fn trace(&self, id: &str) -> Option<TraceView> {
        let id = u128::from_str_radix(id, 16).ok()?;
        self.traces.get(&id).map(|trace| trace.view(id))
    }

    pub fn summary(&self) -> Summary {
        let rides: Vec<(&u128, &Trace)> = self
            .traces
            .iter()
            .filter(|(_, trace)| trace.is_ride())
            .collect();
        let mut services = BTreeMap::new();
        for service in rides.iter().flat_map(|(_, trace)| &trace.services) {
            *services.entry(service.to_string()).or_default() += 1;
        }
        let broken = rides.iter().filter(|(_, trace)| !trace.is_connected());
        Summary {
            rides: rides.len(),
            connected: rides
                .iter()
                .filter(|(_, trace)| trace.is_connected())
                .count(),
            quotes: self.traces.values().filter(|trace| trace.quote).count(),
            traces: self.traces.len(),
            spans: self.spans,
            forgotten: self.forgotten,
            services,
            broken: broken
                .take(BROKEN_SHOWN)
                .map(|(id, trace)| trace.view(**id))
                .collect(),
        }
    }

    /// Deletes the oldest traces that are not rides, and then the oldest rides, until the limit is
    /// met.
    fn enforce_limit(&mut self) {
        while self.spans > self.max_spans.unwrap_or(MAX_SPANS) {
            let Some(oldest) = self.others.pop_front() else {
                let Some(ride) = self.rides.pop_front() else {
                    return;
                };
                self.delete(ride);
                continue;
            };
            if self.traces.get(&oldest).is_some_and(Trace::is_ride) {
                self.rides.push_back(oldest);
            } else {
                self.delete(oldest);
            }
        }
    }

    fn delete(&mut self, id: u128) {
        if let Some(trace) = self.traces.remove(&id) {
            self.spans -= trace.spans.len();
            self.forgotten += 1;
        }
    }
}

impl Trace {
    fn is_ride(&self) -> bool {
        !self.trips.is_empty()
    }

    fn is_connected(&self) -> bool {
        self.roots == 1 && self.missing.is_empty()
    }

    fn view(&self, id: u128) -> TraceView {
        let text = |all: &BTreeSet<Box<str>>| all.iter().map(ToString::to_string).collect();
        TraceView {
            trace: format!("{id:032x}"),
            trips: text(&self.trips),
            spans: self.spans.len(),
            roots: self.roots,
            missing_parents: self
                .missing
                .iter()
                .map(|span| format!("{span:016x}"))
                .collect(),
            services: text(&self.services),
            connected: self.is_connected(),
        }
    }
}

fn add(all: &mut BTreeSet<Box<str>>, one: &str) {
    if !all.contains(one) {
        all.insert(one.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn span(span: u64, parent: Option<u64>) -> SpanRecord<'static> {
        SpanRecord {
            trace: 1,
            span,
            parent,
            service: "trip",
            trip: Some("t"),
            quote: false,
        }
    }

    #[test]
    fn a_trace_is_connected_when_it_has_one_root_and_knows_every_parent() {
        type Case = (&'static str, &'static [(u64, Option<u64>)], bool);
        let table: &[Case] = &[
            ("a root alone", &[(1, None)], true),
            ("a chain", &[(1, None), (2, Some(1)), (3, Some(2))], true),
            (
                "children before their parents",
                &[(3, Some(2)), (2, Some(1)), (1, None)],
                true,
            ),
            (
                "the same span twice",
                &[(1, None), (1, None), (2, Some(1)), (2, Some(1))],
                true,
            ),
            ("two roots", &[(1, None), (2, None)], false),
            ("no root", &[(2, Some(1)), (1, Some(2))], false),
            ("a missing parent", &[(1, None), (3, Some(2))], false),
        ];
        for (what, spans, connected) in table {
            let mut index = TraceIndex::default();
            for (id, parent) in *spans {
                index.record(&span(*id, *parent));
            }
            let summary = index.summary();
            assert_eq!(
                (summary.rides, summary.connected == 1),
                (1, *connected),
                "{what}"
            );
            assert_eq!(summary.broken.is_empty(), *connected, "{what}");
        }
    }

    #[test]
    fn a_trace_without_a_trip_is_not_a_ride() {
        let mut index = TraceIndex::default();
        index.record(&SpanRecord {
            trip: None,
            quote: true,
            ..span(1, None)
        });
        let summary = index.summary();
        assert_eq!((summary.rides, summary.quotes, summary.traces), (0, 1, 1));
    }

    #[test]
    fn rides_are_deleted_after_all_other_traces() {
        let mut index = TraceIndex {
            max_spans: Some(10),
            ..TraceIndex::default()
        };
        index.record(&span(1, None));
        for trace in 2..100 {
            index.record(&SpanRecord {
                trace,
                trip: None,
                ..span(1, None)
            });
        }
        let summary = index.summary();
        assert_eq!(
            (summary.rides, summary.spans, summary.forgotten),
            (1, 10, 89)
        );
        assert!(index.trace("1").is_some_and(|trace| trace.connected));
    }

    #[test]
    fn the_oldest_rides_are_deleted_when_only_rides_are_left() {
        let mut index = TraceIndex {
            max_spans: Some(10),
            ..TraceIndex::default()
        };
        for trace in 1..100 {
            index.record(&SpanRecord {
                trace,
                ..span(1, None)
            });
        }
        assert_eq!(index.summary().rides, 10);
        assert!(index.trace("1").is_none() && index.trace(&format!("{:x}", 99)).is_some());
    }
}
