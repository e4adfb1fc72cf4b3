//! Events and their Kafka headers.

use bytes::Bytes;
use hexcab_types::{EventId, Timestamp};
use rdkafka::message::{Header, Headers as _, Message as _, OwnedHeaders};
use uuid::Uuid;

use crate::Prefix;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outgoing {
    pub topic: &'static str,
    /// Kafka keeps the order of events with the same key.
    pub key: String,
    /// `ce_type`, such as `hexcab.trip.v1.OfferMade`.
    pub kind: String,
    /// `ce_source`: the service.
    pub source: &'static str,
    /// `ce_subject`: the resource name of the object that changed.
    pub subject: String,
    /// `ce_time`: when the change happened, on the city's clock.
    pub time: Timestamp,
    pub payload: Vec<u8>,
    /// The trace context; see `hexcab_telemetry::current_traceparent`.
    pub traceparent: Option<String>,
}

/// An event to be published, borrowed from an [`Outgoing`] or from an outbox row.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Record<'a> {
    pub topic: &'a str,
    pub key: &'a str,
    pub kind: &'a str,
    pub source: &'a str,
    pub subject: &'a str,
    pub time: Timestamp,
    pub payload: &'a [u8],
    pub traceparent: Option<&'a str>,
}

impl Outgoing {
    pub(crate) fn record(&self) -> Record<'_> {
        Record {
            topic: self.topic,
            key: &self.key,
            kind: &self.kind,
            source: self.source,
            subject: &self.subject,
            time: self.time,
            payload: &self.payload,
            traceparent: self.traceparent.as_deref(),
        }
    }
}

#[derive(Debug, Clone)]
pub struct Incoming {
    /// Without the prefix of the cell.
    pub topic: String,
    pub partition: i32,
    pub offset: i64,
    pub key: String,
    /// `ce_id`: the same for every delivery of one event.
    pub id: EventId,
    /// `ce_type`.
    pub kind: String,
    /// `ce_source`.
    pub source: String,
    /// `ce_subject`.
    pub subject: String,
    /// `ce_time`.
    pub time: Timestamp,
    /// The trace context of the span that published it.
    pub traceparent: Option<String>,
    pub payload: Bytes,
}

impl Incoming {
    /// Decodes the payload.
    ///
    /// # Errors
    /// [`crate::Failure::Poison`] if the payload is not a message of this type.
    pub fn decode<M: prost::Message + Default>(&self) -> Result<M, crate::Failure> {
        M::decode(self.payload.clone())
            .map_err(|error| crate::Failure::Poison(format!("cannot decode the payload: {error}")))
    }

    /// Reads a Kafka record. The error says which header is missing or invalid.
    pub(crate) fn read(
        record: &rdkafka::message::BorrowedMessage<'_>,
        prefix: &Prefix,
    ) -> Result<Self, String> {
        let headers: Vec<Header<'_, &[u8]>> = record
            .headers()
            .into_iter()
            .flat_map(|headers| headers.iter())
            .collect();
        let find = |name: &str| {
            let found = headers.iter().find(|header| header.key == name)?;
            std::str::from_utf8(found.value?).ok().map(str::to_owned)
        };
        let text = |name: &str| find(name).ok_or_else(|| format!("header {name} is missing"));
        let id: Uuid = text("ce_id")?
            .parse()
            .map_err(|error| format!("header ce_id: {error}"))?;
        let time = text("ce_time")?;
        let time = time
            .parse::<Timestamp>()
            .map_err(|error| format!("header ce_time {time:?}: {error}"))?;
        Ok(Self {
            topic: prefix.strip(record.topic()).to_owned(),
            partition: record.partition(),
            offset: record.offset(),
            key: String::from_utf8_lossy(record.key().unwrap_or_default()).into_owned(),
            id: id.into(),
            kind: text("ce_type")?,
            source: text("ce_source")?,
            subject: text(SUBJECT)?,
            time,
            traceparent: find("traceparent"),
            payload: Bytes::copy_from_slice(record.payload().unwrap_or_default()),
        })
    }
}

/// The header that names the object of an event.
pub(crate) const SUBJECT: &str = "ce_subject";

/// A header's text, if the header exists and is UTF-8.
pub(crate) fn header(record: &rdkafka::message::BorrowedMessage<'_>, name: &str) -> Option<String> {
    let headers = record.headers()?;
    let found = headers.iter().find(|header| header.key == name)?;
    std::str::from_utf8(found.value?).ok().map(str::to_owned)
}

/// Creates CloudEvents 1.0 headers in binary mode (Kafka protocol binding 1.0.2), and the trace
/// context.
pub(crate) fn headers(event: Record<'_>, id: EventId, traceparent: Option<&str>) -> OwnedHeaders {
    let id = id.to_string();
    let time = event.time.to_rfc3339();
    let mut headers = OwnedHeaders::new_with_capacity(8);
    let all = [
        ("ce_specversion", "1.0"),
        ("ce_id", &id),
        ("ce_type", event.kind),
        ("ce_source", event.source),
        (SUBJECT, event.subject),
        ("ce_time", &time),
        ("content-type", "application/protobuf"),
    ];
    for (key, value) in all {
        headers = headers.insert(Header {
            key,
            value: Some(value),
        });
    }
    match traceparent {
        Some(value) => headers.insert(Header {
            key: "traceparent",
            value: Some(value),
        }),
        None => headers,
    }
}
