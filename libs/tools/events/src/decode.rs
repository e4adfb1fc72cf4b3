//! Decodes an event's payload into JSON, by its `ce_type` header and the descriptors of `proto/`.
//!
//! A type in an envelope's `oneof event`, such as `hexcab.trip.v1.OfferMade` in `TripEvent`, is
//! decoded as that envelope. Every other type is decoded as itself. Invariant: decoding fails when
//! the header names another type than the payload contains.

use std::sync::LazyLock;

use prost_reflect::{
    DescriptorPool, DynamicMessage, Kind, MessageDescriptor, OneofDescriptor, SerializeOptions,
};
use serde_json::Value;

/// The name of the oneof that contains the event in an envelope.
const ONEOF: &str = "event";

static POOL: LazyLock<DescriptorPool> = LazyLock::new(|| {
    DescriptorPool::decode(hexcab_proto::FILE_DESCRIPTOR_SET)
        .expect("the build compiled these descriptors")
});

/// Why a payload cannot be decoded.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// No known proto message has this type.
    #[error("{0:?} is not an event type that this version of hexcab knows")]
    UnknownType(String),
    /// The bytes are not a message of this type.
    #[error("cannot decode the payload as {message}: {problem}")]
    Malformed {
        /// The expected message type.
        message: String,
        problem: String,
    },
}

/// Decodes the payload into JSON with the field names of the proto. 64-bit integers are strings, as
/// in protobuf's JSON format.
///
/// # Errors
/// Fails when the type is unknown or the bytes do not match it.
pub fn decode(kind: &str, payload: &[u8]) -> Result<Value, DecodeError> {
    let unknown = || DecodeError::UnknownType(kind.to_owned());
    let named = POOL.get_message_by_name(kind).ok_or_else(unknown)?;
    let envelope = envelope_of(&named);
    let message = envelope
        .as_ref()
        .map_or_else(|| named.clone(), |oneof| oneof.parent_message().clone());
    let malformed = |problem: String| DecodeError::Malformed {
        message: message.full_name().to_owned(),
        problem,
    };
    let decoded = DynamicMessage::decode(message.clone(), payload)
        .map_err(|error| malformed(error.to_string()))?;
    if let Some(oneof) = &envelope {
        check_contents(&decoded, oneof, &named).map_err(malformed)?;
    }
    let options = SerializeOptions::new().use_proto_field_name(true);
    decoded
        .serialize_with_options(serde_json::value::Serializer, &options)
        .map_err(|error| malformed(error.to_string()))
}

/// Returns the oneof that has this type as one of its cases.
fn envelope_of(named: &MessageDescriptor) -> Option<OneofDescriptor> {
    POOL.all_messages()
        .filter(|message| message.package_name() == named.package_name())
        .flat_map(|message| message.oneofs().collect::<Vec<_>>())
        .find(|oneof| {
            oneof.name() == ONEOF && oneof.fields().any(|field| is_of(&field.kind(), named))
        })
}

fn check_contents(
    decoded: &DynamicMessage,
    oneof: &OneofDescriptor,
    named: &MessageDescriptor,
) -> Result<(), String> {
    let Some(set) = oneof.fields().find(|field| decoded.has_field(field)) else {
        return Err(format!(
            "the header names {}, but the payload is empty",
            named.name()
        ));
    };
    if is_of(&set.kind(), named) {
        Ok(())
    } else {
        Err(format!(
            "the header names {}, but the payload contains {}",
            named.name(),
            set.name()
        ))
    }
}

fn is_of(kind: &Kind, message: &MessageDescriptor) -> bool {
    kind.as_message() == Some(message)
}

#[cfg(test)]
mod tests {
    use hexcab_proto::{
        location::v1::{SupplyCell, SupplyCounted},
        trip::v1::{OfferMade, TripEvent, trip_event::Event},
    };
    use prost::Message as _;
    use prost_reflect::Value as Field;
    use serde_json::json;

    use super::*;

    fn offer_made() -> Vec<u8> {
        let event = Event::OfferMade(OfferMade {
            driver: "drivers/1".into(),
            epoch: 2,
            ..OfferMade::default()
        });
        TripEvent {
            trip: "trips/7".into(),
            version: 3,
            event: Some(event),
            ..TripEvent::default()
        }
        .encode_to_vec()
    }

    #[test]
    fn an_event_in_an_envelope_is_decoded_as_the_envelope() {
        let decoded = decode("hexcab.trip.v1.OfferMade", &offer_made()).unwrap();
        let offer = json!({"driver": "drivers/1", "epoch": 2});
        assert_eq!(
            decoded,
            json!({"trip": "trips/7", "version": "3", "offer_made": offer})
        );
    }

    #[test]
    fn an_event_without_an_envelope_is_decoded_as_itself() {
        let counted = SupplyCounted {
            city: "sf".into(),
            occur_time: Some(prost_types::Timestamp {
                seconds: 1,
                nanos: 0,
            }),
            cells: vec![SupplyCell {
                recently_available: 0,
                cell: u64::MAX,
                available: 4,
            }],
        };
        let decoded = decode("hexcab.location.v1.SupplyCounted", &counted.encode_to_vec()).unwrap();
        let cell = json!({"cell": u64::MAX.to_string(), "available": 4});
        assert_eq!(
            decoded,
            json!({"city": "sf", "occur_time": "1970-01-01T00:00:01Z", "cells": [cell]})
        );
    }

    /// This covers every case of every envelope, including cases that are added later.
    #[test]
    fn every_case_of_every_envelope_is_decoded_only_by_its_own_name() {
        let mut cases = 0;
        for message in POOL.all_messages() {
            let Some(oneof) = message.oneofs().find(|oneof| oneof.name() == ONEOF) else {
                continue;
            };
            for field in oneof.fields() {
                let kind = field.kind();
                let named = kind.as_message().unwrap();
                let mut event = DynamicMessage::new(message.clone());
                event.set_field(&field, Field::Message(DynamicMessage::new(named.clone())));
                let payload = event.encode_to_vec();
                let decoded = decode(named.full_name(), &payload).unwrap();
                assert_eq!(decoded, json!({field.name(): {}}), "{}", named.full_name());
                for other in oneof.fields().filter(|other| *other != field) {
                    let other = other.kind().as_message().unwrap().full_name().to_owned();
                    let problem = decode(&other, &payload).unwrap_err().to_string();
                    assert!(problem.contains("but the payload contains"), "{problem}");
                }
                cases += 1;
            }
        }
        assert!(cases >= 15, "{cases}");
    }

    #[test]
    fn a_decoding_error_names_the_reason() {
        let unknown = decode("hexcab.trip.v1.TripTeleported", b"x").unwrap_err();
        assert!(
            unknown.to_string().contains("not an event type"),
            "{unknown}"
        );
        let malformed = decode("hexcab.trip.v1.OfferMade", &[0xff; 3]).unwrap_err();
        assert!(
            malformed
                .to_string()
                .starts_with("cannot decode the payload as hexcab.trip.v1.TripEvent: "),
            "{malformed}"
        );
        let empty = decode("hexcab.trip.v1.OfferMade", b"").unwrap_err();
        assert!(
            empty.to_string().contains("the payload is empty"),
            "{empty}"
        );
    }
}
