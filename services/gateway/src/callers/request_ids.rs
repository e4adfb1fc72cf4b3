//! Makes idempotency keys unique per user.
//!
//! Different users may send the same key, by copying it or by counting from 1. The other services
//! have one namespace of request ids for all users, so the gateway derives the request id from the
//! user and the key. Invariant: the same user and key always give the same id, over REST, WebSocket
//! and gRPC, in every replica and version.

use std::fmt::Display;

use hexcab_types::RequestId;
use http::HeaderMap;
use schemars::JsonSchema;
use serde::{Deserialize as _, Deserializer, de::Error as _};
use sha2::{Digest as _, Sha256};
use uuid::Builder;

use super::auth::User;
use crate::api::problem::Problem;

pub(crate) const KEY_HEADER: &str = "idempotency-key";
const KEY_MAX_CHARS: usize = 255;

/// Derives the request id from a user and their idempotency key.
pub fn scoped_request_id(user: User, key: RequestId) -> RequestId {
    derived(&format!("{user}/{key}"))
}

/// Derives the request id of a part of a request, which makes several calls. A repeated request
/// repeats the same calls.
pub fn part(of: RequestId, part: impl Display) -> RequestId {
    derived(&format!("{of}/{part}"))
}

fn derived(text: &str) -> RequestId {
    let hash = Sha256::digest(text);
    let mut bytes = [0; 16];
    bytes.copy_from_slice(&hash[..16]);
    // RFC 9562 reserves UUID version 8 for custom formats.
    RequestId::from(Builder::from_custom_bytes(bytes).into_uuid())
}

/// The header `Idempotency-Key`.
///
/// # Errors
/// 400 FIELD_INVALID if it is empty or too long.
pub fn idempotency_key(headers: &HeaderMap) -> Result<Option<RequestId>, Problem> {
    sent_key(headers)
        .map(|text| parse_key(&text, "Idempotency-Key"))
        .transpose()
}

/// The header `Idempotency-Key` as text. Some clients encode headers in UTF-8, others in Latin-1.
pub(crate) fn sent_key(headers: &HeaderMap) -> Option<String> {
    let bytes = headers.get(KEY_HEADER)?.as_bytes();
    Some(unquoted(hexcab_table::decode(bytes).text.trim()).to_owned())
}

/// Reads an idempotency key. A UUID is the same key in every spelling.
pub(crate) fn parse_key(text: &str, field: &str) -> Result<RequestId, Problem> {
    if !(1..=KEY_MAX_CHARS).contains(&text.chars().count()) {
        return Err(Problem::field(
            field,
            format!("must have 1 to {KEY_MAX_CHARS} characters, such as a new UUID"),
        ));
    }
    Ok(text
        .parse()
        .unwrap_or_else(|_| derived(&format!("key/{text}"))))
}

/// Reads the field `request_id` of a JSON message.
pub(crate) fn key_in_json<'de, D: Deserializer<'de>>(json: D) -> Result<RequestId, D::Error> {
    parse_key(&String::deserialize(json)?, "request_id")
        .map_err(|problem| D::Error::custom(problem.detail))
}

/// An idempotency key.
#[derive(JsonSchema)]
#[schemars(inline, example = &"7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f")]
#[expect(dead_code, reason = "this is only a schema")]
pub(crate) struct KeyText(#[schemars(length(min = 1, max = KEY_MAX_CHARS))] String);

/// Removes the quotes around the key. The draft standard for this header defines it as an RFC 9651
/// string, which has quotes.
fn unquoted(text: &str) -> &str {
    text.strip_prefix('"')
        .and_then(|text| text.strip_suffix('"'))
        .unwrap_or(text)
}

#[cfg(test)]
mod tests {
    use hexcab_types::{DriverId, RiderId};
    use uuid::Uuid;

    use super::*;

    #[test]
    fn quotes_around_an_idempotency_key_are_removed() {
        for (sent, key) in [("a", "a"), ("\"a\"", "a"), ("\"a", "\"a"), ("\"", "\"")] {
            assert_eq!(unquoted(sent), key);
        }
    }

    #[test]
    fn a_key_belongs_to_its_user() {
        let id = Uuid::from_u128(7);
        let key = |number| RequestId::from(Uuid::from_u128(number));
        let rider = User::Rider(RiderId::from(id));
        let driver = User::Driver(DriverId::from(id));
        assert_eq!(
            scoped_request_id(rider, key(1)),
            scoped_request_id(rider, key(1))
        );
        assert_ne!(
            scoped_request_id(rider, key(1)),
            scoped_request_id(rider, key(2))
        );
        assert_ne!(
            scoped_request_id(rider, key(1)),
            scoped_request_id(driver, key(1))
        );
        assert_eq!(part(key(1), 2), part(key(1), 2));
        assert_ne!(part(key(1), 2), part(key(1), 3));
        // Services find stored responses by this id, so it must never change.
        let text = scoped_request_id(rider, key(1)).to_string();
        assert_eq!(text, "964d70fb-9df0-8862-b9eb-db94d23ba109");
    }
}
